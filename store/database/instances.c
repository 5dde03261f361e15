/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The latest row and the last dispose of each instance; see sql.h.
 *
 * An instance that has only values is described by its newest value. The others have a row in the table
 * `instances`. Writing that row with each commit would cost a page for each key, so the changes stay in
 * memory until a checkpoint. A store that starts reads the blocks since the last checkpoint again.
 */
#include "store/database/sql.h"

#define SLOT_BITS     18
#define SLOT_COUNT    (1U << SLOT_BITS)
#define INSTANCES_MAX (SLOT_COUNT / 2)
#define DIRTY_MAX     (INSTANCES_MAX / 8 * 7)
/* The most that a start reads again. */
#define UNINDEXED_BYTES (INT64_C(256) << 20)

struct instances {
	uint32_t count, dirty_count;
	unsigned
		slot_bits; /* few instances use few slots, which then stay in the processor's cache */
	uint32_t epoch;    /* advances when values are deleted */
	bool has_dirty_alias;
	int64_t saved_count; /* about the size of the table */
	int64_t swept_rows;  /* d->removed_rows at the last sweep */
	struct instance *recent;
	uint32_t slots[SLOT_COUNT]; /* 1 plus an index into `at`, with linear probing; 0: free */
	struct instance *sorted[INSTANCES_MAX];
	struct instance at[INSTANCES_MAX];
};

bool instances_init(struct database *d)
{
	d->instances = sql_allocate(d, sizeof(*d->instances));
	if (d->instances)
		d->instances->slot_bits = 8;
	return d->instances;
}

/* ---- the cache ---- */

static bool is_named(const struct instance *i, int64_t place, const uint8_t *key)
{
	return memcmp(i->latest.instance, key, APUS_KEY_HASH_BYTES) == 0 &&
	       i->version->place == place;
}

static uint32_t *slot_of(struct instances *all, int64_t place, const uint8_t *key)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15);
	uint64_t words[2], idx;

	memcpy(words, key, sizeof(words));
	idx = (words[0] + (uint64_t)place) * golden;
	idx = ((idx ^ idx >> 32) + words[1]) * golden;
	idx = (idx ^ idx >> 32) * golden >> (64 - all->slot_bits);
	/* A new row changes all of its instance, so those cache misses may as well overlap. */
	for (size_t at = 0; all->slots[idx] && at < sizeof(struct instance); at += 64)
		__builtin_prefetch((const char *)&all->at[all->slots[idx] - 1] + at, 1);
	while (all->slots[idx] && !is_named(&all->at[all->slots[idx] - 1], place, key))
		idx = (idx + 1) & ((1U << all->slot_bits) - 1);
	return &all->slots[idx];
}

/* Doubles the slots, or at the limit drops the instances that the file has. */
static void make_room(struct database *d)
{
	struct instances *all = d->instances;

	if (all->slot_bits < SLOT_BITS) {
		all->slot_bits++;
	} else {
		samples_flush(d);
		all->count = 0;
		for (const struct instance *i = all->at; i < all->at + INSTANCES_MAX; i++)
			if (i->is_dirty)
				all->at[all->count++] = *i;
	}
	memset(all->slots, 0, sizeof(all->slots[0]) << all->slot_bits);
	for (uint32_t i = 0; i < all->count; i++)
		*slot_of(all, all->at[i].version->place, all->at[i].latest.instance) = i + 1;
}

static void take_row(struct instance *i, const struct row *row)
{
	const struct apus_raw_sample *c = &row->sample;
	const bool is_late = row->flags & ROW_LATE;

	if (c->key_hash) {
		memcpy(i->alias, c->key_hash, sizeof(i->alias));
		i->has_alias = true;
	}
	if (c->kind & APUS_DISPOSE) {
		raise_to(&i->disposed_time_ns, c->source_time_ns);
		raise_to(&i->disposed_id, is_late ? 0 : row->id);
	}
	if (is_late || row->id <= i->latest.id || (c->key_only && c->kind == APUS_UNREGISTER))
		return;
	i->latest = *row;
	i->latest.sample.payload = i->latest.sample.key_hash = NULL;
}

