/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a program that links DPDK statically gets a participant if it links the transport's archive
 * too, and otherwise an error that says so, never a panic.
 *
 * Method: this file is linked both ways; WITH_ARCHIVE says which.
 */
#include <apus/apus.h>

#include <rte_eal.h>
#include <stdio.h>
#include <string.h>

int main(void)
{
	char *eal[] = {"test",           "--no-huge", "--no-shconf", "--no-pci",
		       "--no-telemetry", "-m",        "128",         "--log-level=critical"};
	struct apus_participant *participant = NULL;
	struct apus_config *config;
	char why[512] = "";
	int rc;

	if (rte_eal_init(sizeof(eal) / sizeof(eal[0]), eal) < 0)
		return 77;
	config = apus_config_create();
	apus_config_set(config, "transport", "dpdk", NULL, 0);
	apus_config_set(config, "dpdk.port", "net_null0,no-rx=1", NULL, 0);
	apus_config_set(config, "dpdk.address", "10.9.0.1/24", NULL, 0);
	rc = apus_participant_create(config, &participant, why, sizeof(why));
	apus_config_destroy(config);
	apus_participant_destroy(participant);
	puts(why);
	return WITH_ARCHIVE ? rc != 0 : rc != APUS_ENOTSUP || !strstr(why, "apus-dpdk");
}
