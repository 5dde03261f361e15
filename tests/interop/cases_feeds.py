# SPDX-License-Identifier: Apache-2.0
"""Feeds between hosts: multicast groups, two networks, and watch lists."""

import functools
import json
import os
import re
import subprocess

from lib.network import Network
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths

SHAPE = ("--type", "ShapeType")


def options(*settings):
    return [word for setting in ("shm=off", *settings) for word in ("--set", setting)]


def two_networks(net):
    for number, name in enumerate(("red", "blue"), 1):
        net.link(name, {"a": f"10.{number}.0.1/24", "b": f"10.{number}.0.2/24"})
    for host in "ab":
        for name in ("red", "blue"):
            net.await_carrier(host, name)


def drop(net, *rules):
    """Replaces the rules by which host b drops packets."""
    body = "".join(rule + " drop; " for rule in rules)
    net.on("b", "nft", "-f", "-",
           text=f"flush ruleset\ntable inet t {{ chain c {{ type filter hook input priority 0; {body}}}; }}\n")


class Feed:
    """An endless stream from host a to Apus readers on host b."""

    def __init__(self, net, settings, readers=1, reliable=False, daemon=False):
        self.net, self.stats = net, os.path.join(net.directory, "feed.stats")
        own = {host: list(settings) for host in "ab"}
        for host in "ab" if daemon else "":
            own[host] += ["transport=worker", "worker.directory=" + os.path.join(net.directory, host)]
            net.apus("worker", "--json", "-s", own[host][-1], host=host).wait_event(
                lambda event: event.get("event") == "ready", "ready")
        self.subs = [net.sub("apus", "Feed", count=0, timeout=120, reliable=reliable,
                             extra=[*SHAPE, *options(*own["b"])]) for _ in range(readers)]
        self.pub = net.apus("pub", "Feed", "--qos", "history=keep_all", "--wait-matched", readers, "--rate", 500,
                            "--count", 100000, "--increment", "x", '{"color":"RED","x":0,"y":0,"shapesize":1}',
                            *options("stats.file=" + self.stats, *own["a"]))

    def numbers(self, idx=0):
        self.subs[idx].process.poll_events()
        return [event["data"]["x"] for event in self.subs[idx].process.events if event.get("state") == "alive"]

    def flow(self, count):
        """Waits for so many more samples at each reader."""
        for idx, goal in enumerate([len(self.numbers(idx)) + count for idx in range(len(self.subs))]):
            expect(eventually(lambda: len(self.numbers(idx)) >= goal, 30), f"the feed has stopped: {self.pub.errors}")

    def expect_whole(self, first=0):
        for idx in range(len(self.subs)):
            numbers = [x for x in self.numbers(idx) if x >= first]
            equal([pair for pair in zip(numbers, numbers[1:]) if pair[0] + 1 != pair[1]], [], "holes")

    def await_top(self, pattern):
        top = [Paths.program("apus"), "top", "--count", 1, self.stats]
        expect(eventually(lambda: re.search(pattern, self.net.on("a", *top)), 30),
               f"apus top does not show {pattern}")


def count_packets(path, condition):
    done = subprocess.run(["tshark", "-r", path, "-Y", condition], capture_output=True, text=True, check=True)
    return len(done.stdout.splitlines())


def survives(transport, multicast):
    """A best-effort stream loses nothing while at least one network brings each datagram."""
    with Network() as net:
        two_networks(net)
        if transport == "io_uring":
            probe = net.apus("ls", "--wait", 0, "-s", "transport=io_uring")
            probe.wait(20, None)
            if "io_uring" in probe.errors:
                raise Skip(probe.errors.strip())
        path = net.record("a", "blue")
        feed = Feed(net, ["send.paths=2", "send.interfaces=red,blue", "receive.path_skew=1s", f"transport={transport}",
                          f"multicast={multicast}"], 1 + (multicast == "on"), daemon=transport == "worker")
        feed.flow(100)
        feed.await_top("path 1 ok.*\npath 2 ok")
        first = feed.numbers()[-1]
        # The slow link queues the copies that fill the other's holes.
        net.limit_rate("a", "blue", "700kbit", burst="1600")
        drop(net, "iifname red udp dport != 0 numgen random mod 100 < 5")
        feed.flow(400)
        drop(net, "iifname red")
        feed.await_top("path 1 DOWN")
        drop(net)
        feed.await_top("path 1 ok")
        net.stop_captures()
        net.ip("b", "link set blue down")
        feed.await_top("path 2 DOWN")
        feed.flow(200)
        feed.expect_whole(first)
        equal(count_packets(path, "_ws.malformed"), 0, "malformed packets")
        equal(count_packets(path, "ip.dst == 239.255.64.0/18") > 400, multicast == "on", "multicast")


