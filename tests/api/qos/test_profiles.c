/* SPDX-License-Identifier: Apache-2.0 */
/* Goal: the profiles and rules of a settings file reach every kind of endpoint, and no other.
 * Method: files are loaded into one participant on loopback, whose endpoints report their QoS. */
#include <apus/store.h>

#include "tests/api/trust/support.h"
#include "tests/api/support/tick_type.h"

static const char *const file = "[profile orders]\n"
				"inherit = bounded, strict\n"
				"reader.deadline = 2 s\n"
				"deadline = 1s, strength=7\n"
				"max_instances = auto\n"
				"partition = A; B\n"
				"[profile strict]\n"
				"Reliability = RELIABLE\n"
				"history = keep_all\n"
				"[profile bounded]\n"
				"history = keep_last:5\n"
				"max_instances = 3\n"
				"[profile stored]\n"
				"inherit = strict\n"
				"durability = transient\n"
				"[qos defaults]\n"
				"Plain* = bounded\n"
				"[qos overrides]\n"
				"[Oo]rders* = orders\n"
				"Stored = stored\n"
				"/scan = strict\n"
				"*_* = bounded\n"
				"[application]\n"
				"interfaces = lo\n"
				"domain.tag = profiles\n";

static char why[640];
static struct apus_participant *participant;

static int load(struct apus_config *config, const char *text)
{
	char path[] = "/tmp/apus-profiles-XXXXXX";
	const int fd = mkstemp(path);
	int rc;

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
	rc = apus_config_load(config, path, why, sizeof(why));
	unlink(path);
	return rc;
}

/* The state is the text of a second file, or NULL. */
static int join(void **state)
{
	struct apus_config *config = apus_config_create();

	begin_logging(NULL);
	apus_set_log_rate(10, 10 * SEC);
	assert_int_equal(load(config, file), 0);
	assert_int_equal(load(config, *state ? *state : ""), 0);
	assert_int_equal(apus_participant_create(config, &participant, NULL, 0), 0);
	apus_config_destroy(config);
	return 0;
}

static int leave(void **)
{
	return apus_participant_destroy(participant);
}

static struct apus_writer *writer_of(const char *topic, const struct apus_qos *qos)
{
	const struct apus_writer_options o = {sizeof(o), topic, &tick_types[1], .qos = qos};
	struct apus_writer *writer;

	assert_int_equal(apus_writer_new(participant, &o, &writer), 0);
	return writer;
}

static struct apus_qos qos_of(struct apus_writer *writer)
{
	static const char *names[2];
	struct apus_qos qos;

	assert_int_equal(apus_writer_qos(writer, &qos, names, 2), 0);
	return qos;
}

static void a_profile_inherits_for_each_side(void **)
{
	struct apus_qos_names names;
	struct apus_qos qos;

	for (int is_writer = 0; is_writer < 2; is_writer++) {
		assert_int_equal(apus_qos_from_profile(participant, "orders", is_writer, &qos), 0);
		assert_int_equal(qos.reliability, APUS_RELIABLE);
		assert_int_equal(qos.history, APUS_KEEP_ALL);
		assert_int_equal(qos.deadline_ns, is_writer ? SEC : 2 * SEC);
		assert_int_equal(qos.strength, is_writer ? 7 : 0);
		assert_int_equal(qos.max_instances, 0);
		assert_int_equal(qos.partition_count, 2);
		assert_string_equal(qos.partitions[1], "B");
	}
	assert_int_equal(apus_qos_parse(apus_participant_profiles(participant),
					"history=keep_last:2,profile=bounded", true, &qos, &names,
					NULL),
			 1 << APUS_POLICY_HISTORY | 1 << APUS_POLICY_RESOURCE_LIMITS);
	assert_true(qos.depth == 2 && qos.max_instances == 3);
	assert_int_equal(apus_qos_from_profile(participant, "order", true, &qos), APUS_ENOENT);
	assert_non_null(strstr(apus_last_error(APUS_ENOENT), "has no [profile order]"));
}

static void a_default_yields_to_the_program(void **)
{
	struct apus_writer *writer = writer_of("Plain", NULL);
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	assert_int_equal(qos_of(writer_of("Plain", &qos)).depth, 1);
	assert_int_equal(qos_of(writer).depth, 5);
	assert_int_equal(times_logged("the profile"), 0);
	/* A limit from a rule is a declared one. */
	for (uint32_t id = 0; id < 4; id++)
		assert_int_equal(apus_write(writer, &(struct tick){id}), id < 3 ? 0 : APUS_ELIMIT);
}

static void an_override_wins_and_stays(void **)
{
	struct apus_writer *writer;
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	qos.ownership = APUS_EXCLUSIVE;
	writer = writer_of("Orders_1", &qos);
	assert_int_equal(times_logged(":19) overrides the program's QoS: "
				      "history=keep_all,deadline=1s,strength=7,partition=A; B"),
			 1);
	qos.lifespan_ns = qos.deadline_ns = 9 * SEC;
	assert_int_equal(apus_writer_set_qos(writer, &qos, NULL), 0);
	assert_int_equal(apus_writer_set_strength(writer, 1), 0);
	qos = qos_of(writer);
	assert_true(qos.lifespan_ns == 9 * SEC && qos.deadline_ns == SEC && qos.strength == 7);
	assert_int_equal(qos.ownership, APUS_EXCLUSIVE);
	writer_of("Orders_2", &qos);
	assert_int_equal(times_logged("Orders_2"), 0); /* nothing has changed */
	for (int i = 0; i < 40; i++)
		assert_int_equal(qos_of(writer_of("rt/scan", NULL)).history, APUS_KEEP_ALL);
	assert_int_equal(times_logged("\"rt/scan\": the profile strict"), 40);
}

