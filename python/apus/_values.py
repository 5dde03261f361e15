# SPDX-License-Identifier: Apache-2.0
"""The conversions that the extension leaves to Python, for values that are not of the field's own class."""
from __future__ import annotations

import dataclasses
import enum
import functools
import sys
import types
from collections.abc import Callable, Iterable
from typing import Any

import numpy as np
from numpy.typing import NDArray

from . import _arrow, _native, _times
from ._cast import cast_array, plain_array, refuse, refuse_wide_buffer, warn_caller, warn_if_wider
from ._model import Form, Kind, Member, Type

UTF16 = "utf-16-le" if sys.byteorder == "little" else "utf-16-be"
AXES = ("name", "index", "columns")  # the attributes in which pandas keeps labels
IMMUTABLE_TYPE = 1 << 8  # Py_TPFLAGS_IMMUTABLETYPE, which only classes written in C have


class Row(types.SimpleNamespace):
    """The fields of a sample as attributes, with no other attribute that could pass for a field."""


def text_of(data: bytes, is_char: bool) -> str:
    """The value of a string field of an array."""
    return data.decode("latin-1") or "\0" if is_char else data.decode(errors="surrogateescape")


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


def whole_value(value: Any, model: Type) -> Any:
    """Restores an integer that pandas has made a float. One that it may have rounded stays a float, and is refused."""
    if (isinstance(value, (float, np.floating)) and model.dtype.kind in "iu" and float(value).is_integer()
            and abs(float(value)) < 2 << np.finfo(type(value)).nmant):
        return int(value)
    return value


def optional_value(value: Any, model: Type) -> Any:
    """pandas marks a missing value with NA, NaT or NaN, and turns the integers beside a NaN into floats."""
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if not isinstance(value, float) or model.dtype.kind == "f":
        return value
    return None if value != value else whole_value(value, model)


def _field_of(value: Any, member: Member) -> Any:
    if isinstance(value, np.bytes_) and member.type.kind in (Kind.CHAR, Kind.STRING):
        return text_of(value, member.type.kind == Kind.CHAR)
    return optional_value(value, member.type) if member.optional else value


def _row_of(model: Type, value: Any, keys: Iterable[Any]) -> Row:
    names, row = {key for key in keys if isinstance(key, str)}, {}
    is_series = hasattr(value, "iloc")
    # A row that lacks the column `size` must not send the number of its columns.
    is_row = hasattr(value, "__array__") and not {name.partition(".")[0] for name in names}.isdisjoint(
        m.attribute for m in model.members)
    if "discriminator" in names and model.kind == Kind.UNION:
        row = {"discriminator": value["discriminator"], **{m.attribute: None for m in model.members}}
    for m in model.members:
        prefix = m.attribute + "."
        if m.attribute in names:
            field = _field_of(value[m.attribute], m)
            row[m.attribute] = whole_value(field, m.type) if is_series else field
        elif inner := {name.removeprefix(prefix): value[name] for name in names if name.startswith(prefix)}:
            row[m.attribute] = type(value)(inner, dtype=object) if is_series and value.ndim == 1 else inner
        elif (not is_row or m.attribute in AXES) and hasattr(value, m.attribute):
            row[m.attribute] = getattr(value, m.attribute)
    return Row(**row)


@functools.lru_cache
def _is_container(cls: Any) -> bool:
    """Whether attributes such as `size` and `name` describe the object, and not its contents."""
    return not dataclasses.is_dataclass(cls) and (
        hasattr(cls, "__getitem__") and callable(getattr(cls, "keys", None)) or issubclass(cls, _times.CLASSES)
        or any(base.__module__.partition(".")[0] in ("numpy", "pandas", "pyarrow") for base in cls.__mro__)
        and not issubclass(cls, tuple))


def _pack_struct(model: Type, value: Any) -> Any:
    """Any object with the right attributes will do. The fields of a mapping or a table's row are its items."""
    cls: Any = type(value)
    if not _is_container(cls):
        if isinstance(value, tuple) and model.has_optionals and cls.__module__.startswith("pandas."):  # itertuples()
            return _row_of(model, dict(zip(cls._fields, value)), cls._fields)
        return value
    if isinstance(value, (np.ndarray, np.void)) and value.dtype.names is not None:
        return _row_of(model, plain_array(value)[()], value.dtype.names)
    if hasattr(value, "keys"):
        return _row_of(model, _arrow.cell_of(value) if hasattr(cls, "as_py") else value, value.keys())
    if isinstance(value, _times.CLASSES):
        is_stamp = model.dtype.names == _times.ROS_FIELDS
        return Row(**dict(zip(_times.ROS_FIELDS, divmod(_times.integer_of(value), 10**9)))) if is_stamp else value
    if all(hasattr(value, m.attribute) for m in model.members):
        return value
    raise TypeError(f"expected the fields of {model.name}, got a {cls.__name__} without names")


