#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apus record, apus replay and apus info, between apus pub and apus sub. See rig.py for the usage."""

import base64
import json
import os
import random
import signal
import subprocess
import time

from rig import HERE, RELIABLE, Skip, equal, main, shape, wait_for

QUOTE = ("--idl", HERE / "data" / "quote.idl", "--type", "market::Quote")


def quote(n):
    return {"symbol": f"S{n}", "side": "ASK", "levels": [{"price": n + 0.5, "size": n}]}


def blob(n, size):
    return {"kid": n, "data": base64.b64encode(random.Random(n).randbytes(size)).decode()}


def changes(lines):
    return [(line["topic"], line["state"], line["data"]) for line in lines]


def record_shapes(rig, count, *words, qos=RELIABLE, name="a.mcap", pub=()):
    recorder = rig.start("record", "-o", name, "--count", count, "--json", *words)
    rig.publish("Square", [shape("RED", x) for x in range(count)], *pub, qos=qos)
    return recorder.wait()


def test_a_writer_that_is_slow_to_provide_its_type(rig):
    """For a second the two processes run only in turns, which makes each round trip take 60 ms."""
    (rig.dir / "deep.idl").write_text("@final struct L0 { long v; };" + "".join(
        f"@final struct L{level + 1} {{ L{level} s; }};" for level in range(14)))
    recorder = rig.start("record", "-o", "a.mcap", "--count", 1, "--verbose").says("pages: ")
    recorder.child.send_signal(signal.SIGSTOP)
    writer = rig.start("pub", "Deep", "--idl", "deep.idl", "--type", "L14", "--wait-matched", 1, "--verbose",
                       '{"s":' * 14 + '{"v":1}' + "}" * 14).says("pages: ")
    running, stopped, end = writer.child, recorder.child, time.monotonic() + 1
    while time.monotonic() < end:
        running.send_signal(signal.SIGSTOP)
        stopped.send_signal(signal.SIGCONT)
        running, stopped = stopped, running
        time.sleep(0.03)
    stopped.send_signal(signal.SIGCONT)
    writer.wait()
    recorder.wait()
    equal([topic["schema"] for topic in rig.run("info", "a.mcap", "--json").lines()[0]["topics"]], ["omgidl"])


def test_writers_that_leave_at_once_have_their_schemas(rig):
    """Each type takes a round trip for each of its levels, and all writers come at the same time."""
    recorder = rig.start("record", "-o", "a.mcap", "--count", 6)
    for n in range(6):
        (rig.dir / f"{n}.idl").write_text(f"@final struct L0 {{ long v{n}; }};" + "".join(
            f"@final struct L{level + 1} {{ sequence<L{level}> s; }};" for level in range(6)))
    for writer in [rig.start("pub", f"T{n}", "--idl", f"{n}.idl", "--type", "L6", "--wait-matched", 1, '{"s":[]}')
                   for n in range(6)]:
        writer.wait()
    recorder.wait()
    equal([topic["schema"] for topic in rig.run("info", "a.mcap", "--json").lines()[0]["topics"]], ["omgidl"] * 6)


def test_a_replay_is_recorded_alike(rig):
    """Topics that appear later, a discovered type, 1,000 instances, large samples, disposes and QoS."""
    qos = RELIABLE + ",deadline=90s,partition=Desk;B*"
    recorder = rig.start("record", "-o", "a.mcap", "--json", "--exclude", "Noise")
    rig.publish("Quotes", map(quote, range(1000)), *QUOTE, "--dispose", '{"symbol":"S1"}',
                "--unregister", '{"symbol":"S2"}', qos=qos + ",autodispose=off")
    rig.publish("Blobs", [blob(1, 300000), blob(2, 5)], "--type", "Blob")
    rig.run("pub", "Noise", json.dumps(shape("RED", 1)), "--count", 20, "--rate", 100)
    summary = recorder.stop().lines()[0]
    equal([(t["topic"], t["recorded"], t["missed"]) for t in summary["topics"]], [("Blobs", 2, 0), ("Quotes", 1002, 0)])
    wanted = ([("Quotes", "alive", quote(n)) for n in range(1000)] +
              [("Quotes", "disposed", {"symbol": "S1"}), ("Quotes", "unregistered", {"symbol": "S2"}),
               ("Blobs", "alive", blob(1, 300000)), ("Blobs", "alive", blob(2, 5))])
    first = rig.samples("a.mcap")
    equal(changes(first), wanted)
    equal([line["seq"] for line in first[:1002]], list(range(1, 1003)))
    assert all(abs(line["reception_time"] - line["source_time"]) < 40e9 for line in first)

    again = rig.start("record", "-o", "b.mcap", "--count", 1004, "--compression", "zstd")
    rig.run("replay", "a.mcap", "--fast", "--wait-matched", 1, "--keep-times")
    again.wait()
    for topic in ("Quotes", "Blobs"):
        equal([(line["source_time"], line["state"], line["data"]) for line in rig.samples("b.mcap", "-t", topic)],
              [(line["source_time"], line["state"], line["data"]) for line in first if line["topic"] == topic])
    info = rig.run("info", "b.mcap", "--json", "-t", "Quotes").lines()[0]
    equal((info["topics"][0]["schema"], info["topics"][0]["samples"], info["topics"][0]["events"]), ("omgidl", 1000, 2))
    for word in ("deadline=90s", "partition=Desk;B*"):
        assert word in info["topics"][0]["writers"][0]["qos"], info