static void rules_come_before_the_checks_of_options(void **)
{
	struct apus_reader_options o = {sizeof(o), "Stored", &tick_types[1],
					.resume = &(struct apus_start){0}};
	const struct apus_reader_options requests = {sizeof(requests), .type = tick_types};
	const struct apus_writer_options replies = {sizeof(replies), .type = tick_types};
	struct apus_replier *replier;
	struct apus_reader *reader;
	struct apus_qos qos;

	assert_int_equal(apus_reader_new(participant, &o, &reader), 0);
	apus_qos_reader_default(&qos);
	assert_int_equal(apus_reader_set_qos(reader, &qos, NULL), 0);
	qos.time_filter_ns = 3 * SEC;
	o = (struct apus_reader_options){sizeof(o), "Orders", &tick_types[1], .qos = &qos};
	assert_int_equal(apus_reader_new(participant, &o, &reader), APUS_EQOS);
	assert_non_null(
		strstr(apus_last_error(APUS_EQOS), ":19), deadline: it must not be shorter"));
	assert_int_equal(apus_replier_new(participant, "Sum", &requests, &replies, &replier), 0);
	assert_int_equal(times_logged("\"Sum_Re"), 2);
	apus_replier_destroy(replier);
}

static void ignore(void *, const struct apus_raw_sample *)
{
}

static void own_endpoints_keep_their_qos(void **)
{
	const struct apus_endpoint_options fed = {"Orders", &tick_types[1]};
	const struct apus_reader_options o = {sizeof(o), "Orders", &tick_types[1],
					      .defers_acks = true};
	struct apus_raw_reader *reader;
	struct apus_writer *feed;

	assert_int_equal(qos_of(writer_of(APUS_ROS_GRAPH_TOPIC, NULL)).depth, 1);
	assert_int_equal(apus_feed_new(participant, &fed, &(struct apus_guid){{1}},
				       (struct apus_bytes){0}, &feed),
			 0);
	assert_int_equal(
		apus_raw_reader_new(participant, &o, &(struct apus_raw_handler){ignore}, &reader),
		0);
	apus_raw_reader_destroy(reader);
	assert_int_equal(times_logged("the profile"), 0);
}

static void orders_keep_their_qos(void **)
{
	assert_int_equal(qos_of(writer_of("Orders", NULL)).strength, 0);
}

static void a_bad_file_names_its_line_and_changes_nothing(void **)
{
	static const char *const cases[][2] = {
		{"[profile a]\nreliabilty = reliable",
		 ":2: no such QoS word: reliabilty; did you mean"},
		{"[profile a]\ndeadline = 5", ":2: deadline = 5: should be a duration"},
		{"[profile a]\ndeadline = 1,5s", ":2: deadline: a comma"},
		{"[profile a]\nstrength = 1 0", ":2: strength = 1 0: should be"},
		{"[profile a]\nreader.strength = 1", ":2: strength is for writers only"},
		{"[profile a]\nstrength = 1\nstrength = 2", ":3: line 2 sets strength already"},
		{"[profile a]\ndomain = 1", ":2: domain is a setting"},
		{"[profile a]\n[profile a]", ":2: line 1 defines the profile a already"},
		{"[profile a]\ninherit = b\n[profile b]\ninherit = a", "inherits from itself"},
		{"[profile a]\ninherit = b", ":2: there is no [profile b]"},
		{"[qos overrides]\n* = b", ":2: there is no [profile b]"},
		{"[qos overrides]\n= strict", ":2: a rule needs a topic"},
		{"[profile]", ":1: a profile's name"},
		{"[qos override]", ":1: '[qos override]' is no section"},
		{"[", ":1: '[' is no section"},
	};
	struct apus_config *config = apus_config_create();
	const struct apus_profiles *before;

	assert_int_equal(load(config, file), 0);
	before = apus_config_profiles(config);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(load(config, cases[i][0]), APUS_EINVAL);
		if (!strstr(why, cases[i][1]))
			fail_msg("%s: %s", cases[i][0], why);
		assert_ptr_equal(apus_config_profiles(config), before);
	}
	assert_int_equal(load(config, apus_profiles_text(before)), 0);
	assert_string_equal(apus_profiles_text(apus_config_profiles(config)),
			    apus_profiles_text(before));
	apus_config_destroy(config);
}

#define JOINED(test, text) cmocka_unit_test_prestate_setup_teardown(test, join, leave, text)

int main(void)
{
	const struct CMUnitTest tests[] = {
		JOINED(a_profile_inherits_for_each_side, NULL),
		JOINED(a_default_yields_to_the_program, NULL),
		JOINED(an_override_wins_and_stays, NULL),
		JOINED(rules_come_before_the_checks_of_options, NULL),
		JOINED(own_endpoints_keep_their_qos, NULL),
		JOINED(orders_keep_their_qos, "qos.overrides = off"),
		JOINED(orders_keep_their_qos, "participant.name = " APUS_STORE_NAME),
		JOINED(orders_keep_their_qos, "[qos overrides]\nOrders = strict"),
		JOINED(orders_keep_their_qos, "[profile orders]"),
		cmocka_unit_test(a_bad_file_names_its_line_and_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
