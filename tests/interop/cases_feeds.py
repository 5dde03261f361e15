# SPDX-License-Identifier: Apache-2.0
"""Feeds between hosts: multicast groups, two networks, and watch lists."""

import functools
import json
import os
import re
import subprocess

import cases_dpdk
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


NETWORKS = ("red", "blue")
TRANSPORTS = ("socket", "io_uring", "worker", "af_packet", "af_xdp", "worker-af_packet", "worker-af_xdp")


class Desk(Network):
    """Hosts a and b on two switches, which host s holds. Both use one of TRANSPORTS."""

    def __init__(self, transport):
        super().__init__()
        self.transport, self.daemons = transport, {}

    def wire(self):
        """Returns the settings of each host's applications."""
        for number, name in enumerate(NETWORKS, 1):
            self.ip("s", f"link add {name} type bridge", f"link set {name} up")
            for last, host in enumerate("ab", 1):
                self.ip("s", f"link add {name}{host} type veth peer name {name} netns {self.namespace(host)}",
                        f"link set {name}{host} master {name} gso_max_segs 1 up")
                self.ip(host, f"link set {name} gso_max_segs 1 up",
                        *[f"addr add 10.{number}.0.{last}/24 dev {name}"] * ("af_" not in self.transport))
        for host in "ab":
            for name in NETWORKS:
                self.await_carrier(host, name)
        if self.transport == "io_uring":
            probe = self.apus("ls", "--wait", 0, "-s", "transport=io_uring")
            probe.wait(20, None)
            if "io_uring" in probe.errors:
                raise Skip(probe.errors.strip())
        return {host: self.start_daemon(host) if "worker" in self.transport else self.own_settings(host)
                for host in "ab"}

    def own_settings(self, host):
        driver = self.transport.split("-")[-1]
        if "af_" not in driver:
            return [] if driver == "worker" else ["transport=" + driver]
        settings = ["transport=dpdk", "dpdk.library=" + cases_dpdk.library()]
        for idx, prefix in enumerate(("dpdk", "dpdk.second")):
            device = cases_dpdk.PORTS[driver].replace("0,iface=va", f"{idx},iface={NETWORKS[idx]}")
            settings += [f"{prefix}.port={device}", f"{prefix}.address=10.{idx + 1}.0.{1 + (host == 'b')}/24"]
        return settings

    def start_daemon(self, host):
        directory = "worker.directory=" + os.path.join(self.directory, host)
        words = [word for setting in (directory, "worker.applications=2", *self.own_settings(host))
                 for word in ("-s", setting)]
        self.daemons[host] = self.apus("worker", "--json", *words, host=host)
        self.daemons[host].wait_event(lambda event: event.get("event") == "ready", "ready")
        return ["transport=worker", directory]

    def lose_from_a(self, **percents):
        """Each named switch drops so many percent of the UDP datagrams from host a."""
        chains = "".join(f"chain {name} {{ type filter hook ingress device {name}a priority 0; ip protocol udp "
                         + (f"numgen random mod 100 < {percent} " * (percent < 100)) + "drop; }; "
                         for name, percent in percents.items())
        self.on("s", "nft", "-f", "-", text=f"flush ruleset\ntable netdev t {{ {chains}}}\n")


class Feed:
    """An endless stream from host a to Apus readers on host b."""

    def __init__(self, net, settings, readers=1, reliable=False, own=None, history="keep_all"):
        self.net, self.stats = net, {host: os.path.join(net.directory, host + ".stats") for host in "ab"}
        own = {host: [*settings, *(own[host] if own else ())] for host in "ab"}
        self.subs = [net.sub("apus", "Feed", count=0, timeout=120, reliable=reliable,
                             extra=[*SHAPE, *options(*own["b"], *["stats.file=" + self.stats["b"]] * (idx == 0))])
                     for idx in range(readers)]
        self.pub = net.apus("pub", "Feed", "--qos", "history=" + history, "--wait-matched", readers, "--rate", 500,
                            "--count", 100000, "--increment", "x", '{"color":"RED","x":0,"y":0,"shapesize":1}',
                            *options("stats.file=" + self.stats["a"], *own["a"]))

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

    def await_top(self, pattern, host="a"):
        top = [Paths.program("apus"), "top", "--count", 1, "--interval", 10, self.stats[host]]
        expect(eventually(lambda: re.search(pattern, self.net.on("a", *top)), 30),
               f"apus top does not show {pattern}")


