#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# Goal: a new user of Debian 13 can run the README's commands and build the packages.
# Method: runs a command in a copy of this checkout, in a minimal Debian 13 root. The first call
# makes the root. It borrows this host's GCC, CMake and Node.js from /usr/local and /opt, because
# Debian's are too old. Needs root, and 6 GB.
#
# Usage: debian_13.sh ROOT COMMAND...
set -euo pipefail
[ $# -ge 2 ] || { echo "Usage: debian_13.sh ROOT COMMAND..." >&2; exit 2; }
[ "$(id -u)" -eq 0 ] || { echo "debootstrap needs root"; exit 77; }
root=$(readlink -m "$1")
shift
cd "$(dirname "$(readlink -f "$0")")/../.."
# Mounts exist in private namespaces only, so none can outlive the test.
private=(unshare --mount --pid --fork --kill-child --mount-proc)

if [ ! -e "$root/apus" ]; then
	"${private[@]}" debootstrap --variant=minbase trixie "$root"
	git clone --quiet --no-hardlinks . "$root/apus"
fi
cp /etc/hosts /etc/resolv.conf "$root/etc/"
dirname "$(readlink -f "$(g++ -print-file-name=libstdc++.so.6)")" >"$root/etc/ld.so.conf.d/0-gcc.conf"
# Git rewrites only the files that differ, so a later call rebuilds exactly what has changed.
in_copy=(env "GIT_INDEX_FILE=$root/apus/.git/next-index" git "--git-dir=$root/apus/.git" --work-tree=.)
"${in_copy[@]}" read-tree --empty
git ls-files -z | "${in_copy[@]}" update-index --add --remove -z --stdin
git -C "$root/apus" read-tree --reset -u "$("${in_copy[@]}" write-tree)"
if [ -d "${APUS_ORACLES:-}" ]; then # saves a second download
	mkdir -p "$root/apus/build-test"
	cp -aT "$APUS_ORACLES" "$root/apus/build-test/oracles"
fi

# Under chroot, the tests could not make their own namespaces.
# shellcheck disable=SC2016
exec "${private[@]}" bash -ec '
	mount --bind "$0" "$0"
	cd "$0"
	for folder in proc sys dev; do mount --rbind /$folder $folder; done
	for folder in usr/local opt; do
		mount --bind --read-only /$folder $folder
	done
	mount -t tmpfs tmpfs run
	pivot_root . mnt
	umount --lazy /mnt
	ldconfig
	cd /apus
	exec env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin "$@"' "$root" "$@"
