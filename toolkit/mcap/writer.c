/* SPDX-License-Identifier: Apache-2.0 */
/* Writes an MCAP file; see writer.h. */
#include "toolkit/mcap/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

/* The chunk index stays in memory up to this size. */
#define INDEX_MEMORY_BYTES ((size_t)256 << 10)
/* Disk space is reserved this far beyond the data and its summary, where the file system can. */
#define RESERVE_STEP_BYTES ((uint64_t)16 << 20)
/* DataEnd, Statistics without its map, four SummaryOffsets, Footer and magic, rounded up. */
#define ENDING_BYTES 512
/* After a large chunk that did not compress, such as JPEG images, this many are not even tried. */
#define UNTRIED_CHUNKS    7
#define LARGE_CHUNK_BYTES ((size_t)256 << 10)
/* A channel id and a 64-bit number, as in the maps of ChunkIndex and Statistics. */
#define MAP_ENTRY_BYTES   10
#define INDEX_ENTRY_BYTES 16

struct channel {
	uint64_t stored, stored_bytes;
	uint64_t pending_bytes; /* of the data of the pending messages */
	uint32_t pending;       /* messages in the open chunk */
	size_t index_at;        /* while a chunk is indexed: where the next entry goes */
};

struct mcap_writer {
	int fd;
	const struct mcap_writer_options *options;
	struct mcap_codec codec;
	int error;
	uint64_t offset;   /* the end of the last whole record */
	uint64_t reserved; /* disk space is allocated up to here */
	uint32_t crc;      /* of the section being written */
	bool is_resumed;   /* so the data section has no checksum */

	struct mcap_buffer chunk; /* Message records, uncompressed */
	uint64_t chunk_start_ns, chunk_end_ns;
	unsigned untried_left;
	struct mcap_buffer head, packed, tail; /* the parts of one write */

	/* For the summary. */
	struct mcap_buffer schemas, channels, index;
	FILE *overflow; /* the older part of the chunk index */
	uint64_t overflow_bytes;
	uint32_t schema_count, channel_count, chunk_count;
	uint64_t message_count, start_ns, end_ns;

	uint32_t active_count; /* channels with messages in the open chunk */
	uint16_t active[MCAP_IDS];
	struct channel by_id[MCAP_IDS];
};

/* ---- the file ---- */

static int write_parts(int fd, struct iovec *parts, int count, uint64_t offset)
{
	while (count > 0) {
		ssize_t n = pwritev(fd, parts, count, (off_t)offset);

		if (n < 0 && errno != EINTR)
			return -errno;
		if (n < 0)
			continue;
		offset += (uint64_t)n;
		for (; count > 0 && (size_t)n >= parts->iov_len; parts++, count--)
			n -= (ssize_t)parts->iov_len;
		if (count > 0) {
			parts->iov_base = (uint8_t *)parts->iov_base + n;
			parts->iov_len -= (size_t)n;
		}
	}
	return 0;
}

/* Appends up to three buffers. A failure leaves the offset and the checksum as they were. */
static int append(struct mcap_writer *w, const struct mcap_buffer *const *buffers, int count)
{
	struct iovec parts[3];
	uint64_t end = w->offset;
	uint32_t crc = w->crc;
	int rc;

	for (int i = 0; i < count; i++) {
		if (buffers[i]->failed)
			return -ENOMEM;
		parts[i] = (struct iovec){buffers[i]->data, buffers[i]->bytes};
		crc = mcap_crc(crc, buffers[i]->data, buffers[i]->bytes);
		end += buffers[i]->bytes;
	}
	rc = write_parts(w->fd, parts, count, w->offset);
	if (rc == 0) {
		w->offset = end;
		w->crc = crc;
	}
	return rc;
}

static int append_one(struct mcap_writer *w, const struct mcap_buffer *buffer)
{
	return append(w, &buffer, 1);
}

static struct mcap_buffer *cleared(struct mcap_buffer *b)
{
	b->bytes = 0;
	b->failed = false;
	return b;
}

/* Allocates disk space for `bytes` more and for the summary, so that a full disk stops the data
 * while the file can still be ended. */
