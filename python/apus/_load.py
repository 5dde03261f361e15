# SPDX-License-Identifier: Apache-2.0
"""Types from IDL and .msg files, from peers and from recordings."""
from __future__ import annotations

import array
import copyreg
import dataclasses
import enum
import hashlib
import keyword
import os
import re
import subprocess
import sys
import tempfile
import threading
import types
import warnings
import zlib
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from . import _native
from ._declare import Extensibility, Identity
from ._errors import InvalidError, NotFoundError
from ._model import EXTENSIBILITIES, PRIMITIVES, WSTRING_BITS, Form, Kind, Member, Type
from ._pickling import equal_fields

StrPath = str | os.PathLike[str]
_imported: dict[object, Type] = {}
_loading = threading.Lock()


class _Imported(Type):
    """No module has the class of such a type, so the pickle of a value carries the arguments of import_type()."""

    arguments: tuple[Any, ...]

    def __reduce__(self) -> Any:
        return import_type, self.arguments

    def __deepcopy__(self, _: object) -> _Imported:
        return self


def _restore(model: Type, *values: Any) -> Any:
    return model.cls(*values)


def _reduce(value: Any) -> Any:
    names = ["_value_"] if isinstance(value, enum.Enum) else value.__slots__
    return _restore, (getattr(value, "__apus_type__"), *(getattr(value, name) for name in names))


def _identifier(name: str, taken: set[str]) -> str:
    """A name may come from a peer, and dataclasses put names into source code."""
    name = re.sub(r"^(?![A-Za-z])", "x", re.sub(r"\W", "_", name, flags=re.ASCII))
    while keyword.iskeyword(name) or name in taken:
        name += "_"
    taken.add(name)
    return name


def _class_of(model: Type) -> Any:
    name = _identifier((model.name or "").rpartition("::")[2].rstrip("_"), set())
    if model.kind in (Kind.ENUM, Kind.BITMASK):
        is_mask, taken = model.kind == Kind.BITMASK, {"mro"}
        base: Any = enum.IntFlag if is_mask else enum.IntEnum
        return base(name, [(_identifier(label, taken), 1 << n if is_mask else n) for label, n in model.labels])
    fields: list[Any] = [(m.attribute, Any, None if model.inner else dataclasses.field(default_factory=m.initial))
                         for m in model.members]
    return dataclasses.make_dataclass(name, ["discriminator"] * bool(model.inner) + fields, slots=True,
                                      namespace={"__eq__": equal_fields})


def import_type(kind: int, name: str | None, extensibility: int, bit_bound: int, bound: int, default_label: int,
                dims: bytes | None, inner: Type | None, rows: list[Any], identity: Identity) -> Type:
    """The extension calls this for each part of a descriptor, inner parts first. Equal types share a class."""
    key = (kind, name, extensibility, bit_bound, bound, default_label, dims, inner, identity,
           *((*row[:-1], repr(row[-1])) for row in rows))
    if key in _imported:
        return _imported[key]
    has_members, taken = kind >= Kind.STRUCT, {"discriminator"} if inner else set()
    members = [Member(row[0], _identifier(row[0], taken), *row[1:8]) for row in rows * has_members]
    for member, (*_, cases, default) in zip(members, rows):
        member.cases, member.default = tuple(array.array("q", cases or b"")), default
    shape = tuple(array.array("I", dims)) if dims else (bound,) * (kind == Kind.ARRAY)
    model = _Imported(Kind(kind), name, extensibility, bit_bound, bound, default_label, shape, inner, members,
                      [] if has_members else rows, identity)
    model.arguments = (kind, name, extensibility, bit_bound, bound, default_label, dims, inner, rows, identity)
    if has_members or kind in (Kind.ENUM, Kind.BITMASK):
        model.cls = _class_of(model)
        model.cls.__apus_type__ = model
        copyreg.pickle(model.cls, _reduce)
    elif inner and bit_bound == WSTRING_BITS or name == "wstring":
        model.form = Form.TEXT
    elif inner and inner.kind in PRIMITIVES and inner.kind != Kind.CHAR and not inner.is_wchar:
        model.form = Form.ARRAY
    return _imported.setdefault(key, model)


