# SPDX-License-Identifier: Apache-2.0
"""Kernel bypass as it is deployed: beside the host's own traffic, without root, in containers, and with failing parts.

Host a drives its end of a veth as 10.77.0.1, and its kernel has 10.77.0.9 there. Host b uses the kernel.
"""

import functools
import json
import os
import re
import sys
from pathlib import Path

from cases_dpdk import settings
from lib.network import Network
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths

SHAPE = '{"color":"RED","x":0,"y":0,"shapesize":1}'
OWN_PIDS = ("unshare", "--pid", "--fork", "--kill-child")
PATIENCE = 40


def for_each(name, *kinds):
    def register(function):
        for kind in kinds:
            case(f"deployment/{name}/{kind}")(functools.partial(function, kind))
    return register


class Site(Network):
    def __init__(self):
        super().__init__()
        self.environment = dict(os.environ, XDG_RUNTIME_DIR=self.directory,
                                APUS_STATS_DIRECTORY=self.directory + "/stats")
        self.plug()

    def plug(self):
        self.link("va", {"a": "10.77.0.9/24", "b": "10.77.0.2/24"})
        self.on("b", "ethtool", "-K", "va", "tx", "off")

    def command(self, words, values=(), wrapper=(), host="a"):
        return self.start([*wrapper, Paths.program("apus"), *words.split(), *(w for v in values for w in ("-s", v))],
                          "apus " + words.split()[0], host)

    def subscriber(self, values, wrapper=()):
        """Returns once it has its ports, with the worker's as `port`."""
        sub = self.command("sub T --type ShapeType --verbose", values, wrapper)
        sub.wait_error("worker.0:")
        sub.port = int(re.search(r"worker.0: \w+, port (\d+)", sub.errors)[1])
        return sub

    def feed(self):
        return self.command("pub T --rate 20 --count 9999 " + SHAPE, ["stats.socket=off", "announce.period=300ms"],
                            host="b")

    def daemon(self, values, wrapper=()):
        daemon = self.command("worker", values, wrapper)
        daemon.wait_event(lambda event: "ready" in str(event), "ready", PATIENCE)
        return daemon

    def python(self, host, code):
        return self.start([sys.executable, "-uc", "from socket import *\nimport time\n" + code], "python", host)

    def send(self, address, port, count=1, size=100, pause=0):
        self.python("b", f"s = socket(AF_INET, SOCK_DGRAM); s.bind(('10.77.0.2', 0))\nfor _ in range({count}):\n"
                         f" s.sendto(bytes({size}), ('{address}', {port})); {pause} and time.sleep({pause})").wait(60)

    def counters(self, process):
        path, = Path(self.directory).rglob(f"{process.pid}-*")
        events = self.command(f"stats --json {path}").wait(code=None)
        return events[0]["counters"] if events else {}

    def await_count(self, process, names, least):
        def total():
            counters = self.counters(process)
            return sum(counters.get(name, 0) for name in names.split())
        expect(eventually(lambda: total() >= least, PATIENCE), f"{names}: {total()}, not {least}")

    def has_xdp(self):
        return "xdp" in json.loads(self.on("a", "ip", "-j", "link", "show", "va"))[0]


def await_samples(sub):
    sub.poll_events()
    sub.events.clear()
    sub.wait_event(lambda _: len(sub.events) >= 5, "samples", PATIENCE)


