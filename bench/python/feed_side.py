# SPDX-License-Identifier: Apache-2.0
"""One side of the feed of feed_side.c in Python.

Usage: feed_side.py arrays|objects|cyclone Tick|Quote write|read SECONDS
"""
import collections
import dataclasses
import importlib
import itertools
import math
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np

import apus

ROWS, BATCH = 5000, 256
Step = Callable[[], Any]


def apus_step(cls: Any, rows: list[Any], writes: bool, has_arrays: bool) -> Step:
    if writes:
        writer = apus.Participant().writer("Feed", cls, history="all", max_blocking=math.inf)
        array, objects = np.array(rows, writer.dtype), [cls(*row) for row in rows]
        writer.wait_matched()
        return lambda: writer.write_array(array) if has_arrays else collections.deque(map(writer.write, objects), 0)
    reader = apus.Participant().reader("Feed", cls, reliable=True, history="all")
    samples = iter(reader)

    def iterate() -> int:
        for _ in itertools.islice(samples, ROWS):
            pass
        return ROWS

    return (lambda: len(reader.take_array(timeout=None))) if has_arrays else iterate


def cyclone_step(ours: Any, rows: list[Any], writes: bool) -> Step:
    core, domain, idl, marks, pub, sub, topic = (importlib.import_module("cyclonedds." + name) for name in
                                                 "core domain idl idl.annotations pub sub topic".split())
    kinds = {"i8": idl.types.int64, "i4": idl.types.int32, "f8": float, "S16": idl.types.bounded_str[15]}
    fields = {field.name: kinds[apus.dtype(ours)[field.name].str[1:]] for field in dataclasses.fields(ours)}
    cls = idl.make_idl_struct(ours.__name__, ours.__name__, fields, dataclassify=True)
    cls = marks.keylist(["symbol"])(cls) if "symbol" in fields else cls
    qos = core.Qos(core.Policy.Reliability.Reliable(10**11), core.Policy.History.KeepAll)
    participant = domain.DomainParticipant()
    endpoint = (pub.DataWriter if writes else sub.DataReader)(participant, topic.Topic(participant, "Feed", cls), qos)
    objects = [cls(*row) for row in rows]
    return lambda: collections.deque(map(endpoint.write, objects), 0) if writes else len(endpoint.take(BATCH))


def rate(step: Step, seconds: float) -> float:
    start, total = time.monotonic(), 0
    while time.monotonic() < start + seconds:
        total += step()
    return total / (time.monotonic() - start)


def main(way: str, name: str, role: str, seconds: str) -> None:
    cls, writes = getattr(apus.load_idl(Path(__file__).with_name("feed.idl")), name), role == "write"
    rows = [(10**12 + i, i, i, i, i, i, i, i) if name == "Tick" else (f"S{i}", i, i, i, i, i) for i in range(ROWS)]
    step = cyclone_step(cls, rows, writes) if way == "cyclone" else apus_step(cls, rows, writes, way == "arrays")
    while not step() or writes:
        pass
    rate(step, float(seconds) / 2)
    print(round(rate(step, float(seconds))))


if __name__ == "__main__":
    main(*sys.argv[1:])
