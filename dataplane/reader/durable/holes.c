/* SPDX-License-Identifier: Apache-2.0 */
/* The request to the stores, and how long a reader waits for missing changes; see resume.h. */
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

/* The time in which a running writer or store turns up. A store serves a second after its start. */
#define DISCOVERY_NS (2 * APUS_NS_PER_SEC)
/* The same where a wrong guess only moves the start of a late joiner. */
#define START_NS (250 * APUS_NS_PER_MS)
/* How long a reader waits for a writer that offers nothing. It waits for a store until its lease ends. */
#define SILENCE_NS (3 * APUS_NS_PER_SEC)
/* A request stays open for this long after it was needed, because each change costs an announcement. */
#define CALM_NS APUS_NS_PER_SEC
/* Each retry makes the sender repeat a window, so only time-outs rely on this period. */
#define RETRY_NS (125 * APUS_NS_PER_MS)

/* ---- the request ---------------------------------------------------------------------------- */

static void announce(struct apus_dp_resume *p, bool is_open)
{
	const struct apus_dp_durable *d = &p->reader->durable;

	p->is_open = is_open;
	p->is_announced = false;
	d->announce(d->user);
}

void apus_dp_resume_ask(struct apus_dp_resume *p, struct apus_mono now)
{
	if (!p->reader->durable.may_request || p->has_aged_out || p->has_ended)
		return;
	p->request++;
	p->opened_at = p->is_open ? p->opened_at : now;
	p->asked_at = now;
	p->needed_at = p->reader->durable.resumes ? now : p->needed_at;
	announce(p, true);
}

void apus_dp_resume_want(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
			 struct apus_mono now)
{
	/* The request of an ordinary reader covers only the streams that it names. */
	const bool is_new = !p->reader->durable.resumes && !w->wanted;

	w->wanted = apus_seq_max(w->wanted, seq);
	p->needed_at = now;
	if (!p->is_open || is_new)
		apus_dp_resume_ask(p, now);
}

void apus_dp_resume_miss(struct apus_dp_resume *p)
{
	for (uint32_t i = 0; i < p->reader->match_count && !p->is_open; i++)
		if (p->reader->matches[i]->durable.is_stored && !p->reader->matches[i]->replaces)
			apus_dp_resume_ask(p, apus_mono_now());
}

void apus_dp_resume_close(struct apus_dp_resume *p)
{
	if (p->is_open)
		announce(p, false);
}

void apus_dp_resume_retry_at(struct apus_dp_resume *p, struct apus_mono due)
{
	apus_dp_wheel_arm_by(&p->reader->worker->wheel, &p->reader->sweep_timer, due);
}

uint32_t apus_dp_resume_feeds(const struct apus_dp_resume *p, bool only_answered)
{
	uint32_t count = 0;

	APUS_DP_EACH_WRITER (s, p->reader)
		count += s->match_id && s->durable.is_log &&
			 (!only_answered || s->durable.source.answered == p->request);
	return count;
}

enum apus_resume_state apus_dp_resume_state(const struct apus_dp_resume *p)
{
	const bool is_served = apus_dp_confirm_has_quorum(p, false);

	if (p->has_ended)
		return APUS_RESUME_ENDED;
	if (p->is_caught_up && !apus_dp_resume_lacks(p, NULL) && (is_served || !p->stores))
		return APUS_RESUME_LIVE;
	return is_served ? APUS_RESUME_REPLAYING : APUS_RESUME_WAITING;
}

/* ---- waiting -------------------------------------------------------------------------------- */

