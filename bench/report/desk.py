# SPDX-License-Identifier: Apache-2.0
"""The rows of scripts/bench about a desk's feed (bench/desk/desk.h): several topics, random bursts, and one loop."""

import os
import sys

import bench_transports
import plot
from compare import Column, Group, Link, Result, Row, settings

HAND, FRAMES, AERON, APUS = "by hand", "bare frames", "Aeron", "Apus"
BY_POLL, TAKES, URING = f"{APUS}, send.thread = worker", f"{APUS}, takes", f"{APUS}, io_uring, send.thread = worker"
CYCLONE, FAST_DDS = "Cyclone DDS", "Fast DDS"
BURSTS = ["--burst", "8"]
ROUTES = {"shared memory": "shm", "UDP": "udp"}
PORTS = ("memif", "AF_XDP")
TRANSPORTS = (*PORTS, "UDP", "shared memory")
# With the default of --time, a run takes 1 s. In a shorter one, a single pause of the host decides the p99.
STRETCH = 5
# The rates of the plot. A row without --rate has USUAL_RATE.
RATES = {30_000: "30 k", 100_000: "100 k", 300_000: "300 k", 1_000_000: "1 M"}
USUAL_RATE = 100_000


def feed(kind: str, topics: int = 1, *options: str) -> list[str]:
    return ["--type", kind, "--topics", str(topics), *options]


QUOTES = feed("quote", 16, "--last", *BURSTS)
LEADING, TICKS, FLOOD = "quotes in bursts, 16 topics", "ticks in bursts", "highest rate of quotes, 16 topics"
FLOODED = feed("quote", 16, "--burst", "16", "--flood")
SHARED_MEMORY = {
    "single ticks": feed("tick"),
    TICKS: feed("tick", 1, *BURSTS),
    "single quotes, 16 topics": feed("quote", 16, "--last"),
    LEADING: QUOTES,
    "quotes in bursts, 64 topics": feed("quote", 64, "--last", *BURSTS),
    "books in bursts, 16 topics": feed("book", 16, *BURSTS),
    "1 KiB in bursts": feed("page", 1, *BURSTS),
    FLOOD: FLOODED,
}
UDP = {
    "single ticks at 20 k/s": feed("tick", 1, "--rate", "20000"),
    TICKS: feed("tick", 1, *BURSTS),
    "single ticks at 500 k/s": feed("tick", 1, "--rate", "500000"),
    LEADING: QUOTES,
    FLOOD: FLOODED,
}
PORT = {name: SHARED_MEMORY[name]
        for name in (TICKS, LEADING, "quotes in bursts, 64 topics", "books in bursts, 16 topics", FLOOD)}
# Fast DDS's highest rate is below that of the leading feed, so its delay would only grow with the length of a run.
OTHER_FEEDS = {CYCLONE: (LEADING, FLOOD), FAST_DDS: (FLOOD,)}
# Cyclone DDS's iceoryx plug-in does not serve the QoS of the leading feed.
OTHER_DDS = {"UDP": {CYCLONE: "desk_cyclone", FAST_DDS: "desk_fastdds"}, "shared memory": {FAST_DDS: "desk_fastdds"}}
# Further ways to read the leading feed in shared memory. The references have no counterpart.
BY_TAKES = ["--call", "values"]
VARIANTS = {
    "filter, deadline and standby": ["--filter", "--standby"],
    "worker thread": settings("worker.mode=spawned"),
    "sleeping reader": ["--call", "sleep"],
    "takes": BY_TAKES,
    "takes with infos": ["--call", "infos"],
    "takes of loans": ["--call", "loans"],
    "apus_take_next()": ["--call", "next"],
    "takes, KEEP_LAST 1": [*BY_TAKES, "--depth", "1"],
    "takes by a waitset": [*BY_TAKES, "--waitset"],
}


def contenders(transport: str, name: str, options: list[str], more: dict[str, list[str]]) -> list[Row]:
    topic, options = f"{transport}, {name}", [*options, "--route", ROUTES[transport]]
    ways: dict[str, list[str]] = {APUS: [], **more}
    return [Row(topic, HAND, "desk_hand", options, modes=("stream",)),
            Row(topic, AERON, "desk_aeron", options, modes=("stream",)),
            *(Row(topic, label, program, options, AERON, ("stream",), second_reference=HAND)
              for label, program in OTHER_DDS[transport].items() if name in OTHER_FEEDS[label]),
            *(Row(topic, label, "desk_apus", options + words, AERON, ("stream",), second_reference=HAND)
              for label, words in ways.items())]


