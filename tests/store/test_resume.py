#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus sub --resume and --since, and the retention of apus store. See rig.py for the usage."""

import json
import os
import signal
import threading

from common import equal, main, shape, wait_for
from test_recording import QUOTE, quote
from test_store import BRIEF_LEASE, LOG, PERSISTENT, ROUTES, alive, start_store, stored_count


def stream(rig, first, count, *words, qos=LOG, topic="Square", readers=1):
    return rig.start("pub", topic, "--qos", qos + ",max_blocking=30s", "--wait-matched", readers, "--count", count,
                     "--increment", "x", *words, json.dumps(shape("RED", first)))


def resume(rig, *words, topic="Square"):
    return rig.start("sub", topic, "--type", "ShapeType", "--json", "--resume", topic + ".position", *words)


def numbers(*subs):
    return [sample["x"] for sub in subs for sample in alive(sub)]


def reach(sub, x):
    wait_for(lambda: f'"x":{x},' in sub.out[-2000:], f"sample {x}")
    return sub


def test_each_sample_comes_once_across_restarts(rig):
    """The writer's history is far shorter than what the reader misses."""
    start_store(rig)
    for n, route in enumerate(ROUTES):
        topic = f"Square{n}"
        stream(rig, 0, 1500, *route, topic=topic).wait()
        writer = stream(rig, 1500, 4500, "--rate", 3000, *route, qos=LOG + ",max_samples=200", topic=topic)
        subs = [resume(rig, "--count", count, *route, topic=topic).wait() for count in (1, 1100, 1000, 700)]
        subs.append(reach(resume(rig, *route, topic=topic), 5999).stop())
        writer.wait()
        equal(numbers(*subs), list(range(6000)))
        assert "lost" not in "".join(sub.err for sub in subs)


def test_a_reader_that_has_caught_up_needs_no_store(rig):
    store = start_store(rig)
    writer = rig.start("pub", "Square", "--qos", LOG, "--wait-matched", 1).feed(shape("RED", 0))
    sub = reach(resume(rig), 0)
    writer.feed(shape("RED", 1))
    reach(sub, 1)
    store.stop()
    writer.feed(shape("RED", 2))
    equal(numbers(reach(sub, 2)), [0, 1, 2])


def test_a_reader_that_takes_nothing_does_not_hold_up_the_writer(rig):
    start_store(rig)
    for n, route in enumerate(ROUTES):
        topic = f"Square{n}"
        stream(rig, 0, 1, topic=topic).wait()
        # The pipe takes one line, and the rest once the test has closed the shell's input.
        stall = ("bash", "-c", 'exec 3<&0; exec "$@" > >(read -r line; echo "$line"; read -r _ <&3; cat)', "-")
        sub = reach(rig.start("sub", topic, "--type", "ShapeType", "--json", "--since", 0, *route, prefix=stall), 0)
        stream(rig, 1, 5000, *route, readers=2, qos=LOG + ",max_samples=200", topic=topic).wait()
        sub.child.stdin.close()
        equal(numbers(reach(sub, 5000).stop()), list(range(5001)))


def test_a_writer_that_the_reader_never_saw(rig):
    start_store(rig)
    stream(rig, 0, 1).wait()
    sub = reach(resume(rig), 0)
    rig.run("sub", "Other", "--timeout", 2.5)  # the reader closes its request meanwhile
    sub.child.send_signal(signal.SIGSTOP)
    stream(rig, 1, 3).wait()
    sub.child.send_signal(signal.SIGCONT)
    equal(numbers(reach(sub, 3)), [0, 1, 2, 3])