static bool can_fill(const struct apus_dp_reader_state *other, const struct apus_dp_reader_state *s,
		     const struct apus_dp_resume_writer *w, struct apus_mono now)
{
	const struct apus_dp_merge_source *o = &other->durable.source;
	const apus_seq end = s->durable.source.offered.seq;

	/* A reader of confirmed samples takes no live change, and a feed that has voted is behind the hole. */
	if (other->reader->durable.resume->stores &&
	    (!other->durable.is_feed || apus_dp_confirm_reached(other, w) > w->last))
		return false;
	if (other->durable.is_log && !o->is_blocked)
		return o->answered != other->reader->durable.resume->request;
	if (other->durable.is_log && apus_guid_equal(&o->offered.guid, &w->guid))
		return o->offered.seq < end;
	/* Two feeds may wait for each other, at the holes of different origins. The longer history leads. */
	if (other->durable.is_log)
		return now.ns - w->hole_since.ns < SILENCE_NS &&
		       (!other->durable.horizon.seq || !s->durable.horizon.seq ||
			apus_dp_horizon_is_before(&other->durable.horizon, &s->durable.horizon));
	return apus_dp_writes_origin(other, &w->guid) && !o->is_silent &&
	       apus_dp_match_is_alive(other) &&
	       (o->is_blocked ? o->offered.seq < end : o->offered.seq <= w->last) &&
	       now.ns - apus_seq_max(o->heard_at.ns, w->hole_since.ns) < SILENCE_NS;
}

bool apus_dp_resume_may_fill(const struct apus_dp_reader_state *s,
			     const struct apus_dp_resume_writer *w, struct apus_mono now)
{
	APUS_DP_EACH_WRITER (other, s->reader)
		if (other != s && other->match_id && can_fill(other, s, w, now))
			return true;
	return false;
}

bool apus_dp_resume_block(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;

	s->durable.source.is_blocked = p->has_blocked = true;
	apus_dp_resume_retry_at(p, apus_mono_add(now, RETRY_NS));
	return true;
}

bool apus_dp_resume_waits(struct apus_dp_reader_state *s, struct apus_dp_resume_writer *w,
			  bool is_loss, struct apus_mono now)
{
	struct apus_dp_resume *p = s->reader->durable.resume;
	const uint32_t feeds = apus_dp_resume_feeds(p, false);
	const int64_t since_ns = apus_seq_max(p->changed_at.ns, s->durable.source.woke_at.ns);

	/* An earlier answer of a store may be older than the missing changes. */
	if (!w->hole_since.ns && s->durable.is_stored &&
	    (!p->is_open || apus_dp_resume_feeds(p, true)))
		apus_dp_resume_ask(p, now);
	if (!w->hole_since.ns && !feeds && !p->lacks_store)
		p->opened_at = now;
	w->hole_since = w->hole_since.ns ? w->hole_since : now;
	if (apus_dp_confirm_holds(s, w) || apus_dp_resume_may_fill(s, w, now) ||
	    now.ns - since_ns < (is_loss ? DISCOVERY_NS : START_NS) ||
	    (p->is_open && now.ns - p->opened_at.ns < (feeds ? START_NS : DISCOVERY_NS)))
		return apus_dp_resume_block(s, now);
	/* A slow reader may only now have reached such an answer in its feed. */
	if (apus_mono_before(p->asked_at, w->hole_since) && apus_dp_resume_feeds(p, true)) {
		apus_dp_resume_ask(p, now);
		return apus_dp_resume_block(s, now);
	}
	p->lacks_store = !feeds;
	APUS_DP_EACH_WRITER (other, s->reader)
		if (other != s && !other->durable.is_feed && apus_dp_writes_origin(other, &w->guid))
			other->durable.source.is_silent |= now.ns - w->hole_since.ns >= SILENCE_NS;
	return false;
}

bool apus_dp_resume_awaits_stores(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_dp_resume *p = s->reader->durable.resume;
	const uint32_t feeds = apus_dp_resume_feeds(p, false),
		       answered = apus_dp_resume_feeds(p, true);

	if (feeds == 0)
		return now.ns - p->changed_at.ns < DISCOVERY_NS && apus_dp_resume_block(s, now);
	/* A feed may in turn be waiting for this writer. */
	APUS_DP_EACH_WRITER (feed, s->reader)
		if (feed->durable.is_log && feed->durable.source.is_blocked &&
		    apus_dp_writes_origin(s, &feed->durable.source.offered.guid) &&
		    now.ns - p->asked_at.ns >= DISCOVERY_NS)
			return false;
	return answered < feeds && (!answered || now.ns - p->asked_at.ns < SILENCE_NS) &&
	       apus_dp_resume_block(s, now);
}

