# SPDX-License-Identifier: Apache-2.0
"""Participants: settings, discovery, and the creation of endpoints."""
from __future__ import annotations

import datetime
import difflib
import dis
import os
import sys
import time
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, TypeVar, overload

from . import _cycles, _native, _process
from ._callbacks import Callbacks
from ._declare import model_of
from ._entity import Announced, EndpointInfo, endpoints_of, listing
from ._errors import ELOST, InvalidError, NotFoundError, Timeout, error_of
from ._event_queue import EventQueue
from ._load import StrPath, import_type
from ._loan import loanable
from ._reader import Reader
from ._service import Replier, Requester
from ._waiting import Deadline, Source
from ._words import Parameter, Value, keys, literals, qos_words, ros_qos, watched_field, word
from ._writer import Writer

T = TypeVar("T")
R = TypeVar("R")
PAUSE_MAX = 0.02
SETTINGS = {name.replace(".", "_"): (name, unit == "duration") for name, unit in _native.settings()}
RESUMING_QOS: dict[str, Value] = {"reliable": True, "history": "all", "durability": "transient"}


def _setting(keyword: str, value: Value) -> tuple[str, str]:
    if keyword.replace(".", "_") not in SETTINGS:
        similar = "".join(f" Did you mean {name}?" for name in difflib.get_close_matches(keyword, SETTINGS, 1))
        raise InvalidError(f"there is no setting {keyword}; `apus config` lists them.{similar}")
    name, is_duration = SETTINGS[keyword.replace(".", "_")]
    return name, word(value, is_duration)


def _is_statement() -> bool:
    """Whether the program discards the result of the calling method. It then wants the endpoint only to be matched."""
    frame = sys._getframe(1).f_back
    opcodes = frame.f_code.co_code[frame.f_lasti + 2::2] if frame else b""
    return next((code for code in opcodes if code != dis.opmap["CACHE"]), None) == dis.opmap["POP_TOP"]


@dataclass(frozen=True)
class ParticipantInfo:
    """A participant of the domain."""

    guid: bytes
    user_data: bytes
    is_local: bool
    name: str
    vendor: str


