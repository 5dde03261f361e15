# SPDX-License-Identifier: Apache-2.0
"""Readers."""
from __future__ import annotations

import asyncio
import contextlib
import functools
import itertools
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from typing import Any, TypeVar

from . import _native
from ._arrays import Batch, Sample, samples_of, take_batch
from ._entity import Endpoint
from ._errors import NotFoundError, Timeout
from ._waiting import Deadline
from ._words import Parameter, keys, literals

T = TypeVar("T")
R = TypeVar("R")
# How many samples a coroutine or a callback gets before others have their turn.
FAIR_SHARE = 256
LIVE = 2


def _checked(limit: int) -> int:
    if limit < 1:
        raise ValueError(f"a take needs a limit of at least 1, not {limit}")
    return limit


def _has_changes(batch: Batch[Any]) -> bool:
    return bool(batch or batch.ended)


class Reader(Endpoint[T]):
    """A take waits up to `timeout` seconds for the first sample, and returns nothing if none comes.

    Only take_samples() and Batch.ended show the ends of instances.
    """

    _resumes = False

    def _check_resuming(self) -> None:
        """Raises LostError if the store has lost what the reader needs, because no more samples would come."""
        if self._resumes:
            _native.call(self._handle, "resume_state")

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

    def _take(self, attempt: Callable[[], R], timeout: float | None, has: Callable[[R], bool] = bool) -> R:
        deadline = Deadline(timeout)
        while not has(result := attempt()) and self._wait(deadline):
            pass
        return result

    async def _take_async(self, attempt: Callable[[], R], timeout: float | None, has: Callable[[R], bool] = bool) -> R:
        deadline = Deadline(timeout)
        await asyncio.sleep(0)
        if has(result := attempt()):
            return result
        with self._waiter() as waiter:
            while not has(result := attempt()) and deadline.left():
                self._check_resuming()
                await waiter.wait_async(Deadline(deadline.left(1)) if self._resumes else deadline)
        return result

    def take(self, limit: int = 4096, timeout: float | None = 0) -> list[T]:
        return self._take(lambda: _native.take(self._handle, _checked(limit), False), timeout)

    async def take_async(self, limit: int = 4096, timeout: float | None = None) -> list[T]:
        return await self._take_async(lambda: _native.take(self._handle, _checked(limit), False), timeout)

    def take_samples(self, limit: int = 4096, timeout: float | None = 0) -> list[Sample[T]]:
        """Takes samples with their information, and the ends of instances."""
        return samples_of(self._take(lambda: _native.take(self._handle, _checked(limit), True), timeout))

    async def take_samples_async(self, limit: int = 4096, timeout: float | None = None) -> list[Sample[T]]:
        return samples_of(await self._take_async(lambda: _native.take(self._handle, _checked(limit), True), timeout))

    def take_array(self, limit: int = 4096, timeout: float | None = 0) -> Batch[T]:
        return self._take(lambda: take_batch(self._handle, self._model, _checked(limit)), timeout, _has_changes)

    async def take_array_async(self, limit: int = 4096, timeout: float | None = None) -> Batch[T]:
        return await self._take_async(lambda: take_batch(self._handle, self._model, _checked(limit)), timeout,
                                      _has_changes)

    def read(self) -> list[Sample[T]]:
        """The history, which stays as it is: up to 1,024 samples of each instance."""
        instance, rows = _native.read_instance(self._handle, 0, 1024)
        while instance:
            instance, more = _native.read_instance(self._handle, instance, 1024)
            rows += more
        return samples_of(rows)

    @contextlib.contextmanager
    def loan(self, timeout: float | None = None) -> Iterator[T]:
        """Takes one sample whose arrays are read-only views of its payload. Raises Timeout if none comes.

        A list of structs of numbers is a record array. The payload stays lent until its last view is deleted.
        """
        sample: Any = self._take(functools.partial(_native.take_loan, self._handle), timeout,
                                 lambda got: got is not None)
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
        while first := await self.take_async(1, timeout):
            for sample in itertools.chain(first, itertools.islice(self._handle, FAIR_SHARE)):
                yield sample

    def __iter__(self) -> Iterator[T]:
        return self.samples()

    def __aiter__(self) -> AsyncIterator[T]:
        return self.samples_async()

    def on_data(self, callback: Callable[[T], object] | None) -> None:
        """Participant.spin() takes each sample and calls back with it."""
        self._on_data = callback
        _native.listen(self._handle, callback is not None)

    def _report_data(self) -> bool:
        """Returns whether more samples may be there."""
        for _ in range(FAIR_SHARE):
            callback = self._on_data
            if not callback or id(self._handle) not in self._siblings or (sample := next(self._handle, None)) is None:
                return False
            callback(sample)
        return True

    @property
    def lost(self) -> int:
        """How many samples the reader will never get."""
        return self.status.samples_lost

    def set_filter(self, expression: str | None, parameters: Iterable[Parameter] = ()) -> None:
        _native.select(self._handle, "filter", literals(parameters), expression)

    def watch(self, values: Iterable[Parameter]) -> None:
        """Adds keys to the watch list."""
        _native.select(self._handle, "watch", keys(values))

    def unwatch(self, values: Iterable[Parameter]) -> None:
        _native.select(self._handle, "unwatch", keys(values))

    def set_watch_list(self, values: Iterable[Parameter]) -> None:
        _native.select(self._handle, "replace", keys(values))

    def wait_filter(self, timeout: float | None = None) -> None:
        """Waits until all Apus writers apply the current filter and watch list."""
        Deadline(timeout).block(self._handle, "wait_filter")

    def wait_for_historical_data(self, timeout: float | None = None) -> None:
        """Waits until a durable reader has the current state. Raises NotFoundError if there is no source."""
        Deadline(timeout).block(self._handle, "wait_for_historical_data", early=NotFoundError)

    async def wait_for_historical_data_async(self, timeout: float | None = None) -> None:
        await Deadline(timeout).retry(lambda: self.wait_for_historical_data(0), NotFoundError)

    @property
    def position(self) -> str:
        """The place behind the last sample that a resuming reader has returned; pass it as `resume`."""
        return _native.position(self._handle)

    @property
    def is_live(self) -> bool:
        """Whether a resuming reader has caught up."""
        return _native.call(self._handle, "resume_state") == LIVE
