# SPDX-License-Identifier: Apache-2.0
"""Links that are slow, hosts that vanish, and paths that carry less than the sender's interface."""

import functools
import os
import shutil
import time

import cases_large
import checks
from lib.network import Network
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths

LAN = {"a": "10.1.0.1/24", "b": "10.1.0.2/24"}
FRAME_BYTES = 1280 * 720 * 3
# What an unprivileged process gets on a host with default limits.
SMALL_BUFFER = "socket.send_bytes=212992"
# A writer that follows the link's rate would not fill that buffer.
NO_PACE = "pace.bytes=1073741824"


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
        """Samples arrive in order, and at most `missing` are lost.

        On a busy machine a best-effort reader may match late, so its stream counts from its first sample.
        """
        def is_complete():
            numbers = taken(sub)
            first = numbers[0] if numbers and self.words[0] == "best_effort" else 0
            return first < self.count / 2 and len(numbers) >= self.count - first - missing

        expect(eventually(is_complete, 30), f"of {self.count} samples: {taken(sub)} {sub.errors}")
        equal(taken(sub), sorted(set(taken(sub))), "order")


def written(pub):
    return pub.wait_event(lambda event: event.get("event") == "written", "end of writing", 60)


def taken(sub):
    sub.poll_events()
    return [event["n"] for event in sub.events if event.get("event") == "sample"]


