/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the tests that the commands cannot play.
 * Usage: desk exits|days|jobs|hasty|positions|ends|outage|handed|race|timed|by_source|opaque, beside a store. */
#include <apus/apus.h>
#include <apus/raw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PATIENCE_NS      (30 * APUS_SECOND_NS)
#define CHECK(condition) check(condition, #condition, __LINE__)

static struct apus_participant *gateway, *desk;

static void check(bool holds, const char *text, int line)
{
	if (holds)
		return;
	fprintf(stderr, "desk.c:%d: %s\n", line, text);
	exit(1);
}

static struct apus_qos stored_qos(bool is_writer, bool keeps_all, bool is_exclusive)
{
	struct apus_qos qos;

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.durability = APUS_PERSISTENT;
	qos.history = keeps_all ? APUS_KEEP_ALL : APUS_KEEP_LAST;
	qos.ownership = is_exclusive ? APUS_EXCLUSIVE : APUS_SHARED;
	qos.autodispose &= !is_writer;
	return qos;
}

static struct apus_writer *open_writer(const char *topic, struct apus_qos qos, const char *stream)
{
	const struct apus_writer_options o = {sizeof(o), topic, &apus_shape_type, .qos = &qos,
					      .stream = stream};
	struct apus_writer *w;

	CHECK(apus_writer_new(gateway, &o, &w) == 0);
	return w;
}

static struct apus_reader *open_reader(const char *topic, struct apus_qos qos, const char *position)
{
	const struct apus_start start = {position};
	const struct apus_reader_options o = {sizeof(o),
					      topic,
					      &apus_shape_type,
					      .qos = &qos,
					      .resume = position ? &start : NULL,
					      .last_value = qos.history == APUS_KEEP_LAST};
	struct apus_reader *r;

	CHECK(apus_reader_new(desk, &o, &r) == 0);
	return r;
}

static void put(struct apus_writer *w, int key, int x, uint8_t kind)
{
	CHECK(apus_write_with(w, &(struct apus_shape){{(char)('A' + key)}, x},
			      &(struct apus_write_options){.kind = kind}) > 0);
}

static void confirm(struct apus_writer *w)
{
	CHECK(apus_writer_wait_matched(w, 1, PATIENCE_NS) == 0);
	CHECK(apus_writer_wait_stored(w, PATIENCE_NS) == 0);
}

/* More origins than a request can name: streams and plain writers in turn. */
static void write_days(void)
{
	for (int day = 1; day <= 200; day++) {
		char name[16];
		struct apus_writer *w;

		snprintf(name, sizeof(name), "day%d", day);
		w = open_writer("Square", stored_qos(true, true, false), day % 2 ? name : NULL);
		put(w, 0, day, APUS_ALIVE);
		confirm(w);
		apus_writer_destroy(w);
	}
}

/* More writers than a reader has room for at first. They come in groups, which share their commits. */
static void write_jobs(void)
{
	enum { JOBS = 4400, GROUP = 50 };

	for (int first = 1; first <= JOBS; first += GROUP) {
		struct apus_writer *writers[GROUP];

		for (int i = 0; i < GROUP; i++) {
			writers[i] = open_writer("Square", stored_qos(true, true, false), NULL);
			put(writers[i], i, first + i, APUS_ALIVE);
		}
		for (int i = 0; i < GROUP; i++)
			confirm(writers[i]);
		for (int i = 0; i < GROUP; i++)
			apus_writer_destroy(writers[i]);
	}
}

/* ---- a reader that is behind ---- */

static void expect_next(struct apus_reader *r, int x)
{
	struct apus_sample_info info = {0};
	struct apus_shape sample;

	while (!info.valid_data)
		CHECK(apus_take_next(r, &sample, &info, NULL) == 1 ||
		      apus_reader_wait(r, PATIENCE_NS) == 0);
	CHECK(sample.x == x);
}

