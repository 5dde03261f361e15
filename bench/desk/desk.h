/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The feed of a trading desk: symbols by Zipf's law on several topics, in random bursts. One loop publishes it, and
 * one loop in another process reads all its topics. A sample's delay runs from when it was due until that loop has it.
 *
 * desk.c plays the feed. Each program links it with one *carrier*, which defines the functions below.
 */
#ifndef APUS_BENCH_DESK_H
#define APUS_BENCH_DESK_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#else
#include "bench/common/common.h"
#endif

#define DESK_SYMBOLS      8192
#define DESK_SYMBOL_BYTES 16
#define DESK_TOPICS_MAX   1024
#define DESK_LEVELS_MAX   10 /* on each side of a book */
#define DESK_SAMPLE_BYTES 1024
#define DESK_TAKE_MAX     64

enum desk_type { DESK_TICK, DESK_QUOTE, DESK_BOOK, DESK_PAGE };
enum desk_route { DESK_SHM, DESK_UDP, DESK_PORT };
/** An event queue, polled or awaited; apus_take_many() without and with infos; apus_take_next(); apus_take(). */
enum desk_call { DESK_QUEUE, DESK_SLEEP, DESK_VALUES, DESK_INFOS, DESK_NEXT, DESK_LOANS };

struct desk_options {
	enum desk_type type;
	int topic_count, rate, burst;
	enum desk_route route;
	int is_flood; /* each burst follows the poll after the one before */
	uint32_t
		window; /* set by a carrier without flow control: the most samples that a flood has under way */
	bool reads_alone; /* set by a carrier whose carrier_read() needs no carrier_poll() */
	const char *settings[16]; /* of this side */
	int has_last;             /* a DDS writer keeps each symbol's last value for late readers */
	/* Only Apus has the rest. */
	enum desk_call call;
	int depth;      /* of the readers' KEEP_LAST; 0: KEEP_ALL */
	int has_filter; /* which every sample passes */
	int has_standby; /* each topic has a silent second writer, exclusive ownership and a deadline */
	int has_waitset; /* the loop asks a waitset which readers have samples */
};

/** How every sample begins. */
struct desk_head {
	uint64_t number;
	int64_t due_ns;
	double price;
};

/** One sample of the feed. */
struct desk_event {
	struct desk_head head;
	const char *symbol; /* has DESK_SYMBOL_BYTES */
	uint32_t topic, level_count;
};

extern struct desk_options desk;

/* ---- desk.c, for the carriers ---- */

/** The reading loop has a sample. Or a listener has it, and then one thread at a time may call. */
void desk_arrived(const struct desk_head *sample);

/* ---- flat.c, for carriers of plain bytes. Both sides look a symbol up, as DDS finds an instance. ---- */

/** Returns the message of an event, which is valid until the next call. */
const void *flat_encode(const struct desk_event *event, uint32_t *bytes_out);
/** Follows the sending of that message. */
void flat_sent(void);
/** Looks up the symbol of a sample whose type has one. */
void flat_find_symbol(const char symbol[DESK_SYMBOL_BYTES]);
/** Copies a message out of the carrier's memory, and calls desk_arrived(). */
void flat_deliver(const void *message, size_t bytes);

/** A datagram has records, each a word with the length of its message, and then that message. */
struct flat_datagram {
	size_t length;
	alignas(8) uint8_t bytes[1472];
};
/** Adds the record of an event. If that does not fit, carrier_poll() first sends the datagram and empties it. */
void flat_gather(struct flat_datagram *datagram, const struct desk_event *event);
/** Delivers the records of a datagram. */
void flat_scatter(const uint8_t *bytes, size_t length);

/* ---- the carrier ---- */

const char *carrier_version(void);
/** Runs before the reader's process is forked. */
void carrier_prepare(void);
/** The writer's side opens first, because the client of a memif needs its server. */
void carrier_open(bool is_reader);
/** Returns when all topics are matched. */
void carrier_match(bool is_reader);
void carrier_close(void);
/** One iteration of the carrier's own work. */
void carrier_poll(void);
void carrier_write(const struct desk_event *event);
/** Reads what each topic has. */
void carrier_read(void);

#ifdef __cplusplus
}
#endif

#endif
