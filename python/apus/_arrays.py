# SPDX-License-Identifier: Apache-2.0
"""Samples with their information, alone and as structured arrays."""
from __future__ import annotations

import enum
import importlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

import numpy as np
from numpy.typing import NDArray

from . import _arrow, _native, _times
from ._cast import cast_array, check_fields
from ._model import Form, Kind, Type
from ._pickling import Portable
from ._values import Row, text_of, whole_value

T = TypeVar("T")
INFO = np.dtype([("source_time", "i8"), ("reception_time", "i8"), ("seq", "i8"), ("writer", "V16")])
BATCH_BYTES_MAX = 64 << 20


class State(enum.IntEnum):
    """The state of a sample's instance at the time of the take."""

    ALIVE = 1
    DISPOSED = 2
    NO_WRITERS = 4


@dataclass(slots=True)
class Sample(Generic[T]):
    """A sample with its information. Times are nanoseconds since 1970."""

    data: T
    valid: bool
    """False if the sample only tells the end of an instance. Then only the keys of `data` are set."""
    state: State
    source_time: int
    reception_time: int
    seq: int
    writer: bytes


def samples_of(rows: list[Any]) -> list[Sample[Any]]:
    return [Sample(row[0], row[1], State(row[2]), *row[3:7]) for row in rows]


def _columns(values: NDArray[Any], name: str = "") -> Iterator[tuple[str, NDArray[Any]]]:
    if values.ndim > 1:
        yield name, np.fromiter(values, object, len(values))
    elif values.dtype.names is not None:
        for field in values.dtype.names:
            yield from _columns(values[field], f"{name}.{field}" if name else field)
    elif values.dtype.kind == "S":
        yield name, np.array([text_of(text, values.itemsize == 1) for text in values.tolist()], object)
    else:
        yield name, values


@dataclass
class Batch(Generic[T]):
    """Samples as a structured array, which owns its memory."""

    data: NDArray[Any]
    info: NDArray[Any]
    """For each row: source_time, reception_time, seq and writer, as in Sample."""
    ended: list[Sample[T]]
    """The disposes and unregisters, which have no row."""
    _type = None  # a Portable, which gives object columns their Arrow types

    def __len__(self) -> int:
        return len(self.data)

    @property
    def source_time(self) -> NDArray[np.datetime64]:
        """The source time of each row, in UTC."""
        return self.info["source_time"].view("datetime64[ns]")

    def flat(self) -> NDArray[Any]:
        """The data with nested fields as columns such as "pose.x", and with strings and arrays as objects."""
        columns = dict(_columns(self.data))
        table = np.empty(len(self), [(name, values.dtype) for name, values in columns.items()])
        for name, values in columns.items():
            table[name] = values
        return table

    def sort(self) -> None:
        """Puts `data` and `info` into the order of the source times. A take groups its rows by instance."""
        order = np.lexsort((self.info["seq"], self.info["source_time"]))
        if (order[1:] < order[:-1]).any():
            self.data, self.info = self.data[order], self.info[order]

    def _table(self, times: Iterable[str]) -> dict[str, NDArray[Any]]:
        self.sort()
        columns = dict(_columns(self.data))
        for name in [times] if isinstance(times, str) else times:
            if all(f"{name}.{part}" in columns for part in _times.ROS_FIELDS):
                seconds, rest = (columns.pop(f"{name}.{part}").astype(np.int64) for part in _times.ROS_FIELDS)
                columns[name] = seconds * 10**9 + rest
            if name not in columns:
                raise ValueError(f"times names {name!r}, but the columns are {', '.join(columns)}")
            columns[name] = cast_array(columns[name], np.dtype("M8[ns]"), name)
        return columns

    def to_pandas(self, *, times: Iterable[str] = ()) -> Any:
        """The columns of flat() as a DataFrame whose index is the source time.

        It calls sort(), so the rows of `data` and `info` match those of the frame. `times` names further fields that
        become datetime columns: integers of nanoseconds since 1970, or ROS stamps such as "header.stamp".
        """
        pandas, columns = importlib.import_module("pandas"), self._table(times)
        index = pandas.DatetimeIndex(self.source_time, name="source_time")
        try:
            return pandas.DataFrame(columns, index)
        except UnicodeEncodeError:  # The strings of pandas 3 cannot hold invalid UTF-8.
            return pandas.DataFrame({name: pandas.Series(values, index, values.dtype)
                                     for name, values in columns.items()})

    def to_arrow(self, *, times: Iterable[str] = ()) -> Any:
        """As to_pandas(), but a pyarrow.Table. Its last column is source_time, unless a field has that name."""
        columns = self._table(times)
        columns.setdefault("source_time", self.source_time)
        return _arrow.table_of(columns, self._type and self._type.model)


