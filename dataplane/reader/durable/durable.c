/* SPDX-License-Identifier: Apache-2.0 */
/* Admission of the changes of stores and of the writers that they keep; see durable.h. */
#include "dataplane/reader/durable/durable.h"

#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"
#include "dataplane/rhc/steps.h"

/* ---- matches -------------------------------------------------------------------------------- */

void apus_dp_durable_match(struct apus_dp_reader_state *s, const struct apus_dp_writer_match *m,
			   struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_durable_match *d = &s->durable;

	if (r->defers_acks) {
		d->lease_ns = m->lease_ns;
		d->asserted_at = d->asserted_at.ns ? d->asserted_at : now;
	}
	d->is_refreshed = true;
	d->expires = m->lifespan_ns != APUS_INFINITE_NS;
	if (d->is_on || r->defers_acks || (r->config.sink && !r->durable.is_recorder))
		return;
	d->is_stored = m->is_stored;
	d->has_values = m->is_durable;
	d->is_feed = m->is_feed;
	d->store_id = m->store_id;
	d->is_log = m->is_feed && r->durable.resumes;
	d->is_stream = !m->is_feed && apus_guid_is_stream(&m->stream);
	d->owes_values = r->durable.awaits_owner && !m->is_feed;
	d->is_on = d->has_values || d->is_feed || d->is_stream || d->owes_values;
	if (!m->is_feed)
		d->source.offered.guid = d->is_stream ? m->stream : s->guid;
	if (d->is_stream || r->durable.resumes)
		apus_dp_resume_match(s, now);
	apus_dp_catchup_match(s);
}

/* The writers of a stream are one owner, with the strength of the strongest. */
static void share_strength(struct apus_dp_reader *r, const struct apus_dp_reader_state *s)
{
	const struct apus_guid *stream = &s->durable.source.offered.guid;
	struct apus_dp_peer *peers = r->inbox.peers.peers;
	int32_t strength = INT32_MIN;

	APUS_DP_EACH_WRITER (other, r)
		if (apus_dp_writes_origin(other, stream) && peers[other->slot].strength > strength)
			strength = peers[other->slot].strength;
	APUS_DP_EACH_WRITER (other, r) {
		if (apus_dp_writes_origin(other, stream)) {
			peers[other->slot].strength = strength;
			other->durable.is_refreshed = false;
		}
	}
}

void apus_dp_durable_adopt(struct apus_dp_reader *r, struct apus_mono now)
{
	apus_dp_catchup_adopt(r, now);
	if (!r->durable.resume)
		return;
	r->durable.counts_holes = true;
	APUS_DP_EACH_WRITER (s, r) {
		r->durable.counts_holes &= r->durable.resumes || s->durable.is_feed ||
					   (s->durable.is_stream && !s->replaces);
		if (s->durable.is_stream && s->durable.is_refreshed && !r->config.sink &&
		    r->inbox.options.exclusive)
			share_strength(r, s);
	}
	apus_dp_resume_retry_at(r->durable.resume, now);
}

/* ---- changes -------------------------------------------------------------------------------- */

/* True if resume.c decides on a change. latest.c decides on the others, for each instance. */
static bool is_merged(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const uint32_t tag = apus_dp_tag_of(a);

	if (s->reader->durable.resumes || s->durable.is_log)
		return true;
	if (s->durable.is_feed)
		return tag & APUS_FEED_VALUE && tag & APUS_FEED_FLAG_EVENT && !s->durable.repeats &&
		       apus_guid_is_stream(&a->marks->related_writer);
	return s->durable.is_stream && tag && (!s->replaces || s->reader->config.sink);
}

/* Completes the key of a sample that the filter has rejected, or of a change with only a key hash.
 * Returns its instance, or NULL. */
