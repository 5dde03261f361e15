/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The durability service: what its parts share.
 *
 *     library's threads -> intake.c -> keeper.c -> the file -> scheduler.c -> readers
 *                                                            -> mirror.c  -> other stores
 *
 * The library's threads only queue changes and note readers, under the tap's lock. The main thread does
 * all else, and owns the file. It commits what has queued up as one group, and then acknowledges it.
 */
#ifndef APUS_STORE_SERVICE_H
#define APUS_STORE_SERVICE_H

#include <pthread.h>
#include <semaphore.h>
#include <time.h>

#include <apus/stream.h>

#include "toolkit/capture/tap.h"
#include "toolkit/common/topics.h"
#include "store/database/database.h"
#include "store/ingest/queue.h"

#define NS_PER_MS INT64_C(1000000)
/** After a start, the store first finds out which writers and other stores are alive. */
#define DISCOVERY_NS (1000 * NS_PER_MS)
/** A sample that took longer than this has come from a history. */
#define LATE_NS (100 * NS_PER_MS)
/** Discovery, queues and repairs can put one of two running writers this far behind the other. */
#define QUEUED_NS (1000 * NS_PER_MS)
/** The entries of store->recent. */
#define STORE_RECENT 131072

/** A value that another writer's change with an older source time has replaced. */
struct contest {
	const struct topic_version *version; /**< NULL: there is none */
	struct apus_sample_identity displaced;
	int64_t source_time_ns;
	uint8_t instance[APUS_KEY_HASH_BYTES];
};

/** The contests that wait, of two periods. */
struct contests {
	struct mcap_buffer older, newer;
	int64_t due_ns; /**< monotonic: the end of the newer period */
};

/** What the main thread knows about a writer, in source->user. Times are monotonic. */
struct writer_state {
	struct topic_version *version; /**< NULL before its first change */
	const struct apus_type *key_type;
	int64_t first_seq; /**< a stream's writer has written all numbers from here on; 0: none */
	struct apus_sample_identity last; /**< its latest change */
	int64_t heard_wall_ns;            /**< when that came */
	int64_t alive_wall_ns;            /**< its liveliness lease lasts until then, */
	uint64_t alive_group;             /**< as of this group */
	int64_t ended_wall_ns;
	struct apus_range
		late; /**< the lowest and highest number that have filled a hole in this commit; 0: none */
	int64_t known_seq;     /**< the file had its changes up to here when it appeared */
	int64_t elsewhere_seq; /**< the same for its stream in the other places of its partitions */
	int64_t appeared_wall_ns;
	int64_t follows_wall_ns; /**< see follows_ns(); 0: not known yet */
	int64_t offset_ns;       /**< turns its source times into the store's wall clock */
	int64_t written_wall_ns; /**< of the present change; INT64_MAX: its arrival counts */
	int64_t deferred_seq;    /**< its changes up to here have waited for their type, */
	struct apus_range deferred_logical_times; /**< and came in these logical times */
	struct apus_range
		skipped;        /**< covers the numbers that it has settled without sending them */
	struct contest contest; /**< that the present change has caused */
	struct apus_sample_identity
		overtaker;   /**< of the present change, if that is out of order; seq 0: none */
	int64_t copied_rows; /**< of another store, since its MIRROR_ANSWER */
	/* What another store has said about the rows that follow. */
	int64_t stored_ns;                     /**< when it got them; 0: it does not say */
	struct heard replaced;                 /**< the `heard` of the next row */
	struct apus_sample_identity announced; /**< by MIRROR_LARGE; seq 0: none */
	struct writer_state *next_unsaved;
	bool is_unsaved, warned;
	bool has_new_keyless; /**< the open transaction has a change without a known key */
	bool is_guess;        /**< key_type has yet to fit a sample */
	bool has_skipped;     /**< the store or the writer has left out the last number */
	bool has_outdated; /**< its history has had a logged row that was older than the latest */
	bool is_past_history; /**< it has sent a change that it wrote after its discovery */
	int64_t ended_ns;     /**< when it left; 0: it has not */
	int64_t silent_ns;    /**< a reader that joined after this may have had nothing from it */
	int64_t contested_id; /**< its first row that has followed another writer's; 0: none is new */
	/* Under the tap's lock: what a stream's writer may ask. */
	int64_t conflict; /**< a number that the store has with another sample; 0: none */
	uint64_t asked, answered;
	int64_t stored_seq;
};

/** health.c's. Times are monotonic unless their names say otherwise. */
struct health {
	struct audit audit;
	int64_t audit_ns, report_ns;
	int64_t saved_wall_ns; /**< file.met_ns on the disk */
	int64_t parted_wall_ns,
		back_wall_ns; /**< the start and the end of the last long time without other stores */
	int64_t warned_wall_ns; /**< the back_wall_ns of the last warning */
	uint64_t differences;
	unsigned caught_up_peers; /**< with which it has caught up */
};

