/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds arbitrary bytes to the MCAP reader as a file, and reads every message of it. A message must
 * have a known channel, lie in the requested time range, and be readable to its last byte.
 */
#include "toolkit/mcap/codec.h"
#include "toolkit/mcap/reader.h"

#include <assert.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Keeps the compiler from dropping the reads. */
static volatile size_t sink;

static void note_problem(void *, const char *problem)
{
	sink += strlen(problem);
}

static void read_channel(const struct mcap_channel *c)
{
	sink += strlen(c->topic) + strlen(c->encoding);
	for (size_t i = 0; i < c->metadata_count; i++)
		sink += strlen(c->metadata[i].key) + strlen(c->metadata[i].value);
	if (c->schema) {
		sink += strlen(c->schema->name) + strlen(c->schema->encoding);
		assert(c->schema->data[c->schema->bytes] == '\0');
	}
}

static void read_messages(struct mcap_reader *reader, uint64_t start_ns, uint64_t end_ns)
{
	struct mcap_cursor *cursor = mcap_cursor_create(reader, start_ns, end_ns);
	struct mcap_message m;

	while (cursor && mcap_cursor_next(cursor, &m)) {
		assert(mcap_reader_channel(reader, m.channel));
		assert(m.log_time_ns >= start_ns && m.log_time_ns <= end_ns);
		sink += mcap_crc(0, m.data, m.bytes);
	}
	mcap_cursor_destroy(cursor);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static int fd = -1;
	const struct mcap_reader_options options = {(size_t)1 << 20, note_problem, NULL};
	const struct mcap_contents *contents;
	struct mcap_reader *reader;

	if (fd < 0)
		fd = memfd_create("fuzz", 0);
	if (ftruncate(fd, (off_t)size) != 0 || pwrite(fd, data, size, 0) != (ssize_t)size)
		abort();
	if (mcap_reader_open(fd, &options, &reader) != 0)
		return 0;
	contents = mcap_reader_contents(reader);
	for (uint32_t id = 0; id < contents->channel_ids; id++)
		if (mcap_reader_channel(reader, (uint16_t)id))
			read_channel(mcap_reader_channel(reader, (uint16_t)id));
	read_messages(reader, 0, UINT64_MAX);
	read_messages(reader, contents->start_ns + 1, contents->end_ns - 1);
	mcap_reader_close(reader);
	return 0;
}
