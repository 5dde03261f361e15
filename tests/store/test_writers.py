#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Late readers of keys that have had several writers, some of which still run. See rig.py for the usage."""

import json
import signal
import time

from common import RELIABLE, equal, main, shape, wait_for
from test_failover import holds, start
from test_history import LATEST
from test_tombstones import disposes, end_with
from test_resume import numbers, reach, resume
from test_store import LOG, PERSISTENT, listen, start_store


def gateway(rig, *words, qos=LOG):
    return rig.start("pub", "Square", "--qos", qos, *words)


def test_a_filtered_reader_gets_no_sample_twice(rig):
    start_store(rig)
    writer = gateway(rig).feed(*(shape(f"K{x % 4}", x) for x in range(1, 41)))
    holds(rig, 40)
    rig.publish("Square", [shape("K1", 41)], qos=LOG)
    sub = reach(rig.subscribe("Square", 99, "--type", "ShapeType", "--filter", "color = 'K1'", qos=LOG), 41)
    writer.feed(shape("K1", 45))
    equal((numbers(reach(sub, 45)), sub.err), (list(range(1, 46, 4)), ""))


def test_a_keep_last_reader_ends_with_the_latest_of_two_live_logs(rig):
    """Each writer has the last value of one key, so no order of their histories is right."""
    start_store(rig)
    writers = [gateway(rig), gateway(rig)]
    for x, (idx, color) in enumerate(((0, "A"), (1, "A"), (1, "B"), (0, "B"), (0, "C"), (1, "D")), 1):
        writers[idx].feed(shape(color, x))
        holds(rig, x)
    end_with([listen(rig, LATEST) for _ in range(4)], {"A": 2, "B": 4, "C": 5, "D": 6})


def test_a_correction_follows_the_history_of_a_live_log(rig):
    start_store(rig)
    gateway(rig).feed(shape("RED", 1), shape("BLUE", 2), shape("QUIET", 3))
    holds(rig, 3)
    rig.publish("Square", [shape("RED", 4)], qos=PERSISTENT)
    equal(numbers(reach(listen(rig, LOG), 4)), [1, 2, 3, 4])
    gateway(rig, qos=PERSISTENT).feed(shape("BLUE", 5))
    holds(rig, 5)
    end_with([listen(rig, LOG)], {"RED": 4, "BLUE": 5, "QUIET": 3})


def test_late_readers_get_each_sample_of_racing_writers_once(rig):
    """The two stores hear the writers in different orders, and a key has more writers than a sample names."""
    start_store(rig, "--no-sync")
    start(rig, "second.db", "--no-sync", "--set", "shm=off").says("caught up")
    writers = [gateway(rig, "--wait-matched", 2).feed(shape(f"OWN{n}", 0)) for n in range(7)]
    for name in ("store.db", "second.db"):
        holds(rig, 7, name)
    for x in range(1, 3001):
        writers[x % 7].feed(shape(f"K{x % 3}", x))
    for name in ("store.db", "second.db"):
        holds(rig, 3007, name)
    whole = [listen(rig, LOG) for _ in range(3)]
    filtered = [rig.subscribe("Square", 9999, "--type", "ShapeType", "--filter", "color <> 'K0'", qos=LOG)
                for _ in whole]
    for sub in whole + filtered:
        wait_for(lambda sub=sub: len(numbers(sub)) > 1000, "history")
    for n, writer in enumerate(writers):
        writer.feed(shape(f"OWN{n}", -1))
    for sub in whole + filtered:
        wait_for(lambda sub=sub: numbers(sub).count(-1) == 7, "last sample of each writer")
        equal(sorted(x for x in numbers(sub) if x > 0), [x for x in range(1, 3001) if x % 3 or sub in whole])


def test_a_reader_that_resumes_is_told_of_a_sample_that_its_earlier_run_has_overtaken(rig):
    """The writers overlap, and the reader's first store has only one of them."""
    store = start_store(rig)
    writers = [gateway(rig).feed(shape("RED", 1)), gateway(rig).feed(shape("BLUE", 2))]
    holds(rig, 2)
    time.sleep(0.2)  # closer samples have no order
    writers[1].feed(shape("RED", 3))
    holds(rig, 3)
    writers[0].feed(shape("GREEN", 4))
    holds(rig, 4)
    writers[0].kill()
    store.stop()
    store = start(rig, "other.db")
    equal(numbers(resume(rig, "--count", 2).wait()), [2, 3])
    store.stop()
    start_store(rig)
    equal(numbers(reach(resume(rig), 4).says("out of order")), [1, 4])


