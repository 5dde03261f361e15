#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus store on a disk that fails, and with an operator who errs. See rig.py for the usage."""

import contextlib
import fcntl
import json
import os
import shutil
import signal
import sqlite3
import subprocess

from common import HERE, PATIENCE_S, Skip, equal, main, shape, wait_for
from test_failover import DAY, holds, start
from test_history import with_hung_disk
from test_resume import numbers, reach, resume, stream
from test_store import BRIEF_LEASE, LOG, PERSISTENT, alive, ask, listen, start_store, stored_count

HAS_15 = " WHERE 15 BETWEEN first_seq AND last_seq"


def on_file(rig, *words, name="store.db", code=0):
    return rig.run("store", "--db", name, *words, code=code)


def printed(rig, *words, **options):
    return [line["data"]["x"] for line in on_file(rig, "--print", *words, **options).lines()]


def change(rig, sql):
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db", timeout=PATIENCE_S)) as db:
        db.executescript(sql)


def store_thirty(rig, stores=1):
    for first in (1, 11, 21):
        stream(rig, first, 10, *DAY, "--stores", stores, readers=stores).wait()


def test_damage_is_fetched_again_while_the_store_runs(rig):
    store, second = start_store(rig), start(rig, "second.db")
    store_thirty(rig, 2)
    rig.publish("Values", [shape("RED", 31)], qos=PERSISTENT, readers=2)
    for sql in ("UPDATE blocks SET data = zeroblob(length(data))" + HAS_15,
                "UPDATE samples SET payload = zeroblob(length(payload))", "UPDATE blocks SET own_time = 1" + HAS_15):
        change(rig, sql)
        assert "damaged" in on_file(rig, "--backup", "copy.db", code=3).err
        equal(list(rig.dir.glob("copy.db*")), [])
        # The first store must be the one that serves, or it would not read the damaged row.
        second.child.send_signal(signal.SIGSTOP)
        reports = store.err.count("is damaged")
        subs = rig.subscribe("Square", 99, "--type", "ShapeType", "--since", 0), listen(rig, topic="Values")
        wait_for(lambda: store.err.count("is damaged") > reports, "report")
        second.child.send_signal(signal.SIGCONT)
        wait_for(lambda: rig.start("store", "--db", "store.db", "--check").child.wait() == 0, "sound file")
        holds(rig, 31)
        equal(printed(rig), list(range(1, 32)))
        for sub in subs:
            sub.kill()
    equal(store.err.count("repairing"), 1)
    second.stop()
    equal(numbers(resume(rig, "--count", 30).wait()), list(range(1, 31)))


def test_a_reader_loses_nothing_to_damage_at_one_store(rig):
    store, _ = start_store(rig), start(rig, "second.db")
    store_thirty(rig, 2)
    store.says("caught up")
    change(rig, "UPDATE blocks SET data = zeroblob(length(data))" + HAS_15)
    for sub in (resume(rig), listen(rig, LOG)):
        equal(numbers(reach(sub, 30)), list(range(1, 31)))


def test_damage_that_no_store_can_mend_is_reported(rig):
    store = start_store(rig)
    store_thirty(rig)
    store.stop()
    change(rig, "DELETE FROM blocks WHERE last_seq BETWEEN 11 AND 20")
    assert "a block is missing" in on_file(rig, "--check", code=3).err
    store = start_store(rig)
    wait_for(lambda: store.err.count("serving") == 2, "repair")
    line, = on_file(rig, "--list", "--json").lines()
    equal((line["samples"], line["held"], line["missing"]), (20, [[1, 10], [21, 30]], [[11, 20]]))
    for sub in (resume(rig), listen(rig, LOG)):
        equal(numbers(reach(sub, 30).says("11 to 20")), [*range(1, 11), *range(21, 31)])


def test_a_damaged_value_or_end_is_reported(rig):
    store = start_store(rig)
    stream(rig, 1, 1).wait()
    rig.publish("Values", [shape("RED", 1), shape("BLUE", 2)], qos=PERSISTENT)
    store.stop()
    (rig.dir / "store.db").write_bytes((rig.dir / "store.db").read_bytes().replace(b"RED", b"ROD"))
    equal(printed(rig, code=3), [2])
    start_store(rig).says("checksum")
    subs = (resume(rig), listen(rig, LOG), reach(listen(rig, topic="Values"), 2),
            reach(resume(rig, topic="Values"), 2))
    equal(numbers(*(sub.says("1 to 1") for sub in subs)), [2, 2])


