# SPDX-License-Identifier: Apache-2.0
"""Runs Cyclone DDS's own benchmark, as a check of what bench/peers/cyclone.c gets out of that library.

The two processes are unpinned, as in its manual. They have the message and buffer sizes of its performance scripts.
"""

import os
import re
import statistics
import subprocess
from pathlib import Path
from typing import Optional

import bench_routes
from compare import Result

LABEL = "Cyclone DDS, UDP, by its ddsperf"
SETTINGS = ('<General><Interfaces><NetworkInterface address="127.0.0.1" multicast="true"/></Interfaces>'
            '<MaxMessageSize>65500B</MaxMessageSize></General>'
            '<Internal><SocketReceiveBufferSize max="6MB"/></Internal>')


def find(build: str) -> Optional[Path]:
    """The ddsperf that was installed with the measured library."""
    linked = subprocess.run(["ldd", bench_routes.program("cyclone", build)], capture_output=True, text=True).stdout
    return next((program for library in re.findall(r"libddsc\S* => (/\S+)", linked)
                 for folder in Path(library).parents[1:3] if (program := folder / "bin" / "ddsperf").exists()), None)


def parse(mode: str, output: str) -> Result:
    """ddsperf reports each second, and its first second includes discovery. Its latency is half a round trip."""
    fields = ({"samples_per_second": (r" rate ([\d.]+) kS/s", 1000)} if mode == "stream" else
              {"p50_ns": (r" 50% ([\d.]+)us", 2000), "p99_ns": (r" 99% ([\d.]+)us", 2000)})
    found = {key: [scale * float(number) for number in re.findall(r"\] 2\.\d+ .*" + pattern, output)]
             for key, (pattern, scale) in fields.items()}
    if not all(found.values()):
        return {"failure": f"ddsperf has not reported a full second: {output[-200:]}"}
    return {key: statistics.median(values) for key, values in found.items()}


def measure(program: Path, mode: str) -> Result:
    other, reporting = ("pub size 64", "sub") if mode == "stream" else ("pong", "ping size 64")
    environment = os.environ | {"CYCLONEDDS_URI": SETTINGS}
    with subprocess.Popen([str(program), "-D10", *other.split()], env=environment, stdout=subprocess.DEVNULL) as side:
        try:
            return parse(mode, subprocess.check_output([str(program), "-D2.05", *reporting.split()], env=environment,
                                                       text=True, timeout=30))
        finally:
            side.kill()