def bursts_wait(pub_settings=(), before=lambda net: None, mbit=300, count=10):
    """Each frame is many times the send buffer, and the link takes most of a period to carry it."""
    with Network() as net:
        net.link("lan", LAN)
        net.limit_rate("a", "lan", f"{mbit}mbit")
        before(net)
        stream = Stream(net, "best_effort", FRAME_BYTES, count, mbit // 30)
        sub = stream.start("sub", "b", settings=["socket.receive_bytes=67108864"])
        counters = stream.publish(1, [SMALL_BUFFER, *pub_settings])
        stream.expect_all(sub)
        equal(counters["queue.tx_dropped"], 0, "datagrams dropped")
        return counters


@case("links/full-socket-delays")
def full_socket():
    bursts_wait()


@case("links/full-socket-under-sqpoll-delays")
def full_socket_sqpoll():
    """The kernel's thread reports a full socket only after the write has returned."""
    settings = ["transport=io_uring", f"uring.sqpoll={min(os.sched_getaffinity(0))}"]

    def check_kernel(net):
        probe = net.apus("ls", "--wait", 0, *(word for setting in settings for word in ("--set", setting)))
        probe.wait(20, None)
        if "io_uring" in probe.errors:
            raise Skip(probe.errors.strip())

    # The link is slow enough to fill the socket even while the kernel's thread has to share its core.
    counters = bursts_wait([*settings, NO_PACE], check_kernel, mbit=30, count=3)
    expect(counters["queue.tx_delayed"] > 0, "nothing waited")


@case("links/full-socket-of-the-daemon-delays")
def full_daemon():
    def start_daemon(net):
        daemon = net.apus("worker", "--json", "-s", settings[1])
        daemon.wait_event(lambda event: event.get("event") == "ready", "ready")

    with Network() as scratch:
        settings = ["transport=worker", "worker.directory=" + os.path.join(scratch.directory, "w")]
        bursts_wait([*settings, NO_PACE], start_daemon)


@case("links/slow-link-hurts-no-other")
def slow_link():
    """Hosts b and d get a thirtieth of the stream. Host c and a local subscriber must get all of it."""
    with Network() as net:
        net.link("slow", LAN)
        net.link("fast", {"a": "10.2.0.1/24", "c": "10.2.0.2/24"})
        net.link("slow2", {"a": "10.3.0.1/24", "d": "10.3.0.2/24"})
        for device in ("slow", "slow2"):
            net.limit_rate("a", device, "1mbit")
        stream = Stream(net, "best_effort", 32000, 250, 125)
        subs = [stream.start("sub", host) for host in "bdca"]
        pub = stream.start("pub", "a", 4)
        counters = written(pub)
        for sub in subs[2:]:
            stream.expect_all(sub, missing=5)
        expect(counters["queue.host_sockets"] >= 2, "a slow host stayed on the shared socket")
        expect(taken(subs[0]) and taken(subs[1]), "a slow host got nothing")
        # Congestion control may hold the stream back before the backlog overflows.
        if counters["queue.tx_dropped"]:
            pub.wait_error("is slower than the writers")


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


@case("links/own-socket-serves-each-interface")
def group_on_second_interface():
    """A link-scope group fills the send buffer, and its readers are on the second interface."""
    settings = ["transport.ipv6=on", "multicast=on", "multicast.fixed=on", "multicast.groups=ff12::77"]
    with Network() as net:
        net.link("first", {"a": "fd01::1/64", "c": "fd01::2/64"})
        net.link("second", {"a": "fd02::1/64", "b": "fd02::2/64"})
        net.limit_rate("a", "second", "20mbit")
        net.await_carrier("a", "second")
        stream = Stream(net, "best_effort", 10000, 200, 0)
        subs = [stream.start("sub", "b", settings=settings) for _ in range(2)]
        pub = stream.start("pub", "a", 2, [*settings, SMALL_BUFFER])
        counters = written(pub)
        for sub in subs:
            stream.expect_all(sub, missing=20)  # on a busy machine, a veth reorders packets
        expect(counters["queue.host_sockets"] > 0, "the send buffer was never full")
        expect(net.sent("a", "second")["bytes"] < 3000000, "each reader has got a copy of its own")


def slow_link_bytes(reader, size, queue="20m", loss=0):
    """A reliable writer sends 400 kB at once through a router with a slow link. Headers add up to 15 %."""
    count = 400000 // size
    sizes = f"{size}x{count}"
    with Network() as net:
        net.link("near", {"a": "10.1.0.2/24", "r": "10.1.0.1/24"})
        net.link("far", {"b": "10.2.0.2/24", "r": "10.2.0.1/24"})
        net.router("r", {"a": "10.1.0.1", "b": "10.2.0.1"})
        net.limit_rate("r", "far", "4mbit", queue, burst="4k")
        if loss:
            net.lose("b", loss)
        net.await_carrier("b", "far")
        sub = cases_large.start(net, reader, "sub", "b", sizes)
        cases_large.start(net, "apus", "pub", "a", sizes, "--set", "peers=10.2.0.2")
        expect(eventually(lambda: len(blobs_taken(sub)) == count, 60), f"{len(blobs_taken(sub))} of {count} samples")
        sent = net.sent("r", "far")["bytes"] + net.queued_bytes("r", "far")
        cases_large.exact(sub.events, sizes)
        print(f"     {reader}, {sizes}: sent / needed {sent / 400000:.2f}")
        expect(sent < 1.6 * 400000, f"{sent} bytes for 400,000: what was still queued was sent again")


def blobs_taken(sub):
    sub.poll_events()
    return [event for event in sub.events if event.get("event") == "sample"]


for name, words in {"fragments-apus": ("apus", 8000), "one-sample-apus": ("apus", 400000, "20m", 2),
                    "short-queue-apus": ("apus", 1000, "64k"), "fragments-cyclone": ("cyclone", 100000),
                    "fragments-fastdds": ("fastdds", 8000, "20m", 2)}.items():
    case(f"links/slow-link-is-not-wasted/{name}")(functools.partial(slow_link_bytes, *words))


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


@case("links/small-hop-without-icmp-ipv6")
def small_hop_ipv6():
    small_hop("fd01::", "fd02::", ["transport.ipv6=on"])


def black_hole(reader):
    """The first samples are under way before the writer knows that only 1,300 bytes pass."""
    sizes = "1300,4000x4,100000"
    with Network() as net:
        net.link("lan", LAN, mtu={"b": 1300})
        net.await_carrier("b", "lan")
        capture = net.record("b", "lan")
        sub = cases_large.start(net, reader, "sub", "b", sizes)
        cases_large.start(net, "apus", "pub", "a", sizes)
        sub.wait_event(lambda event: event.get("bytes") == 100000, "last sample", 60)
        cases_large.exact(sub.events, sizes)
        checks.traffic_is_clean(net, capture)


@case("links/two-sites-through-wireguard")
def two_sites():
    """The two sites of docs/operate/discovery.md. The gateways send no ICMP, and pass no IP fragments."""
    if not (shutil.which("wireguard-go") and shutil.which("wg") and os.path.exists("/dev/net/tun")):
        raise Skip("needs wireguard-go, wireguard-tools and /dev/net/tun")
    with Network() as net:
        net.link("wan", {"r": "203.0.113.1/24", "s": "203.0.113.2/24"})
        keys = {site: net.on("r", "wg", "genkey") for site in (1, 2)}
        for host, gateway, site, far in (("a", "r", 1, 2), ("b", "s", 2, 1)):
            device = f"wg{site}-{os.urandom(4).hex()}"  # all namespaces share the folder of its socket
            net.link("lan", {host: f"10.{site}.0.2/24", gateway: f"10.{site}.0.1/24"})
            net.router(gateway, {host: f"10.{site}.0.1"}, icmp=False)
            net.drop_fragments(gateway)
            net.start(["wireguard-go", "--foreground", device], "wireguard-go", gateway)
            expect(eventually(functools.partial(os.path.exists, f"/run/wireguard/{device}.sock")), "no tunnel")
            net.on(gateway, "wg", "set", device, "listen-port", 51820, "private-key", "/dev/stdin",
                   "peer", net.on(gateway, "wg", "pubkey", text=keys[far]).strip(),
                   "endpoint", f"203.0.113.{far}:51820", "allowed-ips", f"10.{far}.0.0/24", text=keys[site])
            net.ip(gateway, f"link set {device} up", f"route add 10.{far}.0.0/24 dev {device}")
        stream = Stream(net, "reliable", 8000, 50, 50)
        sub = stream.start("sub", "b")
        stream.publish(1, ["peers=10.2.0.2"])
        stream.expect_all(sub)


def jumbo_sender(reader, receiver_mtu):
    """Sizes around a full packet (1,388 bytes), four pieces and a fragment (8,792), and large ones, with loss."""
    sizes = "100,1372-1380:4,2500,5000,8776-8784:4,17572,100000x4,1000000"
    with Network() as net:
        net.link("lan", LAN, mtu={"a": 9000, "b": receiver_mtu})
        net.lose("b", 2)
        net.await_carrier("b", "lan")
        sub = cases_large.start(net, reader, "sub", "b", sizes)
        cases_large.start(net, "apus", "pub", "a", sizes)
        sub.wait_event(lambda event: event.get("bytes") == 1000000, "last sample", 60)
        cases_large.exact(sub.events, sizes)


for peer in ("apus", "cyclone", "fastdds"):
    case(f"links/black-hole-to-{peer}")(functools.partial(black_hole, peer))
    case(f"links/jumbo-sender-to-{peer}")(functools.partial(jumbo_sender, peer, 1500))
    case(f"links/jumbo-frames-to-{peer}")(functools.partial(jumbo_sender, peer, 9000))


@case("links/jumbo-frames-follow-the-path")
def jumbo_follows():
    """A best-effort stream takes jumbo frames to the host that has them, and reaches the other one, too."""
    with Network() as net:
        net.link("wide", LAN, mtu={"a": 9000, "b": 9000})
        net.link("narrow", {"a": "10.2.0.1/24", "c": "10.2.0.2/24"}, mtu={"a": 9000})
        capture = net.record("a", "wide")
        stream = Stream(net, "best_effort", 40000, 100, 100)
        subs = [stream.start("sub", host) for host in "bc"]
        stream.publish(2)
        for sub in subs:
            stream.expect_all(sub, missing=2)
        wide = net.sent("a", "wide")
        expect(wide["bytes"] > 2000 * wide["packets"], f"no jumbo frames: {wide}")
        checks.traffic_is_clean(net, capture)


def rate_limit(reliability):
    """2 MB are written at once with a limit of 2 MB/s, into a link whose queue is far too short for a burst."""
    with Network() as net:
        net.link("lan", LAN)
        net.limit_rate("a", "lan", "40mbit", queue="64k")
        stream = Stream(net, reliability, 50000, 40, 0)
        sub = stream.start("sub", "b")
        net.environment = {**os.environ, "FRAMES_RATE_LIMIT": "2000000"}
        begun = time.monotonic()
        counters = stream.publish(1)
        stream.expect_all(sub)
        equal(counters["queue.tx_dropped"], 0, "datagrams dropped")
        sent = net.sent("a", "lan")["bytes"]
        expect(sent < 1.5 * 2000000, f"{sent} bytes: what waited was sent again")
        # A slow machine only lowers the rate. Ethernet headers and discovery are not limited.
        expect(sent < 1.05 * 2000000 * (time.monotonic() - begun - 0.25), f"{sent} bytes exceed the limit")


for kind in ("best_effort", "reliable"):
    case(f"links/rate-limit-{kind}")(functools.partial(rate_limit, kind))
