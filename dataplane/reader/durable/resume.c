/* SPDX-License-Identifier: Apache-2.0 */
/* A reader that resumes; see resume.h. */
#include "dataplane/reader/durable/resume.h"

#include "base/log.h"
#include "dataplane/reader/internal.h"

/* The longest that live changes are refused: half of a writer's default max_blocking. */
#define GAP_NS (50 * APUS_NS_PER_MS)
/* How long a feed that lacks changes waits for the feed of another store. */
#define HOLE_NS (3 * APUS_NS_PER_SEC)
/* A request stays open for this long after it was needed, because each change costs an announcement. */
#define CALM_NS APUS_NS_PER_SEC

/* ---- writers -------------------------------------------------------------------------------- */

static struct apus_dp_resume_writer *find(struct apus_dp_resume *p, const struct apus_guid *guid)
{
	/* The writers that were added last are the likeliest. */
	for (uint32_t i = p->count; i > 0; i--)
		if (apus_guid_equal(&p->writers[i - 1].guid, guid))
			return &p->writers[i - 1];
	return NULL;
}

static void forget_oldest(struct apus_dp_resume *p)
{
	struct apus_dp_resume_writer *oldest = p->writers;

	for (uint32_t i = 1; i < p->count; i++)
		if (p->writers[i].time_ns < oldest->time_ns)
			oldest = &p->writers[i];
	if (oldest->last && oldest->time_ns >= p->since_ns && oldest->time_ns < INT64_MAX)
		p->since_ns = oldest->time_ns + 1;
	p->count--;
	memmove(oldest, oldest + 1, (size_t)(p->writers + p->count - oldest) * sizeof(*oldest));
}

static struct apus_dp_resume_writer *find_or_add(struct apus_dp_resume *p,
						 const struct apus_guid *guid)
{
	struct apus_dp_resume_writer *w = find(p, guid);

	if (w)
		return w;
	if (p->count == APUS_DP_RESUME_WRITERS)
		forget_oldest(p);
	w = &p->writers[p->count++];
	*w = (struct apus_dp_resume_writer){.guid = *guid, .time_ns = INT64_MIN};
	return w;
}

/* True if changes are due of any writer but `except`. */
static bool lacks_changes(const struct apus_dp_resume *p,
			  const struct apus_dp_resume_writer *except)
{
	for (const struct apus_dp_resume_writer *w = p->writers; w < p->writers + p->count; w++)
		if (w != except && w->wanted > w->last)
			return true;
	return false;
}

static bool is_before_start(const struct apus_dp_resume *p, const struct apus_dp_resume_writer *w,
			    const struct apus_dp_arrival *a)
{
	return (!w || w->time_ns < p->since_ns) && a->source_time.ns < p->since_ns &&
	       a->source_time.ns != APUS_WALL_NONE.ns;
}

static void advance(struct apus_dp_resume_writer *w, apus_seq seq, const struct apus_dp_arrival *a)
{
	w->last = seq;
	if (a->source_time.ns > w->time_ns)
		w->time_ns = a->source_time.ns;
}

void apus_dp_resume_find_taken(struct apus_dp_resume *p)
{
	const struct apus_dp_history *h = &p->reader->inbox.history;

	for (uint32_t i = 0; i < p->count; i++)
		p->writers[i].taken = p->writers[i].last;
	for (uint32_t idx = h->first; idx != APUS_DP_NONE; idx = h->entries[idx].next) {
		const struct apus_dp_sample *e = &h->entries[idx];
		const struct apus_sample_identity id = apus_dp_identity_of(
			&e->record.writer, e->record.seq, &apus_dp_history_extra(h, e)->marks);
		struct apus_dp_resume_writer *w = find(p, &id.guid);

		if (w && id.seq > 0 && id.seq <= w->taken)
			w->taken = id.seq - 1;
	}
}

/* ---- the request ---------------------------------------------------------------------------- */

static uint32_t count_feeds(const struct apus_dp_reader *r)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->match_count; i++)
		count += r->matches[i]->match_id && r->matches[i]->durable.is_feed;
	return count;
}

enum apus_resume_state apus_dp_resume_state(const struct apus_dp_resume *p)
{
	if (p->is_caught_up && !lacks_changes(p, NULL))
		return APUS_RESUME_LIVE;
	return count_feeds(p->reader) ? APUS_RESUME_REPLAYING : APUS_RESUME_WAITING;
}

static void set_request(struct apus_dp_resume *p, bool is_open)
{
	if (p->is_open == is_open)
		return;
	p->request += is_open;
	p->is_open = is_open;
	p->is_announced = false;
	p->announce(p->user);
}

static void want(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
		 struct apus_mono now)
{
	w->wanted = apus_seq_max(w->wanted, seq);
	p->needed_at = now;
	set_request(p, true);
}

static void retry_at(struct apus_dp_resume *p, struct apus_mono due)
{
	apus_dp_wheel_arm_by(&p->reader->worker->wheel, &p->timer, due);
}

/* True until `patience_ns` after the first call. The timer has a refused change offered again. */
static bool waits(struct apus_dp_resume *p, struct apus_mono *since, int64_t patience_ns,
		  struct apus_mono now)
{
	if (since->ns == 0)
		*since = now;
	if (now.ns - since->ns >= patience_ns)
		return false;
	retry_at(p, apus_mono_add(now, GAP_NS / 4));
	return true;
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_resume *p = (void *)((char *)timer - offsetof(struct apus_dp_resume, timer));

