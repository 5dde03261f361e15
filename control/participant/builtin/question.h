/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Questions between Apus participants about durable data (docs/internals/stores.md).
 *
 * An endpoint asks a writer or a store, and repeats its question until the answer is final. The other side
 * keeps no state. Both messages are samples of the TypeLookup reply writer, which reaches one participant at
 * a validated address. question.c carries them, and durability/answer.c handles them.
 * Thread rule: under the control lock and no worker lock, unless a call says otherwise.
 */
#ifndef APUS_CONTROL_PARTICIPANT_BUILTIN_QUESTION_H
#define APUS_CONTROL_PARTICIPANT_BUILTIN_QUESTION_H

#include "control/participant/builtin/builtin.h"

/** These go to endpoints. Stores get an enum apus_store_question. */
enum {
	/** `detail` is the reader's count of additions. `value` is the last sequence number that the
	 *  reader must acknowledge, or -1 to let the writer choose it. An int64_t follows the answer:
	 *  see apus_dp_durable_shed(). */
	APUS_CTL_HAS_DELIVERED = 16,
	APUS_CTL_HAS_CONFLICT = 17, /**< a reader has seen one at number `value`; no answer */
	/** Of a feed to its reader. `detail` names the inquiry, and `value` is a page. An array of struct
	 *  apus_feed_range follows the answer, whose step is APUS_CTL_NOT_YET if there are more pages. */
	APUS_CTL_WHAT_IS_HELD = 18,
};

enum apus_ctl_question_step { APUS_CTL_ASKS, APUS_CTL_NOT_YET, APUS_CTL_ANSWERS };

/** On the wire it follows a mark, and its numbers are little-endian. */
struct apus_ctl_question {
	struct apus_guid asker, asked; /* a store is named by its participant */
	uint32_t kind, step;
	uint64_t detail;
	int64_t value;
};

#define APUS_CTL_ATTACHMENT_BYTES 10240

/** A question or an answer that has come, and the bytes that followed it. */
struct apus_ctl_message {
	struct apus_ctl_message *next;
	struct apus_ctl_question question;
	size_t bytes;
	uint8_t attachment[];
};

/** Writes a sample of a built-in writer for one participant. Needs the control worker's lock too. */
int apus_ctl_send_directed(struct apus_dp_writer *w, const struct apus_prefix *to,
			   const uint8_t *payload, int payload_bytes);
/** True if a participant understands questions. */
bool apus_ctl_takes_questions(const struct apus_ctl_participant *peer);
/** Sends a question or an answer, which may be lost. */
void apus_ctl_question_send(struct apus_participant *p, const struct apus_ctl_question *q);
/** The same, followed by up to APUS_CTL_ATTACHMENT_BYTES. */
void apus_ctl_question_send_with(struct apus_participant *p, const struct apus_ctl_question *q,
				 const void *attachment, size_t bytes);
/** Removes the oldest queued message, which the caller frees. NULL if there is none. */
struct apus_ctl_message *apus_ctl_question_next(struct apus_participant *p);
/** Queues a received sample if it is such a message, and says so. Under the control worker's lock. */
bool apus_ctl_question_take(struct apus_participant *p, const struct apus_dp_sink_sample *sample);
/** When to repeat a question that was first asked at `since`. */
struct apus_mono apus_ctl_question_due(struct apus_mono since, struct apus_mono now);

static inline struct apus_guid apus_ctl_guid_of(const struct apus_ctl_participant *peer)
{
	return apus_guid_make(&peer->record.prefix, (struct apus_eid){APUS_CTL_EID_PARTICIPANT});
}

#endif
