# SPDX-License-Identifier: Apache-2.0
"""The model of a type, whatever its source. It gives the C layout, the NumPy dtype and the library's descriptor."""
from __future__ import annotations

import array
import enum
import os
import sys
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import numpy as np

from . import _native, _times

EXTENSIBILITIES = ("final", "appendable", "mutable")
WSTRING_BITS = 16
POINTER_BYTES = 8
SIZE_MAX = 1 << 30


class Kind(enum.IntEnum):
    """As enum apus_kind. In an annotation it chooses the type of a number on the wire."""

    BOOL = 1
    OCTET = 2
    CHAR = 3
    INT8 = 4
    UINT8 = 5
    INT16 = 6
    UINT16 = 7
    INT32 = 8
    UINT32 = 9
    INT64 = 10
    UINT64 = 11
    FLOAT32 = 12
    FLOAT64 = 13
    ENUM = 14
    BITMASK = 15
    STRING = 16
    ARRAY = 17
    SEQUENCE = 18
    STRUCT = 19
    UNION = 20


class Form(enum.IntEnum):
    """How an array, a sequence or an int64 appears in Python."""

    LIST = 0
    ARRAY = 1
    BYTES = 2
    TEXT = 3
    TIME = 4


PRIMITIVES: dict[Kind, np.dtype[Any]] = dict(zip(Kind, map(np.dtype, "? u1 S1 i1 u1 i2 u2 i4 u4 i8 u8 f4 f8".split())))


def _aligned(size: int, align: int) -> int:
    return size + -size % align


@dataclass
class Member:
    name: str
    attribute: str
    type: Type
    id: int
    key: bool = False
    optional: bool = False
    external: bool = False
    must_understand: bool = False
    is_default: bool = False
    cases: tuple[int, ...] = ()
    default: Any = None
    offset: int = 0

    @property
    def is_pointer(self) -> bool:
        return self.optional or self.external

    def initial(self) -> Any:
        return None if self.optional else self.type.initial(self.default)


