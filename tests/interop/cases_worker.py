# SPDX-License-Identifier: Apache-2.0
"""Applications behind a worker process (`apus worker`), and peers on another host.

Method: host a has one worker process and two applications that have no sockets of their own (their ports are asserted to
be the process's); host b has a peer of each vendor. Then the same with loss, and with each of the three processes
killed under traffic.
"""

import functools
import os
import signal
import subprocess
import sys
import time

import cases_dpdk
import checks
from lib.process import Failure
from lib.runner import Skip, case, equal, eventually, expect
from lib.world import Paths, World

COUNT = 300
BIND = """import socket, sys, time
held = socket.socket(type=socket.SOCK_DGRAM)
held.bind(("", int(sys.argv[1])))
print("{}")
time.sleep(60)"""


class Behind:
    """A worker process on host a, and what applications of it are started with."""

    def __init__(self, world, *settings, host="a", ready_s=20):
        self.world, self.host, self.ready_s = world, host, ready_s
        self.directory = os.path.join(world.directory, "w")
        os.mkdir(self.directory, 0o700)
        self.settings = settings
        self.process = None
        self.start()

    def start(self):
        words = [word for s in (f"worker.directory={self.directory}", *self.settings)
                 for word in ("--set", s)]
        self.process = self.world.apus("worker", "--json", *words, host=self.host)
        self.process.wait_event(lambda event: event.get("event") == "ready", "ready", self.ready_s)

    def kill(self):
        os.kill(self.process.pid, signal.SIGKILL)
        self.process.wait(20, None)

    @property
    def extra(self):
        return ("--set", "transport=worker", "--set", f"worker.directory={self.directory}")

    def attached(self, pid):
        """The ports of an application."""
        self.process.poll_events()
        return [event["port"] for event in self.process.events
                if event.get("event") == "attached" and event["pid"] == pid]

    def await_attached(self, pid, count):
        """Waits until an application has that many ports; returns them, sorted."""
        begun = time.monotonic()
        while len(self.attached(pid)) < count:
            expect(time.monotonic() - begun < 20, f"an application has only the ports {self.attached(pid)}")
            time.sleep(0.01)
        return sorted(self.attached(pid))

    def await_detached(self, pid, text, count=2):
        """Waits until that many queues of a process have been taken back, for this reason."""
        begun = time.monotonic()
        while True:
            self.process.poll_events()
            gone = [event["text"] for event in self.process.events
                    if event.get("event") == "detached" and event["pid"] == pid]
            if len(gone) >= count:
                return equal(set(gone), {text}, "why its queues were taken back")
            expect(time.monotonic() - begun < 20, f"only {len(gone)} queues were taken back")
            time.sleep(0.02)

    def sockets_of(self, pid):
        """Ports of UDP sockets that a process has itself."""
        done = subprocess.run(self.world.prefix(self.host) + ["ss", "-uanpH"], capture_output=True,
                              text=True, timeout=10, check=True)
        return [line for line in done.stdout.splitlines() if f"pid={pid}," in line]

    def end(self):
        """Stops it in order; its counters."""
        os.kill(self.process.pid, signal.SIGTERM)
        self.process.wait(20)
        return next(event for event in self.process.events if event.get("event") == "end")


def exchange(peer, loss, *settings):
    """Two applications, one to the peer and one from it, each complete and in order."""
    with World(two_hosts=True, loss=loss) as world:
        path = world.capture()
        behind = Behind(world, *settings)
        there = world.sub(peer, "Square", count=COUNT, timeout=60)
        here = world.sub("apus", "Circle", host="a", count=COUNT, timeout=60, extra=behind.extra)
        out = world.pub("apus", "Square", count=COUNT, matched=1, keep_all=True,
                        extra=behind.extra)
        back = world.pub(peer, "Circle", host="b", count=COUNT, matched=1, keep_all=True, settle=1,
                         timeout=60)
        checks.complete(there.finish(80), COUNT, ("RED",))
        checks.complete(here.finish(80), COUNT, ("RED",))
        out.finish(60, code=None if loss else 0)
        back.finish(60, code=None)
        for pid in (here.process.pid, out.process.pid):
            equal(len(behind.attached(pid)), 2, "queues of an application")
        counters = behind.end()
        equal((counters["relay.reclaimed"], counters["relay.broken"], counters["relay.bad"]),
              (0, 0, 0), "reclaimed, broken, bad")
        expect(counters["relay.in"] > COUNT // 20 and counters["relay.out"] > COUNT // 20,
               "hardly anything went through the I/O daemon")
        checks.traffic_is_clean(world, path)