/* A writer leaves once the store has its samples, and its successor writes the same key. */
static void leave_early(void)
{
	enum { COUNT = 500 };
	struct apus_qos qos = stored_qos(false, true, false);
	struct apus_lost_status lost;
	struct apus_reader *r;
	struct apus_writer *w = open_writer("Square", stored_qos(true, true, false), NULL);

	qos.max_samples = qos.max_samples_per_instance = 20;
	r = open_reader("Square", qos, NULL);
	put(w, 0, 1, APUS_ALIVE);
	expect_next(r, 1);
	for (int x = 2; x <= COUNT; x++)
		put(w, 0, x, APUS_ALIVE);
	confirm(w);
	apus_writer_destroy(w);
	w = open_writer("Square", stored_qos(true, true, false), NULL);
	put(w, 0, COUNT + 1, APUS_ALIVE);
	CHECK(apus_writer_wait_matched(w, 2, PATIENCE_NS) == 0);
	for (int x = 2; x <= COUNT + 1; x++)
		expect_next(r, x);
	CHECK(apus_reader_wait_for_historical_data(r, PATIENCE_NS) == 0);
	CHECK(apus_reader_lost_status(r, NULL, &lost) >= 0 && lost.total == 0);
}

/* ---- positions ---- */

static struct apus_reader *resume(const char *position)
{
	struct apus_reader *r = open_reader("Square", stored_qos(false, true, false), position);

	CHECK(apus_reader_wait_for_historical_data(r, PATIENCE_NS) == 0);
	return r;
}

static void expect_from(const char *position, const char *digits)
{
	struct apus_reader *r = resume(position);
	struct apus_shape sample;

	for (; *digits; digits++)
		CHECK(apus_take_next(r, &sample, NULL, NULL) == 1 && sample.x == *digits - '0');
	CHECK(apus_take_next(r, &sample, NULL, NULL) == 0);
	apus_reader_destroy(r);
}

/* A position names all writers that fit. Otherwise its time stands for the earliest. */
static void name_many_writers(const char *head)
{
	enum { WRITERS = 9000, BYTES = 2 * APUS_POSITION_BYTES_MAX };
	static char whole[BYTES], again[BYTES];
	const long long first_ns = 4000000000 * APUS_SECOND_NS; /* no stored sample is as late */
	int length = (int)(strchr(strchr(head, ' ') + 1, ' ') - head), named = 0;
	const int time_at = length;
	struct apus_reader *r;
	long long since_ns;

	memcpy(whole, head, (size_t)length);
	whole[strlen("apus-position-")] = '1';
	length += sprintf(whole + length, " %lld", first_ns);
	for (int i = 0; i < WRITERS; i++)
		length += sprintf(whole + length, " %08x%024x:1:%lld", i + 1, 0x102, first_ns + i);
	length += sprintf(whole + length, " end");
	r = open_reader("Square", stored_qos(false, true, false), whole);
	CHECK(apus_reader_position(r, NULL, 0) == length && length > APUS_POSITION_BYTES_MAX);
	CHECK(apus_reader_position(r, again, BYTES) == length && strcmp(whole, again) == 0);
	length = apus_reader_position(r, again, APUS_POSITION_BYTES_MAX);
	CHECK(length < APUS_POSITION_BYTES_MAX && (size_t)length == strlen(again));
	since_ns = strtoll(again + time_at, NULL, 10);
	for (const char *at = again; (at = strstr(at, ":1:")); at++, named++)
		CHECK(strtoll(at + 3, NULL, 10) >= since_ns);
	CHECK(named >= 4000 && since_ns == first_ns + WRITERS - named);
	apus_reader_destroy(r);
}