static int reserve(struct mcap_writer *w, uint64_t bytes)
{
	uint64_t needed = w->offset + bytes + w->schemas.bytes + w->channels.bytes +
			  w->overflow_bytes + w->index.bytes + ENDING_BYTES +
			  (uint64_t)(w->channel_count + w->active_count) * MAP_ENTRY_BYTES;
	const struct mcap_writer_options *o = w->options;
	const uint64_t ends[] = {needed + (o->make_room ? 0 : RESERVE_STEP_BYTES), needed};
	const int rc = o->make_room ? o->make_room(o->user, needed, needed - w->offset) : 0;
	struct rlimit limit;

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < 2 && needed > w->reserved; i++) {
		if (fallocate(w->fd, FALLOC_FL_KEEP_SIZE, (off_t)w->reserved,
			      (off_t)(ends[i] - w->reserved)) == 0)
			w->reserved = ends[i];
		else if (errno != ENOSPC && errno != EDQUOT && errno != EFBIG && errno != EINTR)
			w->reserved = UINT64_MAX; /* this file system cannot reserve */
	}
	if (needed > w->reserved && errno != EINTR)
		return -errno;
	/* A reservation ignores the process's limit on the size of a file. */
	return w->reserved != UINT64_MAX && getrlimit(RLIMIT_FSIZE, &limit) == 0 &&
			       w->offset + bytes + ENDING_BYTES > limit.rlim_cur
		       ? -EFBIG
		       : 0;
}

static int fail(struct mcap_writer *w, int rc)
{
	if (w->error == 0)
		w->error = rc;
	return w->error;
}

int mcap_writer_create(int fd, const struct mcap_writer_options *options,
		       struct mcap_writer **writer_out)
{
	struct mcap_writer *w = calloc(1, sizeof(*w));
	size_t record;
	int rc;

	if (!w)
		return -ENOMEM;
	w->fd = fd;
	w->options = options;
	mcap_put_bytes(&w->head, MCAP_MAGIC, MCAP_MAGIC_BYTES);
	record = mcap_begin_record(&w->head, MCAP_HEADER);
	mcap_put_text(&w->head, options->profile);
	mcap_put_text(&w->head, options->library);
	mcap_end(&w->head, record, 8);
	rc = append_one(w, &w->head);
	if (rc != 0) {
		mcap_writer_destroy(w);
		return rc;
	}
	*writer_out = w;
	return 0;
}

void mcap_writer_destroy(struct mcap_writer *w)
{
	if (!w)
		return;
	if (w->overflow)
		fclose(w->overflow);
	mcap_codec_fini(&w->codec);
	free(w->chunk.data);
	free(w->head.data);
	free(w->packed.data);
	free(w->tail.data);
	free(w->schemas.data);
	free(w->channels.data);
	free(w->index.data);
	free(w);
}

/* ---- definitions ---- */

/* Writes the record in w->head and keeps a copy for the summary. Returns the new count. */
static int define(struct mcap_writer *w, struct mcap_buffer *copies, uint32_t *count)
{
	int rc = w->error;

	if (rc == 0 && *count == MCAP_IDS - 1)
		return -ERANGE;
	if (rc == 0)
		rc = reserve(w, 2 * w->head.bytes);
	if (rc == 0)
		rc = append_one(w, &w->head);
	if (rc != 0)
		return fail(w, rc);
	mcap_put_bytes(copies, w->head.data, w->head.bytes);
	return (int)++*count;
}

int mcap_writer_add_schema(struct mcap_writer *w, const char *name, const char *encoding,
			   const char *text)
{
	struct mcap_buffer *b = cleared(&w->head);
	size_t record = mcap_begin_record(b, MCAP_SCHEMA);

	mcap_put(b, w->schema_count + 1, 2);
	mcap_put_text(b, name);
	mcap_put_text(b, encoding);
	mcap_put_text(b, text);
	mcap_end(b, record, 8);
	return define(w, &w->schemas, &w->schema_count);
}

