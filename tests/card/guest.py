# SPDX-License-Identifier: Apache-2.0
"""A world whose host a is an emulated machine with a PCI card and an IOMMU.

QEMU runs in host b's namespace, and the card's cable is the tap `vb` there. The guest sees the
host's files under their own names, so commands for host a are written as in any other world.
"""

import os
import platform
import shutil
import subprocess
import sys

from lib.runner import Skip, expect
from lib.world import Paths, World

HERE = os.path.dirname(os.path.abspath(__file__))
REMOTE = os.path.join(HERE, "remote.py")
QEMU = "qemu-system-x86_64"
PCI = "0000:00:0a.0"
SECOND_PCI = "0000:00:0b.0"
MAC = "02:00:00:00:00:01"
# Without iommu_platform, virtio would not pass the IOMMU.
VIRTIO = "virtio-net-pci,disable-legacy=on,iommu_platform=on,mq=on"
# QEMU 7.2's RSS stops reading a queue of the tap for good when the ring it has chosen was full.
# So it gets light traffic only; without it, the tap spreads frames over the pairs.
DEVICES = {"virtio": VIRTIO, "virtio-rss": VIRTIO + ",rss=on"}
# The machine ends with the runner, however that ends, and after 15 minutes at the latest.
BOUNDED = ("setpriv", "--pdeathsig", "TERM", "timeout", "--kill-after", "2", "900")


def need_emulator(model):
    if platform.machine() != "x86_64" or not shutil.which(QEMU):
        raise Skip(f"needs {QEMU} on such a machine (scripts/setup --release)")
    if f'name "{model}"' not in subprocess.check_output([QEMU, "-device", "help"], text=True):
        raise Skip(f"this QEMU has no {model}")


class Guest(World):
    """card: of DEVICES, or QEMU's name. It is bound for DPDK, and huge pages are reserved. kernel: more words for its
    command line. second: another such card, whose cable is the tap `vc` with 10.79.0.2.
    Without for_dpdk, the card stays with the kernel, as eth1."""

    def __init__(self, card, iommu=True, mtu=1500, ipv6=False, kernel="", second=False, for_dpdk=True):
        self.card, self.iommu, self.mtu, self.kernel, self.second = card, iommu, mtu, kernel, second
        self.device = DEVICES.get(card, card)
        need_emulator(self.device.split(",")[0])
        super().__init__(two_hosts=True, bare=True, ipv6=ipv6)
        try:
            self._boot()
            self._wire()
            self.shell(f"mount -t tmpfs scratch '{self.directory}'")
            if for_dpdk:
                self._prepare()
            else:
                self.shell(f"ip addr add {self.interface['a']}/24 dev eth1; ip link set eth1 up")
        except BaseException:
            self.close()
            raise

    def _boot(self):
        image = os.path.join(Paths.build, "card")
        self.start([os.path.join(HERE, "image"), image], "image", host=None).wait(600)
        self.shell("ip link del vb", "b")  # the tap takes the veth's place
        tap = "tap,script=no,downscript=no,vhost=off"
        # Given virtio's header, other cards would leave their checksums to the host's kernel.
        cable = "queues=4" if "virtio" in self.card else "vnet_hdr=off"
        words = f"""
            -accel tcg -machine q35 -cpu Nehalem -smp 2 -m 1536
            -nodefaults -no-reboot -display none -serial mon:stdio
            {"-device intel-iommu,intremap=on,aw-bits=48" if self.iommu else ""}
            -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap
            -netdev {tap},id=remote,ifname=remote -device virtio-net-pci,netdev=remote,romfile=
            -netdev {tap},id=card,ifname=vb,{cable}
            -device {self.device},netdev=card,mac={MAC},addr={PCI[-4:]},romfile=""".split()
        if self.second:
            words += ["-netdev", f"{tap},id=second,ifname=vc,{cable}",
                      "-device", f"{self.device},netdev=second,addr={SECOND_PCI[-4:]},romfile="]
        kernel = "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off intel_iommu=on " + self.kernel
        self.machine = self.start(
            [*BOUNDED, QEMU, *words, "-kernel", image + "/vmlinuz", "-initrd", image + "/initramfs",
             "-append", f'{kernel} -- /usr/bin/python3 "{REMOTE}"'], "qemu", "b", stdin=True)
        self.machine.wait_event(lambda event: event.get("ready"), "guest", 180)

    def _wire(self):
        # IPv6 sends by itself. A frame that comes before the card has buffers stops a queue under RSS.
        self.shell(f"""
            sysctl -qw net.ipv6.conf.vb.disable_ipv6={int(not self.ipv6)}
            sysctl -qw net.ipv6.conf.remote.disable_ipv6=1
            sysctl -qw net.ipv6.conf.vb.accept_dad=0
            ip addr add 10.78.0.2/24 dev remote
            ip link set dev remote up
            ip addr add {self.interface["b"]}/{64 if self.ipv6 else 24} dev vb
            ip link set dev vb mtu {self.mtu} up
            ip route add 224.0.0.0/4 dev vb""", "b")
        if self.second:
            self.shell("ip addr add 10.79.0.2/24 dev vc; ip link set dev vc up", "b")

    def _prepare(self):
        # Debian's vfio has no mode without an IOMMU.
        self.bind("vfio-pci" if self.iommu else "uio_pci_generic")
        if self.second:
            self.bind("vfio-pci", SECOND_PCI)
        self.reserve(192)

    def prefix(self, host="a"):
        """None: outside the namespaces."""
        inside = super().prefix("b")
        stand_in = ["setpriv", "--pdeathsig", "KILL", sys.executable, REMOTE]
        return {"a": inside + stand_in, "b": inside, None: []}[host]

    def shell(self, script, host="a"):
        """Runs commands, all of which must succeed; returns the lines they print."""
        return self.start(["sh", "-ec", script], script, host).wait(60)

    def bind(self, driver, address=PCI):
        self.shell(f"""
            cd /sys/bus/pci/devices/{address}
            [ ! -e driver ] || echo {address} >driver/unbind
            echo {driver} >driver_override
            echo {address} >/sys/bus/pci/drivers_probe""")

    def reserve(self, page_count):
        self.shell(f"'{Paths.source}/scripts/host/hugepages' reserve {page_count}")

    def set_link(self, state):
        """Pulls the cable ("off") or plugs it in ("on"). Ctrl-A c leads to QEMU's monitor and back."""
        self.machine.write_line(f"\x01cset_link card {state}\n\x01c")

    def check_dma(self):
        """The card has touched no memory that was not mapped for it."""
        faults = self.shell("dmesg | grep 'DMAR.*fault addr' || true")
        if self.card == "vmxnet3":  # reads page 0 as it starts, under dpdk-testpmd too
            faults = [line for line in faults if "addr 0x0 " not in line["text"]]
        expect(not faults, f"the IOMMU has refused the card: {faults[:2]}")

    def close(self):
        self._processes.reverse()  # the machine goes last
        super().close()
