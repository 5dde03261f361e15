/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: requesters get their own replies, whatever other requesters do. Method: participants with
 * spawned workers on every route, and a replier that doubles a number.
 */
#include "tests/api/support/tick_type.h"

#include <pthread.h>

#define DOMAIN  7
#define PATIENT (20 * SEC)
#define CLIENTS 4
#define CALLS   300

static const char *const spawned[] = {"worker.mode", "spawned", NULL};

/* What the cases vary. */
static const struct service {
	const struct apus_qos *request_qos, *reply_qos;
	uint32_t max_pending;
} service;

static struct apus_requester *make_requester(const struct route_pair *p, struct service s)
{
	const struct apus_writer_options requests = {.size = sizeof(requests),
						     .type = tick_types,
						     .qos = s.request_qos,
						     .worker_idx = p->worker_idx};
	const struct apus_reader_options replies = {.size = sizeof(replies),
						    .type = tick_types,
						    .qos = s.reply_qos,
						    .worker_idx = p->worker_idx};
	struct apus_requester *rq = NULL;

	assert_int_equal(
		apus_requester_new(p->r, "Double", &requests, &replies, s.max_pending, &rq), 0);
	return rq;
}

static struct apus_replier *make_replier(const struct route_pair *p, struct service s)
{
	const struct apus_reader_options requests = {
		.size = sizeof(requests), .type = tick_types, .qos = s.request_qos};
	const struct apus_writer_options replies = {
		.size = sizeof(replies), .type = tick_types, .qos = s.reply_qos};
	struct apus_replier *rp = NULL;

	assert_int_equal(apus_replier_new(p->w, "Double", &requests, &replies, &rp), 0);
	return rp;
}

static int serve_one(struct apus_replier *rp)
{
	struct apus_request_id id;
	struct tick tick;
	int rc = apus_replier_receive(rp, &tick, &id, PATIENT);

	if (rc != 0)
		return rc;
	tick.number *= 2;
	return apus_replier_send(rp, &id, &tick, PATIENT);
}

static uint64_t lost_by(struct apus_requester *rq)
{
	struct apus_lost_status lost;

	assert_true(apus_reader_lost_status(apus_requester_reader(rq), NULL, &lost) >= 0);
	return lost.total;
}

struct client {
	pthread_t thread;
	struct apus_requester *requester;
	uint32_t id, correct;
};

static void *run_client(void *argument)
{
	struct client *c = argument;
	struct tick reply;

	while (c->correct < CALLS &&
	       apus_requester_call(c->requester, &(struct tick){c->id, c->correct}, &reply,
				   PATIENT) == 0 &&
	       reply.id == c->id && reply.number == 2 * c->correct)
		c->correct++;
	return NULL;
}

/* The idle requester has room for four replies, and is sent none of the 1,200. */
static void many_clients_and_an_idle_one(void **)
{
	struct service small = service;
	struct apus_qos qos;

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = 4;
	small.reply_qos = &qos;
	for (enum route route = 0; route < ROUTES; route++) {
		struct client clients[CLIENTS];
		struct apus_requester *idle;
		struct apus_replier *rp;
		struct route_pair p;

		route_open(&p, route, DOMAIN, spawned);
		rp = make_replier(&p, service);
		idle = make_requester(&p, small);
		assert_int_equal(apus_writer_wait_matched(apus_replier_writer(rp), 1, PATIENT), 0);
		for (uint32_t i = 0; i < CLIENTS; i++) {
			clients[i] =
				(struct client){.requester = make_requester(&p, service), .id = i};
			assert_int_equal(
				pthread_create(&clients[i].thread, NULL, run_client, &clients[i]),
				0);
		}
		for (int i = 0; i < CLIENTS * CALLS; i++)
			assert_int_equal(serve_one(rp), 0);
		for (int i = 0; i < CLIENTS; i++) {
			pthread_join(clients[i].thread, NULL);
			assert_int_equal(clients[i].correct, CALLS);
			assert_int_equal(lost_by(clients[i].requester), 0);
		}
		assert_int_equal(apus_writer_wait_acked(apus_replier_writer(rp), PATIENT), 0);
		assert_int_equal(apus_reader_wait(apus_requester_reader(idle), 0), APUS_ETIMEDOUT);
		/* A reader of the same worker counts what it was spared as received and filtered. */
		if (route != ROUTE_SAME)
			assert_int_equal(
				route_reader_stat(apus_requester_reader(idle), "reader.received"),
				0);
		for (int i = 0; i < CLIENTS; i++)
			apus_requester_destroy(clients[i].requester);
		apus_requester_destroy(idle);
		apus_replier_destroy(rp);
		route_close(&p);
	}
}

