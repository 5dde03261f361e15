/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The changes that outlast retention, because an older value could otherwise return; see database.h.
 *
 * A tombstone belongs to no span. It names the writers whose values it has replaced, and goes when its instance gets
 * a later row. Feeds send tombstones behind the rows, with their original numbers; but see row_join_dispose().
 *
 * A tombstone is a *guard* if such a value is known: a live writer offers it, or the file has it. Any other
 * tombstone is a dispose that an absent store may have missed. The column `expires` tells the two classes apart,
 * so its index finds each.
 */
#include "store/database/sql.h"

#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define GUARD_NS (LASTING_NS - 1)
#define SPARE_NS (LASTING_NS - 2)
/* Guards take up to a quarter of --max-size, and the other tombstones half as much. */
#define GUARD_SHARE 4
#define GUARD_BYTES (INT64_C(16) << 20)
/* The size of a tombstone without its payload. */
#define ROW_BYTES 160
/* A feed with many disposes would spend its time on tombstones that soon go again. */
#define SPARES_PER_PERIOD 50000
#define PERIOD_NS         (60 * NS_PER_SEC)

/* A writer that the store has lost sight of may be frozen, so it counts for --keep-disposed. */
static bool may_return(struct database *d, const struct topic_version *version,
		       const struct row *row)
{
	for (uint32_t i = 0; i < row->heard.count; i++) {
		const struct origin o =
			database_topic_origin(d, version, &row->heard.writers[i].guid);

		if ((o.heard_seq && !o.ended_ns) ||
		    (o.depth && o.place == version->place && !(row->sample.kind & APUS_DISPOSE)) ||
		    (o.ended_ns > row->stored_ns &&
		     end_of(o.ended_ns, d->retention.disposed_ns) > session_wall_ns()))
			return true;
	}
	return false;
}

/* ---- limits ---- */

static int64_t room_of(const struct database *d, bool is_guard)
{
	const int64_t share = (int64_t)(d->retention.bytes / GUARD_SHARE);

	return (share && share < GUARD_BYTES ? share : GUARD_BYTES) / (is_guard ? 1 : 2);
}

static sqlite3_stmt *select_class(struct database *d, bool is_guard)
{
	return STATEMENT(d, "SELECT * FROM samples WHERE expires = ? ORDER BY id",
			 is_guard ? GUARD_NS : SPARE_NS);
}

static void give_up_guard(struct database *d, const struct row *guard)
{
	const struct topic_version *version = database_find_version(d, guard->version);

	for (uint32_t i = 0; version && i < guard->heard.count; i++) {
		const struct apus_sample_identity *old = &guard->heard.writers[i];
		const struct origin o = database_topic_origin(d, version, &old->guid);

		database_add_doubt(d, &o, APUS_FEED_DOUBTS_WRITER,
				   (struct apus_range){1, old->seq});
		if (o.place != version->place)
			database_add_doubt(d, &o, APUS_FEED_DOUBTS_VALUE,
					   (struct apus_range){old->seq, old->seq});
	}
	if (!d->tombstones.has_warned)
		complain(
			"warning: %s has no room for all changes that have replaced the values of running writers, so new "
			"readers may get such a value again; restart the writers that have given up their instances",
			d->path);
	d->tombstones.has_warned = true;
}

/* The sum reads the whole class, so it waits until the class may have grown by an eighth. */
static void limit_class(struct database *d, bool is_guard)
{
	static const char sql[] =
		"SELECT total(length(payload) + ?) FROM samples WHERE expires = ?";
	const int64_t room = room_of(d, is_guard);
	int64_t excess;
	sqlite3_stmt *s;

	if (d->tombstones.headroom_bytes[is_guard] > 0)
		return;
	d->tombstones.headroom_bytes[is_guard] = room / 8;
	excess = sql_run(d, STATEMENT(d, sql, ROW_BYTES, is_guard ? GUARD_NS : SPARE_NS)) - room;
	s = select_class(d, is_guard);
	for (struct row row; excess > 0 && sql_next_sound(d, s, VALUE_CHECKSUM);) {
		samples_read(s, &row);
		excess -= ROW_BYTES + sqlite3_column_bytes(s, VALUE_CHECKSUM + 1);
		if (is_guard)
			give_up_guard(d, &row);
		samples_delete(d, row.id);
	}
	sqlite3_reset(s);
}