for _transport in ("socket", "io_uring", "worker"):
    for _multicast in ("discovery", "on"):
        case(f"feeds/two-networks-{_transport}-multicast-{_multicast}", extended=_transport != "socket")(
            functools.partial(survives, _transport, _multicast))


@case("feeds/lost-carrier-moves-traffic")
def lost_carrier():
    """Probes alone would need more than 3 s with this lease, which is 1,500 samples."""
    with Network() as net:
        two_networks(net)
        feed = Feed(net, ["lease=20s"])
        feed.flow(200)
        net.ip("b", f"link set {max(('red', 'blue'), key=lambda name: net.sent('a', name)['packets'])} down")
        feed.flow(200)
        numbers = feed.numbers()
        expect(numbers[-1] - numbers[0] - len(numbers) < 1400, "the stream waited for the probes")


@case("feeds/multicast-takes-the-named-interface")
def named_interface():
    with Network() as net:
        two_networks(net)
        path = net.record("a", "blue")
        Feed(net, ["multicast=on", "send.interfaces=blue", "multicast.groups=Fe*=239.9.9.9"], 2).flow(400)
        net.stop_captures()
        expect(count_packets(path, "ip.dst == 239.9.9.9") > 100, "the group has no traffic")


def unreached(reliable):
    with Network() as net:
        two_networks(net)
        drop(net, "ip daddr 239.255.64.0/18")
        feed = Feed(net, ["multicast=on"], 2, reliable)
        expect(eventually(lambda: feed.flow(50) or "gets unicast instead" in feed.pub.errors, 30), "no warning")
        feed.flow(200)
        feed.expect_whole()


case("feeds/unreached-reliable-readers")(functools.partial(unreached, True))
case("feeds/unreached-best-effort-readers")(functools.partial(unreached, False))


def foreign_readers(impl):
    """They skip the COPY submessage, and drop the second copy. Without multicast they get unicast."""
    with Network() as net:
        two_networks(net)
        feed = Feed(net, ["multicast=on", "send.paths=2"], 2, True)
        for sub in [net.sub(impl, "Feed", count=1000, linger=0) for _ in range(2)]:
            sub.finish()
        feed.expect_whole()


def long_list(impl):
    """A writer that cannot take the list sends everything. The reader's own group does not confuse it."""
    with Network() as net:
        two_networks(net)
        path = os.path.join(net.directory, "list")
        with open(path, "w", encoding="utf-8") as file:
            file.write("\ufeffRED\r\n\n# GREEN\n" + "".join(f" S{i:06}\n" for i in range(9999)))
        sub = net.sub("apus", "Feed", count=0, extra=[*SHAPE, "--watch", path, *options("multicast=on")])
        net.pub(impl, "Feed", count=3000, rate=100, colors=("RED", "GREEN", "BLUE"), matched=1, keep_all=True)
        sub.wait_sample()
        with open(path, "a", encoding="utf-8") as file:
            file.write("BLUE")
        sub.process.wait_event(lambda event: "BLUE" in json.dumps(event), "the added key", 30)
        expect("GREEN" not in json.dumps(sub.process.events), "a key outside the list has come")


for _impl in ("cyclone", "fastdds"):
    case(f"feeds/{_impl}-reads-two-networks")(functools.partial(foreign_readers, _impl))
for _impl in ("apus", "cyclone", "fastdds"):
    case(f"feeds/{_impl}-writes-to-a-long-watch-list")(functools.partial(long_list, _impl))
