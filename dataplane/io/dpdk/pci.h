/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why a PCI card does not work. DPDK's last word is "Failed to attach device" whatever the cause,
 * so the kernel is asked. That is done after a failure only: some cards (mlx5) work while they are
 * bound to the kernel's driver. Creation time only.
 */
#ifndef APUS_DPDK_PCI_H
#define APUS_DPDK_PCI_H

#include <stddef.h>

/** After DPDK has refused a card with `error` (-errno). Returns APUS_ENODEV, APUS_EEXIST,
 *  APUS_EPERM, APUS_ENOMEM or APUS_EIO, and `why` has a sentence. */
int apus_dpdk_pci_explain(const char *address, int error, char *why, size_t why_bytes);

/** Whether cards can reach all of DPDK's memory: 0, or APUS_ENOMEM with a sentence in `why`. */
int apus_dpdk_pci_check_memory(const char *address, char *why, size_t why_bytes);

#endif
