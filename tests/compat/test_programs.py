#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the programs and the generated code of a release run against today's library.

Method: each program is built twice. The first binary is the one that a user of the release has: it is
compiled against the stored headers and linked against the released symbol versions. The second is
the same source compiled against today's headers. Both run with today's library. The application
with generated types is also built from what today's IDL back-end makes of the stored IDL file.

Usage: test_programs.py LIBRARY INCLUDE_DIR [IDLC_PLUGIN]
"""
import os
import sys
import tempfile
from pathlib import Path

import interface
import isolation
from interface import FLEET_IDL, RELEASE, run

FLEET_PROGRAM = RELEASE.parent / "fleet_program.c"


def compiled(output, include, library, *sources):
    run("gcc", "-std=c11", "-Wall", "-Wextra", "-Wno-missing-field-initializers", "-Werror", "-I", include,
        *sources, library, "-o", output)
    return output


def main():
    isolation.enter_or_skip()
    library, include, *plugin = (Path(word).resolve() for word in sys.argv[1:])
    os.environ["LD_LIBRARY_PATH"] = str(library.parent)
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        released = interface.build(RELEASE / "include", interface.released_symbols(), scratch / "release")
        for kind, against in (("old-binary", (RELEASE / "include", released)), ("recompiled", (include, library))):
            run(compiled(scratch / f"{kind}-sum", *against, RELEASE / "sum_filter.c"))
            run(compiled(scratch / f"{kind}-fleet", *against, "-I", RELEASE, FLEET_PROGRAM, RELEASE / "fleet.c"))
            print("ok", kind)
        if plugin:
            run("idlc", "-l", plugin[0], "-o", scratch, FLEET_IDL)
            run(compiled(scratch / "regenerated", include, library, "-I", scratch, FLEET_PROGRAM, scratch / "fleet.c"))
            print("ok regenerated")


if __name__ == "__main__":
    main()