static struct apus_dp_instance *find_instance(struct apus_dp_reader *r, struct apus_dp_arrival *a,
					      uint8_t key[APUS_DP_KEY_BYTES_MAX])
{
	const struct apus_dp_instances *t = &r->inbox.history.instances;
	struct apus_dp_instance *i;

	if (r->key_plan->max_bytes && !a->key_bytes) {
		int bytes = -1;

		if (a->has_data) {
			bytes = apus_wire_key_extract(r->key_plan, a->payload, a->payload_bytes,
						      false, key, APUS_DP_KEY_BYTES_MAX);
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

/* True if the owner of an instance must not reject a change. A store has judged the ownership in its log. */
static bool owner_yields(const struct apus_dp_reader_state *owner,
			 const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);

	return s->durable.is_log || (s->durable.is_feed && owner->durable.is_feed) ||
	       (owner->durable.is_stream && apus_dp_writes_origin(owner, &id.guid));
}

/* True if a stronger writer may yet send the value of a key on the watch list. */
static bool awaits_owner(const struct apus_dp_reader *r, const struct apus_dp_arrival *a,
			 const struct apus_dp_instance *i)
{
	const struct apus_dp_peer *peers = r->inbox.peers.peers;

	if (!r->durable.awaits_owner || a->filter_word == APUS_DP_FILTER_REJECTED ||
	    (i && i->owner != APUS_DP_NONE))
		return false;
	APUS_DP_EACH_WRITER (other, r) {
		if (other->match_id && other->durable.owes_values &&
		    apus_dp_match_is_alive(other) &&
		    !(a->marks && apus_dp_writes_origin(other, &a->marks->related_writer)) &&
		    apus_dp_peer_stronger(&peers[other->slot], &peers[a->match_slot]))
			return true;
	}
	return false;
}

/* A live writer whose value came from elsewhere keeps the instance alive when that sender has gone. */
static void register_writer(struct apus_dp_reader_state *s, struct apus_dp_instance *i)
{
	struct apus_dp_instances *t = &s->reader->inbox.history.instances;

	if (i && i->ever_stored && i->state == APUS_STATE_ALIVE &&
	    apus_dp_instances_register(t, i, s->slot))
		apus_dp_instances_settle(t, i);
}

/* A stream's second copy of a sample shows that its writer is alive, and writes the instance. */
static void note_copy(struct apus_dp_reader_state *s, struct apus_dp_arrival a,
		      struct apus_mono now)
{
	uint8_t key[APUS_DP_KEY_BYTES_MAX];

	apus_dp_reader_assert_writer(s, now);
	if (a.has_data)
		register_writer(s, find_instance(s->reader, &a, key));
}

/* The value still counts as the instance's latest, so no older one takes its place. */
static void lose_value(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
		       struct apus_dp_latest *l)
{
	struct apus_dp_reader *r = s->reader;

	apus_dp_latest_note(l, s, a, true);
	apus_dp_reader_count_lost(r, 1);
	apus_warn_once(
		&r->durable.has_warned_of_cut,
		"reader \"%s\" lacks instances that a live writer has, because retention has removed their part of the stream; read them with KEEP_LAST, or raise the limits of the stores",
		r->topic);
}

/* True for a removed sample that a store has kept, if the reader has had later ones of its stream. */
static bool would_go_back(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_dp_resume_writer *w =
		p && a->has_data && !s->durable.repeats &&
				apus_dp_is_value_tag(apus_dp_feed_tag(s, a))
			? apus_dp_resume_find(p, &a->marks->related_writer)
			: NULL;

	return w && a->filter_word != APUS_DP_FILTER_REJECTED &&
	       w->last > apus_dp_catchup_horizon(s->reader, &w->guid);
}

/* A stream never goes back, so the reader cannot take a value from before its start. That is a loss if the
 * instance has no later one. */
static void note_cut_off(struct apus_dp_reader_state *s, struct apus_dp_arrival a)
{
	struct apus_dp_reader *r = s->reader;
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	struct apus_dp_latest *l;

	if (!a.has_data || a.filter_word == APUS_DP_FILTER_REJECTED ||
	    !apus_dp_catchup_is_removed(s, &a) || find_instance(r, &a, key))
		return;
	l = apus_dp_latest_find(r, a.key, a.key_bytes);
	if (l && apus_dp_latest_is_new(l))
		lose_value(s, &a, l);
}

/* An unregister of a stream ends the registrations of all its writers. */
static void unregister_stream(struct apus_dp_reader *r, struct apus_dp_arrival a,
			      struct apus_mono now, struct apus_dp_admission *out)
{
	const uint32_t own = a.match_slot;

	a.change = APUS_DP_UNREGISTER;
	a.has_data = false;
	for (uint32_t k = 0; k < r->match_count; k++) {
		struct apus_dp_admission more;

		a.match_slot = r->matches[k]->slot;
		if (a.match_slot == own ||
		    !apus_dp_writes_origin(r->matches[k], &a.marks->related_writer))
			continue;
		apus_dp_admit(&r->inbox, &a, now, &more);
		out->available |= more.available;
	}
}

enum apus_dp_admit_result apus_dp_durable_screen(struct apus_dp_reader_state *s,
						 const struct apus_dp_arrival *a,
						 struct apus_mono now)
{
	const uint32_t tag = apus_dp_feed_tag(s, a);
	enum apus_dp_admit_result result;

	if (tag == APUS_FEED_COVERED || (tag >= APUS_FEED_SERVED && tag < APUS_FEED_VALUE))
		return apus_dp_notes_take(s, a, now);
	if (tag >= APUS_FEED_REMOVED && tag < APUS_FEED_PRIVATE && tag != APUS_FEED_REPEATS &&
	    !s->durable.is_log) {
		s->durable.is_log = true;
		s->durable.source = (struct apus_dp_merge_source){0};
	}
	if (s->durable.is_stream && apus_dp_tag_of(a))
		apus_dp_resume_compare(s, a);
	if ((result = apus_dp_catchup_screen(s, a, now)))
		return result;
	if (is_merged(s, a)) {
		result = apus_dp_resume_screen(s, a, now);
		if (result == APUS_DP_IGNORED && s->durable.is_stream && !s->reader->config.sink) {
			note_copy(s, *a, now);
			note_cut_off(s, *a);
		}
		return result;
	}
	if (tag == 0 || tag & APUS_FEED_VALUE)
		return APUS_DP_STORED;
	s->durable.repeats |= tag == APUS_FEED_REPEATS;
	if (tag - APUS_FEED_HEARD < APUS_FEED_HEARD_MAX)
		apus_dp_latest_note_heard(s, tag - APUS_FEED_HEARD,
					  apus_dp_identity_of(&s->guid, a->seq, a->marks));
	return APUS_DP_IGNORED;
}

void apus_dp_durable_sunk(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			  struct apus_mono now)
{
	if (is_merged(s, a))
		apus_dp_resume_admitted(s, a, now, &(struct apus_dp_admission){APUS_DP_STORED});
	/* The recorder leaves such a change to its writer. */
	else if (!(apus_dp_feed_tag(s, a) & APUS_FEED_FLAG_LIVE))
		apus_dp_catchup_admitted(s, a, APUS_DP_STORED, now);
}

/* A last-value reader keeps a value for each match. The writers of a stream share one, and a feed's lasts
 * until the next change. A stored writer's dispose ends those of weaker writers, as it does at the store.
 * Otherwise a departure would bring an older value back. */
void apus_dp_durable_forget_replaced(struct apus_dp_reader_state *s,
				     const struct apus_dp_arrival *a, struct apus_dp_instance *i)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	const struct apus_dp_peer *peers = s->reader->inbox.peers.peers;
	const bool ends = s->durable.has_values && a->change & APUS_DP_DISPOSE;

	APUS_DP_EACH_WRITER (other, s->reader)
		if (other->slot != a->match_slot &&
		    (other->durable.is_feed || apus_dp_writes_origin(other, &id.guid) ||
		     (ends && apus_dp_peer_stronger(&peers[a->match_slot], &peers[other->slot]))))
			apus_dp_last_value_forget(&s->reader->inbox, i, other->slot);
}

/* Admission may ignore the dispose of an unknown instance, but the application may have had that instance before
 * its restart. Returns false if there is no room for it. */
static bool recall_instance(struct apus_dp_reader *r, const struct apus_dp_arrival *a,
			    struct apus_dp_instance *i)
{
	r->inbox.history.instances.has_forgotten |= r->durable.has_past;
	if (!r->durable.has_past || r->inbox.history.options.keeps_disposes || a->has_data ||
	    !(a->change & APUS_DP_DISPOSE) || (i && i->ever_stored) ||
	    (!a->key && r->key_plan->max_bytes) ||
	    apus_dp_inbox_is_unwatched(&r->inbox, a->key, a->key_bytes))
		return true;
	i = i ? i : apus_dp_instances_insert(&r->inbox.history.instances, a->key, a->key_bytes);
	if (i)
		apus_dp_history_activate(&r->inbox.history, i, a->match_slot);
	return i != NULL;
}

/* True if a store has joined a later dispose to this sample; see APUS_FEED_OPERAND. */
static bool carries_dispose(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);

	return a->change & APUS_DP_DISPOSE && a->has_data && id.seq == s->durable.operand.seq &&
	       apus_guid_equal(&id.guid, &s->durable.operand.guid);
}

