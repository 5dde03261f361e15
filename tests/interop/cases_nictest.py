# SPDX-License-Identifier: Apache-2.0
"""`apus nictest` passes a sound link and names each fault of a broken one; `apus perf --split` names its clocks.

Method: host a has the transport under test, and host b has sockets. Rules on what b sends play the broken NIC.
"""

import functools
import os
import signal

from cases_dpdk import library
from cases_worker import Behind
from lib.network import Network
from lib.runner import case, equal, eventually, expect

PORT, B, KERNEL = "10.77.0.1", "10.77.0.2", "10.77.0.3"
DEVICES = {"af_packet": "net_af_packet0,iface=wire", "af_xdp": "net_af_xdp0,iface=wire,busy_budget=0"}
CHECKS = ("link", "unicast", "multicast", "mtu", "checksums", "queues")
MEASUREMENTS = ("latency", "rate", "bandwidth")
CHECKS_ONLY = ("--duration", 0)
# For each fault: an nftables rule, the check that must fail, and what that must say.
FAULTS = {
    "loss": ("udp dport != 5101 udp length 52 numgen inc mod 31 == 0 drop", "unicast", "loses packets"),
    "group-loss": ("udp dport 5101 numgen inc mod 31 == 0 drop", "multicast", "storm control"),
    "large-loss": ("ip length > 1000 numgen inc mod 31 == 0 drop", "mtu", "the cable"),
    "doubles": (f"udp dport != 5101 udp length 52 dup to {KERNEL}", "unicast", "doubles packets"),
    "no-multicast": ("udp dport 5101 drop", "multicast", "IGMP snooping"),
    "short-group-list": ("ip daddr 239.255.160.65-239.255.161.255 drop", "multicast", "only the first 64 groups"),
    "mtu": ("ip length > 1496 drop", "mtu", "up to 1496 bytes arrive here, and of up to 1500 there"),
    "checksum": ("udp length 101 udp checksum set 0x1234", "checksums", "had a wrong checksum"),
    "corruption": ("udp length 101 @th,512,32 set 0 udp checksum set 0", "checksums", "corrupt datagrams"),
}


def connect(net, queues=1):
    """A veth pair that computes checksums, as a NIC does."""
    counts = f"numrxqueues {queues} numtxqueues {queues}"
    net.ip("a", f"link add wire {counts} type veth peer name wire {counts} netns {net.namespace('b')}")
    for host, address in (("a", KERNEL), ("b", B)):
        net.ip(host, f"addr add {address}/24 dev wire", "link set wire gso_max_segs 1 up")
        net.on(host, "ethtool", "-K", "wire", "tx", "off", "rx", "off")
    for host in "ab":
        net.await_carrier(host, "wire")


def settings(transport):
    if transport not in DEVICES:
        return ["transport=" + transport]
    return ["transport=dpdk", "dpdk.port=" + DEVICES[transport], f"dpdk.address={PORT}/24", "dpdk.library=" + library()]


def words(transport):
    return [word for setting in settings(transport) for word in ("--set", setting)]


def start(world, host, peer, *more):
    return world.apus("nictest", peer, "--json", "--report", os.path.join(world.directory, host + ".txt"), *more,
                      host=host)


def start_both(net, transport, *more, a=(), b=()):
    return (start(net, "a", B, *words(transport), *more, *a),
            start(net, "b", PORT if transport in DEVICES else KERNEL, *more, *b))


def finish(process, code, transport=None):
    """Returns the checks by name."""
    events = process.wait(400, None)
    expect(process.child.returncode == code, f"exit code {process.child.returncode}: {events} {process.errors}")
    return {e["name"]: e for e in events if e.get("event") == "check" and transport in (None, e["transport"])}


def are(result, checks, *names):
    equal([checks[name] for name in names if checks[name]["result"] != result], [], "checks that are not " + result)


def says(check, result, text):
    expect(check["result"] == result and text in check["text"] + check.get("fix", ""),
           f"not {result}, '{text}': {check}")


def break_link(world, *rules):
    script = "table ip nic { chain out { type filter hook postrouting priority 0; " + "; ".join(rules) + "; }; }"
    world.start(["nft", script], "nft", "b").wait()


