# SPDX-License-Identifier: Apache-2.0
"""Hosts with several addresses, paths that fail, things that are absent at the start, and crowds."""

import os
import sys

import checks
from lib.network import Network
from lib.runner import case, equal, eventually, expect
from lib.world import Paths

LAN = {"a": "192.168.1.1/24", "b": "192.168.1.2/24"}
SECOND = {"a": "192.168.2.1/24", "b": "192.168.2.2/24"}
SHORT_LEASE = ["-s", "lease=4s", "-s", "announce.period=1s"]


def flow(net, topic="Square", pub=(), sub=(), hosts="ab"):
    """Five reliable samples must get from the first host to the second."""
    reader = net.sub("apus", topic, host=hosts[1], count=5, timeout=20, extra=sub)
    net.pub("apus", topic, host=hosts[0], count=5, matched=1, keep_all=True, extra=pub)
    equal([s.x for s in reader.finish()], [1, 2, 3, 4, 5], "samples")


@case("network/same-bridge-on-both-hosts")
def same_bridge():
    """Each host has 172.17.0.1, which is nearest to itself, and a bridge that only looks near to the other."""
    with Network() as net:
        net.link("lan", LAN)
        net.bridges("a", ["172.17.0.1/16", "10.5.0.1/32"])
        net.bridges("b", ["172.17.0.1/16", "10.5.0.2/32"])
        flow(net)


@case("network/many-interfaces")
def many_interfaces():
    """More links than one socket has memberships for, and than an announcement has room for."""
    for kind in ("bridge", "veth"):
        with Network() as net:
            net.bridges("a", [f"172.{n}.0.1/16" for n in range(17, 42)], kind)
            net.link("lan", LAN)
            flow(net)
            flow(net, "Circle", hosts="ba")


def failover(deaf, extra=()):
    """deaf: the hosts that stop receiving on the path that the samples take."""
    with Network() as net:
        net.link("lan", LAN)
        net.link("second", SECOND)
        options = SHORT_LEASE + list(extra)
        sub = net.sub("apus", "Square", count=0, timeout=60, extra=options)
        pub = net.pub("apus", "Square", count=3000, matched=1, keep_all=True, rate=100, extra=options)
        expect(eventually(lambda: len(sub.samples()) >= 60, 20), "no samples before the failure")
        used = max(("lan", "second"), key=lambda device: net.sent("a", device)["packets"])
        for host in deaf:
            net.deafen(host, used)
        pub.process.wait_error("is now reached at", timeout_s=20)
        before = len(sub.samples())
        expect(eventually(lambda: len(sub.samples()) > before + 50, 20), "no samples after the failure")
        xs = [s.x for s in sub.samples()]
        equal(xs, list(range(1, len(xs) + 1)), "samples, which an expired lease would interrupt")


@case("network/failover")
def failover_both_ways():
    failover("ab")


@case("network/failover-one-way")
def failover_one_way():
    failover("b")


@case("network/failover-without-multicast")
def failover_without_multicast():
    """Neither side has ever heard the other on the second path."""
    failover("ab", ["-s", "multicast=off", "-s", "peers=192.168.1.1,192.168.1.2", "-s", "peers.max_index=0"])


@case("network/interface-appears-later")
def interface_appears():
    """One side names a present and an absent interface, the other only an absent one."""
    with Network() as net:
        net.link("other", {"b": "10.9.0.2/24", "c": "10.9.0.3/24"})
        sub = net.sub("apus", "Square", count=5, extra=["-s", "interfaces=other,usb0"])
        pub = net.pub("apus", "Square", count=5, matched=1, keep_all=True, extra=["-s", "interfaces=usb0"])
        for process in (sub.process, pub.process):
            process.wait_error("no interface is named 'usb0'")
        net.link("usb0", LAN)
        equal(len(sub.finish()), 5, "samples")


@case("network/peer-resolves-later")
def peer_resolves():
    """The subscriber has files of its own for host names, and no name server."""
    with Network() as net:
        net.link("lan", LAN)
        hosts, switch = os.path.join(net.directory, "hosts"), os.path.join(net.directory, "nsswitch.conf")
        for path, text in ((hosts, ""), (switch, "hosts: files\n")):
            with open(path, "w") as file:
                file.write(text)
        private = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'
        sub = net.start(["unshare", "--mount", "sh", "-c", private, "sh", hosts, switch, Paths.program("apus"),
                         "sub", "Square", "--json", "--count", "5", "--qos", "reliability=reliable",
                         "-s", "multicast=off", "-s", "peers=robot", "-s", "discovery.servers=never"], "apus sub", "b")
        net.pub("apus", "Square", count=5, matched=1, keep_all=True, extra=["-s", "multicast=off"])
        sub.wait_error('peers: cannot resolve "robot"')
        sub.wait_error('discovery.servers: cannot resolve "never"')
        with open(hosts, "a") as file:
            file.write("192.168.1.1 robot\n")
        equal(len(sub.wait(30)), 5, "samples")


@case("network/all-participant-indexes-taken")
def indexes_taken():
    hold = ("import socket, sys\n"
            "held = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(120)]\n"
            "for index, one in enumerate(held): one.bind(('', 7410 + 2 * index))\n"
            "print('held', flush=True); sys.stdin.read()")
    with Network() as net:
        net.start([sys.executable, "-c", hold], "ports", stdin=True).wait_event(bool, "ports")
        flow(net, hosts="aa")


def crowd(count):
    """The datagrams that discovery takes must not grow faster than the number of pairs."""
    with Network() as net:
        pub = net.pub("apus", "Square", count=1, matched=count, extra=["--timeout", 100])
        subs = [net.sub("apus", "Square", host="a", count=0, timeout=120) for _ in range(count)]
        for sub in subs:
            sub.wait_sample(100)
        sent = net.sent_datagrams("a")
        for process in [pub.process] + [sub.process for sub in subs]:
            process.kill()
        pairs = count * (count + 1) // 2
        print(f"     {sent} datagrams, {sent / pairs:.1f} for each pair")
        expect(sent <= 39 * pairs, f"{sent} datagrams for {pairs} pairs")


@case("network/bundles-are-well-formed")
def bundles():
    """Twelve participants are just enough for discovery to bundle its messages."""
    with Network() as net:
        capture = net.record("a", "lo")
        net.pub("apus", "Square", count=1, matched=11)
        for sub in [net.sub("apus", "Square", host="a", count=0) for _ in range(11)]:
            sub.wait_sample()
        checks.traffic_is_clean(net, capture)


@case("network/crowd-of-30")
def crowd_of_30():
    crowd(30)


@case("network/crowd-of-100", long=True, alone=True)
def crowd_of_100():
    crowd(100)
