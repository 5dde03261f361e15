/* SPDX-License-Identifier: Apache-2.0 */
/* What a store says of whole ranges and origins: that they are lost, out of order or in doubt; see durable.h. */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* The table that has or will have an origin. May be NULL. */
static struct apus_dp_resume *table_of(const struct apus_dp_reader *r,
				       const struct apus_guid *origin)
{
	return r->durable.resumes || apus_guid_is_stream(origin) ? r->durable.resume
								 : r->durable.catchup.seen;
}

static struct apus_dp_resume_writer *find(const struct apus_dp_reader *r,
					  const struct apus_guid *origin)
{
	return table_of(r, origin) ? apus_dp_resume_find(table_of(r, origin), origin) : NULL;
}

static bool has_begun(const struct apus_dp_reader *r, const struct apus_guid *origin)
{
	const struct apus_dp_resume_writer *w = find(r, origin);

	return w && (w->last || w->had.count);
}

bool apus_dp_notes_is_handover(const struct apus_dp_reader *r, const struct apus_guid *origin,
			       struct apus_wall time, const struct apus_guid *successor)
{
	const struct apus_dp_resume_writer *next = find(r, successor);

	return next && !apus_dp_durable_match_of(r, origin) &&
	       apus_dp_is_clearly_before(time, (struct apus_wall){next->time_ns});
}

/* A live successor may begin while the earlier origin's changes are arriving. */
static void note_order(struct apus_dp_reader *r, struct apus_sample_identity earlier,
		       const struct apus_guid *later)
{
	struct apus_dp_resume *p = apus_guid_is_stream(&earlier.guid) ? apus_dp_resume_table(r)
								      : table_of(r, &earlier.guid);
	struct apus_dp_resume_writer *w = p ? apus_dp_resume_find_or_add(p, &earlier.guid) : NULL;
	const struct apus_dp_resume_writer *next = w ? apus_dp_resume_find(p, later) : NULL;

	/* Another store may have brought the successor while this feed was held up. */
	if (next && next->began && next->began < w->fed && w->last <= earlier.seq &&
	    apus_dp_highest_of(&w->had) <= earlier.seq && !w->has_warned_late &&
	    r->durable.resumes &&
	    apus_dp_notes_is_handover(r, &earlier.guid, (struct apus_wall){w->time_ns}, later))
		apus_dp_notes_report_late(r, &earlier.guid);
	if (!w || (has_begun(r, &w->precedes.guid) && !has_begun(r, later)))
		return;
	w->precedes = (struct apus_sample_identity){
		*later, apus_guid_equal(later, &w->precedes.guid)
				? apus_seq_max(earlier.seq, w->precedes.seq)
				: earlier.seq};
	r->durable.has_successors = true;
}

/* A store that never had a value may have sent its successor already. */
static void pass_replaced(struct apus_dp_reader *r, struct apus_sample_identity value,
			  struct apus_sample_identity successor)
{
	struct apus_dp_resume_writer *w = find(r, &successor.guid);
	const int64_t time_ns = w ? w->time_ns : 0;

	if (!w || w->last < successor.seq)
		return;
	w = apus_dp_resume_find_or_add(r->durable.resume, &value.guid);
	w->last = apus_seq_max(w->last, value.seq);
	w->time_ns = w->time_ns == INT64_MIN ? time_ns : w->time_ns;
}

/* True if a table accounts for the changes of an origin up to a source time. It may be NULL. */
static bool covers(struct apus_dp_resume *p, const struct apus_guid *origin, int64_t time_ns)
{
	const struct apus_dp_resume_writer *w = p ? apus_dp_resume_find(p, origin) : NULL;

	return p && (time_ns < p->since_ns || time_ns <= p->forgotten_ns ||
		     (w && time_ns <= w->time_ns));
}

/* Returns true if the reader was running at that source time, and has not come so far in the origin. */
static bool pass_time(struct apus_dp_durable *d, const struct apus_guid *origin, int64_t time_ns)
{
	if (time_ns <= d->created_at.ns || covers(d->catchup.seen, origin, time_ns) ||
	    covers(d->resume, origin, time_ns))
		return false;
	if (d->catchup.seen)
		apus_dp_resume_find_or_add(d->catchup.seen, origin)->time_ns = time_ns;
	return true;
}

