# SPDX-License-Identifier: Apache-2.0
"""Measures `apus store` behind `apus pub`, beside a loop that appends the same samples to a file and syncs it.

A rate counts from the start of the publisher until the store has confirmed its last sample.
The files go to the results directory, so --out chooses the disk.
"""

import argparse
import os
import subprocess
import sys
import tempfile
import time

import compare

HEAD = ("Store", "Samples/s", "Ratio to the plain file", "CPU for a sample", "Written for a sample",
        "Resuming, samples/s")
SAMPLE = '{"color":"RED","x":0,"y":0,"shapesize":30}'
SAMPLE_BYTES = 24
GROUP = 1024
ROWS = {"shared memory": ("on", ()), "UDP": ("off", ()), "shared memory, --no-sync": ("on", ("--no-sync",))}


def plain_rate(path: str, count: int) -> float:
    start = time.monotonic()
    with open(path, "wb", buffering=0) as file:
        for _ in range(count // GROUP):
            file.write(bytes(GROUP * SAMPLE_BYTES))
            os.fdatasync(file.fileno())
    return count // GROUP * GROUP / (time.monotonic() - start)


def rate_of(command: list[str], count: int) -> float:
    start = time.monotonic()
    subprocess.run([*command, "--count", str(count)], stdout=subprocess.DEVNULL, check=True, timeout=120)
    return count / (time.monotonic() - start)


def cost_of(pid: int, count: int) -> dict[str, float]:
    with open(f"/proc/{pid}/stat", encoding="ascii") as stat, open(f"/proc/{pid}/io", encoding="ascii") as io:
        ticks = sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
        written = int(dict(line.split(":") for line in io)["wchar"])
    return {"cpu_us": ticks / os.sysconf("SC_CLK_TCK") * 1e6 / count, "written_bytes": written / count}


def measure(apus: str, folder: str, shm: str, words: tuple[str, ...], count: int) -> dict[str, float]:
    settings = compare.settings(f"shm={shm}", "interfaces=lo")
    with subprocess.Popen([apus, "store", "--db", os.path.join(folder, "store.db"), *words, *settings],
                          stderr=subprocess.PIPE) as store:
        try:
            assert store.stderr
            store.stderr.readline()
            rate = rate_of([apus, "pub", "Square", "--qos", "durability=persistent,history=keep_all", "--wait-matched",
                            "1", "--increment", "x", *settings, SAMPLE], count)
            cost = cost_of(store.pid, count)
            resumed = rate_of([apus, "sub", "Square", "--type", "ShapeType", "--since", "0", "--rate", *settings],
                              count)
        finally:
            store.terminate()
    return {"samples_per_second": rate, **cost, "resumed_per_second": resumed,
            "ratio": rate / plain_rate(os.path.join(folder, "plain"), count)}


def main(chosen: argparse.Namespace, build: str) -> int:
    results, table = {}, []
    for name, (shm, words) in ROWS.items():
        if not compare.is_chosen(name, chosen):
            continue
        try:
            with tempfile.TemporaryDirectory(dir=chosen.out) as folder:
                row = results[name] = measure(os.path.join(build, "tools", "apus"), folder, shm, words,
                                              10_000 if chosen.quick else 200_000)
        except subprocess.SubprocessError as error:
            print(f"bench: failed: {name}: {error}", file=sys.stderr)
            return 1
        table.append([name, f"{row['samples_per_second']:,.0f}", f"{row['ratio']:.2g}", f"{row['cpu_us']:.1f} µs",
                      f"{row['written_bytes']:.0f} B", f"{row['resumed_per_second']:,.0f}"])
    compare.report(chosen, HEAD, table, results)
    return 0 if results else 1
