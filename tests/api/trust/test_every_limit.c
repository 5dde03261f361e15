/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: every limit can be set small and reached, says so, and corrupts nothing.
 * Method: on every route, a workload exceeds the limit, and a message or a counter proves that. The
 * sanitizer builds of this test check the tables that the limits size.
 */
#include "tests/api/trust/support.h"

#include "control/participant/core/participant.h"

#ifdef HAVE_IDL
#include "wide.h"
#endif

#define ENDPOINTS 6
#define OTHERS    3

/* The participants with the small limit, and further ones with default limits. */
struct stage {
	struct route_pair pair;
	struct route_pair others[OTHERS];
	struct apus_qos qos; /* of the endpoints */
};

struct limit {
	const char *name, *value; /* a setting; a NULL value: the name is a QoS field */
	void (*exceed)(struct stage *);
	const char *cause;   /* in a warning or a last error */
	const char *counter; /* of either participant */
	bool needs_shm;      /* only then can it be reached */
	const char *also;    /* a setting that must have the same value */
	struct apus_qos qos; /* resource limits */
};

/* Failures of calls are searched together with the warnings. */
static bool succeeds(int64_t rc)
{
	if (rc < 0) {
		assert_true(rc == APUS_ELIMIT || rc == APUS_ETIMEDOUT || rc == APUS_EFILTER);
		remember(NULL, APUS_LOG_WARNING, apus_last_error((int)rc));
	}
	return rc >= 0;
}

static void await_counter(const struct route_pair *pair, const char *name)
{
	const int64_t end = route_now() + 20 * SEC;
	struct route_stat of_w = {name, 0}, of_r = {name, 0};

	while (of_w.value + of_r.value == 0) {
		assert_true(route_now() < end);
		route_poll(pair);
		usleep(200);
		apus_visit_stats(pair->w, route_find_stat, &of_w);
		apus_visit_stats(pair->r, route_find_stat, &of_r);
	}
}

static struct route_pair *add_other(struct stage *s, int idx)
{
	struct route_pair *other = &s->others[idx];

	other->route = ROUTE_UDP;
	other->w = other->r = route_participant(other, DOMAIN + 2, NULL);
	return other;
}

/* Each endpoint has 15 KiB of partitions of its own, so that a few fill the discovery memory. */
static void make_endpoints(struct stage *s, struct apus_writer **writers)
{
	static char names[60][256];
	const char *partitions[61] = {""};
	struct apus_qos qos = s->qos;
	const struct apus_writer_options o = {sizeof(o), "Orders", &order_type, .qos = &qos};

	qos.partitions = partitions;
	qos.partition_count = 61;
	for (int i = 0; i < ENDPOINTS; i++) {
		struct apus_reader_options filtered = {sizeof(filtered), o.topic, o.type,
						       .qos = &qos};
		struct apus_reader *r;
		char expression[32];

		for (int k = 0; k < 60; k++) {
			snprintf(names[k], sizeof(names[k]), "%d-%d-%0230d", i, k, 0);
			partitions[k + 1] = names[k];
		}
		if (!succeeds(apus_writer_new(s->pair.w, &o, &writers[i])))
			writers[i] = NULL;
		snprintf(expression, sizeof(expression), "number >= %d", i);
		filtered.filter_expression = expression;
		filtered.worker_idx = s->pair.worker_idx;
		succeeds(apus_reader_new(s->pair.r, &filtered, &r));
	}
}

static void many_endpoints(struct stage *s)
{
	struct apus_writer *writers[ENDPOINTS];

	make_endpoints(s, writers);
	route_settle(&s->pair);
	for (uint32_t n = 0; n < 40; n++) {
		for (int i = 0; i < ENDPOINTS; i++)
			if (writers[i])
				succeeds(apus_write(writers[i], &(struct order){n % 4, n}));
		route_poll(&s->pair);
	}
}

static void many_peers(struct stage *s)
{
	for (int i = 0; i < OTHERS; i++) {
		make_writer(add_other(s, i)->w, "Orders", &order_type, reliable_qos());
		make_reader(&s->others[i], "Orders", &order_type, reliable_qos());
	}
	many_endpoints(s);
}

/* A KEEP_ALL reader that takes nothing, with four instances and ever longer samples. */
static void many_samples(struct stage *s)
{
	static uint8_t data[400];
	struct apus_qos qos = s->qos;
	struct apus_writer *w;

	qos.history = APUS_KEEP_ALL;
	w = make_writer(s->pair.w, "Blobs", &apus_blob_type, qos);
	route_match(&s->pair, w, 1, make_reader(&s->pair, "Blobs", &apus_blob_type, qos), 1);
	for (uint32_t n = 0; n < sizeof(data); n += 4) {
		const struct apus_blob blob = {.kid = n / 4 % 4, .data = {n, 0, data}};

		succeeds(apus_write(w, &blob));
		route_poll(&s->pair);
	}
}

