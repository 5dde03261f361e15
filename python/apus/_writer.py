# SPDX-License-Identifier: Apache-2.0
"""Writers."""
from __future__ import annotations

import functools
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import numpy as np

from . import _native
from ._arrays import check_rows, objects_of
from ._cast import cast_array
from ._entity import Endpoint
from ._errors import Error
from ._tables import has_objects, rows_of
from ._waiting import Deadline

T = TypeVar("T")
ALIVE, DISPOSE, UNREGISTER = range(3)


class Writer(Endpoint[T]):
    """A write into a full history waits for the QoS max_blocking, and then raises Timeout."""

    @functools.cached_property
    def _patience_ns(self) -> int:
        return _native.call(self._handle, "max_blocking")

    def write(self, sample: T, source_time: int | None = None) -> None:
        """`source_time` is in nanoseconds since 1970."""
        _native.write(self._handle, sample, self._patience_ns, source_time, ALIVE)

    async def write_async(self, sample: T, source_time: int | None = None) -> None:
        await Deadline(self._patience_ns / 1e9).retry(
            lambda: _native.write(self._handle, sample, 0, source_time, ALIVE))

    def dispose(self, sample: T) -> None:
        """Ends the instance that has the keys of `sample`."""
        _native.write(self._handle, sample, self._patience_ns, None, DISPOSE)

    def unregister(self, sample: T) -> None:
        _native.write(self._handle, sample, self._patience_ns, None, UNREGISTER)

    def _steps(self, rows: Any, patience_ns: int) -> Iterator[Callable[[], None]]:
        """Checks all rows, and then yields the calls that write them. A call that fails can be repeated."""
        model, name, written = self._model, str(self._model.name), 0
        rows = rows_of(rows, model)
        is_flat = model.is_flat and not has_objects(rows.dtype, model.dtype)
        if is_flat:
            rows = cast_array(rows, model.dtype, name)
            check_rows(rows, model, name)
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
            try:
                written += (_native.write_rows(self._handle, data, written, patience_ns) if is_flat
                            else 1 + _native.write(self._handle, data[written], patience_ns, None, ALIVE))
            except Error as error:
                error.written = written
                raise

        while written < len(rows):
            yield step

    def write_array(self, rows: Any) -> None:
        """Writes a structured array or a DataFrame, whose fields are found by name, or a list of samples.

        After a wrong value nothing is written. After an apus.Error, its `written` counts the rows that were.
        """
        for step in self._steps(rows, self._patience_ns):
            step()

    async def write_array_async(self, rows: Any) -> None:
        for step in self._steps(rows, 0):
            await Deadline(self._patience_ns / 1e9).retry(step)

    def flush(self) -> None:
        """Sends the samples that wait for their datagram to fill."""
        _native.call(self._handle, "flush")

    def assert_liveliness(self) -> None:
        _native.call(self._handle, "assert_liveliness")

    def set_rate_limit(self, bytes_per_second: int) -> None:
        """Limits what the writer sends to the network; 0 removes the limit."""
        _native.call(self._handle, "set_rate_limit", bytes_per_second)

    def wait_acked(self, timeout: float | None = None) -> None:
        """Waits until all reliable readers have all samples. Raises LostError if a reader died first."""
        Deadline(timeout).block(self._handle, "wait_acked")

    async def wait_acked_async(self, timeout: float | None = None) -> None:
        await Deadline(timeout).retry(lambda: self.wait_acked(0))

    def wait_stored(self, timeout: float | None = None) -> None:
        """Waits until a store has synced all samples to its disk."""
        Deadline(timeout).block(self._handle, "wait_stored")

    async def wait_stored_async(self, timeout: float | None = None) -> None:
        await Deadline(timeout).retry(lambda: self.wait_stored(0))

    def stored_number(self, stores: int = 1, timeout: float | None = None) -> int:
        """Asks so many stores for the highest number of the writer's stream; 0 if it is new."""
        return Deadline(timeout).block(self._handle, "stored_number", stores)

    def set_next_number(self, number: int) -> None:
        """Sets the number that the next sample has in the writer's stream."""
        _native.call(self._handle, "set_next_number", number)
