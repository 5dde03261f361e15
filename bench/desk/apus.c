/* SPDX-License-Identifier: Apache-2.0 */
/* The desk's feed over Apus: reliable topics with declared limits, on a worker that each loop drives. */
#include "bench/desk/desk.h"
#include "types.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DOMAIN 179

static const struct {
	const struct apus_type *type;
	uint32_t payload_bytes;
	bool is_keyed;
} kinds[] = {[DESK_TICK] = {&desk_Tick_type, 72, false},
	     [DESK_QUOTE] = {&desk_Quote_type, 72, true},
	     [DESK_BOOK] = {&desk_Book_type, 400, true},
	     [DESK_PAGE] = {&desk_Page_type, 1032, false}};

static struct apus_participant *participant;
static struct apus_writer *writers[DESK_TOPICS_MAX];
static struct apus_reader *readers[DESK_TOPICS_MAX];
static struct apus_event_queue *queue;
static struct apus_waitset *waitset;
/* Sorted by condition. */
static struct member {
	struct apus_condition *condition;
	struct apus_reader *reader;
} members[DESK_TOPICS_MAX];

static int must(int rc)
{
	if (rc < 0) {
		errno = 0;
		die(apus_last_error(rc));
	}
	return rc;
}

const char *carrier_version(void)
{
	return apus_version();
}

void carrier_prepare(void)
{
}

/* With worker.mode = spawned the call is refused, and the worker's thread does its work. */
void carrier_poll(void)
{
	(void)apus_worker_poll(participant, 0);
}

static void set_qos(struct apus_qos *qos, int depth)
{
	qos->reliability = APUS_RELIABLE;
	qos->history = depth ? APUS_KEEP_LAST : APUS_KEEP_ALL;
	qos->depth = depth ? (uint32_t)depth : 1;
	qos->max_blocking_ns = NS_PER_SEC;
	qos->max_sample_bytes = kinds[desk.type].payload_bytes;
	qos->max_instances =
		kinds[desk.type].is_keyed ? DESK_SYMBOLS / (uint32_t)desk.topic_count + 128 : 1;
	qos->max_samples = qos->max_samples_per_instance = 2048 + qos->max_instances;
	qos->ownership = desk.has_standby ? APUS_EXCLUSIVE : APUS_SHARED;
	qos->deadline_ns = desk.has_standby ? 100 * NS_PER_SEC : APUS_INFINITE_NS;
}

static void add_writer(const char *topic, struct apus_writer **writer_out)
{
	struct apus_qos qos;
	const struct apus_writer_options options = {.size = sizeof(options),
						    .topic = topic,
						    .type = kinds[desk.type].type,
						    .qos = &qos};

	apus_qos_writer_default(&qos);
	set_qos(&qos, desk.has_last);
	qos.durability = desk.has_last ? APUS_TRANSIENT_LOCAL : APUS_VOLATILE;
	if (desk.has_standby) {
		must(apus_writer_new(participant, &options, writer_out));
		qos.strength = 10;
	}
	must(apus_writer_new(participant, &options, writer_out));
}

static void add_reader(const char *topic, struct apus_reader **reader_out)
{
	struct apus_qos qos;
	const struct apus_reader_options options = {
		.size = sizeof(options),
		.topic = topic,
		.type = kinds[desk.type].type,
		.qos = &qos,
		.filter_expression = desk.has_filter ? "price > 1 AND price < 1000" : NULL};

	apus_qos_reader_default(&qos);
	set_qos(&qos, desk.depth);
	must(apus_reader_new(participant, &options, reader_out));
}

static int by_condition(const void *a, const void *b)
{
	const uintptr_t first = (uintptr_t)((const struct member *)a)->condition;
	const uintptr_t second = (uintptr_t)((const struct member *)b)->condition;

	return (first > second) - (first < second);
}

static void add_waitset(void)
{
	must(apus_waitset_create(&waitset));
	for (int topic = 0; topic < desk.topic_count; topic++) {
		members[topic].reader = readers[topic];
		must(apus_reader_read_condition(readers[topic], NULL, &members[topic].condition));
		must(apus_waitset_attach(waitset, members[topic].condition));
	}
	qsort(members, (size_t)desk.topic_count, sizeof(*members), by_condition);
}

static void add_queue(void)
{
	must(apus_event_queue_create(participant, &queue));
	for (int topic = 0; topic < desk.topic_count; topic++)
		must(apus_event_queue_add(queue, readers[topic], NULL));
	desk.reads_alone = true;
}

static void poll_and_rest(void)
{
	carrier_poll();
	usleep(100);
}

