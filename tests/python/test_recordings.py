# SPDX-License-Identifier: Apache-2.0
"""read_recording() reads what `apus info` reads, and the recorded schemas are IDL."""
import enum
import json
import os
import pickle
import re
import shutil
import struct
import subprocess
import sys
from dataclasses import make_dataclass
from pathlib import Path

import pytest
from common import PATIENCE, ROOT

import apus

sys.path.append(str(ROOT / "tests/record"))
from bags import SECOND, Topic, count, write_db3, write_mcap, write_metadata, write_recording, zstd  # noqa: E402

RULE = "\n" + "=" * 80 + "\n"


def numbers(recording):
    return recording.to_array()["n"].tolist()


@pytest.mark.skipif(not shutil.which("zstd"), reason="zstd is not installed")
@pytest.mark.parametrize("write", [write_mcap, write_db3])
@pytest.mark.parametrize("mode", ["", "message", "file"])
def test_every_format_and_compression(write, mode):
    bag = Path(os.fsdecode(b"bag \xff"))
    bag.mkdir()
    names = [f"b_{n}.{write.__name__[6:]}" + ".zstd" * (mode == "file" and n < 2) for n in range(3)]
    for part, name in enumerate(names):
        write(bag / name, {"/t": Topic()},
              [("/t", n, (zstd if mode == "message" else bytes)(count(n))) for n in range(part, 9, 3)])
        if name.endswith(".zstd"):
            (bag / name).write_bytes(zstd((bag / name).read_bytes()))
    recording = pickle.loads(pickle.dumps(apus.read_recording(bag)))
    assert (recording.topics, numbers(recording)) == ({"/t": 9}, list(range(9)))
    write_metadata(bag, names[:1])
    assert numbers(apus.read_recording(bag)) == [0, 3, 6]
    write_metadata(bag, ["lost.mcap"])
    with pytest.raises(apus.NotFoundError, match="lost.mcap"):
        apus.read_recording(bag)


@pytest.mark.parametrize("write", [write_mcap, write_db3])
def test_every_kind_of_message(write, monkeypatch):
    service = "int32 a\n---\nInner b" + RULE + "MSG: demo/Inner\nint32 n"
    topics = {"/empty": (Topic(type="std_msgs/msg/Empty", schema=""), count(0)),
              "/event": (Topic(type="demo/srv/Do_Event", schema=service),
                         count(2) + bytes(36) + struct.pack("<3i", 0, 1, 7)),
              "/surplus": (Topic(schema="int32 LIMIT=3\nint32 n"), count(7) + bytes(8)),
              "/local": (Topic(type="demo/msg/Local", encoding=""), count(7)),
              "/bad": (Topic(type="demo/msg/Bad", schema="Missing m"), count(7))}
    Path("share/demo/msg").mkdir(parents=True)
    Path("share/demo/msg/Local.msg").write_text("int32 here")
    monkeypatch.setenv("AMENT_PREFIX_PATH", str(Path.cwd()))
    write(Path("a"), {name: topic for name, (topic, _) in topics.items()},
          [(name, 1, payload) for name, (_, payload) in topics.items()])
    recording = apus.read_recording("a")
    got = {name: next(recording.samples(name)).data for name in topics if name != "/bad"}
    assert (got["/event"].response[0].b.n, got["/surplus"].n, got["/surplus"].LIMIT, got["/local"].here) == (7, 7, 3, 7)
    assert [len(recording.to_pandas(name)) for name in got] == [1] * 4
    with pytest.raises(apus.InvalidError, match="Missing"):
        recording.load("/bad")


def test_two_recorders_and_a_schema_without_type_objects():
    for name, first in ("a.mcap", 0), ("b.mcap", 2):
        write_recording(Path(name), {0: {}}, [(0, n + 1, SECOND + n, n) for n in range(first, first + 4)], first)
    recording = apus.read_recording("a.mcap", "b.mcap")
    assert (recording.topics, numbers(recording)) == ({"T": 6}, list(range(6)))


def test_the_ends_of_writers_are_no_samples():
    recording = apus.read_recording(ROOT / "tests/record/data/recording-2.mcap")
    assert recording.topics == {"Map": 3, "Orders": 2}
    assert [sample.data.x for sample in recording.samples("Map")] == [0, 1, 2]


def test_a_series_is_read_by_its_name():
    data = ROOT / "tests/record/data"
    recording = apus.read_recording(data / "recording-3.mcap")
    assert recording.topics == {"Map": 3, "Square": 1}
    assert [sample.data.x for sample in recording.samples("Map")] == [1, 2, 3]
    with pytest.raises(FileNotFoundError):
        apus.read_recording(data / "recording-0.mcap")


def test_any_names_give_a_schema_that_compiles(desk, start):
    def kind(name, **fields):
        return apus.struct(make_dataclass("T", fields.items()), name=name)

    side, state = (enum.IntEnum(name, "NONE DEFAULT", start=0) for name in ("Side", "State"))
    point = kind("geo::module::Map", x=int, X=int)
    cls = kind("map::Map", side=side, other=side, state=state, geo=point, second=point, map=int, sequence=int,
               grid=list[list[int]], _hidden=int, größe=int)
    recorder = start("apus", "record", "T", "-o", "a.mcap", "--count", "1", "--compression", "none")
    writer = desk.writer("T", cls)
    writer.wait_matched(1, PATIENCE)
    writer.write(cls(0, 1, 1, point(1, 2), point(3, 4), 5, 6, [[7]], 8, 9))
    assert recorder.wait(PATIENCE) == 0
    data = Path("a.mcap").read_bytes()
    found = re.search(rb"([\w:]+)\x06\0\0\0omgidl(....)", data, re.S)
    idl = data[found.end():][:int.from_bytes(found[2], "little")].decode()
    Path("a.idl").write_text(idl)
    subprocess.run(["idlc", "a.idl"], check=True)
    # Without the keys of Apus, only the schema describes the samples.
    Path("b.mcap").write_bytes(data.replace(b"dds.type_", b"xxx.type_")[:-40])
    line = json.loads(subprocess.check_output(["apus", "info", "b.mcap", "--samples"]))
    assert list(line["data"].values())[5:] == [5, 6, [[7]], 8, 9], idl
