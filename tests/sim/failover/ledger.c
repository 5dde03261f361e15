/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the model demands of each reader; see model.h.
 *
 * No order comes twice, a stream never goes back, and no hole goes unreported. A reader passes over an order
 * only if that is not confirmed yet, or if as many stores as confirm an order are out of its reach
 * or have lost it with their disk. In the end each store has each confirmed order.
 *
 * A reader that resumes reports days that it gets out of order. Unless a reader has reported that or a loss, it ends
 * with the last confirmed value or dispose of each key. Retention excuses old orders. Damage excuses those that no
 * store has any more, but the reader must report them. A wrong clock excuses the last values. Days have
 * no order if no store has seen their handover.
 */
#include "tests/sim/failover/model.h"

#include "store/store.h"

#include <string.h>

/* After a fault, discovery and a store's start may take this long. */
#define RECOVERY_NS (3 * SECOND)
/* The longest that a slow reader leaves an order in its history. */
#define TAKE_NS (600 * MS)

static bool is_recent(int64_t since_ns)
{
	return now() - since_ns < RECOVERY_NS;
}

void ledger_write(const struct actor *gateway, int order)
{
	/* A store's first start is no fault, so `well_ns` leaves it out. */
	const bool is_early_restart = gateway->starts > 1 && is_recent(0);

	for (const struct actor *store = model.actors; store->role == STORE; store++)
		model.has_unseen_handover |= model.has_wrong_clock && store->process &&
					     (is_recent(store->well_ns) || is_early_restart);
	model.written = MAX(model.written, order);
	model.written_ns[order] = model.written_ns[order] ? model.written_ns[order] : now();
	if (day_of(order) >= day_of(model.written))
		return;
	model.has_overlap = model.is_contested[key_of(order)] = true;
	model.is_written_late[order] |= !model.confirmed_ns[order];
}

void ledger_confirm(int first, int last)
{
	for (int order = first; order <= last; order++) {
		if (model.confirmed_ns[order])
			continue;
		model.confirmed_ns[order] = now();
		model.has_late_day |= day_of(order) < day_of(model.written);
		model.is_written_late[order] |= day_of(order) < day_of(model.confirmed);
		model.confirmed = MAX(model.confirmed, order);
		totals->confirmed++;
		trace(NULL, "%d is confirmed", order);
	}
}

static bool wants(const struct actor *reader, int order)
{
	return !is_dispose(order) &&
	       (!model.is_filtered || reader->role >= RECORDER || order % 3 != 1);
}

/* A dispose hides the earlier samples of a plain writer from readers that do not resume. A slow listener
 * reports a stream's sample as lost if a later day's dispose has overtaken it. A store that doubts
 * the order may take an earlier dispose for the later change. */
static bool is_hidden(const struct actor *reader, int order)
{
	const int next_day = (day_of(order) + 1) * model.day_orders + 1;
	const int first = model.is_stream ? next_day : order + 1;

	if (model.is_stream && (reader->role != LISTENER || !reader->has_reported ||
				(model.audits && !reader->has_doubts)))
		return false;
	for (int later = reader->has_doubts ? 1 : first; later <= model.written; later++)
		if (is_dispose(later) && key_of(later) == key_of(order) && reader->role != RESUMER)
			return true;
	return false;
}

static bool has_expired(int order)
{
	return !model.keeps_last && model.max_age_ns != APUS_INFINITE_NS &&
	       now() - model.written_ns[order] > model.max_age_ns;
}

/* A volatile reader starts each stream at the first number that it hears, and others behind retention. */
static bool is_before_start(const struct actor *reader, int order)
{
	for (int earlier = day_of(order) * model.day_orders + 1; earlier < order; earlier++)
		if (reader->has[earlier])
			return false;
	for (int earlier = 1; earlier < order && reader->role == RESUMER; earlier++)
		if (reader->has[earlier])
			return false;
	return reader->is_volatile || has_expired(order);
}

