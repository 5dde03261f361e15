#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Changes that a store removes before a running reader or another store has them. See rig.py for the usage."""

import signal
import time

from common import equal, main, shape, wait_for
from test_failover import holds, start
from test_history import LATEST
from test_tombstones import BRIEF, disposes, end_with, state
from test_resume import numbers, reach, resume
from test_store import BRIEF_LEASE, LOG, PERSISTENT, ask, listen, start_store
from test_values import BRIEFLY

FILTER = ("--filter", "color = 'RED'")


def follow(rig, qos, *words):
    return rig.start("sub", "Square", "--type", "ShapeType", "--json", "--qos", qos, *words)


def check_frozen_readers(rig, limit, qos, *settings):
    """A writer comes, disposes of RED and goes while the readers stand still."""
    start_store(rig, *limit)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    subs = [follow(rig, history, *words, *settings) for history in (LOG, LATEST) for words in ((), FILTER)]
    subs.append(follow(rig, LOG, "--since", 0, *settings))
    for sub in subs:
        reach(sub, 1)
    time.sleep(1)
    for sub in subs:
        sub.child.send_signal(signal.SIGSTOP)
    time.sleep(3 if settings else 0)
    rig.publish("Square", [shape("BLUE", 2)], *disposes("RED"), qos=qos)
    wait_for(lambda: ask(rig, "SELECT max(removed_time) > 0 AND NOT (SELECT count(*) FROM blocks) FROM writers"),
             "removal")
    for sub in subs:
        sub.child.send_signal(signal.SIGCONT)
    for sub in subs:
        wanted = {} if "--filter" in sub.argv else {"BLUE": 2}
        wait_for(lambda sub=sub, wanted=wanted: state(sub) == wanted or "has removed" in sub.err or
                 "aged out" in sub.err, f"change or report at {sub.argv}")


def test_frozen_readers_miss_a_dispose(rig):
    check_frozen_readers(rig, BRIEFLY, PERSISTENT)


def test_frozen_readers_miss_a_log(rig):
    check_frozen_readers(rig, BRIEF, LOG)


def test_readers_miss_a_dispose_beyond_their_lease(rig):
    check_frozen_readers(rig, BRIEFLY, PERSISTENT, *BRIEF_LEASE)


def test_readers_miss_a_log_beyond_their_lease(rig):
    check_frozen_readers(rig, BRIEF, LOG, *BRIEF_LEASE)


def test_readers_that_have_missed_nothing_are_not_told(rig):
    """One filter has rejected the removed sample, and one reader starts after the removal."""
    store = start_store(rig)
    subs = [follow(rig, history, *words) for history in (LOG, LATEST) for words in ((), FILTER)]
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], qos=LOG, readers=5)
    time.sleep(3)  # the round for that writer
    store.stop()
    start_store(rig, *BRIEF)
    holds(rig, 0)
    subs.append(follow(rig, LOG))
    time.sleep(2)
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT)
    equal([reach(sub, 3).err for sub in subs], [""] * len(subs))


def test_a_filtered_reader_is_told_by_a_new_disk(rig):
    store = start_store(rig, *BRIEF)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    sub = reach(follow(rig, LOG, *FILTER, *BRIEF_LEASE), 1)
    time.sleep(1)
    sub.child.send_signal(signal.SIGSTOP)
    time.sleep(3)
    rig.publish("Square", [shape("RED", 2)], qos=LOG)
    wait_for(lambda: ask(rig, "SELECT max(removed_seq) FROM writers"), "removal")
    time.sleep(3)  # the new store must not take this time for the writer's life
    start(rig, "new.db").says("caught up with 1")
    store.stop()
    sub.child.send_signal(signal.SIGCONT)
    wait_for(lambda: state(sub) == {"RED": 2} or "has removed" in sub.err, "sample or report")


def test_a_returning_store_alarms_no_running_reader(rig):
    """It repeats a dispose that they have, and names the last value of a writer, which has been replaced."""
    start_store(rig, "--keep-disposed", 2)
    second = start(rig, "second.db")
    for samples in ([shape("RED", 1), shape("BLUE", 2)], [shape("BLUE", 3)]):
        rig.publish("Square", samples, "--stores", 2, qos=PERSISTENT, readers=2)
    second.stop()
    subs = [reach(sub, 3) for sub in (follow(rig, LATEST), follow(rig, LOG, "--since", 0))]
    rig.publish("Square", [], *disposes("RED"), qos=PERSISTENT, readers=3)
    holds(rig, 1)
    start(rig, "second.db").says("caught up with 1")
    time.sleep(4)  # a reader waits for missing samples before it reports them
    equal([(state(sub), sub.err) for sub in subs], [({"BLUE": 3}, "")] * 2)


def test_a_reader_that_resumes_is_frozen_before_its_first_sample(rig):
    start_store(rig, *BRIEF)
    sub = resume(rig, *BRIEF_LEASE)
    wait_for(lambda: "Square" in rig.run("ls").out, "reader")
    sub.child.send_signal(signal.SIGSTOP)
    time.sleep(3)
    rig.publish("Square", [shape("RED", 1)], qos=LOG)
    wait_for(lambda: ask(rig, "SELECT max(removed_seq) FROM writers"), "removal")
    sub.child.send_signal(signal.SIGCONT)
    wait_for(lambda: state(sub) or "has removed" in sub.err, "sample or report")


def test_a_keep_last_reader_does_not_go_back_after_its_lease(rig):
    start_store(rig)
    sub = follow(rig, PERSISTENT + ",history=keep_last:8", *BRIEF_LEASE)
    writer = rig.start("pub", "Square", "--qos", LOG, "--wait-matched", 2).feed(shape("RED", 1), shape("RED", 2))
    reach(sub, 2).child.send_signal(signal.SIGSTOP)
    time.sleep(3)
    writer.feed(shape("RED", 3))
    sub.child.send_signal(signal.SIGCONT)
    got = numbers(reach(sub, 3))
    equal(got, sorted(got))


def test_a_store_is_killed_while_it_learns_of_forgotten_disposes(rig):
    values = {f"K{x}": 1 for x in range(5000)}
    start_store(rig, *BRIEFLY)
    second = start(rig, "second.db")
    rig.publish("Square", [shape(key, 1) for key in (*values, "RED")], "--stores", 2, qos=PERSISTENT, readers=2)
    second.stop()
    rig.publish("Square", [], *disposes("RED"), qos=PERSISTENT)
    holds(rig, len(values))
    second = start(rig, "second.db")
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers WHERE heard_seq", "second.db") > 1, "exchange")
    second.kill()
    time.sleep(1)  # beyond --keep-disposed
    start(rig, "second.db").says("caught up with 1")
    equal(ask(rig, "SELECT count(*) FROM samples WHERE kind = 0", "second.db"), len(values))
    end_with([listen(rig)], values)


if __name__ == "__main__":
    main(globals())
