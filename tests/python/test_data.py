# SPDX-License-Identifier: Apache-2.0
"""Goal: objects, arrays and views carry every sample once and in order, over shared memory and UDP."""
import asyncio
import pickle
import subprocess
import sys
import threading
from typing import Annotated, NewType

import numpy as np
import pandas
import pytest
from common import ALL, PATIENCE, ROOT, Point, Quote, Scan, connect, take, until

import apus

Price = NewType("Price", float)


def test_a_long_array_arrives_in_order(pair):
    writer, reader = connect(pair, Point)
    rows = np.zeros(50000, writer.dtype)
    rows["x"] = np.arange(len(rows))
    thread = threading.Thread(target=writer.write_array, args=[rows])
    thread.start()
    batches = []
    while sum(map(len, batches)) < len(rows):
        batches.append(reader.take_array(timeout=PATIENCE))
        assert batches[-1]
    thread.join()
    assert np.array_equal(np.concatenate([batch.data for batch in batches]), rows)
    assert batches[-1].info["seq"][-1] == len(rows) and bytes(batches[0].info["writer"][0]) == writer.guid


def test_all_takes_draw_from_one_stream(desk):
    writer, reader = connect((desk, desk), Quote)
    writer.write_array(pandas.DataFrame({"side": 1, "size": range(6), "bid": 2, "symbol": "AB"}))
    assert len(reader.read()) == 6
    writer.dispose(Quote("AB"))
    assert [quote.size for quote in take(reader, 2) + reader.take(1)] == [0, 1, 2]
    assert reader.take_samples(1)[0].seq == 4
    assert reader.take_array().to_pandas()[["symbol", "size"]].values.tolist() == [["AB", 4], ["AB", 5]]
    writer.write(Quote("LONGEST"))
    assert len(reader.take()) == 1
    writer.dispose(Quote("LONGEST"))
    ended, = reader.take_array().ended
    assert (ended.data.symbol, ended.valid, ended.state) == ("LONGEST", False, apus.State.DISPOSED)


@pytest.mark.parametrize("field, value", [("symbol", "much too long"), ("symbol", "A\0B"), ("size", 40000),
                                          ("size", 0.5), ("side", 7)])
def test_a_wrong_row_writes_nothing(desk, field, value):
    writer, reader = connect((desk, desk), Quote)
    good = {"symbol": "A", "bid": 1, "size": 1, "side": 0}
    tables = [pandas.DataFrame([good, {**good, field: value}])]
    if field != "size":
        tables.append(np.zeros(2, writer.dtype))
        tables[1][field][1] = value
    for table in tables:
        with pytest.raises(ValueError, match=rf"Quote.{field}\[1\]"):
            writer.write_array(table)
    assert reader.take() == []


def test_a_full_history_tells_how_many_rows_were_written(desk):
    writer = desk.writer("T", Point, max_samples=4, max_blocking=0.01, **ALL)
    reader = desk.reader("T", Point, max_samples=4, **ALL)
    with pytest.raises(TimeoutError, match="slow or has stopped") as caught:
        writer.write_array(np.zeros(20, writer.dtype))
    assert caught.value.written == len(list(reader.samples(0))) == 8


def test_a_loan_has_views_and_a_take_has_copies(pair):
    writer, reader = connect(pair, Scan)
    scan = Scan(pixels=np.arange(300000).astype(np.uint8), points=np.ones(1000, apus.dtype(Point)))
    writer.write(scan)
    writer.write(scan)
    with reader.loan(PATIENCE) as lent:
        assert np.array_equal(lent.pixels, scan.pixels) and lent.points.x.sum() == 1000
        assert not lent.pixels.flags.writeable and not lent.points.flags.writeable
    own, = take(reader, 1)
    assert own.pixels.flags.writeable and own.points[999] == Point(1, 1)


def test_a_damaged_sample_costs_no_other(desk):
    @apus.struct(name="Flag", identity=(None, None))
    class Sent:
        flag: apus.octet

    @apus.struct(identity=(None, None))
    class Flag:
        flag: bool

    writer, reader = desk.writer("T", Sent, **ALL), desk.reader("T", Flag, **ALL)
    for call in (reader.take, reader.take_array):
        for value in (1, 2, 0):
            writer.write(Sent(value))
        assert len(call()) == 1
        with pytest.raises(ValueError, match="no valid Flag"):
            call()
        assert len(call()) == 1


