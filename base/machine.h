/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether memory can fit this machine.
 *
 * Linux grants more address space than it can back, and kills the process when the pages are used.
 * A declared limit is a promise that its memory is there, so it is checked before it is allocated.
 */
#ifndef APUS_BASE_MACHINE_H
#define APUS_BASE_MACHINE_H

#include <stdint.h>

#define APUS_MACHINE_TEXT_BYTES 128

/**
 * Returns false if this process cannot have `bytes` more: for the size of RAM, the limit of its
 * control group, ulimit -v or ulimit -d. `shortage_out` then has the figures, in the form "16000
 * MiB, but the machine's RAM leaves 7800 MiB". Small amounts are not checked. Any thread.
 */
bool apus_machine_fits(uint64_t bytes, char shortage_out[APUS_MACHINE_TEXT_BYTES]);

/** The lowest memory limit of a process's control group and of the groups above it, or UINT64_MAX.
 *  `membership` is a file like /proc/self/cgroup, and `root` a directory like /sys/fs/cgroup. */
uint64_t apus_machine_cgroup_bytes(const char *membership, const char *root);

#endif
