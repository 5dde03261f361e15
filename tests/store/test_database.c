/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the store's file keeps what it is given, in any order, and never gives out what is damaged.
 * Method: each sample is a function of its number. Tests fill a file through database.h, and read it back.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <unistd.h>

#include <apus/stream.h>

#include "store/database/record.h"
#include "store/database/sql.h"

#define PATH "store.db"

static const struct apus_guid day = {{1, [15] = APUS_STREAM_KIND}};
static struct database d;
static int64_t key_count, clock_ns;

static struct topic_version *version_of(char *topic)
{
	struct publication publication = {topic, "Order", true};

	apus_qos_writer_default(&publication.qos);
	publication.qos.durability = APUS_PERSISTENT;
	return database_version(&d, &publication, NULL, "");
}

static void reopen(void)
{
	database_close(&d);
	assert_true(database_open(&d, PATH, NULL));
	d.retention = (struct retention){APUS_INFINITE_NS, APUS_INFINITE_NS};
	database_skip_syncs(&d);
}

static int remove_files(void **)
{
	static const char *const names[] = {PATH, PATH "-wal", PATH "-shm", PATH ".old-1",
					    PATH ".old-1-wal"};

	database_close(&d);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		unlink(names[i]);
	return 0;
}

static void create(int64_t keys)
{
	remove_files(NULL);
	key_count = keys;
	clock_ns = 0;
	reopen();
}

static struct row row_of(int64_t seq, int64_t payload[2])
{
	struct row row = {.sample = {day, seq, seq * 7, seq * 10, payload, 2 * sizeof(seq)},
			  .stored_ns = clock_ns};

	payload[0] = payload[1] = seq;
	memcpy(row.instance, &(int64_t){seq % key_count}, sizeof(seq));
	return row;
}

/* One transaction, a second after the previous one. Depth 0 makes a log. */
static void add(char *topic, int64_t first, int64_t last, uint32_t depth)
{
	struct topic_version *version;
	int64_t payload[2];

	assert_true(database_begin(&d));
	version = version_of(topic);
	clock_ns += NS_PER_SEC;
	for (int64_t seq = first; seq <= last; seq++) {
		struct origin *o = database_edit_origin(&d, version, &day);
		struct row row = row_of(seq, payload);

		row.log = depth ? ROW_VALUE : ROW_GAPLESS;
		if (depth)
			database_put(&d, version, &row, depth);
		else
			database_append(&d, version, o, &row, seq);
		samples_flush(&d);
		o->last_id = row.id;
		raise_to(&o->last_seq, seq);
	}
	assert_true(database_commit(&d));
}

static bool verify_row(void *seen, const struct row *row)
{
	int64_t payload[2];
	const struct row wanted = row_of(row->sample.seq, payload);

	assert_int_equal(row->sample.payload_bytes, sizeof(payload));
	assert_memory_equal(row->sample.payload, payload, sizeof(payload));
	assert_memory_equal(row->instance, wanted.instance, sizeof(row->instance));
	assert_memory_equal(&row->sample.writer, &day, sizeof(day));
	assert_int_equal(row->sample.source_time_ns, wanted.sample.source_time_ns);
	assert_int_equal(row_kind(row), 0);
	return apus_ranges_add(seen, row->sample.seq, row->sample.seq);
}

/* Verifies the rows of a version, and counts the numbers of a range that it lacks. */
static int64_t count_lacked(int64_t version_id, int64_t first, int64_t last)
{
	struct apus_ranges seen = {0};
	int64_t count;

	database_visit(&d, version_id, 0, d.last_id, verify_row, &seen);
	count = apus_ranges_lacked(&seen, first, last);
	apus_ranges_fini(&seen);
	return count;
}

static void digests_and_seeks_do_not_depend_on_blocks(void **)
{
	struct origin a, b;

	create(7);
	add("A", 1, 2000, 0);
	for (int64_t part = 0; part < 20; part++)
		add("B", part * 7 % 20 * 100 + 1, part * 7 % 20 * 100 + 100, 0);
	a = database_origin(&d, version_of("A"), &day);
	b = database_origin(&d, version_of("B"), &day);
	for (struct apus_range r = {1, 2000}; r.first < r.last; r.first += 73, r.last -= 50) {
		assert_true(database_digest(&d, &a, r) > 0);
		assert_int_equal(database_digest(&d, &a, r), database_digest(&d, &b, r));
		assert_int_equal(database_seek(&d, &a, 0, r.last * 10), (r.last - 1) / 512 * 512);
	}
	assert_int_equal(database_digest(&d, &a, (struct apus_range){1, 2001}), 0);
}

