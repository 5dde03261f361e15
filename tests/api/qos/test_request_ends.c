/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: every request ends, an expired one is not executed, and a named one reaches only its replier.
 * Method: spawned workers on every route, by calls and by an event queue.
 */
#include "tests/api/support/tick_type.h"

#include <poll.h>

#define DOMAIN  8
#define PATIENT (20 * SEC)
#define BRIEF   (20 * MSEC)
#define MANY    100

static const char *const spawned[] = {"worker.mode", "spawned", nullptr};

static struct service {
	struct route_pair pair;
	struct apus_requester *requester;
	struct apus_replier *replier;
} s;

static struct apus_replier *make_replier(const char *filter)
{
	const struct apus_reader_options requests = {
		.size = sizeof(requests), .type = tick_types, .filter_expression = filter};
	const struct apus_writer_options replies = {.size = sizeof(replies), .type = tick_types};
	struct apus_replier *replier = nullptr;

	assert_int_equal(apus_replier_new(s.pair.w, "Echo", &requests, &replies, &replier), 0);
	return replier;
}

static void await_repliers(int count)
{
	for (const int64_t end = route_now() + PATIENT;
	     apus_requester_repliers(s.requester, nullptr, 0) != count; usleep(1000))
		assert_true(route_now() < end);
}

static void open_service(enum route route, const struct apus_qos *qos)
{
	const uint32_t worker = route == ROUTE_WORKERS;
	const struct apus_writer_options requests = {
		.size = sizeof(requests), .type = tick_types, .qos = qos, .worker_idx = worker};
	const struct apus_reader_options replies = {
		.size = sizeof(replies), .type = tick_types, .worker_idx = worker};

	route_open(&s.pair, route, DOMAIN, spawned);
	assert_int_equal(apus_requester_new(s.pair.r, "Echo", &requests, &replies, 0, &s.requester),
			 0);
	s.replier = make_replier(nullptr);
	assert_int_equal(apus_requester_wait_replier(s.requester, PATIENT), 0);
	await_repliers(1);
}

static void close_service(void)
{
	apus_requester_destroy(s.requester);
	apus_replier_destroy(s.replier);
	route_close(&s.pair);
}

static int64_t send_tick(uint32_t number, struct apus_request_options options)
{
	options.size = sizeof(options);
	return apus_requester_send_with(s.requester, &(struct tick){0, number}, &options);
}

/* Returns the number of the request. */
static uint32_t echo(struct apus_replier *replier)
{
	struct apus_request_id id;
	struct tick tick;

	assert_int_equal(apus_replier_receive(replier, &tick, &id, PATIENT), 0);
	assert_int_equal(apus_replier_send(replier, &id, &tick, PATIENT), 0);
	return tick.number;
}

static struct apus_request_result next_end(int64_t seq, int code)
{
	struct apus_request_result result;
	struct tick reply;

	assert_int_equal(apus_requester_next(s.requester, seq, &reply, &result, PATIENT), 0);
	assert_int_equal(result.code, code);
	return result;
}

static void await_delivery(void)
{
	assert_int_equal(apus_writer_wait_acked(apus_requester_writer(s.requester), PATIENT), 0);
}

static void pass(int64_t ns)
{
	nanosleep(&(struct timespec){ns / SEC, ns % SEC}, nullptr);
}

/* The last reply counts, and a successor does not keep the other requests open. */
static void open_requests_end_with_their_replier(void **)
{
	static char marks[MANY];

	for (enum route route = 0; route < ROUTES; route++) {
		struct pollfd ready = {.events = POLLIN};
		struct apus_replier *first;
		struct tick reply;

		open_service(route, nullptr);
		ready.fd = apus_reader_fd(apus_requester_reader(s.requester));
		for (uint32_t i = 0; i < MANY; i++)
			assert_true(send_tick(i, (struct apus_request_options){.user = &marks[i]}) >
				    0);
		first = s.replier;
		s.replier = make_replier(nullptr);
		await_repliers(2);
		echo(first);
		apus_replier_destroy(first);
		assert_ptr_equal(next_end(0, 0).user, marks);
		assert_int_equal(apus_requester_receive(s.requester, 2, &reply, PATIENT),
				 APUS_ELOST);
		assert_non_null(strstr(apus_last_error(APUS_ELOST), "repliers have gone"));
		for (uint32_t i = 2; i < MANY; i++)
			assert_ptr_equal(next_end(0, APUS_ELOST).user, &marks[i]);
		assert_int_equal(apus_requester_oldest(s.requester), 0);

		/* A loop that sleeps on the descriptor learns of the end too. */
		assert_true(send_tick(0, (struct apus_request_options){}) > 0);
		assert_int_equal(apus_requester_receive(s.requester, 0, &reply, 0), APUS_ETIMEDOUT);
		apus_replier_destroy(s.replier);
		s.replier = nullptr;
		do
			assert_int_equal(poll(&ready, 1, PATIENT / MSEC), 1);
		while (apus_requester_receive(s.requester, 0, &reply, 0) != APUS_ELOST);

		assert_true(send_tick(0, (struct apus_request_options){}) > 0);
		next_end(0, APUS_ELOST);
		close_service();
	}
}

