# SPDX-License-Identifier: Apache-2.0
"""Goal: everyday classes, tables, times and loans keep their values. All annotations here are postponed."""
from __future__ import annotations

import collections
import datetime
import enum
import inspect
import io
import pickle
import threading
from dataclasses import dataclass, make_dataclass
from pathlib import Path
from typing import Annotated

import numpy as np
import pandas
import pytest
from common import ALL, PATIENCE, Point, Quote, Scan, Side, connect, take
from numpy.typing import NDArray

import apus

NOON = datetime.datetime(2026, 1, 1, 12, tzinfo=datetime.timezone.utc)


def echo(sample):
    return apus.deserialize(type(sample), apus.serialize(sample))


def test_a_row_gives_its_items_and_not_its_attributes(desk):
    writer, reader = connect((desk, desk), Quote)
    table = pandas.DataFrame({"symbol": "A", "bid": 1.5, "size": [300, 500], "side": 1})
    for _, row in table.iterrows():
        writer.write(row)
    assert [quote.size for quote in reader.take()] == [300, 500]
    with pytest.raises(TypeError, match="Quote.size"):
        writer.write(row.drop("size"))


@pytest.mark.parametrize("value", [2**53 + 1, np.complex64(1j), np.ma.masked, np.datetime64(1, "ns"), np.str_("1")])
def test_a_float_field_refuses_what_it_would_change(value):
    with pytest.raises((TypeError, ValueError), match="Quote.bid"):
        apus.serialize(Quote("A", value))


@pytest.mark.parametrize("hint, value", [(int, np.ma.array(3, mask=True)), (np.timedelta64, np.timedelta64(1, "M")),
                                         (NDArray[np.float64], pandas.array([2**53 + 1, None]))])
def test_what_numpy_would_change_is_refused(hint, value):
    with pytest.raises(ValueError, match="One.x"):
        apus.serialize(make_dataclass("One", [("x", hint)])(value))


@pytest.mark.parametrize("base", [dict, list, set, int, str, bytes, tuple, float, Exception, OSError, io.BytesIO,
                                  collections.deque, collections.OrderedDict, threading.local, np.ndarray, type,
                                  datetime.date])
def test_a_class_may_derive_from_anything(base):
    cls = make_dataclass("Odd", [("x", apus.float32, 0), ("y", apus.float32, 0)], bases=(base,))
    if base in (np.ndarray, type, datetime.date):
        with pytest.raises(TypeError, match="derives from"):
            apus.deserialize(cls, apus.serialize(Point(1, 2)))
    else:
        got = apus.deserialize(cls, apus.serialize(Point(1, 2)))
        assert base.__repr__(got) and (got.x, echo(got).y) == (1, 2)


@apus.struct
class Order:
    class Side(enum.IntEnum):
        SHORT = 5

    @apus.struct
    class Leg:
        side: Order.Side

    side: Side
    legs: list[Leg]
    stamp: Stamp = apus.default()


@dataclass
class Stamp:
    sec: apus.int32
    nanosec: apus.uint32


def test_annotations_see_inner_local_and_later_classes():
    def factory():
        @dataclass(slots=True)
        class Point:
            z: int

        @dataclass
        class Line:
            end: Point
        return Line(Point(1))

    length = 3

    @dataclass
    class Local:
        text: Annotated[str, apus.Bound(length)]

    for sample in (Order(Order.Side.SHORT, [Order.Leg(5)]), factory(), Local("abc")):
        assert echo(sample) == sample
    with pytest.raises(TypeError, match="Lost.x: name 'Nowhere'"):
        apus.dtype(make_dataclass("Lost", [("x", "Nowhere")]))


def test_an_int8_stays_a_number(pair):
    Path("t.idl").write_text("typedef int8 S; struct T { @key S side; sequence<int8> more; char mark; };")
    declared = make_dataclass("T", [("side", Annotated[apus.int8, apus.Key]), ("more", list[apus.int8]),
                                    ("mark", apus.char)])
    for topic, cls in {"A": declared, "B": apus.load_idl("t.idl").T}.items():
        pair[0].writer(topic, cls, durability="transient_local").write(cls(-2, [-1], "x"))
        got, = take(pair[1].reader(topic, pair[1].find_type(topic, PATIENCE), durability="transient_local", **ALL), 1)
        assert (got.side, got.more.tolist(), got.mark) == (-2, [-1], "x")


