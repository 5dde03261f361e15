# SPDX-License-Identifier: Apache-2.0
"""Writes the TypeInformation and the TypeMapping of a type (XTypes 1.3 §7.3.4 and annex B), so that peers learn it."""
from __future__ import annotations

import contextlib
import hashlib
import re
import struct
from collections.abc import Iterator

from ._model import WSTRING_BITS, Kind, Member, Type

MINIMAL, COMPLETE, BOTH = 0xf1, 0xf2, 0xf3
# Interop: Cyclone DDS 0.10 has no int8 and uint8. Its idlc describes them as char and octet. A char is text, so a
# type with an int8 gets the standard objects, which the library hides from that version (control/types/traits.c).
CODES = {Kind.BOOL: 0x01, Kind.OCTET: 0x02, Kind.UINT8: 0x02, Kind.INT16: 0x03, Kind.INT32: 0x04, Kind.INT64: 0x05,
         Kind.UINT16: 0x06, Kind.UINT32: 0x07, Kind.UINT64: 0x08, Kind.FLOAT32: 0x09, Kind.FLOAT64: 0x0a,
         Kind.CHAR: 0x10, Kind.INT8: 0x0c}
STANDARD_UINT8, CHAR16 = 0x0d, 0x11
NAMED = {Kind.ENUM: 0x40, Kind.BITMASK: 0x41, Kind.STRUCT: 0x51, Kind.UNION: 0x52}
STRING8, STRING16, SEQUENCE, ARRAY = 0x70, 0x72, 0x80, 0x90
DISCARD, EXTERNAL, OPTIONAL, MUST_UNDERSTAND, KEY, DEFAULT = 0x01, 0x04, 0x08, 0x10, 0x20, 0x40


def _md5(data: bytes | bytearray) -> bytes:
    return hashlib.md5(data, usedforsecurity=False).digest()


def _parts(type: Type) -> set[Type]:
    found, pending = {type}, [type]
    while pending:
        outer = pending.pop()
        new = {outer.inner or outer, *(m.type for m in outer.members)} - found
        found |= new
        pending += new
    return found


def _has_int8(type: Type) -> bool:
    return any(part.kind == Kind.INT8 for part in _parts(type))


class _Cdr(bytearray):
    """XCDR2, little-endian."""

    def put(self, codes: str, *values: int) -> None:
        for code, value in zip(codes, values, strict=True):
            self.extend(bytes(-len(self) % struct.calcsize(code)) + struct.pack("<" + code, value))

    def put_text(self, text: str) -> None:
        self.put("I", len(text.encode()) + 1)
        self.extend(text.encode() + b"\0")

    @contextlib.contextmanager
    def delimited(self, count: int | None = None) -> Iterator[None]:
        """A part behind a DHEADER; with a count, a sequence."""
        self.put("I", 0)
        start = len(self)
        if count is not None:
            self.put("I", count)
        yield
        struct.pack_into("<I", self, start - 4, len(self) - start)


