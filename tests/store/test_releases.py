#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store of the last release beside one of today, and its file. See rig.py for the usage."""

import functools
import shutil
import subprocess
import threading

from common import HERE, Skip, equal, main, shape
from test_disk import on_file
from test_failover import DAY, holds, start
from test_resume import numbers, resume, stream
from test_store import LOG, PERSISTENT, start_store

BUILDING = threading.Lock()


@functools.cache
def build_old():
    built = subprocess.run([HERE / "../../scripts/lib/release"], stdout=subprocess.PIPE, text=True)
    if built.returncode == 77:
        raise Skip("this clone lacks the last release")
    built.check_returncode()
    return built.stdout.strip() + "/tools/apus"


def start_old(rig, *words):
    with BUILDING:
        apus = build_old()
    return rig.spawn(apus, "store", "--db", "old.db", "--domain", rig.domain, "--set", "interfaces=lo", *words,
                     env={"LD_LIBRARY_PATH": ""}).says("serving")


def test_both_catch_up_and_the_old_file_opens(rig):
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
    holds(rig, 2003, "old.db")
    old.stop()
    upgraded = start(rig, "old.db").says("caught up")
    assert "differ" not in store.stop().err + upgraded.err
    equal(contents("old.db"), contents("store.db"))
    on_file(rig, "--check", name="old.db")
    equal(numbers(resume(rig, "--count", 2000).wait()), list(range(1, 2001)))


def test_an_old_store_copies_large_and_raced_samples(rig):
    shutil.copy(HERE / "data" / "race-4.db", rig.dir / "store.db")
    (rig.dir / "big.idl").write_text("struct Big { string pad; };")
    start_store(rig)
    rig.publish("Big", [{"pad": "z" * 2000}] * 3, "--idl", "big.idl", qos=LOG)
    old = start_old(rig)
    holds(rig, 5, "old.db")
    assert "warning" not in old.stop().err, old.err


if __name__ == "__main__":
    main(globals())