for vendor in ("cyclone", "fastdds"):
    case(f"worker/exchange/{vendor}")(functools.partial(exchange, vendor, 0))
    case(f"worker/loss-10/{vendor}", long=vendor != "cyclone")(functools.partial(exchange, vendor, 10))
case("worker/exchange-two-threads", long=True)(
    functools.partial(exchange, "cyclone", 0, "worker.count=2", "transport=socket"))


@case("worker/dpdk")
def dpdk(*more):
    """The worker process drives the interface without the kernel, and three applications share its address: two talk to
    the peer, and two to each other."""
    library = os.path.join(Paths.build, "dataplane", "io", "dpdk", "libapus-dpdk.so")
    if not os.path.exists(library):
        raise Skip("built without DPDK")
    with World(two_hosts=True) as world:
        done = subprocess.run(world.prefix("a") + ["ip", "addr", "flush", "dev", "va"],
                              capture_output=True, text=True, timeout=10)
        equal(done.returncode, 0, "the kernel gives the address up")
        behind = Behind(world, "transport=dpdk", "dpdk.port=net_af_packet0,iface=va,qdisc_bypass=1",
                        "dpdk.address=10.77.0.1/24", "dpdk.partial_checksums=accept",
                        "dpdk.library=" + library, "worker.idle=pause",
                        "stats.file=" + world.directory + "/stats", *more)
        there = world.sub("cyclone", "Square", count=COUNT, timeout=60)
        here = world.sub("apus", "Circle", host="a", count=COUNT, timeout=60, extra=behind.extra)
        beside = world.sub("apus", "Square", host="a", count=COUNT, timeout=60, extra=behind.extra)
        out = world.pub("apus", "Square", count=COUNT, matched=2, keep_all=True,
                        extra=behind.extra)
        back = world.pub("cyclone", "Circle", host="b", count=COUNT, matched=1, keep_all=True,
                         settle=1, timeout=60)
        here.wait_sample()

        def shows_traffic():
            (row,) = world.apus("stats", world.directory + "/stats", "--json").wait(20)
            equal((row["kind"], row["name"], row["problem"]), ("worker", "default", ""), "the row of the counter file")
            return row["matched"] >= 2 and row["counters"]["port.rx_frames"] and row["counters"]["relay.in"]

        expect(eventually(shows_traffic), "the counter file shows no traffic")
        for sub in (there, here, beside):
            checks.complete(sub.finish(80), COUNT, ("RED",))
        out.finish(60)
        back.finish(60, code=None)
        end = behind.end()
        expect(end["port.rx_frames"] > 0 and end["ip.rx.udp"] > 0 and end["ip.drop.short"] == 0,
               f"no counters of the port at the end: {end}")
        equal(end["relay.refused"], 0, "refusals: looking for a free index is none")
        expect(end["relay.taken"] > 0 and not os.path.exists(world.directory + "/stats"), "taken ports, or a file left")


case("worker/dpdk-two-pairs", long=True)(functools.partial(dpdk, "dpdk.queues=2", "worker.count=2"))


@case("worker/dpdk-burst")
def dpdk_burst(*more, burst=500):
    """As many applications attach as are allowed. What has piled up in the device for one of them
    is not lost when the idle queues of the others poll it."""
    applications = 16
    with World(two_hosts=True, bare=True) as world:
        behind = Behind(world, *cases_dpdk.settings("af_packet"), *more)
        for domain in range(applications):
            last = world.apus("sub", "Square", "--set", f"domain={domain}", *behind.extra)
            behind.process.wait_event(lambda _: len(behind.attached(last.pid)) == 2, "queues")
        send = ("import socket; s = socket.socket(type=socket.SOCK_DGRAM); "
                f"[s.sendto(b'?', ('10.77.0.1', {behind.attached(last.pid)[1]})) for _ in range({burst})]")
        world.start(["ip", "neigh", "replace", "10.77.0.1", "lladdr", world.mac("a"), "dev", "vb"],
                    "neighbour", "b").wait(20)
        behind.process.pause()
        world.start([sys.executable, "-c", send], "burst", "b").wait(20)
        behind.process.resume()
        world.start([sys.executable, os.path.join(Paths.source, "tests", "card", "senders.py"), "0", "0"],
                    "knock behind the burst", "b").wait(20)
        counters = behind.end()
        expect(counters["port.rx_frames"] > burst, "the burst has not arrived")
        equal(counters["port.rx_overflow"], 0, "datagrams dropped")


