# SPDX-License-Identifier: Apache-2.0
"""scripts/bench --record: the benchmarks whose figures the manual shows, and the time that each may take."""

import argparse
import contextlib
import dataclasses
import itertools
import json
import os
import platform
import re
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import bench_routes
import camera
import compare
import ddsperf
import desk
import network
import paths
import python_rates
import results
import scale
import store
import topics
import wire_cost
from compare import Result, Row
from results import Job
from trials import Trials

sys.path.append(str(Path(__file__).resolve().parents[1] / "discovery"))
import discovery  # noqa: E402

# The Ninja targets that these benchmarks need.
TARGETS = re.compile(r"^(bench/(?:(?:routes|scale|discovery)_\w+|delay_line|failover|wire_cost|codec_ratio|"
                     r"empty_poll|python_reference|store_desk)|python-package|tools/apus|tools/apus-idlc/apus-idlc|"
                     r"[\w/]+/libapus-dpdk\.so):", re.M)
PEERS = {program: name for program, name in network.NAMES.items() if program != "apus"}
TIMES, RATE = ("p50_ns", "p99_ns"), ("samples_per_second",)


@dataclasses.dataclass
class Bench:
    """What the jobs of one benchmark share."""

    chosen: argparse.Namespace
    build: str
    stack: contextlib.ExitStack
    peers: set[str] = dataclasses.field(default_factory=set)
    trials: dict[str, Trials] = dataclasses.field(default_factory=dict)

    def program(self, name: str) -> str:
        return os.path.join(self.build, "bench", name)

    def scaled(self, factor: float) -> argparse.Namespace:
        return argparse.Namespace(**{**vars(self.chosen), "time": self.chosen.time * factor})

    def placed(self, run: Callable[[], Result]) -> Result:
        """Adds the placement to the result of a program that does not measure it."""
        probe = compare.run_block([self.program("routes_raw"), "--cores", self.chosen.cores, "--ms", "1"])
        return probe if "failure" in probe else {"placement": probe["placement"], **run()}

    def routes(self, rows: list[Row], stretch: float = 1, keys: tuple[str, ...] = ()) -> list[Job]:
        """A flood gives its rate. Without `keys`, so does a stream, and any other mode gives its times."""
        def run(row: Row, mode: str) -> Result:
            block = rig.run(row, mode)
            if "failure" in block:
                return block
            if peer := PEERS.get(row.program.removeprefix("desk_")):
                self.peers.add(f"{peer} {block['version']}")
            wanted = RATE if "--flood" in row.options else keys or (RATE if mode == "stream" else TIMES)
            kept = {key: block[key] for key in (*wanted, "placement")}
            return kept if all(kept.values()) else {"failure": "nothing arrived"}

        rig = compare.Rig(rows, self.chosen, self.build, self.stack, stretch)
        self.trials = rig.trials
        return [Job(row.topic, row.label, partial(run, row, mode),
                    tuple(filter(None, (row.reference, row.second_reference))), row.needs_both_placements)
                for row in rig.rows for mode in row.modes]


def output(*command: str) -> Result:
    return dict(json.loads(subprocess.check_output(command, timeout=90)))


def desk_jobs(bench: Bench) -> list[Job]:
    """The tables get their rounds before the other points of the plot."""
    return [dataclasses.replace(job, needs_both_placements=desk.is_in_table(job.topic))
            for job in bench.routes(desk.manual_rows(bench.build), desk.STRETCH, TIMES)]


def topic_jobs(bench: Bench) -> list[Job]:
    jobs = bench.routes([row for row in topics.topic_rows(bench.build) if "DPDK" not in row.label],
                        topics.GROUPS["topics"].stretch)
    if program := ddsperf.find(bench.build):
        after = 1 + max(at for at, job in enumerate(jobs) if job.topic == topics.PLAIN and job.label in ddsperf.LABEL)
        jobs[after:after] = [Job(topics.PLAIN, ddsperf.LABEL,
                                 partial(bench.placed, partial(ddsperf.measure, program, mode)))
                             for mode in ("latency", "stream")]
    return jobs


def core_jobs(bench: Bench) -> list[Job]:
    return bench.routes([row for row in topics.topic_rows(bench.build)
                         if row.topic != topics.DEFAULTS and row.label in (topics.HAND_SHM, topics.APUS_SHM)])


