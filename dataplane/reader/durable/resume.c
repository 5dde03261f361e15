/* SPDX-License-Identifier: Apache-2.0 */
/* Which change of an origin is next; see resume.h. */
#include "dataplane/reader/durable/resume.h"

#include "base/log.h"
#include "dataplane/reader/internal.h"

/* The longest that live changes wait for a feed: half of a writer's default max_blocking. */
#define GAP_NS (50 * APUS_NS_PER_MS)
/* How long a live stream waits for a first store, and for one that has fallen silent. */
#define ORDER_NS (2 * APUS_NS_PER_SEC)
/* Each store reports passed values for each origin. Reports within this time count as one. */
#define INCIDENT_NS (5 * APUS_NS_PER_SEC)
/* An ordinary reader begins with room for so many streams. */
#define FIRST_STREAMS 16

/* ---- sources -------------------------------------------------------------------------------- */

struct apus_dp_resume *apus_dp_resume_table(struct apus_dp_reader *r)
{
	if (!r->durable.resume && (r->durable.resume = apus_dp_resume_new(FIRST_STREAMS, true)))
		r->durable.resume->reader = r;
	return r->durable.resume;
}

void apus_dp_resume_match(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_resume *p = apus_dp_resume_table(r);

	if (!p || (s->replaces && apus_dp_latest_init(r) != 0))
		apus_warn("reader \"%s\" has no memory to merge the writers of a stream", r->topic);
	if (!p)
		return;
	p->changed_at = now;
	/* A writer that has restarted may have nothing to send that would reveal the stored history. */
	if (!r->durable.resumes && r->config.transient_local && s->durable.is_stream &&
	    s->durable.is_stored && !s->replaces)
		apus_dp_resume_find_or_add(p, &s->durable.source.offered.guid);
	/* A new writer may succeed one whose last changes only a store has. A new store may have more. An ordinary
	 * reader leaves this to apus_dp_resume_review(), because the writer's first change usually tells. */
	if (r->durable.resumes)
		apus_dp_resume_ask(p, now);
}

void apus_dp_resume_unmatch(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_dp_merge_source *o = &s->durable.source;
	struct apus_dp_resume_writer *w;

	if (!p || !(s->reader->durable.resumes || (s->durable.is_log && p->is_open) ||
		    (s->durable.is_stream && !s->replaces)))
		return;
	p->changed_at = now;
	if (s->durable.is_feed)
		return;
	w = apus_dp_resume_find(p, &o->offered.guid);
	/* A stream's numbers advance with the sequence numbers that its writer has announced. */
	if (w && o->offered.seq && s->durable.is_stream &&
	    s->net.window.highest >= s->net.window.next)
		w->wanted = apus_seq_max(
			w->wanted,
			o->offered.seq +
				apus_seq_min(s->net.window.highest - o->offered_seq, INT32_MAX));
	if (!w || !s->durable.is_stored)
		return;
	/* The writer may still reach a store, which tells a volatile reader nothing unasked. */
	p->is_deserted = !s->reader->config.transient_local;
	apus_dp_resume_ask(p, now);
}

/* ---- progress ------------------------------------------------------------------------------- */

/* The refused changes lie beyond the end, so their next offer is dropped. */
static void end_range(struct apus_dp_resume *p, struct apus_dp_resume_writer *w)
{
	w->last = w->wanted = p->end.seq;
	p->has_ended = p->is_caught_up = true;
	apus_dp_resume_close(p);
	apus_dp_resume_retry_at(p, apus_mono_now());
}

static void advance(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
		    const struct apus_dp_arrival *a, struct apus_mono now)
{
	w->last = seq;
	w->hole_since.ns = 0;
	w->time_ns = apus_seq_max(w->time_ns, a->source_time.ns);
	if (APUS_UNLIKELY(p->end.seq) && seq >= p->end.seq)
		end_range(p, w);
	if (!p->has_blocked)
		return;
	/* A source whose change no longer lies behind a hole offers it again at once. */
	p->has_blocked = false;
	APUS_DP_EACH_WRITER (s, p->reader) {
		const struct apus_dp_durable_match *d = &s->durable;

		if ((d->is_feed && !d->is_log) || !d->source.is_blocked)
			continue;
		if (apus_guid_equal(&d->source.offered.guid, &w->guid) &&
		    d->source.offered.seq <= w->last + 1)
			apus_dp_resume_retry_at(p, now);
		else
			p->has_blocked = true;
	}
}

