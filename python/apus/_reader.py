# SPDX-License-Identifier: Apache-2.0
"""Readers."""
from __future__ import annotations

import asyncio
import contextlib
import functools
import itertools
import time
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from typing import Any, TypeVar

from . import _cycles, _native
from ._arrays import Batch, Sample, batch_of_rows, samples_of, take_batch
from ._entity import Endpoint
from ._errors import NotFoundError, Timeout
from ._model import Member
from ._selection import Selection
from ._waiting import Deadline, Turn
from ._words import Parameter, keys, literals

T = TypeVar("T")
R = TypeVar("R")
LIVE, ENDED = 2, 3
END_POLL = 0.1
"""A range whose last sample is filtered out ends without a signal."""


def _checked(limit: int) -> int:
    if limit < 1:
        raise ValueError(f"a take needs a limit of at least 1, not {limit}")
    return limit


def _has_changes(batch: Batch[Any]) -> bool:
    return bool(batch or batch.ended)


class Reader(Endpoint[T]):
    """A take waits up to `timeout` seconds for the first sample, and returns nothing if none comes.

    Only take_samples() and Batch.ended show the ends of instances. These keywords select what a take or read()
    returns, and leave the rest in the history:

    instance: a sample or a dict with the key fields, or the value of the only key, or a tuple of all keys.
    state: a State of the instance, or several joined by |.
    was_read: whether read() has returned the sample before.
    is_new: whether no sample of the instance has been taken or read since it came alive.
    """

    _resumes = _has_end = False
    _watched: Member | None = None

    def _check_resuming(self) -> None:
        """Raises LostError if the store has lost what the reader needs, because no more samples would come."""
        if self._resumes:
            _native.call(self._handle, "resume_state")

    def _is_over(self) -> bool:
        """True if a range has ended. One more take must follow, since its last samples may have just come."""
        return self._has_end and self.has_ended

    def _wait(self, deadline: Deadline) -> bool:
        """Returns False once the time has passed."""
        self._check_resuming()
        slice_ns = deadline.slice_ns()
        try:
            if slice_ns:
                _native.call(self._handle, "wait", slice_ns)
        except Timeout:
            pass
        return slice_ns > 0

    def _take(self, attempt: Callable[[], R], timeout: float | None, selects: bool = False,
              has: Callable[[R], bool] = bool) -> R:
        if _cycles.is_due:
            _cycles.collect()
        deadline = Deadline(timeout)
        while not has(result := attempt()):
            if self._is_over():
                return attempt()
            if selects and deadline.left():
                return self._await_selected(attempt, deadline, has)
            if not self._wait(deadline):
                break
        return result

    def _await_selected(self, attempt: Callable[[], R], deadline: Deadline, has: Callable[[R], bool]) -> R:
        with self._arrival.waiter() as waiter:
            while not has(result := attempt()) and deadline.left():
                self._check_resuming()
                waiter.wait(deadline)
        return result

    async def _take_async(self, attempt: Callable[[], R], timeout: float | None, selects: bool = False,
                          has: Callable[[R], bool] = bool) -> R:
        if _cycles.is_due:
            _cycles.collect()
        deadline = Deadline(timeout)
        await asyncio.sleep(0)
        if has(result := attempt()):
            return result
        with (self._arrival if selects else self._ready).watch() as watch:
            while not has(result := attempt()) and deadline.left():
                self._check_resuming()
                if self._is_over():
                    return attempt()
                await watch.wait(Deadline(deadline.left(END_POLL)) if self._has_end else deadline)
        return result

    def _selected(self, limit: int, select: dict[str, Any], needs_data: bool = False) -> list[Any]:
        try:
            return Selection(self._handle, self._model, **select).take(_checked(limit), needs_data)
        finally:
            self._ready.wake()  # The take may have lowered the descriptor, although samples remain.

    def _objects(self, limit: int, select: dict[str, Any]) -> list[T]:
        if select:
            return [row[0] for row in self._selected(limit, select, True)]
        return _native.take(self._handle, _checked(limit), False)

    def _samples(self, limit: int, select: dict[str, Any]) -> list[Sample[T]]:
        rows = self._selected(limit, select) if select else _native.take(self._handle, _checked(limit), True)
        return samples_of(rows)

    def _batch(self, limit: int, select: dict[str, Any]) -> Batch[T]:
        if select:
            return batch_of_rows(self._model, self._selected(limit, select))
        return take_batch(self._handle, self._model, _checked(limit))

    def take(self, limit: int = 4096, timeout: float | None = 0, **select: Any) -> list[T]:
        """Takes up to `limit` samples, oldest first, and grouped by instance."""
        return self._take(lambda: self._objects(limit, select), timeout, bool(select))

    async def take_async(self, limit: int = 4096, timeout: float | None = None, **select: Any) -> list[T]:
        """As take(), for asyncio. By default it waits for a sample."""
        return await self._take_async(lambda: self._objects(limit, select), timeout, bool(select))

    def take_samples(self, limit: int = 4096, timeout: float | None = 0, **select: Any) -> list[Sample[T]]:
        """Takes samples with their information, and the ends of instances."""
        return self._take(lambda: self._samples(limit, select), timeout, bool(select))

    async def take_samples_async(self, limit: int = 4096, timeout: float | None = None,
                                 **select: Any) -> list[Sample[T]]:
        """As take_samples(), for asyncio. By default it waits for a sample."""
        return await self._take_async(lambda: self._samples(limit, select), timeout, bool(select))

    def take_array(self, limit: int = 4096, timeout: float | None = 0, **select: Any) -> Batch[T]:
        """Takes samples as the rows of a structured array."""
        return self._take(lambda: self._batch(limit, select), timeout, bool(select), _has_changes)

    async def take_array_async(self, limit: int = 4096, timeout: float | None = None, **select: Any) -> Batch[T]:
        """As take_array(), for asyncio. By default it waits for a sample."""
        return await self._take_async(lambda: self._batch(limit, select), timeout, bool(select), _has_changes)

    def read(self, **select: Any) -> list[Sample[T]]:
        """The history, which stays as it is: up to 1,024 samples of each instance."""
        rows = Selection(self._handle, self._model, **select).read()
        self._ready.wake()
        self._arrival.wake()
        return samples_of(rows)

    @contextlib.contextmanager
    def loan(self, timeout: float | None = None) -> Iterator[T]:
        """Takes one sample whose arrays are read-only views of its payload. Raises Timeout if none comes.

        A list of structs of numbers is a record array. The payload stays lent until its last view is deleted.
        """
        sample: Any = self._take(functools.partial(_native.take_loan, self._handle, self), timeout,
                                 has=lambda got: got is not None)
        if sample is None:
            raise Timeout(f'reader "{self.topic}": no sample came within {timeout} s')
        yield sample

    def _runs(self, timeout: float | None) -> Iterator[Iterable[T]]:
        while first := self.take(1, timeout):
            yield first
            yield self._handle

    def samples(self, timeout: float | None = None) -> Iterator[T]:
        """Iterates until no sample has come for `timeout`. Leaving the loop early loses no sample."""
        return itertools.chain.from_iterable(self._runs(timeout))

    async def samples_async(self, timeout: float | None = None) -> AsyncIterator[T]:
        """As samples(), for `async for`. Other tasks get their turn also while samples keep coming."""
        turn = Turn()
        while first := await self.take_async(1, timeout):
            end = turn.begin()
            for sample in itertools.chain(first, self._handle):
                yield sample
                if time.monotonic() > end:
                    turn.give_way()
                    break

    def __iter__(self) -> Iterator[T]:
        return self.samples()

    def __aiter__(self) -> AsyncIterator[T]:
        return self.samples_async()

    def on_data(self, callback: Callable[[T], object] | None) -> None:
        """Participant.spin() takes each sample and calls back with it. An `async def` needs spin_async()."""
        self._listen(callback, self._on_status)

    @property
    def lost(self) -> int:
        """How many samples the reader will never get."""
        return self.status.samples_lost

    def set_filter(self, expression: str | None, parameters: Iterable[Parameter] = ()) -> None:
        """Replaces the filter, and drops the samples in the history that it excludes. None removes it."""
        _native.select(self._handle, "filter", literals(parameters), expression)

    def watch(self, values: Iterable[Parameter]) -> None:
        """Adds keys to the watch list."""
        _native.select(self._handle, "watch", keys(values, self._watched))

    def unwatch(self, values: Iterable[Parameter]) -> None:
        """Removes keys from the watch list."""
        _native.select(self._handle, "unwatch", keys(values, self._watched))

    def set_watch_list(self, values: Iterable[Parameter]) -> None:
        """Replaces the watch list."""
        _native.select(self._handle, "replace", keys(values, self._watched))

    def wait_filter(self, timeout: float | None = None) -> None:
        """Waits until all Apus writers apply the current filter and watch list."""
        Deadline(timeout).block(self._handle, "wait_filter")

    async def wait_filter_async(self, timeout: float | None = None) -> None:
        """As wait_filter(), for asyncio."""
        await self._wait_async("wait_filter", Deadline(timeout))

    def wait_for_historical_data(self, timeout: float | None = None) -> None:
        """Waits until a durable reader has the current state. Raises NotFoundError if there is no source.

        A writer or store that leaves or dies is no longer waited for, so the call can succeed without its data.
        """
        Deadline(timeout).block(self._handle, "wait_for_historical_data", early=NotFoundError)

    async def wait_for_historical_data_async(self, timeout: float | None = None) -> None:
        """As wait_for_historical_data(), for asyncio."""
        await self._wait_async("wait_for_historical_data", Deadline(timeout), early=NotFoundError)

    @property
    def position(self) -> str:
        """The place behind the last sample that a resuming reader has returned; pass it as `resume`."""
        return _native.position(self._handle)

    @property
    def is_live(self) -> bool:
        """Whether a resuming reader has caught up."""
        return _native.call(self._handle, "resume_state") == LIVE

    @property
    def has_ended(self) -> bool:
        """Whether a reader of a stream has received its last number. Samples may be left to take."""
        return _native.call(self._handle, "resume_state") == ENDED

    @property
    def first_left(self) -> int:
        """After a LostError of a resuming reader, the first number that retention has left; otherwise 0."""
        return _native.call(self._handle, "first_left")
