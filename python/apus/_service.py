# SPDX-License-Identifier: Apache-2.0
"""Request and reply."""
from __future__ import annotations

import contextlib
import math
import threading
from collections.abc import AsyncIterator, Iterator
from typing import Any, Generic, NamedTuple, TypeVar

from . import _native
from ._declare import deserialize, model_of
from ._entity import Entity
from ._errors import ClosedError, Error, InvalidError, NotFoundError, Timeout, error_of
from ._reader import Reader
from ._waiting import Deadline, Source, Waiter
from ._writer import Writer

Q = TypeVar("Q")
R = TypeVar("R")
GUID_BYTES = 16
TIMED_OUT, LOST = -4, -19


class RequestResult(NamedTuple):
    """How a request of Requester.send() has ended."""

    user: Any
    """As given to send()."""
    error: Error | None
    """Timeout at the deadline, or LostError once the repliers have gone. None with a reply."""
    sent_time: int
    """In nanoseconds since 1970."""


class _Service(Entity):
    def __init__(self, participant: Entity, name: str, request: type, reply: type) -> None:
        is_requester = isinstance(self, Requester)
        models = model_of(request), model_of(reply)
        handle, writer, reader = _native.service(participant._handle, name, models[0].node, models[1].node,
                                                 is_requester)
        super().__init__(handle, participant._children)
        self.name = name
        """The name of the service."""
        self._writer: Writer[Any] = Writer(writer, self, name, models[not is_requester], {})
        self._reader: Reader[Any] = Reader(reader, self, name, models[is_requester], {})

    def __repr__(self) -> str:
        return f"<apus.{type(self).__name__} {self.name!r}>"


