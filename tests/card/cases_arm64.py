# SPDX-License-Identifier: Apache-2.0
"""Apus on Debian's arm64 kernel, with pages of 4 and of 16 KiB.

Method: host a is an emulated machine, and runs the cross-build in ../aarch64 beside the build
directory, on the libraries in ../sysroot. Host b is this machine. A boot is slow, so one case has
many steps. QEMU keeps the host's memory ordering; tests/explore covers weaker ones.
"""

import base64
import functools
import os
import shlex
import shutil
from pathlib import Path

from guest import BOUNDED, HERE, REMOTE, Guest
from lib.process import Failure, Process
from lib.runner import Skip, case, equal, expect
from lib.world import Paths, World

QEMU = "qemu-system-aarch64"
PATIENCE_S = 600
COUNT = 50


def beside(name):
    return Path(Paths.build).parent / name


class Arm(Guest):
    def __init__(self, kernel):
        self.kernel, self.mtu, self.second = kernel, 1500, False
        World.__init__(self, two_hosts=True, bare=True)
        try:
            self._boot()
            self._wire()
            self.shell(f"""
                mount -t tmpfs scratch '{self.directory}'
                ip addr add {self.interface["a"]}/24 dev eth1
                ip link set eth1 up
                ip route add 224.0.0.0/4 dev eth1""")
        except BaseException:
            self.close()
            raise

    def _boot(self):
        image = beside("aarch64") / self.kernel
        self.start([os.path.join(HERE, "image"), image, self.kernel, beside("sysroot/apt/config")], "image",
                   host=None).wait(PATIENCE_S)
        self.shell("ip link del vb", "b")
        tap = "tap,script=no,downscript=no,vhost=off"
        words = f"""
            -accel tcg -machine virt -cpu neoverse-n1 -smp 1 -m 2048
            -nodefaults -no-reboot -display none -serial mon:stdio
            -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap
            -netdev {tap},id=remote,ifname=remote -device virtio-net-pci,netdev=remote,romfile=
            -netdev {tap},id=card,ifname=vb -device virtio-net-pci,netdev=card,romfile=""".split()
        kernel = f'console=ttyAMA0 quiet panic=-1 mitigations=off cryptomgr.notests usr="{beside("sysroot/root/usr")}"'
        self.machine = self.start(
            [*BOUNDED[:-1], "3600", QEMU, *words, "-kernel", image / "vmlinuz", "-initrd", image / "initramfs",
             "-append", f'{kernel} -- /usr/bin/python3 "{REMOTE}"'], "qemu", "b", stdin=True)
        try:
            self.machine.wait_event(lambda event: event.get("ready"), "guest", PATIENCE_S)
        except Failure:
            print(*(event.get("text") for event in self.machine.events), sep="\n")
            raise

    def start(self, argv, name, host="a", *more, **options):
        """A program of the build is, in the guest, the same one of the cross-build."""
        program, *words = map(str, argv)
        if host == "a" and program.startswith(Paths.build + "/"):
            program = str(beside("aarch64") / os.path.relpath(program, Paths.build))
        return super().start([program, *words], name, host, *more, **options)

    def carry(self, path, to):
        """Copies a file of the scratch directory to that host from the other."""
        lines = self.shell(f"base64 '{path}' | sed 's/^/:/'", "b" if to == "a" else "a")
        data = "".join(line["text"][1:] for line in lines)
        if to == "b":
            Path(path).write_bytes(base64.b64decode(data))
            return
        receiver = self.start(["sh", "-c", f"base64 -d >'{path}'"], "carry", stdin=True)
        receiver.write_line(data)
        receiver.close_input()
        receiver.wait(PATIENCE_S)


def words(*settings):
    """An emulated process can be silent for long."""
    return [word for setting in ("lease=10min", *settings) for word in ("--set", setting)]


def subscribe(guest, topic, impl, host, *settings, **options):
    return guest.sub(impl, topic, host, count=COUNT, timeout=PATIENCE_S,
                     extra=words(*settings) if impl == "apus" else (), **options)


def publish(guest, topic, impl, host, *settings, **options):
    return guest.pub(impl, topic, host, count=COUNT, matched=1, keep_all=True, timeout=PATIENCE_S,
                     extra=[*words(*settings), "--timeout", PATIENCE_S] if impl == "apus" else (), **options)


def check_samples(subscriber):
    equal([(sample.color, sample.x, sample.y) for sample in subscriber.finish(PATIENCE_S) if sample.valid],
          [("RED", x, 2 * x) for x in range(1, COUNT + 1)], "samples")


def exchange(guest, topic, source, sink):
    """Each end is (implementation, host, settings...)."""
    subscriber, publisher = subscribe(guest, topic, *sink), publish(guest, topic, *source)
    check_samples(subscriber)
    publisher.end_input()
    publisher.process.wait(PATIENCE_S)


def both_ways(guest, topic, one, other):
    exchange(guest, topic + "Out", one, other)
    exchange(guest, topic + "In", other, one)


def shared_memory(guest):
    """The two have no network in common."""
    shared = ("shm=on", f"shm.directory={guest.directory}/shm", "multicast=off")
    exchange(guest, "Shared", ("apus", "a", *shared, "interfaces=lo"), ("apus", "a", *shared, "interfaces=eth0"))


