# SPDX-License-Identifier: Apache-2.0
"""Measures `apus store` beside the recorder, `apus replay` and a loop that appends to a file and syncs it.

bench/store/desk.c writes orders of 68 bytes with 5,000 keys, and waits after each 500. CPU times are those of the
whole store, recorder or replay. The files go to the results directory, so --out chooses the disk.
With APUS_BENCH_STORE set to the `apus` command of another release, a further column measures that release.
"""

import argparse
import contextlib
import glob
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from typing import Iterator

import compare

SAMPLE_BYTES = 68
GROUP = 500
IN_FLIGHT = 1000
# The counts of the figures that do not depend on the length of the log.
SHORT_COUNT = 300_000
LONE_COUNT = 3000
LINES = {
    "Samples/s": "{samples_per_second:,.0f}",
    "Ratio to a plain synced append": "{ratio:.2f}",
    "CPU for a sample": "{cpu_us:.2f} µs",
    "Ratio to the recorder": "{cpu_ratio:.1f}",
    "Written for a sample": "{written_bytes:.0f} B",
    "Resuming, samples/s": "{resumed_per_second:,.0f}",
    "CPU to replay a sample": "{replay_us:.2f} µs",
    "Ratio to `apus replay`": "{replay_ratio:.1f}",
    "A lone confirmation": "{lone_us:.0f} µs",
    "Ratio to a lone synced append": "{lone_ratio:.1f}",
    "CPU for a lone confirmation": "{lone_cpu_us:.0f} µs",
    "A confirmation beside four replays, against none": "{busy_ratio:.1f}",
    "KEEP_LAST: CPU for a sample": "{value_cpu_us:.1f} µs",
    "KEEP_LAST: written for a sample": "{value_bytes:.0f} B",
    "Peak memory": "{peak_mib:.0f} MiB",
}
Process = subprocess.Popen[str]


