#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The ten promises that open docs/guides/durability.md, by their numbers. See rig.py for the usage."""

import signal
import time

from common import equal, main, shape, wait_for
from test_disk import HAS_15, change, on_file, printed, store_thirty
from test_failover import DAY, holds, start
from test_history import LATEST, built, counter, desk, follow, joining, preloading
from test_resume import numbers, reach, resume, stream
from test_store import LOG, PERSISTENT, ROUTES, ask, listen, start_store
from test_tombstones import disposes, end_with


def since_start(rig):
    return rig.subscribe("Square", 99999, "--type", "ShapeType", "--since", 0, qos=LOG)


def gateway(rig, *words, qos=LOG):
    return rig.start("pub", "Square", "--qos", qos, *words)


def test_1_a_sample_keeps_its_name_on_every_route(rig):
    def names(process):
        return [(line["writer"], line["seq"]) for line in process.lines() if line["state"] == "alive"]

    store = start_store(rig)
    live = listen(rig, LOG)
    rig.publish("Square", [shape("RED", 1), shape("RED", 2)], qos=LOG, readers=2)
    reach(live, 2)
    rig.publish("Square", [shape("RED", 3), shape("RED", 4)], "--stream", "day", qos=LOG, readers=2)
    wanted = names(reach(live, 4))
    equal([seq for _, seq in wanted], [1, 2, 1, 2])
    start(rig, "copy.db").says("caught up with 1")
    store.stop()
    equal([names(reach(since_start(rig), 4)), names(on_file(rig, "--print", name="copy.db"))], [wanted] * 2)


def test_2_a_confirmation_needs_the_requested_number_of_stores(rig):
    stores = [start_store(rig), start(rig, "second.db")]
    writer = gateway(rig, "--stores", 2, "--wait-matched", 2).feed(shape("RED", 1))
    for name in ("store.db", "second.db"):
        holds(rig, 1, name)
    stores[1].child.send_signal(signal.SIGSTOP)
    writer.feed(shape("RED", 2)).child.stdin.close()
    holds(rig, 2)
    time.sleep(1)
    equal(writer.child.poll(), None)
    stores[0].child.send_signal(signal.SIGSTOP)  # it must not pass the sample on
    stores[1].child.send_signal(signal.SIGCONT)
    writer.wait()
    for store in stores:
        store.kill()
    equal([printed(rig, name=name) for name in ("store.db", "second.db")], [[1, 2]] * 2)


def test_3_stores_copy_what_they_lack_and_serve_no_damage(rig):
    store = start_store(rig)
    store_thirty(rig)
    start(rig, "second.db").says("caught up with 1").stop()
    store.stop()
    change(rig, "UPDATE blocks SET data = CAST(replace(data, 'RED', 'RAD') AS BLOB)" + HAS_15)
    start_store(rig)
    sub = reach(since_start(rig), 30).says("are lost")
    assert 15 not in numbers(sub) and "RAD" not in sub.out, sub.out
    start(rig, "second.db")
    holds(rig, 30)
    equal(printed(rig), list(range(1, 31)))


def test_4_a_reader_that_resumes_gets_each_sample_once_and_in_order(rig):
    store = start_store(rig)
    writer = gateway(rig).feed(*(shape("RED", x) for x in range(1, 101)))
    subs = [resume(rig, "--count", 40).wait()]
    store.kill()
    writer.feed(*(shape("RED", x) for x in range(101, 201)))
    start_store(rig)
    subs += [resume(rig, "--count", count).wait() for count in (100, 60)]
    equal((numbers(*subs), [sub.err for sub in subs]), (list(range(1, 201)), [""] * 3))


def test_4_or_it_is_told_the_missing_numbers(rig):
    start_store(rig)
    for first in (1, 8):
        stream(rig, first, 3, *DAY).wait()
    equal(numbers(reach(resume(rig), 10).says("samples 4 to 7 of")), [1, 2, 3, 8, 9, 10])


def test_5_successive_writers_come_in_order(rig):
    """Only the first store runs through the handovers. The reader gets them from a store that has had the last day
    first."""
    store = start_store(rig)
    for x in (1, 2, 3):
        rig.publish("Square", [shape(f"K{x}", x)], qos=LOG)
    last = gateway(rig).feed(shape("K4", 4))
    holds(rig, 4)
    store.stop()
    late = start(rig, "late.db")
    holds(rig, 1, "late.db")
    last.wait()
    store = start_store(rig)
    late.says("caught up with 1")
    store.stop()
    sub = resume(rig, "--count", 4).wait()
    equal((numbers(sub), sub.err), ([1, 2, 3, 4], ""))


def test_6_a_stream_has_one_order_across_restarts_and_standbys(rig):
    """No store sees two of its writers, and the later numbers are stored first."""
    for name, first in (("a.db", 11), ("b.db", 1), ("c.db", 16)):
        store = start(rig, name)
        stream(rig, first, 10, *DAY).wait()
        store.stop()
    stores = [start(rig, name) for name in ("a.db", "b.db", "c.db")]
    holds(rig, 25, "a.db")
    for store in stores[1:]:
        store.stop()
    sub = resume(rig, "--count", 25).wait()
    equal((numbers(sub), sub.err), (list(range(1, 26)), ""))


