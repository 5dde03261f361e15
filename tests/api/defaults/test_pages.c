/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: memory.hugepages governs pools and long logs alike, the report says what they got, and pages that
 * the system refuses are an error and no signal.
 * Method: memfd_create() is wrapped, so that the host seems to have a number of files on huge pages.
 * They are ordinary files. madvise() is wrapped to refuse pages, as strict overcommit does.
 */
#include "tests/api/defaults/support.h"

#include <errno.h>
#include <sys/mman.h>

#define POPULATE_WRITE 23

static _Atomic int huge_files_left;
static _Atomic bool refuses_pages;

int __real_memfd_create(const char *name, unsigned flags);
int __wrap_memfd_create(const char *name, unsigned flags);
int __real_madvise(void *start, size_t bytes, int advice);
int __wrap_madvise(void *start, size_t bytes, int advice);

int __wrap_memfd_create(const char *name, unsigned flags)
{
	if (flags & MFD_HUGETLB && --huge_files_left < 0) {
		errno = ENOMEM;
		return -1;
	}
	return __real_memfd_create(name, flags & (MFD_CLOEXEC | MFD_ALLOW_SEALING));
}

int __wrap_madvise(void *start, size_t bytes, int advice)
{
	if (advice != POPULATE_WRITE || !refuses_pages)
		return __real_madvise(start, bytes, advice);
	errno = EFAULT;
	return -1;
}

static struct apus_qos long_history(bool is_declared)
{
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	if (is_declared)
		qos.max_samples = qos.max_samples_per_instance = 1 << 17;
	return qos;
}

/* Sends a sample to a reader of another participant, and checks the writer's report. */
static void expect_pages(const char *setting, bool is_declared, int files, const char *expected)
{
	struct apus_participant *sender, *receiver = join("memory.hugepages", "off");
	struct apus_reader *reader = reader_on(receiver, 0);
	struct apus_writer *writer;
	char report[4096];

	huge_files_left = 1;
	sender = join(setting ? "memory.hugepages" : NULL, setting);
	huge_files_left = files;
	writer = make_writer(sender, topic_name(0), &order_type, long_history(is_declared));
	AWAIT(apus_writer_matched(writer) == 1);
	put(writer, 7);
	expect_sample(reader, 7);
	assert_int_equal(apus_participant_report(sender, report, sizeof(report)), 0);
	if (!strstr(report, expected))
		fail_msg("%s", report);
	assert_int_equal(apus_participant_destroy(receiver) | apus_participant_destroy(sender), 0);
}

static void the_setting_governs_pools_and_logs(void **)
{
	expect_pages(NULL, true, 9, "1 of 1 pools and 1 of 1 logs on 2 MiB pages");
	expect_pages(NULL, true, 1, "1 of 1 pools and 0 of 1 logs");
	expect_pages(NULL, true, 0, "0 of 1 pools and 0 of 1 logs");
	expect_pages(NULL, false, 9, "0 of 1 pools and 0 of 1 logs");
	expect_pages("off", true, 9, "0 of 1 pools and 0 of 1 logs");
	expect_pages("on", true, 9, "1 of 1 pools and 1 of 1 logs");
	expect_pages("on", false, 9, "0 of 1 pools and 1 of 1 logs");
	assert_int_equal(times_logged("hugepages"), 0);
	expect_pages("on", true, 1, "1 of 1 pools and 0 of 1 logs");
	assert_int_equal(times_logged("too few huge pages are free"), 1);
}

static void expect_refusal(struct apus_participant *p, const char *cause)
{
	struct apus_qos qos = long_history(true);
	const struct apus_writer_options wo = {sizeof(wo), "T", &order_type, .qos = &qos};
	const struct apus_reader_options ro = {sizeof(ro), "T", &order_type, .qos = &qos};
	struct apus_writer *writer;
	struct apus_reader *reader;

	assert_failure(apus_writer_new(p, &wo, &writer), APUS_ENOMEM, cause);
	qos = reliable_qos();
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = 1 << 17;
	assert_failure(apus_reader_new(p, &ro, &reader), APUS_ENOMEM, cause);
}

static void required_pages_that_are_missing_are_an_error(void **)
{
	struct apus_participant *p;
	char why[256];

	huge_files_left = 0;
	assert_int_equal(try_join("memory.hugepages", "on", &p, why), APUS_ENOMEM);
	assert_non_null(strstr(why, "vm.nr_hugepages"));
	huge_files_left = 1;
	p = join("memory.hugepages", "on");
	expect_refusal(p, "vm.nr_hugepages");
	assert_int_equal(apus_participant_destroy(p), 0);
}

static void refused_pages_are_an_error(void **)
{
	huge_files_left = 0;
	for (int has_shm = 0; has_shm < 2; has_shm++) {
		struct apus_participant *p = join("shm", has_shm ? "auto" : "off");

		refuses_pages = true;
		expect_refusal(p, "vm.overcommit_memory");
		refuses_pages = false;
		assert_int_equal(apus_participant_destroy(p), 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(the_setting_governs_pools_and_logs, begin_logging),
		cmocka_unit_test(required_pages_that_are_missing_are_an_error),
		cmocka_unit_test(refused_pages_are_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
