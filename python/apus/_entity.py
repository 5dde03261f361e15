# SPDX-License-Identifier: Apache-2.0
"""What participants, writers, readers and services have in common."""
from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Generic, Self, TypeVar

from . import _native
from ._model import Type
from ._waiting import Deadline, Waiter
from ._words import Value, qos_words

T = TypeVar("T")
INTRODUCTION = 0.5


def listing(handle: _native.Handle, what: str, width: int) -> list[list[str]]:
    fields = _native.listing(handle, what).split("\0")[:-1]
    return [fields[i:i + width] for i in range(0, len(fields), width)]


class Entity:
    """An entity lives until it or its participant is closed. Any thread may use it or close it."""

    def __init__(self, handle: _native.Handle, siblings: dict[int, Entity]) -> None:
        self._handle, self._siblings = handle, siblings
        self._children: dict[int, Entity] = {}
        self._waiters: set[Waiter] = set()
        siblings[id(handle)] = self

    def close(self) -> None:
        """Ends the entity. A call that waits on it raises ClosedError. A writer first waits for acknowledgements."""
        self._siblings.pop(id(self._handle), None)
        self._handle.close()
        # Writers go first, while the readers that they may wait for still answer.
        for child in sorted(self._children.copy().values(), key=lambda child: not hasattr(child, "write")):
            child.close()
        self._wake()

    def _wake(self) -> None:
        for waiter in self._waiters.copy():
            waiter.wake()

    def _waiter(self) -> Waiter:
        return Waiter(self._handle, self._waiters)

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
        return _native.guid(self._handle)

    def counters(self) -> dict[str, int]:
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
    def __init__(self, handle: _native.Handle, parent: Entity, topic: str, model: Type,
                 qos: Mapping[str, Value]) -> None:
        super().__init__(handle, parent._children)
        self.topic = topic
        self.type: type[T] = model.cls
        self.dtype = model.dtype
        self._model, self._qos, self._reported = model, qos, Status()
        self._on_status: Callable[[Status], object] | None = None
        self._on_data: Callable[[T], object] | None = None

    def __repr__(self) -> str:
        return f"<apus.{type(self).__name__} {self.topic!r} of {self._model.name}>"

    @property
    def matched(self) -> int:
        return _native.call(self._handle, "matched")

    @property
    def status(self) -> Status:
        return Status(*_native.status(self._handle))

    def on_status(self, callback: Callable[[Status], object] | None) -> None:
        """Participant.spin() calls back when the status has changed."""
        self._on_status = callback
        _native.listen(self._handle, self._on_data is not None)

    def set_qos(self, **changes: Value) -> None:
        """Changes policies that may change, such as deadline, strength and partition."""
        qos = {**self._qos, **changes}
        _native.set_qos(self._handle, qos_words(qos))
        self._qos = qos

    def wait_matched(self, count: int = 1, timeout: float | None = None) -> None:
        deadline = Deadline(timeout)
        deadline.block(self._handle, "wait_matched", count)
        # A writer then waits until best-effort readers have discovered it, which may outlast a slice.
        _native.call(self._handle, "wait_matched", int(deadline.left(INTRODUCTION) * 1e9), 0)

    async def wait_matched_async(self, count: int = 1, timeout: float | None = None) -> None:
        await Deadline(timeout).retry(lambda: _native.call(self._handle, "wait_matched", 0, count))

    def _report_status(self) -> None:
        if self._on_status and (status := self.status) != self._reported:
            self._reported = status
            self._on_status(status)
