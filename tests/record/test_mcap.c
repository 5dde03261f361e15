/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The MCAP writer and reader against each other, on files in memory: whole, cut at every length,
 * with every byte damaged in turn, out of time order, and with a file size limit that is reached.
 * test_oracle.py checks both against an independent implementation.
 */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cmocka.h>

#include "toolkit/mcap/recover.h"
#include "toolkit/mcap/reader.h"
#include "toolkit/mcap/writer.h"

#define MESSAGES      40
#define PER_CHUNK     8
#define PAYLOAD_BYTES 33
#define RECORD_BYTES  (MCAP_PREFIX_BYTES + MCAP_MESSAGE_HEADER_BYTES + PAYLOAD_BYTES)

struct result {
	int rc;
	unsigned problems, messages;
	bool indexed;
	uint32_t last_sequence;
};

static uint64_t in_order(uint32_t i)
{
	return 1000 + i / 3;
}

static uint64_t shuffled(uint32_t i)
{
	return 1000 + i * 7 % 13;
}

/* Returns the result of the last call of the writer. Message i is PAYLOAD_BYTES times i. */
static int write_file(int fd, enum mcap_compression compression, uint32_t count,
		      uint64_t (*time_of)(uint32_t), uint64_t *stored_out)
{
	const struct mcap_writer_options options = {"profile", "library", compression,
						    (size_t)PER_CHUNK * RECORD_BYTES};
	const struct mcap_pair pair = {"key", "value"};
	struct mcap_writer *w;
	int rc;

	assert_int_equal(mcap_writer_create(fd, &options, &w), 0);
	assert_int_equal(mcap_writer_add_schema(w, "T", "omgidl", "struct T { long x; };"), 1);
	assert_int_equal(mcap_writer_add_channel(w, 1, "even", "cdr", &pair, 1), 1);
	assert_int_equal(mcap_writer_add_channel(w, 0, "odd", "cdr", NULL, 0), 2);
	for (uint32_t i = 0; i < count; i++) {
		uint8_t data[PAYLOAD_BYTES];

		memset(data, (uint8_t)i, sizeof(data));
		mcap_writer_write(
			w, &(struct mcap_message){1 + i % 2, i, time_of(i), i, data, sizeof(data)});
	}
	rc = mcap_writer_finish(w);
	if (stored_out)
		*stored_out = mcap_writer_stored(w, 1) + mcap_writer_stored(w, 2);
	mcap_writer_destroy(w);
	return rc;
}

static int make_file(enum mcap_compression compression, uint32_t count,
		     uint64_t (*time_of)(uint32_t))
{
	int fd = memfd_create("mcap", 0);

	assert_int_equal(write_file(fd, compression, count, time_of, NULL), 0);
	return fd;
}

static void count_problem(void *user, const char *)
{
	((struct result *)user)->problems++;
}

/* Reads a file, and checks the content and the order of every message that the reader yields. */
static struct result read_range(int fd, uint64_t start_ns, uint64_t end_ns)
{
	struct result result = {0};
	struct mcap_reader *r;
	struct mcap_cursor *c;
	struct mcap_message m;
	uint64_t last_ns = 0;

	result.rc = mcap_reader_open(
		fd, &(struct mcap_reader_options){.report = count_problem, .user = &result}, &r);
	if (result.rc != 0)
		return result;
	result.indexed = mcap_reader_contents(r)->indexed;
	for (c = mcap_cursor_create(r, start_ns, end_ns); mcap_cursor_next(c, &m);) {
		assert_int_equal(m.bytes, PAYLOAD_BYTES);
		assert_int_equal(m.data[0], (uint8_t)m.sequence);
		assert_memory_equal(m.data, m.data + 1, PAYLOAD_BYTES - 1);
		assert_int_equal(m.channel, 1 + m.sequence % 2);
		assert_int_equal(m.publish_time_ns, m.sequence);
		assert_true(m.log_time_ns > last_ns ||
			    (m.log_time_ns == last_ns && m.sequence > result.last_sequence));
		last_ns = m.log_time_ns;
		result.last_sequence = m.sequence;
		result.messages++;
	}
	mcap_cursor_destroy(c);
	mcap_reader_close(r);
	return result;
}

