/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the fragment size, and finds the hosts that receive datagrams of that size
 * (dataplane/core/path_mtu.h). The method is that of RFC 8899, which needs no ICMP.
 *
 * A probe is a HEARTBEAT of a built-in writer, padded to the full size, so any peer answers it. An
 * ACKNACK does not say which HEARTBEAT it answers. A probe therefore uses a writer that has nothing
 * to say to that reader, and counts only if that writer sent nothing else meanwhile. One probe is
 * under way at a time. Hosts are probed again and again, because paths change.
 */
#include "control/participant/builtin/builtin.h"
#include "control/participant/net/net.h"

#include "dataplane/writer/internal.h"

#include <stdlib.h>

/* Any path carries so much, if need be after IPv4 routers have fragmented it. */
#define SAFE_MTU_IPV4 1500
#define SAFE_MTU_IPV6 1280
/* Around a fragment: RTPS header (20), INFO_DST (16), INFO_TS (12), DATA_FRAG (36) and inline QoS.
 * The longest usual one has a related sample identity under both ids, and the sentinel (60). */
#define RTPS_HEAD_BYTES    144
#define FRAGMENT_MAX_BYTES 64000

#define ANSWER_NS (200 * APUS_NS_PER_MS)
/* A reader counts as quiet when its last ACKNACK is so old. Also the pause within a series. */
#define QUIET_NS   (20 * APUS_NS_PER_MS)
#define REPEAT_NS  (5 * APUS_NS_PER_SEC)
#define CHANGES_AT 3 /* probes in a row that contradict a host's state */

struct host {
	struct apus_dp_addr addr;
	struct apus_prefix participant; /* one that was validated there */
	struct apus_mono due;
	uint8_t contradictions;
	bool is_wide, is_listed;
};

struct apus_ctl_mtu {
	struct apus_dp_queue padder; /* first; stands in for the control worker's queue */
	struct apus_participant *p;
	uint32_t datagram_bytes;
	struct apus_mono next_listing;
	uint64_t validations_seen;
	/* The probe under way, if `writer` is set. */
	struct apus_dp_writer *writer;
	struct apus_guid reader;
	uint32_t heartbeat_count;
	struct apus_mono sent;
	struct host *probed;
	uint32_t host_count;
	struct host hosts[APUS_DP_WIDE_HOSTS_MAX];
	struct apus_dp_addr wide[][APUS_DP_WIDE_HOSTS_MAX]; /* for each worker, under its lock */
};

/* ---- sizes -------------------------------------------------------------------------------------- */

static uint32_t udp_payload(const struct apus_participant *p, uint32_t mtu_bytes)
{
	return mtu_bytes - (p->config.ipv6 ? 48 : 28);
}

static uint32_t head_bytes(const struct apus_participant *p)
{
	return RTPS_HEAD_BYTES + p->builtin->seal_sample_bytes +
	       (p->config.send_paths > 1 ? APUS_WIRE_COPY_BYTES : 0);
}

static uint32_t fragment_for(const struct apus_participant *p, uint32_t mtu_bytes)
{
	uint32_t bytes =
		(udp_payload(p, mtu_bytes) - head_bytes(p) - p->builtin->seal_message_bytes) & ~3u;

	return bytes < FRAGMENT_MAX_BYTES ? bytes : FRAGMENT_MAX_BYTES;
}

static uint32_t safe_mtu(const struct apus_participant *p)
{
	return p->config.ipv6 ? SAFE_MTU_IPV6 : SAFE_MTU_IPV4;
}

/* Loopback stands in for a named interface that is still to come. */
static uint32_t smallest_mtu(const struct apus_participant *p)
{
	uint32_t least = UINT16_MAX;

	for (size_t i = 0; i < p->interface_count; i++) {
		const struct apus_dp_netif *n = &p->interfaces[i];
		uint32_t mtu = n->mtu_bytes;

		if (mtu == 0 || (n->loopback && p->net->unused.absent_count))
			mtu = 1500;
		least = mtu < least ? mtu : least;
	}
	return least > 576 ? least : 576;
}

/* The user vouches for fragment.bytes. */
static bool needs_care(const struct apus_participant *p)
{
	return p->config.fragment_bytes < 0 && smallest_mtu(p) > safe_mtu(p) &&
	       (!p->net->loopback_only || p->net->unused.absent_count);
}

static uint32_t piece_count(const struct apus_participant *p)
{
	uint32_t safe = fragment_for(p, safe_mtu(p));

	return needs_care(p) ? (fragment_for(p, smallest_mtu(p)) + safe - 1) / safe : 1;
}

