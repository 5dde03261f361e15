# SPDX-License-Identifier: Apache-2.0
"""Starts the wheel's `apus` command. It lies outside the package, so that it does not import NumPy."""
import os
import signal
import sys


def main() -> None:
    # Python ignores these signals, and the command would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    program = os.path.join(os.path.dirname(os.path.abspath(__file__)), "apus", "bin", "apus")
    os.execv(program, [program, *sys.argv[1:]])
