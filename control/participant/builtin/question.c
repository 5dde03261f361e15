/* SPDX-License-Identifier: Apache-2.0 */
/* Carries questions and answers between participants; see question.h. */
#include "control/participant/builtin/question.h"

#include <stdlib.h>

/* Messages beyond this size in one poll are dropped, and their questions are asked again. */
#define QUEUED_BYTES (1 << 19)
#define PAUSE_MIN_NS APUS_NS_PER_MS
#define PAUSE_MAX_NS (250 * APUS_NS_PER_MS)

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ && sizeof(struct apus_ctl_question) == 56,
	      "the struct is the wire format");

/* An encapsulation header, and a text where a TypeLookup reply has the GUID of its request. */
static const char mark[20] = "\0\1\0\0apus.question=1";
#define HEAD_BYTES (sizeof(mark) + sizeof(struct apus_ctl_question))

int apus_ctl_send_directed(struct apus_dp_writer *w, const struct apus_prefix *to,
			   const uint8_t *payload, int payload_bytes)
{
	const struct apus_dp_write change = {
		.kind = APUS_ALIVE,
		.source = apus_wall_now(),
		.payload_bytes = (uint32_t)payload_bytes,
		.to = to,
	};
	uint32_t slot;
	int rc;

	if (payload_bytes < 0)
		return payload_bytes;
	slot = apus_dp_cache_keep(&w->cache, payload, (uint32_t)payload_bytes);
	if (slot == APUS_SHM_NO_SLOT)
		return APUS_ELIMIT;
	rc = apus_dp_writer_write(w, slot, &change, apus_mono_now());
	if (rc != 0)
		apus_dp_cache_abandon(&w->cache, slot);
	return rc;
}

bool apus_ctl_takes_questions(const struct apus_ctl_participant *peer)
{
	return peer->local || apus_ctl_participant_is_current(peer);
}

static void queue(struct apus_ctl_builtins *b, const struct apus_ctl_question *q,
		  const void *attachment, size_t bytes)
{
	struct apus_ctl_message *m =
		b->question_bytes < QUEUED_BYTES && bytes <= APUS_CTL_ATTACHMENT_BYTES
			? malloc(sizeof(*m) + bytes)
			: NULL;

	if (!m)
		return;
	*m = (struct apus_ctl_message){NULL, *q, bytes};
	memcpy(m->attachment, attachment, bytes);
	*(b->questions ? &b->last_question->next : &b->questions) = m;
	b->last_question = m;
	b->question_bytes += sizeof(*m) + bytes;
}

struct apus_ctl_message *apus_ctl_question_next(struct apus_participant *p)
{
	struct apus_ctl_message *m = p->builtin->questions;

	if (m) {
		p->builtin->questions = m->next;
		p->builtin->question_bytes -= sizeof(*m) + m->bytes;
	}
	return m;
}

void apus_ctl_question_send(struct apus_participant *p, const struct apus_ctl_question *q)
{
	apus_ctl_question_send_with(p, q, "", 0);
}

void apus_ctl_question_send_with(struct apus_participant *p, const struct apus_ctl_question *q,
				 const void *attachment, size_t bytes)
{
	const struct apus_prefix to =
		apus_guid_prefix(q->step == APUS_CTL_ASKS ? &q->asked : &q->asker);
	struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, &to);
	uint8_t payload[HEAD_BYTES + APUS_CTL_ATTACHMENT_BYTES];

	if (apus_prefix_equal(&to, &p->prefix)) {
		queue(p->builtin, q, attachment, bytes);
		apus_dp_worker_wake(p->control);
		return;
	}
	if (!peer || !apus_ctl_takes_questions(peer) ||
	    !apus_ctl_discovery_proved(p->discovery, peer))
		return;
	memcpy(payload, mark, sizeof(mark));
	memcpy(payload + sizeof(mark), q, sizeof(*q));
	memcpy(payload + HEAD_BYTES, attachment, bytes);
	apus_dp_worker_take_turn(p->control);
	(void)apus_ctl_send_directed(p->builtin->pairs[APUS_CTL_TYPE_REPLY].writer, &to, payload,
				     (int)(HEAD_BYTES + bytes));
	apus_dp_worker_end_turn(p->control);
}

bool apus_ctl_question_take(struct apus_participant *p, const struct apus_dp_sink_sample *sample)
{
	struct apus_ctl_question q;

	if (sample->payload_bytes < HEAD_BYTES || memcmp(sample->payload, mark, sizeof(mark)) != 0)
		return false;
	memcpy(&q, sample->payload + sizeof(mark), sizeof(q));
	/* A participant speaks only for its own endpoints. */
	if (memcmp(q.step == APUS_CTL_ASKS ? &q.asker : &q.asked, &sample->writer,
		   sizeof(struct apus_prefix)) == 0)
		queue(p->builtin, &q, sample->payload + HEAD_BYTES,
		      sample->payload_bytes - HEAD_BYTES);
	else
		apus_counter_add(&p->builtin->malformed_records, 1);
	return true;
}

struct apus_mono apus_ctl_question_due(struct apus_mono since, struct apus_mono now)
{
	return apus_mono_add(now,
			     apus_seq_min(PAUSE_MIN_NS + (now.ns - since.ns) / 2, PAUSE_MAX_NS));
}
