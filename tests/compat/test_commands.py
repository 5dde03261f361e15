#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: scripts written for the commands of a release keep working.

Method: the scenes below use the commands and their usual options in command lines that
must succeed. From the output they collect names: each option of a help text,
each JSON key with the type of its value, each counter, each Prometheus
metric with its labels. The names that the release gave are stored in its names.txt, and each must
appear again. A scene repeats a query until it does, so the test waits for no fixed time.

Usage: test_commands.py APUS SHAPE_MAIN [DPDK_PLUGIN]           checks
       test_commands.py APUS SHAPE_MAIN DPDK_PLUGIN --record    prints the names.txt of a release
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import isolation
from interface import FLEET_IDL, VERSION, stored_lines

PATIENCE_S = 30
RED = '{"color":"RED","x":1,"y":2,"shapesize":3}'
ROBOT = {"name": "r2", "mode": "RUN", "flags": ["LOUD"], "legs": [{"name": "left", "angle": 1.5}],
         "goal": {"$discriminator": "RUN", "path": [0.5]}, "battery": 80, "tail": {"name": "t", "angle": 0.25},
         "pose": [1.5, 2.5, 3.5, 4.5]}
COMMON_QOS = ("reliability=reliable,durability=transient_local,history=keep_last:4,deadline=100s,"
              "liveliness=automatic:20s,ownership=exclusive,partition=A;B,max_samples=64,max_instances=8")


def keys(value, path=""):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from keys(inner, f"{path}.{key}")
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, path + "[]")
    else:
        yield f"{path} {'number' if type(value) in (int, float) else type(value).__name__}"


def json_names(text):
    for row in map(json.loads, text.splitlines()):
        yield from (f"{row.get('kind', row.get('event', '-'))} {key}" for key in keys(row))


def metric_names(text):
    for metric, labels in re.findall(r"^(\w+)\{(.*)\} \S+$", text, re.M):
        yield f"metric {metric}"
        yield from (f"label {label}" for label in re.findall(r'(?:^|,)(\w+)="', labels))


def counter_names(text):
    return re.findall(r"\b[a-z]+\.[a-z_.]+\b", text)


class Stage:
    """Runs commands, and keeps the names that they print."""

    def __init__(self, programs, stored):
        self.programs, self.stored = programs, stored
        self.seen = set()
        self.running = contextlib.ExitStack()

    def argv(self, words):
        words = words[0].split() + list(words[1:])
        if words[0] == "shape_main":
            return [self.programs["shape_main"], *words[1:]]
        return [self.programs["apus"], *words]

    def run(self, *words, stdin="", codes=(0,)):
        """The first argument is split at spaces, the others are not."""
        done = subprocess.run(self.argv(words), input=stdin, capture_output=True, text=True, timeout=2 * PATIENCE_S)
        assert done.returncode in codes, f"{words}: exit code {done.returncode}: {done.stderr}"
        return done

    def start(self, *words):
        process = self.running.enter_context(subprocess.Popen(self.argv(words), stdout=subprocess.PIPE, text=True))
        self.running.callback(process.kill)
        return process

    def note(self, source, names):
        self.seen |= {f"{source}: {name}" for name in names}

    def missing(self, source):
        return sorted(name for name in (self.stored or set()) - self.seen if name.startswith(source + ": "))

    def observe(self, source, query):
        """Repeats a query until it has given all stored names. A recording takes what 3 s bring."""
        deadline = time.monotonic() + (PATIENCE_S if self.stored else 3)
        while True:
            self.note(source, query())
            if time.monotonic() > deadline or (self.stored and not self.missing(source)):
                return
            time.sleep(0.05)

    def observe_counters(self, source, *files):
        # The exit code is not 0 until the files exist.
        self.observe(source, lambda: json_names(self.run("stats --json", *files, codes=(0, 2, 3)).stdout))


def samples(stage):
    common = "Robots --idl fleet.idl --type fleet::Robot --partition C --domain 3 --config empty.conf --timeout 30"
    pub = stage.start(f"pub {common} --verbose --set lease=30s --rate 100 --count 1",
                      "--wait-matched", "1", "--linger", "0.1", json.dumps(ROBOT),
                      "--qos", COMMON_QOS + ",strength=2,lifespan=60s,representation=xcdr2")
    done = stage.run(f"sub {common} --verbose --set lease=30s --json --stats --count 1 --param 79",
                     "--filter", "battery > %0", "--qos", COMMON_QOS + ",time_filter=1ns,representation=xcdr2")
    assert json.loads(done.stdout)["data"] == ROBOT, done.stdout
    assert pub.wait(PATIENCE_S) == 0
    stage.note("sub", json_names(done.stdout))
    stage.note("sub --stats", (name for name in counter_names(done.stderr) if name.startswith("reader.")))


