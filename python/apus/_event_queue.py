# SPDX-License-Identifier: Apache-2.0
"""Event queues: one loop for many readers."""
from __future__ import annotations

import asyncio
import enum
import functools
import threading
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any, NamedTuple

from . import _native
from ._entity import Entity
from ._reader import Reader
from ._service import Replier, Requester
from ._waiting import Deadline
from ._writer import Writer


class EventKind(enum.IntEnum):
    """What an event tells."""

    SAMPLE = 0
    DISPOSED = 1
    UNREGISTERED = 2
    WRITER_MATCHED = 3
    WRITER_GONE = 4
    LOST = 5
    REQUEST = 6
    REPLY = 7
    REQUEST_FAILED = 8
    STORED = 9


class Event(NamedTuple):
    """One event of a queue. Times are nanoseconds since 1970."""

    kind: EventKind
    source: Any
    """The reader, requester, replier or writer."""
    data: Any
    """The sample, request or reply. For a dispose or unregister only its keys count. None for the other kinds."""
    source_time: int
    reception_time: int
    seq: int
    """For the end of a request its number. For STORED the commit point; negative if Writer.commit_point raises."""
    writer: bytes
    lost: int
    """How many samples are missing here."""
    detail: Any
    """For REQUEST the Request, to reply with. For REPLY and REQUEST_FAILED the RequestResult. Otherwise None."""


_KINDS = tuple(EventKind)
_event_of: Callable[[Any], Any] = functools.partial(tuple.__new__, Event)


class EventQueue(Entity):
    """Receives for all its readers, in order of arrival. It keeps them alive, and close() closes them too."""

    def __init__(self, participant: Entity) -> None:
        super().__init__(_native.event_queue(participant._handle), participant._children)
        self._sources: list[tuple[_native.Handle, Entity]] = []
        self._prune_at = 16
        self._has_services = False
        self._lock = threading.Lock()
        self._unseen: Iterator[Event] = iter(())

    def add(self, entity: Reader[Any] | Requester[Any, Any] | Replier[Any, Any] | Writer[Any]) -> None:
        """From now on what it receives becomes events, and its takes and calls fail. A writer gives STORED events."""
        is_service = isinstance(entity, (Requester, Replier))
        source = (entity._reader._handle if isinstance(entity, (Requester, Replier)) else entity._handle, entity)
        with self._lock:
            if len(self._sources) >= self._prune_at:
                self._sources = [each for each in self._sources if not _native.is_deleted(each[0])]
                self._prune_at = 2 * len(self._sources) + 16
            self._sources.append(source)
            try:
                _native.add_source(self._handle, source)
            except Exception:
                self._sources.pop()
                raise
            self._has_services |= is_service
            if isinstance(entity, Requester):
                entity._is_queued = True

    def close(self) -> None:
        super().close()
        for _, source in self._sources:
            source.close()

    def _take(self, wait_ns: int = 0) -> list[Event]:
        with self._lock:
            if events := list(self._unseen):
                return events
            if wait_ns:
                _native.wait_events(self._handle, wait_ns)
            events = list(map(_event_of, _native.take_events(self._handle, _KINDS)))
            if not self._has_services:
                return events
            return [e if e.detail is None else e._replace(detail=e.source._detail_of(e.seq, e.data, e.detail))
                    for e in events]

    def take(self, timeout: float | None = 0) -> list[Event]:
        """Takes the next events, oldest first. It waits up to `timeout` seconds for one."""
        deadline = Deadline(timeout)
        events = self._take()
        while not events and (slice_ns := deadline.slice_ns()):
            events = self._take(slice_ns)
        return events

    async def take_async(self, timeout: float | None = None) -> list[Event]:
        """As take(), for asyncio. By default it waits for an event."""
        deadline = Deadline(timeout)
        await asyncio.sleep(0)
        if events := self._take():
            return events
        with self._ready.watch() as watch:
            while not (events := self._take()) and deadline.left():
                await watch.wait(deadline)
        return events

    def events(self, timeout: float | None = None) -> Iterator[Event]:
        """Iterates until no event has come for `timeout`. The next take gets what a loop has left."""
        while events := self.take(timeout):
            self._unseen = iter(events)
            yield from self._unseen

    async def events_async(self, timeout: float | None = None) -> AsyncIterator[Event]:
        """As events(), for `async for`."""
        while events := await self.take_async(timeout):
            self._unseen = iter(events)
            for event in self._unseen:
                yield event

    def __iter__(self) -> Iterator[Event]:
        return self.events()

    def __aiter__(self) -> AsyncIterator[Event]:
        return self.events_async()
