#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Goal: each public header stands alone, in strict C11, C23 and C++11. The C++ interface does so
# in C++17, with and without exceptions, and in C++23.
# Method: a translation unit that includes nothing else, all warnings errors, with each compiler found.
# Usage: headers.sh INCLUDE_DIR
include=$1
failed=0
for header in "$include"/apus/*.h; do
	name=apus/$(basename "$header")
	for compiler in "gcc -xc -std=c11" "gcc -xc -std=c23" "g++ -xc++ -std=c++11" \
		"clang -xc -std=c11" "clang++ -xc++ -std=c++11"; do
		command -v "${compiler%% *}" >/dev/null || continue
		if ! echo "#include <$name>" | $compiler -Wall -Wextra -Wpedantic -Werror \
			-fsyntax-only -I "$include" -; then
			echo "FAIL: <$name> alone with $compiler"
			failed=1
		fi
	done
done
for compiler in g++ clang++-22; do
	command -v $compiler >/dev/null || continue
	for mode in "-std=c++17 -fexceptions" "-std=c++17 -fno-exceptions" "-std=c++23 -fexceptions"; do
		# shellcheck disable=SC2086  # the mode is two words
		if ! echo "#include <apus/apus.hpp>" | $compiler -xc++ $mode -Wall -Wextra -Wpedantic \
			-Wconversion -Wshadow -Wold-style-cast -Werror -fsyntax-only -I "$include" -; then
			echo "FAIL: <apus/apus.hpp> alone with $compiler $mode"
			failed=1
		fi
	done
done
exit $failed
