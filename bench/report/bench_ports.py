# SPDX-License-Identifier: Apache-2.0
"""Measures what Apus adds to a DPDK port (docs/operate/transports.md). Used by scripts/bench --only ports.

That is a difference of 100 to 300 ns between figures of up to 8 us, on machines that change their speed by half within a
second. So Apus and its floors run side by side, each on a veth pair of its own, and take turns in steps of a few
hundredths of a second; who does not have its turn is stopped. Each step of Apus is compared with the same step of a
floor, and the result is the median of those comparisons. Each round has new processes, for where their memory lies
matters, too; and another order, for of two like programs the one that was started later is some 10 ns a frame faster.

Floors: *frames* are bare Ethernet frames, sent back as testpmd does. *UDP frames* have ready-made IP headers and the
length of ours, so that driver and kernel have the same to do as for Apus."""

import contextlib
import itertools
import json
import operator
import os
import select
import signal
import statistics
import subprocess
import tempfile

import bench_transports as transports
import formats
from bench_routes import LINE

STEPS = 15
APUS = "Apus"
QOS_WORDS = ("keyed", "keyed=16", "keep-last")  # options of routes_apus
UDP = f"frames.udp={transports.MACS['b']}|{transports.MACS['a']}"
PORTS = {"memif": transports.memif, "af_xdp": lambda _: transports.XDP, "af_packet": lambda _: transports.PACKET}
# A cache line takes 20 to 80 ns between cores of one die, and 160 to 300 between two.
NEAR_NS = 125


class Failure(Exception):
    """A contender has not answered."""


class Contender:
    """A benchmark program and its follower, in a process group that is stopped between its steps."""

    def __init__(self, command):
        self.errors = tempfile.TemporaryFile()
        self.process = subprocess.Popen(command + ["--steps", str(STEPS)], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self.errors, process_group=0)

    def __enter__(self):
        return self

    def answer(self):
        """What the step under way has measured."""
        has_spoken = select.select([self.process.stdout], [], [], transports.LIMIT_S)[0]
        line = self.process.stdout.readline() if has_spoken else b""
        if not line.endswith(b"\n"):
            self.errors.seek(0)
            raise Failure(self.errors.read().decode(errors="replace").strip()[-300:] or "no answer")
        os.killpg(self.process.pid, signal.SIGSTOP)
        return json.loads(line)

    def step(self):
        """Lets it measure once more."""
        os.killpg(self.process.pid, signal.SIGCONT)
        os.write(self.process.stdin.fileno(), b"\n")
        return self.answer()

    def __exit__(self, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGCONT)
            try:
                self.process.communicate(timeout=10)
            except subprocess.TimeoutExpired:
                os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.errors.close()


def contenders(port, qos, build):
    """Name: a row as bench_transports has them."""
    device = PORTS[port]
    ours = (*transports.over_port(device("a"), build), *("--" + word for word in qos))
    rows = {"frames": transports.frames(device("f")), APUS: ours, "UDP frames": transports.frames(device("u"), UDP)}
    for unfiltered in transports.unfiltered_xdp() * (port == "af_xdp"):
        rows["Apus without its XDP filter"] = (*transports.over_port(unfiltered, build), *ours[3:])
    return rows


def in_order(rows, number):
    """The rows in the order of that round; all orders come in turn."""
    orders = list(itertools.permutations(rows))
    return {name: rows[name] for name in orders[number % len(orders)]}


def run_steps(rows, mode, milliseconds, cores, build):
    """One round: for each step, what each contender has measured."""
    with transports.Rig(rows) as rig, contextlib.ExitStack() as stack:
        running = {}
        for name, row in rows.items():
            command = transports.command_of(row, rig.names(name), mode, milliseconds, cores, build)
            running[name] = stack.enter_context(Contender(command))
            running[name].answer()  # the first warms it up
        return [{name: contender.step() for name, contender in running.items()} for _ in range(STEPS)]


