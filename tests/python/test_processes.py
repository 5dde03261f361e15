# SPDX-License-Identifier: Apache-2.0
"""Goal: notebooks and worker pools work: dropped readers end, workers deliver, and views and pickles keep values."""
import copy
import enum
import gc
import multiprocessing
import pickle
import signal
import subprocess
import sys
import threading
import time
from dataclasses import make_dataclass
from pathlib import Path

import numpy as np
import pytest
from common import ALL, PATIENCE, Point, Scan, connect, take, until

import apus

FORK = multiprocessing.get_context("fork")
pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning")


def readers(desk):
    return sum(each.is_local and not each.is_writer for each in desk.endpoints())


@pytest.mark.parametrize("hold", [lambda reader: reader, iter, aiter, lambda reader: reader.loan().__enter__().pixels])
def test_a_reader_ends_with_its_last_reference(desk, hold):
    writer, reader = connect((desk, desk), Scan)
    writer.write(Scan(pixels=b"abc"))
    holder = [hold(reader)]
    del reader, writer
    assert readers(desk) == 1
    with pytest.warns(ResourceWarning, match="Reader 'T'"):
        holder.clear()
    assert [each.is_writer for each in desk.endpoints() if each.is_local] == [True]


def test_a_replaced_reader_ends_inside_a_cycle(desk, monkeypatch):
    monkeypatch.setattr(apus._cycles, "_allowed_at", 0)
    with pytest.warns(ResourceWarning, match="Reader 'T'"):
        for _ in range(2):
            gc.collect()  # Python rarely looks at the survivors again.
            node = [desk.reader("T", Point, **ALL)]
            node.append(node)
        node[0].take()
    assert readers(desk) == 1


def test_a_callback_or_the_participant_keeps_a_reader(desk):
    got = []
    desk.reader("T", Point).on_data(got.append)
    desk.writer("T", Point).write(Point(1, 2))
    assert until(lambda: desk.spin(0) or got) == [Point(1, 2)]
    with apus.Participant(keep_readers=True) as other:
        assert other.reader("T", Point) and readers(other) == 1


def work(is_late=False):
    def write():
        time.sleep(0.2 * is_late)
        writer.write_array(np.zeros(1000, writer.dtype))

    writer = apus.Participant(shm="off", writer_linger=PATIENCE).writer("T", Point, max_blocking=PATIENCE, **ALL)
    writer.wait_matched(1, PATIENCE)
    writer.set_rate_limit(1000000)
    threading.Thread(target=write).start() if is_late else write()


@pytest.mark.parametrize("way", ["process", "thread", "pool"])
def test_a_worker_delivers_its_last_samples(desk, way):
    reader = desk.reader("T", Point, **ALL)
    if way == "pool":
        with FORK.Pool(1) as pool:
            pool.apply(work)
    else:
        child = FORK.Process(target=work, args=[way == "thread"])
        child.start()
        child.join()
    assert len(take(reader, 1000)) == 1000


def test_ctrl_c_ends_a_close_that_waits_for_a_slow_reader(desk, caplog):
    def take_slowly():
        for count in range(1000):
            if is_closed.wait(0.02):
                return
            reader.take(1)
            if count == 2:
                signal.raise_signal(signal.SIGINT)

    is_closed = threading.Event()
    with pytest.raises(apus.LostError), apus.Participant() as job:
        reader, writer = desk.reader("T", Point, max_samples=4, **ALL), job.writer("T", Point, **ALL)
        writer.wait_matched(1, PATIENCE)
        writer.write_array(np.zeros(1000, writer.dtype))
        thread = threading.Thread(target=take_slowly)
        with pytest.raises(KeyboardInterrupt):
            thread.start()
            writer.close()
            thread.join()
        is_closed.set()
        writer.close()
        thread.join()
    assert until(lambda: "unacknowledged samples" in caplog.text)


def overfill(desk, job, **qos):
    reader, writer = desk.reader("T", Point, max_samples=4, **ALL), job.writer("T", Point, **qos)
    writer.wait_matched(1, PATIENCE)
    writer.write_array(np.zeros(100, writer.dtype))
    return reader


def test_a_close_raises_if_samples_were_given_up(desk):
    with pytest.raises(apus.LostError, match='"T" has given up'), apus.Participant(writer_linger=0) as job:
        reader = overfill(desk, job, **ALL)
    job.close()
    reader.close()
    with pytest.raises(KeyError), apus.Participant(writer_linger=0) as job:
        reader = overfill(desk, job, **ALL)
        raise KeyError
    reader.close()
    with apus.Participant(writer_linger=0) as job:
        reader = overfill(desk, job, history=100)


def test_a_close_raises_if_samples_reached_no_store():
    job = apus.Participant()
    job.writer("T", Point, durability="persistent").write(Point(1, 2))
    with pytest.raises(apus.LostError, match="no store has"):
        job.close()


def test_a_view_keeps_its_values_in_a_child(desk):
    with apus.Participant(shm_lend="all") as other:
        writer, reader = connect((desk, other), Scan)
        go = FORK.Event()
        for number in range(100):
            writer.write(Scan(pixels=np.full(300000, number, np.uint8)))
            with reader.loan(PATIENCE) as scan:
                if number == 5:
                    child = FORK.Process(target=lambda: go.wait(PATIENCE) and sys.exit(int(scan.pixels.mean())))
                    child.start()
        go.set()
        child.join()
    assert child.exitcode == 5


def test_samples_unpickle_where_their_class_is_unknown():
    Path("t.idl").write_text("enum E { A, B }; union U switch (E) { case B: long n; }; struct T { U u; E e; };")
    module, mood = apus.load_idl("t.idl"), enum.IntEnum("Mood", "GOOD BAD")
    samples = [module.T(module.U(module.E.B, 3))]
    for options in ({}, {"slots": True}, {"slots": True, "frozen": True}):
        cls = make_dataclass("Local", [("mood", mood), ("points", list[Point])], **options)
        samples.append(cls(mood.BAD, [Point(1, 2)]))
    payloads = list(map(apus.serialize, samples))
    echo = """if True:
        import apus, pickle, sys
        samples = pickle.load(sys.stdin.buffer)
        pickle.dump((samples, list(map(apus.serialize, samples))), sys.stdout.buffer)"""
    answer = subprocess.check_output([sys.executable, "-c", echo], input=pickle.dumps(samples),
                                     cwd=Path(__file__).parent)
    assert pickle.loads(answer) == (copy.deepcopy(samples), payloads)
    assert list(map(type, pickle.loads(answer)[0])) == list(map(type, samples))
