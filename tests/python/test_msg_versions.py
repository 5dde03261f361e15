# SPDX-License-Identifier: Apache-2.0
"""Goal: neither a store nor a replay gives a reader the samples of another version of its .msg file."""
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from common import ALL, PATIENCE, ROOT, take, until

import apus

LOG = {"durability": "persistent", **ALL}
LATEST = {"durability": "persistent", "reliable": True}


@pytest.fixture
def versions(in_scratch_folder):
    def drive(folder, text):
        Path(folder, "demo/msg").mkdir(parents=True)
        Path(folder, "demo/msg/Drive.msg").write_text(text)
        return apus.load_msg(f"{folder}/demo/msg/Drive.msg")

    return drive("old", "float64 speed\nfloat64 steering"), drive("new", "float64 steering\nfloat64 speed")


def write_stored(desk, *samples):
    for sample in samples:
        with desk.writer("Drive", type(sample), **LOG) as writer:
            writer.write(sample)
            writer.wait_stored(PATIENCE)


def drives(old, new):
    return [cls(speed=n, steering=30) for n, cls in enumerate((old, new, old, new))]


def check_history(desk, samples):
    """Each kind of reader gets the samples of its own version, and no more. The last value has one version only."""
    readers = [(cls, samples[-1:] if qos is LATEST else samples, desk.reader("Drive", cls, **qos))
               for cls in {type(sample) for sample in samples} for qos in (LOG, LATEST, {"resume": ""})]
    for cls, stored, reader in readers:
        wanted = [sample for sample in stored if type(sample) is cls]
        reader.wait_for_historical_data(PATIENCE)
        assert take(reader, len(wanted)) == wanted
        assert reader.take() == []
        reader.close()


def count_rows(path):
    with closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        return database.execute("SELECT total(count) FROM blocks").fetchone()[0]


def test_a_store_refuses_a_reader_of_another_version(desk, start, versions):
    old, new = versions
    start("apus", "store", "--db", "store.db")
    write_stored(desk, new(speed=1, steering=30))
    for reader in [desk.reader("Drive", old, **qos) for qos in (LOG, LATEST)]:
        reader.wait_for_historical_data(PATIENCE)
        assert reader.take() == []


def test_stores_keep_the_versions_apart(desk, start, versions):
    samples = drives(*versions)
    first = start("apus", "store", "--db", "first.db")
    write_stored(desk, *samples)
    check_history(desk, samples)
    second = start("apus", "store", "--db", "second.db")
    assert len(take(desk.reader("Drive", versions[0], confirmed=2), 2)) == 2
    until(lambda: count_rows("second.db") == len(samples))
    for store in (first, second):
        store.terminate()
        assert store.wait(PATIENCE) == 0
    start("apus", "store", "--db", "second.db")
    write_stored(desk, later := versions[1](speed=9, steering=30))
    check_history(desk, [*samples, later])


def test_the_sample_file_with_two_versions(desk, start, versions):
    """The file has the samples of drives()."""
    shutil.copy(ROOT / "tests/store/data/msg-4.db", "store.db")
    start("apus", "store", "--db", "store.db")
    later = versions[0](speed=9, steering=30)
    write_stored(desk, later)
    check_history(desk, [*drives(*versions), later])


@pytest.mark.parametrize("user_data", [b"", b"site=a", b"\0\xff;"])
def test_a_replay_keeps_the_version_of_a_msg_file(desk, start, versions, user_data):
    old, new = versions
    recorder = start("apus", "record", "Drive", "-o", "a.mcap", "--count", "1")
    with desk.writer("Drive", new, durability="transient_local", user_data=user_data) as writer:
        writer.write(new(speed=1, steering=30))
        assert recorder.wait(PATIENCE) == 0
    refused, same = (desk.reader("Drive", cls, reliable=True) for cls in (old, new))
    start("apus", "replay", "a.mcap", "--loop")
    assert take(same, 1) == [new(speed=1, steering=30)]
    until(lambda: refused.status.inconsistent_type or refused.status.matched)
    assert refused.take() == [] and refused.status.inconsistent_type
    assert any(e.user_data.startswith(user_data) and b"typehash=" in e.user_data for e in desk.endpoints())
