# SPDX-License-Identifier: Apache-2.0
"""What a writer owes its readers when things go wrong: dead and stopped readers, loss, odd sizes.

The complete matrices take long: they run with --long, a sample of them always does. Transfers print what
the network carried beside what it had to (sent / needed).
"""

import collections
import functools
import os
import subprocess
import time

import checks
from cases_large import PAIRS, exact, start, stats, transfer
from lib.process import Failure
from lib.runner import case, equal, expect
from lib.world import Paths, World

STANDSTILL_MAX_S = 1.5


def waited_no_longer(writes, stopped_s):
    """Writes kept to max_blocking_time, and none waited for the reader to go on.

    A shared machine now and then stands still for a tenth of a second, and the write under way with it. A writer
    that waits too long does so every time, or until there is room.
    """
    limit_s = min(stopped_s / 2, STANDSTILL_MAX_S)
    expect(writes["overdue"] <= 2 and writes["longest_us"] < limit_s * 1e6, f"writes waited too long: {writes}")


def three_readers(before, stopped, after, history):
    """One reader killed, one stopped and continued: the third and the writer notice nothing.

    The stopped one gets everything that the history still holds, in order.
    """
    program = os.path.join(Paths.build, "tests", "interop", "three_readers")
    if not os.access(program, os.X_OK):
        raise Failure(f"not built: {program}")
    with World() as world:
        process = world.start([program, "17", "10000", str(before), str(stopped), str(after),
                               str(history)], "three_readers")
        events = process.wait(before + stopped + after + 60)
    phases = {event["phase"]: event for event in events if "phase" in event}
    stats = {event["stat"]: event["value"] for event in events if "stat" in event}
    end = next(event for event in events if event.get("end"))
    rate = {name: p["third"] / p["seconds"] for name, p in phases.items()}
    _, second, third = end["readers"]
    print(f"     third: {rate['before']:.0f}/s before, {rate['stopped']:.0f}/s with one dead and one "
          f"stopped, {rate['continued']:.0f}/s after; longest write {end['longest_us']} us; "
          f"refused {sum(p['failed'] for p in phases.values())}; stopped one: from "
          f"{second['gap_end']} on, continued at {end['continued']}", flush=True)
    expect(stats["writer.demotions"] >= 2, f"demotions: {stats}")
    expect(stats["writer.returns"] >= 1, f"returns: {stats}")
    expect(rate["stopped"] > 0.95 * rate["before"], f"third's rate: {rate}")
    expect(third["received"] == end["last"] and not third["gaps"] and not third["disordered"],
           f"third reader: {third}, written {end['last']}")
    waited_no_longer(end, stopped)
    expect(second["last"] == end["last"] and not second["disordered"], f"stopped reader: {second}")
    # One gap: what was displaced meanwhile. Between its waking and its first answer a little more goes.
    expect(second["gaps"] <= 1, f"stopped reader: {second}")
    if second["gaps"]:
        expect(second["gap_end"] <= end["continued"] - history + history // 4,
               f"stopped reader: {second}, continued at {end['continued']}")


case("writer/three-readers")(functools.partial(three_readers, 2, 3, 1, 8192))
case("writer/three-readers-60-s", long=True, alone=True)(
    functools.partial(three_readers, 5, 60, 5, 8192))

# --- a full history -------------------------------------------------------------------------------

BLOCKING_S = 0.05
STOPPED_S = 1.5


def stopped_reader(reader, demote_after):
    """A writer whose only reader is stopped waits max_blocking_time at each write, and no longer.

    Without demotion all is there when the reader goes on; with it, only the first few writes are refused.
    """
    sizes = "100x200"
    demoted = demote_after != "inf"
    with World() as world:
        sub = start(world, reader, "sub", "b", sizes, "--timeout", 30, "--depth", 256)
        pub = start(world, "apus", "pub", "a", sizes, "--timeout", 6 if demoted else 30, "--depth", 8,
                    "--rate", 100, "--blocking", BLOCKING_S, "--linger", 0.2,
                    "--set", "demote.after=" + demote_after)
        sub.wait_event(lambda event: event.get("event") == "sample", "sample", 20)
        sub.pause()
        if not demoted:
            time.sleep(STOPPED_S)
            sub.resume()
            exact(sub.wait(40), sizes)
        sent = pub.wait(40, code=1 if demoted else 0)
        blocked = next(event for event in sent if event.get("event") == "blocked")
        print(f"     {reader} stopped, demote.after {demote_after}: {blocked}, "
              f"demotions {stats(sent)['writer.demotions']}", flush=True)
        # A write that waited for the reader to go on would leave too few refused.
        expect(blocked["overdue"] <= 2, f"writes waited too long: {blocked}")
        expect(blocked["refused"] >= (1 if demoted else 10) and not blocked["early"], f"{blocked}")
        if demoted:
            # 0.3 s of silence, looked at each heartbeat period.
            expect(blocked["refused"] <= 12, f"{blocked}")
        equal(stats(sent)["writer.demotions"], int(demoted), "demotions")