def count_packets(path, condition):
    done = subprocess.run(["tshark", "-r", path, "-Y", condition], capture_output=True, text=True, check=True)
    return len(done.stdout.splitlines())


def survives(transport, multicast):
    """A best-effort stream loses nothing while at least one network brings each datagram."""
    with Desk(transport) as net:
        own = net.wire()
        path = net.record("s", "bluea")
        feed = Feed(net, ["send.paths=2", "receive.path_skew=1s", f"multicast={multicast}"], 1 + (multicast == "on"),
                    own=own)
        feed.flow(100)
        feed.await_top("path 1 ok.*\npath 2 ok")
        first = feed.numbers()[-1]
        # The slow link queues the copies that fill the other's holes.
        net.limit_rate("s", "blueb", "700kbit", burst="1600")
        net.lose_from_a(red=5)
        feed.flow(400)
        net.lose_from_a(red=100)
        feed.await_top("path 1 DOWN")
        net.lose_from_a()
        feed.await_top("path 1 ok")
        for number, name in enumerate(NETWORKS, 1):
            net.ip("s", f"link set {name}a down")
            feed.await_top(f"path {number} DOWN")
            feed.flow(200)
            net.ip("s", f"link set {name}a up")
            feed.await_top(f"path {number} ok")
            feed.flow(200)
            net.stop_captures()
        feed.expect_whole(first)
        # One sample in 10,000 is lost on both networks.
        first = feed.numbers()[-1]
        net.lose_from_a(red=1, blue=1)
        feed.flow(1500)
        numbers = [x for x in feed.numbers() if x >= first]
        equal(numbers, sorted(set(numbers)), "the order")
        expect(numbers[-1] - first - len(numbers) < 6, f"{numbers[-1] + 1 - first - len(numbers)} samples are lost")
        feed.await_top(r"path 1 ok.*missed [1-9].*\npath 2 ok.*missed [1-9]", "b")
        metrics = net.on("b", Paths.program("apus"), "stats", "--prometheus", feed.stats["b"])
        equal(len(re.findall(r"^apus\w*_path_[12]_(hosts_up|missed)\w*{.*} [1-9]", metrics, re.M)), 4, "the metrics")
        equal(count_packets(path, "_ws.malformed"), 0, "malformed packets")
        equal(count_packets(path, "ip.dst == 239.255.64.0/18") > 400, multicast == "on", "multicast")


def lost_carrier(transport):
    """Probes alone would need more than 3 s with this lease, which is 1,500 samples."""
    with Desk(transport) as net:
        feed = Feed(net, ["lease=20s"], own=net.wire())
        feed.flow(200)
        net.ip("s", f"link set {max(NETWORKS, key=lambda name: net.sent('s', name + 'b')['packets'])}a down")
        feed.flow(200)
        numbers = feed.numbers()
        expect(numbers[-1] - numbers[0] - len(numbers) < 1400, "the stream waited for the probes")


