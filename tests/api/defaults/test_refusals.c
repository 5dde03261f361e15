/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a mapping that the system refuses costs a reliable reader no sample, and each refusal names its limit.
 * Method: mremap() is wrapped, since a sanitizer does not survive ulimit -v. The other limits are real.
 */
#include "tests/api/defaults/support.h"
#include "tests/seccomp.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define LARGE_BYTES (3u << 20)

static atomic_bool refuses;
static thread_local bool is_writing;

void *__real_mremap(void *base, size_t bytes, size_t new_bytes, int flags, ...);
void *__wrap_mremap(void *base, size_t bytes, size_t new_bytes, int flags, ...);

void *__wrap_mremap(void *base, size_t bytes, size_t new_bytes, int flags, ...)
{
	void *address = NULL;
	va_list arguments;

	if (refuses && !is_writing) {
		errno = ENOMEM;
		return MAP_FAILED;
	}
	va_start(arguments, flags);
	if (flags & MREMAP_FIXED)
		address = va_arg(arguments, void *);
	va_end(arguments);
	return __real_mremap(base, bytes, new_bytes, flags, address);
}

static const struct apus_type bytes_type = {.kind = APUS_KIND_SEQUENCE,
					    .element = &apus_type_octet,
					    .size_bytes = sizeof(struct apus_sequence),
					    .align_bytes = alignof(struct apus_sequence)};
static const struct apus_member image_member = {.name = "pixels", .type = &bytes_type};
static const struct apus_type image_type = {.name = "Image",
					    .kind = APUS_KIND_STRUCT,
					    .extensibility = APUS_FINAL,
					    .size_bytes = sizeof(struct apus_sequence),
					    .align_bytes = alignof(struct apus_sequence),
					    .members = &image_member,
					    .member_count = 1};

static void write_image(struct apus_writer *w, uint32_t bytes)
{
	static uint8_t pixels[LARGE_BYTES];

	is_writing = true;
	assert_int_equal(apus_write(w, &(struct apus_sequence){.length = bytes, .data = pixels}),
			 0);
	is_writing = false;
}

/* It waits first, so that no take makes the reader try again. */
static void expect_image(struct apus_reader *r, uint32_t bytes)
{
	struct apus_sequence image;

	assert_int_equal(apus_reader_wait(r, PATIENCE_NS), 0);
	assert_int_equal(apus_take_next(r, &image, NULL, NULL), 1);
	assert_int_equal(image.length, bytes);
}

static void refuse_a_mapping(bool is_reliable)
{
	struct apus_participant *a = join(NULL, NULL), *b = join(NULL, NULL);
	struct apus_qos qos = reliable_qos();
	struct apus_writer *w;
	struct apus_reader *r;

	qos.history = APUS_KEEP_ALL;
	w = make_writer(a, "Images", &image_type, qos);
	qos.reliability = is_reliable ? APUS_RELIABLE : APUS_BEST_EFFORT;
	r = make_reader(&(struct route_pair){.r = b}, "Images", &image_type, qos);
	assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
	write_image(w, 1);
	expect_image(r, 1);

	refuses = true;
	write_image(w, LARGE_BYTES);
	write_image(w, 2);
	AWAIT(times_logged("cannot map the shared memory of a sample: the ") == 1);
	if (is_reliable)
		assert_int_equal(apus_writer_wait_acked(w, 10 * MSEC), APUS_ETIMEDOUT);
	else
		AWAIT(route_reader_stat(r, "reader.stored") == 2);
	refuses = false;

	if (is_reliable)
		expect_image(r, LARGE_BYTES);
	expect_image(r, 2);
	write_image(w, LARGE_BYTES);
	expect_image(r, LARGE_BYTES);
	assert_int_equal(route_reader_stat(r, "reader.shm_broken"), 0);
	assert_int_equal(route_reader_stat(r, "reader.lost.no_room"), !is_reliable);
	assert_int_equal(route_writer_stat(w, "writer.data"), 0);
	assert_int_equal(times_logged("reader \"Images\""), 1);
	apus_participant_destroy(a);
	apus_participant_destroy(b);
}

static void a_reliable_reader_waits_for_its_mapping(void **)
{
	refuse_a_mapping(true);
}

static void a_best_effort_reader_loses_only_the_unmapped_sample(void **)
{
	refuse_a_mapping(false);
}

