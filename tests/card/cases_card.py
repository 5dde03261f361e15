# SPDX-License-Identifier: Apache-2.0
"""Apus on a PCI card under vfio-pci, the peers behind the kernel at the other end of its cable.

Method: each case boots a guest (guest.py). All streams are reliable and found by multicast. tshark
sees the frames as they leave the card, so with the checksums that the card has filled in.
"""

import functools
import os
import sys

import cases_large
import checks
from cases_dpdk import IPV6, both_ways, library
from cases_feeds import Feed
from cases_worker import Behind
from guest import HERE, MAC, PCI, SECOND_PCI, Guest
from lib import capture
from lib.runner import case, equal, eventually, expect
from lib.world import Paths

CARDS = ("e1000", "e1000e", "igb", "virtio", "vmxnet3")
WITH_CHECKSUMS = ("e1000", "e1000e", "igb")
FOUR_PAIRS = ("dpdk.queues=4", "worker.count=4")
POLLING = ("worker.idle=poll",)  # and so sending without a copy
SIZES = "0-9:1,1000-70000:6900,1048576,4194304"
PATIENCE_S = 90


def settings(*more):
    return ("transport=dpdk", "dpdk.port=" + PCI, "dpdk.address=10.77.0.1/24",
            "dpdk.library=" + library(), *more)


def words(*more):
    return [word for setting in settings(*more) for word in ("--set", setting)]


def frames(path, shown):
    """The numbers of the card's frames that pass a display filter."""
    return capture.tshark_fields(path, f"eth.src == {MAC} && ({shown})", ["frame.number"],
                                 ("-o", "ip.check_checksum:TRUE", "-o", "udp.check_checksum:TRUE"))


def clean(guest, path):
    checks.traffic_is_clean(guest, path)
    equal(frames(path, "!icmp && !icmpv6 && _ws.malformed"), [], "malformed frames")
    equal(frames(path, "!icmp && !icmpv6 && (ip.checksum.status != 1 || udp.checksum.status != 1)"),
          [], "frames without the right checksums")


def blobs(guest, pair, *more, sizes=SIZES, before=()):
    """Every byte arrives in its place. Returns the counters of Apus."""
    def start(impl, role):
        host, extra = ("a", words(*more)) if impl == "apus" else ("b", [])
        return cases_large.start(guest, impl, role, host, sizes, "--depth", 8, "--linger", 1,
                                 "--timeout", PATIENCE_S, *extra,
                                 before=before if impl == "apus" else ())

    pub, sub = start(pair[0], "pub"), start(pair[1], "sub")
    cases_large.exact(sub.wait(PATIENCE_S + 30), sizes)
    pub.wait(PATIENCE_S + 30)
    return cases_large.stats(pub.events + sub.events)


def attached_blobs(guest, pair):
    """blobs() from a worker that polls. A ring full of copies pushes the smaller samples out of the
    card, so more than that follows them."""
    return blobs(guest, pair, *POLLING, sizes=SIZES + ",4194304")


def mostly_attached(counters):
    """Short pieces are copied, and so is what finds another thread at the card."""
    return counters["port.tx_attached"] > counters.get("writer.fragments", 0) / 2


def direct(card):
    """Samples of up to 4 MiB, with each peer in each direction."""
    with Guest(card) as guest:
        path = guest.capture(host="b", everything=True)
        for pair in (*both_ways("cyclone"), *both_ways("fastdds")):
            counters = attached_blobs(guest, pair) if pair[0] == "apus" else blobs(guest, pair)
            equal(counters["port.tx_offloaded"] > 0, card in WITH_CHECKSUMS, "checksums by the card")
            equal(mostly_attached(counters), pair[0] == "apus", f"no copy: {counters}")
        clean(guest, path)
        guest.check_dma()


def jumbo(card):
    """Frames of an MTU of 9,000 pass both ways, each in one buffer."""
    with Guest(card, mtu=9000) as guest:
        path = guest.capture(host="b", everything=True)
        for pair in both_ways("cyclone"):
            # With fragment.bytes, frames are long from the start, before any probe of the path.
            counters = blobs(guest, pair, "dpdk.mtu=9000", "fragment.bytes=8800", "dpdk.attached_slots=16")
            equal(counters["port.rx_segmented"], 0, "chains of buffers")
            equal(mostly_attached(counters), pair[0] == "apus", f"no copy: {counters}")
        clean(guest, path)
        expect(frames(path, "frame.len > 8192"), "no long frame was sent")