def test_a_store_stops_when_its_files_go(rig):
    for n, suffix in enumerate(("", "-wal", "-shm")):
        store = start(rig, f"{n}.db")
        stream(rig, 1, 3).wait()
        (rig.dir / f"{n}.db{suffix}").rename(rig.dir / f"moved{n}")
        assert "has been moved" in store.wait(3).err
        equal(printed(rig, name=f"{n}.db" if suffix else "moved0"), [1, 2, 3])


def test_a_truncated_log_confirms_nothing(rig):
    store = start_store(rig)
    writer = rig.start("pub", "Square", "--qos", LOG).feed(shape("RED", 1))
    holds(rig, 1)
    os.truncate(rig.dir / "store.db-wal", 0)
    writer.feed(shape("RED", 2)).wait(3)
    store.wait(3)


def test_a_backup_that_is_copied_over_the_file(rig):
    """First under a running store, and then beside the write-ahead log of a killed one."""
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    on_file(rig, "--backup", "copy.db")
    stream(rig, 4, 3).wait()
    shutil.copy(rig.dir / "copy.db", rig.dir / "store.db")
    assert "overwritten" in store.wait(3).err
    store = start_store(rig).says("with 3 samples")
    stream(rig, 4, 3).wait()
    store.kill()
    shutil.copy(rig.dir / "copy.db", rig.dir / "store.db")
    start_store(rig).says("with 3 samples").says("store.db-wal.orphan")
    on_file(rig, "--check")


def test_a_hard_link_is_noticed(rig):
    start_store(rig).stop()
    os.link(rig.dir / "store.db", rig.dir / "link.db")
    start_store(rig).says("hard link")