for peer in ("cyclone", "fastdds"):
    case(f"writer/stopped-reader/{peer}")(functools.partial(stopped_reader, peer, "inf"))
case("writer/stopped-reader-demoted/cyclone")(
    functools.partial(stopped_reader, "cyclone", "300ms"))

# --- loss, duplication, reordering -----------------------------------------------------------------

SMALL = "100x10000"
LARGE = "1000000x500"


# Documented settings of the peers. Fast DDS 2.9.1 sends datagrams of 64 KiB, of whose 45 packets one is nearly always
# lost. A Cyclone DDS 0.10.2 reader repeats a request after 100 ms, so between two of them one sample of 1 MB takes
# 2 s at 30 % loss.
WRITING = {"fastdds": ("--message-bytes", 1472)}
READING = {"cyclone": ("--nack-delay", 10)}


def matrix(sizes, loss, writer, reader, tuned=True):
    """Everything arrives, in order, once, each byte in its place."""
    transfer(sizes, writer, reader, two_hosts=True, loss=loss, faults=True, recorded=False,
             patience=900, extra=("--depth", 64), pub_extra=WRITING.get(writer, ()) if tuned else (),
             sub_extra=READING.get(reader, ()) if tuned else ())


for percent in (0, 1, 10, 30):
    for pair in PAIRS:
        # A reader of Fast DDS takes 2 to 3 s for a megabyte at 30 % loss.
        large = "1000000x100" if (percent, pair[1]) == (30, "fastdds") else LARGE
        for label, what in (("small", SMALL), ("large", large)):
            case(f"writer/matrix-{label}-{percent}/{pair[0]}-to-{pair[1]}", extended=True,
                 long=(label, percent) != ("small", 1))(
                functools.partial(matrix, what, percent, *pair))
case("writer/faults-small-10/apus-to-apus")(
    functools.partial(matrix, "100x2000", 10, "apus", "apus"))
case("writer/faults-large-10/apus-to-cyclone")(
    functools.partial(matrix, "1000000x6", 10, "apus", "cyclone", tuned=False))
case("writer/faults-large-10/fastdds-to-apus")(
    functools.partial(matrix, "1000000x6", 10, "fastdds", "apus"))
case("writer/faults-large-30/apus-to-apus")(
    functools.partial(matrix, "1000000x6", 30, "apus", "apus"))


@case("writer/slow-wire/apus-to-fastdds", long=True)
def slow_wire():
    """Behind a queue that overflows and takes a second to pass, repairs do not crowd out the rest."""
    sent = transfer("1000000x80", "apus", "fastdds", two_hosts=True, faults=True, recorded=False,
                    extra=("--depth", 64), packets_per_ms=10)["queue.tx_bytes"]
    expect(sent < 2 * 80e6, f"sent / needed {sent / 80e6:.2f}")


def multicast(writer):
    """Two readers of two vendors on one host, both in the group: every sample goes once, and arrives."""
    on = ("--set", "multicast=on", "--set", "interfaces=10.77.0.2", "--set", "multicast.groups=239.255.0.1")
    with World(two_hosts=True) as world:
        path = world.capture()
        subs = [world.sub("apus", "Square", count=500, extra=on),
                world.sub("cyclone", "Square", count=500)]
        pub = world.pub(writer, "Square", count=500, colors=("RED", "GREEN"), matched=2, rate=1000,
                        keep_all=True, extra=("--set", "multicast=on", "--set",
                                              "interfaces=10.77.0.1", "--set", "send.coalesce=off"))
        for sub in subs:
            checks.complete(sub.finish(), 500, ("RED", "GREEN"))
        pub.finish()
        world.stop_captures()
        groups = sum(1 for line in subprocess.run(
            ["tshark", "-r", path, "-Y", "rtps.sm.id == 0x15 && udp.dstport == 7401", "-T",
             "fields", "-e", "ip.dst"], capture_output=True, text=True, check=True)
                     .stdout.splitlines() if line.startswith("239."))
        print(f"     {groups} of 500 samples by multicast", flush=True)
        expect(groups > 400, f"only {groups} datagrams to the group")
        checks.traffic_is_clean(world, path)


case("writer/multicast/apus")(functools.partial(multicast, "apus"))


