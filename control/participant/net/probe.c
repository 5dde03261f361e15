/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The packets that test a path, and its size.
 *
 * An Apus peer gets a padded PROBE, whose echo names the size. Any other peer gets a padded HEARTBEAT
 * of a built-in writer. An ACKNACK does not say which HEARTBEAT it answers. Such a probe therefore uses
 * a writer that has nothing to say to that reader, and counts only if it has sent no other since.
 */
#include "control/participant/builtin/builtin.h"
#include "base/shared/cancel.h"
#include "control/participant/net/net.h"

#include "dataplane/writer/internal.h"

#include <sys/random.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* A reader counts as quiet when its last ACKNACK is so old. */
#define QUIET_NS (10 * APUS_NS_PER_MS)

/* Stands in for the control worker's queue. It passes by the mirror, so a probe tests one network. */
struct padder {
	struct apus_dp_queue queue; /* first */
	struct apus_dp_queue *exit;
	uint32_t bytes;
};

uint64_t apus_ctl_token_of(const struct apus_participant *p, const struct apus_dp_addr *host)
{
	APUS_DEFER_CANCEL;
	uint64_t *secret = &p->net->token_secret;

	if (!*secret)
		(void)!getrandom(secret, sizeof(*secret), 0);
	return XXH3_64bits_withSeed(host->ip, sizeof(host->ip), *secret) &
	       ~APUS_CTL_TOKEN_SIZE_MASK;
}

uint64_t apus_ctl_size_token(const struct apus_ctl_address *a, bool is_small)
{
	return a->token | a->size.probe_bytes | (is_small ? 3 : 1);
}

/* Probes pass by the mirror, because each tests one network. */
void apus_ctl_probe_send(const struct apus_participant *p, const struct apus_dp_addr *to,
			 const struct apus_wire_probe *probe)
{
	uint8_t bytes[APUS_WIRE_HEADER_BYTES + APUS_WIRE_PROBE_BYTES];
	const struct apus_dp_tx tx = {
		.to = *to, .interface_idx = -1, .iov_count = 1, .iov = {{bytes, sizeof(bytes)}}};
	struct apus_wire_builder builder;

	apus_wire_begin(&builder, bytes, sizeof(bytes), &p->prefix);
	(void)apus_wire_probe(&builder, probe);
	(void)apus_dp_queue_tx(p->builtin->control_exit, &tx, 1);
}

static int pad(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	static uint8_t zeros[APUS_DP_DATAGRAM_MAX_BYTES]; /* never written */
	const struct padder *padder = (void *)queue;
	const size_t bytes = padder->bytes - tx->iov[0].iov_len - 4;
	uint8_t head[4] = {APUS_WIRE_PAD, 1, (uint8_t)bytes, (uint8_t)(bytes >> 8)};
	struct apus_dp_tx padded = *tx;

	if (padder->bytes > tx->iov[0].iov_len) {
		padded.to.marks = APUS_DP_DONT_FRAGMENT;
		padded.ticket = NULL;
		padded.iov[padded.iov_count++] = (struct iovec){head, sizeof(head)};
		padded.iov[padded.iov_count++] = (struct iovec){zeros, bytes};
	}
	(void)apus_dp_queue_tx(padder->exit, &padded, 1);
	return n;
}

static const struct apus_dp_writer_state *
reader_of(const struct apus_participant *p, const struct apus_ctl_participant *peer, uint8_t idx)
{
	const struct apus_ctl_builtin_pair *pair = &p->builtin->pairs[idx];
	const struct apus_guid reader = apus_guid_make(&peer->record.prefix, pair->reader->eid);

	return apus_dp_writer_find_state(pair->writer, &reader);
}

/* The HEARTBEATs of a built-in writer that were no probes. */
static uint32_t other_heartbeats(const struct apus_participant *p, uint8_t idx)
{
	return p->builtin->pairs[idx].writer->flow.hb_count - p->net->probe_heartbeats[idx];
}

/* Takes the reader that has been quiet for longest. On a long path, another may still be answering
 * earlier HEARTBEATs (scene size/beside-liveliness). */
static bool put_heartbeat(struct apus_participant *p, const struct apus_ctl_participant *peer,
			  struct apus_ctl_address *a, struct apus_mono now)
{
	const struct apus_dp_writer_state *best = NULL;
	struct apus_dp_writer *w;

	for (uint8_t i = APUS_ARRAY_LENGTH(p->net->probe_heartbeats); i-- > 0;) {
		const struct apus_dp_writer_state *s = reader_of(p, peer, i);

		w = p->builtin->pairs[i].writer;
		if (!s || s->net.awaited || !apus_dp_addr_same_host(&s->net.addr, &a->addr) ||
		    apus_dp_writer_acked_by(w, s) < w->seq.last ||
		    s->net.heard.ns > (best ? best->net.heard.ns : now.ns - QUIET_NS))
			continue;
		best = s;
		a->writer_idx = i;
	}
	if (!best)
		return false;
	w = p->builtin->pairs[a->writer_idx].writer;
	a->heartbeat_count = other_heartbeats(p, a->writer_idx);
	apus_dp_writer_greet(w, &best->guid);
	p->net->probe_heartbeats[a->writer_idx] = w->flow.hb_count - a->heartbeat_count;
	return true;
}

bool apus_ctl_size_probe_send(struct apus_participant *p, const struct apus_ctl_participant *peer,
			      struct apus_ctl_address *a, uint32_t bytes, struct apus_mono now)
{
	static const struct apus_dp_queue_ops ops = {.tx = pad};
	struct padder padder = {{.ops = &ops},
				p->builtin->control_exit,
				bytes ? bytes - p->builtin->seal_message_bytes : 0};
	struct apus_dp_out *out = &p->control->out;
	struct apus_dp_queue *queue = out->queue;
	bool is_sent = true;

	apus_dp_out_flush(out);
	out->queue = &padder.queue;
	if (apus_ctl_participant_is_current(peer))
		(void)apus_wire_probe(
			apus_dp_out_at(out, &a->addr, &peer->record.prefix, APUS_WIRE_PROBE_BYTES),
			&(struct apus_wire_probe){.token = apus_ctl_size_token(a, !bytes)});
	else
		is_sent = put_heartbeat(p, peer, a, now);
	apus_dp_out_flush(out);
	out->queue = queue;
	return is_sent;
}

enum apus_ctl_answer apus_ctl_size_probe_answer(const struct apus_participant *p,
						const struct apus_ctl_participant *peer,
						const struct apus_ctl_address *a)
{
	const struct apus_dp_writer_state *s = reader_of(p, peer, a->writer_idx);

	if (!s || !apus_mono_before(a->probes[APUS_CTL_PROBE_SIZE].sent, s->net.heard))
		return APUS_CTL_NO_ANSWER;
	return other_heartbeats(p, a->writer_idx) == a->heartbeat_count ? APUS_CTL_ANSWERED
									: APUS_CTL_MAYBE_ANSWERED;
}
