/* SPDX-License-Identifier: Apache-2.0 */
/* The checks, with their remedies; see checks.h. */
#include "tools/nictest/checks.h"

#include <stdarg.h>
#include <stdio.h>

#define ROUND_TRIPS 1000
#define FAULTS_MAX  2
#define LATE_NS     (20 * NS_PER_MS)
#define MTU_PROBES  64
#define SIZES       512
/* A link that would need longer for all round trips is evaluated on a fifth of them. */
#define QUALITY_NS (5 * NS_PER_SEC)
/* A port that cannot read the NIC's clock learns it from so much traffic, while it polls without pause. */
#define CLOCK_NS (600 * NS_PER_MS)

void nt_fix(struct nic_test *t, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(t->fix, sizeof(t->fix), format, arguments);
	va_end(arguments);
}

void nt_report(struct nic_test *t, enum nic_result result, const char *format, ...)
{
	char text[NT_TEXT_BYTES];
	const struct nic_check check = {t->check, result, text,
					result != NIC_PASSED && *t->fix ? t->fix : NULL};
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	t->own.failed_count += result == NIC_FAILED;
	t->options.visit(&check, t->options.user);
	t->fix[0] = '\0';
}

/* The replies go to so many groups in turn, or to the client. */
static void round_trips(struct nic_test *t, uint32_t count, uint32_t bytes, uint32_t group_count)
{
	for (uint32_t i = 0; i < count; i++)
		t->probes[i] =
			(struct nt_probe){bytes, bytes, group_count ? 1 + i % group_count : 0};
	nt_exchange(t, count);
}

static uint32_t lost_count(const struct nic_test *t)
{
	return t->sent_count > t->reply_count ? t->sent_count - t->reply_count : 0;
}

/* Ends a check whose traffic passes at all, by the share that is lost or doubled. */
static void report_quality(struct nic_test *t, const char *found, uint32_t bytes,
			   uint32_t group_count)
{
	const int64_t slow_ns = session_now_ns() + QUALITY_NS / 5;

	round_trips(t, ROUND_TRIPS / 5, bytes, group_count);
	if (session_now_ns() < slow_ns && lost_count(t) <= FAULTS_MAX)
		round_trips(t, ROUND_TRIPS, bytes, group_count);
	for (int i = 0; i < 10 && lost_count(t) > 0 && nt_fence(t); i++)
		nt_serve(t, LATE_NS);
	if (t->is_lost)
		return;
	if (lost_count(t) > FAULTS_MAX)
		nt_fix(t,
		       "the link loses packets although it is not loaded; check %s, and the error counters of the switch and both NICs",
		       group_count ? "the switch's storm control" : "the cable");
	else
		nt_fix(t,
		       "the network doubles packets; look for a loop, a mirror port or a bond, and give an AF_PACKET port its own dpdk.mac");
	nt_report(t,
		  lost_count(t) > FAULTS_MAX || t->duplicate_count > FAULTS_MAX ? NIC_FAILED
										: NIC_PASSED,
		  "%s; of %u round trips, %u lost and %u doubled", found, t->sent_count,
		  lost_count(t), t->duplicate_count);
}

void nt_check_unicast(struct nic_test *t)
{
	report_quality(t, "small datagrams", 0, 0);
}

static uint32_t deaf_groups(struct nic_test *t, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		t->probes[i] = (struct nt_probe){.group = i + 1};
	return nt_exchange(t, count);
}

static void explain_groups(struct nic_test *t, uint32_t count, uint32_t deaf)
{
	uint32_t leading = 0;

	while (leading < count && t->probes[leading].received_bytes)
		leading++;
	if (deaf == count)
		nt_fix(t,
		       "check the firewall, the switch's IGMP snooping, and multicast.ttl behind a router; "
		       "if the network has no multicast, as in most clouds, set `peers` and multicast = off");
	else if (leading + deaf == count)
		nt_fix(t,
		       "the NIC or the switch holds only the first %u groups; trust a virtual function "
		       "(ip link set PF vf N trust on), or narrow the range in multicast.groups",
		       leading);
	else
		nt_fix(t,
		       "a receive queue may be dead, or the group table of the NIC or the switch is full; "
		       "see the check of the queues, or narrow the range in multicast.groups");
}

