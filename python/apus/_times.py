# SPDX-License-Identifier: Apache-2.0
"""Times and durations, which travel as int64 nanoseconds. NumPy's and pandas' times without a zone are UTC."""
from __future__ import annotations

import datetime
from typing import Any

import numpy as np
from numpy.typing import NDArray

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)
MICROSECOND = datetime.timedelta(microseconds=1)
DTYPES: dict[Any, np.dtype[Any]] = {np.datetime64: np.dtype("M8[ns]"), datetime.datetime: np.dtype("M8[ns]"),
                                    np.timedelta64: np.dtype("m8[ns]"), datetime.timedelta: np.dtype("m8[ns]")}
CLASSES = tuple(DTYPES)
ROS_FIELDS = ("sec", "nanosec")
NAT = -2**63
Time = int | np.datetime64 | datetime.datetime


def in_nanoseconds(times: NDArray[Any], path: str = "") -> NDArray[Any]:
    """NumPy's own conversion overflows in silence."""
    if times.dtype.kind == "m" and np.datetime_data(times.dtype)[0] in ("Y", "M"):
        raise ValueError(f"{path}{': ' * bool(path)}months and years have no fixed length; give the duration in days")
    try:
        result = times.astype(f"{times.dtype.kind}8[ns]", order="C")
        if result.dtype == times.dtype or np.array_equal(result.astype(times.dtype), times, equal_nan=True):
            return result
    except OverflowError:
        pass
    raise ValueError(f"{path}{': ' * bool(path)}a time does not fit int64 nanoseconds, which span 1678 to 2261")


def number_of(value: Any, kinds: str = "Mm") -> Any:
    """The nanoseconds of a time (kind "M") or a duration ("m"). Any other value is returned as it is."""
    if not isinstance(value, CLASSES):
        return value
    is_time = isinstance(value, (np.datetime64, datetime.datetime))
    if "mM"[is_time] not in kinds and value == value:
        raise TypeError(f"expected a {'duration' if is_time else 'time'}, got {value!r}")
    value = getattr(value, "asm8", value)  # of pandas
    if isinstance(value, datetime.datetime):
        if value.utcoffset() is None:
            raise ValueError(f"{value} has no time zone; add one with astimezone() or replace(tzinfo=...)")
        value -= EPOCH
    if isinstance(value, datetime.timedelta):
        return value // MICROSECOND * 1000
    return in_nanoseconds(np.asarray(value)).view(np.int64).item()


def integer_of(value: Any) -> Any:
    """As number_of(), for a place where NaT would pass for an ordinary number."""
    number = number_of(value)
    if number is not value and number == NAT:
        raise ValueError("NaT has no number of nanoseconds; replace it or leave it out")
    return number


def time_of(cls: Any, number: int) -> Any:
    """A value that the class of the standard library cannot hold comes in NumPy's class."""
    if number % 1000 or issubclass(cls, np.generic):
        return DTYPES[cls].type(number, "ns")
    duration = number // 1000 * MICROSECOND
    return EPOCH + duration if cls is datetime.datetime else duration
