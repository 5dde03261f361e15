# SPDX-License-Identifier: Apache-2.0
"""`apus doctor` on hosts that are in order and on hosts that are not, and restricted kernels."""

import functools
import os
import sys

from lib.network import Network
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths

LAN = {"a": "192.168.1.1/24", "b": "192.168.1.2/24"}


def doctor(net, *words, code, wrapper=()):
    """Returns the findings on host a by (area, subject), and all events."""
    argv = [*wrapper, Paths.program("apus"), "doctor", "--json", "--wait", "1.5", *words]
    events = net.start(argv, "apus doctor").wait(30, code)
    return {(e["area"], e["subject"]): e for e in events if e.get("event") == "finding"}, events


def about_peer(findings, area):
    return next(f for (kind, subject), f in findings.items() if kind == area and subject.endswith(" robot"))


def start_robot(net, host, *words):
    net.apus("sub", "Square", "-s", "participant.name=robot", "-s", "announce.period=200ms", *words, host=host)


@case("doctor/all-is-well")
def all_is_well():
    with Network() as net:
        net.link("lan", LAN)
        net.bridges("b", ["172.17.0.1/16"])
        start_robot(net, "b")
        findings, events = doctor(net, code=0)
        expect("192.168.1.1, MTU 1500; used because" in findings["interface", "lan"]["text"], str(findings))
        expect("not used because" in findings["interface", "lo"]["text"], str(findings))
        equal(findings["multicast", "other hosts"]["text"], "heard from 1 addresses", "multicast")
        equal(about_peer(findings, "peer")["text"],
              "udp4://192.168.1.2:7410 (answered, in use), udp4://172.17.0.1:7410 (not needed yet)", "addresses")
        expect(any(event.get("event") == "check" for event in events), "no check of the host")
        lines = [event.get("text", "") for event in net.apus("doctor", "--wait", "0.5").wait(30, 0)]
        expect("multicast" in lines and any("robot" in line for line in lines), str(lines))


@case("doctor/problems-come-with-fixes")
def problems():
    """The peer's firewall drops everything, and the doctor lacks the right to large buffers."""
    with Network() as net:
        net.link("lan", LAN)
        net.deafen("b", "lan")
        start_robot(net, "b")
        start_robot(net, "a", "-s", "shm=on", "-s", "shm.directory=" + os.path.join(net.directory, "one"),
                    "-s", "participant.name=neighbour")
        findings, _ = doctor(net, "-s", "interfaces=lan,usb0", "-s", "socket.receive_bytes=1073741824",
                             "-s", "shm=on", "-s", "shm.directory=" + os.path.join(net.directory, "two"), code=1,
                             wrapper=["setpriv", "--bounding-set", "-net_admin"])
        expect("'usb0'" in findings["interface", "absent"]["text"], str(findings))
        equal(findings["socket", "receive buffer"]["fix"], "sysctl -w net.core.rmem_max=1073741824", "fix")
        equal(about_peer(findings, "peer")["text"], "udp4://192.168.1.2:7410 (no answer)", "addresses")
        expect("--dport 7400:7649" in about_peer(findings, "peer")["fix"], str(findings))
        expect(any(area == "shm" and "shm.directory" in f.get("fix", "") for (area, _), f in findings.items()),
               str(findings))
        net.deafen("a", "lan")
        findings, _ = doctor(net, code=1)
        expect(findings["multicast", "this host"]["fix"].startswith("iptables"), str(findings))


@case("doctor/kernel-drops-feeds")
def kernel_drops_feeds():
    with Network() as net:
        net.link("lan", LAN)
        net.start(["sysctl", "-qw", "net.ipv4.conf.all.rp_filter=0", "net.ipv4.conf.lan.rp_filter=1",
                   "net.ipv4.ipfrag_low_thresh=100000", "net.ipv4.ipfrag_high_thresh=262144"], "sysctl").wait(30, 0)
        findings, _ = doctor(net, code=0)
        expect("net/ipv4/conf/lan/rp_filter=0" in findings["kernel", "lan"]["fix"], str(findings))
        expect("ipfrag_high_thresh=" in findings["kernel", "IPv4 fragments"]["fix"], str(findings))


@case("doctor/old-kernel")
def old_kernel():
    """Without UDP_SEGMENT and file seals, samples still flow, and the kernel is named as the reason."""
    wrapper = [sys.executable, os.path.join(Paths.source, "tests", "interop", "old_kernel.py")]
    with Network() as net:
        shm = ["-s", "shm=on", "-s", "shm.directory=" + os.path.join(net.directory, "shm")]
        findings, _ = doctor(net, *shm, code=1, wrapper=wrapper)
        expect("the kernel lacks it" in findings["socket", "UDP_SEGMENT"]["text"], str(findings))
        expect("refuses F_SEAL_FUTURE_WRITE (Linux 5.1)" in findings["shm", "unavailable"]["text"], str(findings))
        sub = net.sub("apus", "Square", host="a", count=1, extra=shm)
        pub = net.start([*wrapper, Paths.program("apus"), "pub", "Square", "--wait-matched", "1", *shm,
                         '{"color":"RED","x":1,"y":2,"shapesize":3}'], "apus pub")
        equal(len(sub.finish()), 1, "samples")
        pub.wait_error("shared memory is unavailable: the kernel")


def busy_poll(transport):
    """A veth with GRO has a NAPI queue. With deferred interrupts, a polling reader takes the packets from it."""
    with Network() as net:
        net.link("lan", LAN)
        net.on("a", "ethtool", "-K", "lan", "gro", "on")
        net.on("b", "ethtool", "-K", "lan", "tso", "off")
        net.on("a", "sh", "-c", "cd /sys/class/net/lan && echo 100 > napi_defer_hard_irqs && "
               "echo 20000000 > gro_flush_timeout")
        probe = net.apus("ls", "--wait", 0, "-s", f"transport={transport}")
        probe.wait(30, None)
        if "io_uring" in probe.errors:
            raise Skip(probe.errors.strip())
        net.apus("sub", "Square", "-s", f"transport={transport}", "-s", "socket.busy_poll=on", "-s", "worker.idle=poll")
        net.apus("pub", "Square", "--rate", 500, "--count", 100000, '{"color":"RED","x":1,"y":2,"shapesize":3}',
                 host="b")

        def polled_packets():
            names, values = [line.split() for line in net.on("a", "cat", "/proc/net/netstat").splitlines()[:2]]
            return int(values[names.index("BusyPollRxPackets")])

        expect(eventually(lambda: polled_packets() > 20, 30), "BusyPollRxPackets does not rise")


for _transport in ("socket", "io_uring"):
    case(f"doctor/busy-poll-{_transport}")(functools.partial(busy_poll, _transport))
