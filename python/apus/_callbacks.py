# SPDX-License-Identifier: Apache-2.0
"""Runs the callbacks of a participant's endpoints, in turns."""
from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

from . import _native
from ._entity import Endpoint, Entity
from ._waiting import Deadline

SAMPLES_PER_TURN = 256
LAST_TURN = 0.05
"""Seconds for each reader in spin(0), which has only one round."""
Call = Coroutine[Any, Any, Any]


def _refuse(endpoint: Endpoint[Any]) -> TypeError:
    return TypeError(f"{endpoint!r} has an async callback, which spin() cannot run; await spin_async() instead")


class Callbacks:
    """An event is the id of an endpoint's handle, plus 1 for data. After an exception, no event is lost."""

    def __init__(self, participant: Entity) -> None:
        self.participant = participant
        self.events: dict[int, None] = {}

    def _round(self) -> Iterator[tuple[int, Endpoint[Any]]]:
        self.events.update(dict.fromkeys(_native.dispatch(self.participant._handle)))
        for event in self.events.copy():
            endpoint = self.participant._children.get(event & ~1)
            if isinstance(endpoint, Endpoint):
                yield event, endpoint
            else:
                self.events.pop(event, None)

    def _turn(self, event: int, endpoint: Endpoint[Any], least: float = 0) -> Iterator[Call]:
        """Calls back, and yields each coroutine that a callback returns."""
        end = endpoint._turn.begin(least)
        for _ in range(SAMPLES_PER_TURN):
            callback: Callable[[Any], object] | None = endpoint._on_data if event & 1 else endpoint._on_status
            value = None
            if callback is not None and endpoint._handle.is_open():
                value = next(endpoint._handle, None) if event & 1 else endpoint._new_status()
            if callback is None or value is None:
                self.events.pop(event, None)
                return
            if (result := callback(value)) is not None and inspect.iscoroutine(result):
                yield result
            if time.monotonic() > end:
                break
        endpoint._turn.give_way()

    def spin(self, timeout: float | None) -> None:
        deadline = Deadline(timeout)
        with self.participant._ready.waiter() as waiter:
            while self.participant._handle.is_open():
                for event, endpoint in self._round():
                    if endpoint._async_callbacks:
                        raise _refuse(endpoint)
                    for call in self._turn(event, endpoint, LAST_TURN * (timeout == 0)):
                        call.close()
                        raise _refuse(endpoint)
                if not deadline.left():
                    return
                if not self.events:
                    waiter.wait(deadline)

    async def spin_async(self) -> None:
        """A turn that has to await goes on as a task. So a reader's samples stay in order, and others do not wait."""
        async def go_on(first: Call, rest: Iterator[Call]) -> None:
            await first
            for call in rest:
                await call

        tasks: dict[int, asyncio.Task[None]] = {}
        with self.participant._ready.watch() as watch:
            try:
                while True:
                    for event in [event for event, task in tasks.items() if task.done()]:
                        tasks.pop(event).result()
                    if not self.participant._handle.is_open():
                        return
                    for event, endpoint in self._round():
                        if event not in tasks and (call := next(turn := self._turn(event, endpoint), None)):
                            tasks[event] = asyncio.create_task(go_on(call, turn))
                            tasks[event].add_done_callback(lambda _: watch.wake())
                    is_idle = self.events.keys() <= tasks.keys() and self.participant._handle.is_open()
                    await (watch.wait(Deadline(None)) if is_idle else asyncio.sleep(0))
            finally:
                for task in tasks.values():
                    task.cancel()
