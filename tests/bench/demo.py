#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the demo runs to its end, and shows the delay over each transport or says why DPDK cannot run.

Method: runs all its parts on this build, and then the bursty market on a view of the build without the DPDK plug-in.
No time is judged.

Usage: tests/bench/demo.py BUILD with-dpdk|without-dpdk
"""

import argparse
import contextlib
import io
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BUILD, HAS_DPDK = Path(sys.argv[1]).resolve(), sys.argv[2] == "with-dpdk"
LIB = Path(__file__).resolve().parents[2] / "scripts" / "lib"
sys.dont_write_bytecode = True
sys.path.insert(0, str(LIB))
import demo_view  # noqa: E402

DELAYS = r"( +\d+\.\d [um]s){2}\n"
LEFT_OUT = r" +left out: .*DPDK transport cannot be loaded.*\n"


class Demo(unittest.TestCase):
    def check_delays(self, text, port):
        self.assertRegex(text, f"  shared memory{DELAYS}  DPDK on memif{port}  UDP on loopback{DELAYS}")

    def test_all_parts_ignore_the_users_settings(self):
        done = subprocess.run([LIB / "demo_view.py", "--build", BUILD, "--seconds", "3"], stdout=subprocess.PIPE,
                              text=True, env=os.environ | {"APUS_DPDK_MTU": "no number"})
        print(done.stdout)
        self.assertEqual(done.returncode, 0)
        self.check_delays(done.stdout, DELAYS if HAS_DPDK else LEFT_OUT)

    def test_goes_on_without_dpdk(self):
        with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as text:
            Path(folder, "examples").symlink_to(BUILD / "examples")
            part = demo_view.Latency(argparse.Namespace(build=folder, seconds=1, plain=True, lossy=False), folder)
            try:
                self.assertTrue(part.run())
            finally:
                part.stop_all()
        self.check_delays(text.getvalue(), LEFT_OUT)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
