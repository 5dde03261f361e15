# SPDX-License-Identifier: Apache-2.0
"""Resolves postponed annotations with the names that they would have seen where their class was defined."""
from __future__ import annotations

import dataclasses
import inspect
import sys
import types
import typing
from collections import Counter
from typing import Any


class Undefined(TypeError):
    """An annotation uses a name that is not defined, or not yet."""


def _classes_of_function(module: str, function: str) -> dict[str, Any]:
    """Only the classes of a function that has returned can still be found. One that it made twice is ambiguous."""
    classes: dict[int, type] = {}
    pending: list[type] = [object]
    while pending:
        new = {id(cls): cls for cls in type.__subclasses__(pending.pop()) if id(cls) not in classes}
        classes |= new
        pending += new.values()
    own = [cls for cls in classes.values() if cls.__qualname__ == f"{function}.<locals>.{cls.__name__}"
           and cls.__module__ == module]
    # dataclass(slots=True) leaves its draft behind, which shares the fields with the later class.
    own = list({id(vars(cls).get("__dataclass_fields__", cls)): cls for cls in own}.values())
    counts = Counter(cls.__name__ for cls in own)
    return {cls.__name__: cls if counts[cls.__name__] == 1 else dataclasses.MISSING for cls in own}


def _outer_names(cls: type) -> dict[str, Any]:
    """The names of the module, hidden by those of the enclosing functions."""
    running: dict[str, types.FrameType] = {}
    frame = sys._getframe().f_back
    while frame:
        if frame.f_globals.get("__name__") == cls.__module__:
            running.setdefault(frame.f_code.co_qualname, frame)
        frame = frame.f_back
    names = dict(getattr(sys.modules.get(cls.__module__), "__dict__", {}))
    for each in running.values():
        names = each.f_globals | names
    parts = cls.__qualname__.split(".<locals>.")
    for count in range(1, len(parts)):
        function = ".<locals>.".join(parts[:count])
        names |= running[function].f_locals if function in running else _classes_of_function(cls.__module__, function)
    # Python itself hides the names of an enclosing class, so those only fill gaps.
    outer: Any = names
    for name in parts[-1].split(".")[:-1]:
        outer = getattr(outer.get(name), "__dict__", {})
        names = {key: value for key, value in outer.items() if isinstance(value, type)} | names
    return {name: value for name, value in names.items() if value is not dataclasses.MISSING}


def _names_of(cls: type) -> dict[str, Any]:
    """No field, method or constant of the class hides a type of the same name."""
    names = _outer_names(cls)
    return names | {name: value for name, value in vars(cls).items() if name not in vars(cls)["__dataclass_fields__"]
                    and (isinstance(value, type) or not (inspect.isroutine(value) or inspect.isdatadescriptor(value)
                                                         or isinstance(names.get(name), type)))}


def hints_of(cls: type) -> dict[str, Any]:
    """The annotation of each field of a dataclass."""
    hints: dict[str, Any] = {}
    scopes: dict[type, dict[str, Any]] = {}
    for field in dataclasses.fields(cls):
        owner = next(base for base in reversed(cls.__mro__)
                     if field in vars(base).get("__dataclass_fields__", {}).values())
        is_postponed = not isinstance(field.type, type) and any(quote in repr(field.type) for quote in "'\"")
        if is_postponed and owner not in scopes:
            scopes[owner] = _names_of(owner)
        holder: Any = types.SimpleNamespace(__annotations__={"hint": field.type})
        try:
            hints[field.name] = typing.get_type_hints(holder, scopes.get(owner, {}), {}, include_extras=True)["hint"]
        except NameError as error:
            raise Undefined(f"{cls.__name__}.{field.name}: {error}. Inside a function, decorate the class with "
                            "@apus.struct, which sees the function's names") from None
        except TypeError as error:
            raise TypeError(f"{cls.__name__}.{field.name}: {error}") from None
    return hints
