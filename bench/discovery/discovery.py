#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Discovery in bulk, the three implementations in one interleaved run; see discovery.h.

Each round runs every implementation once, in a network namespace of its own (needs root): two processes
with the given number of endpoints each, told to begin once both run, until all are matched. Prints the median
of the rounds: seconds and CPU seconds of the slower process, its memory, and packets on the interface.

Then crowds: so many processes with a writer and a reader each, until every writer has matched every reader.
Prints the seconds of the slowest process, and the CPU time and packets for each pair of participants.

Then processes that share no topic, with ten endpoints each. Prints the bytes of their first seconds, and of the idle
time after that.

Then the start of a robot; see robot.h.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts" / "lib"))
import enclaves  # noqa: E402

PROGRAMS = ("apus", "cyclone", "fastdds")
START_SECONDS, IDLE_SECONDS = 10, 60
ROBOT_TOPICS, ROBOT_SIZES = 1000, (15, 60)
AS_USER = Path(__file__).resolve().parents[2] / "scripts" / "lib" / "as-user"
FAILED = {"complete": False, "seconds": 0, "cpu_seconds": 0, "memory_kib": 0, "anonymous_kib": 0}


def packets(namespace, unit="packets"):
    path = "/sys/class/net/lo/statistics/rx_" + unit
    return int(subprocess.run(["ip", "netns", "exec", namespace, "cat", path], check=True,
                              capture_output=True, text=True).stdout)


def run(program, arguments, keystore, count=packets, wrapper=()):
    """One run, with a process for each list of arguments; returns their figures and the packets."""
    namespace = f"apus-bulk-{os.getpid()}"
    subprocess.run(["ip", "netns", "add", namespace], check=True)
    processes = []
    # Otherwise the participants would announce all that earlier runs have killed.
    folder = tempfile.TemporaryDirectory()
    fresh = os.environ | {"XDG_RUNTIME_DIR": folder.name, "APUS_STATS_DIRECTORY": f"{folder.name}/stats"}
    try:
        subprocess.run(["ip", "-n", namespace, "link", "set", "lo", "up", "multicast", "on"],
                       check=True)
        subprocess.run(["ip", "-n", namespace, "route", "add", "224.0.0.0/4", "dev", "lo"], check=True)
        for number, words in enumerate(arguments):
            secured = enclaves.environment(keystore, f"node{number}") if keystore else {}
            processes.append(subprocess.Popen(["ip", "netns", "exec", namespace, *wrapper, program, "0",
                                               *map(str, words)],
                                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                              stderr=subprocess.DEVNULL, text=True, env=fresh | secured))
        for process in processes:
            process.stdout.readline() # it runs
        for process in processes:
            process.stdin.write("go\n")
            process.stdin.flush()
        lines = [process.stdout.readline() for process in processes]
        return [json.loads(line) if line else FAILED for line in lines], count(namespace)
    finally:
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()
        subprocess.run(["ip", "netns", "del", namespace], check=False)
        folder.cleanup()


def crowd(programs, count, rounds, keystore):
    pairs = count * (count - 1) // 2
    results = {name: [] for name in programs}
    for _ in range(rounds):
        for name, path in programs.items():
            results[name].append(run(path, [[2, 0, count]] * count, keystore))
    for name, runs in results.items():
        seconds = statistics.median(max(one["seconds"] for one in figures) for figures, _ in runs)
        cpu = statistics.median(sum(one["cpu_seconds"] for one in figures) for figures, _ in runs)
        sent = statistics.median(sent for _, sent in runs)
        done = min(sum(one["complete"] for one in figures) for figures, _ in runs)
        print(f"{count:4d} participants {name:8s} {seconds:7.2f} s {sent:9.0f} packets; for a pair "
              f"{cpu / pairs * 1000:6.2f} CPU ms {sent / pairs:7.1f} packets"
              f"{'' if done == count else f'  ONLY {done} COMPLETE'}", flush=True)


def start_and_idle_bytes(namespace: str) -> tuple[int, int]:
    time.sleep(START_SECONDS)
    start = packets(namespace, "bytes")
    time.sleep(IDLE_SECONDS)
    return start, packets(namespace, "bytes") - start


def apart(programs: dict[str, str], count: int, keystore: Path | None) -> None:
    for name, path in programs.items():
        figures, (start, idle) = run(path, [[10, 2, count]] * count, keystore, start_and_idle_bytes)
        print(f"{count:4d} apart        {name:8s} {start / 1000:8.0f} kB in the first {START_SECONDS} s, then "
              f"{idle / IDLE_SECONDS / 1000:6.1f} kB/s"
              f"{'' if all(one['complete'] for one in figures) else '  NOT COMPLETE'}", flush=True)


