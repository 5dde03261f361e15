/* SPDX-License-Identifier: Apache-2.0 */
/*
 * <apus/raw.h> and <apus/observe.h> on each route: within a participant, over shared memory and over
 * UDP. A raw reader must pass on every change with its bytes, and a refused change must come again.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include <apus/apus.h>

#define PATIENCE_NS INT64_C(20000000000)
#define LOG_MAX     64

enum route { LOCAL, SHM, UDP };

struct pair {
	struct apus_participant *from, *to;
};

/* What a raw reader has passed on. `count` is stored last, so it publishes the entry. */
struct log {
	struct apus_raw_sample samples[LOG_MAX];
	atomic_int count, room;
};

#define AWAIT(condition)                                              \
	do {                                                          \
		for (int ms_ = 0; !(condition) && ms_ < 20000; ms_++) \
			usleep(1000);                                 \
		assert_true(condition);                               \
	} while (0)

/* Joins with the configuration, and destroys it. */
static struct apus_participant *join_with(struct apus_config *config, const char *shm,
					  const char *name)
{
	struct apus_participant *p;
	char domain[8];

	snprintf(domain, sizeof(domain), "%d", 100 + getpid() % 100);
	assert_int_equal(apus_config_set(config, "domain", domain, NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "interfaces", "lo", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "shm", shm, NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "participant.name", name, NULL, 0), 0);
	assert_int_equal(apus_participant_create(config, &p, NULL, 0), 0);
	apus_config_destroy(config);
	return p;
}

static struct apus_participant *join(const char *shm, const char *name)
{
	return join_with(apus_config_create(), shm, name);
}

static struct pair open_pair(enum route route)
{
	struct apus_participant *from = join(route == SHM ? "on" : "off", "raw from");

	return (struct pair){from,
			     route == LOCAL ? from : join(route == SHM ? "on" : "off", "raw to")};
}

static void close_pair(struct pair pair)
{
	if (pair.to != pair.from)
		apus_participant_destroy(pair.to);
	apus_participant_destroy(pair.from);
}

static void keep(void *user, const struct apus_raw_sample *sample)
{
	struct log *log = user;
	struct apus_raw_sample *copy = &log->samples[log->count];

	*copy = *sample;
	copy->payload = malloc(sample->payload_bytes + 1);
	if (sample->payload)
		memcpy((void *)copy->payload, sample->payload, sample->payload_bytes);
	log->count++;
}

static bool has_room(void *user, uint32_t)
{
	struct log *log = user;

	return log->count < log->room;
}

static void clear(struct log *log)
{
	while (log->count > 0)
		free((void *)log->samples[--log->count].payload);
}

static struct apus_writer_options options_of(const struct apus_type *type, struct apus_qos *qos)
{
	apus_qos_writer_default(qos);
	qos->history = APUS_KEEP_ALL;
	qos->max_samples = LOG_MAX;
	qos->max_sample_bytes = 200000;
	qos->durability = APUS_TRANSIENT_LOCAL;
	return (struct apus_writer_options){sizeof(struct apus_writer_options), "Raw", type, "Blob",
					    qos};
}

static struct apus_reader *reader_like(struct apus_participant *p,
				       const struct apus_writer_options *w)
{
	const struct apus_reader_options o = {sizeof(o), w->topic, w->type, w->type_name, w->qos};
	struct apus_reader *reader;

	assert_int_equal(apus_reader_new(p, &o, &reader), 0);
	return reader;
}

static struct apus_raw_reader *subscribe(struct apus_participant *p, struct log *log)
{
	struct apus_qos qos;
	const struct apus_writer_options w = options_of(apus_type_opaque(true), &qos);
	const struct apus_reader_options o = {sizeof(o), w.topic, w.type, w.type_name, &qos};
	struct apus_raw_reader *reader;

	assert_int_equal(apus_raw_reader_new(p, &o, &(struct apus_raw_handler){keep, has_room, log},
					     &reader),
			 0);
	return reader;
}

static int64_t wall_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

/* A history would merge or drop these: a dispose before a rebirth, and one of a new instance. */
static const struct {
	uint32_t key, bytes;
	enum apus_change kind;
} script[] = {
	{1, 10, APUS_ALIVE},     {1, 0, APUS_DISPOSE},
	{1, 150000, APUS_ALIVE}, {2, 0, APUS_DISPOSE},
	{1, 0, APUS_DISPOSE},    {1, 0, APUS_UNREGISTER},
	{3, 3000, APUS_ALIVE},   {3, 0, APUS_DISPOSE_UNREGISTER},
};
#define STEPS ((int)(sizeof(script) / sizeof(script[0])))

