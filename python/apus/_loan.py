# SPDX-License-Identifier: Apache-2.0
"""A sample whose arrays lie in a writer's memory; see Writer.loan()."""
from __future__ import annotations

import math
import operator
import weakref
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from . import _native
from ._model import Form, Kind, Member, Type
from ._values import Row, new_sample, packer

Shape = int | tuple[int, ...]


def loanable(model: Type) -> dict[str, Member]:
    return {m.attribute: m for m in model.members if m.type.kind in (Kind.ARRAY, Kind.SEQUENCE)
            and m.type.element.is_flat and m.type.form != Form.TEXT}


def _shapes_of(model: Type, asked: Mapping[str, Shape]) -> dict[str, tuple[int, ...]]:
    members = loanable(model)
    asked = asked or {name: m.type.dims for name, m in members.items() if m.type.dims}
    if not asked or asked.keys() - members.keys():
        raise TypeError(f"name the arrays to loan with their shapes; {model.name} has {', '.join(members) or 'none'}")
    shapes = {name: tuple(map(operator.index, np.atleast_1d(asked[name]))) for name in members if name in asked}
    for name, shape in shapes.items():
        field = members[name].type
        if field.dims not in ((), shape) or min(shape) < 0 or math.prod(shape) > (field.bound or 2**31 - 1):
            raise ValueError(f"{model.name}.{name} cannot have the shape {shape}")
    return shapes


class Draft:
    """Without a loan from the library, the arrays are ordinary ones."""

    def __init__(self, handle: _native.Handle, model: Type, given: Any, asked: Mapping[str, Shape]) -> None:
        self.handle, self.model, shapes = handle, model, _shapes_of(model, asked)
        self.types = {m.attribute: m.type for m in model.members if m.attribute in shapes}
        given = given if given is None else packer(model)(given)
        values = {m.attribute: () if m.attribute in shapes else m.initial() if given is None
                  else getattr(given, m.attribute) for m in model.members}
        # The rows are those of struct part.
        self.parts = np.array([(i, math.prod(shapes[m.attribute]), 0) for i, m in enumerate(model.members)
                               if m.attribute in shapes], np.uint32)
        self.loan = None
        if self.parts[:, 1].all() and (model.is_flat or not any(each.dims for each in self.types.values())):
            self.loan = _native.loan_fields(handle, Row(**values), self.parts)
        fields = self._fields()
        self.roots = [weakref.ref(field.base) for field in fields.values()]
        self.arrays = {name: field.reshape(shapes[name] + self.types[name].element.dtype.shape)
                       for name, field in fields.items()}
        self.fields = self._fields() if self.loan else fields
        self.sample = new_sample(model, (values | self.arrays).values())

    def _fields(self) -> dict[str, NDArray[Any]]:
        """New arrays in the shapes of the fields. NumPy gives each view of an array the base of that array."""
        return {name: (np.frombuffer(self.loan, each.element.dtype, length, start) if self.loan
                       else np.zeros(length, each.element.dtype)).reshape((each.dims or (length,))
                                                                          + each.element.dtype.shape)
                for (name, each), (_, length, start) in zip(self.types.items(), self.parts.tolist())}

    def write(self, patience_ns: int) -> None:
        """A view that the program has kept could change the sample under its readers. Then a copy is written."""
        values = {m.attribute: getattr(self.sample, m.attribute) for m in self.model.members}
        values |= {name: self.fields[name] for name, array in self.arrays.items() if values[name] is array}
        self.detach()
        if (self.loan and all(root() is None for root in self.roots)
                and all(values[name] is field for name, field in self.fields.items())):
            _native.write_loan(self.loan, Row(**values), patience_ns)
        else:
            _native.write(self.handle, Row(**values), patience_ns, None, 0)

    def detach(self) -> None:
        for name in self.arrays:
            object.__setattr__(self.sample, name, None)
        self.arrays = {}