@pytest.mark.parametrize("expression, parameters", [("side = %0", [1]), ("low < side", [])])
def test_a_writer_with_char_serves_the_filter_of_an_int8(pair, expression, parameters):
    """A store, or the replay of an older recording, has a char where its readers have an int8."""
    text, number = (make_dataclass("T", [("side", kind), ("low", kind)]) for kind in (apus.char, apus.int8))
    reader = pair[1].reader("T", number, filter=expression, parameters=parameters, **ALL)
    writer = pair[0].writer("T", text, **ALL)
    writer.wait_matched(1, PATIENCE)
    writer.write(text("\0", "\0"))
    writer.write(text("\1", "\xfe"))
    assert take(reader, 1) == [number(1, -2)]


def test_apus_sub_prefers_a_writers_type_to_the_built_in_one_of_its_name(desk, start):
    blob = make_dataclass("Blob", [("price", float)])
    desk.writer("B", blob, durability="transient_local").write(blob(1.5))
    sub = start("apus", "sub", "B", "--count", "1", "--qos", "reliability=reliable,durability=transient_local")
    assert '{"price":1.5}' in sub.communicate(timeout=PATIENCE)[0]


def test_a_recording_refuses_a_type_that_would_misread_it(desk, start):
    def kind(**fields):
        return make_dataclass("Q", fields.items())

    recorder = start("apus", "record", "T", "-o", "run.mcap", "--count", "1")
    writer = desk.writer("T", kind(bid=float, side=Side, at=Point))
    writer.wait_matched(1, PATIENCE)
    writer.write({"bid": 1, "side": 1, "at": Point(2, 3)})
    assert recorder.wait(PATIENCE) == 0
    recording = apus.read_recording("run.mcap")
    assert recording.to_array("T", kind(bid=float, side=apus.int32, at=Point)).tolist() == [(1, 1, 2, 3)]
    for cls in (kind(ask=float, side=Side, at=Point), kind(bid=int, side=Side, at=Point),
                kind(bid=float | None, side=Side, at=Point), kind(bid=float, at=Point),
                kind(bid=float, side=enum.IntEnum("Side", "SELL BUY", start=0), at=Point),
                kind(bid=float, side=Side, at=kind(y=apus.float32, x=apus.float32))):
        with pytest.raises(apus.InvalidError, match="another type: Q"):
            recording.load("T", cls)


def test_a_recording_in_the_layout_of_fast_dds_refuses_a_type_that_differs_there(desk, start):
    sparse = make_dataclass("Q", [("bid", float | None), ("ask", float)])
    recorder = start("apus", "record", "T", "-o", "run.mcap", "--count", "1")
    writer = desk.writer("T", sparse, user_data=b"apus.layout=fast_dds;")
    writer.wait_matched(1, PATIENCE)
    writer.write(sparse(1, 2))
    assert recorder.wait(PATIENCE) == 0
    with pytest.raises(apus.InvalidError, match="layout of Fast DDS"):
        apus.read_recording("run.mcap").load("T", sparse)


def test_a_frame_is_in_the_order_of_its_times(desk):
    writer, reader = connect((desk, desk), Quote)
    table = pandas.DataFrame({"symbol": list("ABAB"), "bid": 0, "size": range(4), "side": 0})
    for times, order in ((None, [0, 1, 2, 3]), (pandas.to_datetime([4, 1, 3, 2], unit="s", utc=True), [1, 3, 2, 0])):
        writer.write_array(table, times)
        batch = reader.take_array()
        assert batch.to_pandas()["size"].tolist() == batch.data["size"].tolist() == order
    writer.write(Quote("\udcff"), NOON)
    assert reader.take_array().to_pandas().symbol.to_dict() == {pandas.Timestamp("2026-01-01 12:00"): "\udcff"}


@dataclass
class Timed:
    at: datetime.datetime
    took: np.timedelta64
    plain: int
    stamp: Stamp


