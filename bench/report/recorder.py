# SPDX-License-Identifier: Apache-2.0
"""Measures `apus record` behind `apus perf pub`, beside plain sequential writes to the same disk.

A rate counts from the publisher's first sample until the recorder has synced its file and ended.
The files go to the results directory, so --out chooses the disk.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from typing import Any

import compare

MIB = 1 << 20
HEAD = ("Recording", "Samples/s", "File MB/s", "Of the disk's rate", "Missed", "CPU for a sample", "Peak memory")
# Name, sample size, sample count, the publisher's rate (0: unlimited), compression.
ROWS = (
    ("64 B, lz4", 64, 4_000_000, 0, "lz4"),
    ("1 MiB, lz4", MIB, 1000, 0, "lz4"),
    ("1 MiB, uncompressed", MIB, 1000, 0, "none"),
    ("64 B at 200,000/s for 0.5 s", 64, 100_000, 200_000, "lz4"),
    ("64 B at 200,000/s for 5 s", 64, 1_000_000, 200_000, "lz4"),
)


def disk_rate(path: str, total_bytes: int) -> float:
    """Bytes a second of sequential 1 MiB writes, with the final sync."""
    block = os.urandom(MIB)
    start = time.monotonic()
    with open(path, "wb", buffering=0) as file:
        for _ in range(total_bytes // MIB):
            file.write(block)
        os.fdatasync(file.fileno())
    seconds = time.monotonic() - start
    os.unlink(path)
    return total_bytes / seconds


def record(apus: str, path: str, size: int, count: int, rate: int, compression: str) -> dict[str, Any]:
    common = ["--count", str(count), "--json", "--set", "shm=on", "--set", "interfaces=lo"]
    with subprocess.Popen([apus, "record", "-o", path, "--force", "--compression", compression, "--duration", "120",
                           *common], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as recorder:
        try:
            sent = json.loads(subprocess.run([apus, "perf", "pub", "--size", str(size), *common,
                                              *(["--rate", str(rate)] if rate else [])],
                                             stdout=subprocess.PIPE, check=True, timeout=120).stdout)
        except subprocess.SubprocessError:
            recorder.kill()
            raise
        published = time.monotonic()
        assert recorder.stdout
        summary = json.loads(recorder.stdout.read())
        seconds = sent["seconds"] + time.monotonic() - published
        usage = os.wait4(recorder.pid, 0)[2]
    os.unlink(path)
    recorded = sum(topic["recorded"] for topic in summary["topics"])
    return {"samples_per_second": recorded / seconds, "file_bytes_per_second": summary["file_bytes"] / seconds,
            "missed": count - recorded, "peak_kib": usage.ru_maxrss,
            "cpu_us": (usage.ru_utime + usage.ru_stime) * 1e6 / count}


def main(chosen: argparse.Namespace, build: str) -> int:
    apus, path = os.path.join(build, "tools", "apus"), os.path.join(chosen.out, "recorder.mcap")
    results, table = {}, []
    for name, size, count, rate, compression in ROWS:
        if not compare.is_chosen(name, chosen):
            continue
        count //= 20 if chosen.quick else 1
        try:
            row = results[name] = record(apus, path, size, count, rate, compression)
        except (subprocess.SubprocessError, ValueError) as error:
            print(f"bench: failed: {name}: {error}", file=sys.stderr)
            return 1
        share = ""
        if size >= MIB:
            row["disk_bytes_per_second"] = disk_rate(path, size * count)
            share = f"{100 * row['file_bytes_per_second'] / row['disk_bytes_per_second']:.0f} %"
        table.append([name, f"{row['samples_per_second']:,.0f}", f"{row['file_bytes_per_second'] / 1e6:.0f}", share,
                      str(row["missed"]), f"{row['cpu_us']:,.2f} µs", f"{row['peak_kib'] / 1024:.0f} MiB"])
    compare.report(chosen, HEAD, table, results)
    return 0 if results and not any(row["missed"] for row in results.values()) else 1
