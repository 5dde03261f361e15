#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A recorder that runs for long: bounds, restarts, parts that stand alone, and incidents. See rig.py for the usage."""

import json
import os
import shutil
import signal
import struct
import subprocess
import time

from bags import put, sized
from rig import HERE, RELIABLE, Skip, equal, main, shape, wait_for
from test_recording import blob

LATCHED = RELIABLE + ",durability=transient_local"
MAGIC = b"\x89MCAP0\r\n"
BLOB = ("--type", "Blob")


def record(rig, *words, name="box.mcap", **options):
    return rig.start("record", "-o", name, "--json", "--verbose", *words, **options).says("pages: ")


def parts(rig):
    return sorted(rig.dir.glob("box_[0-9]*.mcap"))


def is_closed(path):
    return path.exists() and path.stat().st_size > len(MAGIC) and path.read_bytes().endswith(MAGIC)


def xs(rig, *words):
    return [line["data"]["x"] for line in rig.samples(*words) if line["state"] == "alive"]


def counters(rig):
    rows = rig.run("stats", "--json").lines()
    return next((row["counters"] for row in rows if "record.samples" in row["counters"]), {})


def recorded(rig, count):
    wait_for(lambda: counters(rig).get("record.samples", 0) >= count, f"{count} recorded samples")


def split(rig, recorder):
    count = len(parts(rig))
    recorder.child.send_signal(signal.SIGHUP)
    wait_for(lambda: len(parts(rig)) > count and parts(rig)[-1].stat().st_size, "new part")


def writer(rig, topic, qos=RELIABLE):
    return rig.start("pub", topic, "--qos", qos, "--wait-matched", 1)


def on_small_disk(rig, size):
    """A prefix under which the folder `small` is a disk of that size, and is copied to `left` in the end."""
    (rig.dir / "small").mkdir()
    mount = f"mount -t tmpfs -o size={size} none small"
    if subprocess.run(["unshare", "--mount", "sh", "-c", mount], cwd=rig.dir, capture_output=True).returncode:
        raise Skip("cannot mount a file system")
    script = mount + ' && "$@"; code=$?; stat -f -c "%a %S" small > free; cp -a small left; exit $code'
    return "unshare", "--mount", "sh", "-c", script, "sh"


def rewrite(source, target, shift=0):
    """Copies the messages and their channels, as the tools of MCAP do. The file is not compressed."""
    def records(data):
        while data and data[0] != 15:
            opcode, length = struct.unpack_from("<BQ", data)
            body, data = data[9:9 + length], data[9 + length:]
            yield from records(body[40:]) if opcode == 6 else [(opcode, body)]

    found = list(records(source.read_bytes()[8:]))
    used = {body[:2] for opcode, body in found if opcode == 5}
    kept = [put(opcode, "H", struct.unpack_from("<H", body)[0] + (shift if opcode > 3 else 0), rest=body[2:])
            for opcode, body in found if opcode in (1, 3, 5) or (opcode == 4 and body[:2] in used)]
    target.write_bytes(MAGIC + b"".join(kept) + put(15, "I", 0) + put(2, "QQI", 0, 0, 0) + MAGIC)


def test_a_size_bound_deletes_only_its_oldest_parts(rig):
    rig.run("record", "-o", "box_0000.mcap", "--duration", 0)
    others = {"box_0001.mcap": b"notes", "box_00002.mcap": b"x", "box_0003.mcap.bak": b"y",
              "box_0000.mcap": (rig.dir / "box_0000.mcap").read_bytes()}
    for name, data in others.items():
        (rig.dir / name).write_bytes(data)
    for first in (0, 100):
        recorder = record(rig, "--max-size", "128K", "--count", 100)
        rig.publish("Blobs", [blob(n, 3000) for n in range(first, first + 100)], *BLOB)
        summary = recorder.wait().lines()[0]
        equal((summary["topics"][0]["recorded"], summary["deleted_files"] > 0), (100, True))
        size = sum(part.stat().st_size for part in parts(rig) if part.name not in others)
        assert 80_000 < size <= 128 * 1024, size
        kept = [line["data"]["kid"] for line in rig.samples("box.mcap")]
        equal(kept, list(range(kept[0], first + 100)))
    assert "box_0001.mcap is not an MCAP file" in rig.run("info", "box.mcap").err
    equal({name: (rig.dir / name).read_bytes() for name in others}, others)