@dataclass(eq=False)
class Type:
    """The fields mean what they do in struct apus_type."""

    kind: Kind
    name: str | None = None
    extensibility: int = 0
    bit_bound: int = 0
    bound: int = 0
    default_label: int = 0
    dims: tuple[int, ...] = ()
    inner: Type | None = None
    members: list[Member] = field(default_factory=list)
    labels: list[tuple[str, int]] = field(default_factory=list)
    identity: tuple[bytes | None, bytes | None] = (None, None)
    form: Form = Form.LIST
    cls: Any = object
    token: bytes = field(default_factory=lambda: os.urandom(12))
    """Identifies the model in pickles."""

    def __post_init__(self) -> None:
        self.size, self.align = self._lay_out()
        if self.size > SIZE_MAX:
            raise TypeError("the type is larger than 1 GiB; use a sequence")

    def __getstate__(self) -> dict[str, Any]:
        """cloudpickle sends a class with its model."""
        return {name: value for name, value in vars(self).items() if name != "node"}

    @property
    def element(self) -> Type:
        assert self.inner
        return self.inner

    @property
    def is_wchar(self) -> bool:
        """Such a value is a str of one character, and a uint16 in arrays."""
        return self.kind == Kind.UINT16 and self.bit_bound == WSTRING_BITS

    def _lay_out(self) -> tuple[int, int]:
        if self.kind < Kind.STRING:
            return self.dtype.itemsize, self.dtype.itemsize
        if self.kind == Kind.STRING:
            return (self.bound + 1, 1) if self.bound else (POINTER_BYTES, POINTER_BYTES)
        if self.kind == Kind.ARRAY:
            return self.bound * self.element.size, self.element.align
        if self.kind == Kind.SEQUENCE:
            return 2 * POINTER_BYTES, POINTER_BYTES
        slots = [(POINTER_BYTES, POINTER_BYTES) if m.is_pointer else (m.type.size, m.type.align) for m in self.members]
        end = head = self.inner.size if self.inner else 0
        widest = max(1, head, *(align for _, align in slots))
        for member, (size, align) in zip(self.members, slots):
            member.offset = widest if self.kind == Kind.UNION else _aligned(end, align)
            end = max(end, member.offset + size)
        return _aligned(end, widest) or 1, widest

    @cached_property
    def is_flat(self) -> bool:
        """Whether a value in C is also a row of an array."""
        if self.kind == Kind.STRUCT:
            return all(m.type.is_flat and not m.is_pointer for m in self.members)
        if self.kind == Kind.ARRAY:
            return self.element.is_flat
        return self.kind < Kind.STRING or self.kind == Kind.STRING and self.bound > 0

    @cached_property
    def has_optionals(self) -> bool:
        return any(m.optional for m in self.members)

    @cached_property
    def dtype(self) -> np.dtype[Any]:
        if self.form == Form.TIME:
            return _times.DTYPES[self.cls]
        if self.kind in PRIMITIVES:
            return PRIMITIVES[self.kind]
        if self.kind < Kind.STRING:
            size = next(size for size in (1, 2, 4, 8) if 8 * size >= (self.bit_bound or 32))
            return np.dtype(f"i{size}" if self.kind == Kind.ENUM else f"u{size}")
        if self.kind == Kind.STRUCT:
            layout: Any = {"names": [m.attribute for m in self.members],
                           "formats": [object if m.is_pointer else m.type.dtype for m in self.members]}
            if self.is_flat:
                layout.update(offsets=[m.offset for m in self.members], itemsize=self.size)
            # NumPy gives an aligned struct without fields an alignment of 0, and then divides by it.
            return np.dtype(layout, align=bool(self.members))
        if not self.is_flat:
            return np.dtype(object)
        # NumPy cuts a long string in silence. A field with room for the NUL lets a write notice that.
        return np.dtype(f"S{self.size}") if self.kind == Kind.STRING else np.dtype((self.element.dtype, self.dims))

    def initial(self, default: Any = None) -> Any:
        """A new value: the default, or else zero."""
        if self.kind == Kind.STRING or self.form == Form.TEXT:
            return default or ""
        if self.kind in (Kind.ARRAY, Kind.SEQUENCE):
            if self.form == Form.LIST:
                return self._initial_list(self.dims or (0,)) if default is None else list(default)
            if isinstance(default, bytes):
                default = np.frombuffer(default, np.uint8)
            dtype = self.element.dtype
            values = np.zeros(self.dims or 0, dtype) if default is None else np.array(default, dtype)
            return values if self.form == Form.ARRAY else values.tobytes()
        if self.kind == Kind.ENUM:
            return self.cls(self.labels[self.default_label][1] if default is None else default)
        if self.kind == Kind.BITMASK:
            return self.cls(default or 0)
        if default is not None:
            return default
        if self.kind == Kind.STRUCT:
            return self.cls(**{m.attribute: m.initial() for m in self.members})
        if self.kind == Kind.UNION:
            return self._initial_union()
        if self.form == Form.TIME:
            return _times.time_of(self.cls, 0)
        return "\0" if self.kind == Kind.CHAR or self.is_wchar else self.dtype.type(0).item()

    def _initial_list(self, dims: tuple[int, ...]) -> Any:
        return [self._initial_list(dims[1:]) for _ in range(dims[0])] if dims else self.element.initial()

    def _initial_union(self) -> Any:
        value = self.element.initial()
        number = 0 if isinstance(value, str) else value
        selected = [m for m in self.members if number in m.cases] or [m for m in self.members if m.is_default]
        return self.cls(value, **{m.attribute: m.initial() for m in selected})

    def add_constant(self, name: str, value: object) -> None:
        if not hasattr(self.cls, name):
            setattr(self.cls, name, value)

    @cached_property
    def node(self) -> _native.Node:
        from ._values import packer, unpacker
        members = tuple((m.name, sys.intern(m.attribute), m.type.node, m.offset, m.id, m.key, m.optional, m.external,
                         m.must_understand, m.is_default, array.array("q", m.cases).tobytes(), m.default)
                        for m in self.members)
        dims = array.array("I", self.dims).tobytes() if len(self.dims) > 1 else None
        labels = {label.value: label for label in self.cls} if self.labels else {}
        return _native.make_node(
            (self.name, self.kind, self.extensibility, self.bit_bound, self.size, self.align, self.bound,
             self.default_label, dims), (self.inner and self.inner.node, members, tuple(self.labels)), self.identity,
            (self.form, self.is_flat, self.cls, labels, packer(self), unpacker(self)))
