#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes an IDL file of random topic types, and a table of SHAPE(name) lines for them.

Usage: random_types.py SEED COUNT IDL TABLE
"""
import random
import sys

COMMON = """enum Wide { W0, W1, W2 };
@bit_bound(8) enum Narrow { N0, N1, N2 };
@bit_bound(8) bitmask Full { f0, @position(7) f7 };
@bit_bound(12) bitmask Few { g0, @position(11) g11 };
@bit_bound(40) bitmask Many { h0, @position(39) h39 };
@nested @final struct Nothing {};
@nested @appendable struct Later {};
// Cases that chance seldom gives.
@nested @appendable struct Name { string text; };
@final struct NestedKey { @key Name name; long value; };
@final struct OneEnum { @key Wide id[1]; };
@mutable struct Large { octet a; octet over_16_bits[65537]; @optional double b; @key short id; };
@nested @mutable union Listed switch (wchar) { case L'a': wchar c; case L'\\u20ac': double d;
                                               case L'b': @id(16200) string s; };
@nested @mutable union Outer switch (boolean) { case TRUE: Listed inner; case FALSE: @external Few few; };
@final struct Unions { octet a; Listed listed; sequence<Outer> outers; wchar letters[3]; double b; @key wchar id; };"""
NUMBERS = ["octet", "char", "short", "long", "float", "long long", "double", "double", "Wide", "Narrow"]
SCALARS = NUMBERS + ["boolean", "boolean", "Full", "Few", "Many"]
LABELS = {"boolean": ["TRUE"], "octet": ["0", "7", "255"], "short": ["-1", "0", "300"], "long": ["-5", "1", "70000"],
          "long long": ["-1", "2", "3"], "Wide": ["W0", "W2"], "Narrow": ["N1", "N2"]}
EXTENSIBILITIES = ["final", "appendable", "mutable"]

rng = random.Random(int(sys.argv[1]))
lines = [COMMON]


def declare(text):
    name = f"T{len(lines)}"
    lines.append(text.replace("$", name))
    return name


def string():
    return rng.choice(["string", "string"] + [f"string<{bound}>" for bound in (1, 3, 6, 7, 8, 16, 31, 60)])


def array(element):
    return declare(f"typedef {element} ${rng.choice(['[1]', '[2]', '[3]', '[5]', '[3][3]'])};")


def struct(members, nested="@nested"):
    ids = range(len(members))
    if rng.random() < 0.3:
        ids = rng.sample([*range(20), 0x3f00, 0x3f01, 0x3f02, 0xffffff0], len(members))
    body = " ".join(f"@id({number}) {member} m{number};" for number, member in zip(ids, members))
    return declare(f"{nested} @{rng.choice(EXTENSIBILITIES)} struct $ {{ {body} }};")


def union(depth):
    kind = rng.choice(list(LABELS))
    labels = [f"case {label}" for label in LABELS[kind]] + ["default"] * rng.randrange(2)
    body = " ".join(f"{label}: {value(depth)} c{i};" for i, label in enumerate(labels))
    return declare(f"@nested @{rng.choice(EXTENSIBILITIES)} union $ switch ({kind}) {{ {body} }};")


def value(depth):
    choice = rng.randrange(12 if depth else 5)
    if choice < 3:
        return rng.choice(SCALARS)
    if choice < 5:
        return string() if rng.random() < 0.9 else "wstring<4>"
    if choice < 8:
        return declare(f"typedef sequence<{value(depth - 1)} {rng.choice(['', ', 4'])}> $;")
    if choice == 8:
        return array(value(depth - 1))
    if choice == 9:
        return union(depth - 1)
    if choice == 10:
        return struct(rng.choices(NUMBERS, k=rng.randint(1, 3)))
    return struct(members(depth - 1, 0))


def key(depth):
    choice = rng.randrange(6 if depth else 4)
    if choice < 2:
        return rng.choice(SCALARS)
    if choice < 4:
        return string() if choice == 2 else array(rng.choice(SCALARS))
    return struct(members(depth - 1, 1) if choice == 4 else [key(depth - 1) for _ in range(rng.randint(1, 2))])


def members(depth, key_count):
    result = [rng.choice(["", "", "", "", "@optional ", "@optional ", "@external "]) + value(depth)
              for _ in range(rng.randint(1, 5))]
    result += ["@key " + "@external " * (rng.random() < 0.1) + key(min(depth, 2)) for _ in range(key_count)]
    if rng.random() < 0.1:
        result.append(rng.choice(["Nothing", "Later"]))
    rng.shuffle(result)
    return result


topics = ["NestedKey", "OneEnum", "Large", "Unions"]
topics += [struct(members(3, rng.randrange(3)), "") for _ in range(int(sys.argv[2]))]
with open(sys.argv[3], "w") as idl, open(sys.argv[4], "w") as table:
    idl.write("module r {\n" + "\n".join(lines) + "\n};\n")
    table.writelines(f"SHAPE(r_{name})\n" for name in topics)