/* The application sees the sample and then the dispose, also if its filter rejects the sample. */
static void admit_apart(struct apus_dp_reader *r, struct apus_dp_arrival a, struct apus_mono now,
			struct apus_dp_admission *out)
{
	uint8_t key[APUS_DP_KEY_BYTES_MAX];
	struct apus_dp_arrival dispose = a;
	struct apus_dp_admission more;

	a.change = 0;
	if (apus_dp_admit(&r->inbox, &a, now, out) == APUS_DP_REFUSED ||
	    !find_instance(r, &dispose, key))
		return;
	/* The writer does not offer the change again once its sample is in. */
	dispose.reliable &= !out->keeps_slot;
	dispose.has_data = false;
	dispose.slot_ref = APUS_DP_NONE;
	if (apus_dp_admit(&r->inbox, &dispose, now, &more) == APUS_DP_REFUSED) {
		out->result = more.result;
		out->refusal = more.refusal;
	}
	out->available |= more.available;
	out->is_lost |= more.is_lost;
}

/* Admits a change that is next in its origin, or the latest of its instance. `i` may be NULL. */
static void admit(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
		  struct apus_dp_instance *i, struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_reader *r = s->reader;

	if (!recall_instance(r, a, i)) {
		*out = (struct apus_dp_admission){.result = APUS_DP_REFUSED};
		apus_dp_inbox_refuse(&r->inbox, a, APUS_DP_REFUSED_INSTANCES, out);
		return;
	}
	if (i && (a->has_data || a->change & APUS_DP_DISPOSE)) {
		if (r->inbox.options.last_value && r->inbox.options.exclusive)
			apus_dp_durable_forget_replaced(s, a, i);
		if (i->owner < r->states_used && a->filter_word != APUS_DP_FILTER_REJECTED &&
		    owner_yields(r->states[i->owner], s, a))
			i->owner = APUS_DP_NONE;
	}
	if (carries_dispose(s, a))
		admit_apart(r, *a, now, out);
	else
		apus_dp_admit(&r->inbox, a, now, out);
	if (a->change & APUS_DP_UNREGISTER && apus_dp_tag_of(a) && out->result != APUS_DP_REFUSED)
		unregister_stream(r, *a, now, out);
}