def test_times_travel_in_both_directions(desk):
    writer, reader = connect((desk, desk), Timed)
    times = pandas.Series([NOON]).dt.tz_convert("Asia/Tokyo")
    table = pandas.DataFrame({"at": times, "took": pandas.to_timedelta([2], "s"), "plain": times, "stamp": times})
    seconds = int(NOON.timestamp())
    wanted = Timed(NOON, np.timedelta64(2, "s"), seconds * 10**9, Stamp(seconds, 0))
    writer.write_array(table.set_index("at"))
    writer.write_array(reader.take_array().to_pandas(times=["plain"]))
    frame = reader.take_array().to_pandas(times=["plain", "stamp"])
    assert [dtype.kind for dtype in frame.dtypes] == list("MmMM")
    writer.write(frame.iloc[0])
    assert reader.take() == [wanted]
    for wrong in (NOON.replace(tzinfo=None), NOON.replace(year=3000), np.datetime64("3000"), np.timedelta64(1, "s")):
        with pytest.raises((TypeError, ValueError), match="Timed.at"):
            writer.write(vars(wanted) | {"at": wrong})


def test_a_struct_without_members_travels_in_arrays(desk):
    writer, reader = connect((desk, desk), make_dataclass("Nothing", []))
    writer.write_array(np.zeros(3, writer.dtype))
    taken = reader.take_array().data
    assert len(taken) == 3
    writer.write_array(taken[::2])
    assert len(reader.take()) == 2


def test_arrow_tables_travel_in_both_directions(desk):
    arrow = pytest.importorskip("pyarrow")
    writer, reader = connect((desk, desk), Scan)
    empty = reader.take_array().to_arrow()
    row = {"name": "a", "origin": {"x": 1, "y": 2}, "pixels": np.ones(1, "u1"), "points": [],
           "matrix": [[1.0, 2.0]] * 2, "note": None}
    with pytest.raises(ValueError, match="pixels: .* no array of uint16"):
        writer.write_array(arrow.Table.from_pylist([row | {"pixels": np.ones(1, "u2")}]))
    writer.write_array(arrow.RecordBatch.from_pylist([row]))
    table = reader.take_array().to_arrow()
    assert table.schema == empty.schema and table["origin.y"].to_pylist() == [2] and table["note"].null_count == 1
    times = np.array([1500], "M8[us]")
    assert echo(make_dataclass("Times", [("x", list[np.datetime64])])(arrow.scalar(times))).x == list(times)
    with pytest.raises(TypeError, match="row 1: Point.x"):
        desk.writer("P", Point).write_array(arrow.table({"x": [1.0, None], "y": [1, 2]}))


@dataclass
class Frame:
    number: apus.int32
    pixels: Annotated[NDArray[np.uint8], apus.Shape(48, 64)]


@pytest.mark.parametrize("cls", [Frame, Scan])
def test_a_loaned_array_is_written_in_place(pair, cls, monkeypatch):
    writer, reader = connect(pair, cls)
    with monkeypatch.context() as patch:
        patch.delattr(apus._native, "write")
        for value in range(5):
            with pytest.raises(KeyError), writer.loan(pixels=(48, 64)):
                raise KeyError
            with writer.loan(pixels=(48, 64)) as sample:
                sample.pixels[:] = value
                setattr(sample, *(("number", value) if cls is Frame else ("name", "x" * 5 * value)))
            got, = take(reader, 1)
            assert got.pixels.sum() == value * 48 * 64 and (got.number if cls is Frame else len(got.name) / 5) == value
    kept = []
    for value in range(5):
        with writer.loan(pixels=(48, 64)) as sample:
            sample.pixels[:] = value
            kept.append(sample.pixels[3])
        kept[-1][:] = 99
    assert [got.pixels.max() for got in take(reader, 5)] == list(range(5))
    pair[0].close()
    assert (np.array(kept) == 99).all()


def test_every_public_member_has_a_docstring():
    members = {name: getattr(apus, name) for name in apus.__all__}
    for cls in list(filter(inspect.isclass, members.values())):
        members |= {f"{cls.__name__}.{name}": member for base in cls.__mro__ if base.__module__.startswith("apus")
                    for name, member in vars(base).items() if name[0] != "_"}
    assert [name for name, member in members.items() if (inspect.isfunction(member) or isinstance(
        member, (type, property))) and (not member.__doc__ or member.__doc__.startswith(name + "("))] == []


