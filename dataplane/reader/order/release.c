/* SPDX-License-Identifier: Apache-2.0 */
/* Admits the changes that have waited for other writers of their publisher; see order.h. */
#include "base/list.h"
#include "dataplane/reader/order/internal.h"

/* ---- releasing what waits ------------------------------------------------------------------- */

static void drop_head(struct apus_dp_reader_state *s)
{
	struct apus_dp_held_link *head = s->order.head;

	s->order.head = head->next;
	s->order.count--;
	apus_dp_reader_drop_held(&s->reader->held.range_pool, head);
}

/* The writer sends a refused change again when the reader reports room. */
static void request_refused(struct apus_dp_reader_state *s, struct apus_mono now)
{
	const bool any_refused = s->reader->room.any_refused;

	s->order.has_requested = true;
	s->reader->room.any_refused = false;
	apus_dp_reader_send_ack(s, now);
	s->reader->room.any_refused |= any_refused;
}

static void release_queue(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_reception reception = {.now = now};
	const apus_seq lost_end = s->net.window.lost_end;
	struct apus_dp_held *h;

	apus_dp_reception_begin(r, now);
	for (uint32_t left = APUS_WIRE_RUN_MAX;
	     left && (h = head_of(s)) && apus_dp_order_is_due(s, number_of(&h->arrival)); left--) {
		struct apus_dp_arrival a = h->arrival;
		bool is_refused;

		/* A coherent set is not broken by a loss behind it. */
		s->net.window.lost_end = h->lost_end;
		is_refused = apus_dp_order_admit_due(s, &a, &reception) == APUS_DP_REFUSED;
		s->net.window.lost_end = lost_end;
		h->arrival.slot_ref = a.slot_ref;
		if (is_refused) {
			h->arrival.refused_before = r->room.any_refused = true;
			break;
		}
		drop_head(s);
		if (s->order.head)
			wait_with(s, number_of(&head_of(s)->arrival));
		if (s->order.owes_ack)
			apus_dp_reader_queue_ack(s);
		s->order.owes_ack = false;
	}
	apus_dp_reception_end(r, &reception);
	if (!s->order.head && s->net.window.refused)
		request_refused(s, now);
}

static void drain_log(struct apus_dp_reader_state *s, struct apus_mono now)
{
	s->shm->is_stalled = s->order.is_waiting = false;
	apus_dp_shm_drain(s, now);
	if (!s->shm->is_stalled)
		apus_dp_shm_in_resume(s->reader->worker, s->shm);
}

/* Admits the changes of a match as far as they are due. */
static void resume(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_worker *worker = s->reader->worker;
	struct apus_dp_writer *local;

	if (s->order.is_waiting && !apus_dp_order_is_due(s, s->order.number))
		return;
	if (s->order.head) {
		release_queue(s, now);
	} else if (s->shm) {
		if (s->order.is_waiting || (!s->shm->is_stalled && apus_dp_shm_has_record(s->shm)))
			drain_log(s, now);
	} else if (s->local) {
		s->order.is_waiting = false;
		if ((local = apus_dp_worker_writer(worker, s->eid)))
			worker->upcalls->retry_local(local, now);
	} else if (s->order.is_waiting && !s->order.has_requested) {
		request_refused(s, now);
	}
}

/* The least number that waits among the matches with the publisher of `s`, or INT64_MAX. */
static apus_seq first_waiting(const struct apus_dp_reader_state *s)
{
	apus_seq least = INT64_MAX;

	EACH_PEER(t, s)
	if (t->order.is_waiting)
		least = apus_seq_min(least, t->order.number);
	return least;
}

/* Returns false if a slice has not sufficed. */
static bool release_publisher(const struct apus_dp_reader_state *s, struct apus_mono now)
{
	const struct apus_dp_order_group *g = &group_of(s)->order;
	const uint64_t end = g->steps + 4 * (uint64_t)APUS_DP_SLICE;

	for (uint64_t before = g->steps - 1; before != g->steps && first_waiting(s) != INT64_MAX;) {
		before = g->steps;
		if (before >= end)
			return false;
		EACH_PEER(t, s)
		resume(t, now);
	}
	return true;
}

