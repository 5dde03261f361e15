/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored samples in front of live ones, at a durable reader that does not resume; see durable.h.
 *
 * latest.c drops a stored sample that arrives after a later writer's. A new reliable KEEP_ALL reader therefore
 * refuses the changes of live writers until the stores have served it, which the control thread finds out. A
 * stored sample that still arrives too late counts as lost.
 *
 * A writer may leave before the reader has all its samples. The reader then waits for the stores again before it
 * counts a loss. It holds back only the writers that have yet to begin, since those may be successors.
 *
 * The reader notes which ranges it has of each origin but KEEP_ALL streams. Stores do not send those again.
 */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

#include <stdckdint.h>

/* How long a new reader waits to discover a first store, and further ones. */
#define SEARCH_NS    APUS_NS_PER_SEC
#define DISCOVERY_NS (250 * APUS_NS_PER_MS)
/* How long it searches if a live writer has left samples to a store. */
#define LONG_SEARCH_NS (5 * APUS_NS_PER_SEC)
/* How long it waits for a store that sends nothing new, before and after another has served it. */
#define PATIENCE_NS   (15 * APUS_NS_PER_SEC)
#define SILENCE_NS    (2 * APUS_NS_PER_SEC)
#define FIRST_WRITERS 16

void apus_dp_catchup_match(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_catchup *catchup = &r->durable.catchup;

	if (catchup->seen)
		s->durable.known = apus_dp_top_of(apus_dp_resume_find(catchup->seen, &s->guid));
	if (catchup->seen || !s->durable.has_values || !s->reliable || r->durable.resumes)
		return;
	catchup->seen = apus_dp_resume_new(
		r->config.grows || !apus_dp_wants_all(r) ? FIRST_WRITERS : APUS_DP_RESUME_WRITERS,
		false);
	if (!catchup->seen) {
		apus_warn("reader \"%s\" has no memory to order its writers", r->topic);
		return;
	}
	catchup->seen->reader = r;
	/* For such a reader, latest.c drops the duplicates. */
	if (!apus_dp_wants_all(r))
		catchup->seen->capacity_max =
			r->config.grows ? APUS_DP_RESUME_WRITERS : FIRST_WRITERS;
}

/* ---- joining -------------------------------------------------------------------------------- */

/* True if stored samples may have to precede this live one, which is the reader's first. A reader that has
 * long been idle takes it at once. */
static bool is_early(const struct apus_dp_reader *r, const struct apus_dp_arrival *a,
		     struct apus_mono now)
{
	const struct apus_dp_catchup *catchup = &r->durable.catchup;

	APUS_DP_EACH_WRITER (s, r)
		if (s->durable.is_feed)
			return true;
	return now.ns - catchup->progress_at.ns <
		       (catchup->seen->count ? SILENCE_NS : PATIENCE_NS) ||
	       a->seq > 1;
}

/* True if the reader expects every change of this change's writer, which has KEEP_ALL. Only a feed needs `a`. */
static bool is_of_log(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const uint32_t event = APUS_FEED_VALUE | APUS_FEED_FLAG_EVENT;

	if (!s->reader->durable.catchup.seen || s->reader->config.sink ||
	    !apus_dp_wants_all(s->reader))
		return false;
	if (!s->durable.is_feed)
		return s->durable.has_values && !s->replaces;
	return s->durable.is_log ? apus_dp_tag_of(a) != 0
				 : (apus_dp_tag_of(a) & event) == event && !s->durable.repeats;
}

/* The match with the writer of a stored change, or NULL unless that writer is alive. */
static struct apus_dp_reader_state *live_original(const struct apus_dp_reader *r,
						  const struct apus_dp_arrival *a)
{
	struct apus_dp_reader_state *s = apus_dp_durable_match_of(r, &a->marks->related_writer);

	return s && apus_dp_match_is_alive(s) ? s : NULL;
}

/* A new writer of a stream that has begun is a standby, which must not wait. */
static bool is_newcomer(const struct apus_dp_reader_state *s)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_dp_resume_writer *stream =
		p && s->durable.is_stream ? apus_dp_resume_find(p, &s->durable.source.offered.guid)
					  : NULL;

	return s->durable.is_stream ? !stream || !stream->last : !s->durable.source.offered.seq;
}

