/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: each writer's samples in an event queue are those that a KEEP_ALL reader's takes give.
 * Method: a seed draws the QoS of two such readers in one participant. Writers then come, write, end instances and go,
 * and on UDP a tenth of their datagrams is dropped. One writer at a time has samples under way, so that both readers
 * see the same order of writers.
 */
#include "tests/api/queue/support.h"

#include "dataplane/api/entity.h"

#define SEEDS     10
#define TURNS     16
#define BURST_MAX 40

struct story {
	struct apus_guid writer;
	/* Of the takes, and of the queue. */
	struct tick samples[2][TURNS * BURST_MAX];
	uint32_t counts[2];
	int64_t next_seq; /* by the queue's events; 0: unknown */
	bool is_matched, is_gone;
};

static struct rig rig;
static struct scene {
	unsigned random, losses;
	char topic[16];
	struct apus_qos qos;
	const char *filter;
	bool is_keyed, shows_every_number;
	struct apus_reader *taker, *member;
	struct apus_writer *writers[3];
	uint32_t writer_count, story_count, written;
	uint64_t lost;
	struct story stories[TURNS + 3];
} scene;
static uint64_t compared;

static uint32_t draw(uint32_t below)
{
	return (uint32_t)rand_r(&scene.random) / 16 % below;
}

static bool may_send(void *, const struct apus_prefix *, uint32_t)
{
	return rand_r(&scene.losses) / 16 % 10;
}

static void draw_qos(void)
{
	struct apus_qos *q = &scene.qos;

	*q = keep_all();
	scene.is_keyed = draw(4);
	scene.filter = draw(3) ? nullptr : "number > 300";
	q->reliability = draw(3) ? APUS_RELIABLE : APUS_BEST_EFFORT;
	q->ownership = draw(3) ? APUS_SHARED : APUS_EXCLUSIVE;
	q->destination_order = draw(4) ? APUS_BY_RECEPTION : APUS_BY_SOURCE;
	q->deadline_ns = draw(3) ? APUS_INFINITE_NS : 1000 * SEC;
	q->lifespan_ns = draw(3) ? APUS_INFINITE_NS : 1000 * SEC;
	q->autodispose = draw(2);
	q->durability = q->reliability == APUS_RELIABLE && !q->ownership && !q->destination_order &&
			draw(2);
	scene.shows_every_number = !scene.filter && !q->ownership && !q->destination_order &&
				   q->deadline_ns == APUS_INFINITE_NS && !q->durability;
}

static struct story *story_of(const struct apus_guid *writer)
{
	struct story *s = scene.stories;

	while (memcmp(&s->writer, writer, sizeof(*writer)) != 0)
		assert_true(++s < scene.stories + scene.story_count);
	return s;
}

static void follow(const struct apus_event *e)
{
	scene.lost += e->kind == APUS_EVENT_LOST ? e->lost_count : 0;
	if (memcmp(&e->writer, &(struct apus_guid){}, sizeof(e->writer)) == 0)
		return;

	struct story *s = story_of(&e->writer);

	assert_true(!s->is_gone && s->is_matched == (e->kind != APUS_EVENT_WRITER_MATCHED));
	s->is_matched = true;
	s->is_gone = e->kind == APUS_EVENT_WRITER_GONE;
	if (e->kind == APUS_EVENT_LOST && s->next_seq)
		s->next_seq += (int64_t)e->lost_count;
	if (e->kind == APUS_EVENT_SAMPLE)
		s->samples[1][s->counts[1]++] = *(const struct tick *)e->value;
	if (e->kind == APUS_EVENT_SAMPLE && s->next_seq && scene.shows_every_number)
		assert_int_equal(e->seq, s->next_seq);
	if (e->seq)
		s->next_seq = e->seq + 1;
}

/* Returns true if anything has happened. */
static bool receive(void)
{
	bool is_busy = route_poll(&rig.pair) > 0;
	struct apus_sample_info info;
	struct tick tick;

	for (const struct apus_event *e; (e = rig_try(&rig)); is_busy = true)
		follow(e);
	for (; apus_take_next(scene.taker, &tick, &info, nullptr) == 1; is_busy = true) {
		if (!info.valid_data)
			continue;

		struct story *s = story_of(&info.writer);

		s->samples[0][s->counts[0]++] = tick;
	}
	return is_busy;
}

#define RECEIVE_UNTIL(condition)                                          \
	for (const int64_t end = route_now() + PATIENCE; !(condition);) { \
		assert_true(route_now() < end);                           \
		if (!receive())                                           \
			usleep(100);                                      \
	}

static void await_delivery(struct apus_writer *writer)
{
	assert_int_equal(apus_writer_flush(writer), 0);
	RECEIVE_UNTIL(apus_writer_wait_acked(writer, 0) == 0)
	RECEIVE_UNTIL(!receive())
}

