# SPDX-License-Identifier: Apache-2.0
"""User data, domain tags, and request and reply with the peers that have them. tshark sees all traffic."""

import os

import cases_large
from lib import capture
from lib.runner import case, equal, expect
from lib.world import VENDOR, Paths, World


def start(world, impl, word, **settings):
    program = os.path.join(Paths.build, "tests", "interop", "peers", "service-" + impl)
    env = dict(os.environ, APUS_PARTICIPANT_USER_DATA="apus", **settings)
    return world.start([program, word], f"{impl} {word}", env=env)


def await_lines(process, *lines):
    for line in lines:
        process.wait_event(lambda event, line=line: event.get("text") == line, line)


def with_fastdds(fast_role, apus_role):
    with World() as world:
        traffic = world.capture()
        apus, fast = start(world, "apus", apus_role), start(world, "fastdds", fast_role)
        await_lines(apus if apus_role == "client" else fast, "reply 1 2", "reply 2 4", "reply 3 6")
        await_lines(apus, "participant fast", "writer u tt ggg")
        await_lines(fast, "participant apus", "writer user topic group")
        world.stop_captures()
        capture.check_ours(traffic)


case("service/fastdds-calls-apus")(lambda: with_fastdds("client", "server"))
case("service/apus-calls-fastdds")(lambda: with_fastdds("server", "client"))


@case("service/fragments-carry-both-ids")
def fragments_carry_both_ids():
    """Whoever reads, each fragment has the identity under both parameter ids, and still fits one packet."""
    sizes = "1300-1340:4,20000"
    with World(two_hosts=True) as world:
        traffic = world.capture(everything=True)
        for reader in ("apus", "cyclone", "fastdds"):
            sub = cases_large.start(world, reader, "sub", "b", sizes, "--linger", 0.2)
            pub = cases_large.start(world, "apus", "pub", "a", sizes, "--related", "--linger", 0)
            cases_large.exact(sub.wait(60), sizes)
            pub.wait(60)
        world.stop_captures()
        ours = f"rtps.vendorId == {VENDOR['apus']} && rtps.sm.id == 0x16"
        fragments = [row[0] for row in capture.tshark_fields(traffic, ours, ["udp.payload"])]
        expect(len(fragments) > 45, f"only {len(fragments)} fragments")
        equal([text for text in fragments if "83001800" not in text or "0f801800" not in text], [], "without both ids")
        equal(capture.tshark_fields(traffic, "ip.flags.mf == 1", ["frame.number"]), [], "IP fragments")


@case("service/cyclone-data-and-tag")
def cyclone_data_and_tag():
    with World() as world:
        traffic = world.capture()
        others = [start(world, "apus", "server"), start(world, "apus", "server", APUS_DOMAIN_TAG="blue")]
        cyclone, apus = start(world, "cyclone", "red"), start(world, "apus", "server", APUS_DOMAIN_TAG="red")
        await_lines(apus, "participant cyclone", "writer u tt ggg")
        await_lines(cyclone, "participant apus", "writer user topic group", "reader user topic group")
        world.stop_captures()
        for process in others + [cyclone]:
            process.poll_events()
        expect(not any(process.events for process in others), "Apus discovered another tag")
        expect(sum(event.get("text") == "participant apus" for event in cyclone.events) == 1,
               "Cyclone DDS discovered another tag")
        capture.check_ours(traffic)