static bool may_hold(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;

	return (!r->durable.catchup.has_joined ||
		(r->durable.catchup.is_holding && is_newcomer(s))) &&
	       !s->local && !r->inbox.sets && r->durable.announce &&
	       apus_wire_peer_is_apus(&s->peer);
}

static bool is_joining(const struct apus_dp_catchup *catchup)
{
	return catchup->is_holding && !catchup->has_joined;
}

static void begin_hold(struct apus_dp_durable *d, struct apus_mono now)
{
	if (d->catchup.is_holding)
		return;
	d->catchup.is_holding = true;
	d->catchup.held_at = d->catchup.reviewed_at = now;
	d->announce(d->user);
}

/* A filter may reject all that a writer still has, so such a reader does not wait for a first sample. */
void apus_dp_catchup_adopt(struct apus_dp_reader *r, struct apus_mono now)
{
	if (!r->durable.catchup.seen || !apus_dp_reader_is_selective(r))
		return;
	APUS_DP_EACH_WRITER (s, r)
		if (!s->durable.is_feed && is_of_log(s, NULL) && may_hold(s))
			begin_hold(&r->durable, now);
}

enum apus_dp_admit_result apus_dp_catchup_screen(struct apus_dp_reader_state *s,
						 const struct apus_dp_arrival *a,
						 struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_catchup *catchup = &r->durable.catchup;

	if (!is_of_log(s, a) || s->durable.is_feed)
		return APUS_DP_STORED;
	if (!may_hold(s)) {
		if (!apus_dp_backlog_waits(s, a, now))
			return APUS_DP_STORED;
	} else if (!catchup->is_holding && !is_early(r, a, now)) {
		catchup->has_joined = true;
		r->durable.announce(r->durable.user);
		return APUS_DP_STORED;
	} else {
		begin_hold(&r->durable, now);
		apus_dp_backlog_hold(s, a);
		s->durable.was_held |= !catchup->has_joined;
	}
	/* A feed must not wait for this writer at a hole in front of its history. */
	if (s->durable.is_stream && apus_dp_tag_of(a)) {
		s->durable.source.offered.seq = apus_dp_identity_of(&s->guid, a->seq, a->marks).seq;
		s->durable.source.is_blocked = true;
	}
	apus_dp_reader_assert_writer(s, now);
	return APUS_DP_REFUSED;
}

/* ---- the losses of routes ------------------------------------------------------------------- */

/* The rest of a feed has an unknown size, so it counts as one sample. */
static uint64_t warn_of_cut(const struct apus_dp_reader *r)
{
	apus_warn(
		"reader \"%s\" may have lost samples: its store has left before it had sent all; start a store, and read the topic anew if writers are running",
		r->topic);
	return 1;
}

/* While the reader holds back the live writers, another store may yet serve it. */
static uint64_t break_feed(struct apus_dp_reader_state *feed)
{
	struct apus_dp_catchup *catchup = &feed->reader->durable.catchup;
	bool is_loss = !feed->durable.has_broken && !feed->durable.is_spare && !catchup->is_ending;

	feed->durable.has_broken = true;
	APUS_DP_EACH_WRITER (other, feed->reader)
		is_loss &= !apus_dp_is_other_feed(other, feed);
	catchup->was_cut |= is_loss && is_joining(catchup);
	return is_loss && !is_joining(catchup) ? warn_of_cut(feed->reader) : 0;
}

/* Returns how many of the samples that a held writer has given up no store has sent. */
static uint64_t settle(struct apus_dp_resume_writer *w)
{
	const uint64_t lacked = (uint64_t)apus_seq_max(w->wanted - apus_dp_top_of(w), 0);
	const uint64_t count = lacked < w->doubtful ? lacked : w->doubtful;

	w->doubtful = 0;
	w->counted += count;
	return count;
}

/* True if a writer has left. Its stores then send what the reader lacks. */
static bool leaves_to_stores(const struct apus_dp_reader_state *s)
{
	const struct apus_dp_reader *r = s->reader;

	return (s->durable.is_ending || (s->shm && s->shm->ended)) && s->durable.is_stored &&
	       s->durable.has_values && s->reliable && !s->durable.is_stream &&
	       r->durable.catchup.seen && !r->durable.catchup.is_ending && !r->config.sink &&
	       r->durable.announce;
}