class _Objects:
    """The minimal or the complete objects of a type and of those that it uses."""

    def __init__(self, top: Type, equivalence: int) -> None:
        self.equivalence, self.is_standard = equivalence, _has_int8(top)
        self.codes = CODES | {Kind.UINT8: STANDARD_UINT8} if self.is_standard else CODES
        self.ids: dict[Type, bytes] = {}
        self.objects: dict[bytes, bytes] = {}
        self.id_of(top)
        self.order = list(dict.fromkeys(self.ids.values()))

    def id_of(self, type: Type) -> bytes:
        if type not in self.ids:
            self.ids[type] = b""  # A type stands in front of those that it uses.
            out = _Cdr()
            with out.delimited():
                out.put("BB", self.equivalence, NAMED[type.kind])
                with out.delimited() if type.kind == Kind.BITMASK else contextlib.nullcontext():
                    self.put_object(out, type)
            self.ids[type] = bytes([self.equivalence]) + _md5(out)[:14]
            self.objects[self.ids[type]] = bytes(out)
        return self.ids[type]

    def put_id(self, out: _Cdr, type: Type) -> None:
        if type.kind in CODES or type.kind in NAMED:
            out.extend(self.id_of(type) if type.kind in NAMED else [CHAR16 if type.is_wchar else self.codes[type.kind]])
            return
        is_wide = type.bit_bound == WSTRING_BITS
        bounds = type.dims or (type.bound >> is_wide,)
        is_large = max(bounds) > 255
        codes = "BI"[is_large] * len(bounds)
        if type.kind == Kind.STRING or is_wide:
            out.put("B" + codes, (STRING16 if is_wide else STRING8) + is_large, *bounds)
            return
        leaf = type
        while leaf.kind in (Kind.ARRAY, Kind.SEQUENCE):
            leaf = leaf.element
        out.put("BBH", (ARRAY if type.dims else SEQUENCE) + is_large, self.equivalence if leaf.kind in NAMED else BOTH,
                DISCARD)
        if type.dims:
            out.put("I", len(bounds))
        out.put(codes, *bounds)
        self.put_id(out, type.element)

    def put_no_annotations(self, out: _Cdr) -> None:
        out.extend(b"\0\0" * (self.equivalence == COMPLETE))

    def put_name(self, out: _Cdr, name: str) -> None:
        if self.equivalence == COMPLETE:
            out.put_text(name)
        else:
            out.extend(_md5(name.encode())[:4])
        self.put_no_annotations(out)

    def put_member(self, out: _Cdr, m: Member, is_case: bool) -> None:
        out.put("IH", m.id, DISCARD | EXTERNAL * m.external | OPTIONAL * m.optional | KEY * m.key
                | MUST_UNDERSTAND * (m.must_understand or m.key and not self.is_standard) | DEFAULT * m.is_default)
        self.put_id(out, m.type)
        if is_case:
            out.put("I" * (1 + len(m.cases)), len(m.cases), *(case & 0xffffffff for case in m.cases))
        self.put_name(out, m.name)

    def put_label(self, out: _Cdr, type: Type, index: int) -> None:
        name, value = type.labels[index]
        if type.kind == Kind.BITMASK:
            out.put("HH", value, 0)
        else:
            with out.delimited():
                out.put("iH", value, DEFAULT * (index == type.default_label and (index > 0 or self.is_standard)))
        self.put_name(out, name)

    def put_object(self, out: _Cdr, type: Type) -> None:
        out.put("H", 1 << type.extensibility)
        with out.delimited():
            if type.kind == Kind.STRUCT:
                out.put("B", 0)  # no base
            elif type.labels:
                out.put("H", type.bit_bound or 32)
            self.put_no_annotations(out)
            if self.equivalence == COMPLETE:
                out.put_text(type.name or "")
        if type.kind == Kind.UNION:
            with out.delimited():
                out.put("H", DISCARD | MUST_UNDERSTAND)
                self.put_id(out, type.element)
                self.put_no_annotations(out)
        with out.delimited(len(type.members) + len(type.labels)):
            for member in type.members:
                with out.delimited():
                    self.put_member(out, member, type.kind == Kind.UNION)
            for index in range(len(type.labels)):
                with out.delimited():
                    self.put_label(out, type, index)

    def put_id_with_size(self, out: _Cdr, id: bytes) -> None:
        with out.delimited():
            out.extend(id)
            out.put("I", len(self.objects[id]))

    def put_information(self, out: _Cdr) -> None:
        first, *others = self.order
        out.put("I", 0x40001001 if self.equivalence == MINIMAL else 0x40001002)  # EMHEADER
        with out.delimited(), out.delimited():
            self.put_id_with_size(out, first)
            out.put("I", len(others))
            with out.delimited(len(others)):
                for id in others:
                    self.put_id_with_size(out, id)

    def put_pairs(self, out: _Cdr) -> None:
        with out.delimited(len(self.order)):
            for id in self.order:
                out.extend(id + bytes(-(len(out) + len(id)) % 4) + self.objects[id])


def corrects(type: Type, mapping: bytes) -> bool:
    """Whether identity_of() should replace the objects of idlc, in which an int8 is a char or an alias of it.

    The model lacks base structs, appendable enums and the typedefs inside an array, so those types keep their objects.
    """
    if not _has_int8(type) or re.search(rb"\xf2(\x51.\0.{4}\xf2|\x40\x02\0|\x41\0\0.{4}\x02\0)", mapping, re.S):
        return False
    typedefs = mapping.count(b"\xf2\x30\0\0") - (b"apus_int8\0" in mapping)  # The back-end has added that alias.
    return not typedefs or all(len(part.dims) < 2 for part in _parts(type))


def identity_of(type: Type) -> tuple[bytes, bytes]:
    minimal, complete = _Objects(type, MINIMAL), _Objects(type, COMPLETE)
    information, mapping = _Cdr(), _Cdr()
    with information.delimited():
        for objects in (minimal, complete):
            objects.put_information(information)
            objects.put_pairs(mapping)
    with mapping.delimited(len(complete.ids)):
        for part, id in complete.ids.items():
            mapping.extend(id + minimal.ids[part])
    return bytes(information), bytes(mapping)
