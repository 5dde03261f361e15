/* SPDX-License-Identifier: Apache-2.0 */
/* ROS's environment variables and QoS profiles, as settings and policies of Apus. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "ros/error.h"
#include "ros/node.h"

#define LIST_BYTES 4096
#define SEPARATORS ";, \t"

static const char range_name[] = "ROS_AUTOMATIC_DISCOVERY_RANGE";

/* These name no file. As in ROS, they also keep a privileged program in its domain and on its host. */
static const char *variable(const char *given, const char *name)
{
	const char *value = given ? given : getenv(name);

	return value ? value : "";
}

static bool is_unset(const struct apus_config *config, const char *setting)
{
	return apus_config_origin(config, setting, NULL, 0) == APUS_ORIGIN_DEFAULT;
}

static int propose(struct apus_config *config, const char *setting, const char *value,
		   const char *source)
{
	char why[256];

	if (*value == '\0' || !is_unset(config, setting) ||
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

static bool uses_ipv6(const struct apus_config *config)
{
	char value[8] = "";

	(void)apus_config_get(config, "transport.ipv6", value, sizeof(value));
	return strcmp(value, "on") == 0;
}

/* Adds a host to the list in a setting. Returns NULL, or why the host is of no use. */
static const char *add_host(struct apus_config *config, const char *setting, const char *host)
{
	const bool is_ipv6 = strchr(host, ':') != strrchr(host, ':');
	const bool is_bare = is_ipv6 && *host != '[';
	char list[2 * LIST_BYTES] = "";
	size_t at;

	if (strncmp(host, "TCPv", strlen("TCPv")) == 0 && strchr(host, '['))
		return "Apus has no TCP; give a UDP address";
	if (strchr(host, '/'))
		return "Apus does not scan a subnet; name its hosts";
	if (uses_ipv6(config) ? !is_ipv6 && !host[strspn(host, "0123456789.:")] : is_ipv6)
		return "a node uses one IP version, which transport.ipv6 selects";
	(void)apus_config_get(config, setting, list, LIST_BYTES);
	at = strlen(list);
	snprintf(list + at, sizeof(list) - at, is_bare ? "%s[%s]" : "%s%s", at ? "," : "", host);
	if (apus_config_set(config, setting, list, NULL, 0) != 0)
		return "write host[:port] once each, for at most 63 peers or 16 servers in 1,000 bytes";
	return NULL;
}

/* Adds a list of ROS, which may have empty entries. As in ROS's other middlewares, one unusable entry
 * does not stop the node. Returns the number of hosts added, or an error. */
static int add_hosts(struct apus_config *config, const char *setting, const char *hosts,
		     const char *source)
{
	char copy[LIST_BYTES], *rest = copy;
	int count = 0;

	if ((size_t)snprintf(copy, sizeof(copy), "%s", hosts) >= sizeof(copy))
		return apus_ros_fail(APUS_EINVAL, "%s exceeds 4,000 bytes", source);
	for (char *entry; (entry = strsep(&rest, SEPARATORS));) {
		const char *host = without_transport(entry);
		const char *objection = *host ? add_host(config, setting, host) : NULL;

		if (objection)
			fprintf(stderr, "apus: warning: %s: \"%s\" is left out: %s\n", source, host,
				objection);
		count += *host && !objection;
	}
	return count;
}

/* Without multicast, the nodes of a host find each other as peers, also if a setting names other peers. */
static int apply_peers(struct apus_config *config, const char *hosts, bool is_local)
{
	static const char source[] = "ROS_STATIC_PEERS";
	const char *home = uses_ipv6(config) ? "[::1]" : "127.0.0.1";
	const bool is_open = is_unset(config, "peers");
	char peers[LIST_BYTES] = "";
	int count;

	(void)apus_config_get(config, "peers", peers, sizeof(peers));
	if (is_local && !strstr(peers, home))
		(void)add_hosts(config, "peers", home, "peers");
	count = is_open ? add_hosts(config, "peers", hosts, source) : 0;
	if (count < 0)
		return count;
	return is_local || count ? propose(config, "peers.max_index", "auto", source) : 0;
}

/* As in Fast DDS, a client of a server does not discover by multicast. */
static int apply_servers(struct apus_config *config)
{
	static const char source[] = "ROS_DISCOVERY_SERVER";
	const char *servers = variable(NULL, source);
	int rc;

	if (!servers[strspn(servers, SEPARATORS)])
		return 0;
	if (is_unset(config, "discovery.servers") &&
	    add_hosts(config, "discovery.servers", servers, source) <= 0)
		return apus_ros_fail(APUS_EINVAL, "%s has no usable server; write host[:port];...",
				     source);
	rc = propose(config, "discovery.super_client", variable(NULL, "ROS_SUPER_CLIENT"),
		     "ROS_SUPER_CLIENT");
	return rc == 0 ? propose(config, "multicast", "off", source) : rc;
}

static const char *range_of(const struct apus_ros_context_options *options)
{
	if (strcmp(variable(NULL, "ROS_LOCALHOST_ONLY"), "1") == 0 && !options->range)
		return "LOOPBACK";
	return variable(options->range, range_name);
}

int apus_ros_apply_discovery(struct apus_config *config,
			     const struct apus_ros_context_options *options)
{
	const char *peers = variable(options->static_peers, "ROS_STATIC_PEERS");
	const char *range = range_of(options);
	const char *only = variable(NULL, "ROS_LOCALHOST_ONLY");
	const bool is_loopback = strcmp(range, "LOOPBACK") == 0;
	const bool is_local = is_loopback || strcmp(range, "LOCALHOST") == 0;
	int rc = propose(config, "domain", variable(options->domain, "ROS_DOMAIN_ID"),
			 "ROS_DOMAIN_ID");

	/* ROS 2 reads "true" as 0, and would publish on all interfaces. */
	if (*only && strcmp(only, "0") != 0 && strcmp(only, "1") != 0 &&
	    strcasecmp(only, "false") != 0)
		return apus_ros_fail(APUS_EINVAL, "ROS_LOCALHOST_ONLY=%s: use 1 or 0", only);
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