for name, more in (("short-turns", ("worker.burst=3",)),
                   ("af_xdp", ("dpdk.port=" + cases_dpdk.PORTS["af_xdp"], "worker.idle=poll"))):
    case(f"worker/dpdk-burst-{name}", long=True)(functools.partial(dpdk_burst, *more))
# With several pairs, the ring of AF_PACKET has 128 frames.
case("worker/dpdk-burst-two-pairs", long=True)(functools.partial(dpdk_burst, "dpdk.queues=2", burst=120))


@case("worker/one-host")
def one_host():
    """Two applications of one worker process hear each other; they have no UDP socket, it has them all."""
    with World() as world:
        behind = Behind(world)
        sub = world.sub("apus", "Square", host="a", count=COUNT, extra=behind.extra)
        pub = world.pub("apus", "Square", count=COUNT, rate=100, matched=1, keep_all=True,
                        extra=behind.extra, held=True)
        for process in (sub.process, pub.process):
            equal(len(behind.await_attached(process.pid, 2)), 2, "queues of an application")
            equal(behind.sockets_of(process.pid), [], "UDP sockets of an application")
        expect(len(behind.sockets_of(behind.process.pid)) >= 4, "the I/O daemon has none")
        pub.release()
        checks.complete(sub.finish(), COUNT, ("RED",))
        pub.finish()
        behind.await_detached(pub.process.pid, "closed")


@case("worker/application-is-killed")
def application_is_killed():
    """Killed applications lose their ports at once; another one's stream goes on, and the next has the ports."""
    with World(two_hosts=True) as world:
        behind = Behind(world)
        victim = world.sub("apus", "Circle", host="a", count=0, extra=behind.extra)
        there = world.sub("cyclone", "Square", count=600, timeout=60)
        noise = world.pub("cyclone", "Circle", host="b", count=100000, rate=300, timeout=60,
                          depth=10)
        out = world.pub("apus", "Square", count=600, rate=200, matched=1, keep_all=True,
                        extra=behind.extra)
        there.wait_sample()
        victim.wait_sample()
        for _ in range(3):
            ports = behind.attached(victim.process.pid)
            os.kill(victim.process.pid, signal.SIGKILL)
            behind.await_detached(victim.process.pid, "its process has died")
            victim = world.sub("apus", "Circle", host="a", count=0, extra=behind.extra)
            victim.wait_sample()
            equal(behind.attached(victim.process.pid), ports, "ports of the next application")
        checks.complete(there.finish(80), 600, ("RED",))
        out.finish()
        noise.process.stop()
        victim.process.stop()
        expect(behind.end()["relay.reclaimed"] >= 6, "nothing was reclaimed")


def worker_is_killed(peer):
    """The worker process is killed twice under traffic and started again: applications keep their ports, no sample is
    missing, and both streams go on within a second."""
    with World(two_hosts=True) as world:
        behind = Behind(world)
        there = world.sub(peer, "Square", count=1200, timeout=80)
        here = world.sub("apus", "Circle", host="a", count=1200, timeout=80, extra=behind.extra)
        out = world.pub("apus", "Square", count=1200, rate=200, matched=1, keep_all=True,
                        extra=behind.extra)
        back = world.pub(peer, "Circle", host="b", count=1200, rate=200, matched=1, settle=1,
                         keep_all=True, timeout=80, linger=5)
        there.wait_sample()
        here.wait_sample()
        applications = (here.process.pid, out.process.pid)
        gaps = []
        for _ in range(2):
            ports = {pid: sorted(behind.attached(pid)) for pid in applications}
            behind.kill()
            behind.start()
            begun = time.monotonic()
            before = len(there.samples()), len(here.samples())
            for pid in applications:
                behind.await_attached(pid, 2)
            gaps.append(time.monotonic() - begun)
            while len(there.samples()) <= before[0] or len(here.samples()) <= before[1]:
                expect(time.monotonic() - begun < 20, "a stream does not go on")
                time.sleep(0.01)
            gaps.append(time.monotonic() - begun)
            for pid in applications:
                equal(sorted(behind.attached(pid)), ports[pid], "ports after the restart")
            time.sleep(1)
        print("     attached again, and both streams on, after (ms): " +
              ", ".join(f"{1000 * gap:.0f}" for gap in gaps), flush=True)
        checks.complete(there.finish(90), 1200, ("RED",))
        checks.complete(here.finish(90), 1200, ("RED",))
        out.finish(60)
        back.finish(60, code=None)
        behind.end()


