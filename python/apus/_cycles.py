# SPDX-License-Identifier: Apache-2.0
"""Ends a replaced reader that only a reference cycle keeps, as after a notebook's cell has run again.

Python looks for cycles while a program allocates objects. A program whose feed that reader has stopped allocates none.
"""
from __future__ import annotations

import gc
import math
import time
import weakref

from ._entity import Entity

TIME_SHARE = 0.1
"""Bounds the cost for a program that keeps creating readers of one topic."""
_newest: weakref.WeakValueDictionary[str, Entity] = weakref.WeakValueDictionary()
_allowed_at = -math.inf
is_due = False


def note(topic: str, reader: Entity) -> None:
    """The program's variable still refers to the older reader, so the collection waits for the next take."""
    global is_due
    if (older := _newest.get(topic)) and older._handle.is_open() and gc.isenabled():
        is_due = True
    _newest[topic] = reader


def collect() -> None:
    global is_due, _allowed_at
    if (start := time.monotonic()) >= _allowed_at:
        is_due = False
        gc.collect()
        _allowed_at = start + (time.monotonic() - start) / TIME_SHARE
