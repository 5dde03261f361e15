#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""No old value returns once retention has removed what replaced it. See rig.py for the usage."""

import contextlib
import json
import shutil
import signal
import time

from common import HERE, equal, main, shape, wait_for
from test_disk import change, on_file
from test_failover import holds, start
from test_history import LATEST
from test_resume import numbers, reach, resume
from test_store import BRIEF_LEASE, LOG, PERSISTENT, ask, listen, start_store

BRIEF = ("--max-age", 0.01)
TOPICS = ("Plain", "Stream")


def day(topic, name):
    return ("--stream", name) if topic == "Stream" else ()


def disposes(*colors):
    return [word for color in colors for word in ("--dispose", json.dumps({"color": color}))]


def tombstones(rig, name="store.db"):
    return ask(rig, "SELECT count(*) FROM samples WHERE kind & 64", name)


def state(sub):
    values = {}
    for line in sub.lines():
        if line["state"] == "alive":
            values[line["data"]["color"]] = line["data"]["x"]
        elif line["state"] == "disposed":
            values.pop(line["data"]["color"], None)
    return values


def end_with(subs, values):
    for sub in subs:
        with contextlib.suppress(AssertionError):
            wait_for(lambda sub=sub: state(sub) == values, "state")
    for sub in subs:
        assert state(sub) == values, f"{sub.argv} has not ended with {values}:\n{sub.out}{sub.err}"
        sub.child.kill()


def readers(rig):
    return [listen(rig, qos, topic) for topic in TOPICS for qos in (LOG, LATEST)]


def idle_writers(rig, *words):
    """QUIET comes last, so a reader that has it has been offered the others."""
    writers = [rig.start("pub", topic, "--qos", LOG, *day(topic, "idle"), *words) for topic in TOPICS]
    for writer in writers:
        writer.feed(shape("ENDED", 1), shape("TAKEN", 2), shape("QUIET", 3))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 6, "removal")
    return writers


def take_over(rig):
    for topic in TOPICS:
        rig.publish(topic, [shape("TAKEN", 4)], *disposes("ENDED"), *day(topic, "next"), qos=LOG)
    wait_for(lambda: tombstones(rig) == 4, "tombstones")


def test_an_idle_writer_revives_nothing_on_new_disks(rig):
    """The last disk has no limit, so it keeps the old values that the writers bring."""
    store = start_store(rig, *BRIEF)
    idle_writers(rig)
    take_over(rig)
    end_with(readers(rig), {"TAKEN": 4, "QUIET": 3})
    for name, limit in (("second.db", BRIEF), ("third.db", ())):
        previous, store = store, start(rig, name, *limit).says("caught up")
        previous.stop()
        assert "warning" not in store.err, store.err
        end_with(readers(rig), {"TAKEN": 4, "QUIET": 3})
        on_file(rig, "--check", name=name)


def test_a_restarted_store_learns_what_an_idle_writer_offers(rig):
    store = start_store(rig, *BRIEF)
    writers = idle_writers(rig)
    store.stop()
    store = start_store(rig, *BRIEF)
    for writer in writers:
        writer.feed(shape("QUIET", 5))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 8, "removal")
    take_over(rig)
    store.stop()
    on_file(rig, "--repair")
    start_store(rig, *BRIEF)
    end_with(readers(rig), {"TAKEN": 4, "QUIET": 5})
    for writer in writers:
        writer.feed(shape("ENDED", 6), shape("TAKEN", 7))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 16, "removal")
    end_with(readers(rig), {"ENDED": 6, "TAKEN": 7, "QUIET": 5})


def test_a_writer_that_thaws_revives_nothing(rig):
    start_store(rig, *BRIEF)
    writers = idle_writers(rig, *BRIEF_LEASE, "--set", "shm=off")
    take_over(rig)
    for writer in writers:
        writer.child.send_signal(signal.SIGSTOP)
    wait_for(lambda: ask(rig, "SELECT min(ended) FROM writers"), "end of the leases")
    subs = readers(rig)
    rig.publish("Later", [shape("RED", 1)], qos=PERSISTENT)
    reach(listen(rig, topic="Later"), 1)
    for writer in writers:
        writer.child.send_signal(signal.SIGCONT)
    end_with(subs, {"TAKEN": 4, "QUIET": 3})


def test_a_replacement_goes_after_the_idle_writer(rig):
    store = start_store(rig, *BRIEF)
    writers = idle_writers(rig)
    take_over(rig)
    for writer in writers:
        writer.wait()
    wait_for(lambda: ask(rig, "SELECT min(ended) FROM writers"), "departures")
    store.stop()
    start_store(rig, "--keep-disposed", 0.001)
    wait_for(lambda: tombstones(rig) == 2, "only the disposes")


def test_a_tombstone_goes_after_its_lifespan(rig):
    store = start_store(rig, *BRIEF)
    rig.publish("Square", [shape("TAKEN", 1)], qos=PERSISTENT)
    rig.publish("Square", [shape("TAKEN", 2)], qos=LOG + ",lifespan=4s")
    holds(rig, 0)
    store.stop()
    time.sleep(4)
    start_store(rig, *BRIEF)
    wait_for(lambda: tombstones(rig) == 0, "end of the tombstone")


