# SPDX-License-Identifier: Apache-2.0
"""Waits that Ctrl-C and close() end, for threads and for asyncio. A timeout is in seconds; None waits for ever."""
from __future__ import annotations

import asyncio
import contextlib
import enum
import io
import math
import os
import select
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from . import _native
from ._errors import ClosedError, Error, LimitError, Timeout

T = TypeVar("T")
DAY = 86400
"""The longest sleep. poll() takes no more than 24 days."""
TURN_MIN, TURN_MAX = 0.001, 0.01
linux: Any = os  # The stubs of mypy 1.0 lack eventfd.


class Deadline:
    def __init__(self, timeout: float | None) -> None:
        if timeout is not None and not timeout >= 0:
            raise ValueError(f"a timeout is None or a number of seconds from 0, not {timeout}")
        self.end = math.inf if timeout is None else time.monotonic() + timeout

    def left(self, most: float = DAY) -> float:
        return max(0, min(self.end - time.monotonic(), most))

    def slice_ns(self) -> int:
        return min(int(self.left() * 1e9), _native.SLICE_NS)

    def block(self, handle: _native.Handle, name: str, count: int = 0, early: type[Error] = Timeout) -> int:
        """Makes a waiting call of the library in slices. Only the last one raises Timeout or `early`."""
        state = bytearray(_native.WAIT_STATE_BYTES)
        while True:
            try:
                return _native.call(handle, name, self.slice_ns(), count, state)
            except (Timeout, early):
                if not self.left():
                    raise


class Turn:
    """Limits how long a reader with samples keeps its thread. After a long wait for others, it gets longer."""

    def __init__(self) -> None:
        self.waits_since = math.inf

    def begin(self, least: float = 0) -> float:
        """Returns the end of the turn."""
        now, since, self.waits_since = time.monotonic(), self.waits_since, math.inf
        return now + max(least, TURN_MIN, min((now - since) / 2, TURN_MAX))

    def give_way(self) -> None:
        self.waits_since = time.monotonic()


class Source(enum.IntEnum):
    READY = 0
    """A reader has samples, or a participant has callbacks to run."""
    READY_OR_LOSS = 1
    """A reader has samples, or has lost one."""
    ARRIVAL = 2
    """A reader has got or lost a sample, or the state of an instance has changed."""
    PROGRESS = 3
    """A wait for a match, an acknowledgement or room may have ended."""


class _Descriptor:
    def __init__(self, handle: _native.Handle, source: Source) -> None:
        self.event = None if source == Source.READY else _native.open_event(handle, source)
        self.file = io.FileIO(_native.open_fd(self.event or handle))

    def arm(self, deadline: Deadline) -> float:
        """Returns the seconds until the deadline, or until an expiring sample makes room."""
        return deadline.left(min(_native.arm_event(self.event) / 1e9, DAY) if self.event else DAY)

    def reset(self) -> None:
        if self.event:
            with contextlib.suppress(ClosedError):
                _native.reset_event(self.event)

    def release(self) -> None:
        """Lets the endpoint be deleted. The descriptor stays open for its user."""
        if self.event:
            self.event.close()


class Waiter(_Descriptor):
    """Lets one thread wait for the descriptor, or for wake()."""

    def __init__(self, handle: _native.Handle, source: Source) -> None:
        self.bell = linux.eventfd(0, linux.EFD_CLOEXEC | linux.EFD_NONBLOCK)
        super().__init__(handle, source)

    def __del__(self, close: Callable[[int], None] = os.close) -> None:
        # Another thread may be inside wake() when the wait ends, so the last reference closes the eventfd.
        if hasattr(self, "bell"):
            close(self.bell)
        if hasattr(self, "file"):
            self.file.close()

    def wake(self, key: object = None) -> None:
        linux.eventfd_write(self.bell, 1)

    def wait(self, deadline: Deadline) -> None:
        poll = select.poll()
        poll.register(self.file, select.POLLIN)
        poll.register(self.bell, select.POLLIN)
        poll.poll(self.arm(deadline) * 1000)
        self.wake()
        linux.eventfd_read(self.bell)
        self.reset()


