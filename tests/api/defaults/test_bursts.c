/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: shared memory carries every burst that UDP carries, serves any number of readers of a writer with
 * declared limits, and takes only the memory that it uses.
 * Method: two participants with driven workers, so a reader runs only when the test says so. Each seed
 * plays the same traffic over both routes.
 */
#include "control/participant/shm/internal.h"
#include "tests/api/support/route_pair.h"

#include "base/page.h"

#include <sys/mman.h>
#include <sys/stat.h>

#define SEEDS        24
#define SOCKET_BYTES (4u << 20)
#define LARGEST      20000000u

static const struct apus_type octets = {.kind = APUS_KIND_SEQUENCE,
					.element = &apus_type_uint8,
					.size_bytes = sizeof(struct apus_sequence),
					.align_bytes = alignof(struct apus_sequence)};
static const struct apus_member member = {.name = "data", .type = &octets};
static const struct apus_type blob = {.name = "Blob",
				      .kind = APUS_KIND_STRUCT,
				      .size_bytes = sizeof(struct apus_sequence),
				      .align_bytes = alignof(struct apus_sequence),
				      .members = &member,
				      .member_count = 1};

static struct route_pair pair;
static struct apus_writer *writer;
static char topic[32];
static uint8_t data[LARGEST];
static uint32_t written;

/* declared_bytes: 0 leaves the limits unset. */
static void open_writer(uint32_t depth, uint32_t declared_bytes)
{
	static uint32_t topics;
	struct apus_qos q;
	const struct apus_writer_options o = {sizeof(o), topic, &blob, .qos = &q};

	snprintf(topic, sizeof(topic), "Burst%u", topics++);
	apus_qos_writer_default(&q);
	q.depth = depth;
	q.max_samples = declared_bytes ? depth : 0;
	q.max_sample_bytes = declared_bytes;
	assert_int_equal(apus_writer_new(pair.w, &o, &writer), 0);
	written = 0;
}

static struct apus_reader *add_reader(uint32_t room, bool is_reliable, bool keeps_all)
{
	const uint32_t before = apus_writer_matched(writer);
	struct apus_reader *r;
	struct apus_qos q;
	const struct apus_reader_options o = {sizeof(o), topic, &blob, .qos = &q};

	apus_qos_reader_default(&q);
	q.reliability = is_reliable ? APUS_RELIABLE : APUS_BEST_EFFORT;
	q.history = keeps_all ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	*(keeps_all ? &q.max_samples_per_instance : &q.depth) = room;
	assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
	route_match(&pair, writer, before + 1, r, 1);
	route_settle(&pair);
	return r;
}

/* A sample begins and ends with its number. */
static void put(uint32_t bytes)
{
	memcpy(data, &written, 4);
	memcpy(data + bytes - 4, &written, 4);
	written++;
	assert_int_equal(apus_write(writer, &(struct apus_sequence){.length = bytes, .data = data}),
			 0);
}

/* Returns how many samples there were from number `first` on. */
static uint32_t take_all(struct apus_reader *r, uint32_t first)
{
	uint32_t count = 0, next = 0, head[3];
	struct apus_sample s;

	while (apus_take(r, &s, 1, NULL) == 1) {
		memcpy(head, s.payload, sizeof(head)); /* encapsulation, length, number */
		assert_in_range(head[2], next, written - 1);
		assert_memory_equal((const uint8_t *)s.payload + 4 + head[1], &head[2], 4);
		next = head[2] + 1;
		count += head[2] >= first;
		assert_int_equal(apus_return(r, &s, 1), 0);
	}
	return count;
}

static uint32_t below(unsigned *seed, uint32_t end)
{
	return (uint32_t)rand_r(seed) % end;
}

/* Returns how many samples have arrived. A reader with a short history matches first. */
static uint32_t play(unsigned seed)
{
	static const uint32_t rooms[] = {50, 500, 1000, 8000}, sizes[] = {100, 600, 5000};
	const uint32_t room = rooms[seed % 4], usual = sizes[seed % 3];
	const bool is_reliable = below(&seed, 2), keeps_all = below(&seed, 2);
	const bool declares = room <= 500 && below(&seed, 2);
	struct apus_reader *viewer, *r;
	uint32_t got = 0;

	open_writer(1 + below(&seed, 10), declares ? 8000 : 0);
	viewer = add_reader(1, false, false);
	r = add_reader(room, is_reliable, keeps_all);
	for (int burst = 0; burst < 3; burst++) {
		const uint32_t count = burst ? 1 + below(&seed, room) : room;

		for (uint32_t i = 0, total = 0; i < count; i++) {
			const bool is_large = !declares && below(&seed, count) < 2;
			const uint32_t bytes = 8 + below(&seed, is_large ? 1500000 : usual);

			if ((total += bytes) <= SOCKET_BYTES)
				put(bytes);
		}
		route_settle(&pair);
		got += take_all(r, 0);
	}
	apus_reader_destroy(viewer);
	apus_reader_destroy(r);
	route_match(&pair, writer, 0, NULL, 0);
	apus_writer_destroy(writer);
	return got;
}

