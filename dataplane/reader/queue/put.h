/* SPDX-License-Identifier: Apache-2.0 */
/* The short way into an event queue: a small sample is decoded from where it lies into the filling half. */
#ifndef APUS_DATAPLANE_READER_QUEUE_PUT_H
#define APUS_DATAPLANE_READER_QUEUE_PUT_H

#include "dataplane/reader/run.h"
#include "wire/cdr/codec.h"

/** The steps (rhc/admit.h) that a match's samples need before they become events. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_put_steps(const struct apus_dp_reader_state *s)
{
	const uint32_t steps = s->reader->inbox.peers.peers[s->slot].steps;

	return s->events.keeps_instances ? UINT32_MAX : steps & ~(uint32_t)APUS_DP_STEP_KEY;
}

/** How many samples of a match may take the short way now. */
static APUS_ALWAYS_INLINE uint32_t apus_dp_put_room(const struct apus_dp_reader_state *s,
						    const struct apus_dp_member *m)
{
	const struct apus_event_queue *q = m->source.queue;
	const uint32_t room = apus_dp_events_room(q);

	/* A pending member may have older changes in its history. */
	if (APUS_UNLIKELY(q->backlog || m->half_count >= m->quota) ||
	    (APUS_UNLIKELY(m->source.link) &&
	     (s->events.link || s->reader->inbox.history.first != APUS_DP_NONE)))
		return 0;
	return room < m->quota - m->half_count ? room : m->quota - m->half_count;
}

/** Makes a sample an event, within that room. Returns false, with nothing changed, if it needs post.c. */
static APUS_ALWAYS_INLINE bool apus_dp_put(const struct apus_dp_reader_state *s,
					   const struct apus_dp_member *m,
					   const struct apus_wire_sample *sample,
					   struct apus_mono received)
{
	struct apus_event_queue *q = m->source.queue;
	const size_t free_bytes = apus_dp_events_free_bytes(q);
	const uint8_t *payload = sample->payload;
	const uint32_t bytes = sample->payload_bytes;
	struct apus_event *e = q->next;
	uint8_t *value = q->free;
	size_t value_bytes = m->value_bytes;

	if (APUS_UNLIKELY(bytes < APUS_WIRE_ENCAP_BYTES || bytes > m->copy_bytes_max ||
			  free_bytes < value_bytes))
		return false;
	if (apus_wire_fixed_is(&m->fixed, payload, bytes)) {
		apus_wire_copy_body(value, payload + APUS_WIRE_ENCAP_BYTES,
				    bytes - APUS_WIRE_ENCAP_BYTES);
	} else {
		const struct apus_codec *codec = m->codecs[payload[1] >= APUS_WIRE_CDR2_LE];
		int used = codec ? codec->decode(payload, bytes, value, value + value_bytes,
						 free_bytes - value_bytes, false)
				 : APUS_CODEC_DECLINED;

		if (APUS_UNLIKELY(used < 0) &&
		    (used = apus_type_decode(m->type, payload, bytes, false, value,
					     value + value_bytes, free_bytes - value_bytes)) < 0)
			return false;
		value_bytes += apus_dp_value_align((size_t)used);
	}
	e->value = value;
	e->user = m->source.user;
	e->source = m->source.handle;
	e->writer = s->guid;
	e->seq = sample->seq;
	e->source_time_ns = sample->timestamp.ns;
	e->reception_time_ns = received.ns;
	e->related = nullptr;
	e->kind = APUS_EVENT_SAMPLE;
	e->reserved = 0;
	q->next = e + 1;
	q->free = value + value_bytes;
	return true;
}

/** Books the samples that have just taken the short way, at least one. */
static APUS_ALWAYS_INLINE void apus_dp_put_end(struct apus_dp_reader_state *s,
					       struct apus_dp_member *m, uint32_t count,
					       struct apus_dp_reception *reception)
{
	struct apus_dp_reader *r = s->reader;

	apus_dp_member_add(m, count);
	apus_dp_admit_renew(&r->inbox, &r->inbox.peers.peers[s->slot], reception->now);
	apus_counter_add(&r->counters.results[APUS_DP_STORED], count);
	r->inbox.counters.available += count;
	reception->news += count;
	apus_dp_events_tell(m->source.queue);
}

#endif
