# SPDX-License-Identifier: Apache-2.0
"""Programs of one host meet whatever their network, and a restarted reader does not wait for its dead self."""

import functools
import os
import socket
import time

import cases_dpdk
from cases_shm import RELIABLE, await_taken, taken, write
from lib.network import Network
from lib.runner import case, equal, expect
from lib.world import World

LAN = {"a": "10.77.0.3/24", "b": "10.77.0.2/24"}


def with_shm(world, *settings):
    return [word for setting in ("shm=auto", f"shm.directory={world.directory}/s", *settings)
            for word in ("-s", setting)]


def exchange(world, writer_settings=(), reader_settings=()):
    """Two commands of host a exchange samples. A third shares their directory from another network namespace."""
    stranger = world.apus("sub", "Square", "--json", *RELIABLE, *with_shm(world, "interfaces=lo"), host="b")
    sub = world.apus("sub", "Square", "--json", *RELIABLE, *with_shm(world, *reader_settings))
    pub = world.apus("pub", "Square", *RELIABLE, "--wait-matched", 1, *with_shm(world, *writer_settings), stdin=True)
    write(pub, 1, 50)
    await_taken(sub, 50, "samples")
    time.sleep(0.5)
    write(pub, 51, 60)
    pub.close_input()
    pub.wait(30)
    await_taken(sub, 60, "samples")
    equal(taken(sub), list(range(1, 61)), "samples")
    equal(taken(stranger), [], "samples in the other namespace")
    expect("warning" not in pub.errors + sub.errors, pub.errors + sub.errors)


@case("host/firewall")
def firewall():
    with Network() as net:
        net.link("va", LAN)
        net.deafen("a", "va")
        exchange(net)


def beside_port(is_writer):
    with Network() as net:
        net.link("va", LAN)
        port = cases_dpdk.settings("af_packet")
        exchange(net, *((port, ()) if is_writer else ((), port)))


case("host/dpdk-writer")(functools.partial(beside_port, True))
case("host/dpdk-reader")(functools.partial(beside_port, False))


def start_feed(world):
    return world.apus("pub", "Square", "--qos", "reliability=reliable,history=keep_all,max_blocking=600s",
                      "-s", "history.samples=1024", "--rate", 2000, "--count", 1000000,
                      '{"color":"RED","x":1,"y":2,"shapesize":30}')


def restarted_reader(impl, extra, two_hosts):
    """Without the successor's word, the writer would wait for the lease, which outlasts the time-out."""
    with World(two_hosts=two_hosts) as world:
        pub = start_feed(world)
        first = world.sub(impl, "Square", count=0, timeout=120, extra=extra)
        first.wait_sample()
        first.process.kill()
        world.sub(impl, "Square", count=2000, timeout=60, linger=0, extra=extra).finish(90)
        pub.kill()


case("host/restarted-reader/apus")(functools.partial(restarted_reader, "apus", ("-s", "lease=600s"), True))
for _impl in ("cyclone", "fastdds"):
    case("host/restarted-reader/" + _impl)(functools.partial(restarted_reader, _impl, ("--lease", "600"), False))


@case("host/restarted-reader/other-ports")
def restarted_on_other_ports():
    """The first to find the dead reader cannot reach the writer."""
    with World(two_hosts=True) as world:
        own = ("-s", "lease=600s", "-s", "shm=off", "-s", f"stats.directory={world.directory}/b")
        pub = start_feed(world)
        first = world.sub("apus", "Square", count=0, timeout=120, extra=(*own, "-s", "participant.index=1"))
        first.wait_sample()
        first.process.kill()
        world.apus("ls", "--wait", "0.1", "-s", "interfaces=lo", *own, host="b").wait(30)
        world.sub("apus", "Square", count=2000, timeout=60, extra=own).finish(90)
        pub.kill()


@case("host/restarted-reader/among-many-dead")
def restarted_among_many_dead():
    """An announcement names 32 of the dead. The others surround the reader, whatever its prefix."""
    with World(two_hosts=True) as world:
        folder = f"{world.directory}/b"
        own = ("-s", "lease=600s", "-s", "shm=off", "-s", f"stats.directory={folder}")
        pub = start_feed(world)
        first = world.sub("apus", "Square", count=0, timeout=120, extra=own)
        first.wait_sample()
        first.process.kill()
        for tag in (*range(100), *range(2**32 - 100, 2**32)):
            with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as dead:
                dead.bind(f"{folder}/1-{tag:024x}")
        world.sub("apus", "Square", count=2000, timeout=60, extra=own).finish(90)
        pub.kill()


@case("host/restarted-reader/draft-of-a-live-one")
def draft_is_no_death():
    """A starting participant's socket has a draft's name, and refuses connections."""
    with World(two_hosts=True) as world:
        folder = f"{world.directory}/b"
        own = ("-s", "shm=off", "-s", f"stats.directory={folder}")
        sub = world.sub("apus", "Square", count=300, extra=own)
        pub = world.pub("apus", "Square", count=300, rate=100, matched=1, keep_all=True)
        sub.wait_sample()
        (name,) = os.listdir(folder)
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as draft:
            draft.bind(f"{folder}/~{name}")
        world.apus("ls", "--wait", "0.5", *own, host="b").wait(30)
        equal([sample.x for sample in sub.finish()], list(range(1, 301)), "samples")
        pub.finish()