/* ---- the notes of a feed -------------------------------------------------------------------- */

/* The size of such a gap is not known, so it counts as one sample. */
static void report_gap(struct apus_dp_resume *p, struct apus_sample_identity id, const char *cause)
{
	if (id.seq == p->doubted.seq && apus_guid_equal(&id.guid, &p->doubted.guid))
		return;
	p->doubted = id;
	apus_dp_reader_count_lost(p->reader, 1);
	apus_warn("reader \"%s\" may have lost samples: %s", p->reader->topic, cause);
}

/* Stores that lack the reader's newest sample may lack what followed it. */
static void note_lack(struct apus_dp_resume *p, struct apus_dp_reader_state *s,
		      const struct apus_dp_resume_writer *w, struct apus_sample_identity id)
{
	uint32_t lacking = 0;

	for (uint32_t i = p->count; i > 0; i--)
		if (p->writers[i - 1].time_ns > w->time_ns)
			return;
	s->durable.source.lacks_position = true;
	APUS_DP_EACH_WRITER (other, s->reader)
		lacking += other->durable.is_log && other->durable.source.lacks_position;
	if (lacking >= apus_dp_resume_feeds(p, false))
		report_gap(
			p, id,
			"its position lies beyond the end of the store; start a store that has them");
}

static void report_missed(struct apus_dp_resume *p, struct apus_sample_identity id,
			  struct apus_mono now)
{
	if (!p->passed_at.ns || now.ns - p->passed_at.ns > INCIDENT_NS)
		p->passed_at = now;
	if (id.seq == APUS_FEED_LACKS_VALUE)
		report_gap(
			p, (struct apus_sample_identity){.seq = p->passed_at.ns},
			"a store has values that were out of reach when the reader passed them; read the topic anew");
	else if (id.seq == APUS_FEED_LACKS_DISPOSE && p->reader->durable.has_past)
		report_gap(
			p, id,
			"a store has forgotten a dispose that followed its position; read the topic anew, and raise --keep-disposed");
}

/* Returns false if the tag stands for changes. */
static bool take_note(struct apus_dp_resume *p, struct apus_dp_reader_state *s, uint32_t tag,
		      struct apus_sample_identity id, struct apus_mono now)
{
	const struct apus_dp_resume_writer *w = apus_dp_resume_find(p, &id.guid);

	if (tag == APUS_FEED_CAUGHT_UP && id.seq == p->request) {
		s->durable.source.answered = p->request;
		if (p->stores > 1 && !apus_dp_confirm_has_quorum(p, true))
			return true;
		if (!p->is_caught_up)
			p->gap_since.ns = 0;
		p->is_caught_up = p->was_caught_up = true;
		p->sequel_since.ns = 0;
		p->lacks_store = false;
		p->starts_anywhere = false;
		apus_dp_resume_retry_at(p, now);
	}
	if (tag == APUS_FEED_LACKS && w && w->last == id.seq && !p->is_caught_up && !p->end.seq)
		note_lack(p, s, w, id);
	if (tag == APUS_FEED_RESTORED && id.seq > (w ? w->last : 0) && !p->is_caught_up &&
	    !apus_dp_resume_excludes(p, &id.guid))
		report_gap(p, id,
			   "the store was restored from a backup; start a store that has them");
	if (tag == APUS_FEED_LACKS && apus_guid_equal(&id.guid, &(struct apus_guid){{0}}))
		report_missed(p, id, now);
	return tag != APUS_FEED_REMOVED && tag != APUS_FEED_PROGRESS && tag != APUS_FEED_NEXT &&
	       tag != APUS_FEED_LATER && tag != APUS_FEED_STANDBY && tag != APUS_FEED_STANDBY_LATER;
}

