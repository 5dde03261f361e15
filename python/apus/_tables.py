# SPDX-License-Identifier: Apache-2.0
"""Turns the tables that a writer accepts into structured arrays. This undoes Batch.flat() and Batch.to_pandas()."""
from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._cast import plain_array
from ._model import Kind, Type


def _optional(column: Any, model: Type) -> NDArray[Any]:
    """pandas marks a missing value with NA or NaN, and turns the integers beside a NaN into floats."""
    def restore(value: Any, is_missing: bool) -> Any:
        if isinstance(value, float) and model.dtype.kind == "f":
            return value
        if is_missing:
            return None
        return int(value) if isinstance(value, float) and value.is_integer() else value

    return np.fromiter(map(restore, column.tolist(), column.isna()), object, len(column))


def _nested(columns: dict[str, Any], model: Type, count: int) -> NDArray[Any]:
    """Gathers columns such as "pose.x" into the field "pose"."""
    for member in model.members:
        name, prefix = member.attribute, member.attribute + "."
        if member.optional and hasattr(columns.get(name), "isna"):
            columns[name] = _optional(columns[name], member.type)
        elif name not in columns and member.type.kind == Kind.STRUCT:
            inner = {key.removeprefix(prefix): columns.pop(key) for key in list(columns) if key.startswith(prefix)}
            columns[name] = _nested(inner, member.type, count)
    arrays = {name: np.asarray(column) for name, column in columns.items()}
    rows = np.empty(count, [(name, values.dtype, values.shape[1:]) for name, values in arrays.items()])
    for name, values in arrays.items():
        rows[name] = values
    return rows


def rows_of(table: Any, model: Type) -> NDArray[Any]:
    if hasattr(table, "to_records"):
        return _nested({str(name): table[name] for name in table.columns}, model, len(table))
    rows = plain_array(table).reshape(-1)
    if rows.dtype.names is None and np.ndim(table) != 1:
        raise TypeError(f"expected a structured array, a DataFrame or a list of samples, got {type(table).__name__}")
    if rows.dtype.names is None:
        return rows.astype(object)
    if rows.dtype.names == model.dtype.names:
        return rows
    return _nested({name: rows[name] for name in rows.dtype.names}, model, len(rows))


def has_objects(given: np.dtype[Any], wanted: np.dtype[Any]) -> bool:
    """Whether rows hold objects other than strings, so that each must be converted by itself."""
    if given.hasobject and given.names and wanted.names:
        return any(has_objects(given[name], wanted[name]) for name in given.names if name in wanted.names)
    return given == object and wanted.kind != "S"
