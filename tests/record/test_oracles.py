#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Recordings against Foxglove's MCAP and CDR libraries, and metrics against promtool.

APUS_ORACLES names the directory that scripts/lib/oracles has filled. See rig.py for the usage.
"""

import os
import pathlib
import shutil
import signal

from rig import HERE, RELIABLE, Skip, equal, main, wait_for
from test_observe import NAME, scrape, start_pair
from test_recording import QUOTE, quote

ROS_IDL = """
module builtin_interfaces { module msg { module dds_ {
  @final struct Time_ { long sec; unsigned long nanosec; };
}; }; };
module demo { module msg { module dds_ {
  @final struct Cell_ { float values[2]; };
  @final struct Scan_ { builtin_interfaces::msg::dds_::Time_ stamp; string<9> frame; sequence<Cell_> cells; };
}; }; };
module std_msgs { module msg { module dds_ { @final struct String_ { string data; }; }; }; };
"""
MSG_FILES = {
    "builtin_interfaces/msg/Time.msg": "int32 sec\nuint32 nanosec",
    "demo/msg/Cell.msg": "\ufeff# Two values.\r\nfloat32[2] values\r\n",
    "demo/msg/Scan.msg": "uint8 KIND=1\rbuiltin_interfaces/Time stamp # When\nstring<=9 frame\r  Cell[] cells\n",
}
SCAN = {"stamp": {"sec": 1, "nanosec": 2}, "frame": "laser", "cells": [{"values": [0.5, 1.5]}]}


def oracles():
    path = pathlib.Path(os.environ.get("APUS_ORACLES", "")).resolve()
    if not (path / "complete").exists():
        raise Skip("APUS_ORACLES does not name a directory of scripts/lib/oracles")
    return path


def node(rig, *words):
    if not (rig.dir / "node_modules").exists():
        (rig.dir / "node_modules").symlink_to(oracles() / "node_modules")
        shutil.copy(HERE / "oracle.mjs", rig.dir)
    return rig.spawn("node", "oracle.mjs", *words).wait().lines()


def test_our_files_are_read_and_decoded(rig):
    oracles()
    for compression in ("none", "lz4", "zstd"):
        recorder = rig.start("record", "-o", "a.mcap", "--force", "--count", 41, "--compression", compression)
        rig.publish("Quotes", map(quote, range(40)), *QUOTE, "--dispose", '{"symbol":"S1"}', "--rate", 100)
        recorder.wait()
        lines = node(rig, "read", "a.mcap")
        equal([line["value"] for line in lines[:40]], [{**quote(n), "side": 1} for n in range(40)])
        equal([line["sequence"] for line in lines], list(range(1, 42)))
        equal((lines[40]["topic"], lines[40]["value"]["kind"]), ("Quotes/_instance_events", 1))


def test_a_recovered_part_and_its_last_values_are_read(rig):
    oracles()
    words = ("record", "-o", "a.mcap", "--split-time", "1h")
    recorder = rig.start(*words)
    rig.publish("Quotes", map(quote, range(3)), *QUOTE, qos=RELIABLE + ",durability=transient_local,autodispose=off")
    recorder.child.send_signal(signal.SIGHUP)
    part = rig.dir / "a_0001.mcap"
    wait_for(lambda: part.exists() and part.stat().st_size and len(rig.samples(part)) == 3, "last values")
    recorder.kill()
    part.write_bytes(part.read_bytes()[:-9])
    rig.run(*words, "--duration", 0)
    equal([(line["value"]["symbol"], line["metadata"]["dds.carried"]) for line in node(rig, "read", part)],
          [(f"S{n}", "true") for n in range(3)])


NAMES_IDL = """
module common { enum Kind { BUY, SELL }; };
module _module {
  @final struct _Map { long _sequence; };
  @final union Choice switch (common::Kind) { case common::BUY: long buy; case common::SELL: double sell; };
  @final struct _Struct { _Map first; Choice choice; long byte; sequence<string<4> > texts; };
};
"""


def test_names_that_are_keywords(rig):
    oracles()
    (rig.dir / "names.idl").write_text(NAMES_IDL)
    recorder = rig.start("record", "-o", "a.mcap", "--count", 1)
    rig.publish("T", [{"first": {"sequence": 1}, "choice": {"sell": 0.5}, "byte": 2, "texts": ["a"]}],
                "--idl", "names.idl", "--type", "module::Struct")
    recorder.wait()
    (line,) = node(rig, "read", "a.mcap")
    equal(line["value"], {"first": {"_sequence": 1}, "choice": {"sell": 0.5}, "_byte": 2,
                          "texts": ["a"]})


def record_scan(rig, *words, **options):
    (rig.dir / "ros.idl").write_text(ROS_IDL)
    recorder = rig.start("record", "--ros", "/sc*", "-o", "a.mcap", "--force", "--count", 1, **options)
    rig.publish("rt/scan", [SCAN], "--idl", "ros.idl", "--type", "demo::msg::dds_::Scan_", *words)
    recorder.wait()
    (line,) = node(rig, "read", "a.mcap")
    equal((line["profile"], line["topic"], line["schema"], line["value"]), ("ros2", "/scan", "demo/msg/Scan", SCAN))
    assert "reliability: 1\n" in line["metadata"]["offered_qos_profiles"]


def test_ros_schemas(rig):
    oracles()
    record_scan(rig)
    for name, text in MSG_FILES.items():
        (rig.dir / "share" / name).parent.mkdir(parents=True, exist_ok=True)
        (rig.dir / "share" / name).write_bytes(text.encode())
    record_scan(rig, "--set", "announce_types=never", env={"AMENT_PREFIX_PATH": f"/none:{rig.dir}"})


def test_their_ros_file_is_replayed(rig):
    node(rig, "write", "a.mcap", "ros")
    (rig.dir / "ros.idl").write_text(ROS_IDL)
    replay = rig.start("replay", "a.mcap", "--linger", 99).says("published 20 samples")
    assert "notes is left out" in replay.err
    late = rig.subscribe("rt/chatter", 20, "--idl", "ros.idl", "--type", "std_msgs::msg::dds_::String_",
                         qos=RELIABLE + ",durability=transient_local")
    equal([line["data"]["data"] for line in late.wait().lines()], [f"hello {n}" for n in range(20)])


def test_their_file_without_chunks_is_replayed(rig):
    node(rig, "write", "a.mcap", "bare")
    wanted = [{"id": n, "x": n / 2} for n in range(20)]
    equal([line["data"] for line in rig.samples("a.mcap", "--topic", "Points")], wanted)
    sub = rig.subscribe("Points", 5)
    rig.run("replay", "a.mcap", "--topic", "Points", "--filter", "id >= 15", "--wait-matched", 1)
    equal([line["data"] for line in sub.wait().lines()], wanted[15:])


def test_user_data_is_replayed_and_recorded(rig):
    node(rig, "write", "a.mcap", "bare")
    recorder = rig.start("record", "-o", "b.mcap", "--count", 1)
    rig.run("replay", "a.mcap", "--end", 0, "--wait-matched", 1)
    recorder.wait()
    metadata = node(rig, "read", "b.mcap")[0]["metadata"]
    equal((metadata["dds.user_data"], metadata.get("dds.topic_data")), ("AGEB", None))


def test_promtool_accepts_the_metrics(rig):
    promtool = oracles() / "promtool"
    start_pair(rig, NAME)
    start_pair(rig, NAME, readers=2)
    text = scrape(rig)[1]("/metrics")
    series = [line.rpartition(" ")[0] for line in text.splitlines() if not line.startswith("#")]
    assert len(series) > 400 and len(set(series)) == len(series)
    check = rig.spawn(promtool, "check", "metrics")
    check.child.stdin.write(text.encode())
    check.wait(3)
    # A metric has the name of its counter, so it lacks the suffix "_total", and a duration ends with "_ns".
    findings = {line.partition(" ")[2] for line in check.err.splitlines() if "_ns metric names" not in line}
    equal(findings, {'counter metrics should have "_total" suffix'})


if __name__ == "__main__":
    main(globals())
