# SPDX-License-Identifier: Apache-2.0
"""Apus on a DPDK port, the peers behind the kernel, across a veth pair.

Method: host a's end of the pair has no address of the kernel's; Apus drives it (AF_PACKET, AF_XDP) as 10.77.0.1. The
tests are those of the kernel's transports: shapes and blobs, both directions, loss, discovery by multicast and by
unicast. All traffic is recorded at host b's end, and tshark must object to none of it at any layer.
"""

import functools
import os
import shutil
import subprocess
import time

import cases_large
import checks
from lib import capture
from lib.network import Network
from lib.process import Failure
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths, World

PORTS = {"af_packet": "net_af_packet0,iface=va,qdisc_bypass=1", "af_xdp": "net_af_xdp0,iface=va,busy_budget=0"}
PEERS = ("cyclone", "fastdds")
COUNT = 200
# Each driver and each peer in both directions. The other combinations need a longer run.
SHORT = ("af_packet/apus-to-cyclone", "af_xdp/fastdds-to-apus", "af_xdp/apus-to-fastdds", "af_packet/cyclone-to-apus")


def library():
    path = os.path.join(Paths.build, "dataplane", "io", "dpdk", "libapus-dpdk.so")
    if not os.path.exists(path):
        raise Skip("built without DPDK")
    return path


def settings(port):
    """What host a is configured with, as words of the form name=value."""
    return ["transport=dpdk", "dpdk.port=" + PORTS[port], "dpdk.address=10.77.0.1/24",
            "dpdk.partial_checksums=accept", "dpdk.library=" + library()]


def config(world, port, *more):
    """A file with these settings, later ones winning."""
    path = os.path.join(world.directory, "dpdk.conf")
    with open(path, "w") as file:
        file.write("".join(line.replace("=", " = ", 1) + "\n" for line in settings(port) + list(more)))
    return ("--config", path)


IPV6 = ("transport.ipv6=on", "dpdk.address=", "dpdk.ipv6=fd77::1/64")


def world_of(loss=0, **more):
    return World(two_hosts=True, bare=True, loss=loss, **more)


def clean(world, path):
    """Nothing malformed at any layer; whom it comes from does not matter. Bad checksums are not looked for: those of the
    kernel's end of a veth are partial."""
    world.stop_captures()
    expect(capture.check_ours(path) > 0, "the capture holds no message from Apus")
    bad = capture.tshark_fields(path, "_ws.malformed && eth.src != " + world.mac("b"), ["frame.number", "frame.protocols"])
    equal(bad, [], "malformed frames of ours")
    sums = capture.tshark_fields(path, "ip.src == 10.77.0.1 && (ip.checksum.status == 0 || udp.checksum.status == 0)",
                                 ["frame.number"], ("-o", "ip.check_checksum:TRUE", "-o", "udp.check_checksum:TRUE"))
    equal(sums, [], "frames of ours with a wrong checksum")


def shapes(port, pub_impl, sub_impl, loss=0, more=(), judge=None, **world_words):
    """Every sample of a reliable writer arrives once, in order. judge: is given the world and the capture."""
    with world_of(loss, **world_words) as world:
        path = world.capture(host="b", everything=True)
        ours = config(world, port, *more)
        hosts = {"apus": "a", pub_impl if pub_impl != "apus" else sub_impl: "b"}
        sub = world.sub(sub_impl, "Square", count=COUNT, host=hosts[sub_impl],
                        extra=ours if sub_impl == "apus" else ())
        pub = world.pub(pub_impl, "Square", count=COUNT, matched=1, keep_all=True, host=hosts[pub_impl],
                        extra=ours if pub_impl == "apus" else ())
        checks.complete(sub.finish(), COUNT, ("RED",))
        pub.finish(code=None if loss else 0)
        clean(world, path)
        if judge:
            judge(world, path)


def is_there(path, what, shown):
    expect(capture.tshark_fields(path, shown, ["frame.number"]), what + " of ours is not in the capture")


def judge_ipv6(world, path):
    for what, shown in (("a solicitation", "icmpv6.type == 135"), ("an advertisement", "icmpv6.type == 136"),
                        ("a report of MLDv2", "icmpv6.type == 143"), ("RTPS", "rtps")):
        is_there(path, what, f"{shown} && ipv6 && eth.src == {world.mac('a')}")
    equal(capture.tshark_fields(path, "rtps && ip", ["frame.number"]), [], "RTPS by IPv4")


