# SPDX-License-Identifier: Apache-2.0
"""Converts NumPy arrays to another dtype, and refuses any value that would be truncated."""
from __future__ import annotations

import inspect
import warnings
from typing import Any

import numpy as np
from numpy.typing import NDArray

from ._times import in_nanoseconds

_is_by_value = False


class DtypeWarning(UserWarning, ValueError):
    """A field has accepted an array, although not every value of its dtype fits it."""


def fit_arrays_by_value(enabled: bool = True) -> None:
    """Lets a field take an array of any numeric dtype whose values fit without a warning, in the whole process.

    A sequence of bytes then also takes a 16-bit image, with one byte for each pixel.
    """
    global _is_by_value
    _is_by_value = enabled


def warn_caller(message: str) -> None:
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(DtypeWarning(message), stacklevel=level)


def warn_if_wider(given: np.dtype[Any], dtype: np.dtype[Any], path: str = "") -> None:
    """Warns if a field of numbers cannot hold every value of the `given` dtype."""
    # NumPy calls the cast from int64 to float64 safe, although it rounds.
    rounds = given.kind in "iu" and dtype.kind == "f" and given.itemsize >= dtype.itemsize
    if not _is_by_value and {given.kind, dtype.kind} <= set("biuf") and (rounds or not np.can_cast(given, dtype)):
        warn_caller(f"{path}{': ' * bool(path)}an array of {given} is too wide for a field of {dtype}, whatever its "
                    f"values, so a write may round or raise; convert it with astype('{dtype}')")


def refuse_wide_buffer(given: NDArray[Any]) -> None:
    """Refuses an image or a sound for a sequence of bytes, whose readers expect all bytes of each element.

    NumPy's default dtypes say nothing about a layout, and a plain vector of 32-bit numbers is no image.
    """
    is_raw = given.itemsize == 2 or given.itemsize == 4 and given.ndim > 1
    if is_raw and given.dtype.kind in "iuf" and not _is_by_value:
        raise ValueError(f"a sequence of bytes takes no array of {given.dtype}, whatever its values; convert them with "
                         "astype('uint8'), or send their bytes with view(np.uint8)")


def refuse(wrong: NDArray[Any], given: NDArray[Any], path: str, reason: str) -> None:
    """Raises for the first value that `wrong` marks."""
    if wrong.any():
        index = np.argwhere(wrong)[0].tolist()
        raise ValueError(f"{path or 'element '}{index}: {given.item(*index)!r} {reason}")


def plain_array(value: Any) -> NDArray[Any]:
    """As np.asarray(), which by itself would uncover the values behind a mask."""
    if type(value) is not np.ndarray and isinstance(value, np.ma.MaskedArray) and 1 in value.mask.tobytes():
        raise ValueError("the array has masked values; replace them with filled()")
    return np.asarray(value)


def check_fields(given: NDArray[Any], dtype: np.dtype[Any], path: str) -> None:
    for name in sorted(set(dtype.names or ()) ^ set(given.dtype.names or ())):
        raise TypeError(f"{path}.{name}: the {'array' if name in (dtype.names or ()) else 'type'} lacks this field")


def _cast_fields(given: NDArray[Any], dtype: np.dtype[Any], path: str, is_field: bool) -> NDArray[Any]:
    check_fields(given, dtype, path)
    result = np.zeros(given.shape, dtype)
    for name in dtype.names or ():
        if given[name].shape != result[name].shape:
            raise ValueError(f"{path}.{name}: expected the shape {dtype[name].shape}, got {given.dtype[name].shape}")
        result[name] = cast_array(given[name], dtype[name].base, f"{path}.{name}", is_field or dtype[name].ndim > 0)
    return result


def _cast_text(given: NDArray[Any], dtype: np.dtype[Any], path: str) -> NDArray[Any]:
    if given.dtype.kind != "S":
        values = given.ravel().tolist()
        if dtype.itemsize == 1:  # a char
            values = [v.encode("latin-1").strip(b"\0") if isinstance(v, str) and len(v) == 1 and v <= "\xff" else v
                      for v in values]
        values = [v.encode(errors="surrogateescape") if isinstance(v, str) else v for v in values]
        is_wrong = np.array([not isinstance(value, bytes) or b"\0" in value for value in values], bool)
        refuse(is_wrong.reshape(given.shape), given, path, "is not a string without NUL")
        given = np.array(values, bytes).reshape(given.shape)
    bound = max(dtype.itemsize - 1, 1)
    refuse(np.char.str_len(given) > bound, given, path, f"has more than {bound} bytes")
    return given.astype(dtype, order="C")


def _cast_numbers(given: NDArray[Any], dtype: np.dtype[Any], path: str, is_field: bool) -> NDArray[Any]:
    with np.errstate(all="ignore"):
        result = given.astype(dtype, order="C")
        if given.dtype.kind == dtype.kind == "f":
            is_wrong = np.isinf(result) != np.isinf(given)
        else:  # A comparison of an integer with a float rounds, and a conversion may saturate.
            is_wrong = (result != given) | (result.astype(given.dtype) != given)
        for floats, integers in ((given, result), (result, given)):
            if floats.dtype.kind == "f" and integers.dtype.kind in "iu":
                is_wrong |= floats >= float(np.iinfo(integers.dtype).max + 1)
    if is_field and given.size:
        warn_if_wider(given.dtype, dtype, path)
    refuse(is_wrong, given, path, f"does not fit {dtype}")
    return result


def cast_array(given: NDArray[Any], dtype: np.dtype[Any], path: str = "", is_field: bool = False) -> NDArray[Any]:
    """Returns a contiguous, aligned array. Only floating-point numbers may be rounded.

    The array of a field gets a warning if its dtype is too wide. A column of a table holds single values.
    """
    if given.dtype == dtype:
        return given if given.flags.c_contiguous and given.flags.aligned else given.copy()
    if dtype.names is not None:
        return _cast_fields(given, dtype, path, is_field)
    if dtype.kind == "S":
        return _cast_text(given, dtype, path)
    if given.dtype.kind in "Mm" and dtype.kind in (given.dtype.kind, "i", "u") and dtype.itemsize == 8:
        if dtype.kind in "iu" and (gaps := np.isnat(given)).any():
            refuse(gaps, given.astype(str), path, "has no number of nanoseconds; replace it or leave it out")
        given = in_nanoseconds(given, path).view(np.int64)
    if dtype.kind in "Mm" and given.dtype.kind in "iu":
        return cast_array(given, np.dtype(np.int64), path, is_field).view(dtype)
    if given.dtype.kind not in "biuf" or dtype.kind in "Mm":
        wanted = dtype if dtype.kind in "Mm" else "numbers"
        raise TypeError(f"{path}{': ' * bool(path)}expected {wanted}, got an array of {given.dtype}")
    return _cast_numbers(given, dtype, path, is_field)
