/* SPDX-License-Identifier: Apache-2.0 */
/* What the durability module asks of a reader; see durable.h. */
#include "dataplane/api/durable.h"

#include "base/log.h"
#include "dataplane/reader/durable/resume.h"

#include <stdlib.h>

#define PAGE_ORIGINS (APUS_DP_RECEIVED_PAGE / APUS_DP_ORIGIN_RANGES)

static_assert(APUS_DP_RESUME_WRITERS_MAX <= PAGE_ORIGINS * APUS_DP_RECEIVED_PAGES,
	      "the pages cover a table");

/* ---- positions ---- */

/* A reader that no store has served yet saves this plus the microseconds of its first start, in place of a time. */
#define UNSERVED (INT64_MIN + 2)

struct apus_dp_resume *apus_dp_start_create(int64_t since_ns)
{
	struct apus_dp_resume *p = apus_dp_resume_new(APUS_DP_RESUME_WRITERS, true);
	const bool is_unserved = since_ns >= UNSERVED && since_ns < UNSERVED + INT64_MAX / 1000;

	if (!p)
		return NULL;
	p->request = 1;
	p->is_open = true;
	p->since_ns = is_unserved ? INT64_MIN : since_ns;
	p->starts_anywhere = p->since_ns == INT64_MIN;
	p->first_start_ns = is_unserved ? (since_ns - UNSERVED) * 1000 : apus_wall_now().ns;
	p->has_restarted = is_unserved;
	return p;
}

void apus_dp_start_destroy(struct apus_dp_resume *start)
{
	apus_dp_resume_free(start);
}

bool apus_dp_start_add(struct apus_dp_resume *start, const struct apus_feed_range *range)
{
	struct apus_dp_resume_writer *w;

	if (range->first < 1 || range->last < range->first || range->last > APUS_DP_SEQ_MAX ||
	    (start->count == start->capacity_max && !apus_dp_resume_find(start, &range->origin)))
		return false;
	w = apus_dp_resume_find_or_add(start, &range->origin);
	if (start->forgotten_ns) /* for lack of memory */
		return false;
	if (range->first > 1)
		return apus_ranges_add(&w->ahead, range->first, range->last);
	w->last = range->last;
	w->time_ns = range->time_ns;
	return true;
}

bool apus_dp_start_confirm(struct apus_dp_resume *start, uint32_t stores)
{
	start->stores = stores;
	if (stores <= 1)
		return true;
	start->votes = calloc(start->capacity, sizeof(*start->votes));
	start->voted = calloc(APUS_STORES_MAX, sizeof(*start->voted));
	return start->votes && start->voted;
}

void apus_dp_start_limit(struct apus_dp_resume *start, const struct apus_guid *stream,
			 apus_seq first, apus_seq last)
{
	struct apus_dp_resume_writer *w = apus_dp_resume_find_or_add(start, stream);

	w->last = apus_seq_max(w->last, first - 1);
	start->starts_anywhere &= first == 0;
	start->end = (struct apus_sample_identity){*stream, last ? last : APUS_DP_SEQ_MAX};
	start->has_ended = start->is_caught_up = w->last >= start->end.seq;
	start->is_open = !start->has_ended;
}

/* A durable reader that does not resume also names the streams of which it has nothing. */
void apus_dp_start_request(const struct apus_dp_resume *p, struct apus_feed_request *out)
{
	const bool repairs = p->reader && !p->reader->durable.resumes;

	*out = (struct apus_feed_request){p->request, p->is_open,
					  repairs ? INT64_MAX : p->since_ns};
	if (p->end.seq)
		out->last[out->count++] = (struct apus_sample_identity){.guid = p->end.guid};
	if (p->reader && p->stores > 1)
		APUS_DP_EACH_WRITER (s, p->reader)
			if (s->durable.source.lacks_votes && out->count < APUS_FEED_REQUEST_WRITERS)
				out->last[out->count++] = (struct apus_sample_identity){s->guid, 1};
	for (uint32_t i = p->count; p->is_open && i > 0 && out->count < APUS_FEED_REQUEST_WRITERS;
	     i--) {
		const struct apus_dp_resume_writer *w = &p->writers[i - 1];

		if (w->last || (repairs && p->reader->config.transient_local))
			out->last[out->count++] = (struct apus_sample_identity){w->guid, w->last};
	}
}