def ipv6(port, *pair):
    """By neighbour discovery and MLD in place of ARP and IGMP: both are on the wire, and nothing by IPv4."""
    shapes(port, *pair, more=IPV6, judge=judge_ipv6, ipv6=True)


def judge_vlan(world, path):
    for what, shown in (("RTPS", "rtps"), ("ARP", "arp"), ("a report of IGMP", "igmp")):
        is_there(path, what, f"{shown} && vlan.id == 7 && eth.src == {world.mac('a')}")
    equal(capture.tshark_fields(path, f"eth.src == {world.mac('a')} && !vlan", ["frame.number"]), [], "frames of ours without a tag")


def vlan(port, *pair):
    """Every frame of ours has the tag, and theirs are taken with it only."""
    if not shutil.which("clang") or not shutil.which("tc"):
        raise Skip("no clang or no tc to make a VLAN with")
    shapes(port, *pair, more=("dpdk.vlan=7",), judge=judge_vlan, vlan=7)


OWN_MAC = "02:aa:00:00:00:01"


def judge_own_mac(world, path):
    senders = capture.tshark_fields(path, f"eth.src != {world.mac('b')} && (ip || arp)", ["eth.src"])
    equal({sender for sender, in senders}, {OWN_MAC}, "whom the other frames are from")
    expect(capture.tshark_fields(path, f"rtps && eth.dst == {OWN_MAC}", ["frame.number"]), "no RTPS is sent to it")


def own_mac(port, *pair):
    """The port has a hardware address of its own."""
    shapes(port, *pair, more=("dpdk.mac=" + OWN_MAC,), judge=judge_own_mac)


@case("dpdk/static-neighbour", extended=True)
def static_neighbour():
    """A peer whose kernel answers no ARP is reached by dpdk.neighbours, and is not asked."""
    with world_of() as world:
        for words in (("link", "set", "vb", "arp", "off"),
                      ("neigh", "replace", "10.77.0.1", "lladdr", world.mac("a"), "dev", "vb")):
            subprocess.run(world.prefix("b") + ["ip", *words], check=True, timeout=10)
        path = world.capture(host="b", everything=True)
        sub = world.sub("cyclone", "Square", count=COUNT)
        pub = world.pub("apus", "Square", count=COUNT, matched=1, keep_all=True,
                        extra=config(world, "af_packet", "dpdk.neighbours=10.77.0.2=" + world.mac("b")))
        checks.complete(sub.finish(), COUNT, ("RED",))
        pub.finish()
        clean(world, path)
        equal(capture.tshark_fields(path, "arp.dst.proto_ipv4 == 10.77.0.2", ["frame.number"]), [], "questions for it")


def start_blob(world, port, impl, role, sizes, *extra):
    ours = settings(port) + ["dpdk.attached_slots=8"] * (port == "af_packet")
    words = [word for setting in ours for word in ("--set", setting)] if impl == "apus" else []
    host = "a" if impl == "apus" else "b"
    return world.start([cases_large.program(impl), role, "--topic", "Blobs", "--interface", world.interface[host],
                        "--sizes", sizes, *words, *map(str, extra)], f"{impl} blob {role}", host)


def message_bytes(impl, loss):
    """Longest datagrams of Fast DDS, 65,500 bytes by default. With loss it is fragments of IP that are lost, not datagrams:
    hardly any of 45 would be complete, on whatever transport."""
    return ("--message-bytes", 1400) if impl == "fastdds" and loss else ()


def blobs(port, pub_impl, sub_impl, sizes, loss=0, patience=60):
    """Samples of many packets, in fragments of RTPS and of IP, each byte in its place."""
    with world_of(loss) as world:
        sub = start_blob(world, port, sub_impl, "sub", sizes, "--timeout", patience, "--linger", 0.5)
        pub = start_blob(world, port, pub_impl, "pub", sizes, "--timeout", patience, "--linger", 0.2,
                         *message_bytes(pub_impl, loss))
        taken = sub.wait(patience + 20)
        sent = pub.wait(patience + 20, code=None if loss else 0)
        cases_large.exact(taken, sizes)
        cases_large.told(pub_impl, sub_impl, sent, taken, sizes)