static bool note_order(void *orders, const struct row *row)
{
	*(int64_t *)orders |= INT64_C(1) << order_at(row->sample.source_time_ns);
	return true;
}

/* A bit for each. */
static int64_t stored_orders(const struct actor *store)
{
	struct database *d = store->store ? &store->store->database : NULL;
	int64_t orders = 0;

	for (const struct topic_version *version = d ? d->versions : NULL; version;
	     version = version->next)
		database_visit(d, version->id, 0, d->last_id, note_order, &orders);
	return orders;
}

void ledger_commit(struct actor *store)
{
	store->committed |= stored_orders(store);
}

void ledger_check_stored(const struct actor *a, int order, int stores)
{
	int64_t proof = INT64_C(1) << order;
	int count = 0;

	/* A store may never get a value that its KEEP_LAST writer has replaced, so a later one of that stream counts too. */
	for (int later = order + 1;
	     model.keeps_last && later < 63 && day_of(later) == day_of(order); later++)
		proof |= INT64_C(1) << later;
	for (struct actor *store = model.actors; store->role == STORE; store++) {
		ledger_commit(store);
		count += ((store->committed & proof) != 0) +
			 ((store->committed_before & proof) != 0);
	}
	if (count < stores)
		fail(a, "takes order %d for confirmed, but %d of %d stores have it", order, count,
		     stores);
}

/* True if damage may have taken the only copy. */
static bool is_destroyed(int order)
{
	if (!model.has_damage || model.quorum > 1)
		return false;
	EACH_ACTOR (a)
		if (stored_orders(a) >> order & 1)
			return false;
	return true;
}

/* The order of runs also needs the stores to reach each other. */
static bool lacks_stores(const struct actor *reader, int order)
{
	int missing = 0;

	for (const struct actor *store = model.actors; store->role == STORE; store++) {
		bool is_missing =
			is_recent(store->well_ns) || is_recent(store->linked_ns[reader->idx]);

		for (int other = 0; other < model.stores && (!model.is_stream || day_of(ORDERS));
		     other++)
			is_missing |= is_recent(store->linked_ns[other]);
		missing += is_missing ||
			   (store->has_lost_disk && !(stored_orders(store) >> order & 1));
	}
	return missing >= model.quorum;
}

static void pass_over(struct actor *reader, int order, int next)
{
	const int64_t confirmed_ns = model.confirmed_ns[order];
	const bool is_hole = model.is_stream && day_of(order) == day_of(next);

	if (!wants(reader, order) || is_hidden(reader, order) || is_before_start(reader, order))
		return;
	reader->has_skipped |= is_hole;
	if (!is_hole &&
	    (reader->has_doubts || model.has_unseen_handover || model.is_written_late[order]))
		return;
	if (model.audits && reader->role == RESUMER && confirmed_ns && !reader->has_reported &&
	    !has_expired(order) && !model.has_overlap)
		fail(reader, "passes over order %d before it reports a loss", order);
	/* Only a reader that resumes waits for the stores whenever a writer follows another. */
	if (!confirmed_ns || now() - confirmed_ns < TAKE_NS || has_expired(order) ||
	    (!is_hole && reader->role != RESUMER && !(model.audits && reader->role == LISTENER)))
		return;
	if (!lacks_stores(reader, order) && !is_destroyed(order))
		fail(reader, "passes over the confirmed order %d", order);
	totals->excused++;
}

void ledger_deliver(struct actor *reader, int order)
{
	const int base = day_of(order) * model.day_orders;

	trace(reader, "gets %d", order);
	if (order < 1 || order > model.written || !wants(reader, order))
		fail(reader, "gets the wrong order %d", order);
	if (reader->role == VIEWER)
		return;
	if (reader->has[order])
		fail(reader, "gets order %d twice", order);
	for (int later = order; model.is_stream && later <= base + model.day_orders; later++)
		if (reader->has[later])
			fail(reader, "gets order %d after %d", order, later);
	reader->has[order] = true;
	if (model.keeps_last)
		return;
	for (int skipped = reader->last + 1; skipped < order; skipped++) {
		pass_over(reader, skipped, order);
		reader->is_excused[skipped] = true;
	}
	/* Only a reader that resumes is promised the order of successive writers. */
	reader->has_swapped |= reader->role == RESUMER && day_of(order) < day_of(reader->last) &&
			       !model.has_overlap && model.confirmed_ns[order];
	reader->last = MAX(reader->last, order);
	totals->delivered++;
}