struct store {
	struct apus_participant *participant;
	struct apus_config *config; /**< its filter.* limits apply to the keys that readers add */
	struct database database;
	struct tap *tap;
	struct catalog *catalog;
	uint32_t depth; /**< 0: as each writer's history says */
	int64_t started_wall_ns;
	int64_t started_logical_time; /**< the file's highest then */
	int64_t polled_wall_ns;
	struct apus_range pause; /**< wall clock: the last time in which the store stood still */
	int64_t started_id;      /**< the last row at the start */
	int64_t discovered_ns; /**< monotonic: by then the store knows which writers are alive; 0: new file */
	int64_t mature_ns;    /**< monotonic: by then it knows the other stores */
	struct topics topics; /**< under the tap's lock */
	bool is_verbose, is_stopping;
	struct tap_options tap_options;
	struct tap_handler handler;
	struct apus_guid guid;
	uint64_t *recent;             /**< conflict.c's */
	int64_t exchanges;            /**< mirror.c's */
	bool has_outlived;            /**< mirror.c's: a store without a gap has left in this run */
	uint64_t groups;              /**< that have been committed */
	struct writer_state *unsaved; /**< keeper.c's */
	struct queue group, held;     /**< intake.c's, as are the next three */
	int64_t maintain_ns, forget_ns;
	int64_t maintained_id;
	int64_t busy_until_ns; /**< a commit was so recent that the next is likely */
	int64_t group_rows;    /**< of the last commit with changes */
	struct health health;
	struct contests contests;
	bool has_new_doubts; /**< a version has */
	/* Under the tap's lock. */
	struct queue incoming;
	size_t held_bytes;
	bool has_refused;
	struct client *clients;
	struct peer *peers;
	bool has_question;
};

static inline int64_t wall_now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * 1000 * NS_PER_MS + now.tv_nsec;
}

/** True if a source time precedes another by more than a margin. Either may be any number. */
static inline bool is_clearly_before(int64_t time_ns, int64_t other_ns, int64_t margin_ns)
{
	return time_ns < other_ns && (uint64_t)other_ns - (uint64_t)time_ns > (uint64_t)margin_ns;
}

/* service.c */

/** Room for store_file_tag(). */
#define STORE_TAG_BYTES 32
/** The text that the participant's USER_DATA must contain. The database must be open. */
void store_file_tag(const struct store *store, char text_out[STORE_TAG_BYTES]);
/** Starts to serve. The caller has set the participant, the database and the options. Returns an exit code. */
int store_start(struct store *store, uint32_t max_sample_bytes, bool has_servers);
/** Does what is due. Returns when to call again, unless tap_fd() is readable before. */
int64_t store_poll(struct store *store);
/** Commits the rest, and frees what store_start() has made. Returns an exit code. */
int store_stop(struct store *store);

/* intake.c: callbacks for the tap. */
void intake_on_sample(void *store, struct source *source, const struct apus_raw_sample *sample);
void intake_on_original(void *store, struct source *source, const struct apus_raw_sample *sample,
			unsigned tag);
void intake_on_end(void *store, struct source *source, const struct apus_graph_event *event);
bool intake_has_room(void *store);
/** Commits and acknowledges one group. Returns when it is due again without a new change. */
int64_t intake_poll(struct store *store);
/** The rows of a feed's next step: few while writers wait for confirmations, yet more than they add. */
uint32_t intake_step_rows(const struct store *store);
/** Commits between two steps of a feed, if changes wait. */
void intake_interpose(struct store *store);
/** In the tag of a stream's change: its writer has written all numbers since its previous change. */
#define INTAKE_IN_STEP 0x10000
/** The tag of a writer's change has its enum apus_arrival times this. */
#define INTAKE_ARRIVAL 0x20000

/* health.c */

/** Verifies a part of the file, and reports the store's state. Returns when it is due again. */
int64_t health_poll(struct store *store);
/** Notes in the open transaction that the store is in touch with others, if it is. */
void health_note_contact(struct store *store);
/** Takes the time of the newest dispose that another store has forgotten; 0 if it does not say.
 *  Returns true if this store has been away since before that dispose. */
bool health_compare_disposes(struct store *store, int64_t forgotten_wall_ns);
/** Warns, once for an absence, that no store can tell which instances have ended meanwhile. */
void health_warn_of_disposes(struct store *store);
/** Another store has removed rows up to that source time which this one lacks. Warns if it has older ones. */
void health_note_removals(struct store *store, struct topic_version *version, int64_t time_ns);

/* watchdog.c */

struct watchdog {
	struct store *store;
	int64_t hung_call;
	pthread_t thread;
	sem_t stop;
};

