#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The order, the last values, the selection and the pause of apus replay. See rig.py for the usage."""

import os
import pathlib
import pty
import signal
import termios
import time

from bags import SECOND, Topic, count, write_mcap, write_recording
from rig import HERE, RELIABLE, equal, main, shape, wait_for

LATCHED = RELIABLE + ",durability=transient_local"
ALL = RELIABLE + ",history=keep_all"
SMALL = ALL + ",max_samples=8"
ROUTES = ("shm=auto", "shm=off")
COUNT = ("--idl", "count.idl", "--type", "Count")
MS = SECOND // 1000


def subscribe(rig, total, *words, qos=ALL, topic="T"):
    (rig.dir / "count.idl").write_text("@final struct Count { long n; };")
    return rig.subscribe(topic, total, *COUNT, *words, qos=qos)


def numbers(lines, field="n"):
    return [line["data"][field] for line in lines if line["state"] == "alive"]


def await_numbers(sub, total, field="n"):
    wait_for(lambda: len(numbers(sub.lines(), field)) >= total, f"{total} samples")
    return numbers(sub.stop(1).lines(), field)


def runs(length):
    """The samples of three writers, one after the other."""
    return [(n // length, n % length + 1, SECOND + n * 1000, n) for n in range(3 * length)]


def test_writers_keep_their_order_before_a_slow_reader(rig):
    write_recording(rig.dir / "restart.mcap", {w: {"qos": ALL} for w in range(3)}, runs(300))
    write_recording(rig.dir / "turns.mcap", {w: {"qos": RELIABLE} for w in range(3)},
                    [(n // 30 % 3, n + 1, SECOND + n * 1000, n) for n in range(900)])
    for route in ROUTES:
        for words in (("restart.mcap",), ("restart.mcap", "--fast"), ("turns.mcap", "--rate", 50)):
            sub = subscribe(rig, 9999, "-s", route, qos=SMALL)
            rig.run("replay", *words, "--wait-matched", 1)
            equal(await_numbers(sub, 900), list(range(900)))


def test_speed_drops_nothing(rig):
    """The reader is frozen at first, for longer than the lifespan."""
    for qos in ("reliability=best_effort", RELIABLE + ",lifespan=1ms", LATCHED):
        write_recording(rig.dir / "a.mcap", {0: {"qos": qos}}, [(0, n + 1, SECOND + n * MS, n) for n in range(1500)])
        for speed in (("--fast",), ("--rate", 100)):
            sub = subscribe(rig, 1500, qos=SMALL)
            replay = rig.start("replay", "a.mcap", *speed, "--wait-matched", 1)
            wait_for(sub.lines, "sample")
            sub.child.send_signal(signal.SIGSTOP)
            time.sleep(0.1)
            sub.child.send_signal(signal.SIGCONT)
            equal(numbers(sub.wait().lines()), list(range(1500)))
            replay.wait()


def test_a_best_effort_reader_slows_a_fast_replay_down(rig):
    write_recording(rig.dir / "a.mcap", {0: {"qos": "reliability=best_effort"}},
                    [(0, n + 1, (n + 1) * SECOND, n) for n in range(300)])
    sub = subscribe(rig, 300, qos="reliability=best_effort,history=keep_all")
    started = time.time_ns()
    assert "best-effort reader" in rig.run("replay", "a.mcap", "--fast", "--wait-matched", 1, "--delay", 0).err
    lines = sub.wait().lines()
    equal(numbers(lines), list(range(300)))
    assert lines[-1]["source_time"] - started >= 298 * MS  # load can only make it longer


def test_recorded_times_do_not_expire(rig):
    write_recording(rig.dir / "a.mcap", {0: {"qos": RELIABLE + ",lifespan=5s"}}, [(0, 1, SECOND, 7)])
    sub = subscribe(rig, 1)
    rig.run("replay", "a.mcap", "--keep-times", "--wait-matched", 1)
    equal([(line["source_time"], line["data"]["n"]) for line in sub.wait().lines()], [(SECOND - 1, 7)])


def test_a_fast_failover_drops_nothing(rig):
    for kind in (",ownership=exclusive", ",ownership=exclusive,durability=transient_local"):
        write_recording(rig.dir / "a.mcap", {w: {"qos": f"{RELIABLE}{kind},strength={9 - w}",
                                                 "ended": SECOND + (w + 1) * 100000 - 1} for w in range(3)}, runs(100))
        for route in ROUTES:
            sub = subscribe(rig, 9999, "-s", route, qos=ALL + kind)
            replay = rig.start("replay", "a.mcap", "--fast", "--loop", "--wait-matched", 1)
            equal(await_numbers(sub, 600)[:600], list(range(300)) * 2)
            replay.stop()


def test_an_ordered_publisher_is_replayed_and_recorded_in_order(rig):
    qos = ALL + ",presentation=group;ordered"
    write_recording(rig.dir / "a.mcap", {w: {"qos": qos, "topic": f"T{w}"} for w in range(4)},
                    [(n * n // 7 % 4, n + 1, SECOND + n, n) for n in range(5000)])
    for route in ROUTES:
        recorder = rig.start("record", "-o", "b.mcap", "--force", "--count", 5000, "-s", route)
        rig.run("replay", "a.mcap", "--fast", "--wait-matched", 1)
        recorder.wait()
        equal(numbers(rig.samples("b.mcap")), list(range(5000)))


def late_values(sub, total, field="n"):
    wait_for(lambda: len(numbers(sub.lines(), field)) >= total, "history")
    time.sleep(0.3)  # for values that must not come
    return sorted(await_numbers(sub, total, field))


def test_only_the_last_run_of_a_latched_topic_is_left(rig):
    recorder = rig.start("record", "-o", "a.mcap", "Map")
    for x in range(3):
        rig.publish("Map", [shape("RED", x)], qos=LATCHED)
        wait_for(lambda: (rig.dir / "a.mcap").read_bytes().count(b"dds.ended") == x + 1, "end of the writer")
    recorder.stop()
    equal([t["events"] for t in rig.run("info", "a.mcap", "--quick", "--json").lines()[0]["topics"]], [0])
    for path in ("a.mcap", HERE / "data" / "recording-2.mcap"):
        for words in (("--fast",), ("--start", 999)):
            replay = rig.start("replay", path, "-t", "Map", *words, "--delay", 0, "--linger", 99).says("published")
            sub = rig.subscribe("Map", 99, "--type", "ShapeType", qos=LATCHED + ",history=keep_all")
            equal(late_values(sub, 1, "x"), [2])
            replay.stop()


def test_latched_writers_that_run_side_by_side(rig):
    """A writer that ends takes its value along, unless the whole topic ends."""
    for ended, wanted in (({}, [0, 1]), ({1: 2 * SECOND}, [0]), ({0: 2 * SECOND, 1: 3 * SECOND}, [0, 1])):
        write_recording(rig.dir / "a.mcap", {w: {"qos": LATCHED, "ended": ended.get(w)} for w in range(2)},
                        [(w, 1, SECOND + w, w) for w in range(2)])
        replay = rig.start("replay", "a.mcap", "--delay", 0, "--linger", 99).says("published")
        equal(late_values(subscribe(rig, 99, qos=LATCHED + ",history=keep_all"), len(wanted)), wanted)
        replay.stop()


def test_two_recorders_give_each_sample_once_and_in_order(rig):
    """Each has lost samples, and the one whose clock is behind has started late."""
    def record(name, wanted, skew, day=0, writer=0, stream=None):
        write_recording(rig.dir / name, {writer: {"qos": RELIABLE, "stream": stream}},
                        [(writer, n + 1, (day + 100) * SECOND + n * 10 * MS, n) for n in wanted], skew)

    record("a.mcap", [n for n in range(300) if n % 7 != 3], SECOND)
    record("b.mcap", [n for n in range(300) if n % 7 == 3 or n > 2 and n % 5], 0)
    lines = rig.samples("a.mcap", "b.mcap")
    equal(numbers(lines), list(range(300)))
    equal([line["reception_time"] for line in lines], sorted(line["reception_time"] for line in lines))
    sub = subscribe(rig, 600)
    rig.start("replay", "a.mcap", "b.mcap", "--fast", "--loop", "--wait-matched", 1)
    equal(numbers(sub.wait().lines()), list(range(300)) * 2)

    record("monday.mcap", range(5), 0)
    record("tuesday.mcap", range(5), 0, day=86400)
    equal(numbers(rig.samples("monday.mcap", "tuesday.mcap")), list(range(5)) * 2)
    record("primary.mcap", range(6), 0, writer=1, stream="5" * 32)
    record("standby.mcap", range(3, 9), MS, writer=2, stream="5" * 32)
    equal(numbers(rig.samples("primary.mcap", "standby.mcap")), list(range(9)))


def test_a_stream_is_recorded_with_its_identity(rig):
    def write(x):
        rig.run("pub", "S", "--stream", "day", "--number", "x", "--qos", ALL, "--wait-matched", 1 + (x > 1),
                "--count", 4, "--increment", "x", f'{{"color":"RED","x":{x},"y":0,"shapesize":1}}')

    early = rig.start("record", "-o", "a.mcap", "--count", 8)
    write(1)
    late = rig.start("record", "-o", "b.mcap", "--count", 4)
    write(5)
    early.wait()
    late.wait()
    equal(numbers(rig.samples("a.mcap", "b.mcap"), "x"), list(range(1, 9)))


def test_a_name_that_fits_nothing(rig):
    write_mcap(rig.dir / "bag.mcap", {"/cmd_vel": Topic(), "/scan": Topic()},
               [("/cmd_vel", 1, count(1)), ("/scan", 2, count(2))])
    write_mcap(rig.dir / "wire.mcap", {"rt/cmd_vel": Topic(type="demo::msg::dds_::Count_")},
               [("rt/cmd_vel", 3, count(3))])
    for pattern, hint in (("cmd_vel", "slash"), ("/cmd.*", "shell"), ("/cmd_vel,/scan", "by itself"), ("", "")):
        for command in ("replay", "info"):
            err = rig.run(command, "bag.mcap", "--exclude", "/scan", "--exclude", pattern, code=2).err
            assert f"--exclude '{pattern}'" in err and hint in err and "published" not in err, err
    equal(numbers(rig.samples("bag.mcap", "wire.mcap", "--exclude", "/cmd_vel")), [2])

    recorder = rig.start("record", "-o", "a.mcap", "Square", "Sqare", "-x", "Noise", "--count", 1, "--json")
    store = rig.start("store", "--db", "a.db", "Square", "Sqare").says("serving")
    rig.publish("Square", [shape("RED", 1)], "--stores", 1, qos=RELIABLE + ",durability=persistent", readers=2)
    equal(recorder.wait().lines()[0]["unseen"], ["Sqare", "Noise"])
    listing = rig.spawn(rig.apus, "store", "--db", "a.db", "--list", "Square", "Sqare").wait(2)
    for err in (recorder.err, store.stop().err, listing.err):
        assert "'Sqare'" in err and "'Square'" not in err, err


def state_of(process):
    return pathlib.Path(f"/proc/{process.child.pid}/stat").read_text().rpartition(")")[2].split()[0]


def test_a_stopped_replay_keeps_its_pace(rig):
    """Load can only make a replay longer."""
    write_recording(rig.dir / "a.mcap", {0: {"qos": ALL}}, [(0, n + 1, SECOND + n * 50 * MS, n) for n in range(40)])
    sub = subscribe(rig, 40)
    replay = rig.start("replay", "a.mcap", "--wait-matched", 1)
    wait_for(sub.lines, "sample")
    replay.child.send_signal(signal.SIGSTOP)
    time.sleep(1)
    resumed = time.time_ns()
    replay.child.send_signal(signal.SIGCONT)
    later = [line["source_time"] for line in sub.wait().lines() if line["source_time"] > resumed]
    assert all(ns - resumed >= (n - 4) * 50 * MS for n, ns in enumerate(later)), later
    replay.wait()


def test_keys_pause_and_step(rig):
    """Only a step can bring the samples, which lie an hour apart."""
    write_recording(rig.dir / "a.mcap", {0: {"qos": ALL}},
                    [(0, n + 1, SECOND + min(n, 3) * 3600 * SECOND, n) for n in range(6)])
    keys, terminal = pty.openpty()
    settings = termios.tcgetattr(terminal)
    sub = subscribe(rig, 6)
    replay = rig.start("replay", "a.mcap", "--wait-matched", 1, stdin=terminal, process_group=0)
    wait_for(sub.lines, "sample")
    for key, total in ((b" s", 2), (b"\x1b[C", 3), (b"s", 4)):
        os.write(keys, key)
        wait_for(lambda: len(sub.lines()) == total, "step")
    replay.child.send_signal(signal.SIGTSTP)
    wait_for(lambda: state_of(replay) == "T", "stop")
    equal(termios.tcgetattr(terminal), settings)
    replay.child.send_signal(signal.SIGCONT)
    wait_for(lambda: termios.tcgetattr(terminal) != settings, "single keys")
    equal(len(sub.lines()), 4)
    os.write(keys, b" ")
    equal(numbers(sub.wait().lines()), list(range(6)))
    replay.wait()
    equal(termios.tcgetattr(terminal), settings)


if __name__ == "__main__":
    main(globals())
