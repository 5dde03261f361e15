#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: scripts/bench measures, and its page holds together and needs nothing from outside.

Method: runs it with --quick on this build; parses page, table and JSON. No time is judged. And the page is made of
figures that are made up, so that what it shows can be compared with what is known.

Usage: tests/bench/page.py SCRIPT BUILD
Exit codes: 0 in order, 1 not, 77 skipped (no namespace, or fewer than two cores).
"""

import html.parser
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree

SCRIPT, BUILD = sys.argv[1:3]
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(SCRIPT), "..", "bench", "report"))
import bench_ports
import bench_routes
import desk
import render
import results


def check(condition, what):
    """Ends the test if a condition does not hold."""
    if not condition:
        sys.exit(f"page: {what}")


class Balance(html.parser.HTMLParser):
    """Counts what is opened and closed."""
    VOID = {"meta", "rect", "line", "circle", "path"}

    def __init__(self):
        super().__init__()
        self.open = []

    def handle_starttag(self, tag, attrs):
        if tag not in self.VOID and tag != "html":
            self.open.append(tag)
        for name, value in attrs:
            check(name not in ("src", "href") and "url(" not in (value or ""), f"<{tag} {name}>")

    def handle_startendtag(self, tag, attrs):
        pass

    def handle_endtag(self, tag):
        if tag in self.VOID or tag == "html":
            return
        check(self.open and self.open[-1] == tag, f"</{tag}> closes {self.open[-1:]}")
        self.open.pop()


def check_page(text):
    """Balanced, and all in one file."""
    balance = Balance()
    balance.feed(text)
    check(not balance.open, f"left open: {balance.open}")
    check("<svg" in text and "prefers-color-scheme:dark" in text and "viewport" in text, "no page for people")
    check(not re.search(r"https?://|@import|<script|<link|<img", text), "a resource from outside")
    check("nan" not in re.findall(r'="([^"]*)"', text), "not a number")


def spread(value):
    """A spread of one value."""
    return {"median": value, "low": value * 0.9, "high": value * 1.1, "runs": 1}


def made_up():
    """Results in which iceoryx is twice as quick in round trips, and half as quick in streams."""
    def trip(key, ns):
        return {"job": "latency", "key": key, "bytes": 64, "readers": 1, "count": 1000, "min": ns / 2, "max": ns * 9,
                "p50": spread(ns), "p90": spread(ns), "p99": spread(ns), "p999": spread(ns), "rounds": [ns],
                "histogram": [[ns, 990], [ns * 4, 10]]}

    def stream(key, rate):
        return {"job": "stream", "key": key, "bytes": 16, "readers": 1, "rate": spread(rate), "rounds": [rate],
                "lost": 0}
    return {"rounds": 1, "quick": False, "notes": [], "missing": {"cyclone": "<not> built"}, "failures": [], "fifo": False,
            "cores": "0,1", "roudi_pss_kib": None, "cache_line_ns": spread(50), "commit": "c0ffee", "apus": "1",
            "versions": {"iceoryx": "2"}, "machine": [("CPU", "a & b")],
            "topics": {"title": "Peers", "text": "", "head": ["Workload"], "cells": [], "rows": []},
            "rows": [trip("apus-shm", 1000), trip("iceoryx", 500), trip("raw-ring", 100),
                     stream("apus-shm", 2e6), stream("iceoryx", 1e6), stream("raw-ring", 9e6)]}


def check_words():
    """What is said is what was measured."""
    data = made_up()
    for line in ("| Apus, shared memory | 500 ns (450–550) |", "| iceoryx | 250 ns (225–275) |",
                 "| Apus, shared memory | 2.00 M/s (1.80–2.20) |"):
        check(line in render.markdown(data), line)
    text = render.html(data)
    check_page(text)
    check("&lt;not&gt; built" in text and "a &amp; b" in text, "text is not escaped")


def check_refusals():
    """Mistakes are told from failures."""
    for wrong in (["--rounds", "0"], ["--only", "tea"], ["--cores", "1,1"], ["--time", "0"], ["--record", "tea"]):
        code = subprocess.run([SCRIPT, *wrong], stderr=subprocess.DEVNULL, check=False).returncode
        check(code == 2, f"{wrong}: exit code {code}")
    with tempfile.TemporaryDirectory() as empty:
        for build in (empty, os.path.join(empty, "missing")):
            done = subprocess.run([SCRIPT, "--quick", "--build", build, "--out", os.path.join(empty, "out")],
                                  stderr=subprocess.PIPE, text=True, check=False)
            check(done.returncode == 2 and f"bench: --build {build}: no" in done.stderr,
                  f"--build {build}: exit code {done.returncode}: {done.stderr}")
            check(not os.path.exists(os.path.join(empty, "out")), "results of nothing")
    check(subprocess.run([SCRIPT, "--help"], stdout=subprocess.DEVNULL, check=False).returncode == 0, "--help")


def check_placements():
    """Runs are told apart by what a cache line took, if that differs much."""
    check(bench_routes.usual_placement([45, 50, 62]) is None, "one placement taken for two")
    is_usual = bench_routes.usual_placement([45, 230, 50, 250, 210])
    check(is_usual(240) and not is_usual(50), "not the more frequent placement")


def check_pairs():
    """Like is compared with like: a step counts if Apus and its floor had the cores in the same place."""
    def one(line, ns, mode):
        result = {"count": 1, "p50_ns": ns} if mode == "latency" else {"samples_per_second": 1e9 / ns}
        return {bench_routes.LINE: line, "results": [{"bytes": 64, **result}]}

    figures = (((50, 500), (50, 750)), ((50, 500), (250, 2200)), ((250, 2000), (250, 2200)))
    steps = {mode: [{"frames": one(*bare, mode), "Apus": one(*ours, mode)} for bare, ours in figures]
             for mode in ("latency", "stream")}
    found = [(c["cores"], c["trip"]["steps"], c["trip"]["quartiles"][1], round(c["stream"]["quartiles"][1]))
             for c in bench_ports.costs("memif", steps)]
    check(found == [("far", 1, 1.1, 200), ("near", 1, 1.5, 250)], found)
    check("| 0 | – | – |" in bench_ports.markdown(bench_ports.costs("memif", {**steps, "stream": []})), "no dashes")


def check_ports():
    """Programs take turns step by step."""
    if os.geteuid() != 0 or not os.path.exists(os.path.join(BUILD, "bench", "routes_frames")):
        return
    with tempfile.TemporaryDirectory() as out:
        done = subprocess.run([SCRIPT, "--only", "ports", "--match", "memif", "--rounds", "1", "--time", "0.02",
                               "--qos", "keyed,keep-last", "--build", BUILD, "--out", out],
                              capture_output=True, text=True, timeout=100, check=False)
    check(done.returncode == 0 and "| memif | frames |" in done.stdout, done.stdout + done.stderr)


def check_topics():
    """Every implementation carries market data without loss and runs with its defaults, and each group of rows gives figures."""
    with tempfile.TemporaryDirectory() as out:
        def run(*words):
            done = subprocess.run([SCRIPT, "--rounds", "1", "--time", "0.02", *words, "--build", BUILD, "--out", out,
                                   "--json"], capture_output=True, text=True, timeout=100, check=False)
            check(done.returncode == 0, done.stdout + done.stderr)
            return json.loads(done.stdout)
        rows = run("--only", "topics", "--match", "market,default", "--time", "0.004")
        check(rows and all(row["samples_per_second"] for row in rows if "eventfd" not in row["label"]), rows)
        check(any(row["limit_ratio"]["samples_per_second"] for row in rows), "no ratio to UDP with offloads")
        costs = run("--only", "cost")
        check(all(row["bytes"] > 52 and all(row["ratios"]) == (row["topic"] == "6 MB") for row in costs), costs)
        groups = {"subscribers": "market data to 16", "write": "worker"}
        check(all(row["p50_ns"] and row["samples_per_second"] for row in run("--only", "gateway")), "no gateway")
        if os.geteuid() == 0:
            groups.update(bypass="auto", bursts="of 20", loss="64 KiB", load="10.0 k/s offered at 1")
        for group, match in groups.items():
            for row in run("--only", group, "--match", match):
                check(any(row["spread"].values()) and any(row["ratio"].values()) == bool(row["reference"]), row)
        if "load" in groups:
            plot = xml.etree.ElementTree.parse(os.path.join(out, "load.svg"))
            check(plot.findall(".//{*}circle"), "the plot has no point")
            paths = run("--only", "paths", "--match", "Apus,kernel", "--time", "0.01")
            check(all(0 < row["mbit_per_second"] < 100 for row in paths), paths)
        check(run("--only", "instructions", "--match", "plain-udp")["plain-udp"] > 100, "nothing counted")


def check_feed():
    """The feed's flood crosses every transport that can run here, and its bursts cross io_uring."""
    if not os.path.exists(os.path.join(BUILD, "bench", "routes_desk_apus")):
        return
    with tempfile.TemporaryDirectory() as out:
        done = subprocess.run([SCRIPT, "--only", "desk", "--match", "highest,io_uring", "--rounds", "1", "--time", "0.002",
                               "--build", BUILD, "--out", out], capture_output=True, text=True, timeout=100, check=False)
    check(done.returncode == 0 and desk.URING in done.stdout, done.stdout + done.stderr)
    for transport in (*desk.usable_ports(BUILD), *desk.ROUTES):
        check(f"| {transport}, {desk.FLOOD} | Apus |" in done.stdout, done.stdout)