static void note_unsent(struct apus_dp_reader *r, struct apus_sample_identity id, int64_t time_ns,
			struct apus_mono now)
{
	const struct apus_dp_resume_writer *w =
		r->durable.catchup.seen ? apus_dp_resume_find(r->durable.catchup.seen, &id.guid)
					: NULL;
	const bool has_followed =
		id.seq == APUS_FEED_REACH_LONG || (id.seq == APUS_FEED_REACH_BRIEF &&
						   (has_begun(r, &id.guid) || (w && w->had.count)));
	const bool is_filtered =
		has_followed && (apus_dp_reader_is_selective(r) || r->durable.is_recorder);

	if (pass_time(&r->durable, &id.guid, time_ns) && !is_filtered)
		apus_dp_doubts_report_unsent(r, now);
}

enum apus_dp_admit_result apus_dp_notes_take(struct apus_dp_reader_state *feed,
					     const struct apus_dp_arrival *a, struct apus_mono now)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&feed->guid, a->seq, a->marks);
	const struct apus_sample_identity operand = feed->durable.operand;
	const uint32_t tag = apus_dp_tag_of(a);

	if (tag == APUS_FEED_OPERAND && id.seq == 0)
		feed->durable.is_unfinished = feed->reader->durable.catchup.has_open_round = false;
	else if (tag == APUS_FEED_OPERAND)
		feed->durable.operand = id;
	else if (tag == APUS_FEED_DOUBTS)
		apus_dp_doubts_take(feed->reader, (uint32_t)id.seq, now);
	else if (tag == APUS_FEED_UNSENT)
		note_unsent(feed->reader, id, a->source_time.ns, now);
	else if (tag == APUS_FEED_SERVED)
		pass_time(&feed->reader->durable, &id.guid, a->source_time.ns);
	else if (tag == APUS_FEED_HORIZON)
		return apus_dp_horizon_take(feed, a, now);
	else if (tag == APUS_FEED_PRECEDES)
		note_order(feed->reader, id, &operand.guid);
	else if (tag == APUS_FEED_REPLACES && feed->reader->durable.resumes)
		pass_replaced(feed->reader, id, operand);
	else if (!apus_guid_equal(&id.guid, &operand.guid) || operand.seq < 1 ||
		 operand.seq > id.seq)
		return APUS_DP_IGNORED;
	else if (tag == APUS_FEED_REPLACES)
		apus_dp_latest_note_range(feed, operand.seq, id);
	else if (tag == APUS_FEED_MISSING_VALUES)
		apus_dp_catchup_take_range(feed->reader, a, APUS_FEED_MISSING, operand.seq, id.seq);
	else if (!feed->reader->durable.resumes && !apus_guid_is_stream(&id.guid))
		apus_dp_catchup_take_range(feed->reader, a, tag, operand.seq, id.seq);
	else
		return apus_dp_resume_skip_range(feed, a, operand.seq, now);
	return APUS_DP_IGNORED;
}

bool apus_dp_notes_is_late(const struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			   struct apus_guid *successor_out)
{
	const uint32_t tag = apus_dp_feed_tag(s, a);
	const struct apus_dp_resume_writer *w =
		s->reader->durable.has_successors && tag && !apus_dp_is_value_tag(tag)
			? find(s->reader, &a->marks->related_writer)
			: NULL;

	if (!w || apus_dp_identity_of(&s->guid, a->seq, a->marks).seq > w->precedes.seq)
		return false;
	*successor_out = w->precedes.guid;
	return has_begun(s->reader, successor_out);
}

void apus_dp_notes_report_late(struct apus_dp_reader *r, const struct apus_guid *origin)
{
	apus_counter_add(&r->counters.stored_late, 1);
	apus_warn_once(
		&find(r, origin)->has_warned_late,
		"reader \"%s\": stored samples of " APUS_GUID_FORMAT
		" come out of order, after a later writer's, because they were out of reach; if the order matters, read the topic anew with a reader that resumes",
		r->topic, APUS_GUID_ARGS(*origin));
}