/* Puts a loss off until the stores have had time to make it good. */
static void await_rest(struct apus_dp_reader_state *s, uint64_t count)
{
	struct apus_dp_durable *d = &s->reader->durable;
	struct apus_dp_resume_writer *w = apus_dp_resume_find_or_add(d->catchup.seen, &s->guid);
	const struct apus_mono now = apus_mono_now();

	w->wanted = apus_seq_max(w->wanted,
				 apus_seq_max(s->durable.shed, s->durable.source.offered.seq));
	if (ckd_add(&w->wanted, w->wanted, count))
		w->wanted = INT64_MAX;
	w->doubtful += count;
	begin_hold(d, now);
	d->catchup.held_at = now;
}

uint64_t apus_dp_catchup_lose(struct apus_dp_reader_state *s, uint64_t count)
{
	const struct apus_dp_durable_match *d = &s->durable;
	struct apus_dp_resume_writer *w;

	if (d->is_feed)
		return s->reliable && !d->expires ? break_feed(s) : count;
	if (leaves_to_stores(s)) {
		await_rest(s, count);
		return 0;
	}
	if (!is_of_log(s, NULL) || d->is_stream)
		return count;
	w = apus_dp_resume_find_or_add(s->reader->durable.catchup.seen, &s->guid);
	if (!d->was_held || d->owes_answer || d->expires ||
	    apus_dp_reader_is_selective(s->reader)) {
		w->counted += count;
		return count;
	}
	/* A route only counts. The writer's history is whole behind `shed`, which bounds the numbers. */
	w->wanted = apus_seq_max(w->wanted, apus_seq_max(d->shed, d->source.offered.seq));
	if (ckd_add(&w->wanted, w->wanted, count))
		w->wanted = INT64_MAX;
	w->doubtful += count;
	return s->reader->durable.catchup.is_holding ? 0 : settle(w);
}

/* Leaves out of a loss what the origin's route has counted already. */
static uint64_t uncounted(struct apus_dp_resume_writer *w, uint64_t count)
{
	const uint64_t counted = w->counted < count ? w->counted : count;

	w->counted -= counted;
	return count - counted;
}

/* ---- what the reader has -------------------------------------------------------------------- */

static struct apus_ranges set_of(struct apus_dp_few_ranges *few)
{
	return (struct apus_ranges){few->at, few->count, APUS_DP_ORIGIN_RANGES,
				    APUS_DP_ORIGIN_RANGES};
}

static bool add(struct apus_dp_few_ranges *few, apus_seq first, apus_seq last)
{
	struct apus_ranges set = set_of(few);
	const bool fits = apus_ranges_add(&set, first, last);

	few->count = set.count;
	return fits;
}

/* A full set joins the numbers to its highest range, because a sample must not count as lost twice. */
static void excuse(struct apus_dp_resume_writer *w, apus_seq first, apus_seq last)
{
	const apus_seq top = w->excused.at[APUS_DP_ORIGIN_RANGES - 1].first;

	if (!add(&w->excused, first, last))
		add(&w->excused, apus_seq_min(first, top), apus_seq_max(last, top));
}

static void note_had(struct apus_dp_resume_writer *w, apus_seq first, apus_seq last)
{
	if (!add(&w->had, first, last))
		excuse(w, first, last);
}

/* How many numbers of a range the reader has neither had nor counted. */
static int64_t count_new(struct apus_dp_resume_writer *w, apus_seq first, apus_seq last)
{
	const struct apus_ranges had = set_of(&w->had), excused = set_of(&w->excused);
	int64_t count = 0;

	for (struct apus_range r; (r = apus_ranges_gap(&had, first, last)).first;
	     first = r.last + 1)
		count += apus_ranges_lacked(&excused, r.first, r.last);
	return count;
}

