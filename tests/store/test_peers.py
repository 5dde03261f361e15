#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What stores copy from each other, and what they say when they differ. See rig.py for the usage."""

import re
import shutil
import time

from common import HERE, equal, main, shape, wait_for
from test_disk import change, on_file, printed
from test_failover import DAY, holds, start
from test_resume import numbers, reach, resume, stream
from test_store import LOG, PERSISTENT, ROUTES, ask, listen, put_clock_ahead, start_store, stored_count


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


def values_in(rig, name):
    return sorted(line["data"]["x"] for line in on_file(rig, "--print", name=name).lines() if line["state"] == "alive")


def test_a_forgotten_dispose_still_ends_its_instance(rig):
    """The store that had the dispose has been replaced too. A reader has had the value from the absent store."""
    first = miss_a_dispose(rig, "--keep-disposed", 0.01)
    holds(rig, 1)
    heir = start(rig, "heir.db").says("caught up")
    first.stop()
    heir.stop()
    second = start(rig, "second.db")
    sub = reach(listen(rig), 1)
    start(rig, "heir.db")
    wait_for(lambda: "disposed" in sub.out, "dispose")
    equal([line["data"]["color"] for line in sub.lines() if line["state"] == "disposed"], ["RED"])
    equal((values_in(rig, "second.db"), values_in(rig, "heir.db")), ([2], [2]))
    assert "warning" not in second.err, second.err
    rig.publish("Square", [shape("RED", 3)], "--stores", 2, qos=PERSISTENT, readers=3)
    equal(values_in(rig, "second.db"), [2, 3])


def test_a_removed_dispose_of_a_log_still_ends_a_value(rig):
    start_store(rig, "--max-age", 0.01)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], qos=PERSISTENT)
    on_file(rig, "--backup", "second.db")
    rig.publish("Square", [], "--dispose", '{"color":"RED"}', qos=LOG)
    holds(rig, 1)
    start(rig, "second.db")
    wait_for(lambda: values_in(rig, "second.db") == [2], "end of the value")


def test_a_store_that_cannot_learn_what_has_ended_says_so(rig):
    """The other store has forgotten the value's writer too."""
    first = miss_a_dispose(rig, "--keep-disposed", 2)
    holds(rig, 1)
    first.stop()
    change(rig, "DELETE FROM writers WHERE first_id = 1")
    first = start_store(rig, "--keep-disposed", 2)
    start(rig, "second.db", "--keep-disposed", 2).says("--keep-disposed").says("caught up")
    for store in (start(rig, "new.db").says("caught up"), first):
        assert "--keep-disposed" not in store.err, store.err


def test_a_value_that_was_too_large_to_copy_has_not_ended(rig):
    start_store(rig)
    rig.publish("Square", [shape("A", 1), shape("B" * 120, 2), shape("C", 3)], qos=PERSISTENT)
    start(rig, "second.db", "--max-sample", 100).says("caught up").stop(3)
    start(rig, "second.db")
    holds(rig, 3, "second.db")


def test_a_copied_dispose_ends_a_value_whose_clock_was_ahead(rig):
    miss_a_dispose(rig)
    put_clock_ahead(rig, "second.db")
    assert "warning" not in start(rig, "second.db").says("caught up").err
    equal(ask(rig, "SELECT count(*) FROM samples WHERE NOT kind & 1", "second.db"), 1)


def test_a_copied_value_replaces_one_whose_clock_was_ahead(rig):
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    on_file(rig, "--backup", "old.db")
    put_clock_ahead(rig, "old.db")
    rig.publish("Square", [shape("RED", 2)], qos=PERSISTENT)
    start(rig, "heir.db").says("caught up")
    store.stop()
    start(rig, "old.db").says("caught up")
    equal((printed(rig, name="old.db"), printed(rig, name="heir.db")), ([2], [2]))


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


