# SPDX-License-Identifier: Apache-2.0
"""Waits that Ctrl-C and close() end, for threads and for asyncio. A timeout is in seconds; None waits for ever."""
from __future__ import annotations

import asyncio
import io
import math
import os
import select
import time
from collections.abc import Callable
from typing import Any, TypeVar

from . import _native
from ._errors import Error, Timeout

T = TypeVar("T")
PAUSE_FIRST, PAUSE_MAX = 0.0005, 0.02
linux: Any = os  # The stubs of mypy 1.0 lack eventfd.


class Deadline:
    def __init__(self, timeout: float | None) -> None:
        if timeout is not None and not timeout >= 0:
            raise ValueError(f"a timeout is None or a number of seconds from 0, not {timeout}")
        self.end = math.inf if timeout is None else time.monotonic() + timeout

    def left(self, most: float = 86400) -> float:
        return max(0, min(self.end - time.monotonic(), most))

    def slice_ns(self) -> int:
        return min(int(self.left() * 1e9), _native.SLICE_NS)

    def block(self, handle: _native.Handle, name: str, count: int = 0, early: type[Error] = Timeout) -> int:
        """Makes a waiting call of the library in slices. Only the last one raises Timeout or `early`."""
        while True:
            try:
                return _native.call(handle, name, self.slice_ns(), count)
            except (Timeout, early):
                if not self.left():
                    raise

    async def retry(self, attempt: Callable[[], T], early: type[Error] = Timeout) -> T:
        """Repeats a call that does not wait, for events that have no descriptor."""
        pause = PAUSE_FIRST
        while True:
            try:
                return attempt()
            except (Timeout, early):
                if not self.left():
                    raise
            await asyncio.sleep(self.left(pause))
            pause = min(2 * pause, PAUSE_MAX)


class Waiter:
    """Waits for the descriptor of an entity, or for wake(). Enter it before looking at the entity."""

    def __init__(self, handle: _native.Handle, waiters: set[Waiter]) -> None:
        self.waiters = waiters
        self.source = io.FileIO(_native.open_fd(handle))
        self.bell = linux.eventfd(0, linux.EFD_CLOEXEC | linux.EFD_NONBLOCK)

    def __enter__(self) -> Waiter:
        self.waiters.add(self)
        return self

    def __exit__(self, *_: object) -> None:
        self.waiters.discard(self)
        self.source.close()

    def __del__(self, close: Callable[[int], None] = os.close) -> None:
        # Another thread may be inside wake() when the wait ends, so the last reference closes the eventfd.
        if hasattr(self, "bell"):
            close(self.bell)

    def wake(self) -> None:
        linux.eventfd_write(self.bell, 1)

    def _clear(self) -> None:
        self.wake()
        linux.eventfd_read(self.bell)

    def wait(self, deadline: Deadline) -> None:
        poll = select.poll()
        poll.register(self.source, select.POLLIN)
        poll.register(self.bell, select.POLLIN)
        poll.poll(deadline.left() * 1000)
        self._clear()

    async def wait_async(self, deadline: Deadline) -> None:
        loop, ready = asyncio.get_running_loop(), asyncio.Event()
        timer = loop.call_later(deadline.left(), ready.set)
        loop.add_reader(self.source, ready.set)
        loop.add_reader(self.bell, ready.set)
        try:
            await ready.wait()
        finally:
            timer.cancel()
            loop.remove_reader(self.source)
            loop.remove_reader(self.bell)
        self._clear()