def test_old_parts_expire_while_all_is_quiet(rig):
    record(rig, "--max-age", "1s")
    latched = writer(rig, "Map", LATCHED).feed(shape("RED", 7))
    recorded(rig, 1)
    rig.publish("Square", [shape("RED", 1)])
    wait_for(lambda: xs(rig, "box.mcap") == [7] and len(parts(rig)) == 1, "expiry")
    got = wait_for(lambda: (now := counters(rig))["record.deleted_parts"] and now, "counters")
    equal((got["record.samples"], got["record.missed"]), (2, 0))
    latched.wait()


def test_a_bounded_recorder_outlives_a_small_disk(rig):
    recorder = record(rig, "--min-free", "200K", "--count", 400, name="small/box.mcap",
                      prefix=on_small_disk(rig, "600k"))
    rig.publish("Blobs", [blob(n, 5000) for n in range(400)], *BLOB)
    equal([(topic["recorded"], topic["missed"]) for topic in recorder.wait().lines()[0]["topics"]], [(400, 0)])
    blocks, block_bytes = map(int, (rig.dir / "free").read_text().split())
    assert 200 * 1024 <= blocks * block_bytes < 400 * 1024, (blocks, block_bytes)
    equal(rig.samples("left/box.mcap")[-1]["data"]["kid"], 399)


def test_incidents_fill_the_disk(rig):
    recorder = record(rig, "--max-size", "1G", "--trigger", "Blobs", name="small/box.mcap",
                      prefix=on_small_disk(rig, "300k"))
    rig.start("pub", "Blobs", *BLOB, "--qos", RELIABLE, "--wait-matched", 1).feed(*(blob(n, 5000) for n in range(9)))
    recorded(rig, 9)
    rig.start("pub", "Blobs", *BLOB, "--rate", 100, "--count", 9999, json.dumps(blob(9, 60000)))
    assert "the disk is full, with 1 incident" in recorder.wait(3).err, recorder.err
    incident, = (rig.dir / "left").glob("box_incident_*")
    equal([line["data"]["kid"] for line in rig.samples(incident)][:9], list(range(9)))


def test_the_same_command_continues(rig):
    latched = rig.start("pub", "Map", "--qos", LATCHED).feed(shape("RED", -1))
    for words in ((), ("--split-time", "1h")):
        for run in range(3):
            recorder = record(rig, *words)
            rig.publish("Square", [shape("RED", 10 * run + x) for x in range(10)])
            recorded(rig, 11)
            assert "another recorder" in rig.run("record", "-o", "./box.mcap", "--force", *words, code=2).err
            growing = rig.run("info", "box.mcap", "--samples")
            equal((sorted(line["data"]["x"] for line in growing.lines()), growing.err),
                  (list(range(-1, 10 * run + 10)), ""))
            recorder.kill() if run < 2 else recorder.stop()
        files = rig.run("info", "box.mcap", "--json").lines()[0]["files"]
        equal([file["indexed"] for file in files], [True] * 3)
        equal(xs(rig, "box.mcap", "-t", "Square"), list(range(30)))
        rig.run("record", "-o", "box.mcap", "--duration", 0, *words, code=0 if words else 2)
        for file in rig.dir.glob("box*"):
            file.unlink()
    latched.wait()