static void replies_are_received_in_any_order(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_requester *rq;
		struct apus_replier *rp;
		struct route_pair p;
		struct tick reply;

		route_open(&p, route, DOMAIN, spawned);
		rp = make_replier(&p, service);
		rq = make_requester(&p, service);
		assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
		for (uint32_t i = 1; i <= 1024; i++) {
			assert_int_equal(apus_requester_send(rq, &(struct tick){0, i}), i);
			assert_int_equal(serve_one(rp), 0);
		}
		assert_int_equal(apus_requester_send(rq, &(struct tick){0}), APUS_ELIMIT);
		for (uint32_t i = 1024; i > 2; i--) {
			assert_int_equal(apus_requester_receive(rq, i, &reply, PATIENT), i);
			assert_int_equal(reply.number, 2 * i);
		}
		assert_int_equal(apus_requester_cancel(rq, 1), 0);
		assert_int_equal(apus_requester_receive(rq, 0, &reply, 0), 2);
		assert_int_equal(apus_requester_receive(rq, 2, &reply, 0), APUS_ENOENT);
		assert_int_equal(apus_requester_receive(rq, 0, &reply, 0), APUS_ETIMEDOUT);
		apus_requester_destroy(rq);
		apus_replier_destroy(rp);
		route_close(&p);
	}
}

static void too_many_waiting_replies_name_the_limit_and_stay(void **)
{
	struct apus_requester *rq;
	struct apus_replier *rp;
	struct route_pair p;
	struct tick reply;

	route_open(&p, ROUTE_SAME, DOMAIN, spawned);
	rp = make_replier(&p, service);
	rq = make_requester(&p, (struct service){.max_pending = 1025});
	assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
	for (uint32_t i = 1; i <= 1025; i++) {
		assert_int_equal(apus_requester_send(rq, &(struct tick){0, i}), i);
		assert_int_equal(serve_one(rp), 0);
	}
	assert_int_equal(apus_requester_receive(rq, 1025, &reply, PATIENT), APUS_ELIMIT);
	assert_non_null(strstr(apus_last_error(APUS_ELIMIT), "max_samples"));
	for (uint32_t i = 1; i <= 1025; i++)
		assert_int_equal(apus_requester_receive(rq, 0, &reply, PATIENT), i);
	apus_requester_destroy(rq);
	apus_replier_destroy(rp);
	route_close(&p);
}

/* The first request stays open, while later ones pass through all places and buckets. */
static void open_requests_keep_their_age_and_replies_their_order(void **)
{
	enum { BATCH = 15 };
	struct apus_request_id ids[BATCH];
	struct apus_requester *rq;
	struct apus_replier *rp;
	struct route_pair p;
	struct tick tick = {0};

	route_open(&p, ROUTE_SAME, DOMAIN, spawned);
	rp = make_replier(&p, service);
	rq = make_requester(&p, (struct service){.max_pending = BATCH + 1});
	assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
	assert_int_equal(apus_requester_send(rq, &tick), 1);
	assert_int_equal(apus_replier_receive(rp, &tick, ids, PATIENT), 0);
	for (int64_t first = 2; first < 20 * BATCH; first += BATCH) {
		for (int i = 0; i < BATCH; i++) {
			assert_int_equal(apus_requester_send(rq, &tick), first + i);
			assert_int_equal(apus_replier_receive(rp, &tick, &ids[i], PATIENT), 0);
		}
		for (int i = BATCH - 1; i >= 0; i--)
			assert_int_equal(apus_replier_send(rp, &ids[i], &tick, PATIENT), 0);
		assert_int_equal(apus_requester_receive(rq, first, &tick, PATIENT), first);
		assert_int_equal(apus_requester_cancel(rq, first + 1), 0);
		for (int i = BATCH - 1; i > 1; i--)
			assert_int_equal(apus_requester_receive(rq, 0, &tick, 0), first + i);
		assert_int_equal(apus_requester_oldest(rq), 1);
	}
	assert_int_equal(apus_requester_cancel(rq, 0), APUS_ENOENT);
	assert_int_equal(apus_requester_cancel(rq, 1), 0);
	assert_int_equal(apus_requester_oldest(rq), 0);
	apus_requester_destroy(rq);
	apus_replier_destroy(rp);
	route_close(&p);
}

