/* SPDX-License-Identifier: Apache-2.0 */
/* What shared memory needs of the kernel. */
#ifndef APUS_SHM_KERNEL_H
#define APUS_SHM_KERNEL_H

#include <stddef.h>

/** Tries the system calls that shared memory needs. If the kernel is too old for one, or a seccomp
 *  filter refuses it, returns false with a sentence in `why`. Any thread. */
bool apus_shm_kernel_suffices(char *why, size_t why_bytes);

#endif