def worker(card, *more):
    """Streams to one peer and from the other stay whole while `apus worker`, which has the card, is
    killed and started again."""
    count = 1000
    with Guest(card, ipv6=IPV6[0] in more) as guest:
        path = guest.capture(host="b", everything=True)
        guest.shell(f"mkdir -m 700 '{guest.directory}/w'")
        behind = Behind(guest, *settings(*more), ready_s=60)
        # Leases outlast the restart, however slow the emulation is.
        theirs = ("--lease", str(PATIENCE_S))
        ours = behind.extra + ("--set", f"lease={PATIENCE_S}s")
        ours += ("--set", IPV6[0]) if guest.ipv6 else ()
        stream = {"count": count, "keep_all": True, "timeout": 2 * PATIENCE_S}
        subs = (guest.sub("fastdds", "Square", extra=theirs, **stream),
                guest.sub("apus", "Circle", host="a", extra=ours, **stream))
        guest.pub("apus", "Square", rate=50, matched=1, extra=ours, **stream)
        guest.pub("cyclone", "Circle", host="b", rate=50, matched=1, settle=1, extra=theirs, **stream)
        for sub in subs:
            sub.wait_sample(PATIENCE_S)
        behind.kill()
        expect(all(len(sub.samples()) < count for sub in subs), "a stream was over before the kill")
        behind.start()
        for sub in subs:
            checks.complete(sub.finish(PATIENCE_S), count, ("RED",))
        behind.end()
        clean(guest, path)


def rss(card):
    """The card spreads senders over four pairs by their addresses, whatever their ports. With one
    worker, all that does not come on its pair is counted, so whole senders must be."""
    senders, each = 16, 37
    with Guest(card) as guest:
        sub = cases_large.start(guest, "apus", "sub", "a", "1", "--timeout", PATIENCE_S,
                                *words("dpdk.queues=4"))
        guest.start([sys.executable, os.path.join(HERE, "senders.py"), str(senders), str(each)],
                    "senders", "b").wait(PATIENCE_S)
        sub.child.terminate()
        elsewhere = cases_large.stats(sub.wait())["port.rx_other_pair"]
        expect(elsewhere in range(each, senders * each, each),
               f"{elsewhere} of {senders} x {each} datagrams came on other pairs")


def four_pairs(card):
    """Large samples, in datagrams of many fragments, to and from four workers."""
    with Guest(card) as guest:
        for pair in both_ways("fastdds"):
            blobs(guest, pair, *FOUR_PAIRS, "dpdk.attached_slots=4")
        guest.check_dma()


for card in CARDS:
    case(f"card/direct/{card}")(functools.partial(direct, card))
    case(f"card/jumbo/{card}")(functools.partial(jumbo, card))
for card in ("igb", "virtio-rss"):
    case(f"card/rss/{card}")(functools.partial(rss, card))
for card in ("igb", "virtio"):
    case(f"card/four-pairs/{card}")(functools.partial(four_pairs, card))
    case(f"card/worker-four-pairs/{card}")(functools.partial(worker, card, *FOUR_PAIRS))
case("card/worker/e1000e")(functools.partial(worker, "e1000e", "worker.idle=poll"))
case("card/worker-ipv6/e1000")(functools.partial(worker, "e1000", *IPV6))


def says(guest, code, text, *more, before=()):
    """`apus ls` ends so, and says that."""
    process = guest.start([*before, Paths.program("apus"), "ls", "--wait", "0.2", *words(*more)],
                          "apus ls")
    process.wait(PATIENCE_S, code)
    expect(text in process.errors, f"'{text}' is not in: {process.errors}")


@case("card/taken-and-killed")
def taken_and_killed():
    """A card is refused to a second process, and works for the next once its owner is killed."""
    with Guest("e1000e") as guest:
        first = guest.sub("apus", "Square", host="a", count=0, timeout=PATIENCE_S, extra=words())
        guest.pub("cyclone", "Square", host="b", count=100000, rate=100, timeout=PATIENCE_S)
        first.wait_sample(PATIENCE_S)
        says(guest, 3, f"another process has {PCI}")
        first.process.kill()
        blobs(guest, ("cyclone", "apus"), "dpdk.port=" + PCI[5:].upper())


