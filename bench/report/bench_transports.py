# SPDX-License-Identifier: Apache-2.0
"""Measures the transports over one veth pair between two network namespaces, in turns, and makes a table of them
(docs/operate/transports.md). Used by scripts/bench --only transports.

Each contender is a process pair made by bench/routes_NAME: round trips of 64 bytes and 1 KiB, both sides polling
where the implementation can, and a stream of each. memif joins the two processes by shared memory, without the veth
pair. Plain sockets and bare frames stand beside Apus: what the kernel, and a DPDK port, do for nothing else."""

import glob
import json
import os
import subprocess

from bench_routes import usual_placement

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
NETNS = os.path.join(ROOT, "scripts", "lib", "netns")
ADDRESSES = "10.77.0.1,10.77.0.2"
SIZES = "64,1024"
MODES = ("latency", "stream")
LIMIT_S = 60

# With the rings that Apus asks for by itself, so that the floors have them, too: the driver's own have 512 frames.
RINGS = "blocksz=65536,framesz=2048,framecnt=4096"
PACKET = "|".join(f"net_af_packet0,iface={end},qdisc_bypass=1,{RINGS}" for end in ("va", "vb"))
XDP = "net_af_xdp0,iface=va,busy_budget=0|net_af_xdp0,iface=vb,busy_budget=0"
# Of the ports, not of the interfaces: behind AF_PACKET the kernel would take each frame through its own IP input.
MACS = {"a": "02:00:00:00:00:01", "b": "02:00:00:00:00:02"}


def unfiltered_xdp() -> list[str]:
    """XDP with libxdp's own program, which gives every frame to the port. Empty if that is not installed."""
    return ["|".join(f"{end},xdp_prog={path}" for end in XDP.split("|"))
            for path in glob.glob("/usr/lib/*/bpf/xsk_def_xdp_prog.o")[:1]]


def memif(name):
    """Both ends of a memif: shared memory between two processes that find each other by a file (abstract names are
    each network namespace's own)."""
    return "|".join(f"net_memif0,role={role},id=1,socket-abstract=no,socket=/tmp/apus-bench-{os.getpid()}-{name}"
                    for role in ("server", "client"))


def frames(device, *settings):
    """Bare frames over a port."""
    return ("frames", [f"dpdk.port={device}", *settings], "bare")


def over_port(device, build):
    """Apus over a port, as docs/operate/dpdk.md has it set up; but like the floors without huge pages."""
    library = os.path.join(os.path.realpath(build), "dataplane", "io", "dpdk", "libapus-dpdk.so")
    return ("apus", ["transport=dpdk", f"dpdk.library={library}", f"dpdk.port={device}",
                     "dpdk.address=10.77.0.1/24|10.77.0.2/24", "dpdk.partial_checksums=accept", "dpdk.hugepages=no",
                     f"dpdk.mac={MACS['a']}|{MACS['b']}"], "bare")


def spare_cores(cores):
    """Two cores that no side polls on, for the kernel's threads of SQPOLL; none: a core shared by two that spin is a
    matter of milliseconds, and no measurement (the rows of one thread need two cores only)."""
    taken = {int(core) for core in cores.split(",")}
    free = [core for core in sorted(os.sched_getaffinity(0)) if core not in taken]
    return free[:2] if len(free) >= 2 else None


