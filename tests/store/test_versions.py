#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writers whose QoS changes from day to day, and stores whose limits differ. See rig.py for the usage."""

import time

from common import equal, main, shape, wait_for
from test_disk import on_file
from test_doubts import all_are_told, since_start
from test_failover import holds, start
from test_history import LATEST
from test_tombstones import disposes, end_with
from test_resume import numbers, reach
from test_store import LOG, PERSISTENT, ask, listen, start_store


def add_a_partition(rig, qos):
    """The store that remains has got the first day last."""
    store = start(rig, "monday.db")
    rig.publish("Square", [shape("GONE", 1), shape("RED", 2), shape("QUIET", 3)], "--partition", "A", qos=qos)
    store.stop()
    start_store(rig)
    rig.publish("Square", [shape("RED", 4)], *disposes("GONE"), "--partition", "A", "--partition", "B", qos=qos)
    store = start(rig, "monday.db")
    holds(rig, 5)
    store.stop()
    return reach(since_start(rig, "--partition", "A"), 3)


def test_no_old_value_follows_a_writer_with_more_partitions(rig):
    end_with([add_a_partition(rig, PERSISTENT)], {"RED": 4, "QUIET": 3})


def test_days_keep_their_order_across_partitions(rig):
    sub = reach(add_a_partition(rig, LOG), 4)
    equal((numbers(sub), sub.err), ([1, 2, 3, 4], ""))


def test_a_dispose_lasts_while_other_partitions_have_the_value(rig):
    start_store(rig, "--keep-disposed", 0.01)
    rig.publish("Square", [shape("GONE", 1)], "--partition", "A", qos=PERSISTENT)
    rig.publish("Square", [shape("GONE", 2), shape("OTHER", 3), shape("RED", 4)], *disposes("GONE", "OTHER"),
                "--partition", "A", "--partition", "B", qos=PERSISTENT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples WHERE kind & 1") < 2, "removal")
    end_with([reach(since_start(rig, "--partition", "A"), 4)], {"RED": 4})


def test_a_dispose_outlasts_its_lifespan_beside_a_value_without_one(rig):
    store = start_store(rig)
    rig.publish("Square", [shape("GONE", 1)], qos=LOG)
    rig.publish("Square", [], *disposes("GONE"), qos=LOG + ",lifespan=1s")
    rig.publish("Square", [shape("RED", 2)], qos=LOG)
    wait_for(lambda: ask(rig, "SELECT max(expires) FROM blocks") > time.time_ns() + 60 * 10**9, "end of the lifespan")
    on_file(rig, "--check")
    start(rig, "new.db").says("caught up with 1")
    store.stop()
    end_with([reach(sub, 2) for sub in (listen(rig, LATEST), listen(rig, LOG), since_start(rig))], {"RED": 2})


def test_readers_are_told_of_values_that_they_do_not_match(rig):
    start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], qos=PERSISTENT)
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT + ",ownership=exclusive")
    all_are_told(rig, "a type or QoS that the reader does not match")
    rig.publish("Square", [shape("RED", 4)], qos=PERSISTENT)
    equal([reach(sub, 4).err for sub in (listen(rig, LATEST), listen(rig, LOG), since_start(rig))], [""] * 3)


def test_a_copy_that_is_too_large_is_missing_until_the_limit_rises(rig):
    (rig.dir / "big.idl").write_text("struct Big { long x; string pad; };")
    first = start(rig, "first.db")
    topics = (("Log", LOG), ("Values", PERSISTENT))
    for topic, qos in topics:
        rig.publish(topic, [{"x": 1, "pad": "z" * 20000}], "--idl", "big.idl", qos=qos)
    store = start_store(rig, "--max-sample", "10K").says("caught up with 1")
    first.stop()
    for sub in [rig.subscribe(topic, 1, "--idl", "big.idl", qos=qos) for topic, qos in topics]:
        sub.says("are lost").kill()
    store.stop(3)
    start(rig, "first.db")
    start_store(rig)
    holds(rig, 2)


def test_a_log_from_a_store_with_a_depth_is_in_doubt(rig):
    shallow = start(rig, "shallow.db", "--depth", 1)
    rig.publish("Square", [shape("RED", 1), shape("RED", 2)], qos=LOG)
    start_store(rig).says("from a store with --depth").says("caught up with 1")
    shallow.stop()
    for sub in (listen(rig, LOG), since_start(rig)):
        sub.says("an incomplete history")
    equal(reach(listen(rig, LATEST), 2).err, "")


if __name__ == "__main__":
    main(globals())