def test_a_type_that_is_not_known(rig):
    recorder = rig.start("record", "-o", "a.mcap", "--count", 4)
    rig.publish("T", [shape("RED", x) for x in range(3)], "--type-name", "Secret", "--set", "announce_types=never",
                "--dispose", '{"color":"RED"}')
    assert "no schema" in recorder.wait().err
    assert all("payload" in line for line in rig.samples("a.mcap"))
    assert "is not known" in rig.run("replay", "a.mcap", "--filter", "x > 1", code=2).err
    sub = rig.subscribe("T", 3, "--type", "ShapeType", "--type-name", "Secret")
    rig.run("replay", "a.mcap", "--wait-matched", 1)
    equal([line["data"] for line in sub.wait().lines()], [shape("RED", x) for x in range(3)])


def test_writers_with_different_qos_are_recorded_once(rig):
    recorder = rig.start("record", "-o", "a.mcap", "--json")
    rig.start("pub", "Square", json.dumps(shape("BLUE", 0)), "--qos", "reliability=best_effort", "--rate", 20,
              "--count", 9999)
    late = rig.start("pub", "Square", "--qos", RELIABLE + ",durability=transient_local,history=keep_last:3")
    late.feed(*(shape("RED", x) for x in range(3)))
    wait_for(lambda: os.path.exists(rig.dir / "a.mcap") and os.path.getsize(rig.dir / "a.mcap") and
             len({line["data"]["color"] for line in rig.samples("a.mcap")}) == 2, "samples of both writers")
    recorder.stop()
    equal([line["data"]["x"] for line in rig.samples("a.mcap", "--filter", "color = 'RED'")], [0, 1, 2])


def test_a_writer_that_meets_a_weaker_reader_first(rig):
    """Each writer matches the reader of the one before it, and may leave before it has its own."""
    recorder = rig.start("record", "-o", "a.mcap")
    for topic in "ABCD":
        rig.publish(topic, [shape("BLUE", 0)], qos="reliability=best_effort")
        rig.publish(topic, [shape("RED", 0), shape("RED", 1)])
        rig.publish(topic, [shape("RED", 2), shape("RED", 3)],
                    qos=RELIABLE + ",durability=transient_local,history=keep_last:2")
    recorder.stop()
    got = [(line["topic"], line["data"]["x"]) for line in rig.samples("a.mcap") if line["state"] == "alive"]
    equal([pair for pair in got if pair[1] >= 2], [(topic, x) for topic in "ABCD" for x in (2, 3)])


def test_a_later_start_gives_the_last_value_of_each_instance(rig):
    qos = RELIABLE + ",durability=transient_local"
    recorder = rig.start("record", "-o", "a.mcap", "--count", 10)
    rig.publish("Square", [shape("BLUE", 0)] + [shape("RED", x) for x in range(9)], qos=qos + ",history=keep_all")
    recorder.wait()
    rig.start("replay", "a.mcap", "--start", 99, "--qos", "history=keep_last:1", "--linger", 99).says("published 2 ")
    equal([line["data"] for line in rig.subscribe("Square", 2, qos=qos).wait().lines()],
          [shape("BLUE", 0), shape("RED", 8)])


