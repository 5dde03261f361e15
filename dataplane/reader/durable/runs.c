/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The runs of a restarted writer, at a reliable KEEP_ALL reader that does not resume; see durable.h.
 *
 * latest.c drops a stored sample that arrives after a later writer's. A new reader therefore refuses the
 * changes of live writers until the stores have served it, which the control thread finds out. A stored
 * sample that still arrives too late counts as lost.
 */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* How long a new reader waits to discover a store. */
#define DISCOVERY_NS (250 * APUS_NS_PER_MS)
/* How long it waits for stores that send nothing new. A store serves a second after its start. */
#define SILENCE_NS    (2 * APUS_NS_PER_SEC)
#define FIRST_WRITERS 16

void apus_dp_runs_match(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_runs *runs = &r->durable.runs;

	if (runs->seen || !s->durable.has_values || !s->reliable || r->config.sink ||
	    r->durable.resumes || !r->inbox.options.history.keep_all)
		return;
	runs->seen = apus_dp_resume_new(r->config.grows ? FIRST_WRITERS : APUS_DP_RESUME_WRITERS);
	if (!runs->seen)
		apus_warn("reader \"%s\" has no memory to order the runs of its writers", r->topic);
}

static bool is_joining(const struct apus_dp_runs *runs, struct apus_mono now)
{
	return !runs->has_joined && now.ns - runs->progress_at.ns < SILENCE_NS;
}

/* True for a change of a KEEP_ALL writer without a stream, from that writer or from a store. */
static bool is_of_run(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	if (!s->reader->durable.runs.seen)
		return false;
	if (!s->durable.is_feed)
		return s->durable.has_values && !s->durable.is_stream && !s->replaces;
	return apus_dp_tag_of(a) & APUS_FEED_FLAG_EVENT && !s->durable.repeats &&
	       !apus_guid_is_stream(&a->marks->related_writer);
}

/* The match with the writer of a stored change, or NULL unless that writer is alive. */
static const struct apus_dp_reader_state *live_original(const struct apus_dp_reader *r,
							const struct apus_dp_arrival *a)
{
	const struct apus_dp_reader_state *s =
		apus_dp_durable_match_of(r, &a->marks->related_writer);

	return s && apus_dp_match_is_alive(s) ? s : NULL;
}

enum apus_dp_admit_result apus_dp_runs_screen(struct apus_dp_reader_state *s,
					      const struct apus_dp_arrival *a, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_runs *runs = &r->durable.runs;

	if (!is_of_run(s, a))
		return APUS_DP_STORED;
	/* A store leaves out what a dispose hides, so it must not overtake a writer that was held. */
	if (s->durable.is_feed) {
		const struct apus_dp_reader_state *original = live_original(r, a);

		return original && original->durable.was_held ? apus_dp_durable_drop(r)
							      : APUS_DP_STORED;
	}
	if (!is_joining(runs, now) || s->local || r->inbox.sets || !r->durable.announce ||
	    !apus_wire_peer_is_apus(&s->peer))
		return APUS_DP_STORED;
	if (!runs->is_holding)
		r->durable.announce(r->durable.user);
	runs->is_holding = s->durable.was_held = true;
	apus_dp_reader_assert_writer(s, now);
	return APUS_DP_REFUSED;
}

void apus_dp_runs_review(struct apus_dp_reader *r, bool is_served, bool has_store,
			 struct apus_mono now)
{
	struct apus_dp_runs *runs = &r->durable.runs;

	if (!is_joining(runs, now) ||
	    (is_served && (has_store || now.ns - runs->progress_at.ns >= DISCOVERY_NS))) {
		runs->has_joined = true;
		runs->is_holding = false;
	}
}

/* True unless the reader has had a change or counted it. is_done: from now on it has. */
static bool note_if_new(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			bool is_done)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume_writer *w =
		apus_dp_resume_find_or_add(s->reader->durable.runs.seen, &id.guid);
	const bool is_new = id.seq > w->last;

	if (is_new && is_done) {
		w->last = id.seq;
		w->time_ns = a->source_time.ns;
	}
	return is_new;
}

void apus_dp_runs_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			   enum apus_dp_admit_result result, struct apus_mono now)
{
	if (is_of_run(s, a) && note_if_new(s, a, result != APUS_DP_REFUSED) && s->durable.is_feed &&
	    is_joining(&s->reader->durable.runs, now))
		s->reader->durable.runs.progress_at = now;
}

void apus_dp_runs_dropped(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;

	if (!s->durable.is_feed || !is_of_run(s, a) || a->filter_word == APUS_DP_FILTER_REJECTED ||
	    apus_dp_tag_of(a) & APUS_FEED_FLAG_LIVE || live_original(r, a) ||
	    !note_if_new(s, a, true))
		return;
	apus_dp_reader_count_lost(r, 1);
	apus_warn_once(
		&r->durable.runs.seen->has_warned,
		"reader \"%s\": stored samples of " APUS_GUID_FORMAT
		" are lost, because a later writer's samples came first; resume to get every sample",
		r->topic, APUS_GUID_ARGS(a->marks->related_writer));
}