static void late_and_repeated_replies_are_discarded(void **)
{
	struct apus_requester *rq;
	struct apus_request_id id;
	struct apus_replier *rp;
	struct route_pair p;
	struct tick tick;

	route_open(&p, ROUTE_UDP, DOMAIN, spawned);
	rq = make_requester(&p, service);
	assert_int_equal(apus_requester_call(rq, &(struct tick){0}, &tick, MSEC), APUS_ETIMEDOUT);
	assert_non_null(strstr(apus_last_error(APUS_ETIMEDOUT), "no replier"));
	rp = make_replier(&p, service);
	assert_int_equal(apus_replier_receive(rp, &tick, &id, 0), APUS_ETIMEDOUT);
	assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
	assert_int_equal(apus_requester_send(rq, &(struct tick){0}), 1);
	assert_int_equal(apus_requester_cancel(rq, 1), 0);
	assert_int_equal(serve_one(rp), 0);

	assert_int_equal(apus_requester_send(rq, &(struct tick){0}), 2);
	assert_int_equal(apus_replier_receive(rp, &tick, &id, PATIENT), 0);
	assert_int_equal(apus_replier_send(rp, &id, &(struct tick){0, 1}, PATIENT), 0);
	assert_int_equal(apus_replier_send(rp, &id, &(struct tick){0, 2}, PATIENT), 0);
	assert_int_equal(apus_requester_send(rq, &(struct tick){0, 4}), 3);
	assert_int_equal(serve_one(rp), 0);
	assert_int_equal(apus_requester_receive(rq, 3, &tick, PATIENT), 3);
	assert_int_equal(apus_requester_receive(rq, 0, &tick, 0), 2);
	assert_int_equal(tick.number, 1);
	assert_int_equal(apus_requester_receive(rq, 0, &tick, 0), APUS_ETIMEDOUT);
	apus_requester_destroy(rq);
	apus_replier_destroy(rp);
	route_close(&p);
}

/* The client is a plain writer and reader, and its reader comes late. */
static void reply_before_the_match(enum route route)
{
	struct apus_sample_info info;
	struct apus_guid reader;
	struct apus_request_id id;
	struct apus_replier *rp;
	struct route_pair p, clients;
	struct apus_writer *w;
	struct apus_reader *r;
	struct tick tick;

	route_open(&p, route, DOMAIN, spawned);
	clients = (struct route_pair){.w = p.r, .r = p.r};
	rp = make_replier(&p, service);
	reader = apus_reader_guid(apus_replier_reader(rp));
	w = tick_writer(&clients, "Double_Request", false);
	assert_int_equal(apus_writer_wait_matched(w, 1, PATIENT), 0);
	assert_int_equal(apus_write(w, &(struct tick){0}), 0);
	assert_int_equal(apus_replier_receive(rp, &tick, &id, PATIENT), 0);
	assert_int_equal(apus_replier_send(rp, &id, &tick, PATIENT), 0);
	assert_int_equal(apus_writer_wait_acked(apus_replier_writer(rp), 20 * MSEC),
			 APUS_ETIMEDOUT);
	r = tick_reader(&clients, "Double_Reply", false, 0);
	assert_int_equal(apus_reader_wait(r, PATIENT), 0);
	assert_int_equal(apus_take_next(r, &tick, &info, NULL), 1);
	assert_int_equal(info.related_seq, 1);
	assert_memory_equal(&info.related_writer, &id.writer, sizeof(id.writer));

	apus_reader_destroy(r);
	apus_writer_destroy(w);
	route_match(&p, apus_replier_writer(rp), 0, NULL, 0);
	while (apus_pair_mismatch(p.w, &id.writer, &reader, NULL, 0) != APUS_ENOENT)
		usleep(1000);
	assert_int_equal(apus_replier_send(rp, &id, &tick, PATIENT), APUS_ENOENT);
	apus_replier_destroy(rp);
	route_close(&p);
}

static void a_reply_waits_for_its_reader(void **)
{
	for (enum route route = 0; route < ROUTE_WORKERS; route++)
		reply_before_the_match(route);
}

static struct apus_qos keeping(uint32_t samples, bool is_writer)
{
	struct apus_qos qos;

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = samples;
	return qos;
}

/* More calls than a history and a ring hold. */
static void call_often(struct apus_requester *rq, struct apus_replier *rp)
{
	struct tick reply;

	for (uint32_t i = 1; i <= 2500; i++) {
		assert_int_equal(apus_requester_send(rq, &(struct tick){0, i}), i);
		assert_int_equal(serve_one(rp), 0);
		assert_int_equal(apus_requester_receive(rq, i, &reply, PATIENT), i);
		assert_int_equal(reply.number, 2 * i);
	}
}

