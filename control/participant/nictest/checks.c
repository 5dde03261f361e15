/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of apus_nic_test(), with their remedies; see nictest.h. */
#include "control/participant/nictest/nictest.h"

#include <stdarg.h>
#include <stdio.h>

#define ROUND_TRIPS 1000
#define FAULTS_MAX  2
#define LATE_NS     (20 * APUS_NS_PER_MS)
#define MTU_PROBES  64
#define SIZES       512
/* A link that would need longer for all round trips is judged by a fifth of them. */
#define QUALITY_NS (5 * APUS_NS_PER_SEC)
/* A port that cannot read the NIC's clock learns it from so much traffic, while it polls without pause. */
#define CLOCK_NS (600 * APUS_NS_PER_MS)

void apus_nt_fix(struct apus_nt *t, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(t->fix, sizeof(t->fix), format, arguments);
	va_end(arguments);
}

void apus_nt_report(struct apus_nt *t, enum apus_nic_result result, const char *format, ...)
{
	char text[APUS_NT_TEXT_BYTES];
	const struct apus_nic_check check = {t->check, (int)result, text,
					     result != APUS_NIC_PASSED && *t->fix ? t->fix : NULL};
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	t->own.failed_count += result == APUS_NIC_FAILED;
	t->options.visit(&check, t->options.user);
	t->fix[0] = '\0';
}

/* The replies go to so many groups in turn, or to the client. */
static void round_trips(struct apus_nt *t, uint32_t count, uint32_t bytes, uint32_t group_count)
{
	for (uint32_t i = 0; i < count; i++)
		t->probes[i] =
			(struct apus_nt_probe){bytes, bytes, group_count ? 1 + i % group_count : 0};
	apus_nt_exchange(t, count);
}

static uint32_t lost_count(const struct apus_nt *t)
{
	return t->sent_count > t->reply_count ? t->sent_count - t->reply_count : 0;
}

/* Ends a check whose traffic passes at all, by the share that is lost or doubled. */
static void report_quality(struct apus_nt *t, const char *found, uint32_t bytes,
			   uint32_t group_count)
{
	const int64_t slow_ns = apus_mono_now().ns + QUALITY_NS / 5;

	round_trips(t, ROUND_TRIPS / 5, bytes, group_count);
	if (apus_mono_now().ns < slow_ns && lost_count(t) <= FAULTS_MAX)
		round_trips(t, ROUND_TRIPS, bytes, group_count);
	for (int i = 0; i < 10 && lost_count(t) > 0 && apus_nt_fence(t); i++)
		apus_nt_serve(t, LATE_NS);
	if (t->is_lost)
		return;
	if (lost_count(t) > FAULTS_MAX)
		apus_nt_fix(
			t,
			"the link loses packets although it is not loaded; check %s, and the error counters of the switch and both NICs",
			group_count ? "the switch's storm control" : "the cable");
	else
		apus_nt_fix(
			t,
			"the network doubles packets; look for a loop, a mirror port or a bond, and give an AF_PACKET port its own dpdk.mac");
	apus_nt_report(t,
		       lost_count(t) > FAULTS_MAX || t->duplicate_count > FAULTS_MAX
			       ? APUS_NIC_FAILED
			       : APUS_NIC_PASSED,
		       "%s; of %u round trips, %u lost and %u doubled", found, t->sent_count,
		       lost_count(t), t->duplicate_count);
}

void apus_nt_check_unicast(struct apus_nt *t)
{
	report_quality(t, "small datagrams", 0, 0);
}

static uint32_t deaf_groups(struct apus_nt *t, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		t->probes[i] = (struct apus_nt_probe){.group = i + 1};
	return apus_nt_exchange(t, count);
}

static void explain_groups(struct apus_nt *t, uint32_t count, uint32_t deaf)
{
	uint32_t leading = 0;

	while (leading < count && t->probes[leading].received_bytes)
		leading++;
	if (deaf == count)
		apus_nt_fix(
			t,
			"check the firewall, the switch's IGMP snooping, and multicast.ttl behind a router; "
			"if the network has no multicast, as in most clouds, set `peers` and multicast = off");
	else if (leading + deaf == count)
		apus_nt_fix(
			t,
			"the NIC or the switch holds only the first %u groups; trust a virtual function "
			"(ip link set PF vf N trust on), or narrow the range in multicast.groups",
			leading);
	else
		apus_nt_fix(
			t,
			"a receive queue may be dead, or the group table of the NIC or the switch is full; "
			"see the check of the queues, or narrow the range in multicast.groups");
}

