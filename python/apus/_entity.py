# SPDX-License-Identifier: Apache-2.0
"""What participants, writers, readers and services have in common."""
from __future__ import annotations

import builtins
import contextlib
import inspect
import warnings
import weakref
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Generic, Self, TypeVar

from . import _native
from ._errors import Error, Timeout
from ._model import Type
from ._waiting import Deadline, Signal, Source, Turn
from ._words import Value, qos_words

T = TypeVar("T")


def listing(handle: _native.Handle, what: str, width: int) -> list[list[str]]:
    fields = _native.listing(handle, what).split("\0")[:-1]
    return [fields[i:i + width] for i in range(0, len(fields), width)]


@dataclass(frozen=True)
class EndpointInfo:
    """A writer or reader of the domain. `qos` has the words of `apus pub --qos`."""

    guid: bytes
    user_data: bytes
    is_local: bool
    is_writer: bool
    topic: str
    type_name: str
    qos: str
    filter: str


def endpoints_of(participant: _native.Handle) -> list[EndpointInfo]:
    return [EndpointInfo(bytes.fromhex(guid), bytes.fromhex(data), bool(local), bool(writer), *rest)
            for guid, data, local, writer, *rest in listing(participant, "endpoints", 8)]


def _policy_of(endpoint: EndpointInfo, policy: str) -> str:
    """The word for that policy, or all words if it has none."""
    words = (word for word in endpoint.qos.split(",") if word.startswith(policy + "="))
    return endpoint.type_name if policy == "type" else next(words, endpoint.qos)


@dataclass(frozen=True)
class Mismatch:
    """An endpoint that does not match, the first policy that differs, such as "type", and the reason as a sentence."""

    endpoint: EndpointInfo
    policy: str
    reason: str

    def __str__(self) -> str:
        kind = "writer" if self.endpoint.is_writer else "reader"
        return f"{kind} {self.endpoint.guid.hex()} differs in {self.policy}: {self.reason}"


class Entity:
    """Any thread may use an entity or close it. It ends with its participant, or when nothing refers to it."""

    def __init__(self, handle: _native.Handle, siblings: dict[int, Entity]) -> None:
        self._handle, self._siblings = handle, siblings
        self._children: dict[int, Entity] = {}
        """The children that live as long as this entity."""
        self._loose_children: dict[int, weakref.ref[Entity]] = {}
        self._loose_siblings: dict[int, weakref.ref[Entity]] = {}
        self._ready, self._arrival = Signal(handle, Source.READY), Signal(handle, Source.ARRIVAL)
        self._progress = Signal(handle, Source.PROGRESS)
        siblings[id(handle)] = self

    def _let_go(self, child: Entity) -> None:
        """Leaves it to the program to keep a child alive."""
        child._loose_siblings = self._loose_children
        self._loose_children[id(child._handle)] = weakref.ref(child)
        self._children.pop(id(child._handle), None)

    def __del__(self) -> None:
        if getattr(self, "_loose_siblings", None) and self._handle.is_open():
            self.close()
            warnings.warn(f"unclosed {self!r} has ended, because nothing refers to it", ResourceWarning, 2)

    def close(self) -> None:
        """Ends the entity. A call that waits on it raises ClosedError. A writer first waits for its slow readers."""
        self._siblings.pop(id(self._handle), None)
        self._loose_siblings.pop(id(self._handle), None)
        try:
            self._handle.close()
        finally:
            for signal in (self._ready, self._arrival, self._progress):
                signal.close()
        # Writers go first, while the readers that they may wait for still answer.
        for child in sorted(self._children.copy().values(), key=lambda child: not hasattr(child, "write")):
            child.close()
        for reference in self._loose_children.copy().values():
            if loose := reference():
                loose.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __reduce__(self) -> Any:
        raise TypeError(f"a {type(self).__name__} cannot be copied or pickled; create one in each process")


class Announced(Entity):
    """An entity that peers discover."""

    @property
    def guid(self) -> bytes:
        """The 16 bytes that identify the entity in its domain."""
        return _native.guid(self._handle)

    def counters(self) -> dict[str, int]:
        """The counters of this entity, by name."""
        return {name: int(value) for name, value in listing(self._handle, "counters", 2)}