for vendor in ("cyclone", "fastdds"):
    case(f"worker/worker-is-killed/{vendor}", long=vendor != "cyclone")(functools.partial(worker_is_killed, vendor))


@case("worker/flood-beside-a-stream", alone=True)
def flood_beside_a_stream():
    """One application sends all it can; another one's reliable stream is served meanwhile."""
    with World(two_hosts=True) as world:
        behind = Behind(world)
        drain = world.apus("sub", "Circle", "--json", "--domain", world.domain, "--qos", "time_filter=100ms", host="b")
        flood = world.apus("pub", "Circle", "--domain", world.domain, "--qos", "reliability=best_effort", "--count", 10**12,
                           "--wait-matched", 1, *behind.extra, '{"color":"RED","x":0,"y":0,"shapesize":30}')
        drain.wait_event(lambda event: True, "a sample of the flood", 20)
        there = world.sub("cyclone", "Square", count=COUNT)
        out = world.pub("apus", "Square", count=COUNT, rate=200, matched=1, keep_all=True, extra=behind.extra)
        checks.complete(there.finish(), COUNT, ("RED",))
        out.finish()
        equal(flood.child.poll(), None, "exit code of the flood")
        flood.stop()
        drain.stop()
        sent = behind.end()
        expect(sent["relay.out"] > 20 * COUNT, f"that was no flood: {sent}")


@case("worker/thread-is-placed")
def thread_is_placed():
    """Its thread has the core and, if it says so, the priority that were asked for; the host's faults are told."""
    with World() as world:
        core = max(os.sched_getaffinity(0))
        behind = Behind(world, f"worker.cores={core}", "worker.priority=7")
        behind.process.wait_event(lambda event: event.get("event") == "thread", "thread", 20)
        said = next(event["text"] for event in behind.process.events if event.get("event") == "thread")
        placed = [tid for tid in map(int, os.listdir(f"/proc/{behind.process.pid}/task"))
                  if tid != behind.process.pid and os.sched_getaffinity(tid) == {core}]
        equal(len(placed), 1, "threads on that core")
        has_fifo = (os.sched_getscheduler(placed[0]), os.sched_getparam(placed[0]).sched_priority) == (os.SCHED_FIFO, 7)
        equal(said, f"core {core}, " + ("SCHED_FIFO" if has_fifo else "ordinary scheduling: SCHED_FIFO needs CAP_SYS_NICE or ulimit -r"), "it says")
        expect(any(event.get("event") == "check" for event in behind.process.events), "nothing of the host is told")
        behind.end()


@case("worker/idle-port-answers")
def idle_port_answers():
    """Before its first application and after its last, a worker process holds its address."""
    probe = ("import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.settimeout(20); s.connect(('10.77.0.1', 9))\n"
             "try: s.send(b'anybody?'); s.recv(9)\nexcept ConnectionRefusedError: pass")
    with World(two_hosts=True, bare=True) as world:
        behind = Behind(world, *cases_dpdk.settings("af_packet"))
        for _ in range(2):
            world.start(["ip", "neigh", "flush", "all"], "flush", "b").wait()
            world.start([sys.executable, "-c", probe], "ARP, and a port that is unreachable", "b").wait()
            world.apus("ls", "--wait", 0.1, *behind.extra).wait()
        behind.end()


def ports_are_kept(*settings):
    """An application that is slow to come back finds its ports free, though another was quicker, and though the worker
    process has ended twice. Those of one that has died meanwhile are not kept."""
    with World(two_hosts=True, bare=bool(settings)) as world:
        behind = Behind(world, *settings)
        two = (*behind.extra, "--set", "worker.count=2")  # the second asks for any port

        def start():
            sub = world.sub("apus", "Square", host="a", count=0, extra=two)
            return sub, behind.await_attached(sub.process.pid, 3)

        slow, ports = start()
        dead, freed = start()
        slow.process.pause()
        behind.kill()
        os.kill(dead.process.pid, signal.SIGKILL)
        dead.process.wait(20, None)
        behind.start()
        behind.end()
        behind.start()
        quick, others = start()
        equal(others[:2], freed[:2], "ports of the newcomer")
        expect(others[2] != ports[2], "the newcomer has the port that was chosen for another")
        slow.process.resume()
        equal(behind.await_attached(slow.process.pid, 3), ports, "ports after the restart")
        world.pub("cyclone", "Square", host="b", count=1000, rate=100, linger=0)
        for sub in (slow, quick):
            sub.wait_sample()
            sub.process.stop()
        behind.end()
        equal(os.listdir(behind.directory), [], "what is left behind")


