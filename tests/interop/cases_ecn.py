# SPDX-License-Identifier: Apache-2.0
"""Best-effort samples are ECN-capable on every way through the kernel, and other traffic is not.

Method: a capture shows the ECN field of each datagram to the subscriber. tests/card shows that fq_codel heeds it.
"""

import functools
import os
import re
import subprocess

from cases_security import Keystore
from cases_worker import Behind
from lib import capture
from lib.runner import case, equal, expect
from lib.world import World

NOT_ECT, ECT_0 = "0", "2"
DISCOVERY_PORT, DATA_PORT = "7410", "7411"


def stream(wanted, options=lambda world: (), reader="apus", reliable=False, secure=False, ipv6=False):
    with World(two_hosts=True, ipv6=ipv6) as world:
        use = Keystore(world).use if secure else lambda name: world
        path = world.capture(host="b")
        both = ("--set", "shm=off") + (("--set", "transport.ipv6=on") if ipv6 else ())
        sub = use("b").sub(reader, "Square", count=20, timeout=60, reliable=reliable,
                           extra=both if reader == "apus" else ())
        use("a").pub("apus", "Square", count=6000, matched=1, keep_all=True, rate=100, reliable=reliable,
                     extra=(*options(world), *both))
        expect(len(sub.finish()) >= 20, "too few samples")
        world.stop_captures()
        fields = ["ipv6.tclass.ecn" if ipv6 else "ip.dsfield.ecn", "udp.dstport"]
        source = f"{'ipv6' if ipv6 else 'ip'}.src == {world.interface['a']}"
        # Only the datagrams of samples have an INFO_TS or, when they are encrypted, an SRTPS_PREFIX.
        seen = capture.tshark_fields(path, f"{source} && (rtps.sm.id == 0x09 || rtps.sm.id == 0x33)", fields)
        if reader == "apus":
            equal(next(ecn for ecn, port in seen if port == DATA_PORT), wanted, "ECN of the first sample")
        if reader == "apus" and not secure:  # an encrypted probe of ECN looks like a sample
            equal({ecn for ecn, port in seen if port == DISCOVERY_PORT}, {NOT_ECT}, "ECN of discovery")
        count = sum(ecn == ECT_0 for ecn, _ in seen)
        expect(count >= 20 if wanted == ECT_0 else count == 0, f"{count} datagrams are ECN-capable")


def behind_firewall(reader):
    with World(two_hosts=True) as world:
        rule = "table ip t { chain in { type filter hook input priority 0; ip ecn ect0 counter drop; }; }"
        world.start(["nft", rule], "nft", "b").wait()
        no_shm = ("--set", "shm=off")
        sub = world.sub(reader, "Square", count=100, timeout=60, reliable=False,
                        extra=no_shm if reader == "apus" else ())
        world.pub("apus", "Square", count=6000, matched=1, keep_all=True, rate=100, reliable=False, extra=no_shm)
        expect(len(sub.finish()) >= 100, "too few samples")
        rules = subprocess.run([*world.prefix("b"), "nft", "list", "ruleset"], capture_output=True, text=True,
                               check=True).stdout
        expect(re.search("packets [1-9]", rules), "the firewall has dropped nothing")


def add(name, *words, **keywords):
    case("ecn/" + name, extended=name != "sockets")(functools.partial(stream, *words, **keywords))


add("sockets", ECT_0)
add("ipv6", ECT_0, ipv6=True)
add("sqpoll", ECT_0, lambda world: ("--set", "transport=io_uring",
                                    "--set", f"uring.sqpoll={min(os.sched_getaffinity(0))}"))
add("daemon", ECT_0, lambda world: Behind(world).extra)
add("secure", ECT_0, secure=True)
add("to-cyclone", ECT_0, reader="cyclone")
add("to-fastdds", ECT_0, reader="fastdds")
add("reliable", NOT_ECT, reliable=True)
add("off", NOT_ECT, lambda world: ("--set", "send.ecn=off"))
for peer in ("apus", "cyclone", "fastdds"):
    case("ecn/firewall-" + peer, extended=peer != "cyclone")(functools.partial(behind_firewall, peer))
