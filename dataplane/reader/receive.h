/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of reception that all routes share. A route puts a writer's changes in order, and calls
 *
 *     apus_dp_reception_begin();  apus_dp_reader_receive() for each run (run.h);  apus_dp_reception_end();
 *
 * A *reception* does once what need not be done for each run: timers before, and wake-ups after.
 */
#ifndef APUS_DATAPLANE_READER_RECEIVE_H
#define APUS_DATAPLANE_READER_RECEIVE_H

#include "dataplane/reader/internal.h"
#include "dataplane/rhc/steps.h"

struct apus_dp_reception {
	struct apus_mono now;
	const struct apus_dp_origin *origin; /* for a sink; may be NULL */
	uint32_t news;                       /* times that something became readable */
};

/** receive.c: the work of apus_dp_reception_begin() for a reader with timed QoS. */
void apus_dp_reception_catch_up(struct apus_dp_reader *r, struct apus_mono now);
/** Takes a change through all steps of its plan. a->slot_ref is a slot with the payload, or APUS_DP_NONE
 *  if the payload is yet to be copied. If it is a slot on return, the caller releases that slot. */
enum apus_dp_admit_result apus_dp_reader_admit_now(struct apus_dp_reader_state *s,
						   struct apus_dp_arrival *a,
						   struct apus_dp_reception *reception);
/** Refuses a sample because there is no slot for its payload. Returns APUS_DP_REFUSED. */
enum apus_dp_admit_result apus_dp_reader_lack_slot(struct apus_dp_reader_state *s, apus_seq seq,
						   bool refused_before);
/** Reports a limit, a loss or a displacement to the watchers and the log. */
void apus_dp_reader_note_trouble(struct apus_dp_reader_state *s, apus_seq seq,
				 enum apus_dp_admit_result result, enum apus_dp_refusal refusal,
				 apus_instance instance);

/** The same for a change that may have to wait for other writers of its publisher. */
static inline enum apus_dp_admit_result apus_dp_reader_admit(struct apus_dp_reader_state *s,
							     struct apus_dp_arrival *a,
							     struct apus_dp_reception *reception)
{
	return APUS_UNLIKELY(s->order.leader) ? apus_dp_order_admit(s, a, reception)
					      : apus_dp_reader_admit_now(s, a, reception);
}

static APUS_ALWAYS_INLINE void apus_dp_reception_begin(struct apus_dp_reader *r,
						       struct apus_mono now)
{
	const struct apus_dp_history *h = &r->inbox.history;

	if (APUS_UNLIKELY(apus_dp_inbox_is_behind(&r->inbox, now) || h->purges || h->any_expires))
		apus_dp_reception_catch_up(r, now);
}

static APUS_ALWAYS_INLINE void apus_dp_reception_end(struct apus_dp_reader *r,
						     const struct apus_dp_reception *reception)
{
	if (APUS_INVARIANTS && !r->config.sink)
		apus_dp_history_check(&r->inbox.history);
	if (APUS_LIKELY(reception->news)) {
		apus_counter_add(&r->counters.delivered, reception->news);
		r->events.news += reception->news;
		if (APUS_UNLIKELY(r->watched.mask || r->events.interest || r->events.is_inactive)) {
			r->events.news--;
			apus_dp_reader_raise(r);
		}
	}
	if (APUS_UNLIKELY(r->alarm.wanted))
		apus_dp_reader_hint_alarm(r, reception->now);
	if (APUS_UNLIKELY(r->events.flips_told != r->inbox.peers.flips))
		apus_dp_reader_note_flips(r);
}

#endif
