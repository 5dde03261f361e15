/* SPDX-License-Identifier: Apache-2.0 */
/* How the feed and the subscriber set up Apus for the lowest latency. With MARKET_UDP in the
 * environment they use the network instead of shared memory. With MARKET_BURSTY the quotes come in
 * random bursts, on several topics. Variables such as APUS_TRANSPORT can move them to a DPDK port. */
#ifndef APUS_EXAMPLES_MARKET_SETUP_H
#define APUS_EXAMPLES_MARKET_SETUP_H

#include "market.h"

#include <apus/apus.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

/** Ends the program if a call has failed. */
static inline void must(int rc)
{
	if (rc >= 0)
		return;
	fprintf(stderr, "%s\n", apus_last_error(rc));
	exit(1);
}

static inline int topic_count(void)
{
	return getenv("MARKET_BURSTY") ? MARKET_TOPICS : 1;
}

/** The text is valid until the next call. */
static inline const char *topic_name(int idx)
{
	static char name[32];

	snprintf(name, sizeof(name), "%s%.0d", MARKET_TOPIC, idx);
	return name;
}

/** Joins the domain, and pins the calling thread to a core. The library's threads stay unpinned. */
static inline struct apus_participant *join_market(int core)
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *participant;
	char domain[8], why[256] = "no memory";
	const char *const settings[][2] = {
		{"domain", domain},
		{"shm", getenv("MARKET_UDP") ? "off" : "on"},
		{"worker.mode", "driven"}, /* this thread polls, so no sample waits for a wake-up */
		{"lease", "1s"}, /* peers on the network notice a dead feed after this time */
		{"announce.period", "250ms"},
	};
	int rc = config ? 0 : APUS_ENOMEM;
	cpu_set_t cores;

	snprintf(domain, sizeof(domain), "%d", MARKET_DOMAIN);
	for (size_t i = 0; rc == 0 && i < sizeof(settings) / sizeof(settings[0]); i++)
		rc = apus_config_set(config, settings[i][0], settings[i][1], why, sizeof(why));
	if (rc == 0 && !getenv("APUS_DPDK_PORT")) /* the example stays on this host */
		rc = apus_config_set(config, "interfaces", "127.0.0.1", why, sizeof(why));
	if (rc == 0)
		rc = apus_config_load_environment(config, why, sizeof(why));
	if (rc == 0)
		rc = apus_participant_create(config, &participant, why, sizeof(why));
	apus_config_destroy(config);
	if (rc != 0) {
		fprintf(stderr, "%s\n", why);
		exit(1);
	}
	CPU_ZERO(&cores);
	CPU_SET(core, &cores);
	if (sched_setaffinity(0, sizeof(cores), &cores) != 0)
		perror("the thread stays unpinned");
	return participant;
}

/** The QoS of a last-value cache with failover. Declared limits keep the data path from allocating. */
static inline void set_market_qos(struct apus_qos *qos)
{
	qos->reliability = APUS_RELIABLE;
	qos->durability = APUS_TRANSIENT_LOCAL;
	qos->history = APUS_KEEP_LAST;
	qos->depth = 1;
	qos->ownership = APUS_EXCLUSIVE;
	qos->deadline_ns = MARKET_DEADLINE_NS;
	qos->lease_ns = MARKET_LEASE_NS;
	qos->max_instances = qos->max_samples = MARKET_SYMBOLS;
	qos->max_sample_bytes = 64;
	qos->max_matches = 32;
}

#endif
