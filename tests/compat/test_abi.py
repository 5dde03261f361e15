#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: a program built against a release finds the same symbols, layouts and constants today.

Method: abidiff compares its abi.xml with today's public interface (interface.py). The compiler
checks that the released macros, enumerators and member names still exist with their values. Then
the check is given altered headers, and must report each alteration.

Usage: test_abi.py LIBRARY INCLUDE_DIR           checks
       test_abi.py LIBRARY INCLUDE_DIR --record  prints the abi.xml of a release
"""
import re
import shutil
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ElementTree
from pathlib import Path

import interface
from interface import RELEASE, REMOVED, VERSION, run

# The header, its text, the altered text.
BREAKS = [
    ("participant.h", "struct apus_stat {", "struct apus_stat {\n\tint added;"),
    ("type.h", "struct apus_blob {", "struct apus_blob {\n\tdouble added;"),
    ("core.h", "APUS_EPERM = -18", "APUS_EPERM = -99"),
    ("core.h", "apus_strerror(int ", "apus_strerror(long "),
    ("type.h", "#define APUS_OPS_MAX 256", "#define APUS_OPS_MAX 512"),
    ("config.h", "const char *unit;", "const char *renamed;"),
]


def source_assertions():
    """What source code may rely on, and abidiff does not see or takes for harmless."""
    macros = run("gcc", "-dM", "-E", "-I", RELEASE / "include", "-xc", "-",
                 input=interface.include_all(RELEASE / "include"))
    for name, value in re.findall(r"^#define (APUS_(?!API|VERSION_)\w+) (?!static )(.+)$", macros, re.M):
        if name in REMOVED:
            continue
        # A mask of all statuses may gain a new status.
        holds = f"({name} & {value}) == {value}" if name.endswith("_MASK") else f"{name} == {value}"
        yield f'_Static_assert({holds}, "{name}");'
    abi = ElementTree.parse(RELEASE / "abi.xml")
    for enumerator in abi.iter("enumerator"):
        if enumerator.get("name") not in REMOVED:
            yield f'_Static_assert({enumerator.get("name")} == {enumerator.get("value")}, "value");'
    for struct in (struct for struct in abi.iter("class-decl") if struct.get("name") not in REMOVED):
        for member in struct.iterfind("data-member/var-decl"):
            if struct.get("name").startswith("apus_") and not re.match("reserved|$", member.get("name")):
                yield f'_Static_assert(offsetof(struct {struct.get("name")}, {member.get("name")}) >= 0, "name");'


def differences(symbols, include, folder):
    stub = interface.build(include, symbols, folder)
    # A symbol that has a newer default version keeps its old code, whose types have left the headers.
    hidden = [*REMOVED, *(symbol.name for symbol in symbols if not symbol.is_default)]
    (folder / "superseded").write_text("".join(f"[suppress_function]\n  symbol_name = {name}\n" for name in hidden) +
                                       "".join(f"[suppress_variable]\n  name = type_{name}\n" for name in REMOVED))
    checks = [
        subprocess.run(["abidiff", "--no-default-suppression", "--no-architecture", "--no-added-syms",
                        "--suppressions", folder / "superseded", "--suppressions",
                        RELEASE.parent / "accepted.abignore", RELEASE / "abi.xml", stub],
                       capture_output=True, text=True),
        subprocess.run(["gcc", "-fsyntax-only", "-w", "-I", include, "-xc", "-"], capture_output=True, text=True,
                       input=interface.include_all(include) + "\n".join(source_assertions())),
    ]
    return "".join(f"{done.args[0]}: {done.stdout}{done.stderr}" for done in checks if done.returncode)


def check_library(library, include, scratch):
    symbols, released = interface.symbols_of(library), interface.released_symbols()
    missing = {symbol[:2] for symbol in released if symbol.name not in REMOVED} - {symbol[:2] for symbol in symbols}
    assert not missing, f"the library no longer exports {sorted(missing)}"
    assert "[libapus.so.0]" in run("readelf", "--dynamic", library), "the soname has changed"
    report = differences(symbols, include, scratch / "today")
    assert not report, f"programs built against release {VERSION} break:\n{report}"
    print(f"{len(released)} symbols of release {VERSION} are compatible")


def check_includes(include):
    """A declaration may move to another header, if its old header includes that one.

    The baseline's apus.h counts without its internal headers, which are compared by themselves.
    """
    def names(folder, header):
        source = (folder / "apus" / header.name).read_text()
        source = re.sub(r"/\* Internal: .*\n(#include .*\n)+", "", source) if header.name == "apus.h" else source
        text = run("gcc", "-E", "-P", "-dD", "-I", folder, "-xc", "-", input=source)
        return set(re.findall(r"\b(?:apus_\w+(?=\(| \{)|APUS_\w+)", text))

    for header in (path for path in (RELEASE / "include/apus").glob("*.h") if path.name not in REMOVED):
        lost = names(RELEASE / "include", header) - names(include, header) - REMOVED
        assert not lost, f"<apus/{header.name}> no longer declares {sorted(lost)}"


def check_the_check(scratch):
    for number, (header, text, altered) in enumerate(BREAKS):
        include = shutil.copytree(RELEASE / "include", scratch / f"include{number}")
        path = include / "apus" / header
        path.write_text(path.read_text().replace(text, altered))
        assert differences(interface.released_symbols(), include, scratch / f"altered{number}"), f"missed: {altered}"


def main():
    library, include = (Path(word).resolve() for word in sys.argv[1:3])
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        if sys.argv[3:] == ["--record"]:
            stub = interface.build(include, interface.symbols_of(library), scratch / "release")
            print(run("abidw", "--no-corpus-path", "--no-comp-dir-path", "--no-show-locs", "--no-architecture",
                      "--no-elf-needed", stub), end="")
            return
        check_library(library, include, scratch)
        check_includes(include)
        check_the_check(scratch)


if __name__ == "__main__":
    main()