/* One client takes no replies until its share is full. A growing history keeps these for it. */
static void serve_beside_stuck_client(enum route route, uint32_t max_samples)
{
	const struct apus_qos few = keeping(4, false), limited = keeping(max_samples, true);
	struct service client = service, server = service;
	struct apus_requester *stuck, *rq;
	struct apus_replier *rp;
	struct route_pair p;
	int rc, sent = 0;

	client.reply_qos = &few;
	client.max_pending = 8192;
	server.reply_qos = &limited;
	route_open(&p, route, DOMAIN, spawned);
	rp = make_replier(&p, server);
	stuck = make_requester(&p, client);
	rq = make_requester(&p, service);
	assert_int_equal(apus_requester_wait_replier(stuck, PATIENT), 0);
	assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
	do
		assert_int_equal(apus_requester_send(stuck, &(struct tick){0}), ++sent);
	while ((rc = serve_one(rp)) == 0);
	assert_int_equal(rc, APUS_ETIMEDOUT);
	call_often(rq, rp);
	for (int i = 1; i < sent && !max_samples; i++)
		assert_int_equal(apus_requester_receive(stuck, 0, &(struct tick){0}, PATIENT), i);
	apus_requester_destroy(stuck);
	apus_requester_destroy(rq);
	apus_replier_destroy(rp);
	route_close(&p);
}

static void a_stuck_client_fills_only_its_share(void **)
{
	for (enum route route = 0; route < ROUTES; route++) {
		serve_beside_stuck_client(route, 0);
		serve_beside_stuck_client(route, 256);
	}
}

static void a_stuck_server_delays_no_call(void **)
{
	const struct apus_qos few = keeping(4, false);
	struct service small = service;

	small.request_qos = &few;
	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_replier *stuck, *rp;
		struct apus_requester *rq;
		struct route_pair p;

		route_open(&p, route, DOMAIN, spawned);
		stuck = make_replier(&p, small);
		rp = make_replier(&p, service);
		rq = make_requester(&p, service);
		assert_int_equal(apus_writer_wait_matched(apus_requester_writer(rq), 2, PATIENT),
				 0);
		call_often(rq, rp);
		apus_replier_destroy(stuck);
		apus_requester_destroy(rq);
		apus_replier_destroy(rp);
		route_close(&p);
	}
}

struct recorder {
	_Atomic bool is_full;
	_Atomic uint64_t count;
};

static void record(void *recorder, const struct apus_raw_sample *sample)
{
	((struct recorder *)recorder)->count += sample->payload != NULL;
}

static bool has_room(void *recorder, uint32_t)
{
	return !((struct recorder *)recorder)->is_full;
}

/* Returns how many replies the recorder has lost. */
static uint64_t await_replies(struct apus_raw_reader *raw, struct recorder *recorder,
			      uint64_t total)
{
	struct apus_raw_losses losses = {0};

	for (const int64_t end = route_now() + PATIENT;
	     recorder->count + losses.lost < total && route_now() < end; usleep(1000))
		apus_raw_reader_losses(raw, &losses);
	assert_int_equal(recorder->count + losses.lost, total);
	return losses.lost;
}

static void a_recorder_gets_or_counts_each_reply(void **)
{
	struct apus_qos qos;
	const struct apus_reader_options options = {sizeof(options), "Double_Reply", &tick_types[0],
						    .qos = &qos, .is_recorder = 1};

	apus_qos_reader_default(&qos);
	qos.reliability = APUS_RELIABLE;
	for (enum route route = 0; route < ROUTE_WORKERS; route++) {
		struct recorder recorder = {0};
		struct apus_raw_reader *raw;
		struct apus_requester *rq;
		struct apus_replier *rp;
		struct route_pair p;

		route_open(&p, route, DOMAIN, spawned);
		rp = make_replier(&p, service);
		rq = make_requester(&p, service);
		assert_int_equal(
			apus_raw_reader_new(p.r, &options,
					    &(struct apus_raw_handler){record, has_room, &recorder},
					    &raw),
			0);
		assert_int_equal(apus_writer_wait_matched(apus_replier_writer(rp), 2, PATIENT), 0);
		assert_int_equal(apus_requester_wait_replier(rq, PATIENT), 0);
		for (int call = 1; call <= 10 * CALLS; call++) {
			const int64_t id = apus_requester_send(rq, &(struct tick){0});

			assert_int_equal(serve_one(rp), 0);
			assert_true(apus_requester_receive(rq, id, &(struct tick){0}, PATIENT) >=
				    0);
			if (call == 10) {
				assert_int_equal(await_replies(raw, &recorder, 10), 0);
				recorder.is_full = true;
			}
		}
		recorder.is_full = false;
		apus_raw_reader_resume(raw);
		assert_true(await_replies(raw, &recorder, UINT64_C(10) * CALLS) > 0);
		apus_raw_reader_destroy(raw);
		apus_requester_destroy(rq);
		apus_replier_destroy(rp);
		route_close(&p);
	}
}