def test_a_filtered_reader_gets_a_stream_before_its_correction(rig):
    start_store(rig)
    rig.publish("Square", [shape("BLUE", 1), shape("RED", 2)], "--stream", "day", qos=LOG)
    rig.publish("Square", [shape("RED", 3)], qos=LOG)
    sub = rig.subscribe("Square", 2, "--type", "ShapeType", "--filter", "color = 'RED'", qos=LOG).wait()
    equal((numbers(sub), sub.err), ([2, 3], ""))


def test_the_old_dispose_of_a_live_writer_comes_once_after_many_days(rig):
    start_store(rig)
    start(rig, "second.db").says("caught up")
    for x in range(1, 13):
        if x == 6:
            gateway(rig, "--wait-matched", 2, "--linger", 60, *disposes("RED"), json.dumps(shape("RED", x)))
            holds(rig, 7)
        else:
            rig.publish("Square", [shape("RED", x)], "--stores", 2, "--stream", f"day{x}", qos=LOG, readers=2)
    subs = [listen(rig, LOG) for _ in range(6)]
    for sub in subs:
        wait_for(lambda sub=sub: 12 in numbers(sub), "history")
    gateway(rig).feed(shape("BLUE", 13))
    end_with(subs, {"RED": 12, "BLUE": 13})


def test_a_live_value_ends_up_behind_the_stream_that_it_has_replaced(rig):
    start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], "--stream", "day", qos=LOG)
    gateway(rig, qos=PERSISTENT).feed(shape("RED", 3))
    holds(rig, 3)
    end_with([listen(rig, LOG) for _ in range(4)], {"RED": 3, "BLUE": 2})


def test_a_reader_resumes_two_live_streams_in_order(rig):
    def take_turns(*xs):
        for x in xs:
            writers[x % 2].feed(shape("RED", x))
            holds(rig, x)

    start_store(rig)
    writers = [gateway(rig, "--stream", name) for name in ("left", "right")]
    take_turns(1, 2)
    resume(rig, "--count", 2).wait()
    take_turns(3, 4, 5, 6)
    equal(numbers(resume(rig, "--count", 4).wait()), [3, 4, 5, 6])


def read_in_order(rig, count):
    for sub in (listen(rig, LOG), rig.subscribe("Square", 9999, "--type", "ShapeType", "--since", 0)):
        wait_for(lambda sub=sub: len(numbers(sub)) >= count or sub.err, "all samples")
        equal((numbers(sub), sub.err), (list(range(1, count + 1)), ""))
        sub.kill()


def test_a_new_disk_keeps_the_order_of_live_and_departed_writers(rig):
    """The new store hears the gateways before the other store runs."""
    store = start_store(rig)
    writers = [gateway(rig), gateway(rig, "--stream", "day")]
    for x in range(1, 12):
        if x % 3:
            writers[x % 3 - 1].feed(shape("RED", x))
        else:
            rig.publish("Square", [shape("RED", x)], qos=LOG)
        holds(rig, x)
    store.stop()
    new = start(rig, "new.db")
    holds(rig, 8, "new.db")
    store = start_store(rig)
    new.says("caught up with 1")
    store.stop()
    read_in_order(rig, 11)
    new.kill()
    for writer in writers:
        writer.kill()
    start(rig, "new.db")
    read_in_order(rig, 11)


def test_a_lone_store_that_starts_late_merges_the_histories(rig):
    sub = listen(rig, RELIABLE + ",history=keep_all")
    writers = [gateway(rig, "--wait-matched", 1) for _ in range(2)]
    for x in range(1, 7):
        writers[x % 2].feed(shape("RED", x))
        reach(sub, x)
    store = start_store(rig)
    holds(rig, 6)
    read_in_order(rig, 6)
    assert "warning" not in store.err, store.err


def test_a_store_that_thaws_keeps_the_order_of_two_writers(rig):
    store = start_store(rig)
    writers = [gateway(rig), gateway(rig)]
    sub = listen(rig, LOG)
    for x in range(1, 9):
        if x == 3:
            holds(rig, 2)
            store.child.send_signal(signal.SIGSTOP)
            time.sleep(1.1)  # a shorter pause goes unnoticed
        writers[x % 2].feed(shape("RED", x))
        reach(sub, x)
    store.child.send_signal(signal.SIGCONT)
    holds(rig, 8)
    read_in_order(rig, 8)


def test_a_resuming_reader_passes_the_replaced_value_of_a_live_writer(rig):
    start_store(rig)
    writer = gateway(rig, "--stream", "day", qos=PERSISTENT).feed(shape("BLUE", 1))
    resume(rig, "--count", 1).wait()
    writer.feed(shape("RED", 2))
    holds(rig, 2)
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT)
    sub = reach(resume(rig), 3)
    writer.feed(shape("BLUE", 4))
    equal(numbers(reach(sub, 4))[-2:], [3, 4])


if __name__ == "__main__":
    main(globals())