def over_port(port: str, name: str, build: str) -> list[Row]:
    device, link = (bench_transports.memif("desk"), None) if port == "memif" else (bench_transports.XDP, Link(True))
    topic, options = f"{port}, {name}", [*PORT[name], "--route", "port"]
    ways: dict[str, list[str]] = {APUS: [], BY_POLL: settings("send.thread=worker"), TAKES: BY_TAKES}
    ours = options + settings(*bench_transports.over_port(device, build)[1])
    return [Row(topic, FRAMES, "desk_frames", options + settings("dpdk.port=" + device), modes=("stream",), link=link),
            *(Row(topic, label, "desk_apus", ours + words, FRAMES, ("stream",), link)
              for label, words in ways.items() if label == APUS or name == LEADING)]


def usable_ports(build: str) -> tuple[str, ...]:
    if not os.path.exists(bench_transports.program("desk_frames", build)):
        return ()
    if os.access("/run", os.W_OK):  # the user ID is 0 in a user namespace too
        return PORTS
    print("bench: AF_XDP is left out: it needs root", file=sys.stderr)
    return PORTS[:1]


def rows(build: str) -> list[Row]:
    variants = {f"{APUS}, {name}": words for name, words in VARIANTS.items()}
    senders = {BY_POLL: settings("send.thread=worker"), URING: settings("send.thread=worker", "transport=io_uring")}
    return [*(row for port in usable_ports(build) for name in PORT for row in over_port(port, name, build)),
            *(row for name, options in UDP.items()
              for row in contenders("UDP", name, options, senders if "bursts" in name else {})),
            *(row for name, options in SHARED_MEMORY.items()
              for row in contenders("shared memory", name, options, variants if name == LEADING else {}))]


# The topics of the manual's two tables, in their order.
DELAY_TOPICS = [f"{transport}, {name}" for transport in TRANSPORTS for name in (LEADING, TICKS)
                if name == LEADING or transport in ROUTES]
RATE_TOPICS = [f"{transport}, {FLOOD}" for transport in TRANSPORTS]


def is_in_table(topic: str) -> bool:
    return topic in DELAY_TOPICS + RATE_TOPICS


def name_at(rate: int) -> str:
    return LEADING if rate == USUAL_RATE else f"{LEADING}, at {RATES[rate]}/s"


def manual_rows(build: str) -> list[Row]:
    """The rows of the manual's tables, and then the other rates of its plot."""
    return [*(row for row in rows(build)
              if is_in_table(row.topic)
              and row.label in (HAND, FRAMES, AERON, CYCLONE, FAST_DDS, APUS, BY_POLL, URING, TAKES)),
            *(row for transport in ROUTES for rate in RATES if rate != USUAL_RATE
              for row in contenders(transport, name_at(rate), [*QUOTES, "--rate", str(rate)], {}))]


def draw(panels: dict[str, list[Result]]) -> str:
    """Each item of `panels` is a title, and the rows of one transport and placement."""
    def points(found: list[Result], label: str, key: str) -> list[plot.Point]:
        return [plot.Point(rate, row[key], row["spread"][key]) for rate in RATES for row in found
                if (row["topic"].partition(", ")[2], row["label"]) == (name_at(rate), label) and row.get(key)]

    colours = {APUS: plot.COLOURS["apus"], AERON: plot.COLOURS["aeron"], HAND: plot.COLOURS["raw"]}
    return plot.draw("Delay of quotes in bursts on 16 topics (less is better). A vertical line spans the rounds",
                     "samples per second", RATES, colours,
                     {f"{name}, {title}": {label: points(found, label, f"{name}_ns") for label in colours}
                      for title, found in panels.items() for name in ("p50", "p99")
                      if points(found, APUS, f"{name}_ns")})


GROUPS = {"desk": Group(rows, (Column("Delay, p50", "stream", "p50_ns"), Column("p99", "stream", "p99_ns"),
                               Column("Rate", "stream", "samples_per_second")), stretch=STRETCH)}