static struct result read_all(int fd)
{
	return read_range(fd, 0, UINT64_MAX);
}

static void definitions_come_back(void **)
{
	int fd = make_file(MCAP_ZSTD, MESSAGES, in_order);
	const struct mcap_channel *even;
	struct mcap_reader *r;

	assert_int_equal(mcap_reader_open(fd, &(struct mcap_reader_options){0}, &r), 0);
	assert_string_equal(mcap_reader_contents(r)->profile, "profile");
	assert_int_equal(mcap_reader_contents(r)->chunk_count, MESSAGES / PER_CHUNK);
	assert_int_equal(mcap_reader_contents(r)->end_ns, in_order(MESSAGES - 1));
	assert_int_equal(mcap_reader_contents(r)->compressions, 1 << MCAP_ZSTD);
	even = mcap_reader_channel(r, 1);
	assert_string_equal(even->topic, "even");
	assert_string_equal(even->schema->data, "struct T { long x; };");
	assert_string_equal(mcap_channel_value(even, "key"), "value");
	assert_int_equal(even->message_count, MESSAGES / 2);
	assert_null(mcap_reader_channel(r, 2)->schema);
	assert_null(mcap_reader_channel(r, 3));
	mcap_reader_close(r);
	close(fd);
}

static void messages_come_in_time_order(void **)
{
	for (int compression = 0; compression < MCAP_COMPRESSIONS; compression++) {
		int ordered = make_file(compression, MESSAGES, in_order);
		int mixed = make_file(compression, MESSAGES, shuffled);
		struct result result = read_all(mixed);

		assert_true(result.indexed);
		assert_int_equal(result.problems, 0);
		assert_int_equal(result.messages, MESSAGES);
		assert_int_equal(read_all(ordered).messages, MESSAGES);
		assert_int_equal(read_range(ordered, 1002, 1005).messages, 12);
		close(ordered);
		close(mixed);
	}
}

/* 4,000 chunks make the writer move its index to a temporary file. */
static void a_long_index_is_whole(void **)
{
	int fd = make_file(MCAP_UNCOMPRESSED, 4000 * PER_CHUNK, in_order);
	struct result result = read_all(fd);

	assert_true(result.indexed);
	assert_int_equal(result.messages, 4000 * PER_CHUNK);
	close(fd);
}

static void a_cut_file_gives_its_beginning(void **)
{
	for (int compression = 0; compression < MCAP_COMPRESSIONS; compression++) {
		int fd = make_file(compression, MESSAGES, in_order);
		unsigned before = MESSAGES;

		for (off_t bytes = lseek(fd, 0, SEEK_END) - 1; bytes >= MCAP_MAGIC_BYTES;
		     bytes -= 3) {
			struct result result;

			assert_int_equal(ftruncate(fd, bytes), 0);
			result = read_all(fd);
			assert_int_equal(result.rc, 0);
			assert_int_equal(result.problems, 1);
			assert_in_range(before - result.messages, 0,
					compression == MCAP_UNCOMPRESSED ? 1 : PER_CHUNK);
			assert_true(result.messages == 0 ||
				    result.last_sequence == result.messages - 1);
			before = result.messages;
		}
		assert_int_equal(before, 0);
		assert_int_equal(ftruncate(fd, 3), 0);
		assert_int_equal(read_all(fd).rc, -EILSEQ);
		close(fd);
	}
}

static void flip(int fd, off_t at)
{
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, at), 1);
	byte ^= 0x55;
	assert_int_equal(pwrite(fd, &byte, 1, at), 1);
}

static void damage_each_byte(int fd, off_t first, unsigned problems_when_whole)
{
	for (off_t at = first, end = lseek(fd, 0, SEEK_END); at < end; at++) {
		struct result result;

		flip(fd, at);
		result = read_all(fd);
		assert_in_range(result.messages, MESSAGES - PER_CHUNK, MESSAGES);
		assert_true(result.messages == MESSAGES || result.problems > problems_when_whole ||
			    (problems_when_whole && result.last_sequence == result.messages - 1));
		flip(fd, at);
	}
}

