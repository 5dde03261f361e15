/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A feed asks its reader what it has; see apus_feed_holdings(). A request in discovery has room for few
 * origins, and goes to every peer. This answer goes to one store, in pages. A reader only gains samples,
 * so an old or incomplete answer makes the store send too much, but never too little.
 */
#include "control/participant/durability/internal.h"

#include "base/error.h"

#include <stdlib.h>

#define RANGE_BYTES sizeof(struct apus_feed_range)

static_assert(RANGE_BYTES == 40 && APUS_DP_RECEIVED_PAGE * RANGE_BYTES == APUS_CTL_ATTACHMENT_BYTES,
	      "the struct is the wire format");

struct apus_ctl_received {
	struct apus_ctl_question question; /* for the next page */
	struct apus_mono since, due;       /* of that question */
	enum { IDLE, ASKING, ANSWERED } state;
	size_t count;
	struct apus_feed_range ranges[];
};

void apus_ctl_received_answer(struct apus_reader *r, struct apus_ctl_question q)
{
	struct apus_feed_range page[APUS_DP_RECEIVED_PAGE];
	uint32_t count;
	bool is_last;

	if (q.value < 0 || q.value >= APUS_DP_RECEIVED_PAGES)
		return;
	count = apus_dp_durable_received(r, (uint32_t)q.value, page, &is_last);
	q.step = is_last ? APUS_CTL_ANSWERS : APUS_CTL_NOT_YET;
	apus_ctl_question_send_with(r->participant, &q, page, count * RANGE_BYTES);
}

void apus_ctl_received_answered(struct apus_writer *feed, const struct apus_ctl_message *answer)
{
	const struct apus_ctl_question *q = &answer->question;
	const size_t count = answer->bytes / RANGE_BYTES;
	struct apus_ctl_received *h = feed->received;

	if (!h || h->state != ASKING || !apus_guid_equal(&q->asked, &h->question.asked) ||
	    q->detail != h->question.detail || q->value != h->question.value)
		return;
	h = realloc(feed->received, sizeof(*h) + (h->count + count) * RANGE_BYTES);
	if (!h)
		return;
	feed->received = h;
	memcpy(h->ranges + h->count, answer->attachment, count * RANGE_BYTES);
	h->count += count;
	if (q->step == APUS_CTL_ANSWERS || ++h->question.value == APUS_DP_RECEIVED_PAGES)
		h->state = ANSWERED;
	else
		apus_ctl_question_send(feed->participant, &h->question);
}

static int inquire(struct apus_writer *feed, const struct apus_feed_range **ranges_out)
{
	const struct apus_ctl_endpoint *reader = apus_ctl_graph_endpoint(
		feed->participant->graph, &feed->endpoint->own->local.sole_peer);
	struct apus_ctl_received *h = feed->received;
	const struct apus_mono now = apus_mono_now();

	if (!reader)
		return APUS_EAGAIN;
	if (!apus_ctl_takes_questions(reader->participant))
		return APUS_ENOTSUP;
	if (!h && !(h = feed->received = calloc(1, sizeof(*h))))
		return APUS_ENOMEM;
	if (h->state == ANSWERED) {
		h->state = IDLE;
		*ranges_out = h->ranges;
		return (int)h->count;
	}
	if (h->state == IDLE)
		*h = (struct apus_ctl_received){{feed->endpoint->guid, reader->guid,
						 APUS_CTL_WHAT_IS_HELD, APUS_CTL_ASKS,
						 h->question.detail + 1},
						now,
						now,
						ASKING};
	if (!apus_mono_before(now, h->due)) {
		apus_ctl_question_send(feed->participant, &h->question);
		h->due = apus_ctl_question_due(h->since, now);
	}
	return APUS_EAGAIN;
}

int apus_feed_holdings(struct apus_writer *feed, const struct apus_feed_range **ranges_out)
{
	int rc;

	if (!feed || !ranges_out || !feed->is_feed)
		return apus_fail_argument();
	if (!apus_dp_alive(feed->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&feed->participant->lock);
	rc = inquire(feed, ranges_out);
	pthread_mutex_unlock(&feed->participant->lock);
	return rc;
}
