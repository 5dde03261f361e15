# SPDX-License-Identifier: Apache-2.0
"""Writers."""
from __future__ import annotations

import contextlib
import functools
import operator
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import numpy as np

from . import _native
from ._arrays import objects_of
from ._cast import cast_array
from ._entity import Endpoint
from ._errors import Error, Timeout
from ._loan import Draft, Shape
from ._tables import check_indexes, column_of, has_objects, rows_of
from ._times import Time, number_of
from ._values import check_rows
from ._waiting import Deadline

T = TypeVar("T")
ALIVE, DISPOSE, UNREGISTER = range(3)
INTRODUCTION = 0.5
SOURCE_TIME_END = (2**32 - 1) * 10**9  # RTPS has 32 bits for the seconds.


def _source_time(given: Any) -> Any:
    """A number means what it means in C. A time must be one that the network carries."""
    number = number_of(given, "M")
    if number is not given and not 0 <= number < SOURCE_TIME_END:
        raise ValueError(f"source_time: {given} is no time from 1970 to 2105; send it in a field")
    return number


def _source_times(given: Any, count: int) -> list[int]:
    times: Any = [given] * count if np.ndim(given) == 0 else column_of(given, has_nat=True)
    if len(times) != count:
        raise ValueError(f"source_time has {len(times)} values for {count} rows")
    if isinstance(times, list) or times.dtype == object:
        times = np.array([operator.index(number_of(time, "M")) for time in times], np.int64)
    times = cast_array(times, np.dtype("M8[ns]"), "source_time")
    for extreme in (times.min(), times.max()) if count else ():
        _source_time(extreme)
    return list(times.view(np.int64).tolist())


