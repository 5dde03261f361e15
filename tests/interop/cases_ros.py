# SPDX-License-Identifier: Apache-2.0
"""ROS's variables for discovery. Each node is an `apus pub --ros` or an `apus sub --ros`."""

import itertools
import json
import os
import sys

from cases_server import Servers
from lib.runner import case, equal
from lib.world import Paths, World

OTHER = {"a": "b", "b": "a"}
# Binds the discovery ports of all standard indexes.
OCCUPY = """import socket, time
held = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(120)]
for index in range(120):
    held[index].bind(("", 7410 + 2 * index))
print("{}", flush=True)
time.sleep(120)"""


def node(world, host, command, *words, topic="/names", **variables):
    env = {name: value for name, value in os.environ.items() if not name.startswith("ROS_")}
    env.update({"ROS_" + name: value for name, value in variables.items()}, APUS_SHM="off",
               AMENT_PREFIX_PATH=os.path.join(Paths.source, "tests", "ros"))
    return world.start([Paths.program("apus"), command, "--ros", topic, "--type", "std_msgs/msg/String",
                        "--qos", "reliability=reliable,durability=transient_local,history=keep_all", *words],
                       command, host, env=env)


def talker(world, host, name, **variables):
    node(world, host, "pub", "--linger", "120", json.dumps({"data": name}), **variables)


def listener(world, host, **variables):
    return node(world, host, "sub", "--json", **variables)


def heard(process):
    process.poll_events()
    return {event["data"]["data"] for event in process.events if "data" in event}


def hears(process, name):
    process.wait_event(lambda event: event.get("data") == {"data": name}, name, 60)


def should_meet(one, other):
    """The tables of ROS's "Improved Dynamic Discovery"."""
    hosts, ranges, peers = zip(one, other)
    return "OFF" not in ranges and (hosts[0] == hosts[1] or any(peers) or set(ranges) == {"SUBNET"})


@case("ros/ranges-and-static-peers", extended=True)
def ranges():
    with World(two_hosts=True) as world:
        kinds = list(itertools.product("ab", ("OFF", "LOCALHOST", "SUBNET"), (False, True)))
        listeners = {}
        for kind in kinds:
            host, reach, has_peer = kind
            variables = {"AUTOMATIC_DISCOVERY_RANGE": reach,
                         "STATIC_PEERS": f";{world.interface[OTHER[host]]};" * has_peer}
            talker(world, host, str(kind), **variables)
            if host == "b":
                listeners[kind] = listener(world, host, **variables)
        expected = {kind: {str(other) for other in kinds if should_meet(kind, other)} for kind in listeners}
        for kind, process in listeners.items():
            for name in expected[kind]:
                hears(process, name)
        equal({kind: heard(process) for kind, process in listeners.items()}, expected, "the talkers heard")


@case("ros/beyond-120-processes", extended=True)
def crowded_host():
    """The nodes of host a have the indexes 120 to 122. Host b also names peers that are off or unusable."""
    local = {"AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}
    with World(two_hosts=True) as world:
        world.start([sys.executable, "-c", OCCUPY], "occupy").wait_event(lambda _: True, "ports")
        for name in "xy":
            talker(world, "a", name, **local)
        peers = ";".join([f"10.77.0.{n}" for n in range(10, 30)] + ["fd00::2", "10.9.0.0/24", world.interface["a"]])
        for process in (listener(world, "a", **local), listener(world, "b", STATIC_PEERS=peers, **local)):
            for name in "xy":
                hears(process, name)


@case("ros/localhost-only", extended=True)
def localhost_only():
    with World(two_hosts=True) as world:
        talker(world, "a", "closed", LOCALHOST_ONLY="1", STATIC_PEERS=world.interface["b"])
        hears(listener(world, "a", AUTOMATIC_DISCOVERY_RANGE="LOCALHOST"), "closed")
        remote = listener(world, "b", STATIC_PEERS=world.interface["a"])
        talker(world, "a", "open", AUTOMATIC_DISCOVERY_RANGE="LOCALHOST")
        hears(remote, "open")
        equal(heard(remote), {"open"}, "the talkers heard")


@case("ros/localhost-only-meets-cyclone", extended=True)
def cyclone_on_this_host():
    """Since Iron, Cyclone DDS stays on its network interface, and only names localhost as a peer."""
    uri = ('<General><AllowMulticast>false</AllowMulticast></General><Discovery><ParticipantIndex>auto'
           '</ParticipantIndex><Peers><Peer address="127.0.0.1"/></Peers></Discovery>')
    with World(two_hosts=True) as world:
        world.start([os.path.join(Paths.peers, "tests", "ros", "node_cyclone")], "cyclone",
                    env=dict(os.environ, CYCLONEDDS_URI=uri))
        hears(node(world, "a", "sub", "--json", topic="/latched", LOCALHOST_ONLY="1"), "kept")


@case("ros/discovery-server", extended=True)
def discovery_server():
    with World(two_hosts=True) as world:
        address = Servers(world).address
        talker(world, "a", "multicast")
        talker(world, "a", "client", DISCOVERY_SERVER=f";UDPv4:[{address}]:11811")
        client = listener(world, "b", DISCOVERY_SERVER=address, SUPER_CLIENT="TRUE")
        hears(client, "client")
        equal(heard(client), {"client"}, "the talkers heard")
        listener(world, "b", DISCOVERY_SERVER=f"TCPv4:[{address}]:42100").wait_error("has no TCP")
        listener(world, "b", DISCOVERY_SERVER=address, SUPER_CLIENT="maybe").wait_error("ROS_SUPER_CLIENT")
