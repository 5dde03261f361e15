#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus store, between apus pub and apus sub. See rig.py for the usage.

To show that a reader gets nothing more, a test lets a later reader be served and then sends a marker.
"""

import contextlib
import ctypes
import json
import re
import shutil
import signal
import sqlite3

from common import HERE, PATIENCE_S, RELIABLE, Process, equal, main, shape, wait_for
from test_recording import QUOTE, quote

PERSISTENT = RELIABLE + ",durability=persistent"
TRANSIENT = RELIABLE + ",durability=transient"
LOG = PERSISTENT + ",history=keep_all"
ROUTES = ((), ("--set", "shm=off"))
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


def test_an_added_key_brings_its_stored_value(rig):
    """The writer is gone. The reader has had OLD before, and has never had NEW."""
    def watch(*keys):
        (rig.dir / "next").write_text("\n".join(("END", *keys, *(f"IDLE{n}" for n in range(9990)))))
        (rig.dir / "next").rename(rig.dir / "list")

    def has(*samples):
        wait_for(lambda: len(alive(sub)) >= len(samples), "stored value")
        equal(alive(sub), list(samples))

    start_store(rig)
    stay, old, new = shape("STAY", 1), shape("OLD", 1), shape("NEW", 1)
    rig.publish("Square", [shape("NEW", 0), stay, old, new, shape("GONE", 1), shape("OTHER", 1)],
                "--dispose", '{"color":"GONE"}', qos=PERSISTENT + ",history=keep_last:2")
    for route in ROUTES:
        watch("STAY", "OLD")
        sub = rig.subscribe("Square", 99999, "--type", "ShapeType", "--watch", "list", *route, qos=PERSISTENT)
        has(stay, old)
        watch("STAY", "NEW", "GONE")
        has(stay, old, new)
        watch("STAY", "NEW", "OLD")
        has(stay, old, new, old)
        if route:
            equal(finish(rig, sub), [stay, old, new, old])
        sub.kill()


def test_a_reader_with_a_watch_list_resumes(rig):
    (rig.dir / "list").write_text("RED")
    start_store(rig)
    for numbers in ((0, 1), (2, 3)):
        rig.publish("Square", [shape(color, x) for x in numbers for color in ("BLUE", "RED")], qos=LOG)
        sub = rig.subscribe("Square", 99999, "--type", "ShapeType", "--watch", "list", "--resume", "place", qos=LOG)
        wait_for(lambda: len(alive(sub)) >= 2, "stored samples")
        equal(alive(sub), [shape("RED", x) for x in numbers])
        sub.stop(code=1)


def test_ten_thousand_keys_can_be_added_at_once(rig):
    keys = [f"KEY{n:05}" for n in range(10000)]
    stored = [shape(key, 1) for key in ("FIRST", *keys[::1111])]

    def add_keys():
        (rig.dir / "list").write_text("FIRST")
        sub = rig.subscribe("Square", 99999, "--type", "ShapeType", "--watch", "list", qos=PERSISTENT)
        wait_for(lambda: alive(sub), "first value")
        (rig.dir / "next").write_text("\n".join(("FIRST", *keys)))
        (rig.dir / "next").rename(rig.dir / "list")
        return sub

    store = start_store(rig)
    rig.publish("Square", [*stored, shape("OTHER", 1)], qos=PERSISTENT)
    sub = add_keys()
    wait_for(lambda: alive(sub) == stored, "stored values")
    sub.kill()
    assert "has not got" not in store.stop().err, store.err
    store = start_store(rig, "--set", "filter.expression_max_length=4096")
    add_keys()
    store.says("(filter.expression_max_length)")


def test_an_added_key_comes_once_from_a_writer_and_a_store(rig):
    start_store(rig)
    (rig.dir / "list").write_text("END\nA\n")
    sub = rig.subscribe("Square", 99999, "--type", "ShapeType", "--watch", "list", qos=PERSISTENT)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT, "--wait-matched", 2).feed(shape("B", 1), shape("A", 1))
    wanted = [shape("A", 1)]
    for key in "BAB":
        wait_for(lambda: len(alive(sub)) >= len(wanted), "current value")
        (rig.dir / "next").write_text(f"END\n{key}\n")
        (rig.dir / "next").rename(rig.dir / "list")
        wanted.append(shape(key, 1))
    wait_for(lambda: len(alive(sub)) >= len(wanted), "current value")
    writer.feed(shape("B", 2)).wait()
    equal(finish(rig, sub), [*wanted, shape("B", 2)])


def test_sub_names_the_line_of_a_doubtful_key(rig):
    words = ("sub", "Square", "--type", "ShapeType", "--watch", "list")
    (rig.dir / "list").write_text("# none\n")
    sub = rig.start(*words).says("the file has no keys")
    (rig.dir / "next").write_bytes(f'A B\r\n\r\n"A"\r\nA,B\rA # a\nA\u00a0\n{"X" * 129}'.encode())
    (rig.dir / "next").rename(rig.dir / "list")
    sub.says("the old list stays")
    for said in (sub.err, rig.start(*words).wait(2).err):
        equal(re.findall(r"line (\d+): .*(quotes|separator|comment|invisible|at most 128)", said),
              [("3", "quotes"), ("4", "separator"), ("5", "comment"), ("6", "invisible"), ("7", "at most 128")])


def test_sub_refuses_a_watch_list_that_is_not_utf8(rig):
    key = "Gr\u00fcn"
    keys, refusal = f"END\r\n\r\n{key}\r\n", "line 3: the text is not UTF-8"
    words = ("Square", 99999, "--type", "ShapeType", "--watch", "list")
    start_store(rig)
    rig.publish("Square", [shape(key, 1)], qos=PERSISTENT)
    (rig.dir / "list").write_bytes(keys.encode("utf-8-sig"))
    sub = rig.subscribe(*words, qos=PERSISTENT)
    wait_for(lambda: alive(sub), "current value")
    (rig.dir / "next").write_bytes(keys.encode("cp1252"))
    (rig.dir / "next").rename(rig.dir / "list")
    sub.says(refusal)
    assert refusal in rig.subscribe(*words).wait(2).err
    rig.publish("Square", [shape(key, 2)], qos=PERSISTENT)
    wait_for(lambda: shape(key, 2) in alive(sub), "sample for the old list")


def store_quotes(rig):
    store = start_store(rig)
    rig.publish("Quotes", QUOTES, *QUOTE, qos=PERSISTENT)
    return store


def test_a_sample_that_is_too_large_fails_the_store(rig):
    store = start_store(rig, "--max-sample", 100)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("R" * 120, 0), shape("RED", 1))
    assert "--max-sample (100)" in writer.wait(3).err
    equal(stored_count(rig), 1)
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


def ask(rig, sql, name="store.db"):
    with contextlib.closing(sqlite3.connect(rig.dir / name, timeout=PATIENCE_S)) as db:
        return db.execute(sql).fetchone()[0]


def stored_count(rig, name="store.db"):
    """Without the tombstones."""
    return ask(rig, "SELECT (SELECT count(*) FROM samples WHERE kind < 64) + coalesce(sum(count), 0) FROM blocks", name)


def checksum(*values):
    """That of a table row, as docs/internals/stores.md defines it."""
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
    xxh3.argtypes, xxh3.restype = (ctypes.c_char_p, ctypes.c_size_t, ctypes.c_int64), ctypes.c_int64
    total = 0
    for value in values:
        data = value.to_bytes(8, "little", signed=True) if isinstance(value, int) else value or b""
        total = xxh3(data, len(data), total + {int: 1, bytes: 4, type(None): 5}[type(value)])
    return total


def put_clock_ahead(rig, name="store.db"):
    """Makes the source times of a stopped store's values an hour later."""
    with contextlib.closing(sqlite3.connect(rig.dir / name)) as db, db:
        db.execute("UPDATE samples SET source_time = source_time + 3600000000000")
        for row in db.execute("SELECT * FROM samples").fetchall():
            db.execute("UPDATE samples SET checksum = ? WHERE id = ?", (checksum(*row[:-2]), row[0]))