def test_one_event_loop_writes_and_reads(pair):
    """The histories fill, so a write that blocked the loop would time out."""
    writer = pair[0].writer("T", Point, max_samples=64, max_blocking=PATIENCE, **ALL)
    reader = pair[1].reader("T", Point, max_samples=64, **ALL)

    async def read():
        got = []
        async for point in reader:
            got.append(point.x)
            if len(got) == 12000:
                return got

    async def main():
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(reader.take_async(), 0.01)
        reading = asyncio.create_task(read())
        await writer.wait_matched_async(1, PATIENCE)
        for x in range(12000):
            await writer.write_async(Point(x, 0))
        await writer.wait_acked_async(PATIENCE)
        assert await asyncio.wait_for(reading, PATIENCE) == list(range(12000))
        assert threading.active_count() == 1

    asyncio.run(main())


def test_filters_and_watch_lists_change(pair):
    writer, reader = connect(pair, Quote, watch=["O'N", "B"], filter="size > %0 AND symbol <> %1", parameters=[1, "B"])
    quotes = [Quote(symbol, size=size) for symbol in ("B", "C", "O'N") for size in (1, 2)]
    for wanted in (quotes[5], quotes[2]):
        reader.wait_filter(PATIENCE)
        for quote in quotes:
            writer.write(quote)
        assert until(reader.take) == [wanted]
        reader.set_watch_list(["C"])
        reader.set_filter("size = 1 AND symbol <> %0", ["' OR '"])
    with pytest.raises(ValueError, match="no member 'sise'"):
        reader.set_filter("sise = 1")


@apus.struct
class Book:
    best: Quote
    levels: Annotated[list[Price], apus.Shape(2)]


@pytest.mark.parametrize("sample", [Book(Quote("é", 2), [3, 4]), Scan("a", Point(1, 2), points=[Point(3, 4)])])
def test_a_writer_accepts_what_a_reader_gives(desk, sample):
    writer, reader = connect((desk, desk), type(sample))
    writer.write_array([sample] * 2)
    batch = reader.take_array()
    for table in (batch.data, batch.flat(), batch.to_pandas(), batch.to_pandas().convert_dtypes(), [sample] * 2):
        writer.write_array(table[:0])
        writer.write_array(table)
        assert reader.take() == [sample] * 2
    with pytest.raises(TypeError, match="got Batch"):
        writer.write_array(batch)


def test_missing_values_of_pandas_are_absent_fields(desk):
    @apus.struct
    class Fill:
        id: int | None
        size: int | None
        note: str | None

    writer, reader = connect((desk, desk), Fill)
    ids = pandas.array([2**60 + 1, None], "Int64")
    writer.write_array(pandas.DataFrame({"id": ids, "size": [None, 5], "note": ["a", np.nan]}))
    assert reader.take() == [Fill(2**60 + 1, None, "a"), Fill(None, 5, None)]


def test_the_labels_of_pandas_do_not_reorder_a_field():
    sent = Scan(pixels=pandas.Series([3, 1, 2]).sort_values(), matrix=pandas.DataFrame([[1, 2], [3, 4]]))
    got = apus.deserialize(Scan, apus.serialize(sent))
    assert (got.pixels.tolist(), got.matrix.tolist()) == ([1, 2, 3], [[1, 2], [3, 4]])


def test_masked_values_are_refused(desk):
    with pytest.raises(ValueError, match="Scan.pixels: .* masked"):
        apus.serialize(Scan(pixels=np.ma.masked_equal([1, 2], 2)))
    with pytest.raises(ValueError, match="masked"):
        desk.writer("T", Point).write_array(np.ma.masked_all(1, apus.dtype(Point)))


def test_numbers_of_numpy_are_qos_values(desk):
    reader = desk.reader("T", Point, history=np.int64(2), lifespan=np.float32(PATIENCE))
    desk.writer("T", Point).write_array([Point(x, 0) for x in range(3)])
    assert [point.x for point in reader.take()] == [1, 2]


def test_samples_of_loaded_types_reach_another_process(pair):
    pair[0].writer("T", Book)
    samples = [pair[1].find_type("T", PATIENCE)(), apus.load_msg(ROOT / "tests/ros/share/demo/msg/Everything.msg")()]
    echo = "import pickle, sys; pickle.dump(pickle.load(sys.stdin.buffer), sys.stdout.buffer)"
    assert pickle.loads(subprocess.check_output([sys.executable, "-c", echo], input=pickle.dumps(samples))) == samples
