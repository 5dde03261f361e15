# SPDX-License-Identifier: Apache-2.0
"""Runs the micro-benchmarks and makes a table of what they said. Used by scripts/bench --only."""

import json
import os
import subprocess

MICRO = ("base", "cdr", "filter", "history", "snapshot", "stream", "wire")


def expand(only):
    """Names meant by --only: empty for the routes, None if there is one that is no benchmark's."""
    if only == "routes":
        return []
    names = []
    for word in only.split(","):
        names += MICRO if word == "micro" else (word,)
    return names if all(n in MICRO for n in names) else None


def run(command):
    """Runs a benchmark; its JSON, or None."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=False)
    try:
        return json.loads(done.stdout) if done.returncode == 0 else None
    except json.JSONDecodeError:
        return None


def program(name, build):
    """Path of a benchmark."""
    return os.path.join(build, "bench", name + "_bench")


def command_for(name, build, seconds):
    """The command line of a benchmark."""
    return [program(name, build), "--benchmark_format=json", f"--benchmark_min_time={seconds}"]


def micro_table(results):
    """Rows of one table for all micro-benchmarks."""
    rows = ["| benchmark | ns (CPU) | remarks |", "| --- | ---: | --- |"]
    for result in results:
        for one in result["benchmarks"]:
            if one.get("error_occurred"):
                rows.append(f"| {one['name']} | failed | {one['error_message']} |")
                continue
            size = [f"{int(one[k])} bytes" for k in ("payload_bytes", "datagram_bytes") if k in one]
            rows.append(f"| {one['name']} | {one['cpu_time']:.1f} | {' '.join(size)} |")
    return rows


def markdown(results):
    """The whole page."""
    first = next(iter(results.values()))
    context = first["context"]
    page = ["# Benchmark results", "",
            f"Apus {context['apus']}, commit {context['commit']}, {context['cpu']}, "
            f"kernel {context['kernel']}.", ""]
    micro = [results[n] for n in MICRO if n in results]
    if micro:
        page += ["## Micro-benchmarks", ""] + micro_table(micro) + [""]
    return "\n".join(page)


def main(chosen, build):
    """Runs what was chosen; the exit code."""
    results = {}
    failed = []
    for name in chosen.tables:
        command = command_for(name, build, chosen.time)
        if not os.path.exists(command[0]):
            print(f"{name}: not built ({command[0]})")
            failed.append(name)
            continue
        result = run(command)
        bad = [r["name"] for r in (result or {}).get("benchmarks", []) if r.get("error_occurred")]
        if result is None or bad:
            failed.append(name)
        print(f"{name}: {'failed ' + ' '.join(bad) if name in failed else 'done'}", flush=True)
        if result is None:
            continue
        results[name] = result
        with open(os.path.join(chosen.out, name + ".json"), "w", encoding="utf-8") as file:
            json.dump(result, file, indent=1)
    if results:
        with open(os.path.join(chosen.out, "bench.md"), "w", encoding="utf-8") as file:
            file.write(markdown(results))
    print(f"results in {chosen.out}")
    return 1 if failed else 0