/* Asks a writer for its progress if that is due. Returns when to do so next. */
static struct apus_mono ask(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_order_match *o = &s->order;

	if (o->ask_ns && apus_mono_before(now, o->ask_at))
		return o->ask_at;
	if (o->ask_ns && is_remote(s) && s->net.addr.family)
		(void)apus_wire_progress(apus_dp_out_at(&s->reader->worker->out, &s->net.addr,
							&s->prefix, APUS_WIRE_PROGRESS_BYTES),
					 &(struct apus_wire_progress){.reader = s->reader->eid,
								      .writer = s->eid,
								      .is_request = true});
	o->has_requested = false;
	o->ask_ns = o->ask_ns ? apus_seq_min(2 * o->ask_ns, ASK_MAX_NS) : ASK_FIRST_NS;
	return o->ask_at = apus_mono_add(now, o->ask_ns);
}

void apus_dp_order_release(struct apus_dp_subscriber *subscriber, struct apus_mono now)
{
	struct apus_dp_order_group *g = &subscriber->order;
	struct apus_mono due = {INT64_MAX};
	apus_seq least = INT64_MAX;

	if (!g->has_waiting || g->is_releasing)
		return;
	g->is_releasing = true;
	for (struct apus_dp_reader_state *s = g->first; s; s = s->order.next) {
		if (s == peers_of(s)->first) {
			if (!release_publisher(s, now))
				due = now;
			least = first_waiting(s);
		}
		catch_up(s);
		if (least != INT64_MAX && (s->order.passed < least - 1 ||
					   (s->order.is_waiting && s->order.number == least)))
			due.ns = apus_seq_min(due.ns, ask(s, now).ns);
	}
	g->is_releasing = false;
	g->has_waiting = due.ns != INT64_MAX;
	if (g->has_waiting)
		apus_dp_wheel_arm(&g->worker->wheel, &g->timer, due);
	else
		apus_dp_wheel_cancel(&g->worker->wheel, &g->timer);
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono now)
{
	apus_dp_order_release(APUS_CONTAINER_OF(timer, struct apus_dp_subscriber, order.timer),
			      now);
}

/* ---- matches -------------------------------------------------------------------------------- */

static bool same_publisher(const struct apus_dp_reader_state *a,
			   const struct apus_dp_reader_state *b)
{
	return a->publisher.value == b->publisher.value &&
	       apus_prefix_equal(&a->prefix, &b->prefix);
}

/* A sink has no plan: each of its changes goes through admission. */
static void set_merged(struct apus_dp_reader_state *s, bool is_merged)
{
	if (!s->reader->config.sink)
		s->reader->inbox.peers.peers[s->slot].is_merged = is_merged;
}

/* Not for the first match of the subscriber's list. */
static struct apus_dp_reader_state *previous(const struct apus_dp_reader_state *s)
{
	return APUS_CONTAINER_OF(s->order.link, struct apus_dp_reader_state, order.next);
}

/* Puts a new match among the others of its publisher. Behind the first one, they follow the order in which their
 * writers end a coherent set, so that one round releases it. A new writer usually belongs at the end. */
static void join(struct apus_dp_reader_state *s)
{
	struct apus_dp_order_peers *peers = peers_of(s);
	struct apus_dp_reader_state *at = peers->last;

	if (peers->all_passed) {
		EACH_PEER(t, s)
		catch_up(t);
		peers->all_passed = 0;
	}
	for (; at != peers->first && at->eid.value >= s->eid.value; at = previous(at))
		if (at->eid.value == s->eid.value)
			at->order.has_twin = s->order.has_twin = true;
	if (peers->first->eid.value == s->eid.value)
		peers->first->order.has_twin = s->order.has_twin = true;
	APUS_DLIST_PUSH(at->order.next, s, order.next, order.link);
	if (at == peers->last)
		peers->last = s;
}

