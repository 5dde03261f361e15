/* SPDX-License-Identifier: Apache-2.0 */
/* The transport under test; see checks.h. */
#include "tools/nictest/checks.h"

#include <apus/config.h>
#include <apus/participant.h>

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The I/O daemon grants an application 16 queues by default. */
#define CLIENTS_MIN 9
/* After the server's UDP port come the groups' and then the clients'. */
#define CLIENT_PORTS (NIC_PORT_COUNT - 2)

bool nt_setting_begins(const struct nic_test *t, const char *name, const char *text)
{
	char value[4096];

	return apus_config_get(t->config, name, value, sizeof(value)) == 0 &&
	       strncmp(value, text, strlen(text)) == 0;
}

struct checksum_counts {
	uint64_t wrong, unverified;
};

static void add_checksums(const struct apus_stat *stat, void *user)
{
	struct checksum_counts *counts = user;

	if (strcmp(stat->name, "ip.drop.udp_checksum") == 0 ||
	    strcmp(stat->name, "ip.drop.ip_checksum") == 0)
		counts->wrong += stat->value;
	if (strcmp(stat->name, "ip.rx.partial_checksum") == 0)
		counts->unverified += stat->value;
}

/* For IPv4, InCsumErrors is the seventh number of the second line that starts with "Udp:". */
static bool read_kernel_errors(bool is_v6, uint64_t *count_out)
{
	FILE *file =
		fopen(is_v6 ? "/proc/thread-self/net/snmp6" : "/proc/thread-self/net/snmp", "re");
	char line[512], word[24] = "";

	if (!file)
		return false;
	while (!*word && fgets(line, sizeof(line), file))
		(void)sscanf(line,
			     is_v6 ? "Udp6InCsumErrors %23[0-9]"
				   : "Udp: %*s %*s %*s %*s %*s %*s %23[0-9]",
			     word);
	fclose(file);
	*count_out = strtoull(word, NULL, 10);
	return *word;
}

void nt_count_checksums(struct nic_test *t)
{
	uint64_t count = t->earlier_bad_checksums;
	bool verifies = t->info.uses_sockets && read_kernel_errors(t->is_ipv6, &count);

	if (t->info.driver) {
		struct checksum_counts counts = {};

		apus_nic_visit_stats(t->nic, false, add_checksums, &counts);
		count = counts.wrong;
		verifies = counts.unverified == 0 &&
			   (!nt_setting_begins(t, "dpdk.port", "net_memif") ||
			    nt_setting_begins(t, "dpdk.udp_checksum", "always"));
	}
	if (!t->server)
		t->earlier_bad_checksums = count;
	t->own.bad_checksum_count = (uint32_t)(count - t->earlier_bad_checksums);
	t->own.flags = (t->own.flags & ~(uint32_t)NT_VERIFIES) | (verifies ? NT_VERIFIES : 0);
}

static int bind_socket(struct nic_test *t, int fd, uint16_t port)
{
	const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
	const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};

	if ((t->is_ipv6 ? bind(fd, (const struct sockaddr *)&v6, sizeof(v6))
			: bind(fd, (const struct sockaddr *)&v4, sizeof(v4))) == 0)
		return 0;
	snprintf(t->why, sizeof(t->why), "UDP port %u is in use", port);
	return APUS_EADDRINUSE;
}

static int open_queue(struct nic_test *t, uint32_t port, uint32_t pair_idx, int fd,
		      struct apus_nic_queue **queue_out)
{
	if (fd >= 0 && bind_socket(t, fd, (uint16_t)port) != 0)
		return APUS_EADDRINUSE;
	return apus_nic_queue_open(t->nic, (uint16_t)port, pair_idx, fd, queue_out, t->why,
				   sizeof(t->why));
}

int nt_open_client(struct nic_test *t, uint32_t idx, int fd)
{
	int rc = APUS_EADDRINUSE;

	apus_nic_queue_close(t->clients[idx]);
	t->clients[idx] = NULL;
	for (int i = 0; i < CLIENT_PORTS && (rc == APUS_EADDRINUSE || rc == APUS_ELIMIT); i++) {
		if (rc == APUS_ELIMIT) /* the I/O daemon frees a closed queue a moment later */
			usleep(1000);
		rc = open_queue(t, t->options.port + 2 + t->opened_count++ % CLIENT_PORTS, idx, fd,
				&t->clients[idx]);
	}
	if (rc != 0 && fd >= 0)
		close(fd);
	return rc;
}

int nt_open(struct nic_test *t)
{
	int rc = apus_nic_open(t->config, &t->peer, 1 + CLIENTS_MIN, &t->info, &t->nic, t->why,
			       sizeof(t->why));
	const int order = memcmp(t->info.address.ip, t->peer.ip, sizeof(t->peer.ip));

	if (rc != 0)
		return rc;
	t->client_count = t->info.queue_count - 1;
	if (order == 0 || t->info.is_loopback) {
		snprintf(t->why, sizeof(t->why), "%s is this host; name the other one",
			 t->options.peer);
		return APUS_EINVAL;
	}
	t->is_first = order < 0;
	t->own.mtu_bytes = t->info.mtu_bytes;
	nt_count_checksums(t);
	rc = open_queue(t, t->options.port, 0, -1, &t->server);
	for (uint32_t i = 0; i < t->client_count && rc == 0; i++)
		rc = nt_open_client(t, i, -1);
	return rc;
}

void nt_close_queues(struct nic_test *t)
{
	for (uint32_t i = 0; i < t->client_count; i++)
		apus_nic_queue_close(t->clients[i]);
	apus_nic_queue_close(t->server);
}
