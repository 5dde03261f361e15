/* SPDX-License-Identifier: Apache-2.0 */
/* ROS's environment variables and QoS profiles, as settings and policies of Apus. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "ros/error.h"
#include "ros/node.h"

static const char *variable(const char *given, const char *name)
{
	const char *value = given ? given : secure_getenv(name);

	return value ? value : "";
}

static int propose(struct apus_config *config, const char *setting, const char *value,
		   const char *source)
{
	char why[256];

	if (*value == '\0' || apus_config_origin(config, setting, NULL, 0) != APUS_ORIGIN_DEFAULT ||
	    apus_config_set(config, setting, value, why, sizeof(why)) == 0)
		return 0;
	return apus_ros_fail(APUS_EINVAL, "%s: %s", source, why);
}

/* No other participant has this domain tag. */
static int isolate(struct apus_config *config, const char *source)
{
	unsigned long long random;
	char tag[32];
	int rc = propose(config, "interfaces", "lo", source);

	if (getentropy(&random, sizeof(random)) != 0)
		return apus_ros_fail(APUS_EIO, "%s: the system has no random numbers", source);
	snprintf(tag, sizeof(tag), "off-%llx", random);
	return rc == 0 ? propose(config, "domain.tag", tag, source) : rc;
}

int apus_ros_apply_discovery(struct apus_config *config,
			     const struct apus_ros_context_options *options)
{
	static const char range_name[] = "ROS_AUTOMATIC_DISCOVERY_RANGE";
	bool is_local_only =
		!options->range && strcmp(variable(NULL, "ROS_LOCALHOST_ONLY"), "1") == 0;
	const char *range = is_local_only ? "LOCALHOST" : variable(options->range, range_name);
	const char *others =
		is_local_only ? "" : variable(options->static_peers, "ROS_STATIC_PEERS");
	bool is_local = strcmp(range, "LOCALHOST") == 0;
	char peers[4096];
	int rc = propose(config, "domain", variable(options->domain, "ROS_DOMAIN_ID"),
			 "ROS_DOMAIN_ID");

	if (strcmp(range, "OFF") == 0)
		return rc == 0 ? isolate(config, range_name) : rc;
	if (*range && !is_local && strcmp(range, "SUBNET") != 0 &&
	    strcmp(range, "SYSTEM_DEFAULT") != 0)
		return apus_ros_fail(APUS_EINVAL,
				     "%s=%s: use SUBNET, LOCALHOST, OFF or SYSTEM_DEFAULT",
				     range_name, range);
	if ((size_t)snprintf(peers, sizeof(peers), "%s%s%s", is_local ? "127.0.0.1" : "",
			     is_local && *others ? ";" : "", others) >= sizeof(peers))
		return apus_ros_fail(APUS_EINVAL, "ROS_STATIC_PEERS exceeds 4,000 bytes");
	for (char *at = peers; (at = strchr(at, ';'));)
		*at = at[1] ? ',' : '\0';
	if (rc == 0)
		rc = propose(config, "peers", peers, "ROS_STATIC_PEERS");
	if (rc != 0 || !is_local)
		return rc;
	/* Each process of a robot takes one index. */
	rc = propose(config, "peers.max_index", "119", range_name);
	if (rc != 0)
		return rc;
	/* Static peers need the other interfaces, but nobody else there is to find the node. */
	return *others ? propose(config, "multicast", "off", range_name)
		       : propose(config, "interfaces", "lo", range_name);
}

void apus_ros_qos(enum apus_ros_profile profile, bool is_publisher, struct apus_qos *qos_out)
{
	if (is_publisher)
		apus_qos_writer_default(qos_out);
	else
		apus_qos_reader_default(qos_out);
	qos_out->reliability = profile == APUS_ROS_SENSOR_DATA ? APUS_BEST_EFFORT : APUS_RELIABLE;
	if (profile == APUS_ROS_LATCHED || profile == APUS_ROS_ROSOUT)
		qos_out->durability = APUS_TRANSIENT_LOCAL;
	if (profile == APUS_ROS_ROSOUT && is_publisher)
		qos_out->lifespan_ns = INT64_C(10000000000);
	switch (profile) {
	case APUS_ROS_SENSOR_DATA: qos_out->depth = 5; break;
	case APUS_ROS_LATCHED: qos_out->depth = is_publisher ? 1 : 100; break;
	case APUS_ROS_PARAMETERS:
	case APUS_ROS_ROSOUT: qos_out->depth = 1000; break;
	default: qos_out->depth = 10; break;
	}
}