def many_groups(transport):
    """Each of 300 topics reaches its readers through a group of its own, on either network alone."""
    def await_rounds():
        pub.poll_events()
        pub.events.clear()
        pub.wait_event(lambda event: event["multicast"] == 300, "round with multicast only", 60)
        sub.poll_events()
        goal = len(sub.events) + 3
        sub.wait_event(lambda event: event["round"] >= goal, "samples of all topics", 40)

    with Desk(transport) as net:
        own = net.wire()
        # With a second link, the groups no longer fit the sockets that they share.
        late = "ab" * ("af_" not in transport)
        for host in late:
            net.ip(host, "link set blue down")
        program = os.path.join(Paths.build, "tests", "interop", "feed_peer")
        sub, pub = (net.start([program, role, "300", "shm=off", "multicast=on", "send.paths=2", "lease=60s",
                               "multicast.groups=239.0.0.0/8", *own[host]], role, host)
                    for role, host in (("sub", "b"), ("pub", "a")))
        await_rounds()
        for host in late:
            net.ip(host, "link set blue up")
        for name in NETWORKS:
            expect(eventually(lambda: len(re.findall(f"port {name}b grp 239", net.on("s", "bridge", "mdb"))) > 300, 30),
                   f"the switch {name} has not heard of all groups")
        for name in NETWORKS:
            net.lose_from_a(**{name: 100})
            await_rounds()
        if net.daemons:
            net.daemons["b"].child.terminate()
            net.daemons["b"].wait()
            net.start_daemon("b")
            await_rounds()
        expect("gets unicast" not in sub.errors, sub.errors[:300])


def stalled(multicast):
    """A network that takes next to nothing fills its socket, and must not hold the stream back. A pause would
    overrun the history."""
    with Desk("socket") as net:
        net.wire()
        feed = Feed(net, ["send.paths=2", "socket.send_bytes=16384", f"multicast={multicast}"], 1 + (multicast == "on"),
                    history="keep_last:100")
        feed.flow(300)
        feed.await_top("path 1 ok.*\npath 2 ok")
        first = feed.numbers()[-1]
        net.limit_rate("a", "red", "2kbit", burst="1600")
        feed.flow(1000)
        feed.expect_whole(first)


case("feeds/one-network-stalls-unicast")(functools.partial(stalled, "discovery"))
case("feeds/one-network-stalls-multicast")(functools.partial(stalled, "on"))


@case("feeds/second-port-settings")
def second_port_settings():
    with Desk("af_packet") as net:
        good = net.wire()["a"]
        for settings, message in (
                (good[:-2] + ["send.paths=2"], "needs a second port"),
                (good[:-1], "dpdk.second.address: is needed"),
                (good[:-2] + good[-1:], "has no effect without dpdk.second.port"),
                (good + ["dpdk.second.address=blue"], "the second port"),
                (good[:-2] + [word.replace("dpdk.", "dpdk.second.") for word in good[2:4]], "another device")):
            tool = net.apus("ls", "--wait", 0, *options(*settings))
            tool.wait(30, None)
            expect(tool.child.returncode != 0 and message in tool.errors, f"{message}: {tool.errors}")


for _transport in TRANSPORTS:
    _more = {"extended": _transport != "socket", "long": _transport == "worker-af_xdp"}
    for _multicast in ("discovery", "on"):
        # One process has a port, so a second subscriber needs the daemon.
        if _multicast != "on" or not _transport.startswith("af_"):
            case(f"feeds/two-networks-{_transport}-multicast-{_multicast}", **_more)(
                functools.partial(survives, _transport, _multicast))
    case(f"feeds/lost-carrier-moves-traffic-{_transport}", **_more)(functools.partial(lost_carrier, _transport))
    case(f"feeds/many-groups-{_transport}", **_more)(functools.partial(many_groups, _transport))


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


@case("feeds/crashed-local-readers")
def crashed_local_readers():
    """Linux sends a datagram with a TTL of 0 onto the link unless the host is in its group."""
    with Network() as net:
        net.link("lan", {"a": "192.168.1.1/24", "b": "192.168.1.2/24"})
        subs = [net.sub("apus", "Feed", host="a", count=0, reliable=False, extra=[*SHAPE, *options("multicast=on")])
                for _ in range(2)]
        net.pub("apus", "Feed", count=20000, rate=500, matched=2, reliable=False, extra=options("multicast=on"))
        expect(eventually(lambda: all(len(sub.samples()) > 500 for sub in subs), 30), "no samples")
        for sub in subs:
            sub.process.kill()
        counter = ("cat", "/sys/class/net/lan/statistics/tx_packets")
        before, sent = int(net.on("a", *counter)), net.sent_datagrams("a")
        eventually(lambda: net.sent_datagrams("a") > sent + 300)
        expect(int(net.on("a", *counter)) < before + 100, "the feed has left the host")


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
