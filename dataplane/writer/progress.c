/* SPDX-License-Identifier: Apache-2.0 */
/* The progress of a publisher's writers; see progress.h. */
#include "dataplane/writer/progress.h"

#include "dataplane/writer/log.h"
#include "dataplane/writer/send/sender.h"

/* A publisher announces its progress at most this often. The last samples of a burst can wait so long at a subscriber. */
#define INTERVAL_NS (250 * APUS_NS_PER_US)
/* Every writer announces, so many of them need a longer interval. Otherwise each write would find it over. */
#define WRITER_INTERVAL_NS (8 * APUS_NS_PER_US)
/* The interval doubles up to this while a reader in shared memory is behind. */
#define RETRY_MAX_NS (32 * APUS_NS_PER_MS)

static struct apus_mono next_round(const struct apus_dp_publisher *g, int64_t pause_ns)
{
	return apus_mono_add(g->order.told_at,
			     apus_seq_max(pause_ns, g->order.count * WRITER_INTERVAL_NS));
}

/* The changes behind seq.handed have higher group numbers than this. */
static apus_seq progress_of(const struct apus_dp_writer *w)
{
	const struct apus_dp_writer_order *o = &w->order;

	if (o->newest_seq <= w->seq.handed)
		return w->config.publisher->group_seq;
	/* A write may hand over what is held after its own change has got a number. */
	return o->newest_seq == w->seq.handed + 1 ? o->newest_group_seq - 1 : o->before_held;
}

/* The latest change of another writer waits until this writer has passed the number before it. */
static apus_seq needed_of(const struct apus_dp_writer *w)
{
	const struct apus_dp_publisher *g = w->config.publisher;

	return (g->order.latest == w ? g->order.before_latest : g->group_seq) - 1;
}

static void send_progress(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			  apus_seq seq, apus_seq group_seq)
{
	if (!s->net.addr.family)
		return;
	(void)apus_wire_progress(
		apus_dp_out_at(&w->worker->out, &s->net.addr, &s->prefix, APUS_WIRE_PROGRESS_BYTES),
		&(struct apus_wire_progress){apus_guid_eid(&s->guid), w->eid, seq, group_seq});
	w->worker->out.is_urgent = true;
}

/* Returns false if the reader has yet to be told enough. */
static bool announce(struct apus_dp_writer *w, struct apus_dp_writer_state *s)
{
	const apus_seq progress = progress_of(w);

	if (!s->match->wants_progress || s->host.local || s->told_group_seq >= needed_of(w))
		return true;
	if (s->host.behind || progress <= s->told_group_seq)
		return false;
	s->told_group_seq = progress;
	if (s->host.shm) {
		/* Release: pairs with passed_by() in reader/order/order.c, and publishes the log's records. */
		apus_shm_store(&s->host.shm->page->passed, (uint64_t)progress, release);
		apus_dp_shm_out_wake(s->host.shm);
	} else if (!s->net.awaited && !s->demoted) {
		send_progress(w, s, w->seq.handed, progress);
	}
	return progress >= needed_of(w);
}

static void announce_all(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_publisher *g = w->config.publisher;
	bool is_done = true;

	if (!g->order.first)
		return;
	for (struct apus_dp_writer *member = g->order.first; member; member = member->order.next)
		APUS_DP_EACH_MATCH (s, member)
			is_done &= announce(member, s);
	g->order.told_at = now;
	apus_dp_wheel_cancel(&w->worker->wheel, &g->order.timer);
	if (is_done)
		return;
	g->order.retry_ns = apus_seq_min(2 * g->order.retry_ns + INTERVAL_NS, RETRY_MAX_NS);
	apus_dp_wheel_arm_by(&w->worker->wheel, &g->order.timer, next_round(g, g->order.retry_ns));
}

void apus_dp_progress_announce(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->config.publisher && apus_dp_timer_armed(&w->config.publisher->order.timer))
		announce_all(w, now);
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	announce_all(APUS_CONTAINER_OF(timer, struct apus_dp_publisher, order.timer)->order.first,
		     now);
}

apus_seq apus_dp_progress_number(struct apus_dp_writer *w, apus_seq seq)
{
	struct apus_dp_publisher *g = w->config.publisher;
	const struct apus_mono now = w->worker->clock.told;
	const struct apus_mono due = next_round(g, INTERVAL_NS);

	if (g->order.latest != w)
		g->order.before_latest = g->group_seq;
	g->order.latest = w;
	w->order.before_held = progress_of(w);
	w->order.newest_seq = seq;
	w->order.newest_group_seq = ++g->group_seq;
	g->order.retry_ns = 0;
	if (!apus_mono_before(now, due))
		announce_all(w, now);
	else if (g->order.first)
		apus_dp_wheel_arm_by(&w->worker->wheel, &g->order.timer, due);
	return g->group_seq;
}