static void play_script(struct apus_writer *w)
{
	static uint8_t data[150000] = {1, 2, 3};

	for (int i = 0; i < STEPS; i++) {
		struct apus_blob blob = {script[i].key, {script[i].bytes, 0, data}};

		assert_int_equal(apus_write_as(w, &blob, script[i].kind, 1000 + i), 0);
	}
}

static void check_script(const struct log *log, int64_t since_ns)
{
	for (int i = 0; i < STEPS; i++) {
		const struct apus_raw_sample *s = &log->samples[i];
		struct apus_raw_key_forms key;

		assert_int_equal(s->seq, i + 1);
		assert_int_equal(s->kind, script[i].kind);
		assert_int_equal(s->key_only, script[i].kind != APUS_ALIVE);
		assert_int_equal(s->source_time_ns, 1000 + i);
		assert_in_range(s->reception_time_ns, since_ns - PATIENCE_NS,
				wall_ns() + PATIENCE_NS);
		assert_true(s->key_only || s->payload_bytes >= 12 + script[i].bytes);
		assert_int_equal(apus_raw_key(&apus_blob_type, s, &key), 0);
		assert_int_equal(key.hash[3], script[i].key);
	}
}

static void every_change_passes_twice(void **)
{
	for (enum route route = LOCAL; route <= UDP; route++) {
		static struct log first, second;
		struct pair pair = open_pair(route);
		struct apus_qos qos;
		struct apus_writer_options o = options_of(&apus_blob_type, &qos);
		struct apus_raw_reader *reader;
		struct apus_raw_losses losses;
		struct apus_writer *w;
		int64_t since_ns = wall_ns();

		first.room = 3;
		reader = subscribe(pair.to, &first);
		assert_int_equal(apus_writer_new(pair.from, &o, &w), 0);
		assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
		play_script(w);
		AWAIT(first.count == 3);
		assert_int_equal(apus_writer_wait_acked(w, 20000000), APUS_ETIMEDOUT);
		first.room = LOG_MAX;
		apus_raw_reader_resume(reader);
		assert_int_equal(apus_writer_wait_acked(w, PATIENCE_NS), 0);
		assert_int_equal(first.count, STEPS);
		check_script(&first, since_ns);
		assert_int_equal(apus_raw_reader_losses(reader, &losses), 0);
		assert_int_equal(losses.lost, 0);
		apus_raw_reader_destroy(reader);
		apus_writer_destroy(w);

		/* An opaque writer sends the same changes again. */
		o.type = apus_type_opaque(true);
		assert_int_equal(apus_writer_new(pair.from, &o, &w), 0);
		for (int i = 0; i < STEPS; i++) {
			first.samples[i].key_hash = NULL;
			assert_int_equal(apus_write_raw(w, &first.samples[i]), 0);
		}
		second.room = LOG_MAX;
		reader = subscribe(pair.to, &second);
		AWAIT(second.count == STEPS);
		check_script(&second, since_ns);
		for (int i = 0; i < STEPS; i++)
			assert_memory_equal(first.samples[i].payload, second.samples[i].payload,
					    first.samples[i].payload_bytes);
		assert_int_equal(apus_write_raw(w, &(struct apus_raw_sample){0}), APUS_EINVAL);
		apus_raw_reader_destroy(reader);
		clear(&first);
		clear(&second);
		close_pair(pair);
	}
}

/* Fast DDS disposes by key hash alone. Other routes do not carry that, but must go on working. */
static void a_dispose_with_only_a_hash(void **)
{
	static const uint8_t payloads[2][12] = {{0, 1, 0, 0, 7}, {0, 1, 0, 0, 8}};
	static const uint8_t hash[APUS_KEY_HASH_BYTES] = {0, 0, 0, 7};
	const struct apus_raw_sample changes[] = {
		{.payload = payloads[0], .payload_bytes = 12},
		{.kind = APUS_DISPOSE, .key_hash = hash},
		{.payload = payloads[1], .payload_bytes = 12},
	};

	for (enum route route = LOCAL; route <= UDP; route++) {
		struct pair pair = open_pair(route);
		struct apus_qos qos;
		struct apus_writer_options o = options_of(&apus_blob_type, &qos);
		struct apus_sample samples[4];
		struct apus_reader *reader;
		struct apus_writer *w;

		reader = reader_like(pair.to, &o);
		o.type = apus_type_opaque(true);
		assert_int_equal(apus_writer_new(pair.from, &o, &w), 0);
		assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
		for (size_t i = 0; i < 3; i++)
			assert_int_equal(apus_write_raw(w, &changes[i]), 0);
		assert_int_equal(apus_writer_wait_acked(w, PATIENCE_NS), 0);
		assert_int_equal(apus_take(reader, samples, 4, NULL), route == UDP ? 3 : 2);
		assert_int_equal(samples[0].info.instance_state,
				 route == UDP ? APUS_STATE_DISPOSED : APUS_STATE_ALIVE);
		close_pair(pair);
	}
}