def test_every_ordinary_signal_ends_the_file(rig):
    numbers = (signal.SIGQUIT, signal.SIGUSR1, signal.SIGUSR2, signal.SIGALRM, signal.SIGXCPU)
    recorders = {n: rig.start("record", "-o", f"{n}.mcap", prefix=("env", "--default-signal")) for n in numbers}
    immune = rig.start("record", "-o", "a.mcap", "--count", 2, prefix=("nohup",))
    rig.start("pub", "Square", "--wait-matched", len(numbers) + 1, "--qos", RELIABLE).feed(shape("RED", 1)).wait()
    immune.child.send_signal(signal.SIGHUP)
    for n, recorder in recorders.items():
        recorder.child.send_signal(n)
        recorder.wait()
        info = rig.run("info", f"{n}.mcap", "--json").lines()[0]
        equal((info["files"][0]["indexed"], info["topics"][0]["samples"]), (True, 1))
    rig.publish("Square", [shape("RED", 2)])
    immune.wait()


def test_leftover_parts(rig):
    (rig.dir / "a_0042.mcap").write_text("old")
    words = ("record", "-o", "a.mcap", "--split-size", "4K", "--count", 2)
    rig.run(*words[:-2], "--duration", 0)
    equal(((rig.dir / "a_0042.mcap").read_text(), (rig.dir / "a_0043.mcap").exists()), ("old", True))
    recorder = rig.start(*words, "--force")
    wait_for((rig.dir / "a_0000.mcap").exists, "first part")
    (rig.dir / "a_0001.mcap").write_text("precious")
    rig.publish("Blobs", [blob(1, 5000), blob(2, 5000)], "--type", "Blob")
    recorder.wait()
    equal([line["data"]["kid"] for line in rig.samples("a_0000.mcap", "a_0002.mcap")], [1, 2])
    equal(((rig.dir / "a_0001.mcap").read_text(), (rig.dir / "a_0042.mcap").exists()), ("precious", False))


def test_a_long_durable_history_is_replayed_to_a_late_joiner(rig):
    qos = RELIABLE + ",durability=transient_local"
    recorder = rig.start("record", "-o", "a.mcap", "--count", 6000)
    rig.publish("Known", [shape("RED", x) for x in range(3000)], qos=qos + ",history=keep_all")
    unknown = ("--type", "ShapeType", "--type-name", "Secret")
    rig.publish("Unknown", [shape(f"C{x}", x) for x in range(3000)], *unknown, "--set", "announce_types=never", qos=qos)
    recorder.wait()
    rig.start("replay", "a.mcap", "--fast", "--delay", 0, "--linger", 99).says("published 6000 samples")
    for sub in (rig.subscribe("Known", 3000, qos=qos), rig.subscribe("Unknown", 3000, *unknown, qos=qos)):
        equal([line["data"]["x"] for line in sub.wait().lines()], list(range(3000)))


def test_a_full_buffer_slows_a_reliable_writer_and_loses_nothing(rig):
    recorder = rig.start("record", "-o", "a.mcap", "--buffer", "1M", "--compression", "zstd", "--json")
    rig.run("perf", "pub", "--size", "1M", "--count", 30)
    equal([(t["recorded"], t["missed"]) for t in recorder.stop().lines()[0]["topics"]], [(30, 0)])


def test_selection_and_timing(rig):
    record_shapes(rig, 30, pub=("--rate", 50))
    times = [line["reception_time"] for line in rig.samples("a.mcap")]
    start, end = (f"{(times[n] - times[0]) / 1e9:.9f}" for n in (10, 25))
    wanted = [x for x in range(30) if times[10] <= times[x] <= times[25] and x != 12]
    sub = rig.subscribe("Circle", 2 * len(wanted))
    replay = rig.start("replay", "a.mcap", "--start", start, "--end", end, "--filter", "x <> %0", "--param", 12,
                       "--rename", "Square=Circle", "--loop", "--rate", 0.5, "--wait-matched", 1,
                       "--qos", "history=keep_all")
    lines = sub.wait().lines()
    replay.stop()
    equal([line["data"]["x"] for line in lines], wanted * 2)
    # A replay may be late, but a second loop cannot end before one loop has had its time.
    assert lines[-1]["source_time"] - lines[0]["source_time"] >= 2 * (times[25] - times[10])
    assert "fewer than 2 readers" in rig.run("replay", "a.mcap", "--wait-matched", 2, "--timeout", 0.1, code=1).err