case("worker/ports-are-kept")(ports_are_kept)
case("worker/ports-are-kept-dpdk")(lambda: ports_are_kept(*cases_dpdk.settings("af_packet")))


@case("worker/port-is-taken")
def port_is_taken():
    """Another program binds the port of an application's data while there is no worker process. That cannot be helped,
    but it is told, and ends with that program."""
    with World() as world:
        behind = Behind(world)
        sub = world.sub("apus", "Square", host="a", count=0, extra=behind.extra)
        port = behind.await_attached(sub.process.pid, 2)[1]
        behind.kill()
        thief = world.start([sys.executable, "-uc", BIND, str(port)], "thief")
        thief.wait_event(lambda event: True, "bound", 20)
        behind.start()
        sub.process.wait_error(f"warning: the I/O daemon 'default' refuses port {port}: ")
        thief.stop()
        sub.process.wait_error("no longer so: the I/O daemon 'default' refuses")
        equal(len(behind.attached(sub.process.pid)), 2, "queues of the application")
        sub.process.stop()


@case("worker/outages-are-told")
def outages_are_told():
    """An application says that its worker process is gone, and that it is back: once each time."""
    with World() as world:
        behind = Behind(world)
        sub = world.apus("sub", "Square", "--verbose", *behind.extra)
        sub.wait_error("metatraffic")
        for outage in (1, 2):
            behind.kill()
            sub.wait_error("warning: the I/O daemon 'default' is gone", outage)
            behind.start()
            sub.wait_error("no longer so: the I/O daemon 'default' is gone", outage)
        time.sleep(1)
        equal(sub.errors.count("is gone"), 4, "lines about it")
        sub.stop()
        behind.end()


@case("worker/never-comes-back")
def never_comes_back():
    """`apus pub` does not take it for success that nobody is left to acknowledge its samples."""
    with World(two_hosts=True) as world:
        behind = Behind(world)
        there = world.sub("apus", "Square", count=0, extra=("--set", "lease=2s", "--set", "announce.period=500ms"))
        out = world.pub("apus", "Square", count=100, rate=50, matched=1, keep_all=True, extra=behind.extra)
        there.wait_sample()
        behind.kill()
        out.finish(30, code=3)
        expect("readers lost: 1" in out.process.errors, out.process.errors)
        there.process.stop()


@case("worker/nobody-there")
def nobody_there():
    """Without a worker process, and with settings that have no effect, a command says what is wrong."""
    with World() as world:
        directory = os.path.join(world.directory, "none")
        os.mkdir(directory, 0o700)

        def refused(words, code, text):
            process = world.apus(*words)
            process.wait(20, code)
            if text not in process.errors:
                raise Failure(f"'{text}' is not in: {process.errors}")

        refused(("sub", "Square", "-s", "transport=worker", "-s", f"worker.directory={directory}"), 3,
                f"no I/O daemon of the name 'default' runs in {directory}")
        refused(("sub", "Square", "-s", "transport=worker", "-s", f"worker.directory={directory}/no/such"), 3,
                f"worker.directory {directory}/no/such: cannot be made")
        refused(("sub", "Square", "-s", "worker.queues=3"), 2, "worker.queues: has no effect")
        refused(("sub", "Square", "-s", "worker.name=x"), 2, "worker.name: has no effect")
        refused(("sub", "Square", "--qos", "reliability=reliable", "--qos", "history=keep_all"), 2,
                "--qos (word 4): is given twice")
        refused(("sub", "Square", "--domain", "1", "--domain=2"), 2, "--domain (word 4): is given twice")
        refused(("worker", "-s", "worker.core=1"), 2, "did you mean worker.cores?")
        refused(("sub", "Square", "-s", "worker.cores=1023"), 2, "worker.cores: there is no core 1023")
        refused(("worker", "-s", "transport=worker"), 2, "needs one of its own")
        refused(("worker", "-s", "lease=30s"), 2, "lease: has no effect on an I/O daemon")
        refused(("worker", "-s", "interfaces=eth77"), 3, "no interface is named 'eth77'")
        behind = Behind(world)
        refused(("worker", "-s", f"worker.directory={behind.directory}"), 3,
                "another I/O daemon of that name runs")
        behind.end()