static void report_overtaken(struct apus_dp_reader *r, struct apus_guid origin, uint64_t count)
{
	struct apus_dp_resume_writer *w = apus_dp_resume_find(r->durable.catchup.seen, &origin);

	count = w ? uncounted(w, count) : count;
	if (!count)
		return;
	apus_dp_reader_count_lost(r, count);
	apus_warn_once(&r->durable.catchup.seen->has_warned,
		       "reader \"%s\": stored samples of " APUS_GUID_FORMAT
		       " are lost, because %s came first; resume to get every sample",
		       r->topic, APUS_GUID_ARGS(origin),
		       apus_dp_durable_match_of(r, &origin) ? "later samples"
							    : "a later writer's samples");
}

/* A writer's history may begin far behind what the reader has of it, if it has any. A later
 * hole may be a watch list's repeat, so it counts only once a store offers a sample for it. */
static void report_cut(struct apus_dp_reader_state *s, struct apus_dp_resume_writer *w,
		       apus_seq previous, apus_seq seq)
{
	const apus_seq top = apus_dp_top_of(w);
	const struct apus_dp_catchup *catchup = &s->reader->durable.catchup;
	const bool is_new = !previous && catchup->has_joined && !s->local &&
			    !(s->durable.was_held && catchup->was_served);

	if ((top <= previous && !is_new) || seq <= top + 1)
		return;
	report_overtaken(s->reader, w->guid, (uint64_t)(seq - top - 1));
	excuse(w, top + 1, seq - 1);
}

/* A live writer has dropped, replaced or filtered the numbers that it skips. */
static void note_skipped(struct apus_dp_reader_state *s, struct apus_dp_resume_writer *w,
			 apus_seq seq)
{
	const apus_seq previous = s->durable.source.offered.seq;

	s->durable.source.offered.seq = seq;
	if (seq <= previous + 1)
		return;
	if (is_of_log(s, NULL) && !s->durable.expires && !apus_dp_reader_is_selective(s->reader) &&
	    !s->reader->inbox.sets && apus_wire_peer_is_apus(&s->peer))
		report_cut(s, w, previous, seq);
	else if (!previous)
		return;
	else if (s->reader->inbox.filter && !s->replaces && !s->damaged && !s->local &&
		 apus_wire_peer_is_apus(&s->peer) &&
		 !apus_dp_window_has_hole(&s->net.window, previous))
		note_had(w, previous + 1, seq - 1);
	else
		excuse(w, previous + 1, seq - 1);
}

/* The record of a change's origin, or NULL. resume.c keeps the KEEP_ALL streams. */
static struct apus_dp_resume_writer *record_of(const struct apus_dp_reader_state *s,
					       const struct apus_dp_arrival *a)
{
	const struct apus_guid origin = apus_dp_identity_of(&s->guid, a->seq, a->marks).guid;
	const bool is_value =
		s->durable.is_feed ? apus_dp_is_value_tag(apus_dp_tag_of(a)) : s->replaces;
	struct apus_dp_resume *seen = s->reader->durable.catchup.seen;

	if (!seen || !s->durable.has_values ||
	    (apus_guid_is_stream(&origin) ? !is_value || s->reader->config.sink
					  : s->durable.is_stream))
		return NULL;
	return apus_dp_resume_find_or_add(seen, &origin);
}

void apus_dp_catchup_took_over(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_resume_writer *w = record_of(s, a);

	if (!w)
		return;
	w->takeovers.last = ++s->reader->durable.catchup.seen->events;
	w->takeovers.first = w->takeovers.first ? w->takeovers.first : w->takeovers.last;
}

/* A feed leaves out what a filter rejects or a dispose hides. Once those holes have used up the ranges, a change
 * stands for the hole in front of it too, or the reader would take its next copy for new. */
static apus_seq first_covered(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			      struct apus_dp_resume_writer *w, apus_seq seq)
{
	const apus_seq top = apus_dp_highest_of(&w->had);

	return w->had.count == APUS_DP_ORIGIN_RANGES && s->durable.is_feed && is_of_log(s, a) &&
			       !(apus_dp_tag_of(a) & APUS_FEED_FLAG_LIVE) && top < seq &&
			       count_new(w, top + 1, seq) == seq - top
		       ? top + 1
		       : seq;
}