static void load(struct database *d, struct instance *i, const struct topic_version *version,
		 const uint8_t *key)
{
	static const char saved[] = "SELECT * FROM instances WHERE place = ? AND instance = ?";
	static const char newest[] = "SELECT " ROW_COLUMNS ", expires, hash, checksum FROM samples"
				     " WHERE place = ? AND instance = ? ORDER BY id DESC LIMIT 1";
	struct instance found = {version, .disposed_time_ns = INT64_MIN,
				 .epoch = d->instances->epoch};
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, saved, version->place), 2, key);
	struct row row;

	while (d->instances->saved_count && sql_next_sound(d, s, INSTANCE_CHECKSUM)) {
		samples_read(s, &row);
		take_row(&found, &row);
		sql_read_numbers(s, 11,
				 (int64_t *const[]){&found.logged_id, &found.disposed_id,
						    &found.disposed_time_ns, NULL});
	}
	s = sql_bind_id(STATEMENT(d, newest, version->place), 2, key);
	while (!found.logged_id && sql_next_sound(d, s, VALUE_CHECKSUM)) {
		samples_read(s, &row);
		take_row(&found, &row);
	}
	memcpy(found.latest.instance, key, APUS_KEY_HASH_BYTES);
	*i = found;
}

struct instance *instances_find(struct database *d, const struct topic_version *version,
				const uint8_t *key)
{
	struct instances *all = d->instances;
	struct instance *i = all->recent;
	uint32_t *slot;

	if (i && is_named(i, version->place, key))
		return i;
	if (all->count == 1U << (all->slot_bits - 1))
		make_room(d);
	slot = slot_of(all, version->place, key);
	i = &all->at[*slot ? *slot - 1 : all->count];
	if (!*slot || (!i->logged_id && i->epoch != all->epoch))
		load(d, i, version, key);
	*slot = *slot ? *slot : ++all->count;
	return all->recent = i;
}

void instances_invalidate(struct database *d)
{
	d->instances->epoch++;
	d->instances->recent = NULL;
}

void instances_add_keys(struct database *d)
{
	const struct instances *all = d->instances;

	for (const struct instance *i = all->at; i < all->at + all->count; i++)
		if (i->latest.id)
			places_add_key(d, i->version->place, i->latest.instance);
}

void instances_apply(struct database *d, struct instance *instance, const struct row *row)
{
	const int64_t tombstone_id =
		instance->latest.flags & ROW_TOMBSTONE ? instance->latest.id : 0;

	if (!instance->latest.id)
		places_add_key(d, instance->version->place, row->instance);
	take_row(instance, row);
	if (row->log != ROW_VALUE)
		raise_to(&instance->logged_id, row->id);
	if (tombstone_id && tombstone_id != instance->latest.id) {
		sql_run(d, STATEMENT(d, "DELETE FROM samples WHERE id = ?", tombstone_id));
		instances_save(d, instance);
	}
	if (instance->latest.flags & ROW_TOMBSTONE)
		raise_to(&d->ended_id, instance->logged_id);
	if (row->log == ROW_VALUE)
		return;
	d->instances->has_dirty_alias |= row->sample.key_hash != NULL;
	d->instances->dirty_count += !instance->is_dirty;
	instance->is_dirty = true;
}

/* ---- the table ---- */

void instances_save(struct database *d, struct instance *instance)
{
	sqlite3_stmt *s;

	if (!instance->logged_id)
		return;
	s = samples_bind(d, "REPLACE INTO instances VALUES (" SUMMED(SQL_14) ")", instance,
			 &instance->latest);
	sqlite3_bind_int64(s, 12, instance->logged_id);
	sqlite3_bind_int64(s, 13, instance->disposed_id);
	sqlite3_bind_int64(s, 14, instance->disposed_time_ns);
	sql_run(d, s);
	d->instances->saved_count++;
}

static void count_saved(struct database *d)
{
	d->instances->saved_count = sql_number(d, "SELECT count(*) FROM instances");
}