def test_nothing_is_acknowledged_while_another_program_has_the_lock(rig):
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db", isolation_level=None, timeout=PATIENCE_S)) as db:
        db.execute("BEGIN IMMEDIATE")
        writers = [rig.start("pub", f"Other{n}", "--qos", PERSISTENT, *route, json.dumps(shape("RED", 2)))
                   for n, route in enumerate(ROUTES)]
        store.says("another program has locked")
        equal(alive(rig.subscribe("Square", 1, "--type", "ShapeType", qos=PERSISTENT).wait()), [shape("RED", 1)])
        equal([writer.child.poll() for writer in writers], [None, None])
    for writer in writers:
        writer.wait()
    equal(stored_count(rig), 3)


def test_a_backup_under_traffic(rig):
    start_store(rig)
    writer = rig.start("pub", "Square", "--qos", LOG, "--count", 10**6, "--rate", 2000, json.dumps(shape("RED", 1)))
    wait_for(lambda: stored_count(rig) >= 1000, "samples")
    (rig.dir / "store.db").chmod(0o600)
    rig.run("store", "--db", "store.db", "--backup", "copy.db")
    equal((rig.dir / "copy.db").stat().st_mode & 0o777, 0o600)
    writer.kill()
    assert 1000 <= stored_count(rig, "copy.db") == ask(rig, "SELECT heard_seq FROM writers", "copy.db")
    assert "exists" in rig.run("store", "--db", "store.db", "--backup", "copy.db", code=3).err
    rig.start("store", "--db", "copy.db").says("serving")


