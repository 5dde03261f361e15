# SPDX-License-Identifier: Apache-2.0
"""Builds a library with the interface of libapus and no code, from public headers and a symbol list.

Its debug information holds the public types and nothing else. So the ABI check neither sees private
structs nor depends on the options of the build under test.
"""
import collections
import re
import subprocess
import xml.etree.ElementTree as ElementTree
from pathlib import Path

# The baseline: the release that the tests compare with.
VERSION = "0.8"
RELEASE = Path(__file__).resolve().with_name("v" + VERSION)
FLEET_IDL = RELEASE.with_name("fleet.idl")
REMOVED = {line for line in RELEASE.with_name("removed.txt").read_text().splitlines() if not line.startswith("#")}
Symbol = collections.namedtuple("Symbol", "name version is_default is_function")


def stored_lines(name):
    """The lines of a file of the baseline that name nothing removed."""
    return {line for line in (RELEASE / name).read_text().splitlines() if REMOVED.isdisjoint(line.split())}


def run(*argv, **options):
    done = subprocess.run([str(word) for word in argv], capture_output=True, text=True, timeout=120, **options)
    assert done.returncode == 0, f"{' '.join(map(str, argv))}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def symbols_of(library):
    found = re.findall(r"^\S+ ([A-Za-z]) (\w+)(@@?)(\S+)$", run("nm", "-D", "--defined-only", library), re.M)
    return [Symbol(name, version, at == "@@", kind in "TWi") for kind, name, at, version in found if kind != "A"]


def released_symbols():
    return [Symbol(symbol.get("name"), symbol.get("version"), True, symbol.get("type") == "func-type")
            for symbol in ElementTree.parse(RELEASE / "abi.xml").iter("elf-symbol") if symbol.get("version")]


def include_all(include):
    return "".join(f"#include <apus/{header.name}>\n" for header in sorted(Path(include, "apus").glob("*.h")))


def build(include, symbols, folder):
    """Returns folder/libapus.so, which has the default version of each symbol."""
    folder.mkdir()
    source = include_all(include)
    run("gcc", "-fsyntax-only", "-aux-info", folder / "prototypes", "-I", include, "-xc", "-", input=source)
    prototypes = {name: text for text, name in
                  re.findall(r"\*/ extern (.*?\b(apus_\w+) \((?!\*).*);", (folder / "prototypes").read_text())}
    versions = collections.defaultdict(list)
    for symbol in (symbol for symbol in symbols if symbol.is_default):
        versions[symbol.version].append(symbol.name)
        source += (prototypes[symbol.name] + " {}\n" if symbol.is_function else
                   f"__typeof__({symbol.name}) {symbol.name};\n")
    # Some types are in no prototype: samples, flags and result codes. A variable makes each visible.
    headers = "".join(header.read_text() for header in sorted(Path(include, "apus").glob("*.h")))
    in_prototypes = set(re.findall(r"\w+", " ".join(prototypes.values())))
    # A type keeps the variable that it had in the release, even if a later call names it.
    in_prototypes -= set(re.findall(r"name='type_(apus_\w+)'", (RELEASE / "abi.xml").read_text()))
    for kind, name in re.findall(r"^(struct|union|enum) (apus_\w+) \{", headers, re.M):
        if kind == "enum" or name not in in_prototypes:
            source += f"{kind} {name} type_{name};\n"
    (folder / "interface.c").write_text(source)
    (folder / "versions").write_text("".join(f"{version} {{ {'; '.join(names)}; }};\n"
                                             for version, names in versions.items()))
    run("gcc", "-g", "-w", "-fPIC", "-shared", "-nostdlib", "-I", include, "interface.c", "-o", "libapus.so",
        "-Wl,--version-script=versions,-soname,libapus.so.0", cwd=folder)
    return folder / "libapus.so"
