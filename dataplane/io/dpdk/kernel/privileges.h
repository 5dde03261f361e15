/* SPDX-License-Identifier: Apache-2.0 */
/* What the kernel grants this process. DPDK's drivers do not say why they fail. */
#ifndef APUS_DPDK_KERNEL_PRIVILEGES_H
#define APUS_DPDK_KERNEL_PRIVILEGES_H

#include <linux/capability.h>
#include <stddef.h>
#include <stdint.h>

#define APUS_CAP(name) (UINT64_C(1) << CAP_##name)

/** Returns true, with a list in words, if the process lacks one of the APUS_CAP() bits, or may not
 *  lock so many bytes. */
bool apus_dpdk_lacks(uint64_t capabilities, uint64_t locked_bytes, char *text_out,
		     size_t text_bytes);

/** True if the process can take so many bytes of huge pages. A container shows the free pages of
 *  its host, whatever its cgroup allows, so this maps the pages. */
bool apus_dpdk_can_take_huge_pages(size_t bytes);

#endif
