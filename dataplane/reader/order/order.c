/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the writers of a publisher by their group numbers; see order.h. */
#include "dataplane/reader/order/internal.h"

/* ---- how far a writer has come -------------------------------------------------------------- */

static void believe(struct apus_dp_reader_state *s, struct apus_dp_progress *p)
{
	if (s->net.window.heartbeat_seen && p->seq < s->net.window.next) {
		pass(s, p->group_seq);
		*p = (struct apus_dp_progress){0};
	}
}

/* The group number up to which nothing more will come from the writer. No change of this match may be
 * in admission. */
static apus_seq passed_by(struct apus_dp_reader_state *s)
{
	struct apus_dp_worker *worker = s->reader->worker;
	struct apus_dp_order_match *o = &s->order;

	catch_up(s);
	if (o->head)
		return o->passed;
	if (s->local) {
		struct apus_dp_writer *w = apus_dp_worker_writer(worker, s->eid);

		if (!w)
			return INT64_MAX;
		pass(s, worker->upcalls->passed_locally(w, s->reader));
	} else if (s->shm) {
		/* Acquire: pairs with announce() in writer/progress.c, so the log shows the earlier records. */
		const apus_seq told = (apus_seq)apus_shm_load(&s->shm->page->passed, acquire);

		if (told > o->passed && !apus_dp_shm_has_record(s->shm))
			pass(s, told);
	} else {
		o->is_waiting &= s->net.window.refused != 0; /* or the writer has dropped it */
		believe(s, &o->oldest);
		believe(s, &o->newest);
		/* A writer that has never answered may not have matched the reader. */
		if (!s->net.window.heartbeat_seen && o->ask_ns == ASK_MAX_NS)
			return INT64_MAX;
	}
	return o->passed;
}

bool apus_dp_order_is_due(const struct apus_dp_reader_state *s, apus_seq number)
{
	if (peers_of(s)->all_passed >= number - 1)
		return true;
	EACH_PEER(t, s)
	if (t != s && t->order.passed < number - 1 && passed_by(t) < number - 1)
		return false;
	return true;
}

/* ---- admission ------------------------------------------------------------------------------ */

void apus_dp_order_wake(struct apus_dp_reader_state *s, struct apus_mono now)
{
	struct apus_dp_order_group *g = &group_of(s)->order;

	if (g->has_waiting && !g->is_releasing)
		apus_dp_wheel_arm_by(&s->reader->worker->wheel, &g->timer, now);
}

/* No other writer has the number of an admitted change, so all have passed it. */
static void pass_all(struct apus_dp_reader_state *s, apus_seq number)
{
	apus_seq *all_passed = &peers_of(s)->all_passed;
	apus_seq least = number;

	pass(s, number);
	if (s->order.has_twin || *all_passed < number - 1) {
		EACH_PEER(t, s)
		{
			catch_up(t);
			if (t->eid.value != s->eid.value && t->order.passed == number - 1)
				pass(t, number);
			least = apus_seq_min(least, t->order.passed);
		}
	}
	*all_passed = apus_seq_max(*all_passed, least);
}

enum apus_dp_admit_result apus_dp_order_admit_due(struct apus_dp_reader_state *s,
						  struct apus_dp_arrival *a,
						  struct apus_dp_reception *reception)
{
	const apus_seq number = number_of(a);
	const struct apus_dp_inbox *inbox = &s->reader->inbox;
	enum apus_dp_admit_result result;

	if (number && inbox->options.group_end && inbox->sets && inbox->sets[s->slot].ended)
		apus_dp_group_overtake(s, number, reception->now);
	result = apus_dp_reader_admit_now(s, a, reception);
	if (result == APUS_DP_REFUSED)
		return result;
	s->order.is_waiting = false;
	group_of(s)->order.steps++;
	pass_all(s, number);
	return result;
}

/* Puts a change from the network into the queue of its match. Returns false without room. */
static bool enqueue(struct apus_dp_reader_state *s, struct apus_dp_arrival *a)
{
	struct apus_dp_reader *r = s->reader;
	struct apus_dp_order_match *o = &s->order;
	struct apus_dp_slot *slot =
		a->slot_ref == APUS_DP_NONE ? NULL : apus_dp_slot_of(a->slot_ref);
	struct apus_dp_held *h;

	if (a->payload_bytes > r->config.payload_bytes_max || !apus_dp_reader_may_hold(s) ||
	    !(h = apus_dp_free_list_get(&r->held.pool)))
		return false;
	if (a->payload && !slot &&
	    !(slot = apus_dp_slot_copy(r, a->payload, (uint32_t)a->payload_bytes))) {
		apus_dp_free_list_put(&r->held.pool, h);
		return false;
	}
	apus_dp_held_set(h, a);
	h->link = (struct apus_dp_held_link){.seq = a->seq};
	h->lost_end = s->net.window.lost_end;
	h->arrival.payload = slot ? slot->payload : NULL;
	h->arrival.slot_ref = slot ? (uintptr_t)slot : APUS_DP_NONE;
	h->arrival.filter_word = APUS_DP_FILTER_UNKNOWN; /* the filter may change meanwhile */
	h->arrival.key = NULL;
	h->arrival.key_bytes = 0;
	a->slot_ref = APUS_DP_NONE;
	*(o->head ? &o->tail->next : &o->head) = &h->link;
	o->tail = &h->link;
	o->count++;
	r->held.count++;
	r->held.bytes += a->payload_bytes;
	return true;
}

static bool is_rejected(const struct apus_dp_inbox *inbox, const struct apus_dp_arrival *a)
{
	return a->has_data && inbox->filter &&
	       inbox->filter(inbox->filter_context, a->payload, a->payload_bytes) == APUS_DP_REJECT;
}

enum apus_dp_admit_result apus_dp_order_admit(struct apus_dp_reader_state *s,
					      struct apus_dp_arrival *a,
					      struct apus_dp_reception *reception)
{
	const apus_seq number = number_of(a);
	const bool is_next = !s->order.head;
	enum apus_dp_admit_result result = APUS_DP_REFUSED;

	if (is_next && apus_dp_order_is_due(s, number))
		result = apus_dp_order_admit_due(s, a, reception);
	else if (is_remote(s) && enqueue(s, a))
		/* A tally counts what the filter rejects when it arrives. */
		result = is_rejected(&s->reader->inbox, a) ? APUS_DP_REJECTED_FILTER
							   : APUS_DP_WITHHELD;
	if (is_next && (result == APUS_DP_REFUSED || s->order.head)) {
		wait_with(s, number);
		group_of(s)->order.has_waiting = true;
	}
	if (is_next)
		apus_dp_order_wake(s, reception->now);
	return result;
}

void apus_dp_order_progress(struct apus_dp_reader_state *s, const struct apus_wire_progress *p,
			    struct apus_mono now)
{
	struct apus_dp_order_match *o = &s->order;
	struct apus_dp_held *head = head_of(s);

	if (!o->leader || !is_remote(s))
		return;
	/* A change with a number that its writer has never given must not block the match. */
	if (head && head->link.seq <= p->seq && o->number > p->group_seq)
		o->number = head->marks.group_seq = 0;
	(void)passed_by(s); /* the window may have reached the report that this one replaces */
	o->newest = (struct apus_dp_progress){p->seq, p->group_seq};
	if (o->oldest.group_seq <= o->passed)
		o->oldest = o->newest;
	apus_dp_order_wake(s, now);
}