void tombstones_limit(struct database *d)
{
	limit_class(d, false);
	limit_class(d, true);
}

static bool has_time_for_spare(struct database *d)
{
	if (session_now_ns() >= d->tombstones.period_end_ns) {
		d->tombstones.period_end_ns = session_deadline(PERIOD_NS);
		d->tombstones.spares = 0;
	}
	return d->tombstones.spares++ < SPARES_PER_PERIOD;
}

/* ---- adding ---- */

/* Makes a row its instance's latest. Returns the value for the column `expires`. */
static int64_t adopt(struct database *d, struct instance *i, struct row *row, bool is_guard)
{
	row->log = ROW_VALUE;
	row->flags |= ROW_TOMBSTONE;
	instances_apply(d, i, row);
	i->latest.flags |= i->latest.id == row->id ? ROW_TOMBSTONE : 0;
	instances_save(d, i);
	d->tombstones.headroom_bytes[is_guard] -= ROW_BYTES + row->sample.payload_bytes;
	return is_guard ? GUARD_NS : SPARE_NS;
}

static void add(struct database *d, const struct topic_version *version, struct row row,
		bool is_guard)
{
	struct instance *i = instances_find(d, version, row.instance);
	struct apus_raw_sample *c = &row.sample;
	struct apus_raw_key_forms key;
	int64_t expires_ns;

	if (c->kind & APUS_DISPOSE && !c->key_only) {
		const bool has_key = version->type && apus_raw_key(version->type, c, &key) == 0;

		c->payload = has_key ? key.payload : NULL;
		c->payload_bytes = has_key ? key.payload_bytes : 0;
		c->key_only = true;
	}
	c->reception_time_ns = row.stored_ns;
	expires_ns = adopt(d, i, &row, is_guard);
	samples_replace(d, i, &row, expires_ns);
}

/* The caller has verified the row's checksum. */
static void reclassify(struct database *d, const struct topic_version *version, struct row row,
		       bool is_guard)
{
	static const char sql[] =
		"UPDATE samples SET kind = ?2, expires = ?3, checksum = checksum(id, shelf, place, seq, source_time,"
		" stored_time, ?2, instance, writer, heard, alias, ?3, hash) WHERE id = ?1";
	const int64_t expires_ns =
		adopt(d, instances_find(d, version, row.instance), &row, is_guard);

	sql_run(d, STATEMENT(d, sql, row.id, row_kind(&row), expires_ns));
}

/* The version of a row that is its instance's latest, or else NULL. */
static const struct topic_version *version_of_latest(struct database *d, const struct row *row)
{
	const struct topic_version *version = database_find_version(d, row->version);

	return version && database_is_latest(d, version, row) && !(row->flags & ROW_STANDBY)
		       ? version
		       : NULL;
}

struct rescue {
	struct database *d;
	int64_t last_id;
	bool has_siblings;
};

static bool rescue_row(void *rescue, const struct row *stored)
{
	const struct rescue *r = rescue;
	struct database *d = r->d;
	struct row row = database_amended(d, stored);
	const bool is_spare =
		row.sample.kind & APUS_DISPOSE && d->file.met_ns && has_time_for_spare(d);
	const struct topic_version *version =
		is_spare || row.heard.count || r->has_siblings ? version_of_latest(d, &row) : NULL;
	const bool is_guard =
		version && (places_need(d, version, &row) || may_return(d, version, &row));

	if (version && (is_guard || is_spare))
		add(d, version, row, is_guard);
	return row.id != r->last_id;
}