void apus_nt_check_multicast(struct apus_nt *t)
{
	const uint32_t count = t->options.group_count;
	char found[64];
	uint32_t deaf;

	for (uint32_t i = 1; i <= count && !t->is_lost; i++) {
		const int rc = apus_dp_queue_join(
			t->clients[0], &(struct apus_dp_group){apus_nt_group(t, t->is_first, i)});

		if (rc != 0) {
			apus_nt_fix(
				t,
				"narrow the range in multicast.groups; with sockets, raise net.ipv4.igmp_max_memberships and net.core.optmem_max");
			apus_nt_report(t, APUS_NIC_FAILED, "cannot join group %u of %u: %s", i,
				       count, apus_strerror(rc));
			return;
		}
		apus_nt_serve(t, 0);
	}
	deaf = deaf_groups(t, count);
	if (t->is_lost)
		return;
	if (count == 0) {
		apus_nt_report(t, APUS_NIC_UNTESTED, "no groups were asked for");
		return;
	}
	t->working_groups = deaf ? 0 : count;
	snprintf(found, sizeof(found), "%u of %u groups arrive", count - deaf, count);
	if (deaf == 0) {
		report_quality(t, found, 0, count);
		return;
	}
	explain_groups(t, count, deaf);
	apus_nt_report(t, APUS_NIC_FAILED, "%s", found);
}

