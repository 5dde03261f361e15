#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Goal: each error that a public call returns is named in its comment.

Method: the linker puts a wrapper around each call in the API tests, which aborts at an error that is not named.
A comment includes those that it refers to, and that of its header. <apus/core.h> names APUS_EINVAL for NULL and
APUS_ECLOSED after fork() for all calls.

Usage: generate.py SOURCE DEPFILE   writes the wrappers
       generate.py --option         prints the linker's option
       generate.py --bodies         checks the errors that the body of each call returns
"""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.append(str(ROOT / "scripts/packaging/manual"))
import calls  # noqa: E402

HEADERS = sorted(ROOT.glob("include/apus/*.h"))
CODES = set(re.findall(r"(APUS_E\w+) = -", (ROOT / "include/apus/core.h").read_text()))
CALLS = {call.name: call for header in HEADERS for call in calls.calls_of(header)}
CHECKED = [call for call in CALLS.values() if re.match(r"(int|int64_t) \w", call.prototype)]
PREAMBLE = """#include <stdio.h>
#include <stdlib.h>
static int64_t check(int64_t result, uint64_t named, const char *name)
{
    if (result >= 0 || result < -%d || named >> -result & 1)
        return result;
    fprintf(stderr, "%%s() returned %%d (%%s), which its comment does not name\\n", name, (int)result,
            apus_strerror((int)result));
    abort();
}
""" % len(CODES)


def named(call, seen=frozenset()):
    text = " ".join(call.comment.split())
    sentences = " ".join(re.findall(r"(?:^(?=apus_)|\b(?:[Aa]s|Like|errors? of) )[^.]*", text))
    others = {*re.findall(r"(apus_\w+)\(\)", sentences), call.based_on and call.based_on.name} & CALLS.keys()
    own = CODES & set(re.findall(r"\w+", text + " " + calls.header_comment(call.header.read_text())))
    return own.union({"APUS_EINVAL", "APUS_ECLOSED"}, *(named(CALLS[name], seen | {name}) for name in others - seen))


def wrapper(call):
    parameters = re.sub(r"\(\*(\w+)\)\([^)]*\)", r"\1", call.prototype.partition("(")[2])
    arguments = ", ".join(name for name in re.findall(r"(\w+)(?:\[\w*\])?[,)]", parameters) if name != "void")
    mask = " | ".join(f"1 << -{code}" for code in sorted(named(call)))
    return (f"__typeof__({call.name}) __real_{call.name};\n"
            f"{call.prototype[:-1].replace(call.name + '(', f'__wrap_{call.name}(')}\n"
            f'{{ return check(__real_{call.name}({arguments}), {mask}, "{call.name}"); }}\n')


def unnamed_in_bodies():
    for path in (path for top in ("base", "wire", "dataplane", "control", "ros") for path in (ROOT / top).rglob("*.c")):
        for name, body in re.findall(r"^int(?:64_t)? (apus_\w+)\([^;{]*\{(.*?)^\}", path.read_text(), re.S | re.M):
            returned = CODES & set(re.findall(r"(?:return|fail\(|[?:])\s*(APUS_E\w+)", body))
            if name in CALLS and (unnamed := returned - named(CALLS[name])):
                yield f"{name}() returns {', '.join(sorted(unnamed))}, which its comment does not name"


if __name__ == "__main__":
    if sys.argv[1] == "--option":
        print("-Wl" + "".join(f",--wrap={call.name}" for call in CHECKED), end="")
    elif sys.argv[1] == "--bodies":
        sys.exit("\n".join(unnamed_in_bodies()) or 0)
    else:
        includes = "".join(f"#include <apus/{header.name}>\n" for header in HEADERS)
        Path(sys.argv[1]).write_text(includes + PREAMBLE + "".join(map(wrapper, CHECKED)))
        Path(sys.argv[2]).write_text(f"{sys.argv[1]}: " + " ".join(str(h).replace(" ", "\\ ") for h in HEADERS) + "\n")