class Requester(_Service, Generic[Q, R]):
    """The client of a service. Any number of threads and tasks may call at the same time."""

    def __init__(self, participant: Entity, name: str, request: type, reply: type) -> None:
        # The library allows one thread at a time in a requester. Only send() waits with this lock.
        self._lock = threading.RLock()
        self._replies: dict[int, tuple[int, bytes]] = {}
        # The first of the waiting threads watches the descriptor, and the others wait for their event.
        self._threads: dict[int, threading.Event] = {}
        self._waiter: Waiter | None = None
        self._users: dict[int, Any] = {}
        self._is_queued = False
        super().__init__(participant, name, request, reply)

    def close(self) -> None:
        """Ends the requester. Its pending calls raise ClosedError."""
        super().close()
        waiter, self._waiter = self._waiter, None
        if waiter:
            waiter.wake()

    @property
    def repliers(self) -> list[bytes]:
        """The GUIDs of the repliers that are matched now."""
        guids = _native.repliers(self._handle)
        return [guids[at:at + GUID_BYTES] for at in range(0, len(guids), GUID_BYTES)]

    def _send(self, request: Q, deadline: Deadline, replier: bytes | None) -> int:
        if self._is_queued:
            raise InvalidError(f'requester "{self.name}" is in an event queue; use send()')
        if replier is None and not _native.call(self._handle, "repliers"):
            raise Timeout(f'service "{self.name}" has no replier')
        return self._write(request, deadline, replier, 0)

    def _write(self, request: Q, deadline: Deadline, replier: bytes | None, patience_ns: int) -> int:
        if replier is not None and len(replier) != GUID_BYTES:
            raise InvalidError("a replier is named by a GUID from Requester.repliers")
        left = deadline.left(math.inf)
        timeout_ns = max(1, math.ceil(left * 1e9)) if left < 1e9 else None
        with self._lock:
            return _native.write(self._writer._handle, request, min(patience_ns, timeout_ns or patience_ns), timeout_ns,
                                 bytes(replier) if replier else 0)

    def wait_replier(self, timeout: float | None = None) -> None:
        """Waits until a replier is matched."""
        def check() -> None:
            if not _native.call(self._handle, "repliers"):
                raise Timeout(f'service "{self.name}" has no replier')

        self._writer._progress.retry_blocking(check, Deadline(timeout))

    def send(self, request: Q, timeout: float | None = None, *, replier: bytes | None = None, user: Any = None) -> int:
        """Sends a request to the repliers that are matched, and returns its number. The requester must be in an
        EventQueue, which gets one REPLY or REQUEST_FAILED for it. The options are those of call()."""
        if not self._is_queued:
            raise InvalidError(f'requester "{self.name}" is in no event queue; add it to one, or use call()')
        with self._lock:
            seq = self._write(request, Deadline(timeout), replier, self._writer._patience_ns)
            self._users[seq] = user
        return seq

    def _detail_of(self, seq: int, _data: object, end: tuple[int, int]) -> RequestResult:
        with self._lock:
            return RequestResult(self._users.pop(seq, None), self._failure(end[0]) if end[0] else None, end[1])

    def _collect(self) -> None:
        """Takes all replies, and wakes only their callers."""
        with self._lock:
            while reply := _native.take_reply(self._handle):
                seq, self._replies[reply[0]] = reply[0], reply[1:]
                if seq not in self._threads:
                    self._reader._ready.wake(seq)
                elif seq == next(iter(self._threads)) and (waiter := self._waiter):
                    waiter.wake()
                else:
                    self._threads[seq].set()

    def _on_ready(self) -> None:
        try:
            self._collect()
        except Error:
            self._reader._ready.wake()  # Each task then meets the error itself.

    def _has_reply(self, seq: int, deadline: Deadline) -> bool:
        if seq not in self._replies:
            self._collect()
        if seq not in self._replies and not deadline.left():
            raise self._failure(TIMED_OUT)
        return seq in self._replies

    def _finish(self, seq: int) -> tuple[int, bytes]:
        with self._lock, contextlib.suppress(NotFoundError, ClosedError):
            if self._threads.pop(seq, None) and self._threads:
                next(iter(self._threads.values())).set()
            if seq not in self._replies:
                _native.call(self._handle, "cancel", seq)
        return self._replies.pop(seq, (0, b""))

    def _failure(self, code: int) -> Error:
        cause = {TIMED_OUT: "has not replied", LOST: "has lost its repliers"}.get(code, "has sent a malformed reply")
        return error_of(code, f'service "{self.name}" {cause}; it may have executed the request')

    def _reply_of(self, code: int, payload: bytes) -> R:
        if code:
            raise self._failure(code)
        reply: R = deserialize(self._reader.type, payload)
        return reply

    def call(self, request: Q, timeout: float | None = None, *, replier: bytes | None = None) -> R:
        """Waits for a replier, sends the request, and returns the first reply.

        With one of `repliers`, only that one gets the request. The call raises Timeout at the deadline, and
        LostError once the repliers have gone. The request may have been executed in both cases.
        """
        deadline = Deadline(timeout)
        with self._lock:
            waiter = self._waiter = self._waiter or Waiter(self._reader._handle, Source.READY)
        seq = self._writer._progress.retry_blocking(lambda: self._send(request, deadline, replier), deadline)
        try:
            with self._lock:
                event = self._threads[seq] = threading.Event()
                next(iter(self._threads.values())).set()
            while not self._has_reply(seq, deadline):
                if event.wait(deadline.left()) and not self._has_reply(seq, deadline):
                    waiter.wait(deadline)
        finally:
            end = self._finish(seq)
        return self._reply_of(*end)

    async def call_async(self, request: Q, timeout: float | None = None, *, replier: bytes | None = None) -> R:
        """As call(), for asyncio."""
        deadline = Deadline(timeout)
        # The descriptor is opened first, so that no request is sent whose reply cannot be awaited.
        with self._reader._ready.watch(self._on_ready) as watch:
            seq = await self._writer._progress.retry_in_order(lambda: self._send(request, deadline, replier), deadline)
            try:
                while not self._has_reply(seq, deadline):
                    await watch.wait(deadline, key=seq)
            finally:
                end = self._finish(seq)
        return self._reply_of(*end)


class Request(Generic[Q, R]):
    """One request. It can be answered later, and in any order."""

    def __init__(self, writer: Writer[R], row: tuple[Any, ...], replier: Entity | None = None) -> None:
        self.data: Q = row[0]
        """The request's sample."""
        self._replier, self._writer, self._id = replier, writer, row[-1]

    def reply(self, sample: R) -> bool:
        """Returns False if the requester has gone, or has stopped taking its replies."""
        try:
            _native.write(self._writer._handle, sample, self._writer._patience_ns, None, self._id)
        except (NotFoundError, Timeout):
            return False
        return True


class Replier(_Service, Generic[Q, R]):
    """The server of a service."""

    @property
    def guid(self) -> bytes:
        """Its name among Requester.repliers."""
        return _native.guid(self._writer._handle)

    def _detail_of(self, _seq: int, data: Q, request_id: bytes) -> Request[Q, R]:
        return Request(self._writer, (data, request_id), self)

    def _next(self) -> Request[Q, R] | None:
        while rows := _native.take(self._reader._handle, 1, True):
            if rows[0][1]:
                return Request(self._writer, rows[0], self)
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
