#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Goal: the README stays short, and its program is standard C11. tests/docs/examples.py runs it.
# Usage: readme.sh SOURCE_DIR
set -eu
lines=$(wc -l <"$1/README.md")
[ "$lines" -le 120 ] || { echo "README.md has $lines lines; move what exceeds 120 to docs/"; exit 1; }
awk '/^```/ { inside = ($1 == "```c"); next } inside' "$1/README.md" |
	cc -xc -std=c11 -Wall -Wextra -Wpedantic -Werror -fsyntax-only -I "$1/include" -
