/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Acknowledgements that wait for a commit; see durable.h. The reader goes on receiving and answering
 * meanwhile, so its writers take it for slow and not for silent.
 */
#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/internal.h"

/* The delay of live changes varies by no more than this, and a writer's history never stalls for so long. */
#define JITTER_NS (UINT64_C(100) * APUS_NS_PER_MS)
#define STEADY_NS APUS_NS_PER_SEC

void apus_dp_deferred_note(struct apus_dp_reader_state *s, apus_seq seq)
{
	if (s->reliable && !s->local && !s->durable.unmarked)
		s->durable.unmarked =
			s->shm ? apus_shm_cursor_word(s->shm->log.next) + 1 : (uint64_t)seq;
}

void apus_dp_deferred_give(struct apus_dp_reader_state *s)
{
	const uint64_t first = apus_dp_deferred_first(&s->durable);

	apus_dp_shm_in_acknowledge(s->shm,
				   first ? first - 1 : apus_shm_cursor_word(s->shm->log.next));
}

void apus_dp_deferred_mark(struct apus_dp_reader *r)
{
	APUS_DP_EACH_WRITER (s, r) {
		s->durable.marked = apus_dp_deferred_first(&s->durable);
		s->durable.unmarked = 0;
	}
}

void apus_dp_deferred_acknowledge(struct apus_dp_reader *r, struct apus_mono now)
{
	APUS_DP_EACH_WRITER (s, r) {
		if (!s->durable.marked || s->durable.is_rejected)
			continue;
		s->durable.marked = 0;
		if (s->shm)
			apus_dp_deferred_give(s);
		else
			apus_dp_reader_send_ack(s, now);
	}
}

/*
 * Interop: Cyclone DDS 0.10.2 and Fast DDS 2.9.1 send their history only on request, so a HEARTBEAT precedes it.
 * An Apus writer sends it unasked behind its first HEARTBEAT. That history has ended once the writer pauses, or
 * its changes arrive at the pace of their source times.
 */
enum apus_arrival apus_dp_deferred_arrival(struct apus_dp_reader_state *s,
					   const struct apus_dp_arrival *a, struct apus_mono now)
{
	struct apus_dp_durable_match *d = &s->durable;
	const uint64_t lag_ns = (uint64_t)now.ns - (uint64_t)a->source_time.ns;
	const bool is_steady = d->steady_since.ns && now.ns - d->steady_since.ns >= STEADY_NS;

	if (lag_ns - d->lag_ns + JITTER_NS > 2 * JITTER_NS) {
		d->lag_ns = lag_ns;
		d->steady_since = now;
	}
	if (!s->reliable)
		return APUS_ARRIVAL_LIVE;
	if (a->seq <= s->net.window.highest)
		return APUS_ARRIVAL_AWAITED;
	return is_steady || !apus_wire_peer_is_apus(&s->peer) ? APUS_ARRIVAL_LIVE
							      : APUS_ARRIVAL_PUSHED;
}
