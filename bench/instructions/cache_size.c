/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What each call costs at 500, 50,000 and 500,000 instances. No cost should follow the size.
 *
 * A writer and a reader keep the last value of each instance, with a deadline. Their participants
 * share one thread. Each call runs on a full cache whose samples have been read, and turns to another
 * instance each time. The table has nanoseconds for one call; cache misses make up its growth.
 *
 * Usage: cache_size [shm|udp [INSTANCES...]]
 */
#include "bench/common/common.h"
#include "types.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DOMAIN     179
#define CALLS_MAX  20000
#define MEASURE_NS (50 * NS_PER_MS)

static struct apus_participant *sender, *receiver;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_condition *unread_condition, *unread_query, *any_query;
static struct apus_waitset *waitset;
static struct apus_observer observer;
static const struct apus_select unread = {.sample_states = 2};
static struct bench_Keyed value = {.size = 100};
static struct apus_sample sample;

static int must(int rc)
{
	errno = 0;
	if (rc < 0)
		die(apus_last_error(rc));
	return rc;
}

static void give_back(int count)
{
	must(apus_return(reader, &sample, (uint32_t)must(count)));
}

static void poll_both(void)
{
	apus_worker_poll(sender, 0);
	apus_worker_poll(receiver, 0);
}

/* Reads one change, which is on its way. */
static void read_change(void)
{
	do
		poll_both();
	while (must(apus_read(reader, &sample, 1, &unread)) == 0);
	give_back(1);
}

static void write_and_read(void)
{
	must(apus_write(writer, &value));
	read_change();
}

static void dispose_and_write(void)
{
	must(apus_dispose(writer, &value));
	read_change();
	write_and_read();
}

static void unregister_and_write(void)
{
	must(apus_unregister(writer, &value));
	read_change();
	write_and_read();
}

static apus_instance handle(void)
{
	return apus_reader_lookup_instance(reader, &value);
}

static void take_and_write(void)
{
	give_back(apus_take(reader, &sample, 1, &(struct apus_select){.instance = handle()}));
	write_and_read();
}

static void read_instance(void)
{
	give_back(apus_read(reader, &sample, 1, &(struct apus_select){.instance = handle()}));
}

static void read_next_instance(void)
{
	give_back(apus_read_next_instance(reader, &sample, 1, handle(), NULL));
}

static void read_next_unread_instance(void)
{
	give_back(apus_read_next_instance(reader, &sample, 1, handle(), &unread));
}

static void read_first(void)
{
	give_back(apus_read(reader, &sample, 1, NULL));
}

static void take_by_state(void)
{
	give_back(apus_take(reader, &sample, 1, &unread));
	give_back(apus_take(reader, &sample, 1, &(struct apus_select){.view_states = 1}));
	give_back(apus_take(reader, &sample, 1,
			    &(struct apus_select){.instance_states = APUS_STATE_DISPOSED}));
}

static void get_key(void)
{
	uint8_t key[64];

	must(apus_reader_instance_key(reader, handle(), key, sizeof(key)));
}

static void wait_for_nothing(void)
{
	struct apus_condition *triggered;

	apus_reader_wait(reader, 0);
	apus_waitset_wait(waitset, &triggered, 1, 0);
	apus_writer_wait_acked(writer, 0);
}

static void query_unread(void)
{
	give_back(apus_read_where(unread_query, &sample, 1));
}

static void query_all(void)
{
	give_back(apus_read_where(any_query, &sample, 1));
}

static void get_reader_statuses(void)
{
	must(apus_reader_deadline_status(reader, NULL, &(struct apus_deadline_status){0}));
	must(apus_reader_liveliness_status(reader, NULL, &(struct apus_liveliness_status){0}));
	must(apus_reader_lost_status(reader, NULL, &(struct apus_lost_status){0}));
	must(apus_reader_rejected_status(reader, NULL, &(struct apus_rejected_status){0}));
	must(apus_reader_available_status(reader, NULL, &(struct apus_available_status){0}));
	must(apus_reader_matched_status(reader, NULL, &(struct apus_matched_status){0}));
	must(apus_reader_status_changes(reader, &observer, 0));
}

static void get_writer_statuses(void)
{
	must(apus_writer_deadline_status(writer, NULL, &(struct apus_deadline_status){0}));
	must(apus_writer_liveliness_status(writer, NULL, &(struct apus_liveliness_lost_status){0}));
	must(apus_writer_matched_status(writer, NULL, &(struct apus_matched_status){0}));
	must(apus_writer_status_changes(writer, &observer, 0));
}

static void on_stat(const struct apus_stat *, void *)
{
}

static void get_counters(void)
{
	must(apus_visit_reader_stats(reader, on_stat, NULL));
	must(apus_visit_writer_stats(writer, on_stat, NULL));
}

static void on_data(struct apus_reader *, void *)
{
}

static void on_requested(struct apus_reader *, const struct apus_deadline_status *, void *)
{
}

static void on_offered(struct apus_writer *, const struct apus_deadline_status *, void *)
{
}

