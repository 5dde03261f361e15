#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Standbys, streams and several stores, through the commands. tests/sim/failover has the combinations."""

import shutil
import signal
import time

from common import HERE, RELIABLE, equal, main, shape, wait_for
from test_resume import numbers, reach, resume, stream
from test_store import BRIEF_LEASE, LOG, PERSISTENT, ROUTES, alive, ask, listen, start_store, stored_count

DAY = ("--stream", "day", "--number", "x")
SHORT = LOG + ",max_samples=50"


def start(rig, name, *words):
    return rig.start("store", "--db", name, *words).says("serving")


def holds(rig, count, name="store.db"):
    wait_for(lambda: stored_count(rig, name) == count, f"{count} rows in {name}")


def test_a_standby_is_kept_and_shown_once_it_owns(rig):
    """The primary's participant stays. It loses its liveliness, misses its deadline, or unregisters."""
    start_store(rig)
    for n, policy in enumerate(("liveliness=automatic:2s", "deadline=2s", "autodispose=off")):
        topic, qos = f"Square{n}", f"{LOG},ownership=exclusive,{policy}"
        pub = ("pub", topic, "--wait-matched", 1, "--set", "lease=60s", "--linger", 60)
        standby = rig.start(*pub, "--qos", qos + ",strength=1").feed(shape("BLUE", 0))
        holds(rig, 4 * n + 1)
        primary = rig.start(*pub, "--qos", qos + ",strength=2", "--unregister", '{"color":"RED"}').feed(shape("RED", 1))
        holds(rig, 4 * n + 2)
        standby.feed(shape("RED", 2))
        holds(rig, 4 * n + 3)
        if n < 2:
            primary.child.send_signal(signal.SIGSTOP)
            time.sleep(2.2)
        else:
            primary.child.stdin.close()
            holds(rig, 4 * n + 4)
        standby.feed(shape("RED", 3))
        sub = reach(resume(rig, "--qos", "ownership=exclusive", topic=topic), 3).stop()
        equal((numbers(sub), sub.err), ([0, 1, 3], ""))


def test_a_new_store_copies_logs_and_values(rig):
    first = start_store(rig)
    stream(rig, 1, 1500, qos=SHORT).wait()
    rig.publish("Values", [shape("RED", x) for x in range(3)], qos=PERSISTENT + ",history=keep_last:2")
    first.stop()
    start(rig, "second.db")
    stream(rig, 1501, 10).wait()
    first = start_store(rig)
    holds(rig, 1512, "second.db")
    holds(rig, 1512)
    first.stop()
    for sub in (resume(rig), listen(rig, LOG)):
        equal(numbers(reach(sub, 1510)), list(range(1, 1511)))
    equal(numbers(reach(listen(rig, topic="Values"), 2)), [1, 2])


def test_stores_do_not_refill_what_retention_has_removed(rig):
    start_store(rig, "--max-age", 0.01)
    second = start(rig, "second.db")
    stream(rig, 1, 10, "--stores", 2).wait()
    holds(rig, 0)
    second.stop()
    start(rig, "second.db")
    equal(numbers(reach(resume(rig, "--since", "2001-02-03T04:05:06Z"), 10)), list(range(1, 11)))
    equal(ask(rig, "SELECT last_id FROM writers"), 10)


def test_the_feeds_of_others_are_no_advice(rig):
    start_store(rig)
    stream(rig, 1, 3).wait()
    reach(resume(rig), 3)
    sub = rig.start("sub", "Square", "--type", "ShapeType", "--count", 1, "--timeout", 1).says("was found")
    equal("is compatible" in sub.err, False)


def test_a_restarted_store_counts_once(rig):
    udp = ("--set", "shm=off", "--set", "lease=60s")
    store = start_store(rig, *udp)
    writer = stream(rig, 1, 5, "--stores", 2, "--stores-only")
    holds(rig, 5)
    store.kill()
    start_store(rig, *udp)
    reach(resume(rig), 5)
    equal(writer.child.poll(), None)
    start(rig, "second.db")
    holds(rig, 5, "second.db")
    writer.wait()


