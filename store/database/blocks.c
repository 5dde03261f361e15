/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The blocks of the logs; see sql.h. A block has consecutive rows of one span, version and transaction. Each topic
 * has one open block, so a topic's blocks and values never overlap in their ids, while other topics may come
 * in between.
 */
#include "store/database/sql.h"

#include <endian.h>

#include <apus/stream.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "toolkit/common/terminal.h"
#include "toolkit/mcap/format.h"
#include "store/database/record.h"

/* A block is the unit of retention and of damage. A larger one would save little. */
#define BLOCK_ROWS   512
#define BLOCK_BYTES  32768
#define HEADER_BYTES 4 /* of a payload's encapsulation */

struct open_block {
	struct open_block *next;
	struct topic_version *owner;
	struct block block; /* count 0: it is empty */
	int64_t span_seq;   /* the first number of its span */
	int64_t first_stored_ns;
	struct row state;
	struct mcap_buffer data;
};

/* ---- hashes ---- */

/* Routes differ in their padding, which the encapsulation header counts. The store rewrites keys. */
uint32_t database_hash(const struct apus_raw_sample *change)
{
	const struct apus_raw_sample *c = change;
	const uint8_t *payload = c->payload;
	size_t bytes = c->key_only ? 0 : c->payload_bytes;

	while (bytes > HEADER_BYTES && payload[bytes - 1] == 0)
		bytes--;
	if (bytes <= HEADER_BYTES)
		return 1U + c->kind;
	return (uint32_t)XXH3_64bits(payload + HEADER_BYTES, bytes - HEADER_BYTES) | 8;
}

static int64_t add_to_digest(int64_t digest, const struct apus_raw_sample *change)
{
	const uint64_t seq = htole64((uint64_t)change->seq);

	return (int64_t)((uint64_t)digest +
			 XXH3_64bits_withSeed(&seq, sizeof(seq), database_hash(change)));
}

/* ---- writing ---- */

/* The format has one column for two fields. `is_gapless` is the lowest bit, and the time fills the others. */
static int64_t pack_order(const struct block *b)
{
	return b->out_of_order_ns / 2 * 2 + b->is_gapless;
}

static void unpack_order(struct block *b, int64_t column)
{
	b->is_gapless = column & 1;
	b->out_of_order_ns = column / 2 * 2;
}

static void insert(struct database *d, struct open_block *open)
{
	static const char sql[] = "INSERT OR FAIL INTO blocks VALUES (" SUMMED(SQL_17) ", ?18)";
	struct block *b = &open->block;
	sqlite3_stmt *s;

	if (b->count == 0)
		return;
	s = STATEMENT(d, sql, b->id, b->first_id, b->version, b->place, b->first_seq, b->last_seq,
		      b->position, b->count, b->digest_before, b->digest, b->last_time_ns,
		      b->stored_ns, b->expires_ns, pack_order(b));
	if (b->expires_ns == INT64_MAX)
		sqlite3_bind_null(s, 13);
	sql_bind_id(s, 15, &b->origin);
	sqlite3_bind_int64(s, 16, b->own_time_ns);
	sqlite3_bind_int64(s, 17, sql_hash(open->data.data, open->data.bytes));
	sqlite3_bind_blob64(s, 18, open->data.data, open->data.bytes, SQLITE_STATIC);
	sql_run(d, s);
	d->unindexed_bytes += (int64_t)open->data.bytes + BLOCK_COST_BYTES;
	open->data.bytes = 0;
	b->count = 0;
}

void blocks_close(struct database *d, const struct topic_version *version)
{
	if (version->first_of_topic->open)
		insert(d, version->first_of_topic->open);
}

void blocks_close_all(struct database *d)
{
	for (struct open_block *open = d->open_blocks; open; open = open->next)
		insert(d, open);
	blocks_free(d);
}

void blocks_free(struct database *d)
{
	for (struct open_block *open; (open = d->open_blocks);) {
		d->open_blocks = open->next;
		open->owner->open = NULL;
		free(open->data.data);
		free(open);
	}
}

static struct open_block *open_block_of(struct database *d, struct topic_version *owner)
{
	if (!owner->open && (owner->open = sql_allocate(d, sizeof(*owner->open)))) {
		owner->open->owner = owner;
		owner->open->next = d->open_blocks;
		d->open_blocks = owner->open;
	}
	return owner->open;
}

/* The rows of a block differ in their ages by a second at most. */
static bool continues(const struct open_block *open, const struct span *span, const struct row *row)
{
	const struct block *b = &open->block;

	return b->count && b->count < BLOCK_ROWS && open->data.bytes < BLOCK_BYTES &&
	       b->version == row->version && same_guid(&b->origin, &row->sample.writer) &&
	       open->span_seq == span->first_seq &&
	       (uint64_t)row->stored_ns - (uint64_t)open->first_stored_ns + NS_PER_SEC / 2 <
		       NS_PER_SEC;
}

