#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Readers are told where a store cannot vouch for the order or for a value. See rig.py for the usage."""

import shutil
import signal
import time

from common import HERE, equal, main, shape, wait_for
from test_disk import change, on_file
from test_failover import holds, start
from test_history import LATEST, built, counter, follow, joining, preloading
from test_tombstones import BRIEF, tombstones
from test_resume import numbers, reach, resume
from test_store import LOG, PERSISTENT, ask, listen, start_store

ORDER = "may get samples in the wrong order"
VALUE = "may get outdated values: a store has missed"


def late_writer(rig, qos=LOG, color="RED"):
    """Starts a store, and gives it Tuesday. The next writer is frozen, and its clock says Monday."""
    monday = rig.start("pub", "Square", "--qos", qos, "--wait-matched", 1, env=preloading(rig, "slow_clock"))
    monday.child.send_signal(signal.SIGSTOP)
    monday.feed(shape("RED", 1))
    store = start_store(rig)
    time.sleep(3.1)  # until then, the store orders histories by their source times
    rig.publish("Square", [shape(color, 2)], qos=qos)
    # Writers that the store sees side by side have no order.
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE ended"), "end of Tuesday's writer")
    return store, monday


def since_start(rig, *words):
    return rig.subscribe("Square", 99, "--type", "ShapeType", "--since", 0, *words)


def all_are_told(rig, text):
    for sub in (listen(rig, LATEST), listen(rig, LOG), since_start(rig)):
        sub.says(text).kill()


def test_a_successor_whose_clock_is_behind(rig):
    store, monday = late_writer(rig)
    running = [reach(sub, 2) for sub in (resume(rig, "--stats"), listen(rig, LATEST), listen(rig, LOG))]
    monday.child.send_signal(signal.SIGCONT)
    for sub in running:
        reach(sub, 1).says(ORDER)
    assert counter(running[0].stop(), "stored_doubts")
    all_are_told(rig, ORDER)
    monday.kill()
    store.kill()
    start_store(rig)
    all_are_told(rig, ORDER)
    # The doubt no longer concerns the latest value, nor a position behind it.
    rig.publish("Square", [shape("RED", 3)], qos=LOG)
    equal([reach(sub, 3).err for sub in (listen(rig, LATEST), resume(rig))], ["", ""])
    since_start(rig).says(ORDER)


def test_destination_order_by_source_keeps_a_late_sample_from_being_the_latest(rig):
    store, monday = late_writer(rig, LOG + ",destination_order=by_source")
    monday.feed(shape("BLUE", 3)).child.send_signal(signal.SIGCONT)
    holds(rig, 3)
    monday.kill()
    start(rig, "new.db").says("caught up with 1")
    store.stop()
    sub = reach(listen(rig, LATEST), 3)
    equal((sorted(numbers(reach(sub, 2))), sub.err), ([2, 3], ""))


def test_a_late_day_with_keys_of_its_own_is_no_doubt(rig):
    _, monday = late_writer(rig, color="BLUE")
    resume(rig, "--count", 1).wait()
    monday.child.send_signal(signal.SIGCONT)
    holds(rig, 2)
    monday.kill()
    equal([reach(sub, 1).err for sub in (resume(rig), listen(rig, LOG))], ["", ""])


def test_a_late_value_is_in_doubt_until_it_is_written_again(rig):
    _, monday = late_writer(rig, PERSISTENT)
    monday.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM doubts"), "doubt")
    all_are_told(rig, ORDER)
    monday.kill()
    reach(resume(rig), 1).stop()
    resume(rig).says(ORDER).stop()
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT)
    equal([reach(sub, 3).err for sub in (listen(rig, LATEST), resume(rig))], ["", ""])