/* ---- giving up ------------------------------------------------------------------------------ */

void apus_dp_durable_report(struct apus_dp_reader *r, struct apus_dp_resume_writer *w,
			    struct apus_range range, int64_t count, uint32_t tag)
{
	/* The recorder has another reader for such samples. */
	if (tag == APUS_FEED_UNSUITED && r->durable.is_recorder)
		return;
	apus_dp_reader_count_lost(r, (uint64_t)count);
	if (apus_guid_equal(&w->guid, &(struct apus_guid){{0}}))
		apus_warn(
			"reader \"%s\" may have lost samples: the store was restored from a backup; start a store that has them",
			r->topic);
	else if (r->config.reliable)
		apus_warn_once(
			&w->has_warned_lost,
			"reader \"%s\": samples %lld to %lld of " APUS_GUID_FORMAT
			" are lost, because %s",
			r->topic, (long long)range.first, (long long)range.last,
			APUS_GUID_ARGS(w->guid),
			tag == APUS_FEED_UNSUITED
				? "the reader does not match their type or QoS; read them with those of their writer"
				: "no reachable writer or store has them");
}

void apus_dp_resume_lose(struct apus_dp_resume *p, struct apus_dp_resume_writer *w, apus_seq seq,
			 uint32_t tag)
{
	const apus_seq after = apus_seq_max(w->last, w->reported);

	seq = p->end.seq ? apus_seq_min(seq, p->end.seq) : seq;
	if (seq <= after)
		return;
	w->reported = seq;
	apus_dp_durable_report(p->reader, w, (struct apus_range){after + 1, seq}, seq - after, tag);
}

/* What a departed writer has given to no store will never come. */
static void lose_ends(struct apus_dp_resume *p)
{
	for (struct apus_dp_resume_writer *w = p->writers; w < p->writers + p->count; w++) {
		if (w->wanted <= w->last || apus_dp_durable_match_of(p->reader, &w->guid))
			continue;
		if (!w->is_replaced)
			apus_dp_resume_lose(p, w, w->wanted, 0);
		w->wanted = w->last;
	}
}

/* True if a new writer of a known stream has not shown where that stream stands. */
static bool has_idle_writer(struct apus_dp_resume *p)
{
	APUS_DP_EACH_WRITER (s, p->reader)
		if (s->durable.is_stream && s->durable.is_stored && !s->replaces &&
		    !s->durable.source.offered.seq &&
		    apus_dp_resume_find(p, &s->durable.source.offered.guid))
			return true;
	return false;
}

void apus_dp_resume_review(struct apus_dp_resume *p, struct apus_mono now)
{
	const uint32_t feeds = apus_dp_resume_feeds(p, false);

	if (!p->reader->durable.resumes && apus_mono_before(p->asked_at, p->changed_at) &&
	    has_idle_writer(p)) {
		if (now.ns - p->changed_at.ns < START_NS) {
			apus_dp_resume_retry_at(p, apus_mono_add(p->changed_at, START_NS));
		} else {
			apus_dp_resume_ask(p, now);
			return;
		}
	}
	/* An answer or a snapshot starts the timer again. */
	if (apus_dp_resume_feeds(p, true) < feeds || (!feeds && p->reader->durable.resumes))
		return;
	if (now.ns - apus_seq_max(p->changed_at.ns, p->opened_at.ns) >= DISCOVERY_NS)
		lose_ends(p);
	if (apus_dp_resume_lacks(p, NULL) || now.ns - p->needed_at.ns < CALM_NS)
		apus_dp_resume_retry_at(p, apus_mono_add(now, CALM_NS));
	else if (feeds && p->is_caught_up && !p->is_deserted && !p->stores)
		apus_dp_resume_close(p);
}
