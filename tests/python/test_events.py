# SPDX-License-Identifier: Apache-2.0
"""Goal: an event queue gives Python the events of all its readers, by each way to wait."""
import asyncio
import concurrent.futures
import itertools
import time

import numpy as np
import pytest
from common import PATIENCE, Point, Quote, Scan, connect

import apus
from apus import EventKind


def first(queue, count):
    events = list(itertools.islice(queue.events(PATIENCE), count))
    assert len(events) == count
    return events


def test_a_queue_tells_the_story_of_several_readers(desk):
    quoter, quotes = connect((desk, desk), Quote, "Quotes")
    scanner, scans = connect((desk, desk), Scan, "Scans")
    queue = desk.event_queue(quotes, scans)
    assert [(each.kind, each.writer) for each in first(queue, 2)] == [
        (EventKind.WRITER_MATCHED, quoter.guid), (EventKind.WRITER_MATCHED, scanner.guid)]
    quoter.write(Quote("A", 1.5))
    scanner.write(Scan("big", pixels=np.arange(100_000, dtype=np.uint32).astype(np.uint8)))
    quoter.dispose(Quote("A"))
    quote, scan, end = first(queue, 3)
    assert (quote.kind, quote.source, quote.data, quote.seq) == (EventKind.SAMPLE, quotes, Quote("A", 1.5), 1)
    assert abs(quote.reception_time - time.time_ns()) < 10 * PATIENCE * 1e9
    assert scan.source is scans and scan.data.pixels[99_999] == 99_999 % 256
    assert (end.kind, end.data.symbol) == (EventKind.DISPOSED, "A")
    scanner.close()
    assert first(queue, 1)[0].kind == EventKind.WRITER_GONE
    assert queue.take() == []
    with pytest.raises(apus.Error, match="event queue"):
        quotes.take()


def test_a_loop_that_ends_early_loses_nothing(desk):
    writer, reader = connect((desk, desk), Point)
    queue = desk.event_queue(reader)
    for x in range(5):
        writer.write(Point(x, 0))
    assert [each.data for each in first(queue, 3)] == [None, Point(0, 0), Point(1, 0)]
    assert [each.data.x for each in queue.take()] == [2, 3, 4]


def test_asyncio_awaits_events(desk):
    writer, reader = connect((desk, desk), Point)
    queue = desk.event_queue(reader)

    async def receive():
        asyncio.get_running_loop().call_later(0.05, writer.write, Point(1, 2))
        async for event in queue.events_async(PATIENCE):
            if event.data:
                return event.data
        return None

    assert asyncio.run(receive()) == Point(1, 2)


def test_a_closed_reader_leaves_the_queue(desk):
    (early, gone), (late, kept) = (connect((desk, desk), Point, topic) for topic in "AB")
    queue = desk.event_queue(gone, kept)
    early.write(Point(1, 1))
    late.write(Point(2, 2))
    gone.close()
    assert [each.data for each in queue.take()] == [None, Point(2, 2)]


def test_close_ends_a_wait(desk):
    queue = desk.event_queue()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(queue.take, None)
        time.sleep(0.05)
        queue.close()
        with pytest.raises(apus.ClosedError):
            waiting.result(PATIENCE)
