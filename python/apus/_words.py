# SPDX-License-Identifier: Apache-2.0
"""Turns Python values into the words of settings, QoS and filters."""
from __future__ import annotations

import datetime
import enum
import math
import os
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import numpy as np

from . import _arrow, _native, _times
from ._errors import InvalidError
from ._model import Kind, Member, Type
from ._values import check_label

Value = bool | int | float | str | os.PathLike[str] | datetime.timedelta | Sequence[str] | Sequence[int] | None
Parameter = bool | int | float | str | bytes | np.generic | datetime.datetime | datetime.timedelta
DURATIONS = {"deadline", "lifespan", "time_filter", "latency_budget", "max_blocking", "autopurge_no_writers",
             "autopurge_disposed"}
ROS_PROFILES = {"default": 0, "services": 0, "sensor_data": 1, "latched": 2, "parameters": 3, "parameter_events": 3,
                "rosout": 4}  # as enum apus_ros_profile


def ros_qos(profile: str, is_writer: bool) -> dict[str, Value]:
    if profile not in ROS_PROFILES:
        raise InvalidError(f"there is no ROS profile {profile!r}; choose from {', '.join(ROS_PROFILES)}")
    words = _native.ros_qos(ROS_PROFILES[profile], is_writer).split(",")
    return {name: value for name, _, value in (each.partition("=") for each in words)}


def word(value: Value, is_duration: bool = False, separator: str = ",") -> str:
    """A number is a duration in seconds where the setting needs one."""
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, datetime.timedelta):
        value, is_duration = value.total_seconds(), True
    if isinstance(value, (int, float, np.integer, np.floating)) and is_duration:
        return f"{round(float(value) * 1e9)}ns" if math.isfinite(value) else str(value)
    return separator.join(map(str, value)) if isinstance(value, (list, tuple)) else str(value)


def qos_words(qos: Mapping[str, Value]) -> tuple[str, ...]:
    """The words of `apus pub --qos`, then "partition" and the names if that keyword is given."""
    words: dict[str, str] = {}
    partitions: Any = None
    for name, value in qos.items():
        if value is None:
            continue
        if name == "partition":
            partitions = (value,) if isinstance(value, str) else value
        elif name == "reliable" and isinstance(value, bool):
            words["reliability"] = "reliable" if value else "best_effort"
        elif name == "history" and (value == "all" or isinstance(value, (int, np.integer))):
            words[name] = "keep_all" if value == "all" else f"keep_last:{value}"
        else:
            words[name] = word(value, name in DURATIONS, ";")
            if "," in words[name]:
                raise InvalidError(f"the QoS {name}={value!r} has a comma; give each policy its own keyword")
    line = ",".join(f"{name}={text}" for name, text in words.items())
    return (line,) if partitions is None else (line, "partition", *partitions)


def _text(value: Any) -> str:
    if isinstance(value, enum.Enum):
        return str(value.value)
    if isinstance(value, np.floating):
        value = float(value)  # The shortest digits of a float32 denote another number as a double.
    return value.decode() if isinstance(value, bytes) else str(value)


def _single(value: Any) -> Any:
    if hasattr(value, "as_py"):
        value = _arrow.cell_of(value)
    elif isinstance(value, np.ndarray):
        value = value[()]
    if hasattr(value, "__len__") and not isinstance(value, (str, bytes, enum.Enum)):
        raise TypeError(f"expected single values, got a {type(value).__name__} among them; pass one list or column")
    return value


def _holds_keys(frame: Any, field: Member | None) -> bool:
    """Whether the keys are in a column of a DataFrame. A table of prices has them as the names of its columns."""
    if field and field.attribute in frame:
        return True
    return frame.shape[1] == 1 and (type(frame.columns).__name__ == "RangeIndex"
                                    or any(isinstance(value, (str, bytes)) for value in frame.iloc[:, 0]))


def _listed(values: Any, field: Member | None = None) -> Iterable[Any]:
    # A DataFrame iterates over the names of its columns.
    if hasattr(values, "to_records") and _holds_keys(values, field):
        raise TypeError("expected single values, got a DataFrame; pass one column, or its `columns` for their names")
    return [values] if isinstance(values, (str, bytes)) else map(_single, values)


def watched_field(model: Type, path: str | None) -> Member | None:
    """The field at `path`, or else the key. The library reports a wrong path."""
    name, _, rest = (path or "").partition(".")
    members = [m for m in model.members if (m.name == name if name else m.key)] or model.members
    if members and members[0].type.kind == Kind.STRUCT:
        return watched_field(members[0].type, rest)
    return members[0] if members else None


def keys(values: Iterable[Parameter], field: Member | None) -> tuple[str, ...]:
    """The keys of a watch list. A time is its nanoseconds, unless the field is a string."""
    is_text = field and field.type.kind == Kind.STRING
    listed = list(_listed(values, field))
    for value in listed:
        if field and field.type.labels and isinstance(value, enum.Enum) and isinstance(value, int):
            check_label(field.type.cls, value)
    return tuple(_text(value if is_text else _times.integer_of(value)) for value in listed)


def literals(values: Iterable[Parameter]) -> tuple[str, ...]:
    """The parameters of a filter. A string is always a string, and never SQL."""
    return tuple("'" + _text(value).replace("'", "''") + "'" if isinstance(value, (str, bytes))
                 else str(value).upper() if isinstance(value, (bool, np.bool_)) else _text(value)
                 for value in map(_times.integer_of, _listed(values)))