/* A reader may be new, or may have another route. */
void apus_dp_progress_adopt(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_publisher *g = w->config.publisher;

	if (!g || !apus_dp_publisher_counts(g))
		return;
	APUS_DP_EACH_MATCH (s, w) {
		s->told_group_seq = 0;
		if (!s->match->wants_progress || s->host.local)
			continue;
		if (!w->order.link) {
			APUS_DLIST_PUSH(g->order.first, w, order.next, order.link);
			g->order.count++;
		}
		g->order.timer.fn = on_timer;
		apus_dp_wheel_arm_by(&w->worker->wheel, &g->order.timer,
				     (struct apus_mono){apus_seq_max(now.ns, next_round(g, 0).ns)});
	}
}

void apus_dp_progress_serve_others(struct apus_dp_writer *w, struct apus_mono now)
{
	const struct apus_dp_publisher *g = w->config.publisher;

	if (!g || !g->ordered_access || !apus_dp_publisher_counts(g))
		return;
	for (struct apus_dp_writer *other = g->writers; other; other = other->member.next)
		if (other->seq.handed < other->seq.last)
			apus_dp_writer_serve(other, now);
}

void apus_dp_progress_leave(struct apus_dp_writer *w, struct apus_mono now)
{
	struct apus_dp_publisher *g = w->config.publisher;

	if (!g)
		return;
	apus_dp_progress_announce(w, now);
	if (w->order.link) {
		APUS_DLIST_REMOVE(w, order.next, order.link);
		w->order.link = NULL;
		g->order.count--;
	}
	if (g->order.latest == w)
		g->order.latest = NULL;
	if (!g->order.first)
		apus_dp_wheel_cancel(&w->worker->wheel, &g->order.timer);
}

/* Announces the progress in front of the reader's next change. That change may wait behind the backlog of another
 * reader at the address, which in turn waits for this reader (ordered/joiner-beside-backlog, ordered/filtered-beside-backlog). */
static void send_reached(struct apus_dp_writer *w, struct apus_dp_writer_state *s,
			 struct apus_mono now)
{
	apus_seq seq = s->net.confirmed;
	const struct apus_dp_marks *marks;
	uint32_t slot;

	/* A repeat has the number of its original, and may follow later samples. */
	do
		seq = apus_dp_writer_find_change(w, seq + 1, &slot);
	while (seq <= w->seq.sent && slot != APUS_SHM_NO_SLOT && w->cache.entries[slot].is_repeat);
	/* The reader must be able to request the repeats and the removed changes in between, although its subflow
	 * stands still (ordered/added-keys-beside-backlog, ordered/expired-beside-backlog). */
	if (seq - 1 > apus_dp_writer_told(w, s))
		s->cursor = seq - 1;
	/* The reader may have lost a GAP, or the repair of a sample that it need not acknowledge. The writer
	 * repeats those only after a new answer (ordered/unowed-repair). */
	apus_dp_writer_heartbeat(w, s, APUS_DP_HB_ASK, now);
	if (seq > w->seq.sent)
		return;
	marks = slot == APUS_SHM_NO_SLOT ? &apus_dp_writer_marker(w, seq, seq)->marks
					 : apus_dp_cache_marks(&w->cache.entries[slot]);
	if (marks->group_seq)
		send_progress(w, s, seq - 1, marks->group_seq - 1);
}

bool apus_dp_progress_answer(struct apus_dp_writer *w, const struct apus_guid *reader,
			     struct apus_mono now)
{
	struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, reader);

	if (!s || !w->order.link || !s->match->wants_progress || !apus_dp_sends_acknacks(s))
		return false;
	if (!s->net.awaited)
		send_reached(w, s, now);
	send_progress(w, s, w->seq.handed, progress_of(w));
	return true;
}

apus_seq apus_dp_progress_passed_locally(struct apus_dp_writer *w,
					 const struct apus_dp_reader *reader)
{
	const struct apus_dp_writer_state *s = apus_dp_writer_find_state(w, &reader->config.guid);

	return w->config.publisher && !(s && s->host.behind) ? progress_of(w) : 0;
}
