/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out in a child process whether a call would end its process. */
#ifndef APUS_DPDK_KERNEL_TRIAL_H
#define APUS_DPDK_KERNEL_TRIAL_H

/** Runs `call` and then `clean_up` in a child, silently. Returns true if `call` exits or crashes.
 *  Returns false also if there can be no child, or if the call takes more than 20 s. */
bool apus_dpdk_ends_process(void *(*call)(void *), void (*clean_up)(void *), void *argument);

#endif