/* ---- changes -------------------------------------------------------------------------------- */

/* A stream starts at 1, and its stores keep all of it. Only a lifespan explains a later start. */
static bool is_owed_start(const struct apus_dp_reader_state *s)
{
	return s->durable.has_values && s->reliable && !s->durable.expires;
}

/* True if the reader is owed the numbers that a source leaves out. */
static bool is_loss(const struct apus_dp_reader_state *s, const struct apus_dp_resume_writer *w,
		    uint32_t tag)
{
	const struct apus_dp_resume *p = s->reader->durable.resume;

	if (!p->reader->durable.resumes)
		return w->last || ((tag != APUS_FEED_REMOVED || w->missing) && is_owed_start(s));
	if (tag == APUS_FEED_REMOVED)
		return !p->starts_anywhere ||
		       (p->end.seq && s->durable.horizon.seq >= p->end.seq) ||
		       (p->has_restarted && s->durable.horizon.time_ns > p->first_start_ns);
	return p->since_ns <= INT64_MIN + 1 || w->time_ns >= p->since_ns;
}

static enum apus_dp_admit_result screen_stored(struct apus_dp_reader_state *s,
					       struct apus_dp_resume_writer *w, uint32_t tag,
					       const struct apus_dp_arrival *a,
					       struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	struct apus_dp_merge_source *o = &s->durable.source;
	const apus_seq seq = o->offered.seq;
	enum apus_dp_admit_result result;
	apus_seq reached;

	if (tag == APUS_FEED_PROGRESS) {
		apus_dp_resume_want(p, w, seq, now);
		return APUS_DP_IGNORED;
	}
	/* A feed may be quicker than the live writer, which is no reason to get every sample twice. */
	if (s->reader->durable.resumes || w->wanted > w->last)
		p->needed_at = now;
	o->answered = 0;
	o->offered.seq += tag == APUS_FEED_REMOVED;
	if (tag == APUS_FEED_REMOVED)
		s->durable.horizon = (struct apus_dp_horizon){a->source_time.ns, seq};
	/* A round has already begun the stream here, and has left the rest to this repair. */
	if (tag == APUS_FEED_REMOVED && !w->last && w->wanted > seq &&
	    seq == apus_dp_catchup_horizon(s->reader, &w->guid))
		w->last = seq;
	reached = tag == APUS_FEED_REMOVED ? w->last : apus_dp_confirm_reached(s, w);
	if (tag == APUS_FEED_NEXT && seq > reached + 1)
		w->missing = seq - 1;
	if (tag != APUS_FEED_LATER && tag != APUS_FEED_STANDBY_LATER &&
	    o->offered.seq > reached + 1) {
		if (apus_dp_resume_waits(s, w, is_loss(s, w, tag), now))
			return APUS_DP_REFUSED;
		if (tag == APUS_FEED_REMOVED && seq > w->missing && is_loss(s, w, tag) &&
		    s->reader->durable.resumes) {
			p->has_aged_out = true;
			p->first_left = (struct apus_sample_identity){w->guid, seq + 1};
			apus_dp_resume_close(p);
			apus_dp_reader_count_lost(p->reader, (uint64_t)(seq - w->last));
			apus_warn(
				"reader \"%s\" cannot resume: its position has aged out of the store",
				p->reader->topic);
			return APUS_DP_IGNORED;
		}
		if (is_loss(s, w, tag))
			apus_dp_resume_lose(p, w, o->offered.seq - 1, 0);
		else if (tag == APUS_FEED_REMOVED && s->reader->durable.resumes &&
			 a->source_time.ns > s->reader->durable.created_at.ns)
			apus_dp_doubts_report_unsent(s->reader, now);
		w->last = seq - 1;
	}
	result = tag == APUS_FEED_REMOVED ? APUS_DP_STORED : apus_dp_confirm_screen(s, w, seq, a);
	if (result == APUS_DP_REFUSED)
		apus_dp_resume_block(s, now);
	if (result != APUS_DP_STORED)
		return result;
	p->starts_anywhere &= tag == APUS_FEED_REMOVED;
	w->last = seq - 1;
	if (tag == APUS_FEED_NEXT || tag == APUS_FEED_LATER)
		return APUS_DP_STORED;
	advance(p, w, seq, a, now);
	return APUS_DP_IGNORED;
}

