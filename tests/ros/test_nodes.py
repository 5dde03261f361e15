#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes and commands against stand-ins for ROS on both vendors. Usage: as tests/record/rig.py."""

import pathlib
import re

from common import Skip, apus, equal, main, program, wait_for
from test_types import HASHES

ONE = ("--json", "--count", 1, "--timeout", 30)
STRING = ("--type", "std_msgs/msg/String")
ADD = ("/add_two_ints", "--timeout", 30)
LATCHED = ("--qos", "durability=transient_local", "--linger", 60)


def prints(process, text):
    wait_for(lambda: text in process.out, f"{text!r} from {process.argv}")


def first(process):
    return process.wait().lines()[0]["data"]


def topics_and_graph(rig, vendor, distro):
    apus(rig, "pub", "early", *STRING, *LATCHED, '{"data":"before"}', ROS_DISTRO=distro)
    equal(first(apus(rig, "sub", "/early", *ONE, ROS_DISTRO=distro)), {"data": "before"})
    peer = program(rig, "node_" + vendor)
    equal(first(apus(rig, "sub", "/early_back", *ONE, ROS_DISTRO=distro)), {"data": "before"})
    equal(first(apus(rig, "sub", "/latched", *ONE, ROS_DISTRO=distro)), {"data": "kept"})
    back = apus(rig, "sub", "/chatter_back", "--filter", "data = 'b'", *ONE, ROS_DISTRO=distro)
    apus(rig, "pub", "/chatter", *STRING, "--rate", 20, "--count", 1000, '{"data":"a"}', '{"data":"b"}',
         ROS_DISTRO=distro)
    equal(first(back), {"data": "b"})
    prints(peer, f"node / apus_{rig.processes[0].child.pid} 0 1")
    wanted = [{"kind": "node", "name": "/" + vendor, "vendor": {"cyclone": "Cyclone DDS"}.get(vendor, "Fast DDS")},
              {"kind": "topic", "name": "/latched", "type": STRING[1], "publishers": 1, "subscriptions": 0},
              {"kind": "service", "name": ADD[0], "type": "example_interfaces/srv/AddTwoInts", "servers": 1,
               "clients": 0}]

    def is_listed():
        rows = apus(rig, "ls", "--json", ROS_DISTRO=distro).wait().lines()
        return all(row in rows for row in wanted)
    wait_for(is_listed, "full listing")
    return peer


def test_topics_and_graph_with_cyclone(rig):
    peer = topics_and_graph(rig, "cyclone", "jazzy")
    prints(peer, "data enclave=/;")
    prints(peer, f"data typehash=RIHS01_{HASHES[STRING[1]]};")
    prints(peer, "data typehash=RIHS01_91a0593bacdcc50ea9bdcf849a938b128412cc1ea821245c663bcd26f83c295e;")


def test_topics_and_graph_with_fastdds(rig):
    topics_and_graph(rig, "fastdds", "humble")


def call_server(rig, vendor, distro):
    program(rig, "node_" + vendor)
    equal(apus(rig, "call", *ADD, '{"a":2,"b":3}', ROS_DISTRO=distro).wait().lines(), [{"sum": 5}])
    program(rig, "robot", "call", ROS_DISTRO=distro).wait()
    program(rig, "robot", "frames", ROS_DISTRO=distro).wait()


def test_calls_and_frames_with_cyclone(rig):
    call_server(rig, "cyclone", "jazzy")


def test_calls_and_frames_with_fastdds(rig):
    call_server(rig, "fastdds", "humble")


def test_one_server_answers_every_vendor(rig):
    server = program(rig, "robot", "serve", 9, ROS_DISTRO="humble")
    equal(apus(rig, "call", *ADD, '{"b":3}').wait().lines(), [{"sum": 3}])
    program(rig, "robot", "call").wait()
    for vendor, sees in (("fastdds", "node /arm robot 1 1"), ("cyclone", "data serviceid=")):
        client = program(rig, "node_" + vendor, "call")
        prints(client, "sum 42")
        prints(client, sees)
        client.kill()
    server.wait()


def test_secured_nodes_know_the_vendor_that_their_guids_hide(rig):
    folder = pathlib.Path(rig.apus).parent.parent / "control/security"
    if not (folder / "libapus-security.so").exists():
        raise Skip("built without DDS Security")
    found = {"LD_LIBRARY_PATH": str(folder)}  # AddressSanitizer's dlopen() ignores the library's run path
    rig.spawn(rig.apus, "keys", "create", "keys", "a", "b").wait()
    program(rig, "robot", "serve", 1, APUS_SECURITY_ENCLAVE="keys/enclaves/a", **found)
    call = apus(rig, "call", *ADD, '{"b":3}', APUS_SECURITY_ENCLAVE="keys/enclaves/b", **found)
    equal(call.wait().lines(), [{"sum": 3}])


def test_servers_of_different_layouts_get_no_request(rig):
    program(rig, "node_cyclone")
    program(rig, "robot", "serve", 1)
    assert "would misread" in program(rig, "robot", "call", 2).wait(1).err


def test_mistakes_and_time_outs(rig):
    assert "no server" in apus(rig, "call", "/none", "--type", "example_interfaces/srv/AddTwoInts",
                               "--timeout", 0.1).wait(1).err
    assert "nobody writes" in apus(rig, "sub", "/none", "--timeout", 0.1).wait(1).err
    assert "no ROS name" in apus(rig, "pub", "/a b", *STRING, "{}").wait(2).err
    assert "needs --type" in apus(rig, "pub", "/a", "{}").wait(2).err
    assert "typo" in apus(rig, "pub", "/a", *STRING, '{"typo":1}').wait(2).err
    assert "ROS_DOMAIN_ID" in apus(rig, "ls", ROS_DOMAIN_ID="x").wait(2).err


