#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: large programs that were built with a release work with today's library.

Method: build the release from the history. Its tests of the C++ classes run with today's library. They
compile with today's headers, and with the C++ types that the release generated, without a warning.
The programs of its manual are built with its headers and its IDL compiler, and run with today's library.

Usage: test_binaries.py LIBRARY INCLUDE_DIR BUILD_DIR
"""
import os
import subprocess
import sys
from pathlib import Path

import isolation
from interface import RELEASE, run

isolation.enter_or_skip()
library, include, today = (Path(word).resolve() for word in sys.argv[1:])
built = subprocess.run([RELEASE.parents[2] / "scripts/lib/release"], stdout=subprocess.PIPE, text=True)
if built.returncode:
    sys.exit(built.returncode)
build = Path(built.stdout.strip())
os.environ["LD_LIBRARY_PATH"] = str(library.parent)
for name in ("test_wrappers", "test_values", "test_porting"):
    assert f"=> {library.parent}/libapus.so" in run("ldd", build / "tests/cpp" / name), "it loads its own library"
    run(build / "tests/cpp" / name)
    run("g++", "-std=c++17", "-fsyntax-only", "-Wall", "-Werror", "-I", include, "-I", build.parent,
        "-I", build / f"tests/cpp/{name}.p", build.parent / f"tests/cpp/{name}.cc")
subprocess.run([RELEASE.parents[1] / "docs/examples.py", "--built-with", build, today,
                *sorted(RELEASE.glob("manual/*.md"))], check=True)
