#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""ROS types against recordings of ROS, Foxglove's libraries and wrong files. Usage: as tests/record/rig.py."""

import base64
import importlib.machinery
import os
import pathlib
import shutil
import struct
import types

from common import HERE, SHARE, Skip, equal, main, program

# As ROS 2 Jazzy computes them.
HASHES = {
    "std_msgs/msg/String": "df668c740482bbd48fb39d76a70dfd4bd59db1288021743503259e948f6b1a18",
    "std_msgs/Header": "f49fb3ae2cf070f793645ff749683ac6b06203e41c891e17701b1cb597ce6a01",
    "sensor_msgs/msg/Image": "d31d41a9a4c4bc8eae9be757b0beed306564f7526c88ea6a4588fb9582527d47",
    "sensor_msgs/msg/PointCloud2": "9198cabf7da3796ae6fe19c4cb3bdd3525492988c70522628af5daa124bae2b5",
    "example_interfaces/srv/AddTwoInts_Request": "000c5fd92d6b2e1a05949348f584d6d652adea1e92d691792011ac2273508302",
    "example_interfaces/srv/AddTwoInts_Response": "de5c030d4af33cba2749310b249737b631594703f9300495f48bffb2b44dcc2f",
}
WRONG = {
    "uint8 a 300": "no value of uint8", "uint8 a -1": "no value of uint8", "int8 A=128": "no value of int8",
    "float32 a 1e99": "no value of float32", "bool a maybe": "no value of bool", "time t": "no type of ROS 2",
    "int32": "a name", "int32 a-b": "a name", "int32[0] a": "a size", "int32[2 a": "] is expected",
    "int32[2] a [1]": "1 values for an array of 2", "int32[<=1] a [1, 2]": "more than 1",
    "int32[] a [1": "a comma", "string<=1 a ab": "bound of 1", 'string a "b': "closing",
    "int32 first": "declared twice", "int32[] A=[1]": "cannot be an array", "---": ".srv",
    "float64[2000000000] a": "256 MiB", "Missing a": "bad/msg/Missing.msg is not found",
    "SELF a": "contains itself", "std_msgs/String a 1": "takes no value",
}


def codec(rig, lines, *directories):
    process = program(rig, "codec", *directories)
    process.child.stdin.write("".join(f"{name} {payload}\n" for name, payload in lines).encode())
    results = process.wait().lines()
    equal(len(results), len(lines))
    return results


def write(rig, name, text):
    (rig.dir / name).parent.mkdir(parents=True, exist_ok=True)
    (rig.dir / name).write_text(text)


def same_fields(ours, theirs):
    """The padding at the end, and its count in the options, are a writer's choice."""
    equal((ours[:4], ours[8:len(theirs)]), (theirs[:4], theirs[8:]))
    assert len(ours) - len(theirs) in (0, 2, 4, 6)


def test_hashes_are_those_of_jazzy(rig):
    equal([r["hash"] for r in codec(rig, [(name, "-") for name in HASHES])],
          ["RIHS01_" + digest for digest in HASHES.values()])


def test_defaults_loaded_and_generated(rig):
    loaded, = codec(rig, [("demo/Everything", "-")])
    part = {"w": 1, "n": 0}
    equal(loaded["data"], {
        "flag": True, "raw": 127, "letter": 65, "default": -3, "text": "it's plain", "short_text": "abc",
        "wide": "é", "pair": [1.5, -2], "words": ["a,b", "c]"], "tags": ["x"], "none": [], "part": part,
        "parts": [part, part], "more": [], "nothing": {"structure_needs_at_least_one_member": 0}})
    equal(program(rig, "robot", "print").wait().lines(), [{"hash": loaded["hash"], "hex": loaded["hex"]}])


