#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus store, between apus pub and apus sub. See rig.py for the usage.

To show that a reader gets nothing more, a test lets a later reader be served and then sends a marker.
"""

import json
import shutil
import sqlite3

from rig import HERE, PATIENCE_S, RELIABLE, Process, equal, main, shape, wait_for
from test_recording import QUOTE, quote

PERSISTENT = RELIABLE + ",durability=persistent"
TRANSIENT = RELIABLE + ",durability=transient"
QUOTES = [quote(0), quote(1)]
FILTER = "symbol = 'S1'"
BRIEF_LEASE = ("--set", "lease=2s", "--set", "announce.period=500ms")


def start_store(rig, *words):
    return rig.start("store", "--db", "store.db", *words).says("serving")


def alive(sub):
    return [line["data"] for line in sub.lines() if line["state"] == "alive"]


def listen(rig, qos=PERSISTENT, topic="Square"):
    return rig.subscribe(topic, 99999, "--type", "ShapeType", qos=qos)


def finish(rig, sub, qos=PERSISTENT, topic="Square"):
    """Sends a marker, and returns what the reader had before it."""
    marker = rig.start("pub", topic, "--qos", qos).feed(shape("END", 0))
    wait_for(lambda: shape("END", 0) in alive(sub), "marker")
    marker.wait()
    return [sample for sample in alive(sub) if sample["color"] != "END"]


def test_a_late_joiner_gets_the_last_samples(rig):
    start_store(rig)
    rig.publish("Square", [shape(color, x) for x in range(4) for color in ("RED", "BLUE", "GONE")],
                "--dispose", '{"color":"GONE"}', qos=TRANSIENT + ",history=keep_last:2")
    volatile, late = listen(rig, RELIABLE), listen(rig, TRANSIENT)
    wait_for(lambda: len(alive(late)) >= 4, "stored samples")
    equal(sorted(finish(rig, late, TRANSIENT), key=str), [shape(color, x) for color in ("BLUE", "RED") for x in (2, 3)])
    equal([sample for sample in alive(volatile) if sample["color"] != "END"], [])


def store_quotes(rig):
    store = start_store(rig)
    rig.publish("Quotes", QUOTES, *QUOTE, qos=PERSISTENT)
    return store


def test_a_sample_that_is_too_large_fails_the_store(rig):
    store = start_store(rig, "--max-sample", 100)
    rig.publish("Square", [shape("R" * 120, 0)], qos=PERSISTENT)
    assert "1 samples were too large" in store.stop(3).err


def test_sub_gets_the_type_from_the_store(rig):
    store = store_quotes(rig)
    for _ in range(2):
        sub = rig.subscribe("Quotes", 1, "--filter", FILTER, qos=PERSISTENT).wait()
        equal((alive(sub), sub.err), (QUOTES[1:], ""))
        sub = rig.subscribe("Quotes", 2, qos=PERSISTENT).wait()
        equal((alive(sub), sub.err), (QUOTES, ""))
        assert "warning" not in store.stop().err, store.err
        store = start_store(rig)


def test_sub_says_why_the_store_gives_nothing(rig):
    store_quotes(rig)
    for policy, more, given in (("deadline", ",deadline=1s", QUOTE), ("ownership", ",ownership=exclusive", QUOTE),
                                ("deadline", ",deadline=1s", ("--filter", FILTER))):
        rig.subscribe("Quotes", 1, *given, qos=PERSISTENT + more).says("incompatible QoS, " + policy).kill()
    wait_for(lambda: "writer" not in rig.run("ls").out, "end of the notices")
    for qos, text in ((PERSISTENT + ",partition=X", "in the partitions of this reader"),
                      (RELIABLE, "durability=transient_local or more")):
        def explains():
            err = rig.run("sub", "Quotes", "--qos", qos, "--count", 1, "--timeout", 1.5, code=1).err
            assert "type" not in err, err
            return text in err
        wait_for(explains, text)


def test_no_duplicates(rig):
    start_store(rig)
    early = listen(rig)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT, "--wait-matched", 2).feed(shape("RED", 1))
    wait_for(lambda: alive(early), "live sample")
    during = listen(rig)
    wait_for(lambda: alive(during), "sample from the writer's history")
    rig.publish("Other", [shape("RED", 9)], qos=PERSISTENT)
    rig.subscribe("Other", 1, "--type", "ShapeType", qos=PERSISTENT).wait()
    writer.wait()
    after = listen(rig)
    wait_for(lambda: alive(after), "stored sample")
    for sub in (early, during, after):
        equal(finish(rig, sub), [shape("RED", 1)])


def test_a_live_writer_supersedes_its_instances(rig):
    start_store(rig)
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 1)], qos=PERSISTENT)
    rig.start("pub", "Square", "--qos", PERSISTENT, "--wait-matched", 1).feed(shape("RED", 2))
    with sqlite3.connect(rig.dir / "store.db") as db:
        wait_for(lambda: db.execute("SELECT count(DISTINCT writer) FROM samples").fetchone()[0] == 2, "new sample")
    late = listen(rig)
    wait_for(lambda: len(alive(late)) >= 2, "samples")
    equal(sorted(finish(rig, late), key=str), [shape("BLUE", 1), shape("RED", 2)])


def test_a_reader_that_joins_before_a_dead_writer_expires(rig):
    start_store(rig)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT, "--wait-matched", 1, "--set", "lease=2s",
                       "--set", "announce.period=500ms", "--set", "shm=off").feed(shape("RED", 1))
    with sqlite3.connect(rig.dir / "store.db") as db:
        wait_for(lambda: db.execute("SELECT count(*) FROM samples").fetchone()[0], "stored sample")
    writer.kill()
    equal(alive(rig.subscribe("Square", 1, "--type", "ShapeType", qos=PERSISTENT).wait()), [shape("RED", 1)])


def test_only_persistent_samples_survive_kill(rig):
    store = start_store(rig)
    assert "another store" in rig.run("store", "--db", "store.db", code=3).err
    rig.publish("Square", [shape("RED", 1)], qos=TRANSIENT)
    rig.publish("Quotes", map(quote, range(600)), *QUOTE, qos=PERSISTENT)
    store.kill()
    start_store(rig).says("with 600 samples")
    # This reader has no IDL: the type, too, comes from the store.
    sub = rig.subscribe("Quotes", 600, qos=PERSISTENT)
    equal(alive(sub.wait()), list(map(quote, range(600))))


def test_a_short_lived_writer_reaches_the_store(rig):
    start_store(rig)
    assert "store" not in rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).wait().err
    equal(alive(rig.subscribe("Square", 1, qos=PERSISTENT).wait()), [shape("RED", 1)])


def stored_count(rig):
    with sqlite3.connect(rig.dir / "store.db") as db:
        return db.execute("SELECT count(*) FROM samples").fetchone()[0]


def test_an_unregistered_instance_keeps_its_value(rig):
    start_store(rig)
    rig.start("pub", "Square", "--qos", PERSISTENT + ",autodispose=off", "--unregister", '{"color":"RED"}',
              json.dumps(shape("RED", 1))).wait()
    late = listen(rig)
    wait_for(lambda: alive(late), "stored sample")
    equal(alive(late), [shape("RED", 1)])


def test_a_writer_fails_if_its_store_goes(rig):
    for n, (end, settings) in enumerate(((Process.stop, ()), (Process.kill, ()), (Process.kill, ("--set", "shm=off")))):
        store = start_store(rig, *BRIEF_LEASE, *settings)
        writer = rig.start("pub", f"Square{n}", "--qos", PERSISTENT).feed(shape("RED", 1))
        wait_for(lambda: stored_count(rig) == n + 1, "stored sample")
        end(store)
        assert "store has left or died" in writer.feed(shape("BLUE", 2)).wait(3).err


def test_a_full_store_acknowledges_only_what_it_has(rig):
    store = rig.start("store", "--db", "store.db", *BRIEF_LEASE, "--set", "shm=off",
                      prefix=("prlimit", "--fsize=100000")).says("serving")
    count = 0
    pub = ("pub", "Square", "--qos", PERSISTENT, "--wait-matched", 1)
    while (code := rig.start(*pub, json.dumps(shape(f"C{count}", 1))).child.wait(PATIENCE_S)) == 0:
        count += 1
        equal(stored_count(rig), count)
    equal(code, 3)
    assert "the store stops" in store.wait(3).err


def test_a_store_of_other_topics_is_no_store(rig):
    start_store(rig, "Other")
    assert "finds no store" in rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).wait().err


def test_ownership_and_lifespan(rig):
    start_store(rig)
    qos = PERSISTENT + ",ownership=exclusive"
    primary = rig.start("pub", "Square", "--qos", qos + ",strength=9", "--wait-matched", 1).feed(shape("RED", 9))
    with sqlite3.connect(rig.dir / "store.db") as db:
        wait_for(lambda: db.execute("SELECT count(*) FROM samples").fetchone()[0] == 1, "stored sample")
        rig.publish("Square", [shape("RED", 1)], qos=qos + ",strength=1")
        rig.publish("Square", [shape("BRIEF", 1)], qos=qos + ",lifespan=300ms")
        wait_for(lambda: db.execute("SELECT count(*) FROM samples").fetchone()[0] == 1, "expiry")
    primary.wait()
    late = listen(rig, qos)
    wait_for(lambda: alive(late), "stored sample")
    equal(finish(rig, late, qos), [shape("RED", 9)])


def test_a_writer_without_a_store_warns(rig):
    rig.start("pub", "Square", "--qos", TRANSIENT).says("finds no store").wait()
    assert "finds no store" in rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).wait().err


def test_each_schema_version_keeps_opening(rig):
    for path in sorted((HERE / "data").glob("store-*.db")):
        shutil.copy(path, rig.dir / "store.db")
        store = start_store(rig)
        sub = rig.subscribe("Quotes", 3, *QUOTE, "--partition", "Desk", qos=PERSISTENT)
        equal(alive(sub.wait()), [quote(n) for n in range(3)])
        store.stop()
    with sqlite3.connect(rig.dir / "store.db") as db:
        equal(path.name, f"store-{db.execute('PRAGMA user_version').fetchone()[0]}.db")


def test_other_files_are_left_alone(rig):
    shutil.copy(HERE / "data" / "store-1.db", rig.dir / "newer.db")
    for name, sql in (("newer.db", "PRAGMA user_version = 99"), ("other.db", "CREATE TABLE t (x)")):
        db = sqlite3.connect(rig.dir / name)
        db.execute(sql)
        db.close()
    (rig.dir / "text.db").write_text("precious " * 100)
    (rig.dir / "cut.db").write_bytes((HERE / "data" / "store-1.db").read_bytes()[:5000])
    for name, text in (("newer.db", "newer Apus"), ("other.db", "another program"),
                       ("text.db", "not a database; choose another file"), ("cut.db", "restore a backup")):
        before = (rig.dir / name).read_bytes()
        assert text in rig.run("store", "--db", name, code=3).err
        equal((rig.dir / name).read_bytes(), before)


if __name__ == "__main__":
    main(globals())