class Writer(Endpoint[T]):
    """A write into a full history waits for the QoS max_blocking, and then raises Timeout."""

    @functools.cached_property
    def _patience_ns(self) -> int:
        return _native.call(self._handle, "max_blocking")

    @functools.cached_property
    def _has_key(self) -> bool:
        return any(member.key for member in self._model.members)

    def write(self, sample: T, source_time: Time | None = None) -> None:
        """Writes a sample, or a dict or a table's row with its fields.

        `source_time` is a datetime, or nanoseconds since 1970.
        """
        time = None if source_time is None else _source_time(source_time)
        _native.write(self._handle, sample, self._patience_ns, time, ALIVE)

    async def write_async(self, sample: T, source_time: Time | None = None) -> None:
        """As write(), for asyncio. Other tasks run only if the write has to wait."""
        time = _source_time(source_time)
        # One instance may have room while another waits.
        retry: Any = self._progress.retry if self._has_key else self._progress.retry_in_order
        await retry(lambda: _native.write(self._handle, sample, 0, time, ALIVE), Deadline(self._patience_ns / 1e9))

    @contextlib.contextmanager
    def loan(self, sample: T | None = None, /, **shapes: Shape) -> Iterator[T]:
        """Gives a sample whose arrays lie in the writer's memory, and writes it at the end of the block.

        Keywords name the arrays with their shapes, as in data=(480, 640, 3); by default they are all arrays of fixed
        shape. Fill all their elements. The other fields start as in `sample`. After an exception nothing is written.
        The arrays are copied after all if the program keeps a view beyond the block, if the writer's `loans` are in
        use, or if the type's layout allows no loan.
        """
        draft = Draft(self._handle, self._model, sample, shapes)
        try:
            yield draft.sample
            draft.write(self._patience_ns)
        finally:
            draft.detach()
            del draft  # A traceback would keep the loan.

    def dispose(self, sample: T, source_time: Time | None = None) -> None:
        """Ends the instance that has the keys of `sample`. Its other fields are ignored."""
        _native.write(self._handle, sample, self._patience_ns, _source_time(source_time), DISPOSE)

    def unregister(self, sample: T, source_time: Time | None = None) -> None:
        """Declares that this writer no longer updates the instance that has the keys of `sample`.

        It does not dispose of the instance, whatever `autodispose` says. Call `dispose()` first for that.
        """
        _native.write(self._handle, sample, self._patience_ns, _source_time(source_time), UNREGISTER)

    def _steps(self, rows: Any, source_time: Any, patience_ns: int) -> Iterator[Callable[[], None]]:
        """Checks all rows, and then yields the calls that write them. A call that fails can be repeated."""
        model, name, written = self._model, str(self._model.name), 0
        if type(rows) is not np.ndarray:
            check_indexes(rows, source_time)
        rows = rows_of(rows, model)
        is_flat = model.is_flat and not has_objects(rows.dtype, model.dtype)
        times = None if source_time is None else _source_times(source_time, len(rows))
        if is_flat:
            rows = cast_array(rows, model.dtype, name)
            check_rows(rows, model, name)
        if is_batch := is_flat and not times:  # A batch has one source time.
            data = rows.view(np.uint8)
        else:
            data = objects_of(rows, model, name)
            for index, sample in enumerate(data):
                try:
                    _native.serialize(model.node, sample, False)
                except (TypeError, ValueError) as error:
                    raise type(error)(f"row {index}: {error}") from None

        def step() -> None:
            nonlocal written
            time = times[written] if times else None
            try:
                written += (_native.write_rows(self._handle, data, written, patience_ns) if is_batch
                            else 1 + _native.write(self._handle, data[written], patience_ns, time, ALIVE))
            except Error as error:
                error.written = written
                raise

        while written < len(rows):
            yield step

    def write_array(self, rows: Any, source_time: Any = None) -> None:
        """Writes a structured array, a DataFrame, an Arrow table, a dict of columns, or a list of samples.

        Fields are found by name. `source_time` is one time, or one for each row, such as a DataFrame's index.
        Columns are paired by position. Series whose indexes share labels must have the same index.
        After a wrong value nothing is written. After an apus.Error, its `written` counts the rows that were.
        """
        for step in self._steps(rows, source_time, self._patience_ns):
            step()

    async def write_array_async(self, rows: Any, source_time: Any = None) -> None:
        """As write_array(), for asyncio."""
        for step in self._steps(rows, source_time, 0):
            await self._progress.retry(step, Deadline(self._patience_ns / 1e9))

    def wait_matched(self, count: int = 1, timeout: float | None = None) -> None:
        """Waits until `count` readers are matched and know the writer. Its Timeout says why others do not match."""
        deadline = Deadline(timeout)
        super().wait_matched(count, timeout)
        with contextlib.suppress(Timeout):
            Deadline(deadline.left(INTRODUCTION)).block(self._handle, "wait_discovered")

    async def wait_matched_async(self, count: int = 1, timeout: float | None = None) -> None:
        """As wait_matched(), for asyncio."""
        deadline = Deadline(timeout)
        await super().wait_matched_async(count, timeout)
        with contextlib.suppress(Timeout):
            await self._wait_async("wait_discovered", Deadline(deadline.left(INTRODUCTION)))

    def flush(self) -> None:
        """Sends the samples that wait for their datagram to fill, or for the path's window."""
        _native.call(self._handle, "flush")

    def assert_liveliness(self) -> None:
        """Renews a manual liveliness without a sample."""
        _native.call(self._handle, "assert_liveliness")

    def set_rate_limit(self, bytes_per_second: int) -> None:
        """Limits what the writer sends to the network; 0 removes the limit."""
        _native.call(self._handle, "set_rate_limit", bytes_per_second)

    def wait_acked(self, timeout: float | None = None) -> None:
        """Waits until all reliable readers have the samples written so far.

        Raises LostError if a reader died first, or if samples were dropped for an unresponsive one. Each loss is
        reported once: the next call succeeds, although that reader never got the samples.
        """
        Deadline(timeout).block(self._handle, "wait_acked")

    async def wait_acked_async(self, timeout: float | None = None) -> None:
        """As wait_acked(), for asyncio."""
        await self._wait_async("wait_acked", Deadline(timeout))

    def wait_stored(self, timeout: float | None = None) -> None:
        """Waits until a store has synced the samples written so far to its disk.

        Raises NotFoundError without a store, and for a writer that is best effort or below TRANSIENT.
        """
        Deadline(timeout).block(self._handle, "wait_stored")

    async def wait_stored_async(self, timeout: float | None = None) -> None:
        """As wait_stored(), for asyncio."""
        await self._wait_async("wait_stored", Deadline(timeout))

    @property
    def commit_point(self) -> int:
        """The highest number that the stores have synced: of the stream, or else of the writer's own samples."""
        return _native.call(self._handle, "commit_point")

    def stored_number(self, stores: int = 1, timeout: float | None = None) -> int:
        """Asks so many stores for the highest number of the writer's stream; 0 if it is new."""
        return Deadline(timeout).block(self._handle, "stored_number", stores)

    def set_next_number(self, number: int) -> None:
        """Sets the number that the next sample has in the writer's stream."""
        _native.call(self._handle, "set_next_number", number)
