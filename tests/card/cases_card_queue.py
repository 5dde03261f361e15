# SPDX-License-Identifier: Apache-2.0
"""Best-effort streams through the kernel's sockets and a real fq_codel, the default queue of most hosts.

Method: the guest's NIC keeps its kernel driver, and HTB makes the link slow. The reader runs outside the guest.
The streams share one boot. An emulator's times mean nothing, so only losses and order count.
"""

import os

from cases_links import Stream, written
from guest import Guest
from lib.runner import Skip, case, equal, eventually, expect


def carries(guest, what, mbit, size, count, hz, codel=""):
    """Every sample arrives in order, and the queue drops nothing. Returns the publisher's counters."""
    def queue():
        return next(one for one in guest.shell("tc -j -s qdisc show dev eth1")[0] if one["kind"] == "fq_codel")

    guest.shell(f"""
        tc qdisc add dev eth1 root handle 1: htb default 1
        tc class add dev eth1 parent 1: classid 1:1 htb rate {mbit}mbit quantum 1514
        tc qdisc add dev eth1 parent 1:1 fq_codel {codel}""")
    stream = Stream(guest, "best_effort", size, count, hz)
    sub = stream.start("sub", "b", settings=["interfaces=vb"])
    pub = stream.start("pub", "a", 1, ["interfaces=eth1"])
    counters = written(pub)
    eventually(lambda: sub.poll_events() or sub.events[-1:] == [{"event": "sample", "n": count - 1}], 30)
    drops = queue()["drops"]
    # While the emulator waits for a core, its packets wait too, whatever the sender does.
    if drops and os.getloadavg()[0] > 2 * len(os.sched_getaffinity(0)):
        raise Skip(f"this host is overloaded, and fq_codel has dropped {drops} packets of {what}")
    equal(drops, 0, f"drops of {what}")
    stream.expect_all(sub)
    for process in (pub, sub):
        process.close_input()
        process.wait(30)
    guest.shell("tc qdisc del dev eth1 root")
    return counters


@case("card/fq_codel", alone=True)
def behind_fq_codel():
    with Guest("virtio", for_dpdk=False) as guest:
        # With a transmit queue for each CPU, QEMU reorders the datagrams of any program that sends from both.
        guest.shell("for cpus in /sys/class/net/eth1/queues/tx-*/xps_cpus; do echo 0 >$cpus; done")
        carries(guest, "a camera", 20, 500000, 6, 2)
        carries(guest, "a camera on a slow link", 10, 300000, 4, 2)
        carries(guest, "a camera on a very slow link", 1, 20000, 4, 3)
        carries(guest, "a camera on a full link", 10, 100000, 15, 30)
        carries(guest, "a burst", 20, 10000, 100, 0)
        # This burst fills the history and the socket. The long target leaves only the scheduling of flows.
        counters = carries(guest, "a long burst", 50, 10000, 250, 0, codel="target 10s interval 20s")
        expect(counters["queue.host_sockets"] > 0, "the host has got no socket of its own")
