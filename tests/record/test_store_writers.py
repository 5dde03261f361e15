#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Late readers of keys that have had several writers, some of which still run. See rig.py for the usage."""

from rig import equal, main, shape, wait_for
from test_failover import holds
from test_resume import numbers, reach, resume
from test_store import LOG, PERSISTENT, listen, start_store
from test_store_remnants import end_with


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
    end_with([listen(rig) for _ in range(4)], {"A": 2, "B": 4, "C": 5, "D": 6})


def test_a_correction_follows_the_history_of_a_live_log(rig):
    start_store(rig)
    gateway(rig).feed(shape("RED", 1), shape("BLUE", 2), shape("QUIET", 3))
    holds(rig, 3)
    rig.publish("Square", [shape("RED", 4)], qos=PERSISTENT)
    equal(numbers(reach(listen(rig, LOG), 4)), [1, 2, 3, 4])
    gateway(rig, qos=PERSISTENT).feed(shape("BLUE", 5))
    holds(rig, 5)
    sub = listen(rig, LOG)
    wait_for(lambda: 2 in numbers(sub) or "are lost" in sub.err, "replaced sample or its report")
    end_with([sub], {"RED": 4, "BLUE": 5, "QUIET": 3})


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


if __name__ == "__main__":
    main(globals())