def test_a_file_without_its_log_is_refused_until_a_repair(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    store.stop()
    store = start_store(rig)
    stream(rig, 4, 3).wait()
    store.kill()
    shutil.copy(rig.dir / "store.db", rig.dir / "moved.db")
    for words in ((), ("--check",), ("--accept-losses",)):
        assert "has no write-ahead log" in on_file(rig, *words, name="moved.db", code=3).err
    on_file(rig, "--repair", name="moved.db")
    store = start(rig, "moved.db")
    equal(numbers(reach(resume(rig), 3).says("lost")), [1, 2, 3])
    store.stop()
    # Another program moves the log into the file, and deletes it.
    change(rig, "SELECT * FROM file")
    assert not (rig.dir / "store.db-wal").exists()
    start_store(rig).says("with 6 samples")


def test_damage_inside_the_log_of_a_killed_store_is_reported(rig):
    """The damage hits a salt, or the first page. A torn last commit is what any crash may leave."""
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    store.stop()
    store = start_store(rig)
    for first in (4, 7, 10):
        stream(rig, first, 3).wait()
    store.kill()
    for name, offset in (("salt.db", 16), ("page.db", 200), ("repaired.db", 200), ("torn.db", -1)):
        wal = bytearray((rig.dir / "store.db-wal").read_bytes())
        wal[offset] ^= 1
        (rig.dir / f"{name}-wal").write_bytes(wal)
        shutil.copy(rig.dir / "store.db", rig.dir / name)
    assert "is damaged" in on_file(rig, "--repair", name="repaired.db").err
    for name in ("salt.db", "page.db", "repaired.db"):
        store = start(rig, name)
        equal("is damaged" in store.err, name != "repaired.db")
        sub = rig.subscribe("Square", 99, "--type", "ShapeType", "--since", 0)
        equal(numbers(reach(sub, 3).says("lost").kill()), [1, 2, 3])
        store.stop()
    assert "warning" not in start(rig, "torn.db").err


def test_a_repair_reports_a_writer_that_has_vanished(rig):
    store = start_store(rig)
    for topic, qos in (("Square", LOG), ("Values", PERSISTENT)):
        for x in (1, 2):
            rig.publish(topic, [shape(f"K{x}", x)], qos=qos)
    store.stop()
    damages = {"Square": "UPDATE blocks SET own_time = 1 WHERE id = 2; UPDATE spans SET digest = 1 WHERE last_id = 2;"
                         "UPDATE writers SET heard_seq = 9 WHERE last_id = 2",
               "Values": "UPDATE samples SET seq = 9 WHERE id = 4; UPDATE writers SET heard_seq = 9 WHERE last_id = 4"}
    shutil.copy(rig.dir / "store.db", rig.dir / "sound.db")
    for topic, sql in damages.items():
        shutil.copy(rig.dir / "sound.db", rig.dir / "store.db")
        change(rig, sql)
        on_file(rig, "--repair")
        equal(ask(rig, "SELECT id FROM file"), ask(rig, "SELECT id FROM file", "sound.db"))
        store = start_store(rig)
        equal(numbers(reach(resume(rig, topic=topic), 1).says("lost").kill()), [1])
        store.stop()


def test_a_missing_log_is_noticed_after_another_program_has_made_a_checkpoint(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    change(rig, "PRAGMA wal_checkpoint")
    for first in (4, 7):
        stream(rig, first, 3).wait()
    store.kill()
    (rig.dir / "store.db-wal").unlink()
    assert "has no write-ahead log" in on_file(rig, code=3).err


def test_only_a_missing_file_starts_a_new_store(rig):
    for content in (b"", b"\n"):
        (rig.dir / "store.db").write_bytes(content)
        assert "is empty" in on_file(rig, code=3).err
    (rig.dir / "store.db").unlink()
    (rig.dir / "hung").touch()
    first = rig.start("store", "--db", "store.db", env=with_hung_disk(rig))
    wait_for((rig.dir / "store.db").exists, "new file")
    first.kill()
    start_store(rig).stop()
    equal([path.name for path in rig.dir.glob("store.db*")], ["store.db"])


def test_a_newer_file_is_not_called_damaged(rig):
    shutil.copy(HERE / "data" / "store-4.db", rig.dir / "store.db")
    change(rig, "PRAGMA user_version = 99")
    for words in ((), ("--check",), ("--repair",), ("--list",), ("--backup", "copy.db"), ("--accept-losses",)):
        said = [line for line in on_file(rig, *words, code=3).err.splitlines() if line.startswith("apus store:")]
        assert len(said) == 1 and "use a newer Apus" in said[0], said


def test_all_files_of_a_secured_command_are_private(rig):
    """The enclave is missing, so the store ends after it has opened its files."""
    def modes(pattern):
        return {path.stat().st_mode & 0o777 for path in rig.dir.glob(pattern)}

    secured = ("--set", "security.enclave=absent")
    rig.start("store", "--db", "store.db", umask=0o022).says("serving").kill()
    shutil.copy(rig.dir / "store.db", rig.dir / "open.db")
    on_file(rig, "--backup", "copy.db", *secured)
    equal((modes("store.db*"), modes("copy.db*")), ({0o644}, {0o600}))
    on_file(rig, "--restore", "copy.db", name="open.db")
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db")) as db:
        db.execute("SELECT * FROM file").fetchall()  # keeps the log in place
        on_file(rig, *secured, code=3)
        equal((len(list(rig.dir.glob("store.db*"))), modes("store.db*"), modes("open.db")), (3, {0o600}, {0o600}))


def test_a_restore_keeps_the_previous_file(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    on_file(rig, "--backup", "copy.db")
    stream(rig, 4, 1).wait()
    assert "another store" in on_file(rig, "--restore", "copy.db", code=3).err
    store.kill()
    (rig.dir / "bad.db").write_bytes((rig.dir / "copy.db").read_bytes().replace(b"RED", b"ROD"))
    (rig.dir / "empty.db").touch()
    for name in ("bad.db", "empty.db", "absent.db"):
        on_file(rig, "--restore", name, code=3)
    on_file(rig, "--restore", "copy.db")
    equal((printed(rig), printed(rig, name="store.db.old-1")), ([1, 2, 3], [1, 2, 3, 4]))
    assert ask(rig, "SELECT id FROM file") != ask(rig, "SELECT id FROM file", "copy.db")
    on_file(rig, "--restore", shutil.copy(HERE / "data" / "log-2.db", rig.dir))
    start_store(rig).says("with 10 samples")


def test_another_program_cannot_apply_the_previous_log_to_a_new_file(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    on_file(rig, "--backup", "copy.db")
    stream(rig, 4, 3).wait()
    store.kill()
    path, hung = rig.dir / "store.db", rig.dir / "hung"
    hung.symlink_to("store.db.old-1")  # The disk hangs once the previous file has been set aside.
    previous = path.stat().st_ino
    restore = rig.start("store", "--db", "store.db", "--restore", "copy.db", env=with_hung_disk(rig))
    wait_for(lambda: path.stat().st_ino != previous, "new file")
    with contextlib.closing(sqlite3.connect(path, timeout=0)) as db, contextlib.suppress(sqlite3.OperationalError):
        db.execute("SELECT count(*) FROM blocks")
    hung.unlink()
    restore.wait()
    equal(printed(rig), [1, 2, 3])


def test_the_log_of_a_deleted_file_is_not_read_into_a_backup(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    on_file(rig, "--backup", "copy.db")
    stream(rig, 4, 3).wait()
    store.kill()
    (rig.dir / "store.db").unlink()
    shutil.copy(rig.dir / "copy.db", rig.dir / "store.db")
    on_file(rig, "--backup", "next.db")
    equal((printed(rig), printed(rig, name="next.db")), ([1, 2, 3], [1, 2, 3]))


def test_another_program_cannot_apply_the_log_of_a_deleted_file_to_a_restored_one(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    on_file(rig, "--backup", "copy.db")
    stream(rig, 4, 3).wait()
    store.kill()
    (rig.dir / "store.db").unlink()
    rig.run("store", "--db", "store.db", "--restore", "copy.db").says("store.db-wal.orphan")
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db")) as db:
        db.execute("SELECT count(*) FROM blocks")
    equal(printed(rig), [1, 2, 3])


def test_reading_needs_no_write_permission_and_leaves_no_log(rig):
    store = start_store(rig)
    stream(rig, 1, 3).wait()
    store.stop()
    (rig.dir / "disk").mkdir()
    path = (rig.dir / "store.db").rename(rig.dir / "disk" / "store.db")
    plain = ("setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override") if os.geteuid() == 0 else ()
    for n, protected in enumerate((path, path.parent)):
        protected.chmod(0o555)
        rig.run("store", "--db", path, "--backup", f"{n}.db", prefix=plain)
        protected.chmod(0o755)
        equal((printed(rig, name=f"{n}.db"), list(path.parent.iterdir())), ([1, 2, 3], [path]))
    with path.open() as reader:
        fcntl.flock(reader, fcntl.LOCK_SH)
        store = rig.start("store", "--db", path).says("finish reading")
    store.says("with 3 samples")


def test_a_failed_action_names_the_cause_and_leaves_no_file(rig):
    shutil.copy(HERE / "data" / "store-4.db", rig.dir / "store.db")
    os.mkfifo(rig.dir / "pipe")
    for name in (".", "pipe"):
        assert "not a regular file" in on_file(rig, "--restore", name, name="new.db", code=3).err
    assert "is empty" in on_file(rig, "--backup", "", code=2).err
    assert "choose another name" in on_file(rig, "--backup", "store.db-journal", code=3).err
    (rig.dir / "empty.db").touch()
    assert "is empty" in on_file(rig, "--accept-losses", name="empty.db", code=3).err
    full = rig.run("store", "--db", "store.db", "--repair", prefix=("prlimit", "--fsize=40000"), code=3)
    assert "needs free space" in full.err
    full = rig.run("store", "--db", "store.db", "--backup", "new.db", prefix=("prlimit", "--fsize=8000"), code=3)
    assert "raise ulimit -f" in full.err and "--max-size" not in full.err
    equal([*rig.dir.glob("new.db*"), *rig.dir.glob("*draft*")], [])


def test_an_older_file_is_printed_and_stays_as_it_is(rig):
    for name in ("store-1.db", "log-2.db", "store-3.db"):
        shutil.copy(HERE / "data" / name, rig.dir / name)
        before = on_file(rig, "--print", name=name).lines()
        assert "start a store" in on_file(rig, "--repair", name=name, code=3).err
        equal((rig.dir / name).read_bytes(), (HERE / "data" / name).read_bytes())
        start(rig, name).stop()
        after = on_file(rig, "--print", name=name).lines()
        # A start drops TRANSIENT samples and old disposes.
        assert after and all(line in before for line in after)


def test_an_open_query_is_named(rig):
    store = rig.start("store", "--db", "store.db", "--set", "shm=off", prefix=("prlimit", "--fsize=4000000"))
    store.says("serving")
    with contextlib.closing(sqlite3.connect(rig.dir / "store.db")) as db:
        db.execute("BEGIN").execute("SELECT * FROM file")
        stream(rig, 1, 10**6, "--rate", 100)
        store.says("grows until another program ends its query")


def test_a_full_disk_and_a_smaller_limit(rig):
    fill_and_recover(rig, "mount -t tmpfs -o size=3m none disk")


def test_a_full_disk_that_copies_on_write(rig):
    fill_and_recover(rig, "truncate -s 256M image; mkfs.btrfs -qf image; mount -o loop image disk; "
                     "fallocate -l $(($(df --output=avail -k disk | tail -n 1) - 5000))K disk/other")


def fill_and_recover(rig, mounting):
    (rig.dir / "disk").mkdir()
    mount = ("unshare", "-m", "sh", "-ec", mounting + "; echo mounted >&2; cat")
    if subprocess.run(mount, cwd=rig.dir, input=b"", capture_output=True).returncode:
        raise Skip("cannot mount a small disk")
    inside = ("nsenter", "-m", "-t", rig.spawn(*mount).says("mounted").child.pid)
    words = ("store", "--db", rig.dir / "disk" / "store.db", *BRIEF_LEASE)
    orders = ("pub", "Square", "--qos", LOG + ",max_samples=500,max_blocking=30s", "--wait-matched", 1,
              "--count", 25000, json.dumps(shape("R" * 120, 1)))
    store = rig.start(*words, prefix=inside).says("serving")
    writer = rig.start(*orders)
    assert "smaller --max-size" in store.wait(3).err
    writer.child.kill()
    rig.spawn(*inside, "dd", "if=/dev/zero", f"of={rig.dir}/disk/rest").wait(1)
    store = rig.start(*words, "--max-size", "1M", prefix=inside).says("serving")
    rig.run(*orders)
    store.stop()
    rig.run(*words, "--check", prefix=inside)


def test_an_upgrade_without_space_leaves_the_old_file(rig):
    for name in ("store-1.db", "log-2.db", "store-3.db"):
        shutil.copy(HERE / "data" / name, rig.dir / name)
        assert "keeps schema version" in rig.run("store", "--db", name, prefix=("prlimit", "--fsize=60000"), code=3).err
        equal((rig.dir / name).read_bytes(), (HERE / "data" / name).read_bytes())
        start(rig, name).stop()
        on_file(rig, "--check", name=name)


def test_a_file_of_schema_4_is_listed_and_printed(rig):
    """The file has three samples of a plain writer, and then the stream's numbers 4 to 6 and 1 to 3."""
    shutil.copy(HERE / "data" / "store-4.db", rig.dir / "store.db")
    on_file(rig, "--check")
    equal(printed(rig, "Sq*"), [0, 1, 2, *range(1, 7)])
    equal(printed(rig, "--stream", "day", "--from", 3, "--to", 5), [3, 4, 5])
    plain, day = on_file(rig, "--list", "--json", "Square").lines()
    equal((day["stream"], day["held"], printed(rig, "--writer", plain["writer"])), (True, [[1, 6]], [0, 1, 2]))
    equal(len(on_file(rig, "--print", "Quotes").lines()), 3)
    for words in (("--list", "--check"), ("--from", 1), ("--print", "--from", 2, "--to", 1), ("--print", "Absent")):
        on_file(rig, *words, code=2)
    for action in ("--check", "--list", "--repair"):
        on_file(rig, action, name="absent.db", code=3)
    assert not (rig.dir / "absent.db").exists()


def test_a_dispose_outlasts_its_row_across_histories(rig):
    """A KEEP_ALL writer disposes of a KEEP_LAST writer's instance, and the other way round."""
    for topic, first, second, limit in (("A", PERSISTENT, LOG, "--max-age"), ("B", LOG, PERSISTENT, "--keep-disposed")):
        store = start(rig, topic, limit, 0.01)
        rig.publish(topic, [shape("RED", 1), shape("BLUE", 2)], qos=first)
        rig.publish(topic, [], "--dispose", '{"color":"RED"}', qos=second)
        rig.publish("Later", [shape("RED", 1)], "--dispose", '{"color":"RED"}', qos=second)
        # The file keeps a KEEP_LAST writer's dispose while it has the log, for stores that copy it.
        wait_for(lambda: stored_count(rig, topic) == (3 if first == LOG else 1), "end of the disposes")
        store.kill()
        store = start(rig, topic)
        equal(alive(reach(listen(rig, LOG, topic), 2)), [shape("BLUE", 2)])
        store.stop()


if __name__ == "__main__":
    main(globals())