static void set_listeners(void)
{
	const struct apus_listener listener = {.on = APUS_LISTEN_WORKER,
					       .on_data_available = on_data,
					       .on_requested_deadline_missed = on_requested,
					       .on_offered_deadline_missed = on_offered};

	must(apus_participant_set_listener(sender, &listener));
	must(apus_participant_set_listener(receiver, &listener));
}

static const struct call {
	const char *name;
	void (*run)(void);
	void (*prepare)(void);
} calls[] = {
	{"write, read unread", write_and_read},
	{"dispose, write", dispose_and_write},
	{"unregister, write", unregister_and_write},
	{"take instance, write", take_and_write},
	{"read instance", read_instance},
	{"read next instance", read_next_instance},
	{"read next unread instance", read_next_unread_instance},
	{"read first", read_first},
	{"take by three states", take_by_state},
	{"instance key", get_key},
	{"three waits of 0 ns", wait_for_nothing},
	{"seven reader statuses", get_reader_statuses},
	{"four writer statuses", get_writer_statuses},
	{"counters", get_counters},
	{"query on unread samples", query_unread},
	{"query on all samples", query_all},
	{"write with listeners", write_and_read, set_listeners},
};
#define CALL_COUNT (sizeof(calls) / sizeof(calls[0]))

static void open_topic(bool is_udp)
{
	const char *const settings[] = {is_udp ? "shm=off" : "shm=on", NULL};
	struct apus_qos qos;
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "cache", .type = &bench_Keyed_type, .qos = &qos};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "cache", .type = &bench_Keyed_type, .qos = &qos};

	sender = open_participant(DOMAIN, "socket", settings);
	receiver = open_participant(DOMAIN, "socket", settings);
	for (int is_reader = 0; is_reader < 2; is_reader++) {
		(is_reader ? apus_qos_reader_default : apus_qos_writer_default)(&qos);
		qos.reliability = APUS_RELIABLE;
		qos.durability = APUS_TRANSIENT_LOCAL;
		qos.deadline_ns = 100 * NS_PER_MS; /* most instances of a large cache miss it */
		must(is_reader ? apus_reader_new(receiver, &ro, &reader)
			       : apus_writer_new(sender, &wo, &writer));
	}
	must(apus_reader_read_condition(reader, &unread, &unread_condition));
	must(apus_reader_query_condition(reader, &unread, "size = 1", NULL, 0, NULL,
					 &unread_query));
	must(apus_reader_query_condition(reader, NULL, "size = 1", NULL, 0, NULL, &any_query));
	must(apus_waitset_create(&waitset));
	must(apus_waitset_attach(waitset, unread_condition));
	while (!apus_writer_matched(writer) || !apus_reader_matched(reader))
		poll_both();
}

static void close_topic(void)
{
	apus_waitset_destroy(waitset);
	apus_condition_destroy(unread_condition);
	apus_condition_destroy(unread_query);
	apus_condition_destroy(any_query);
	apus_participant_destroy(receiver);
	apus_participant_destroy(sender);
}

/* The first call may switch an index on or sort the overdue instances, so it is not timed. */
static double measure(const struct call *call, uint32_t instances)
{
	int64_t start;
	uint32_t count = 0;

	if (call->prepare)
		call->prepare();
	call->run();
	start = now_ns();
	do {
		value.id = (value.id + 7919) % instances;
		call->run();
	} while (++count < CALLS_MAX && (count % 16 || now_ns() - start < MEASURE_NS));
	return (double)(now_ns() - start) / count;
}

int main(int argc, char **argv)
{
	static double ns[SIZES_MAX][CALL_COUNT];
	long sizes[SIZES_MAX] = {500, 50000, 500000};
	const int size_count = argc > 2 ? argc - 2 : 3;
	const bool is_udp = argc > 1 && strcmp(argv[1], "udp") == 0;
	bool is_wrong =
		size_count > SIZES_MAX || (argc > 1 && !is_udp && strcmp(argv[1], "shm") != 0);

	program_name = "cache_size";
	for (int i = 2; !is_wrong && i < argc; i++) {
		sizes[i - 2] = strtol(argv[i], NULL, 10);
		is_wrong = sizes[i - 2] < 1 || sizes[i - 2] > 1000000;
	}
	if (is_wrong) {
		fputs("usage: cache_size [shm|udp [INSTANCES...]]   up to 8 sizes, from 1 to 1000000\n",
		      stderr);
		return EXIT_USAGE;
	}
	alarm(600);
	printf("%-28s", "ns for one call, instances:");
	for (int s = 0; s < size_count; s++) {
		printf("%10ld", sizes[s]);
		open_topic(is_udp);
		for (value.id = 0; value.id < sizes[s]; value.id++)
			write_and_read();
		value.id = 0;
		for (size_t c = 0; c < CALL_COUNT; c++)
			ns[s][c] = measure(&calls[c], (uint32_t)sizes[s]);
		close_topic();
	}
	for (size_t c = 0; c < CALL_COUNT; c++) {
		printf("\n%-28s", calls[c].name);
		for (int s = 0; s < size_count; s++)
			printf("%10.0f", ns[s][c]);
	}
	putchar('\n');
	return EXIT_DONE;
}