int mcap_writer_add_channel(struct mcap_writer *w, uint16_t schema, const char *topic,
			    const char *encoding, const struct mcap_pair *metadata, size_t count)
{
	struct mcap_buffer *b = cleared(&w->head);
	size_t record = mcap_begin_record(b, MCAP_CHANNEL), map;

	mcap_put(b, w->channel_count + 1, 2);
	mcap_put(b, schema, 2);
	mcap_put_text(b, topic);
	mcap_put_text(b, encoding);
	map = mcap_begin(b, 4);
	for (size_t i = 0; i < count; i++) {
		mcap_put_text(b, metadata[i].key);
		mcap_put_text(b, metadata[i].value);
	}
	mcap_end(b, map, 4);
	mcap_end(b, record, 8);
	return define(w, &w->channels, &w->channel_count);
}

/* ---- chunks ---- */

static int add_to_chunk(struct mcap_writer *w, const struct mcap_message *m)
{
	const size_t header_bytes = MCAP_PREFIX_BYTES + MCAP_MESSAGE_HEADER_BYTES;
	bool first = w->chunk.bytes == 0;
	uint8_t *at;

	if (w->error)
		return w->error;
	at = mcap_extend(&w->chunk, header_bytes + m->bytes);
	if (!at)
		return fail(w, -ENOMEM);
	at[0] = MCAP_MESSAGE;
	mcap_store(at + 1, MCAP_MESSAGE_HEADER_BYTES + m->bytes, 8);
	mcap_store(at + 9, m->channel, 2);
	mcap_store(at + 11, m->sequence, 4);
	mcap_store(at + 15, m->log_time_ns, 8);
	mcap_store(at + 23, m->publish_time_ns, 8);
	memcpy(at + header_bytes, m->data, m->bytes);
	if (first || m->log_time_ns < w->chunk_start_ns)
		w->chunk_start_ns = m->log_time_ns;
	if (first || m->log_time_ns > w->chunk_end_ns)
		w->chunk_end_ns = m->log_time_ns;
	w->by_id[m->channel].pending_bytes += m->bytes;
	if (w->by_id[m->channel].pending++ == 0)
		w->active[w->active_count++] = m->channel;
	return 0;
}

int mcap_writer_write(struct mcap_writer *w, const struct mcap_message *m)
{
	const int rc = add_to_chunk(w, m);

	return rc == 0 && w->chunk.bytes >= w->options->chunk_bytes ? mcap_writer_flush(w) : rc;
}

/* Builds the MessageIndex records of the open chunk in w->tail. */
static void index_messages(struct mcap_writer *w)
{
	struct mcap_buffer *b = cleared(&w->tail);
	struct mcap_input records = {w->chunk.data, w->chunk.bytes, false}, body;
	struct mcap_message m;
	uint8_t opcode;

	for (uint32_t i = 0; i < w->active_count; i++) {
		struct channel *c = &w->by_id[w->active[i]];
		size_t record = mcap_begin_record(b, MCAP_MESSAGE_INDEX);
		size_t bytes = (size_t)c->pending * INDEX_ENTRY_BYTES;

		mcap_put(b, w->active[i], 2);
		mcap_put(b, bytes, 4);
		c->index_at = b->bytes;
		mcap_extend(b, bytes);
		mcap_end(b, record, 8);
	}
	while (!b->failed && mcap_get_record(&records, &opcode, &body) &&
	       mcap_get_message(body, &m)) {
		uint8_t *entry = b->data + w->by_id[m.channel].index_at;

		mcap_store(entry, m.log_time_ns, 8);
		mcap_store(entry + 8, (uint64_t)(body.at - w->chunk.data) - MCAP_PREFIX_BYTES, 8);
		w->by_id[m.channel].index_at += INDEX_ENTRY_BYTES;
	}
}

/* Builds the Chunk record up to its data in w->head. */
static void put_chunk_header(struct mcap_writer *w, const char *compression, size_t data_bytes)
{
	struct mcap_buffer *b = cleared(&w->head);
	size_t record = mcap_begin_record(b, MCAP_CHUNK);

	mcap_put(b, w->chunk_start_ns, 8);
	mcap_put(b, w->chunk_end_ns, 8);
	mcap_put(b, w->chunk.bytes, 8);
	mcap_put(b, mcap_crc(0, w->chunk.data, w->chunk.bytes), 4);
	mcap_put_text(b, compression);
	mcap_put(b, data_bytes, 8);
	if (!b->failed)
		mcap_store(b->data + 1, b->bytes - record + data_bytes, 8);
}

