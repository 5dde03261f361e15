#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store of release 0.4 beside one of this release, and the upgrade of its file. See rig.py for the usage."""

import subprocess

from rig import HERE, Skip, equal, main, shape, wait_for
from test_failover import DAY, holds, start
from test_resume import numbers, resume, stream
from test_store import LOG, PERSISTENT, ask, start_store
from test_store_disk import on_file


def test_both_catch_up_and_the_old_file_is_upgraded(rig):
    built = subprocess.run([HERE / "../../scripts/lib/release", "0.4"], stdout=subprocess.PIPE, text=True)
    if built.returncode == 77:
        raise Skip("this clone lacks release 0.4")
    built.check_returncode()

    def start_old():
        return rig.spawn(built.stdout.strip() + "/tools/apus", "store", "--db", "old.db", "--domain", rig.domain,
                         "--set", "interfaces=lo", env={"LD_LIBRARY_PATH": ""}).says("serving")

    def contents(name):
        return sorted(str({**line, "reception_time": 0}) for line in on_file(rig, "--print", name=name).lines())

    store = start_store(rig)
    stream(rig, 1, 1000, *DAY).wait()
    rig.publish("Values", [shape("RED", 1), shape("GONE", 1)], qos=PERSISTENT)
    rig.publish("Values", [], "--dispose", '{"color":"GONE"}', qos=PERSISTENT)
    store.stop()
    old = start_old()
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


if __name__ == "__main__":
    main(globals())
