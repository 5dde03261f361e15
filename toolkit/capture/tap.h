/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the writers of a domain and receives each change of each wanted writer exactly once.
 *
 * The tap creates one raw reader for each combination of topic, type, partitions and the policies
 * that decide matching. A writer may match several of these readers; sequencer.h merges them.
 *
 * Threads: the library's threads run the handler's callbacks, one at a time under the tap's lock.
 * tap_poll() and tap_stop() may run on_sample too.
 * One thread of the command calls tap_poll() whenever tap_fd() is readable, and at least once a
 * second. A thread that holds the tap's lock must not call into the library.
 */
#ifndef APUS_TOOLS_CAPTURE_TAP_H
#define APUS_TOOLS_CAPTURE_TAP_H

#include <apus/observe.h>
#include <apus/ros_types.h>
#include <apus/store.h>

#include "toolkit/capture/catalog.h"
#include "toolkit/capture/sequencer.h"
#include "toolkit/capture/publication.h"

struct tap;

/** A writer with one QoS. When the QoS changes, this source ends and another begins. */
struct source {
	struct apus_guid guid;
	struct apus_guid origin; /**< of its stream, or else its own GUID */
	bool is_of_store;
	bool is_of_apus, is_of_cyclone;
	bool has_stream; /**< a stream is recorded under it, also after it has ended */
	struct apus_unseen_time unseen; /**< of its participant */
	struct publication publication;
	struct policy_data data;            /**< as first announced */
	char ros_hash[APUS_ROS_HASH_BYTES]; /**< that it announces; "" if there is none */
	/** The type, or NULL if unknown. Valid once `resolved` is set; see tap_await_type(). */
	const struct apus_type *type;
	bool resolved;
	bool guessed; /**< the type is a built-in one, or that of a feed, and was chosen by its name alone */
	bool ended;          /**< under the lock, like the next two */
	int64_t first_seq;   /**< the lowest that was passed on; 0: none yet */
	int64_t last_seq;    /**< the highest */
	int64_t skipped_to;  /**< the writer has nothing between this change and the previous one */
	void *user;          /**< the command's */
	struct source *next; /**< all sources, the newest first */
	int role;            /**< the command's; 0 at first */
	uint64_t last_entry; /**< the command's: see tap_may_forget() */
	int64_t number_offset; /**< a stream's number minus its writer's own, at the last change */
	int64_t in_step_seq;   /**< the writer has not skipped ahead in front of this number */
	int64_t arrived_seq; /**< the latest change that a reader has got, by its original number, */
	enum apus_arrival arrival; /**< and how it came */
	/* Private. */
	struct sequencer sequencer;
	struct recorded_origin *recorded;
	int64_t release_ns; /* monotonic: when the changes that the sequencer holds stop waiting */
	int64_t forget_ns;  /* monotonic: until then, an ended source may still get changes */
	struct source *next_pending;
	struct subscription *home, *former_home;
	struct subscription *carrier; /* has had the first change of a feed */
	int64_t fetch_end_ns;         /* monotonic; 0 before the first fetch */
	bool is_fetching, has_hash;
	bool awaits_change;   /* under the lock: its first change starts a second fetch */
	bool has_sent;        /* under the lock */
	bool has_begun;       /* on_source has seen it; written under the lock */
	bool heeds_home_only; /* under the lock */
	bool is_of_fast_dds;
	bool has_dialect; /* its samples may need a conversion, which takes the type */
	uint8_t hash[APUS_TYPE_HASH_BYTES];
};

struct tap_handler {
	/** Sees every graph event, and says whether a remote writer is to be followed. */
	bool (*on_event)(void *user, const struct apus_graph_event *event);
	/** May be NULL. A source has ended: the event is its departure or its change of QoS. */
	void (*on_end)(void *user, struct source *source, const struct apus_graph_event *event);
	void (*on_sample)(void *user, struct source *source, const struct apus_raw_sample *sample);
	/** As in struct apus_raw_handler; tap_resume() asks for what was refused. */
	bool (*has_room)(void *user);
	/** Called by tap_poll() without the lock, once a source has its reader and its type. */
	void (*on_source)(void *user, struct source *source);
	void *user;
	/** Gets the changes of streams and stores under their original identities, with their enum
	 *  apus_feed_tag and with duplicates. NULL: on_sample gets each of them once. */
	void (*on_original)(void *user, struct source *source, const struct apus_raw_sample *sample,
			    unsigned tag);
	/** May be NULL. True exempts a topic from the filter. Called as on_source. */
	bool (*is_unfiltered)(void *user, const char *topic);
};

