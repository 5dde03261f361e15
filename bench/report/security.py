# SPDX-License-Identifier: Apache-2.0
"""Measures market data over UDP with DDS Security, against the same implementation without it."""

import argparse
import sys
import tempfile
from pathlib import Path

import compare
import network
import topics

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts" / "lib"))
import enclaves  # noqa: E402

GOVERNANCES = {"messages encrypted": enclaves.MESSAGES, "sros2's default": enclaves.SROS2}
PROGRAMS = {"Apus": "apus", "Cyclone DDS": "cyclone", "Fast DDS": "fastdds"}


def main(chosen: argparse.Namespace, build: str) -> int:
    with tempfile.TemporaryDirectory() as folder:
        environments: dict[str, dict[str, str]] = {"unsecured": {}}
        for number, (label, kinds) in enumerate(GOVERNANCES.items()):
            environments[label] = enclaves.create(Path(build), Path(folder, str(number)), kinds)
        rows = [compare.Row("market data", f"{name}, {label}", program,
                            network.TOPICS["market data"] + (network.UDP if program == "apus" else []),
                            f"{name}, unsecured" if environment else "", environment=environment)
                for name, program in PROGRAMS.items() for label, environment in environments.items()]
        rows[-1].modes = ("latency",)  # Fast DDS 2.9.1 fails an assertion of its own in a stream with sros2's default
        return compare.main(compare.Group(lambda _: rows, topics.GROUPS["topics"].columns), chosen, build)