/* Returns true if the change is new. resume.c passes on only new changes. */
static bool note_change(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			enum apus_dp_admit_result result)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume_writer *w = record_of(s, a);
	bool is_new;

	if (!w)
		return true;
	is_new = s->durable.is_feed && count_new(w, id.seq, id.seq);
	if (result == APUS_DP_REFUSED)
		return is_new;
	if (!s->durable.is_feed && !s->durable.is_stream)
		note_skipped(s, w, id.seq);
	/* A store may yet make a standby's change the instance's value, or complete a coherent set. */
	if (apus_dp_is_overruled(result) || s->reader->inbox.sets)
		excuse(w, id.seq, id.seq);
	else
		note_had(w, first_covered(s, a, w, id.seq), id.seq);
	if (result <= APUS_DP_NOTICE && is_of_log(s, a))
		apus_dp_resume_note_turn(s->reader->durable.catchup.seen, w, is_new);
	w->time_ns = apus_seq_max(w->time_ns, a->source_time.ns);
	return is_new;
}

void apus_dp_catchup_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			      enum apus_dp_admit_result result, struct apus_mono now)
{
	const bool is_new = note_change(s, a, result);
	struct apus_dp_catchup *catchup = &s->reader->durable.catchup;

	if (!s->durable.is_feed || !is_of_log(s, a))
		return;
	s->durable.is_unfinished = !s->durable.is_log;
	if (!is_new)
		return;
	catchup->progress_at = now;
	catchup->has_open_round |= s->durable.is_unfinished;
	catchup->fed_time.ns = apus_seq_max(catchup->fed_time.ns, a->source_time.ns);
}

bool apus_dp_catchup_has(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume_writer *w =
		is_of_log(s, a) ? apus_dp_resume_find(s->reader->durable.catchup.seen, &id.guid)
				: NULL;
	const struct apus_ranges had = w ? set_of(&w->had) : (struct apus_ranges){0};

	return apus_ranges_has(&had, id.seq);
}

bool apus_dp_catchup_is_new(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_resume_writer *w =
		is_of_log(s, a) && !s->reader->inbox.sets ? record_of(s, a) : NULL;

	return !w || count_new(w, a->seq, a->seq);
}

bool apus_dp_catchup_is_first_copy(const struct apus_dp_reader_state *s,
				   const struct apus_dp_arrival *a)
{
	const apus_seq seq = apus_dp_identity_of(&s->guid, a->seq, a->marks).seq;
	struct apus_dp_resume_writer *w = record_of(s, a);

	return w && !(apus_dp_feed_tag(s, a) & APUS_FEED_FLAG_LIVE) && count_new(w, seq, seq);
}

apus_seq apus_dp_catchup_horizon(const struct apus_dp_reader *r, const struct apus_guid *origin)
{
	struct apus_dp_resume *seen = r->durable.catchup.seen;
	const struct apus_dp_resume_writer *w = seen ? apus_dp_resume_find(seen, origin) : NULL;

	return w ? w->removed : 0;
}

bool apus_dp_catchup_is_removed(const struct apus_dp_reader_state *s,
				const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);

	return id.seq <= apus_dp_catchup_horizon(s->reader, &id.guid);
}

/* Of concurrent writers, a store with the shorter history may still have a few older changes. */
bool apus_dp_catchup_passes_over(const struct apus_dp_reader_state *s,
				 const struct apus_dp_arrival *a)
{
	const apus_seq seq = apus_dp_identity_of(&s->guid, a->seq, a->marks).seq;
	struct apus_dp_resume_writer *w = is_of_log(s, a) ? record_of(s, a) : NULL;

	if (w && s->durable.horizon.since.ns)
		excuse(w, seq, w->removed);
	return w && !count_new(w, seq, seq);
}

bool apus_dp_catchup_lacks(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	return s->durable.is_feed && is_of_log(s, a) && apus_dp_catchup_is_first_copy(s, a);
}

/* Returns false unless the writer of a stored change will bring it too. */
static bool leave_to_writer(const struct apus_dp_reader_state *feed,
			    const struct apus_dp_arrival *a)
{
	struct apus_dp_reader_state *original = live_original(feed->reader, a);
	const apus_seq seq = apus_dp_identity_of(&feed->guid, a->seq, a->marks).seq;
	const bool is_live_at_store = apus_dp_tag_of(a) & APUS_FEED_FLAG_LIVE;

	if (!original)
		return is_live_at_store;
	if (seq <= apus_seq_max(original->durable.source.offered.seq, original->durable.shed))
		return false;
	if (!is_live_at_store && a->has_data && a->filter_word != APUS_DP_FILTER_REJECTED) {
		struct apus_range *awaited = &original->durable.awaited;

		awaited->first = awaited->first ? apus_seq_min(awaited->first, seq) : seq;
		awaited->last = apus_seq_max(awaited->last, seq);
	}
	return true;
}

