# SPDX-License-Identifier: Apache-2.0
"""Participants: settings, discovery, and the creation of endpoints."""
from __future__ import annotations

import asyncio
import atexit
import datetime
import difflib
import os
import threading
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, TypeVar, overload

from . import _native
from ._declare import model_of
from ._entity import Announced, Endpoint, Entity, listing
from ._errors import ClosedError, InvalidError, NotFoundError, Timeout
from ._load import StrPath, import_type
from ._reader import Reader
from ._service import Replier, Requester
from ._waiting import PAUSE_MAX, Deadline
from ._words import Parameter, Value, keys, literals, qos_words, word
from ._writer import Writer

T = TypeVar("T")
R = TypeVar("R")
SETTINGS = {name.replace(".", "_"): (name, unit == "duration") for name, unit in _native.settings()}
ROS_QOS: dict[str, Value] = {"reliable": True, "history": 10}
RESUMING_QOS: dict[str, Value] = {"reliable": True, "history": "all", "durability": "transient"}
_participants: dict[int, Entity] = {}


@atexit.register
def _close_all() -> None:
    """Delivers the last samples. Daemon threads that still use an entity end without a traceback."""
    report = threading.excepthook
    threading.excepthook = lambda failure: None if failure.exc_type is ClosedError else report(failure)
    for participant in _participants.copy().values():
        participant.close()


def _setting(keyword: str, value: Value) -> tuple[str, str]:
    if keyword.replace(".", "_") not in SETTINGS:
        similar = "".join(f" Did you mean {name}?" for name in difflib.get_close_matches(keyword, SETTINGS, 1))
        raise InvalidError(f"there is no setting {keyword}; `apus config` lists them.{similar}")
    name, is_duration = SETTINGS[keyword.replace(".", "_")]
    return name, word(value, is_duration)


@dataclass(frozen=True)
class ParticipantInfo:
    guid: bytes
    user_data: bytes
    is_local: bool
    name: str
    vendor: str


@dataclass(frozen=True)
class EndpointInfo:
    guid: bytes
    user_data: bytes
    is_local: bool
    is_writer: bool
    topic: str
    type_name: str
    qos: str
    filter: str


