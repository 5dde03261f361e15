/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the model demands of each reader; see model.h.
 *
 * No order comes twice, a stream never goes back, and no hole goes unreported. A reader passes over an order
 * only if that is not confirmed yet, or if as many stores as confirm an order are out of its reach
 * or have lost it with their disk. In the end each store has each confirmed order once.
 */
#include "tests/sim/failover/model.h"

#include "tools/store/database/sql.h"
#include "tools/store/store.h"

#include <string.h>

/* After a fault, discovery and a store's start may take this long. */
#define RECOVERY_NS (3 * SECOND)
/* The longest that a slow reader leaves an order in its history. */
#define TAKE_NS (600 * MS)

void ledger_confirm(int first, int last)
{
	for (int order = first; order <= last; order++) {
		if (model.confirmed_ns[order])
			continue;
		model.confirmed_ns[order] = now();
		totals->confirmed++;
		trace(NULL, "%d is confirmed", order);
	}
}

static bool wants(const struct actor *reader, int order)
{
	return !model.is_filtered || reader->role == RECORDER || order % 3 != 1;
}

static bool is_recent(int64_t since_ns)
{
	return now() - since_ns < RECOVERY_NS;
}

/* An order's first byte follows the header and a string of one letter. */
static bool note_order(void *orders, const struct row *row)
{
	*(int64_t *)orders |= INT64_C(1) << ((const uint8_t *)row->sample.payload)[12];
	return true;
}

/* A bit for each. */
static int64_t stored_orders(const struct actor *store)
{
	struct database *d = store->store ? &store->store->database : NULL;
	int64_t orders = 0;

	for (const struct shelf *shelf = d ? d->shelves : NULL; shelf; shelf = shelf->next)
		database_visit(d, shelf->id, 0, d->last_id, note_order, &orders);
	return orders;
}

/* The order of runs also needs the stores to reach each other. */
static bool lacks_stores(const struct actor *reader, int order)
{
	int missing = 0;

	for (const struct actor *store = model.actors; store->role == STORE; store++) {
		bool is_missing =
			is_recent(store->well_ns) || is_recent(store->linked_ns[reader->idx]);

		for (int other = 0; other < model.stores && !model.is_stream; other++)
			is_missing |= is_recent(store->linked_ns[other]);
		missing += is_missing ||
			   (store->has_lost_disk && !(stored_orders(store) >> order & 1));
	}
	return missing >= model.quorum;
}

static void pass_over(struct actor *reader, int order)
{
	const int64_t confirmed_ns = model.confirmed_ns[order];

	/* A recorder takes the runs of plain writers as they come. */
	if (!wants(reader, order) || (!model.is_stream && reader->role == RECORDER))
		return;
	reader->has_skipped |= model.is_stream && (reader->last || reader->role == RESUMER);
	reader->is_excused[order] = true;
	if (!confirmed_ns || now() - confirmed_ns < TAKE_NS ||
	    (reader->is_volatile && !reader->last))
		return;
	if (!lacks_stores(reader, order))
		fail(reader, "passes over the confirmed order %d", order);
	totals->excused++;
}

void ledger_deliver(struct actor *reader, int order)
{
	trace(reader, "gets %d", order);
	if (order < 1 || order > model.written || !wants(reader, order))
		fail(reader, "gets the wrong order %d", order);
	if (reader->has[order])
		fail(reader, "gets order %d twice", order);
	if (order < reader->last && model.is_stream)
		fail(reader, "gets order %d after %d", order, reader->last);
	for (int skipped = reader->last + 1; skipped < order; skipped++)
		pass_over(reader, skipped);
	reader->has[order] = true;
	reader->last = MAX(reader->last, order);
	totals->delivered++;
}

void ledger_forget(struct actor *reader)
{
	memset(reader->has, 0, sizeof(reader->has));
	memset(reader->is_excused, 0, sizeof(reader->is_excused));
	reader->last = 0;
	reader->has_reported = reader->has_skipped = false;
}

/* The first confirmed order that must still come, or 0. */
static int first_owed(const struct actor *reader)
{
	for (int order = 1; order <= ORDERS && (reader->last || !reader->is_volatile); order++)
		if (model.confirmed_ns[order] && wants(reader, order) && !reader->has[order] &&
		    !(reader->is_excused[order] && (model.is_stream || reader->has_reported)))
			return order;
	return 0;
}

static int first_unstored(const struct actor *store)
{
	const int64_t stored = stored_orders(store);

	for (int order = 1; order <= ORDERS; order++)
		if (model.confirmed_ns[order] && !(stored >> order & 1))
			return order;
	return 0;
}

bool ledger_is_settled(bool is_final)
{
	bool is_settled = true;

	EACH_ACTOR (a) {
		const int owed = a->role == STORE     ? first_unstored(a)
				 : a->role == GATEWAY ? 0
						      : first_owed(a);
		const bool is_silent = a->has_skipped && !a->has_reported;

		if (is_final && owed)
			fail(a, "never gets the confirmed order %d", owed);
		if (is_final && is_silent)
			fail(a, "has skipped orders in silence");
		is_settled &= !owed && !is_silent;
	}
	return is_settled;
}