def test_histories_that_retention_has_cut_differently_come_in_order(rig):
    """Retention cuts a.db within the second of three writers, and b.db within the first."""
    stores = [start(rig, name, "--no-sync", "--max-size", size) for name, size in (("a.db", "1M"), ("b.db", "2M"))]
    for xs in (range(9000), range(9000, 17000), range(17000, 17010)):
        rig.publish("Square", [shape(120 * "X", x) for x in xs], "--stores", 2, qos=LOG, readers=2)
    for store, name, size in zip(stores, ("a.db", "b.db"), ("1M", "2M")):
        store.stop()
        start(rig, name, "--max-size", size).stop()
    longest, short = printed(rig, name="b.db"), printed(rig, name="a.db")
    assert 0 < longest[0] < 9000 < short[0] < 17000
    start(rig, "a.db")
    alone = reach(listen(rig, LOG), 17009)
    equal((numbers(alone), alone.err), (short, ""))
    start(rig, "b.db").says("caught up")
    equal(numbers(alone.says("are lost")), short)
    for route in ROUTES:
        got = numbers(reach(rig.subscribe("Square", 99999, "--type", "ShapeType", *route, qos=LOG), 17009))
        # The reader starts at one of the two cuts. Which store leads is best effort.
        equal(got, longest[-max(len(got), len(short)):])


def test_a_stream_without_its_start_precedes_a_later_writer(rig):
    store = start_store(rig, "--no-sync")
    write_day(rig, "monday", 120 * "X", range(8000))
    rig.publish("Square", [shape("RED", 8000)], qos=LOG)
    store.stop()
    start_store(rig, "--max-size", "1M").says("has removed")
    got = numbers(reach(listen(rig, LOG), 8000))
    assert 0 < got[0] < 8000
    equal(got, list(range(got[0], 8001)))


def test_retention_revives_nothing_that_an_idle_writer_offers(rig):
    store = start_store(rig, "--no-sync")
    rig.start("pub", "Square", "--qos", LOG).feed(shape("ENDED", 1), shape(120 * "X", 2), shape("QUIET", 3))
    holds(rig, 3)
    rig.start("pub", "Square", "--qos", LOG, "--stream", "idle").feed(shape(120 * "X", 2), shape("CALM", 3))
    holds(rig, 5)
    rig.publish("Square", [], "--dispose", '{"color":"ENDED"}', qos=LOG)
    rig.publish("Square", [shape(120 * "X", x) for x in range(4, 8000)], qos=LOG)
    store.stop()
    start_store(rig, "--max-size", "1M").says("has removed").stop()
    on_file(rig, "--check")
    start_store(rig)
    start(rig, "second.db").says("caught up").stop()
    sub = listen(rig, LOG)
    wait_for(lambda: "QUIET" in sub.out and "CALM" in sub.out, "quiet keys")
    reach(sub, 7999)
    tail = list(range(numbers(sub)[0], 8000))
    equal((numbers(sub), sub.err), ([*tail, 3, 3], ""))
    equal(numbers(reach(resume(rig), 7999)), tail)


def write_day(rig, name, color, xs):
    rig.publish("Square", [shape(color, x) for x in xs], "--stream", name, qos=LOG)


def replace_disk_twice(rig, store):
    for name in ("second.db", "third.db"):
        previous, store = store, start(rig, name).says("caught up")
        previous.stop()
    return store


def test_a_new_disk_knows_of_a_damaged_day_until_it_ages_out(rig):
    store = start_store(rig)
    for name, color, xs in (("monday", "RED", [1]), ("tuesday", "GREEN", [2, 3]), ("wednesday", "RED", [4])):
        write_day(rig, name, color, xs)
    store.stop()
    on_file(rig, "--backup", "sound.db")
    (rig.dir / "store.db").write_bytes((rig.dir / "store.db").read_bytes().replace(b"GREEN", b"GREED"))
    on_file(rig, "--repair")
    third = replace_disk_twice(rig, start_store(rig))
    for sub in (resume(rig), listen(rig, LOG)):
        equal(numbers(reach(sub, 4).says("1 to 2")), [1, 4])
    third.stop()
    start(rig, "third.db", "--max-age", 0.01).stop()
    days = on_file(rig, "--list", "--json", name="third.db").lines()
    equal([(day["removed_seq"], day["missing"]) for day in days], [(1, []), (2, []), (1, [])])
    start(rig, "sound.db")
    start(rig, "second.db")
    holds(rig, 4, "second.db")
    equal(printed(rig, name="second.db"), [1, 2, 3, 4])