/* A best-effort reader is not polled, while samples come that do not fit into the ring's cells. */
static void many_slots(struct stage *s)
{
	static uint8_t data[2000];
	const struct apus_blob blob = {.data = {sizeof(data), 0, data}};
	struct apus_writer *w = make_writer(s->pair.w, "Blobs", &apus_blob_type, s->qos);

	s->qos.reliability = APUS_BEST_EFFORT;
	route_match(&s->pair, w, 1, make_reader(&s->pair, "Blobs", &apus_blob_type, s->qos), 1);
	for (int n = 0; n < 40; n++)
		assert_int_equal(apus_write(w, &blob), 0);
	assert_true(!route_shares(s->pair.route) ||
		    route_writer_stat(w, "writer.shm_displaced") > 0);
	route_settle(&s->pair);
}

static void large_filter(struct stage *s)
{
	static const char *const parameters[] = {"100", "200"};
	struct apus_reader *r = make_reader(&s->pair, "Orders", &order_type, s->qos);

	succeeds(apus_reader_set_filter(r, "NOT (NOT (number > %0 AND (id < %1 OR id = 5)))",
					parameters, 2, NULL));
}

/* A worker that stays in one poll keeps its snapshots in use, while readers match its writer. */
static void many_snapshots(struct stage *s)
{
	struct apus_participant *p = s->pair.w;
	const struct apus_counter *deferred = &apus_ctl_publisher_counters(p->publisher)->deferred;
	const int64_t end = route_now() + 20 * SEC;
	struct apus_writer *w = make_writer(p, "Orders", &order_type, s->qos);
	struct route_pair *other = add_other(s, 0);
	uint32_t count = 0;

	apus_dp_worker_take_turn(p->workers[0]);
	for (; count < 200 && apus_counter_get(deferred) == 0 && route_now() < end; count++) {
		make_reader(other, "Orders", &order_type, s->qos);
		usleep(1000 * count);
	}
	apus_dp_worker_end_turn(p->workers[0]);
	other->w = p;
	route_match(other, w, count, NULL, 0);
}

#ifdef HAVE_IDL
/* A peer has another type on the topic, which the participant has to look up. */
static void strange_type(struct stage *s)
{
	const struct apus_writer_options o = {sizeof(o), "Parts", &Wide_type,
					      .type_name = Part0_type.name};
	struct apus_writer *w;

	make_reader(&s->pair, "Parts", &Part0_type, s->qos);
	assert_int_equal(apus_writer_new(add_other(s, 0)->w, &o, &w), 0);
}

static void many_types(struct stage *s)
{
	const struct apus_writer_options o = {sizeof(o), "Wide", &Wide_type};
	struct apus_writer *w;

	strange_type(s);
	await_counter(&s->pair, "types.refused");
	succeeds(apus_writer_new(s->pair.w, &o, &w));
}
#else
#define strange_type NULL
#define many_types   NULL
#endif

static const struct limit limits[] = {
	{"limits.participants", "1", many_peers, "limits.participants (1) reached"},
	{"limits.local_endpoints", "4", many_endpoints, "limits.local_endpoints (4) reached"},
	{"limits.remote_writers", "1", many_peers, "limits.remote_writers (1) reached"},
	{"limits.remote_readers", "1", many_peers, "limits.remote_readers (1) reached"},
	{"limits.matches", "3", many_endpoints, "limits.matches (3) reached"},
	{"limits.matches_per_endpoint", "1", many_endpoints, "max_matches (1) reached"},
	{"limits.discovery_bytes", "65536", many_endpoints,
	 "limits.discovery_bytes (65536) reached"},
	{"limits.generations", "1", many_snapshots, .counter = "snapshots.deferred"},
	{"limits.types", "16", many_types, "limits.types (16) reached"},
	{"limits.type_bytes", "64", strange_type, .counter = "types.refused"},
	{"history.instances", "1", many_samples, "max_instances (1) reached"},
	{"history.samples", "2", many_samples,
	 "stayed full for max_blocking_ns, with max_samples 2 ",
	 .also = "history.samples_per_instance"},
	{"history.samples_per_instance", "1", many_samples, "max_samples_per_instance 1."},
	{"sample.bytes", "64", many_samples, "larger than max_sample_bytes (64)"},
	{"filter.expression_max_count", "1", many_endpoints,
	 "filter.expression_max_count (1) reached"},
	{"filter.expression_max_length", "8", large_filter, "filter.expression_max_length"},
	{"filter.parameter_max_length", "2", large_filter, "filter.parameter_max_length"},
	{"filter.parameter_max_count_per_expression", "1", large_filter,
	 "filter.parameter_max_count"},
	{"filter.predicate_max_count_per_expression", "1", large_filter,
	 "filter.predicate_max_count"},
	{"filter.depth", "1", large_filter, "filter.depth"},
	{"shm.readers", "1", many_endpoints, "(shm.readers)", "shm.fallbacks.readers", true},
	{"shm.matches", "1", many_endpoints, "(shm.matches)", "shm.fallbacks.matches", true},
	{"shm.slots", "16", many_slots},
	{"rx.buffers", "16", many_endpoints},
	{"max_instances", NULL, many_samples, "max_instances (1) reached", .qos.max_instances = 1},
	{"max_samples", NULL, many_samples, "with max_samples 2 ", .qos.max_samples = 2},
	{"max_samples_per_instance", NULL, many_samples, "max_samples_per_instance 1.",
	 .qos.max_samples_per_instance = 1},
	{"max_sample_bytes", NULL, many_samples, "larger than max_sample_bytes (64)",
	 .qos.max_sample_bytes = 64},
	{"max_matches", NULL, many_endpoints, "max_matches (1) reached", .qos.max_matches = 1},
};

