/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a restore learns from the file that it replaces; see sql.h. That file names the samples that the backup
 * lacks. They count as lost until another store supplies them, so their place needs no gap of unknown size.
 */
#include "store/database/sql.h"

#include <sys/stat.h>

#include "toolkit/common/terminal.h"

/* One place in both files. */
struct comparison {
	struct database *previous, *d;
	struct topic_version *version; /* of `d` */
	bool has_gap, needs_gap;
};

static void lose(const struct comparison *c, const struct apus_guid *origin, int64_t first,
		 int64_t last)
{
	database_add_gone(c->d, c->version, database_edit_origin(c->d, c->version, origin),
			  (struct apus_range){first, last});
}

/* No store copies best-effort samples, and no reader misses those with a lifespan. */
static bool can_be_lost(const struct topic_version *version)
{
	return version->publication.qos.reliability == APUS_RELIABLE &&
	       version->publication.qos.lifespan_ns == APUS_INFINITE_NS;
}

static void compare_origin(void *comparison, const struct origin *had)
{
	struct comparison *c = comparison;
	struct origin *o;

	/* A gap also stands for the disposes that the previous file has forgotten. */
	if (!can_be_lost(c->version) || (c->has_gap && (had->depth || had->first_value_id))) {
		c->needs_gap |=
			had->last_id > database_origin(c->d, c->version, &had->guid).last_id;
		return;
	}
	o = database_edit_origin(c->d, c->version, &had->guid);
	if (!o->heard_seq) {
		o->first_logical_time = had->first_logical_time;
		o->ended_ns = had->ended_ns;
		o->depth = had->depth;
	}
	raise_to(&o->last_logical_time, had->last_logical_time);
	raise_to(&o->last_time_ns, had->last_time_ns);
	if (had->removed_seq > o->removed_seq && !database_span_above(c->d, o, 0).first_seq) {
		o->removed_seq = had->removed_seq;
		o->removed_time_ns = had->removed_time_ns;
	}
	if (had->removed_seq)
		lose(c, &had->guid, 1, had->removed_seq);
	for (struct span s = {0};
	     (s = database_span_above(c->previous, had, s.last_seq)).first_seq;)
		lose(c, &had->guid, s.first_seq, s.last_seq);
	for (struct apus_range r = {0}; (r = database_missing(c->previous, had, r.last)).first;)
		lose(c, &had->guid, r.first, r.last);
}

static bool lose_value(void *comparison, const struct row *row)
{
	if (!(row->flags & ROW_STANDBY))
		lose(comparison, &row->sample.writer, row->sample.seq, row->sample.seq);
	return true;
}

/* Only the file from which the backup was made knows all that has followed. Their row ids agree. */
static void compare_place(struct comparison *c, const struct topic_version *place)
{
	const struct origin last = database_before_gap(c->d, c->version),
			    had = database_origin(c->previous, place, &last.guid);

	c->has_gap = database_gap(c->d, c->version) != 0;
	c->needs_gap = had.first_id != last.first_id || had.last_id < last.last_id;
	database_visit_origins(c->previous, place, 0, compare_origin, c);
	if (!c->has_gap && can_be_lost(place))
		database_visit_other_values(c->previous, place, 0, lose_value, c);
	origins_save(c->d);
	if (!c->needs_gap && !c->previous->failed)
		database_set_gap(c->d, c->version, database_gap(c->previous, place));
}

void previous_compare(struct database *d, struct catalog *catalog)
{
	struct database previous = {.path = d->path, .lock_fd = -1};
	struct stat status;

	if (stat(d->path, &status) != 0 || !status.st_size || !samples_init(d) || !origins_init(d))
		return;
	if (sql_connect(&previous, d->path, SQLITE_OPEN_READONLY) &&
	    sql_execute(&previous, "BEGIN") && schema_version(&previous) == DATABASE_VERSION &&
	    origins_init(&previous))
		file_load(&previous, catalog);
	for (const struct topic_version *s = previous.versions; s && !previous.failed;
	     s = s->next) {
		struct comparison c = {&previous, d};

		if (s->id == s->place && s->publication.qos.durability == APUS_PERSISTENT &&
		    (c.version = database_version(d, &s->publication, s->type, s->ros_hash)))
			compare_place(&c, s);
	}
	/* Without its log, that file does not know all that has followed. */
	if (disk_lacks_wal(&previous) || (!previous.failed && wal_is_damaged(&previous)))
		gaps_open(d);
	if (previous.failed)
		complain("the restore goes on, but cannot tell which samples the backup lacks");
	database_close(&previous);
}