@case("card/opened-again")
def opened_again():
    """One process opens and closes the card three times. That it hears of a rival for its address
    shows that it has waited for the link, and that frames pass both ways."""
    with Guest("e1000e") as guest:
        told = guest.start(["python3", os.path.join(HERE, "reopen.py"),
                            os.path.join(Paths.build, "include", "libapus.so"),
                            *settings("dpdk.address=10.77.0.2/24")], "reopen").wait(PATIENCE_S)
        equal(["is in use on this link" in line["text"] for line in told], [True] * 3, str(told))
        guest.check_dma()


@case("card/no-iommu")
def no_iommu():
    """By physical addresses, which takes huge pages."""
    with Guest("e1000", iommu=False) as guest:
        for pair in both_ways("cyclone"):
            equal(blobs(guest, pair, *POLLING)["port.tx_attached"], 0, "frames from moving memory")
        guest.reserve(0)
        says(guest, 3, "without an IOMMU a card needs huge pages")


@case("card/no-huge-pages")
def no_huge_pages():
    """Behind an IOMMU ordinary memory will do."""
    with Guest("e1000e") as guest:
        guest.reserve(0)
        blobs(guest, ("cyclone", "apus"))
        expect(mostly_attached(attached_blobs(guest, ("apus", "cyclone"))), "all is copied")
        guest.check_dma()


@case("card/set-ups-that-cannot-work")
def set_ups():
    """Each is refused with its cause; a link, which may come, is warned of."""
    with Guest("virtio") as guest:
        says(guest, 3, "there is no PCI device 0000:3b:00.0", "dpdk.port=3b:00.0")
        says(guest, 2, "has 4 queue pairs at most", "dpdk.queues=5")
        says(guest, 3, "speed", f"dpdk.port={PCI},speed=7")
        guest.set_link("off")
        says(guest, 0, f"warning: {PCI} has no link")
        guest.bind("virtio-pci")
        says(guest, 3, "is bound to virtio-pci; dpdk-devbind.py --bind vfio-pci")
        guest.bind("none")
        says(guest, 3, "is bound to no driver")
        guest.bind("vfio-pci")
        guest.shell("cd /usr/lib/*/dpdk/pmds-*; mount --bind librte_net_null.so librte_net_virtio.so")
        says(guest, 3, f"no such driver: DPDK knows none for {PCI}")


@case("card/not-root")
def not_root():
    """A user needs the file of the card's group and enough locked memory, and nothing else."""
    def user(locked_mib):
        # It may read any file, because the build may lie in root's home.
        return ("prlimit", f"--memlock={locked_mib << 20}", "setpriv", "--reuid=65534",
                "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search")

    with Guest("virtio") as guest:
        says(guest, 3, "needs access to /dev/vfio/", before=user(8))
        guest.shell("chown 65534 /dev/vfio/*")
        says(guest, 3, "raise ulimit -l", before=user(8))
        says(guest, 3, "is in use on this link", "dpdk.address=10.77.0.2/24", before=user(128))
        counters = blobs(guest, ("apus", "cyclone"), "dpdk.attached_slots=32", before=user(128))
        equal((counters["port.map_refused"], counters["port.tx_attached"]), (1, 0),
              "slots beyond the limit")
        guest.start([*user(128), "python3", os.path.join(HERE, "locked.py"),
                     os.path.join(Paths.build, "include", "libapus.so"), *settings()],
                    "locked").wait(PATIENCE_S)
        guest.check_dma()


def lines(guest, script):
    return [line["text"] if isinstance(line, dict) else str(line) for line in guest.shell(script)]


@case("card/hugepages-script")
def hugepages_script():
    """What no test may do to its own host: pages come and go, by hugeadm and without it."""
    script, pool = f"'{Paths.source}/scripts/host/hugepages'", "/sys/kernel/mm/hugepages/hugepages-2048kB"
    with Guest("virtio") as guest:
        expect("hugeadm" in lines(guest, f"{script} reserve 1 --dry-run")[0], "hugeadm is not installed")
        for words in ("64", "16", "24 --node 0", "0"):
            guest.shell(f"{script} reserve {words}")
            equal(lines(guest, f"cat {pool}/nr_hugepages {pool}/nr_overcommit_hugepages"), [words.split()[0], "0"],
                  f"pages, and those that may come on top, after 'reserve {words}'")
        guest.shell(f"{script} mount /run/huge --user nobody")
        equal(lines(guest, "stat -c '%U %a' /run/huge; stat -fc %T /run/huge"), ["nobody 700", "hugetlbfs"], "mount")
        guest.shell(f"{script} umount /run/huge; ! grep hugetlbfs /proc/mounts")
        guest.start(["sh", "-c", f"{script} reserve 1000"], "more than there is").wait(60, code=1)


