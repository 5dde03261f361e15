/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The samples on their way from the receiving thread to the disk thread.
 *
 * One producer at a time appends to a list of blocks, and one consumer reads behind it. Blocks are
 * reused, so memory follows the backlog and not the length of the recording. The producer never
 * waits for the consumer: it takes the lock only to change blocks, and neither holds it for I/O.
 */
#ifndef APUS_TOOLS_RECORD_BACKLOG_H
#define APUS_TOOLS_RECORD_BACKLOG_H

#include <pthread.h>
#include <stdatomic.h>

#include <apus/raw.h>

struct source;

/** One change. `sample.payload` and `sample.key_hash` point behind it. */
struct backlog_entry {
	struct source *source;
	struct apus_raw_sample sample;
};

struct backlog {
	size_t limit_bytes;
	struct backlog_block *tail; /* the producer's */
	struct backlog_block *head; /* the consumer's, like read_bytes */
	size_t read_bytes;
	pthread_mutex_t lock; /* guards the rest */
	pthread_cond_t changed;
	struct backlog_block *spare;
	bool signalled;
	atomic_size_t queued_bytes; /* of the blocks in use; also read without the lock */
	atomic_bool refused; /* has_room has said no since backlog_reopened() last said yes */
};

/** Returns false without memory. */
bool backlog_init(struct backlog *backlog, size_t limit_bytes);
void backlog_fini(struct backlog *backlog);

/** Whether the backlog is below its limit. One more entry of any size then fits. The producer. */
bool backlog_has_room(struct backlog *backlog);
/** Copies a change, whatever the limit. Returns false without memory. The producer. */
bool backlog_push(struct backlog *backlog, struct source *source,
		  const struct apus_raw_sample *sample);

/** The memory of the blocks that are full and unread, roughly. Any thread. */
size_t backlog_bytes(struct backlog *backlog);

/** The next entry, valid until the next call; NULL if there is none now. The consumer. */
const struct backlog_entry *backlog_pop(struct backlog *backlog);
/** True once when there is room again after a refusal. The consumer. */
bool backlog_reopened(struct backlog *backlog);
/** Sleeps until a block is full, backlog_signal() is called, or the time is over. The consumer. */
void backlog_wait(struct backlog *backlog, int64_t timeout_ns);
void backlog_signal(struct backlog *backlog);

#endif