def jumbo_port(reader, far_mtu):
    """A port with an MTU of 9,000 sends through a switch, which drops frames above far_mtu without a word."""
    sizes = "5000,100000x20"
    with Network() as net:
        net.link("va", {"a": "10.77.0.1/24", "s": "10.78.0.1/24"}, mtu={"a": 9000, "s": 9000})
        net.link("far", {"b": "10.77.0.2/24", "s": "10.79.0.1/24"}, mtu={"b": far_mtu, "s": far_mtu})
        net.ip("a", "addr flush dev va")
        net.ip("s", "link add switch type bridge mcast_snooping 0", "link set va master switch",
               "link set far master switch", "link set switch up")
        # With br_netfilter, a Linux bridge fragments packets as no switch does.
        net.on("s", "sysctl", "-eqw", "net.bridge.bridge-nf-call-iptables=0")
        net.await_carrier("b", "far")
        sub = start_blob(net, "af_packet", reader, "sub", sizes)
        start_blob(net, "af_packet", "apus", "pub", sizes, "--rate", 20, "--timeout", 30)
        cases_large.exact(sub.wait(80), sizes)
        sent = net.sent("s", "far")
        expect(far_mtu == 1500 or sent["bytes"] > 1600 * sent["packets"], f"no jumbo frames: {sent}")


case("dpdk/jumbo-port-to-small-hop")(functools.partial(jumbo_port, "cyclone", 1500))
case("dpdk/jumbo-port-to-jumbo-host")(functools.partial(jumbo_port, "cyclone", 9000))


def both_ways(peer):
    return (("apus", peer), (peer, "apus"))


for port in PORTS:
    for peer in PEERS:
        for pair in both_ways(peer):
            name = f"{port}/{pair[0]}-to-{pair[1]}"
            case(f"dpdk/shapes/{name}", extended=name not in SHORT)(functools.partial(shapes, port, *pair))
            case(f"dpdk/loss-10/{name}", extended=True)(functools.partial(shapes, port, *pair, loss=10))
            case(f"dpdk/unicast/{name}", extended=True, long=name not in SHORT)(
                functools.partial(shapes, port, *pair, more=("multicast=off", "peers=10.77.0.2")))
            case(f"dpdk/4-mb/{name}", extended=True, long=name not in SHORT)(
                functools.partial(blobs, port, *pair, "0-70000:3500,100000,1048576,4194304"))
            case(f"dpdk/4-mb-loss-10/{name}", extended=True, long=name not in SHORT)(
                functools.partial(blobs, port, *pair, "0-70000:7000,204800,1048576,4194304", loss=10))


def hostile(port, seconds):
    """A stream to Cyclone DDS stays whole while host b floods the port with bad frames; memory stays where it was."""
    count = int(100 * seconds) + 200
    with world_of() as world:
        sub = world.sub("cyclone", "Square", count=count, host="b", timeout=seconds + 60)
        pub = world.pub("apus", "Square", count=count, matched=1, keep_all=True, rate=100, host="a",
                        extra=config(world, port))
        sub.wait_sample()
        before = pub.process.rss_kib()
        flood = world.start(["python3", os.path.join(os.path.dirname(__file__), "hostile_frames.py"), "vb",
                             world.mac("a"), "10.77.0.1", str(seconds)], "hostile frames", "b")
        sent = flood.wait(seconds + 30)[-1]
        grown = pub.process.rss_kib() - before
        print(f"     {sum(value for value in sent.values() if isinstance(value, int))} bad frames, memory grew by "
              f"{grown} KiB", flush=True)
        sanitized = Paths.peers != Paths.build  # its shadow memory and stacks grow by themselves
        expect(sanitized or grown < 16384, f"memory grew by {grown} KiB")
        checks.complete(sub.finish(), count, ("RED",))
        pub.finish()


for port in PORTS:
    case(f"dpdk/hostile/{port}", extended=port != "af_xdp")(functools.partial(hostile, port, 3))
    case(f"dpdk/hostile-60-s/{port}", long=True)(functools.partial(hostile, port, 60))


# Each peer, direction and driver over IPv6, in a VLAN, and with a MAC of our own.
for port, pair in (("af_packet", ("apus", "cyclone")), ("af_xdp", ("fastdds", "apus")), ("af_packet", ("fastdds", "apus")),
                   ("af_xdp", ("apus", "cyclone")), ("af_packet", ("cyclone", "apus")), ("af_xdp", ("apus", "fastdds")),
                   ("af_packet", ("apus", "fastdds")), ("af_xdp", ("cyclone", "apus"))):
    name = f"{port}/{pair[0]}-to-{pair[1]}"
    case(f"dpdk/ipv6/{name}", extended=True, long=name not in SHORT)(functools.partial(ipv6, port, *pair))
    case(f"dpdk/vlan/{name}", extended=True, long=name not in SHORT[:2])(functools.partial(vlan, port, *pair))
    case(f"dpdk/own-mac/{name}", long=name != SHORT[0])(functools.partial(own_mac, port, *pair))

