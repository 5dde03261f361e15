# SPDX-License-Identifier: Apache-2.0
"""Converts NumPy arrays to another dtype, and refuses any value that would be truncated."""
from __future__ import annotations

from typing import Any

import numpy as np
from numpy.typing import NDArray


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


def _cast_fields(given: NDArray[Any], dtype: np.dtype[Any], path: str) -> NDArray[Any]:
    check_fields(given, dtype, path)
    result = np.zeros(given.shape, dtype)
    for name in dtype.names or ():
        if given[name].shape != result[name].shape:
            raise ValueError(f"{path}.{name}: expected the shape {dtype[name].shape}, got {given.dtype[name].shape}")
        result[name] = cast_array(given[name], dtype[name].base, f"{path}.{name}")
    return result


def _cast_text(given: NDArray[Any], dtype: np.dtype[Any], path: str) -> NDArray[Any]:
    if given.dtype.kind != "S":
        values = [v.encode(errors="surrogateescape") if isinstance(v, str) else v for v in given.ravel().tolist()]
        is_wrong = np.array([not isinstance(value, bytes) or b"\0" in value for value in values], bool)
        refuse(is_wrong.reshape(given.shape), given, path, "is not a string without NUL")
        given = np.array(values, bytes).reshape(given.shape)
    bound = max(dtype.itemsize - 1, 1)
    refuse(np.char.str_len(given) > bound, given, path, f"has more than {bound} bytes")
    return given.astype(dtype, order="C")


def cast_array(given: NDArray[Any], dtype: np.dtype[Any], path: str = "") -> NDArray[Any]:
    """Returns a contiguous, aligned array. Only floating-point numbers may be rounded."""
    if given.dtype == dtype:
        return given if given.flags.c_contiguous and given.flags.aligned else given.copy()
    if dtype.names is not None:
        return _cast_fields(given, dtype, path)
    if dtype.kind == "S":
        return _cast_text(given, dtype, path)
    if given.dtype.kind not in "biuf":
        raise TypeError(f"{path}{': ' * bool(path)}expected numbers, got an array of {given.dtype}")
    with np.errstate(all="ignore"):
        result = given.astype(dtype, order="C")
    refuse(np.isinf(result) != np.isinf(given) if dtype.kind == "f" else result != given, given, path,
           f"does not fit {dtype}")
    return result
