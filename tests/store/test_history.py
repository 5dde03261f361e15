#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A reader gets the whole history once and in order, or is told. See rig.py for the usage."""

import pathlib
import re
import shutil
import signal
import time

from common import HERE, equal, main, shape, wait_for
from test_failover import DAY, SHORT, holds, start
from test_resume import numbers, reach, resume, stream
from test_store import BRIEF_LEASE, LOG, PERSISTENT, listen, start_store

LATEST = PERSISTENT + ",history=keep_last:1"


def built(rig, name):
    return pathlib.Path(rig.apus).parents[1] / "tests" / "store" / name


def joining(rig):
    return {"APUS_DOMAIN": str(rig.domain), "APUS_INTERFACES": "lo"}


def preloading(rig, module):
    return {"LD_PRELOAD": str(built(rig, f"lib{module}.so")),
            "ASAN_OPTIONS": rig.env.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


def with_hung_disk(rig):
    return preloading(rig, "hung_disk")


def desk(rig, part):
    process = rig.spawn(built(rig, "desk"), part, env=joining(rig))
    process.child.wait(150)  # It has hundreds of steps, each with a time-out of its own.
    return process.wait()


def follow(rig, *words, qos=LOG):
    return rig.start("sub", "Square", "--type", "ShapeType", "--json", "--stats", "--qos", qos, *words)


def counter(sub, name):
    found = re.search(rf'{name}\W+(\d+)', sub.err)
    assert "received" in sub.err, sub.err
    return int(found[1]) if found else 0


def test_old_days_are_not_sent_again(rig):
    start_store(rig, "--no-sync")
    desk(rig, "days")
    equal(numbers(reach(listen(rig, LOG), 200).kill()), list(range(1, 201)))
    equal(numbers(resume(rig, "--count", 199).wait()), list(range(1, 200)))
    sub = resume(rig, "--count", 1, "--stats").wait()
    equal((numbers(sub), counter(sub, "duplicates")), ([200], 0))


def test_restarts_send_nothing_again(rig):
    """The store gets the last sample in another domain, so that sample shows that the readers have been served."""
    store = start_store(rig)
    subs = [follow(rig), follow(rig, "--filter", "shapesize = 30"), follow(rig, qos=LATEST)]
    for x in (1, 1001):
        writer = rig.start("pub", "Square", "--qos", LOG + ",max_blocking=30s", "--wait-matched", 4)
        writer.feed(shape("RED", x))
        for sub in subs:
            reach(sub, x)
        writer.feed(*({**shape("RED", n), "shapesize": 30 + n % 2} for n in range(x + 1, x + 1000))).wait()
    store.stop()
    home, rig.domain = rig.domain, rig.domain + 40
    store = start_store(rig)
    stream(rig, 2001, 1).wait()
    store.stop()
    rig.domain = home
    start_store(rig)
    for sub in subs:
        assert counter(reach(sub, 2001).stop(), "duplicates") < 100, sub.err
    equal(numbers(subs[0]), list(range(1, 2002)))


def test_values_that_replace_others_are_not_sent_again(rig):
    """Two plain writers and two streams follow each other. The last sample is stored in another domain, as above."""
    store = start_store(rig)
    sub = follow(rig, qos=LATEST)
    for run, words in enumerate(((), (), ("--stream", "monday"), ("--stream", "tuesday"))):
        writer = rig.start("pub", "Square", "--qos", LATEST, "--wait-matched", 2, *words)
        writer.feed(*(shape(f"S{n}", 100 * run + n) for n in range(100)))
        wait_for(lambda: len(numbers(sub)) >= 100 * (run + 1), "values")
        writer.wait()
    store.stop()
    home, rig.domain = rig.domain, rig.domain + 40
    store = start_store(rig)
    rig.publish("Square", [shape("LAST", 400)], qos=LATEST)
    store.stop()
    rig.domain = home
    start_store(rig)
    assert counter(reach(sub, 400).stop(), "duplicates") < 100, sub.err
    equal(sorted(numbers(sub)), list(range(401)))


def test_a_position_has_ranges(rig):
    start_store(rig)
    assert desk(rig, "positions").out.startswith("apus-position-2 ")
    shutil.copy(HERE / "data" / "ranges.position", rig.dir / "Square.position")
    equal(numbers(resume(rig, "--count", 3).wait()), [2, 4, 6])


def test_an_ended_instance_stays_ended(rig):
    start_store(rig, "--no-sync")
    desk(rig, "ends")


def test_a_late_store_gets_what_was_unregistered(rig):
    writer = rig.spawn(built(rig, "desk"), "outage", env=joining(rig)).says("written")
    start_store(rig)
    writer.wait()
    equal(numbers(reach(resume(rig), 2)), [1, 2])
    holds(rig, 4)  # with the dispose of the KEEP_LAST writer


def test_a_reader_that_resumes_sees_the_end_of_an_earlier_instance(rig):
    start_store(rig)
    stream(rig, 1, 1).wait()
    resume(rig, "--count", 1).wait()
    rig.publish("Square", [], "--dispose", '{"color":"RED"}', qos=LOG)
    equal([line["state"] for line in resume(rig, "--count", 1).wait().lines()], ["disposed"])


def test_a_late_reader_gets_what_a_live_writer_has_dropped(rig):
    start_store(rig)
    stream(rig, 1, 300, "--linger", 600, qos=SHORT)
    holds(rig, 300)
    equal(numbers(reach(listen(rig, LOG), 300)), list(range(1, 301)))


def test_a_restarted_stream_hides_no_quiet_key(rig):
    start_store(rig)
    rig.publish("Square", [shape("BLUE", 1)], *DAY, qos=LATEST)
    stream(rig, 2, 1, *DAY, "--linger", 600, qos=LATEST)
    holds(rig, 2)
    equal(sorted(numbers(reach(reach(listen(rig, LATEST), 1), 2))), [1, 2])


def test_stored_days_precede_the_live_day(rig):
    start_store(rig)
    stream(rig, 1, 10, "--stream", "monday").wait()
    stream(rig, 11, 10, "--stream", "tuesday").wait()
    stream(rig, 21, 10, "--stream", "wednesday", "--linger", 600)
    holds(rig, 30)
    for words, first in (((), 1), (("--filter", "x > 2"), 3)):
        equal(numbers(reach(follow(rig, *words), 30)), list(range(first, 31)))


def test_a_day_that_comes_late_is_reported(rig):
    """Each store has one day, and they never meet."""
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 2)], "--stream", "monday", qos=LOG)
    store.stop()
    time.sleep(0.2)  # samples that are less than 0.1 s apart have no order
    store = start(rig, "second.db")
    stream(rig, 3, 1, "--stream", "tuesday").wait()
    *subs, viewer = (reach(sub, 3) for sub in (resume(rig, "--stats"), follow(rig), follow(rig, qos=LATEST)))
    store.stop()
    start_store(rig)
    # Only the reader that resumes counts the sample whose key has no other writer.
    for sub, count in zip(subs, (2, 1)):
        reach(sub, 2).says("out of order").stop()
        equal((numbers(sub), counter(sub, "stored_late")), ([3, 1, 2], count))
    equal(numbers(reach(viewer, 2)), [3, 2])