def test_a_damaged_tombstone_is_fetched_again(rig):
    store = start_store(rig, *BRIEF)
    idle_writers(rig)
    take_over(rig)
    second = start(rig, "second.db", *BRIEF).says("caught up")
    store.stop()
    change(rig, "DELETE FROM samples")
    start_store(rig, *BRIEF).says("damaged")
    wait_for(lambda: ask(rig, "SELECT count(payload) FROM samples") == 4, "copies")
    second.stop()
    end_with(readers(rig), {"TAKEN": 4, "QUIET": 3})


def test_a_dispose_of_a_value_outlasts_its_time_while_the_writer_runs(rig):
    start_store(rig, "--keep-disposed", 0.01)
    rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("ENDED", 1), shape("QUIET", 2))
    holds(rig, 2)
    rig.publish("Square", [], *disposes("ENDED"), qos=PERSISTENT)
    holds(rig, 1)
    end_with([listen(rig), listen(rig, LATEST)], {"QUIET": 2})


def test_a_value_stays_replaced_by_a_removed_sample(rig):
    start_store(rig, *BRIEF)
    rig.publish("Square", [shape("TAKEN", 1), shape("QUIET", 2)], qos=PERSISTENT)
    rig.publish("Square", [shape("TAKEN", 3)], qos=LOG)
    holds(rig, 1)
    equal(numbers(reach(listen(rig), 3)), [2, 3])


def test_a_returning_archive_revives_nothing(rig):
    """Some readers have had the value from the archive alone. At the end the archive is alone again."""
    store, archive = start_store(rig, *BRIEF), start(rig, "archive.db").says("caught up")
    for topic in TOPICS:
        rig.publish(topic, [shape("ENDED", 1), shape("ENDED", 2), shape("QUIET", 3)], "--stores", 2,
                    *day(topic, "monday"), qos=LOG, readers=2)
    archive.stop()
    for topic in TOPICS:
        rig.publish(topic, [], *disposes("ENDED"), *day(topic, "tuesday"), qos=LOG)
    holds(rig, 0)
    store.stop()
    archive = start(rig, "archive.db")
    early = [reach(sub, 3) for sub in readers(rig)]
    store = start_store(rig, *BRIEF)
    end_with(early, {"QUIET": 3})
    archive.says("has missed samples").says("caught up")
    store.stop()
    archive.kill()
    start(rig, "archive.db")
    end_with(readers(rig) + [resume(rig, topic=topic) for topic in TOPICS], {"QUIET": 3})


def test_an_archive_learns_of_a_forgotten_dispose_by_a_keep_last_writer(rig):
    limits = (*BRIEF, "--keep-disposed", 2)
    store, archive = start_store(rig, *limits), start(rig, "archive.db").says("caught up")
    rig.publish("Square", [shape("ENDED", 1), shape("QUIET", 2)], "--stores", 2, qos=LOG, readers=2)
    archive.stop()
    holds(rig, 0)
    rig.publish("Square", [], *disposes("ENDED"), qos=PERSISTENT)
    holds(rig, 0)
    store.stop()
    start(rig, "archive.db")
    subs = [reach(sub, 2) for sub in (resume(rig), listen(rig, LOG))]
    start_store(rig, *limits)
    end_with(subs, {"QUIET": 2})


def test_a_file_with_tombstones_and_rows_out_of_order_keeps_opening(rig):
    """It got two writers one after the other. It has missed the dispose of ENDED, which another store had removed."""
    shutil.copy(HERE / "data" / "remnants-4.db", rig.dir / "store.db")
    on_file(rig, "--check")
    start_store(rig)
    equal(numbers(resume(rig, "--count", 4, topic="Tangled").wait()), [1, 2, 3, 4])
    end_with([resume(rig)], {"QUIET": 2})


def test_stores_and_readers_say_when_the_tombstones_do_not_fit(rig):
    store, archive = start_store(rig, *BRIEF, "--max-size", "1M"), start(rig, "archive.db").says("caught up")
    colors = [f"{x:0120}" for x in range(1200)]
    writer = rig.start("pub", "Square", "--qos", LOG).feed(*(shape(color, 1) for color in colors))
    holds(rig, 1200, "archive.db")
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 1200, "removal")
    archive.stop()
    rig.publish("Square", [], *disposes(colors[0]), qos=LOG)
    rig.publish("Square", [shape(color, 2) for color in colors[1:]], qos=LOG)
    store.says("has no room")
    holds(rig, 0)
    assert 800 < tombstones(rig) < 1100
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE NOT ended") == 1, "the jobs' departure")
    store.kill()
    start_store(rig, *BRIEF, "--max-size", "1M")
    for sub in (listen(rig, LATEST), listen(rig, LOG)):
        sub.says("values of a running writer").kill()
    writer.feed(shape(colors[1], 1))  # a store records a departure only if it has met the writer
    wait_for(lambda: ask(rig, "SELECT max(heard_seq) FROM writers") == 1201, "the writer's sample")
    writer.kill()
    wait_for(lambda: ask(rig, "SELECT min(ended) FROM writers"), "departure")
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT)
    assert "outdated" not in reach(listen(rig), 3).err
    start(rig, "archive.db").says("has missed samples")


