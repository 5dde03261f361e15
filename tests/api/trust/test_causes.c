/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a refused loan names the member that is in the way, and a participant that cannot start names the limit on
 * locked memory.
 * Method: types with padding, and a child process that calls mlockall() under a small limit.
 */
#include "tests/api/support/route_pair.h"

#include <linux/capability.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#define DOMAIN 93

struct image {
	uint32_t frame;
	uint64_t stamp;
};

struct point {
	float x;
	uint8_t intensity;
};

static const struct apus_member image_members[] = {
	{"frame", &apus_type_uint32, offsetof(struct image, frame), 0},
	{"stamp", &apus_type_uint64, offsetof(struct image, stamp), 1},
};
static const struct apus_member point_members[] = {
	{"x", &apus_type_float32, offsetof(struct point, x), 0},
	{"intensity", &apus_type_uint8, offsetof(struct point, intensity), 1},
};

#define TYPE(c_type, ...)                                                                 \
	{                                                                                 \
		.size_bytes = sizeof(c_type), .align_bytes = alignof(c_type), __VA_ARGS__ \
	}

static const struct apus_type image_type =
	TYPE(struct image, .name = "Image", .kind = APUS_KIND_STRUCT, .members = image_members,
	     .member_count = 2);
static const struct apus_type point_type =
	TYPE(struct point, .kind = APUS_KIND_STRUCT, .members = point_members, .member_count = 2);
static const struct apus_type points_type =
	TYPE(struct apus_sequence, .kind = APUS_KIND_SEQUENCE, .element = &point_type);
static const struct apus_member cloud_members[] = {{"points", &points_type}};
static const struct apus_type cloud_type =
	TYPE(struct apus_sequence, .name = "Cloud", .kind = APUS_KIND_STRUCT,
	     .members = cloud_members, .member_count = 1);

static void assert_refusal(int rc, const char *cause)
{
	assert_int_equal(rc, APUS_ENOTSUP);
	if (!strstr(apus_last_error(rc), cause))
		fail_msg("%s", apus_last_error(rc));
}

static void a_refused_loan_names_the_padding(void **)
{
	struct apus_writer_options o = {sizeof(o), "Images", &image_type, .loans = 1};
	struct apus_sequence cloud = {.length = 100}, *points = &cloud;
	struct route_pair pair;
	struct apus_writer *w;

	route_open(&pair, ROUTE_SAME, DOMAIN, NULL);
	assert_refusal(apus_writer_new(pair.w, &o, &w), "padding before member \"stamp\"");
	o.type = &cloud_type;
	assert_int_equal(apus_writer_new(pair.w, &o, &w), 0);
	assert_refusal(apus_loan_sequences(w, &cloud, &points, 1),
		       "padding after member \"intensity\"");
	route_close(&pair);
}

enum { NAMED, HIDDEN, CANNOT_LOCK };

static int start_with_locked_memory(void)
{
	struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct none[2] = {{0}};
	struct apus_config *config = apus_config_create();
	struct apus_participant *p;
	char why[640];

	if (apus_config_set(config, "interfaces", "lo", NULL, 0) ||
	    syscall(SYS_capset, &header, none) ||
	    setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){65536, 65536}) || mlockall(MCL_FUTURE))
		return CANNOT_LOCK;
	/* A sanitizer ignores mlockall(). */
	if (apus_participant_create(config, &p, why, sizeof(why)) == 0)
		return CANNOT_LOCK;
	return strstr(why, "only 64 KiB; raise ulimit -l") ? NAMED : HIDDEN;
}

static void a_failed_start_names_the_limit_on_locked_memory(void **)
{
	const pid_t child = fork();
	int status;

	if (child == 0)
		_exit(start_with_locked_memory());
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_true(WIFEXITED(status));
	if (WEXITSTATUS(status) == CANNOT_LOCK)
		skip();
	assert_int_equal(WEXITSTATUS(status), NAMED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failed_start_names_the_limit_on_locked_memory),
		cmocka_unit_test(a_refused_loan_names_the_padding),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