def time_of(result):
    """Nanoseconds of a round trip, or of one sample of a stream; None if nothing arrived."""
    if "samples_per_second" in result:
        return 1e9 / result["samples_per_second"] if result["samples_per_second"] else None
    return result["p50_ns"] if result["count"] else None


def pairs_of(steps):
    """(floor, placement, bytes): the times of that floor and of Apus in each step that had both in that placement."""
    pairs = {}
    for step in steps:
        ours = step[APUS]
        for floor, bare in step.items():
            if floor == APUS or (bare[LINE] < NEAR_NS) != (ours[LINE] < NEAR_NS):
                continue
            for a, b in zip(bare["results"], ours["results"]):
                if time_of(a) and time_of(b):
                    key = floor, "near" if ours[LINE] < NEAR_NS else "far", a["bytes"]
                    pairs.setdefault(key, []).append((time_of(a), time_of(b)))
    return pairs


def quartiles(values):
    """The lower one, the median, the upper one."""
    return statistics.quantiles(values, method="inclusive") if len(values) > 1 else values * 3


def compared(pairs, compare):
    """Of one floor, placement, size and mode: the floor's median, and the quartiles of Apus beside it. None of no pairs."""
    return pairs and {"steps": len(pairs), "floor_ns": statistics.median(bare for bare, _ in pairs),
                      "quartiles": quartiles([compare(ours, bare) for bare, ours in pairs])}


def costs(port, steps_by_mode):
    """What Apus adds: an entry for each floor, placement and size."""
    trips, streams = (pairs_of(steps_by_mode[mode]) for mode in transports.MODES)
    return [{"port": port, "floor": key[0], "cores": key[1], "bytes": key[2],
             "trip": compared(trips.get(key), operator.truediv), "stream": compared(streams.get(key), operator.sub)}
            for key in sorted(trips.keys() | streams.keys())]


def cells(comparison, form):
    """Steps, the floor, Apus beside it."""
    if not comparison:
        return ["0", "–", "–"]
    low, middle, high = (format(value, form) for value in comparison["quartiles"])
    return [str(comparison["steps"]), f"{comparison['floor_ns']:,.0f}", f"{middle} ({low} … {high})"]


def markdown(entries):
    """Their table."""
    head = ["port", "beside", "cores", "bytes", "steps", "its round trip, ns", "Apus, times that",
            "steps", "its sample of a stream, ns", "Apus adds, ns"]
    rows = [[e["port"], e["floor"], e["cores"], str(e["bytes"]), *cells(e["trip"], ".2f"), *cells(e["stream"], ",.0f")]
            for e in entries]
    return "\n".join(formats.md_table(head, rows))


def main(chosen, build):
    """Measures all ports; the exit code."""
    ports = [port for port in PORTS if transports.is_matched(port, chosen.match)]
    steps = {port: {mode: [] for mode in transports.MODES} for port in ports}
    milliseconds = max(1, round(chosen.time * 150))
    failures = []
    for number in range(chosen.rounds):
        for port in ports:
            print(f"round {number + 1}: {port}", flush=True)
            for mode in transports.MODES:
                try:
                    rows = in_order(contenders(port, chosen.qos, build), number)
                    steps[port][mode] += run_steps(rows, mode, milliseconds, chosen.cores, build)
                except (Failure, OSError) as error:
                    failures.append(f"{port}, {mode}: {error}")
    entries = [entry for port in ports for entry in costs(port, steps[port])]
    page = (f"Medians of steps of {milliseconds} ms in {chosen.rounds} rounds, in brackets the quartiles. "
            f"Samples: {', '.join(['reliable', *chosen.qos])}.\n\n"
            + markdown(entries) + "".join(f"\nFailed: {text}\n" for text in failures))
    transports.report(chosen.out, "ports", {"ms": milliseconds, "qos": chosen.qos, "costs": entries, "failures": failures},
                      page)
    return 1 if failures or not entries else 0
