/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The readers of `apus sub` on one topic, which follow the durability of its writers.
 *
 * A durable reader does not match a volatile writer, and a volatile reader gets no history. So each kind
 * of writer gets its own reader, once it appears. A reader stays to the end, since a writer may count on
 * it. A durable writer can match several readers, and its samples are passed on once. One thread uses a set.
 */
#ifndef APUS_TOOLS_READERS_H
#define APUS_TOOLS_READERS_H

#include <apus/observe.h>

#include "toolkit/common/qos_words.h"

enum reader_kind { AS_GIVEN, DURABLE_BEST_EFFORT, DURABLE_RELIABLE, KIND_COUNT };

/** Zero-initialise. */
struct readers {
	struct apus_reader *at[KIND_COUNT]; /**< NULL: not open */
	/* Private. */
	struct apus_participant *participant;
	const char *topic;
	const struct qos_words *words;
	struct apus_graph_watch *watch; /* NULL: only AS_GIVEN is wanted */
	int poll_fd, news_fd;
	unsigned open_count;
	struct apus_sample heads[KIND_COUNT]; /* taken, and not yet passed on */
	bool has_head[KIND_COUNT];
	void *writers; /* a tsearch() tree of what has been passed on */
	struct passed_writer *recent;
};

/** Borrows the arguments. Unless `follows` is set, the QoS stays as given. Returns an exit code. */
int readers_init(struct readers *readers, struct apus_participant *participant, const char *topic,
		 const struct qos_words *words, bool follows);
/** Ends the watch. The readers end with their participant. */
void readers_fini(struct readers *readers);

/** Returns a bit for each kind that is wanted and not open. Without a writer, AS_GIVEN is wanted. */
unsigned readers_missing(struct readers *readers);
/** Whether a durable writer may hold samples that the open readers cannot get. */
bool readers_miss_history(const struct readers *readers);
/** True once after writers have appeared or changed. */
bool readers_have_news(struct readers *readers);
struct apus_qos readers_qos(const struct readers *readers, enum reader_kind kind);
/** Takes a new reader over. Beside other readers, it first waits briefly for its history. */
void readers_add(struct readers *readers, enum reader_kind kind, struct apus_reader *reader);
/** Deletes all readers. */
void readers_close(struct readers *readers);
/** The open kind that matches the most writers, or AS_GIVEN. */
enum reader_kind readers_widest(const struct readers *readers);

/** A descriptor that is readable while there may be samples or news; -1 without a reader. */
int readers_fd(struct readers *readers);
/** As apus_take() for one sample, which the caller returns to `*reader_out`. */
int readers_take(struct readers *readers, struct apus_sample *sample_out,
		 struct apus_reader **reader_out);

#endif