void nt_check_multicast(struct nic_test *t)
{
	const uint32_t count = t->options.group_count;
	char found[64];
	uint32_t deaf;

	for (uint32_t i = 1; i <= count && !t->is_lost; i++) {
		const struct apus_nic_address group = nt_group(t, t->is_first, i);
		const int rc = apus_nic_join(t->nic, t->clients[0], &group);

		if (rc != 0) {
			nt_fix(t,
			       "narrow the range in multicast.groups; with sockets, raise net.ipv4.igmp_max_memberships and net.core.optmem_max");
			nt_report(t, NIC_FAILED, "cannot join group %u of %u: %s", i, count,
				  apus_strerror(rc));
			return;
		}
		nt_serve(t, 0);
	}
	deaf = deaf_groups(t, count);
	if (t->is_lost)
		return;
	if (count == 0) {
		nt_report(t, NIC_UNTESTED, "no groups were asked for");
		return;
	}
	t->working_groups = deaf ? 0 : count;
	snprintf(found, sizeof(found), "%u of %u groups arrive", count - deaf, count);
	if (deaf == 0) {
		report_quality(t, found, 0, count);
		return;
	}
	explain_groups(t, count, deaf);
	nt_report(t, NIC_FAILED, "%s", found);
}

/* The largest payload up to `most` that passes in one direction without fragments. */
static uint32_t largest_payload(struct nic_test *t, uint32_t most, bool inward)
{
	uint32_t good = NT_HEADER_BYTES;

	while (good < most && !t->is_lost) {
		const uint32_t stride = (most - good + MTU_PROBES - 1) / MTU_PROBES;
		const uint32_t count = (most - good + stride - 1) / stride;
		uint32_t i;

		for (i = 0; i < count; i++)
			t->probes[i] =
				inward ? (struct nt_probe){.reply_bytes = most - i * stride}
				       : (struct nt_probe){.request_bytes = most - i * stride};
		nt_exchange(t, count);
		for (i = 0; i < count && !t->probes[i].received_bytes;)
			i++;
		good = i < count ? most - i * stride : good;
		most = i > 0 ? most - (i - 1) * stride - 1 : most;
	}
	return good;
}

