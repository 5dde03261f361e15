/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: with any QoS, route and filter, and with readers that come and go, a reader gets samples
 * intact and in order, and each sample that is meant for it is either taken or counted as lost.
 *
 * Method: a seed draws a scenario and its steps. A sample's content follows from its number, so a
 * reader can check it and can evaluate its own filter. Before a reader is judged, the test writes a
 * last sample that passes every filter, and waits for the sums to agree.
 *
 * Usage: test_random [FIRST_SEED [COUNT]]
 */
#include <apus/apus.h>

#include "tests/api/support/route_pair.h"

#include <inttypes.h>

#define WRITERS_MAX      2
#define READERS_MAX      3
#define KEYS_MAX         20
#define STEPS            120
#define BODY_MAX         5000 /* several fragments */
#define TAKE_MAX         40
#define PATIENCE_NS      (20 * SEC)
#define CHECK(condition) ((condition) ? (void)0 : fail_at(__LINE__, #condition))

struct item {
	uint32_t number, id;
	char name[9];
	struct apus_sequence body;
};

static const struct apus_type name_type = {
	.kind = APUS_KIND_STRING, .size_bytes = 9, .align_bytes = 1, .bound = 8};
static const struct apus_type body_type = {.kind = APUS_KIND_SEQUENCE,
					   .size_bytes = sizeof(struct apus_sequence),
					   .align_bytes = alignof(struct apus_sequence),
					   .element = &apus_type_uint8};

enum filter { ALL, BY_ID, BY_NAME, BY_BOTH, FILTERS };
static const char *const expressions[FILTERS] = {NULL, "id < 7", "name LIKE 'k%0'",
						 "id IN (0, 3, 4) OR name = 'k11'"};

struct subscriber {
	struct apus_reader *reader; /* NULL: this place is free */
	enum filter filter;
	bool reliable, keeps_all;
	uint64_t wanted, unwanted, taken; /* written since it joined: passing, not passing */
	uint32_t first;                   /* the first number that is meant for it */
	uint32_t last[WRITERS_MAX][KEYS_MAX];
};

/* The scenario. */
static struct {
	uint64_t seed, random;
	struct route_pair pair;
	struct apus_member members[4];
	struct apus_type type;
	struct apus_qos qos; /* of the writers */
	struct apus_writer *writers[WRITERS_MAX];
	struct subscriber subscribers[READERS_MAX];
	uint32_t writer_count, reader_count, key_count, body_max, number;
	bool keyed;
} s;

static uint64_t first_seed = 1, seed_count = 40;

static void fail_at(int line, const char *condition)
{
	for (const struct subscriber *r = s.subscribers; r < s.subscribers + READERS_MAX; r++) {
		struct apus_lost_status lost;

		if (!r->reader)
			continue;
		apus_reader_lost_status(r->reader, NULL, &lost);
		print_error("reader: reliable %d, keep all %d, filter %d: wanted %" PRIu64
			    ", unwanted %" PRIu64 ", taken %" PRIu64 ", lost %" PRIu64 "\n",
			    r->reliable, r->keeps_all, r->filter, r->wanted, r->unwanted, r->taken,
			    lost.total);
	}
	fail_msg(
		"seed %" PRIu64 " (%s; %u writers, reliability %d, history %d, depth %u, batch %u, "
		"keyed %d, body %u), line %d: %s",
		s.seed, route_names[s.pair.route], s.writer_count, s.qos.reliability, s.qos.history,
		s.qos.depth, s.qos.batch_bytes, s.keyed, s.body_max, line, condition);
}

/* Returns a number below `limit`, by a linear congruential generator (Knuth's MMIX constants). */
static uint32_t draw(uint32_t limit)
{
	s.random = s.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (uint32_t)(s.random >> 33) % limit;
}

static struct item item_of(uint32_t number, uint32_t id, uint8_t body[BODY_MAX])
{
	struct item item = {.number = number, .id = id, .body.data = body};

	snprintf(item.name, sizeof(item.name), "k%u", id % KEYS_MAX);
	item.body.length = number * 7919 % (s.body_max + 1);
	for (uint32_t i = 0; i < item.body.length; i++)
		body[i] = (uint8_t)(number + i * 31);
	return item;
}

static bool passes(enum filter filter, uint32_t id)
{
	const bool results[FILTERS] = {true, id < 7, id % 10 == 0,
				       id == 0 || id == 3 || id == 4 || id == 11};

	return results[filter];
}

