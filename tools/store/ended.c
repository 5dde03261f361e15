/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the instances that have ended while a store was away, after the others have forgotten the dispose.
 *
 * The others still know that the number of the old value is settled. A later value would have left a row of
 * the instance, so without one the instance has ended. mirror.c shows them the values in question, and
 * keeper.c writes a new dispose, which reaches stores and readers like any other.
 */
#include "tools/store/store.h"

bool ended_is_possible(struct database *d, const struct shelf *shelf, const struct row *value,
		       int64_t forgotten_wall_ns)
{
	if (value->sample.key_only || value->sample.kind & APUS_DISPOSE ||
	    value->flags & ROW_STANDBY ||
	    (value->stored_ns > forgotten_wall_ns &&
	     value->sample.source_time_ns > forgotten_wall_ns))
		return false;
	return database_is_latest(d, shelf, value);
}

/* Retention may have removed a logged dispose that is still the instance's latest change. */
static bool has_row(struct database *d, const struct shelf *shelf, const uint8_t *instance)
{
	const struct row *latest = instance ? database_latest(d, shelf, instance) : NULL;

	return latest && !(latest->sample.kind & APUS_DISPOSE &&
			   (latest->flags & ROW_REMNANT ||
			    latest->sample.seq <=
				    database_origin(d, shelf, &latest->sample.writer).removed_seq));
}

/* Without the type, the store has kept the value under its alias or in a log. */
bool ended_is_proven(struct database *d, const struct shelf *shelf, const struct row *value)
{
	const struct apus_raw_sample *c = &value->sample;
	const int64_t lifespan_ns = shelf->stream.qos.lifespan_ns;
	struct origin *o = database_edit_origin(d, shelf, &c->writer);

	if (has_row(d, shelf, value->instance) || has_row(d, shelf, c->key_hash) ||
	    (lifespan_ns != APUS_INFINITE_NS && c->source_time_ns <= wall_now_ns() - lifespan_ns))
		return false;
	return database_holds(d, o, c->seq) && !o->removed_seq &&
	       !database_span_above(d, o, 0).first_seq &&
	       !database_has_lost_value(d, shelf, c->source_time_ns);
}
