/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends an order each millisecond, and prints the acknowledgements. It repeats an order whose request has failed, since
 * the gateway may or may not have had it. After SIGTERM it ends once all its orders are acknowledged.
 */
#include "system.h"

#include <signal.h>
#include <unistd.h>

#define IN_FLIGHT 64

static volatile sig_atomic_t is_ending;
static struct NewOrder orders[ORDERS_MAX + 1];

static void on_signal(int number)
{
	(void)number;
	is_ending = true;
}

static void send_order(struct apus_requester *gateway, struct NewOrder *order)
{
	const struct apus_request_options options = {
		.size = sizeof(options), .timeout_ns = APUS_SECOND_NS, .user = order};
	int64_t result;

	do {
		must(apus_requester_wait_replier(gateway, APUS_INFINITE_NS));
		result = apus_requester_send_with(gateway, order, &options);
	} while (result == APUS_ETIMEDOUT);
	must(result);
}

/* Returns how many orders are acknowledged. */
static int64_t take_results(struct apus_event_queue *queue, struct apus_requester *gateway)
{
	const struct apus_event *events = NULL;
	const int64_t count = must(apus_event_queue_take(queue, &events));
	int64_t done = 0;

	for (const struct apus_event *e = events; e < events + count; e++) {
		const struct Acknowledgement *ack = e->value;

		if (e->kind == APUS_EVENT_REQUEST_FAILED)
			send_order(gateway, e->result->user);
		if (e->kind != APUS_EVENT_REPLY)
			continue;
		printf("%" PRId64 " %" PRId64 " %s\n", ack->number, ack->id,
		       ack->is_accepted ? "accepted" : "rejected");
		done++;
	}
	return done;
}

int main(void)
{
	const struct apus_writer_options requests = {.size = sizeof(requests),
						     .type = &NewOrder_type};
	const struct apus_reader_options replies = {.size = sizeof(replies),
						    .type = &Acknowledgement_type};
	struct apus_participant *participant = join();
	struct apus_requester *gateway = NULL;
	struct apus_event_queue *queue = NULL;
	int64_t sent = 0, done = 0;

	setlinebuf(stdout);
	signal(SIGTERM, on_signal);
	must(apus_requester_new(participant, "Gateway", &requests, &replies, IN_FLIGHT, &gateway));
	must(apus_event_queue_create(participant, &queue));
	must(apus_event_queue_add_requester(queue, gateway, NULL));
	while (done < sent || (!is_ending && sent < ORDERS_MAX)) {
		if (!is_ending && sent < ORDERS_MAX && sent - done < IN_FLIGHT) {
			sent++;
			orders[sent] =
				(struct NewOrder){sent, "ACME", (int32_t)(100 + sent % 10 * 100)};
			send_order(gateway, &orders[sent]);
		}
		usleep(1000);
		done += take_results(queue, gateway);
	}
	apus_requester_destroy(gateway);
	return (int)must(apus_participant_destroy(participant));
}
