/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The order in which a reader takes the backlogs of the writers that it has held back; see durable.h.
 *
 * The changes wait in their writers' histories, so the reader knows only the next one of each writer. It refuses
 * a change while another writer has an earlier one. Each refusal costs a retransmission, so writers that keep
 * alternating count as concurrent, and have no order.
 */
#include "dataplane/reader/durable/durable.h"
#include "dataplane/reader/internal.h"

#define YIELDS_MAX 16
/* A reader finds the running writers within this time. Their histories may be of any age. */
#define DISCOVERY_NS APUS_NS_PER_SEC
/* How soon the waiting writers offer again, while another one sends and while it does not. */
#define NEXT_NS  APUS_NS_PER_MS
#define RETRY_NS (50 * APUS_NS_PER_MS)

static int64_t wrapping_sum(int64_t a, int64_t b)
{
	return (int64_t)((uint64_t)a + (uint64_t)b);
}

/* A later writer's first change is fresh. If its source time says otherwise, its arrival counts. */
void apus_dp_backlog_hold(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	struct apus_dp_backlog *b = &s->durable.backlog;
	const int64_t now_ns = apus_wall_now().ns;
	const int64_t age_ns = (int64_t)((uint64_t)now_ns - (uint64_t)a->source_time.ns);

	if (b->time_ns)
		return;
	*b = (struct apus_dp_backlog){.seq = a->seq};
	if (now_ns - s->reader->durable.created_at.ns > DISCOVERY_NS &&
	    (age_ns > DISCOVERY_NS || age_ns < 0))
		b->offset_ns = age_ns;
	b->time_ns = wrapping_sum(a->source_time.ns, b->offset_ns);
}

/* How many changes a writer is known to have for the reader. */
static uint32_t outstanding(const struct apus_dp_reader_state *s)
{
	const int64_t count = s->shm ? (int64_t)apus_dp_shm_in_outstanding(s->shm)
				     : s->net.window.highest - s->net.window.next + 1;

	return (uint32_t)apus_seq_min(apus_seq_max(count, 0), INT32_MAX);
}

void apus_dp_backlog_release(struct apus_dp_reader *r, struct apus_mono now)
{
	r->durable.catchup.drained_at = now;
	APUS_DP_EACH_WRITER (s, r)
		s->durable.backlog.count = s->durable.backlog.time_ns ? outstanding(s) : 0;
}

static bool is_ahead_of(const struct apus_dp_reader_state *other,
			const struct apus_dp_reader_state *s)
{
	return other->match_id && other->durable.backlog.time_ns &&
	       other->durable.backlog.time_ns < s->durable.backlog.time_ns &&
	       !apus_dp_writes_origin(other, &s->durable.source.offered.guid) && outstanding(other);
}

static void retry_after(struct apus_dp_reader *r, struct apus_mono now, int64_t delay_ns)
{
	apus_dp_wheel_arm_by(&r->worker->wheel, &r->sweep_timer, apus_mono_add(now, delay_ns));
}

bool apus_dp_backlog_waits(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a,
			   struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_backlog *b = &s->durable.backlog;
	const bool is_new = a->seq != b->seq;
	bool waits = false;

	if (!b->time_ns)
		return false;
	b->seq = a->seq;
	b->time_ns = wrapping_sum(a->source_time.ns, b->offset_ns);
	b->count -= is_new && b->count;
	APUS_DP_EACH_WRITER (other, r)
		waits |= is_ahead_of(other, s);
	b->yields += waits && is_new;
	/* The other writer may be frozen, unless it only lacks room. */
	if (!waits || apus_dp_reader_room(r) <= 0)
		r->durable.catchup.drained_at = now;
	if (!b->count || b->yields > YIELDS_MAX ||
	    now.ns - r->durable.catchup.drained_at.ns > APUS_DP_STOPPED_NS) {
		b->time_ns = 0;
		waits = false;
	}
	retry_after(r, now, waits ? RETRY_NS : NEXT_NS);
	return waits;
}
