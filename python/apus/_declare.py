# SPDX-License-Identifier: Apache-2.0
"""Types that are declared in Python: dataclasses, enums and their annotations."""
from __future__ import annotations

import dataclasses
import functools
import keyword
import math
import types
import typing
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum, IntEnum, IntFlag
from typing import Annotated, Any, Literal, TypeVar, dataclass_transform, overload

import numpy as np

from . import _native, _times
from ._model import EXTENSIBILITIES, PRIMITIVES, WSTRING_BITS, Form, Kind, Member, Type
from ._pickling import equal_fields, register
from ._scope import Undefined, hints_of
from ._typeobject import corrects, identity_of

T = TypeVar("T")
Extensibility = Literal["final", "appendable", "mutable"]
Identity = tuple[bytes | None, bytes | None]
_postponed: dict[type, Callable[[], None]] = {}


class Mark(Enum):
    """Marks a field in Annotated[...], as @key, @external, @must_understand and a union's default do in IDL."""

    KEY = 1
    EXTERNAL = 2
    MUST_UNDERSTAND = 3
    DEFAULT_CASE = 4
    WIDE = 5
    ROS_WIDE = 6
    WIDE_CHAR = 7


Key, External, MustUnderstand, DefaultCase = Mark.KEY, Mark.EXTERNAL, Mark.MUST_UNDERSTAND, Mark.DEFAULT_CASE
octet = Annotated[int, Kind.OCTET]
char = Annotated[str, Kind.CHAR]
int8 = Annotated[int, Kind.INT8]
uint8 = Annotated[int, Kind.UINT8]
int16 = Annotated[int, Kind.INT16]
uint16 = Annotated[int, Kind.UINT16]
int32 = Annotated[int, Kind.INT32]
uint32 = Annotated[int, Kind.UINT32]
int64 = Annotated[int, Kind.INT64]
uint64 = Annotated[int, Kind.UINT64]
float32 = Annotated[float, Kind.FLOAT32]
float64 = Annotated[float, Kind.FLOAT64]
wchar = Annotated[str, Mark.WIDE_CHAR]
wstring = Annotated[str, Mark.WIDE]
ros_wstring = Annotated[str, Mark.ROS_WIDE]


class _Numbers:
    allowed = range(1, 1 << 30)

    def __init__(self, value: int | str, *more: int | str) -> None:
        self.values = tuple(ord(each) if isinstance(each, str) else each.__index__() for each in (value, *more))
        if not all(each in self.allowed for each in self.values):
            raise ValueError(f"{type(self).__name__} takes numbers from {self.allowed[0]} to {self.allowed[-1]}")

    @classmethod
    def among(cls, marks: Sequence[object]) -> tuple[int, ...]:
        """The numbers of the first mark of this class."""
        return next((mark.values for mark in marks if isinstance(mark, cls)), ())


class Bound(_Numbers):
    """The most bytes of a string, or the most elements of a sequence."""


class Shape(_Numbers):
    """The dimensions of an array of fixed size."""


class Id(_Numbers):
    """A field's member id. Without it, the id follows that of the previous field."""

    allowed = range(1 << 28)


class Case(_Numbers):
    """The discriminator values that select a field of a union."""

    allowed = range(-1 << 63, 1 << 63)


class _Default:
    """A default factory that learns its member once the class is complete."""

    member: Member
    cls: type

    def __init__(self, value: object) -> None:
        self.value = value

    def __call__(self) -> Any:
        if not hasattr(self, "member") and hasattr(self, "cls"):
            model_of(self.cls)
        return self.member.initial()


def default(value: object = None) -> Any:
    """The default of a field: a copy of `value` in the field's type, or else zero or empty."""
    return dataclasses.field(default_factory=_Default(value))


def wire_name(attribute: str) -> str:
    return attribute[:-1] if attribute.endswith("_") and keyword.iskeyword(attribute[:-1]) else attribute