#define LIMIT_COUNT (sizeof(limits) / sizeof(limits[0]))

static void open_stage(struct stage *s, enum route route, const char *const *settings,
		       const struct apus_qos *resources)
{
	begin_logging(NULL);
	*s = (struct stage){.qos = reliable_qos()};
	s->qos.max_blocking_ns = 0;
	s->qos.max_instances = resources->max_instances;
	s->qos.max_samples = resources->max_samples;
	s->qos.max_samples_per_instance = resources->max_samples_per_instance;
	s->qos.max_sample_bytes = resources->max_sample_bytes;
	s->qos.max_matches = resources->max_matches;
	route_open(&s->pair, route, DOMAIN + 2, settings);
}

static void close_stage(struct stage *s)
{
	for (int i = 0; i < OTHERS; i++)
		apus_participant_destroy(s->others[i].r);
	route_close(&s->pair);
}

static void reach(void **state)
{
	const struct limit *limit = *state;
	const char *const settings[] = {"writer.linger",
					"0ns",
					limit->value ? limit->name : NULL,
					limit->value,
					limit->also,
					limit->value,
					NULL};

	if (!limit->exceed)
		skip();
	for (enum route route = 0; route < ROUTES; route++) {
		const bool is_reached = !limit->needs_shm || route_shares(route);
		struct stage s;

		open_stage(&s, route, settings, &limit->qos);
		limit->exceed(&s);
		if (limit->cause && is_reached)
			await_warning(&s.pair, limit->cause);
		if (limit->counter && is_reached)
			await_counter(&s.pair, limit->counter);
		close_stage(&s);
	}
}

/* One limit hides another here, but tables of different small sizes meet. */
static void all_limits_at_once(void **)
{
	const char *settings[2 * LIMIT_COUNT + 5] = {"writer.linger", "0ns", "memory.growth",
						     "off"};
	size_t count = 4;

	for (size_t i = 0; i < LIMIT_COUNT; i++) {
		/* These would leave no reader. */
		if (!limits[i].value || limits[i].exceed == large_filter ||
		    strcmp(limits[i].name, "limits.discovery_bytes") == 0)
			continue;
		settings[count++] = limits[i].name;
		settings[count++] = limits[i].value;
	}
	for (enum route route = 0; route < ROUTES; route++) {
		struct stage s;

		open_stage(&s, route, settings, &(struct apus_qos){0});
		many_peers(&s);
		await_warning(&s.pair, "limits.participants (1) reached");
		await_warning(&s.pair, "max_instances (1) reached");
		close_stage(&s);
	}
}

static void no_limit_is_missing(void **)
{
	const struct apus_setting *setting;

	for (size_t idx = 0; (setting = apus_config_describe(idx)); idx++) {
		size_t i = 0;

		while (i < LIMIT_COUNT && strcmp(limits[i].name, setting->name) != 0)
			i++;
		if (i == LIMIT_COUNT && (strncmp(setting->name, "limits.", 7) == 0 ||
					 strncmp(setting->name, "history.", 8) == 0))
			fail_msg("%s has no case", setting->name);
	}
}

int main(void)
{
	struct CMUnitTest tests[LIMIT_COUNT + 2] = {cmocka_unit_test(no_limit_is_missing),
						    cmocka_unit_test(all_limits_at_once)};

	for (size_t i = 0; i < LIMIT_COUNT; i++)
		tests[i + 2] = (struct CMUnitTest){.name = limits[i].name,
						   .test_func = reach,
						   .initial_state = (void *)(uintptr_t)&limits[i]};
	return cmocka_run_group_tests(tests, begin_logging, NULL);
}
