# SPDX-License-Identifier: Apache-2.0
"""Goal: a value arrives unchanged or the call raises, for random types in every container. The seed is fixed."""
import collections
import dataclasses
import itertools
import os
import pickle
from typing import Annotated

import hypothesis
import numpy as np
import pandas
import pytest
from common import Side, connect
from hypothesis import strategies as st
from numpy.typing import NDArray

import apus

try:
    import pyarrow
except ImportError:
    pyarrow = None

INTEGERS = "int8 uint8 int16 uint16 int32 uint32 int64 uint64".split()
NUMBERS = [*INTEGERS, "float32", "float64"]
# Containers have attributes of these names.
NAMES = "size name shape values count index ndim real data items T bid".split()


def seeded(examples):
    settings = hypothesis.settings(max_examples=examples, deadline=None, database=None,
                                   suppress_health_check=list(hypothesis.HealthCheck))
    seed = hypothesis.seed(int(os.environ.get("APUS_TEST_SEED", 1)))
    return lambda test: seed(settings(hypothesis.given(data=st.data())(test)))


def numbers(name):
    if name not in INTEGERS:
        return st.floats(width=int(name[5:]), allow_nan=False)
    least, most = int(np.iinfo(name).min), int(np.iinfo(name).max)
    return st.integers(least, most) | st.sampled_from([least, most])


def array_field(name, shape):
    hint, count = NDArray[getattr(np, name)], int(np.prod(shape or 0))
    values = st.lists(numbers(name), min_size=count, max_size=count or 3)
    return (Annotated[hint, apus.Shape(*shape)] if shape else hint,
            values.map(lambda each: np.array(each, name).reshape(shape or -1)))


def struct_of(fields):
    cls = apus.struct(dataclasses.make_dataclass("Random", [(n, hint) for n, (hint, _) in fields.items()], eq=False))
    return cls, st.tuples(*(values for _, values in fields.values())).map(lambda values: cls(*values))


def structs(fields):
    optional = fields.map(lambda field: (field[0] | None, st.none() | field[1]))
    return st.dictionaries(st.sampled_from(NAMES), fields | optional, min_size=1, max_size=4).map(struct_of)


# A field is an annotation with a strategy for its values.
TEXT = st.text("aZ é😀", max_size=3)
SCALARS = st.sampled_from([
    *((getattr(apus, name), numbers(name)) for name in NUMBERS), (bool, st.booleans()), (Side, st.sampled_from(Side)),
    (str, TEXT), (Annotated[str, apus.Bound(12)], TEXT), (apus.char, st.sampled_from("a\0é")), (bytes, st.binary()),
    (np.datetime64, st.integers(-2**62, 2**62).map(lambda n: np.datetime64(n, "ns")))])
FIELDS = st.recursive(
    SCALARS | st.builds(array_field, st.sampled_from(NUMBERS), st.sampled_from([(), (3,), (2, 3)])),
    lambda inner: structs(inner) | inner.map(lambda f: (list[f[0]], st.lists(f[1], max_size=3)))
    | SCALARS.map(lambda f: (Annotated[list[f[0]], apus.Shape(2)], st.lists(f[1], min_size=2, max_size=2))),
    max_leaves=3)


@pytest.fixture(scope="module")
def one():
    with apus.Participant(writer_linger=0) as participant:
        yield participant, participant


@seeded(100)
def test_every_container_carries_every_type(one, data):
    cls, values = data.draw(structs(FIELDS))
    samples = data.draw(st.lists(values, min_size=1, max_size=3))
    writer, reader = connect(one, cls)
    with writer, reader:
        writer.write_array(samples, source_time=1)
        batch, dicts = pickle.loads(pickle.dumps(reader.take_array())), list(map(vars, samples))
        frame, record = batch.to_pandas(), collections.namedtuple("Record", dicts[0])
        tables = [batch.data, batch.flat(), frame, dicts, [record(**each) for each in dicts],
                  {name: [each[name] for each in dicts] for name in dicts[0]}]
        for table in tables + ([batch.to_arrow()] if pyarrow else []):
            writer.write_array(table)
            assert reader.take() == samples
        for rows in (batch.data, batch.data.view(np.recarray)):
            for row in rows:
                writer.write(row)
            assert reader.take() == samples
        # These may lose a column's dtype or name, and then they are refused.
        for rows in ([row for _, row in frame.iterrows()], frame.itertuples(index=False), frame.to_dict("records")):
            for row, sample in zip(rows, samples):
                try:
                    writer.write(row)
                except (TypeError, ValueError):
                    assert reader.take() == []
                else:
                    assert reader.take() == [sample]


HOLDERS = {name: dataclasses.make_dataclass("One", [("x", getattr(apus, name))]) for name in NUMBERS}


@seeded(300)
def test_a_number_arrives_exactly_or_raises(one, data):
    given, wanted = data.draw(st.tuples(*[st.sampled_from(NUMBERS)] * 2).filter(lambda p: p != ("float64", "float32")))
    value = data.draw(numbers(given))
    writer, reader = connect(one, HOLDERS[wanted])
    with writer, reader:
        for column in ([value], [np.dtype(given).type(value)], np.array([value], given)):
            try:
                writer.write_array({"x": column})
            except (TypeError, ValueError):
                assert given != wanted and reader.take() == []
            else:
                assert [each.x for each in reader.take()] == [value]