void apus_dp_catchup_dropped(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     bool is_final)
{
	struct apus_dp_reader *r = s->reader;
	const struct apus_guid origin = apus_dp_identity_of(&s->guid, a->seq, a->marks).guid;

	/* A store has sent later changes since the reader left this one to its writer. */
	if (a->seq <= s->durable.awaited.last && a->has_data &&
	    a->filter_word != APUS_DP_FILTER_REJECTED && !apus_dp_catchup_is_removed(s, a) &&
	    apus_dp_catchup_is_new(s, a))
		report_overtaken(r, origin, 1);
	if (s->durable.is_feed &&
	    (!is_of_log(s, a) ||
	     (!is_final && !apus_guid_is_stream(&origin) && leave_to_writer(s, a))))
		return;
	if (!note_change(s, a, APUS_DP_IGNORED) || !is_of_log(s, a) || !apus_dp_tag_of(a) ||
	    a->filter_word == APUS_DP_FILTER_REJECTED)
		return;
	report_overtaken(r, origin, 1);
}

/* A writer may be dead while its lease lasts here. A store that has seen its end sends nothing again. */
static void report_awaited(struct apus_dp_reader_state *s)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_resume_writer *w =
		apus_dp_resume_find_or_add(r->durable.catchup.seen, &s->guid);
	const apus_seq last = s->durable.awaited.last;
	/* A store may have sent later changes meanwhile. */
	const apus_seq before = apus_seq_min(apus_dp_top_of(w), s->durable.awaited.first - 1);
	const apus_seq first =
		apus_dp_reader_is_selective(r) ? last : apus_seq_max(before, w->removed) + 1;

	if (first > last)
		return;
	report_overtaken(r, s->guid, (uint64_t)count_new(w, first, last));
	excuse(w, first, last);
}

void apus_dp_catchup_unmatch(struct apus_dp_reader_state *s)
{
	if (s->durable.awaited.last && !s->reader->durable.catchup.is_ending)
		report_awaited(s);
	if (s->durable.is_unfinished)
		apus_dp_reader_count_lost(s->reader, break_feed(s));
	if (!s->durable.is_feed || s->durable.has_broken)
		return;
	APUS_DP_EACH_WRITER (other, s->reader)
		other->durable.is_spare |= apus_dp_is_other_feed(other, s);
}

void apus_dp_catchup_take_range(struct apus_dp_reader *r, const struct apus_dp_arrival *note,
				uint32_t tag, apus_seq first, apus_seq last)
{
	/* A live writer cannot fill a hole while it is held, because the feed goes on behind the hole. A stream's
	 * writer may have begun behind it. */
	const bool is_final = tag == APUS_FEED_UNSUITED ||
			      apus_guid_is_stream(&note->marks->related_writer) ||
			      !live_original(r, note) ||
			      (tag == APUS_FEED_MISSING && is_joining(&r->durable.catchup));
	struct apus_dp_resume_writer *w;
	int64_t count;

	if (!r->durable.catchup.seen || !is_final)
		return;
	w = apus_dp_resume_find_or_add(r->durable.catchup.seen, &note->marks->related_writer);
	if (tag == APUS_FEED_MISSING && (first = apus_seq_max(first, w->removed + 1)) > last)
		return;
	count = tag == APUS_FEED_COVERED
			? 0
			: (int64_t)uncounted(w, (uint64_t)count_new(w, first, last));
	if (count)
		apus_dp_durable_report(r, w, (struct apus_range){first, last}, count, tag);
	(tag == APUS_FEED_MISSING ? excuse : note_had)(w, first, last);
}

/* ---- the end of the wait -------------------------------------------------------------------- */

