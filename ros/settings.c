/* SPDX-License-Identifier: Apache-2.0 */
/* ROS's environment variables and QoS profiles, as settings and policies of Apus. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "ros/error.h"
#include "ros/node.h"

#define LIST_BYTES 4096

static const char range_name[] = "ROS_AUTOMATIC_DISCOVERY_RANGE";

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

/* Fast DDS also writes an address as UDPv4:[host]:port or UDPv6:[address]:port. */
static char *without_transport(char *entry)
{
	const size_t prefix_bytes = strlen("UDPv4:");
	char *bracket = strchr(entry, ']');

	if (strncmp(entry, "UDPv6:[", prefix_bytes + 1) == 0)
		return entry + prefix_bytes;
	if (strncmp(entry, "UDPv4:[", prefix_bytes + 1) != 0 || !bracket)
		return entry;
	memmove(bracket, bracket + 1, strlen(bracket));
	return entry + prefix_bytes + 1;
}

/* Appends a list of ROS, which has semicolons and may have empty entries, to a list of Apus. */
static int append_hosts(char list[LIST_BYTES], const char *hosts, const char *source)
{
	char copy[LIST_BYTES], *rest = copy;
	size_t at = strlen(list);

	if (at + 1 + (size_t)snprintf(copy, sizeof(copy), "%s", hosts) >= LIST_BYTES)
		return apus_ros_fail(APUS_EINVAL, "%s exceeds 4,000 bytes", source);
	for (char *entry; (entry = strsep(&rest, "; \t"));) {
		if (strncmp(entry, "TCPv", strlen("TCPv")) == 0 && strchr(entry, '['))
			return apus_ros_fail(APUS_EINVAL,
					     "%s: Apus has no TCP; replace %s by a UDP address",
					     source, entry);
		if (*entry)
			at += (size_t)snprintf(list + at, LIST_BYTES - at, "%s%s", at ? "," : "",
					       without_transport(entry));
	}
	return 0;
}

/* Without multicast, the nodes of a host find each other as peers, also if a setting names other peers. */
static int add_own_host(struct apus_config *config)
{
	char peers[LIST_BYTES] = "", text[256] = "";
	const char *home;
	int rc;

	(void)apus_config_get(config, "peers", peers, sizeof(peers));
	(void)apus_config_get(config, "transport.ipv6", text, sizeof(text));
	home = strcmp(text, "on") == 0 ? "[::1]" : "127.0.0.1";
	if (strstr(peers, home))
		return 0;
	rc = append_hosts(peers, home, "peers");
	if (rc == 0 && apus_config_set(config, "peers", peers, text, sizeof(text)) != 0)
		return apus_ros_fail(APUS_EINVAL, "%s: %s", range_name, text);
	return rc;
}

static int apply_peers(struct apus_config *config, const char *hosts, bool is_local)
{
	static const char source[] = "ROS_STATIC_PEERS";
	char peers[LIST_BYTES] = "";
	int rc = append_hosts(peers, hosts, source);

	if (rc == 0)
		rc = propose(config, "peers", peers, source);
	if (rc == 0 && (is_local || *peers))
		rc = propose(config, "peers.max_index", "auto", source);
	return rc == 0 && is_local ? add_own_host(config) : rc;
}

/* As in Fast DDS, a client of a server does not discover by multicast. */
static int apply_servers(struct apus_config *config)
{
	static const char source[] = "ROS_DISCOVERY_SERVER";
	char servers[LIST_BYTES] = "";
	int rc = append_hosts(servers, variable(NULL, source), source);

	if (rc != 0 || !*servers)
		return rc;
	rc = propose(config, "discovery.servers", servers, source);
	if (rc == 0)
		rc = propose(config, "discovery.super_client", variable(NULL, "ROS_SUPER_CLIENT"),
			     "ROS_SUPER_CLIENT");
	return rc == 0 ? propose(config, "multicast", "off", source) : rc;
}

/* The plug-in of release 0.3 passes ROS_LOCALHOST_ONLY on as LOCALHOST without peers. */
static const char *range_of(const struct apus_ros_context_options *options, const char *peers)
{
	if (strcmp(variable(NULL, "ROS_LOCALHOST_ONLY"), "1") == 0 &&
	    (!options->range || (strcmp(options->range, "LOCALHOST") == 0 && !*peers)))
		return "LOOPBACK";
	return variable(options->range, range_name);
}

int apus_ros_apply_discovery(struct apus_config *config,
			     const struct apus_ros_context_options *options)
{
	const char *peers = variable(options->static_peers, "ROS_STATIC_PEERS");
	const char *range = range_of(options, peers);
	const bool is_loopback = strcmp(range, "LOOPBACK") == 0;
	const bool is_local = is_loopback || strcmp(range, "LOCALHOST") == 0;
	int rc = propose(config, "domain", variable(options->domain, "ROS_DOMAIN_ID"),
			 "ROS_DOMAIN_ID");

	if (strcmp(range, "OFF") == 0)
		return rc == 0 ? isolate(config, range_name) : rc;
	if (*range && !is_local && strcmp(range, "SUBNET") != 0 &&
	    strcmp(range, "SYSTEM_DEFAULT") != 0)
		return apus_ros_fail(APUS_EINVAL,
				     "%s=%s: use SUBNET, LOCALHOST, OFF or SYSTEM_DEFAULT",
				     range_name, range);
	if (rc == 0)
		rc = apply_peers(config, is_loopback ? "" : peers, is_local);
	if (rc == 0)
		rc = apply_servers(config);
	if (rc != 0 || !is_local)
		return rc;
	/* LOCALHOST looks for no other host, but answers a host that names this one as its peer. */
	return is_loopback ? propose(config, "interfaces", "lo", range_name)
			   : propose(config, "multicast", "off", range_name);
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
