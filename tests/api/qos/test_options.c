/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the options of writers and readers combine, and their structs can grow.
 * Method: readers with several features on every route, and structs as other releases have them.
 */
#include "tests/api/support/tick_type.h"

#define KEYS 4

static struct route_pair pair;
static const char *const keys[KEYS] = {"0", "1", "2", "3"};

static struct apus_writer *writer_in(struct apus_participant *p, const struct apus_qos *qos)
{
	const struct apus_writer_options o = {
		.size = sizeof(o), .topic = "T", .type = &tick_types[1], .qos = qos};
	struct apus_writer *w;

	assert_int_equal(apus_writer_new(p, &o, &w), 0);
	return w;
}

static struct apus_reader_options reliable_reader(struct apus_qos *qos)
{
	apus_qos_reader_default(qos);
	qos->reliability = APUS_RELIABLE;
	return (struct apus_reader_options){.size = sizeof(struct apus_reader_options),
					    .topic = "T",
					    .type = &tick_types[1],
					    .qos = qos,
					    .worker_idx = pair.worker_idx};
}

/* Returns the mask of the instances that had a sample. */
static uint32_t take_all(struct apus_reader *r)
{
	struct tick tick;
	uint32_t mask = 0;

	route_settle(&pair);
	while (apus_take_next(r, &tick, NULL, NULL) == 1)
		mask |= 1U << tick.id;
	return mask;
}

static bool count_desks(const struct apus_endpoint_info *info, void *count)
{
	*(int *)count += strcmp(apus_endpoint_info_data(info).user_data.data, "desk") == 0;
	return true;
}

static void last_values_go_with_a_watch_list_a_filter_and_data(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_reader_options o;
		struct apus_writer *w;
		struct apus_reader *r;
		struct apus_qos qos;
		int desks = 0;

		route_open(&pair, route, 87, NULL);
		w = writer_in(pair.w, NULL);
		o = reliable_reader(&qos);
		o.last_value = true;
		o.watch = &(struct apus_watch_list){keys, 1};
		o.filter_expression = "number < 3";
		o.data = &(struct apus_endpoint_data){.user_data = {"desk", 4}};
		assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
		route_match(&pair, w, 1, r, 1);
		apus_visit_endpoints(pair.w, count_desks, &desks);
		assert_int_equal(desks, 1);
		for (uint32_t id = 0; id < KEYS; id++)
			assert_int_equal(apus_write(w, &(struct tick){id, id}), 0);
		assert_int_equal(take_all(r), 1 << 0);
		/* The writer is volatile, so the value comes from the reader itself. */
		assert_int_equal(apus_reader_watch(r, keys + 2, 2), 0);
		assert_int_equal(take_all(r), 1 << 2);
		route_close(&pair);
	}
}

static void a_reader_never_blocks_from_its_creation(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_reader_options o;
		struct apus_writer *w;
		struct apus_reader *r;
		struct apus_qos qos;

		route_open(&pair, route, 87, NULL);
		o = reliable_reader(&qos);
		qos.history = APUS_KEEP_ALL;
		qos.max_samples = 4;
		o.never_blocks = true;
		o.watch = &(struct apus_watch_list){keys, 1};
		w = writer_in(pair.w, &qos);
		assert_int_equal(apus_reader_new(pair.r, &o, &r), 0);
		route_match(&pair, w, 1, r, 1);
		for (uint32_t i = 0; i < 20000; i++)
			assert_int_equal(apus_write(w, &(struct tick){0, i}), 0);
		route_close(&pair);
	}
}

static void the_size_says_which_options_a_program_knows(void **)
{
	struct {
		struct apus_reader_options known;
		uint64_t later;
	} o = {0};
	struct apus_reader *r;
	struct apus_qos qos;

	route_open(&pair, 0, 87, NULL);
	o.known = reliable_reader(&qos);
	assert_int_equal(apus_reader_new(pair.r, NULL, &r), APUS_EINVAL);
	assert_non_null(strstr(apus_last_error(APUS_EINVAL), "options is NULL"));
	o.known.size = sizeof(o) - 1;
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), APUS_EINVAL);
	o.known.size = 0;
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), APUS_EINVAL);
	assert_non_null(strstr(apus_last_error(APUS_EINVAL), "sizeof(options)"));
	o.known.size = sizeof(o);
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), 0);
	o.later = 1;
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), APUS_ENOTSUP);
	o.known.size = sizeof(o.known);
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), 0);
	o.known.defers_acks = true;
	assert_int_equal(apus_reader_new(pair.r, &o.known, &r), APUS_EINVAL);
	route_close(&pair);
}

static void refuses(struct apus_reader_options o, int expected, const char *cause)
{
	struct apus_reader *r;

	assert_int_equal(apus_reader_new(pair.r, &o, &r), expected);
	if (!strstr(apus_last_error(expected), cause))
		fail_msg("no \"%s\" in: %s", cause, apus_last_error(expected));
}

static void a_wrong_option_has_the_same_cause_with_each_feature(void **)
{
	struct apus_member members[2] = {{"a", &apus_type_int32, 0, 0},
					 {"b", &apus_type_int32, 0, 1}};
	const struct apus_type overlapping = {.name = "Two",
					      .kind = APUS_KIND_STRUCT,
					      .size_bytes = 8,
					      .align_bytes = 4,
					      .members = members,
					      .member_count = 2};
	const struct apus_watch_list watch = {keys, 1};
	const struct apus_start start = {0};
	struct apus_qos qos;

	route_open(&pair, 0, 87, NULL);
	for (int features = 0; features < 4; features++) {
		struct apus_reader_options good = reliable_reader(&qos), o;

		qos.history = APUS_KEEP_ALL;
		qos.durability = APUS_TRANSIENT;
		good.watch = features & 1 ? &watch : NULL;
		good.resume = features & 2 ? &start : NULL;
		o = good;
		o.topic = NULL;
		refuses(o, APUS_EINVAL, "a topic and a type");
		o = good;
		o.type = &overlapping;
		refuses(o, APUS_EINVAL, "at the member b: the member overlaps");
		o = good;
		o.filter_parameter_count = 1;
		o.filter_expression = "number < %0";
		refuses(o, APUS_EINVAL, "filter parameter 0 of 1 is NULL");
	}
	route_close(&pair);
}

