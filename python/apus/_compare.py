# SPDX-License-Identifier: Apache-2.0
"""Whether a type reads the values that another has written, each into the field of the same name."""
from __future__ import annotations

from collections.abc import Iterator

from ._model import EXTENSIBILITIES, Form, Kind, Member, Type

FINAL, APPENDABLE, MUTABLE = range(3)
# idlc 0.10 describes int8 as char, and uint8 as octet.
ALIKE = {Kind.CHAR: "int8", Kind.INT64: "int64"}


def _kind(model: Type) -> str:
    if model.kind < Kind.STRING:
        return "wchar" if model.is_wchar else ALIKE.get(model.kind, model.dtype.name)
    return "wstring" if model.form == Form.TEXT else f"{model.kind.name.lower()}{list(model.dims) or ''}"


def _pairs(ours: Type, theirs: Type) -> list[tuple[Member, Member]]:
    """The members that meet on the wire, or that should."""
    def meet(i: int, a: Member, k: int, b: Member) -> bool:
        if ours.kind == Kind.UNION:
            return bool({*a.cases} & {*b.cases})
        return a.id == b.id if ours.extensibility == MUTABLE else i == k

    return [(a, b) for i, a in enumerate(ours.members) for k, b in enumerate(theirs.members)
            if a.name == b.name or meet(i, a, k, b)]


def _of_members(ours: Type, theirs: Type, path: str, is_top: bool) -> Iterator[str]:
    kinds = {ours.extensibility, theirs.extensibility}
    if len(kinds) > 1 and (MUTABLE in kinds or not is_top):
        yield f"{path} is {EXTENSIBILITIES[ours.extensibility]}, and was {EXTENSIBILITIES[theirs.extensibility]}"
    for a, b in _pairs(ours, theirs):
        if a.name != b.name:
            yield f"{path}.{a.name} has the place of {b.name}"
        elif ({*a.cases}, a.is_default) != ({*b.cases}, b.is_default) or MUTABLE in kinds and a.id != b.id:
            yield f"{path}.{a.name} had another {'case' if ours.kind == Kind.UNION else 'id'}"
        elif a.optional != b.optional and MUTABLE not in kinds:
            yield f"{path}.{a.name} was {'not ' * a.optional}optional"
        else:
            yield from differences(a.type, b.type, f"{path}.{a.name}", False)
    if FINAL in kinds and len(ours.members) != len(theirs.members):
        yield f"{path} has {len(ours.members)} fields, and had {len(theirs.members)}"


def differences(ours: Type, theirs: Type, path: str, is_top: bool = True) -> Iterator[str]:
    """Bounds and keys change no value, so they do not count."""
    if _kind(ours) != _kind(theirs):
        yield f"{path} is {_kind(ours)}, and was {_kind(theirs)}"
        return
    numbers, names = dict(theirs.labels), {number: name for name, number in theirs.labels}
    for name, number in ours.labels:
        if numbers.get(name, number) != number or names.get(number, name) != name:
            yield f"{path}: {name} is {number}, which was {names.get(number, 'not used')}"
    if ours.inner:
        yield from differences(ours.inner, theirs.element, f"{path}[]", False)
    if ours.kind >= Kind.STRUCT:
        yield from _of_members(ours, theirs, path, is_top)
