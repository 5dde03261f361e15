/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a best-effort reader with room misses no sample when a route changes, when a match is short, or
 * when another endpoint leaves.
 * Method: the test drives the workers, so samples wait in the sockets of a reader that it does not poll.
 */
#include "tests/api/trust/support.h"

#include "control/participant/core/participant.h"
#include "dataplane/writer/writer.h"
#include "tests/dataplane/io/transport_util.h"

struct feed {
	struct apus_writer *writer;
	struct apus_reader *reader;
	uint32_t written, taken;
};

static struct apus_qos best_effort(uint32_t room)
{
	struct apus_qos qos;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_BEST_EFFORT;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = room;
	return qos;
}

static struct feed open_feed(const struct route_pair *p, const char *topic, uint32_t room)
{
	const struct feed feed = {make_writer(p->w, topic, &order_type, best_effort(0)),
				  make_reader(p, topic, &order_type, best_effort(room))};

	route_match(p, feed.writer, 1, feed.reader, 1);
	route_settle(p);
	return feed;
}

/* Each sample gets a datagram of its own. */
static void write_some(struct feed *feed, uint32_t count)
{
	while (count--) {
		assert_int_equal(
			apus_write(feed->writer, &(struct order){.number = feed->written++}), 0);
		assert_int_equal(apus_writer_flush(feed->writer), 0);
	}
}

static void take_in_order(struct feed *feed)
{
	struct apus_sample_info info;
	struct order order;

	while (apus_take_next(feed->reader, &order, &info, NULL) == 1)
		if (info.valid_data)
			assert_int_equal(order.number, feed->taken++);
}

static void catch_up(const struct route_pair *p, struct feed *feed)
{
	const int64_t end = route_now() + 20 * SEC;

	for (take_in_order(feed); feed->taken < feed->written; take_in_order(feed)) {
		assert_true(route_now() < end);
		route_poll(p);
	}
	assert_int_equal(route_reader_stat(feed->reader, "reader.duplicates"), 0);
}

/* Polls no reader, so only its control thread can end the matches. */
static void await_no_writers(struct apus_reader *reader)
{
	for (const int64_t end = route_now() + 20 * SEC; apus_reader_matched(reader); usleep(500))
		assert_true(route_now() < end);
}

/* ---- routes --------------------------------------------------------------------------------- */

static bool uses_group(const struct apus_writer *writer)
{
	const struct apus_dp_writer *w = writer->dp;
	bool is_used;

	apus_dp_worker_take_turn(writer->worker);
	is_used = w->routes.network_count == 1 &&
		  apus_dp_addr_is_multicast(&w->routes.destinations[0].addr);
	apus_dp_worker_end_turn(writer->worker);
	return is_used;
}

/* A second reader makes the writer use its group, and leaves while the first has a backlog there. */
static void visit(const struct route_pair *p, const struct route_pair *other, struct feed *feed)
{
	struct apus_reader *visitor = make_reader(other, "Route", &order_type, best_effort(0));
	const struct route_pair without_first = {ROUTE_UDP, p->w, other->r};
	const int64_t end = route_now() + 20 * SEC;

	for (; !uses_group(feed->writer); usleep(1000)) {
		assert_true(route_now() < end);
		write_some(feed, 1);
		route_poll(p);
		route_poll(&without_first);
		take_in_order(feed);
	}
	write_some(feed, 100);
	apus_reader_destroy(visitor);
	route_match(&without_first, feed->writer, 1, NULL, 0);
	assert_false(uses_group(feed->writer));
	write_some(feed, 100);
}

static void a_change_of_route_keeps_the_order(void **state)
{
	const char *const settings[] = {"multicast", "on", "transport", *state, NULL};
	struct apus_dp_queue_config config;
	struct route_pair p, other;
	struct apus_dp_queue *probe;
	struct feed feed;

	home_config(APUS_DP_QUEUE_URING, &config);
	if (strcmp(*state, "io_uring") == 0) {
		if (apus_dp_queue_open(&config, NULL, 0, &probe) != 0)
			skip();
		apus_dp_queue_close(probe);
	}
	route_open(&p, ROUTE_UDP, DOMAIN, settings);
	other = p;
	other.r = route_participant(&p, DOMAIN, settings);
	feed = open_feed(&p, "Route", 0);
	for (int i = 0; i < 3; i++) {
		visit(&p, &other, &feed);
		catch_up(&p, &feed);
	}
	/* The control thread keeps the order too. */
	visit(&p, &other, &feed);
	apus_writer_destroy(feed.writer);
	await_no_writers(feed.reader);
	take_in_order(&feed);
	assert_int_equal(feed.taken, feed.written);
	apus_participant_destroy(other.r);
	route_close(&p);
}

/* ---- departures ----------------------------------------------------------------------------- */

enum leaver { WRITER, READER, PARTITION };