static void await_matches(void)
{
	RECEIVE_UNTIL(apus_reader_matched(scene.taker) == scene.writer_count &&
		      apus_reader_matched(scene.member) == scene.writer_count)
	for (uint32_t i = 0; i < scene.writer_count; i++) {
		RECEIVE_UNTIL(apus_writer_matched(scene.writers[i]) == 2)
		await_delivery(scene.writers[i]);
	}
}

static void add_writer(void)
{
	struct apus_qos qos = scene.qos;

	qos.strength = (int32_t)draw(3);

	struct apus_writer *w = rig_writer(&rig, scene.topic, &tick_types[scene.is_keyed], qos);

	scene.writers[scene.writer_count++] = w;
	scene.stories[scene.story_count++].writer = apus_writer_guid(w);
}

static void write_burst(struct apus_writer *w)
{
	for (uint32_t left = 1 + draw(BURST_MAX); left; left--) {
		const enum apus_change kind =
			scene.is_keyed && !draw(10) ? (enum apus_change)(1 + draw(3)) : APUS_ALIVE;

		assert_int_equal(
			apus_write_as(w, &(struct tick){draw(5), draw(1000)}, kind, INT64_MIN), 0);
	}
}

static void add_readers(void)
{
	struct apus_qos qos = scene.qos;

	/* A full best-effort reader loses by its timing, and a refusal may change which writer owns an instance. */
	if (qos.reliability == APUS_RELIABLE && !qos.ownership && draw(2))
		qos.max_samples = qos.max_samples_per_instance = 1 + draw(20);
	scene.taker = rig_reader(&rig, scene.topic, &tick_types[scene.is_keyed], qos, scene.filter);
	scene.member =
		rig_reader(&rig, scene.topic, &tick_types[scene.is_keyed], qos, scene.filter);
	assert_int_equal(apus_event_queue_add(rig.queue, scene.member, nullptr), 0);
}

static void take_turn(void)
{
	const uint32_t choice = draw(8), idx = draw(scene.writer_count);
	struct apus_writer *w = scene.writers[idx];

	if (choice == 0 && scene.writer_count < 3) {
		add_writer();
		await_matches();
	} else if (choice == 1 && scene.writer_count > 1) {
		apus_limit_blocking(0);
		apus_writer_destroy(w);
		apus_limit_blocking(APUS_INFINITE_NS);
		scene.writers[idx] = scene.writers[--scene.writer_count];
		await_matches();
	} else {
		write_burst(w);
		await_delivery(w);
	}
}

static void play(unsigned seed)
{
	struct apus_lost_status lost;

	scene = (struct scene){.random = seed, .losses = seed};
	snprintf(scene.topic, sizeof(scene.topic), "Twins%u", seed);
	draw_qos();
	add_writer();
	if (scene.qos.durability)
		write_burst(scene.writers[0]);
	add_readers();
	await_matches();
	if (rig.pair.route == ROUTE_UDP) {
		struct apus_dp_worker *worker = scene.writers[0]->worker;

		apus_dp_worker_take_turn(worker);
		worker->out.may_send = may_send;
		apus_dp_worker_end_turn(worker);
	}
	for (int i = 1; i < TURNS; i++)
		take_turn();
	for (const struct story *s = scene.stories; s < scene.stories + scene.story_count; s++) {
		RECEIVE_UNTIL(s->counts[0] == s->counts[1])
		assert_memory_equal(s->samples[0], s->samples[1], sizeof(s->samples[0]));
		compared += s->counts[0];
	}
	RECEIVE_UNTIL(apus_reader_lost_status(scene.member, nullptr, &lost) >= 0 &&
		      lost.total == scene.lost)
	apus_reader_destroy(scene.taker);
	apus_reader_destroy(scene.member);
	apus_limit_blocking(0);
	while (scene.writer_count)
		apus_writer_destroy(scene.writers[--scene.writer_count]);
	apus_limit_blocking(APUS_INFINITE_NS);
}

static void a_queue_agrees_with_takes(void **state)
{
	const enum route route = (enum route)(uintptr_t)*state;

	compared = 0;
	rig_open(&rig, route, 5, nullptr);
	for (unsigned seed = 1; seed <= SEEDS; seed++) {
		print_message("seed %u\n", 100 * route + seed);
		play(100 * route + seed);
	}
	route_close(&rig.pair);
	assert_true(compared > 500);
}

int main(void)
{
	struct CMUnitTest tests[ROUTES];

	for (uintptr_t route = 0; route < ROUTES; route++)
		tests[route] = (struct CMUnitTest){route_names[route], a_queue_agrees_with_takes,
						   .initial_state = (void *)route};
	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