/* Each step of a start gets its turn to find no descriptor. */
static void a_start_names_the_limit_on_descriptors(void **)
{
	const int lowest = dup(STDERR_FILENO);
	struct apus_participant *p = NULL;
	struct rlimit usual;

	close(lowest);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	for (int most = lowest; !p; most++) {
		char why[256] = "";
		int rc;

		assert_int_equal(
			setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)most, usual.rlim_max}),
			0);
		rc = try_join(NULL, NULL, &p, why);
		assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
		if (rc != 0 && !strstr(why, "raise ulimit -n"))
			fail_msg("%d descriptors: %s", most, why);
	}
	apus_participant_destroy(p);
	assert_true(times_logged("") > 0);
	assert_int_equal(times_logged("raise ulimit -n"), times_logged(""));
}

/* A memfd beyond this limit would raise SIGXFSZ. */
static void a_limit_on_files_leaves_the_network(void **)
{
	struct apus_participant *a, *b;
	struct apus_writer *w;
	struct apus_reader *r;
	struct rlimit usual;

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){4096, usual.rlim_max}), 0);
	a = join("memory.growth", "off");
	b = join(NULL, NULL);
	w = writer_on(a, 0);
	r = reader_on(b, 0);
	assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
	put(w, 7);
	expect_sample(r, 7);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
	assert_true(times_logged("only 4096 bytes; raise ulimit -f") > 0);
	apus_participant_destroy(a);
	apus_participant_destroy(b);
}

struct sandbox {
	unsigned call;
	int family; /* -1: the whole call is denied */
	const char *setting, *value, *expected;
	bool is_applied;
	char why[256];
};

/* A filter binds only this thread and those that it starts. */
static void *start_in_sandbox(void *argument)
{
	struct sandbox *s = argument;
	struct apus_participant *p;

	s->is_applied =
		refuse_system_call_with(s->call, s->family, s->family < 0 ? EPERM : EAFNOSUPPORT);
	if (try_join(s->setting, s->value, &p, s->why) == 0)
		apus_participant_destroy(p);
	return NULL;
}

/* These are the filters of systemd's RestrictAddressFamilies and SystemCallFilter. */
static void a_start_names_the_call_that_a_sandbox_denies(void **)
{
	struct sandbox rows[] = {
		{SYS_socket, AF_NETLINK, .expected = "AF_NETLINK: Address family not supported"},
		{SYS_socket, AF_INET, .expected = "socket(AF_INET): Address family not supported"},
		{SYS_socket, AF_UNIX, "shm", "on", "socket(AF_UNIX): Address family not supported"},
		{SYS_socket, AF_UNIX, "transport", "worker", "socket(AF_UNIX): Address family"},
		{SYS_listen, -1, "shm", "on", "listen(): Operation not permitted"},
		{SYS_ioctl, -1, .expected = "ioctl(SIOCGIFINDEX): Operation not permitted"},
		{SYS_setsockopt, -1, .expected = "setsockopt(): Operation not permitted"},
		{SYS_epoll_create1, -1, .expected = "epoll_create1(): Operation not permitted"},
		{SYS_eventfd2, -1, .expected = "eventfd(): Operation not permitted"},
		{SYS_sched_setaffinity, -1, "worker.cores", "0", "sched_setaffinity(): Operation"},
	};

	for (struct sandbox *s = rows; s < rows + APUS_ARRAY_LENGTH(rows); s++) {
		pthread_t thread;

		assert_int_equal(pthread_create(&thread, NULL, start_in_sandbox, s), 0);
		assert_int_equal(pthread_join(thread, NULL), 0);
		if (!s->is_applied)
			skip();
		if (!strstr(s->why, s->expected))
			fail_msg("%s is missing in: %s", s->expected, s->why);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_reliable_reader_waits_for_its_mapping, begin_logging),
		cmocka_unit_test_setup(a_best_effort_reader_loses_only_the_unmapped_sample,
				       begin_logging),
		cmocka_unit_test_setup(a_start_names_the_limit_on_descriptors, begin_logging),
		cmocka_unit_test_setup(a_start_names_the_call_that_a_sandbox_denies, begin_logging),
		cmocka_unit_test_setup(a_limit_on_files_leaves_the_network, begin_logging),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
