/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the rule for NULL arguments in <apus/core.h> holds for every public call.
 * Method: generate.py makes the cases from the headers. Each runs in a child process, which makes
 * the other arguments that the call needs.
 */
#include "tests/api/trust/support.h"

#include <apus/progress.h>
#include <apus/relay.h>
#include <apus/ros.h>
#include <apus/ros_context.h>
#include <apus/ros_types.h>
#include <apus/stats.h>
#include <apus/store.h>

#include <signal.h>
#include <sys/wait.h>

static void need(int rc)
{
	if (rc < 0) {
		fprintf(stderr, "set-up: %s\n", apus_last_error(rc));
		_exit(2);
	}
}

static void *zeros(void)
{
	return calloc(1, 8192);
}

static void callback(void)
{
}

#define CALLBACK (__extension__(void *) callback)

static struct apus_config *a_config(void)
{
	static const char *const settings[][2] = {{"interfaces", "lo"},
						  {"domain", "57"},
						  {"multicast", "off"},
						  {"shm", "off"},
						  {"stats.socket", "off"}};
	struct apus_config *config = apus_config_create();

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
		need(apus_config_set(config, settings[i][0], settings[i][1], NULL, 0));
	return config;
}

static const struct apus_type *a_type(void)
{
	return &order_type;
}

static struct apus_qos *a_qos(void)
{
	static struct apus_qos qos;

	apus_qos_writer_default(&qos);
	return &qos;
}

static const struct apus_endpoint_options *a_endpoint_options(void)
{
	static const struct apus_endpoint_options options = {.topic = "Null", .type = &order_type};

	return &options;
}

static const struct apus_writer_options *a_writer_options(void)
{
	static const struct apus_writer_options options = {sizeof(options), "Null", &order_type};

	return &options;
}

static const struct apus_reader_options *a_reader_options(void)
{
	static const struct apus_reader_options options = {sizeof(options), "Null", &order_type};

	return &options;
}

static const struct apus_service_options *a_service_options(void)
{
	static const struct apus_service_options options = {
		.name = "Null", .request.type = &order_type, .reply.type = &order_type};

	return &options;
}

static const struct apus_raw_handler *a_raw_handler(void)
{
	static struct apus_raw_handler handler;

	handler.on_sample = CALLBACK;
	return &handler;
}

static const struct apus_ros_node_options *a_ros_node_options(void)
{
	static struct apus_ros_node_options options = {.name = "null"};

	options.config = a_config();
	return &options;
}

/* Defines a_KIND(), which makes its handle once. */
#define HANDLE(kind, create)                      \
	static struct apus_##kind *a_##kind(void) \
	{                                         \
		static struct apus_##kind *made;  \
                                                  \
		if (!made)                        \
			need(create);             \
		return made;                      \
	}

HANDLE(participant, apus_participant_create(a_config(), &made, NULL, 0))
HANDLE(writer, apus_writer_new(a_participant(), a_writer_options(), &made))
HANDLE(reader, apus_reader_new(a_participant(), a_reader_options(), &made))
HANDLE(condition, apus_reader_read_condition(a_reader(), NULL, &made))
HANDLE(event_queue, apus_event_queue_create(a_participant(), &made))
HANDLE(waitset, apus_waitset_create(&made))
HANDLE(predicate, apus_predicate_compare(a_type(), "id", APUS_EQUAL, zeros(), &made, NULL))
HANDLE(ros_node, apus_ros_node_create(a_ros_node_options(), &made))

static bool is_explained(const char *call)
{
	const char *sentence = strncmp(call, "apus_ros_", 9) == 0 ? apus_ros_error()
								  : apus_last_error(APUS_EINVAL);

	return *sentence && strcmp(sentence, apus_strerror(APUS_EINVAL)) != 0;
}

#define SURVIVES(call)    ((void)(call), true)
#define REFUSES(call)     ((call) == APUS_EINVAL && is_explained(#call))
#define YIELDS_ZERO(call) (!(call))

#define CASE(number, check, call)       \
	static bool case_##number(void) \
	{                               \
		return check(call);     \
	}
#include "null_cases.inc"
#undef CASE

static const struct {
	bool (*run)(void);
	const char *text;
} cases[] = {
#define CASE(number, check, call) {case_##number, #check " " #call},
#include "null_cases.inc"
};

static void test_null_arguments(void **)
{
	const size_t count = sizeof(cases) / sizeof(cases[0]);
	int failures = 0;

	assert_true(count > 150);
	for (size_t i = 0; i < count; i++) {
		const pid_t child = fork();
		int status;

		if (child == 0) {
			signal(SIGSEGV, SIG_DFL); /* cmocka's handler would go on with the loop */
			alarm(60);
			_exit(!cases[i].run());
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		if (status != 0)
			print_message("%s: %s\n", WIFSIGNALED(status) ? "crash" : "wrong",
				      cases[i].text);
		failures += status != 0;
	}
	assert_int_equal(failures, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_null_arguments)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