def _folders(path: StrPath | Iterable[StrPath]) -> tuple[str, ...]:
    return tuple(os.path.abspath(each) for each in ([path] if isinstance(path, (str, os.PathLike)) else path))


def load_msg(name: StrPath, path: StrPath | Iterable[StrPath] = ()) -> Any:
    """The class of a ROS 2 message, such as "sensor_msgs/msg/Image" or "src/demo/msg/Scan.msg".

    The files are looked for in the folders of `path`, and then in those of AMENT_PREFIX_PATH.
    """
    name, folders = os.fspath(name), _folders(path)
    if name.endswith(".msg"):
        file = Path(name).resolve(strict=True)
        if file.parent.name != "msg":
            raise InvalidError(f"{name} must lie in PKG/msg, which names its package")
        name, folders = f"{file.parent.parent.name}/msg/{file.stem}", (str(file.parent.parent.parent), *folders)
    return _native.ros_type(name, None, folders, import_type).cls


def _compile(file: Path, options: list[str], output: str, timeout: float | None) -> None:
    back_end = Path(_native.__file__).with_name("libcycloneddsidlapus.so")
    command = ["idlc", "-l", str(back_end), "-f", "python"] if back_end.exists() else ["apus-idlc", "--python"]
    try:
        done = subprocess.run([*command, *options, "-o", output, file], timeout=timeout,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    except subprocess.TimeoutExpired:
        raise InvalidError(f"{file.name} does not compile within {timeout} s") from None
    except FileNotFoundError:
        packages = "cyclonedds-tools" if back_end.exists() else "cyclonedds-tools libapus-dev"
        raise NotFoundError(f"loading {file.name} needs {command[0]} (Debian: apt install {packages}). A module that "
                            "`apus-idlc --python` has written needs no compiler") from None
    if done.returncode:
        raise InvalidError(done.stderr.strip())
    if done.stderr:
        warnings.warn(done.stderr.strip(), stacklevel=4)


def load_idl(file: StrPath, include: StrPath | Iterable[StrPath] = (), *, define: str | Iterable[str] = (),
             extensibility: Extensibility = "final") -> Any:
    """The types and constants of an IDL file, as the module that `apus-idlc --python` would write.

    `define` has macros, as "NAME" or "NAME=VALUE". `extensibility` is for the types that state none.
    """
    if extensibility not in EXTENSIBILITIES:
        raise ValueError(f"extensibility is one of {EXTENSIBILITIES}, not {extensibility!r}")
    options = ["-x", extensibility]
    for flag, values in ("-I", _folders(include)), ("-D", [define] if isinstance(define, str) else define):
        options += [word for value in values for word in (flag, value)]  # idlc 0.10 crashes on many joined ones
    return compile_module(Path(file).resolve(strict=True), options)


def compile_module(file: Path, options: list[str], timeout: float | None = None) -> Any:
    with tempfile.TemporaryDirectory() as folder:
        _compile(file, options, folder, timeout)
        source = next(Path(folder).glob("*.py"))
        name = f"apus_idl_{_identifier(source.stem, set())}_{hashlib.sha256(source.read_bytes()).hexdigest()[:16]}"
        return _module_of(name, zlib.compress(source.read_bytes()))


class _Origin(tuple[str, bytes]):
    """Stands for a module of load_idl() in a pickle, and carries its source."""

    def __reduce__(self) -> Any:
        return _module_of, tuple(self)


def _module_of(name: str, source: bytes) -> types.ModuleType:
    with _loading:
        if name not in sys.modules:
            module = sys.modules[name] = types.ModuleType(name)
            vars(module)["__apus_origin__"] = _Origin((name, source))
            try:
                exec(compile(zlib.decompress(source), name, "exec"), vars(module))
            except BaseException:
                del sys.modules[name]
                raise
        return sys.modules[name]