/* The largest payload up to `most` that passes in one direction without fragments. */
static uint32_t largest_payload(struct apus_nt *t, uint32_t most, bool inward)
{
	uint32_t good = APUS_NT_HEADER_BYTES;

	while (good < most && !t->is_lost) {
		const uint32_t stride = (most - good + MTU_PROBES - 1) / MTU_PROBES;
		const uint32_t count = (most - good + stride - 1) / stride;
		uint32_t i;

		for (i = 0; i < count; i++)
			t->probes[i] =
				inward ? (struct apus_nt_probe){.reply_bytes = most - i * stride}
				       : (struct apus_nt_probe){.request_bytes = most - i * stride};
		apus_nt_exchange(t, count);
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

void apus_nt_check_mtu(struct apus_nt *t)
{
	const uint32_t headers = t->peer.family == AF_INET6 ? 48 : 28;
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
	apus_nt_fix(t,
		    "raise the MTU of the switch and both hosts alike, or lower the hosts' to %u "
		    "(dpdk.mtu for a port, ip link set DEVICE mtu N for sockets)",
		    t->payload_bytes + headers);
	apus_nt_report(
		t, APUS_NIC_FAILED,
		"the MTU is %u here and %u at the peer; packets of up to %u bytes arrive here, and of up to %u there",
		t->own.mtu_bytes, t->theirs.mtu_bytes, in + headers, out + headers);
}

void apus_nt_check_checksums(struct apus_nt *t)
{
	const uint32_t range = t->payload_bytes - APUS_NT_HEADER_BYTES + 1;
	const struct apus_nt_status *own = &t->own, *theirs = &t->theirs;
	uint32_t missing;
	bool has_loss;

	/* The shortest and the longest sizes, odd and even. */
	for (uint32_t i = 0; i < SIZES; i++) {
		const uint32_t bytes = i % 2 ? t->payload_bytes - i / 2 % range
					     : APUS_NT_HEADER_BYTES + i / 2 % range;

		t->probes[i] = (struct apus_nt_probe){bytes, bytes};
	}
	missing = apus_nt_exchange(t, SIZES);
	if (!apus_nt_step(t))
		return;
	/* Without a loss, the wrong checksums were those of other traffic. */
	has_loss = lost_count(t) > 0 || own->failed_count > 0;
	apus_nt_fix(
		t,
		"with a kernel driver, turn the offloads off on both hosts (ethtool -K %s rx off tx off); "
		"otherwise update the NIC's firmware, and try another cable and switch port",
		t->options.interface);
	if (own->corrupt_count || theirs->corrupt_count) {
		apus_nt_report(t, APUS_NIC_FAILED,
			       "no checksum stopped %u corrupt datagrams here and %u at the peer",
			       own->corrupt_count, theirs->corrupt_count);
	} else if (has_loss && (own->bad_checksum_count || theirs->bad_checksum_count)) {
		apus_nt_report(t, APUS_NIC_FAILED,
			       "%u packets had a wrong checksum here and %u at the peer",
			       own->bad_checksum_count, theirs->bad_checksum_count);
	} else if (missing > 0 && own->failed_count > 0) {
		apus_nt_fix(t, "fix the checks above first");
		apus_nt_report(t, APUS_NIC_UNTESTED, "%u of %d sizes were lost", missing, SIZES);
	} else if (missing > 0) {
		apus_nt_report(t, APUS_NIC_FAILED, "%u of %d sizes never arrive", missing, SIZES);
	} else if (!(own->flags & theirs->flags & APUS_NT_VERIFIES)) {
		apus_nt_fix(
			t,
			"test without the I/O daemon and dpdk.partial_checksums; for memif, set dpdk.udp_checksum = always");
		apus_nt_report(
			t, APUS_NIC_UNTESTED,
			"%d sizes arrive intact, but a host does not verify or count checksums",
			SIZES);
	} else {
		apus_nt_report(
			t, APUS_NIC_PASSED,
			"%d sizes arrive intact both ways, and the receivers accept their checksums",
			SIZES);
	}
}

void apus_nt_check_clock(struct apus_nt *t)
{
	const uint32_t *n = t->clock_counts;
	const int64_t end_ns = apus_mono_now().ns + CLOCK_NS;

	t->spins = t->port && strncmp(t->config->dpdk_port, "net_", 4) != 0;
	while (t->spins && !t->is_lost && apus_mono_now().ns < end_ns)
		round_trips(t, 1, 0, 0);
	t->spins = false;
	memset(t->clock_counts, 0, sizeof(t->clock_counts));
	round_trips(t, 100, 0, 0);
	if (t->is_lost)
		return;
	if (t->config->rx_timestamps != APUS_DP_TIMESTAMPS_NIC ||
	    (!t->port && !apus_nt_uses_sockets(t)))
		apus_nt_fix(t, "set rx.timestamps = nic, also for an I/O daemon");
	else if (t->port)
		apus_nt_fix(
			t,
			"use a PCI device whose driver stamps, such as mlx5, ice or iavf, and an idle core");
	else
		apus_nt_fix(
			t,
			"if `ethtool -T %s` lists hardware-receive, run `hwstamp_ctl -i %s -r 1` and phc2sys",
			t->interface.name, t->interface.name);
	apus_nt_report(t,
		       n[APUS_DP_TIMESTAMPS_NIC] > 9 * (n[APUS_DP_TIMESTAMPS_KERNEL] +
							n[APUS_DP_TIMESTAMPS_OFF])
			       ? APUS_NIC_PASSED
			       : APUS_NIC_UNTESTED,
		       "the NIC stamped %u datagrams, the kernel %u, the polling thread %u",
		       n[APUS_DP_TIMESTAMPS_NIC], n[APUS_DP_TIMESTAMPS_KERNEL],
		       n[APUS_DP_TIMESTAMPS_OFF]);
}

/* Behind a switch, a host keeps its carrier while the peer's link flaps. */
static void await_flap(struct apus_nt *t)
{
	int64_t end_ns = apus_mono_now().ns + t->options.timeout_ns;

	while (!t->has_lost_carrier && !t->is_lost && apus_mono_now().ns < end_ns &&
	       (t->options.flap || t->theirs.step == t->own.step))
		apus_nt_serve(t, 0);
	end_ns = apus_mono_now().ns + t->options.timeout_ns;
	while (!t->has_carrier && !t->is_lost) {
		apus_nt_serve(t, 0);
		t->is_lost |= apus_mono_now().ns >= end_ns;
	}
}

void apus_nt_check_flap(struct apus_nt *t)
{
	int64_t delay_ns;
	uint32_t deaf;

	if (!((t->own.flags | t->theirs.flags) & APUS_NT_FLAPS)) {
		apus_nt_fix(t, "add --flap wait and pull the cable when asked, or --flap down");
		apus_nt_report(t, APUS_NIC_UNTESTED, "a link flap needs your consent");
		return;
	}
	t->patience_ns += t->options.timeout_ns;
	t->watches_carrier = t->has_carrier = true;
	if (!apus_nt_step(t))
		return;
	if (t->options.flap)
		t->options.flap(t->options.user);
	await_flap(t);
	delay_ns = -apus_mono_now().ns;
	apus_nt_fence(t);
	delay_ns += apus_mono_now().ns;
	/* The peer's link may flap later than ours. */
	apus_nt_step(t);
	deaf = deaf_groups(t, t->working_groups);
	if (t->is_lost) {
		apus_nt_fix(
			t, "%s",
			t->has_carrier
				? "this link has a carrier; make the switch port an edge port, or raise --timeout"
				: "the carrier has not returned; check the cable and the switch port");
	} else if (!t->has_lost_carrier) {
		apus_nt_fix(t, "use --flap on this host, and keep the link down for two seconds");
		apus_nt_report(t, APUS_NIC_UNTESTED, "this host's link never lost its carrier");
	} else if (t->working_groups == 0) {
		apus_nt_report(t, APUS_NIC_PASSED,
			       "unicast is back %.2f s after the carrier; groups were left out",
			       (double)delay_ns / APUS_NS_PER_SEC);
	} else {
		apus_nt_fix(
			t,
			"the NIC or the switch has forgotten groups; give the network an IGMP querier");
		apus_nt_report(t, deaf ? APUS_NIC_FAILED : APUS_NIC_PASSED,
			       "unicast is back %.2f s after the carrier, and %u of %u groups are",
			       (double)delay_ns / APUS_NS_PER_SEC, t->working_groups - deaf,
			       t->working_groups);
	}
}
