/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a secured participant reads from a Discovery Server in clear. The input is a datagram of a validated
 * server. It arrives twice, so that each submessage also meets the state that the later ones leave.
 * The participant has no peers and no sockets.
 */
#include "control/participant/builtin/rendezvous.c" /* NOLINT(bugprone-suspicious-include) */

#include <stdlib.h>

static const struct apus_dp_addr server_addr = {
	.family = AF_INET, .port = 11811, .ip = {[12] = 127, 0, 0, 1}};
static uint32_t announcement_count;

static void require(bool condition)
{
	if (!condition)
		abort();
}

const struct apus_dp_addr *apus_ctl_discovery_server(const struct apus_ctl_discovery *discovery,
						     uint32_t idx)
{
	require(!discovery && idx == 0);
	return &server_addr;
}

const struct apus_ctl_locator_policy *apus_ctl_graph_policy(const struct apus_ctl_graph *)
{
	static struct apus_ctl_locator_policy policy = {.own_count = 1, .wildcard = true};

	policy.own[0] = server_addr;
	return &policy;
}

struct apus_ctl_participant *apus_ctl_graph_participant(const struct apus_ctl_graph *,
							const struct apus_prefix *)
{
	return NULL;
}

struct apus_ctl_participant *apus_ctl_graph_next_participant(const struct apus_ctl_graph *,
							     const struct apus_ctl_participant *)
{
	return NULL;
}

int apus_dp_backlog_tx(struct apus_dp_queue *, const struct apus_dp_tx *, int n)
{
	return n;
}

/* An answer may go only to the configured address. */
struct apus_wire_builder *apus_dp_out_at(struct apus_dp_out *, const struct apus_dp_addr *to,
					 const struct apus_prefix *, uint32_t bytes)
{
	static struct apus_wire_builder builder;
	static uint8_t answer[128];

	require(to == &server_addr && APUS_WIRE_HEADER_BYTES + bytes <= sizeof(answer));
	apus_wire_begin(&builder, answer, sizeof(answer), &(struct apus_prefix){{1}});
	return &builder;
}

static void count_announcement(void *, const struct apus_dp_addr *to)
{
	require(to->family && ++announcement_count < BURST_MAX + APUS_CTL_ADDRESSES_MAX);
}

static void receive(struct apus_participant *p, const uint8_t *data, size_t size)
{
	const struct server *s = p->builtin->rendezvous->servers;
	struct apus_wire_message m = {.bytes = data + APUS_WIRE_HEADER_BYTES,
				      .length = (uint32_t)size - APUS_WIRE_HEADER_BYTES};
	struct apus_wire_submessage sub;

	for (enum apus_wire_verdict v;
	     (v = apus_wire_next(&m, &sub)) == APUS_WIRE_ACCEPT || v == APUS_WIRE_SKIP;) {
		if (v == APUS_WIRE_ACCEPT)
			(void)apus_ctl_rendezvous_receive(p, &p->prefix, &sub, &server_addr);
		require(s->next >= 1 && !s->has[s->next % WINDOW]);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct apus_ctl_rendezvous r;
	static struct apus_ctl_builtins builtin = {.rendezvous = &r};
	static struct apus_dp_worker control;
	static struct apus_participant p = {.builtin = &builtin,
					    .control = &control,
					    .config = {.server_count = 1, .lease_ns = INT64_MAX}};

	if (size < APUS_WIRE_HEADER_BYTES)
		return 0;
	memset(&r, 0, offsetof(struct apus_ctl_rendezvous, contacts));
	r.servers[0] = (struct server){.host = server_addr, .sent_seq = 2, .next = 1};
	announcement_count = 0;
	receive(&p, data, size);
	receive(&p, data, size);
	(void)apus_ctl_rendezvous_poll(&p, count_announcement, (struct apus_mono){0});
	return 0;
}