def contenders(build, cores):
    """Name: (program, settings, whether the kernel has addresses on the pair, options ...)."""
    spare = spare_cores(cores)
    sockets = ["interfaces=va|vb"]
    uring = sockets + ["transport=io_uring"]
    rows = {
        "plain sockets": ("socket", [], "dressed"),
        "Apus, socket": ("apus", sockets + ["transport=socket"], "dressed"),
        "Apus, socket without GRO": ("apus", sockets + ["transport=socket", "socket.gro=off"],
                                     "dressed"),
        "Apus, io_uring": ("apus", uring, "dressed"),
        **({"Apus, SQPOLL": ("apus", uring + [f"uring.sqpoll={spare[0]}|{spare[1]}"], "dressed")}
           if spare else {}),
        "one thread, socket": ("apus", sockets + ["transport=socket"], "dressed", "--one-thread"),
        "one thread, io_uring": ("apus", uring, "dressed", "--one-thread"),
        "one thread, SQPOLL": ("apus", uring + [f"uring.sqpoll={cores.split(',')[1]}"], "dressed",
                               "--one-thread"),
        "Cyclone DDS": ("cyclone", [], "dressed"),
        "Fast DDS": ("fastdds", [], "dressed"),
        "frames, af_packet": frames(PACKET),
        "Apus, af_packet": over_port(PACKET, build),
        "frames, af_xdp": frames(XDP),
        "Apus, af_xdp": over_port(XDP, build),
        "frames, memif": frames(memif("f")),
        "Apus, memif": over_port(memif("a"), build),
    }
    return {name: row for name, row in rows.items() if os.path.exists(program(row[0], build))}


def program(kind, build):
    """Path of a contender's program."""
    return os.path.join(build, "bench", "routes_" + kind)


class Rig:
    """Pairs of namespaces, by name: "dressed" has addresses of the kernel's on its veth pair, all others have none."""

    def __init__(self, kinds=("dressed", "bare")):
        self.ids = {kind: f"{os.getpid()}.{i}" for i, kind in enumerate(kinds)}

    def __enter__(self):
        for kind, ident in self.ids.items():
            subprocess.run([NETNS, "up", ident], check=True)
            if kind != "dressed":
                self.undress(ident)
        return self

    def undress(self, ident):
        """No address, and nothing else of the kernel's either, at both ends."""
        for side in "ab":
            inside = ["ip", "netns", "exec", f"apus-{ident}-{side}"]
            subprocess.run(inside + ["ip", "addr", "flush", "dev", "v" + side], check=True)
            subprocess.run(inside + ["sysctl", "-q", "-w", f"net.ipv6.conf.v{side}.disable_ipv6=1"], check=True)

    def __exit__(self, *_):
        for path in glob.glob(f"/tmp/apus-bench-{os.getpid()}-*"):
            os.unlink(path)
        for ident in self.ids.values():
            subprocess.run([NETNS, "down", ident], check=False)

    def names(self, kind):
        """Of the two namespaces, as --netns takes them."""
        return ",".join(f"apus-{self.ids[kind]}-{side}" for side in "ab")


def command_of(row, netns, mode, milliseconds, cores, build):
    """What runs one contender in two namespaces."""
    kind, settings, _, *options = row
    command = [program(kind, build), "--mode", mode, "--bytes", SIZES, "--ms", str(milliseconds), "--cores", cores,
               "--netns", netns, "--address", ADDRESSES] + (["--route", "udp"] if kind == "apus" else [])
    return command + options + [word for setting in settings for word in ("--set", setting)]


def run_one(rig, row, mode, milliseconds, cores, build):
    """One block of one contender: its results, or why there are none."""
    command = command_of(row, rig.names(row[2]), mode, milliseconds, cores, build)
    try:
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=LIMIT_S, check=False)
        run = json.loads(done.stdout)
        return [{**result, "line_ns": run["cache_line_one_way_ns"]} for result in run["results"]], None
    except subprocess.TimeoutExpired:
        return [], "no end in time"
    except json.JSONDecodeError:
        return [], done.stderr.decode(errors="replace").strip()[-300:] or f"exit code {done.returncode}"


