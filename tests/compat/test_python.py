# SPDX-License-Identifier: Apache-2.0
"""Goal: a Python program written for a release finds the same names and parameters today.

Method: the release's python.txt has one fact a line: a name, a base class, an enum value, a field, or a way to
pass a parameter. Each must still hold, and no released call may require a further argument.

Usage: test_python.py           checks the package on PYTHONPATH
       test_python.py --record  prints the python.txt of a release
"""
import enum
import inspect
import sys

from interface import VERSION, stored_lines

import apus

PROTOCOLS = {f"__{name}__" for name in "enter exit aenter aexit iter next aiter anext len getitem call".split()}
REQUIRED = " is required"


def call_facts(name, function):
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # written in C
        return
    yield f"{name} is {'awaited' if inspect.iscoroutinefunction(function) else 'called'}"
    for position, p in enumerate(p for p in parameters if p.name != "self"):
        if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
            yield f"{name} takes {p.kind.description}"
            continue
        if p.kind != p.KEYWORD_ONLY:
            yield f"{name} {p.name} has position {position}"
        if p.kind != p.POSITIONAL_ONLY:
            yield f"{name} {p.name} is a keyword"
        yield f"{name} {p.name}" + (REQUIRED if p.default is p.empty else " is optional")


def class_facts(name, cls):
    yield from (f"{name} is a {base.__name__}" for base in cls.__mro__[1:-1]
                if base.__module__ == "builtins" or base.__name__ in apus.__all__)
    if issubclass(cls, enum.Enum):
        yield from (f"{name}.{label} = {member.value!r}" for label, member in cls.__members__.items())
        return
    yield from call_facts(name, cls)
    for base in (base for base in cls.__mro__ if base.__module__.startswith("apus")):
        for member in [*vars(base), *vars(base).get("__annotations__", ())]:
            if not member.startswith("_") or member in PROTOCOLS:
                yield f"{name}.{member}"
                if not member.startswith("_") and inspect.isfunction(getattr(cls, member, None)):
                    yield from call_facts(f"{name}.{member}", getattr(cls, member))


def facts():
    for name in apus.__all__:
        yield name
        if inspect.isclass(thing := getattr(apus, name)):
            yield from class_facts(name, thing)
        elif inspect.isfunction(thing):
            yield from call_facts(name, thing)


def breaks(then):
    now = set(facts())
    calls = {fact.split()[0] for fact in then if fact.endswith((" is called", " is awaited"))}
    return sorted([f"no longer: {fact}" for fact in then - now if not fact.endswith(REQUIRED)]
                  + [f"now: {fact}" for fact in now - then if fact.endswith(REQUIRED) and fact.split()[0] in calls])


def check():
    then = stored_lines("python.txt")
    assert not breaks(then), f"programs of release {VERSION} break:\n" + "\n".join(breaks(then))
    apus.serialize = lambda renamed: None
    assert {line.split(":")[0] for line in breaks(then)} == {"now", "no longer"}, "missed a renamed parameter"
    print(f"{len(then)} facts of release {VERSION}")


if sys.argv[1:] == ["--record"]:
    print("\n".join(sorted(set(facts()))))
else:
    check()