static FILE *open_overflow(const char *directory)
{
	int fd = directory ? open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600) : -1;
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w+");

	if (!file && fd >= 0)
		close(fd);
	return file ? file : tmpfile();
}

/* Moves the chunk index out of memory. Without a temporary file the index stays where it is. */
static void spill_index(struct mcap_writer *w)
{
	struct iovec part = {w->index.data, w->index.bytes};

	if (!w->overflow)
		w->overflow = open_overflow(w->options->directory);
	if (!w->overflow || write_parts(fileno(w->overflow), &part, 1, w->overflow_bytes) != 0)
		return;
	w->overflow_bytes += w->index.bytes;
	w->index.bytes = 0;
}

/* Notes the chunk that was just written at `start` for the summary. */
static void index_chunk(struct mcap_writer *w, uint64_t start, const char *compression,
			size_t data_bytes)
{
	struct mcap_buffer *b = &w->index;
	size_t record = mcap_begin_record(b, MCAP_CHUNK_INDEX);
	uint64_t at = w->offset - w->tail.bytes;

	mcap_put(b, w->chunk_start_ns, 8);
	mcap_put(b, w->chunk_end_ns, 8);
	mcap_put(b, start, 8);
	mcap_put(b, at - start, 8);
	mcap_put(b, (uint64_t)w->active_count * MAP_ENTRY_BYTES, 4);
	for (uint32_t i = 0; i < w->active_count; i++) {
		mcap_put(b, w->active[i], 2);
		mcap_put(b, at, 8);
		at = w->offset - w->tail.bytes + w->by_id[w->active[i]].index_at;
	}
	mcap_put(b, w->tail.bytes, 8);
	mcap_put_text(b, compression);
	mcap_put(b, data_bytes, 8);
	mcap_put(b, w->chunk.bytes, 8);
	mcap_end(b, record, 8);
	if (!b->failed && b->bytes >= INDEX_MEMORY_BYTES)
		spill_index(w);
}

static void count_chunk(struct mcap_writer *w)
{
	if (w->chunk_count == 0 || w->chunk_start_ns < w->start_ns)
		w->start_ns = w->chunk_start_ns;
	if (w->chunk_end_ns > w->end_ns)
		w->end_ns = w->chunk_end_ns;
	w->chunk_count++;
	while (w->active_count > 0) {
		struct channel *c = &w->by_id[w->active[--w->active_count]];

		c->stored += c->pending;
		w->message_count += c->pending;
		c->stored_bytes += c->pending_bytes;
		c->pending = 0;
		c->pending_bytes = 0;
	}
	w->chunk.bytes = 0;
}

/* Compresses the open chunk into w->packed. Returns false if it is to be stored as it is. */
static bool pack(struct mcap_writer *w)
{
	if (w->untried_left > 0) {
		w->untried_left--;
		return false;
	}
	if (mcap_compress(&w->codec, w->options->compression, w->chunk.data, w->chunk.bytes,
			  cleared(&w->packed)))
		return true;
	w->untried_left = w->chunk.bytes >= LARGE_CHUNK_BYTES ? UNTRIED_CHUNKS : 0;
	return false;
}

int mcap_writer_flush(struct mcap_writer *w)
{
	const struct mcap_buffer *parts[] = {&w->head, &w->chunk, &w->tail};
	const char *compression = "";
	uint64_t start = w->offset;
	int rc;

	if (w->error || w->chunk.bytes == 0)
		return w->error;
	if (pack(w)) {
		parts[1] = &w->packed;
		compression = mcap_compression_name(w->options->compression);
	}
	put_chunk_header(w, compression, parts[1]->bytes);
	index_messages(w);
	rc = reserve(w, w->head.bytes + parts[1]->bytes + w->tail.bytes);
	if (rc == 0)
		rc = append(w, parts, 3);
	if (rc != 0)
		return fail(w, rc);
	/* Starting the write-back now keeps the disk busy and the final sync short. */
	sync_file_range(w->fd, (off_t)start, (off_t)(w->offset - start), SYNC_FILE_RANGE_WRITE);
	index_chunk(w, start, compression, parts[1]->bytes);
	count_chunk(w);
	return 0;
}

