/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a participant without settings has no limit below its budget, stays small, and allocates
 * nothing in steady traffic. What cannot fit is refused with the figure.
 * Method: each test goes beyond a default of release 0.1 through the public API, or lowers the budget
 * or a resource limit and reads the error.
 */
#include "tests/api/defaults/support.h"
#include "tests/api/support/allocations.h"

#include "base/machine.h"
#include "control/participant/builtin/builtin.h"

#include <apus/stats.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define MIB (UINT64_C(1) << 20)

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED 1
#elif defined(__has_feature)
#define SANITIZED (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define SANITIZED 0
#endif

static uint64_t status_bytes(const char *key)
{
	FILE *file = fopen("/proc/self/status", "r");
	uint64_t kib = 0;
	char line[256];

	assert_non_null(file);
	while (fgets(line, sizeof(line), file))
		if (strncmp(line, key, strlen(key)) == 0)
			kib = strtoull(line + strlen(key), NULL, 10);
	fclose(file);
	return kib << 10;
}

static void exchange_on_many_topics(uint32_t count)
{
	static struct apus_writer *writers[5000];
	static struct apus_reader *readers[5000];
	struct apus_participant *a = join(NULL, NULL), *b = join(NULL, NULL);

	for (uint32_t i = 0; i < count; i++) {
		writers[i] = writer_on(a, i);
		readers[i] = reader_on(b, i);
	}
	for (uint32_t i = 0; i < count; i++)
		AWAIT(apus_writer_matched(writers[i]) == 1 && apus_reader_matched(readers[i]) == 1);
	for (uint32_t i = 0; i < count; i += count / 10) {
		put(writers[i], i);
		expect_sample(readers[i], i);
	}
	apus_participant_destroy(a);
	apus_participant_destroy(b);
}

static void endpoints_follow_use(void **)
{
	exchange_on_many_topics(5000);
}

static void participants_follow_use(void **)
{
	enum { COUNT = 12 }; /* the tables start with room for 8 */
	struct apus_participant *p[COUNT];
	struct apus_reader *readers[COUNT];
	struct apus_writer *w;

	for (int i = 0; i < COUNT; i++) {
		p[i] = join(NULL, NULL);
		readers[i] = reader_on(p[i], 0);
	}
	w = writer_on(p[0], 0);
	AWAIT(apus_writer_matched(w) == COUNT);
	put(w, 3);
	for (int i = 0; i < COUNT; i++)
		expect_sample(readers[i], 3);
	AWAIT(participant_stat(p[0], "shm.matches") == COUNT - 1);
	for (int i = 0; i < COUNT; i++)
		apus_participant_destroy(p[i]);
}

static void deleted_endpoints_leave_the_discovery_history(void **)
{
	struct apus_participant *p = join(NULL, NULL);

	for (uint32_t i = 0; i < 3000; i++)
		apus_writer_destroy(writer_on(p, i));
	assert_in_range(p->builtin->pairs[APUS_CTL_PUBLICATIONS].writer->cache.keys.count, 0, 513);
	apus_participant_destroy(p);
}

static void filters_follow_use(void **)
{
	enum { READERS = 1100, TERMS = 500 };
	static char text[TERMS * 32];
	struct apus_participant *p = join(NULL, NULL);
	struct apus_reader_options o = {sizeof(o), topic_name(0), &order_type,
					.filter_expression = text};
	struct apus_writer *w = writer_on(p, 0);
	struct apus_reader *last = NULL, *longest;
	char *at = text;

	for (int i = 0; i < TERMS; i++)
		at += sprintf(at, "%snumber = %d", i ? "         OR " : "", 2000 + 2 * i);
	assert_int_equal(apus_reader_new(p, &o, &longest), 0);
	for (int i = 0; i < READERS; i++) {
		sprintf(text, "number = %d", i);
		assert_int_equal(apus_reader_new(p, &o, &last), 0);
	}
	AWAIT(apus_writer_matched(w) == READERS + 1);
	put(w, READERS - 1);
	put(w, 2998);
	put(w, 2999);
	expect_sample(last, READERS - 1);
	expect_sample(longest, 2998);
	apus_participant_destroy(p);
}

static bool count_row(const struct apus_stats_row *row, void *user)
{
	*(int *)user += row->kind == APUS_STATS_WRITER;
	return true;
}

static int writer_rows(struct apus_stats *stats)
{
	int count = 0;

	assert_true(apus_stats_visit(stats, count_row, &count) > 0);
	return count;
}