/* True if a feed that has yet to answer has offered a change lately. */
static bool is_replaying(const struct apus_dp_resume *p, struct apus_mono now)
{
	APUS_DP_EACH_WRITER (s, p->reader)
		if (s->durable.is_log && s->durable.source.answered != p->request &&
		    s->durable.source.heard_at.ns &&
		    now.ns - s->durable.source.heard_at.ns < ORDER_NS)
			return true;
	return false;
}

/* A stream goes on where a reader that is behind has left it. Only a store knows what other origins have written
 * in between, so the change waits for one. Returns APUS_DP_IGNORED to leave it to a replay. */
static enum apus_dp_admit_result screen_sequel(struct apus_dp_resume *p, struct apus_mono now)
{
	const bool has_replay = is_replaying(p, now);
	const int64_t patience_ns = has_replay || p->was_caught_up ? GAP_NS : ORDER_NS;

	p->sequel_since = p->sequel_since.ns ? p->sequel_since : now;
	if (now.ns - p->sequel_since.ns >= patience_ns)
		return has_replay ? APUS_DP_IGNORED : APUS_DP_STORED;
	apus_dp_resume_retry_at(p, apus_mono_add(now, GAP_NS / 2));
	return APUS_DP_REFUSED;
}

/* A live change at a reader that resumes. The writer has used the numbers between `previous`, if that is not 0,
 * and `seq` for the watch lists of other readers. Only a feed can make this reader skip any others. */
static enum apus_dp_admit_result screen_resuming(struct apus_dp_reader_state *s,
						 struct apus_dp_resume_writer *w, apus_seq previous,
						 apus_seq seq, struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;

	w->is_replaced = s->replaces;
	w->last = previous && previous <= w->last ? seq - 1 : w->last;
	if (seq == w->last + 1 && seq > 1) {
		enum apus_dp_admit_result result;

		if (p->is_caught_up || w->hole_since.ns)
			return APUS_DP_STORED;
		if (s->durable.is_stream && (result = screen_sequel(p, now)) != APUS_DP_IGNORED)
			return result;
	}
	if (seq == 1 && p->is_caught_up && !apus_dp_resume_lacks(p, w))
		return apus_dp_resume_awaits_stores(s, now) ? APUS_DP_REFUSED : APUS_DP_STORED;
	if (p->is_caught_up && !apus_dp_resume_lacks(p, NULL))
		p->gap_since.ns = 0;
	apus_dp_resume_want(p, w, seq, now);
	/* Without a store, a standby that is ahead has the only copy of its samples. */
	if (s->durable.is_stream && w->last && !apus_dp_resume_feeds(p, false) &&
	    apus_dp_resume_may_fill(s, w, now) && apus_dp_resume_waits(s, w, true, now))
		return APUS_DP_REFUSED;
	p->gap_since = p->gap_since.ns ? p->gap_since : now;
	if (p->is_caught_up && now.ns - p->gap_since.ns < GAP_NS) {
		apus_dp_resume_retry_at(p, apus_mono_add(now, GAP_NS / 4));
		return APUS_DP_REFUSED;
	}
	/* The stores may have answered already, and have nothing more to send. */
	if (p->is_caught_up)
		apus_dp_resume_ask(p, now);
	p->is_caught_up = false;
	return apus_dp_durable_drop(p->reader);
}

/* A change of a stream at an ordinary reader, from a live writer or among a store's values. */
static enum apus_dp_admit_result screen_ordinary(struct apus_dp_reader_state *s,
						 struct apus_dp_resume_writer *w, apus_seq seq,
						 struct apus_mono now)
{
	const struct apus_dp_reader *r = s->reader;
	struct apus_dp_resume *p = r->durable.resume;

