# SPDX-License-Identifier: Apache-2.0
"""What the ROS tests add to the rig of tests/record."""

import importlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
SHARE = HERE / "share"
sys.path += [str(HERE.parent / "record"), str(HERE.parent / "fuzz")]
base = importlib.import_module("rig")
Skip, equal, main, wait_for = base.Skip, base.equal, base.main, base.wait_for


def environment(rig, **more):
    cyclone = (f'<Domain id="{rig.domain}"><General><Interfaces><NetworkInterface name="lo"/></Interfaces>'
               '</General><Discovery><ParticipantIndex>auto</ParticipantIndex>'
               '<Peers><Peer address="127.0.0.1"/></Peers></Discovery></Domain>')
    return {"ROS_DOMAIN_ID": str(rig.domain), "ROS_LOCALHOST_ONLY": "1", "ROS_DISTRO": "jazzy",
            "AMENT_PREFIX_PATH": f"/nowhere:{HERE}", "CYCLONEDDS_URI": cyclone, **more}


def program(rig, name, *words, **more):
    path = pathlib.Path(rig.apus).parent.parent / "tests/ros" / name
    if not path.exists():
        raise Skip(f"{name} is not built")
    return rig.spawn(path, *words, env=environment(rig, **more))


def apus(rig, command, *words, **more):
    return rig.spawn(rig.apus, command, "--ros", *words, env=environment(rig, **more))