static bool needs_store(const struct apus_dp_reader *r)
{
	APUS_DP_EACH_WRITER (s, r)
		if (s->durable.owes_answer || s->durable.shed > 0)
			return true;
	return r->durable.catchup.was_cut;
}

/* True while a store may yet send samples that a route has lost. */
static bool awaits_rest(const struct apus_dp_reader *r, struct apus_dp_stores_seen stores,
			int64_t waited_ns)
{
	const struct apus_dp_resume *seen = r->durable.catchup.seen;
	bool lacks = false;

	for (const struct apus_dp_resume_writer *w = seen->writers; w < seen->writers + seen->count;
	     w++)
		lacks |= w->doubtful && w->wanted > apus_dp_top_of(w);
	APUS_DP_EACH_WRITER (s, r)
		if (s->durable.is_unfinished)
			return lacks;
	return lacks && stores.knows_store && waited_ns < SILENCE_NS;
}

static bool may_join(const struct apus_dp_reader *r, struct apus_dp_stores_seen stores,
		     struct apus_mono now)
{
	const struct apus_dp_catchup *catchup = &r->durable.catchup;
	const int64_t waited_ns =
		now.ns - apus_seq_max(catchup->held_at.ns, catchup->progress_at.ns);

	if (awaits_rest(r, stores, waited_ns))
		return false;
	if (catchup->has_joined)
		return true;
	if (stores.awaits_store && !stores.has_store)
		return waited_ns >= PATIENCE_NS;
	if (!stores.has_store && needs_store(r))
		return waited_ns >= LONG_SEARCH_NS;
	if (stores.awaits_store ||
	    (r->durable.resume && apus_dp_resume_lacks(r->durable.resume, NULL)))
		return waited_ns >= SILENCE_NS;
	if (!stores.knows_store)
		return waited_ns >= SEARCH_NS;
	return stores.has_store || now.ns - catchup->progress_at.ns >= DISCOVERY_NS;
}

/* The size of such a loss is unknown, so it counts as one sample. resume.c sees the holes of streams. */
void apus_dp_catchup_check_history(struct apus_dp_reader_state *s)
{
	struct apus_dp_durable_match *d = &s->durable;
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_resume_writer *w;

	if (!r->durable.catchup.has_joined || d->is_checked || d->shed <= d->known || d->is_feed ||
	    d->is_stream || d->expires || !is_of_log(s, NULL))
		return;
	d->is_checked = true;
	w = apus_dp_resume_find_or_add(r->durable.catchup.seen, &s->guid);
	/* A selective reader cannot tell dropped numbers from rejected ones. */
	if (!apus_dp_reader_is_selective(r) &&
	    !count_new(w, d->known + 1, apus_seq_min(d->shed, INT64_MAX - 1)))
		return;
	w->counted++;
	apus_dp_reader_count_lost(r, 1);
	apus_warn(
		"reader \"%s\" may have lost samples: no store has sent the history of " APUS_GUID_FORMAT
		" in time; read the topic anew while a store runs, or resume",
		r->topic, APUS_GUID_ARGS(s->guid));
}

void apus_dp_catchup_review(struct apus_dp_reader *r, struct apus_dp_stores_seen stores,
			    struct apus_mono now)
{
	struct apus_dp_catchup *catchup = &r->durable.catchup;

	/* A reader that was stopped has not really waited. */
	if (now.ns - catchup->reviewed_at.ns > APUS_DP_STOPPED_NS)
		catchup->held_at = now;
	catchup->reviewed_at = now;
	/* A store that has served the reader may have left since. */
	catchup->was_served |= stores.has_store;
	stores.has_store = catchup->was_served;
	catchup->is_holding = !may_join(r, stores, now);
	if (catchup->is_holding)
		return;
	apus_dp_backlog_release(r, now);
	for (uint32_t i = 0; i < catchup->seen->count; i++)
		apus_dp_reader_count_lost(r, settle(&catchup->seen->writers[i]));
	if (catchup->has_joined)
		return;
	catchup->has_joined = true;
	if (catchup->was_cut && !catchup->was_served)
		apus_dp_reader_count_lost(r, warn_of_cut(r));
	APUS_DP_EACH_WRITER (s, r) {
		s->durable.is_checked = catchup->was_served;
		apus_dp_catchup_check_history(s);
	}
}