@case("deployment/xdp-shares-the-nic")
def xdp_shares_the_nic():
    """Whole and fragmented datagrams reach whoever has their address and port, and queries reach both."""
    with Site() as site:
        sub = site.subscriber(settings("af_xdp"))
        host = site.python("a", "s = socket(AF_INET, SOCK_DGRAM); s.bind(('', 319))\n"
                                "group = inet_aton('239.255.0.1') + inet_aton('10.77.0.9')\n"
                                "s.setsockopt(0, IP_ADD_MEMBERSHIP, group)\n"
                                "print('ready'); print([len(s.recv(9999)) for _ in range(4)]); time.sleep(999)")
        host.wait_event(bool, "socket")
        for address, port in (("10.77.0.9", 319), ("239.255.0.1", 319), ("10.77.0.1", sub.port), ("239.255.0.1", 7400)):
            site.send(address, port)
            site.send(address, port, size=5000)
        sizes = host.wait_event(lambda event: isinstance(event, list), "datagrams")
        equal(sorted(sizes), [100, 100, 5000, 5000], "what the kernel received")
        site.await_count(sub, "rx.not_rtps", 4)
        site.python("b", "r = socket(AF_PACKET, SOCK_DGRAM); r.bind(('va', 0x800))\n"
                         "s = socket(AF_INET, SOCK_RAW, IPPROTO_IGMP); s.bind(('10.77.0.2', 0))\n"
                         "s.sendto(bytes.fromhex('1101eefe' + '00' * 8), ('224.0.0.1', 0)); waiting = {1, 9}\n"
                         "while waiting:\n p = r.recv(99)\n if p[9] == 2 and p[32] == 2: waiting.discard(p[15])").wait()
        expect("takes all" not in sub.errors, sub.errors)
        sub.kill()
        expect(eventually(lambda: not site.has_xdp()), "the program outlives its process")


@case("deployment/xdp-ports-on-two-queues")
def xdp_ports_on_two_queues():
    """The second port shares the program of the first, and keeps it when the first ends."""
    with Site() as site:
        site.ip("a", "link del va", f"link add va numrxqueues 2 numtxqueues 2 type veth peer name va numrxqueues 2 "
                                    f"numtxqueues 2 netns {site.namespace('b')}", "link set va up")
        site.ip("b", "addr add 10.77.0.2/24 dev va", "link set va up")
        site.on("b", "ethtool", "-L", "va", "tx", "1")
        first = site.subscriber([*settings("af_xdp"), "dpdk.address=10.77.0.3/24",
                                 "dpdk.port=net_af_xdp0,iface=va,busy_budget=0,start_queue=1"])
        second = site.subscriber(settings("af_xdp"))
        first.stop()
        site.feed()
        await_samples(second)
        expect("takes all" not in second.errors, second.errors)


@for_each("device-returns", "af_packet", "af_xdp")
def device_returns(port):
    """Each new interface has a new MAC, and so has the peer."""
    with Site() as site:
        sub = site.subscriber(settings(port))
        feed = site.feed()
        await_samples(sub)
        descriptors = len(sub.descriptors())
        for count in (1, 2, 3):
            site.ip("a", "link del va")
            sub.wait_error("warning: the NIC is gone and is not back yet: dpdk.port: there is no", count)
            site.plug()
            site.await_count(sub, "port.resets", count)
            # The tool polls its warnings, and takes two outages between two polls for one.
            expect(eventually(lambda: "no longer so" in sub.errors.rpartition("warning: the NIC is gone")[2], PATIENCE),
                   f"the warning does not end: {sub.errors}")
            await_samples(sub)
        site.ip("a", "link set va down")
        sub.wait_error("warning: va is down")
        feed.stop()
        site.ip("a", "link set va up")
        site.feed()  # a new peer needs the port's answers
        await_samples(sub)
        site.send("239.255.0.1", 7400)
        site.await_count(sub, "rx.not_rtps", 1)
        expect(eventually(lambda: len(sub.descriptors()) <= descriptors), f"descriptors leak: {sub.descriptors()}")


@for_each("children-and-threads", "af_packet", "af_xdp", "memif")
def children_and_threads(port):
    """The checks are in parent.c."""
    with Site() as site:
        values = [*settings("af_xdp"), "dpdk.port=net_memif0,role=server"] if port == "memif" else settings(port)
        site.start([os.path.join(Paths.build, "tests", "interop", "parent"), *values], "parent").wait(60)


