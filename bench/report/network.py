# SPDX-License-Identifier: Apache-2.0
"""The rows of scripts/bench about feeds between hosts.

Two network namespaces are joined by veth devices, which carry single frames. For `loss` and `load` a bridge drops UDP
frames at random in both directions. `bursts` times the last sample of bursts that are 4 ms apart. `write` averages
bursts of 16, which are packed unless send.coalesce is off. With send.thread = worker, one thread on the other core
polls the writer's worker and the subscriber.
"""

import os

import bench_transports
import formats
import plot
from compare import SECOND_CORE, Column, Group, Link, Result, Row, settings

STREAM = ("stream",)
ONE_THREAD = "kernel, one thread"
NAMES = {"apus": "Apus", "aeron": "Aeron", "cyclone": "Cyclone DDS", "fastdds": "Fast DDS", "iceoryx": "iceoryx"}
# The window is below the number of symbols, so no quote replaces one that the reader has not taken.
TOPICS: dict[str, list[str]] = {"market data": ["--market", "--window", "4096"], "plain": []}
UDP = ["--route", "udp"]
# The history covers some milliseconds of the fastest feed, so that a repair does not stop the writer.
DEEP = ["--history", "8192"]
# As many samples of 64 bytes as one of Apus's datagrams holds at MTU 1,500.
PACKED = "frames.samples=19"
SOCKETS = UDP + DEEP + settings("interfaces=va|vb")
RATE = Column("Samples received", "stream", "samples_per_second")
OFFERED = (10_000, 30_000, 100_000, 300_000, 1_000_000, 2_000_000)
PERCENTILES = {"p50": "p50_ns", "p99": "p99_ns", "p99.9": "p999_ns"}
# The options of each program, and the highest rate that it is offered.
CONTENDERS = {"apus": (SOCKETS, OFFERED[-1]), "aeron": (UDP + DEEP, OFFERED[-1]),
              "cyclone": (DEEP + ["--batch"], 1_000_000), "fastdds": (DEEP, 100_000)}
# On a lossy link, Cyclone DDS asks for repairs early, and keeps what arrives behind a gap.
CYCLONE_REPAIRS = {"PEER_CYCLONE_XML": (
    "<Internal><NackDelay>1ms</NackDelay><AutoReschedNackDelay>1ms</AutoReschedNackDelay>"
    '<HeartbeatInterval min="1ms" minsched="1ms">1ms</HeartbeatInterval>'
    "<PrimaryReorderMaxSamples>8192</PrimaryReorderMaxSamples>"
    "<DeliveryQueueMaxSamples>8192</DeliveryQueueMaxSamples></Internal>")}
# Large messages save system calls, but one lost IP fragment loses a whole message.
CYCLONE_MESSAGES = {"stream": ["--set messages=frame", ""]}


def has_dpdk(build: str) -> bool:
    return os.path.exists(bench_transports.program("frames", build))


def over_port(device: str, build: str) -> list[str]:
    return UDP + settings(*bench_transports.over_port(device, build)[1])


def filter_rows(build: str) -> list[Row]:
    """Apus's XDP program beside libxdp's own, which gives every frame to the port."""
    rows = []
    for unfiltered in bench_transports.unfiltered_xdp() * has_dpdk(build):
        rows += [Row("XDP program", label, "apus", over_port(device, build), reference, ("latency",), Link(True))
                 for label, device, reference in (("takes all traffic", unfiltered, ""),
                                                  ("filters", bench_transports.XDP, "takes all traffic"))]
    return rows


def offload_rows() -> list[Row]:
    """One thread drives both ends, so that the second core is free to do the first end's I/O."""
    ways = {"Apus, socket": settings("transport=socket"),
            "Apus, SQPOLL": settings("transport=io_uring|socket", f"uring.sqpoll={SECOND_CORE}|no"),
            "Apus, I/O daemon": settings("transport=worker|socket")}
    return [Row(ONE_THREAD, label, "apus", [*SOCKETS, "--one-thread", *words],
                "Apus, socket" * (label != "Apus, socket"), link=Link(), needs_daemon="daemon" in label)
            for label, words in ways.items()]


def bypass_rows(build: str) -> list[Row]:
    rows = [Row("kernel", "Apus, socket", "apus", SOCKETS + settings("transport=socket"), link=Link()),
            Row("kernel", "Apus, io_uring", "apus", SOCKETS + settings("transport=io_uring"), "Apus, socket",
                link=Link()),
            Row("kernel", "Apus, auto", "apus", SOCKETS + settings("transport=auto"), "Apus, socket", link=Link())]
    rows += offload_rows()
    ports = (("AF_XDP", bench_transports.XDP, Link(is_bare=True)), ("memif", bench_transports.memif("bypass"), None))
    for name, device, link in ports * has_dpdk(build):
        rows += [Row(name, "bare frames", "frames", settings("dpdk.port=" + device, PACKED), link=link),
                 Row(name, "Apus", "apus", over_port(device, build) + DEEP, "bare frames", link=link)]
    return rows + filter_rows(build)