def expect_faults(a, b, faults):
    """These faults are named, and no other check is blamed."""
    checks = finish(a, 1)
    for _, name, text in faults:
        says(checks[name], "failed", text)
    equal({name for name in CHECKS if checks[name]["result"] == "failed"}, {name for _, name, _ in faults}, "failed")
    are("failed", finish(b, 1), "peer")


def carrier_changes(net):
    return net.on("a", "cat", "/sys/class/net/wire/carrier_changes")


@case("nictest/sound/port-and-sockets", extended=True)
def sound():
    with Network() as net:
        connect(net, queues=4)
        before = carrier_changes(net)
        a, b = start_both(net, "af_xdp", "--duration", 0.2, a=("--sockets", B), b=("--sockets", KERNEL))
        for checks in (finish(a, 0, "dpdk"), finish(a, 0, "socket"), finish(b, 0)):
            are("passed", checks, *set(CHECKS) - {"queues"}, *MEASUREMENTS)
            are("untested", checks, "flap", "clock")
        says(finish(a, 0, "dpdk")["queues"], "passed", "4 of 4 receive queues")  # a veth hides them from sockets
        equal(carrier_changes(net), before, "changes of carrier without --flap")
        report = net.on("a", "cat", os.path.join(net.directory, "a.txt"))
        for text in ("driver veth", "dpdk.port = net_af_xdp0", "port.rx_frames", "300 of 300 groups", "0 failed"):
            expect(text in report, f"'{text}' is not in the report: {report}")


@case("nictest/sound/ipv6", extended=True)
def ipv6():
    with Network() as net:
        net.link("wire", {"a": "fd77::1/64", "b": "fd77::2/64"}, mtu={"a": 9000, "b": 9000})
        for process in (start(net, "a", "fd77::2", *CHECKS_ONLY, *words("io_uring")),
                        start(net, "b", "fd77::1", *CHECKS_ONLY)):
            checks = finish(process, 0)
            are("passed", checks, *CHECKS)
            says(checks["mtu"], "passed", "9000")
            are("untested", checks, *MEASUREMENTS)


@case("nictest/sound/daemon", extended=True)
def daemon():
    """What the daemon hides is not passed."""
    with Network() as net:
        connect(net)
        behind = Behind(net, "worker.idle=block")
        start(net, "b", KERNEL, *CHECKS_ONLY)
        checks = finish(start(net, "a", B, *CHECKS_ONLY, *behind.extra), 0)
        are("passed", checks, "unicast", "multicast", "mtu")
        are("untested", checks, "checksums", "queues")


@case("nictest/sound/slow-link", extended=True)
def slow_link():
    """The measurements end on a slow link too. AF_PACKET cannot tell the NIC's queues apart."""
    with Network() as net:
        connect(net, queues=2)
        net.limit_rate("b", "wire", "10mbit")
        checks = finish(start_both(net, "af_packet", "--duration", 0.2)[0], 0)
        are("passed", checks, *MEASUREMENTS)
        are("untested", checks, "queues")


def broken(transport, *names):
    faults = [FAULTS[name] for name in names]
    with Network() as net:
        connect(net)
        break_link(net, *(rule for rule, _, _ in faults))
        expect_faults(*start_both(net, transport, *CHECKS_ONLY), faults)


for row in (("af_xdp", "short-group-list", "mtu", "checksum"), ("socket", "no-multicast", "corruption"),
            ("socket", "checksum", "group-loss", "large-loss"), ("af_packet", "loss"), ("socket", "doubles")):
    case("nictest/broken/" + "/".join(row), extended=True)(functools.partial(broken, *row))


@case("nictest/broken/queue", extended=True)
def dead_queue():
    """A veth's receive queue gets what the other end sends on the queue of that number."""
    with Network() as net:
        connect(net, queues=4)
        net.on("b", "tc", "-batch", "-",
               text="qdisc add dev wire root handle 1: mq\nqdisc add dev wire parent 1:3 pfifo limit 0\n")
        mac = {host: net.on(host, "cat", "/sys/class/net/wire/address").strip() for host in "ab"}
        net.ip("b", f"neigh replace {PORT} lladdr {mac['a']} dev wire")  # ARP could take the dead queue
        a, _ = start_both(net, "af_xdp", *CHECKS_ONLY, "--groups", 0, a=("--set", f"dpdk.neighbours={B}={mac['b']}"))
        checks = finish(a, 1)
        says(checks["queues"], "failed", "3 of 4 receive queues")
        are("untested", checks, "multicast")