/* A joining reader leaves a change to its held writer only if the store does, and if no KEEP_LAST value has
 * replaced it. That writer's copy would come behind later changes. What a dispose hides is no loss. */
static void note_dropped(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			 const struct apus_dp_latest *l, struct apus_mono now)
{
	const bool is_joining = !s->reader->durable.catchup.has_joined;
	const bool is_final = apus_dp_wants_all(s->reader) && is_joining && s->durable.is_feed &&
			      !(apus_dp_tag_of(a) & APUS_FEED_FLAG_LIVE);

	if (is_final && apus_dp_latest_has_ended(l))
		apus_dp_catchup_admitted(s, a, APUS_DP_IGNORED, now);
	else
		apus_dp_catchup_dropped(s, a,
					is_final || (is_joining && apus_dp_latest_has_value(l)));
}

/* A reader that resumes takes every value. Returns true for one that a lagging store has brought after its
 * successor. Without keys, all concurrent writers share one instance, and have no order. */
static bool note_resumed_value(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_latest *l = a->has_data || a->change & APUS_DP_DISPOSE
					   ? apus_dp_latest_find(s->reader, a->key, a->key_bytes)
					   : NULL;
	const bool is_late =
		l && s->reader->key_plan->max_bytes && apus_dp_feed_tag(s, a) == APUS_FEED_LATER &&
		(a->has_data || !apus_dp_latest_has_ended(l)) && apus_dp_latest_is_ahead(l, s, a) &&
		apus_dp_latest_is_clearly_later(l, a);

	if (l)
		apus_dp_latest_note(l, s, a, true);
	return is_late;
}

/* Destination order by source has rejected a change. In a log, that is a loss. A reader that resumes cannot have
 * that policy. */
