#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Readers of confirmed samples and of a stream's numbers, and a writer's commit point. See rig.py for the usage."""

import pathlib
import signal

from common import equal, main, shape, wait_for
from test_failover import DAY, holds, start
from test_resume import numbers, reach, stream
from test_store import LOG, ROUTES, start_store, stored_count


def sub(rig, *words, topic="Square"):
    return rig.start("sub", topic, "--type", "ShapeType", "--json", *words)


def gateway(rig, *words, readers=1, topic="Square"):
    return rig.start("pub", topic, "--qos", LOG, "--wait-matched", readers, *DAY, *words)


def orders(first, last, color="RED"):
    return [shape(color, x) for x in range(first, last + 1)]


def test_a_crash_takes_back_nothing_that_a_confirmed_reader_has_seen(rig):
    """The store misses orders 3 and 4, which die with their gateway. Its successor uses their numbers again."""
    for n, route in enumerate(ROUTES):
        topic, name = f"Square{n}", f"{n}.db"
        store = start(rig, name, *route)
        confirmed, live = sub(rig, "--confirmed", *route, topic=topic), sub(rig, "--since", 0, *route, topic=topic)
        primary = gateway(rig, *route, readers=3, topic=topic).feed(*orders(1, 2))
        reach(confirmed, 2)
        reach(live, 2)
        store.kill()
        primary.feed(*orders(3, 4))
        reach(live, 4).kill()
        primary.kill()
        store = start(rig, name, *route)
        gateway(rig, *route, readers=2, topic=topic).feed(*orders(3, 5, "BLUE")).wait()
        reach(confirmed, 5).stop()
        equal([line["data"] for line in confirmed.lines() if line["state"] == "alive"],
              orders(1, 2) + orders(3, 5, "BLUE"))
        assert "lost" not in confirmed.err, confirmed.err
        store.stop()


def test_a_reader_waits_while_too_few_stores_run(rig):
    start_store(rig)
    one, two = sub(rig, "--confirmed"), sub(rig, "--confirmed", "--stores", 2)
    stream(rig, 1, 3000, *DAY, readers=3).wait()
    reach(one, 3000)
    equal(two.out, "")
    second = start(rig, "second.db")
    reach(two, 3000)
    second.child.send_signal(signal.SIGSTOP)
    stream(rig, 3001, 10, *DAY, "--linger", 0.1)
    reach(one, 3010)
    equal(numbers(two), list(range(1, 3001)))
    second.child.send_signal(signal.SIGCONT)
    equal(numbers(reach(two, 3010)), list(range(1, 3011)))


def test_a_store_that_restarts_counts_once(rig):
    store = start_store(rig, "--set", "shm=off")
    one, two = sub(rig, "--confirmed"), sub(rig, "--confirmed", "--stores", 2)
    stream(rig, 1, 5, *DAY, readers=3).wait()
    reach(one, 5)
    store.kill()
    start_store(rig, "--set", "shm=off")
    stream(rig, 6, 1, *DAY, "--linger", 5)
    reach(one, 6)
    equal(two.stop().out, "")
    assert "too few stores" in two.err, two.err


def test_only_equal_copies_confirm_a_sample(rig):
    """One store has died with a gateway's last orders. The standby has given their numbers to others."""
    count = 6000  # more than a feed may be ahead
    wrong = start(rig, "wrong.db")
    gateway(rig).feed(*orders(1, count + 2)).wait()
    wrong.stop()
    right = start(rig, "right.db")
    expected = orders(1, count) + orders(count + 1, count + 5, "BLUE")
    gateway(rig).feed(*expected).wait()
    copy = start(rig, "copy.db")
    holds(rig, len(expected), "copy.db")
    right.stop()
    copy.stop()
    start(rig, "wrong.db")
    readers = [sub(rig, "--confirmed", "--stores", 2, *route) for route in ROUTES]
    start(rig, "right.db")
    for reader in readers:
        reader.says(f"the stores differ on number {count + 1}")
        equal(numbers(reach(reader, count))[-1], count)
    start(rig, "copy.db")
    for reader in readers:
        reach(reader, len(expected)).stop()
        equal([line["data"] for line in reader.lines() if line["state"] == "alive"], expected)