def usage(namespace: str, idle_seconds: float) -> dict[str, float]:
    """Of all processes in a namespace. Shared pages count once."""
    def cpu_ns() -> int:
        return sum(time.clock_gettime_ns(~int(pid) << 3 | 2) for pid in pids)  # as clock_getcpuclockid()

    pids = subprocess.check_output(["ip", "netns", "pids", namespace], text=True).split()
    start_ns = cpu_ns()
    time.sleep(idle_seconds / 2)  # the last acknowledgements
    settled_ns = cpu_ns()
    time.sleep(idle_seconds)
    idle_percent = (cpu_ns() - settled_ns) / idle_seconds / 1e7
    kib = sum(int(Path(f"/proc/{pid}/smaps_rollup").read_text().split("Pss:")[1].split()[0]) for pid in pids)
    return {"cpu_ns": start_ns, "idle_percent": idle_percent, "memory_mib": kib / 1024}


def robot(program: str, count: int, idle_seconds: float = 6) -> dict[str, float]:
    """Returns the figures of one start, or none if a match has not delivered."""
    figures, used = run(program, [[ROBOT_TOPICS, count, idx] for idx in range(count)], None,
                        lambda namespace: usage(namespace, idle_seconds), (AS_USER, str(20000 + os.getpid() % 30000)))
    if not all(one["complete"] for one in figures):
        return {}
    return {"start_ns": 1e9 * max(one["seconds"] for one in figures),
            "match_cpu_ns": used["cpu_ns"] / (3 * count * count + ROBOT_TOPICS - 3), **used}


def robots(build: Path, names: list[str], count: int) -> None:
    for name in names:
        program = build / "bench" / f"discovery_robot_{name}"
        if not program.exists():
            continue
        got = robot(str(program), count)
        print(f"{count:4d} in a robot   {name:8s}",
              f"{got['start_ns'] / 1e9:7.2f} s {got['cpu_ns'] / 1e9:7.2f} CPU s "
              f"({got['match_cpu_ns'] / 1000:.0f} us a match) {got['memory_mib']:6.0f} MiB, "
              f"idle {got['idle_percent']:.1f} % of a core" if got else "NOT COMPLETE", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", default="build")
    parser.add_argument("--endpoints", type=int, nargs="*", default=[500, 2000])
    parser.add_argument("--participants", type=int, nargs="*", default=[25, 100, 250], help="sizes of crowds")
    parser.add_argument("--apart", type=int, nargs="*", default=[30], help="numbers of processes that share no topic")
    parser.add_argument("--robots", type=int, nargs="*", default=ROBOT_SIZES, help="numbers of processes, up to 100")
    parser.add_argument("--crowd-rounds", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", action="append")
    parser.add_argument("--secure", action="store_true", help="with sros2's governance, and an enclave for each process")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        if options.secure:
            enclaves.create(Path(options.build), Path(folder), enclaves.SROS2,
                            *(f"node{number}" for number in range(max([2, *options.participants, *options.apart]))))
        measure(options, Path(folder) if options.secure else None)


def measure(options, keystore):
    programs = {name: os.path.join(options.build, "bench", "discovery_" + name)
                for name in options.only or PROGRAMS}
    programs = {name: path for name, path in programs.items() if os.access(path, os.X_OK)}
    for endpoints in options.endpoints:
        results = {name: [] for name in programs}
        for _ in range(options.rounds):
            for name, path in programs.items():
                results[name].append(run(path, [[endpoints, role] for role in (0, 1)], keystore))
        for name, runs in results.items():
            def median(key):
                return statistics.median(max(side[key] for side in pair) for pair, _ in runs)
            complete = all(side["complete"] for pair, _ in runs for side in pair)
            print(f"2 x {endpoints:5d} {name:8s} {median('seconds'):7.3f} s "
                  f"{median('cpu_seconds'):7.3f} CPU s {median('memory_kib') / 1024:7.1f} MiB "
                  f"(anonymous {median('anonymous_kib') / 1024:6.1f}) "
                  f"{statistics.median(count for _, count in runs):8.0f} packets"
                  f"{'' if complete else '  NOT COMPLETE'}", flush=True)
    for count in options.participants:
        crowd(programs, count, options.crowd_rounds, keystore)
    for count in options.apart:
        apart(programs, count, keystore)
    for count in () if keystore else options.robots:
        robots(Path(options.build), list(options.only or PROGRAMS), count)


if __name__ == "__main__":
    main()