def test_messages_use_ros_names(rig):
    apus(rig, "pub", "/arm/state", *STRING, "--qos", "reliability=best_effort", "--linger", 60,
         "--wait-matched", 0, "{}")
    recorder = apus(rig, "record", "-o", "bag.mcap", "--filter", "nothing = 1").says("recording")
    short = ("--qos", "reliability=reliable", "--count", 1, "--timeout", 2)
    for process, code, text in (
            (apus(rig, "sub", "/none", "--timeout", 0.1), 1, "nobody writes /none;"),
            (apus(rig, "call", "/none", "--timeout", 0.1), 1, "nobody serves /none;"),
            (apus(rig, "pub", "/a", *STRING, "--timeout", 0.1, "--dispose", "{}"), 2, "std_msgs/msg/String has no key"),
            (apus(rig, "sub", "/arm/state", "--filter", "nothing = 1"), 2, "nothing"),
            (apus(rig, "sub", "/arm/stat", *STRING, *short), 1, '/arm/stat was found; did you mean "/arm/state"'),
            (apus(rig, "sub", "/arm/state", "--type", "std_msgs/msg/Float64", *short), 1, '"std_msgs/msg/String"'),
            (apus(rig, "sub", "/arm/state", *STRING, *short), 1, '"/arm/state"'),
            (recorder.stop(), 0, "recording /arm/state (std_msgs/msg/String)")):
        said = process.wait(code).err
        assert text in said and not re.search(r"dds_|\br[tqr]/", said), said
    assert " rt/none/bag.mcap" in apus(rig, "record", "-o", "rt/none/bag.mcap").wait(3).err


def test_a_latched_subscription_keeps_a_message_of_each_publisher(rig):
    program(rig, "robot", "latch").wait()


def test_a_subscription_takes_the_options_of_any_reader(rig):
    program(rig, "robot", "watch").wait()


def test_another_definition_does_not_match(rig):
    (rig.dir / "std_msgs/msg").mkdir(parents=True)
    (rig.dir / "std_msgs/msg/String.msg").write_text("string text")
    pub = apus(rig, "pub", "/a", *STRING, "--qos", "durability=transient_local", "--linger", 60, "{}")
    assert "hash" not in apus(rig, "sub", "/a", *ONE).wait().err
    apus(rig, "sub", "/a", *ONE, "--msg-path", ".").says("does not match writer")
    pub.says("type hashes differ; use the same interface files on both sides, or override with the reader's QoS")
    apus(rig, "sub", "/a", *ONE, "--msg-path", ".", "--qos", "durability=transient_local,reliability=reliable,"
         "ignore_member_names=on").wait()
    assert "type hash differs" in apus(rig, "record", "-o", "a.mcap", "--count", 1, "--msg-path", ".").wait().err


def test_the_recorder_announces_the_hash_and_writes_schemas(rig):
    for name, text in (("unique_identifier_msgs/msg/UUID.msg", "uint8[16] uuid"),
                       ("p/action/Go.action", "---\n---\nwstring[] words\ndemo/Everything all")):
        (rig.dir / name).parent.mkdir(parents=True)
        (rig.dir / name).write_text(text)
    recorder = apus(rig, "record", "-o", "a.mcap", "--msg-path", ".")
    apus(rig, "pub", "/go", "--msg-path", ".", "--type", "p/action/Go_FeedbackMessage",
         '{"feedback":{"words":["é"]}}').wait()
    # The recorder also takes a publisher of another definition.
    (rig.dir / "other/p/action").mkdir(parents=True)
    (rig.dir / "other/p/action/Go.action").write_text("---\n---")
    apus(rig, "pub", "/go", "--msg-path", "other", "--msg-path", ".", "--type",
         "p/action/Go_FeedbackMessage", "{}").wait()
    recorder.stop()
    feedback = rig.samples("a.mcap")[0]["data"]["feedback"]
    equal((feedback["words"], feedback["all"]["default"]), (["é"], -3))


def test_pub_fills_defaults_and_sub_follows_sensor_data(rig):
    apus(rig, "pub", "/all", "--type", "demo/msg/Everything", "--qos", "reliability=best_effort", "--rate", 20,
         "--count", 1000, '{"part":{"n":4},"more":[{}]}')
    data = first(apus(rig, "sub", "/all", *ONE))
    equal([data[key] for key in ("part", "more", "default", "words")] + [data["parts"][1]],
          [{"w": 1, "n": 4}, [{"w": 1, "n": 0}], -3, ["a,b", "c]"], {"w": 1, "n": 0}])


def test_an_image_between_processes_is_not_copied(rig):
    viewer = program(rig, "robot", "view", APUS_SHM_LEND="all")
    program(rig, "robot", "lend")
    viewer.wait()


def test_the_control_loop_answers_without_allocating(rig):
    loop = program(rig, "control_loop")
    apus(rig, "pub", "/joint_states", "--type", "sensor_msgs/msg/JointState", "--rate", 100, "--count", 5000,
         '{"name":["elbow"],"position":[0.5]}')
    lines = apus(rig, "sub", "/joint_commands", "--json", "--count", 50, "--timeout", 30).wait().lines()
    equal({(*line["data"]["name"], *line["data"]["effort"]) for line in lines}, {("elbow", -10)})
    assert "allocated" not in loop.stop().err, loop.err


def test_a_misspelt_restriction_to_this_host_is_refused(rig):
    assert "use 1 or 0" in apus(rig, "ls", ROS_LOCALHOST_ONLY="true").wait(2).err


if __name__ == "__main__":
    main(globals())