def gateway_jobs(bench: Bench) -> list[Job]:
    return bench.routes(topics.gateway_rows(bench.build), 2.5, TIMES + RATE)


def subscriber_jobs(bench: Bench) -> list[Job]:
    modes = {"1": "fanout", "16": "stream", "32": "fanout"}
    return bench.routes([dataclasses.replace(row, modes=(mode,)) for row in scale.subscriber_rows(bench.build)
                         if (mode := modes.get(row.topic.split()[-1]))])


def load_jobs(bench: Bench) -> list[Job]:
    return bench.routes(network.load_rows(bench.build, (10_000, 100_000, 1_000_000)), 2.5, TIMES + RATE)


def store_jobs(bench: Bench) -> list[Job]:
    def run(command: str, shm: str, count: int) -> Result:
        with tempfile.TemporaryDirectory(dir=bench.chosen.out) as folder:
            return dict(store.Desk(command, bench.program("store_desk"), folder, shm).measure(count, ()))

    apus = os.path.join(bench.build, "tools", "apus")
    short = max(10_000, round(10 * bench.chosen.time * store.SHORT_COUNT))
    stores = [(apus, "on", short), (apus, "off", short), (apus, "off", 10 * short)]
    return [Job(subprocess.check_output([command, "--version"], text=True).split()[-1],
                f"{topics.SHM if shm == 'on' else topics.UDP}, {count:,} samples", partial(run, command, shm, count))
            for command, shm, count in stores]


def order_jobs(bench: Bench) -> list[Job]:
    def run() -> Result:
        with tempfile.TemporaryDirectory(dir=bench.chosen.out) as folder:
            desk = store.Desk(os.path.join(bench.build, "tools", "apus"), bench.program("store_desk"), folder, "on")
            return dict(desk.pipeline(max(10_000, round(10 * bench.chosen.time * store.SHORT_COUNT))))

    return [Job("Orders", topics.SHM, run)]


def bypass_jobs(bench: Bench) -> list[Job]:
    def empty_poll(row: Row) -> Result:
        return output(*network.empty_poll_command(row, bench.program("empty_poll"), bench.chosen.cores.split(",")[0]))

    def unplaced(job: Job) -> Result:
        """One thread cannot time a cache line between the cores."""
        return {key: value for key, value in job.run().items() if key != "placement"}

    rows = [row for row in network.bypass_rows(bench.build) if row.topic != "XDP program" and row.label != "Apus, auto"]
    return [*(dataclasses.replace(job, run=partial(bench.placed, partial(unplaced, job)))
              if job.topic == network.ONE_THREAD else job for job in bench.routes(rows)),
            *(Job(row.topic, row.label, partial(bench.placed, partial(empty_poll, row)),
                  tuple(filter(None, [row.reference])))
              for row in rows if row.program == "apus" and row.topic != network.ONE_THREAD)]


def tick_jobs(bench: Bench) -> list[Job]:
    return bench.routes(network.tick_rows(bench.build), network.GROUPS["tick"].stretch, TIMES)


def write_jobs(bench: Bench) -> list[Job]:
    def datagrams() -> int:
        """All that this network namespace has sent."""
        names, counts = (line.split() for line in Path("/proc/net/snmp").read_text(encoding="ascii").splitlines()
                         if line.startswith("Udp:"))
        return int(counts[names.index("OutDatagrams")])

    def counted(run: Callable[[], Result], is_udp: bool) -> Result:
        """The count shows whether the writes were packed."""
        before, result = datagrams(), run()
        if (sent := result.pop("sent", 0)) and is_udp:
            result["datagrams_per_write"] = (datagrams() - before) / sent
        return result

    rows = [row for row in network.write_rows(bench.build) if row.topic == "plain"]
    return [dataclasses.replace(job, run=partial(counted, job.run, topics.UDP in job.label))
            for job in bench.routes(rows, keys=(*TIMES, "sent"))]


def path_jobs(bench: Bench) -> list[Job]:
    return [Job(topic, label, partial(paths.run_round, path, label, bench.scaled(0.4), bench.build))
            for topic, path in paths.PATHS.items() for label in paths.labels(bench.build)]


def camera_jobs(bench: Bench) -> list[Job]:
    return [Job(label, "", partial(camera.run_round, program, 30 * bench.chosen.time))
            for label, name in camera.PROGRAMS.items() if os.path.exists(program := bench.program("routes_" + name))]