static void draw_type(void)
{
	uint32_t keys = draw(4); /* none, a number, a string, both */

	s.members[0] = (struct apus_member){.name = "number", .type = &apus_type_uint32};
	s.members[1] = (struct apus_member){.name = "id",
					    .type = &apus_type_uint32,
					    .offset_bytes = offsetof(struct item, id),
					    .id = 1,
					    .key = keys & 1};
	s.members[2] = (struct apus_member){.name = "name",
					    .type = &name_type,
					    .offset_bytes = offsetof(struct item, name),
					    .id = 2,
					    .key = keys & 2};
	s.members[3] = (struct apus_member){.name = "body",
					    .type = &body_type,
					    .offset_bytes = offsetof(struct item, body),
					    .id = 3};
	s.type = (struct apus_type){.name = "Item",
				    .kind = APUS_KIND_STRUCT,
				    .size_bytes = sizeof(struct item),
				    .align_bytes = alignof(struct item),
				    .members = s.members,
				    .member_count = 4,
				    .extensibility = draw(2) ? APUS_FINAL : APUS_APPENDABLE};
	s.keyed = keys != 0;
	s.key_count = 1 + draw(KEYS_MAX);
	s.body_max = (const uint32_t[]){0, 24, 700, BODY_MAX}[draw(4)];
}

/* Draws the history, and whether the limits are declared. */
static void draw_history(struct apus_qos *qos)
{
	qos->history = draw(2) ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	qos->depth = draw(2) ? 1 : 1 + draw(8);
	if (draw(2))
		return;
	qos->max_instances = KEYS_MAX;
	qos->max_sample_bytes = BODY_MAX + 64;
	qos->max_samples = qos->history == APUS_KEEP_ALL ? 16 + draw(200) : KEYS_MAX * qos->depth;
}

static void draw_writers(void)
{
	struct apus_writer_options options = {sizeof(options), "Random", &s.type, .qos = &s.qos};

	apus_qos_writer_default(&s.qos);
	draw_history(&s.qos);
	s.qos.reliability = draw(4) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	s.qos.max_blocking_ns = 0;
	if (s.qos.history == APUS_KEEP_LAST && draw(2))
		s.qos.durability = APUS_TRANSIENT_LOCAL;
	s.qos.deadline_ns = draw(2) ? APUS_INFINITE_NS : 1000 * SEC;
	s.qos.lifespan_ns = draw(3) ? APUS_INFINITE_NS : 1000 * SEC;
	s.qos.lease_ns = draw(4) ? APUS_INFINITE_NS : 1000 * SEC;
	s.qos.representations[0] = draw(2) ? APUS_XCDR1 : APUS_XCDR2;
	s.qos.representation_count = 1;
	if (draw(4) == 0) {
		s.qos.batch_bytes = 1024;
		s.qos.batch_delay_ns = MSEC;
	}
	s.writer_count = 1 + draw(WRITERS_MAX);
	if (s.writer_count == 1 && draw(2))
		s.qos.ownership = APUS_EXCLUSIVE;
	for (uint32_t i = 0; i < s.writer_count; i++)
		CHECK(apus_writer_new(s.pair.w, &options, &s.writers[i]) == 0);
}

static void check_sample(struct subscriber *r, const struct apus_sample *sample)
{
	static uint8_t body[BODY_MAX], arena[2 * BODY_MAX];
	struct apus_guid first = apus_writer_guid(s.writers[0]);
	bool is_second = memcmp(&first, &sample->info.writer, sizeof(first)) != 0;
	struct item got, written;
	uint32_t *last;

	CHECK(sample->info.valid_data);
	CHECK(apus_type_decode(&s.type, sample->payload, sample->payload_bytes, false, &got, arena,
			       sizeof(arena)) >= 0);
	CHECK(got.id < s.key_count && got.number >= r->first && got.number <= s.number);
	written = item_of(got.number, got.id, body);
	CHECK(strcmp(got.name, written.name) == 0 && got.body.length == written.body.length);
	CHECK(got.body.length == 0 || memcmp(got.body.data, body, got.body.length) == 0);
	CHECK(passes(r->filter, got.id));
	last = &r->last[is_second][s.keyed ? got.id : 0];
	CHECK(got.number > *last);
	*last = got.number;
	r->taken++;
}

static void take(struct subscriber *r, uint32_t most)
{
	struct apus_sample samples[TAKE_MAX];
	int count = apus_take(r->reader, samples, most, NULL);

	CHECK(count >= 0);
	for (int i = 0; i < count; i++)
		check_sample(r, &samples[i]);
	CHECK(apus_return(r->reader, samples, (uint32_t)count) == 0);
}