static void a_writer_for_one_reader(void **)
{
	struct pair pair = open_pair(UDP);
	struct apus_qos qos;
	struct apus_writer_options o = options_of(&apus_blob_type, &qos);
	struct apus_reader *chosen, *other;
	struct apus_sample sample;
	struct apus_writer *w;
	struct apus_guid guid;

	qos.durability = APUS_PERSISTENT;
	other = reader_like(pair.to, &o);
	chosen = reader_like(pair.to, &o);
	guid = apus_reader_guid(chosen);
	o.sole_reader = &guid;
	assert_int_equal(apus_writer_new(pair.from, &o, &w), 0);
	assert_int_equal(apus_write(w, &(struct apus_blob){7}), 0);
	assert_int_equal(apus_reader_wait(chosen, PATIENCE_NS), 0);
	assert_int_equal(apus_writer_wait_acked(w, PATIENCE_NS), 0);
	assert_int_equal(apus_writer_wait_matched(w, 1, PATIENCE_NS), 0);
	assert_int_equal(apus_writer_matched(w), 1);
	assert_int_equal(apus_take(other, &sample, 1, NULL), 0);
	assert_int_equal(apus_take(chosen, &sample, 1, NULL), 1);
	assert_in_range(apus_reception_wall_time(&sample.info) - sample.info.source_time_ns +
				1000000,
			0, 2 * PATIENCE_NS);
	close_pair(pair);
}

/* One letter an event: participants in capitals; a(ppeared), c(hanged), l(eft). */
struct events {
	char letters[LOG_MAX];
	atomic_int count;
};

static void note_event(const struct apus_graph_event *e, void *user)
{
	struct events *events = user;

	if (strcmp(e->participant->name, "raw from") != 0 ||
	    (e->endpoint ? !e->keyed : e->change == APUS_GRAPH_CHANGED))
		return;
	events->letters[events->count] = (e->endpoint ? "acle" : "ACLE")[e->change];
	events->count++;
}

static void a_watch_sees_each_change(void **)
{
	struct pair pair = open_pair(UDP);
	struct apus_qos qos;
	struct apus_writer_options o = options_of(&apus_blob_type, &qos);
	struct events early = {0}, late = {0};
	struct apus_graph_watch *watch, *late_watch;
	struct apus_writer *w;

	assert_int_equal(apus_graph_watch_create(pair.to, note_event, &early, &watch), 0);
	assert_int_equal(apus_writer_new(pair.from, &o, &w), 0);
	AWAIT(early.count == 2);
	assert_int_equal(apus_graph_watch_create(pair.to, note_event, &late, &late_watch), 0);
	apus_graph_watch_destroy(late_watch);
	qos.deadline_ns = PATIENCE_NS;
	assert_int_equal(apus_writer_set_qos(w, &qos, NULL), 0);
	AWAIT(early.count == 3);
	apus_participant_destroy(pair.from);
	AWAIT(early.count == 5);
	assert_string_equal(early.letters, "AaclL");
	assert_string_equal(late.letters, "Aa");
	apus_graph_watch_destroy(watch);
	apus_participant_destroy(pair.to);
}

/* The reader's worker is not polled until after `before_poll_ns`. Only a kernel timestamp can be older. */
static bool is_stamped_before_poll(const char *transport, const char *timestamps)
{
	struct apus_config *config = apus_config_create();
	struct apus_writer_options wo = {sizeof(wo), "Stamps", &apus_blob_type};
	struct apus_reader_options ro = {sizeof(ro), "Stamps", &apus_blob_type};
	struct apus_participant *from = join("off", "raw from"), *to;
	struct apus_reader *reader;
	struct apus_writer *w;
	int stamped = 0;

	assert_int_equal(apus_config_set(config, "worker.mode", "driven", NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "transport", transport, NULL, 0), 0);
	assert_int_equal(apus_config_set(config, "rx.timestamps", timestamps, NULL, 0), 0);
	to = join_with(config, "off", "raw to");
	assert_int_equal(apus_reader_new(to, &ro, &reader), 0);
	assert_int_equal(apus_writer_new(from, &wo, &w), 0);
	assert_int_equal(apus_reader_wait_matched(reader, 1, PATIENCE_NS), 0);
	AWAIT(apus_worker_poll(to, 0) >= 0 && apus_writer_matched(w) == 1);
	/* Enough bursts to make io_uring change from plain calls to its ring. */
	for (int round = 0; round < 100; round++) {
		struct apus_sample samples[4];
		int64_t before_poll_ns;
		int count = 0;

		for (uint32_t key = 0; key < 4; key++)
			assert_int_equal(apus_write(w, &(struct apus_blob){key}), 0);
		usleep(1000);
		before_poll_ns = wall_ns();
		assert_int_equal(apus_reader_wait(reader, PATIENCE_NS), 0);
		while (count < 4 && apus_worker_poll(to, 0) >= 0)
			count += apus_take(reader, samples + count, 4 - (uint32_t)count, NULL);
		stamped += apus_reception_wall_time(&samples[0].info) < before_poll_ns - 500000;
		apus_return(reader, samples, 4);
	}
	close_pair((struct pair){from, to});
	/* The kernel starts to stamp only a moment after the first socket has asked for it. */
	return stamped > 80;
}