class Participant(Announced):
    """A member of a DDS domain.

    Each setting is a keyword, with underscores for its dots. Keywords override the file `config` and the APUS_
    variables. With `ros_node`, such as "/robot/camera", the participant is a ROS 2 node and topics have ROS names.

    A reader or replier ends when nothing refers to it any more. It lives as long as the participant with
    `keep_readers`, or if a statement of its own creates it, without a variable.
    """

    def __init__(self, *, config: StrPath | None = None, ros_node: str | None = None, keep_readers: bool = False,
                 **settings: Value) -> None:
        pairs = tuple(text for name, value in settings.items() if value is not None for text in _setting(name, value))
        space, _, node = (ros_node or "").rpartition("/")
        self._is_ros = ros_node is not None
        self._keeps_readers, self._callbacks = keep_readers, Callbacks(self)
        _process.prepare()
        super().__init__(_native.participant(None if config is None else os.fspath(config), pairs,
                                             node if self._is_ros else None, space or None), _process.participants)

    def close(self) -> None:
        """Ends the participant and its entities.

        Raises LostError if one of its KEEP_ALL writers has given up on samples, or if persistent samples have reached
        no store, unless another exception is under way.
        """
        for child in self._children.copy().values():
            child._handle.begin_close()
        super().close()
        if (loss := self._handle.take_loss()) and sys.exc_info()[0] is None:
            raise error_of(ELOST, loss)

    def _refuse_in_ros(self, **options: object) -> None:
        for name, value in options.items():
            if value and self._is_ros:
                raise InvalidError(f"a ROS node has no {name}; use a participant without ros_node")

    def _qos(self, qos: dict[str, Value], ros_profile: str | None, is_writer: bool) -> dict[str, Value]:
        if ros_profile and qos.get("profile"):
            raise InvalidError("pass either profile or ros_profile")
        has_profile = ros_profile or self._is_ros and not qos.get("profile")
        return ros_qos(ros_profile or "default", is_writer) | qos if has_profile else qos

    def writer(self, topic: str, type: type[T], *, type_name: str | None = None, user_data: bytes = b"",
               stream: str | None = None, stores: int = 0, waits_for_stores_only: bool = False, worker: int = 0,
               ros_profile: str | None = None, loans: int = 2, **qos: Value) -> Writer[T]:
        """Each QoS word of the commands is a keyword. So are reliable=True, history="all" and history=DEPTH.

        The keywords change a `profile` of the settings file, or a `ros_profile`: "default", "sensor_data", "latched",
        "services", "parameters", "parameter_events" or "rosout". `loans` is the limit of Writer.loan().
        """
        self._refuse_in_ros(user_data=user_data)
        model, qos = model_of(type), self._qos(qos, ros_profile, True)
        handle = _native.writer(self._handle, topic, model.node, type_name, qos_words(qos), user_data, worker,
                                (stream, stores, bool(waits_for_stores_only)), loans if loanable(model) else 0)
        return Writer(handle, self, topic, model, qos)

    @overload
    def reader(self, topic: str, type: None = None, **options: Any) -> Reader[Any]: ...
    @overload
    def reader(self, topic: str, type: type[T], **options: Any) -> Reader[T]: ...

    def reader(self, topic: str, type: type[T] | None = None, *, filter: str | None = None,
               parameters: Iterable[Parameter] = (), watch: Iterable[Parameter] | None = None,
               watch_field: str | None = None, resume: str | datetime.datetime | None = None, last_value: bool = False,
               stream: str | None = None, first: int = 0, last: int = 0, confirmed: bool | int = False,
               ignore_own: bool = False, never_block: bool = False, type_name: str | None = None,
               user_data: bytes = b"", worker: int = 0, ros_profile: str | None = None, **qos: Any) -> Reader[T]:
        """Without a type, the reader asks a writer as find_type() does. The QoS is as for writer().

        `resume` reads from a store: "" from its oldest sample, or from a Reader.position or a time.
        With `stream`, the reader gets only that stream's numbers from `first` to `last`; 0 leaves an end open.
        With `confirmed`, it gets a sample once a store has it on disk, or that many stores. Both imply `resume`.
        """
        if stream is None and (first or last):
            raise InvalidError("first and last are numbers of a stream; name it with stream")
        if confirmed < 0:
            raise InvalidError(f"confirmed is True or a number of stores, not {confirmed}")
        if resume is None and (stream is not None or confirmed):
            resume = ""
        self._refuse_in_ros(user_data=user_data)
        if type is None:
            type, type_name = self._find_type(topic, 10)
        model = model_of(type)
        qos = self._qos(qos if resume is None else RESUMING_QOS | qos, ros_profile, False)
        start = ("", round(resume.timestamp() * 1e6) * 1000) if isinstance(resume, datetime.datetime) else (resume, 0)
        watched = watched_field(model, watch_field)
        handle = _native.reader(self._handle, topic, model.node, type_name, qos_words(qos), user_data, worker,
                                (filter, literals(parameters)),
                                (watch is not None, () if watch is None else keys(watch, watched), watch_field), start,
                                (stream, first, last), min(confirmed, 1 << 16),
                                (bool(last_value), bool(ignore_own), bool(never_block)))
        reader: Reader[T] = Reader(handle, self, topic, model, qos)
        reader._watched = watched
        if resume is not None:
            reader._resumes, reader._ready.source = True, Source.READY_OR_LOSS
        reader._has_end = bool(last)
        if not self._keeps_readers and not _is_statement():
            self._let_go(reader)
            _cycles.note(topic, reader)
        return reader

    def requester(self, name: str, request: type[T], reply: type[R]) -> Requester[T, R]:
        """Creates a client of the service `name`."""
        self._refuse_in_ros(requester=True)
        return Requester(self, name, request, reply)

    def replier(self, name: str, request: type[T], reply: type[R]) -> Replier[T, R]:
        """Creates a server of the service `name`."""
        self._refuse_in_ros(replier=True)
        replier: Replier[T, R] = Replier(self, name, request, reply)
        if not self._keeps_readers and not _is_statement():
            self._let_go(replier)
            _cycles.note(name, replier)
        return replier

    def event_queue(self, *readers: Reader[Any]) -> EventQueue:
        """Creates a queue that receives for these readers, and for those that are added later."""
        queue = EventQueue(self)
        for reader in readers:
            queue.add(reader)
        return queue

    def participants(self) -> list[ParticipantInfo]:
        """The participants that are known now, this one included."""
        return [ParticipantInfo(bytes.fromhex(guid), bytes.fromhex(data), bool(local), *rest)
                for guid, data, local, *rest in listing(self._handle, "participants", 5)]

    def endpoints(self) -> list[EndpointInfo]:
        """The writers and readers that are known now, those of this participant included."""
        return endpoints_of(self._handle)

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

    def spin(self, timeout: float | None = None) -> None:
        """Runs the callbacks of all endpoints in this thread, until `timeout` or close(). Their exceptions end it."""
        self._callbacks.spin(timeout)

    async def spin_async(self) -> None:
        """As spin(), until close(). It also runs `async def` callbacks, one at a time for each reader."""
        await self._callbacks.spin_async()