static void the_counter_file_follows_use(void **)
{
	char path[64];
	struct apus_participant *p;
	struct apus_stats *stats;
	struct stat st;

	snprintf(path, sizeof(path), "/tmp/apus-test-growth-%d", (int)getpid());
	p = join("stats.file", path);
	assert_int_equal(stat(path, &st), 0);
	assert_in_range(st.st_size, 1, MIB);
	assert_int_equal(apus_stats_open(path, &stats), 0);
	for (uint32_t i = 0; i < 300; i++)
		writer_on(p, i);
	AWAIT(writer_rows(stats) == 300);
	apus_stats_close(stats);
	apus_participant_destroy(p);
}

/* Discovery must go on when the application has used the budget up. */
static void the_budget_refuses_an_endpoint_and_no_more(void **)
{
	struct apus_participant *p = join("memory.budget_mib", "1"), *late;
	struct apus_writer_options o = {sizeof(o), "More", &order_type};
	struct apus_writer *first = writer_on(p, 0), *w;
	struct apus_reader *r;
	int rc, count = 0;

	put(first, 1);
	while ((rc = apus_writer_new(p, &o, &w)) == 0)
		count++;
	assert_failure(rc, APUS_ELIMIT, "writer \"More\": memory.budget_mib (1)");
	assert_in_range(count, 500, 5000);
	late = join(NULL, NULL);
	r = reader_on(late, 0);
	AWAIT(apus_writer_matched(first) == 1 && apus_reader_matched(r) == 1);
	put(first, 2);
	expect_sample(r, 2);
	apus_participant_destroy(late);
	apus_participant_destroy(p);
}

static void exchange(struct apus_writer *w, struct apus_reader *r)
{
	for (uint32_t i = 0; i < 1000; i++) {
		struct order order = {.id = i % 300, .number = i};

		assert_int_equal(apus_write(w, &order), 0);
		while (apus_take_next(r, &order, NULL, NULL) != 1)
			assert_int_equal(apus_reader_wait(r, PATIENCE_NS), 0);
	}
}

/* Discovery allocates until it has settled, so the test waits for three quiet rounds in a row. */
static void steady_traffic_allocates_nothing(void **)
{
	for (int shares = 0; shares < 2; shares++) {
		struct apus_participant *a = join(shares ? NULL : "shm", "off"),
					*b = join(NULL, NULL);
		struct apus_writer *w = writer_on(a, 0);
		struct apus_reader *r = reader_on(b, 0);
		uint64_t growths = 0;
		int quiet = 0;

		AWAIT(apus_writer_matched(w) == 1 && apus_reader_matched(r) == 1);
		for (int round = 0; quiet < 3; round++) {
			const uint64_t before = growths;

			assert_true(round < 50);
			allocations_begin();
			exchange(w, r);
			quiet = allocations_end() == 0 ? quiet + 1 : 0;
			growths = participant_stat(a, "memory.growths") +
				  participant_stat(b, "memory.growths");
			quiet = growths == before ? quiet : 0;
		}
		AWAIT(participant_stat(a, "shm.matches") == (uint64_t)shares);
		apus_participant_destroy(a);
		apus_participant_destroy(b);
	}
}

static void limits_beyond_the_machine_are_refused(void **)
{
	struct apus_participant *p = join(NULL, NULL);
	struct apus_qos qos = reliable_qos();
	struct apus_writer_options wo = {sizeof(wo), "Huge", &apus_blob_type, .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), "Huge", &apus_blob_type, .qos = &qos};
	struct apus_writer *w;
	struct apus_reader *r;

	qos.history = APUS_KEEP_ALL;
	qos.max_sample_bytes = 1 << 30;
	qos.max_samples = qos.max_samples_per_instance = 100000;
	assert_failure(apus_writer_new(p, &wo, &w), APUS_ENOMEM,
		       "writer \"Huge\": its declared limits need 1024");
	assert_failure(apus_reader_new(p, &ro, &r), APUS_ENOMEM,
		       "reader \"Huge\": its declared limits need 204");
	apus_participant_destroy(p);
}

static void write_file(const char *directory, const char *name, const char *text)
{
	char path[128];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	if (!text) {
		assert_int_equal(mkdir(path, 0700), 0);
		return;
	}
	file = fopen(path, "w");
	assert_non_null(file);
	fputs(text, file);
	fclose(file);
}

