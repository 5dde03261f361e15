# SPDX-License-Identifier: Apache-2.0
"""Pickles samples whose class another process cannot import, such as one of a notebook, a function or load_idl().

The pickle describes the class. A process that has the class uses it, and any other makes a dataclass like it.
Pickles on disk name the functions of this module.
"""
from __future__ import annotations

import copyreg
import dataclasses
import enum
import functools
import importlib
import inspect
import pickle
import sys
from typing import Any

import numpy as np

from ._model import Kind, Member, Type

known: dict[bytes, Type] = {}
"""The models of declared classes, by their tokens in this process and in others."""


def equal(left: Any, right: Any) -> bool:
    if isinstance(left, np.ndarray) or isinstance(right, np.ndarray):
        return np.array_equal(left, right)
    if isinstance(left, list) and isinstance(right, list):
        return len(left) == len(right) and all(map(equal, left, right))
    return bool(left == right)


def _names(cls: Any) -> list[str]:
    return [field.name for field in dataclasses.fields(cls)] if dataclasses.is_dataclass(cls) else []


def equal_fields(left: Any, right: Any) -> bool:
    """The comparison of a dataclass, which fails by itself if a field is an array."""
    is_alike = type(left) is type(right) or (
        (isinstance(left, StandIn) or isinstance(right, StandIn))
        and (type(left).__qualname__, _names(left)) == (type(right).__qualname__, _names(right)))
    return is_alike and all(equal(getattr(left, name), getattr(right, name)) for name in _names(left))


class StandIn:
    """The base of a class that was made from a pickle. Its state has the form of the original's, which slots change."""

    __eq__ = equal_fields

    def __getstate__(self) -> Any:
        form = getattr(self, "__apus_state__", dict)
        if form is list:
            return [getattr(self, name) for name in _names(self)]
        return (None, vars(self)) if form is tuple else vars(self)

    def __setstate__(self, state: Any) -> None:
        setattr(type(self), "__apus_state__", type(state))
        if isinstance(state, tuple):
            state = (state[0] or {}) | state[1]
        vars(self).update(zip(_names(self), state) if isinstance(state, list) else state)


def _named(module: Any, name: str) -> Any:
    return functools.reduce(lambda outer, part: getattr(outer, part, None), name.split("."), module)


class Portable:
    """A model that can be pickled."""

    def __init__(self, model: Type) -> None:
        self.model = model

    def __deepcopy__(self, _: object) -> Portable:
        return self

    def __reduce__(self) -> Any:
        model, cls = self.model, self.model.cls
        if type(model) is not Type or "__apus_type__" not in vars(cls) and not model.inner:
            return Portable, (model,)
        if origin := getattr(sys.modules.get(cls.__module__), "__apus_origin__", None):
            return _generated, (origin, cls.__qualname__)
        return _found, (model.token, cls.__module__, cls.__qualname__, _description(model))


@functools.cache
def _description(model: Type) -> bytes:
    fields = {field.name: getattr(model, field.name) for field in dataclasses.fields(model) if field.name != "cls"}
    return pickle.dumps(fields | {
        "inner": model.inner and Portable(model.inner),
        "members": [vars(m) | {"type": Portable(m.type), "default": None} for m in model.members]})


def _generated(module: Any, name: str) -> Portable:
    return Portable(_named(module, name).__apus_type__)


def _stand_in(fields: dict[str, Any], module: str, name: str) -> Type:
    model = Type(**fields | {"inner": fields["inner"] and fields["inner"].model,
                             "members": [Member(**m | {"type": m["type"].model}) for m in fields["members"]]})
    if model.labels:
        base: Any = enum.IntFlag if model.kind == Kind.BITMASK else enum.IntEnum
        model.cls = base(name, [(label, 1 << n if base is enum.IntFlag else n) for label, n in model.labels])
    elif model.kind >= Kind.STRUCT:
        members: list[Any] = ["discriminator"] * bool(model.inner)
        members += [(m.attribute, Any, None) for m in model.members]
        model.cls = dataclasses.make_dataclass(name, members, bases=(StandIn,), eq=False)
    else:
        return model
    model.cls.__module__, model.cls.__name__ = module, name.rpartition(".")[2]
    register(model)
    return model


def _found(token: bytes, module: str, name: str, description: bytes) -> Portable:
    from ._declare import model_of
    if token not in known:
        try:
            model = model_of(_named(importlib.import_module(module), name))
        except (ImportError, TypeError):
            model = _stand_in(pickle.loads(description), module, name)
        known.setdefault(token, model)
    return Portable(known[token])


def _new(portable: Portable, *arguments: Any) -> Any:
    cls = portable.model.cls
    return cls(*arguments) if portable.model.labels else cls.__new__(cls, *arguments)


def _reduce(value: Any) -> Any:
    cls, usual = type(value), value.__reduce_ex__(4)
    module = sys.modules.get(cls.__module__)
    if isinstance(value, BaseException) and not inspect.isfunction(cls.__reduce__):
        # The usual way passes `args` to __init__(), and a received sample has none.
        state = {name: getattr(value, name) for name in _names(cls)}
        return _new, (Portable(cls.__apus_type__), *value.args), vars(value) | state
    # A generated module, which imports apus as _apus, may lie in a folder that only this process knows.
    is_ordinary = getattr(module, "__spec__", None) and cls.__module__ != "__main__" and not hasattr(module, "_apus")
    if is_ordinary and _named(module, cls.__qualname__) is cls:
        return usual
    if isinstance(value, enum.Enum):
        return _new, (Portable(cls.__apus_type__), value.value)
    if usual[0] is not getattr(copyreg, "__newobj__"):
        return usual
    return _new, (Portable(cls.__apus_type__), *usual[1][1:]), *usual[2:]


def register(model: Type) -> None:
    """Gives a declared class its model, and lets its instances be pickled."""
    model.cls.__apus_type__ = known[model.token] = model
    copyreg.dispatch_table.setdefault(model.cls, _reduce)