	/* While the stores are completing one stream, no other begins, and none goes on from a round. */
	if ((!w->last || s->durable.is_feed) && s->durable.is_stored && !s->replaces &&
	    r->durable.may_request && apus_dp_resume_lacks(p, w)) {
		if (s->durable.is_feed) {
			apus_dp_resume_want(p, w, seq, now);
			return APUS_DP_IGNORED;
		}
		if (apus_dp_resume_awaits_stores(s, now))
			return APUS_DP_REFUSED;
	}
	if (!w->last && seq - 1 == apus_dp_catchup_horizon(r, &w->guid))
		w->last = seq - 1;
	if (seq == w->last + 1 || s->replaces || (!w->last && !r->config.transient_local) ||
	    (s->durable.is_feed && !r->durable.may_request))
		return APUS_DP_STORED;
	if (s->durable.is_stored)
		apus_dp_resume_want(p, w, seq, now);
	w->wanted = apus_seq_max(w->wanted, seq);
	if (s->durable.is_feed)
		return APUS_DP_IGNORED;
	if (s->reliable && apus_dp_resume_waits(s, w, is_loss(s, w, 0), now))
		return APUS_DP_REFUSED;
	if (is_loss(s, w, 0))
		apus_dp_resume_lose(p, w, seq - 1, 0);
	w->last = seq - 1;
	return APUS_DP_STORED;
}

static void note_offer(struct apus_dp_reader_state *s, struct apus_sample_identity id,
		       struct apus_mono now)
{
	struct apus_dp_merge_source *o = &s->durable.source;

	if (s->durable.is_feed && !s->durable.is_log)
		return;
	if (s->durable.is_log)
		o->offered.guid = id.guid;
	/* The reader may have been stopped, and then it has not really waited. */
	if (now.ns - o->heard_at.ns > APUS_DP_STOPPED_NS &&
	    (o->is_blocked || s->durable.is_log || s->durable.is_stored))
		o->woke_at = now;
	o->offered.seq = id.seq;
	o->heard_at = now;
	o->is_blocked = o->is_silent = false;
	s->durable.horizon.seq = 0;
}

static bool is_before_start(const struct apus_dp_resume *p, const struct apus_dp_resume_writer *w,
			    const struct apus_dp_arrival *a)
{
	return (!w || w->time_ns < p->since_ns) && a->source_time.ns < p->since_ns &&
	       a->source_time.ns != APUS_WALL_NONE.ns;
}

enum apus_dp_admit_result apus_dp_resume_screen(struct apus_dp_reader_state *s,
						const struct apus_dp_arrival *a,
						struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_resume *p = apus_dp_resume_table(r);
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	const uint32_t tag = apus_dp_feed_tag(s, a);
	const apus_seq previous =
		a->lost || s->durable.is_stream ? 0 : s->durable.source.offered.seq;
	struct apus_dp_resume_writer *w;
	enum apus_dp_admit_result result;

	if (!p)
		return APUS_DP_REFUSED;
	if (APUS_UNLIKELY(p->stores) && !s->durable.is_feed) {
		apus_dp_reader_assert_writer(s, now);
		return APUS_DP_IGNORED;
	}
	if (APUS_UNLIKELY(p->stores > 1) && s->durable.is_log && !s->durable.source.heard_at.ns &&
	    a->seq > 1) {
		s->durable.source.lacks_votes = true;
		apus_dp_resume_ask(p, now);
	}
	note_offer(s, id, now);
	if (tag == APUS_FEED_NEXT || tag == APUS_FEED_LATER)
		s->durable.source.newest_ns =
			apus_seq_max(s->durable.source.newest_ns, a->source_time.ns);
	if (p->is_deserted && !s->durable.is_feed) {
		p->is_deserted = false;
		apus_dp_resume_retry_at(p, now);
	}
	if (p->has_aged_out || p->has_ended ||
	    (s->durable.is_log && take_note(p, s, tag, id, now)) ||
	    apus_dp_resume_excludes(p, &id.guid))
		return APUS_DP_IGNORED;
	w = apus_dp_resume_find(p, &id.guid);
	if (id.seq <= (w ? w->last : 0))
		return apus_dp_durable_drop(r);
	if (is_before_start(p, w, a))
		return APUS_DP_IGNORED;
	w = w ? w : apus_dp_resume_find_or_add(p, &id.guid);
	if (s->durable.is_log)
		result = screen_stored(s, w, tag, a, now);
	else if (r->durable.resumes)
		result = screen_resuming(s, w, previous, id.seq, now);
	else
		result = screen_ordinary(s, w, id.seq, now);
	if (result == APUS_DP_STORED &&
	    (apus_ranges_has(&w->ahead, id.seq) || (p->end.seq && id.seq > p->end.seq))) {
		advance(p, w, id.seq, a, now);
		return apus_dp_durable_drop(r);
	}
	/* The end of a coherent set and a sample that is too large never reach admission. */
	if (result == APUS_DP_STORED &&
	    ((!a->has_data && !a->change) || a->payload_bytes > r->config.payload_bytes_max))
		advance(p, w, id.seq, a, now);
	return result;
}