static void repliers_divide_the_keys_by_watch_lists(void **)
{
	static const char *const keys[] = {"0", "1"};
	struct apus_writer_options out = {.size = sizeof(out), .type = &tick_types[0]};
	struct apus_reader_options in = {.size = sizeof(in), .type = &tick_types[0]};
	struct apus_watch_list watch = {.key_count = 1, .member = "id"};
	struct apus_replier *repliers[2];
	struct apus_request_id id;
	struct apus_requester *rq;
	struct route_pair p;
	struct tick tick;

	route_open(&p, ROUTE_SAME, DOMAIN, spawned);
	assert_int_equal(apus_requester_new(p.r, "Double", &out, &in, 2, &rq), 0);
	in.watch = &watch;
	for (int i = 0; i < 2; i++) {
		watch.keys = &keys[i];
		assert_int_equal(apus_replier_new(p.w, "Double", &in, &out, &repliers[i]), 0);
	}
	assert_int_equal(apus_writer_wait_matched(apus_requester_writer(rq), 2, PATIENT), 0);
	for (uint32_t i = 0; i < 2; i++)
		assert_int_equal(apus_requester_send(rq, &(struct tick){i, 21}), i + 1);
	assert_int_equal(apus_requester_send(rq, &(struct tick){0, 21}), APUS_ELIMIT);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(apus_replier_receive(repliers[i], &tick, &id, PATIENT), 0);
		assert_int_equal(tick.id, i);
		assert_int_equal(apus_replier_receive(repliers[i], &tick, &id, 0), APUS_ETIMEDOUT);
		apus_replier_destroy(repliers[i]);
	}
	apus_requester_destroy(rq);

	assert_int_equal(apus_replier_new(p.w, "Double", NULL, &out, repliers), APUS_EINVAL);
	in.last_value = true;
	assert_int_equal(apus_replier_new(p.w, "Double", &in, &out, repliers), APUS_EINVAL);
	in.last_value = false;
	out.stream = "replies";
	assert_int_equal(apus_replier_new(p.w, "Double", &in, &out, repliers), APUS_EINVAL);
	route_close(&p);
}

/* From 256 matches on, the replier's writer takes in new readers together, a moment later. */
static void a_crowd_of_local_requesters_can_send_at_once(void **)
{
	enum { CROWD = 400 };
	struct apus_requester *requesters[CROWD];
	struct apus_replier *rp;
	struct route_pair p;
	struct tick reply;

	route_open(&p, ROUTE_SAME, DOMAIN, spawned);
	rp = make_replier(&p, service);
	for (uint32_t i = 0; i < CROWD; i++) {
		requesters[i] = make_requester(&p, service);
		assert_int_equal(apus_writer_matched(apus_requester_writer(requesters[i])), 1);
		assert_int_equal(apus_requester_send(requesters[i], &(struct tick){0, i}), 1);
		assert_int_equal(serve_one(rp), 0);
	}
	for (uint32_t i = 0; i < CROWD; i++) {
		assert_int_equal(apus_requester_receive(requesters[i], 1, &reply, PATIENT), 1);
		assert_int_equal(reply.number, 2 * i);
		apus_requester_destroy(requesters[i]);
	}
	apus_replier_destroy(rp);
	route_close(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(repliers_divide_the_keys_by_watch_lists),
		cmocka_unit_test(many_clients_and_an_idle_one),
		cmocka_unit_test(a_crowd_of_local_requesters_can_send_at_once),
		cmocka_unit_test(replies_are_received_in_any_order),
		cmocka_unit_test(too_many_waiting_replies_name_the_limit_and_stay),
		cmocka_unit_test(open_requests_keep_their_age_and_replies_their_order),
		cmocka_unit_test(late_and_repeated_replies_are_discarded),
		cmocka_unit_test(a_reply_waits_for_its_reader),
		cmocka_unit_test(a_stuck_client_fills_only_its_share),
		cmocka_unit_test(a_stuck_server_delays_no_call),
		cmocka_unit_test(a_recorder_gets_or_counts_each_reply),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
