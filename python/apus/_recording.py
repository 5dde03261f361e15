# SPDX-License-Identifier: Apache-2.0
"""Reads the recordings of `apus record` and the bags of ROS 2."""
from __future__ import annotations

import functools
import glob
import os
import re
import tempfile
import warnings
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from . import _native
from ._arrays import INFO, Batch, Sample, batch_of, samples_of, take_batch
from ._compare import differences
from ._declare import model_of
from ._errors import Error, InvalidError, NotFoundError
from ._load import StrPath, compile_module, import_type
from ._model import Type

_COMPILE_SECONDS = 20


@functools.cache
def _compile(idl: str, name: str) -> Type:
    """The type of another tool's `omgidl` schema."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "schema.idl")
        file.write_bytes(idl.encode(errors="surrogateescape"))
        found = compile_module(file, ["-x", "final"], _COMPILE_SECONDS)
    for part in name.removeprefix("::").split("::"):
        part = part.removeprefix("_")
        if not (found := getattr(found, part, None) or getattr(found, part + "_", None)):
            raise InvalidError(f"the recorded schema lacks the type {name}; pass the type")
    return model_of(found)


def _resolve(path: Path) -> Path:
    """The name of a split recording need not be that of a file."""
    parts = f"{glob.escape(path.stem)}_{'[0-9]' * 4}*{glob.escape(path.suffix)}"
    return path.resolve(strict=path.exists() or not any(path.parent.glob(parts)))


@dataclass
class _Track:
    """The samples of one writer, or of one topic of a bag."""

    topic: str
    count: int
    type_name: str
    known: Type | None
    is_recorded: bool
    idl: str | None

    def model(self) -> Type | None:
        return _compile(self.idl, self.type_name) if self.idl else self.known

    def check(self, model: Type) -> None:
        """Refuses a type that would read other values. Without a usable definition, the caller's type counts."""
        try:
            recorded = self.model() if self.is_recorded else None
        except Error:
            return
        if recorded and recorded is not model and (why := next(differences(model, recorded, model.cls.__name__), "")):
            raise InvalidError(f'"{self.topic}" was recorded with another type: {why}. Pass no type to use that one')


class Recording:
    """The samples of one or more files, without disposes. Damage gives a warning, and is skipped.

    `topic` may be left out if there is only one, and `type` if the recording has it. A `type` that would
    read other values than the recorded one raises InvalidError.
    """

    def __init__(self, files: list[Path]) -> None:
        self._paths = tuple(os.fsencode(_resolve(Path(file))) for file in files)
        handle = _native.open_recording(self._paths)
        # The numbered parts of one recorder have no volatile sample in common, so their indexes count right.
        recorders = {re.sub(rb"_\d{4,}(?=\.\w+$|$)", b"", file) for file in _native.recording_files(handle)}
        self._tracks = [_Track(*row) for row in _native.describe_recording(handle, len(recorders) > 1, import_type)]
        self._complaints = _native.recording_complaints(handle)
        self.topics = dict.fromkeys((track.topic for track in self._tracks), 0)
        """The number of samples of each topic."""
        for track in self._tracks:
            self.topics[track.topic] += track.count

    def _topic(self, topic: str | None) -> str:
        if topic is None and len(self.topics) == 1:
            return next(iter(self.topics))
        if topic is None or topic not in self.topics:
            raise NotFoundError(f"the recording has the topics {sorted(self.topics)}; name one of them")
        return topic

    def find_type(self, topic: str | None = None) -> Any:
        """A class for the recorded type of a topic. For a bag without schemas, it comes from AMENT_PREFIX_PATH."""
        topic = self._topic(topic)
        models = {track.model() for track in self._tracks if track.topic == topic}
        classes = [model.cls for model in models if model]
        if len(classes) != 1:
            raise InvalidError(f'the recording has {len(classes)} definitions of the type of "{topic}"; pass the type'
                               f"\n{self._complaints}".rstrip())
        return classes[0]

    def _sources(self, topic: str | None, model: Type) -> Iterator[_native.Handle]:
        """Yields the handle, and warns of damage once the caller has read it."""
        topic = self._topic(topic)
        for track in self._tracks:
            if track.topic == topic:
                track.check(model)
        handle = _native.open_recording(self._paths, model.node, topic.encode(errors="surrogateescape"))
        yield handle
        for line in _native.recording_complaints(handle).splitlines():
            warnings.warn(line.removeprefix("warning: "), stacklevel=3)

    def samples(self, topic: str | None = None, type: type | None = None) -> Iterator[Sample[Any]]:
        """The samples of a topic one by one, in the order of their recording."""
        for handle in self._sources(topic, model_of(type or self.find_type(topic))):
            while rows := _native.take(handle, 1, True):
                yield from samples_of(rows)

    def batches(self, topic: str | None = None, type: type | None = None, rows: int = 65536) -> Iterator[Batch[Any]]:
        """A topic in parts, for recordings that are larger than memory."""
        model = model_of(type or self.find_type(topic))
        for handle in self._sources(topic, model):
            while batch := take_batch(handle, model, max(rows, 1)):
                yield batch

    def load(self, topic: str | None = None, type: type | None = None) -> Batch[Any]:
        """A whole topic as one batch, in the order of its recording."""
        type = type or self.find_type(topic)
        dtype = model_of(type).dtype
        parts = [Batch[Any](np.empty(0, dtype), np.empty(0, INFO), []), *self.batches(topic, type)]
        return batch_of(model_of(type), np.concatenate([part.data for part in parts], dtype=dtype),
                        np.concatenate([part.info for part in parts]), [])

    def to_array(self, topic: str | None = None, type: type | None = None) -> NDArray[Any]:
        """As Batch.flat(), which pandas.DataFrame() accepts for any type."""
        return self.load(topic, type).flat()

    def to_pandas(self, topic: str | None = None, type: type | None = None, *, times: Iterable[str] = ()) -> Any:
        """A whole topic, as Batch.to_pandas()."""
        return self.load(topic, type).to_pandas(times=times)

    def to_arrow(self, topic: str | None = None, type: type | None = None, *, times: Iterable[str] = ()) -> Any:
        """A whole topic, as Batch.to_arrow()."""
        return self.load(topic, type).to_arrow(times=times)


def read_recording(path: StrPath, *more: StrPath) -> Recording:
    """Opens what `apus info` opens: MCAP files, the name of a split recording, bags of ROS 2, or their folders.

    Files are merged in order of time. Of a recording that grows, each read gets what is there at its start.
    """
    return Recording([Path(each) for each in (path, *more)])
