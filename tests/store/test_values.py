#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""KEEP_LAST values that reach a store late, end or get lost. See rig.py for the usage."""

import shutil
import signal
import time

from common import HERE, equal, main, shape, wait_for
from test_disk import change, on_file, printed
from test_failover import DAY, holds, start
from test_history import built, joining
from test_peers import replace_disk_twice, values_in
from test_resume import numbers, reach, resume
from test_store import BRIEF_LEASE, LOG, PERSISTENT, TRANSIENT, ask, listen, start_store

BRIEFLY = ("--keep-disposed", 0.01)
END_RED = ("--dispose", '{"color":"RED"}')


def test_a_reader_that_resumes_gets_values_that_were_stored_late(rig):
    """They take several steps of a feed. One of them overtakes another writer's older value of its key."""
    start_store(rig)
    qos = PERSISTENT + ",history=keep_last:2"
    rig.publish("Square", [shape(f"S{x}", x) for x in (1, 1200)], *DAY, qos=qos)
    rig.publish("Square", [shape("S2", 0)], qos=qos)
    for run in (range(400, 1200), range(2, 400)):
        rig.publish("Square", [shape(f"S{x}", x) for x in run], *DAY, qos=qos)
    rig.publish("Square", [shape("END", 1201)], qos=qos)
    subs = [resume(rig, "--count", count).wait() for count in (1, 1200)]
    equal((numbers(*subs), subs[1].err), (list(range(1, 1202)), ""))


def test_a_store_tells_a_reader_once_of_a_value_that_it_has_passed(rig):
    """One reader is running when the value comes, and one has stopped. A replaced value is no loss."""
    def write(topic, *samples):
        rig.publish(topic, samples, *DAY, qos=PERSISTENT)

    second = start(rig, "second.db")
    write("Square", shape("B", 2))
    write("Replaced", shape("C", 2))
    second.stop()
    start_store(rig)
    for topic in ("Square", "Replaced"):
        write(topic, shape("A", 1), shape("C", 3))
        equal(resume(rig, "--count", 2, topic=topic).wait().err, "")
    running = reach(rig.subscribe("Square", 9, "--type", "ShapeType", "--since", 0), 3)
    second = start(rig, "second.db").says("caught up")
    running.says("read the topic anew").kill()
    holds(rig, 5)
    second.stop()
    for topic, x, is_told in (("Square", 4, True), ("Square", 5, False), ("Replaced", 4, False)):
        sub = resume(rig, topic=topic)
        if is_told:
            sub.says("read the topic anew")
        write(topic, shape("D", x))
        equal((numbers(reach(sub, x).stop()), "" if is_told else sub.err), ([x], ""))


def test_any_store_tells_a_reader_that_has_passed_a_value(rig):
    """The store with the holes never returns. The other store's values of "Whole" lie outside its hole."""
    def write(topic, *xs):
        rig.publish(topic, [shape(f"S{x}", x) for x in xs], *DAY, qos=PERSISTENT)

    second = start(rig, "second.db")
    write("Square", *range(1, 100))
    write("Whole", 1, 3)
    second.stop()
    first = start_store(rig)
    for topic, xs in (("Square", range(1, 100, 2)), ("Whole", (1, 3))):
        write(topic, *xs)
        equal(resume(rig, "--count", len(xs), topic=topic).wait().err, "")
    first.stop()
    start(rig, "second.db")
    for topic, x, is_told in (("Square", 100, True), ("Square", 101, False), ("Whole", 4, False)):
        write(topic, x)
        sub = reach(resume(rig, topic=topic), x).stop()
        equal((numbers(sub), "read the topic anew" in sub.err), ([x], is_told))


def test_after_a_failover_only_a_filled_hole_is_a_loss(rig):
    """The reader never meets the two stores together. Only "Square" has a value in a hole."""
    second = start(rig, "second.db")
    rig.publish("Square", [shape("S1", 1), shape("S2", 2)], *DAY, qos=PERSISTENT)
    second.stop()
    first = start_store(rig)
    for topic in ("Square", "Whole"):
        rig.publish(topic, [shape(f"S{x}", x) for x in (1, 3, 5)], *DAY, qos=PERSISTENT)
        resume(rig, "--count", 3, topic=topic).wait()
    start(rig, "second.db").says("caught up")
    wait_for(lambda: ask(rig, "SELECT min(removed_id) FROM writers", "second.db") == -2, "news of the late value")
    first.stop()
    for topic in ("Square", "Whole"):
        rig.publish(topic, [shape("S6", 6)], *DAY, qos=PERSISTENT)
    equal(reach(resume(rig, topic="Whole"), 6).stop().err, "")
    reach(resume(rig), 6).says("read the topic anew")