def test_a_doubt_survives_a_repair_and_a_new_disk_until_it_is_accepted(rig):
    """The sample file has got Monday after Tuesday."""
    shutil.copy(HERE / "data" / "doubts-4.db", rig.dir / "store.db")
    on_file(rig, "--repair")
    store, new = start_store(rig), start(rig, "new.db").says("caught up with 1")
    store.stop()
    all_are_told(rig, ORDER)
    new.stop()
    assert "2 reports" in on_file(rig, "--accept-losses", name="new.db").out
    store, new = start_store(rig), start(rig, "new.db").says("caught up with 1")
    wait_for(lambda: ask(rig, "SELECT min(accepted_seq) FROM doubts"), "copy of the acceptance")
    start(rig, "third.db").says("caught up with 2")
    store.stop()
    sub = reach(since_start(rig), 1)
    equal((numbers(sub), sub.err), ([2, 1], ""))
    change(rig, "UPDATE doubts SET last_seq = 9")
    assert "damaged" in on_file(rig, "--check", code=3).err


def test_a_reader_that_resumes_is_told_of_a_value_that_has_outlasted_its_replacement(rig):
    """The new disk gets the idle writer's history, but the other store has removed the correction."""
    store = start_store(rig, *BRIEF)
    rig.start("pub", "Square", "--qos", LOG).feed(shape("RED", 1))
    wait_for(lambda: ask(rig, "SELECT total(removed_seq) FROM writers") == 1, "removal")
    time.sleep(0.15)  # closer samples have no order
    rig.publish("Square", [shape("RED", 2)], qos=LOG)
    holds(rig, 0)
    store.stop()
    start(rig, "new.db")
    holds(rig, 1, "new.db")
    start_store(rig, *BRIEF)
    wait_for(lambda: tombstones(rig, "new.db"), "copy of the correction")
    sub = resume(rig)
    wait_for(lambda: VALUE in sub.err or "are lost" in sub.err, "report")


def test_an_archive_has_missed_a_value_that_the_other_store_has_removed(rig):
    store, archive = start_store(rig, *BRIEF), start(rig, "archive.db").says("caught up")
    writer = rig.start("pub", "Square", "--qos", LOG, "--wait-matched", 2).feed(shape("RED", 1))
    holds(rig, 1, "archive.db")
    archive.stop()
    writer.feed(shape("RED", 2)).wait()
    holds(rig, 0)
    store.stop()
    start(rig, "archive.db")
    early = [reach(sub, 1) for sub in (listen(rig, LATEST), resume(rig))]
    store = start_store(rig, *BRIEF)
    for sub in early:
        sub.says(VALUE).kill()
    store.stop()
    all_are_told(rig, VALUE)
    rig.publish("Square", [shape("RED", 3)], qos=LOG)
    assert VALUE not in reach(listen(rig, LATEST), 3).err


def timed_writers(rig):
    """Returns a store that no longer expects histories, and two KEEP_ALL writers."""
    store = start_store(rig)
    time.sleep(3.1)
    return store, rig.spawn(built(rig, "desk"), "timed", env=joining(rig))


def test_a_race_is_no_doubt(rig):
    store, writers = timed_writers(rig)
    now = time.time_ns()
    writers.feed([0, 1, now], [1, 2, now - 3], [1, 3, now - 2]).wait()
    equal([reach(sub, 3).err for sub in (listen(rig, LATEST), listen(rig, LOG), since_start(rig))], [""] * 3)
    assert "warning" not in store.err


def test_the_sample_file_of_a_race(rig):
    shutil.copy(HERE / "data" / "race-4.db", rig.dir / "store.db")
    store = start_store(rig)
    equal([reach(sub, 2).err for sub in (listen(rig, LATEST), listen(rig, LOG), since_start(rig))], [""] * 3)
    store.stop()
    change(rig, "UPDATE doubts SET last_seq = 9")
    assert "lost a doubt" in on_file(rig, "--repair").err


def test_a_lost_day_is_reported_before_the_next_one_comes(rig):
    store = start_store(rig)
    for x, name in enumerate(("monday", "tuesday", "wednesday"), 1):
        rig.publish("Square", [shape("RED", x)], "--stream", name, qos=LOG)
        if x == 1:
            on_file(rig, "--backup", "backup.db")
        elif x == 2:
            store.stop()
            on_file(rig, "--restore", "backup.db")
            start_store(rig)
    sub = reach(follow(rig), 3).stop()
    equal((numbers(sub), "are lost" in sub.err), ([1, 3], True))


if __name__ == "__main__":
    main(globals())