static void begin(struct open_block *open, const struct origin *o, const struct span *span,
		  const struct row *row)
{
	open->block = (struct block){.first_id = row->id,
				     .version = row->version,
				     .place = o->place,
				     .first_seq = row->sample.seq,
				     .position = span->end_position,
				     .digest_before = span->digest,
				     .is_gapless = row->log == ROW_GAPLESS,
				     .origin = o->guid};
	open->span_seq = span->first_seq;
	open->first_stored_ns = row->stored_ns;
	open->state = (struct row){0};
}

void blocks_add(struct database *d, const struct topic_version *version, struct origin *edited,
		const struct row *row, int64_t from)
{
	const struct apus_raw_sample *c = &row->sample;
	struct span *span = database_cover(d, edited, from, c->seq);
	struct open_block *open = open_block_of(d, version->first_of_topic);
	struct block *b;
	uint8_t *at;

	if (!open || d->failed)
		return;
	if (!continues(open, span, row)) {
		insert(d, open);
		begin(open, edited, span, row);
	}
	at = mcap_extend(&open->data, RECORD_HEAD_BYTES + (size_t)c->payload_bytes);
	if (!at) {
		complain("no memory");
		d->failed = true;
		return;
	}
	open->data.bytes = (size_t)(record_write(at, &open->state, row) - open->data.data);
	b = &open->block;
	b->id = row->id;
	b->last_seq = c->seq;
	span->end_position = b->position + ++b->count;
	if (apus_guid_is_stream(&c->writer))
		b->digest = span->digest = add_to_digest(span->digest, c);
	raise_to(&edited->last_time_ns, c->source_time_ns);
	b->last_time_ns = edited->last_time_ns;
	raise_to(&b->own_time_ns, c->source_time_ns);
	if (row->is_out_of_order && !b->out_of_order_ns)
		b->out_of_order_ns = c->source_time_ns > 2 ? c->source_time_ns : 2;
	if (row->is_out_of_order)
		d->out_of_order_id = row->id;
	raise_to(&b->stored_ns, row->stored_ns);
	raise_to(&b->expires_ns, end_of(c->source_time_ns, version->publication.qos.lifespan_ns));
}

/* ---- reading ---- */

bool blocks_next(struct database *d, sqlite3_stmt *s, struct block *block_out)
{
	struct block *b = block_out;

	if (!sql_next_sound(d, s, BLOCK_CHECKSUM))
		return false;
	sql_read_numbers(s, 0,
			 (int64_t *const[]){&b->id, &b->first_id, &b->version, &b->place,
					    &b->first_seq, &b->last_seq, &b->position, &b->count,
					    &b->digest_before, &b->digest, &b->last_time_ns,
					    &b->stored_ns, &b->expires_ns, NULL});
	if (sqlite3_column_type(s, 12) == SQLITE_NULL)
		b->expires_ns = INT64_MAX;
	unpack_order(b, sqlite3_column_int64(s, 13));
	sql_read_id(s, 14, &b->origin);
	b->own_time_ns = sqlite3_column_int64(s, 15);
	b->data_bytes = sqlite3_column_bytes(s, BLOCK_CHECKSUM + 1);
	return true;
}

bool blocks_first(struct database *d, sqlite3_stmt *s, struct block *block_out)
{
	const bool is_found = blocks_next(d, s, block_out);

	sqlite3_reset(s);
	return is_found;
}

sqlite3_stmt *blocks_from(struct database *d, const struct origin *origin, int64_t seq)
{
	static const char sql[] =
		"SELECT * FROM blocks WHERE place = ? AND last_seq >= ? AND writer = ? ORDER BY last_seq";

	blocks_close_all(d);
	return sql_bind_id(STATEMENT(d, sql, origin->place, seq), 3, &origin->guid);
}

bool blocks_decode(struct database *d, sqlite3_stmt *s, const struct block *block, row_fn *visit,
		   void *user)
{
	struct row row = {.version = block->version,
			  .sample.writer = block->origin,
			  .stored_ns = block->stored_ns};
	const uint8_t *data = sqlite3_column_blob(s, BLOCK_CHECKSUM + 1);
	const uint8_t *at = sql_has_sound_data(s, BLOCK_CHECKSUM) ? data : NULL;

	while (at && (at = record_read(at, data + block->data_bytes, &row))) {
		if (!visit(user, &row))
			return false;
		if (at == data + block->data_bytes)
			return true;
	}
	d->damaged_id = block->id;
	return false;
}

bool database_visit_log(struct database *d, const struct origin *origin, int64_t seq, row_fn *visit,
			void *user)
{
	sqlite3_stmt *s = blocks_from(d, origin, seq);
	bool more = true;

	for (struct block b; more && blocks_next(d, s, &b);)
		more = blocks_decode(d, s, &b, visit, user);
	sqlite3_reset(s);
	return more && !d->failed;
}