def tick_rows(_: str) -> list[Row]:
    return [Row("memif", label, program, [], reference, STREAM)
            for label, program, reference in (("bare frames", "tick_frames", ""), ("Apus", "tick_apus", "bare frames"))]


def empty_poll_command(row: Row, program: str, core: str) -> list[str]:
    """Runs the program with the settings of a row's first side, on a silent veth pair of its own."""
    words = [word.split("|")[0] for flag, word in zip(row.options, row.options[1:]) if flag == "--set"]
    address = "ip addr add 10.77.0.1/24 dev va && " * (row.topic == "kernel")
    script = f'ip link add va type veth peer name vb && {address}ip link set vb up && ip link set va up && exec "$@"'
    return ["unshare", "--net", "sh", "-c", script, "sh", "taskset", "-c", core, program, *words]


def loss_rows(build: str) -> list[Row]:
    routes = [("sockets", SOCKETS)] + [("AF_XDP", over_port(bench_transports.XDP, build) + DEEP)] * has_dpdk(build)
    return [Row(formats.size_text(size), f"{name}, {loss} % loss", "apus", options + ["--bytes", str(size)],
                f"{name}, 0 % loss" if loss else "", STREAM, Link(name == "AF_XDP", loss))
            for name, options in routes for size in (64, 1024, 65536, 1048576) for loss in (0, 1)]


def burst_rows(_: str) -> list[Row]:
    return [Row(f"burst of {burst}", f"send.coalesce = {value}", "apus",
                SOCKETS + settings("send.coalesce=" + value) + ["--burst", str(burst), "--rate", str(250 * burst)],
                reference, STREAM, Link())
            for burst in (20, 100) for value, reference in (("off", ""), ("on", "send.coalesce = off"))]


def write_rows(_: str) -> list[Row]:
    routes: dict[str, list[str]] = {
        "shared memory": [], "UDP, send.thread = caller": UDP, "UDP, send.thread = worker": ["--route", "worker"],
        "UDP, send.coalesce = off": UDP + settings("interfaces=lo", "transport=auto", "send.coalesce=off")}
    return [Row(topic, label, "apus", options + route, "shared memory" if route else "", ("fanout",))
            for topic, options in TOPICS.items() for label, route in routes.items()]


def load_topic(loss: int, rate: int) -> str:
    return f"{formats.rate_text(rate)} offered at {loss} % loss"


def load_rows(_: str, offered: tuple[int, ...] = OFFERED) -> list[Row]:
    def row(program: str, options: list[str], loss: int, rate: int) -> Row:
        made = Row(load_topic(loss, rate), NAMES[program], program, options + ["--rate", str(rate)], "", STREAM,
                   Link(False, loss))
        if program == "cyclone" and loss:
            made.environment, made.tunings = CYCLONE_REPAIRS, CYCLONE_MESSAGES
        return made

    return [row(program, options, loss, rate) for loss in (0, 1) for rate in offered
            for program, (options, highest) in CONTENDERS.items() if rate <= highest]


def load_plot(rows: list[Result]) -> str:
    def points(loss: int, label: str, key: str) -> list[plot.Point]:
        return [plot.Point(rate, row[key], row["spread"][key], (row[RATE.key] or 0) >= 0.9 * rate)
                for rate in OFFERED for row in rows
                if (row["topic"], row["label"]) == (load_topic(loss, rate), label) and row.get(key)]

    colours = {name: plot.COLOURS[key] for key, name in NAMES.items() if any(row["label"] == name for row in rows)}
    return plot.draw(
        "One-way latency over UDP. At a hollow point, less than 90 % of the offered rate arrived",
        "samples offered per second",
        {rate: f"{rate // 10**6} M" if rate >= 10**6 else f"{rate // 1000} k" for rate in OFFERED},
        colours,
        {f"{name}, {loss} % packet loss": {label: points(loss, label, PERCENTILES[name]) for label in colours}
         for loss in (0, 1) for name in ("p50", "p99")})


GROUPS = {
    "bypass": Group(bypass_rows, (Column("Round trip", "latency", "p50_ns"), RATE)),
    "tick": Group(tick_rows, (Column("Tick to trade, p50", "stream", "p50_ns"),
                              Column("p99", "stream", "p99_ns", has_ratio=False)), stretch=5),
    "loss": Group(loss_rows, (RATE,)),
    "bursts": Group(burst_rows, (Column("Last sample arrives, p50", "stream", "p50_ns"),
                                 Column("p99", "stream", "p99_ns", has_ratio=False))),
    "write": Group(write_rows, (Column("Time inside a write", "fanout", "p50_ns"),)),
    "load": Group(load_rows, tuple(Column(title, "stream", key, has_ratio=False)
                                   for title, key in (*PERCENTILES.items(), (RATE.title, RATE.key))), load_plot),
}