def test_a_saved_position_keeps_its_marks(rig):
    """The reader has had the numbers 1 and 3 from another store. The file has 1 to 4, and guards against deletions."""
    shutil.copy(HERE / "data" / "values-4.db", rig.dir / "store.db")
    shutil.copy(HERE / "data" / "marks.position", rig.dir / "Square.position")
    start_store(rig)
    equal(numbers(reach(resume(rig), 4).says("read the topic anew")), [4])


def test_stores_agree_on_values_that_they_heard_in_opposite_orders(rig):
    """The first store goes by arrival. The second gets the writers' histories, and goes by source times."""
    first = start_store(rig)
    rig.publish("Square", [shape("RED", 9)], qos=PERSISTENT)
    start(rig, "second.db").says("caught up").stop()
    time.sleep(3)  # The first store no longer expects histories.
    writers = rig.spawn(built(rig, "desk"), "race", env=joining(rig)).says("written")
    first.stop()
    equal(sorted(printed(rig)), [1, 3, 9])
    start(rig, "second.db")
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers", "second.db") == 5, "histories")
    writers.wait()
    wanted = sorted(printed(rig, name="second.db"))
    first = start_store(rig)
    wait_for(lambda: sorted(printed(rig)) == wanted, "agreement")
    equal(("topic Far is dropped" in first.err, sorted(printed(rig, name="second.db"))), (2 in wanted, wanted))


def test_an_unregister_erases_no_value_that_the_store_lacks(rig):
    writer = rig.spawn(built(rig, "desk"), "handed", env=joining(rig)).says("written")
    start_store(rig)
    writer.wait()
    equal(sorted(printed(rig, "Square")), list(range(1, 601)))


def test_source_times_order_what_was_written_before_the_start(rig):
    """The store finds the writers of the older samples long after the others."""
    topics, writers = {"Values": PERSISTENT, "Log": LOG}, []
    for x in (1, 2):
        for topic, qos in topics.items():
            witness = rig.subscribe(topic, 1, "--type", "ShapeType")
            writers.append(rig.start("pub", topic, "--qos", qos, "--wait-matched", 1).feed(shape("RED", x)))
            witness.wait()
    for writer in writers[:2]:
        writer.child.send_signal(signal.SIGSTOP)
    start_store(rig)
    holds(rig, 2)
    time.sleep(3.1)  # The store no longer expects histories.
    for writer in writers[:2]:
        writer.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers") == 4, "older samples")
    for writer in writers:
        writer.wait()
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE ended") == 4, "end of the writers")
    equal(printed(rig, "Values"), [2])
    equal(numbers(reach(listen(rig, LOG, "Log"), 2)), [1, 2])


def test_a_command_fails_if_its_samples_reach_no_store(rig):
    recorder = rig.start("record", "-o", "day.mcap")
    for qos in (PERSISTENT, TRANSIENT, "reliability=best_effort,durability=persistent"):
        writer = rig.start("pub", "Square", "--qos", qos, "--wait-matched", 1).feed(shape("RED", 1))
        assert "not stored" in writer.wait(3).err
    recorder.stop()
    assert "not stored" in rig.run("replay", "day.mcap", code=3).err
    rig.run("pub", "Square", "--qos", PERSISTENT)  # without a sample


