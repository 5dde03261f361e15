# SPDX-License-Identifier: Apache-2.0
"""TRANSPORT_PRIORITY reaches the IP header on every transport.

Method: a stream crosses a lossy link. In the capture, every submessage of the stream must have its DSCP, in
both directions, and discovery must have none. The two ECN bits stay 0, because filters compare the whole byte.
"""

import functools
import os

import cases_dpdk
from cases_worker import Behind
from lib import capture
from lib.runner import case, equal
from lib.world import World

COUNT = 100
IPV6 = ("--set", "transport.ipv6=on")


def stream(options, reliable=True, **world_words):
    with World(two_hosts=True, loss=5, **world_words) as world:
        path = world.capture(host="b")
        both = ("--set", "shm=off", "--set", "send.dscp=5=26") + (IPV6 if world.ipv6 else ())
        sub = world.sub("apus", "Orders", count=COUNT, timeout=20, reliable=reliable, extra=both)
        world.pub("apus", "Orders", count=COUNT if reliable else 600 * COUNT, matched=1, keep_all=True, rate=1000,
                  extra=(*options(world), *both), extra_qos=["transport_priority=7"])
        equal(len(sub.finish()), COUNT, "samples")
        world.stop_captures()
        fields = ["ipv6.tclass" if world.ipv6 else "ip.dsfield", "udp.dstport"]
        seen = capture.tshark_fields(path, "rtps && udp.dstport >= 7410", fields)
        equal({(int(byte, 0), port) for byte, port in seen}, {(0, "7410"), (26 << 2, "7411")},
              "classes of discovery and of the stream")


def add(name, options, **world_words):
    case("priority/" + name)(functools.partial(stream, options, **world_words))


add("sockets", lambda world: ())
add("best-effort", lambda world: (), reliable=False)
add("sockets-ipv6", lambda world: (), ipv6=True)
add("io-uring", lambda world: ("--set", "transport=io_uring",
                               "--set", f"uring.sqpoll={min(os.sched_getaffinity(0))}"))
add("daemon", lambda world: Behind(world).extra)
add("dpdk", lambda world: cases_dpdk.config(world, "af_packet"), bare=True)
add("dpdk-ipv6", lambda world: cases_dpdk.config(world, "af_packet", *cases_dpdk.IPV6), bare=True, ipv6=True)
