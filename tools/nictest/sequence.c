/* SPDX-License-Identifier: Apache-2.0 */
/* The order of the checks; see checks.h. */
#include "tools/nictest/checks.h"

#include <apus/participant.h>

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>

#include "toolkit/common/terminal.h"

#define PATIENCE_NS (10 * NS_PER_SEC)

static const struct {
	const char *name;
	void (*run)(struct nic_test *t);
} checks[] = {
	{"unicast", nt_check_unicast}, {"multicast", nt_check_multicast},
	{"mtu", nt_check_mtu},         {"checksums", nt_check_checksums},
	{"queues", nt_check_queues},   {"clock", nt_check_clock},
	{"flap", nt_check_flap},
};

static void explain_silence(struct nic_test *t)
{
	const char *finding = "nothing arrives from it";

	nt_count_checksums(t);
	if (!apus_nic_has_carrier(t->nic)) {
		finding = "this link has no carrier";
		nt_fix(t, "check the cable, the transceiver and the switch port");
	} else if (t->theirs.mtu_bytes) {
		finding = "its requests arrive here";
		nt_fix(t,
		       "this host does not send, or the peer does not receive; see the peer's output, and check the address that it was given");
	} else if (t->own.bad_checksum_count || t->own.corrupt_count) {
		finding = "packets arrive with wrong checksums";
		nt_fix(t, "turn the peer's checksum offload off (ethtool -K DEVICE tx off)");
	} else {
		nt_fix(t,
		       "start the test there with this host's address; check the VLAN, and open UDP ports %u to %u",
		       t->options.port, t->options.port + NIC_PORT_COUNT - 1);
	}
	nt_report(t, NIC_FAILED, "%s does not answer, and %s", t->options.peer, finding);
}

static void check_link(struct nic_test *t)
{
	const int rc = nt_open(t);

	t->check = "link";
	if (rc != 0) {
		t->is_lost = true;
		nt_report(t, NIC_FAILED, "%s", *t->why ? t->why : apus_strerror(rc));
	} else if (nt_meet(t)) {
		nt_report(t, NIC_PASSED, "%s answers on %s", t->options.peer, t->info.interface);
	} else if (t->is_stopped) {
		nt_report(t, NIC_UNTESTED, "interrupted");
	} else {
		explain_silence(t);
	}
}

/* The peer may have missed the last step, and cannot ask once the queues are closed. */
static void check_peer(struct nic_test *t)
{
	for (int i = 0; i < 10; i++) {
		nt_send_status(t);
		nt_serve(t, 20 * NS_PER_MS);
	}
	if (t->is_lost)
		return;
	nt_fix(t, "see the output of the other host");
	nt_report(t, t->theirs.failed_count ? NIC_FAILED : NIC_PASSED,
		  "%u of the other host's checks failed", t->theirs.failed_count);
}

static void run_check(struct nic_test *t, const char *name, void (*run)(struct nic_test *t))
{
	const bool was_lost = t->is_lost;

	t->check = name;
	if (nt_step(t))
		run(t);
	if (t->is_stopped || was_lost) {
		t->fix[0] = '\0';
		nt_report(t, NIC_UNTESTED, t->is_stopped ? "interrupted" : "needs the peer");
	} else if (t->is_lost) {
		if (!*t->fix)
			nt_fix(t,
			       "see the peer's output; if it still ran, look for a hung NIC in `dmesg`");
		nt_report(t, NIC_FAILED, "the peer has stopped answering");
	}
}

static void report_counter(const struct apus_stat *stat, void *t)
{
	if (stat->value)
		nt_report(t, NIC_DETAIL, "%s %" PRIu64, stat->name, stat->value);
}

static void report_port(struct nic_test *t)
{
	uint64_t frames;

	nt_report(t, NIC_DETAIL, "%s", t->info.driver);
	apus_nic_visit_stats(t->nic, true, report_counter, t);
	for (uint32_t i = 0; apus_nic_received_frames(t->nic, i, &frames); i++)
		nt_report(t, NIC_DETAIL, "receive queue %u: %" PRIu64 " frames", i, frames);
}

static bool parse_peer(struct nic_test *t)
{
	uint8_t *ip = t->peer.ip + (t->is_ipv6 ? 0 : 12);

	t->peer.port = (uint16_t)t->options.port;
	return inet_pton(t->is_ipv6 ? AF_INET6 : AF_INET, t->options.peer, ip) == 1 &&
	       (t->is_ipv6 ? *ip != 0xff : *ip >> 4 != 0xe);
}

static int run(struct nic_test *t)
{
	if (!parse_peer(t)) {
		complain("%s is not the IPv%d address of a host; see transport.ipv6",
			 t->options.peer, t->is_ipv6 ? 6 : 4);
		return -1;
	}
	check_link(t);
	for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]); i++)
		run_check(t, checks[i].name, checks[i].run);
	run_check(t, "peer", check_peer);
	t->check = "port";
	/* A warning names its own remedy. One about groups ends when the queues close. */
	if (t->nic && apus_nic_warning(t->nic, t->why, sizeof(t->why)))
		nt_report(t, NIC_WARNING, "%s", t->why);
	nt_close_queues(t);
	if (!t->is_lost && t->options.measure)
		t->options.measure(t->is_first, t->options.user);
	if (t->info.driver)
		report_port(t);
	apus_nic_close(t->nic);
	return (int)t->own.failed_count;
}

int nic_test_run(const struct apus_config *config, const struct nic_test_options *options)
{
	struct nic_test *t = calloc(1, sizeof(*t));
	int rc;

	if (!t) {
		complain("no memory");
		return -1;
	}
	t->options = *options;
	t->options.interface = options->interface ? options->interface : "DEVICE";
	t->config = config;
	t->is_ipv6 = nt_setting_begins(t, "transport.ipv6", "on");
	t->own.flags = options->flap ? NT_FLAPS : 0;
	t->patience_ns =
		options->timeout_ns / 3 > PATIENCE_NS ? options->timeout_ns / 3 : PATIENCE_NS;
	rc = run(t);
	free(t);
	return rc;
}
