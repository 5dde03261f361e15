# SPDX-License-Identifier: Apache-2.0
"""A robot's first steps with default settings: cameras and their viewers, a simulator on loopback, and the tools."""

import functools

import cases_doctor
import cases_large
import cases_links
from lib.network import Network
from lib.process import Process
from lib.runner import case, equal, eventually, expect
from lib.world import Paths, World

LAN = {"a": "192.168.1.1/24", "b": "192.168.1.2/24"}
IMAGE_BYTES = 1920 * 1080 * 3


def images(viewer: Process) -> int:
    viewer.poll_events()
    return sum(event.get("event") == "sample" and event["exact"] for event in viewer.events)


def default_viewer(impl: str) -> None:
    """An image is several times the viewer's socket. A busy machine loses some, but a burst would spoil them all."""
    with World() as world:
        sizes = f"{IMAGE_BYTES}x45"
        viewer = cases_large.start(world, impl, "sub", "a", sizes, "--best-effort", "--timeout", 30)
        cases_large.start(world, "apus", "pub", "a", sizes, "--best-effort", "--rate", 15, "--timeout", 30)
        expect(eventually(lambda: images(viewer) >= 5, 30), f"{images(viewer)} of 45 images")


for vendor in ("cyclone", "fastdds"):
    case(f"robot/default-viewer/{vendor}")(functools.partial(default_viewer, vendor))


def start_simulator(net: Network, *extra: str) -> None:
    """Cyclone DDS on loopback has no multicast. Without peers, it announces itself only in reply."""
    words = [Paths.program("cyclone"), "--topic", "Square", "--interface", "lo", "--timeout", "60", "--count", "6000"]
    net.start([words[0], "pub", *words[1:], "--rate", "100", *extra], "simulator")
    expect(eventually(lambda: ":7410" in net.on("a", "ss", "-uan"), 20), "the simulator has no socket")


@case("robot/simulator-on-loopback")
def simulator_on_loopback() -> None:
    with Network() as net:
        net.link("lan", LAN)
        start_simulator(net)
        equal(len(net.sub("apus", "Square", host="a", count=5, extra=["-s", "interfaces=lo"]).finish()), 5, "samples")


@case("robot/doctor-names-loopback")
def doctor_names_loopback() -> None:
    with Network() as net:
        net.link("lan", LAN)
        start_simulator(net, "--peer", "127.0.0.1", "--lease", "0.5")
        findings, _ = cases_doctor.doctor(net, code=None)
        fixes = [finding.get("fix") or "" for (area, _), finding in findings.items() if area == "peer"]
        expect(any("interfaces=lo" in fix for fix in fixes), str(findings))


@case("robot/equal-networks-do-not-swing")
def equal_networks() -> None:
    """The feed queues on whichever link it takes, so the other link always answers sooner."""
    with Network() as net:
        net.link("lan", LAN)
        net.link("second", {"a": "192.168.2.1/24", "b": "192.168.2.2/24"})
        for device in ("lan", "second"):
            net.limit_rate("a", device, "10mbit")
        stream = cases_links.Stream(net, "reliable", 50000, 240, 30)
        settings = ["lease=2s", "announce.period=500ms"]
        sub = stream.start("sub", "b", settings=settings)
        counters = stream.publish(1, settings)
        stream.expect_all(sub)
        expect(counters["discovery.path_changes"] <= 1, f"{counters['discovery.path_changes']} moves")


@case("robot/ls-names-the-program")
def ls_names_the_program() -> None:
    with Network() as net:
        net.link("lan", LAN)
        robot = net.apus("sub", "Square", "-s", "participant.name=robot", "-s", "announce.period=200ms", host="b")

        def listed() -> list[tuple[str, int]]:
            events = net.apus("ls", "--json").wait(30, 0)
            return [(event["program"], event["pid"]) for event in events if event.get("name") == "robot"]

        expect(eventually(listed, 30), "the robot is not listed")
        equal(listed(), [("apus", robot.pid)], "program and process id")


@case("robot/pub-names-its-default-type")
def pub_names_its_default_type() -> None:
    with World() as world:
        pub = world.apus("pub", "Drive", '{"speed":1.5}')
        pub.wait(30, 2)
        expect("ShapeType" in pub.errors and "--idl" in pub.errors, pub.errors)
