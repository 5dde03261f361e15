# SPDX-License-Identifier: Apache-2.0
"""Goal: arrays, tables and other objects that hold a field's values arrive unchanged. A warning is allowed."""
import array
import enum
import itertools
from dataclasses import make_dataclass
from typing import Annotated

import numpy as np
import pandas
import pytest
from numpy.typing import NDArray

import apus

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")
PATIENCE = 60
NUMBERS = "int8 uint8 int16 uint16 int32 uint32 int64 uint64 float32 float64".split()
Side = enum.IntEnum("Side", "BUY SELL", start=0)


def struct(name="T", /, **fields):
    return make_dataclass(name, fields.items())


Point = struct("Point", x=apus.float32, y=apus.float32)
Quote = struct("Quote", name=Annotated[str, apus.Key], bid=float)


def arrived(hint, value):
    cls = struct(x=hint)
    return apus.deserialize(cls, apus.serialize(cls(value))).x


@pytest.fixture
def desk():
    with apus.Participant(interfaces="lo", writer_linger=0) as participant:
        yield participant


@pytest.mark.parametrize("wanted", NUMBERS)
def test_an_array_fills_a_field_that_holds_its_values(wanted):
    element = getattr(np, wanted)
    hints = [list[getattr(apus, wanted)], NDArray[element], Annotated[NDArray[element], apus.Shape(3)]]
    for hint, given in itertools.product(hints, NUMBERS):
        values = np.array([0, 1, 100], given)
        is_raw_data = hint == NDArray[np.uint8] and values.itemsize == 2
        forms = [values, values.data] * (not is_raw_data)
        if "int" in given or "float" in wanted:
            forms += [pandas.Series(values), pandas.array(values)]
        for form in forms:
            assert list(arrived(hint, form)) == [0, 1, 100]


@pytest.mark.parametrize("hint, value, expected", [
    (bytes, np.arange(3), [0, 1, 2]),
    (bytes, np.where(np.eye(2), 255, 0), [255, 0, 0, 255]),
    (list[bool], np.array([0, 1]), [False, True]),
    (list[Side], np.array([1, 0]), [Side.SELL, Side.BUY]),
    (list[apus.int16], array.array("i", [4, 5]), [4, 5]),
    (list[Annotated[str, apus.Bound(3)]], np.array([b"ab", "c"], object), ["ab", "c"]),
    (list[list[apus.int32]], np.arange(4).reshape(2, 2), [[0, 1], [2, 3]]),
    (Annotated[list[list[apus.int8]], apus.Shape(2, 2)], list(np.eye(2, dtype=int)), [[1, 0], [0, 1]]),
    (list[float], np.arange(6.0).reshape(2, 3), range(6)),
    (list[float], np.arange(4.0).reshape(2, 2).T, [0, 2, 1, 3]),
    (list[float], pandas.DataFrame({"only": [1.0, 2.0]}), [1, 2]),
    (Annotated[NDArray[np.float64], apus.Shape(9)], np.eye(3), [1, 0, 0, 0, 1, 0, 0, 0, 1]),
    (Annotated[NDArray[np.float32], apus.Shape(3)], np.ones((3, 1)), [1, 1, 1]),
    (list[Point], np.ones((2, 1), [("x", "i8"), ("y", "f8")]), [Point(1, 1)] * 2),
])
def test_a_collection_arrives(hint, value, expected):
    assert [each.tolist() if isinstance(each, np.ndarray) else each for each in arrived(hint, value)] == list(expected)


@pytest.mark.parametrize("hint, value, expected", [
    (Side, enum.IntEnum("Direction", "Buy Sell", start=0).Sell, Side.SELL),
    (enum.IntFlag("Flags", "LOUD LATE"), enum.IntFlag("Bits", "Loud Late")(3), 3),
    (apus.float32, 2**24 + 2, 2**24 + 2),
    (float, np.complex128(2), 2),
    (float, np.timedelta64(1500, "ns"), 1500),
])
def test_a_single_value_arrives(hint, value, expected):
    assert arrived(hint, value) == expected


@pytest.mark.parametrize("fields, value, expected", [
    ({"name": str, "bid": float}, pandas.DataFrame({"bid": [1.5]}, ["ACME"]).iloc[0], ["ACME", 1.5]),
    ({"name": str, "values": list[float]}, pandas.Series([1.0, 2.0], name="load"), ["load", [1, 2]]),
    ({"index": list[int], "x": list[float]}, pandas.DataFrame({"x": [1.5]}, [7]), [[7], [1.5]]),
    ({"real": float, "imag": float}, np.complex128(1 + 2j), [1, 2]),
    ({"year": int, "month": int}, pandas.Period("2026-03"), [2026, 3]),
])
def test_an_object_gives_its_attributes_to_a_struct(fields, value, expected):
    assert [np.asarray(each).tolist() for each in vars(arrived(struct(**fields), value)).values()] == expected


def test_rows_with_arrays_of_the_default_dtypes_arrive(desk):
    cls = struct(sizes=Annotated[NDArray[np.int32], apus.Shape(2)])
    reader = desk.reader("T", cls)
    desk.writer("T", cls).write_array(np.array([([4, 5],)], [("sizes", int, 2)]))
    assert reader.take(timeout=PATIENCE)[0].sizes.tolist() == [4, 5]


@pytest.mark.parametrize("options", [lambda prices: {"watch": prices},
                                     lambda prices: {"filter": "name = %0", "parameters": prices}])
def test_a_table_of_prices_names_keys(desk, options):
    reader = desk.reader("T", Quote, history="all", **options(pandas.DataFrame({"ACME": [1.5, 2.5]})))
    desk.writer("T", Quote).write_array([Quote("INIT", 1), Quote("ACME", 2)])
    assert reader.take(timeout=PATIENCE) == [Quote("ACME", 2)]


def test_a_reader_or_replier_without_a_variable_stays_matched(desk):
    options = {"reliable": True}
    desk.reader("T", Point)
    desk.reader("T", Point, **options)
    desk.replier("S", Point, Point)
    desk.writer("T", Point).wait_matched(2, PATIENCE)
    assert sum(not each.is_writer for each in desk.endpoints()) == 3