def test_a_filter_while_recording(rig):
    recorder = rig.start("record", "-o", "a.mcap", "Quo*", "--filter", "levels[0].size >= 97", "--count", 3)
    rig.publish("Quotes", map(quote, range(100)), *QUOTE)
    recorder.wait()
    equal([line["data"] for line in rig.samples("a.mcap")], [quote(n) for n in (97, 98, 99)])


def test_a_filter_keeps_the_first_samples_of_a_new_version(rig):
    """Each writer matches the readers of the earlier versions at once, and writes before it has its own."""
    recorder = rig.start("record", "-o", "a.mcap", "--filter", "x >= 5", "--count", 8)
    for version in range(4):
        added = {f"m{n}": n for n in range(version)}
        members = "".join(f"long {name}; " for name in added)
        (rig.dir / "v.idl").write_text(f"@appendable struct V {{ long x; {members}}};")
        rig.publish("V", [{"x": x, **added} for x in (5, 4, 6)], "--idl", "v.idl", "--linger", 0.3)
    recorder.wait()
    equal(sorted((len(line["data"]), line["data"]["x"]) for line in rig.samples("a.mcap")),
          [(members, x) for members in range(1, 5) for x in (5, 6)])


def test_a_sample_that_the_filter_cannot_read(rig):
    """The writer announces no type, and its samples end before the member that the filter needs."""
    (rig.dir / "short.idl").write_text("@final struct T { long a; };")
    (rig.dir / "long.idl").write_text("@final struct T { long a; long b; };")
    recorder = rig.start("record", "-o", "a.mcap", "--idl", "long.idl", "--filter", "b > 0", "--count", 2)
    rig.publish("T", [{"a": 1}, {"a": 2}], "--idl", "short.idl", "--set", "announce_types=never")
    recorder.wait()
    equal(["payload" in line for line in rig.samples("a.mcap")], [True, True])
    info = rig.run("info", "a.mcap", "--samples", "--filter", "b > 0")
    equal((info.lines(), info.err.count("cannot read them")), ([], 1))


def test_a_failover_is_replayed(rig):
    qos = RELIABLE + ",ownership=exclusive"
    recorder = rig.start("record", "-o", "a.mcap", "--count", 3)
    rig.publish("Square", [shape("RED", 1)], qos=qos + ",strength=9")
    rig.publish("Square", [shape("RED", 2), shape("RED", 3)], "--rate", 1, qos=qos + ",strength=1")
    recorder.wait()
    sub = rig.subscribe("Square", 99, "--type", "ShapeType", qos=qos)
    rig.run("replay", "a.mcap", "--wait-matched", 1)
    wait_for(lambda: shape("RED", 3) in [line["data"] for line in sub.lines()], "sample of the standby")


def test_splitting(rig):
    samples = [blob(n, 3000) for n in range(100)]
    recorder = rig.start("record", "-o", "a.mcap", "--split-size", "64K", "--count", 100)
    rig.publish("Blobs", samples, "--type", "Blob")
    recorder.wait()
    parts = sorted(rig.dir.glob("a_*.mcap"))
    assert len(parts) >= 5 and all(part.stat().st_size <= 70000 for part in parts), parts
    equal([line["data"] for line in rig.samples(*reversed(parts))], samples)
    equal(rig.samples(parts[-1])[-1]["data"], samples[-1])
    equal([line["data"] for line in rig.samples("a.mcap")], samples)
    assert "--force" in rig.run("record", "-o", "a.mcap", code=2).err
    record_shapes(rig, 3, "--split-time", "0.000000001", "--force", pub=("--rate", 5))
    assert 2 <= len(list(rig.dir.glob("a_*.mcap"))) <= 4


def test_kill_and_damage(rig):
    recorder = rig.start("record", "-o", "a.mcap")
    rig.publish("Square", [shape("RED", x) for x in range(50)], "--rate", 50)
    wait_for(lambda: len(rig.samples("a.mcap")) == 50, "flush")
    recorder.kill()
    sub = rig.subscribe("Square", 50)
    assert "truncated" in rig.run("replay", "a.mcap", "--fast", "--wait-matched", 1).err
    equal([line["data"]["x"] for line in sub.wait().lines()], list(range(50)))
    data = bytearray((rig.dir / "a.mcap").read_bytes())
    data[data.index(b"RED")] ^= 1
    (rig.dir / "b.mcap").write_bytes(data)
    damaged = rig.run("info", "b.mcap", "--samples")
    assert "checksum" in damaged.err and len(damaged.lines()) < 50, damaged.err
    rig.run("replay", "b.mcap", "--fast", "--delay", 0, code=3)