/* Damage to a block that is about to go needs no repair. */
void tombstones_rescue(struct database *d, struct origin origin, const struct block *first)
{
	const int64_t damaged_id = d->damaged_id;
	const struct topic_version *version = database_find_version(d, first->version);
	struct rescue rescue = {d, first->id,
				version && places_are_in_reach(version, REACH_VALUES)};

	database_visit_log(d, &origin, 0, rescue_row, &rescue);
	d->damaged_id = damaged_id;
	tombstones_limit(d);
}

bool tombstones_keep(struct database *d, const struct row *dispose)
{
	const struct topic_version *version =
		dispose->heard.count ? version_of_latest(d, dispose) : NULL;
	const bool is_guard = version && may_return(d, version, dispose);

	/* ended.c can prove the end of a value to an absent store, but not that of a log. */
	if (!is_guard && !(version && d->file.met_ns &&
			   !database_origin(d, version, &dispose->heard.writers[0].guid).depth))
		return false;
	database_amend(d, version, dispose->instance, &dispose->heard);
	reclassify(d, version, *dispose, is_guard);
	return true;
}

static bool is_needed(struct database *d, const struct topic_version *version, struct row *row)
{
	return places_need(d, version, row) || may_return(d, version, row) ||
	       database_is_logged(d, version, row->instance);
}

/* The next start finds the highest row id among the origins. */
void database_copy_tombstone(struct database *d, struct topic_version *version, struct row *row)
{
	bool is_guard;

	samples_flush(d);
	blocks_close_all(d);
	d->tombstones.has_hashed |= (row->flags & ROW_HASHED) != 0;
	row->version = version->id;
	row->id = version->last_id = ++d->last_id;
	database_edit_origin(d, version, &row->sample.writer)->last_id = row->id;
	/* Places are copied in any order, so the file may have yet to learn of a writer in another one. */
	is_guard = !(row->sample.kind & APUS_DISPOSE) || is_needed(d, version, row) ||
		   database_has_stranger(d, version, &row->heard);
	add(d, version, *row, is_guard);
}

static bool has_expired(const struct topic_version *version, const struct row *row)
{
	return !row->sample.key_only &&
	       end_of(row->sample.source_time_ns, version->publication.qos.lifespan_ns) <=
		       session_wall_ns();
}

/* A file from before ROW_TOMBSTONE has guards without that flag. */
void tombstones_review(struct database *d)
{
	sqlite3_stmt *s = select_class(d, true);

	for (struct row row; sql_next_sound(d, s, VALUE_CHECKSUM);) {
		const struct topic_version *version;
		bool is_guard;

		samples_read(s, &row);
		version = version_of_latest(d, &row);
		is_guard = version && !has_expired(version, &row) && is_needed(d, version, &row);
		if (!version || (!is_guard && !(row.sample.kind & APUS_DISPOSE)))
			samples_delete(d, row.id);
		else if (!is_guard || !(row.flags & ROW_TOMBSTONE))
			reclassify(d, version, row, is_guard);
	}
}

/* ---- reading ---- */

void tombstones_load(struct database *d)
{
	d->tombstones.has_hashed = sql_run(
		d, STATEMENT(d, "SELECT 1 FROM samples WHERE expires IN (?, ?) AND" IS_HASHED,
			     GUARD_NS, SPARE_NS));
}

#define OF_TOPIC                                                               \
	" AND NOT" IS_HASHED " AND id > ?2 AND id <= ?3 AND +shelf IN (SELECT" \
	" id FROM shelves WHERE topic = (SELECT topic FROM shelves WHERE id = ?1))"

bool database_visit_tombstones(struct database *d, const struct topic_version *version,
			       struct apus_range ids, bool only_guards, row_fn *visit, void *user)
{
	static const char sql[] =
		"SELECT * FROM samples WHERE expires = ?4" OF_TOPIC " UNION ALL"
		" SELECT * FROM samples WHERE ?6 AND expires = ?5" OF_TOPIC " ORDER BY id";

	return samples_visit(d,
			     STATEMENT(d, sql, version->id, ids.first - 1, ids.last, GUARD_NS,
				       SPARE_NS, !only_guards),
			     visit, user);
}
