# SPDX-License-Identifier: Apache-2.0
"""Samples with their information, alone and as structured arrays."""
from __future__ import annotations

import enum
import importlib
import types
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

import numpy as np
from numpy.typing import NDArray

from . import _native
from ._cast import check_fields, refuse
from ._model import Kind, Type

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
        yield name, np.array([text.decode(errors="replace") for text in values.tolist()], object)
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

    def __len__(self) -> int:
        return len(self.data)

    @property
    def source_time(self) -> NDArray[np.datetime64]:
        return self.info["source_time"].view("datetime64[ns]")

    def flat(self) -> NDArray[Any]:
        """The data with nested fields as columns such as "pose.x", and with strings and arrays as objects."""
        columns = dict(_columns(self.data))
        table = np.empty(len(self), [(name, values.dtype) for name, values in columns.items()])
        for name, values in columns.items():
            table[name] = values
        return table

    def to_pandas(self) -> Any:
        """The columns of flat() as a DataFrame whose index is the source time."""
        pandas = importlib.import_module("pandas")
        return pandas.DataFrame(dict(_columns(self.data)), pandas.DatetimeIndex(self.source_time, name="source_time"))


def _fill(out: NDArray[Any], model: Type, values: list[Any]) -> None:
    """Stores one object in each row."""
    if out.dtype == object:
        out[:] = np.fromiter(values, object, len(values))
    elif model.kind == Kind.STRUCT:
        for m in model.members:
            _fill(out[m.attribute], m.type, [getattr(value, m.attribute) for value in values])
    elif model.kind == Kind.ARRAY and out.dtype.kind in "SV":
        for _ in model.dims:
            values = [element for value in values for element in value]
        elements = np.zeros(len(values), model.element.dtype)
        _fill(elements, model.element, values)
        out[:] = elements.reshape(out.shape)
    elif out.dtype.kind == "S":
        out[:] = [text.encode("latin-1" if model.kind == Kind.CHAR else "utf-8", "surrogateescape") for text in values]
    elif values:
        out[:] = np.frombuffer(b"".join(values), out.dtype).reshape(out.shape) if type(values[0]) is bytes else values


def take_batch(handle: _native.Handle, model: Type, limit: int) -> Batch[Any]:
    limit = min(limit, BATCH_BYTES_MAX // (model.size + INFO.itemsize) + 1)
    if not model.is_flat:
        taken = _native.take(handle, limit, True)
        rows = [row for row in taken if row[1]]
        data = np.zeros(len(rows), model.dtype)
        _fill(data, model, [row[0] for row in rows])
        return Batch(data, np.array([row[3:7] for row in rows], INFO), samples_of([r for r in taken if not r[1]]))
    # Arrays of bytes spare NumPy from describing all fields for the buffer protocol.
    data, info = np.empty(limit * model.size, np.uint8), np.empty(limit * INFO.itemsize, np.uint8)
    ended: list[Any] = []
    count = _native.take_rows(handle, data, info, ended)
    data, info = data[:count * model.size], info[:count * INFO.itemsize]
    if count < limit // 2:
        data, info = data.copy(), info.copy()
    return Batch(np.frombuffer(data, model.dtype), np.frombuffer(info, INFO), samples_of(ended))


def objects_of(values: NDArray[Any], model: Type, path: str) -> list[Any]:
    """One object for each row, for a type whose rows are not native samples."""
    if values.dtype == object and values.ndim == 1:
        return list(values)
    if model.kind == Kind.STRUCT and values.ndim == 1:
        check_fields(values, model.dtype, path)
        columns = {m.attribute: objects_of(values[m.attribute], m.type, f"{path}.{m.attribute}") for m in model.members}
        return [types.SimpleNamespace(**{name: column[i] for name, column in columns.items()})
                for i in range(len(values))]
    if values.dtype.kind == "S" and values.ndim == 1 and not model.inner:
        return [text.decode("latin-1") or "\0" if model.kind == Kind.CHAR else text.decode(errors="surrogateescape")
                for text in values.tolist()]
    return list(values)


def check_rows(values: NDArray[Any], model: Type, path: str) -> None:
    """Refuses the values that fit their dtype, but not their type."""
    if model.kind == Kind.STRING:
        if (index := _native.find_unpadded(values.reshape(-1))) >= 0:
            refuse(np.arange(values.size).reshape(values.shape) == index, values, path,
                   "is not a string without NUL" if 0 in values.item(index) else f"has more than {model.bound} bytes")
    elif model.kind == Kind.ENUM:
        refuse(~np.isin(values, [value for _, value in model.labels]), values, path, f"is no value of {model.name}")
    elif model.kind == Kind.BITMASK:
        refuse(values > (1 << model.bit_bound) - 1, values, path, f"has more than {model.bit_bound} bits")
    elif model.kind == Kind.ARRAY:
        check_rows(values, model.element, path)
    for m in model.members:
        if m.type.kind >= Kind.ENUM:
            check_rows(values[m.attribute], m.type, f"{path}.{m.attribute}")