def sockets(guest):
    both_ways(guest, "Sockets", ("apus", "a", "transport=socket"), ("apus", "b"))


def io_uring(guest):
    both_ways(guest, "Ring", ("apus", "a", "transport=io_uring"), ("apus", "b"))


def memif(guest):
    def port(role, number):
        return ("apus", "a", "transport=dpdk", f"dpdk.port=net_memif0,role={role}", f"dpdk.address=10.80.0.{number}/24",
                f"dpdk.library={beside('aarch64/dataplane/io/dpdk/libapus-dpdk.so')}")

    subscriber = subscribe(guest, "Memif", *port("server", 1))
    guest.start(["sh", "-c", "until grep -q memif /proc/net/unix; do sleep 1; done"], "memif socket").wait(PATIENCE_S)
    publisher = publish(guest, "Memif", *port("client", 2))
    check_samples(subscriber)
    publisher.process.stop()


def security(guest):
    """The keys are made in the guest."""
    keys = f"{guest.directory}/keys"
    guest.apus("keys", "create", keys, "arm", "x86").wait(PATIENCE_S)
    guest.shell(f"tar -chf '{keys}.tar' -C '{keys}' enclaves")
    guest.carry(keys + ".tar", "b")
    guest.shell(f"mkdir -m 700 '{keys}'; tar -xmf '{keys}.tar' -C '{keys}'", "b")
    both_ways(guest, "Secure", ("apus", "a", f"security.enclave={keys}/enclaves/arm"),
              ("apus", "b", f"security.enclave={keys}/enclaves/x86"))


def cyclone(guest):
    both_ways(guest, "Cyclone", ("apus", "a"), ("cyclone", "a"))


def recordings(guest):
    for here, there in ("ab", "ba"):
        topic, path = "Recorded" + here, f"{guest.directory}/{here}.mcap"
        recorder = guest.apus("record", "-o", path, "--count", COUNT, topic, *words(), host=here)
        publisher = publish(guest, topic, "apus", there)
        recorder.wait(PATIENCE_S)
        publisher.finish(PATIENCE_S)
        guest.carry(path, there)
        subscriber = subscribe(guest, topic, "apus", here)
        player = guest.apus("replay", path, "--wait-matched", 1, "--timeout", PATIENCE_S, *words(), host=there)
        check_samples(subscriber)
        player.wait(PATIENCE_S)


def stores(guest):
    def stop(store):
        store.child.terminate()
        store.wait(PATIENCE_S)

    persistent = {"extra_qos": ["durability=persistent"]}
    for here, there in ("ab", "ba"):
        topic, path = "Stored" + here, f"{guest.directory}/{here}.db"
        store = guest.apus("store", "--db", path, *words(), host=here)
        publish(guest, topic, "apus", there, **persistent).finish(PATIENCE_S)
        stop(store)
        guest.carry(path, there)
        store = guest.apus("store", "--db", path, *words(), host=there)
        check_samples(subscribe(guest, topic, "apus", here, **persistent))
        stop(store)


def cross_build_applications():
    """Installs the cross-build into the sysroot, whose apus-idlc cannot generate, and builds on it."""
    work, sysroot = beside("aarch64/application"), beside("sysroot")
    shutil.rmtree(work, ignore_errors=True)
    script = f"""
        PATH={shlex.quote(Paths.build)}/tools/apus-idlc:$PATH
        meson install -C {shlex.quote(str(beside("aarch64")))} --no-rebuild --quiet --destdir "$0/root"
        cmake -S "$1" -B "$2/cmake" -G Ninja --toolchain "$0/aarch64.cmake" -DLIBRARY=apus::apus
        cmake --build "$2/cmake"
        meson setup "$2/meson" "$1" --cross-file "$0/aarch64.ini" --buildtype plain
        ninja -C "$2/meson" """
    Process(["sh", "-ec", "exec >&2" + script, sysroot, Path(Paths.source, "tests/packaging/app"), work],
            "cross-build").wait(PATIENCE_S)


def applications(guest):
    """CMake has built the publisher, and Meson the subscriber."""
    work = beside("aarch64/application")
    publisher = guest.start([work / "cmake/app", "pub"], "app pub")
    equal(guest.start([work / "meson/app", "sub"], "app sub").wait(PATIENCE_S), [{"text": "7 1.5 3"}], "output")
    publisher.wait(PATIENCE_S)


def run(kernel, page_kib, steps):
    if not shutil.which(QEMU) or not beside("aarch64/tools/apus").exists():
        raise Skip(f"needs {QEMU} and the cross-build (scripts/test --release --only setup,card)")
    if applications in steps:
        cross_build_applications()
    with Arm(kernel) as guest:
        said = guest.shell("uname -m; grep -m1 KernelPageSize /proc/self/smaps")
        expect([line["text"].split() for line in said] == [["aarch64"], ["KernelPageSize:", str(page_kib), "kB"]],
               f"the guest is {said}")
        for step in steps:
            print(f"     {step.__name__}", flush=True)
            step(guest)


STEPS = (shared_memory, sockets, io_uring, security, cyclone, recordings, stores, memif)
case("card/arm64/4k")(functools.partial(run, "linux-image-arm64", 4, (*STEPS, applications)))
case("card/arm64/16k")(functools.partial(run, "linux-image-arm64-16k", 16, STEPS))