def instance_states(stage):
    for option, state in (("-d", "disposed"), ("--dispose", "disposed"), ("-u", None), ("--unregister", None)):
        sub = stage.start("sub Ends -v -s lease=30s --json --count 2 --timeout 30 --qos reliability=reliable")
        stage.run("pub Ends -v -s lease=30s --wait-matched 1", option, '{"color":"RED"}', stdin=RED + "\n")
        states = [json.loads(line)["state"] for line in sub.stdout]
        assert len(states) == 2 and states[1] in ([state] if state else ["disposed", "no_writers"]), (option, states)
    stage.run("sub Nothing --count 1 --timeout 0.1", codes=(1,))
    stage.run("sub Nothing --qos reliability=perhaps", codes=(2,))


def filters(stage):
    done = stage.run("filter --idl fleet.idl --type fleet::Robot --param 80", "battery = %0",
                     stdin=f"{json.dumps(ROBOT)}\n{json.dumps({**ROBOT, 'battery': 1})}\n")
    assert done.stdout == "true\nfalse\n", done.stdout
    done = stage.run("filter --cdr", "x = 1", stdin="000100000400000052454400010000000200000003000000\n")
    assert done.stdout == "true\n", done.stdout
    assert stage.run("filter --check", "x = 1").stdout
    done = stage.run("config --json --domain 4 --config empty.conf -s lease=9s --set peers.max_index=3")
    stage.note("config", json_names(done.stdout))


def monitoring(stage):
    shared = "-s shm=on -s shm.directory=shm"
    stage.start(f"pub Square {shared} -s stats.file=pub.stats --rate 20 --count 100000 --increment x",
                "--qos", COMMON_QOS, RED)
    stage.start(f"sub Square {shared} -s stats.file=sub.stats --qos {COMMON_QOS} --param 5 --filter", "x > %0")
    stage.start(f"sub Square --qos {COMMON_QOS} --filter", "x > 5")
    stage.start("sub Square --qos partition=A,deadline=1ms")
    stage.start("pub Robots --idl fleet.idl --type fleet::Robot --linger 600 --qos strength=2,lifespan=5s,"
                "ownership=exclusive", json.dumps(ROBOT))
    stage.observe_counters("stats", "pub.stats", "sub.stats")
    stage.observe("prometheus", lambda: metric_names(stage.run("stats pub.stats sub.stats --prometheus").stdout))
    assert "Square" in stage.run("top pub.stats --count 2 --interval 20").stdout
    stage.observe("ls", lambda: json_names(stage.run(
        "ls --json --types --routes --wait 1 --domain 0 --config empty.conf -v --verbose -s lease=9s",
        "--set", "shm.directory=shm").stdout))
    stage.observe("shm ls", lambda: json_names(stage.run(
        "shm ls --json --timeout 5 --config empty.conf -s shm=on --set shm.directory=shm").stdout))
    stage.running.close()
    stage.note("shm gc", json_names(stage.run("shm gc --json --dry-run --directory shm").stdout))


def io_daemon(stage):
    worker = stage.start("worker --json --config empty.conf -s worker.directory=io --set stats.file=worker.stats")
    ready = worker.stdout.readline()
    stage.run("pub Square -s transport=worker -s worker.directory=io", RED)
    stage.observe_counters("worker stats", "worker.stats")
    worker.terminate()
    # The findings about this host may be none. Which events a queue has depends on timing.
    names = [name for name in json_names(ready + worker.stdout.read()) if not name.startswith("check ")]
    stage.note("worker", (re.sub(r"^(?!ready|end)\S+", "-", name) for name in names))
    assert worker.wait(PATIENCE_S) == 0
    Path("host/proc/sys/vm").mkdir(parents=True)
    Path("host/sys").mkdir()
    Path("host/proc/sys/vm/nr_hugepages").write_text("0\n")
    stage.note("worker --check", json_names(stage.run("worker --check --root host --json", codes=(1,)).stdout))


