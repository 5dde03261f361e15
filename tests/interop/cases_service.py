# SPDX-License-Identifier: Apache-2.0
"""User data, domain tags, and request and reply with the peers that have them. tshark sees all traffic."""

import os

from lib import capture
from lib.runner import case, expect
from lib.world import Paths, World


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