def test_a_reader_gets_a_writer_that_it_has_missed(rig):
    start_store(rig)
    rig.start("store", "--db", "second.db").says("serving")
    rig.publish("Square", [shape("RED", 1), shape("BLUE", 1)], readers=2, qos=PERSISTENT)
    sub = listen(rig)
    wait_for(lambda: len(alive(sub)) == 2, "stored samples")
    sub.child.send_signal(signal.SIGSTOP)
    rig.publish("Square", [shape("RED", 2)], "--dispose", '{"color":"BLUE"}', readers=2, qos=PERSISTENT)
    sub.child.send_signal(signal.SIGCONT)
    wait_for(lambda: "disposed" in sub.out, "dispose")
    equal(finish(rig, sub), [shape("RED", 1), shape("BLUE", 1), shape("RED", 2)])


def test_a_stale_store_does_not_undo_a_value_or_a_dispose(rig):
    stale = rig.start("store", "--db", "stale.db").says("serving")
    rig.publish("Square", [shape(color, 1) for color in ("RED", "BLUE", "LAST")], qos=PERSISTENT)
    stale.stop()
    start_store(rig)
    rig.publish("Square", [shape("RED", 2)], "--dispose", '{"color":"BLUE"}', qos=PERSISTENT)
    sub = listen(rig)
    wait_for(lambda: "no_writers" in sub.out, "end of the feed")
    rig.start("store", "--db", "stale.db")
    wait_for(lambda: "LAST" in sub.out, "stale store")
    equal(alive(sub), [shape("RED", 2), shape("LAST", 1)])


def test_an_old_history_does_not_replace_a_new_value(rig):
    store = start_store(rig)
    witness = listen(rig)
    old = rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1))
    wait_for(lambda: stored_count(rig) == 1, "stored sample")
    store.stop()
    old.feed(shape("RED", 2))
    wait_for(lambda: shape("RED", 2) in alive(witness), "second sample")
    witness.stop(1)
    old.child.send_signal(signal.SIGSTOP)
    start_store(rig)
    rig.publish("Square", [shape("RED", 3)], qos=PERSISTENT)
    old.child.send_signal(signal.SIGCONT)
    wait_for(lambda: ask(rig, "SELECT max(heard_seq) FROM writers") == 2, "history")
    late = listen(rig)
    old.feed(shape("BLUE", 1))
    wait_for(lambda: shape("BLUE", 1) in alive(late) and shape("RED", 3) in alive(late), "both writers")
    equal([sample["x"] for sample in alive(late) if sample["color"] == "RED"][-1], 3)