def test_a_new_disk_knows_of_a_removed_day(rig):
    store = start_store(rig)
    write_day(rig, "monday", "RED", [1])
    resume(rig, "--count", 1).wait()
    position = rig.dir / "Square.position"
    monday = position.read_text()
    write_day(rig, "tuesday", "RED", [2])
    resume(rig, "--count", 1).wait()
    store.stop()
    start_store(rig, "--max-age", 0.01).stop()
    store = start_store(rig)
    write_day(rig, "wednesday", "RED", [3])
    replace_disk_twice(rig, store)
    for sub in (resume(rig, "--count", 1).wait(), reach(listen(rig, LOG), 3)):
        equal((numbers(sub), "lost" in sub.err), ([3], False))
    position.write_text(monday)
    assert "aged out" in resume(rig).wait(3).err


def test_a_new_disk_knows_of_a_restore_until_a_witness_returns(rig):
    store = start_store(rig)
    write_day(rig, "monday", "RED", [1])
    on_file(rig, "--backup", "copy.db")
    write_day(rig, "tuesday", "RED", [2])
    store.stop()
    store = start(rig, "copy.db")
    write_day(rig, "wednesday", "RED", [3])
    replace_disk_twice(rig, store)
    for sub in (rig.subscribe("Square", 9, "--type", "ShapeType", "--since", 0), listen(rig, LOG)):
        equal(numbers(reach(sub, 3).says("restored from a backup").kill()), [1, 3])
    start_store(rig)
    wait_for(lambda: ask(rig, "SELECT gap_id FROM shelves", "third.db") == 0, "end of the gap")
    sub = resume(rig, "--count", 3).wait()
    equal((numbers(sub), sub.err), ([1, 2, 3], ""))


def test_a_gap_is_reported_before_any_writer_follows(rig):
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    on_file(rig, "--backup", "copy.db")
    rig.publish("Square", [shape("RED", 2)], qos=PERSISTENT)
    store.stop()
    on_file(rig, "--restore", "copy.db")
    start_store(rig)
    for sub in (listen(rig), resume(rig)):
        reach(sub, 1).says("restored from a backup")
    wait_for(lambda: " 01" + 30 * "0" in (rig.dir / "Square.position").read_text(), "mark of the gap")
    sub.stop()
    rig.publish("Square", [shape("RED", 9)], qos=PERSISTENT)
    equal(reach(resume(rig), 9).stop().err, "")