/* A reader takes one of two instances. A short buffer leaves the further ranges out. */
static void take_out_of_order(void)
{
	struct apus_writer *w = open_writer("Square", stored_qos(true, true, false), "day");
	char whole[1024], again[1024], brief[128];
	struct apus_sample_info info;
	struct apus_shape sample;
	struct apus_reader *r;

	for (int x = 1; x <= 7; x++)
		put(w, x % 2, x, APUS_ALIVE);
	confirm(w);
	r = resume("");
	CHECK(apus_take_next(r, &sample, &info, NULL) == 1);
	while (apus_take_next(r, &sample, NULL, &(struct apus_select){.instance = info.instance}) ==
	       1)
		continue;
	CHECK(apus_reader_position(r, whole, sizeof(whole)) == apus_reader_position(r, NULL, 0));
	CHECK(apus_reader_position(r, brief, sizeof(brief)) < (int)sizeof(brief));
	CHECK(apus_reader_position(resume(whole), again, sizeof(again)) > 0 &&
	      strcmp(whole, again) == 0);
	expect_from(whole, "246");
	expect_from(brief, "234567");
	puts(whole);
	name_many_writers(whole);
}

/* ---- ends ---- */

enum { KEEPS_ALL = 1, IS_EXCLUSIVE = 2, IS_STREAM = 4, TOPICS = 8 };
/* The first two writers write the values. The even ones stay. */
enum { WRITERS = 4, CALLS = 3, KEYS = 2 * WRITERS * CALLS };

struct topic {
	char name[8];
	struct apus_writer *writers[WRITERS];
	struct apus_reader *early;
};

/* Each key is one choice of its writer, of the writer that ends it, and of the call. A live standby's value
 * takes over from an owner that leaves, so that case is left out. */
static void end_instance(const struct topic *t, int kind, int key)
{
	const int first = key % 2, last = key / 2 % WRITERS, call = key / 2 / WRITERS;

	if (kind & IS_EXCLUSIVE && first != last && (first == 0 || last == 0))
		return;
	put(t->writers[first], key, 1, APUS_ALIVE);
	confirm(t->writers[first]);
	CHECK(apus_writer_wait_acked(t->writers[first], PATIENCE_NS) == 0);
	put(t->writers[last], key, 2, APUS_ALIVE);
	put(t->writers[last], key, 0, call == 1 ? APUS_DISPOSE_UNREGISTER : APUS_DISPOSE);
	if (call == 2)
		put(t->writers[last], key, 0, APUS_UNREGISTER);
	confirm(t->writers[last]);
}

static void open_topic(struct topic *t, int kind)
{
	struct apus_qos qos = stored_qos(true, kind & KEEPS_ALL, kind & IS_EXCLUSIVE);

	snprintf(t->name, sizeof(t->name), "T%d", kind);
	t->early = open_reader(t->name, stored_qos(false, false, kind & IS_EXCLUSIVE), NULL);
	for (int i = 0; i < WRITERS; i++) {
		qos.strength = kind & IS_EXCLUSIVE ? i : 0;
		t->writers[i] = open_writer(t->name, qos, kind & IS_STREAM ? &"abcd"[i] : NULL);
		CHECK(apus_writer_wait_matched(t->writers[i], 2, PATIENCE_NS) == 0);
	}
	put(t->writers[1], KEYS, 1, APUS_ALIVE);
	for (int key = 0; key < KEYS; key++)
		end_instance(t, kind, key);
}

/* Returns 1 unless the one instance that has not ended is the only one with a value. */
static int count_wrong(const struct topic *t, struct apus_reader *r, const char *which)
{
	struct apus_sample_info info;
	struct apus_shape sample;
	uint32_t alive = 0;

	CHECK(apus_reader_wait_for_historical_data(r, PATIENCE_NS) == 0);
	while (apus_take_next(r, &sample, &info, NULL) == 1)
		alive |= (uint32_t)(info.instance_state != APUS_STATE_DISPOSED)
			 << (*sample.color - 'A');
	if (alive != 1U << KEYS)
		fprintf(stderr, "%s: the %s reader has the keys %#x\n", t->name, which, alive);
	apus_reader_destroy(r);
	return alive != 1U << KEYS;
}