def holds(wanted, given):
    """Whether the extremes of one dtype, and so all its values, exist in another."""
    if given not in INTEGERS:
        return wanted in (given, "float64")
    extremes = [int(np.iinfo(given).min), int(np.iinfo(given).max)]
    return np.array(extremes, given).astype(wanted).tolist() == extremes


SEQUENCES = {name: [dataclasses.make_dataclass("Many", [("x", hint)])
                    for hint in (NDArray[getattr(np, name)], list[getattr(apus, name)])] for name in NUMBERS}


@pytest.mark.filterwarnings("error::apus.DtypeWarning")
@seeded(120)
def test_an_array_fits_without_a_warning_if_the_field_holds_its_whole_dtype(data):
    given, wanted = data.draw(st.tuples(*[st.sampled_from(NUMBERS)] * 2))
    cls = data.draw(st.sampled_from(SEQUENCES[wanted]))
    for values in (np.ones(2, given), np.array(data.draw(st.lists(numbers(given), min_size=1, max_size=3)), given)):
        arrays = [values, values.astype(values.dtype.newbyteorder()), values.data, np.ma.array(values),
                  pandas.Series(values), pandas.array(values), pandas.Series(pandas.array(values))]
        for array in arrays + ([pyarrow.array(values), pyarrow.scalar(values)] if pyarrow else []):
            if holds(wanted, given):
                got = apus.deserialize(cls, apus.serialize(cls(array))).x
                assert np.array(got, object).tolist() == values.tolist()
            else:
                with pytest.raises(ValueError, match="Many.x: .* whatever its values"):
                    apus.serialize(cls(array))


@pytest.mark.parametrize("wanted, make, beyond", [
    ("float32", np.array, 1e39), ("float64", np.array, 2**53 + 1), ("uint8", pandas.Series, 256),
    ("int32", np.array, 2**31), ("uint8", np.array, -1), ("int64", np.array, 0.5)])
def test_a_wider_dtype_always_warns_and_never_wraps(wanted, make, beyond):
    cls = SEQUENCES[wanted][0]
    with pytest.warns(apus.DtypeWarning) as caught:
        assert apus.deserialize(cls, apus.serialize(cls(make([type(beyond)(7)])))).x.tolist() == [7]
        with pytest.raises(ValueError, match="does not fit"):
            apus.serialize(cls(make([beyond])))
    assert [each.filename for each in caught] == [__file__] * 2


@pytest.mark.filterwarnings("error::apus.DtypeWarning")
def test_a_program_can_turn_the_warning_off():
    cls = SEQUENCES["float32"][0]
    apus.fit_arrays_by_value()
    try:
        for values in (np.arange(2), np.arange(2.0), pandas.Series([0, 1])):
            assert apus.deserialize(cls, apus.serialize(cls(values))).x.tolist() == [0, 1]
        with pytest.raises(ValueError, match="does not fit"):
            apus.serialize(cls(np.array([1e39])))
    finally:
        apus.fit_arrays_by_value(False)


@pytest.mark.parametrize("wanted", NUMBERS)
@pytest.mark.filterwarnings("error::apus.DtypeWarning")
def test_only_dtype_and_shape_decide_whether_a_strict_program_raises(wanted):
    hint = NDArray[getattr(np, wanted)]
    every = [(3,), (6,), (2, 3), (3, 3), (3, 1)]
    fields = {hint: every, Annotated[hint, apus.Shape(6)]: {(6,), (2, 3)}, Annotated[hint, apus.Shape(2, 3)]: {(2, 3)},
              list[Annotated[hint, apus.Shape(3)]]: {(2, 3), (3, 3)}}
    for field, shapes in fields.items():
        cls = dataclasses.make_dataclass("Holder", [("x", field)])
        for given, shape, scale in itertools.product(NUMBERS, every, [0, 1, -4099]):
            values = (np.arange(np.prod(shape)) * scale).astype(given).reshape(shape, order="F")
            if holds(wanted, given) and shape in shapes:
                got = apus.deserialize(cls, apus.serialize(cls(values))).x
                assert np.array_equal(got, values.ravel() if (6,) in shapes else values)
            else:
                with pytest.raises(ValueError, match="Holder.x"):
                    apus.serialize(cls(values))


@pytest.mark.parametrize("hint", [bytes, NDArray[np.uint8]])
@pytest.mark.parametrize("image", [np.zeros((2, 2), "u2"), np.zeros(4, "i2"), np.zeros((2, 2), "f4")])
def test_a_sequence_of_bytes_refuses_even_a_dark_wide_image(hint, image):
    with pytest.raises(ValueError, match=r"Image.data: .* view\(np.uint8\)"):
        apus.serialize(dataclasses.make_dataclass("Image", [("data", hint)])(image))