void apus_dp_durable_position(struct apus_reader *r, size_t origins_max,
			      const struct apus_dp_position_visitor *v)
{
	struct apus_dp_resume *p;
	int64_t from_ns, since_ns;

	apus_dp_reader_turn(r);
	p = r->dp->durable.resume;
	from_ns = apus_dp_resume_time_of_latest(p, origins_max);
	since_ns = p->since_ns;
	if (from_ns != INT64_MIN)
		apus_warn_once(
			&p->has_warned_short,
			"reader \"%s\": the position of %u writers exceeds its buffer, so the next run would skip a late sample as old as the earliest; add the length that apus_reader_position() returns for NULL to the buffer's size",
			r->dp->topic, p->count);
	if (from_ns > since_ns)
		since_ns = apus_seq_max(since_ns,
					apus_seq_min(from_ns, apus_dp_resume_untaken_time(p)));
	/* Only a reader that has not begun yet may start at whatever is the oldest sample. */
	v->begin(v->user, p->starts_anywhere && since_ns == INT64_MIN
				  ? UNSERVED + p->first_start_ns / 1000
				  : apus_seq_max(since_ns, INT64_MIN + 1));
	apus_dp_resume_visit_taken(p, from_ns, v->add, v->user);
	apus_dp_worker_end_turn(r->worker);
}

int apus_dp_durable_resume_state(struct apus_reader *r, struct apus_sample_identity *first_left_out)
{
	const struct apus_dp_resume *p;
	int state;

	apus_dp_reader_turn(r);
	p = r->dp->durable.resume;
	state = p->has_aged_out ? APUS_ELOST : (int)apus_dp_resume_state(p);
	*first_left_out = p->first_left;
	apus_dp_worker_end_turn(r->worker);
	return state;
}

/* ---- requests ---- */

void apus_dp_durable_set_up(struct apus_reader *r, const struct apus_dp_durable_options *o)
{
	const struct apus_dp_reader_config *c = &r->dp->config;
	struct apus_dp_durable *d = &r->dp->durable;

	d->announce = o->on_news;
	d->user = o->user;
	d->catchup.progress_at = apus_mono_now();
	d->created_at = apus_wall_now();
	d->is_recorder = o->is_recorder;
	d->resumes = d->counts_holes = o->start != NULL;
	d->may_request = o->start || (c->reliable && !o->has_group_data);
	/* Under ordered access, the owner's value could in turn wait for the weaker writer's. */
	d->awaits_owner = o->watches && !o->start && c->inbox.exclusive && c->reliable &&
			  c->transient_local && !c->inbox.coherent &&
			  !apus_dp_subscriber_is_ordered(c->subscriber);
	d->has_past = o->start && o->start->count;
	d->resume = o->start;
	if (d->resume)
		d->resume->reader = r->dp;
}

bool apus_dp_durable_awaits_owner(const struct apus_reader *r)
{
	return r->dp->durable.awaits_owner;
}

void apus_dp_durable_take_news(struct apus_reader *r, struct apus_dp_durable_news *out)
{
	struct apus_dp_resume *p;

	apus_dp_worker_take_turn(r->worker);
	p = r->dp->durable.resume;
	out->needs_answers = r->dp->durable.catchup.is_holding || r->dp->durable.catchup.has_joined;
	out->has_request = p && !p->is_announced;
	out->conflict = p ? p->conflict : (struct apus_sample_identity){0};
	if (out->has_request)
		apus_dp_start_request(p, &out->request);
	if (p) {
		p->is_announced = true;
		p->conflict.seq = 0;
	}
	apus_dp_worker_end_turn(r->worker);
}

void apus_dp_durable_keep_request(struct apus_reader *r)
{
	apus_dp_worker_take_turn(r->worker);
	r->dp->durable.resume->is_announced = false;
	apus_dp_worker_end_turn(r->worker);
}

/* The merged origins come first. Returns NULL behind the last origin. */
static const struct apus_dp_resume_writer *origin_at(const struct apus_dp_durable *d, uint32_t idx)
{
	const uint32_t merged = d->resume ? d->resume->count : 0;

	if (idx < merged)
		return &d->resume->writers[idx];
	idx -= merged;
	return d->catchup.seen && idx < d->catchup.seen->count ? &d->catchup.seen->writers[idx]
							       : NULL;
}

uint32_t apus_dp_durable_received(struct apus_reader *r, uint32_t page,
				  struct apus_feed_range out[APUS_DP_RECEIVED_PAGE],
				  bool *is_last_out)
{
	const uint32_t end = (page + 1) * PAGE_ORIGINS;
	const struct apus_dp_resume_writer *w;
	uint32_t count = 0;

	apus_dp_worker_take_turn(r->worker);
	for (uint32_t i = page * PAGE_ORIGINS; (w = origin_at(&r->dp->durable, i)) && i < end;
	     i++) {
		if (w->last)
			out[count++] = (struct apus_feed_range){w->guid, 1, w->last, w->time_ns};
		for (uint32_t k = 0; !w->last && k < w->had.count; k++)
			out[count++] = (struct apus_feed_range){w->guid, w->had.at[k].first,
								w->had.at[k].last, w->time_ns};
		if (w->takeovers.first && w->had.count < APUS_DP_ORIGIN_RANGES)
			out[count++] = (struct apus_feed_range){w->guid, -w->takeovers.first,
								-w->takeovers.last, w->time_ns};
	}
	*is_last_out = !w;
	apus_dp_worker_end_turn(r->worker);
	return count;
}

/* ---- historical data ---- */