static void requests_expire_in_the_order_of_their_deadlines(void **)
{
	open_service(ROUTE_SHM, nullptr);
	assert_int_equal(send_tick(0, (struct apus_request_options){.timeout_ns = -1}),
			 APUS_EINVAL);
	assert_int_equal(send_tick(0, (struct apus_request_options){.timeout_ns = 3600 * SEC}), 1);
	for (uint32_t i = 0; i < MANY; i++) {
		static int64_t timeouts[MANY];

		timeouts[i] = (int64_t)(i * 37 % MANY + 1) * MSEC;
		assert_true(send_tick(i, (struct apus_request_options){.timeout_ns = timeouts[i],
								       .user = &timeouts[i]}) > 0);
	}
	assert_int_equal(apus_requester_cancel(s.requester, MANY / 2), 0);
	for (int64_t i = 1, last = 0; i < MANY; i++) {
		const struct apus_request_result end = next_end(0, APUS_ETIMEDOUT);
		const int64_t deadline = end.sent_time_ns + *(const int64_t *)end.user;

		assert_in_range(deadline, last, end.end_time_ns);
		last = deadline;
	}
	assert_int_equal(apus_requester_oldest(s.requester), 1);
	close_service();
}

static void an_expired_request_is_not_handed_to_the_replier(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct tick reply;

		open_service(route, nullptr);
		assert_int_equal(
			apus_requester_call(s.requester, &(struct tick){0, 1}, &reply, BRIEF),
			APUS_ETIMEDOUT);
		assert_true(send_tick(2, (struct apus_request_options){.timeout_ns = 3600 * SEC}) >
			    0);
		assert_int_equal(echo(s.replier), 2);
		next_end(0, 0);
		close_service();
	}
}

/* Without the deadline, this call would wait an hour for room. */
static void a_call_does_not_outlast_its_time_out_for_room(void **)
{
	struct apus_qos qos;
	struct tick reply = {};

	apus_qos_writer_default(&qos);
	qos.history = APUS_KEEP_ALL;
	qos.durability = APUS_TRANSIENT_LOCAL;
	qos.max_samples = qos.max_samples_per_instance = 1;
	qos.max_blocking_ns = 3600 * SEC;
	open_service(ROUTE_UDP, &qos);
	assert_int_equal(send_tick(0, (struct apus_request_options){}), 1);
	assert_int_equal(apus_requester_call(s.requester, &reply, &reply, BRIEF), APUS_ETIMEDOUT);
	assert_int_equal(apus_limit_blocking(APUS_INFINITE_NS), APUS_INFINITE_NS);
	assert_int_equal(
		send_tick(0, (struct apus_request_options){.replier = &(struct apus_guid){}}),
		APUS_EQOS);
	close_service();
}

static uint64_t lost_by(struct apus_replier *replier)
{
	struct apus_lost_status lost;

	assert_true(apus_reader_lost_status(apus_replier_reader(replier), nullptr, &lost) >= 0);
	return lost.total;
}

/* Both repliers are in one participant, and the second has a filter. There are more requests than a history holds. */
static void a_named_request_reaches_only_its_replier(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_replier *repliers[2];
		struct apus_guid names[2];

		open_service(route, nullptr);
		repliers[0] = s.replier;
		repliers[1] = make_replier("number <> 9999");
		await_repliers(2);
		for (int k = 0; k < 2; k++)
			names[k] = apus_writer_guid(apus_replier_writer(repliers[k]));
		assert_int_equal(
			send_tick(0,
				  (struct apus_request_options){.replier = &(struct apus_guid){}}),
			APUS_ENOENT);
		for (uint32_t i = 0; i < 1500; i++) {
			const int k = i % 300 == 299;
			const bool is_for_all = i % 500 == 0;
			struct apus_request_result end;

			assert_true(send_tick(i, (struct apus_request_options){
							 .replier = is_for_all ? nullptr
									       : &names[k]}) > 0);
			assert_int_equal(echo(repliers[k]), i);
			end = next_end(0, 0);
			assert_memory_equal(&end.replier, &names[k], sizeof(names[k]));
			if (is_for_all)
				assert_int_equal(echo(repliers[!k]), i);
		}
		assert_true(send_tick(9999, (struct apus_request_options){.replier = &names[1]}) >
			    0);
		await_delivery();
		for (int k = 0; k < 2; k++) {
			assert_int_equal(apus_reader_wait(apus_replier_reader(repliers[k]), 0),
					 APUS_ETIMEDOUT);
			assert_int_equal(lost_by(repliers[k]), 0);
		}
		apus_replier_destroy(repliers[1]);
		next_end(0, APUS_ELOST);
		close_service();
	}
}