void ledger_forget(struct actor *reader)
{
	memset(reader->has, 0, sizeof(reader->has));
	memset(reader->is_excused, 0, sizeof(reader->is_excused));
	memset(reader->values, 0, sizeof(reader->values));
	reader->last = 0;
	*reader->position = '\0';
	reader->has_reported = reader->has_skipped = reader->has_aged_out = false;
	reader->has_reported_late = reader->has_swapped = reader->has_doubts = false;
}

/* ---- the end ---- */

/* The first confirmed order that must still come, or 0. */
static int first_owed(const struct actor *reader)
{
	for (int order = 1; order <= ORDERS && reader->role != VIEWER && !model.keeps_last &&
			    !reader->has_aged_out;
	     order++) {
		if (!model.confirmed_ns[order] || !wants(reader, order) || reader->has[order] ||
		    is_hidden(reader, order) || is_before_start(reader, order) ||
		    (has_expired(order) && reader->role != RESUMER))
			continue;
		if (!reader->has_reported ||
		    !(reader->is_excused[order] || has_expired(order) || is_destroyed(order)))
			return order;
	}
	return 0;
}

static bool is_replaced(int order)
{
	for (int later = order + 1; later <= ORDERS; later++)
		if (key_of(later) == key_of(order) && model.written_ns[later])
			return true;
	return model.is_contested[key_of(order)];
}

static int first_unstored(const struct actor *store)
{
	const int64_t stored = stored_orders(store);

	for (int order = 1; order <= ORDERS && store->process; order++)
		if (model.confirmed_ns[order] && !(stored >> order & 1) && !has_expired(order) &&
		    !(model.keeps_last && (is_replaced(order) || model.has_wrong_clock)) &&
		    !is_destroyed(order))
			return order;
	return 0;
}

/* The first confirmed order that is the last of its key, and not the reader's state; or 0. */
static int first_unapplied(const struct actor *reader)
{
	if (reader->role == RECORDER || reader->is_volatile || reader->has_reported_late ||
	    reader->has_doubts || model.has_wrong_clock ||
	    (reader->has_reported &&
	     (!model.keeps_last || (reader->role == RESUMER && !model.audits))))
		return 0;
	for (int order = 1; order <= ORDERS; order++)
		if (model.confirmed_ns[order] && !is_replaced(order) && !has_expired(order) &&
		    (is_dispose(order) || wants(reader, order)) &&
		    reader->values[key_of(order)] != (is_dispose(order) ? 0 : order) &&
		    !is_destroyed(order))
			return order;
	return 0;
}

/* Returns what an actor has yet to do, or NULL. */
static const char *shortfall(const struct actor *a, int *order_out)
{
	if (a->role == GATEWAY)
		return NULL;
	if ((*order_out = a->role == STORE ? first_unstored(a) : first_owed(a)))
		return "never gets the confirmed order";
	if (a->role != STORE && (*order_out = first_unapplied(a)))
		return "does not end with the state of order";
	*order_out = a->last;
	if (a->has_skipped && !a->has_reported)
		return "has skipped orders in silence, below";
	if (a->has_swapped && !a->has_reported_late && !a->has_doubts && !a->has_reported &&
	    !model.has_late_day && !model.has_unseen_handover)
		return "has swapped days in silence, below order";
	return NULL;
}

bool ledger_is_settled(bool is_final)
{
	EACH_ACTOR (a) {
		int order = 0;
		const char *what = shortfall(a, &order);

		if (what && is_final)
			fail(a, "%s %d", what, order);
		if (what)
			return false;
	}
	return true;
}
