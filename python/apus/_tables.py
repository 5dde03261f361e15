# SPDX-License-Identifier: Apache-2.0
"""Turns the tables that a writer accepts into structured arrays. This undoes Batch.flat() and Batch.to_pandas()."""
from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from . import _arrow
from ._cast import plain_array
from ._model import Form, Kind, Type
from ._values import optional_value


def check_indexes(table: Any, source_time: Any) -> None:
    """Columns are paired by position, so the labels of pandas must not suggest other pairs."""
    columns = table.items() if isinstance(table, Mapping) else [("the table", table)]
    seen: dict[str, Any] = {}
    for name, column in (*columns, ("source_time", source_time)):
        if hasattr(column, "iloc") and not any(map(column.index.equals, seen.values())):
            for other, index in seen.items():
                if not set(index).isdisjoint(column.index):
                    raise ValueError(f"the indexes of {other} and {name} differ; pair the rows by label with "
                                     "reindex(), or by position with to_numpy()")
            seen[name] = column.index


def column_of(column: Any, has_nat: bool = False) -> NDArray[Any]:
    """A list keeps its objects, because NumPy would round or stringify them to find one dtype."""
    if isinstance(column, (list, tuple)):
        return np.fromiter(column, object, len(column))
    if hasattr(column, "to_pylist"):
        return plain_array(_arrow.values_of(column, has_nat))
    if getattr(column, "hasnans", False) and not isinstance(column.dtype, np.dtype) and column.dtype.kind in "iu":
        return column_of(column.tolist())
    return plain_array(column.values if hasattr(getattr(column, "dtype", None), "tz") else column)


def _nested(columns: dict[str, Any], model: Type, count: int) -> NDArray[Any]:
    """Gathers columns such as "pose.x" into the field "pose"."""
    for member in model.members:
        name, prefix = member.attribute, member.attribute + "."
        if member.optional and hasattr(columns.get(name), "isna"):
            columns[name] = [optional_value(value, member.type) for value in columns[name].astype(object)]
        elif name not in columns and member.type.kind == Kind.STRUCT:
            inner = {key.removeprefix(prefix): columns.pop(key) for key in list(columns) if key.startswith(prefix)}
            columns[name] = _nested(inner, member.type, count)
    times = {m.attribute for m in model.members if m.type.form == Form.TIME and not m.optional}
    arrays = {name: column_of(column, name in times) for name, column in columns.items()}
    rows = np.empty(count, [(name, values.dtype, values.shape[1:]) for name, values in arrays.items()])
    for name, values in arrays.items():
        if values.shape[:1] != (count,):
            raise ValueError(f"the column {name} needs {count} rows, and has the shape {values.shape}")
        rows[name] = values
    return rows


def _columns(table: Any, model: Type) -> dict[str, Any] | None:
    if hasattr(table, "to_records"):
        # set_index() may have made a field the index. The index of to_pandas() is no field.
        levels = {name: table.index.get_level_values(name) for name in table.index.names
                  if name in (model.dtype.names or ()) and name != "source_time"}
        return levels | {str(name): table[name] for name in table.columns}
    if not hasattr(table, "iloc") and (hasattr(table, "__arrow_c_stream__") or hasattr(table, "column_names")):
        return _arrow.columns_of(table)
    return dict(table) if isinstance(table, Mapping) else None


def rows_of(table: Any, model: Type) -> NDArray[Any]:
    if type(table) is not np.ndarray and (columns := _columns(table, model)) is not None:
        count = len(next(iter(columns.values()), table))
        if "source_time" not in (model.dtype.names or ()):
            columns.pop("source_time", None)
        return _nested(columns, model, count)
    if isinstance(table, (list, tuple)) and not (table and isinstance(table[0], (np.void, np.ndarray))):
        return column_of(table)
    rows = plain_array(table).reshape(-1)
    if rows.dtype.names is None and np.ndim(table) != 1:
        raise TypeError(f"expected a structured array, a table or a list of samples, got {type(table).__name__}")
    if rows.dtype.names is None:
        return rows.astype(object)
    if rows.dtype.names == model.dtype.names:
        return rows
    return _nested({name: rows[name] for name in rows.dtype.names}, model, len(rows))


def has_objects(given: np.dtype[Any], wanted: np.dtype[Any]) -> bool:
    """Whether rows hold objects other than strings, or times for structs, so that each is converted by itself."""
    if given is not wanted and given.names and wanted.names:
        return any(has_objects(given[name], wanted[name]) for name in given.names if name in wanted.names)
    return given.base == object and wanted.kind != "S" or given.kind in "Mm" and wanted.kind == "V"