@case("card/isolate-script")
def isolate_script():
    """Likewise, under both versions of cgroups: a core is cleared, and all is put back."""
    script = f"'{Paths.source}/scripts/host/isolate'"
    masks = "cat /proc/irq/default_smp_affinity /sys/devices/virtual/workqueue/cpumask"
    everything = masks + " /proc/irq/*/smp_affinity_list"
    hierarchies = {"cpuset/apus": "mount -t tmpfs none .; mkdir $PWD/cpuset; mount -t cgroup -o cpuset none $PWD/cpuset",
                   "apus": "mount -t cgroup2 none ."}
    for cpuset, mount in hierarchies.items():
        with Guest("virtio") as guest:
            guest.shell("cd /sys/fs/cgroup; " + mount)
            before = lines(guest, everything)
            guest.shell(f"{script} --cpus 1")
            equal(lines(guest, everything), before, "after a dry run")
            guest.shell(f"{script} --cpus 1 --apply")
            equal(lines(guest, masks), ["1", "1"], "default for interrupts, work queues")
            equal(lines(guest, "cat /proc/irq/*/ttyS0/../smp_affinity_list"), ["0"], "the console's interrupt")
            equal(lines(guest, f"echo $$ >/sys/fs/cgroup/{cpuset}/cgroup.procs; grep Cpus_allowed_list /proc/self/status"),
                  ["Cpus_allowed_list:\t1"], "a process in the cpuset")
            guest.shell(f"{script} --restore; test ! -e /sys/fs/cgroup/{cpuset}")
            equal(lines(guest, everything), before, "after --restore")


@case("card/two-networks")
def two_networks():
    """A best-effort stream from two cards loses nothing when the cable of the first is pulled."""
    with Guest("virtio", second=True) as guest:
        own = {"a": settings("dpdk.second.port=" + SECOND_PCI, "dpdk.second.address=10.79.0.1/24"),
               "b": ("interfaces=vb,vc",)}
        feed = Feed(guest, ["send.paths=2", "receive.path_skew=1s"], own=own)
        feed.subs[0].wait_sample(PATIENCE_S)
        feed.flow(1000)
        first = feed.numbers()[-1]
        guest.set_link("off")
        expect(eventually(lambda: f"through {PCI} to" in feed.pub.errors, PATIENCE_S), "no warning of the path")
        feed.flow(1000)
        feed.expect_whole(first)
        guest.check_dma()


def scheduling(guest, behind):
    """What a worker process says of its thread, and priority and policy of those it has; then it is ended."""
    thread, ready = (behind.process.wait_event(lambda event, kind=kind: event.get("event") == kind, kind, PATIENCE_S)
                     for kind in ("thread", "ready"))
    policies = sorted(set(lines(guest, f"cut -d' ' -f40,41 /proc/{ready['pid']}/task/*/stat")))
    behind.end()
    return thread["text"], policies


@case("card/worker-on-an-isolated-core")
def isolated_worker():
    """It takes SCHED_FIFO by itself there, unless the kernel would throttle that or it is told not to."""
    with Guest("virtio", kernel="isolcpus=1") as guest:
        guest.shell(f"mkdir -m 700 '{guest.directory}/w'")
        behind = Behind(guest, "interfaces=lo", "worker.cores=1", ready_s=PATIENCE_S)
        equal(scheduling(guest, behind), ("core 1, ordinary scheduling: the kernel would throttle SCHED_FIFO", ["0 0"]),
              "as the kernel boots")
        guest.shell("sysctl -qw kernel.sched_rt_runtime_us=-1")
        for more, wanted in {
                "worker.cores=1": ("core 1, SCHED_FIFO", ["0 0", "40 1"]),
                "worker.cores=1 worker.priority=0": ("core 1, ordinary scheduling", ["0 0"]),
                "worker.cores=1,1 worker.count=2":
                    ("core 1, ordinary scheduling: SCHED_FIFO would starve another thread of this process", ["0 0"]),
                "worker.cores=0": ("core 0, ordinary scheduling: SCHED_FIFO is for an isolated core", ["0 0"])}.items():
            behind.settings = ("interfaces=lo", *more.split())
            behind.start()
            equal(scheduling(guest, behind), wanted, more)