@dataclass(frozen=True)
class Status:
    """The statuses of a writer or reader. Events are counted since its creation."""

    matched: int = 0
    matched_total: int = 0
    incompatible_qos: int = 0
    incompatible_policy: str | None = None
    inconsistent_type: int = 0
    deadlines_missed: int = 0
    liveliness_lost: int = 0
    writers_alive: int = 0
    writers_not_alive: int = 0
    samples_lost: int = 0
    samples_rejected: int = 0


class Endpoint(Announced, Generic[T]):
    """A writer or a reader."""

    def __init__(self, handle: _native.Handle, parent: Entity, topic: str, model: Type,
                 qos: Mapping[str, Value]) -> None:
        super().__init__(handle, parent._children)
        self.topic = topic
        """The name of the topic."""
        self.type: type[T] = model.cls
        """The class of the samples."""
        self.dtype = model.dtype
        """The dtype of the samples in an array."""
        self._model, self._qos, self._reported = model, qos, Status()
        self._participant, self._turn, self._async_callbacks = parent._handle, Turn(), False
        self._on_status: Callable[[Status], object] | None = None
        self._on_data: Callable[[T], object] | None = None

    def __repr__(self) -> str:
        return f"<apus.{type(self).__name__} {self.topic!r} of {self._model.name}>"

    @property
    def matched(self) -> int:
        """How many endpoints of the other side are matched now."""
        return _native.call(self._handle, "matched")

    @property
    def status(self) -> Status:
        """The current statuses."""
        return Status(*_native.status(self._handle))

    def on_status(self, callback: Callable[[Status], object] | None) -> None:
        """Participant.spin() calls back when the status has changed."""
        self._listen(self._on_data, callback)

    def _listen(self, on_data: Callable[[T], object] | None, on_status: Callable[[Status], object] | None) -> None:
        callbacks = [each for each in (on_data, on_status) if each is not None]
        for each in callbacks:
            if not callable(each) or inspect.isgeneratorfunction(each) or inspect.isasyncgenfunction(each):
                raise TypeError(f"a callback is a function or an async function without yield, not {each!r}")
        self._on_data, self._on_status = on_data, on_status
        self._async_callbacks = any(map(inspect.iscoroutinefunction, callbacks))
        if callbacks and self._handle.is_open():
            self._siblings[id(self._handle)] = self
        elif self._loose_siblings:
            self._siblings.pop(id(self._handle), None)
        _native.listen(self._handle, on_data is not None)

    def set_qos(self, **changes: Value) -> None:
        """Changes policies that may change, such as deadline, strength and partition."""
        qos = {**self._qos, **changes}
        _native.set_qos(self._handle, self.topic, qos_words(qos))
        self._qos = qos

    def mismatches(self) -> list[Mismatch]:
        """The endpoints of this topic that are known now and do not match this one, each with its reason."""
        known, found = {each.guid: each for each in endpoints_of(self._participant)}, []
        own = known[self.guid]
        for other in known.values():
            if other.topic != own.topic or other.is_writer == own.is_writer:
                continue
            writer, reader = (own, other) if own.is_writer else (other, own)
            if result := _native.mismatch(self._participant, writer.guid + reader.guid):
                policy, reason = result
                offered, requested = _policy_of(writer, policy), _policy_of(reader, policy)
                found.append(Mismatch(other, policy, reason or f"the writer has {offered!r}, the reader {requested!r}"))
        return found

    @contextlib.contextmanager
    def _explaining(self) -> Iterator[None]:
        try:
            yield
        except Timeout as error:
            error.args = ("; ".join(map(str, [error, *self.mismatches()[:3]])),)
            raise

    async def _wait_async(self, name: str, deadline: Deadline, count: int = 0,
                          early: builtins.type[Error] = Timeout) -> None:
        """As Deadline.block()."""
        state = bytearray(_native.WAIT_STATE_BYTES)
        await self._progress.retry(lambda: _native.call(self._handle, name, 0, count, state), deadline, early)

    def wait_matched(self, count: int = 1, timeout: float | None = None) -> None:
        """Waits until `count` endpoints are matched. Its Timeout says why others do not match."""
        with self._explaining():
            Deadline(timeout).block(self._handle, "wait_matched", count)

    async def wait_matched_async(self, count: int = 1, timeout: float | None = None) -> None:
        """As wait_matched(), for asyncio."""
        with self._explaining():
            await self._wait_async("wait_matched", Deadline(timeout), count)

    def _new_status(self) -> Status | None:
        previous, self._reported = self._reported, self.status
        return None if self._reported == previous else self._reported