def test_reused_numbers_fail_the_writer(rig):
    store = start_store(rig)
    stream(rig, 1, 3000, *DAY).wait()
    store.stop()
    store = start_store(rig)
    for route, x in zip(ROUTES, (1, 2500)):
        writer = rig.start("pub", "Square", "--qos", LOG, *DAY, *route).feed(shape("BLUE", x), shape("BLUE", 4000))
        assert f"another sample under number {x} " in writer.wait(3).err
    store.says("new stream name")
    stream(rig, 1, 3001, *DAY).wait()
    equal(stored_count(rig), 3001)
    assert "has passed number 7" in rig.start("pub", "Other", *DAY).feed(shape("A", 7), shape("A", 7)).wait(3).err


def test_frozen_readers_return_through_the_store(rig):
    start_store(rig)
    for n, route in enumerate(ROUTES):
        topic = f"Square{n}"
        subs = [resume(rig, *route, topic=topic),
                rig.start("sub", topic, "--qos", RELIABLE, "--json", "--type", "ShapeType", *route)]
        writer = rig.start("pub", topic, "--qos", SHORT, *DAY, "--stores-only", "--wait-matched", 3, *route)
        writer.feed(shape("RED", 1))
        for sub in subs:
            reach(sub, 1).child.send_signal(signal.SIGSTOP)
        writer.feed(*(shape("RED", x) for x in range(2, 10001)))
        holds(rig, 10000 * (n + 1))
        for sub in subs:
            sub.child.send_signal(signal.SIGCONT)
            equal(numbers(reach(sub, 10000)), list(range(1, 10001)))
        writer.wait()


def test_a_late_reader_of_a_stream_waits_for_no_lease(rig):
    start_store(rig)
    primary = stream(rig, 1, 5, *DAY, "--set", "lease=600s", "--linger", 600)
    holds(rig, 5)
    primary.child.send_signal(signal.SIGSTOP)
    stream(rig, 1, 9, *DAY).wait()
    equal(numbers(reach(listen(rig, LOG), 9)), list(range(1, 10)))


def test_a_late_reader_gets_the_runs_in_order(rig):
    """The first run has left, the second has died within its lease, and the third is alive."""
    start_store(rig)
    stream(rig, 1, 300).wait()
    second = stream(rig, 301, 100, "--set", "shm=off", "--set", "lease=600s", "--linger", 600)
    holds(rig, 400)
    second.kill()
    stream(rig, 401, 10, "--linger", 600)
    holds(rig, 410)
    for route in ROUTES:
        sub = reach(rig.subscribe("Square", 999, "--type", "ShapeType", *route, qos=LOG), 410).stop(1)
        equal(numbers(sub), list(range(1, 411)))
        assert "lost" not in sub.err, sub.err


def test_a_run_that_a_frozen_store_brings_too_late_is_reported(rig):
    store = start_store(rig, "--set", "lease=600s")
    stream(rig, 1, 30).wait()
    stream(rig, 31, 10, "--linger", 600)
    holds(rig, 40)
    store.child.send_signal(signal.SIGSTOP)
    sub = reach(listen(rig, LOG), 40)
    store.child.send_signal(signal.SIGCONT)
    equal(numbers(sub.says("a later writer's samples came first").stop(1)), list(range(31, 41)))


def test_a_late_reader_counts_only_the_hole_as_lost(rig):
    start_store(rig)
    rig.publish("Square", [shape("RED", x) for x in (1, 2, 5, 6)], *DAY, qos=LOG)
    sub = reach(listen(rig, LOG), 6).says("samples 3 to 4 of")
    equal(numbers(sub), [1, 2, 5, 6])