static void set_partition(struct apus_writer *writer, const char *name)
{
	struct apus_qos qos;

	assert_int_equal(apus_writer_qos(writer, &qos, &(const char *){NULL}, 1), 0);
	qos.partitions = &name;
	qos.partition_count = name != NULL;
	assert_int_equal(apus_writer_set_qos(writer, &qos, NULL), 0);
}

/* A history of 100 suffices for a reader that takes after each poll. */
static void a_departure_costs_other_topics_nothing(void **state)
{
	const enum leaver leaver = *(enum leaver *)*state;
	struct feed busy, leaving;
	struct route_pair p;

	route_open(&p, ROUTE_UDP, DOMAIN, NULL);
	busy = open_feed(&p, "Busy", 100);
	leaving = open_feed(&p, "Leaving", 100);
	for (int i = 0; i < 5; i++) {
		write_some(&busy, 50);
		write_some(&leaving, 1);
	}
	if (leaver == READER) {
		apus_reader_destroy(leaving.reader);
	} else {
		if (leaver == WRITER)
			apus_writer_destroy(leaving.writer);
		else
			set_partition(leaving.writer, "elsewhere");
		await_no_writers(leaving.reader);
		take_in_order(&leaving);
		assert_int_equal(leaving.taken, 5);
	}
	if (leaver == PARTITION) {
		set_partition(leaving.writer, NULL);
		for (const int64_t end = route_now() + 20 * SEC;
		     !apus_reader_matched(leaving.reader); usleep(500))
			assert_true(route_now() < end);
	}
	write_some(&busy, 10);
	catch_up(&p, &busy);
	if (leaver == PARTITION) /* the new match does not get the old samples again */
		catch_up(&p, &leaving);
	route_close(&p);
}

/* ---- short matches -------------------------------------------------------------------------- */

static atomic_bool is_done; /* the store pairs with the load in lack_a_core() */

/* Stands for a thread that polls in a loop, and mostly has no core. */
static void *lack_a_core(void *worker)
{
	while (!atomic_load(&is_done)) {
		apus_dp_worker_take_turn(worker);
		usleep(30000);
		apus_dp_worker_end_turn(worker);
	}
	return NULL;
}

/* More writers overlap than a reader may have snapshots. */
static void run_jobs(const struct route_pair *p, uint32_t count)
{
	struct feed jobs[20] = {0};

	for (uint32_t i = 0; i < count; i++) {
		jobs[i].writer = make_writer(p->w, "Jobs", &order_type, best_effort(0));
		assert_int_equal(apus_writer_wait_matched(jobs[i].writer, 1, 20 * SEC), 0);
		write_some(&jobs[i], 10);
	}
	for (uint32_t i = count; i-- > 0;)
		apus_writer_destroy(jobs[i].writer);
}

static void a_short_match_delivers_its_samples(void **state)
{
	const char *const settings[] = {"shm", *state, NULL};
	struct apus_sample_info info;
	struct apus_reader *reader;
	struct route_pair p;
	struct order order;
	uint32_t taken = 0;
	pthread_t thread;

	route_open(&p, strcmp(*state, "off") ? ROUTE_SHM : ROUTE_UDP, DOMAIN, settings);
	reader = make_reader(&p, "Jobs", &order_type, best_effort(0));
	is_done = false;
	assert_int_equal(pthread_create(&thread, NULL, lack_a_core, reader->worker), 0);
	for (int i = 0; i < 5; i++)
		run_jobs(&p, 1);
	run_jobs(&p, 20);
	atomic_store(&is_done, true); /* see is_done */
	assert_int_equal(pthread_join(thread, NULL), 0);
	for (const int64_t end = route_now() + 20 * SEC; taken < 250 && route_now() < end;
	     route_poll(&p))
		while (apus_take_next(reader, &order, &info, NULL) == 1)
			taken += info.valid_data;
	assert_int_equal(taken, 250);
	route_close(&p);
}

#define CASE(test, state)                                                                        \
	{                                                                                        \
		.name = #test ": " #state, .test_func = (test), .initial_state = (void *)(state) \
	}

int main(void)
{
	static const enum leaver writer = WRITER, reader = READER, partition = PARTITION;
	const struct CMUnitTest tests[] = {
		CASE(a_change_of_route_keeps_the_order, "socket"),
		CASE(a_change_of_route_keeps_the_order, "io_uring"),
		CASE(a_departure_costs_other_topics_nothing, &writer),
		CASE(a_departure_costs_other_topics_nothing, &reader),
		CASE(a_departure_costs_other_topics_nothing, &partition),
		CASE(a_short_match_delivers_its_samples, "auto"),
		CASE(a_short_match_delivers_its_samples, "on"),
		CASE(a_short_match_delivers_its_samples, "off"),
	};

	return cmocka_run_group_tests(tests, begin_logging, NULL);
}
