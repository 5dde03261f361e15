#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What stores copy from each other, and what they say when they differ. See rig.py for the usage."""

import re
import time

from rig import equal, main, shape, wait_for
from test_failover import DAY, holds, start
from test_resume import stream
from test_store import LOG, PERSISTENT, ask, put_clock_ahead, start_store, stored_count
from test_store_disk import printed


def test_a_new_store_gets_quiet_keys_and_says_when(rig):
    first = start_store(rig)
    rig.publish("Square", [shape(f"S{x}", x) for x in range(1, 101)], *DAY, qos=PERSISTENT)
    first.stop()
    second = start(rig, "second.db")
    rig.publish("Square", [shape("S1", 1), shape("S1", 101)], *DAY, qos=PERSISTENT)
    start_store(rig)
    second.says("has caught up with 1 other store")
    equal(printed(rig, name="second.db"), list(range(2, 102)))
    wait_for(lambda: len(re.findall(r"store.caught_up +1", rig.run("stats").out)) == 2, "gauges")


def test_stores_that_differ_say_so(rig):
    """The files get the same numbers in other blocks and in another order. One sample of one topic differs."""
    for name, color, runs in (("a.db", "RED", [range(1, 900)]), ("b.db", "BLUE", [range(600, 999), range(3, 600)])):
        store = start(rig, name)
        for run in runs:
            rig.publish("Same", [shape("RED", x) for x in run], *DAY, qos=LOG)
            rig.publish("Other", [shape(color if x == 700 else "RED", x) for x in run], *DAY, qos=LOG)
        store.stop()
    for store in (start(rig, "a.db"), start(rig, "b.db")):
        store.says("differ").says("caught up")
        equal(re.findall(r"differ .* on topic (\w+)", store.err), ["Other"])


def miss_a_dispose(rig, *words):
    first, second = start_store(rig, *words), start(rig, "second.db", *words)
    for sample in (shape("RED", 1), shape("BLUE", 2)):
        rig.publish("Square", [sample], qos=PERSISTENT, readers=2)
    second.stop()
    rig.publish("Square", [], "--dispose", '{"color":"RED"}', qos=PERSISTENT)
    return first


def test_a_store_that_has_missed_a_forgotten_dispose_says_so(rig):
    first = miss_a_dispose(rig, "--keep-disposed", 2)
    holds(rig, 1)
    first.stop()
    first = start_store(rig, "--keep-disposed", 2)
    start(rig, "second.db", "--keep-disposed", 2).says("--keep-disposed").says("caught up")
    for store in (start(rig, "new.db").says("caught up"), first):
        assert "--keep-disposed" not in store.err, store.err
    equal(printed(rig), [2])


def test_a_copied_dispose_ends_a_value_whose_clock_was_ahead(rig):
    miss_a_dispose(rig)
    put_clock_ahead(rig, "second.db")
    assert "warning" not in start(rig, "second.db").says("caught up").err
    equal(ask(rig, "SELECT count(*) FROM samples WHERE NOT kind & 1", "second.db"), 1)


def test_a_copy_is_as_old_as_its_original(rig):
    start_store(rig)
    stream(rig, 1, 10).wait()
    before_ns = time.time_ns()
    start(rig, "second.db")
    holds(rig, 10, "second.db")
    assert ask(rig, "SELECT max(stored_time) FROM blocks", "second.db") < before_ns


def test_the_retention_of_one_store_does_not_bind_another(rig):
    start_store(rig, "--max-age", 0.01)
    archive = start(rig, "archive.db")
    stream(rig, 1, 10, readers=2).wait()
    archive.stop()
    holds(rig, 0)
    start(rig, "new.db").says("caught up")
    start(rig, "archive.db")
    holds(rig, 10, "new.db")
    equal(stored_count(rig), 0)


if __name__ == "__main__":
    main(globals())
