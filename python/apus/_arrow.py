# SPDX-License-Identifier: Apache-2.0
"""Columns of Apache Arrow, in both directions. pyarrow is imported at its first use."""
from __future__ import annotations

import importlib
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._model import Form, Kind, Type
from ._times import number_of


def pyarrow() -> Any:
    return importlib.import_module("pyarrow")


def _fields(model: Type) -> dict[str, Type]:
    return ({"discriminator": model.inner} if model.inner else {}) | {m.attribute: m.type for m in model.members}


def _scalar_type(dtype: np.dtype[Any]) -> Any:
    return pyarrow().timestamp("ns", "UTC") if dtype.kind == "M" else pyarrow().from_numpy_dtype(dtype)


def _type_of(model: Type) -> Any:
    arrow = pyarrow()
    if model.kind >= Kind.STRUCT:
        return arrow.struct({name: _type_of(inner) for name, inner in _fields(model).items()})
    if model.kind in (Kind.CHAR, Kind.STRING) or model.form == Form.TEXT:
        return arrow.string()
    if not model.inner:
        return _scalar_type(model.dtype)
    if model.form == Form.BYTES:
        return arrow.binary()
    result = _type_of(model.inner)
    for size in reversed(model.dims or (-1,)):
        result = arrow.list_(result, size)
    return result


def _plain(value: Any, model: Type, level: int = 1) -> Any:
    """A value as the lists and dicts that pyarrow reads."""
    if model.is_wchar and isinstance(value, str):
        return ord(value)
    if value is None or isinstance(value, str):
        return value
    if model.kind >= Kind.STRUCT:
        return {name: _plain(value[name] if isinstance(value, np.void) else getattr(value, name), inner)
                for name, inner in _fields(model).items()}
    if model.kind in (Kind.CHAR, Kind.STRING):
        return value.decode("latin-1") or "\0" if model.kind == Kind.CHAR else value.decode()
    if not model.inner:
        return number_of(value)
    if model.form == Form.BYTES:
        return bytes(value)
    if level < len(model.dims):
        return [_plain(row, model, level + 1) for row in value]
    is_numeric = isinstance(value, np.ndarray) and value.ndim == 1 and value.dtype.kind in "biuf"
    return value if is_numeric else [_plain(element, model.inner) for element in value]


def _model_at(model: Type | None, name: str) -> Type | None:
    for part in name.split("."):
        model = model and _fields(model).get(part)
    return model


def table_of(columns: dict[str, NDArray[Any]], model: Type | None) -> Any:
    def convert(values: NDArray[Any], inner: Type | None) -> Any:
        if values.dtype != object:
            return pyarrow().array(np.ascontiguousarray(values), _scalar_type(values.dtype))
        return pyarrow().array([_plain(value, inner) for value in values], _type_of(inner)) if inner else list(values)

    return pyarrow().table({name: convert(values, _model_at(model, name)) for name, values in columns.items()})


def cell_of(cell: Any) -> Any:
    """As as_py(), but a list of numbers stays an array, which fits a field by its dtype."""
    arrow = pyarrow()
    if cell.is_valid and isinstance(cell, arrow.StructScalar):
        return {name: cell_of(cell[name]) for name in cell}
    if cell.is_valid and isinstance(cell, arrow.TimestampScalar):
        return np.datetime64(cell.value, cell.type.unit)
    if cell.is_valid and isinstance(cell, arrow.DurationScalar):
        return np.timedelta64(cell.value, cell.type.unit)
    if not cell.is_valid or not isinstance(cell, arrow.ListScalar):
        return cell.as_py()
    values = cell.values
    is_numeric = arrow.types.is_integer(values.type) or arrow.types.is_floating(values.type)
    return values if is_numeric else list(map(cell_of, values))


def values_of(column: Any, has_nat: bool) -> Any:
    """A null becomes None, which only an optional field accepts. With `has_nat`, a null time becomes NaT."""
    kinds = pyarrow().types
    column = column if hasattr(column, "chunks") else pyarrow().chunked_array([column])
    if kinds.is_primitive(column.type) and not column.null_count:
        return column.to_numpy()
    if kinds.is_temporal(column.type) and not kinds.is_time(column.type):
        if has_nat:
            return column.to_numpy()
        values = [None if is_null else time for time, is_null in zip(column.to_numpy(), column.is_null().to_numpy())]
    elif kinds.is_nested(column.type):
        values = list(map(cell_of, column))
    else:
        values = column.to_pylist()
    return np.fromiter(values, object, len(values))


def columns_of(table: Any) -> dict[str, Any]:
    """The columns of a Table, a RecordBatch or anything with Arrow's stream interface."""
    table = pyarrow().table(table)
    if len(set(table.column_names)) < table.num_columns:
        raise TypeError(f"the table has two columns of one name: {table.column_names}")
    return {name: table[name] for name in table.column_names if not name.startswith("__index_level_")}