def batch_of(model: Type, data: NDArray[Any], info: NDArray[Any], ended: list[Any]) -> Batch[Any]:
    batch: Batch[Any] = Batch(data, info, samples_of(ended))
    vars(batch)["_type"] = Portable(model)
    return batch


def _fill(out: NDArray[Any], model: Type, values: list[Any]) -> None:
    """Stores one object in each row."""
    if out.dtype == object:
        out[:] = np.fromiter(values, object, len(values))
    elif model.kind == Kind.STRUCT:
        for m in model.members:
            _fill(out[m.attribute], m.type, [getattr(value, m.attribute) for value in values])
    elif model.kind == Kind.ARRAY and model.form == Form.LIST:
        for _ in model.dims:
            values = [element for value in values for element in value]
        elements = np.zeros(len(values), model.element.dtype)
        _fill(elements, model.element, values)
        out[:] = elements.reshape(out.shape)
    elif out.dtype.kind == "S":
        out[:] = [text.encode("latin-1" if model.kind == Kind.CHAR else "utf-8", "surrogateescape") for text in values]
    elif model.is_wchar:
        out[:] = list(map(ord, values))
    elif model.form == Form.TIME:
        out.view(np.int64)[:] = list(map(_times.number_of, values))
    elif values:
        out[:] = np.frombuffer(b"".join(values), out.dtype).reshape(out.shape) if type(values[0]) is bytes else values


def batch_of_rows(model: Type, taken: list[Any]) -> Batch[Any]:
    rows = [row for row in taken if row[1]]
    data = np.zeros(len(rows), model.dtype)
    _fill(data, model, [row[0] for row in rows])
    return batch_of(model, data, np.array([row[3:7] for row in rows], INFO), [row for row in taken if not row[1]])


def take_batch(handle: _native.Handle, model: Type, limit: int) -> Batch[Any]:
    limit = min(limit, BATCH_BYTES_MAX // (model.size + INFO.itemsize) + 1)
    if not model.is_flat:
        return batch_of_rows(model, _native.take(handle, limit, True))
    # Arrays of bytes spare NumPy from describing all fields for the buffer protocol.
    data, info = np.empty(limit * model.size, np.uint8), np.empty(limit * INFO.itemsize, np.uint8)
    ended: list[Any] = []
    count = _native.take_rows(handle, data, info, ended)
    data, info = data[:count * model.size], info[:count * INFO.itemsize]
    if count < limit // 2:
        data, info = data.copy(), info.copy()
    return batch_of(model, np.frombuffer(data, model.dtype), np.frombuffer(info, INFO), ended)


def objects_of(values: NDArray[Any], model: Type, path: str) -> list[Any]:
    """One object for each row, for a type whose rows are not native samples."""
    if values.dtype.kind in "OMm" and values.ndim == 1:
        return list(values)
    if model.kind == Kind.STRUCT and values.ndim == 1:
        check_fields(values, model.dtype, path)
        columns = {m.attribute: objects_of(values[m.attribute], m.type, f"{path}.{m.attribute}") for m in model.members}
        return [Row(**{name: column[i] for name, column in columns.items()}) for i in range(len(values))]
    if values.dtype.kind == "S" and values.ndim == 1 and not model.inner:
        return [text_of(text, model.kind == Kind.CHAR) for text in values.tolist()]
    if values.dtype.kind == "f" and model.dtype.kind in "iu":
        return [whole_value(value, model) for value in values]
    return list(values)