static bool has_reached_heartbeat(const struct apus_dp_reader_state *match, int64_t *end)
{
	if (*end < 0 && match->net.window.heartbeat_seen)
		*end = apus_seq_max(match->net.window.highest, 0);
	return match->shm || (*end >= 0 && match->net.window.next > *end);
}

bool apus_dp_durable_survey(struct apus_reader *r, struct apus_dp_history_source *writer,
			    bool answers)
{
	struct apus_dp_reader_state *match;

	apus_dp_reader_turn(r);
	apus_dp_reader_expire(r->dp, apus_mono_now());
	match = apus_dp_reader_match_with(r->dp, &writer->guid);
	if (match) {
		writer->is_done |= !apus_dp_match_is_alive(match) ||
				   (!answers && has_reached_heartbeat(match, &writer->end));
		match->durable.owes_values &= !writer->is_done;
		match->durable.shed = writer->shed;
		match->durable.owes_answer = answers && !writer->is_done && writer->end < 0;
		if (writer->is_done)
			apus_dp_catchup_check_history(match);
	}
	apus_dp_worker_end_turn(r->worker);
	return match != NULL;
}

bool apus_dp_durable_conclude(struct apus_reader *r, const struct apus_dp_history_survey *v,
			      struct apus_mono now)
{
	const struct apus_dp_durable *d = &r->dp->durable;
	bool is_pending = v->is_pending;

	apus_dp_reader_turn(r);
	if (d->awaits_owner && v->has_news)
		apus_dp_reader_ask_again(r->dp, false, now);
	if (d->catchup.is_holding) {
		apus_dp_catchup_review(
			r->dp,
			(struct apus_dp_stores_seen){v->knows_store, v->awaits_store, v->has_store},
			now);
		/* A feed that waits for room shows by its next offer that its store still runs. */
		apus_dp_reader_ask_again(r->dp, false, now);
		is_pending = true;
	}
	/* A merging reader may have acknowledged changes that it has yet to get from a store. */
	if (d->resume && !v->was_complete)
		is_pending |= apus_dp_resume_lacks(d->resume, NULL) ||
			      (d->resumes && v->has_store && !d->resume->is_caught_up);
	apus_dp_worker_end_turn(r->worker);
	return !is_pending;
}

uint32_t apus_dp_durable_complete(struct apus_reader *r)
{
	uint32_t total;

	apus_dp_reader_turn(r);
	total = ++r->dp->durable.completions;
	apus_dp_watched_tell(&r->dp->watched, APUS_STATUS_HISTORICAL_DATA);
	apus_dp_worker_end_turn(r->worker);
	return total;
}

void apus_dp_durable_expect_values(struct apus_reader *r)
{
	apus_dp_reader_turn(r);
	for (uint32_t i = 0; r->dp->durable.awaits_owner && i < r->dp->match_count; i++)
		r->dp->matches[i]->durable.owes_values = !r->dp->matches[i]->durable.is_feed;
	apus_dp_worker_end_turn(r->worker);
}

/* ---- the readers of a store ---- */

void apus_dp_durable_mark(struct apus_reader *r)
{
	apus_dp_reader_turn(r);
	apus_dp_deferred_mark(r->dp);
	apus_dp_worker_end_turn(r->worker);
}

void apus_dp_durable_unmark(struct apus_reader *r, const struct apus_guid *writer)
{
	struct apus_dp_reader_state *s;

	apus_dp_reader_turn(r);
	s = r->dp->defers_acks ? apus_dp_durable_match_of(r->dp, writer) : NULL;
	if (s) {
		s->durable.unmarked = apus_dp_deferred_first(&s->durable);
		s->durable.marked = 0;
	}
	apus_dp_worker_end_turn(r->worker);
}

void apus_dp_durable_acknowledge(struct apus_reader *r)
{
	apus_dp_reader_turn(r);
	apus_dp_deferred_acknowledge(r->dp, apus_mono_now());
	apus_dp_worker_end_turn(r->worker);
}

void apus_dp_durable_reject(struct apus_reader *r, const struct apus_guid *writer)
{
	struct apus_dp_reader_state *s;

	apus_dp_reader_turn(r);
	s = r->dp->defers_acks ? apus_dp_durable_match_of(r->dp, writer) : NULL;
	if (s)
		s->durable.is_rejected = true;
	apus_dp_worker_end_turn(r->worker);
}

int64_t apus_dp_durable_lease_left(struct apus_reader *r, const struct apus_guid *writer)
{
	const struct apus_dp_reader_state *s;
	int64_t left_ns = APUS_INFINITE_NS;

	apus_dp_reader_turn(r);
	s = r->dp->defers_acks ? apus_dp_durable_match_of(r->dp, writer) : NULL;
	if (s && apus_dp_is_finite(s->durable.lease_ns))
		left_ns = apus_mono_add(s->durable.asserted_at, s->durable.lease_ns).ns -
			  apus_mono_now().ns;
	apus_dp_worker_end_turn(r->worker);
	return left_ns;
}