static void lose_to_source_order(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_reader *r = s->reader;

	if (!a->has_data || !s->durable.is_stored || s->replaces || !apus_dp_wants_all(r) ||
	    apus_dp_is_value_tag(apus_dp_feed_tag(s, a)) ||
	    !(is_merged(s, a) || apus_dp_catchup_is_first_copy(s, a)))
		return;
	apus_dp_reader_count_lost(r, 1);
	apus_warn_once(
		&r->durable.has_warned_of_order,
		"reader \"%s\": sample %lld of " APUS_GUID_FORMAT
		" is lost, because its instance has one with a later source time; to get every sample, give the reader destination order by reception",
		r->topic, (long long)id.seq, APUS_GUID_ARGS(id.guid));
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
	const struct apus_dp_reader_state *original;
	struct apus_guid successor;
	const bool has_successor = apus_dp_notes_is_late(s, a, &successor);
	const bool is_removed = apus_dp_catchup_is_removed(s, a);
	bool is_stale, is_outdated, is_late;

	/* A stored change counts for its original writer while that is matched. */
	if (is_stored && !r->inbox.sets &&
	    (original = apus_dp_durable_match_of(r, &a->marks->related_writer)))
		a->match_slot = original->slot;
	if (awaits_owner(r, a, i)) {
		*out = (struct apus_dp_admission){.result = APUS_DP_REFUSED};
		return out->result;
	}
	/* A KEEP_ALL stream needs the table only to be compared with stored values. */
	if (!r->durable.resumes &&
	    (s->durable.has_values || (s->durable.is_stream && !is_merged(s, a))) &&
	    (a->has_data || a->change & APUS_DP_DISPOSE || s->durable.is_stream) &&
	    (keyed.key_bytes || !r->key_plan->max_bytes))
		latest = apus_dp_latest_find(r, keyed.key, keyed.key_bytes);
	if (is_stored && is_removed && apus_dp_catchup_passes_over(s, a)) {
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(r)};
		return out->result;
	}
	/* A writer or a late store may have what retention has removed. That must not follow later samples. */
	is_outdated = latest && is_removed && apus_dp_latest_supersedes(latest, s, a);
	/* A store may send a dispose again, to restore the order. latest.c decides on that. */
	if (latest && !is_merged(s, a) &&
	    (is_outdated || !apus_dp_latest_wants(latest, s, a, i) ||
	     ((!s->durable.is_feed || a->has_data) && apus_dp_catchup_has(s, a)))) {
		apus_dp_latest_note(latest, s, a, false);
		note_dropped(s, a, latest, now);
		if (s->durable.is_stream)
			note_copy(s, keyed, now);
		else if (!is_stored && !a->change)
			register_writer(s, i);
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(r)};
		return out->result;
	}
	if (latest && is_removed && would_go_back(s, a)) {
		lose_value(s, a, latest);
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(r)};
		return out->result;
	}
	is_stale = latest && is_merged(s, a) &&
		   (is_outdated ||
		    apus_dp_latest_is_stale(latest, s, a, has_successor ? &successor : NULL));
	/* Only a reader that resumes expects an order among the writers of different keys. */
	if (latest)
		is_late =
			is_stored && (is_stale || apus_dp_catchup_lacks(s, a)) &&
			(is_removed || (has_successor && r->key_plan->max_bytes &&
					!apus_dp_durable_match_of(r, &a->marks->related_writer) &&
					(is_stale || apus_dp_latest_has_overtaken(latest, s, a))));
	else
		is_late = has_successor && apus_dp_notes_is_handover(r, &a->marks->related_writer,
								     a->source_time, &successor);
	if (is_stale &&
	    (is_outdated || !apus_dp_wants_all(r) || apus_dp_latest_has_ended(latest))) {
		if (is_stored || !is_outdated)
			apus_dp_catchup_dropped(s, a, false);
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(r)};
	} else {
		admit(s, a, i, now, out);
	}
	if (r->durable.resumes && !apus_dp_is_overruled(out->result))
		is_late |= note_resumed_value(s, &keyed);
	if (is_late && out->result <= APUS_DP_NOTICE && apus_dp_wants_all(r))
		apus_dp_notes_report_late(r, &a->marks->related_writer);
	else if (out->result == APUS_DP_REJECTED_ORDER)
		lose_to_source_order(s, a);
	if (latest && !is_stale && !apus_dp_is_overruled(out->result) &&
	    apus_dp_latest_note(latest, s, a, true))
		apus_dp_catchup_took_over(s, a);
	apus_dp_catchup_admitted(s, a, out->result, now);
	if (is_merged(s, a))
		apus_dp_resume_admitted(s, a, now, out);
	return out->result;
}
