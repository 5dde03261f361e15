#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: each exported function, command option and setting is in a manual page that groff accepts.

Usage: test_manual_pages.py PAGES_DIR LIBRARY APUS
"""
import json
import re
import subprocess
import sys
from pathlib import Path

pages, library, apus = Path(sys.argv[1]), sys.argv[2], sys.argv[3]


def output_of(*argv):
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


def rendered(*paths):
    done = subprocess.run(["groff", "-man", "-Tutf8", "-P-cbou", "-rLL=200n", "-ww", *paths], capture_output=True,
                          text=True)
    assert done.returncode == 0 and not done.stderr, done.stderr
    return " ".join(done.stdout.split())


functions = set(re.findall(r" T (\w+)", output_of("nm", "-D", "--defined-only", library)))
documented = {path.stem for path in pages.glob("man3/*.3")}
assert functions == documented, f"exported or documented, but not both: {sorted(functions ^ documented)}"
rendered(*pages.glob("man?/*"))

page = rendered(pages / "man3/apus_config_set.3")
for part in ("#include <apus/config.h>", "int apus_config_set(struct apus_config *config,", "RETURN VALUE Returns 0"):
    assert part in page, f"apus_config_set(3) lacks {part!r}: {page}"

usual = set(re.findall(r"(apus_\w+)\(3\)", rendered(pages / "man7/apus.7")))
assert len(usual) == 10, usual
for name in usual:
    assert f"{name}(" in rendered(pages / f"man3/{name}.3").partition("EXAMPLES")[2], f"{name}(3) has no example"

commands = re.findall(r"^  ([a-z]+)  ", output_of(apus, "--help"), re.M)
assert "pub" in commands
for command in commands:
    page = rendered(pages / f"man1/apus-{command}.1")
    words = set(output_of(apus, command, "--help").replace("`", "").split()) - {"Usage:", "Options:", "Exit", "codes:"}
    lost = [word for word in words if word not in page]
    assert not lost, f"apus-{command}(1) lacks these words of the help: {lost}"

page = rendered(pages / "man5/apus.conf.5")
for setting in map(json.loads, output_of(apus, "config", "--json").splitlines()):
    assert " ".join([setting["name"], *setting["help"].replace("`", "").split()]) in page, setting

known = {f"{path.stem}({path.suffix[1:]})" for path in pages.glob("man?/*")}
for path in pages.glob("man?/*"):
    references = set(re.findall(r"[\w.-]+\(\d\)", path.read_text().partition(".SH SEE ALSO")[2].replace("\\", "")))
    assert references and references <= known, f"{path.name} refers to {references - known}"
print(len(known), "pages")
