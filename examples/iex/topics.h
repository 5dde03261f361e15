/* SPDX-License-Identifier: Apache-2.0 */
/* The two topics of the handler. Neither lets a slow strategy block a write, which would cost packets. */
#ifndef APUS_EXAMPLES_IEX_TOPICS_H
#define APUS_EXAMPLES_IEX_TOPICS_H

#include "books.h"
#include "iex.h"

#include <apus/apus.h>
#include <err.h>
#include <stdio.h>

struct topic {
	const char *name;
	const struct apus_type *type;
	uint8_t durability;
	uint32_t depth;
};

/* A strategy that starts late gets each symbol's last quote. */
static const struct topic quote_topic = {"Quotes", &Quote_type, APUS_TRANSIENT_LOCAL, 1};
static const struct topic trade_topic = {"Trades", &Trade_type, APUS_VOLATILE, 16384};

/** Ends the program if a call has failed. Returns its result otherwise. */
static inline int must(int rc)
{
	if (rc < 0)
		errx(1, "%s", apus_last_error(rc));
	return rc;
}

static inline const struct apus_qos *qos_of(const struct topic *topic, struct apus_qos *qos)
{
	qos->reliability = APUS_RELIABLE;
	qos->durability = topic->durability;
	qos->depth = topic->depth;
	return qos;
}

static inline struct apus_writer *new_writer(struct apus_participant *participant,
					     const struct topic *topic)
{
	struct apus_writer *writer;
	struct apus_qos qos;

	apus_qos_writer_default(&qos);
	must(apus_writer_new(
		participant,
		&(struct apus_writer_options){.size = sizeof(struct apus_writer_options),
					      .topic = topic->name,
					      .type = topic->type,
					      .qos = qos_of(topic, &qos)},
		&writer));
	return writer;
}

static inline struct apus_reader *new_reader(struct apus_participant *participant,
					     const struct topic *topic)
{
	struct apus_reader *reader;
	struct apus_qos qos;

	apus_qos_reader_default(&qos);
	must(apus_reader_new(
		participant,
		&(struct apus_reader_options){.size = sizeof(struct apus_reader_options),
					      .topic = topic->name,
					      .type = topic->type,
					      .qos = qos_of(topic, &qos)},
		&reader));
	return reader;
}

/** Prints the best levels, without ending the line. */
static inline void print_top(const char *symbol, struct level bid, struct level ask)
{
	printf("%s: %u at %.4f, %u at %.4f", symbol, bid.size, (double)bid.price / 10000, ask.size,
	       (double)ask.price / 10000);
}

#endif