def test_a_power_cut(rig):
    """It leaves a part that is cut anywhere, filled with zeros, or empty."""
    recorder = record(rig, "--split-time", "1h", "--compression", "none")
    rig.publish("Square", [shape("RED", x) for x in range(50)], "--rate", 50)
    recorded(rig, 50)
    recorder.kill()
    part = rig.dir / "box_0000.mcap"
    data = part.read_bytes()
    for torn in (data[:-1], data[:len(data) * 3 // 4], data[:-300] + bytes(5000)):
        part.write_bytes(torn)
        (rig.dir / "box_0001.mcap").write_bytes(b"")
        readable = xs(rig, "box.mcap")
        assert "now has its index" in rig.run("record", "-o", "box.mcap", "--split-time", "1h", "--duration", 0).err
        info = rig.run("info", part, "--json").lines()[0]
        equal((info["problems"], info["files"][0]["indexed"], bool(readable)), (0, True, True))
        equal(xs(rig, "box.mcap"), readable)


def test_a_clock_that_is_behind_keeps_the_order(rig):
    """The first run had a clock that was a day ahead."""
    ns = time.time_ns() + 86400 * 10**9
    message = put(5, "HIQQ", 1, 1, ns, ns, rest=b"early")
    (rig.dir / "box_0000.mcap").write_bytes(
        MAGIC + put(1, "", rest=sized("", "apus 0.9.0 (part 0)")) + put(4, "HH", 1, 0, rest=sized("Early", "cdr", "")) +
        put(6, "3Q2IQ", ns, ns, len(message), 0, 0, len(message), rest=message))
    for x in (1, 2):
        recorder = record(rig, "--max-age", "1h", "--count", 1)
        rig.publish("Square", [shape("RED", x)])
        assert "behind the end" in recorder.wait().err and "stepped" not in recorder.err, recorder.err
    lines = rig.samples("box.mcap")
    equal([line.get("data") for line in lines], [None, shape("RED", 1), shape("RED", 2)])
    assert lines[-1]["reception_time"] < ns + 3600 * 10**9, lines


def test_each_part_has_the_last_values(rig):
    recorder = record(rig, "--split-time", "1h")
    latched = writer(rig, "Map", LATCHED + ",history=keep_last:9")
    latched.feed(shape("RED", 1), shape("BLUE", 2))
    rig.publish("Left", [shape("RED", 3), shape("GONE", 4)], "--dispose", '{"color":"GONE"}',
                qos=LATCHED + ",autodispose=off")
    rig.publish("Brief", [shape("RED", 5)], qos=LATCHED + ",lifespan=2s,autodispose=off")
    recorded(rig, 6)
    time.sleep(2)  # for the lifespan
    split(rig, recorder)
    latched.feed(shape("RED", 6))
    recorded(rig, 7)
    split(rig, recorder)
    recorder.stop()
    first, second, third = parts(rig)
    equal([sorted(xs(rig, part)) for part in (second, third)], [[1, 2, 3, 6]] * 2)
    for files in (["box.mcap"], [third, second, first]):
        equal(sorted(xs(rig, *files)), [1, 2, 3, 4, 5, 6])
        equal(sum(topic["samples"] for topic in rig.run("info", *files, "--quick", "--json").lines()[0]["topics"]), 6)
    equal(xs(rig, first, third, "-t", "Map"), [1, 2, 6])
    latched.wait()
    first.unlink()
    rig.start("replay", "box.mcap", "--fast", "--delay", 0, "--linger", 99).says("published 4 samples")
    equal(rig.subscribe("Left", 1, qos=LATCHED).wait().lines()[0]["data"], shape("RED", 3))


def test_only_the_latest_value_and_writer_are_carried(rig):
    recorder = record(rig, "--split-time", "1h")
    for x in (1, 2):
        rig.publish("Map", [shape("RED", 10 * x + n) for n in range(3)],
                    qos=LATCHED + ",history=keep_all,autodispose=off")

    def carried():
        split(rig, recorder)
        return xs(rig, parts(rig)[-1]) == [22]

    wait_for(carried, "part without the value of the first writer")


def test_a_quiet_part_is_closed_on_time(rig):
    recorder = record(rig, "--split-time", 0.2)
    rig.publish("Square", [shape("RED", 1)])
    wait_for(lambda: is_closed(rig.dir / "box_0000.mcap"), "end of the part")
    time.sleep(0.6)  # for parts that must not come
    recorder.stop()
    equal(len(parts(rig)), 2)


def test_a_rewritten_file_keeps_ends_and_disposes(rig):
    qos = RELIABLE + ",history=keep_all,ownership=exclusive"
    recorder = record(rig, "--compression", "none")
    standby = writer(rig, "Square", qos + ",strength=1,autodispose=off").feed(shape("BLUE", 0))
    recorded(rig, 1)
    rig.publish("Square", [shape("RED", 1)], qos=qos + ",strength=9,autodispose=off")
    wait_for(lambda: b"dds.ended" in (rig.dir / "box.mcap").read_bytes(), "end of the writer")
    standby.feed(shape("RED", 2))
    rig.publish("Other", [], "--dispose", '{"color":"RED"}')
    recorded(rig, 4)
    recorder.stop()
    standby.wait()
    rewrite(rig.dir / "box.mcap", rig.dir / "copy.mcap", shift=7)
    assert b"dds.ended" not in (rig.dir / "copy.mcap").read_bytes()
    equal(rig.samples("copy.mcap"), rig.samples("box.mcap"))
    sub = rig.subscribe("Square", 99, "--type", "ShapeType", qos=qos)
    rig.run("replay", "copy.mcap", "-t", "Square", "--wait-matched", 1)
    wait_for(lambda: shape("RED", 2) in [line["data"] for line in sub.lines()], "sample of the standby")


def test_a_trigger_keeps_an_incident(rig):
    old_alarm = rig.start("pub", "Alarm", "--qos", LATCHED).feed(shape("OLD", -1))
    wait_for(lambda: any(row["counters"].get("writer.written") for row in rig.run("stats", "--json").lines()), "alarm")
    recorder = record(rig, "Square", "--max-age", 2, "--trigger", "Alarm", "--keep-before", 1, "--keep-after", 0.5,
                      "--filter", "x >= 0")
    rig.start("pub", "Square", json.dumps(shape("RED", 0)), "--increment", "x", "--rate", 50, "--count", 99999,
              "--qos", RELIABLE, "--wait-matched", 1)
    wait_for(lambda: counters(rig).get("record.deleted_parts"), "deleted part")
    equal(list(rig.dir.glob("box_incident_*")), [])
    old_alarm.feed(shape("NEW", -2))
    recorder.says("is complete")
    recorder.child.send_signal(signal.SIGUSR1)
    wait_for(lambda: recorder.err.count("is complete") == 2, "second incident")
    first, second = sorted(rig.dir.glob("box_incident_*"))
    wait_for(lambda: not any((rig.dir / part.name).exists() for part in second.iterdir()), "expiry")
    equal(recorder.stop().lines()[0]["incidents"], 2)
    alarm, = (line for line in rig.samples(first, "-t", "Alarm") if line["data"]["x"] == -2)
    got, later = (rig.samples(folder, "-t", "Square") for folder in (first, second))
    numbers = [line["data"]["x"] for line in got]
    equal(numbers, list(range(numbers[0], numbers[-1] + 1)))
    # A part that ended inside the window is kept, and it began with the end of the one before.
    start = rig.run("info", first, "--json").lines()[0]["start_time"]
    assert start <= alarm["reception_time"] - 10**9, (start, alarm)
    assert all(line["reception_time"] <= alarm["reception_time"] + 5 * 10**8 for line in got), (got[-1], alarm)
    assert later


def test_many_parts(rig):
    """The parts end by size, after each sample."""
    def resident():
        with open(f"/proc/{recorder.child.pid}/statm") as file:
            return int(file.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")

    folder = rig.dir / "small"
    recorder = record(rig, "--max-size", "64K", "--split-size", "4K", "--buffer", "1M", "--compression", "none",
                      name="small/box.mcap", prefix=on_small_disk(rig, "1m")[:4] + (
                          f'mount -t tmpfs none {folder} && exec "$@"', "sh"),
                      env={"ASAN_OPTIONS": "quarantine_size_mb=1"})
    rig.start("pub", "Map", "--qos", LATCHED).feed(shape("RED", 1))
    sizes = []
    for total in (400, 1600):
        rig.run("pub", "Blobs", *BLOB, "--qos", RELIABLE, "--wait-matched", 1, "--count", 400 if total == 400 else 1200,
                json.dumps(blob(1, 4000)))
        recorded(rig, total)
        sizes.append(resident())
    assert counters(rig)["record.parts"] >= 800
    assert sizes[1] - sizes[0] < 16 << 20, sizes


def test_bad_bounds_are_refused(rig):
    (rig.dir / "old.mcap").write_text("precious")
    for words, text in ((("--max-age", "1w"), "not a time"), (("--max-size", "1K"), "at least"),
                        (("--max-age", "1min", "--keep-before", "2min"), "further than --max-age"),
                        (("--min-free", "lots"), "not a size")):
        err = rig.run("record", "-o", "box.mcap", *words, code=2).err
        assert text in err, (words, err)
    assert "--force" in rig.run("record", "-o", "old.mcap", "--max-age", "7d", code=2).err
    assert "would not be enough" in rig.run("record", "-o", "box.mcap", "--min-free", "9999T", code=3).err
    equal((parts(rig), (rig.dir / "old.mcap").read_text()), ([], "precious"))


def test_the_third_layout_keeps_opening(rig):
    """The two parts have an ended writer, a dispose and carried values."""
    name = HERE / "data" / "recording-3.mcap"
    equal([(line["topic"], line["state"], line["data"].get("x")) for line in rig.samples(name)],
          [("Map", "alive", 1), ("Map", "alive", 2), ("Map", "alive", 3), ("Map", "disposed", None),
           ("Square", "alive", 4)])
    shutil.copy(name.with_name("recording-3_0001.mcap"), rig.dir)
    rig.start("replay", "recording-3.mcap", "-t", "Map", "--delay", 0, "--fast", "--linger", 99).says("published")
    equal(rig.subscribe("Map", 1, qos=LATCHED).wait().lines()[0]["data"]["x"], 2)


if __name__ == "__main__":
    main(globals())