def failover_jobs(bench: Bench) -> list[Job]:
    def job(writers: str, route: str, fault: str) -> Job:
        return Job(f"{writers}, {'UDP' if route == 'udp' else 'shared memory'}",
                   "killed" if fault == "kill" else "frozen",
                   partial(output, bench.program("failover"), route, fault, writers))

    return [*(job("stream", route, fault) for route in ("shm", "udp") for fault in ("kill", "stop")),
            job("ownership", "udp", "kill")]


def python_jobs(bench: Bench) -> list[Job]:
    def run(way: str, topic: str) -> Result:
        return {"samples_per_second": python_rates.measure(way, topic, bench.scaled(0.5), bench.build)}

    return [Job(topic, way, partial(bench.placed, partial(run, way, topic)), ("C",) * (way != "C"), True)
            for topic, way in itertools.product(("Tick", "Quote"), python_rates.available())]


def cost_jobs(bench: Bench) -> list[Job]:
    references = tuple(label for _, label in wire_cost.REFERENCES)
    return [Job(row[0], row[1], partial(bench.placed, partial(wire_cost.measure, row, bench.chosen, bench.build)),
                references * (row == (wire_cost.LARGE, "Apus")))
            for row in wire_cost.ROWS if not row[1].startswith("Apus, ")]


def scale_jobs(bench: Bench) -> list[Job]:
    def run(name: str, key: str) -> Result:
        one, many = scale.measure(name, argparse.Namespace(rounds=1), bench.build)
        return {"one_ns": one[key], "all_ns": many[key]}

    return [Job(title, "", partial(run, name, key)) for title, name, key in (
        (scale.SLEEPERS, "32 readers: sleeping", "write_ns"),
        ("A write and its take among 1,000 quiet topics", "1000 quiet topics: shm take", "total_ns"),
        ("The same among 500 active topics", "500 active topics: shm take", "total_ns"))]


def codec_jobs(bench: Bench) -> list[Job]:
    def run(form: str) -> Result:
        table = subprocess.check_output([bench.program("codec_ratio"), "10"], text=True)
        write, read = re.findall(rf"\| {form}, \w+ \| (\d+) ns \| \d+ ns \| (\d+) ns", table)
        return {"generated_ns": int(write[0]) + int(read[0]), "straight_ns": int(write[1]) + int(read[1])}

    return [Job(form, "", partial(run, form)) for form in ("Final, XCDR1", "Appendable, XCDR2", "Mutable, XCDR2")]


def discovery_jobs(bench: Bench) -> list[Job]:
    def count(namespace: str) -> int:
        time.sleep(100 * bench.chosen.time)
        return int(discovery.packets(namespace, "bytes"))

    def run(name: str) -> Result:
        processes, sent = discovery.run(bench.program("discovery_" + name), [[10, 2, 30]] * 30, None, count)
        return {"bytes": sent} if all(one["complete"] for one in processes) else {"failure": "discovery is incomplete"}

    return [Job(PEERS.get(name, "Apus"), "", partial(run, name)) for name in ("apus", "cyclone")
            if os.path.exists(bench.program("discovery_" + name))]


def robot_jobs(bench: Bench) -> list[Job]:
    def run(name: str, count: int) -> Result:
        figures: Result = discovery.robot(bench.program("discovery_robot_" + name), count, 60 * bench.chosen.time)
        return figures or {"failure": "a match has not delivered"}

    return [Job(f"{count} processes", PEERS.get(name, "Apus"), partial(run, name, count),
                (PEERS["cyclone"],) * (name == "apus"))
            for count in discovery.ROBOT_SIZES for name in ("cyclone", "apus")
            if os.path.exists(bench.program("discovery_robot_" + name))]


def ros_jobs(bench: Bench) -> list[Job]:
    def run(middleware: str) -> Result:
        said = output(*shlex.split(bench.chosen.ros), middleware, str(max(1, round(50 * bench.chosen.time))))
        return {"cpu_percent": said["cpu_percent"], "lost": said["lost"],
                **{f"{key}_ns": 1000 * said[f"{key}_us"] for key in ("p50", "p99", "image_p99")}}

    reference = "rmw_cyclonedds_cpp"
    return [Job("robot", name, partial(run, name), (reference,) * (name != reference))
            for name in (reference, "rmw_apus")]