static void retention_takes_the_lowest_numbers_first(void **)
{
	create(7);
	add("A", 201, 300, 0);
	add("A", 101, 200, 0);
	add("A", 1, 100, 0);
	d.retention.bytes = 1;
	for (int64_t removed = 100; removed <= 300; removed += 100) {
		assert_true(database_begin(&d) && database_expire(&d, clock_ns, 1));
		assert_true(database_holds(&d, database_edit_origin(&d, d.versions, &day), 1));
		assert_true(database_commit(&d) && database_check(PATH, PATH));
		assert_int_equal(count_lacked(1, removed + 1, 300), 0);
		assert_int_equal(database_count(&d), 300 - removed);
	}
}

static void more_keys_than_the_cache_survive_a_kill(void **)
{
	int64_t payload[2];

	create(135000);
	add("A", 1, 140000, 0);
	reopen();
	for (int64_t seq = 5001; seq <= 140000; seq += 97)
		assert_int_equal(
			database_latest(&d, d.versions, row_of(seq, payload).instance)->sample.seq,
			seq);
	d.retention.bytes = 1 << 20;
	database_make_room(&d, clock_ns);
	assert_int_equal(count_lacked(1, 130000, 140000), 0);
	assert_in_range(lseek(d.lock_fd, 0, SEEK_END), 1, 1 << 20);
}

/* Returns false if the file is refused. Otherwise each logged sample is right, or known to be missing. */
static bool survives(void)
{
	const bool is_sound = database_check(PATH, PATH);
	struct origin o;
	int64_t missing = 0;

	if (database_inspect(&d, PATH, NULL)) {
		const int64_t lacked = count_lacked(1, 1, 600) + count_lacked(2, 1, 20);

		assert_false(is_sound && lacked);
	}
	database_close(&d);
	if (is_sound)
		return true;
	if (database_repair(PATH) != 0)
		return false;
	assert_true(database_check(PATH, PATH) && database_inspect(&d, PATH, NULL));
	o = database_origin(&d, d.versions, &day);
	for (struct apus_range r = {0}; (r = database_missing(&d, &o, r.last)).first;)
		missing += r.last - r.first + 1;
	assert_int_equal(count_lacked(1, 1, 600), missing);
	return true;
}

static uint8_t good[1 << 18], bad[sizeof(good)];

/* Makes `good` a file with a log and with values. Returns its size. */
static size_t make_good(void)
{
	create(20);
	for (int64_t seq = 1; seq <= 600; seq += 10)
		add("A", seq, seq + 9, 0);
	add("B", 1, 20, 1);
	assert_true(sql_execute(&d, "PRAGMA wal_checkpoint"));
	return (size_t)pread(d.lock_fd, good, sizeof(good), 0);
}

static bool bad_survives(size_t bytes)
{
	int fd;

	remove_files(NULL);
	fd = creat(PATH, 0600);
	assert_int_equal(write(fd, bad, bytes), bytes);
	close(fd);
	return survives();
}

static void damage_anywhere_is_never_served(void **)
{
	const char *fresh = getenv("APUS_TEST_SEED");
	unsigned seed = fresh ? (unsigned)strtoul(fresh, NULL, 10) : 1, refused = 0;
	const size_t bytes = make_good();

	/* First each page is wiped, and then single bits flip in bytes that are in use. */
	for (size_t trial = 0, at; trial < 200; trial++) {
		memcpy(bad, good, bytes);
		do
			at = (size_t)rand_r(&seed) % bytes;
		while (!good[at]);
		if (trial < bytes / 4096)
			memset(bad + trial * 4096, 0, 4096);
		else
			bad[at] ^= (uint8_t)(1 << rand_r(&seed) % 8);
		refused += !bad_survives(bytes);
	}
	assert_in_range(refused, 1, 40);
}