/* Lets everything move on, and fails once `end` has passed. */
static void make_progress(int64_t end)
{
	CHECK(route_now() < end);
	if (route_poll(&s.pair) == 0)
		usleep(50);
	for (struct subscriber *r = s.subscribers; r < s.subscribers + READERS_MAX; r++)
		if (r->reader)
			take(r, TAKE_MAX);
}

static void write_item(uint32_t writer, uint32_t id)
{
	static uint8_t body[BODY_MAX];
	struct item item = item_of(++s.number, id, body);
	int64_t end = route_now() + PATIENCE_NS;
	int rc;

	while ((rc = apus_write(s.writers[writer], &item)) == APUS_ETIMEDOUT)
		make_progress(end);
	CHECK(rc == 0);
	for (struct subscriber *r = s.subscribers; r < s.subscribers + READERS_MAX; r++)
		*(passes(r->filter, id) ? &r->wanted : &r->unwanted) += 1;
}

/* A reader cannot know whether a sample that it never got would have passed its filter. */
static bool is_accounted_for(const struct subscriber *r)
{
	struct apus_lost_status lost;

	if (!r->reader)
		return true;
	apus_reader_lost_status(r->reader, NULL, &lost);
	if (r->reliable && r->keeps_all && s.qos.history == APUS_KEEP_ALL)
		CHECK(lost.total == 0);
	CHECK(r->taken + lost.total <= r->wanted + r->unwanted);
	return r->taken + lost.total >= r->wanted;
}

/* Ends each writer's stream with a sample that passes every filter, and waits for the sums. */
static void settle(void)
{
	int64_t end = route_now() + PATIENCE_NS;

	for (uint32_t i = 0; i < s.writer_count; i++) {
		make_progress(end);
		write_item(i, 0);
		apus_writer_flush(s.writers[i]);
		while (apus_writer_wait_acked(s.writers[i], 0) == APUS_ETIMEDOUT)
			make_progress(end);
	}
	for (struct subscriber *r = s.subscribers; r < s.subscribers + READERS_MAX; r++)
		while (!is_accounted_for(r))
			make_progress(end);
}

static void await_matches(struct apus_reader *reader)
{
	for (uint32_t i = 0; i < s.writer_count; i++)
		route_match(&s.pair, s.writers[i], s.reader_count, reader, s.writer_count);
}

static void join(struct subscriber *r)
{
	struct apus_qos qos;
	struct apus_reader_options options = {sizeof(options), "Random", &s.type, .qos = &qos,
					      .worker_idx = s.pair.worker_idx};

	apus_qos_reader_default(&qos);
	draw_history(&qos);
	qos.reliability = draw(4) ? s.qos.reliability : APUS_BEST_EFFORT;
	qos.ownership = s.qos.ownership;
	qos.deadline_ns = s.qos.deadline_ns;
	*r = (struct subscriber){.filter = draw(2) ? ALL : draw(FILTERS),
				 .reliable = qos.reliability == APUS_RELIABLE,
				 .keeps_all = qos.history == APUS_KEEP_ALL,
				 .first = s.number + 1};
	options.filter_expression = expressions[r->filter];
	CHECK(apus_reader_new(s.pair.r, &options, &r->reader) == 0);
	s.reader_count++;
	await_matches(r->reader);
}

static void leave(struct subscriber *r)
{
	if (draw(2))
		settle();
	apus_reader_destroy(r->reader);
	r->reader = NULL;
	s.reader_count--;
	await_matches(NULL);
}

static void step(void)
{
	struct subscriber *r = &s.subscribers[draw(READERS_MAX)];
	uint32_t choice = draw(30);

	if (choice < 12) {
		for (uint32_t n = 1 + draw(20); n > 0; n--)
			write_item(draw(s.writer_count), draw(s.key_count));
	} else if (choice < 22) {
		route_poll(&s.pair);
	} else if (!r->reader) {
		settle(); /* a batch that is still open would reach the new reader */
		join(r);
	} else if (choice < 29) {
		take(r, 1 + draw(TAKE_MAX));
	} else {
		leave(r);
	}
}

static void scenarios_hold(void **)
{
	static const char *const settings[] = {"fragment.bytes", "1200", "heartbeat.period", "5ms",
					       NULL};

	for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
		memset(&s, 0, sizeof(s));
		s.seed = s.random = seed;
		route_open(&s.pair, (enum route)(seed % ROUTES), 92, settings);
		draw_type();
		draw_writers();
		join(&s.subscribers[0]);
		for (int i = 0; i < STEPS; i++)
			step();
		settle();
		route_close(&s.pair);
	}
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(scenarios_hold)};

	if (argc > 1)
		first_seed = strtoull(argv[1], NULL, 10);
	if (argc > 2)
		seed_count = strtoull(argv[2], NULL, 10);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