@case("nictest/broken/no-peer")
def no_peer():
    with Network() as net:
        connect(net)
        for peer, text in ((B, "nothing arrives"), (KERNEL, "is this host")):
            checks = finish(start(net, "a", peer, "--timeout", 0.2), 1)
            says(checks.pop("link"), "failed", text)
            are("untested", checks, *checks, *MEASUREMENTS)


@case("nictest/flap/down", extended=True)
def flap():
    with Network() as net:
        connect(net)
        for process in start_both(net, "af_xdp", *CHECKS_ONLY, a=("--flap", "down")):
            says(finish(process, 0)["flap"], "passed", "300 of 300 groups")


@case("nictest/flap/forgets-groups", extended=True)
def forgets_groups():
    with Network() as net:
        connect(net)
        a, b = start_both(net, "socket", *CHECKS_ONLY, a=("--flap", "wait"))
        a.wait_error("pull the cable")
        break_link(net, FAULTS["no-multicast"][0])
        net.on("b", "sh", "-c", "ip link set wire down; sleep 3; ip link set wire up")
        says(finish(a, 1)["flap"], "failed", " 0 of 300 groups")


@case("nictest/flap/never-cuts-off", extended=True)
def never_cuts_off():
    """The link returns although the command is killed, and is left alone if something would be lost."""
    def is_up():
        return int(net.on("a", "cat", "/sys/class/net/wire/flags"), 16) & 1

    with Network() as net:
        connect(net)
        before = carrier_changes(net)
        for thing, text in ((f"route %s default via {B} table 7", "routes"), ("addr %s fd77::1/64 dev wire", "IPv6"),
                            ("neigh %s 10.77.0.9 lladdr 02:00:00:00:00:09 dev wire", "ARP")):
            net.ip("a", thing % "add")
            refused = start(net, "a", B, "--flap", "down")
            refused.wait(code=2)
            refused.wait_error(text)
            net.ip("a", thing % "del")
        foreign = start(net, "a", B, *words("af_xdp"), "--set", f"dpdk.port={DEVICES['af_xdp']},xdp_prog=/dev/null")
        says(finish(foreign, 1)["link"], "failed", "could cut this host off")
        equal(carrier_changes(net), before, "changes of carrier")
        a, _ = start_both(net, "socket", *CHECKS_ONLY, a=("--flap", "down"))
        expect(eventually(lambda: carrier_changes(net) != before, 60), "the link did not go down")
        a.child.send_signal(signal.SIGKILL)
        expect(eventually(is_up), "the link stays down")


def split(transport, clock, size, is_behind):
    """The parts are those of the same samples, so their least values add up to no more than the longest whole."""
    with Network() as net:
        connect(net)
        own = Behind(net, *settings(transport), "worker.idle=block", "rx.timestamps=nic").extra if is_behind \
            else words(transport)
        for ours, theirs in (("sub", "pub"), ("pub", "sub")):
            more = {"sub": (), "pub": ("--rate", 200, "--count", 100, "--size", size)}
            both = {ours: net.apus("perf", ours, "--split", "--json", *more[ours], *own),
                    theirs: net.apus("perf", theirs, "--split", "--json", *more[theirs], "-s", "shm=off", host="b")}
            both["pub"].wait(60)
            result, = both["sub"].wait(60)
            parts = [result[name + "_ns"] for name in ("sender", "wire", "receiver")]
            expect(all(part["max"] > 0 for part in parts), str(result))
            expect(sum(part["min"] for part in parts) <= result["uncorrected_ns"]["max"], str(result))
            if clock == "poll":
                both[ours].wait_error("its reception time is that of the poll")
            stamps = result["clocks"]["reception"]
            equal((max(stamps, key=stamps.get), stamps["nic"], result["clocks"]["one_host"]),
                  (clock if ours == "sub" else "kernel", 0, True), "clocks")


for row in (("io_uring", "kernel", "4K", False), ("af_packet", "poll", 64, False), ("socket", "kernel", 64, True)):
    case("nictest/split/" + row[0] + "-daemon" * row[3], extended=True)(functools.partial(split, *row))