def test_a_reader_is_told_of_a_quiet_key_in_front_of_a_cut_stream(rig):
    store = start_store(rig, "--no-sync")
    writer = rig.start("pub", "Square", "--qos", LOG, "--stream", "day")
    writer.feed(shape("QUIET", 1), shape("QUIET", 2), *(shape(120 * "X", x) for x in range(3, 8001)))
    holds(rig, 8000)
    store.stop()
    start_store(rig, "--max-size", "1M").says("has removed").stop()
    start_store(rig)
    sub = listen(rig, LOG).says("lacks instances")
    writer.feed(shape("QUIET", 8001))
    got = numbers(reach(sub, 8001))
    equal(got, list(range(got[0], 8002)))
    assert ": 1 sample" in sub.stop(code=1).err, sub.err


def test_a_filtered_reader_gets_past_the_removed_start_of_a_live_stream(rig):
    """The filter leaves holes in the round, so the reader asks for a repair."""
    store = start_store(rig, *BRIEF)
    writer = rig.start("pub", "Square", "--qos", LOG, "--stream", "idle").feed(shape("RED", 1))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 1, "removal")
    store.stop()
    start_store(rig)
    rig.publish("Square", [shape("RED" if x % 2 else "BLUE", x) for x in range(3, 8)], "--stream", "day", qos=LOG)
    writer.feed(shape("RED", 9))
    holds(rig, 6)
    subs = [rig.subscribe("Square", 99, "--type", "ShapeType", "--filter", "color = 'RED'", qos=LOG) for _ in range(3)]
    for sub in subs:
        equal(numbers(reach(sub, 9))[-4:], [3, 5, 7, 9])


def test_a_new_disk_knows_the_start_of_a_removed_stream(rig):
    store = start_store(rig, *BRIEF)
    rig.publish("Square", [shape("RED", 1)], "--stream", "monday", qos=LOG)
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers"), "removal")
    new = start(rig, "new.db").says("caught up with 1")
    store.stop()
    rig.start("pub", "Square", "--qos", LOG, "--stream", "monday", "--stores", 1).feed(shape("BLUE", 1)).wait(3)
    new.says("give a new run a new stream name")


def test_a_position_from_before_the_first_sample_ages_out(rig):
    """What was written before the reader's first start is no loss."""
    store = start_store(rig, *BRIEF)
    rig.publish("Earlier", [shape("RED", 1)], qos=LOG)
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 1, "removal")
    store.stop()
    for topic in ("Earlier", "Square"):
        resume(rig, "--timeout", 0.2, topic=topic).child.wait()
    start_store(rig, *BRIEF)
    rig.publish("Square", [shape("RED", 1)], qos=LOG)
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 2, "removal")
    rig.publish("Earlier", [shape("BLUE", 2)], qos=PERSISTENT)
    equal(reach(resume(rig, topic="Earlier"), 2).err, "")
    resume(rig).wait(3).says("aged out")
    shutil.copy(HERE / "data" / "unserved.position", rig.dir / "Square.position")
    resume(rig).wait(3).says("aged out")


def test_a_store_restarts_beside_an_idle_writer_and_its_successor(rig):
    """The store has forgotten the idle writer's instances, and hears the successor first."""
    store = start_store(rig, *BRIEF)
    idle = rig.start("pub", "Square", "--qos", LOG).feed(shape("TAKEN", 1), shape("QUIET", 2))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 2, "removal")
    store.stop()
    idle.child.send_signal(signal.SIGSTOP)
    store = start_store(rig)
    rig.publish("Square", [shape("TAKEN", 3)], qos=LOG)
    idle.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT count(heard) FROM instances"), "history")
    store.stop()
    start_store(rig, *BRIEF)
    wait_for(lambda: tombstones(rig), "tombstone")
    end_with([listen(rig, LATEST)], {"TAKEN": 3, "QUIET": 2})


def test_a_tombstone_stays_sound_when_an_older_value_comes(rig):
    """The rows of a block come at different times, and their tombstones all have the time of the block."""
    qos = LOG + ",destination_order=by_source"
    witness = listen(rig, LOG)
    older = rig.start("pub", "Square", "--qos", qos).feed(*(shape(f"K{n}", 1) for n in range(3000)))
    wait_for(lambda: len(numbers(witness)) == 3000, "samples")
    witness.kill()
    older.child.send_signal(signal.SIGSTOP)
    start_store(rig, *BRIEF)
    for x, own in ((2, PERSISTENT), (3, LOG)):
        rig.publish("Square", [shape(f"K{n}", x) for n in range(3000)], qos=own)
    wait_for(lambda: tombstones(rig) == 3000, "tombstones")
    older.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT total(heard_seq) FROM writers") == 9000, "history")
    on_file(rig, "--check")


if __name__ == "__main__":
    main(globals())
