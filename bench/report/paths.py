# SPDX-License-Identifier: Apache-2.0
"""The rows of scripts/bench about a feed on a narrow, shared or long path, beside kernel TCP."""

import argparse
import concurrent.futures
import contextlib
import ctypes
import dataclasses
import json
import os
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

import bench_routes
import compare
from bench_transports import ADDRESSES, NETNS

SAMPLE_BYTES = 1024
RECEIVER = ADDRESSES.split(",")[1]
TCP = "kernel TCP (CUBIC)"
PROGRAMS = {"Apus": ["apus", "--route", "udp", *compare.settings("interfaces=va|vb")],
            "Aeron": ["aeron", "--route", "udp"], "Cyclone DDS": ["cyclone"], "Fast DDS": ["fastdds"]}
COLUMNS = {"mbit_per_second": "Payload, Mbit/s", "delay_ms": "One-way delay, ms", "dropped_percent": "Dropped, %"}


@dataclasses.dataclass
class Path:
    mbit: int
    queue_ms: int
    delay_ms: int = 0
    has_download: bool = False


PATHS = {"bottleneck": Path(20, 200), "shared link": Path(20, 200, has_download=True), "long path": Path(100, 50, 40)}


def on_switch(ident: str, command: str) -> str:
    return subprocess.check_output([NETNS, "exec", ident, "s", *command.split()], text=True)


@contextlib.contextmanager
def connect(path: Path, ident: str, build: str) -> Iterator[None]:
    """Joins host a to host b through a switch, whose port toward b is the bottleneck."""
    if subprocess.run([NETNS, "up", ident, "--unwired"], check=False).returncode:
        sys.exit("bench: these rows need named network namespaces; run as root")
    with contextlib.ExitStack() as stack:
        stack.callback(subprocess.call, [NETNS, "down", ident])
        subprocess.run([NETNS, "host", ident, "s"], check=True)
        if path.delay_ms:
            line = stack.enter_context(subprocess.Popen(
                [NETNS, "exec", ident, "s", os.path.join(build, "bench", "delay_line"), "sa", "va", str(path.delay_ms)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            if not line.stdout or not line.stdout.readline():
                sys.exit("bench: the long path needs bench/delay_line and /dev/net/tun")
        else:
            on_switch(ident, "ip link add sa type veth peer name va")
        on_switch(ident, "ip link add sb type veth peer name vb")
        on_switch(ident, "ip link add switch up type bridge mcast_snooping 0")
        for side in "ab":
            on_switch(ident, f"ip link set v{side} netns apus-{ident}-{side}")
            on_switch(ident, f"ip link set s{side} up master switch")
        on_switch(ident, f"tc qdisc add dev sb root tbf rate {path.mbit}mbit burst 16k latency {path.queue_ms}ms")
        subprocess.run([NETNS, "wire", ident], check=True)
        yield


def open_socket(ident: str, side: str, kind: int) -> socket.socket:
    """A socket stays in the namespace of the thread that has created it."""
    def create() -> socket.socket:
        with open(f"/run/netns/apus-{ident}-{side}", "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
                raise OSError(ctypes.get_errno(), "setns")
        return socket.socket(socket.AF_INET, kind)

    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(create).result()


@contextlib.contextmanager
def repeating(end: socket.socket, step: Callable[[], object]) -> Iterator[None]:
    """Repeats a step on a socket in a thread, and closes the socket afterwards."""
    def run() -> None:
        while not is_over.is_set():
            with contextlib.suppress(TimeoutError):
                step()

    is_over, thread = threading.Event(), threading.Thread(target=run)
    end.settimeout(0.1)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()
        end.close()


@contextlib.contextmanager
def download(ident: str) -> Iterator[list[int]]:
    """Yields the growing list of the byte counts that have arrived."""
    counts: list[int] = []
    source = open_socket(ident, "a", socket.SOCK_STREAM)
    source.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"cubic")  # type: ignore[attr-defined]
    with open_socket(ident, "b", socket.SOCK_STREAM) as listener:
        listener.bind((RECEIVER, 0))
        listener.listen()
        source.connect(listener.getsockname())
        sink = listener.accept()[0]
    with repeating(sink, lambda: counts.append(len(sink.recv(1 << 18)))), \
            repeating(source, lambda: source.send(bytes(1 << 16))):
        yield counts


@contextlib.contextmanager
def probes(ident: str) -> Iterator[list[float]]:
    """Yields the growing list of the seconds that small datagrams take beside the feed."""
    def send() -> None:
        source.sendto(str(time.monotonic()).encode(), sink.getsockname())
        time.sleep(0.02)

    def receive() -> None:
        sent = float(sink.recv(64))
        delays.append(time.monotonic() - sent)

    delays: list[float] = []
    source, sink = (open_socket(ident, side, socket.SOCK_DGRAM) for side in "ab")
    sink.bind((RECEIVER, 0))
    with repeating(sink, receive), repeating(source, send):
        yield delays


def run_feed(path: Path, label: str, ident: str, chosen: argparse.Namespace, build: str) -> compare.Result:
    seconds = chosen.time * (10 if chosen.quick else 100)
    if label == TCP:
        with download(ident) as counts:
            time.sleep(seconds)
            return {"samples_per_second": sum(counts) / SAMPLE_BYTES / seconds}
    program, *options = PROGRAMS[label]
    return compare.run_block([
        bench_routes.program(program, build), *options, "--feed", "--mode", "stream", "--cores", chosen.cores,
        "--ms", str(max(1, round(1000 * seconds))), "--bytes", str(SAMPLE_BYTES), "--defaults",
        "--netns", f"apus-{ident}-a,apus-{ident}-b", "--address", ADDRESSES])


def run_round(path: Path, label: str, chosen: argparse.Namespace, build: str) -> compare.Result:
    ident = str(os.getpid())
    with connect(path, ident, build), probes(ident) as delays, \
            download(ident) if path.has_download else contextlib.nullcontext():
        result = run_feed(path, label, ident, chosen, build)
        port = json.loads(on_switch(ident, "tc -s -j qdisc show dev sb"))[0]
    return result if "failure" in result else {
        "mbit_per_second": result["samples_per_second"] * SAMPLE_BYTES * 8e-6,
        "delay_ms": 1000 * statistics.median(delays or [0]),
        "dropped_percent": 100 * port["drops"] / (port["drops"] + port["packets"])}


def labels(build: str) -> list[str]:
    return [TCP, *(label for label, words in PROGRAMS.items() if os.path.exists(bench_routes.program(words[0], build)))]


def main(chosen: argparse.Namespace, build: str) -> int:
    rows: list[compare.Result] = [{"topic": topic, "label": label} for topic in PATHS for label in labels(build)
                                  if compare.is_chosen(f"{topic}, {label}", chosen)]
    failures = [] if rows else ["no such row is built"]
    for row in rows:
        rounds = [run_round(PATHS[row["topic"]], row["label"], chosen, build) for _ in range(chosen.rounds)]
        failures += [f"{row['topic']}, {row['label']}: {one['failure']}" for one in rounds if "failure" in one]
        if good := [one for one in rounds if "failure" not in one]:
            row.update({key: statistics.median(one[key] for one in good) for key in COLUMNS})
    compare.report(chosen, ("Path", "Implementation", *COLUMNS.values()),
                   [[row["topic"], row["label"], *(f"{row[key]:.1f}" if key in row else "" for key in COLUMNS)]
                    for row in rows], rows)
    for failure in failures:
        print(f"bench: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0