enum apus_dp_admit_result apus_dp_resume_skip_range(struct apus_dp_reader_state *feed,
						    const struct apus_dp_arrival *a, apus_seq first,
						    struct apus_mono now)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&feed->guid, a->seq, a->marks);
	struct apus_dp_resume *p = apus_dp_resume_table(feed->reader);
	struct apus_dp_resume_writer *w = p ? apus_dp_resume_find(p, &id.guid) : NULL;
	const uint32_t tag = apus_dp_tag_of(a);
	bool needs_others;

	if (!p || p->has_aged_out || p->has_ended || apus_dp_resume_excludes(p, &id.guid) ||
	    id.seq <= (w ? w->last : 0) || is_before_start(p, w, a))
		return APUS_DP_IGNORED;
	w = w ? w : apus_dp_resume_find_or_add(p, &id.guid);
	if (tag == APUS_FEED_MISSING && first <= w->last + 1)
		w->missing = id.seq;
	/* Another store may have what this one lacks, or what lies in front of the range. */
	needs_others = tag == APUS_FEED_MISSING || first > w->last + 1;
	if (feed->durable.is_log) {
		note_offer(feed, (struct apus_sample_identity){id.guid, id.seq + 1}, now);
		feed->durable.source.answered = 0;
		if (needs_others && apus_dp_resume_waits(feed, w, true, now))
			return APUS_DP_REFUSED;
	} else if (needs_others && feed->reader->durable.may_request) {
		apus_dp_resume_want(p, w, id.seq, now);
		return APUS_DP_IGNORED;
	}
	if (!is_loss(feed, w, tag))
		w->last = apus_seq_max(w->last, first - 1);
	apus_dp_resume_lose(p, w, tag == APUS_FEED_COVERED ? first - 1 : id.seq, tag);
	advance(p, w, id.seq, a, now);
	return APUS_DP_IGNORED;
}

void apus_dp_resume_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume_writer *w = apus_dp_resume_find_or_add(p, &id.guid);

	if (out->result != APUS_DP_REFUSED || !s->reliable) {
		apus_dp_resume_note_turn(p, w, s->durable.is_feed && out->result <= APUS_DP_NOTICE);
		w->skipped = out->result == APUS_DP_STORED ? w->skipped : id.seq;
		advance(p, w, id.seq, a, now);
		return;
	}
	/* Without a store the writer has to wait, as for any reliable reader. */
	if (!s->reader->durable.resumes || !apus_dp_resume_feeds(p, false)) {
		if (!s->durable.is_feed)
			s->durable.source.is_blocked = true;
		return;
	}
	p->is_caught_up = false;
	apus_dp_resume_want(p, w, id.seq, now);
	if (!s->durable.is_feed)
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(s->reader)};
}
