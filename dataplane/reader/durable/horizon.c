/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where the stored history begins, for a KEEP_ALL reader that does not resume; see durable.h.
 *
 * Retention never cuts two stores at the same sample, and the reader takes each sample from the quickest feed.
 * A feed therefore first names what its store has removed, the newest range first. The reader refuses such a
 * note while another feed may bring that range. So the store with the longest history leads.
 */
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* How long the first feed waits for the others. A store with nothing to send opens none. */
#define MEETING_NS APUS_NS_PER_SEC
#define RETRY_NS   (50 * APUS_NS_PER_MS)

/* A store deletes its feed after the round, and the lease ends that of a frozen store. */
static bool awaits_others(const struct apus_dp_reader_state *feed, struct apus_mono now)
{
	const struct apus_dp_horizon *own = &feed->durable.horizon;
	int64_t feeds = 1;

	APUS_DP_EACH_WRITER (other, feed->reader) {
		if (!apus_dp_is_other_feed(other, feed) || other->durable.is_log)
			continue;
		if (!other->durable.horizon.seq ||
		    apus_dp_horizon_is_before(&other->durable.horizon, own))
			return true;
		feeds++;
	}
	return feeds < feed->durable.operand.seq && now.ns - own->since.ns < MEETING_NS;
}

static struct apus_dp_resume_writer *stream_of(const struct apus_dp_reader *r,
					       const struct apus_dp_resume_writer *w)
{
	return r->durable.resume ? apus_dp_resume_find(r->durable.resume, &w->guid) : NULL;
}

/* The reader has no use for the numbers of an origin up to this one. */
static apus_seq reached(const struct apus_dp_reader *r, const struct apus_dp_resume_writer *w)
{
	const struct apus_dp_resume_writer *stream = stream_of(r, w);

	return apus_seq_max(w->removed, stream ? stream->last : apus_dp_top_of(w));
}

/* True if the reader has begun in front of a removed range. */
static bool is_hole(const struct apus_dp_reader *r, const struct apus_dp_resume_writer *w,
		    int64_t time_ns)
{
	const struct apus_dp_catchup *catchup = &r->durable.catchup;

	/* A selective reader cannot tell which numbers a live writer has left out for it. */
	return catchup->has_open_round ||
	       (!apus_dp_reader_is_selective(r) &&
		(w->had.count || (catchup->fed_time.ns && time_ns > catchup->fed_time.ns)));
}

/* A repair may name a stream's range again, so resume.c must know that it has been counted. */
static void lose(struct apus_dp_reader *r, const struct apus_dp_arrival *note, apus_seq after,
		 struct apus_sample_identity last)
{
	struct apus_dp_resume *p = apus_guid_is_stream(&last.guid) ? apus_dp_resume_table(r) : NULL;
	struct apus_dp_resume_writer *stream = p ? apus_dp_resume_find_or_add(p, &last.guid) : NULL;

	if (stream) {
		stream->reported = apus_seq_max(stream->reported, after);
		apus_dp_resume_lose(p, stream, last.seq, APUS_FEED_MISSING);
	} else {
		apus_dp_catchup_take_range(r, note, APUS_FEED_MISSING, after + 1, last.seq);
	}
}

enum apus_dp_admit_result apus_dp_horizon_take(struct apus_dp_reader_state *feed,
					       const struct apus_dp_arrival *a,
					       struct apus_mono now)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&feed->guid, a->seq, a->marks);
	struct apus_dp_horizon *own = &feed->durable.horizon;
	struct apus_dp_reader *r = feed->reader;
	struct apus_dp_catchup *catchup = &r->durable.catchup;
	struct apus_dp_resume_writer *w =
		catchup->seen ? apus_dp_resume_find_or_add(catchup->seen, &id.guid) : NULL;
	struct apus_dp_resume_writer *stream;

	own->seq = 0;
	if (!w || id.seq <= reached(r, w))
		return APUS_DP_IGNORED;
	*own = (struct apus_dp_horizon){a->source_time.ns, id.seq,
					own->since.ns ? own->since : now};
	if (awaits_others(feed, now)) {
		apus_dp_wheel_arm_by(&r->worker->wheel, &r->sweep_timer,
				     apus_mono_add(now, RETRY_NS));
		return APUS_DP_REFUSED;
	}
	own->seq = 0;
	catchup->held_at = now;
	stream = stream_of(r, w);
	if (stream && stream->last)
		apus_dp_resume_want(r->durable.resume, stream, id.seq, now);
	else if (!feed->durable.expires && is_hole(r, w, own->time_ns))
		lose(r, a, reached(r, w), id);
	w->removed = id.seq;
	return APUS_DP_IGNORED;
}