# The jobs of each benchmark, its seconds, and its most rounds. Time that one leaves or overdraws is shared by the rest.
BENCHMARKS: dict[str, tuple[Callable[[Bench], list[Job]], int, int]] = {
    "desk": (desk_jobs, 480, 7),
    "topics": (topic_jobs, 350, 5),
    "gateway": (gateway_jobs, 15, 5),
    "failover": (failover_jobs, 20, 7),
    "python": (python_jobs, 45, 5),
    "store": (store_jobs, 130, 3),
    "orders": (order_jobs, 5, 5),
    "codecs": (codec_jobs, 5, 5),
    "scale": (scale_jobs, 15, 5),
    "cost": (cost_jobs, 20, 5),
    "discovery": (discovery_jobs, 75, 3),
    "robot": (robot_jobs, 240, 3),
    "subscribers": (subscriber_jobs, 60, 5),
    "bypass": (bypass_jobs, 75, 5),
    "tick": (tick_jobs, 30, 7),
    "write": (write_jobs, 20, 5),
    "load": (load_jobs, 100, 5),
    "paths": (path_jobs, 100, 2),
    "camera": (camera_jobs, 35, 3),
    "ros": (ros_jobs, 70, 4),
    "cores": (core_jobs, 40, 100),
}
# "cores" repeats rows of "topics" for many rounds. The manual has one figure for a workload.
IN_MANUAL = [name for name in BENCHMARKS if name != "cores"]


def describe(chosen: argparse.Namespace, build: str, commit: str) -> Result:
    info = {name: json.loads(Path(build, "meson-info", f"intro-{name}.json").read_text(encoding="utf-8"))
            for name in ("projectinfo", "buildoptions")}
    options = {one["name"]: one["value"] for one in info["buildoptions"]}
    program = Path(build, "bench", "routes_raw").read_bytes()
    compiler = min(re.findall(rb"(clang|GCC)(?: version|: \(.*?\)) (\d+)", program),
                   key=lambda found: found[0] != b"clang", default=[b"cc"])  # clang links GCC's start-up files
    return {"version": info["projectinfo"]["version"], "commit": commit, "time": chosen.time,
            "build": f"{b' '.join(compiler).decode()} -O{options['optimization']}" + " -flto" * options["b_lto"],
            "machine": f"{bench_routes.machine(chosen.cores)[0][1]}, {os.cpu_count()} cores, "
                       f"Linux {'.'.join(platform.release().split('.')[:2])}"}


def main(chosen: argparse.Namespace, build: str, commit: str) -> int:
    if "ros" in chosen.record and not chosen.ros:
        print("bench: ros is left out: it needs --ros", file=sys.stderr)
    steps = [(name, BENCHMARKS[name][1]) for name in chosen.record if name != "ros" or chosen.ros]
    end = time.monotonic() + (60 * chosen.minutes if chosen.minutes else sum(share for _, share in steps))
    setup = describe(chosen, build, commit)
    measured: dict[str, list[Result]] = {}
    for number, (name, share) in enumerate(steps):
        (make_jobs, _, rounds), start = BENCHMARKS[name], time.monotonic()
        seconds = (end - start) * share / sum(share for _, share in steps[number:])
        print(f"{name}: measuring for about {max(seconds, 0):.0f} s", flush=True)
        # Loopback stands for a network, except between the nodes of one robot. The namespace is that of scripts/bench.
        subprocess.run(["ip", "link", "set", "lo", "mtu", "65536" if name == "ros" else "1500"], check=True)
        with contextlib.ExitStack() as stack:
            bench = Bench(chosen, os.path.abspath(build), stack)
            rows = results.measure(make_jobs(bench), seconds, chosen.rounds or rounds)
        measured[name] = rows
        if any(row["runs"] for row in rows):
            tunings = {row: str(trials) for row, trials in bench.trials.items() if trials.choices}
            results.save(chosen.results, name,
                         {**setup, "peers": sorted(bench.peers), "tunings": tunings, "rows": rows})
            print(f"{name}: saved after {time.monotonic() - start:.0f} s:",
                  *(figures.caption() for figures in results.by_placement(rows) if any(figures.rounds)), flush=True)
    if failed := [name for name, rows in measured.items() if not rows or any(row["failures"] for row in rows)]:
        print(f"bench: some runs failed; to repeat them: scripts/bench --record {','.join(failed)}", file=sys.stderr)
    return 1 if failed or not steps else 0
