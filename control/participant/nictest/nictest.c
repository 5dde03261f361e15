/* SPDX-License-Identifier: Apache-2.0 */
/* apus_nic_test(): the order of the checks; see nictest.h. */
#include "control/participant/nictest/nictest.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/log.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>

#define PATIENCE_NS (10 * APUS_NS_PER_SEC)
#define DAY_NS      (86400 * APUS_NS_PER_SEC)

static const struct {
	const char *name;
	void (*run)(struct apus_nt *t);
} checks[] = {
	{"unicast", apus_nt_check_unicast}, {"multicast", apus_nt_check_multicast},
	{"mtu", apus_nt_check_mtu},         {"checksums", apus_nt_check_checksums},
	{"queues", apus_nt_check_queues},   {"clock", apus_nt_check_clock},
	{"flap", apus_nt_check_flap},
};

static void explain_silence(struct apus_nt *t)
{
	const char *finding = "nothing arrives from it";

	apus_nt_count_checksums(t);
	if (!apus_nt_has_carrier(t)) {
		finding = "this link has no carrier";
		apus_nt_fix(t, "check the cable, the transceiver and the switch port");
	} else if (t->theirs.mtu_bytes) {
		finding = "its requests arrive here";
		apus_nt_fix(
			t,
			"this host does not send, or the peer does not receive; see the peer's output, and check the address that it was given");
	} else if (t->own.bad_checksum_count || t->own.corrupt_count) {
		finding = "packets arrive with wrong checksums";
		apus_nt_fix(t, "turn the peer's checksum offload off (ethtool -K DEVICE tx off)");
	} else {
		apus_nt_fix(
			t,
			"start the test there with this host's address; check the VLAN, and open UDP ports %u to %u",
			t->options.port, t->options.port + APUS_NIC_PORT_COUNT - 1);
	}
	apus_nt_report(t, APUS_NIC_FAILED, "%s does not answer, and %s", t->options.peer, finding);
}

static void check_link(struct apus_nt *t)
{
	const int rc = apus_nt_open(t);

	t->check = "link";
	if (rc != 0) {
		t->is_lost = true;
		apus_nt_report(t, APUS_NIC_FAILED, "%s", *t->why ? t->why : apus_strerror(rc));
	} else if (apus_nt_meet(t)) {
		apus_nt_report(t, APUS_NIC_PASSED, "%s answers on %s", t->options.peer,
			       t->interface.name);
	} else if (t->is_stopped) {
		apus_nt_report(t, APUS_NIC_UNTESTED, "interrupted");
	} else {
		explain_silence(t);
	}
}

/* The peer may have missed the last step, and cannot ask once the queues are closed. */
static void check_peer(struct apus_nt *t)
{
	for (int i = 0; i < 10; i++) {
		apus_nt_send_status(t);
		apus_nt_serve(t, 20 * APUS_NS_PER_MS);
	}
	if (t->is_lost)
		return;
	apus_nt_fix(t, "see the output of the other host");
	apus_nt_report(t, t->theirs.failed_count ? APUS_NIC_FAILED : APUS_NIC_PASSED,
		       "%u of the other host's checks failed", t->theirs.failed_count);
}

static void run_check(struct apus_nt *t, const char *name, void (*run)(struct apus_nt *t))
{
	const bool was_lost = t->is_lost;

	t->check = name;
	if (apus_nt_step(t))
		run(t);
	if (t->is_stopped || was_lost) {
		t->fix[0] = '\0';
		apus_nt_report(t, APUS_NIC_UNTESTED,
			       t->is_stopped ? "interrupted" : "needs the peer");
	} else if (t->is_lost) {
		if (!*t->fix)
			apus_nt_fix(
				t,
				"see the peer's output; if it still ran, look for a hung NIC in `dmesg`");
		apus_nt_report(t, APUS_NIC_FAILED, "the peer has stopped answering");
	}
}

static void report_counter(const struct apus_dp_port_stat *stat, void *t)
{
	if (stat->value)
		apus_nt_report(t, APUS_NIC_DETAIL, "%s %" PRIu64, stat->name, stat->value);
}

static void close_port(struct apus_nt *t)
{
	struct apus_dp_port_stat stat;

	apus_nt_report(t, APUS_NIC_DETAIL, "%s", t->plugin->name);
	for (uint32_t i = 0; t->plugin->port_stat(t->port, i, &stat); i++)
		report_counter(&stat, t);
	t->plugin->port_visit_nic(t->port, APUS_DP_NIC_PREFIX, report_counter, t);
	for (uint32_t i = 0; t->plugin->port_queue_frames(t->port, i, &stat.value); i++)
		apus_nt_report(t, APUS_NIC_DETAIL, "receive queue %u: %" PRIu64 " frames", i,
			       stat.value);
	t->plugin->port_close(t->port);
}

static int run(struct apus_nt *t)
{
	const bool is_v6 = t->config->ipv6;

	t->peer = (struct apus_dp_addr){.family = is_v6 ? AF_INET6 : AF_INET,
					.port = (uint16_t)t->options.port};
	if (apus_ctl_config_check(t->config, t->why, sizeof(t->why)) != 0)
		return apus_fail(APUS_EINVAL, "%s", t->why);
	if (inet_pton(t->peer.family, t->options.peer, t->peer.ip + (is_v6 ? 0 : 12)) != 1 ||
	    apus_dp_addr_is_multicast(&t->peer))
		return apus_fail(APUS_EINVAL,
				 "%s is not the IPv%d address of a host; see transport.ipv6",
				 t->options.peer, is_v6 ? 6 : 4);
	check_link(t);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(checks); i++)
		run_check(t, checks[i].name, checks[i].run);
	run_check(t, "peer", check_peer);
	t->check = "port";
	/* A warning names its own remedy. One about groups ends when the queues close. */
	if (t->port && t->plugin->port_warning(t->port, t->why, sizeof(t->why)))
		apus_nt_report(t, APUS_NIC_WARNING, "%s", t->why);
	apus_nt_close_queues(t);
	if (!t->is_lost && t->options.measure)
		t->options.measure(t->is_first, t->options.user);
	if (t->port)
		close_port(t);
	return (int)t->own.failed_count;
}

int apus_nic_test(const struct apus_config *config, const struct apus_nic_test_options *options)
{
	APUS_DEFER_CANCEL;
	struct apus_nt *t;
	bool has_log;
	int rc;

	if (!config || !options || options->size != sizeof(*options) || !options->peer ||
	    !options->visit || options->port < 1024 ||
	    options->port > UINT16_MAX - APUS_NIC_PORT_COUNT ||
	    options->group_count > APUS_NIC_GROUPS_MAX || options->timeout_ns < 0 ||
	    options->timeout_ns > DAY_NS)
		return apus_fail_argument();
	t = calloc(1, sizeof(*t));
	if (!t)
		return APUS_ENOMEM;
	t->options = *options;
	t->options.interface = options->interface ? options->interface : "DEVICE";
	t->config = apus_ctl_config_of(config);
	t->own.flags = options->flap ? APUS_NT_FLAPS : 0;
	t->patience_ns =
		options->timeout_ns / 3 > PATIENCE_NS ? options->timeout_ns / 3 : PATIENCE_NS;
	has_log = apus_log_acquire() == 0; /* for DPDK's messages */
	rc = run(t);
	if (has_log)
		apus_log_release();
	free(t);
	return rc;
}