def median(values):
    """The middle one, None of none."""
    return sorted(values)[len(values) // 2] if values else None


def summary(name, rounds):
    """One contender's figures: medians over rounds, and the best median of round trips."""
    row = {"name": name, "failures": [why for r in rounds for why in r["why"]]}
    for i, size in enumerate(SIZES.split(",")):
        trips = [r["latency"][i] for r in rounds if len(r["latency"]) > i and r["latency"][i]["count"]]
        streams = [r["stream"][i] for r in rounds if len(r["stream"]) > i]
        row[size] = {"p50_ns": median([t["p50_ns"] for t in trips]), "p99_ns": median([t["p99_ns"] for t in trips]),
                     "runs": min(len(trips), len(streams)),
                     "least_p50_ns": min([t["p50_ns"] for t in trips], default=None),
                     "samples_per_second": median([s["samples_per_second"] for s in streams]),
                     "most_per_second": max([s["samples_per_second"] for s in streams], default=None),
                     "lost": median([1 - s["received"] / s["sent"] if s["sent"] else 1 for s in streams])}
    return row


def of_usual_placement(rounds):
    """The rounds of all contenders without the blocks in which the host had the two cores elsewhere than mostly, and a
    cache line's time in the others; None if it had them in one place. Blocks of one thread have no such time, and stay."""
    lines = [r[mode][0]["line_ns"] for rs in rounds.values() for r in rs for mode in MODES if r[mode]]
    lines = [line for line in lines if line]
    is_usual = usual_placement(lines)
    if not is_usual:
        return rounds, None

    def of(one):
        return {**one, **{m: [b for b in one[m] if not b["line_ns"] or is_usual(b["line_ns"])] for m in MODES}}
    return {name: list(map(of, rs)) for name, rs in rounds.items()}, median(list(filter(is_usual, lines)))


def cell(value, form):
    """A figure, or a dash."""
    return "–" if value is None else form(value)


def markdown(rows):
    """The table."""
    out = ["| over | runs | 64 B: p50 | p99 | least p50 | samples/s | 1 KiB: p50 | p99 | least p50 | samples/s |",
           "| --- " + "| ---: " * 9 + "|"]
    for row in rows:
        cells = [row["name"], str(min(row[size]["runs"] for size in SIZES.split(",")))]
        for size in SIZES.split(","):
            r = row[size]
            for key in ("p50_ns", "p99_ns", "least_p50_ns"):
                cells.append(cell(r[key], lambda v: f"{v / 1000:.1f}"))
            lost = f" ({100 * r['lost']:.0f} % lost)" if r["lost"] and r["lost"] > 0.005 else ""
            cells.append(cell(r["samples_per_second"], lambda v: f"{v / 1000:,.0f} k") + lost)
        out.append("| " + " | ".join(cells) + " |")
    return "\n".join(out)


def is_matched(name, match):
    """True if --match lets a row of that name be measured."""
    return not match or any(word in name for word in match.split(","))


def report(folder, name, data, page):
    """Writes NAME.json and NAME.md, and prints the latter."""
    for ending, text in (("json", json.dumps(data, indent=1)), ("md", page)):
        with open(os.path.join(folder, f"{name}.{ending}"), "w", encoding="utf-8") as file:
            file.write(text)
    print(page)


def main(chosen, build):
    """Runs all contenders in turns; the exit code."""
    table = {name: row for name, row in contenders(build, chosen.cores).items() if is_matched(name, chosen.match)}
    rounds = {name: [] for name in table}
    milliseconds = max(50, round(chosen.time * 3000))
    with Rig() as rig:
        for number in range(chosen.rounds):
            for name, row in table.items():
                one = {"why": []}
                for mode in MODES:
                    one[mode], why = run_one(rig, row, mode, milliseconds, chosen.cores, build)
                    if why:
                        one["why"].append(f"{mode}: {why}")
                rounds[name].append(one)
                print(f"round {number + 1}: {name}{''.join('; failed: ' + w for w in one['why'])}", flush=True)
    rounds, line_ns = of_usual_placement(rounds)
    rows = [summary(name, rounds[name]) for name in table]
    page = f"Microseconds, medians of up to {chosen.rounds} rounds of {milliseconds} ms each.\n\n{markdown(rows)}\n"
    if line_ns:
        page += f"\nThe host moved the cores: only runs where a cache line took about {line_ns:.0f} ns count.\n"
    report(chosen.out, "transports", {"rounds": chosen.rounds, "ms": milliseconds, "rows": rows}, page)
    return 1 if any(row["failures"] for row in rows) else 0
