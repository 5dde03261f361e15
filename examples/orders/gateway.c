/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gateway has each order checked, gives it the next number of the journal, and acknowledges it once both stores
 * have it. One loop does all that, and never waits for a single order.
 *
 * Each gateway begins as a standby that follows the journal. Apus elects no primary, so the one that locks a file is it.
 *
 * Usage: gateway LOCK_FILE
 */
#include "system.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>

#define RISK_TIMEOUT_NS (APUS_SECOND_NS / 2)

struct order {
	struct NewOrder terms;
	struct apus_request_id client; /* the latest request for it */
	int64_t number;                /* in the journal; 0: it is not there */
	bool is_being_checked, is_accepted;
};

static struct order orders[ORDERS_MAX + 1];   /* by id */
static struct order *written[ORDERS_MAX + 1]; /* by number */
static int64_t last_number, committed;

static struct apus_writer *journal;
static struct apus_requester *risk;
static struct apus_replier *clients;

static struct order *find_order(int64_t id)
{
	return id >= 1 && id <= ORDERS_MAX ? &orders[id] : NULL;
}

/* ---- the standby ---- */

static void follow(struct apus_reader *reader)
{
	struct apus_sample_info info;
	struct Message message;

	must(apus_reader_resume_state(reader));
	apus_reader_wait(reader, APUS_SECOND_NS / 100);
	while (must(apus_take_next(reader, &message, &info, NULL)) == 1) {
		struct order *order = find_order(id_of(&message));

		if (!info.valid_data)
			continue;
		last_number = committed = info.seq;
		if (order)
			*order = (struct order){.terms.id = id_of(&message),
						.number = info.seq,
						.is_accepted = message.body._d == ACCEPTED};
	}
}

/* The last primary may have left orders at only one store. The stores exchange those, and they become confirmed. */
static void take_over(struct apus_participant *participant, int lock)
{
	const struct apus_qos qos = journal_qos(true);
	const struct apus_writer_options options = {.size = sizeof(options),
						    .topic = JOURNAL,
						    .type = &Message_type,
						    .qos = &qos,
						    .stores = STORES,
						    .waits_for_stores_only = true,
						    .stream = DAY};
	struct apus_reader *reader = follow_journal(participant, 1);
	int64_t stored;

	while (flock(lock, LOCK_EX | LOCK_NB) != 0)
		follow(reader);
	must(apus_writer_new(participant, &options, &journal));
	stored = must(apus_writer_stored_number(journal, STORES, APUS_INFINITE_NS));
	while (last_number < stored)
		follow(reader);
	apus_reader_destroy(reader);
	must(apus_writer_set_next_number(journal, last_number + 1));
}

/* ---- the primary ---- */

/* If this fails, the client has gone or asks again. */
static void acknowledge(const struct order *order)
{
	const struct Acknowledgement ack = {order->terms.id, order->number, order->is_accepted};

	(void)apus_replier_send(clients, &order->client, &ack, 0);
}

static void on_order(const struct NewOrder *terms, const struct apus_request_id *client)
{
	struct order *order = find_order(terms->id);
	const struct apus_request_options options = {
		.size = sizeof(options), .timeout_ns = RISK_TIMEOUT_NS, .user = order};

	if (!order)
		return;
	order->client = *client;
	if (order->number && order->number <= committed)
		acknowledge(order);
	if (order->number || order->is_being_checked)
		return;
	order->terms = *terms;
	order->is_being_checked = apus_requester_send_with(risk, terms, &options) > 0;
}

/* An order without a verdict is dropped, and its client repeats it. So is one that a full history refuses. */
static void on_verdict(struct order *order, const struct RiskVerdict *verdict)
{
	struct Message message = {{REJECTED, {.rejected = {order->terms.id}}}};

	order->is_being_checked = false;
	if (!verdict)
		return;
	if (verdict->is_within_limits) {
		message.body._d = ACCEPTED;
		message.body._u.accepted =
			(struct Accepted){.id = order->terms.id, .quantity = order->terms.quantity};
		memcpy(message.body._u.accepted.symbol, order->terms.symbol,
		       sizeof(order->terms.symbol));
	}
	if (last_number == ORDERS_MAX || apus_write(journal, &message) != 0)
		return;
	order->is_accepted = verdict->is_within_limits;
	order->number = ++last_number;
	written[last_number] = order;
}

static void on_stored(int64_t commit_point)
{
	while (committed < commit_point)
		acknowledge(written[++committed]);
}

static void serve(struct apus_event_queue *queue)
{
	const struct apus_event *events = NULL;
	const int64_t count = must(apus_event_queue_take(queue, &events));

	for (const struct apus_event *e = events; e < events + count; e++) {
		switch (e->kind) {
		case APUS_EVENT_REQUEST: on_order(e->value, e->request); break;
		case APUS_EVENT_REPLY:
		case APUS_EVENT_REQUEST_FAILED: on_verdict(e->result->user, e->value); break;
		case APUS_EVENT_STORED: on_stored(must(e->seq)); break;
		default: break;
		}
	}
	if (count == 0)
		must(apus_event_queue_wait(queue, APUS_INFINITE_NS));
}

int main(int argc, char **argv)
{
	const struct apus_reader_options orders_in = {.size = sizeof(orders_in),
						      .type = &NewOrder_type};
	const struct apus_writer_options acks = {.size = sizeof(acks),
						 .type = &Acknowledgement_type};
	const struct apus_writer_options orders_out = {.size = sizeof(orders_out),
						       .type = &NewOrder_type};
	const struct apus_reader_options verdicts = {.size = sizeof(verdicts),
						     .type = &RiskVerdict_type};
	const int lock = argc == 2 ? open(argv[1], O_RDWR | O_CREAT | O_CLOEXEC, 0600) : -1;
	struct apus_participant *participant;
	struct apus_event_queue *queue = NULL;

	if (lock < 0) {
		fputs("usage: gateway LOCK_FILE, which it must be able to write\n", stderr);
		return 2;
	}
	participant = join();
	must(apus_requester_new(participant, "Risk", &orders_out, &verdicts, 0, &risk));
	take_over(participant, lock);
	must(apus_replier_new(participant, "Gateway", &orders_in, &acks, &clients));
	must(apus_event_queue_create(participant, &queue));
	must(apus_event_queue_add_replier(queue, clients, NULL));
	must(apus_event_queue_add_requester(queue, risk, NULL));
	must(apus_event_queue_add_writer(queue, journal, NULL));
	for (;;)
		serve(queue);
}