class Watch(_Descriptor):
    """Lets all tasks of one event loop wait for the descriptor, or for wake()."""

    def __init__(self, handle: _native.Handle, source: Source, on_ready: Callable[[], None] | None) -> None:
        super().__init__(handle, source)
        self.loop, self.users = asyncio.get_running_loop(), 0
        self.futures: dict[object, asyncio.Future[None]] = {}
        self.queue = asyncio.Lock()
        self.loop.add_reader(self.file, on_ready or self._on_ready)

    def _on_ready(self) -> None:
        self.reset()
        self._resolve(None)

    def _resolve(self, key: object) -> None:
        for each in list(self.futures) if key is None else [key]:
            if (future := self.futures.pop(each, None)) and not future.done():
                future.set_result(None)

    def wake(self, key: object = None) -> None:
        """Ends the wait with this key, or all. Any thread may call it, also after the loop has closed."""
        if asyncio._get_running_loop() is self.loop:
            return self._resolve(key)
        with contextlib.suppress(RuntimeError):
            self.loop.call_soon_threadsafe(self._resolve, key)

    async def wait(self, deadline: Deadline, key: object = None) -> None:
        key, seconds = key or object(), self.arm(deadline)
        future = self.futures[key] = self.loop.create_future()
        timer = self.loop.call_later(seconds, self._resolve, key)
        try:
            await future
        finally:
            timer.cancel()
            self.futures.pop(key, None)


class Signal:
    """One source of events of an entity. Enter waiter() or watch() before looking at the entity."""

    def __init__(self, handle: _native.Handle, source: Source) -> None:
        self.handle, self.source = handle, source
        self.users: dict[object, Waiter | Watch] = {}
        self.queue = threading.Lock()

    def wake(self, key: object = None) -> None:
        for user in self.users.copy().values():
            user.wake(key)

    def close(self) -> None:
        for user in self.users.copy().values():
            user.release()
            user.wake()

    @contextlib.contextmanager
    def waiter(self) -> Iterator[Waiter]:
        waiter = Waiter(self.handle, self.source)
        self.users[waiter] = waiter
        try:
            yield waiter
        finally:
            self.users.pop(waiter).release()

    @contextlib.contextmanager
    def watch(self, on_ready: Callable[[], None] | None = None) -> Iterator[Watch]:
        """With `on_ready`, the descriptor wakes no task by itself."""
        loop = asyncio.get_running_loop()
        if not isinstance(watch := self.users.get(loop), Watch):
            watch = self.users[loop] = Watch(self.handle, self.source, on_ready)
        watch.users += 1
        try:
            yield watch
        finally:
            watch.users -= 1
            if not watch.users:
                self.users.pop(loop).release()
                loop.remove_reader(watch.file)
                watch.file.close()

    async def retry(self, attempt: Callable[[], T], deadline: Deadline, early: type[Error] = Timeout) -> T:
        """Repeats a call that does not wait, after each PROGRESS. Only the last attempt raises Timeout or `early`."""
        try:
            return attempt()
        except Error as error:
            if not _would_wait(error, early) or not deadline.left():
                raise
        with self.watch() as watch:
            while True:
                await watch.wait(deadline)
                try:
                    return attempt()
                except Error as error:
                    if not _would_wait(error, early) or not deadline.left():
                        raise

    async def retry_in_order(self, attempt: Callable[[], T], deadline: Deadline) -> T:
        """As retry(), for calls that wait for the same room. An event wakes only the oldest, however many wait."""
        with contextlib.suppress(Timeout, LimitError):
            return attempt()
        with self.watch() as watch:
            try:
                async with asyncio.timeout(deadline.left(math.inf)):
                    await watch.queue.acquire()
            except TimeoutError:
                return attempt()
            try:
                return await self.retry(attempt, deadline)
            finally:
                watch.queue.release()

    def retry_blocking(self, attempt: Callable[[], T], deadline: Deadline) -> T:
        """As retry_in_order(), for threads. Only one of them holds descriptors."""
        with contextlib.suppress(Timeout):
            return attempt()
        if self.queue.acquire(timeout=deadline.left(threading.TIMEOUT_MAX)):
            try:
                with self.waiter() as waiter:
                    while deadline.left():
                        waiter.wait(deadline)
                        with contextlib.suppress(Timeout):
                            return attempt()
            finally:
                self.queue.release()
        return attempt()


def _would_wait(error: Error, early: type[Error]) -> bool:
    """As would_wait() in write.c."""
    return isinstance(error, (Timeout, early)) or isinstance(error, LimitError) and "max_blocking_ns" in str(error)
