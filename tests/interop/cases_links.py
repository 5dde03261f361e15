# SPDX-License-Identifier: Apache-2.0
"""Links that are slow, hosts that vanish, and paths that carry less than the sender's interface."""

import os

from lib.network import Network
from lib.runner import case, equal, eventually, expect
from lib.world import Paths

LAN = {"a": "10.1.0.1/24", "b": "10.1.0.2/24"}
FRAME_BYTES = 1280 * 720 * 3
# What an unprivileged process gets on a host with default limits.
SMALL_BUFFER = "socket.send_bytes=212992"


class Stream:
    """One publisher on host a, and its subscribers. frames.c numbers samples modulo 251."""

    def __init__(self, net, reliability, size, count, hz):
        self.net, self.count = net, count
        self.words = [reliability, size, count, hz]

    def start(self, role, host, readers=0, settings=()):
        program = os.path.join(Paths.build, "tests", "interop", "frames")
        return self.net.start([program, role, *map(str, self.words + [readers]), *settings], f"frames {role}", host,
                              stdin=True)

    def publish(self, readers, settings=()):
        """Returns the publisher's counters after its last write."""
        return written(self.start("pub", "a", readers, settings))

    def expect_all(self, sub, missing=0):
        """A best-effort reader on a busy machine may miss a few, by overflow of its own socket."""
        eventually(lambda: len(taken(sub)) >= self.count - missing, 30)
        expect(len(taken(sub)) >= self.count - missing, f"{len(taken(sub))} of {self.count} samples: {sub.errors}")


def written(pub):
    return pub.wait_event(lambda event: event.get("event") == "written", "end of writing", 60)


def taken(sub):
    sub.poll_events()
    return [event["n"] for event in sub.events if event.get("event") == "sample"]


def bursts_wait(pub_settings=(), before=lambda net: None):
    """Each frame is many times the send buffer, and the link takes most of a period to carry it."""
    with Network() as net:
        net.link("lan", LAN)
        net.limit_rate("a", "lan", "300mbit")
        before(net)
        stream = Stream(net, "best_effort", FRAME_BYTES, 10, 10)
        sub = stream.start("sub", "b", settings=["socket.receive_bytes=67108864"])
        counters = stream.publish(1, [SMALL_BUFFER, *pub_settings])
        stream.expect_all(sub)
        equal(taken(sub), list(range(10)), "frames")
        equal(counters["queue.tx_dropped"], 0, "datagrams dropped")


@case("links/full-socket-delays")
def full_socket():
    bursts_wait()


@case("links/full-socket-of-the-daemon-delays")
def full_daemon():
    def start_daemon(net):
        daemon = net.apus("worker", "--json", "-s", settings[1])
        daemon.wait_event(lambda event: event.get("event") == "ready", "ready")

    with Network() as scratch:
        settings = ["transport=worker", "worker.directory=" + os.path.join(scratch.directory, "w")]
        bursts_wait(settings, start_daemon)


@case("links/slow-link-hurts-no-other")
def slow_link():
    """Host b gets a thirtieth of the stream. Host c and a local subscriber must get all of it."""
    with Network() as net:
        net.link("slow", LAN)
        net.link("fast", {"a": "10.2.0.1/24", "c": "10.2.0.2/24"})
        net.limit_rate("a", "slow", "1mbit")
        stream = Stream(net, "best_effort", 32000, 250, 125)
        subs = [stream.start("sub", host) for host in "bca"]
        pub = stream.start("pub", "a", 3)
        counters = written(pub)
        for sub in subs[1:]:
            stream.expect_all(sub, missing=5)
        expect(counters["queue.host_sockets"] > 0, "the send buffer was never full")
        expect(taken(subs[0]), "the slow host got nothing")
        pub.wait_error("the link to 10.1.0.2 is slower than the writers")


@case("links/vanished-host-hurts-no-other")
def vanished_host():
    """Datagrams that wait for an ARP reply are charged to the socket, too."""
    with Network() as net:
        net.link("lan", LAN)
        net.on("a", "sysctl", "-qw", "net.ipv4.neigh.lan.unres_qlen_bytes=4000000")
        stream = Stream(net, "best_effort", 32000, 250, 125)
        remote, local = (stream.start("sub", host) for host in "ba")
        pub = stream.start("pub", "a", 2, [SMALL_BUFFER])
        expect(eventually(lambda: taken(remote), 20), "no sample before the host vanished")
        net.vanish("b", "lan", "a")
        counters = written(pub)
        stream.expect_all(local, missing=5)
        expect(counters["queue.host_sockets"] > 0, "the send buffer was never full")


def small_hop(near, far, settings=()):
    """near, far: the beginnings of the addresses before and behind a router whose ICMP is filtered."""
    bits = "/64" if ":" in near else "/24"
    with Network() as net:
        net.link("near", {"a": near + "2" + bits, "r": near + "1" + bits})
        net.link("far", {"b": far + "2" + bits, "r": far + "1" + bits}, mtu={"b": 1280, "r": 1280})
        net.router("r", {"a": near + "1", "b": far + "1"}, icmp=False)
        stream = Stream(net, "reliable", 8000, 20, 0)
        sub = stream.start("sub", "b", settings=settings)
        stream.publish(1, [*settings, f"peers=[{far}2]" if ":" in far else f"peers={far}2"])
        stream.expect_all(sub)


@case("links/small-hop-without-icmp")
def small_hop_ipv4():
    small_hop("10.1.0.", "10.2.0.")
