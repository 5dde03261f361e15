#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs Apus on PCI cards that QEMU emulates, with Cyclone DDS and Fast DDS at the other end,
behind the fq_codel of Debian's kernel, and on an emulated ARM64 machine.
Needs root and the packages of `scripts/setup --release`; downloads Debian's kernel into BUILD/card."""

import os
import sys

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "interop"))

import cases_arm64  # noqa: E402, F401
import cases_card  # noqa: E402, F401  (importing registers the cases)
import cases_card_nictest  # noqa: E402, F401
import cases_card_queue  # noqa: E402, F401
from lib.runner import main  # noqa: E402

sys.exit(main(__doc__, "card/"))