def test_integers_that_pandas_has_made_floats_arrive(desk):
    cls = make_dataclass("Fill", [("price", float), ("size", int), ("at", Stamp), ("fee", float | None)])
    writer, reader = connect((desk, desk), cls)
    table = pandas.DataFrame({"price": 1.5, "size": [300, 2**53 + 1, 0.5], "at.sec": 1, "at.nanosec": 2, "fee": 0.5})
    writer.write(table.iloc[0])
    writer.write_array(table[:1])
    for row in (1, 2):
        with pytest.raises(TypeError, match="Fill.size"):
            writer.write(table.iloc[row])
        with pytest.raises(TypeError, match="Fill.size"):
            writer.write_array(table.iloc[[0, row]])
    assert reader.take() == [cls(1.5, 300, Stamp(1, 2), 0.5)] * 2


@pytest.mark.parametrize("time", [pandas.NaT, pandas.Timestamp("1969-12-31"), pandas.Timestamp("2110-01-01")])
def test_a_source_time_that_the_network_would_drop_is_refused(desk, time):
    writer, reader = connect((desk, desk), Point)
    with pytest.raises(ValueError, match="source_time"):
        writer.write(Point(1, 2), time)
    with pytest.raises(ValueError, match="source_time"):
        writer.write_array([Point(1, 2)] * 2, pandas.DatetimeIndex(["2026-01-01", time]))
    assert not reader.take()


def test_a_sample_that_is_an_exception_can_be_pickled():
    cls = make_dataclass("Rejected", [("code", int)], bases=(Exception,))
    assert pickle.loads(pickle.dumps([echo(cls(7)), cls(8)])) == [cls(7), cls(8)]


def endpoints(desk, topic="T", **fields):
    return connect((desk, desk), make_dataclass(topic, fields.items()), topic)


def taken(reader):
    return [sample.x for sample in reader.take()]


def test_series_are_not_paired_against_their_labels(desk):
    writer, reader = connect((desk, desk), Point)
    x = pandas.Series({"A": 1, "B": 2})
    for rows, times in (({"x": x, "y": x[::-1]}, None), ({"x": x, "y": x.set_axis(["B", "C"])}, None),
                        ({"x": [1, 2], "y": x}, x[::-1]), (pandas.DataFrame({"x": x, "y": x}), x[::-1])):
        with pytest.raises(ValueError, match="indexes of .* differ"):
            writer.write_array(rows, times)
    writer.write_array({"x": x, "y": x[::-1].reindex(x.index)}, pandas.Series([5, 6]))
    assert reader.take() == [Point(1, 1), Point(2, 2)]


@pytest.mark.parametrize("hint, value, other", [
    (apus.float32, np.float32(1.1), 1), (float, np.array(1.1, "f4"), 1.1), (datetime.datetime, NOON, 0),
    (np.datetime64, pandas.Timestamp(1001), 1000), (np.timedelta64, np.timedelta64(2, "s"), 2)])
def test_a_filter_parameter_equals_the_written_value(desk, hint, value, other):
    writer, reader = endpoints(desk, x=int, v=hint)
    reader.set_filter("v = %0", [value])
    writer.write_array({"x": [1, 2], "v": [value, other]})
    assert taken(reader) == [1]
    with pytest.raises(ValueError, match="NaT"):
        reader.set_filter("v > %0", [pandas.NaT])


def test_a_watch_list_takes_a_column_and_no_rows(desk):
    table = pandas.DataFrame({"symbol": ["A"]})
    for wrong in (table, table.assign(bid=1), pandas.DataFrame(["A"]), pandas.DataFrame({"ticker": ["A"]}),
                  table.values, table.to_records(), [("A",)]):
        with pytest.raises(TypeError, match="single values"):
            desk.reader("T", Quote, watch=wrong)
    for right in (table.symbol, pandas.DataFrame(columns=["A", "C"])):
        writer, reader = connect((desk, desk), Quote, watch=right)
        with writer, reader:
            writer.write_array([Quote("A"), Quote("B")])
            assert reader.take() == [Quote("A")]