class Participant(Announced):
    """A member of a DDS domain.

    Each setting is a keyword, with underscores for its dots. Keywords override the file `config` and the APUS_
    variables. With `ros_node`, such as "/robot/camera", the participant is a ROS 2 node and topics have ROS names.
    """

    def __init__(self, *, config: StrPath | None = None, ros_node: str | None = None, **settings: Value) -> None:
        pairs = tuple(text for name, value in settings.items() if value is not None for text in _setting(name, value))
        space, _, node = (ros_node or "").rpartition("/")
        self._is_ros = ros_node is not None
        self._events: dict[int, None] = {}
        super().__init__(_native.participant(None if config is None else os.fspath(config), pairs,
                                             node if self._is_ros else None, space or None), _participants)

    def _refuse_in_ros(self, **options: object) -> None:
        for name, value in options.items():
            if value and self._is_ros:
                raise InvalidError(f"a ROS node has no {name}; use a participant without ros_node")

    def writer(self, topic: str, type: type[T], *, type_name: str | None = None, user_data: bytes = b"",
               stream: str | None = None, stores: int = 0, waits_for_stores_only: bool = False, worker: int = 0,
               **qos: Value) -> Writer[T]:
        """Each QoS word of the commands is a keyword. So are reliable=True, history="all" and history=DEPTH."""
        self._refuse_in_ros(user_data=user_data, stream=stream, stores=stores or waits_for_stores_only)
        model, qos = model_of(type), {**(ROS_QOS if self._is_ros else {}), **qos}
        handle = _native.writer(self._handle, topic, model.node, type_name, qos_words(qos), user_data, worker,
                                (stream, stores, bool(waits_for_stores_only)))
        return Writer(handle, self, topic, model, qos)

    @overload
    def reader(self, topic: str, type: None = None, **options: Any) -> Reader[Any]: ...
    @overload
    def reader(self, topic: str, type: type[T], **options: Any) -> Reader[T]: ...

    def reader(self, topic: str, type: type[T] | None = None, *, filter: str | None = None,
               parameters: Iterable[Parameter] = (), watch: Iterable[Parameter] | None = None,
               watch_field: str | None = None, resume: str | datetime.datetime | None = None, last_value: bool = False,
               ignore_own: bool = False, never_block: bool = False, type_name: str | None = None,
               user_data: bytes = b"", worker: int = 0, **qos: Any) -> Reader[T]:
        """Without a type, the reader asks a writer as find_type() does. The QoS is as for writer().

        `resume` reads from a store: "" from its oldest sample, or from a Reader.position or a time.
        """
        self._refuse_in_ros(watch=watch is not None, resume=resume is not None, last_value=last_value,
                            ignore_own=ignore_own, never_block=never_block, user_data=user_data)
        if type is None:
            type, type_name = self._find_type(topic, 10)
        model = model_of(type)
        qos = {**(ROS_QOS if self._is_ros else {} if resume is None else RESUMING_QOS), **qos}
        start = ("", round(resume.timestamp() * 1e6) * 1000) if isinstance(resume, datetime.datetime) else (resume, 0)
        handle = _native.reader(self._handle, topic, model.node, type_name, qos_words(qos), user_data, worker,
                                (filter, literals(parameters)),
                                (watch is not None, () if watch is None else keys(watch), watch_field), start,
                                (bool(last_value), bool(ignore_own), bool(never_block)))
        reader: Reader[T] = Reader(handle, self, topic, model, qos)
        reader._resumes = resume is not None
        return reader

    def requester(self, name: str, request: type[T], reply: type[R]) -> Requester[T, R]:
        self._refuse_in_ros(requester=True)
        return Requester(self, name, request, reply)

    def replier(self, name: str, request: type[T], reply: type[R]) -> Replier[T, R]:
        self._refuse_in_ros(replier=True)
        return Replier(self, name, request, reply)

    def participants(self) -> list[ParticipantInfo]:
        """The participants that are known now, this one included."""
        return [ParticipantInfo(bytes.fromhex(guid), bytes.fromhex(data), bool(local), *rest)
                for guid, data, local, *rest in listing(self._handle, "participants", 5)]

    def endpoints(self) -> list[EndpointInfo]:
        return [EndpointInfo(bytes.fromhex(guid), bytes.fromhex(data), bool(local), bool(writer), *rest)
                for guid, data, local, writer, *rest in listing(self._handle, "endpoints", 8)]

    def _find_type(self, topic: str, timeout: float | None) -> tuple[Any, str]:
        if self._is_ros:
            raise InvalidError("ROS nodes do not announce their types; get the type from apus.load_msg()")
        deadline = Deadline(timeout)
        while True:
            found = sorted((e for e in self.endpoints() if e.topic == topic and e.user_data != b"apus.type=guessed;"),
                           key=lambda e: not e.is_writer)
            for endpoint in found:
                try:
                    return _native.fetch_type(self._handle, endpoint.guid, import_type).cls, endpoint.type_name
                except NotFoundError:
                    if model := _native.builtin_type(endpoint.type_name, import_type):
                        return model.cls, endpoint.type_name
                except Timeout:
                    pass
            if not deadline.left():
                cause = f"no endpoint sends the type {found[0].type_name}" if found else "no writer was found"
                raise Timeout(f'topic "{topic}": {cause}; pass the type, or wait longer with find_type()')
            time.sleep(deadline.left(PAUSE_MAX))

    def find_type(self, topic: str, timeout: float | None = 10) -> Any:
        """Waits for an endpoint of the topic, and returns a class for its type."""
        return self._find_type(topic, timeout)[0]

    def _dispatch(self) -> None:
        """An event is the id of a handle, plus 1 for data. After an exception, the other samples still get theirs."""
        self._events.update(dict.fromkeys(_native.dispatch(self._handle)))
        for event in self._events.copy():
            endpoint = self._children.get(event & ~1)
            if event & 1 and isinstance(endpoint, Reader) and endpoint._report_data():
                continue
            self._events.pop(event, None)
            if not event & 1 and isinstance(endpoint, Endpoint):
                endpoint._report_status()

    def spin(self, timeout: float | None = None) -> None:
        """Runs the callbacks of all endpoints in this thread, until `timeout` or close(). Their exceptions end it."""
        deadline = Deadline(timeout)
        with self._waiter() as waiter:
            while id(self._handle) in _participants:
                self._dispatch()
                if not deadline.left():
                    return
                if not self._events:
                    waiter.wait(deadline)

    async def spin_async(self) -> None:
        with self._waiter() as waiter:
            while id(self._handle) in _participants:
                self._dispatch()
                await (asyncio.sleep(0) if self._events else waiter.wait_async(Deadline(None)))