def test_a_reader_that_never_blocks_does_not_stop_a_stored_feed(rig):
    start_store(rig)
    for n, route in enumerate(ROUTES):
        sub = rig.subscribe(f"Square{n}", 99999, "--type", "ShapeType", "--never-block", "--set", "lease=60s", *route)
        writer = rig.start("pub", f"Square{n}", "--qos", SHORT, "--wait-matched", 2).feed(shape("RED", 0))
        reach(sub, 0).child.send_signal(signal.SIGSTOP)
        writer.feed(*(shape("RED", x) for x in range(1, 1000)))
        holds(rig, 1000 * (n + 1))


def test_samples_that_no_store_has_had_are_reported(rig):
    sub = resume(rig)
    stream(rig, 1, 5).wait(3)
    start_store(rig)
    stream(rig, 6, 1, "--stores", 1).wait()
    equal(numbers(reach(sub, 6).says("samples 1 to 5 of")), [6])


def test_an_old_backup_is_reported(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    rig.subscribe("Square", 3, "--type", "ShapeType", "--resume", "early").wait()
    rig.run("store", "--db", "store.db", "--backup", "copy.db")
    stream(rig, 4, 3).wait()
    resume(rig, "--count", 4).wait()
    store.stop()
    start(rig, "copy.db")
    resume(rig).says("beyond the end of the store").stop().says("no writer or store could supply them")
    stream(rig, 7, 1).wait()
    reach(rig.subscribe("Square", 9, "--type", "ShapeType", "--resume", "early"), 7).says("restored from a backup")


def test_the_recorder_gets_each_sample_once(rig):
    store = start_store(rig, *BRIEF_LEASE)
    stream(rig, 1, 5, topic="Stored").wait()
    recorder = rig.start("record", "-o", "day.mcap")
    stream(rig, 6, 1, topic="Stored", readers=2).wait()
    qos = LOG + ",ownership=exclusive,strength="
    stream(rig, 1, 5, *DAY, readers=2, qos=qos + "2").wait()
    stream(rig, 3, 5, *DAY, readers=2, qos=qos + "1").wait()
    store.kill()
    start_store(rig)
    reach(resume(rig, topic="Stored"), 6).stop()
    stream(rig, 7, 1, topic="Stored", readers=2).wait()
    wait_for(lambda: "14 samples" in recorder.err, "all samples")
    assert recorder.stop().out.count(" 7 recorded") == recorder.out.count(" 0 missed\n") == 2, recorder.out
    sub = rig.subscribe("Square", 7, "--type", "ShapeType", qos=RELIABLE + ",ownership=exclusive")
    rig.start("replay", "day.mcap", "--topic", "Square", "--wait-matched", 2)
    equal(numbers(sub.wait()), list(range(1, 8)))


def test_a_kill_repeats_few_lines(rig):
    start_store(rig)
    stream(rig, 1, 10**6, "--rate", 4000)
    last = 0
    for _ in range(3):
        sub = resume(rig)
        wait_for(lambda: sub.out.count("\n") > 1000, "lines")
        got = numbers(sub.kill())
        assert last - 100 < got[0] <= last + 1, (last, got[0])
        last = got[-1]


def test_a_log_and_a_position_of_release_0_3(rig):
    """The file has two runs of five samples. The position stands behind the third sample."""
    shutil.copy(HERE / "data" / "log-2.db", rig.dir / "store.db")
    shutil.copy(HERE / "data" / "log-2.position", rig.dir / "Square.position")
    store = start_store(rig)
    start(rig, "second.db")
    holds(rig, 10, "second.db")
    store.stop()
    sub = resume(rig, "--count", 7).wait()
    equal((alive(sub), sub.err), ([shape("RED", x) for x in range(4, 11)], ""))


def test_a_store_and_a_position_of_release_0_7(rig):
    """The file has a stream of 100 samples, two values and a disposed one. The position stands behind sample 40."""
    shutil.copy(HERE / "data" / "release-0.7.db", rig.dir / "store.db")
    shutil.copy(HERE / "data" / "release-0.7.position", rig.dir / "Square.position")
    rig.run("store", "--db", "store.db", "--check")
    start_store(rig)
    stream(rig, 99, 4, *DAY).wait()
    equal(numbers(reach(resume(rig), 102)), list(range(41, 103)))
    sub = listen(rig, topic="Values")
    wait_for(lambda: len(alive(sub)) >= 2, "values")
    equal(sorted(alive(sub), key=str), [shape("BLUE", 2), shape("RED", 1)])


def test_a_stream_of_schema_3_goes_on(rig):
    """The file has three samples of a plain writer, and then the stream's numbers 4 to 6 and 1 to 3."""
    shutil.copy(HERE / "data" / "store-3.db", rig.dir / "store.db")
    start_store(rig)
    stream(rig, 5, 3, *DAY).wait()
    equal(numbers(reach(resume(rig), 7)), [0, 1, 2, *range(1, 8)])


def write_beyond_the_history(rig, first="RED"):
    """Returns the store. The writer lives on, and has dropped all but its last samples of each color."""
    store = start_store(rig, "--no-sync", "--set", "lease=600s")
    writer = rig.start("pub", "Square", "--qos", LOG + ",max_samples=1000,max_blocking=30s", "--wait-matched", 1)
    writer.feed(*(shape("RED" if x > 1 else first, x) for x in range(1, 10001)))
    holds(rig, 10000)
    return store


def test_a_replay_outlasts_a_pause_of_either_side(rig):
    store = write_beyond_the_history(rig)
    for pauses_store in (False, True):
        sub = listen(rig, LOG)
        wait_for(lambda: sub.out, "first sample")
        child = (store if pauses_store else sub).child
        child.send_signal(signal.SIGSTOP)
        time.sleep(3)
        child.send_signal(signal.SIGCONT)
        equal((numbers(reach(sub, 10000).kill()), "lost" in sub.err), (list(range(1, 10001)), False))


def test_a_reader_is_told_of_what_a_live_writer_has_dropped(rig):
    store = write_beyond_the_history(rig)
    store.child.send_signal(signal.SIGSTOP)
    filtered = rig.subscribe("Square", 20, "--type", "ShapeType", "--filter", "x < 10 OR x = 10000", qos=LOG)
    reach(listen(rig, LOG), 10000).says("later samples came first")
    reach(filtered, 10000)
    store.child.send_signal(signal.SIGCONT)
    filtered.says("later samples came first")


def test_a_quiet_key_does_not_hide_what_a_live_writer_has_dropped(rig):
    write_beyond_the_history(rig, "BLUE").stop()
    ways = (*ROUTES, ("--filter", "x > 0"))
    for sub in [rig.subscribe("Square", 99999, "--type", "ShapeType", *words, qos=LOG) for words in ways]:
        reach(sub, 10000).says("no store has sent the history")


def test_a_running_reader_is_told_only_of_a_writer_that_it_finds_too_late(rig):
    def write(first, matched):
        rig.start("pub", "Square", "--qos", SHORT + ",max_blocking=30s", "--wait-matched", matched).feed(
            shape("BLUE", first), *(shape("RED", first + x) for x in range(1, 200)))
        holds(rig, first + 200)

    start_store(rig, "--no-sync")
    subs = [listen(rig, LOG), rig.subscribe("Square", 999, "--type", "ShapeType", "--filter", "x > 9", qos=LOG)]
    for first in (0, 200):
        write(first, 3)
        equal([reach(sub, first + 199).err for sub in subs], ["", ""])
    for sub in subs:
        sub.child.send_signal(signal.SIGSTOP)
    write(400, 1)
    for sub in subs:
        sub.child.send_signal(signal.SIGCONT)
        reach(sub, 599).says("no store has sent the history")


def test_a_reader_is_told_of_what_a_live_writer_and_a_new_store_both_lack(rig):
    write_beyond_the_history(rig).stop()
    start(rig, "second.db")
    wait_for(lambda: stored_count(rig, "second.db"), "rows of the live writer")
    reach(listen(rig, LOG), 10000).says("samples 1 to 9")


def test_a_filter_that_rejects_the_live_history_gets_the_stored_one(rig):
    write_beyond_the_history(rig)
    equal(numbers(rig.subscribe("Square", 9, "--type", "ShapeType", "--filter", "x < 10", qos=LOG).wait()),
          list(range(1, 10)))


def test_an_idle_writer_comes_before_one_that_has_followed_it(rig):
    start_store(rig)
    stream(rig, 1, 20, "--linger", 600)
    holds(rig, 20)
    stream(rig, 21, 20).wait()
    equal(numbers(reach(listen(rig, LOG), 40)), list(range(1, 41)))


def stalled(rig, *words):
    """A reader whose output stops after its first byte, until the test feeds it a line."""
    sub = rig.start("sub", "Square", "--type", "ShapeType", "--qos", LOG + ",max_samples=100", "--timeout", 100,
                    "--json", *words,
                    prefix=("bash", "-c", 'exec 3<&0; exec "$@" > >(head -c 1; read -r <&3; cat)', "sub"))
    wait_for(lambda: sub.out, "first sample")
    return sub


def test_a_replay_that_retention_or_a_stop_cuts_short_is_reported(rig):
    """Both readers stall, because nothing reads their output until the file has lost its start."""
    store = start_store(rig, "--no-sync", "--max-size", "2M")
    rig.publish("Square", [shape("RED", x) for x in range(9000)], qos=LOG)
    first, second = stalled(rig), stalled(rig)
    while not ask(rig, "SELECT removed_seq = 9000 FROM writers ORDER BY first_id"):
        rig.publish("Other", [shape(120 * "X", x) for x in range(5000)], qos=LOG)
    first.feed({}).says("to 9000 of")
    store.stop()
    second.feed({}).says("its store has left")


def test_retention_gives_a_replay_some_room(rig):
    store = start_store(rig, "--no-sync")
    rig.publish("Square", [shape(120 * "X", x) for x in range(40000)], qos=LOG)
    store.stop()
    start_store(rig, "--no-sync", "--max-size", "6M").says("has removed")
    sub = stalled(rig, "--since", 0)
    rig.publish("Other", [shape(120 * "X", x) for x in range(3500)], qos=LOG)
    time.sleep(1.5)  # retention runs
    got = numbers(reach(sub.feed({}), 39999))
    equal(got, list(range(got[0], 40000)))


def test_a_writer_that_leaves_during_a_replay_is_no_loss(rig):
    start_store(rig, "--no-sync")
    rig.publish("Square", [shape("RED", x) for x in range(3000)], qos=LOG)
    pub = rig.start("pub", "Square", "--qos", LOG, "--stores", 1, "--stores-only", "--set", "writer.linger=0s")
    pub.feed(*(shape("RED", x) for x in range(3000, 3500)))
    holds(rig, 3500)
    subs = [stalled(rig, *route) for route in ROUTES]
    time.sleep(2)  # the readers meet the writer
    pub.wait()
    for sub in subs:
        equal(numbers(reach(sub.feed({}), 3499)), list(range(3500)))
    rig.publish("Square", [shape("RED", 3500)], qos=LOG, readers=1 + len(subs))
    for sub in subs:
        assert "lost" not in reach(sub, 3500).stop().err


def test_a_writer_that_has_its_confirmations_outlives_a_store(rig):
    start_store(rig)
    for n, route in enumerate(ROUTES):
        second = start(rig, "second.db", *BRIEF_LEASE, *route)
        writer = rig.start("pub", "Square", "--qos", LOG, "--stores", 1, "--wait-matched", 2).feed(shape("RED", 1))
        holds(rig, 2 * n + 1, "second.db")
        second.child.send_signal(signal.SIGSTOP)
        writer.feed(shape("RED", 2))
        holds(rig, 2 * n + 2)
        second.kill()
        writer.wait()


if __name__ == "__main__":
    main(globals())