def test_a_reader_gets_all_from_stores_that_order_two_writers_differently(rig):
    """The second store is down while the writers take turns on two keys, and is alone when it returns."""
    first = start_store(rig)
    writers = [rig.start("pub", "Square", "--qos", LOG) for _ in range(2)]
    for x in range(1, 5):
        writers[x // 2 % 2].feed(shape(f"S{x > 2}", x))
        holds(rig, x)
    first.stop()
    start(rig, "second.db")
    holds(rig, 4, "second.db")
    for writer in writers:
        writer.wait()
    start_store(rig).says("caught up")
    sub = listen(rig, LOG)
    wait_for(lambda: sorted(numbers(sub)) == [1, 2, 3, 4], "all samples")


def test_an_earlier_backup_keeps_its_gap(rig):
    """The file is a backup of store-4.db."""
    shutil.copy(HERE / "data" / "backup-4.db", rig.dir / "store.db")
    start_store(rig)
    write_day(rig, "later", "RED", [7])
    reach(resume(rig), 7).says("restored from a backup")


def test_a_new_disk_knows_of_lost_values_until_they_return(rig):
    """One topic loses a value, and the other a page of them, among numbers that have been replaced."""
    store = start_store(rig)
    rig.publish("One", [shape("GREEN", 1), shape("BLUE", 300)], qos=PERSISTENT)
    rig.publish("Page", [shape(f"KEY{x // 2:03}", x) for x in range(1, 301)], qos=PERSISTENT)
    store.stop()
    on_file(rig, "--backup", "sound.db")
    data = (rig.dir / "store.db").read_bytes().replace(b"\0GREEN", b"\0GREED")
    pages = (data[at:at + 4096] for at in range(0, len(data), 4096))
    table_leaf = 13
    (rig.dir / "store.db").write_bytes(b"".join(
        bytes(4096) if page[0] == table_leaf and b"KEY075" in page else page for page in pages))
    on_file(rig, "--repair")
    replace_disk_twice(rig, start_store(rig))
    one, page = sorted(on_file(rig, "--list", "--json", name="third.db").lines(), key=lambda line: line["topic"])
    equal(one["missing"], [[1, 1]])
    missing = {x for first, last in page["missing"] for x in range(first, last + 1)}
    equal(missing & set(range(1, 301, 2)), set(range(1, 301, 2)) - set(printed(rig, "Page", name="third.db")))
    for sub in [reader(rig, topic=topic) for topic in ("One", "Page") for reader in (listen, resume)]:
        wait_for(lambda: 300 in numbers(sub.says("are lost")), "last value")
    start(rig, "sound.db")
    wait_for(lambda: "missing" not in on_file(rig, "--list", name="third.db").out, "mended file")
    holds(rig, 153, "third.db")


def test_a_day_that_only_others_had_and_removed_is_a_loss(rig):
    archive = start(rig, "archive.db")
    write_day(rig, "monday", "RED", [1])
    archive.stop()
    store = start_store(rig, "--max-age", 0.01)
    write_day(rig, "tuesday", "RED", [2, 3])
    holds(rig, 0)
    start(rig, "archive.db").says("caught up")
    rig.publish("Square", [shape("RED", 4)], "--stream", "wednesday", "--stores", 2, qos=LOG, readers=2)
    holds(rig, 0)
    for is_alone in (False, True):
        if is_alone:
            store.stop()
        for sub in (rig.subscribe("Square", 9, "--type", "ShapeType", "--since", 0), listen(rig, LOG)):
            equal(numbers(reach(sub, 4).says("1 to 2").kill()), [1, 4])


def test_a_store_that_ran_throughout_closes_the_gap_of_a_quiet_topic(rig):
    store = start_store(rig)
    write_day(rig, "monday", "RED", [1])
    start(rig, "second.db").says("caught up")
    on_file(rig, "--backup", "copy.db")
    store.stop()
    (rig.dir / "store.db").write_text("no database" * 99)
    on_file(rig, "--restore", "copy.db").says("cannot tell")
    assert ask(rig, "SELECT gap_id FROM shelves")
    start_store(rig)
    wait_for(lambda: ask(rig, "SELECT gap_id FROM shelves") == 0, "end of the gap")


def test_a_restore_learns_from_the_previous_file_what_is_lost(rig):
    """The other store has only a part of it. Two topics are newer than the backup."""
    def write(x, **topics):
        for topic, qos in topics.items():
            rig.publish(topic, [shape(f"S{x}", x)], qos=qos)

    store = start_store(rig)
    write(1, Square=LOG, Quiet=LOG, Values=PERSISTENT)
    on_file(rig, "--backup", "copy.db")
    write(2, Square=LOG)
    store.stop()
    shutil.copy(rig.dir / "store.db", rig.dir / "second.db")
    store = start_store(rig)
    write(3, Square=LOG, Values=PERSISTENT, New=LOG, NewValues=PERSISTENT)
    store.stop()
    for _ in range(2):
        on_file(rig, "--restore", "copy.db")
    start_store(rig)
    write(4, Square=LOG, Quiet=LOG, Values=PERSISTENT)
    listen(rig, topic="Values").says("restored from a backup").kill()
    equal(resume(rig, "--count", 2, topic="Quiet").wait().err, "")
    start(rig, "second.db")
    wait_for(lambda: 2 in printed(rig, "Square"), "copy")
    for sub in [resume(rig, topic=topic) for topic in ("Square", "New", "NewValues")]:
        sub.says("samples 1 to 1").kill()
    start(rig, "store.db.old-1")
    wait_for(lambda: "missing" not in on_file(rig, "--list").out, "mended file")


if __name__ == "__main__":
    main(globals())
