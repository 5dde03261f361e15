/* SPDX-License-Identifier: Apache-2.0 */
/* After mlockall(), each new mapping and thread counts against RLIMIT_MEMLOCK. The kernel's errors do not say so. */
#ifndef APUS_BASE_LOCKED_MEMORY_H
#define APUS_BASE_LOCKED_MEMORY_H

#include <stddef.h>

/** Appends that limit and its remedy to the reason of a failure, if the limit applies to new memory. */
void apus_explain_locked_memory(char *why, size_t why_bytes);

#endif
