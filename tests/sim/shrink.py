#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints a smaller scene that fails the same check as a seed.

usage: shrink.py SIMULATOR [OPTION...] --seed N
"""
import re
import subprocess
import sys


def output(command):
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def smaller_scenes(lines, at):
    """Yields the scene without one line or one key of it, or with a smaller count."""
    line = lines[at]
    end = at + 1
    while line[0] in ("topic", "service") and end < len(lines) and lines[end][0] in ("writer", "reader", "client"):
        end += 1
    if at > 0:
        yield lines[:at] + lines[end:]
    for i, word in enumerate(line[1:], 1):
        key, value = word.split("=")
        if key == "count" and value.isdigit() and int(value) > 3:
            yield lines[:at] + [line[:i] + [f"count={int(value) // 3}"] + line[i + 1:]] + lines[at + 1:]
        elif key not in ("count", "node", "duration", "strength", "reliable", "durable", "after", "until",
                         "down", "police"):
            yield lines[:at] + [line[:i] + line[i + 1:]] + lines[at + 1:]


def main():
    if sys.argv[-2:-1] != ["--seed"]:
        sys.exit(__doc__)
    command = sys.argv[1:-2]
    lines = [line.split() for line in output(sys.argv[1:] + ["--print"]).splitlines()]
    failure = re.search(r"^((?:FAIL|MISS) [\w-]+).*", output(sys.argv[1:]), re.M)
    if not failure:
        sys.exit("this seed fails no check")
    at = len(lines) - 1
    while at >= 0:
        for scene in smaller_scenes(lines, at):
            again = re.search(f"^({failure[1]}).*", output(command + sum(scene, [])), re.M)
            if again:
                at -= len(scene) < len(lines)
                lines, failure = scene, again
                break
        else:
            at -= 1
    print(failure[0])
    print(*command, *sum(lines, []))


if __name__ == "__main__":
    main()