/* ---- a file that exists ---- */

struct mcap_writer *mcap_writer_resume(int fd, const struct mcap_writer_options *options)
{
	struct mcap_writer *w = calloc(1, sizeof(*w));

	if (!w)
		return NULL;
	w->fd = fd;
	w->options = options;
	w->is_resumed = true;
	w->reserved = UINT64_MAX;
	return w;
}

void mcap_writer_seek(struct mcap_writer *w, uint64_t offset)
{
	w->offset = offset;
}

int mcap_writer_keep_definition(struct mcap_writer *w, struct mcap_input record)
{
	const bool is_schema = record.at[0] == MCAP_SCHEMA;
	const uint32_t id = (uint32_t)mcap_load(record.at + MCAP_PREFIX_BYTES, 2);
	struct mcap_buffer *copies = is_schema ? &w->schemas : &w->channels;
	uint32_t *count = is_schema ? &w->schema_count : &w->channel_count;

	*count = id > *count ? id : *count;
	mcap_put_bytes(copies, record.at, record.left);
	return copies->failed ? -ENOMEM : 0;
}

/* Whether the file goes on with the bytes of w->tail. */
static bool has_tail(struct mcap_writer *w)
{
	uint8_t *found = mcap_extend(cleared(&w->packed), w->tail.bytes);

	return found && !w->tail.failed &&
	       pread(w->fd, found, w->tail.bytes, (off_t)w->offset) == (ssize_t)w->tail.bytes &&
	       memcmp(found, w->tail.data, w->tail.bytes) == 0;
}

int mcap_writer_keep_chunk(struct mcap_writer *w, uint64_t start, enum mcap_compression compression,
			   size_t data_bytes, struct mcap_input records)
{
	const size_t bytes = records.left;
	struct mcap_message m;
	struct mcap_input body;
	uint8_t opcode;
	int rc = 0;

	while (rc == 0 && mcap_get_record(&records, &opcode, &body))
		if (opcode == MCAP_MESSAGE && mcap_get_message(body, &m))
			rc = add_to_chunk(w, &m);
	if (rc != 0 || w->chunk.bytes != bytes)
		return rc ? rc : -EILSEQ;
	index_messages(w);
	if (has_tail(w))
		w->offset += w->tail.bytes;
	else if ((rc = append_one(w, &w->tail)) != 0)
		return rc;
	index_chunk(w, start, mcap_compression_name(compression), data_bytes);
	count_chunk(w);
	return 0;
}

/* ---- the end of the file ---- */

static int append_chunk_index(struct mcap_writer *w)
{
	struct mcap_buffer *b = cleared(&w->head);

	if (!mcap_extend(b, INDEX_MEMORY_BYTES))
		return -ENOMEM;
	for (uint64_t at = 0; at < w->overflow_bytes; at += b->bytes) {
		uint64_t left = w->overflow_bytes - at;
		ssize_t n = pread(fileno(w->overflow), b->data,
				  left < INDEX_MEMORY_BYTES ? left : INDEX_MEMORY_BYTES, (off_t)at);
		int rc;

		if (n <= 0)
			return -EIO;
		b->bytes = (size_t)n;
		rc = append_one(w, b);
		if (rc != 0)
			return rc;
	}
	return append_one(w, &w->index);
}

static int append_statistics(struct mcap_writer *w)
{
	struct mcap_buffer *b = cleared(&w->head);
	size_t record = mcap_begin_record(b, MCAP_STATISTICS);

	mcap_put(b, w->message_count, 8);
	mcap_put(b, w->schema_count, 2);
	mcap_put(b, w->channel_count, 4);
	mcap_put(b, 0, 4); /* attachments */
	mcap_put(b, 0, 4); /* metadata records */
	mcap_put(b, w->chunk_count, 4);
	mcap_put(b, w->start_ns, 8);
	mcap_put(b, w->end_ns, 8);
	mcap_put(b, (uint64_t)w->channel_count * MAP_ENTRY_BYTES, 4);
	for (uint32_t id = 1; id <= w->channel_count; id++) {
		mcap_put(b, id, 2);
		mcap_put(b, w->by_id[id].stored, 8);
	}
	mcap_end(b, record, 8);
	return append_one(w, b);
}

