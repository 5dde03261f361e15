/* SPDX-License-Identifier: Apache-2.0 */
/* What the parts of the order system share. docs/guides/orders.md explains them. */
#ifndef SYSTEM_H
#define SYSTEM_H

#include <apus/apus.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "orders.h"

#define JOURNAL    "Journal"
#define DAY        "2027-01-04" /* the stream; each trading day has its own */
#define STORES     2
#define ORDERS_MAX 1000000

/* Ends the program if a call has failed. */
static inline int64_t must(int64_t result)
{
	if (result >= 0)
		return result;
	fprintf(stderr, "%s: %s\n", program_invocation_short_name, apus_last_error((int)result));
	exit(1);
}

static inline struct apus_participant *join(void)
{
	struct apus_participant *participant = NULL;

	must(apus_participant_create(NULL, &participant, NULL, 0));
	return participant;
}

static inline struct apus_qos journal_qos(bool is_writer)
{
	struct apus_qos qos;

	(is_writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.durability = APUS_PERSISTENT;
	qos.history = APUS_KEEP_ALL;
	return qos;
}

/* Reads the day from a number on, and only what both stores have. */
static inline struct apus_reader *follow_journal(struct apus_participant *participant,
						 int64_t first)
{
	const struct apus_qos qos = journal_qos(false);
	const struct apus_stream_range range = {.stream = DAY, .first = first};
	const struct apus_reader_options options = {.size = sizeof(options),
						    .topic = JOURNAL,
						    .type = &Message_type,
						    .qos = &qos,
						    .range = &range,
						    .confirmed_only = true,
						    .stores = STORES};
	struct apus_reader *reader = NULL;

	must(apus_reader_new(participant, &options, &reader));
	return reader;
}

/* The order that a message is about; 0 for a message of a later release. */
static inline int64_t id_of(const struct Message *message)
{
	switch (message->body._d) {
	case ACCEPTED: return message->body._u.accepted.id;
	case REJECTED: return message->body._u.rejected.id;
	default: return 0;
	}
}

#endif
