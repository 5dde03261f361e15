# SPDX-License-Identifier: Apache-2.0
"""Goal: the state that a writer keeps for each reader does not grow unnoticed.

Method: count the leaves of struct apus_dp_writer_state: a struct of writer/ or flow/ inside it counts with all its
fields. An array, a pointer, an address, a time and the union of the GUID count as one each.

Usage: match_fields.py SOURCE_DIR
"""

import re
import sys
from pathlib import Path

MOST_FIELDS = 63


def read_structs(root):
    text = "".join(path.read_text(encoding="utf-8") for folder in ("writer", "flow")
                   for path in (root / "dataplane" / folder).rglob("*.h"))
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    text = re.sub(r"union \{\s*struct apus_guid guid;.*?\}", "union", text, flags=re.S)
    return dict(re.findall(r"^struct (\w+) \{(.*?)^\};", text, re.S | re.M))


def count_fields(structs, name):
    count = 0
    for declaration in structs[name].split(";")[:-1]:
        inner = re.fullmatch(r"\s*struct (\w+)[\w\s,]+", declaration)
        each = count_fields(structs, inner[1]) if inner and inner[1] in structs else 1
        count += each * len(declaration.split(","))
    return count


def main():
    structs = read_structs(Path(sys.argv[1]))
    group = count_fields(structs, "apus_dp_reach")
    own = count_fields(structs, "apus_dp_writer_state")
    print(f"a match has {own} fields (at most {MOST_FIELDS}), of which {group} are for its multicast group")
    if own > MOST_FIELDS:
        sys.exit("derive the new field, or keep it in the stream or the snapshot")


main()
