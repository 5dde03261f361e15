# SPDX-License-Identifier: Apache-2.0
"""A store keeps the value that was written last, also if a writer on another host is late or has a slow clock."""

import functools
import json
import os
import time

import cases_release
from cases_migration import TRACK_IDL, idl
from lib.network import Network
from lib.runner import case, equal, eventually, expect
from lib.world import Paths

PERSISTENT = ("--qos", "reliability=reliable,durability=persistent,autodispose=off")
PATIENT = ("--set", "lease=120s")
CYCLONE_LEASE = "<Discovery><LeaseDuration>120s</LeaseDuration></Discovery>"


class Desk:
    """The store runs on host a, and the writer under test on host b."""

    def __init__(self, net):
        self.net, self.db, self.idl = net, os.path.join(net.directory, "store.db"), idl(net, TRACK_IDL)
        net.link("wire", {"a": "10.77.0.1/24", "b": "10.77.0.2/24"})
        net.await_carrier("b", "wire")
        net.apus("store", "--db", self.db, *self.idl, *PATIENT).wait_error("serving")

    def speeds(self):
        lines = self.net.apus("store", "--db", self.db, "--print").wait()
        return {line["data"]["number"]: line["data"]["speed"] for line in lines}

    def awaits(self, key, speed):
        expect(eventually(lambda: self.speeds().get(key) == speed, 40), f"the store lacks speed {speed}")

    def correct(self, key, speed):
        self.net.apus("pub", "Tracks", *self.idl, *PERSISTENT, "--stores-only",
                      json.dumps({"number": key, "speed": speed})).wait()

    def cut(self):
        self.net.drop_from("a", "10.77.0.2")

    def mend(self):
        self.net.drop_nothing("a")


def cyclone(desk, lag_s):
    process = desk.net.start([os.path.join(Paths.peers, "tests/interop/peers/stored-cyclone"), str(lag_s)], "cyclone",
                             "b", True, {**os.environ, "CYCLONEDDS_URI": CYCLONE_LEASE})

    def write(key, speed):
        process.write_line(f"{key} {speed}")
        process.wait_event(lambda event: event.get("written") == speed, "the write", 40)
    write.process = process
    return write


def apus(desk, lag_s, program=None):
    """A reader on the writer's host shows when a sample has been written."""
    net = desk.net
    environment = {**os.environ, "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    if lag_s:
        environment["LD_PRELOAD"] = os.path.join(Paths.build, "tests/store/libslow_clock.so")
    witness = net.apus("sub", "Tracks", *desk.idl, "--json", "--qos", "reliability=reliable,durability=transient_local",
                       host="b")
    process = net.start([program or Paths.program("apus"), "pub", "Tracks", *map(str, desk.idl), *PERSISTENT, *PATIENT],
                        "apus pub", "b", True, environment)

    def write(key, speed):
        process.write_line(json.dumps({"number": key, "speed": speed}))
        witness.wait_event(lambda event: event.get("data", {}).get("speed") == speed, "the write", 40)
    return write


def release(desk, lag_s):
    return apus(desk, lag_s, os.path.join(cases_release.build_release(), "tools", "apus"))


def late_value(desk, write):
    """The second key shows that the store has had the first."""
    desk.cut()
    write(1, 10)
    write(2, 11)
    time.sleep(0.5)
    desk.correct(1, 12)
    write(3, 13)
    desk.mend()
    desk.awaits(3, 13)
    equal([desk.speeds()[key] for key in (1, 2)], [12, 11], "the values")


def repair(writer, lag_s):
    """The writer is live at first and at last, and then its value wins whatever its clock says."""
    with Network() as net:
        desk = Desk(net)
        write = writer(desk, lag_s)
        write(9, 1)
        desk.awaits(9, 1)
        desk.correct(1, 2)
        time.sleep(1.1)  # Until then, the store may take the writer's samples for its history.
        write(1, 3)
        desk.awaits(1, 3)
        late_value(desk, write)
        desk.cut()
        desk.correct(1, 14)
        write(1, 15)
        desk.mend()
        desk.awaits(1, 15)


def history(writer):
    with Network() as net:
        desk = Desk(net)
        desk.cut()
        late_value(desk, writer(desk, 0))


@case("store/slow-successor/cyclone", extended=True)
def slow_successor():
    """The store cannot learn the clock, because the successor's first value comes as a repair."""
    with Network() as net:
        desk = Desk(net)
        desk.correct(1, 1)
        time.sleep(1)  # The store notes the first writer's end.
        write = cyclone(desk, 3600)
        write.process.wait_event(lambda event: "matched" in event, "the match", 40)
        time.sleep(1)  # The store's reader matches too.
        desk.cut()
        write(1, 2)
        write(2, 3)
        desk.mend()
        desk.awaits(2, 3)
        equal(desk.speeds()[1], 2, "the value")


@case("store/running-writer/cyclone", extended=True)
def running_writer():
    """The writer keeps no history, so late readers need the store."""
    with Network() as net:
        desk = Desk(net)
        write = cyclone(desk, 0)
        for key in (1, 2, 3):
            write(key, key)
        desk.awaits(3, 3)
        for history in ("history=keep_last:1", "history=keep_all"):
            late = net.apus("sub", "Tracks", *desk.idl, "--json", "--count", 3, "--timeout", 40, "--qos",
                            f"reliability=reliable,durability=persistent,{history}")
            equal(sorted(line["data"]["speed"] for line in late.wait()), [1, 2, 3], "the values")


for name, function in (("cyclone", cyclone), ("apus", apus)):
    for clock, lag in (("right-clock", 0), ("slow-clock", 3600)):
        case(f"store/repair/{name}/{clock}", extended=True)(functools.partial(repair, function, lag))
# Cyclone DDS 0.10.2 keeps no history for a PERSISTENT writer.
case("store/history/apus", extended=True)(functools.partial(history, apus))
case(f"release/live/from-{cases_release.RELEASE}/store", extended=True)(functools.partial(repair, release, 3600))