/** Starts a thread, once the store has its participant. Returns an exit code. */
int watchdog_start(struct watchdog *watchdog, struct store *store);
void watchdog_stop(struct watchdog *watchdog);

/* doubts.c */

/** Has only the running readers told. The file stays as it is. */
void doubts_tell_running(struct store *store, struct topic_version *version,
			 enum apus_feed_doubt cause);
/** Adds a doubt to the file, and has the running readers told. Returns true if it is news. */
bool doubts_raise(struct store *store, struct topic_version *version, enum apus_feed_doubt cause,
		  const struct apus_guid *origin, struct apus_range range);
/** Raises APUS_FEED_DOUBTS_VALUE for the logged rows in front of a source time. */
void doubts_raise_before(struct store *store, struct topic_version *version, int64_t time_ns);
/** Adds APUS_FEED_DOUBTS_KEY to a place's values, which outlast a logged change without a known key. */
void doubts_add_to_values(struct database *d, const struct topic_version *version);

/* ended.c */

/** True if a value is its instance's latest, and a dispose up to that time may have ended it. */
bool ended_is_possible(struct database *d, const struct topic_version *version,
		       const struct row *value, int64_t forgotten_wall_ns);
/** True if a dispose that the file no longer has must have ended such a value of another store. */
bool ended_is_proven(struct database *d, const struct topic_version *version,
		     const struct row *value);
/** Keeps a dispose of which the store knows only the key hash, in the open transaction. */
void ended_keep_hash(struct store *store, const struct source *source, struct row *dispose);
/** Completes such a dispose if a sample has its key, before that sample is stored. */
void ended_add_key(struct store *store, const struct source *source,
		   const struct apus_raw_sample *sample);

/* keeper.c */

/** Notes that a writer has appeared. */
void keeper_begin(struct store *store, struct source *source);
/** Notes the logical time of a change that waits for its type, since later writers may be stored first. */
void keeper_defer(struct store *store, struct source *source, const struct apus_raw_sample *sample);
/** Stores a change in the open transaction. The tag of another store is an enum mirror_tag. */
void keeper_keep(struct store *store, struct source *source, const struct apus_raw_sample *sample,
		 unsigned tag);
/** Notes that a writer has left, after `silent_ns`. */
void keeper_end(struct store *store, struct source *source, int64_t silent_ns);
/** Tells the scheduler of the writers that have changed, before the commit. */
void keeper_save(struct store *store);

/* order.c */

/** The next source of an origin behind `after`, or the newest for NULL. Takes the lock. */
const struct source *keeper_next(struct store *store, const struct apus_guid *origin,
				 const struct source *after);
/** A live source of an origin, or the one that left last; NULL if all have long left. */
const struct source *keeper_find(struct store *store, const struct apus_guid *writer);
/** True for such a source whose departure has not been committed. */
bool keeper_is_live(const struct source *source);
/** Reports its conflict to each refused writer again, since the network may have lost the report. */
void keeper_repeat_conflicts(struct store *store);
/** True if its liveliness lease also lasts beyond an instant. */
bool keeper_is_alive(struct store *store, const struct source *source, int64_t wall_ns);
/** Sets the writer's `written_wall_ns` for its next change. */
void order_date(struct store *store, const struct source *source,
		const struct apus_raw_sample *change, enum apus_arrival arrival);
/** Sets a row's `heard` and flags. Returns false for a value that a later one has replaced. */
bool order_row(struct store *store, const struct source *source, struct row *row);

/* contest.c: all need an open transaction. */

/** Has the other stores asked for a value that a change with that source time has displaced. */
void contest_add(struct store *store, const struct contest *contest, int64_t source_time_ns);
/** Decides on the contests that have waited, or on all if the store is stopping. */
void contest_review(struct store *store);

/** conflict.c: remembers a change of a stream. Returns true if its number has another change. */
bool conflict_find(struct store *store, const struct writer_state *writer, struct origin *edited,
		   const struct apus_raw_sample *change, bool is_held);

/* scheduler.c */

/** Notes that a durable reader has appeared, changed or left. Under the lock. */
void scheduler_on_reader(struct store *store, const struct apus_graph_event *event);
/** Has the readers of a topic served again: a writer has left, or has `contested_id` or `late`. */
void scheduler_on_writer(struct store *store, const struct writer_state *writer);
/** Answers APUS_STORE_HAS_SERVED. Under the lock. */
int64_t scheduler_has_served(struct store *store, const struct apus_guid *reader,
			     uint64_t additions);
/** Advances all deliveries without blocking. Returns when it is due again. */
int64_t scheduler_poll(struct store *store);
/** Deletes the feeds and forgets the readers, once the tap has stopped. */
void scheduler_fini(struct store *store);

#endif