def test_every_line_end(rig):
    for n, end in enumerate(("\n", "\r\n", "\r")):
        write(rig, f"p/msg/M{n}.msg", "# One\nint32 a 1\nstring b text \n\nint32 C=3\nint32 c\n".replace("\n", end))
        write(rig, f"p/srv/S{n}.srv", "# One\nint32 a\n---\n# Two\nint32 b 2".replace("\n", end))
        write(rig, f"p/msg/Bad{n}.msg", "# One\n\nint33 a\n".replace("\n", end))
        *good, bad = codec(rig, [(name, "-") for name in (f"p/M{n}", f"p/srv/S{n}_Request", f"p/srv/S{n}_Response",
                                                          f"p/Bad{n}")], rig.dir)
        equal([result["data"] for result in good], [{"a": 1, "b": "text", "c": 0}, {"a": 0}, {"b": 2}])
        assert f"Bad{n}.msg:3: " in bad["error"], bad


def test_a_wstring_is_a_json_string(rig):
    write(rig, "p/msg/W.msg", "wstring<=4 one\nwstring[] many")
    words = ("--ros", "/w", "--msg-path", rig.dir, "--type", "p/msg/W")
    sub = rig.start("sub", *words, "--qos", "reliability=reliable", "--json", "--count", 2)
    text = {"one": "hé\U0001F600", "many": ["", 'a"\\\n']}
    rig.start("pub", *words).feed(text, {"one": [104, 233]}).wait()
    equal([line["data"] for line in sub.wait().lines()], [text, {"one": "hé", "many": []}])
    assert "5 UTF-16 units, at most 4" in rig.run("pub", *words, '{"one":"abcde"}', code=2).err


def test_wrong_files_name_line_and_reason(rig):
    for n, text in enumerate(WRONG):
        write(rig, f"bad/msg/T{n}.msg", "# One\r\nint32 first\r\n" + text.replace("SELF", f"T{n}"))
    results = codec(rig, [(f"bad/T{n}", "-") for n in range(len(WRONG))], rig.dir)
    for n, (result, reason) in enumerate(zip(results, WRONG.values())):
        assert result["error"].startswith(f"{rig.dir}/bad/msg/T{n}.msg:3: ") and reason in result["error"], result
    assert "no type name" in codec(rig, [("../bad/T0", "-")], rig.dir)[0]["error"]
    idlc = pathlib.Path(rig.apus).parent / "apus-idlc/apus-idlc"
    assert "T0.msg:3: " in rig.spawn(idlc, "bad/msg/T0.msg").wait(1).err
    rig.spawn(idlc, "--msg-path", SHARE, "--output", "Image.c", "--depfile", "d", "sensor_msgs/msg/Image").wait()
    assert "Time.msg" in (rig.dir / "d").read_text() and "std_msgs_msg_Header" in (rig.dir / "Image.h").read_text()


def test_the_types_of_an_action(rig):
    write(rig, "unique_identifier_msgs/msg/UUID.msg", "uint8[16] uuid")
    write(rig, "p/action/Go.action", "int32 to 1\n---\nint32 at 2\n---\nint32 left 3\n")
    write(rig, "p/action/Short.action", "int32 to\n---\n")
    goal_id = ("goal_id", {"uuid": [0] * 16})
    wanted = {"SendGoal_Request": [goal_id, ("goal", {"to": 1})], "GetResult_Request": [goal_id],
              "SendGoal_Response": [("accepted", False), ("stamp", {"sec": 0, "nanosec": 0})],
              "GetResult_Response": [("status", 0), ("result", {"at": 2})],
              "FeedbackMessage": [goal_id, ("feedback", {"left": 3})]}
    results = codec(rig, [(f"p/action/Go_{suffix}", "-") for suffix in wanted], rig.dir)
    equal([list(result["data"].items()) for result in results], list(wanted.values()))
    assert "--- is missing" in codec(rig, [("p/action/Short_Goal", "-")], rig.dir)[0]["error"]
    rig.spawn(pathlib.Path(rig.apus).parent / "apus-idlc/apus-idlc", "-I", SHARE, "p/action/Go.action").wait()
    assert all(f"p_action_Go_{suffix}_type" in (rig.dir / "Go.h").read_text() for suffix in wanted)