def fill_up(rig, path, message, **options):
    recorder = rig.start("record", "-o", path, "--json", **options)
    rig.start("pub", "Blobs", "--type", "Blob", "--qos", RELIABLE, "--wait-matched", 1, "--rate", 50, "--count", 9999,
              json.dumps(blob(1, 9000)))
    topic = recorder.says(message).wait(3).lines()[0]["topics"][0]
    assert topic["missed"] > 0, topic
    info = rig.run("info", "a.mcap", "--json")
    equal((info.err, info.lines()[0]["topics"][0]["samples"]), ("", topic["recorded"]))
    equal(topic["bytes"], info.lines()[0]["topics"][0]["bytes"])
    return info.lines()[0]


def test_a_file_size_limit(rig):
    fill_up(rig, "a.mcap", "only 40000 bytes; raise ulimit -f", prefix=("prlimit", "--fsize=40000"))


def test_a_full_disk(rig):
    (rig.dir / "small").mkdir()
    mount = "mount -t tmpfs -o size=40k none small"
    if subprocess.run(["unshare", "--mount", "sh", "-c", mount], cwd=rig.dir, capture_output=True).returncode:
        raise Skip("cannot mount a file system")
    script = mount + ' && "$@"; code=$?; cp small/a.mcap .; exit $code'
    info = fill_up(rig, "small/a.mcap", "the disk is full", prefix=("unshare", "--mount", "sh", "-c", script, "sh"))
    assert info["files"][0]["indexed"]


def test_a_sample_that_is_too_large_is_reported(rig):
    recorder = rig.start("record", "-o", "a.mcap", "--max-sample", 1000, "--count", 1, "--json")
    rig.publish("Blobs", [blob(1, 1200), blob(2, 10)], "--type", "Blob")
    assert "--max-sample" in recorder.wait(3).err
    equal([(t["recorded"], t["missed"]) for t in recorder.lines()[0]["topics"]], [(1, 1)])


def test_names_stay_text(rig):
    name = 'a"b\\c\x1b[2J\n\u009bé'
    recorder = rig.start("record", "-o", "a.mcap", "--count", 1)
    rig.publish(name, [shape("RED", 1)])
    for text in (recorder.wait().out, recorder.err, rig.run("info", "a.mcap").out):
        assert "\\x1b[2J\\x0a" in text and "é" in text and "\x1b" not in text and "\u009b" not in text, text
    equal(rig.samples("a.mcap")[0]["topic"], name)


def test_refusals(rig):
    (rig.dir / "a.mcap").write_text("precious")
    for words, code, text in (
            (("record",), 2, "-o FILE"),
            (("record", "-o", "a.mcap"), 2, "--force"),
            (("record", "-o", "none/b.mcap"), 3, "No such file"),
            (("record", "-o", "b.mcap", "--compression", "zip"), 2, "lz4, zstd or none"),
            (("record", "-o", "b.mcap", "--split-size", "1X"), 2, "not a size"),
            (("record", "-o", "b.mcap", "--filter", "x >"), 2, "position"),
            (("record", "-o", "b.mcap", "--filter", "price = = 3"), 2, "is expected"),
            (("info", "a.mcap"), 3, "not an MCAP file"),
            (("replay", "missing.mcap"), 3, "No such file"),
            (("replay", "a.mcap", "--rate", 0), 2, "--fast"),
            (("replay", HERE / "data" / "recording-1.mcap", "--topic", "Nope"), 2, "no such topic"),
            (("replay", HERE / "data" / "recording-1.mcap", "--rename", "Nope=X"), 2, "OLD=NEW")):
        assert text in rig.run(*words, code=code).err, words
    equal((rig.dir / "a.mcap").read_text(), "precious")
    assert not (rig.dir / "b.mcap").exists()
    rig.run("record", "-o", "a.mcap", "--force", "--duration", 0)
    equal(rig.samples("a.mcap"), [])


def test_the_first_layout_keeps_opening(rig):
    equal(changes(rig.samples(HERE / "data" / "recording-1.mcap")),
          [("Quotes", "alive", quote(n)) for n in range(3)] + [("Quotes", "disposed", {"symbol": "S1"})])


if __name__ == "__main__":
    main(globals())
