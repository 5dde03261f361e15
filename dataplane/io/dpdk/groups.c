/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The memberships of a port. All pairs' engines have the same groups, and the first reports them. A report leaves with
 * the change, since no thread may poll the port afterwards.
 */
#include "dataplane/io/dpdk/port.h"

static void report(struct apus_dp_port *port, uint8_t link, bool repeats)
{
	struct apus_dpdk_pair *pair = &port->pair[0];

	for (bool has_more = true; has_more; apus_dpdk_send_pending(pair))
		has_more = apus_ip_report_changes(pair->engines[link], repeats, pair->now);
}

int apus_dpdk_port_join(struct apus_dp_port *port, uint8_t link, const struct apus_dp_addr *group,
			const struct apus_dp_addr *source)
{
	const struct apus_ip_endpoint g = apus_dpdk_endpoint(group), s = apus_dpdk_endpoint(source);
	int rc = 0;

	/* The first engine refuses, or none does. */
	for (uint32_t i = 0; i < port->device.queue_count && rc == 0; i++)
		rc = apus_ip_join_source(port->pair[i].engines[link], &g, &s, port->pair[i].now);
	report(port, link, false);
	return rc;
}

void apus_dpdk_port_leave(struct apus_dp_port *port, uint8_t link, const struct apus_dp_addr *group,
			  const struct apus_dp_addr *source)
{
	const struct apus_ip_endpoint g = apus_dpdk_endpoint(group), s = apus_dpdk_endpoint(source);

	for (uint32_t i = 0; i < port->device.queue_count; i++)
		apus_ip_leave_source(port->pair[i].engines[link], &g, &s, port->pair[i].now);
	report(port, link, false);
}

void apus_dpdk_port_leave_all(struct apus_dp_port *port)
{
	for (uint8_t link = 0; link < port->pair[0].link_count; link++) {
		apus_ip_leave_all(port->pair[0].engines[link], port->pair[0].now);
		report(port, link, true);
	}
}
