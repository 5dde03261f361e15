#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Goal: the commands of examples/README.md build against an installed Apus, and print their results.
# Method: install into a scratch directory. An example is left out if the build or the host lacks its transport.
# Usage: examples.sh BUILD_DIR SOURCE_DIR
set -eu
source=$2
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
DESTDIR=$scratch meson install -C "$1" --no-rebuild --quiet >/dev/null
pc=$(find "$scratch" -name apus.pc)
LD_LIBRARY_PATH=$(dirname "$(find "$scratch" -name libapus.so)")
export LD_LIBRARY_PATH PKG_CONFIG_PATH="${pc%/*}" PKG_CONFIG_SYSROOT_DIR="$scratch"
export CFLAGS="-Wall -Wextra -Werror ${APUS_SANITIZE:+-fsanitize=$APUS_SANITIZE}"
export APUS_SHM_DIRECTORY="$scratch/shm" APUS_STATS_DIRECTORY="$scratch/stats"

check()
{
	if got=$("$source/scripts/lib/alone" "$source/examples/run" "$1" 2>"$scratch/errors") &&
		[ "$got" = "$2" ]; then
		echo "ok: $1"
	elif grep '^pinned_loop: .*io_uring' "$scratch/errors"; then
		echo "skipped: $1"
	else
		echo "FAIL: $1 prints $got"
		cat "$scratch/errors"
		exit 1
	fi
}

check pubsub "1000 samples, sum of x: 500500"
check pinned_loop "2000 samples, 1000 of them red"
# DPDK itself is not built with the sanitizers.
if [ -z "${APUS_SANITIZE:-}" ] && [ -n "$(find "$scratch" -name libapus-dpdk.so)" ]; then
	check memif "1000 samples over memif"
fi
