# SPDX-License-Identifier: Apache-2.0
"""Goal: every counter has a name that others see, and docs/reference/counters.md tells when it moves.

Method: the fields of all counter structs against the tables that export them; then the names that are exported, and those
put into counter files, against the page, in both directions. Usage: counters.py SOURCE_DIR
"""

import glob
import os
import re
import sys

root = sys.argv[1]
HEADERS = ["dataplane/*/*.h", "dataplane/io/udp/*.h", "dataplane/io/relay/*.h", "control/**/*.h"]


def read(path):
    with open(os.path.join(root, path), encoding="utf-8") as file:
        return file.read()


def fields():
    """(struct, field) of every counter in a struct whose name ends in _counters."""
    for pattern in HEADERS:
        for path in glob.glob(os.path.join(root, pattern), recursive=True):
            text = re.sub(r"/\*.*?\*/", "", read(path), flags=re.S)
            for name, body in re.findall(r"^struct (\w+_counters) \{(.*?)^\};", text, re.S | re.M):
                for declaration in re.findall(r"struct apus_counter\s+([^;]+);", body):
                    for field in declaration.split(","):
                        yield name, re.match(r"\w+", field.strip()).group()


info = read("control/participant/status/info.c") + read("control/participant/relay_host.c")
stats = read("control/participant/status/stats.c")
entries = re.findall(r'COUNTER\(\s*(\w+),\s*([\w.]+)[^",]*,\s*"([^"]+)"', info)
shown = {(struct, field.split(".")[-1]) for struct, field, _ in entries}
names = {name for _, _, name in entries}
names |= set(re.findall(r'put\(r, "([^"]+)"', stats)) | {"stats.dropped"}
names |= set(re.findall(r'{"([a-z_.]+)",', read("control/participant/status/udp.c")))
names |= {"port." + name for name in re.findall(r"\bPORT\((\w+)\)", read("dataplane/io/dpdk/stats.c")) if name != "field"}
names |= set(re.findall(r'stat_out->name = "([^"]+)"', read("dataplane/io/dpdk/stats.c")))
names |= {"ip." + name for name in re.findall(r'= "([a-z]+\.[a-z_]+)"', read("dataplane/io/ip/control.c"))}
# Only the first column names counters; the rest of the page may name settings.
first_column = " ".join(re.findall(r"^\|([^|]*)\|", read("docs/reference/counters.md"), re.M))
documented = set(re.findall(r"`([a-z_]+\.[a-z0-9_.]+)`", first_column))

# Structs that a participant holds are reached through it.
wrong = [f"{struct}.{field} is exported by no name" for struct, field in sorted(set(fields()))
         if not {(struct, field), ("apus_ctl_net", field), ("apus_ctl_builtins", field)} & shown]
wrong += [f"{name} is not in docs/reference/counters.md" for name in sorted(names - documented)]
wrong += [f"docs/reference/counters.md lists {name}, which the code does not export" for name in sorted(documented - names)]
print("\n".join(wrong))
sys.exit(1 if wrong or len(names) < 100 else 0)