def data_sent(path, source):
    """Of each datagram with user DATA from that host: where it went, and the numbers in it."""
    numbers_in = {"0x15": 1, "0x07": 2}  # a HEARTBEAT has two
    lines = subprocess.run(
        ["tshark", "-r", path, "-Y", f"rtps.sm.id == 0x15 && ip.src == {source} && "
         "rtps.sm.wrEntityId.entityKind == 0x02", "-T", "fields", "-e", "ip.dst", "-e",
         "rtps.sm.id", "-e", "rtps.sm.seqNumber"], capture_output=True, text=True, check=True)
    for line in lines.stdout.splitlines():
        to, kinds, numbers = line.split("\t")
        numbers, found = numbers.split(","), []
        for kind in kinds.split(","):
            if kind == "0x15":
                found.append(numbers[0])
            numbers = numbers[numbers_in.get(kind, 0):]
        yield to, found


def repairs_by_multicast(readers, delay, least):
    """What the wire loses for two readers of a group they are sent again at once, by multicast."""
    on = ("--set", "multicast=on")
    if "cyclone" in readers:
        on += ("--set", "multicast.groups=239.255.0.1")
    with World(two_hosts=True, loss=10) as world:
        path = world.capture()
        subs = [world.sub(reader, "Square", count=1000,
                          extra=(*on, "--set", "interfaces=10.77.0.2") if reader == "apus" else ())
                for reader in readers]
        pub = world.pub("apus", "Square", count=1000, colors=("RED", "GREEN"), matched=2, rate=500,
                        keep_all=True, extra=(*on, "--set", "interfaces=10.77.0.1", "--set",
                                              "nack.group_delay=" + delay, "--set", "send.batch_submessage=off"))
        for sub in subs:
            checks.complete(sub.finish(), 1000, ("RED", "GREEN"))
        pub.finish(code=None)  # a reader's last acknowledgement and its good-bye may both be lost
        world.stop_captures()
        groups, alone = collections.Counter(), collections.Counter()
        for to, numbers in data_sent(path, "10.77.0.1"):
            (groups if to.startswith("239.") else alone).update(numbers)
        again = sum(1 for count in groups.values() if count > 1)
        print(f"     {len(groups)} samples by multicast, {again} of them repeated so, "
              f"{sum(alone.values())} DATA to single readers", flush=True)
        equal(len(groups), 1000, "samples by multicast")
        expect(again >= least, f"{again} repeated by multicast")
        if "cyclone" not in readers:
            expect(sum(alone.values()) < again, f"{sum(alone.values())} to single readers")


# About 100 are lost. Two Apus readers ask at the same time. Each Cyclone DDS 0.10.2 reader waits 100 ms at times of its
# own when an answer has not brought all (NackDelay), so less of what they ask for coincides.
case("writer/multicast-repairs/apus")(
    functools.partial(repairs_by_multicast, ("apus", "apus"), "10ms", 40))
case("writer/multicast-repairs/cyclone")(
    functools.partial(repairs_by_multicast, ("cyclone", "cyclone"), "10ms", 5))
# The requests of two vendors coincide only by chance.
case("writer/multicast-repairs/both", long=True)(
    functools.partial(repairs_by_multicast, ("apus", "cyclone"), "10ms", 0))

# --- sizes around every fragment boundary -----------------------------------------------------------

OVERHEAD = 12
FRAGMENT = {"apus": 64000, "cyclone": 1344, "fastdds": 65324}


def edges(fragment, bounds):
    """Sizes of payloads within 9 of so many fragments."""
    return ",".join(f"{n * fragment - OVERHEAD - 9}-{n * fragment - OVERHEAD + 9}:1"
                    for n in bounds)


def boundaries(writer):
    """Every one up to 4 MB where fragments are large; of 1,344-byte ones, too many, some of each length."""
    fragment = FRAGMENT[writer]
    last = 4 * 1024 * 1024 // fragment
    if fragment > 10000:
        return range(1, last + 1)
    return sorted({*range(1, 17), *(1 << k for k in range(4, 12)), last})


for pair in PAIRS:
    case(f"writer/edges/{pair[0]}-to-{pair[1]}", long=True)(functools.partial(
        transfer, "0-70000:250," + edges(FRAGMENT[pair[0]], boundaries(pair[0])), *pair,
        patience=600, extra=("--depth", 8)))
    if pair[0] == "apus":
        case(f"writer/edges-mtu-1500/{pair[0]}-to-{pair[1]}", long=True)(functools.partial(
            transfer, edges(1328, boundaries("cyclone")), *pair, two_hosts=True, patience=600,
            extra=("--depth", 8)))

# --- a sample of 250 socket buffers ------------------------------------------------------------------

for pair in PAIRS:
    is_long = pair[0] != "apus" or pair[1] == "fastdds"
    case(f"writer/50-mb/{pair[0]}-to-{pair[1]}", extended=True, long=is_long)(functools.partial(
        transfer, "52428800", *pair, two_hosts=True, recorded=False, patience=120,
        extra=("--depth", 2, "--set", "socket.receive_bytes=106496")))  # the kernel doubles it