def test_stores_that_are_killed_under_traffic(rig):
    def start(name):
        return rig.start("store", "--db", name, *BRIEF_LEASE).says("serving")

    stores = {name: start(name) for name in ("store.db", "second.db")}
    # A restarted store catches up from the writer. Its input stays open, as a lost reader cancels --linger.
    writer = rig.start("pub", "Square", "--qos", LOG + ",max_blocking=30s", "--wait-matched", 2, "--rate", 1500)
    pipe = writer.child.stdin
    text = "".join(json.dumps(shape("RED", x)) + "\n" for x in range(3000))
    threading.Thread(target=lambda: (pipe.write(text.encode()), pipe.flush()), daemon=True).start()
    subs = []
    for name in 2 * list(stores):
        subs.append(resume(rig, "--count", 600))
        wait_for(subs[-1].lines, "sample")
        stores[name].kill()
        stores[name] = start(name)
        subs[-1].wait()
    # --count also counts the no_writers line that a killed store can cause, so the last share can be larger.
    equal(numbers(*subs, reach(resume(rig), 2999)), list(range(3000)))
    wait_for(lambda: stored_count(rig) == 3000, "whole log")


def test_a_filter_and_a_type_from_the_store(rig):
    start_store(rig)
    rig.publish("Quotes", map(quote, range(10)), *QUOTE, qos=LOG)
    sub = ("sub", "Quotes", "--json", "--resume", "position", "--filter", "symbol = 'S3' OR symbol = 'S7'")
    for n in (3, 7):
        equal(alive(rig.run(*sub, "--count", 1)), [quote(n)])
    sub = rig.subscribe("Quotes", 1, "--since", 0).wait()
    equal((alive(sub), sub.err), ([quote(0)], ""))


def add_a_key(rig, topic, route, red=1):
    """The writer repeats BLUE's value under a sequence number that only the watching reader gets."""
    keys = rig.dir / (topic + ".keys")
    keys.write_text("RED\n")
    watcher = rig.start("sub", topic, "--type", "ShapeType", "--json", "--qos",
                        "reliability=reliable,durability=transient_local", "--watch", keys, *route)
    reach(watcher, red)
    keys.write_text("RED\nBLUE\n")
    reach(watcher, 0).stop()


def test_a_key_that_another_reader_adds_is_no_loss(rig):
    for n, route in enumerate(ROUTES):
        store, topic = start_store(rig), f"Square{n}"
        writer = rig.start("pub", topic, "--qos", LOG, "--wait-matched", 1, *route)
        writer.feed(shape("BLUE", 0), shape("RED", 1))
        sub = reach(resume(rig, *route, topic=topic), 1)
        add_a_key(rig, topic, route)
        writer.feed(shape("RED", 2))
        late = reach(rig.start("sub", topic, "--type", "ShapeType", "--json", "--since", 0, *route), 2).stop()
        reach(sub, 2)
        store.stop()
        add_a_key(rig, topic, route, 2)
        writer.feed(shape("RED", 3))
        equal(numbers(reach(sub, 3).stop()), [0, 1, 2, 3])
        assert "lost" not in sub.err + late.err, sub.err + late.err
        writer.kill()


def test_numbers_that_a_writer_gives_up_come_from_the_store(rig):
    """They leave a gap in the live stream too, which the reader must not take for a watch list's.
    The reader has room for all samples, because a full one leaves the live stream anyway."""
    start_store(rig)
    for n, route in enumerate(ROUTES):
        topic = f"Square{n}"
        sub = resume(rig, "--qos", "max_samples=20000,max_samples_per_instance=20000", *route, topic=topic)
        writer = rig.start("pub", topic, "--qos", LOG + ",max_samples=200,max_blocking=30s", "--stores-only",
                           "--wait-matched", 2, *route).feed(shape("RED", 0))
        reach(sub, 0)
        rig.run("sub", "Other", "--timeout", 2.5)  # the reader closes its request meanwhile
        writer.feed(shape("RED", 1))
        reach(sub, 1).child.send_signal(signal.SIGSTOP)
        writer.feed(*(shape("RED", x) for x in range(2, 10000)))
        wait_for(lambda n=n: stored_count(rig) == 10001 * n + 10000, "whole log")
        sub.child.send_signal(signal.SIGCONT)
        writer.feed(shape("RED", 10000))
        equal(numbers(reach(sub, 10000)), list(range(10001)))
        writer.wait()


def test_a_dispose_keeps_the_log(rig):
    start_store(rig)
    stream(rig, 0, 3, "--dispose", '{"color":"RED"}').wait()
    rig.publish("Square", [shape("BLUE", 3)], qos=LOG)
    lines = resume(rig, "--count", 5).wait().lines()
    equal([line["seq"] for line in lines], [1, 2, 3, 4, 1])
    equal(lines[3]["state"], "disposed")
    equal(numbers(rig.subscribe("Square", 2, "--type", "ShapeType", qos=LOG).wait()), [3])  # and the dispose