/* SQLite reads its list of tables only up to a broken entry, so one bit can hide several tables. */
static void a_damaged_list_of_tables_hides_no_loss(void **)
{
	static const struct {
		const char *text;
		int offset;
		bool survives;
	} flips[] = {{"tablewriters", -3, false},
		     {"tablespans", -3, true},
		     {"Y KEY, shelf, place, seq", 0, true}};
	const size_t bytes = make_good();

	for (size_t i = 0; i < sizeof(flips) / sizeof(flips[0]); i++) {
		uint8_t *at;

		memcpy(bad, good, bytes);
		at = memmem(bad, bytes, flips[i].text, strlen(flips[i].text));
		assert_non_null(at);
		at[flips[i].offset] ^= flips[i].offset ? 0x08 : 0x80;
		assert_int_equal(bad_survives(bytes), flips[i].survives);
	}
}

static void no_two_tables_hide_a_loss_together(void **)
{
	const size_t bytes = make_good();
	const int64_t pages[] = {
		sql_number(&d, "SELECT rootpage FROM sqlite_master WHERE name = 'writers'"),
		sql_number(&d, "SELECT rootpage FROM sqlite_master WHERE name = 'spans'"),
		sql_number(&d, "SELECT rootpage FROM sqlite_master WHERE name = 'blocks'")};

	for (size_t i = 0; i < 3; i++) {
		memcpy(bad, good, bytes);
		memset(bad + (pages[i] - 1) * 4096, 0, 4096);
		memset(bad + (pages[(i + 1) % 3] - 1) * 4096, 0, 4096);
		assert_true(bad_survives(bytes));
	}
}

static void a_record_that_is_cut_off_is_refused(void **)
{
	struct row row = {
		INT64_MAX, .instance = {1}, .heard = {APUS_FEED_HEARD_MAX},
		.sample = {day, INT64_MAX, INT64_MIN, INT64_MAX, "x", 1, .key_hash = day.bytes}};
	uint8_t record[RECORD_HEAD_BYTES + 1], *end;
	struct row got = {0};

	memset(row.heard.writers, 0xff, sizeof(row.heard.writers));
	end = record_write(record, &(struct row){0}, &row);
	assert_ptr_equal(record_read(record, end, &got), end);
	assert_memory_equal(got.heard.writers, row.heard.writers, sizeof(row.heard.writers));
	assert_true(got.id == INT64_MAX && got.sample.reception_time_ns == INT64_MIN);
	while (end > record)
		assert_null(record_read(record, --end, &got));
}

static void the_latest_disposes_outlast_their_time(void **)
{
	struct topic_version *version;
	int64_t payload[2];

	create(12000);
	d.retention = (struct retention){APUS_INFINITE_NS, NS_PER_SEC, .keeps_disposes = true};
	add("A", 1, key_count, 1);
	assert_true(database_begin(&d));
	version = version_of("A");
	for (int64_t seq = key_count + 1; seq <= 2 * key_count; seq++) {
		struct row row = row_of(seq, payload);

		row_set_kind(&row, APUS_DISPOSE | NO_DATA);
		database_put(&d, version, &row, 1);
	}
	database_expire(&d, NS_PER_SEC, key_count);
	assert_int_equal(sql_number(&d, "SELECT count(*) FROM samples"), key_count);
	database_expire(&d, 2 * NS_PER_SEC, key_count);
	assert_int_equal(sql_number(&d, "SELECT count(*) FROM samples"), 10000);
	assert_int_equal(sql_number(&d, "SELECT min(seq) FROM samples"), 2 * key_count - 9999);
	assert_true(database_commit(&d));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(digests_and_seeks_do_not_depend_on_blocks),
		cmocka_unit_test(retention_takes_the_lowest_numbers_first),
		cmocka_unit_test(the_latest_disposes_outlast_their_time),
		cmocka_unit_test(more_keys_than_the_cache_survive_a_kill),
		cmocka_unit_test(damage_anywhere_is_never_served),
		cmocka_unit_test(a_damaged_list_of_tables_hides_no_loss),
		cmocka_unit_test(no_two_tables_hide_a_loss_together),
		cmocka_unit_test(a_record_that_is_cut_off_is_refused),
	};
	char directory[] = "/tmp/apus-database-XXXXXX";
	int failures;

	d.lock_fd = -1;
	if (!mkdtemp(directory) || chdir(directory) != 0)
		return 1;
	failures = cmocka_run_group_tests(tests, NULL, remove_files);
	rmdir(directory);
	return failures;
}
