# SPDX-License-Identifier: Apache-2.0
"""Types and helpers of the Python tests. BUILD names the build directory."""
import enum
import os
import time
from pathlib import Path
from typing import Annotated

import numpy as np
from numpy.typing import NDArray

import apus

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ["BUILD"]).resolve()
ALL = {"reliable": True, "history": "all"}
PATIENCE = 60


class Side(enum.IntEnum):
    BUY = 0
    SELL = 1


@apus.struct
class Quote:
    symbol: Annotated[str, apus.Key, apus.Bound(7)]
    bid: float = 0.0
    size: apus.int16 = 0
    side: Side = Side.BUY


@apus.struct
class Point:
    x: apus.float32
    y: apus.float32


@apus.struct
class Scan:
    name: str = ""
    origin: Point = apus.default()
    pixels: NDArray[np.uint8] = apus.default()
    points: list[Point] = apus.default()
    matrix: Annotated[NDArray[np.float64], apus.Shape(2, 2)] = apus.default()
    note: str | None = None


def until(condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < end
        time.sleep(0.005)
    return result


def take(reader, count):
    samples = reader.samples(PATIENCE)
    return [next(samples) for _ in range(count)]


def connect(pair, cls, topic="T", **options):
    writer = pair[0].writer(topic, cls, max_blocking=PATIENCE, **ALL)
    reader = pair[1].reader(topic, cls, **ALL, **options)
    writer.wait_matched(1, PATIENCE)
    return writer, reader