def append_us(path: pathlib.Path, count: int, group: int) -> float:
    start = time.monotonic()
    with open(path, "wb", buffering=0) as file:
        for _ in range(count // group):
            file.write(bytes(group * SAMPLE_BYTES))
            os.fdatasync(file.fileno())
    return (time.monotonic() - start) * 1e6 / count


def cpu_us(process: Process) -> float:
    return sum(int(pathlib.Path(path).read_text().split()[0])
               for path in glob.glob(f"/proc/{process.pid}/task/*/schedstat")) / 1e3


def field(process: Process, file: str, name: str) -> int:
    return int(pathlib.Path(f"/proc/{process.pid}/{file}").read_text().split(name + ":")[1].split()[0])


def line_of(process: Process) -> str:
    if not process.stdout or not (line := process.stdout.readline()):
        raise subprocess.CalledProcessError(process.wait(), process.args)
    return line


class Desk:
    def __init__(self, apus: str, desk: str, folder: str, shm: str) -> None:
        self.apus, self.desk, self.folder = apus, desk, pathlib.Path(folder)
        self.environment = {**os.environ, "APUS_SHM": shm, "APUS_INTERFACES": "lo"}

    @contextlib.contextmanager
    def start(self, *words: object) -> Iterator[Process]:
        with subprocess.Popen(list(map(str, words)), cwd=self.folder, env=self.environment, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT if words[0] == self.apus else None) as process:
            try:
                yield process
            finally:
                process.terminate()
                process.wait()

    def run(self, mode: str, count: int) -> str:
        return subprocess.check_output([self.desk, mode, str(count)], env=self.environment, text=True, timeout=900)

    def confirmation_us(self, replays: int, count: int) -> float:
        """Measures from the first reader's first sample to its last, or else `count` confirmations."""
        with contextlib.ExitStack() as stack:
            gateway = stack.enter_context(self.start(self.desk, "confirm", 10**9 if replays else count))
            assert gateway.stdin
            line_of(gateway)
            readers = [stack.enter_context(self.start(self.desk, "resume", count)) for _ in range(replays)]
            if readers:
                line_of(readers[0])
            print(file=gateway.stdin, flush=True)
            if readers:
                readers[0].wait()
                gateway.stdin.close()
            figure = line_of(gateway)
        return float(figure)

    def log(self, count: int, words: tuple[str, ...]) -> dict[str, float]:
        lone_count = min(LONE_COUNT, count // 100)
        with self.start(self.apus, "store", "--db", "log.db", *words) as store:
            line_of(store)
            before = cpu_us(store)
            row = {"samples_per_second": 1e6 / float(self.run("log", count)),
                   "cpu_us": (cpu_us(store) - before) / count, "written_bytes": field(store, "io", "wchar") / count}
            time.sleep(1)  # A store serves no reader in its first second.
            before, start = cpu_us(store), time.monotonic()
            self.run("resume", count)
            row.update(resumed_per_second=count / (time.monotonic() - start),
                       replay_us=(cpu_us(store) - before) / count)
            before = cpu_us(store)
            row.update(lone_us=self.confirmation_us(0, lone_count), lone_cpu_us=(cpu_us(store) - before) / lone_count)
            row.update(busy_ratio=self.confirmation_us(4, min(count, SHORT_COUNT)) / row["lone_us"],
                       peak_mib=field(store, "status", "VmHWM") / 1024)
        return {**row, "ratio": row["samples_per_second"] * append_us(self.folder / "plain", count, GROUP) / 1e6,
                "lone_ratio": row["lone_us"] / append_us(self.folder / "lone", lone_count, 1)}

    def values(self, count: int, words: tuple[str, ...]) -> dict[str, float]:
        with self.start(self.apus, "store", "--db", "values.db", *words) as store:
            line_of(store)
            before = cpu_us(store)
            self.run("values", count)
            return {"value_cpu_us": (cpu_us(store) - before) / count,
                    "value_bytes": field(store, "io", "wchar") / count}

    def pipeline(self, count: int) -> dict[str, float]:
        """From a write to a confirmed reader's take, beside a synced append of the same bytes."""
        with self.start(self.apus, "store", "--db", "journal.db") as store:
            line_of(store)
            rate, median_us, tail_us = map(float, self.run("pipeline", count).split())
        return {"samples_per_second": rate, "p50_ns": 1e3 * median_us, "p99_ns": 1e3 * tail_us,
                "append_per_second": 1e6 / append_us(self.folder / "plain", count, IN_FLIGHT),
                "append_ns": 1e3 * append_us(self.folder / "lone", min(LONE_COUNT, count // 100), 1)}

    def references(self, count: int) -> tuple[float, float]:
        """The CPU time for a sample in the recorder and in `apus replay`."""
        with self.start(self.apus, "record", "-o", "orders.mcap") as recorder:
            time.sleep(0.3)
            before = cpu_us(recorder)
            self.run("record", count)
            record_us = (cpu_us(recorder) - before) / count
        with self.start(self.apus, "replay", "orders.mcap", "--fast", "--wait-matched", 1, "--linger", 600) as replay:
            time.sleep(0.3)
            before = cpu_us(replay)
            self.run("take", count)
            return record_us, (cpu_us(replay) - before) / count

    def measure(self, count: int, words: tuple[str, ...]) -> dict[str, float]:
        row = {**self.log(count, words), **self.values(min(count, SHORT_COUNT) // 3, words)}
        record_us, replay_us = self.references(count)
        return {**row, "cpu_ratio": row["cpu_us"] / record_us, "replay_ratio": row["replay_us"] / replay_us}


def main(chosen: argparse.Namespace, build: str) -> int:
    apus, desk = (os.path.abspath(os.path.join(build, path)) for path in ("tools/apus", "bench/store_desk"))
    short = 10_000 if chosen.quick else SHORT_COUNT
    columns: dict[str, tuple[str, str, int, tuple[str, ...]]] = {
        "shared memory": (apus, "on", short, ()),
        "shared memory, ten times as long": (apus, "on", 10 * short, ()),
        "UDP": (apus, "off", short, ()),
        "shared memory, --no-sync": (apus, "on", short, ("--no-sync",)),
    }
    if other := os.environ.get("APUS_BENCH_STORE"):
        columns["UDP, other release"] = (os.path.abspath(other), "off", short, ())
    results = {}
    for name, (command, shm, count, words) in columns.items():
        if not compare.is_chosen(name, chosen):
            continue
        try:
            with tempfile.TemporaryDirectory(dir=chosen.out) as folder:
                results[name] = Desk(command, desk, folder, shm).measure(count, words)
        except (subprocess.SubprocessError, OSError) as error:
            print(f"bench: failed: {name}: {error}", file=sys.stderr)
            return 1
    table = [[label, *(form.format(**row) for row in results.values())] for label, form in LINES.items()]
    compare.report(chosen, (f"Store, {short:,} samples", *results), table, results)
    return 0 if results else 1