@pytest.mark.parametrize("hint", [str, np.datetime64])
def test_a_watch_list_takes_times(desk, hint):
    days = np.arange(3).astype("M8[D]")
    writer, reader = connect((desk, desk), make_dataclass("Day", [("x", Annotated[hint, apus.Key])]), watch=days[:1])
    reader.watch(days[1:2])
    writer.write_array({"x": list(map(hint, days))})
    assert taken(reader) == list(map(hint, days[:2]))


def test_an_arrow_column_keeps_its_nulls(desk):
    arrow = pytest.importorskip("pyarrow")
    for hint, value in ((int, 2**53 + 1), (bool, True), (datetime.datetime, NOON), (float, 1.5)):
        writer, reader = endpoints(desk, hint.__name__, x=hint | None)
        for column in (arrow.array([value, None]), arrow.chunked_array([[value], [None]], arrow.scalar(value).type),
                       arrow.array([value])):
            writer.write_array({"x": column})
            assert taken(reader) == column.to_pylist()
    with pytest.raises(ValueError, match="exactly"):
        writer.write_array({"x": arrow.array([2**53 + 1, None])})
    with pytest.raises(TypeError, match="row 1: Point.x"):
        desk.writer("P", Point).write_array({"x": arrow.array([1.0, None]), "y": [1, 2]})


@pytest.mark.parametrize("hint", [np.datetime64, np.timedelta64])
def test_nat_returns_from_arrow(desk, hint):
    pytest.importorskip("pyarrow")
    writer, reader = endpoints(desk, x=hint, maybe=hint | None, many=list[hint])
    nat, one = hint("NaT", "ns"), hint(1, "ns")
    writer.write_array({"x": [nat, one], "maybe": [None, nat], "many": [[nat], [one]]})
    wanted = [apus.serialize(sample.data) for sample in reader.read()]
    writer.write_array(reader.take_array().to_arrow())
    assert list(map(apus.serialize, reader.take())) == wanted and len(wanted) == 2


def test_nat_fits_only_a_time_field(desk):
    times = pandas.to_datetime(["2020", None])
    for hint in (int, make_dataclass("Wide", [("sec", int), ("nanosec", int)])):
        writer, reader = endpoints(desk, hint.__name__, x=hint)
        for column in (times, times - times, list(times), list(times.values)):
            with pytest.raises(ValueError, match=r"\.x.*NaT"):
                writer.write_array({"x": column})
        assert not reader.take()
    cls = make_dataclass("One", [("x", datetime.datetime)])
    assert np.isnat(echo(cls(pandas.NaT)).x) and type(echo(cls(pandas.Timestamp(1001))).x) is np.datetime64


@pytest.mark.parametrize("base", [enum.IntEnum, enum.IntFlag])
def test_a_member_of_another_enum_must_not_contradict_the_field(desk, base):
    own = base("Side", "BUY SELL")
    writer, reader = endpoints(desk, x=own)
    for wrong in (base("Side", "SELL BUY").SELL, base("Side", "NONE BUY").NONE, base("Half", "SELL").SELL,
                  base("Direction", "LONG SHORT").LONG, base("Wider", "BUY SELL HOLD").HOLD):
        with pytest.raises(TypeError, match="T.x: .* another enum"):
            writer.write({"x": wrong})
        with pytest.raises(TypeError, match="another enum"):
            writer.write_array({"x": [wrong]})
        with pytest.raises(TypeError, match="another enum"):
            desk.reader("Watched", make_dataclass("Watched", [("x", own)]), watch=[wrong], watch_field="x")
    writer.write_array({"x": [1, own.BUY, base("Mine", "Buy").Buy, base("Side", "SIDE_BUY").SIDE_BUY]})
    assert taken(reader) == [own.BUY] * 4


def test_itertuples_keeps_gaps(desk):
    writer, reader = endpoints(desk, x=int | None)
    for dtype in ("float64", "Int64"):
        for row in pandas.DataFrame({"x": [1, None]}, dtype=dtype).itertuples():
            writer.write(row)
        assert taken(reader) == [1, None]
    with pytest.raises(TypeError, match="T.x"):
        writer.write(next(pandas.DataFrame({"x": [2**53 + 1, None]}).itertuples()))