void apus_dp_order_match(struct apus_dp_reader_state *s)
{
	struct apus_dp_subscriber *subscriber = group_of(s);
	struct apus_dp_reader_state **link;

	if (!apus_dp_subscriber_is_ordered(subscriber) || !s->reliable || !s->publisher.value ||
	    !apus_wire_peer_is_apus(&s->peer) || s->durable.is_on || s->reader->durable.resumes)
		return;
	subscriber->order.worker = s->reader->worker;
	subscriber->order.timer.fn = on_timer;
	for (link = &subscriber->order.first; *link && !same_publisher(*link, s);)
		link = &peers_of(*link)->last->order.next;
	if (*link) {
		s->order = (struct apus_dp_order_match){.leader = (*link)->order.leader};
		join(s);
	} else {
		s->order = (struct apus_dp_order_match){.leader = s, .peers = {s, s}};
		APUS_DLIST_PUSH(*link, s, order.next, order.link);
	}
	set_merged(s, true);
	if (!s->reader->config.sink)
		apus_dp_inbox_plan(&s->reader->inbox);
}

static bool has_rest(struct apus_dp_reader_state *s)
{
	return s->order.head || (s->shm && apus_dp_shm_has_record(s->shm));
}

/* Lets the first change that waits go on without the writers that have not come so far. */
static void skip_laggards(const struct apus_dp_reader_state *s)
{
	const apus_seq least = first_waiting(s);

	EACH_PEER(t, s)
	if (least != INT64_MAX)
		pass(t, least - 1);
}

void apus_dp_order_flush(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_order_group *g = &group_of(s)->order;
	/* A writer in shared memory could go on for ever. */
	const uint64_t end = g->steps + (UINT64_C(1) << 24);
	uint64_t before;

	g->is_releasing = true;
	while (has_rest(s) && !s->reader->durable.catchup.is_ending && g->steps < end) {
		before = g->steps;
		EACH_PEER(t, s)
		if (!t->local)
			resume(t, now);
		if (before == g->steps)
			skip_laggards(s);
		if (before == g->steps)
			break; /* a history is full */
	}
	g->is_releasing = false;
	if (s->order.count)
		apus_dp_reader_lose(s, s->order.count);
	while (s->order.head)
		drop_head(s);
	s->order.is_waiting = false;
	apus_dp_order_wake(s, now);
}

/* Replaces a leader that has left the list. This visits all its peers, so the one in the middle succeeds it: half of
 * them leave before that one, whether the oldest go first or the newest. */
static void replace_leader(const struct apus_dp_order_peers *peers)
{
	struct apus_dp_reader_state *const end = peers->last->order.next;
	struct apus_dp_reader_state *middle = peers->first;
	uint32_t count = 0;

	for (auto t = peers->first; t != end; t = t->order.next)
		if (++count % 2 == 0)
			middle = middle->order.next;
	middle->order.peers = *peers;
	for (auto t = peers->first; t != end; t = t->order.next)
		t->order.leader = middle;
}

void apus_dp_order_unmatch(struct apus_dp_reader_state *s)
{
	struct apus_dp_order_group *g = &group_of(s)->order;
	struct apus_dp_order_peers *peers = peers_of(s);

	APUS_DLIST_REMOVE(s, order.next, order.link);
	if (peers->first != peers->last) {
		if (s == peers->first)
			peers->first = s->order.next;
		if (s == peers->last)
			peers->last = previous(s);
		if (s == s->order.leader)
			replace_leader(peers);
	}
	s->order = (struct apus_dp_order_match){0};
	set_merged(s, false);
	if (g->first)
		return;
	g->has_waiting = false;
	apus_dp_wheel_cancel(&g->worker->wheel, &g->timer);
}