def test_a_start_from_a_time(rig):
    start_store(rig)
    stream(rig, 0, 5).wait()
    stream(rig, 5, 2500).wait()
    times = [line["source_time"] for line in rig.run("store", "--db", "store.db", "--print").lines()]
    time_ns = times[2104]
    first = sum(time < time_ns for time in times)
    subs = [resume(rig, "--since", time_ns, "--count", 2).wait() for _ in range(2)]
    equal(numbers(*subs), list(range(first, first + 4)))
    equal(numbers(rig.subscribe("Square", 1, "--type", "ShapeType", "--since", "2001-02-03T04:05:06Z").wait()), [0])


def test_a_position_that_has_aged_out(rig):
    store = start_store(rig)
    stream(rig, 0, 10).wait()
    rig.publish("Values", [shape("RED", 1)], qos=PERSISTENT)
    resume(rig, "--count", 4).wait()
    rig.subscribe("Square", 10, "--type", "ShapeType", "--resume", "whole").wait()
    store.stop()
    store = start_store(rig, "--max-age", 0.01)
    wait_for(lambda: stored_count(rig) == 1, "retention")
    store.stop()
    start_store(rig)
    stream(rig, 10, 1).wait()
    for _ in range(2):
        sub = resume(rig).wait(3)
        assert "aged out" in sub.err and "--max-age" in sub.err and not sub.out, sub.err
    for start in (("--resume", "whole"), ("--since", 0)):
        equal(numbers(rig.subscribe("Square", 1, "--type", "ShapeType", *start).wait()), [10])


def test_retention_by_size(rig):
    store = start_store(rig, "--max-size", "1M")
    stream(rig, 0, 50000, qos=LOG + ",max_samples=1000").wait()
    kept = stored_count(rig)
    assert 3000 < kept < 2**20 / 24, kept
    equal(numbers(resume(rig, "--count", kept).wait()), list(range(50000 - kept, 50000)))
    store.stop()
    assert (rig.dir / "store.db").stat().st_size < 1.3 * 2**20


def test_a_position_has_one_reader_and_may_be_a_link(rig):
    start_store(rig)
    (rig.dir / "Square.position").symlink_to("target")
    stream(rig, 1, 2).wait()
    first = reach(resume(rig), 2)
    assert "another reader" in resume(rig).wait(2).err
    first.stop()
    (rig.dir / "target").rename(rig.dir / "Square.position")
    stream(rig, 3, 1).wait()
    equal(numbers(reach(resume(rig), 3)), [3])


def test_odd_names_and_dates_are_refused(rig):
    os.mkfifo(rig.dir / "fifo")
    start_store(rig).stop()
    for code, cause, *words in ((2, "give a local time", "sub", "Square", "--since", "2027-02-30T00:00:00Z"),
                                (2, "is empty", "sub", "Square", "--resume", ""),
                                (3, "not a regular file", "store", "--db", "fifo"),
                                (3, "not a regular file", "store", "--db", "fifo", "--restore", "store.db")):
        assert cause in rig.start(*words).wait(code).err


def test_bad_starts_are_refused(rig):
    assert "no store" in resume(rig, "--timeout", 0.1).wait().err
    good = (rig.dir / "Square.position").read_text()
    for text, why in ((good, "another topic"), (good[:-3], "damaged"), ("precious\n", "damaged"),
                      (good.replace(" end", " 12:1:1 end"), "damaged"), ("\0precious", "no position")):
        (rig.dir / "Other.position").write_text(text)
        assert why in resume(rig, topic="Other").wait(2).err
        equal((rig.dir / "Other.position").read_text(), text)
    assert "KEEP_ALL" in resume(rig, "--qos", "history=keep_last:1").wait(2).err
    assert "nanoseconds" in resume(rig, "--since", "1700000000").wait(2).err
    assert "cannot save" in resume(rig, topic="no/folder").wait(3).err


if __name__ == "__main__":
    main(globals())
