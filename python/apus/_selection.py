# SPDX-License-Identifier: Apache-2.0
"""Takes and reads by instance and state; Reader describes the keywords."""
from __future__ import annotations

from typing import Any

import numpy as np

from . import _native, _times
from ._errors import InvalidError
from ._model import Kind, Type

RUN_MAX = 1024
ALL_STATES = 7


def _with_keys(model: Type, instance: Any) -> Any:
    keys = [m for m in model.members if m.key]
    if not keys:
        raise InvalidError(f"{model.name} has no key, so it has no instances to select")
    is_value = (isinstance(instance, (str, bytes, int, float, list, np.number, np.bool_, np.ndarray, *_times.CLASSES))
                or keys[0].type.kind == Kind.STRUCT and isinstance(instance, keys[0].type.cls))
    if isinstance(instance, model.cls) or not is_value and type(instance) is not tuple:
        return instance
    values = (instance,) if is_value else instance
    if len(values) != len(keys):
        raise ValueError(f"an instance of {model.name} needs the keys {', '.join(m.attribute for m in keys)}")
    return {m.attribute: value for m, value in zip(keys, values)}


class Selection:
    """As struct apus_select."""

    def __init__(self, handle: _native.Handle, model: Type, /, instance: object = None, state: int | None = None,
                 was_read: bool | None = None, is_new: bool | None = None) -> None:
        if state is not None and state not in range(1, ALL_STATES + 1):
            raise ValueError(f"state is an apus.State, or several joined by |, not {state!r}")
        masks = {None: 0, True: 1, False: 2}
        self.handle, self.states = handle, (state or 0, masks[was_read], masks[is_new])
        self.instance = 0 if instance is None else _native.lookup_instance(handle, _with_keys(model, instance))
        self.is_unknown = instance is not None and not self.instance

    def take(self, limit: int, needs_data: bool) -> list[Any]:
        rows: list[Any] = []
        while not self.is_unknown and len(rows) < limit:
            run = min(limit - len(rows), RUN_MAX)
            _, more = _native.access(self.handle, True, not rows, run, self.states, self.instance, False)
            rows += (row for row in more if row[1] or not needs_data)
            if not more:
                break
        return rows

    def read(self) -> list[Any]:
        if self.is_unknown:
            return []
        rows, instance = [], self.instance
        while True:
            instance, more = _native.access(self.handle, False, False, RUN_MAX, self.states, instance,
                                            not self.instance)
            rows += more
            if self.instance or not instance:
                return rows