void database_visit_block(struct database *d, const struct origin *origin, int64_t seq, int64_t id,
			  row_fn *visit, void *user)
{
	static const char sql[] =
		"SELECT * FROM blocks INDEXED BY blocks_by_origin"
		" WHERE place = ? AND last_seq > ? AND id > ? AND writer = ? ORDER BY last_seq";
	sqlite3_stmt *s = sql_bind_id(STATEMENT(d, sql, origin->place, seq, id), 4, &origin->guid);
	struct block b;

	if (blocks_next(d, s, &b))
		blocks_decode(d, s, &b, visit, user);
	sqlite3_reset(s);
}

void blocks_find_out_of_order(struct database *d)
{
	sql_execute(
		d,
		"CREATE INDEX IF NOT EXISTS tangled_blocks ON blocks (shelf, is_gapless) WHERE is_gapless > 1");
	d->out_of_order_id = sql_number(
		d, "SELECT max(id) FROM blocks INDEXED BY tangled_blocks WHERE is_gapless > 1");
}

struct out_of_order database_first_out_of_order(struct database *d,
						const struct topic_version *version,
						int64_t after_id, int64_t time_ns)
{
	static const char sql[] =
		"SELECT id, is_gapless / 2 * 2 FROM blocks INDEXED BY tangled_blocks"
		" WHERE shelf = ? AND id > ? AND is_gapless >= ? AND is_gapless > 1 ORDER BY is_gapless LIMIT 1";
	struct out_of_order found = {INT64_MAX, INT64_MAX};

	for (sqlite3_stmt *s = STATEMENT(d, sql, version->id, after_id, time_ns); sql_next(d, s);)
		sql_read_numbers(s, 0, (int64_t *const[]){&found.id, &found.time_ns, NULL});
	return found;
}

/* Bisects a span, in which last_time_ns rises. Returns a row id, or INT64_MAX if no block qualifies. */
static int64_t seek_in_span(struct database *d, const struct origin *o, struct apus_range left,
			    int64_t time_ns)
{
	int64_t id = INT64_MAX;

	for (int64_t seq = left.first; left.first <= left.last;
	     seq = left.first + (left.last - left.first) / 2) {
		struct block b;
		const bool is_inside =
			blocks_first(d, blocks_from(d, o, seq), &b) && b.first_seq <= left.last;

		if (is_inside && b.last_time_ns < time_ns) {
			left.first = (b.last_seq > seq ? b.last_seq : seq) + 1;
		} else {
			id = is_inside ? b.first_id : id;
			left.last = seq - 1;
		}
	}
	return id;
}

int64_t database_seek(struct database *d, const struct origin *origin, int64_t seq, int64_t time_ns)
{
	int64_t id = origin->first_value_id ? origin->first_value_id : d->last_id + 1;

	for (struct span s; (s = database_span_above(d, origin, seq)).first_seq; seq = s.last_seq) {
		if (s.first_id < id) {
			const int64_t found = seek_in_span(
				d, origin, (struct apus_range){seq + 1, s.last_seq}, time_ns);

			id = found < id ? found : id;
		}
	}
	return id - 1;
}

/* ---- digests ---- */

/* A span's position and digest behind its rows up to a number. */
struct prefix {
	int64_t last_seq, position, digest;
};

static bool add_to_prefix(void *prefix, const struct row *row)
{
	struct prefix *p = prefix;

	if (row->sample.seq <= p->last_seq) {
		p->position++;
		p->digest = add_to_digest(p->digest, &row->sample);
	}
	return true;
}

/* Completes a prefix from the block that has `seq`. */
static bool find_prefix(struct database *d, const struct origin *o, int64_t seq, struct prefix *p)
{
	sqlite3_stmt *s = blocks_from(d, o, seq);
	struct block b = {0};
	bool is_found = blocks_next(d, s, &b) && b.first_seq <= seq;
	const bool is_whole = p->last_seq == b.last_seq;

	p->position = b.position + (is_whole ? b.count : 0);
	p->digest = is_whole ? b.digest : b.digest_before;
	if (is_found && !is_whole && p->last_seq >= b.first_seq)
		is_found = blocks_decode(d, s, &b, add_to_prefix, p);
	sqlite3_reset(s);
	return is_found;
}

int64_t database_digest(struct database *d, const struct origin *origin, struct apus_range range)
{
	uint64_t digest = 0;

	for (int64_t seq = range.first; seq <= range.last;) {
		const struct span s = database_span_above(d, origin, seq - 1);
		struct prefix low = {seq - 1},
			      high = {s.last_seq < range.last ? s.last_seq : range.last};

		if (!s.first_seq || !find_prefix(d, origin, seq, &low) ||
		    !find_prefix(d, origin, high.last_seq, &high) ||
		    high.position - low.position != high.last_seq - low.last_seq)
			return 0;
		digest += (uint64_t)high.digest - (uint64_t)low.digest;
		seq = high.last_seq + 1;
	}
	return (int64_t)(digest >> 9) + 1; /* it travels as a number of 56 bits */
}
