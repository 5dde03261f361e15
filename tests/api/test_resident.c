/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: endpoints with declared limits cause no page faults, and an instance with a last value of 64
 * bytes takes at most 320 bytes on each side.
 * Method: the kernel's counts of this thread's faults and of the process's pages.
 */
#include "base/fresh.h"
#include "tests/api/support/tick_type.h"

#include <link.h>
#include <sys/prctl.h>
#include <sys/resource.h>

static struct route_pair pair;
static struct apus_qos qos;
static struct apus_type octets, type;
static struct apus_writer_options writer_options = {sizeof(writer_options), "T", &type,
						    .qos = &qos};
static struct apus_reader_options reader_options = {sizeof(reader_options), "T", &type,
						    .qos = &qos};
static struct apus_writer *writer;
static struct apus_reader *reader;
static uint32_t sample[256];

static void open_pair(enum route route, uint32_t bytes)
{
	static const struct apus_member members[] = {
		{.name = "id", .type = &apus_type_uint32, .key = true},
		{.name = "rest", .type = &octets, .offset_bytes = 4, .id = 1}};

	/* A sanitizer has an allocator and shadow pages of its own. */
	if (!apus_fresh_remaps(1 << 20))
		skip();
	octets = (struct apus_type){.kind = APUS_KIND_ARRAY,
				    .size_bytes = bytes - 4,
				    .align_bytes = 1,
				    .bound = bytes - 4,
				    .element = &apus_type_octet};
	type = tick_types[1];
	type.members = members;
	type.size_bytes = bytes;
	route_open(&pair, route, 9, NULL);
	apus_qos_writer_default(&qos);
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.deadline_ns = 1000 * SEC;
}

static void write_keys(uint32_t from, uint32_t to)
{
	for (sample[0] = from; sample[0] < to; sample[0]++) {
		assert_int_equal(apus_write(writer, sample), 0);
		if (sample[0] % 16 == 0)
			route_poll(&pair);
	}
}

static void await_key(uint32_t key)
{
	const int64_t end = route_now() + 60 * SEC;

	for (sample[0] = key; !apus_reader_lookup_instance(reader, sample); route_poll(&pair))
		assert_true(route_now() < end);
}

/* How many faults the first calls cause depends on where the code lies, so it is mapped beforehand. */
static int map_code(struct dl_phdr_info *object, size_t, void *)
{
	const size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);

	for (int i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *part = &object->dlpi_phdr[i];
		const uintptr_t first = object->dlpi_addr + part->p_vaddr;

		if (part->p_type != PT_LOAD || !(part->p_flags & PF_X))
			continue;
		for (uintptr_t at = first & -page_bytes; at < first + part->p_filesz;
		     at += page_bytes)
			(void)*(const volatile char *)at;
	}
	return 0;
}

static long faults(void)
{
	struct rusage usage;

	getrusage(RUSAGE_THREAD, &usage);
	return usage.ru_minflt;
}

static void declared_limits_cause_no_faults(void **)
{
	const uint32_t keys = 10000;

	for (int kind = 0; kind < 3; kind++) {
		long before;

		open_pair(ROUTE_SHM, kind == 1 ? sizeof(sample) : 64);
		qos.max_instances = qos.max_samples = keys;
		qos.reliability = kind == 2 ? APUS_BEST_EFFORT : APUS_RELIABLE;
		assert_int_equal(apus_writer_new(pair.w, &writer_options, &writer), 0);
		assert_int_equal(apus_reader_new(pair.r, &reader_options, &reader), 0);
		route_match(&pair, writer, 1, reader, 1);
		write_keys(0, 100);
		before = faults();
		write_keys(0, keys);
		await_key(keys - 1);
		assert_in_range(faults() - before, 0, 20); /* code and stack */
		route_close(&pair);
	}
}

/* The writer's limits follow use. Its thread's faults are its own, so only the reader's calls count. */
static void a_declared_reader_has_no_faults_with_any_writer(void **)
{
	static uint32_t taken[256];

	for (int kind = 0; kind < 4; kind++) {
		const int64_t end = route_now() + 60 * SEC;
		uint32_t count = 0;
		long sum = 0;

		open_pair(ROUTE_SHM, kind & 1 ? sizeof(sample) : 64);
		apus_qos_writer_default(&qos);
		qos.history = APUS_KEEP_ALL;
		qos.reliability = kind & 2 ? APUS_BEST_EFFORT : APUS_RELIABLE;
		assert_int_equal(apus_writer_new(pair.w, &writer_options, &writer), 0);
		qos.max_instances = qos.max_samples = qos.max_samples_per_instance = 4096;
		assert_int_equal(apus_reader_new(pair.r, &reader_options, &reader), 0);
		route_match(&pair, writer, 1, reader, 1);
		for (uint32_t written = 500; written <= 10000; written += 500) {
			for (int i = 0; i < 500; i++)
				assert_int_equal(apus_write(writer, sample), 0);
			while (count < written) {
				long before;

				assert_true(route_now() < end);
				apus_worker_poll(pair.w, 0);
				before = faults();
				apus_worker_poll(pair.r, 0);
				while (apus_take_next(reader, taken, NULL, NULL) == 1)
					count++;
				sum += faults() - before;
			}
		}
		assert_in_range(sum, 0, 5); /* code and stack */
		route_close(&pair);
	}
}

static long resident_bytes(void)
{
	FILE *file = fopen("/proc/self/statm", "r");
	char line[128];

	assert_non_null(fgets(line, sizeof(line), file));
	fclose(file);
	return strtol(strchr(line, ' '), NULL, 10) * sysconf(_SC_PAGESIZE);
}

static void an_instance_takes_320_bytes_at_most(void **)
{
	const uint32_t keys = 250000;
	long bytes[3];

	assert_int_equal(prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0),
			 0); /* they would round each table up */
	open_pair(ROUTE_SAME, 64);
	assert_int_equal(apus_writer_new(pair.w, &writer_options, &writer), 0);
	bytes[0] = resident_bytes();
	write_keys(0, keys);
	bytes[1] = resident_bytes();
	assert_int_equal(apus_reader_new(pair.r, &reader_options, &reader), 0);
	await_key(keys - 1);
	bytes[2] = resident_bytes();
	for (int side = 0; side < 2; side++) {
		print_message("%ld bytes\n", (bytes[side + 1] - bytes[side]) / keys);
		assert_in_range((bytes[side + 1] - bytes[side]) / keys, 64, 320);
	}
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(declared_limits_cause_no_faults),
		cmocka_unit_test(a_declared_reader_has_no_faults_with_any_writer),
		cmocka_unit_test(an_instance_takes_320_bytes_at_most),
	};

	dl_iterate_phdr(map_code, nullptr);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
