# SPDX-License-Identifier: Apache-2.0
"""Reads the MCAP files of `apus record` and rosbag2."""
from __future__ import annotations

import base64
import os
import re
import warnings
from collections import Counter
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
from ._load import StrPath, import_type
from ._model import Type


@dataclass
class _Channel:
    id: int
    topic: str
    count: int
    type_name: str
    schema_encoding: str
    schema: str
    metadata: dict[str, str]

    def model(self) -> Type | None:
        if self.schema_encoding == "ros2msg" and self.schema:
            return _native.ros_type(self.type_name, self.schema, (), import_type)
        if "dds.type_mapping" in self.metadata:
            return _native.build_type(base64.b64decode(self.metadata.get("dds.type_information", "")),
                                      base64.b64decode(self.metadata["dds.type_mapping"]), import_type)
        return _native.builtin_type(self.type_name, import_type)

    def check(self, model: Type) -> None:
        """Refuses a type that would read other values. Without a usable definition, the caller's type counts."""
        try:
            recorded = self.model() if self.schema or "dds.type_mapping" in self.metadata else None
        except Error:
            return
        if recorded and recorded is not model and (why := next(differences(model, recorded, model.cls.__name__), "")):
            raise InvalidError(f'"{self.topic}" was recorded with another type: {why}. Pass no type to use that one')

    def row(self) -> tuple[int, bytes]:
        """As struct channel_row."""
        writer = re.sub("[^0-9a-f]", "", self.metadata.get("dds.writer", "")).ljust(32, "0")[:32]
        return int(self.metadata.get("dds.sequence_high", 0)) % (1 << 31) << 32, bytes.fromhex(writer)


class Recording:
    """The samples of one or more files, without disposes. Damage gives a warning, and is skipped.

    `topic` may be left out if there is only one, and `type` if the recording has it. A `type` that would
    read other values than the recorded one raises InvalidError.
    """

    def __init__(self, files: list[Path]) -> None:
        parts = [(_native.describe_recording(_native.open_recording(os.fsencode(file))), file) for file in files]
        self._parts: dict[Path, list[_Channel]] = {}
        counts: Counter[str] = Counter()
        for (_, rows, _), file in sorted(parts, key=lambda part: part[0][0]):
            channels = [_Channel(*[*row[:-1], dict(row[-1])]) for row in rows]
            self._parts[file] = [channel for channel in channels if "dds.events_of" not in channel.metadata]
            for channel in self._parts[file]:
                counts[channel.topic] += channel.count
        self.topics = dict(counts)
        """The number of samples of each topic."""

    def _topic(self, topic: str | None) -> str:
        if topic is None and len(self.topics) == 1:
            return next(iter(self.topics))
        if topic is None or topic not in self.topics:
            raise NotFoundError(f"the recording has the topics {sorted(self.topics)}; name one of them")
        return topic

    def find_type(self, topic: str | None = None) -> Any:
        """A class for the recorded type of a topic."""
        topic = self._topic(topic)
        models = {c.model() for channels in self._parts.values() for c in channels if c.topic == topic}
        classes = [model.cls for model in models if model]
        if len(classes) != 1:
            raise InvalidError(f'the recording has {len(classes)} definitions of the type of "{topic}"; pass the type')
        return classes[0]

    def _sources(self, topic: str | None, model: Type) -> Iterator[_native.Handle]:
        topic = self._topic(topic)
        for channel in (each for channels in self._parts.values() for each in channels if each.topic == topic):
            channel.check(model)
        for file, channels in self._parts.items():
            rows = {channel.id: channel.row() for channel in channels if channel.topic == topic}
            if rows:
                table = np.array([rows.get(id, (-1, b"")) for id in range(max(rows) + 1)], "i8,V16")
                handle = _native.open_recording(os.fsencode(file), model.node, table.tobytes())
                yield handle
                if problem := _native.describe_recording(handle)[2]:
                    warnings.warn(f"{file}: {problem}", stacklevel=3)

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
    """Opens MCAP files, or folders of them. The files follow each other in the order of their start."""
    files: list[Path] = []
    for each in map(Path, (path, *more)):
        # A recorder that is killed while it starts a new part leaves that part empty.
        found = [file for file in sorted(each.glob("*.mcap")) if file.stat().st_size] if each.is_dir() else [each]
        if not found:
            raise NotFoundError(f"{each} has no .mcap file; convert other bags with `ros2 bag convert`")
        files += (file.resolve() for file in found)
    return Recording(list(dict.fromkeys(files)))