def dpdk_port(stage):
    if "dpdk" not in stage.programs:
        stage.stored = {name for name in stage.stored if not name.startswith("dpdk stats: ")}
        return
    stage.start("sub Square -s transport=dpdk -s dpdk.hugepages=no -s", "dpdk.library=" + stage.programs["dpdk"],
                "-s", "dpdk.port=net_memif0,role=server", "-s", "dpdk.address=10.77.0.1/24",
                "-s", "stats.file=dpdk.stats")
    stage.observe("dpdk stats", lambda: (name for name in json_names(
        stage.run("stats --json dpdk.stats", codes=(0, 2, 3)).stdout) if re.search(r"counters\.(port|ip)\.", name)))


def shape_main(stage):
    common = ("-t Square -d 1 -r -k 0 -f 60000 -s 1 -p P -D l -x 2 -v e --access-scope t --coherent --ordered "
              "--num-topics 1 --periodic-announcement 1000 --num-iterations")
    stage.start(f"shape_main -P {common} 100000 -c RED -w -z 0 --size-modulo 5 --write-period 100 --lifespan 60000 "
                "--num-instances 2 --final-instance-state d --coherent-sample-count 1 --additional-payload-size 8 "
                "--datafrag-size 1000")
    sub = stage.start(f"shape_main -S {common} 1500 -R --read-period 20 --time-filter 1 --take-read --cft",
                      "color = 'RED'")
    assert any(re.match(r"Square +RED +\d+ \d+ \[\d+\]", line) for line in sub.stdout), "shape_main printed no sample"
    stage.run("shape_main -S -t Circle -b -c BLUE --num-iterations 1")


def recordings(stage):
    recorder = stage.start("record Kept -o run.mcap --force -x Other --compression zstd --count 3 --duration 30 --json")
    stage.start("pub Kept --rate 50 --count 100000", RED)
    stage.note("record", json_names(recorder.stdout.read()))
    assert recorder.wait(PATIENCE_S) == 0
    stage.note("info", json_names(stage.run("info run.mcap --json").stdout))
    stage.note("info --samples", json_names(stage.run("info run.mcap --samples -t Kept --start 0 --end 99").stdout))
    sub = stage.start("sub Played --json --count 3 --timeout 30 --qos reliability=reliable")
    stage.run("replay run.mcap --fast --keep-times --rename Kept=Played --wait-matched 1 --delay 0 --timeout 30")
    assert [json.loads(line)["data"] for line in sub.stdout] == [json.loads(RED)] * 3


def measurements(stage):
    for first, second in (("pong", "ping"), ("sub", "pub")):
        other = stage.start(f"perf {first} --json --topic {first}")
        done = stage.run(f"perf {second} --json --topic {first} --count 20 --size 100 --keys 2 --rate 1000")
        other.terminate()
        stage.note(f"perf {second}", json_names(done.stdout))
        stage.note(f"perf {first}", json_names(other.stdout.read()))


def help_texts(stage):
    for command in (*re.findall(r"^  ([a-z]+)  ", stage.run("--help").stdout, re.M), "shape_main"):
        stage.run(command + " -h")
        listed = re.findall(r"^  (-\S.*?)(?:  |$)", stage.run(command + " --help").stdout, re.M)
        stage.note(command + " --help", re.findall(r"(?<!\S)--?[A-Za-z][a-z-]*", " ".join(listed)))


def main():
    isolation.enter_or_skip()
    is_recording = sys.argv[-1] == "--record"
    programs = dict(zip(("apus", "shape_main", "dpdk"), map(os.path.abspath, sys.argv[1:4])))
    stage = Stage(programs, None if is_recording else stored_lines("names.txt"))
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
        os.environ["XDG_RUNTIME_DIR"] = scratch
        Path("empty.conf").touch()
        Path("fleet.idl").symlink_to(FLEET_IDL)
        for scene in (samples, instance_states, filters, monitoring, io_daemon, dpdk_port, shape_main, help_texts,
                      recordings, measurements):
            with stage.running:
                scene(stage)
    if is_recording:
        print("\n".join(sorted(stage.seen)))
        return
    missing = sorted(stage.stored - stage.seen)
    assert not missing, f"release {VERSION} printed these names, and today's commands do not:\n" + "\n".join(missing)
    print(f"{len(stage.stored)} names of release {VERSION}")


if __name__ == "__main__":
    main()
