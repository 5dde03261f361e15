# SPDX-License-Identifier: Apache-2.0
"""Apus, a DDS data plane for Linux. Begin with Participant; docs/guides/python.md is the guide."""
from . import _native
from ._arrays import Batch, Sample, State
from ._cast import DtypeWarning, fit_arrays_by_value
from ._declare import (Bound, Case, DefaultCase, External, Id, Key, MustUnderstand, Shape, char, default, deserialize,
                       dtype, enum, float32, float64, int8, int16, int32, int64, octet, ros_wstring, serialize, struct,
                       uint8, uint16, uint32, uint64, union, wchar, wstring)
from ._entity import EndpointInfo, Mismatch, Status
from ._errors import ClosedError, DeniedError, Error, InvalidError, LimitError, LostError, NotFoundError, Timeout
from ._event_queue import Event, EventKind, EventQueue
from ._load import load_idl, load_msg
from ._model import Kind
from ._participant import Participant, ParticipantInfo
from ._reader import Reader
from ._recording import Recording, read_recording
from ._service import Replier, Request, Requester, RequestResult
from ._writer import Writer

__version__ = _native.VERSION
__all__ = [
    "Batch", "Bound", "Case", "ClosedError", "DefaultCase", "DeniedError", "DtypeWarning", "EndpointInfo", "Error",
    "Event", "EventKind", "EventQueue", "External", "Id", "InvalidError", "Key", "Kind", "LimitError", "LostError",
    "Mismatch", "MustUnderstand", "NotFoundError", "Participant", "ParticipantInfo", "Reader", "Recording", "Replier",
    "Request", "Requester", "RequestResult", "Sample", "Shape", "State", "Status", "Timeout", "Writer", "char",
    "default", "deserialize", "dtype", "enum", "fit_arrays_by_value", "float32", "float64", "int16", "int32", "int64",
    "int8", "load_idl", "load_msg", "octet", "read_recording", "ros_wstring", "serialize", "struct", "uint16", "uint32",
    "uint64", "uint8", "union", "wchar", "wstring",
]