def test_a_value_from_a_clock_that_was_ahead_is_replaced(rig):
    store = start_store(rig)
    rig.publish("Square", [shape("RED", 1)], qos=PERSISTENT)
    store.stop()
    put_clock_ahead(rig)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 2)).says("finds no store")
    start_store(rig)
    wait_for(lambda: ask(rig, "SELECT count(*) FROM writers") == 2, "history")
    writer.wait()
    equal(alive(rig.subscribe("Square", 1, "--type", "ShapeType", qos=PERSISTENT).wait()), [shape("RED", 2)])


def test_a_dispose_outlasts_a_restart_and_its_own_row(rig):
    store = start_store(rig, "--keep-disposed", 0.01)
    writer = rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1))
    wait_for(lambda: stored_count(rig) == 1, "stored sample")
    rig.publish("Square", [], "--dispose", '{"color":"RED"}', qos=PERSISTENT)
    wait_for(lambda: stored_count(rig) == 0, "end of the dispose")
    store.stop()
    start_store(rig)
    writer.feed(shape("BLUE", 1))
    wait_for(lambda: ask(rig, "SELECT max(seq) FROM samples") == 2, "next sample")
    equal(stored_count(rig), 1)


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
    assert "finds no store" in rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).wait(3).err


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
    assert "finds no store" in rig.start("pub", "Square", "--qos", PERSISTENT).feed(shape("RED", 1)).wait(3).err


def test_each_schema_version_keeps_opening(rig):
    for path in sorted((HERE / "data").glob("store-*.db")):
        shutil.copy(path, rig.dir / "store.db")
        store = start_store(rig)
        sub = rig.subscribe("Quotes", 3, *QUOTE, "--partition", "Desk", qos=PERSISTENT)
        equal(alive(sub.wait()), [quote(n) for n in range(3)])
        store.stop()
    with sqlite3.connect(rig.dir / "store.db") as db:
        equal(path.name, f"store-{db.execute('PRAGMA user_version').fetchone()[0]}.db")


def test_an_upgrade_joins_a_type_from_a_file_and_the_same_from_a_writer(rig):
    """Schema 3 gave each a version, because their type information differs in the count of dependent types."""
    shutil.copy(HERE / "data" / "store-3.db", rig.dir / "store.db")
    information = ask(rig, "SELECT type_information FROM shelves WHERE id = 1")
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db")) as db, db:
        db.execute("INSERT INTO shelves SELECT 3, place, persistent, topic, type_name, keyed, qos, partitions, ?,"
                   " type_mapping, gap_id FROM shelves WHERE id = 1", [information.replace(b"\xff" * 4, bytes(4))])
        db.execute("UPDATE samples SET shelf = 3 WHERE id = 5")
    start_store(rig)
    equal(ask(rig, "SELECT count(*) FROM shelves WHERE topic = 'Quotes'"), 1)
    sub = rig.subscribe("Quotes", 3, *QUOTE, "--partition", "Desk", qos=PERSISTENT)
    equal(alive(sub.wait()), [quote(n) for n in range(3)])


def test_an_upgrade_that_is_killed(rig):
    shutil.copy(HERE / "data" / "store-1.db", rig.dir / "store.db")
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db")) as db, db:
        # More than SQLite's cache, so that the upgrade writes before it commits.
        db.execute("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50000) INSERT INTO samples"
                   " SELECT 100 + i, 99, 99, randomblob(16), NULL, zeroblob(16), i, i, NULL, zeroblob(1000) FROM n")
    log = rig.dir / "store.db-wal"
    # The limit keeps a store that outruns the test from committing.
    store = rig.start("store", "--db", "store.db", prefix=("prlimit", "--fsize=45000000")).says("upgrading")
    wait_for(lambda: store.child.poll() or (log.exists() and log.stat().st_size > 100000), "first pages")
    store.child.kill()
    store.child.wait()
    equal((ask(rig, "PRAGMA user_version"), ask(rig, "PRAGMA quick_check")), (1, "ok"))
    start_store(rig).says("with 50003 samples")
    for start in ((), ("--since", 0)):
        sub = rig.subscribe("Quotes", 3, *QUOTE, "--partition", "Desk", *start, qos=PERSISTENT)
        equal(alive(sub.wait()), [quote(n) for n in range(3)])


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