static void bursts_arrive_whole(void **)
{
	uint32_t over_udp[SEEDS];

	route_open(&pair, ROUTE_UDP, 9, NULL);
	for (unsigned seed = 0; seed < SEEDS; seed++)
		over_udp[seed] = play(seed);
	route_close(&pair);
	route_open(&pair, ROUTE_SHM, 9, NULL);
	for (unsigned seed = 0; seed < SEEDS; seed++) {
		const uint32_t got = play(seed);

		if (got != written || got < over_udp[seed] || over_udp[seed] == 0)
			fail_msg("seed %u: %u of %u samples, and %u over UDP", seed, got, written,
				 over_udp[seed]);
	}
	route_close(&pair);
}

/* The readers stop one after another, so each holds other slots. */
static void declared_limits_serve_every_reader(void **)
{
	enum { READERS = 20, BURST = 10 };
	struct apus_reader *r[READERS];

	route_open(&pair, ROUTE_SHM, 9, NULL);
	open_writer(1, 2048);
	for (int i = 0; i < READERS; i++)
		r[i] = add_reader(1000, i % 2, false);
	assert_int_equal(writer->dp->readers.shm_count, READERS);
	for (int round = 0; round < 30 * READERS; round++) {
		for (int i = 0; i < BURST; i++)
			put(2000);
		for (int i = round / 40; i < READERS; i++)
			assert_int_equal(take_all(r[i], written - BURST), BURST);
	}
	route_settle(&pair);
	route_close(&pair);
}

static size_t resident_bytes(void *base, size_t bytes)
{
	const size_t page = apus_page_bytes();
	size_t total = 0;
	unsigned char flags;

	for (size_t at = 0; at < bytes; at += page) {
		assert_int_equal(mincore((uint8_t *)base + at, 1, &flags), 0);
		total += flags & 1 ? page : 0;
	}
	return total;
}

/* The pools of both ends, after a sample has grown to 20 MB. */
static size_t memory_after(uint32_t first_bytes)
{
	struct apus_reader *r;
	struct stat st;
	size_t total;

	route_open(&pair, ROUTE_SHM, 9, NULL);
	open_writer(1, 0);
	r = add_reader(1, true, false);
	for (uint32_t bytes = first_bytes; bytes < LARGEST + 5000000; bytes += 1000000) {
		put(bytes < LARGEST ? bytes : LARGEST);
		assert_int_equal(take_all(r, 0), 1);
	}
	assert_int_equal(fstat(writer->dp->cache.pool.segment.fd, &st), 0);
	total = (size_t)st.st_blocks * 512 + r->dp->pool.bytes;
	route_close(&pair);
	return total;
}

static void a_growing_sample_leaves_little_behind(void **)
{
	const size_t constant = memory_after(LARGEST), growing = memory_after(1000000);

	print_message("constant: %zu bytes, growing: %zu\n", constant, growing);
	assert_in_range(growing, LARGEST, constant * 3 / 2);
}

/* A sanitizer ignores mlockall(). */
static bool lock_memory(void)
{
	void *page;
	bool is_locked;

	if (geteuid() != 0 || mlockall(MCL_FUTURE) != 0)
		return false;
	page = mmap(NULL, LARGEST, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	is_locked = page != MAP_FAILED && madvise(page, 1, MADV_DONTNEED) != 0;
	if (page != MAP_FAILED)
		munmap(page, LARGEST);
	if (!is_locked)
		munlockall();
	return is_locked;
}

static void only_declared_memory_is_filled_when_locked(void **state)
{
	const struct apus_shm_segment *pool;
	const struct apus_dp_log *log;
	size_t bytes;

	if (!lock_memory())
		skip();
	route_open(&pair, ROUTE_SHM, 9, NULL);
	open_writer(1, 0);
	add_reader(8000, false, false);
	put(2000);
	log = writer->dp->routes.logs;
	bytes = apus_shm_spill_bytes(log->records.shape);
	assert_int_equal(resident_bytes(apus_dp_log_end(log, 1)->member.at.spill, bytes), 0);
	assert_in_range(resident_bytes(log->ticket_memory.whole, log->ticket_memory.whole_bytes), 1,
			2 * apus_page_bytes());
	open_writer(10, 600);
	add_reader(1, false, false);
	pool = &writer->dp->cache.pool.segment;
	assert_int_equal(resident_bytes(pool->base, pool->bytes), pool->bytes);
	assert_int_equal(madvise(pool->base, 1, MADV_DONTNEED), -1);
	route_close(&pair);
	a_growing_sample_leaves_little_behind(state);
	munlockall();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bursts_arrive_whole),
		cmocka_unit_test(declared_limits_serve_every_reader),
		cmocka_unit_test(a_growing_sample_leaves_little_behind),
		cmocka_unit_test(only_declared_memory_is_filled_when_locked),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