uint32_t apus_ctl_mtu_fragment_bytes(const struct apus_participant *p, bool is_control)
{
	uint32_t count = piece_count(p);

	if (p->config.fragment_bytes >= 0)
		return (uint32_t)p->config.fragment_bytes & ~3u;
	if (is_control && count > 1)
		return fragment_for(p, safe_mtu(p));
	return (fragment_for(p, smallest_mtu(p)) / count & ~3u) * count;
}

int apus_ctl_mtu_open(struct apus_participant *p)
{
	uint32_t count = piece_count(p), pack_bytes = udp_payload(p, safe_mtu(p));
	struct apus_ctl_mtu *m;

	if (count == 1)
		return 0;
	m = p->net->mtu = calloc(1, sizeof(*m) + p->worker_count * sizeof(m->wide[0]));
	if (!m)
		return APUS_ENOMEM;
	m->p = p;
	m->datagram_bytes = p->workers[0]->config.fragment_bytes + head_bytes(p);
	p->control->out.pack_bytes = pack_bytes;
	for (uint32_t i = 0; i < p->worker_count; i++) {
		struct apus_dp_worker *w = p->workers[i];

		w->out.pack_bytes = pack_bytes;
		w->out.mtu =
			(struct apus_dp_path_mtu){.piece_bytes = w->config.fragment_bytes / count,
						  .piece_count = count,
						  .wide = m->wide[i]};
	}
	return 0;
}

void apus_ctl_mtu_close(struct apus_participant *p)
{
	free(p->net->mtu);
}

/* ---- hosts -------------------------------------------------------------------------------------- */

static struct host *find_host(struct apus_ctl_mtu *m, const struct apus_dp_addr *addr)
{
	for (uint32_t i = 0; i < m->host_count; i++)
		if (apus_dp_addr_same_host(&m->hosts[i].addr, addr))
			return &m->hosts[i];
	return NULL;
}

/* A multicast group is wide if all hosts are. */
static void tell_workers(struct apus_ctl_mtu *m)
{
	struct apus_dp_addr groups[APUS_CTL_GROUPS_MAX];

	apus_ctl_domain_groups(m->p, 0, groups);
	for (uint32_t k = 0; k < m->p->worker_count; k++) {
		struct apus_dp_worker *w = m->p->workers[k];
		uint32_t count = 0;

		apus_dp_worker_take_turn(w);
		for (uint32_t i = 0; i < m->host_count; i++)
			if (m->hosts[i].is_wide)
				m->wide[k][count++] = m->hosts[i].addr;
		if (count == m->host_count && count < APUS_DP_WIDE_HOSTS_MAX)
			m->wide[k][count++] = groups[0];
		w->out.mtu.wide_count = count;
		apus_dp_worker_end_turn(w);
	}
}

/* Follows the hosts of validated participants. Returns true if they have changed. */
static bool list_hosts(struct apus_ctl_mtu *m)
{
	const struct apus_ctl_participant *peer = NULL;
	bool has_changed = false;

	for (uint32_t i = 0; i < m->host_count; i++)
		m->hosts[i].is_listed = false;
	while ((peer = apus_ctl_graph_next_participant(m->p->graph, peer))) {
		const struct apus_dp_addr *addr = peer->local ? &peer->metatraffic : &peer->proof;
		struct host *h = addr->family ? find_host(m, addr) : NULL;

		if (!h && addr->family && m->host_count < APUS_DP_WIDE_HOSTS_MAX) {
			h = &m->hosts[m->host_count++];
			*h = (struct host){.addr = *addr};
			h->is_wide = apus_ctl_locators_same_host(apus_ctl_graph_policy(m->p->graph),
								 addr);
			h->due.ns = h->is_wide ? INT64_MAX : 0;
			has_changed = true;
		}
		if (!h)
			continue;
		h->is_listed = true;
		h->participant = peer->record.prefix;
	}
	for (uint32_t i = m->host_count; i-- > 0;) {
		if (m->hosts[i].is_listed)
			continue;
		m->hosts[i] = m->hosts[--m->host_count];
		m->writer = NULL; /* the probed host may have gone or moved in the table */
		has_changed = true;
	}
	return has_changed;
}

bool apus_ctl_mtu_is_narrow(const struct apus_participant *p, const struct apus_dp_addr *addr)
{
	const struct host *h = p->net->mtu ? find_host(p->net->mtu, addr) : NULL;

	return h && !h->is_wide;
}

/* ---- probes ------------------------------------------------------------------------------------- */