static int64_t floor_of(struct database *d, const struct topic_version *version)
{
	static const char sql[] =
		"SELECT coalesce(min((SELECT first_id FROM blocks WHERE shelf = +s.id ORDER BY id)), ?)"
		" FROM shelves s WHERE place = ?";

	blocks_close_all(d);
	return sql_run(d, STATEMENT(d, sql, d->last_id + 1, version->place));
}

static void find_floors(struct database *d)
{
	for (struct topic_version *version = d->versions; version; version = version->next)
		version->floor_id = floor_of(d, version);
}

bool database_is_logged(struct database *d, const struct topic_version *version,
			const uint8_t *instance)
{
	const int64_t id = instances_find(d, version, instance)->logged_id;

	return id && id >= floor_of(d, version);
}

/* A sweep reads the whole table, so it waits until it can pay for that. */
void instances_sweep(struct database *d)
{
	struct instances *all = d->instances;

	if (!all->saved_count || d->removed_rows - all->swept_rows <= all->saved_count / 8)
		return;
	find_floors(d);
	for (const struct topic_version *version = d->versions; version; version = version->next)
		sql_run(d, STATEMENT(d, "DELETE FROM instances WHERE place = ? AND logged_id < ?",
				     version->place, version->floor_id));
	all->swept_rows = d->removed_rows;
	count_saved(d);
}

static int compare_keys(const void *a, const void *b)
{
	const struct instance *x = *(struct instance *const *)a, *y = *(struct instance *const *)b;

	return memcmp(x->latest.instance, y->latest.instance, APUS_KEY_HASH_BYTES);
}

/* In the order of their keys, the instances change each page once. */
static void save_dirty(struct database *d, int64_t indexed_id)
{
	struct instances *all = d->instances;
	size_t count = 0;

	find_floors(d);
	for (struct instance *i = all->at; i < all->at + all->count; i++) {
		if (i->is_dirty && i->logged_id >= i->version->floor_id)
			all->sorted[count++] = i;
		i->is_dirty = false;
	}
	qsort(all->sorted, count, sizeof(struct instance *), compare_keys);
	for (size_t i = 0; i < count; i++)
		instances_save(d, all->sorted[i]);
	all->dirty_count = 0;
	all->has_dirty_alias = false;
	d->unindexed_bytes = 0;
	d->file.indexed_id = indexed_id;
	database_save_file(d);
}

void instances_checkpoint(struct database *d)
{
	if (d->instances->dirty_count >= DIRTY_MAX || d->unindexed_bytes >= UNINDEXED_BYTES)
		save_dirty(d, d->last_id);
}

struct recovery {
	struct database *d;
	const struct topic_version *version;
	int64_t done_id; /* the previous block */
};

static bool recover_row(void *recovery, const struct row *row)
{
	const struct recovery *r = recovery;

	instances_apply(r->d, instances_find(r->d, r->version, row->instance), row);
	if (r->d->instances->dirty_count >= DIRTY_MAX)
		save_dirty(r->d, r->done_id);
	return true;
}

void instances_recover(struct database *d)
{
	struct recovery r = {d, .done_id = d->file.indexed_id};
	sqlite3_stmt *s = STATEMENT(d, "SELECT * FROM blocks WHERE id > ?", r.done_id);

	count_saved(d);
	d->ended_id = sql_number(d, "SELECT max(logged_id) FROM instances WHERE" IS_TOMBSTONE);
	d->amended_id = sql_number(d, "SELECT max(id) FROM instances WHERE heard IS NOT NULL");
	for (struct block b; blocks_next(d, s, &b); r.done_id = b.id) {
		r.version = database_find_version(d, b.version);
		d->unindexed_bytes += b.data_bytes + BLOCK_COST_BYTES;
		if (!r.version || b.id > d->last_id)
			sql_corrupt(d, "a block has no topic or no writer");
		else if (!blocks_decode(d, s, &b, recover_row, &r))
			database_drop_damage(d);
	}
	instances_checkpoint(d);
}

/* ---- queries ---- */

