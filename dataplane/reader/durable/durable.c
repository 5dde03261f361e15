/* SPDX-License-Identifier: Apache-2.0 */
/* Admission of the changes of stores and of the writers that they keep; see durable.h. */
#include "dataplane/reader/durable/durable.h"

#include "dataplane/reader/durable/resume.h"

#include <stdlib.h>

struct apus_dp_reader_state *apus_dp_durable_match_of(const struct apus_dp_reader *r,
						      const struct apus_guid *writer)
{
	for (uint32_t i = 0; i < r->match_count; i++)
		if (r->matches[i]->match_id && apus_guid_equal(&r->matches[i]->guid, writer))
			return r->matches[i];
	return NULL;
}

enum apus_dp_admit_result apus_dp_durable_drop(struct apus_dp_reader *r)
{
	apus_counter_add(&r->counters.duplicates, 1);
	return APUS_DP_IGNORED;
}

enum apus_dp_admit_result apus_dp_durable_screen(struct apus_dp_reader_state *s,
						 const struct apus_dp_arrival *a,
						 struct apus_mono now)
{
	const uint32_t tag = apus_dp_feed_tag(s, a);

	if (s->reader->durable.resume)
		return apus_dp_resume_screen(s, a, now);
	if (tag == 0 || tag & APUS_FEED_VALUE)
		return APUS_DP_STORED;
	s->durable.repeats |= tag == APUS_FEED_REPEATS;
	if (tag - APUS_FEED_HEARD < APUS_FEED_HEARD_MAX)
		apus_dp_latest_note_heard(s, tag - APUS_FEED_HEARD,
					  apus_dp_identity_of(&s->guid, a->seq, a->marks));
	return APUS_DP_IGNORED;
}

/* Completes the key of a sample that the filter has rejected, or of a change with only a key hash.
 * Returns its instance, or NULL. */
static struct apus_dp_instance *find_instance(struct apus_dp_reader *r, struct apus_dp_arrival *a,
					      uint8_t key[APUS_DP_KEY_BYTES_MAX])
{
	const struct apus_dp_instances *t = &r->inbox.history.instances;
	struct apus_dp_instance *i;

	if (r->plan->max_bytes && !a->key_bytes) {
		int bytes = -1;

		if (a->has_data) {
			bytes = apus_wire_key_extract(r->plan, a->payload, a->payload_bytes, false,
						      key, APUS_DP_KEY_BYTES_MAX);
		} else if (a->key_hash &&
			   (i = apus_dp_instances_find_hash(t, a->key_hash, a->hash_form))) {
			bytes = i->key_bytes;
			memcpy(key, apus_dp_instances_key(t, i), (size_t)bytes);
		}
		if (bytes < 0)
			return NULL;
		a->key = key;
		a->key_bytes = (size_t)bytes;
	}
	return apus_dp_inbox_current(&r->inbox, apus_dp_instances_find(t, a->key, a->key_bytes));
}

/* A stored change counts for its original writer while that is matched. A feed never keeps an instance
 * from another feed. */
static void stand_in(struct apus_dp_reader *r, struct apus_dp_arrival *a,
		     struct apus_dp_instance *i)
{
	const struct apus_dp_reader_state *original =
		apus_dp_durable_match_of(r, &a->marks->related_writer);

	if (original && !r->inbox.sets)
		a->match_slot = original->slot;
	if (i && i->owner < r->states_used && r->states[i->owner]->durable.is_feed)
		i->owner = APUS_DP_NONE;
}

/* A live writer whose value came from a store keeps the instance alive when the feed has gone. */
static void register_writer(struct apus_dp_reader_state *s, struct apus_dp_instance *i)
{
	struct apus_dp_instances *t = &s->reader->inbox.history.instances;

	if (i && i->ever_stored && i->state == APUS_STATE_ALIVE &&
	    apus_dp_instances_register(t, i, s->slot))
		apus_dp_instances_settle(t, i);
}

static bool is_overruled(enum apus_dp_admit_result result)
{
	return result == APUS_DP_REFUSED || result == APUS_DP_MALFORMED ||
	       result == APUS_DP_REJECTED_OWNERSHIP || result == APUS_DP_REJECTED_ORDER;
}

enum apus_dp_admit_result apus_dp_durable_admit(struct apus_dp_reader_state *s,
						struct apus_dp_arrival *a, struct apus_mono now,
						struct apus_dp_admission *out)
{
	struct apus_dp_reader *r = s->reader;
	const bool is_stored = apus_dp_feed_tag(s, a) != 0;
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	struct apus_dp_arrival keyed = *a;
	struct apus_dp_instance *i = find_instance(r, &keyed, key);
	struct apus_dp_latest *latest = NULL;

	if (!r->durable.resume && (a->has_data || a->change & APUS_DP_DISPOSE) &&
	    (keyed.key_bytes || !r->plan->max_bytes))
		latest = apus_dp_latest_find(r, keyed.key, keyed.key_bytes);
	if (latest && !apus_dp_latest_wants(latest, s, a, i)) {
		apus_dp_latest_note(latest, s, a, false);
		if (!is_stored && !a->change)
			register_writer(s, i);
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(r)};
		return out->result;
	}
	if (is_stored)
		stand_in(r, a, i);
	apus_dp_admit(&r->inbox, a, now, out);
	if (r->durable.resume)
		apus_dp_resume_admitted(s, a, now, out);
	else if (latest && !is_overruled(out->result))
		apus_dp_latest_note(latest, s, a, true);
	return out->result;
}

void apus_dp_durable_fini(struct apus_dp_reader *r)
{
	apus_dp_latest_fini(r);
	free(r->durable.resume);
}
