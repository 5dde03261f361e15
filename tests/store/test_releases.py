#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store of release 0.4 beside one of this release, and the upgrade of its file. See rig.py for the usage."""

import functools
import shutil
import subprocess
import threading

from common import HERE, Skip, equal, main, shape, wait_for
from test_disk import on_file, printed
from test_failover import DAY, holds, start
from test_peers import write_day
from test_resume import numbers, resume, stream
from test_store import LOG, PERSISTENT, ask, start_store
from test_types import idl, read, values, write_opaque

BUILDING = threading.Lock()


@functools.cache
def build_old():
    built = subprocess.run([HERE / "../../scripts/lib/release", "0.4"], stdout=subprocess.PIPE, text=True)
    if built.returncode == 77:
        raise Skip("this clone lacks release 0.4")
    built.check_returncode()
    return built.stdout.strip() + "/tools/apus"


def start_old(rig, *words):
    with BUILDING:
        apus = build_old()
    return rig.spawn(apus, "store", "--db", "old.db", "--domain", rig.domain, "--set", "interfaces=lo", *words,
                     env={"LD_LIBRARY_PATH": ""}).says("serving")


def test_an_old_store_ignores_the_notes_on_what_is_gone(rig):
    """The file has a lost day, a lost value, a replaced value and the gap of a restore."""
    store = start_store(rig)
    write_day(rig, "monday", "RED", [1])
    write_day(rig, "tuesday", "GREEN", [2, 3])
    rig.publish("Values", [shape("RED", 0), shape("RED", 4), shape("GREEN", 5)], qos=PERSISTENT)
    store.stop()
    on_file(rig, "--backup", "copy.db")
    (rig.dir / "copy.db").write_bytes((rig.dir / "copy.db").read_bytes().replace(b"GREEN", b"GREED"))
    on_file(rig, "--repair", name="copy.db")
    old = start_old(rig)
    for name, wanted in (("copy.db", [1, 4]), ("store.db", [1, 2, 3, 4, 5])):
        store = start(rig, name).says("caught up")
        wait_for(lambda: ask(rig, "SELECT count(*) FROM samples", "old.db") == len(wanted), "copies in the old store")
        store.stop()
        equal(sorted(printed(rig, name="old.db")), wanted)
    start(rig, "copy.db")
    holds(rig, 5, "copy.db")
    assert "missing" not in on_file(rig, "--list", name="copy.db").out
    assert "warning" not in old.stop().err, old.err


def test_both_catch_up_and_the_old_file_is_upgraded(rig):
    def contents(name):
        return sorted(str({**line, "reception_time": 0}) for line in on_file(rig, "--print", name=name).lines())

    store = start_store(rig)
    stream(rig, 1, 1000, *DAY).wait()
    rig.publish("Values", [shape("RED", 1), shape("GONE", 1)], qos=PERSISTENT)
    rig.publish("Values", [], "--dispose", '{"color":"GONE"}', qos=PERSISTENT)
    store.stop()
    old = start_old(rig)
    rig.publish("Square", [shape(f"S{x % 50}", x) for x in range(1001, 2001)], *DAY, qos=LOG)
    rig.publish("Values", [shape("BLUE", 2)], qos=PERSISTENT)
    store = start_store(rig)
    holds(rig, 2003)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples", "old.db") == 2003, "copies in the old store")
    old.stop()
    upgraded = start(rig, "old.db").says("upgrading").says("caught up")
    assert "differ" not in store.stop().err + upgraded.err
    equal(contents("old.db"), contents("store.db"))
    on_file(rig, "--check", name="old.db")
    equal(numbers(resume(rig, "--count", 2000).wait()), list(range(1, 2001)))


def test_an_upgrade_joins_a_type_from_a_file_and_the_same_from_a_writer(rig):
    old = start_old(rig, *idl(rig))
    # Release 0.4 is sure to fetch the type only from the first writer of a topic.
    for topic, qos in (("Values", PERSISTENT), ("Log", LOG)):
        rig.publish(topic, [{"color": 2, "x": 2}], *idl(rig), qos=qos + ",representation=xcdr1")
    write_opaque(rig, *values(1))
    old.stop()
    equal(ask(rig, "SELECT count(*) FROM shelves", "old.db"), 4)
    old = start(rig, "old.db")
    start_store(rig).says("caught up with 1")
    old.stop()
    equal(ask(rig, "SELECT count(*) FROM shelves", "old.db"), 2)
    read(rig, {1: 1, 2: 2})


def test_an_old_store_copies_large_and_raced_samples(rig):
    shutil.copy(HERE / "data" / "race-4.db", rig.dir / "store.db")
    (rig.dir / "big.idl").write_text("struct Big { string pad; };")
    start_store(rig)
    rig.publish("Big", [{"pad": "z" * 2000}] * 3, "--idl", "big.idl", qos=LOG)
    old = start_old(rig)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples", "old.db") == 5, "copies")
    assert "warning" not in old.stop().err, old.err


if __name__ == "__main__":
    main(globals())
