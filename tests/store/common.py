# SPDX-License-Identifier: Apache-2.0
"""The rig of tests/record, for the tests of the store. Each test program imports this module first."""

import importlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "record"))
base = importlib.import_module("rig")
PATIENCE_S, RELIABLE, Process, Skip = base.PATIENCE_S, base.RELIABLE, base.Process, base.Skip
equal, main, shape, wait_for = base.equal, base.main, base.shape, base.wait_for