static void a_damaged_byte_costs_one_chunk(void **)
{
	int fd = make_file(MCAP_LZ4, MESSAGES, in_order);
	int empty = make_file(MCAP_LZ4, 0, in_order);
	uint64_t summary;

	damage_each_byte(fd, MCAP_MAGIC_BYTES, 0);
	/* Without the summary, the definitions in front of the first chunk have no second copy. */
	assert_int_equal(pread(fd, &summary, 8, lseek(fd, -28, SEEK_END)), 8);
	assert_int_equal(ftruncate(fd, (off_t)le64toh(summary)), 0);
	assert_int_equal(pread(empty, &summary, 8, lseek(empty, -28, SEEK_END)), 8);
	damage_each_byte(fd, (off_t)le64toh(summary) - MCAP_PREFIX_BYTES - 4, 1);
	close(fd);
	close(empty);
}

static void a_size_limit_leaves_a_readable_file(void **)
{
	struct rlimit before;

	getrlimit(RLIMIT_FSIZE, &before);
	signal(SIGXFSZ, SIG_IGN);
	for (rlim_t bytes = 1000; bytes < 3000; bytes += 41) {
		int fd = memfd_create("mcap", 0), rc;
		uint64_t stored;

		setrlimit(RLIMIT_FSIZE, &(struct rlimit){bytes, before.rlim_max});
		rc = write_file(fd, MCAP_UNCOMPRESSED, MESSAGES, in_order, &stored);
		setrlimit(RLIMIT_FSIZE, &before);
		assert_int_equal(rc, -EFBIG);
		assert_int_equal(read_all(fd).messages, stored);
		assert_true(stored > 0 || bytes < 1800);
		close(fd);
	}
}

static void assert_recovered(int fd)
{
	const struct result before = read_all(fd);
	struct result after;

	assert_true(mcap_recover(fd) >= 0);
	after = read_all(fd);
	assert_true(after.indexed);
	assert_int_equal(after.problems, 0);
	assert_int_equal(after.messages, before.messages);
	close(fd);
}

static void a_cut_file_gets_its_index(void **)
{
	const off_t header_bytes = MCAP_MAGIC_BYTES + MCAP_PREFIX_BYTES + 8 + 14;

	for (int compression = 0; compression < MCAP_COMPRESSIONS; compression++) {
		int fd = make_file(compression, MESSAGES, in_order);
		const off_t bytes = lseek(fd, 0, SEEK_END);

		close(fd);
		for (off_t cut = header_bytes; cut < bytes; cut += 13) {
			fd = make_file(compression, MESSAGES, in_order);
			assert_int_equal(ftruncate(fd, cut), 0);
			assert_recovered(fd);
		}
	}
}

/* A power cut can lose a block in front of others that were written. */
static void a_hole_costs_no_later_chunk(void **)
{
	static const uint8_t zeros[200];

	for (off_t at = 300; at < 2500; at += 37) {
		const int fd = make_file(MCAP_UNCOMPRESSED, MESSAGES, in_order);

		assert_int_equal(ftruncate(fd, lseek(fd, 0, SEEK_END) - 1), 0);
		assert_int_equal(pwrite(fd, zeros, sizeof(zeros), at), sizeof(zeros));
		assert_true(read_all(fd).messages >= MESSAGES - 2 * PER_CHUNK);
		assert_recovered(fd);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(definitions_come_back),
		cmocka_unit_test(messages_come_in_time_order),
		cmocka_unit_test(a_long_index_is_whole),
		cmocka_unit_test(a_cut_file_gives_its_beginning),
		cmocka_unit_test(a_damaged_byte_costs_one_chunk),
		cmocka_unit_test(a_cut_file_gets_its_index),
		cmocka_unit_test(a_hole_costs_no_later_chunk),
		cmocka_unit_test(a_size_limit_leaves_a_readable_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