def _pack_float(model: Type, value: Any) -> Any:
    if isinstance(value, np.ndarray):
        value = plain_array(value).reshape(())[()]
    if (isinstance(value, np.complexfloating) and not value.imag
            or isinstance(value, np.timedelta64) and value.dtype == "m8[ns]" and not np.isnat(value)):
        warn_caller(f"a field of {model.dtype} holds only some values of {value.dtype}; convert {value!r} to a float")
        value = value.real if isinstance(value, np.complexfloating) else value.astype(np.int64)
    if isinstance(value, np.generic) and value.dtype.kind not in "biuf" or not hasattr(value, "__float__"):
        raise TypeError(f"expected a real number, got {value!r:.80}")
    result = float(value)
    if isinstance(value, (int, np.integer)):
        with np.errstate(over="ignore"):
            if float(model.dtype.type(result)) != int(value):
                raise ValueError(f"{value} does not fit {model.dtype} exactly; round it with float()")
    elif abs(result) == np.inf and result != value:
        raise ValueError(f"{value} is too large for a {model.dtype}")
    return result


def _labels(cls: Any, number: int) -> set[str]:
    """The names of a number in an enum, spelled so that Side.Buy and Side.SIDE_BUY are equal."""
    names = {name.replace("_", "").lower() for name, member in cls.__members__.items() if number == member}
    return names | {name.removeprefix(cls.__name__.replace("_", "").lower()) for name in names}


@functools.lru_cache(typed=True)
def check_label(cls: Any, value: Any) -> None:
    """Refuses a member of another enum that would arrive under another label."""
    number = int(value)
    is_mask = issubclass(cls, enum.Flag) and isinstance(value, enum.Flag)
    for part in [1 << bit for bit in range(64) if number >> bit & 1] if is_mask else [number]:
        given = _labels(type(value), part)
        if given and not given & _labels(cls, part):
            raise TypeError(f"{value!r} belongs to another enum, and its number means something else in "
                            f"{cls.__name__}; use that enum, or send the number with int()")


def _pack_integer(model: Type, value: Any) -> Any:
    if model.labels and isinstance(value, enum.Enum) and isinstance(value, int):
        check_label(model.cls, value)
    if isinstance(value, np.ndarray):
        value = plain_array(value)
    if model.form == Form.TIME:
        return _times.number_of(value, model.dtype.kind)
    return _times.integer_of(value) if model.size == 8 else value


def _pack_array(model: Type, given: NDArray[Any]) -> memoryview:
    """The elements as bytes, in place if their layout is right."""
    dtype = model.element.dtype
    shape = (model.dims or given.shape[:1]) + dtype.shape
    is_flat = len(shape) == 1 or model.form == Form.BYTES and given.ndim == 1  # It takes any shape, row by row.
    if given.shape != shape and not is_flat and (model.dims or given.shape != (0,)):
        raise ValueError(f"expected the shape {shape}, got {given.shape}")
    if not given.size:
        return memoryview(b"")
    if dtype == np.uint8 and not model.dims and (model.form != Form.LIST or given.ndim > 1):
        refuse_wide_buffer(given)
    values = cast_array(given, dtype.base, is_field=True)
    check_rows(values, model.element, "")
    return values.reshape(-1).view(np.uint8).data


def _array_of(value: Any) -> NDArray[Any] | None:
    if hasattr(value, "__array__"):
        if isinstance(nulls := getattr(value, "null_count", 0), int) and nulls:
            raise ValueError("the array has nulls; replace them with fill_null()")
        return plain_array(value)
    try:
        return np.asarray(memoryview(value))
    except TypeError:
        return None


def _numpy_dtype(dtype: Any) -> np.dtype[Any]:
    """The dtype of the values behind a categorical, nullable or sparse dtype of pandas."""
    dtype = dtype.categories.dtype if hasattr(dtype, "categories") else dtype
    dtype = getattr(dtype, "numpy_dtype", getattr(dtype, "subtype", dtype))
    return dtype if isinstance(dtype, np.dtype) else np.dtype(object)