/* ---- event queues ---- */

struct events {
	struct apus_event_queue *queue;
	const struct apus_event *next;
	int left;
};

/* Passes over matches and losses. */
static const struct apus_event *next_event(struct events *events, enum apus_event_kind kind)
{
	for (;;) {
		const struct apus_event *e;

		while (events->left == 0) {
			assert_int_equal(apus_event_queue_wait(events->queue, PATIENT), 0);
			events->left = apus_event_queue_take(events->queue, &events->next);
		}
		events->left--;
		e = events->next++;
		if (e->kind >= APUS_EVENT_WRITER_MATCHED && e->kind <= APUS_EVENT_LOST)
			continue;
		assert_int_equal(e->kind, kind);
		return e;
	}
}

/* There are more requests than one take gives. */
static void requests_and_their_ends_come_through_queues(void **)
{
	static char marks[1024];

	for (enum route route = 0; route < ROUTES; route++) {
		struct events client = {}, server = {};
		const struct apus_event *e;
		struct tick reply;

		open_service(route, nullptr);
		assert_int_equal(apus_event_queue_create(s.pair.r, &client.queue), 0);
		assert_int_equal(apus_event_queue_create(s.pair.w, &server.queue), 0);
		assert_int_equal(apus_event_queue_add_requester(client.queue, s.requester, &client),
				 0);
		assert_int_equal(apus_event_queue_add_replier(server.queue, s.replier, &server), 0);
		assert_int_equal(apus_event_queue_add_requester(client.queue, s.requester, nullptr),
				 APUS_EEXIST);
		assert_int_equal(apus_requester_receive(s.requester, 0, &reply, 0), APUS_EINVAL);

		/* This one expires in the server's queue. */
		assert_int_equal(send_tick(9999, (struct apus_request_options){.timeout_ns = BRIEF,
									       .user = &s}),
				 1);
		e = next_event(&client, APUS_EVENT_REQUEST_FAILED);
		assert_true(!e->value && e->result->code == APUS_ETIMEDOUT &&
			    e->result->user == &s);
		assert_true(e->seq == 1 && e->source == s.requester && e->user == &client);
		pass(MSEC);

		for (uint32_t i = 0; i < sizeof(marks); i++)
			assert_true(send_tick(i, (struct apus_request_options){.user = &marks[i]}) >
				    0);
		for (uint32_t i = 0; i < sizeof(marks) - 1; i++) {
			e = next_event(&server, APUS_EVENT_REQUEST);
			assert_true(e->source == s.replier && e->user == &server);
			assert_int_equal(((const struct tick *)e->value)->number, i);
			assert_int_equal(
				apus_replier_send(s.replier, e->request, e->value, PATIENT), 0);
			if (i == 0)
				assert_int_equal(
					apus_replier_send(s.replier, e->request, e->value, PATIENT),
					0);
		}
		apus_replier_destroy(s.replier);
		s.replier = nullptr;
		for (uint32_t i = 0; i < sizeof(marks) - 1; i++) {
			e = next_event(&client, APUS_EVENT_REPLY);
			assert_int_equal(((const struct tick *)e->value)->number, i);
			assert_true(e->result->user == &marks[i] && e->result->code == 0);
			assert_true(e->result->sent_time_ns > 0 &&
				    e->result->end_time_ns == e->reception_time_ns);
		}
		e = next_event(&client, APUS_EVENT_REQUEST_FAILED);
		assert_true(e->result->code == APUS_ELOST &&
			    e->result->user == &marks[sizeof(marks) - 1]);
		apus_event_queue_destroy(server.queue);
		apus_event_queue_destroy(client.queue);
		close_service();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(open_requests_end_with_their_replier),
		cmocka_unit_test(requests_expire_in_the_order_of_their_deadlines),
		cmocka_unit_test(an_expired_request_is_not_handed_to_the_replier),
		cmocka_unit_test(a_call_does_not_outlast_its_time_out_for_room),
		cmocka_unit_test(a_named_request_reaches_only_its_replier),
		cmocka_unit_test(requests_and_their_ends_come_through_queues),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