static void end_instances(void)
{
	int wrong = 0;

	for (int kind = 0; kind < TOPICS; kind++) {
		struct topic t;

		open_topic(&t, kind);
		for (int stay = 1; stay >= 0; stay--) {
			apus_writer_destroy(t.writers[stay]);
			apus_writer_destroy(t.writers[stay + 2]);
			for (int all = 0; all < 2; all++)
				wrong += count_wrong(
					&t,
					open_reader(t.name,
						    stored_qos(false, all, kind & IS_EXCLUSIVE),
						    NULL),
					all ? "KEEP_ALL" : "last-value");
		}
		wrong += count_wrong(&t, t.early, "early");
	}
	CHECK(wrong == 0);
}

/* Instances end while no store runs. A full history must not forget them, nor an unregister a dispose. */
static void write_without_store(void)
{
	struct apus_writer *values = open_writer("Values", stored_qos(true, false, false), NULL),
			   *log;
	struct apus_qos qos = stored_qos(true, true, false);

	qos.max_samples = qos.max_samples_per_instance = 2;
	log = open_writer("Square", qos, NULL);
	put(log, 0, 1, APUS_ALIVE);
	put(log, 0, 0, APUS_DISPOSE_UNREGISTER);
	CHECK(apus_writer_wait_stored(log, 0) < 0);
	CHECK(apus_write(log, &(struct apus_shape){"B", 9}) < 0);
	put(values, 0, 0, APUS_DISPOSE);
	put(values, 0, 0, APUS_UNREGISTER);
	fputs("written\n", stderr);
	confirm(log);
	put(log, 1, 2, APUS_ALIVE);
	confirm(log);
	confirm(values);
}

/* A job sets 600 values and gives up their keys, before any store runs. Key 0 gets two values. */
static void hand_over_values(void)
{
	struct apus_qos qos = stored_qos(true, false, false);
	struct apus_writer *values = open_writer("Square", qos, NULL), *full, *local;

	qos.max_samples = qos.max_instances = 1;
	full = open_writer("Full", qos, NULL);
	put(full, 0, 1, APUS_ALIVE);
	put(full, 0, 0, APUS_UNREGISTER);
	for (int x = 0; x <= 600; x++) {
		struct apus_shape value = {.x = x};

		snprintf(value.color, sizeof(value.color), "K%d", x % 600);
		CHECK(apus_write(values, &value) == 0 && apus_unregister(values, &value) == 0 &&
		      apus_unregister(values, &value) == 0);
	}
	fputs("written\n", stderr);
	confirm(values);
	CHECK(apus_writer_wait_matched(full, 1, PATIENCE_NS) == 0);
	CHECK(apus_writer_wait_stored(full, PATIENCE_NS) == APUS_ELOST);
	confirm(full);
	qos.durability = APUS_TRANSIENT_LOCAL;
	local = open_writer("Square", qos, NULL);
	CHECK(apus_writer_wait_stored(local, PATIENCE_NS) == APUS_ENOENT);
}

/* On each topic, the second value has the older source time, of 2.5 s ago. The writers stay until the input ends. */
static void race(void)
{
	struct timespec now;
	int64_t time_ns;

	clock_gettime(CLOCK_REALTIME, &now);
	time_ns = now.tv_sec * APUS_SECOND_NS + now.tv_nsec - 5 * APUS_SECOND_NS / 2;
	for (int i = 0; i < 4; i++) {
		struct apus_writer *w =
			open_writer(i < 2 ? "Close" : "Far", stored_qos(true, false, false), NULL);
		const int64_t lead_ns = i % 2 ? 0 : i ? 2 * APUS_SECOND_NS : 1;

		CHECK(apus_write_as(w, &(struct apus_shape){"A", i}, APUS_ALIVE,
				    time_ns + lead_ns) == 0);
		confirm(w);
	}
	fputs("written\n", stderr);
	CHECK(getchar() == EOF);
}