def check_record():
    """What --record stores can be rendered."""
    with tempfile.TemporaryDirectory() as out:
        path = pathlib.Path(out, "results.json")
        subprocess.run([SCRIPT, "--record", "codecs,scale,cost,failover", "--minutes", "0.01", "--time", "0.01",
                        "--build", BUILD, "--out", out, "--results", path], timeout=100, check=True)
        data = results.load(path)
    check(len(data) == 4 and all(re.search(r"\d [nµm]s", render.block(name, data, path)) for name in data), data)


def main():
    check_pairs()
    check_words()
    check_placements()
    if len(os.sched_getaffinity(0)) < 2:
        sys.exit(77)
    check_refusals()
    check_ports()
    with tempfile.TemporaryDirectory() as out:
        done = subprocess.run([SCRIPT, "--quick", "--build", BUILD, "--out", out, "--json"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=110, check=False)
        if "namespace" in done.stderr:
            sys.exit(77)
        check_topics()
        check_record()
        check_feed()
        check(done.returncode <= 1, f"exit code {done.returncode}: {done.stderr[-500:]}")
        data = json.loads(done.stdout)
        # The moments of a quick run may pass without a result where much else runs. That is said, and no more is asked.
        check(all(f.endswith("nothing came back") for f in data["failures"]), data["failures"])
        check(done.returncode == (1 if data["failures"] else 0), f"exit code {done.returncode}")
        with open(os.path.join(out, "index.html"), encoding="utf-8") as file:
            check_page(file.read())
        with open(os.path.join(out, "bench.md"), encoding="utf-8") as file:
            check("| Apus, shared memory |" in file.read(), "no table")
        with open(os.path.join(out, "latency_apus_shm_64.hgrm"), encoding="utf-8") as file:
            check("#[Max" in file.read(), "no histogram")
    jobs = {(r["job"], r["key"]) for r in data["rows"]}
    for job in ("latency", "stream", "batch", "fanout1", "fanout8"):
        check({(job, "apus-shm"), (job, "raw-ring")} <= jobs or data["failures"], f"no {job} among {sorted(jobs)}")
    for row in data["rows"]:
        if row["job"] in ("stream", "batch"):
            check(row["lost"] == 0, f"{row['key']}, {row['job']}: {row['lost']} lost, reliable")


if __name__ == "__main__":
    main()