def test_a_missing_start_is_reported(rig):
    store = start_store(rig, "--set", "lease=600s")
    stream(rig, 1, 5, *DAY).wait()
    stream(rig, 6, 5, *DAY, "--linger", 600)
    holds(rig, 10)
    store.child.send_signal(signal.SIGSTOP)
    equal(numbers(reach(listen(rig, LOG).says("samples 1 to 5 of"), 10)), list(range(6, 11)))


def test_history_spans_versions(rig):
    """A release adds a member, and is rolled back. Then the reader cannot read a QoS and a type."""
    start_store(rig)
    for name, members in (("old", "long x;"), ("new", "long x; long venue;"), ("other", "long long x;")):
        (rig.dir / f"{name}.idl").write_text(f"@appendable struct Order {{ @key long id; {members} }};")
    releases = (("old", ""), ("new", ",deadline=60s"), ("old", ""), ("old", ",ownership=exclusive"), ("other", ""),
                ("old", ""))
    for topic, words in (("Plain", ()), ("Stream", DAY)):
        for x, (name, policy) in enumerate(releases, 1):
            sample = {"id": 1, "x": x, **({"venue": 7} if name == "new" else {})}
            rig.publish(topic, [sample], "--idl", name + ".idl", "--stores", 1, *words, qos=LOG + policy)
        for how in ((), ("--since", 0)):
            sub = rig.subscribe(topic, 99, "--idl", "new.idl", *how, qos=LOG)
            equal(numbers(reach(sub.says("does not match their type or QoS"), 6)), [1, 2, 3, 6])
            assert re.search(r"\b2 samples", sub.stop(1).err), sub.err


def test_a_store_with_a_hung_disk_leaves_and_returns(rig):
    start_store(rig)
    hung = rig.start("store", "--db", "hung.db", *BRIEF_LEASE, env=with_hung_disk(rig)).says("serving")
    writer = rig.start("pub", "Square", "--qos", LOG, "--wait-matched", 2, "--stores-only").feed(shape("RED", 1))
    holds(rig, 1, "hung.db")
    (rig.dir / "hung").touch()
    writer.feed(shape("RED", 2))
    hung.says("does not answer")
    wait_for(lambda: rig.run("ls").out.count("reader") == 1, "end of the store's reader")
    writer.feed(shape("RED", 3))
    equal(numbers(reach(resume(rig), 3)), [1, 2, 3])
    (rig.dir / "hung").unlink()
    hung.says("answers again")
    holds(rig, 3, "hung.db")
    hung.stop()


if __name__ == "__main__":
    main(globals())