struct tap_options {
	struct catalog *catalog;
	const char *filter; /**< NULL: none */
	const struct option_list *parameters;
	uint32_t max_sample_bytes; /**< 0: as the settings say */
	uint8_t max_durability;    /**< the most that a reader requests */
	int64_t type_wait_ns;      /**< how long a writer may take to provide its type */
	bool has_servers;          /**< writers may be found through Discovery Servers */
	bool defers_acks;          /**< see tap_mark() */
	/** For the sake of order, on_sample may follow the acknowledgement of a writer's own reader, and the changes
	 *  of an ordered publisher wait for each other. */
	bool may_delay;
	/** The readers are best effort. Those that fetch a history are reliable, and hold no Apus writer back. */
	bool spares_writers;
};

/** What was missed on one topic. */
struct tap_losses {
	struct apus_raw_losses reader;
	bool unsubscribed; /**< a reader could not be created, so nothing was counted */
};

/** Starts to follow the domain. The arguments are borrowed. Returns an exit code. */
int tap_create(struct apus_participant *participant, const struct tap_options *options,
	       const struct tap_handler *handler, struct tap **tap_out);
/** Ends all callbacks. The sources and the losses stay. */
void tap_stop(struct tap *tap);
/** Stops and frees the tap with its sources. NULL is allowed. */
void tap_destroy(struct tap *tap);

int tap_fd(const struct tap *tap);
/** Makes tap_fd() readable. Any thread, with or without the lock. */
void tap_wake(struct tap *tap);
/** Finds the types of new sources, and subscribes to them. Waits a few milliseconds at most. */
void tap_poll(struct tap *tap);
/** Asks all writers for what has_room refused. The thread of tap_poll() only. */
void tap_resume(struct tap *tap);
/** With defers_acks: marks the changes so far. tap_fd() becomes readable at the next one. The thread
 *  of tap_poll() only, as for the next four calls. */
void tap_mark(struct tap *tap);
/** Takes the marks off the sources whose types are still not settled. Returns false if there is none.
 *  The caller keeps their changes until they are `resolved`. Does not wait. */
bool tap_hold_untyped(struct tap *tap);
/** Acknowledges the marked changes. */
void tap_acknowledge(struct tap *tap);
/** Acknowledges no further change of a source. */
void tap_reject(struct tap *tap, const struct source *source);
/** As apus_raw_reader_lease_left(). */
int64_t tap_lease_left(const struct source *source);
/** Waits until the type of a source is settled. Any other thread, without the lock. */
void tap_await_type(struct tap *tap, const struct source *source);

void tap_lock(struct tap *tap);
void tap_unlock(struct tap *tap);
/** The newest source. Under the lock. */
struct source *tap_sources(const struct tap *tap);
/** The newest source of a writer, or NULL. Under the lock. */
struct source *tap_find(struct tap *tap, const struct apus_guid *writer);
/** Frees the sources that have ended, are resolved, and that `is_done` names. Under the lock. */
void tap_forget(struct tap *tap, bool (*is_done)(void *user, struct source *source), void *user);
/** For `is_done` in a command that queues changes, and keeps the count up to a source's latest one in
 *  `last_entry`: whether the queue is past that one, and no further change is to be expected. */
bool tap_may_forget(const struct source *source, uint64_t consumed_count);

/** The losses of a topic, or of all topics if it is NULL. The thread of tap_poll() only. */
struct tap_losses tap_losses(struct tap *tap, const char *topic);
/**
 * Prints the total of the losses and their remedy on stderr, after tap_stop(). Returns an exit code:
 * a limit of the command's own that cost samples is a failure.
 */
int tap_report_losses(struct tap *tap);

#endif