static void options_that_exclude_each_other_are_refused(void **)
{
	struct apus_guid nobody = {0};
	const struct apus_writer_options private = {.size = sizeof(private),
						    .topic = "T",
						    .type = &tick_types[1],
						    .sole_reader = &nobody};
	const struct apus_start start = {0};
	struct apus_reader_options o;
	struct apus_reader *other;
	struct apus_writer *w;
	struct apus_qos qos;

	route_open(&pair, 0, 87, NULL);
	assert_int_equal(apus_writer_new(pair.w, &private, &w), APUS_EINVAL);
	nobody.bytes[15] = 0xc7; /* a built-in reader */
	assert_int_equal(apus_writer_new(pair.w, &private, &w), APUS_EINVAL);
	o = reliable_reader(&qos);
	o.topic = "Other";
	assert_int_equal(apus_reader_new(pair.w, &o, &other), 0);
	nobody = apus_reader_guid(other);
	assert_int_equal(apus_writer_new(pair.w, &private, &w), APUS_EINVAL);
	assert_non_null(strstr(apus_last_error(APUS_EINVAL), "reads the topic \"Other\""));
	o.type = apus_type_opaque(false);
	o.filter_expression = "number > 3";
	refuses(o, APUS_EFILTER, "a filter needs the topic's own type");
	o = reliable_reader(&qos);
	o.resume = &start;
	qos.history = APUS_KEEP_LAST;
	refuses(o, APUS_EQOS, "TRANSIENT or PERSISTENT, reliable and KEEP_ALL");
	qos.history = APUS_KEEP_ALL;
	refuses(o, APUS_EQOS, "it must be TRANSIENT or PERSISTENT");
	qos.durability = APUS_TRANSIENT;
	o.data = &(struct apus_endpoint_data){.group_data = {"desk", 4}};
	refuses(o, APUS_EINVAL, "GROUP_DATA");
	o.ignores_own = true;
	refuses(o, APUS_EINVAL, "resume or ignores_own");
	o.last_value = true;
	refuses(o, APUS_EINVAL, "last_value needs KEEP_LAST");
	route_close(&pair);
}

static void ignore(void *, const struct apus_raw_sample *)
{
}

static void a_raw_reader_names_the_option_that_it_refuses(void **)
{
	struct apus_raw_reader *raw;
	struct apus_qos qos;
	struct apus_reader_options o = reliable_reader(&qos);

	route_open(&pair, 0, 87, NULL);
	o.filter_class = "Mine";
	o.filter_expression = "anything";
	assert_int_equal(apus_raw_reader_new(pair.r, &o,
					     &(struct apus_raw_handler){.on_sample = ignore}, &raw),
			 APUS_EINVAL);
	assert_non_null(strstr(apus_last_error(APUS_EINVAL), "takes no filter class"));
	route_close(&pair);
}

static void count_sample(void *count, const struct apus_raw_sample *)
{
	++*(int *)count;
}

static void a_sole_reader_gets_what_others_do_not(void **)
{
	struct apus_qos qos;
	struct apus_reader_options o = {sizeof(o), "T", &tick_types[1], .qos = &qos,
					.last_value = true};
	struct apus_writer_options wo = {sizeof(wo), "T", &tick_types[1], .qos = &qos};
	struct apus_raw_reader *other;
	struct apus_reader *chosen;
	struct apus_writer *w;
	struct apus_guid guid;
	int count = 0;

	route_open(&pair, ROUTE_SAME, 87, NULL);
	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	assert_int_equal(apus_reader_new(pair.r, &o, &chosen), APUS_EINVAL);
	qos.history = APUS_KEEP_LAST;
	assert_int_equal(apus_reader_new(pair.r, &o, &chosen), 0);
	o.last_value = false;
	assert_int_equal(apus_raw_reader_new(pair.r, &o,
					     &(struct apus_raw_handler){count_sample, NULL, &count},
					     &other),
			 0);
	guid = apus_reader_guid(chosen);
	wo.sole_reader = &guid;
	assert_int_equal(apus_writer_new(pair.w, &wo, &w), 0);
	route_match(&pair, w, 1, chosen, 1);
	assert_int_equal(apus_write(w, &(struct tick){0}), 0);
	assert_int_equal(take_all(chosen), 1 << 0);
	assert_int_equal(count, 0);
	w = writer_in(pair.w, NULL);
	route_match(&pair, w, 2, chosen, 2);
	assert_int_equal(apus_write(w, &(struct tick){1}), 0);
	assert_int_equal(take_all(chosen), 1 << 1);
	assert_int_equal(count, 1);
	apus_raw_reader_destroy(other);
	route_close(&pair);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(last_values_go_with_a_watch_list_a_filter_and_data),
		cmocka_unit_test(a_reader_never_blocks_from_its_creation),
		cmocka_unit_test(the_size_says_which_options_a_program_knows),
		cmocka_unit_test(a_wrong_option_has_the_same_cause_with_each_feature),
		cmocka_unit_test(options_that_exclude_each_other_are_refused),
		cmocka_unit_test(a_raw_reader_names_the_option_that_it_refuses),
		cmocka_unit_test(a_sole_reader_gets_what_others_do_not),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