def test_a_reader_that_resumes_is_told_once_of_a_forgotten_dispose(rig):
    """A reader that began after the dispose is not told."""
    def catch_up(position):
        sub = rig.start("sub", "Square", "--type", "ShapeType", "--resume", position)
        wait_for(lambda: (rig.dir / position).exists() and disposer in (rig.dir / position).read_text(), "position")
        return sub.stop().err

    store = start_store(rig, "--keep-disposed", 0.01)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], qos=PERSISTENT)
    resume(rig, "--count", 2).wait()
    rig.publish("Square", [], "--dispose", '{"color":"RED"}', qos=PERSISTENT)
    holds(rig, 1)
    disposer = ask(rig, "SELECT guid FROM writers ORDER BY last_id DESC").hex()
    shutil.copy(rig.dir / "Square.position", rig.dir / "twin")
    assert "--keep-disposed" in catch_up("Square.position")
    replace_disk_twice(rig, store)
    assert "--keep-disposed" in catch_up("twin")
    equal(catch_up("late"), "")
    rig.publish("Square", [shape("BLUE", 3)], qos=PERSISTENT)
    for position in ("Square.position", "twin", "late"):
        sub = rig.subscribe("Square", 1, "--type", "ShapeType", "--resume", position).wait()
        equal((numbers(sub), sub.err), ([3], ""))


def test_a_store_keeps_a_dispose_whose_value_it_never_had(rig):
    second = start(rig, "second.db")
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    second.stop()
    start_store(rig, *BRIEFLY)
    rig.publish("Square", [shape("BLUE", 2), shape("GONE", 3)], *END_RED, qos=PERSISTENT)
    rig.publish("Square", [], "--dispose", '{"color":"GONE"}', qos=PERSISTENT)
    holds(rig, 2)
    start(rig, "second.db").says("caught up")
    equal((values_in(rig, "store.db"), values_in(rig, "second.db")), ([2], [2]))


def test_both_stores_have_forgotten_disposes_and_both_say_so(rig):
    for name in ("a.db", "b.db"):
        store = start(rig, name, *BRIEFLY)
        rig.publish("Square", [shape(name, 1)], qos=PERSISTENT)
        store.stop()
    for name in ("a.db", "b.db"):
        store = start(rig, name, *BRIEFLY)
        rig.publish("Square", [shape("RED", 2)], qos=PERSISTENT)
        rig.publish("Square", [], *END_RED, qos=PERSISTENT)
        holds(rig, 1, name)
        store.stop()
    for store in [start(rig, name, *BRIEFLY) for name in ("a.db", "b.db")]:
        store.says("longer than --keep-disposed")
    listen(rig).says("may get outdated values")


def test_a_late_reader_gets_the_value_that_a_live_writer_has_unregistered(rig):
    start_store(rig)
    for topic, words in (("Plain", ()), ("Stream", ("--stream", "day"))):
        writer = rig.start("pub", topic, "--qos", PERSISTENT, *words, "--stores", 1, "--linger", 999,
                           "--unregister", '{"color":"RED"}', '{"color":"RED","x":1,"y":0,"shapesize":0}')
        wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE heard_seq = 2") == 1 + bool(words), "unregister")
        equal(numbers(reach(listen(rig, topic=topic), 1)), [1])
        equal(writer.child.poll(), None)


def test_a_reader_that_joins_in_the_lease_of_a_dead_writer_gets_its_values(rig):
    """The stream's other writer lives on, and lacks them."""
    start_store(rig)
    for x in (1, 2):
        writer = rig.start("pub", "Square", "--qos", PERSISTENT, *DAY, *BRIEF_LEASE, "--set", "shm=off")
        writer.feed(shape(f"S{x}", x))
        holds(rig, x)
    writer.kill()
    sub = listen(rig)
    wait_for(lambda: set(numbers(sub)) == {1, 2}, "both values")


def test_a_deleted_value_is_damage_which_an_operator_can_accept(rig):
    """Another store can still supply the value afterwards."""
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], qos=PERSISTENT)
    on_file(rig, "--backup", "sound.db")
    change(rig, "DELETE FROM samples WHERE seq = 1")
    listen(rig).says("samples 1 to 1").kill()
    assert "another store is using it" in on_file(rig, "--accept-losses", code=3).err
    assert "No such file" in on_file(rig, "--accept-losses", name="typo.db", code=3).err
    store.stop()
    for name in ("store.db", "sound.db"):
        equal(on_file(rig, "--accept-losses", name=name).out, f"{name}: 1 report of loss ended\n")
    start_store(rig)
    equal(resume(rig, "--count", 1).wait().err, "")
    start(rig, "sound.db")
    wait_for(lambda: sorted(printed(rig)) == [1, 2], "copy")


if __name__ == "__main__":
    main(globals())
