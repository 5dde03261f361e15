# SPDX-License-Identifier: Apache-2.0
"""Goal: no use of the package crashes or hangs the interpreter."""
import asyncio
import concurrent.futures
import contextlib
import gc
import os
import signal
import subprocess
import sys
import time

import numpy as np
import pytest
from common import ALL, PATIENCE, ROOT, Point, Quote, Scan, connect, take, until

import apus


def when_stuck(desk, call):
    with apus.Participant(shm="off") as other, other.reader("Full", Point, max_samples=1, **ALL):
        writer = desk.writer("Full", Point, max_samples=1, max_blocking=float("inf"), **ALL)
        writer.wait_matched()
        writer.write_array(np.zeros(2, writer.dtype))
        call(writer)


def unanswered_call(desk):
    with desk.replier("S", Point, Point):
        desk.requester("S", Point, Point).call(Point(0, 0))


WAITS = {
    "iterate": lambda desk: list(desk.reader("T", Point)),
    "array": lambda desk: desk.reader("T", Point).take_array(timeout=None),
    "async": lambda desk: asyncio.run(desk.reader("T", Point).take_async()),
    "match": lambda desk: desk.writer("T", Point).wait_matched(),
    "write": lambda desk: when_stuck(desk, lambda writer: writer.write(Point(0, 0))),
    "acks": lambda desk: when_stuck(desk, apus.Writer.wait_acked),
    "async acks": lambda desk: when_stuck(desk, lambda writer: asyncio.run(writer.wait_acked_async())),
    "instance": lambda desk: desk.reader("T", Quote).take(timeout=None, instance="A"),
    "call": unanswered_call,
    "type": lambda desk: desk.find_type("T", None),
}


@pytest.mark.parametrize("wait", WAITS)
@pytest.mark.parametrize("pause", [0, 0.1])
def test_close_from_another_thread_ends_a_wait(desk, wait, pause):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(WAITS[wait], desk)
        time.sleep(pause)
        with contextlib.suppress(apus.LostError):  # Some waits are for samples that a full reader lacks.
            desk.close()
        assert isinstance(waiting.exception(PATIENCE), apus.ClosedError)


@pytest.mark.parametrize("wait", [*WAITS, "spin"])
def test_ctrl_c_ends_a_wait(desk, wait):
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        WAITS.get(wait, apus.Participant.spin)(desk)


@pytest.mark.parametrize("lend", ["all", "off"])
def test_a_view_outlives_everything_and_blocks_no_writer(desk, lend):
    with apus.Participant(shm_lend=lend) as other:
        writer, reader = connect((desk, other), Scan, max_samples=4)
        writer.write(Scan(pixels=np.full(100000, 7, np.uint8)))
        with reader.loan(PATIENCE) as scan:
            view, guid = scan.pixels[10:], other.guid
    del scan, reader, other
    for _ in range(20000):
        writer.write(Scan())
    writer.close()
    gc.collect()
    assert (view == 7).all()
    del view
    until(lambda: guid not in [each.guid for each in desk.participants()])


def test_a_callback_may_raise_or_close(desk):
    writer, reader = connect((desk, desk), Point)
    got = []
    reader.on_data(lambda point: desk.close() if point.x == 4 else got.append(1 / point.x))
    for x in (1, 0, 2, 4, 8):
        writer.write(Point(x, 0))
    with pytest.raises(ZeroDivisionError):
        desk.spin(PATIENCE)
    desk.spin()
    assert got == [1, 0.5]


def test_a_value_may_close_its_writer_and_empty_its_list(desk):
    class Hostile:
        def __index__(self):
            values.clear()
            desk.close()
            return 1

    values = [Hostile(), 2, 3]
    with pytest.raises(IndexError):
        desk.writer("T", Scan).write(Scan(pixels=values))


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
def test_a_child_needs_its_own_participant(desk):
    writer, reader = connect((desk, desk), Quote)
    if (child := os.fork()) == 0:
        try:
            with pytest.raises(apus.ClosedError, match="after fork"):
                writer.write(Quote("OLD"))
            desk.close()
            with apus.Participant() as own:
                writer = own.writer("T", Quote)
                writer.wait_matched(1, PATIENCE)
                writer.write(Quote("NEW"))
            os._exit(0)
        finally:
            os._exit(1)
    assert take(reader, 1) == [Quote("NEW")] and os.waitpid(child, 0)[1] == 0


def test_the_interpreter_exits_with_open_entities_and_busy_threads(desk):
    reader = desk.reader("Last", Quote, **ALL)
    done = subprocess.run([sys.executable, "-c", """if True:
        import threading
        from common import *
        desk = apus.Participant()
        writer, reader = connect((desk, desk), Scan)
        writer.write(Scan(pixels=b"abc"))
        view = reader.loan().__enter__().pixels
        for job in (desk.spin, lambda: list(reader), lambda: [writer.write(Scan()) for _ in range(10**9)]):
            threading.Thread(target=job, daemon=True).start()
        last = desk.writer("Last", Quote)
        last.wait_matched()
        last.write(Quote("BYE"))"""], cwd=ROOT / "tests/python", capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 0 and "Traceback" not in done.stderr, done.stderr
    assert take(reader, 1) == [Quote("BYE")]


def test_conversions_leak_no_objects(desk):
    writer, reader = connect((desk, desk), Scan)
    counts = []
    for _ in range(2):
        for call in [reader.take, reader.take_samples, reader.take_array, lambda: reader.loan().__enter__()] * 200:
            writer.write(Scan("a", pixels=bytes(5000), points=[Point(1, 2)], note="b"))
            assert call()
            with pytest.raises(ValueError):
                writer.write(Scan(pixels=[256]))
        gc.collect()
        sys._clear_type_cache()  # how many names it keeps depends on their addresses
        counts.append(sys.getallocatedblocks())
    assert counts[1] - counts[0] < 100