void carrier_open(bool is_reader)
{
	const char *settings[sizeof(desk.settings) / sizeof(*desk.settings) + 1] = {
		desk.route == DESK_SHM ? "shm=on" : "shm=off"};
	char name[32];

	memcpy(settings + 1, desk.settings, sizeof(desk.settings));
	participant = open_participant(DOMAIN, desk.route == DESK_PORT ? NULL : "socket", settings);
	for (int topic = 0; topic < desk.topic_count; topic++) {
		snprintf(name, sizeof(name), "desk%d", topic);
		if (is_reader)
			add_reader(name, &readers[topic]);
		else
			add_writer(name, &writers[topic]);
	}
	if (is_reader && desk.has_waitset)
		add_waitset();
	if (is_reader && desk.call < DESK_VALUES)
		add_queue();
}

void carrier_match(bool is_reader)
{
	for (int topic = 0; topic < desk.topic_count; topic++)
		while (is_reader ? (int)apus_reader_matched(readers[topic]) <= desk.has_standby
				 : !apus_writer_matched(writers[topic]))
			poll_and_rest();
	/* The control threads finish the matches meanwhile. */
	for (const int64_t end_ns = now_ns() + (20 + desk.topic_count) * NS_PER_MS;
	     now_ns() < end_ns;)
		poll_and_rest();
}

void carrier_close(void)
{
	apus_waitset_destroy(waitset);
	apus_participant_destroy(participant);
}

void carrier_write(const struct desk_event *event)
{
	static struct desk_Level levels[DESK_LEVELS_MAX];
	static union {
		struct desk_head head;
		struct desk_Quote quote;
		struct desk_Book book;
		struct desk_Page page;
	} sample;

	sample.head = event->head;
	if (desk.type == DESK_QUOTE)
		memcpy(sample.quote.symbol, event->symbol, DESK_SYMBOL_BYTES);
	if (desk.type == DESK_BOOK) {
		memcpy(sample.book.symbol, event->symbol, DESK_SYMBOL_BYTES);
		sample.book.bids = sample.book.asks =
			(struct apus_sequence){.data = levels, .length = event->level_count};
	}
	must(apus_write(writers[event->topic], &sample));
}

static alignas(64) uint8_t values[DESK_TAKE_MAX * DESK_SAMPLE_BYTES];

static void take_loans(struct apus_reader *reader)
{
	struct apus_sample loans[DESK_TAKE_MAX];
	const int count = must(apus_take(reader, loans, DESK_TAKE_MAX, NULL));

	for (int i = 0; i < count; i++) {
		const void *image = apus_sample_image(reader, &loans[i]);

		if (!image)
			must(apus_sample_value(reader, &loans[i], values));
		desk_arrived(image ? image : values);
	}
	if (count)
		must(apus_return(reader, loans, (uint32_t)count));
}

static void take(struct apus_reader *reader)
{
	static struct apus_sample_info infos[DESK_TAKE_MAX];
	int count = 0;

	if (desk.call == DESK_LOANS)
		take_loans(reader);
	else if (desk.call == DESK_NEXT)
		while (must(apus_take_next(reader, values, infos, NULL)))
			desk_arrived((const void *)values);
	else
		count = must(apus_take_many(reader, values, desk.call == DESK_INFOS ? infos : NULL,
					    DESK_TAKE_MAX));
	for (int i = 0; i < count; i++)
		desk_arrived(
			(const void *)(values + (size_t)i * kinds[desk.type].type->size_bytes));
}

/* A queue has no instances, so the loop looks each symbol up, as the references do. */
static void take_events(void)
{
	const struct apus_event *events;
	int count;

	if (desk.call == DESK_SLEEP)
		(void)apus_event_queue_wait(queue, 10 * NS_PER_MS);
	count = must(apus_event_queue_take(queue, &events));
	for (int i = 0; i < count; i++) {
		const void *value = events[i].value;

		if (!value)
			continue;
		flat_find_symbol(desk.type == DESK_BOOK
					 ? ((const struct desk_Book *)value)->symbol
					 : ((const struct desk_Quote *)value)->symbol);
		desk_arrived(value);
	}
}

void carrier_read(void)
{
	struct apus_condition *ready[DESK_TAKE_MAX];

	if (queue) {
		take_events();
		return;
	}
	for (int topic = 0; !waitset && topic < desk.topic_count; topic++)
		take(readers[topic]);
	for (int i = 0, count = waitset ? apus_waitset_wait(waitset, ready, DESK_TAKE_MAX, 0) : 0;
	     i < count; i++) {
		const struct member *member =
			bsearch(&(struct member){ready[i]}, members, (size_t)desk.topic_count,
				sizeof(*members), by_condition);

		take(member->reader);
	}
}