static int pad(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	static uint8_t zeros[APUS_DP_DATAGRAM_MAX_BYTES]; /* never written */
	struct apus_ctl_mtu *m = (void *)queue;
	size_t bytes = m->datagram_bytes - tx->iov[0].iov_len - 4;
	uint8_t head[4] = {APUS_WIRE_PAD, 1, (uint8_t)bytes, (uint8_t)(bytes >> 8)};
	struct apus_dp_tx padded = *tx;

	padded.ticket = NULL;
	padded.iov[padded.iov_count++] = (struct iovec){head, sizeof(head)};
	padded.iov[padded.iov_count++] = (struct iovec){zeros, bytes};
	(void)apus_dp_queue_tx(m->p->builtin->control_exit, &padded, 1);
	return n;
}

/* Finds a built-in writer whose reader at this host has acknowledged everything, and is quiet. */
static bool choose_writer(struct apus_ctl_mtu *m, const struct host *h, struct apus_mono now)
{
	static const uint32_t readers[] = {
		[APUS_CTL_PUBLICATIONS] = APUS_CTL_EID_PUBLICATIONS_READER,
		[APUS_CTL_SUBSCRIPTIONS] = APUS_CTL_EID_SUBSCRIPTIONS_READER,
		[APUS_CTL_MESSAGE] = APUS_CTL_EID_MESSAGE_READER};

	for (size_t i = APUS_ARRAY_LENGTH(readers); i-- > 0;) {
		struct apus_dp_writer *w = m->p->builtin->pairs[i].writer;
		const struct apus_dp_writer_state *s;

		m->reader = apus_guid_make(&h->participant, (struct apus_eid){readers[i]});
		s = apus_dp_writer_find_state(w, &m->reader);
		if (s && !s->awaited && apus_dp_addr_same_host(&s->addr, &h->addr) &&
		    apus_dp_writer_acked_by(w, s) >= w->last && now.ns - s->heard.ns >= QUIET_NS) {
			m->writer = w;
			return true;
		}
	}
	return false;
}

static void send_probe(struct apus_ctl_mtu *m, struct host *h, struct apus_mono now)
{
	static const struct apus_dp_queue_ops ops = {.tx = pad};
	struct apus_dp_out *out = &m->p->control->out;
	struct apus_dp_queue *queue = out->queue;

	h->due = apus_mono_add(now, QUIET_NS);
	if (!choose_writer(m, h, now))
		return;
	apus_dp_out_flush(out);
	m->padder.ops = &ops;
	out->queue = &m->padder;
	apus_dp_writer_greet(m->writer, &m->reader);
	apus_dp_out_flush(out);
	out->queue = queue;
	m->heartbeat_count = m->writer->hb_count;
	m->sent = now;
	m->probed = h;
}

/* Ends the probe under way if it is answered or overdue. Returns true if a host has changed. */
static bool conclude(struct apus_ctl_mtu *m, struct apus_mono now)
{
	const struct apus_dp_writer_state *s = apus_dp_writer_find_state(m->writer, &m->reader);
	bool is_answered = s && apus_mono_before(m->sent, s->heard);
	bool is_conclusive = s && m->writer->hb_count == m->heartbeat_count;
	struct host *h = m->probed;

	if (!is_answered && now.ns - m->sent.ns < ANSWER_NS)
		return false;
	m->writer = NULL;
	h->due = apus_mono_add(now, QUIET_NS);
	if (!is_conclusive)
		return false;
	h->contradictions = is_answered == h->is_wide ? 0 : h->contradictions + 1;
	if (h->contradictions % CHANGES_AT == 0)
		h->due = apus_mono_add(now, REPEAT_NS);
	if (h->contradictions < CHANGES_AT)
		return false;
	h->contradictions = 0;
	h->is_wide = is_answered;
	return true;
}

struct apus_mono apus_ctl_mtu_turn(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_mtu *m = p->net->mtu;
	struct host *first = NULL;
	bool has_changed = false;
	uint64_t validations;

	if (!m)
		return (struct apus_mono){INT64_MAX};
	validations = apus_ctl_discovery_validations(p->discovery);
	if (validations != m->validations_seen || !apus_mono_before(now, m->next_listing)) {
		m->validations_seen = validations;
		m->next_listing = apus_mono_add(now, APUS_NS_PER_SEC);
		has_changed = list_hosts(m);
	}
	apus_dp_worker_take_turn(p->control);
	if (m->writer)
		has_changed |= conclude(m, now);
	for (uint32_t i = 0; i < m->host_count; i++)
		if (!first || apus_mono_before(m->hosts[i].due, first->due))
			first = &m->hosts[i];
	if (!m->writer && first && !apus_mono_before(now, first->due))
		send_probe(m, first, now);
	apus_dp_worker_end_turn(p->control);
	if (has_changed)
		tell_workers(m);
	if (m->writer)
		return apus_mono_add(m->sent, ANSWER_NS);
	return first ? first->due : m->next_listing;
}