const struct row *database_latest(struct database *d, const struct topic_version *version,
				  const uint8_t *instance)
{
	const struct row *row = &instances_find(d, version, instance)->latest;

	return row->id ? row : NULL;
}

void database_resolve_alias(struct database *d, const struct topic_version *version,
			    uint8_t *instance)
{
	static const char sql[] =
		"SELECT instance FROM samples WHERE place = ?1 AND alias = ?2 UNION ALL"
		" SELECT instance FROM instances WHERE place = ?1 AND alias = ?2";
	sqlite3_stmt *s;

	if (database_latest(d, version, instance))
		return;
	samples_flush(d);
	if (d->instances->has_dirty_alias)
		save_dirty(d, d->last_id);
	s = sql_bind_id(STATEMENT(d, sql, version->place), 2, instance);
	if (sql_next(d, s))
		sql_read_id(s, 0, instance);
	sqlite3_reset(s);
}

/* The id of a late row says nothing about its order. A dispose behind the latest row has a wrong clock. */
bool database_is_disposed(struct database *d, const struct topic_version *version,
			  const struct row *row)
{
	const struct instance *i = instances_find(d, version, row->instance);

	if (row->id != i->latest.id && i->latest.sample.kind & APUS_DISPOSE)
		return true;
	return row->flags & ROW_LATE
		       ? i->disposed_time_ns > row->sample.source_time_ns &&
				 i->disposed_time_ns <= i->latest.sample.source_time_ns
		       : i->disposed_id > row->id;
}

bool database_ends_instance(struct database *d, const struct topic_version *version,
			    const struct row *row)
{
	const struct instance *i = instances_find(d, version, row->instance);

	return i->logged_id == row->id && i->latest.flags & ROW_TOMBSTONE &&
	       i->latest.sample.kind & APUS_DISPOSE;
}

static void save_amended(struct database *d, struct instance *i)
{
	raise_to(&d->amended_id, i->logged_id);
	samples_update(d, i);
	instances_save(d, i);
}

void database_recall(struct database *d, const struct topic_version *version, struct row row)
{
	struct instance *i = instances_find(d, version, row.instance);
	const struct heard before = i->latest.heard;

	if (i->latest.id > 0 && row.sample.source_time_ns < i->latest.sample.source_time_ns) {
		const struct origin o = database_origin(d, version, &row.sample.writer);

		database_add_replaced(d, version, &i->latest,
				      &(struct heard){1, {{o.guid, o.removed_seq}}});
	}
	if (i->latest.heard.count > before.count ||
	    memcmp(i->latest.heard.writers, before.writers, sizeof(before.writers)) != 0)
		save_amended(d, i);
	if (i->latest.id)
		return;
	places_add_key(d, version->place, row.instance);
	row.id = i->logged_id = -1;
	row.version = version->id;
	row.sample.reception_time_ns = row.sample.source_time_ns;
	row.sample.payload = row.sample.key_hash = NULL;
	i->latest = row;
}

void database_amend(struct database *d, const struct topic_version *version,
		    const uint8_t *instance, const struct heard *heard)
{
	struct instance *i = instances_find(d, version, instance);

	i->latest.heard = *heard;
	save_amended(d, i);
}

bool database_is_latest(struct database *d, const struct topic_version *version,
			const struct row *row)
{
	const struct row *latest = database_latest(d, version, row->instance);

	return latest && latest->id == row->id;
}

struct row database_amended(struct database *d, const struct row *row)
{
	const struct topic_version *version = row->log && row->id <= d->amended_id
						      ? database_find_version(d, row->version)
						      : NULL;
	const struct row *latest = version ? database_latest(d, version, row->instance) : NULL;
	struct row amended = *row;

	if (latest && latest->id == row->id)
		amended.heard = latest->heard;
	return amended;
}

void database_flag(struct database *d, const struct topic_version *version, const uint8_t *instance,
		   enum row_flag flag)
{
	struct instance *i = instances_find(d, version, instance);

	i->latest.flags |= flag;
	save_amended(d, i);
}