def test_stores_may_serve_two_long_streams_in_different_orders(rig):
    count, days = 5000, ("monday", "tuesday")
    for name, order in (("store.db", days), ("second.db", days[::-1])):
        store = start(rig, name)
        for day in order:
            stream(rig, 1, count, "--stream", day).wait()
        store.stop()
    start(rig, "store.db")
    start(rig, "second.db")
    reader = sub(rig, "--confirmed", "--stores", 2)
    wait_for(lambda: reader.out.count("alive") >= 2 * count, "both streams")
    equal(sorted(numbers(reader.stop())), sorted(2 * list(range(1, count + 1))))
    assert "lost" not in reader.err, reader.err


def test_a_range_of_one_stream_among_others(rig):
    start_store(rig)
    for name, color, count in (("monday", "BLUE", 3000), ("day", "RED", 5000), ("tuesday", "GREEN", 10)):
        rig.publish("Square", orders(1, count, color), "--stream", name, qos=LOG + ",max_blocking=30s")
    ranges = {(first, last): sub(rig, "--stream", "day", "--first", first, "--last", last, "--stats", *route)
              for first, last, route in ((1, 3, ROUTES[0]), (4990, 4995, ROUTES[1]), (5000, 5000, ("--confirmed",)))}
    for (first, last), reader in ranges.items():
        equal([line["data"] for line in reader.wait().lines() if line["state"] == "alive"], orders(first, last))
    received = next(line for line in ranges[4990, 4995].err.splitlines() if "reader.received" in line)
    assert int(received.split()[-1]) < 100, received


def test_a_range_waits_for_its_numbers(rig):
    start_store(rig)
    writer = gateway(rig).feed(*orders(1, 3))
    holds(rig, 3)
    reader = reach(sub(rig, "--stream", "day", "--first", 3, "--last", 5), 3)
    later = sub(rig, "--stream", "day", "--first", 6)
    writer.feed(*orders(4, 7))
    equal((numbers(reader.wait()), numbers(reach(later, 7).stop())), ([3, 4, 5], [6, 7]))
    equal(reader.err + later.err, "")


def test_a_removed_range_names_the_first_number_left(rig):
    start_store(rig, "--max-size", "1M")
    stream(rig, 1, 50000, *DAY, qos=LOG + ",max_samples=1000").wait()
    first = wait_for(lambda: (kept := stored_count(rig)) == stored_count(rig) and 50001 - kept, "retention")
    for words in ((), ("--first", 1), ("--first", 100)):
        reader = sub(rig, "--stream", "day", *words, "--last", 200).wait(3)
        assert f"first number left is {first};" in reader.err and not reader.out, reader.err
    equal(numbers(sub(rig, "--stream", "day", "--last", first + 1).wait()), [first, first + 1])


def test_wrong_flags_are_named(rig):
    for words, cause in ((("--first", 3), "--stream"), (("--stores", 2), "--confirmed"),
                         (("Circle", "--stream", "day"), "--stream needs one topic"),
                         (("--rate", "--last", 3), "--stream"),
                         (("--stream", "day", "--first", 3, "--last", 2), "--last")):
        assert cause in sub(rig, *words).wait(2).err


def test_the_commit_point(rig):
    """commit_point.c names each step on stderr, and goes on at a line of input."""
    program = pathlib.Path(rig.apus).parent.parent / "tests/store/commit_point"
    stores = [start(rig, name, "--max-sample", 100) for name in ("store.db", "second.db")]
    for shm in ("on", "off"):
        writer = rig.spawn(program, shm, env={"APUS_DOMAIN": str(rig.domain), "APUS_INTERFACES": "lo", "APUS_SHM": shm})
        writer.says("stop a store")
        stores[1].child.send_signal(signal.SIGSTOP)
        writer.feed(0).says("continue it")
        stores[1].child.send_signal(signal.SIGCONT)
        writer.feed(0).wait()


if __name__ == "__main__":
    main(globals())
