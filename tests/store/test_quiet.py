#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A healthy system raises no alarm, and sends a sample once. See rig.py for the usage."""

import signal
import time

from common import RELIABLE, equal, main, shape, wait_for
from test_failover import holds, start
from test_history import built, counter, follow, joining
from test_resume import numbers, reach, stream
from test_store import LOG, listen, start_store

SHAPES = ("--type", "ShapeType")


def without_key(rig):
    (rig.dir / "event.idl").write_text("struct Event { string color; long x; long y; long shapesize; };")
    return "--idl", "event.idl"


def check_gateways(rig, kind, color_of):
    """Four gateways take turns. One store finds them one after the other, and then a second store starts."""
    def readers():
        return [rig.subscribe("Square", 9999, *kind, *words, qos=LOG)
                for words in ((), ("--since", 0), ("--filter", "shapesize = 30"))]

    witness = rig.subscribe("Square", 9999, *kind, qos=RELIABLE)
    writers = [rig.start("pub", "Square", *kind, "--qos", LOG, "--wait-matched", 1) for _ in range(4)]
    for x in range(8):
        writers[x % 4].feed(shape(color_of(x % 4), x))
        reach(witness, x)
        time.sleep(0.2)
    for writer in writers:
        writer.child.send_signal(signal.SIGSTOP)
    stores = [start_store(rig)]
    for writer in reversed(writers):
        writer.child.send_signal(signal.SIGCONT)
        time.sleep(0.15)
    holds(rig, 8)
    stores.append(start(rig, "second.db").says("caught up with 1"))
    subs = readers()
    for writer in writers:
        writer.wait()
    for sub in subs + readers():
        wait_for(lambda sub=sub: len(numbers(sub)) >= 8 or sub.err, "history")
        equal((sorted(numbers(sub)), sub.err), (list(range(8)), ""))
    equal([store.err for store in stores if "warning" in store.err], [])


def test_gateways_with_keys_of_their_own(rig):
    check_gateways(rig, SHAPES, lambda idx: f"K{idx}")


def test_gateways_that_share_a_key(rig):
    check_gateways(rig, SHAPES, lambda idx: "RED")


def test_gateways_on_a_topic_without_keys(rig):
    check_gateways(rig, without_key(rig), lambda idx: "RED")


def test_a_writer_leaves_a_slow_reader_to_the_store(rig):
    start_store(rig)
    rig.spawn(built(rig, "desk"), "hasty", env={**joining(rig), "APUS_SHM": "off"}).wait()


def test_the_same_in_shared_memory(rig):
    start_store(rig)
    rig.spawn(built(rig, "desk"), "hasty", env=joining(rig)).wait()


def exit_at_once(rig):
    """The program leaves its participants open, which is no leak."""
    return rig.spawn(built(rig, "desk"), "exits", env=joining(rig) | {"LSAN_OPTIONS": "detect_leaks=0"}).wait().err


def test_exit_waits_for_a_store(rig):
    start_store(rig)
    assert "store" not in exit_at_once(rig)
    equal(numbers(rig.subscribe("Square", 1, "--type", "ShapeType", qos=LOG).wait()), [7])


def test_exit_warns_without_a_store(rig):
    assert "finds no store" in exit_at_once(rig)


def test_a_reader_without_a_store_gets_the_backlogs_in_order(rig):
    witness = listen(rig, RELIABLE + ",history=keep_all")
    writers = [rig.start("pub", "Square", "--qos", LOG, "--wait-matched", 1) for _ in range(3)]
    for turn, idx in enumerate((2, 0, 1, 2)):
        writers[idx].feed(*(shape("RED", x) for x in range(100 * turn, 100 * turn + 100)))
        reach(witness, 100 * turn + 99)
    sub = listen(rig, LOG)
    wait_for(lambda: len(numbers(sub)) >= 400, "backlogs")
    equal((numbers(sub), sub.err), (list(range(400)), ""))


def test_a_store_does_not_repeat_a_live_stream(rig):
    start_store(rig, "--no-sync")
    sub = follow(rig)
    wait_for(lambda: "Square" in rig.run("ls").out, "reader")
    for first in (1, 5001):
        stream(rig, first, 5000, "--stream", "day", "--number", "x", readers=2).wait()
    equal(numbers(reach(sub, 10000).stop()), list(range(1, 10001)))
    assert counter(sub, "duplicates") < 5000, sub.err


if __name__ == "__main__":
    main(globals())