static void the_lowest_limit_of_the_control_groups_counts(void **)
{
	static const char *const tree[][2] = {
		{"self", "0::/a/b\n"},
		{"a", NULL},
		{"a/memory.max", "5000\n"},
		{"a/b", NULL},
		{"a/b/memory.max", "max\n"},
		{"memory", NULL},
		{"memory/memory.limit_in_bytes", "700\n"},
	};
	char root[] = "/tmp/apus-test-cgroup-XXXXXX", path[128];

	assert_non_null(mkdtemp(root));
	snprintf(path, sizeof(path), "%s/self", root);
	assert_true(apus_machine_cgroup_bytes(path, root) == UINT64_MAX);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(tree); i++)
		write_file(root, tree[i][0], tree[i][1]);
	assert_int_equal(apus_machine_cgroup_bytes(path, root), 5000);
	write_file(root, "self", "5:cpu:/a\n4:memory:/not/visible\n");
	assert_int_equal(apus_machine_cgroup_bytes(path, root), 700);
	for (size_t i = APUS_ARRAY_LENGTH(tree); i-- > 0;) {
		snprintf(path, sizeof(path), "%s/%s", root, tree[i][0]);
		assert_int_equal(remove(path), 0);
	}
	assert_int_equal(rmdir(root), 0);
}

static void defaults_fit_a_small_address_space(void **)
{
	struct apus_participant *p;
	struct rlimit usual;
	char why[256] = "";

	if (SANITIZED)
		skip();
	assert_int_equal(getrlimit(RLIMIT_AS, &usual), 0);
	assert_int_equal(setrlimit(RLIMIT_AS, &(struct rlimit){status_bytes("VmSize:") + 256 * MIB,
							       usual.rlim_max}),
			 0);
	exchange_on_many_topics(300);
	assert_int_equal(try_join("limits.matches", "4194304", &p, why), APUS_ENOMEM);
	assert_int_equal(setrlimit(RLIMIT_AS, &usual), 0);
	assert_non_null(strstr(why, " MiB, but ulimit -v leaves "));
}

static void defaults_stay_small_in_locked_memory(void **)
{
	const uint64_t before = status_bytes("VmRSS:");
	struct apus_participant *p;

	if (SANITIZED || geteuid() != 0 || mlockall(MCL_FUTURE) != 0)
		skip();
	p = join(NULL, NULL);
	for (uint32_t i = 0; i < 100; i++)
		put(writer_on(p, i), i);
	for (uint32_t i = 0; i < 100; i++)
		reader_on(p, i);
	print_message("locked: %d KiB\n", (int)((status_bytes("VmRSS:") - before) >> 10));
	assert_in_range(status_bytes("VmRSS:"), 0, before + 64 * MIB);
	apus_participant_destroy(p);
	exchange_on_many_topics(100);
	munlockall();
}

static int count_mappings(void)
{
	FILE *maps = fopen("/proc/self/maps", "r");
	int count = 0;

	assert_non_null(maps);
	for (int c; (c = fgetc(maps)) != EOF;)
		count += c == '\n';
	fclose(maps);
	return count;
}

/* The kernel allows 65,530 mappings by default. A memfd for each endpoint would show here too. */
static void idle_endpoints_stay_small(void **)
{
	const uint32_t pairs = 120;

	if (SANITIZED)
		skip();
	for (int grows = 0; grows < 2; grows++) {
		struct apus_participant *p = join("memory.growth", grows ? "on" : "off");
		const uint64_t resident = status_bytes("VmRSS:");
		const int mappings = count_mappings();

		for (uint32_t i = 0; i < pairs; i++) {
			writer_on(p, i);
			reader_on(p, pairs + i);
		}
		assert_in_range(count_mappings(), 0, mappings + pairs);
		assert_in_range(status_bytes("VmRSS:"), 0, resident + (MIB / 16) * 2 * pairs);
		apus_participant_destroy(p);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(defaults_stay_small_in_locked_memory),
		cmocka_unit_test(defaults_fit_a_small_address_space),
		cmocka_unit_test(endpoints_follow_use),
		cmocka_unit_test(idle_endpoints_stay_small),
		cmocka_unit_test(participants_follow_use),
		cmocka_unit_test(deleted_endpoints_leave_the_discovery_history),
		cmocka_unit_test(filters_follow_use),
		cmocka_unit_test(the_counter_file_follows_use),
		cmocka_unit_test(the_budget_refuses_an_endpoint_and_no_more),
		cmocka_unit_test(steady_traffic_allocates_nothing),
		cmocka_unit_test(limits_beyond_the_machine_are_refused),
		cmocka_unit_test(the_lowest_limit_of_the_control_groups_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