static uint32_t least(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

void nt_check_mtu(struct nic_test *t)
{
	const uint32_t headers = t->is_ipv6 ? 48 : 28;
	const uint32_t most =
		least(least(t->own.mtu_bytes, t->theirs.mtu_bytes) - headers, sizeof(t->datagram));
	const uint32_t in = largest_payload(t, most, true), out = largest_payload(t, most, false);

	if (t->is_lost)
		return;
	t->payload_bytes = least(in, out);
	if (t->payload_bytes == most && t->own.mtu_bytes == t->theirs.mtu_bytes) {
		char found[64];

		snprintf(found, sizeof(found), "%u bytes pass both ways", most + headers);
		report_quality(t, found, most, 0);
		return;
	}
	nt_fix(t,
	       "raise the MTU of the switch and both hosts alike, or lower the hosts' to %u "
	       "(dpdk.mtu for a port, ip link set DEVICE mtu N for sockets)",
	       t->payload_bytes + headers);
	nt_report(
		t, NIC_FAILED,
		"the MTU is %u here and %u at the peer; packets of up to %u bytes arrive here, and of up to %u there",
		t->own.mtu_bytes, t->theirs.mtu_bytes, in + headers, out + headers);
}

void nt_check_checksums(struct nic_test *t)
{
	const uint32_t range = t->payload_bytes - NT_HEADER_BYTES + 1;
	const struct nt_status *own = &t->own, *theirs = &t->theirs;
	uint32_t missing;
	bool has_loss;

	/* The shortest and the longest sizes, odd and even. */
	for (uint32_t i = 0; i < SIZES; i++) {
		const uint32_t bytes =
			i % 2 ? t->payload_bytes - i / 2 % range : NT_HEADER_BYTES + i / 2 % range;

		t->probes[i] = (struct nt_probe){bytes, bytes};
	}
	missing = nt_exchange(t, SIZES);
	if (!nt_step(t))
		return;
	/* Without a loss, the wrong checksums were those of other traffic. */
	has_loss = lost_count(t) > 0 || own->failed_count > 0;
	nt_fix(t,
	       "with a kernel driver, turn the offloads off on both hosts (ethtool -K %s rx off tx off); "
	       "otherwise update the NIC's firmware, and try another cable and switch port",
	       t->options.interface);
	if (own->corrupt_count || theirs->corrupt_count) {
		nt_report(t, NIC_FAILED,
			  "no checksum stopped %u corrupt datagrams here and %u at the peer",
			  own->corrupt_count, theirs->corrupt_count);
	} else if (has_loss && (own->bad_checksum_count || theirs->bad_checksum_count)) {
		nt_report(t, NIC_FAILED, "%u packets had a wrong checksum here and %u at the peer",
			  own->bad_checksum_count, theirs->bad_checksum_count);
	} else if (missing > 0 && own->failed_count > 0) {
		nt_fix(t, "fix the checks above first");
		nt_report(t, NIC_UNTESTED, "%u of %d sizes were lost", missing, SIZES);
	} else if (missing > 0) {
		nt_report(t, NIC_FAILED, "%u of %d sizes never arrive", missing, SIZES);
	} else if (!(own->flags & theirs->flags & NT_VERIFIES)) {
		nt_fix(t,
		       "test without the I/O daemon and dpdk.partial_checksums; for memif, set dpdk.udp_checksum = always");
		nt_report(t, NIC_UNTESTED,
			  "%d sizes arrive intact, but a host does not verify or count checksums",
			  SIZES);
	} else {
		nt_report(
			t, NIC_PASSED,
			"%d sizes arrive intact both ways, and the receivers accept their checksums",
			SIZES);
	}
}

void nt_check_clock(struct nic_test *t)
{
	const uint32_t *n = t->clock_counts;
	const int64_t end_ns = session_now_ns() + CLOCK_NS;

	t->spins = t->info.driver && !nt_setting_begins(t, "dpdk.port", "net_");
	while (t->spins && !t->is_lost && session_now_ns() < end_ns)
		round_trips(t, 1, 0, 0);
	t->spins = false;
	memset(t->clock_counts, 0, sizeof(t->clock_counts));
	round_trips(t, 100, 0, 0);
	if (t->is_lost)
		return;
	if (!nt_setting_begins(t, "rx.timestamps", "nic") ||
	    (!t->info.driver && !t->info.uses_sockets))
		nt_fix(t, "set rx.timestamps = nic, also for an I/O daemon");
	else if (t->info.driver)
		nt_fix(t,
		       "use a PCI device whose driver stamps, such as mlx5, ice or iavf, and an idle core");
	else
		nt_fix(t,
		       "if `ethtool -T %s` lists hardware-receive, run `hwstamp_ctl -i %s -r 1` and phc2sys",
		       t->info.interface, t->info.interface);
	nt_report(t,
		  n[APUS_NIC_CLOCK_NIC] > 9 * (n[APUS_NIC_CLOCK_KERNEL] + n[APUS_NIC_CLOCK_THREAD])
			  ? NIC_PASSED
			  : NIC_UNTESTED,
		  "the NIC stamped %u datagrams, the kernel %u, the polling thread %u",
		  n[APUS_NIC_CLOCK_NIC], n[APUS_NIC_CLOCK_KERNEL], n[APUS_NIC_CLOCK_THREAD]);
}

/* Behind a switch, a host keeps its carrier while the peer's link flaps. */
static void await_flap(struct nic_test *t)
{
	int64_t end_ns = session_now_ns() + t->options.timeout_ns;

	while (!t->has_lost_carrier && !t->is_lost && session_now_ns() < end_ns &&
	       (t->options.flap || t->theirs.step == t->own.step))
		nt_serve(t, 0);
	end_ns = session_now_ns() + t->options.timeout_ns;
	while (!t->has_carrier && !t->is_lost) {
		nt_serve(t, 0);
		t->is_lost |= session_now_ns() >= end_ns;
	}
}

void nt_check_flap(struct nic_test *t)
{
	int64_t delay_ns;
	uint32_t deaf;

	if (!((t->own.flags | t->theirs.flags) & NT_FLAPS)) {
		nt_fix(t, "add --flap wait and pull the cable when asked, or --flap down");
		nt_report(t, NIC_UNTESTED, "a link flap needs your consent");
		return;
	}
	t->patience_ns += t->options.timeout_ns;
	t->watches_carrier = t->has_carrier = true;
	if (!nt_step(t))
		return;
	if (t->options.flap)
		t->options.flap(t->options.user);
	await_flap(t);
	delay_ns = -session_now_ns();
	nt_fence(t);
	delay_ns += session_now_ns();
	/* The peer's link may flap later than ours. */
	nt_step(t);
	deaf = deaf_groups(t, t->working_groups);
	if (t->is_lost) {
		nt_fix(t, "%s",
		       t->has_carrier
			       ? "this link has a carrier; make the switch port an edge port, or raise --timeout"
			       : "the carrier has not returned; check the cable and the switch port");
	} else if (!t->has_lost_carrier) {
		nt_fix(t, "use --flap on this host, and keep the link down for two seconds");
		nt_report(t, NIC_UNTESTED, "this host's link never lost its carrier");
	} else if (t->working_groups == 0) {
		nt_report(t, NIC_PASSED,
			  "unicast is back %.2f s after the carrier; groups were left out",
			  (double)delay_ns / NS_PER_SEC);
	} else {
		nt_fix(t,
		       "the NIC or the switch has forgotten groups; give the network an IGMP querier");
		nt_report(t, deaf ? NIC_FAILED : NIC_PASSED,
			  "unicast is back %.2f s after the carrier, and %u of %u groups are",
			  (double)delay_ns / NS_PER_SEC, t->working_groups - deaf,
			  t->working_groups);
	}
}
