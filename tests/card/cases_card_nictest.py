# SPDX-License-Identifier: Apache-2.0
"""`apus nictest` on each emulated card: first with a sound link whose cable is pulled, then with a broken one."""

import functools
import time

from cases_card import CARDS, PATIENCE_S, words
from cases_nictest import (B, CHECKS, CHECKS_ONLY, FAULTS, MEASUREMENTS, PORT, are, break_link, expect_faults, finish,
                           says, start)
from guest import Guest
from lib.runner import case, expect


def nictest(card):
    own = words("dpdk.queues=4") if card in ("igb", "virtio-rss") else words()
    # QEMU's RSS for virtio bears only light traffic; see guest.py.
    measurements = () if card == "virtio-rss" else MEASUREMENTS
    patient = ("--timeout", PATIENCE_S)
    with Guest(card) as guest:
        both = (*patient, "--duration", 0.5 if measurements else 0)
        a, b = start(guest, "a", B, *own, *both, "--flap", "wait"), start(guest, "b", PORT, *both)
        a.wait_error("pull the cable", timeout_s=5 * PATIENCE_S)
        guest.set_link("off")
        time.sleep(3)
        guest.set_link("on")
        are("passed", finish(a, 0), *CHECKS, "flap", *measurements)
        are("untested", finish(b, 0), "flap")  # the tap has kept its carrier
        if card == "virtio-rss":  # a second run has lost further groups here, as if a queue had stopped
            return
        faults = [FAULTS[name] for name in ("short-group-list", "mtu", "corruption")]
        break_link(guest, *(rule for rule, _, _ in faults))
        both = (*patient, *CHECKS_ONLY)
        expect_faults(start(guest, "a", B, *own, *both), start(guest, "b", PORT, *both), faults)
        guest.check_dma()


for card in (*CARDS, "virtio-rss"):
    case(f"card/nictest/{card}")(functools.partial(nictest, card))


@case("card/nictest/kernel-driver")
def kernel_driver():
    """Sockets learn from the driver which queue a datagram took, and AF_XDP learns when it came."""
    kernel, both = "10.77.0.3", ("--timeout", PATIENCE_S, *CHECKS_ONLY)
    with Guest("virtio-rss") as guest:
        guest.bind("virtio-pci")
        guest.shell("ethtool -K eth1 rxhash on; ethtool -X eth1 equal 2; "
                    f"ip addr add {kernel}/24 dev eth1; ip link set eth1 up")
        b = start(guest, "b", kernel, *both)
        checks = finish(start(guest, "a", B, *both, "--flap", "down"), 0)
        are("passed", checks, *CHECKS, "flap")
        says(checks["queues"], "passed", "2 of 2 receive queues")
        finish(b, 0)
        guest.shell("ethtool -L eth1 combined 4; ethtool -X eth1 equal 4")  # as many as the tap has under XDP
        start(guest, "b", PORT, *both)
        checks = finish(start(guest, "a", B, *both, *words("dpdk.port=net_af_xdp0,iface=eth1")), 0)
        are("passed", checks, *CHECKS)
        expect(checks["clock"]["text"].endswith("the polling thread 0"), str(checks["clock"]))