static struct apus_qos timed_qos(bool is_by_source)
{
	struct apus_qos qos = stored_qos(true, true, false);

	if (is_by_source)
		qos.destination_order = APUS_BY_SOURCE;
	return qos;
}

/* Two KEEP_ALL writers write the key A. Each line of the input is [writer, x, source time]. */
static void write_timed(bool is_by_source)
{
	const struct apus_qos qos = timed_qos(is_by_source);
	struct apus_writer *const writers[] = {open_writer("Square", qos, NULL),
					       open_writer("Square", qos, NULL)};

	for (char line[64], *at; (at = fgets(line, sizeof(line), stdin));) {
		struct apus_writer *w = writers[strtol(at + 1, &at, 10) != 0];
		const int x = (int)strtol(at + 1, &at, 10);

		CHECK(apus_write_as(w, &(struct apus_shape){"A", x}, APUS_ALIVE,
				    strtoll(at + 1, NULL, 10)) == 0);
		confirm(w);
		fprintf(stderr, "stored %d\n", x);
	}
}

/* Two writers without a type send an Order, which has a key and a number. Each line of the input is
 * [key, number, kind, bytes]: 12 bytes are a sample, 8 its key, and 0 its key hash. */
static void write_opaque(void)
{
	struct apus_writer *writers[2];

	for (int all = 0; all < 2; all++) {
		const struct apus_qos qos = stored_qos(true, all, false);
		const struct apus_writer_options o = {sizeof(o), all ? "Log" : "Values",
						      apus_type_opaque(true), "Order", &qos};

		CHECK(apus_writer_new(gateway, &o, &writers[all]) == 0);
	}
	for (char line[64], *at; (at = fgets(line, sizeof(line), stdin));) {
		uint8_t hash[APUS_KEY_HASH_BYTES] = {0}, payload[12] = {0, 1};
		struct apus_raw_sample s = {.source_time_ns = INT64_MIN, .payload = payload};

		hash[3] = payload[4] = (uint8_t)strtol(at + 1, &at, 10);
		payload[8] = (uint8_t)strtol(at + 1, &at, 10);
		s.kind = (uint8_t)strtol(at + 1, &at, 10);
		s.payload_bytes = (uint32_t)strtol(at + 1, &at, 10);
		s.key_only = s.payload_bytes < sizeof(payload);
		s.key_hash = s.payload_bytes ? NULL : hash;
		for (int all = 0; all < 2; all++) {
			CHECK(apus_write_raw(writers[all], &s) == 0);
			confirm(writers[all]);
		}
	}
}

int main(int argc, char **argv)
{
	CHECK(argc == 2 && apus_participant_create(NULL, &desk, NULL, 0) == 0 &&
	      apus_participant_create(NULL, &gateway, NULL, 0) == 0);
	if (strcmp(argv[1], "exits") == 0) {
		put(open_writer("Square", stored_qos(true, false, false), NULL), 0, 7, APUS_ALIVE);
		return 0;
	}
	if (strcmp(argv[1], "days") == 0)
		write_days();
	else if (strcmp(argv[1], "jobs") == 0)
		write_jobs();
	else if (strcmp(argv[1], "hasty") == 0)
		leave_early();
	else if (strcmp(argv[1], "positions") == 0)
		take_out_of_order();
	else if (strcmp(argv[1], "outage") == 0)
		write_without_store();
	else if (strcmp(argv[1], "handed") == 0)
		hand_over_values();
	else if (strcmp(argv[1], "race") == 0)
		race();
	else if (strcmp(argv[1], "timed") == 0 || strcmp(argv[1], "by_source") == 0)
		write_timed(*argv[1] == 'b');
	else if (strcmp(argv[1], "opaque") == 0)
		write_opaque();
	else
		end_instances();
	apus_participant_destroy(gateway); /* a test may have stopped the store */
	return apus_participant_destroy(desk);
}