@for_each("least-privileges", "af_packet", "af_xdp")
def least_privileges(port):
    """The privileges in the manual suffice, and the error names each one that is missing."""
    needed = {"net_raw", "net_admin", "ipc_lock"} | ({"bpf"} if port == "af_xdp" else set())

    def granting(names):
        return ["prlimit", "--memlock=1000000", "setpriv", "--bounding-set",
                ",+".join(["-all", "dac_override", "perfmon", *names])]
    with Site() as site:
        for name in sorted(needed):
            sub = site.command("sub T --timeout 0.1", settings(port), granting(needed - {name}))
            sub.wait(code=None)
            equal(re.findall(r"CAP_(\w+)", sub.errors), [name.upper()], sub.errors)
        site.feed()
        await_samples(site.subscriber(settings(port), granting(needed)))


@case("deployment/eal-arguments")
def eal_arguments():
    with Site() as site:
        sub = site.command("sub T", [*settings("af_packet"), "dpdk.eal=--help"])
        equal(sub.wait(code=None), [], "output")
        expect("dpdk.eal: DPDK would end the process" in sub.errors, sub.errors)
        site.subscriber([*settings("af_packet"), "dpdk.eal=--no-pci --no-pci --iova-mode va --no-telemetry"])


@for_each("overflow", "af_packet", "af_xdp", "tap", "socket", "io_uring", "worker")
def overflow(kind):
    """Each datagram for a stopped process is received or counted, and the tools name the setting."""
    with Site() as site:
        address, setting = "10.77.0.1", "dpdk.rx_descriptors"
        if kind == "tap":
            if not os.path.exists("/dev/net/tun"):
                raise Skip("no tap devices")
            site.ip("a", "link add hub type bridge", "link set va master hub", "link set hub up")
            sub = site.subscriber([*settings("af_packet"), "dpdk.port=net_tap0,iface=tap"])
            site.ip("a", "link set tap master hub")
        elif kind.startswith("af_"):
            sub = site.subscriber([*settings(kind), setting + "=500"])
        else:
            address, setting = "10.77.0.9", "socket.receive_bytes"
            if kind == "worker":
                site.daemon([])
            sub = site.subscriber(["transport=" + kind, setting + "=100000"])
        site.send(address, sub.port)
        site.await_count(sub, "rx.not_rtps", 1)
        sub.pause()
        site.send(address, sub.port, 3000, 1000, pause=1e-6)
        sub.resume()
        site.await_count(sub, "queue.rx_overflow port.rx_missed", 1000)
        site.await_count(sub, "rx.not_rtps queue.rx_overflow port.rx_missed port.rx_overflow", 2900)
        for tool in ("top --count 1", "doctor --wait 0.1"):
            text = str(site.command(tool).wait(code=None))
            expect("overflow on this host" in text and "raise " + setting in text, text)


@case("deployment/daemon-with-stopped-applications")
def stopped_applications():
    with Site() as site:
        site.daemon(settings("af_packet"))
        *stopped, running = [site.subscriber(["transport=worker", "rx.buffers=32"]) for _ in range(4)]
        site.send("10.77.0.1", running.port)
        site.await_count(running, "rx.not_rtps", 1)
        for sub in stopped:
            sub.pause()
            site.send("10.77.0.1", sub.port, 200, 4000, pause=0.001)
        site.send("10.77.0.1", running.port, 20, 4000)
        site.await_count(running, "rx.not_rtps", 21)
        for sub in stopped:
            sub.resume()
            site.await_count(sub, "rx.not_rtps queue.rx_ring_full", 200)


@case("deployment/daemon-delivers-the-backlog-of-a-deleted-writer")
def backlog_of_deleted_writer():
    """More samples wait than the ring holds, and the news of the writer's end overtakes them."""
    count = 3000
    with Site() as site:
        site.daemon([])
        sub = site.command("sub T --type ShapeType --json --qos max_samples=9999,max_samples_per_instance=9999",
                           ["transport=worker", "rx.buffers=32"])
        pub = site.command("pub T --qos reliability=best_effort --wait-matched 1 --rate 1000 --increment x "
                           f"--count {count} {SHAPE}", ["stats.socket=off"], host="b")
        await_samples(sub)
        sub.pause()
        pub.wait()
        sub.resume()
        sub.wait_event(lambda event: f"'x': {count - 1}," in str(event), "the last sample", PATIENCE)