def _innermost(model: Type) -> Type:
    return _innermost(model.element) if model.kind in (Kind.ARRAY, Kind.SEQUENCE) else model


def _pack_collection(model: Type, value: Any, level: int) -> Any:
    """A list for the extension to convert, or a memoryview of the elements. `level` counts the outer dimensions."""
    element = model.element
    if model.form == Form.TEXT:
        unit = np.uint32 if element.kind == Kind.UINT32 else np.uint16
        return np.frombuffer(str.encode(value, UTF16, "surrogatepass"), np.uint16).astype(unit).data
    if hasattr(value, "isna"):
        if value.ndim > 1 and element.kind == Kind.STRUCT:
            return value.to_dict("records")
        # NumPy's view of mixed or nullable columns may round. Labels do not reorder the values.
        dtypes = set(value.dtypes) if value.ndim > 1 else {value.dtype}
        wanted = _innermost(element).dtype
        is_plain = len(dtypes) == 1 and all(isinstance(dtype, np.dtype) for dtype in dtypes)
        if not is_plain:
            for dtype in dtypes if value.size else ():
                warn_if_wider(_numpy_dtype(dtype), wanted)
            return np.asarray(value.astype(object)).tolist()
        if value.ndim == 1 and {dtypes.pop().kind, wanted.kind} <= set("biuf"):
            value = cast_array(np.asarray(value), wanted, is_field=True)
    elif hasattr(value, "as_py"):
        value = _arrow.cell_of(value)
    if isinstance(value, (bytes, bytearray)) and element.size > 1:
        raise TypeError(f"expected an array of {element.dtype}, got {type(value).__name__}")
    given = _array_of(value[:] if isinstance(value, np.bytes_) else value)
    if given is None and hasattr(value, "__getitem__") and not isinstance(value, str) and not hasattr(value, "keys"):
        return value
    if given is None or given.ndim == 0:
        raise TypeError(f"expected a list, got {value!r:.80}")
    if element.is_flat and (not given.dtype.hasobject or element.kind == Kind.STRING):
        if level == 0:
            return _pack_array(model, given)
        cast_array(given, element.dtype.base, is_field=True)
    return list(given)


def packer(model: Type) -> Callable[..., Any]:
    if model.kind >= Kind.STRUCT:
        return functools.partial(_pack_struct, model)
    if model.inner:
        return functools.partial(_pack_collection, model)
    return functools.partial(_pack_float if model.dtype.kind == "f" else _pack_integer, model)


def _built_in_base(cls: Any) -> Any:
    """The class, written in C, that lays out the instances."""
    while not cls.__flags__ & IMMUTABLE_TYPE and not isinstance(vars(cls).get("__new__"), types.BuiltinFunctionType):
        cls = cls.__base__
    return cls


def new_sample(model: Type, values: Iterable[Any]) -> Any:
    """A struct with these values, made without its __init__(), as pickle does. The class may be frozen."""
    base = _built_in_base(model.cls)
    sample = base.__new__(model.cls)
    for member, value in zip(model.members, values):
        base.__setattr__(sample, member.attribute, value)
    return sample


def _struct_unpacker(model: Type) -> Callable[[Any], Any] | None:
    if (base := _built_in_base(model.cls)) is object:
        return None
    try:
        if type(new_sample(model, ())) is not model.cls:
            raise TypeError("its constructor returns another class")
    except Exception as error:
        raise TypeError(f"Apus cannot create a {model.cls.__name__}, which derives from {base.__name__}: {error}")
    return functools.partial(new_sample, model)


def unpacker(model: Type) -> Callable[[Any], Any] | None:
    if model.kind == Kind.STRUCT:
        return _struct_unpacker(model)
    if not model.inner:
        return functools.partial(_times.time_of, model.cls) if model.form == Form.TIME else None
    if model.form == Form.TEXT:
        unit = np.uint32 if model.inner.kind == Kind.UINT32 else np.uint16
        return lambda data: np.frombuffer(data, unit).astype(np.uint16).tobytes().decode(UTF16, "surrogatepass")
    view: Callable[[Any], Any] = functools.partial(np.frombuffer, dtype=np.dtype((model.inner.dtype, model.dims[1:])))
    return view if model.form == Form.ARRAY else lambda data: view(data).view(np.recarray)