	apus_dp_reader_ask_again(p->reader, false, now);
	if (!p->is_open || !p->is_caught_up)
		return;
	if (now.ns - p->needed_at.ns >= CALM_NS && !lacks_changes(p, NULL))
		set_request(p, false);
	else
		retry_at(p, apus_mono_add(now, CALM_NS));
}

void apus_dp_resume_attach(struct apus_dp_reader *r, struct apus_dp_resume *resume)
{
	resume->reader = r;
	resume->timer.fn = on_timer;
	r->durable.resume = resume;
}

/* ---- changes -------------------------------------------------------------------------------- */

/* What a departed writer has not given to the store will never come. */
static void catch_up(struct apus_dp_resume *p, struct apus_mono now)
{
	for (struct apus_dp_resume_writer *w = p->writers; w < p->writers + p->count; w++)
		if (w->wanted > w->last && !apus_dp_durable_match_of(p->reader, &w->guid))
			w->wanted = 0;
	if (!p->is_caught_up)
		p->gap_since.ns = 0;
	p->is_caught_up = true;
	p->starts_anywhere = false;
	retry_at(p, now);
}

static void age_out(struct apus_dp_resume *p, apus_seq lost)
{
	p->has_aged_out = true;
	set_request(p, false);
	apus_dp_reader_count_lost(p->reader, (uint64_t)lost);
	apus_warn("reader \"%s\" cannot resume: its position has aged out of the store",
		  p->reader->topic);
}

static enum apus_dp_admit_result screen_stored(struct apus_dp_resume *p,
					       struct apus_dp_resume_writer *w, apus_seq seq,
					       uint32_t tag, const struct apus_dp_arrival *a,
					       struct apus_mono now)
{
	const bool skips = tag == APUS_FEED_NEXT && seq > w->last + 1 && w->last;

	if (tag == APUS_FEED_PROGRESS) {
		want(p, w, seq, now);
		return APUS_DP_IGNORED;
	}
	p->needed_at = now;
	if (tag == APUS_FEED_REMOVED && p->starts_anywhere) {
		advance(w, seq, a);
		return APUS_DP_IGNORED;
	}
	if ((skips || tag == APUS_FEED_REMOVED) && count_feeds(p->reader) > 1 &&
	    waits(p, &p->hole_since, HOLE_NS, now))
		return APUS_DP_REFUSED;
	if (tag == APUS_FEED_REMOVED) {
		age_out(p, seq - w->last);
		return APUS_DP_IGNORED;
	}
	if (skips && w->time_ns >= p->since_ns)
		apus_dp_reader_count_lost(p->reader, (uint64_t)(seq - w->last - 1));
	w->last = seq - 1;
	p->hole_since.ns = 0;
	p->starts_anywhere = false;
	return APUS_DP_STORED;
}

static enum apus_dp_admit_result screen_live(struct apus_dp_resume *p,
					     struct apus_dp_resume_writer *w, apus_seq seq,
					     struct apus_mono now)
{
	/* A new writer may succeed one whose last changes are still due. */
	if (p->is_caught_up && seq == w->last + 1 && (seq > 1 || !lacks_changes(p, w)))
		return APUS_DP_STORED;
	if (p->is_caught_up && !lacks_changes(p, NULL))
		p->gap_since.ns = 0;
	want(p, w, seq, now);
	if (p->is_caught_up && waits(p, &p->gap_since, GAP_NS, now))
		return APUS_DP_REFUSED;
	p->is_caught_up = false;
	return apus_dp_durable_drop(p->reader);
}

enum apus_dp_admit_result apus_dp_resume_screen(struct apus_dp_reader_state *s,
						const struct apus_dp_arrival *a,
						struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	const uint32_t tag = apus_dp_feed_tag(s, a);
	struct apus_dp_resume_writer *w = find(p, &id.guid);
	enum apus_dp_admit_result result;

	if (tag == APUS_FEED_CAUGHT_UP && id.seq == p->request)
		catch_up(p, now);
	if (p->has_aged_out || tag == APUS_FEED_CAUGHT_UP ||
	    (s->durable.is_feed && (tag < APUS_FEED_REMOVED || tag > APUS_FEED_LATER)))
		return APUS_DP_IGNORED;
	if (id.seq <= (w ? w->last : 0))
		return apus_dp_durable_drop(s->reader);
	if (is_before_start(p, w, a))
		return APUS_DP_IGNORED;
	w = find_or_add(p, &id.guid);
	result = tag ? screen_stored(p, w, id.seq, tag, a, now) : screen_live(p, w, id.seq, now);
	if (result == APUS_DP_STORED && !a->has_data && !a->change)
		advance(w, id.seq, a); /* the end of a coherent set */
	return result;
}

void apus_dp_resume_admitted(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			     struct apus_mono now, struct apus_dp_admission *out)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume_writer *w = find_or_add(p, &id.guid);

	if (out->result != APUS_DP_REFUSED) {
		advance(w, id.seq, a);
		return;
	}
	/* Without a store the writer has to wait, as for any reliable reader. */
	if (!count_feeds(s->reader))
		return;
	p->is_caught_up = false;
	want(p, w, id.seq, now);
	if (!s->durable.is_feed)
		*out = (struct apus_dp_admission){.result = apus_dp_durable_drop(s->reader)};
}
