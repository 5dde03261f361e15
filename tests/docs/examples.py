#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: the examples in the manual compile, run, and print what the page shows.

Method: follow each page as a reader would, in an empty directory, with a pkg-config file that points
at the build tree. docs/internals/contributing.md lists the kinds of block. Commands run in a private network
namespace; without the right to create one, they are skipped and the test exits with 77.

Usage: examples.py [--built-with RELEASE_BUILD] BUILD_DIR [PAGE...]
--built-with takes the headers, the IDL compiler and the symbol versions from a build of scripts/lib/release.
"""

import argparse
import concurrent.futures
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import manual

TIMEOUT_SECONDS = 120
FRAGMENT = """\
#include <apus/apus.h>
#include <stdio.h>
#include <string.h>
{includes}
extern struct apus_participant *participant;
extern struct apus_writer *writer;
extern struct apus_reader *reader;
extern struct apus_qos qos;
extern struct apus_sample sample;

void fragment(void)
{{
{body}
}}
"""


class Failure(Exception):
    pass


def make_environment(build, release, scratch):
    """The environment of a user who has installed this build, and may have compiled with a release."""
    source, compiler = (release.parent, release) if release else (manual.ROOT, build)
    sanitize = "-fsanitize=" + os.environ["APUS_SANITIZE"] if os.environ.get("APUS_SANITIZE") else ""
    (scratch / "apus.pc").write_text(
        f"idlc_plugin={compiler}/tools/idlc/libcycloneddsidlapus.so\n"
        "Name: apus\nDescription: the build tree\nVersion: 0\n"
        f"Cflags: -I{source}/include -Wall -Wextra -Werror {sanitize}\n"
        f"Libs: -L{compiler}/include -Wl,-rpath,{build}/include -lapus\n")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("APUS_")}
    (scratch / "python3").symlink_to(os.environ.get("BUILD_PYTHON", "/usr/bin/python3"))
    environment.update(PATH=f"{scratch}:{build}/tools:{compiler}/tools/apus-idlc:{os.environ['PATH']}",
                       PKG_CONFIG_PATH=str(scratch), PYTHONPATH=f"{build}/python")
    return environment


def find_namespace_command():
    for command in (["unshare", "--net"], ["unshare", "--net", "--map-root-user"]):
        if subprocess.run(command + ["ip", "link", "set", "lo", "up"], capture_output=True).returncode == 0:
            return command
    return None


def output_matches(expected, actual):
    pattern = ".*".join(re.escape(part) for part in expected.split("..."))
    return re.fullmatch(pattern, actual) is not None


class Page:
    """One page's scratch directory, and the output of its last command."""

    def __init__(self, directory, environment, namespace):
        self.directory = directory
        self.environment = dict(environment, XDG_RUNTIME_DIR=str(directory))
        self.namespace = namespace
        self.output = ""

    def shell(self, script, prefix=()):
        """Runs a script, ends whatever it leaves running, and returns its standard output."""
        with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
            process = subprocess.Popen([*prefix, "bash", "-ec", script], cwd=self.directory, env=self.environment,
                                       stdin=subprocess.DEVNULL, stdout=out, stderr=errors, start_new_session=True)
            try:
                code = process.wait(TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                code = "none (timed out)"
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            out.seek(0)
            errors.seek(0)
            if code != 0:
                raise Failure(f"exit code {code}\n{out.read()}{errors.read()}")
            return out.read()

    def compile_fragment(self, body):
        types = sorted(self.directory.glob("*.idl"))
        includes = "".join(f'#include "{idl.stem}.h"\n' for idl in types)
        (self.directory / "fragment.c").write_text(FRAGMENT.format(includes=includes, body=body))
        generate = "".join(f'idlc -l "$(pkg-config --variable=idlc_plugin apus)" {idl.name}\n'
                           for idl in types if not idl.with_suffix(".h").exists())
        self.shell(generate + "cc -fsyntax-only fragment.c $(pkg-config --cflags apus)")

    def follow(self, block):
        """Acts on one block. Returns whether the block was checked."""
        if len(block.words) == 2 and block.words[1].startswith("file="):
            (self.directory / block.words[1].removeprefix("file=")).write_text(block.text)
            return False
        if block.words == ["c"]:
            self.compile_fragment(block.text)
        elif block.words == ["conf"]:
            (self.directory / "example.conf").write_text(block.text)
            self.shell("apus config --config example.conf")
        elif block.words == ["sh", "run"] and self.namespace:
            self.output = self.shell("ip link set lo up\n" + block.text, self.namespace)
        elif block.words == ["text", "output"] and self.namespace:
            if not output_matches(block.text, self.output):
                raise Failure(f"the page shows:\n{block.text}but the commands printed:\n{self.output}")
        else:
            return False
        return True


def check_page(path, page):
    """Returns the number of blocks checked, and the first failure or None."""
    checked = 0
    for block in manual.blocks(path):
        try:
            checked += page.follow(block)
        except Failure as failure:
            return checked, f"{path}:{block.line}: {failure}"
    return checked, None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--built-with", type=Path)
    parser.add_argument("build", type=Path)
    parser.add_argument("pages", type=Path, nargs="*")
    given = parser.parse_args()
    paths = given.pages or manual.pages()
    namespace = find_namespace_command()
    with tempfile.TemporaryDirectory() as scratch, concurrent.futures.ThreadPoolExecutor(4) as pool:
        environment = make_environment(given.build.resolve(), given.built_with, Path(scratch))
        pages = [Page(Path(tempfile.mkdtemp(dir=scratch)), environment, namespace) for _ in paths]
        results = list(pool.map(check_page, paths, pages))
    failures = [failure for _, failure in results if failure]
    checked = sum(count for count, _ in results)
    print(*failures, f"{checked} blocks passed, {len(failures)} pages failed", sep="\n")
    if failures or (checked == 0 and len(paths) > 1):
        return 1
    return 0 if namespace else 77


if __name__ == "__main__":
    sys.exit(main())