def test_7_each_reader_ends_with_the_last_value_of_each_key(rig):
    """The keys move between writers that keep running, and one that leaves."""
    start_store(rig)
    readers = (lambda: listen(rig, LATEST), lambda: listen(rig, LOG), lambda: since_start(rig))
    subs = [reader() for reader in readers]
    writers = [gateway(rig, "--wait-matched", 4, qos=PERSISTENT) for _ in range(3)]
    for x, (idx, key) in enumerate(((0, "A"), (1, "A"), (1, "B"), (0, "B"), (0, "C"), (2, "C")), 1):
        writers[idx].feed(shape(key, x))
        wait_for(lambda x=x: x in printed(rig) and all(x in numbers(sub) for sub in subs), "value")
    writers[2].wait()
    end_with(subs + [reader() for reader in readers], {"A": 2, "B": 4, "C": 6})


def test_8_retention_takes_the_oldest_samples_and_fails_a_position_behind_them(rig):
    store = start_store(rig, "--no-sync")
    rig.publish("Square", [shape(120 * "X", x) for x in range(9000)], qos=LOG)
    resume(rig, "--count", 5).wait()
    store.stop()
    start_store(rig, "--max-size", "1M").says("has removed")
    kept = printed(rig)
    assert kept[0] > 5
    equal(kept, list(range(kept[0], 9000)))
    sub = resume(rig).wait(3)
    equal((numbers(sub), "aged out" in sub.err), ([], True))


def test_9_a_dispose_lasts_for_keep_disposed(rig):
    store = start_store(rig, "--keep-disposed", 3600)
    away = start(rig, "away.db")
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], "--stores", 2, qos=PERSISTENT, readers=2)
    resume(rig, "--count", 2).wait()
    away.stop()
    rig.publish("Square", [], *disposes("RED"), qos=PERSISTENT)
    store.stop()
    store = start_store(rig, "--keep-disposed", 3600)
    away = start(rig, "away.db").says("caught up with 1")
    store.stop()
    sub = resume(rig, "--count", 1).wait()
    equal([(line["state"], line["data"]["color"]) for line in sub.lines()], [("disposed", "RED")])
    away.stop()
    start_store(rig, "--keep-disposed", 0.01)
    rig.publish("Square", [], *disposes("BLUE"), qos=PERSISTENT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM samples") == 1, "end of the dispose")


def test_10_other_readers_get_the_history_and_then_live_samples(rig):
    start_store(rig)
    stream(rig, 1, 100).wait()
    writer = gateway(rig).feed(*(shape("RED", x) for x in range(101, 201)))
    holds(rig, 200)
    subs = [reach(follow(rig, *route), 200) for route in ROUTES]
    writer.feed(shape("RED", 201))
    equal([numbers(reach(sub, 201)) for sub in subs], [list(range(1, 202))] * 2)


def test_10_destination_order_by_source_drops_nothing_in_silence(rig):
    by_source = LOG + ",destination_order=by_source"
    start_store(rig)
    now = time.time_ns()
    writers = rig.spawn(built(rig, "desk"), "by_source", env=joining(rig)).feed(
        [0, 1, now], [1, 2, now + 9])
    holds(rig, 2)
    sub = reach(listen(rig, by_source), 2)
    writers.feed([0, 3, now + 5], [0, 4, now + 10])
    equal(numbers(reach(sub, 4).says("sample 2 of")), [1, 2, 4])


def test_10_readers_of_many_writers_get_each_sample_once(rig):
    """The last writer's source time precedes all others, and the store has restarted."""
    store = start_store(rig, "--no-sync")
    desk(rig, "jobs")
    sub, position = follow(rig), rig.dir / "Square.position"
    equal(sorted(numbers(resume(rig, "--count", 4400).wait())), list(range(1, 4401)))
    wait_for(lambda: len(numbers(sub)) >= 4400, "history")
    # The position outgrows APUS_POSITION_BYTES_MAX.
    earlier = "".join(f" {n:08x}{0x102:024x}:1:{time.time_ns() - 10**12}" for n in range(1, 3000))
    position.write_text(position.read_text().replace(" end", earlier + " end"))
    store.stop()
    start_store(rig, "--no-sync")
    sub.child.send_signal(signal.SIGSTOP)
    rig.start("pub", "Square", "--qos", LOG, "--stores-only", env=preloading(rig, "slow_clock")).feed(
        shape("END", 4401)).wait()
    sub.child.send_signal(signal.SIGCONT)
    wait_for(lambda: 4401 in numbers(sub), "last sample")
    equal(numbers(resume(rig, "--count", 1).wait()), [4401])
    equal(position.read_text().count(":1:"), 4401 + 2999)
    time.sleep(2)
    equal((sorted(numbers(sub.stop())), counter(sub, "lost.on_the_way")), (list(range(1, 4402)), 0))


if __name__ == "__main__":
    main(globals())
