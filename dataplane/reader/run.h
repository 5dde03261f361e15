/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The way into a reader. Every route hands over *runs*: up to 64 changes of one writer, in order,
 * with the same inline QoS. A lone change is a run of one.
 *
 * A run goes through stages: the filter, the keys, the instances, the copy, and then the history.
 * The cache misses of a stage overlap, and what the samples share is tested and counted once.
 *
 * A sample is *routine* if it passes the filter, has not expired and finds room, and if its instance is
 * alive, current, and registered and owned by the writer. No step of admission (rhc/admit.h) can stop
 * such a sample, so the last stage just appends it. Any other change takes those steps one by one.
 */
#ifndef APUS_DATAPLANE_READER_RUN_H
#define APUS_DATAPLANE_READER_RUN_H

#include "dataplane/reader/receive.h"
#include "wire/rtps/burst.h"

struct apus_dp_lookup;

/** The pointers need to be valid for the call only. */
struct apus_dp_sample_run {
	const struct apus_wire_sample *samples;
	struct apus_dp_slot *const *slots; /* hold the payloads; NULL: those are yet to be copied */
	const struct apus_dp_lookup *lookups; /* NULL: those stages are yet to be done */
	uint32_t count;                       /* 1 … APUS_WIRE_RUN_MAX */
	/* What the samples share, as in struct apus_dp_arrival. */
	uint8_t change, filter_word;
	bool has_data;
	struct apus_mono received;
	const uint8_t *key_hash;
	const struct apus_dp_marks *marks;
	apus_seq
		marks_seq; /* an original sequence number in `marks` advances from this sample on */
	apus_seq refused;  /* the refusal of this sequence number has been counted */
};

/** What has become of a run. */
struct apus_dp_receipt {
	uint8_t count; /* samples that are done with; a reliable reader stops at one that it refuses */
	uint8_t filtered;  /* of those, how many the filter has rejected */
	uint8_t malformed; /* of those, how many at the end are malformed */
	bool has_refused;
};

/** Admits a run, and takes all its slots over. */
struct apus_dp_receipt apus_dp_reader_receive(struct apus_dp_reader_state *s,
					      const struct apus_dp_sample_run *run,
					      struct apus_dp_reception *reception);

/** The marks of one sample of a run that has marks. */
static inline struct apus_dp_marks apus_dp_run_marks(const struct apus_dp_sample_run *run,
						     size_t idx)
{
	struct apus_dp_marks marks = *run->marks;

	if (apus_wire_is_original(marks.related_seq))
		marks.related_seq = apus_wire_original_pack(
			apus_wire_original_seq(marks.related_seq) +
				apus_wire_original_seq(run->samples[idx].seq - run->marks_seq),
			apus_wire_original_tag(marks.related_seq));
	return marks;
}

/** Describes one sample of a run. The result may point to `marks`. */
static APUS_ALWAYS_INLINE struct apus_dp_arrival
apus_dp_run_arrival(const struct apus_dp_sample_run *run, size_t idx, struct apus_dp_marks *marks)
{
	const struct apus_wire_sample *sample = &run->samples[idx];

	if (APUS_UNLIKELY(run->marks))
		*marks = apus_dp_run_marks(run, idx);
	return (struct apus_dp_arrival){.seq = sample->seq,
					.source_time = sample->timestamp,
					.received = run->received,
					.payload = sample->payload,
					.payload_bytes = sample->payload_bytes,
					.slot_ref = run->slots ? (uintptr_t)run->slots[idx]
							       : APUS_DP_NONE,
					.key_hash = run->key_hash,
					.marks = run->marks ? marks : NULL,
					.change = run->change,
					.filter_word = run->filter_word,
					.has_data = run->has_data,
					.refused_before = run->refused == sample->seq};
}

/** A run of one, with its memory. */
struct apus_dp_lone_run {
	struct apus_dp_sample_run run;
	struct apus_wire_sample sample;
	struct apus_dp_slot *slot;
};

static APUS_ALWAYS_INLINE struct apus_dp_sample_run *apus_dp_run_of(const struct apus_dp_arrival *a,
								    struct apus_dp_lone_run *out)
{
	out->sample = (struct apus_wire_sample){a->seq, a->source_time, a->payload,
						(uint32_t)a->payload_bytes};
	out->slot = apus_dp_slot_of(a->slot_ref);
	out->run = (struct apus_dp_sample_run){.samples = &out->sample,
					       .slots = a->slot_ref == APUS_DP_NONE ? NULL
										    : &out->slot,
					       .count = 1,
					       .change = a->change,
					       .filter_word = a->filter_word,
					       .has_data = a->has_data,
					       .received = a->received,
					       .key_hash = a->key_hash,
					       .marks = a->marks,
					       .marks_seq = a->seq,
					       .refused = a->refused_before ? a->seq : 0};
	return &out->run;
}

/** True if a sample of the writer at `slot` changes nothing in the state of the instance. `bit` is that
 *  of its struct apus_dp_peer. */
static APUS_ALWAYS_INLINE bool apus_dp_is_routine(const struct apus_dp_instances *t,
						  const struct apus_dp_instance *i, uint32_t bit,
						  uint32_t slot, uint32_t steps)
{
	return APUS_LIKELY(i->state == APUS_STATE_ALIVE) && APUS_LIKELY(i->epoch == t->epoch) &&
	       (APUS_LIKELY(i->writers & bit) ||
		(!bit && apus_dp_instances_has_far_writer(t, i, slot))) &&
	       (!(steps & APUS_DP_STEP_OWNERSHIP) || APUS_LIKELY(i->owner == slot));
}

/** When a sample of the writer expires. */
static inline struct apus_mono apus_dp_reader_expiry(const struct apus_dp_reader_state *s,
						     struct apus_wall source_time,
						     struct apus_mono now)
{
	const struct apus_dp_arrival a = {
		.source_time = source_time,
		.wall_now = apus_quick_wall_at(&s->reader->worker->clock, now),
		.match_slot = s->slot};

	return apus_dp_inbox_expiry(&s->reader->inbox, &a, now);
}

#endif