static int append_group(struct mcap_writer *w, enum mcap_opcode group)
{
	switch (group) {
	case MCAP_SCHEMA: return append_one(w, &w->schemas);
	case MCAP_CHANNEL: return append_one(w, &w->channels);
	case MCAP_CHUNK_INDEX: return append_chunk_index(w);
	default: return append_statistics(w);
	}
}

/* Writes the summary section, and builds its SummaryOffset records in w->tail. */
static int append_summary(struct mcap_writer *w)
{
	static const enum mcap_opcode groups[] = {MCAP_SCHEMA, MCAP_CHANNEL, MCAP_STATISTICS,
						  MCAP_CHUNK_INDEX};

	for (size_t i = 0; i < sizeof(groups) / sizeof(groups[0]); i++) {
		uint64_t start = w->offset;
		int rc = append_group(w, groups[i]);
		size_t record;

		if (rc != 0)
			return rc;
		if (w->offset == start)
			continue;
		record = mcap_begin_record(&w->tail, MCAP_SUMMARY_OFFSET);
		mcap_put(&w->tail, groups[i], 1);
		mcap_put(&w->tail, start, 8);
		mcap_put(&w->tail, w->offset - start, 8);
		mcap_end(&w->tail, record, 8);
	}
	return 0;
}

static int append_ending(struct mcap_writer *w, bool with_summary)
{
	struct mcap_buffer *b = cleared(&w->tail);
	size_t record = mcap_begin_record(b, MCAP_DATA_END);
	uint64_t summary_start;
	int rc;

	mcap_put(b, w->is_resumed ? 0 : w->crc, 4);
	mcap_end(b, record, 8);
	rc = append_one(w, b);
	summary_start = w->offset;
	w->crc = 0;
	cleared(b);
	if (rc == 0 && with_summary)
		rc = append_summary(w);
	if (rc != 0)
		return rc;
	mcap_put(b, MCAP_FOOTER, 1);
	mcap_put(b, MCAP_FOOTER_BYTES - MCAP_PREFIX_BYTES, 8);
	mcap_put(b, with_summary ? summary_start : 0, 8);
	mcap_put(b, with_summary ? w->offset : 0, 8);
	mcap_put(b, b->failed ? 0 : mcap_crc(w->crc, b->data, b->bytes), 4);
	mcap_put_bytes(b, MCAP_MAGIC, MCAP_MAGIC_BYTES);
	return append_one(w, b);
}

int mcap_writer_finish(struct mcap_writer *w)
{
	uint64_t data_end;
	uint32_t data_crc;

	mcap_writer_flush(w);
	data_end = w->offset;
	data_crc = w->crc;
	/* Where the summary does not fit, a footer alone still makes the file valid. */
	for (int with_summary = 1; with_summary >= 0; with_summary--) {
		int rc = append_ending(w, with_summary);

		if (rc == 0)
			break;
		fail(w, rc);
		w->offset = data_end;
		w->crc = data_crc;
	}
	/* This removes a partly written chunk and returns the reserved space. */
	if (ftruncate(w->fd, (off_t)w->offset) != 0 && errno != EINVAL)
		fail(w, -errno);
	if (fdatasync(w->fd) != 0 && errno != EINVAL)
		fail(w, -errno);
	return w->error;
}

uint64_t mcap_writer_file_bytes(const struct mcap_writer *w)
{
	return w->offset;
}

size_t mcap_writer_pending_bytes(const struct mcap_writer *w)
{
	return w->chunk.bytes;
}

uint64_t mcap_writer_stored(const struct mcap_writer *w, uint16_t channel)
{
	return w->by_id[channel].stored;
}

uint64_t mcap_writer_stored_bytes(const struct mcap_writer *w, uint16_t channel)
{
	return w->by_id[channel].stored_bytes;
}