# Two workers with a queue pair each. The kernel spreads frames over both by a hash, ARP included.
for peer in PEERS:
    for pair in both_ways(peer):
        case(f"dpdk/two-queues/{pair[0]}-to-{pair[1]}", extended=True, long=peer != "cyclone")(
            functools.partial(shapes, "af_packet", *pair, more=("dpdk.queues=2", "worker.count=2")))


@case("dpdk/queue-of-another-process")
def queue_of_another_process():
    """A second process is refused the queue of an AF_XDP interface by name, and the first goes on hearing: the driver of the
    refused one would have taken the first one's program off the interface."""
    with world_of() as world:
        sub = world.sub("apus", "Square", count=0, host="a", timeout=90, extra=config(world, "af_xdp"))
        world.pub("cyclone", "Square", count=4000, matched=1, keep_all=True, host="b", rate=50, timeout=90)
        sub.wait_sample()
        for _ in range(3):
            refused(world, 3, "another process has queue 0 of va", "dpdk.address=10.77.0.9/24", port="af_xdp")
        count = len(sub.samples()) + 100
        checks.complete(sub.stop_at(count)[:count], count, ("RED",))


def refused(world, code, text, *more, port="af_packet"):
    """A command on host a ends so, and says that."""
    words = [word for setting in [*settings(port), *more] for word in ("--set", setting)]
    process = world.apus("ls", "--wait", 0.2, *words)
    process.wait(20, code)
    if text not in process.errors:
        raise Failure(f"'{text}' is not in: {process.errors}")
    expect("libbpf" not in process.errors and "libxdp" not in process.errors, f"noise: {process.errors}")


def misfit(words, *more):
    """Settings with which the port opens and nothing matches: it says what it sees."""
    with world_of() as world:
        peer = world.apus("sub", "Square", "--qos", "reliability=reliable", host="b")
        ours = world.apus("sub", "Square", *config(world, "af_packet", *more))
        ours.wait_error("warning: " + words)
        for process in (ours, peer):
            process.stop()


case("dpdk/misfit/checksums")(functools.partial(misfit, "most datagrams have", "dpdk.partial_checksums=refuse"))
case("dpdk/misfit/network")(functools.partial(misfit, "a peer is outside", "dpdk.address=10.78.0.1/24"))
case("dpdk/misfit/gateway")(
    functools.partial(misfit, "no neighbour has", "dpdk.address=10.78.0.1/24", "dpdk.gateway=10.78.0.254"))


@case("dpdk/misfit/twins")
def twins():
    """The example of the documentation, copied to both hosts."""
    with world_of() as world:
        subprocess.run(world.prefix("b") + ["ip", "link", "set", "vb", "address", "02:00:00:00:00:01"], check=True)
        world.apus("sub", "Square", "-s", "announce.period=200ms", host="b")
        ours = world.apus("sub", "Square", *config(world, "af_packet", "dpdk.mac=02:00:00:00:00:01"))
        ours.wait_error("warning: nobody is heard but under our own address")