def _unwrap(hint: Any) -> tuple[Any, list[object], bool]:
    """Returns the bare type, its marks, and whether it may be None."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin is Annotated:
        bare, marks, optional = _unwrap(arguments[0])
        return bare, [*arguments[1:], *marks], optional
    if origin in (typing.Union, types.UnionType) and len(arguments) == 2 and type(None) in arguments:
        return *_unwrap(arguments[1 - arguments.index(types.NoneType)])[:2], True
    if hasattr(hint, "__supertype__"):  # a NewType
        return _unwrap(hint.__supertype__)
    if type(hint).__name__ == "TypeAliasType":
        return _unwrap(hint.__value__)
    return hint, [], False


def _element_of(hint: Any, kind: Kind | None, levels: int) -> tuple[Type, Form] | None:
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if hint is bytes:
        return Type(Kind.OCTET), Form.BYTES
    if origin is list:
        if levels > 1:
            return _element_of(arguments[0], kind, levels - 1)
        bare, marks, optional = _unwrap(arguments[0])
        if optional:
            raise TypeError("the elements of a list cannot be None")
        return _type_of(bare, marks), Form.LIST
    if origin is np.ndarray or getattr(origin, "__name__", "") == "NDArray":
        scalar = (typing.get_args(arguments[-1]) or arguments)[0]
        if scalar in _times.DTYPES:
            return _type_of(scalar, ()), Form.ARRAY
        for found, dtype in PRIMITIVES.items():
            if dtype.type is scalar and found != Kind.CHAR:
                return Type(kind or found), Form.ARRAY
    return None


def _type_of(hint: Any, marks: Sequence[object]) -> Type:
    kind = next((mark for mark in marks if isinstance(mark, Kind) and mark in PRIMITIVES), None)
    bound, dims = sum(Bound.among(marks)[:1]), Shape.among(marks)
    if collection := _element_of(hint, kind, len(dims)):
        return Type(Kind.ARRAY if dims else Kind.SEQUENCE, bound=math.prod(dims) if dims else bound, dims=dims,
                    inner=collection[0], form=collection[1])
    if dims or bound and hint is not str:
        raise TypeError("Shape needs an NDArray, bytes or a list for each dimension; Bound needs those or a str")
    if Mark.WIDE_CHAR in marks:
        return Type(Kind.UINT16, bit_bound=WSTRING_BITS)
    if Mark.WIDE in marks:
        return Type(Kind.SEQUENCE, bit_bound=WSTRING_BITS, bound=2 * bound, inner=Type(Kind.OCTET), form=Form.TEXT)
    if Mark.ROS_WIDE in marks:
        return Type(Kind.SEQUENCE, "wstring", bound=bound, inner=Type(Kind.UINT32), form=Form.TEXT)
    if hint in _times.DTYPES:
        return Type(Kind.INT64, form=Form.TIME, cls=hint)
    plain: dict[Any, Kind] = {bool: Kind.BOOL, int: Kind.INT64, float: Kind.FLOAT64, str: Kind.STRING}
    return Type(kind or plain[hint], bound=bound) if hint in plain else model_of(hint)


def _member_of(cls: type, field: dataclasses.Field[Any], hint: Any, id: int, is_case: bool) -> Member:
    try:
        hint, marks, optional = _unwrap(hint)
        member = Member(wire_name(field.name), field.name, _type_of(hint, marks), (*Id.among(marks), id)[0],
                        Key in marks, optional and not is_case, External in marks, MustUnderstand in marks,
                        DefaultCase in marks, Case.among(marks))
    except TypeError as error:
        raise type(error)(f"{cls.__name__}.{field.name}: {error}") from None
    if isinstance(field.default_factory, _Default):
        field.default_factory.member, member.default = member, field.default_factory.value
    elif field.default is not dataclasses.MISSING:
        member.default = field.default
    return member


def _declare(cls: Any, kind: Kind, name: str | None, extensibility: str, identity: Identity | None, xcdr: int) -> None:
    if extensibility not in EXTENSIBILITIES:
        raise ValueError(f"extensibility is one of {EXTENSIBILITIES}, not {extensibility!r}")
    if xcdr not in (0, 1, 2):
        raise ValueError(f"xcdr is 1, 2, or 0 for either, not {xcdr!r}")
    fields, hints, discriminator = list(dataclasses.fields(cls)), hints_of(cls), None
    if kind == Kind.UNION:
        if not fields or fields[0].name != "discriminator" or any(field.default is not None for field in fields[1:]):
            raise TypeError(f"{cls.__name__}: a union has the field `discriminator`, then cases that default to None")
        discriminator = _member_of(cls, fields.pop(0), hints["discriminator"], 0, False).type
    members: list[Member] = []
    for field in fields:
        id = members[-1].id + 1 if members else int(kind == Kind.UNION and extensibility == "mutable")
        members.append(_member_of(cls, field, hints[field.name], id, kind == Kind.UNION))
    model = Type(kind, name or cls.__name__, EXTENSIBILITIES.index(extensibility), inner=discriminator,
                 members=members, cls=cls, bit_bound=xcdr)
    if kind == Kind.STRUCT:
        if not identity or identity[1] and corrects(model, identity[1]):
            identity = identity_of(model)
        model.identity = identity
    register(model)


def _decorator(kind: Kind, name: str | None, extensibility: str, identity: Identity | None,
               xcdr: int = 0) -> Callable[[Any], Any]:
    def decorate(cls: Any) -> Any:
        if "__eq__" not in vars(cls):
            cls.__eq__ = equal_fields
        if "__dataclass_fields__" not in vars(cls):
            cls = dataclass(slots=True)(cls)
        declare = functools.partial(_declare, cls, kind, name, extensibility, identity, xcdr)
        try:
            declare()
        except Undefined:  # The first use tries again.
            _postponed[cls] = declare
            for field in dataclasses.fields(cls):
                if isinstance(field.default_factory, _Default):
                    field.default_factory.cls = cls
        return cls
    return decorate


@overload
def struct(cls: type[T], /) -> type[T]: ...


@overload
def struct(*, name: str | None = None, extensibility: Extensibility = "final",
           identity: Identity | None = None, xcdr: int = 0) -> Callable[[type[T]], type[T]]: ...


@dataclass_transform()
def struct(cls: Any = None, /, *, name: str | None = None, extensibility: Extensibility = "final",
           identity: Identity | None = None, xcdr: int = 0) -> Any:
    """Makes a class a dataclass with slots and a DDS struct. `name` is its scoped name, such as "market::Quote".

    Generated modules pass the `identity` of their IDL. (None, None) announces no type information.
    `xcdr` is IDL's @data_representation: the version that writers use unless their QoS names one.
    """
    decorate = _decorator(Kind.STRUCT, name, extensibility, identity, xcdr)
    return decorate(cls) if cls else decorate


@dataclass_transform()
def union(*, name: str | None = None, extensibility: Extensibility = "final") -> Callable[[type[T]], type[T]]:
    """Makes a class a DDS union: the field `discriminator`, then fields with a Case that default to None."""
    return _decorator(Kind.UNION, name, extensibility, None)


def enum(*, name: str | None = None, bits: int = 32, default: int = 0) -> Callable[[type[T]], type[T]]:
    """Gives an IntEnum or IntFlag its scoped name, its width, and the index of its default label."""
    def decorate(cls: Any) -> Any:
        is_mask = issubclass(cls, IntFlag)
        labels = [(wire_name(label.name), label.bit_length() - 1 if is_mask else label.value) for label in cls]
        allowed = range(bits) if is_mask else range(-1 << bits - 1, 1 << bits - 1)
        if not 0 < bits <= 32 << is_mask or not labels or not all(value in allowed for _, value in labels):
            raise TypeError(f"{cls.__name__} needs labels that fit {bits} bits; an enum has up to 32, flags 64")
        register(Type(Kind.BITMASK if is_mask else Kind.ENUM, name or cls.__name__, bit_bound=bits,
                      default_label=default, labels=labels, cls=cls))
        return cls
    return decorate


def model_of(cls: Any) -> Type:
    """An ordinary dataclass or enum gets its model at its first use."""
    if not isinstance(cls, type) or not (dataclasses.is_dataclass(cls) or issubclass(cls, (IntEnum, IntFlag))):
        raise TypeError(f"{cls!r} is no DDS type; use a dataclass of bool, int, float, str, bytes, list[...], "
                        "NDArray[...], np.datetime64, IntEnum, IntFlag and other dataclasses")
    if "__apus_type__" not in vars(cls):
        try:
            if issubclass(cls, Enum):
                enum()(cls)
            elif cls in _postponed:
                _postponed[cls]()
            else:
                _declare(cls, Kind.STRUCT, None, "final", None, 0)
        except RecursionError:
            raise ValueError(f"{cls.__name__} contains itself; Apus has no recursive types") from None
    model: Type = getattr(cls, "__apus_type__")
    return model


def dtype(cls: type) -> np.dtype[Any]:
    """The dtype of a type's arrays. Unbounded strings, sequences, optional fields and unions are objects."""
    return model_of(cls).dtype


def serialize(sample: object, *, xcdr2: bool = False) -> bytes:
    """A sample as CDR, with its encapsulation header."""
    return _native.serialize(model_of(type(sample)).node, sample, xcdr2)


def deserialize(cls: type[T], payload: bytes) -> T:
    """The sample in a CDR payload with its encapsulation header."""
    sample: T = _native.deserialize(model_of(cls).node, bytes(payload))
    return sample
