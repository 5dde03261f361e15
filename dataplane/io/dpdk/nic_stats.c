/* SPDX-License-Identifier: Apache-2.0 */
/* What the driver of a port counts: drops, errors, and its extended statistics. */
#include "dataplane/io/dpdk/port.h"

#include <ctype.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <stdlib.h>

/* Names of extended statistics in one process. Only those that have counted something take a place. */
#define NAMES_MAX  2048
#define NAME_BYTES (RTE_ETH_XSTATS_NAME_SIZE + 8)

/* --- drops and errors ----------------------------------------------------------------------------- */

static void follow(struct apus_dpdk_total *total, uint64_t reading)
{
	total->sum += reading >= total->reading ? reading - total->reading : reading;
	total->reading = reading;
}

/* The drivers of the kernel's devices leave out most drops. For them, rx_nombuf counts frames that
 * only wait in the ring. */
uint64_t apus_dpdk_device_missed(struct apus_dpdk_device *d)
{
	struct rte_eth_stats stats = {0};
	struct rte_eth_dev_info info;

	if (d->is_af_xdp)
		return d->missed + apus_dpdk_fds_xdp_drops(&d->fds);
	if (d->is_plugged)
		d->missed += apus_dpdk_fds_take_packet_drops(&d->fds);
	if (apus_dpdk_device_is_ready(d) && rte_eth_stats_get(d->id, &stats) == 0) {
		if (d->is_tap && rte_eth_dev_info_get(d->id, &info) == 0)
			stats.imissed += apus_dpdk_host_tx_drops(info.if_index);
		follow(&d->driver_missed, stats.imissed + (d->is_pci ? stats.rx_nombuf : 0));
		follow(&d->rx_errors, stats.ierrors);
		follow(&d->tx_errors, stats.oerrors);
	}
	return d->missed + d->driver_missed.sum;
}

void apus_dpdk_device_keep_counts(struct apus_dpdk_device *d)
{
	d->missed = apus_dpdk_device_missed(d);
	d->driver_missed = (struct apus_dpdk_total){0};
}

/* --- extended statistics -------------------------------------------------------------------------- */

/* Returns a copy that lasts as long as the process, as the names of all counters do, or NULL. */
static const char *intern(const char *name)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static char names[NAMES_MAX][NAME_BYTES];
	static uint32_t count;
	uint32_t i = 0;

	pthread_mutex_lock(&lock);
	while (i < count && strcmp(names[i], name) != 0)
		i++;
	if (i == count && count < NAMES_MAX)
		memcpy(names[count++], name, strlen(name) + 1);
	pthread_mutex_unlock(&lock);
	return i < NAMES_MAX ? names[i] : NULL;
}

/* Some drivers put spaces, brackets or capitals into their names. */
static const char *name_of(const char *prefix, const struct rte_eth_xstat_name *given)
{
	char name[NAME_BYTES];

	snprintf(name, sizeof(name), "%.7s%.*s", prefix, (int)sizeof(given->name), given->name);
	for (char *c = name + strnlen(prefix, 7); *c; c++)
		*c = isalnum((unsigned char)*c) ? (char)tolower((unsigned char)*c) : '_';
	return intern(name);
}

static bool counts_faults(const char *name)
{
	static const char *const words[] = {"err", "drop", "discard", "miss", "fail", "out_of"};

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(words); i++)
		if (strstr(name, words[i]))
			return true;
	return false;
}

struct xstats {
	struct rte_eth_xstat_name *names;
	struct rte_eth_xstat *values;
	int name_count, count;
};

/* The caller frees the two arrays. A driver whose list grows between the calls gives no values. */
static struct xstats read_xstats(const struct apus_dpdk_device *d)
{
	const int room =
		apus_dpdk_device_is_ready(d) ? rte_eth_xstats_get_names(d->id, NULL, 0) : 0;
	struct xstats x = {0};

	if (room <= 0)
		return x;
	x.names = calloc((size_t)room, sizeof(x.names[0]));
	x.values = calloc((size_t)room, sizeof(x.values[0]));
	if (!x.names || !x.values)
		return x;
	x.name_count = rte_eth_xstats_get_names(d->id, x.names, (unsigned)room);
	x.count = rte_eth_xstats_get(d->id, x.values, (unsigned)room);
	if (x.name_count < 0 || x.name_count > room || x.count > room)
		x.count = 0;
	return x;
}

/* A stats file has room for a limited number of counters, and keeps the first. */
void apus_dpdk_port_visit_nic(struct apus_dp_port *port, const char *prefix,
			      apus_dp_port_stat_fn *visit, void *user)
{
	struct xstats x;

	pthread_mutex_lock(&port->nic.lock);
	x = read_xstats(&port->device);
	pthread_mutex_unlock(&port->nic.lock);
	for (int pass = 0; pass < 2; pass++) {
		for (int i = 0; i < x.count; i++) {
			const struct rte_eth_xstat *v = &x.values[i];
			const char *name = v->value && v->id < (uint64_t)x.name_count
						   ? name_of(prefix, &x.names[v->id])
						   : NULL;

			if (name && counts_faults(name) == (pass == 0))
				visit(&(struct apus_dp_port_stat){name, v->value}, user);
		}
	}
	free(x.names);
	free(x.values);
}