def test_files_outside_msg_and_of_one_name(rig):
    write(rig, "share/ament_index/resource_index/rosidl_interfaces/p", "msg/NoGoal.msg\nplanning/Goal.msg")
    files = ("share/p/planning/Goal.msg", "q/msg/planning/Goal.msg")
    for n, file in enumerate(files):
        write(rig, file, f"int32 a {n}")
        rig.spawn(pathlib.Path(rig.apus).parent / "apus-idlc/apus-idlc", "--package-folders", file).wait()
    equal([result["data"]["a"] for result in codec(rig, [("p/Goal", "-"), ("q/msg/Goal", "-")], rig.dir)], [0, 1])
    assert all(f"{package}_msg_Goal" in (rig.dir / package / "msg/Goal.h").read_text() for package in "pq")


def recorded(name):
    """The CDR payloads of a recording, in hex, and all of its bytes."""
    seeds = types.ModuleType("seeds")
    importlib.machinery.SourceFileLoader("seeds", str(HERE.parent / "fuzz/seeds")).exec_module(seeds)
    raw, at, found = (HERE.parent / f"captures/ros2/{name}.pcapng").read_bytes(), 0, []
    while at < len(raw):
        kind, total = struct.unpack_from("<II", raw, at)
        frame = raw[at + 28:at + 28 + struct.unpack_from("<I", raw, at + 20)[0]] if kind == 6 else b""
        if b"RTPS" in frame:
            found += [p.hex() for p in seeds.payloads(frame[frame.index(b"RTPS"):]) if p[:2] == b"\0\1"]
        at += total
    return sorted(set(found)), raw


def test_recordings_of_ros(rig):
    for ros, gid in (("jazzy-cyclonedds", 16), ("humble-cyclonedds", 24), ("humble-fastdds", 24)):
        write(rig, "g/msg/Gid.msg", f"char[{gid}] data")
        write(rig, "g/msg/Node.msg", "string<=256 space\nstring<=256 name\nGid[] readers\nGid[] writers")
        write(rig, "g/msg/All.msg", "Gid gid\nNode[] nodes")
        for part, name, shows in (("talker", "std_msgs/String", "Hello World: 1"), ("graph", "g/All", "'space': '/")):
            payloads = [p for p in recorded(f"{ros}-{part}")[0] if (b"Hello".hex() in p) == (part == "talker")]
            pairs = [(p, r) for p, r in zip(payloads, codec(rig, [(name, p) for p in payloads], rig.dir))
                     if shows in str(r.get("data"))]
            assert pairs, (ros, part)
            for payload, result in pairs:
                same_fields(result["hex"], payload)
        header = 32 if "cyclone" in ros else 0
        assert struct.pack("<qq", 2, 3).hex() in [p[8 + header:] for p in recorded(f"{ros}-service")[0]]
    assert f"typehash=RIHS01_{HASHES['std_msgs/msg/String']};".encode() in recorded("jazzy-cyclonedds-talker")[1]


def like(ours, theirs):
    """Our JSON, with the base64 of byte arrays as numbers."""
    if isinstance(theirs, dict):
        return {key: like(ours[key], value) for key, value in theirs.items()}
    if isinstance(theirs, list):
        return list(base64.b64decode(ours)) if isinstance(ours, str) else list(map(like, ours, theirs))
    return ours


def test_standard_types_against_foxglove(rig):
    modules = pathlib.Path(os.environ.get("APUS_ORACLES", "")).resolve() / "node_modules"
    if not (modules / "@foxglove/rosmsg-msgs-common").exists():
        raise Skip("APUS_ORACLES does not name a directory of scripts/lib/oracles")
    (rig.dir / "node_modules").symlink_to(modules)
    shutil.copy(HERE / "oracle.mjs", rig.dir)
    for distro in ("humble", "jazzy"):
        files = modules / f"@foxglove/rosmsg-msgs-common/msgdefs/ros2{distro}"
        cases = rig.spawn("node", "oracle.mjs", files, distro).wait().lines()
        assert len(cases) > 130
        for case, ours in zip(cases, codec(rig, [(c["name"], c["hex"]) for c in cases], distro)):
            assert "error" not in ours, (case["name"], ours)
            equal((case["name"], ours["hash"], like(ours["data"], case["data"])),
                  (case["name"], case["hash"], case["data"]))
            same_fields(ours["hex"], case["hex"])
        print(f"{distro}: {len(cases)} types")


if __name__ == "__main__":
    main(globals())
