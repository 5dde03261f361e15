/* SPDX-License-Identifier: Apache-2.0 */
/* See quirks.h. */
#include "dataplane/io/dpdk/driver/quirks.h"

#include "base/thread.h"

#include <rte_lcore.h>
#include <rte_timer.h>
#include <rte_version.h>
#include <string.h>

/* A program that links DPDK statically has the timer library only if one of its drivers needs it. */
#pragma weak rte_timer_manage

/* So many hashes fit the mailbox of Intel's older virtual functions. */
#define MAILBOX_GROUPS 30
/* gVNIC's largest buffer, less its padding and a link header. Newer drivers chain such buffers. */
#define GVE_MTU_BYTES (RTE_VERSION < RTE_VERSION_NUM(23, 11, 0, 0) ? 4096 - 2 - 18 : UINT32_MAX)

/* bnxt, hns3 and sfc refill their rings in DPDK's interrupt thread after a fault, and virtio sends
 * from it after a live migration. Only the drivers in this list are trusted not to. */
static bool may_share_pool(const char *driver)
{
	static const char *const trusted[] = {"net_af_",   "net_memif", "net_tap",
					      "net_e1000", "net_ixgbe", "net_i40e",
					      "net_ice",   "net_ena",   "mlx5"};

	for (size_t i = 0; i < RTE_DIM(trusted); i++)
		if (strstr(driver, trusted[i]))
			return false;
	return true;
}

struct apus_dpdk_quirks apus_dpdk_quirks_of(const char *driver)
{
	const bool has_mailbox = strstr(driver, "ixgbe_vf") || strstr(driver, "igb_vf");

	return (struct apus_dpdk_quirks){
		.groups_max = has_mailbox ? MAILBOX_GROUPS : UINT32_MAX,
		.mtu_max_bytes = strcmp(driver, "net_gve") == 0 ? GVE_MTU_BYTES : UINT32_MAX,
		.is_virtual_function = strstr(driver, "vf"),
		.can_isolate = strstr(driver, "mlx5"),
		.needs_timers = strcmp(driver, "net_ena") == 0,
		.shares_pool = may_share_pool(driver),
		.lacks_fragment_masks = strstr(driver, "net_ixgbe"),
		.rounds_to_power_of_two = strcmp(driver, "net_e1000_em") == 0,
	};
}

unsigned apus_dpdk_timers_open(void)
{
	return rte_timer_manage && rte_thread_register() == 0 ? rte_lcore_id() : LCORE_ID_ANY;
}

void apus_dpdk_timers_run(unsigned lcore)
{
	if (lcore == LCORE_ID_ANY)
		return;
	RTE_PER_LCORE(_lcore_id) = lcore;
	rte_timer_manage();
}

static void *unregister(void *lcore)
{
	RTE_PER_LCORE(_lcore_id) = *(const unsigned *)lcore;
	rte_thread_unregister();
	return NULL;
}

void apus_dpdk_timers_close(unsigned lcore)
{
	if (lcore != LCORE_ID_ANY)
		apus_thread_run("apus-dpdk", unregister, &lcore);
}