@case("deployment/applications-hear-of-the-daemons-port")
def daemons_port():
    """An application is told of the port's overflow and of its lost device, as if it drove the port itself."""
    with Site() as site:
        daemon = site.daemon([*settings("af_packet"), "dpdk.rx_descriptors=500"])
        sub = site.subscriber(["transport=worker"])
        site.send("10.77.0.1", sub.port)
        site.await_count(sub, "rx.not_rtps", 1)
        daemon.pause()
        site.send("10.77.0.1", sub.port, 3000, 1000)
        daemon.resume()
        site.await_count(sub, "port.rx_missed", 1000)
        text = str(site.command("top --count 1").wait(code=None))
        expect("overflow on this host" in text and "raise dpdk.rx_descriptors" in text, text)
        site.ip("a", "link del va")
        sub.wait_error("warning: the port of the I/O daemon 'default' has no link")
        site.plug()
        sub.wait_error("no longer so: the port of the I/O daemon")


@case("deployment/cloud-addresses")
def cloud_addresses():
    """The port has a /32 address and a gateway outside it, and its peer's address lies in 240/4."""
    with Site() as site:
        site.ip("b", "addr flush dev va", "addr add 240.1.0.2/24 dev va", "route add 10.77.0.1 dev va")
        sub = site.subscriber([*settings("af_packet"), "dpdk.address=10.77.0.1/32", "dpdk.gateway=240.1.0.2",
                               "peers=240.1.0.2", "multicast=off"])
        site.feed()
        await_samples(sub)


@case("deployment/daemon-hangs")
def daemon_hangs():
    with Site() as site:
        daemon = site.daemon([])
        sub = site.subscriber(["transport=worker"])
        daemon.pause()
        sub.wait_error("warning: the I/O daemon 'default' does not respond")
        daemon.resume()
        sub.wait_error("no longer so: the I/O daemon")


@case("deployment/pid-namespaces")
def pid_namespaces():
    """The daemon sees no id of its applications, and every process has the id 1."""
    with Site() as site:
        daemon = site.daemon(["worker.queues=2"], OWN_PIDS)
        subs = [site.subscriber(["transport=worker"], OWN_PIDS) for _ in range(3)]
        site.feed()
        daemon.kill()
        subs[0].wait_error("is gone")
        daemon = site.daemon(["worker.queues=2"], OWN_PIDS)
        for sub in subs:
            await_samples(sub)
            sub.kill()
        daemon.kill()


@case("deployment/doctor-checks-cores")
def doctor_checks_cores():
    """A private /sys puts the NIC on a node without cores."""
    core = min(os.sched_getaffinity(0))
    with Site() as site:
        site.start(["taskset", "-c", str(core), "sh", "-c", "echo up; exec sleep 99"], "sleep").wait_event(bool, "up")
        far = ("mount -t tmpfs tmpfs /sys/class/net && mkdir -p /sys/class/net/va/device && "
               'echo 99 > /sys/class/net/va/device/numa_node && exec "$@"')
        events = site.command("doctor --json --wait 0.3", ["worker.idle=poll", f"worker.cores={core}",
                                                           f"control.core={core}"],
                              ["unshare", "--mount", "sh", "-c", far, "sh"]).wait(code=1)
        problems = [f"{e['area']}: {e['text']}" for e in events if e.get("event") == "finding" and not e["ok"]]
        for wanted in ("shares it with the control thread", "is on NUMA node 99", f"core: polls on core {core}"):
            expect(wanted in str(problems), f"no '{wanted}' in {problems}")