static void the_kernel_gives_the_reception_time(void **)
{
	assert_true(is_stamped_before_poll("socket", "kernel"));
	assert_true(is_stamped_before_poll("auto", "nic"));
	assert_false(is_stamped_before_poll("auto", "off"));
}

/* The readers take nothing until all is written, and the one with the later changes then asks first. */
static void an_ordered_subscriber_merges_its_raw_readers(void **)
{
	const struct apus_group_options group = {APUS_SCOPE_GROUP, .ordered_access = true};

	for (enum route route = LOCAL; route <= UDP; route++) {
		static struct log log;
		struct pair pair = open_pair(route);
		struct apus_qos qos;
		struct apus_writer_options w = options_of(&apus_blob_type, &qos);
		struct apus_reader_options o = {sizeof(o), NULL, apus_type_opaque(true),
						w.type_name, &qos};
		struct apus_raw_reader *readers[2];
		struct apus_writer *writers[2];
		struct apus_reader *listed;

		qos.durability = APUS_VOLATILE;
		qos.access_scope = APUS_SCOPE_GROUP;
		qos.ordered_access = true;
		log.room = 2;
		assert_int_equal(apus_publisher_create(pair.from, &group, &w.publisher), 0);
		assert_int_equal(apus_subscriber_create(pair.to, &group, &o.subscriber), 0);
		for (int i = 0; i < 2; i++) {
			w.topic = o.topic = i ? "Second" : "First";
			assert_int_equal(apus_raw_reader_new(
						 pair.to, &o,
						 &(struct apus_raw_handler){keep, has_room, &log},
						 &readers[i]),
					 0);
			assert_int_equal(apus_writer_new(pair.from, &w, &writers[i]), 0);
			assert_int_equal(apus_writer_wait_matched(writers[i], 1, PATIENCE_NS), 0);
		}
		/* The order begins once the readers know both writers. */
		for (uint32_t n = 0; n < 2; n++) {
			assert_int_equal(apus_write(writers[n], &(struct apus_blob){n}), 0);
			AWAIT(log.count > (int)n);
		}
		for (uint32_t n = 2; n < 40; n++)
			assert_int_equal(apus_write(writers[n / 3 % 2], &(struct apus_blob){n}), 0);
		assert_int_equal(apus_subscriber_begin_access(o.subscriber), 0);
		assert_int_equal(apus_subscriber_readers(o.subscriber, NULL, &listed, 1), 0);
		assert_int_equal(apus_subscriber_end_access(o.subscriber), 0);
		log.room = LOG_MAX;
		apus_raw_reader_resume(readers[1]);
		apus_raw_reader_resume(readers[0]);
		AWAIT(log.count == 40);
		for (int n = 0; n < 40; n++)
			assert_int_equal(((const uint8_t *)log.samples[n].payload)[4], n);
		apus_raw_reader_destroy(readers[0]);
		apus_raw_reader_destroy(readers[1]);
		close_pair(pair);
		clear(&log);
	}
}

static void bad_type_objects_are_refused(void **)
{
	const struct apus_type *type;

	assert_int_equal(apus_type_build("nonsense", 8, "nonsense", 8, &type), APUS_EENCODING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_change_passes_twice),
		cmocka_unit_test(a_dispose_with_only_a_hash),
		cmocka_unit_test(a_writer_for_one_reader),
		cmocka_unit_test(a_watch_sees_each_change),
		cmocka_unit_test(the_kernel_gives_the_reception_time),
		cmocka_unit_test(an_ordered_subscriber_merges_its_raw_readers),
		cmocka_unit_test(bad_type_objects_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