@case("dpdk/set-ups-that-cannot-work")
def set_ups():
    """What is certain to fail is refused by name, what may mend itself is told."""
    def ip(*words):
        done = subprocess.run(["ip", "-n", world.prefix("a")[3], *words], capture_output=True, text=True)
        equal((done.returncode, done.stderr), (0, ""), "ip " + " ".join(words))

    with world_of(ipv6=True) as world:
        for port in PORTS:
            refused(world, 3, f"10.77.0.2 is in use on this link, by {world.mac('b')}", "dpdk.address=10.77.0.2/24", port=port)
        refused(world, 3, "fd77::2 is in use on this link, by", "transport.ipv6=on", "dpdk.address=", "dpdk.ipv6=fd77::2/64")
        refused(world, 2, "va has 1 receive queues, not 2", "dpdk.queues=2", port="af_xdp")
        refused(world, 2, "dpdk.queues says how many", "dpdk.port=net_af_packet0,iface=va,qpairs=2")
        refused(world, 2, "cannot be a host's; dpdk.address is 10.77.0.255/24", "dpdk.address=10.77.0.255/24")
        refused(world, 2, "on the link; dpdk.address is 10.77.0.1/24; dpdk.gateway is 10.9.9.9", "dpdk.gateway=10.9.9.9")
        refused(world, 2, "another host on the link", "dpdk.gateway=10.77.0.255")
        refused(world, 3, "refuses 'iface=va,busy_buget=0", "dpdk.port=net_af_xdp0,iface=va,busy_buget=0")
        refused(world, 2, "of the form net_NAME,KEY=VALUE", "dpdk.port=net_af_packet0:iface=va")
        refused(world, 2, "needs iface=NAME", "dpdk.port=net_af_packet0")
        refused(world, 3, "refuses 'iface=va,foo=1'", "dpdk.port=net_af_packet0,iface=va,foo=1")
        refused(world, 3, "on lo; take another address", "dpdk.address=127.0.0.1/8")
        refused(world, 3, "there is no interface 'vx'", "dpdk.port=net_af_packet0,iface=vx")
        refused(world, 3, "no such driver: DPDK knows none for net_nothing0", "dpdk.port=net_nothing0,x=1")
        first = world.apus("sub", "Square", "--verbose", "--json", *config(world, "af_packet"))
        deadline = time.monotonic() + 20
        while "metatraffic" not in first.errors and time.monotonic() < deadline:
            time.sleep(0.05)
        refused(world, 3, "another process has 10.77.0.1 on va")
        first.stop()
        ip("addr", "add", "10.77.0.1/24", "dev", "va")
        refused(world, 3, "the kernel has 10.77.0.1 as well, on va")
        ip("addr", "del", "10.77.0.1/24", "dev", "va")
        subprocess.run(["ip", "-n", world.prefix("b")[3], "link", "set", "vb", "down"], check=True)
        deadline = time.monotonic() + 20  # the kernel takes its time to tell
        while "NO-CARRIER" not in subprocess.run(world.prefix("a") + ["ip", "link", "show", "va"], capture_output=True,
                                                 text=True, check=True).stdout and time.monotonic() < deadline:
            time.sleep(0.05)
        refused(world, 0, "warning: va has no carrier")
        ip("link", "set", "va", "down")
        refused(world, 3, "va is down; ip link set dev va up")


SHAPE = '{"color":"RED","x":1,"y":2,"shapesize":30}'


@case("dpdk/misfit/mtu")
def long_frames():
    """A frame above the port's MTU gets a warning that names the MTU."""
    with Network() as net:
        net.link("va", {"a": "10.77.0.1/24", "b": "10.77.0.2/24"}, mtu={"a": 9000, "b": 9000})
        net.ip("a", "addr flush dev va")
        ours = net.apus("sub", "Square", "--verbose", *config(net, "af_packet", "dpdk.mtu=1500"))
        ours.wait_error("metatraffic")
        net.on("b", "bash", "-c", "printf %4000s > /dev/udp/10.77.0.1/7411")
        ours.wait_error("warning: net_af_packet0 drops frames that exceed its MTU of 1500; set dpdk.mtu")


@case("dpdk/driver-log")
def driver_log():
    """DPDK says nothing on a healthy day, and everything at the level that the user chooses."""
    with World() as world:
        quiet = world.apus("ls", "--wait", 0.1, *memif_port("server", 1))
        quiet.wait(20)
        expect("DPDK" not in quiet.errors, quiet.errors)
        verbose = world.apus("ls", "--wait", 0.1, *memif_port("server", 1), "-s", "dpdk.eal=--log-level=*:debug")
        verbose.wait(20)
        expect("DPDK debug: EAL:" in verbose.errors and verbose.errors.count("DPDK ") > 100, verbose.errors[-2000:])


