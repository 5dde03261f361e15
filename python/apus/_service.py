# SPDX-License-Identifier: Apache-2.0
"""Request and reply."""
from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import AsyncIterator, Iterator
from typing import Any, Generic, TypeVar

from . import _native
from ._declare import deserialize, model_of
from ._entity import Entity
from ._errors import ClosedError, NotFoundError, Timeout
from ._reader import Reader
from ._waiting import PAUSE_MAX, Deadline
from ._writer import Writer

Q = TypeVar("Q")
R = TypeVar("R")


class _Service(Entity):
    def __init__(self, participant: Entity, name: str, request: type, reply: type) -> None:
        is_requester = isinstance(self, Requester)
        models = model_of(request), model_of(reply)
        handle, writer, reader = _native.service(participant._handle, name, models[0].node, models[1].node,
                                                 is_requester)
        super().__init__(handle, participant._children)
        self.name = name
        self._writer: Writer[Any] = Writer(writer, self, name, models[not is_requester], {})
        self._reader: Reader[Any] = Reader(reader, self, name, models[is_requester], {})
        # The library allows one thread at a time in a requester. No holder of this lock waits.
        self._lock = threading.RLock()
        self._replies: dict[int, bytes] = {}


class Requester(_Service, Generic[Q, R]):
    """The client of a service. Any number of threads and tasks may call at the same time."""

    def _send(self, request: Q) -> int:
        if not _native.call(self._handle, "repliers"):
            raise Timeout(f'service "{self.name}" has no replier')
        with self._lock:
            return _native.write(self._writer._handle, request, 0, None, 0)

    def _has_reply(self, seq: int, deadline: Deadline) -> bool:
        with self._lock:
            arrived = dict(iter(lambda: _native.take_reply(self._handle), None))
            self._replies.update(arrived)
        if arrived.keys() - {seq}:
            self._reader._wake()
        if seq not in self._replies and not deadline.left():
            raise Timeout(f'service "{self.name}" has not replied; it may still execute the request')
        return seq in self._replies

    def _finish(self, seq: int) -> bytes:
        with self._lock, contextlib.suppress(NotFoundError, ClosedError):
            if seq not in self._replies:
                _native.call(self._handle, "cancel", seq)
        return self._replies.pop(seq, b"")

    def call(self, request: Q, timeout: float | None = None) -> R:
        """Waits for a replier, sends the request, and returns the first reply."""
        deadline, seq = Deadline(timeout), 0
        while not seq:
            try:
                seq = self._send(request)
            except Timeout:
                if not deadline.left():
                    raise
                time.sleep(deadline.left(PAUSE_MAX))
        try:
            with self._reader._waiter() as waiter:
                while not self._has_reply(seq, deadline):
                    waiter.wait(deadline)
        finally:
            payload = self._finish(seq)
        reply: R = deserialize(self._reader.type, payload)
        return reply

    async def call_async(self, request: Q, timeout: float | None = None) -> R:
        deadline = Deadline(timeout)
        seq = await deadline.retry(lambda: self._send(request))
        try:
            with self._reader._waiter() as waiter:
                while not self._has_reply(seq, deadline):
                    await waiter.wait_async(deadline)
        finally:
            payload = self._finish(seq)
        reply: R = deserialize(self._reader.type, payload)
        return reply


class Request(Generic[Q, R]):
    """One request. It can be answered later, and in any order."""

    def __init__(self, writer: Writer[R], row: tuple[Any, ...]) -> None:
        self.data: Q = row[0]
        self._writer, self._id = writer, row[-1]

    def reply(self, sample: R) -> bool:
        """Returns False if the requester has gone, or has stopped taking its replies."""
        try:
            _native.write(self._writer._handle, sample, self._writer._patience_ns, None, self._id)
        except (NotFoundError, Timeout):
            return False
        return True


class Replier(_Service, Generic[Q, R]):
    """The server of a service."""

    def _next(self) -> Request[Q, R] | None:
        while rows := _native.take(self._reader._handle, 1, True):
            if rows[0][1]:
                return Request(self._writer, rows[0])
        return None

    def requests(self, timeout: float | None = None) -> Iterator[Request[Q, R]]:
        """Iterates until no request has come for `timeout`."""
        while request := self._reader._take(self._next, timeout):
            yield request

    def __iter__(self) -> Iterator[Request[Q, R]]:
        return self.requests()

    async def __aiter__(self) -> AsyncIterator[Request[Q, R]]:
        while request := await self._reader._take_async(self._next, None):
            yield request
