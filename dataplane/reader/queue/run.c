/* SPDX-License-Identifier: Apache-2.0 */
/* A run of a reader in an event queue. Routine samples (reader/run.h) take the short way, and all else admission. */
#include "dataplane/reader/lookup.h"
#include "dataplane/reader/queue/put.h"

/* With any other step no sample takes the short way. */
#define STEPS_SHORT                                                                                \
	(APUS_DP_STEP_KEY | APUS_DP_STEP_FILTER | APUS_DP_STEP_LIFESPAN | APUS_DP_STEP_OWNERSHIP | \
	 APUS_DP_STEP_DEADLINE)

/* A run on its way. */
struct pass {
	struct apus_dp_reader_state *state;
	const struct apus_dp_sample_run *run;
	struct apus_dp_reception *reception;
	const struct apus_dp_lookup *lookups; /* NULL unless the match keeps keyed instances */
	struct apus_dp_receipt receipt;
	uint8_t filter_word; /* of the next sample */
};

static APUS_ALWAYS_INLINE void release(const struct pass *p, uint32_t k)
{
	if (p->run->slots)
		apus_dp_slot_release(p->state->reader, p->run->slots[k]);
}

/* The instance of a sample that changes nothing in it, or NULL. */
static APUS_ALWAYS_INLINE struct apus_dp_instance *routine_instance(const struct pass *p,
								    uint32_t k, uint32_t steps)
{
	const struct apus_dp_reader_state *s = p->state;
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	const struct apus_dp_instances *t = &inbox->history.instances;
	struct apus_dp_instance *i = p->lookups      ? apus_dp_lookup_instance(t, &p->lookups[k])
				     : t->keys.count ? t->items
						     : nullptr;

	return i && apus_dp_is_routine(t, i, (uint32_t)inbox->peers.peers[s->slot].bit, s->slot,
				       steps)
		       ? i
		       : nullptr;
}

/* Takes the next samples the short way, or drops them by the filter, until one needs admission. */
static APUS_ALWAYS_INLINE void put_routine(struct pass *p, uint32_t steps, bool keeps_instances)
{
	const struct apus_dp_sample_run *run = p->run;
	struct apus_dp_reader_state *s = p->state;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_member *m = r->member;
	const struct apus_mono now = p->reception->now;
	const struct apus_mono received = run->received.ns ? run->received : now;
	const uint32_t room = apus_dp_put_room(s, m), first = p->receipt.count;
	uint32_t k = first, count = 0;

	for (; k < run->count && count < room; release(p, k++)) {
		const struct apus_wire_sample *sample = &run->samples[k];
		const struct apus_dp_instance *i = nullptr;

		if (steps & APUS_DP_STEP_FILTER) {
			p->filter_word =
				apus_dp_inbox_filter(&r->inbox, run->filter_word, sample->payload,
						     sample->payload_bytes);
			if (p->filter_word == APUS_DP_FILTER_REJECTED)
				continue;
			if (p->filter_word == APUS_DP_FILTER_FAILED)
				break;
		}
		if ((steps & APUS_DP_STEP_LIFESPAN &&
		     !apus_mono_before(now, apus_dp_reader_expiry(s, sample->timestamp, now))) ||
		    (keeps_instances && !(i = routine_instance(p, k, steps))) ||
		    !apus_dp_put(s, m, sample, received))
			break;
		if (keeps_instances && steps & APUS_DP_STEP_DEADLINE)
			apus_dp_deadlines_activity(&r->inbox.history.instances.deadlines,
						   apus_dp_instance_idx(i), now);
		count++;
	}
	if (count == room)
		p->filter_word = run->filter_word;
	if (steps & APUS_DP_STEP_FILTER) {
		apus_counter_add(&r->counters.results[APUS_DP_REJECTED_FILTER], k - first - count);
		p->receipt.filtered += k - first - count;
	}
	if (count)
		apus_dp_put_end(s, m, count, p->reception);
	if (count && keeps_instances)
		apus_dp_history_tick(&r->inbox.history, now);
	if (k > first)
		p->receipt.malformed = 0;
	p->receipt.count = (uint8_t)k;
}

/* Takes the next change through admission. Returns false if the run has to end in front of it. */
static bool admit(struct pass *p)
{
	struct apus_dp_reader_state *s = p->state;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_history *h = &r->inbox.history;
	struct apus_dp_marks marks;
	struct apus_dp_arrival a = apus_dp_run_arrival(p->run, p->receipt.count, &marks);
	enum apus_dp_admit_result result;

	a.filter_word = p->filter_word;
	p->filter_word = p->run->filter_word;
	apus_dp_member_pump(r->member, p->reception->now);
	h->is_closed = h->first != APUS_DP_NONE || apus_dp_member_is_full(r->member);
	result = apus_dp_reader_admit_now(s, &a, p->reception);
	h->is_closed = false;
	apus_dp_slot_release_ref(r, a.slot_ref);
	apus_dp_member_note_losses(r->member, s);
	apus_dp_member_pump(r->member, p->reception->now);
	p->receipt.has_refused |= result == APUS_DP_REFUSED;
	if (result == APUS_DP_REFUSED && s->reliable) {
		for (uint32_t k = p->receipt.count + 1u; k < p->run->count; k++)
			release(p, k);
		return false;
	}
	p->receipt.filtered += result == APUS_DP_REJECTED_FILTER;
	p->receipt.malformed = result == APUS_DP_MALFORMED ? p->receipt.malformed + 1 : 0;
	p->receipt.count++;
	return true;
}

static APUS_NOINLINE void receive_rest(struct pass *p, uint32_t steps, bool may_be_routine)
{
	const struct apus_dp_sample_run *run = p->run;
	const bool keeps_instances = apus_dp_match_keeps_instances(p->state, steps);
	struct apus_dp_lookup lookups[APUS_WIRE_RUN_MAX];

	if (may_be_routine && keeps_instances && steps & APUS_DP_STEP_KEY) {
		if (!run->lookups)
			apus_dp_lookup_run(p->state->reader, run->samples, run->count, 0, lookups);
		p->lookups = run->lookups ? run->lookups : lookups;
	}
	do {
		if (may_be_routine)
			put_routine(p, steps, keeps_instances);
	} while (p->receipt.count < run->count && admit(p) && p->receipt.count < run->count);
	p->lookups = nullptr;
}

struct apus_dp_receipt apus_dp_member_receive(struct apus_dp_reader_state *s,
					      const struct apus_dp_sample_run *run,
					      struct apus_dp_reception *reception)
{
	struct pass p = {s, run, reception, .filter_word = run->filter_word};
	uint32_t steps = s->reader->inbox.peers.peers[s->slot].steps;
	bool may_be_routine;

	if (run->filter_word == APUS_DP_FILTER_PASSED)
		steps &= ~APUS_DP_STEP_FILTER;
	may_be_routine = run->has_data && !run->change && !run->marks && !(steps & ~STEPS_SHORT);
	if (may_be_routine && !(steps & ~APUS_DP_STEP_KEY) && !s->events.keeps_instances)
		put_routine(&p, 0, false);
	if (p.receipt.count < run->count)
		receive_rest(&p, steps, may_be_routine);
	return p.receipt;
}