def two_ports_observed(port):
    """tshark reads the frames of both ports from one capture, and `apus stats` has each driver's statistics."""
    with Network() as net:
        for device, subnet in (("va", 77), ("vb", 78)):
            net.link(device, {"a": f"10.{subnet}.0.1/24", "b": f"10.{subnet}.0.2/24"})
            net.ip("a", "addr flush dev " + device)
            net.await_carrier("b", device)
        path, stats = (os.path.join(net.directory, name) for name in ("port.pcapng", "stats"))
        ours = config(net, port, "dpdk.second.port=" + PORTS[port].replace("0,iface=va", "1,iface=vb"),
                      "dpdk.second.address=10.78.0.1/24", "dpdk.capture=" + path, "stats.file=" + stats)
        sub = net.apus("sub", "Square", "--json", "--qos", "reliability=reliable", *ours)
        net.apus("pub", "Square", "--wait-matched", 1, SHAPE, host="b").wait(30)
        sub.wait_event(lambda event: "data" in event, "sample", 30)

        def counters():
            return net.apus("stats", stats, "--json").wait(20)[0]["counters"]

        names = ["port.captured"] + ["nic.tx_good_packets", "nic2.tx_good_packets"] * (port == "af_packet")
        expect(eventually(lambda: all(map(counters().get, names))), f"one of {names} is missing")
        expect("stats.dropped" not in counters(), "the stats file has no room for all counters")
        sub.stop()
        sub.wait(20, None)
        seen = capture.tshark_fields(path, "rtps", ["frame.interface_name", "frame.packet_flags_direction"])
        equal({(name, int(direction, 0)) for name, direction in seen},
              {(f"net_{port}{idx}", direction) for idx in (0, 1) for direction in (1, 2)}, "ports and directions")
        equal(capture.tshark_fields(path, "_ws.malformed", ["frame.number"]), [], "malformed frames")


for _port in PORTS:
    case("dpdk/capture/" + _port)(functools.partial(two_ports_observed, _port))


def memif_port(role, number, socket=""):
    return [word for setting in (*settings("af_packet"), f"dpdk.port=net_memif0,role={role}{socket}",
                                 f"dpdk.address=10.77.0.{number}/24") for word in ("--set", setting)]


@case("dpdk/memif-server-is-held-up")
def memif_server_is_held_up():
    """A client that comes and goes while its server is stopped does not hang up before it is greeted, which would abort
    the server; one that stays is joined, and is left with no more descriptors than one that was joined at once."""
    def client(number):
        process = world.apus("sub", "Square", "--verbose", "--json", *memif_port("client", number))
        process.wait_error("metatraffic")
        return process

    def joined(process):
        process.wait_event(lambda event: "data" in event, "sample", 30)
        return len(process.descriptors())

    with World() as world:
        server = world.apus("pub", "Square", "--verbose", "--rate", 20, "--count", 10000, '{"color":"RED","x":0,"y":0,"shapesize":1}',
                            *memif_port("server", 1))
        server.wait_error("metatraffic")
        first = client(2)
        descriptors = joined(first)
        first.stop()
        for number, stays in ((3, False), (4, True)):
            server.pause()
            late = client(number)
            if not stays:
                late.child.terminate()
            time.sleep(0.5)
            server.resume()
            if not stays:
                late.wait(20, code=None)
        joined(late)
        expect(eventually(lambda: len(late.descriptors()) <= descriptors), f"descriptors: {late.descriptors()}")


def memif_server_returns(socket):
    """A client says that there is no server, warns when its server has gone, and joins the next one."""
    def port(role, number):
        return memif_port(role, number, socket)

    def serve(color):
        server = world.pub("apus", "Square", colors=(color,), matched=1, extra=port("server", 1) + ["--verbose"])
        server.process.wait_error("metatraffic")
        return server

    def await_color(color):
        client.wait_event(lambda event: event.get("data", {}).get("color") == color, color, 30)

    with World() as world:
        socket = socket.format(world.directory)
        refused(world, 3, "no memif server listens at /", "dpdk.port=net_memif0,role=client" + socket)
        server = serve("RED")
        client = world.sub("apus", "Square", count=0, timeout=120, extra=port("client", 2)).process
        await_color("RED")
        refused(world, 3, "another memif server listens at /", "dpdk.port=net_memif0,role=server" + socket)
        second = world.apus("ls", "--wait", 1.5, *port("client", 3))
        second.wait(20)
        second.wait_error("warning: net_memif0 has no link")
        expect(server.process.child.poll() is None and "warning" not in client.errors, server.process.errors + client.errors)
        before = client.descriptors()
        for color in ("GREEN", "BLUE"):
            # One that is killed would leave its file in the next one's way.
            (server.finish if socket else server.process.kill)()
            client.wait_error("warning: net_memif0 has no link")
            server = serve(color)
            await_color(color)
        expect(eventually(lambda: len(client.descriptors()) <= len(before)),
               f"descriptors: {client.descriptors()}, were {before}")
        client.stop()
        client.wait(5)


case("dpdk/memif-server-returns/abstract")(functools.partial(memif_server_returns, ""))
case("dpdk/memif-server-returns/file", long=True)(
    functools.partial(memif_server_returns, ",socket-abstract=no,socket={}/memif"))
