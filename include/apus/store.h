/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal: this header serves the store. Applications do not need it.
 *
 * What a durability service such as `apus store` is built from: raw readers that acknowledge after a
 * commit, and feeds, which give stored changes to one reader under their original identities.
 */
#ifndef APUS_STORE_H
#define APUS_STORE_H

#include <apus/identity.h>
#include <apus/raw.h>
#include <apus/request.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- acknowledging after a commit ----
 * A raw reader with the option `defers_acks` acknowledges only when it is told to. It announces its
 * max_sample_bytes, for apus_writer_wait_stored(). Writers of its own worker do not wait. */

/** Marks the changes that has_room has accepted so far. NULL is allowed. Any thread. */
APUS_API void apus_raw_reader_mark(struct apus_raw_reader *reader);
/** Takes the marks off one writer's changes, until the next call above. NULL is allowed. Any thread. */
APUS_API void apus_raw_reader_unmark(struct apus_raw_reader *reader,
				     const struct apus_guid *writer);
/** Acknowledges the marked changes. NULL is allowed. Any thread. */
APUS_API void apus_raw_reader_acknowledge(struct apus_raw_reader *reader);
/** Acknowledges no further change of a writer while its match lasts. NULL is allowed. Any thread. */
APUS_API void apus_raw_reader_reject(struct apus_raw_reader *reader,
				     const struct apus_guid *writer);
/** Gives the time until a writer's liveliness lease ends at a reader that defers: negative once it has
 *  ended, and APUS_INFINITE_NS without a lease or a match. Returns 0, APUS_EINVAL or APUS_ECLOSED. Any thread. */
APUS_API int apus_raw_reader_lease_left(struct apus_raw_reader *reader,
					const struct apus_guid *writer, int64_t *left_ns_out);

/** Gives the original identity of a change, and returns its enum apus_feed_tag, or 0 for a plain change.
 *  The changes of a stream's writer have APUS_FEED_NEXT. Call it inside on_sample, with that pointer. */
APUS_API unsigned apus_raw_sample_origin(const struct apus_raw_sample *sample,
					 struct apus_sample_identity *identity_out);
/** The sequence number of the writer's previous change for this reader. The numbers between the two were
 *  for other readers, as when a watch list grows. Returns 0 if one of them may be lost, or if the writer is
 *  not Apus. Call it inside on_sample, with that pointer. */
APUS_API int64_t apus_raw_sample_previous(const struct apus_raw_sample *sample);

/** What the arrival of a change says about the time of its write. */
enum apus_arrival {
	APUS_ARRIVAL_AWAITED, /**< the reader knew of it: it is history or a repair, or had to wait */
	APUS_ARRIVAL_PUSHED, /**< it is live, unless its writer is still sending the history */
	APUS_ARRIVAL_LIVE,
};

/** For a reader that defers. Call it inside on_sample, with that pointer. NULL gives APUS_ARRIVAL_AWAITED. */
APUS_API enum apus_arrival apus_raw_sample_arrival(const struct apus_raw_sample *sample);
/** The GUID of a writer's stream, or else its own. Call it as apus_endpoint_info_data(). */
APUS_API struct apus_guid apus_endpoint_info_origin(const struct apus_endpoint_info *info);

/** A remote participant's life before its latest discovery, by its own wall clock. Both ends are INT64_MAX if
 *  that clock is not known. `last_ns` is INT64_MIN if it had no TRANSIENT or PERSISTENT writer until then. */
struct apus_unseen_time {
	int64_t first_ns, last_ns;
	int64_t offset_ns; /**< this host's clock is at most so far ahead of that one; 0: not known */
};

/** Call it as apus_participant_info_process(), for the participant of an endpoint's event. It cannot fail. */
APUS_API struct apus_unseen_time
apus_participant_info_unseen(const struct apus_participant_info *info);

/* ---- questions to a store ---- */

/** In a store's participant USER_DATA, followed by 16 hex digits that name its file. Such a store
 *  answers questions, and exchanges samples with other stores. */
#define APUS_STORE_FILE_KEY "apus.store="

enum apus_store_question {
	/** Of a reader: 1 once it has been served, 0 if the store has nothing of its topic. The
	 *  question's detail is the reader's count of additions to its watch list. */
	APUS_STORE_HAS_SERVED = 1,
	/** Of a stream's writer: the highest stored number. The detail is new for each call. */
	APUS_STORE_LAST_NUMBER = 2,
	/** Of a stream's writer: a number that the store has with another sample. */
	APUS_STORE_CONFLICT = 3,
};

/** Returns the answer, or a negative number to be asked again. It runs as a graph watch's callback. */
typedef int64_t apus_store_answer_fn(void *user, enum apus_store_question question,
				     const struct apus_guid *endpoint, uint64_t detail);
/** Sets or, with NULL, removes the callback. Returns 0, APUS_EINVAL or APUS_ECLOSED. Any thread. */
APUS_API int apus_store_set_answers(struct apus_participant *participant,
				    apus_store_answer_fn *answer, void *user);
/** Sends a writer the answer to APUS_STORE_CONFLICT unasked. The network may lose it.
 *  Returns 0, APUS_EINVAL or APUS_ECLOSED. Any thread, but not in a callback. */
APUS_API int apus_store_report_conflict(struct apus_participant *participant,
					const struct apus_guid *writer, int64_t number);

/**
 * Stops all work of the participant while `wait` runs, which must not call Apus. To its peers it is a
 * stopped process, so they do without it when its lease ends. A store calls this while its disk hangs.
 * Returns 0, APUS_EINVAL or APUS_ECLOSED. Any thread, but not in a callback.
 */
APUS_API int apus_store_suspend(struct apus_participant *participant, void (*wait)(void *user),
				void *user);

/* ---- types ---- */

/** True if two TypeInformations name the same complete type, whatever dependencies they list. They are borrowed,
 *  and may be untrusted; one that is empty or malformed names no type. Any thread. */
APUS_API bool apus_store_same_type(struct apus_bytes information, struct apus_bytes other);

/* ---- key hashes ---- */

/** Computes the `hash` of apus_raw_key() alone, which is several times faster. */
struct apus_key_hasher;

/** Borrows a keyed type. Returns 0, APUS_EINVAL, APUS_ELIMIT (the key exceeds 1,024 bytes) or APUS_ENOMEM.
 *  Any thread. */
APUS_API int apus_key_hasher_create(const struct apus_type *type,
				    struct apus_key_hasher **hasher_out);
/** Frees a hasher that no thread uses. NULL is allowed. */
APUS_API void apus_key_hasher_destroy(struct apus_key_hasher *hasher);
/** Returns 0 or an error of apus_raw_key(). Any thread; does not block or allocate. */
APUS_API int apus_key_hasher_hash(const struct apus_key_hasher *hasher,
				  const struct apus_raw_sample *sample,
				  uint8_t hash_out[APUS_KEY_HASH_BYTES]);

/* ---- counters ---- */

/** The counters whose names start with "store.". */
enum apus_store_counter {
	APUS_STORE_CAUGHT_UP,
	APUS_STORE_PEERS,
	APUS_STORE_DAMAGED,
	APUS_STORE_DIFFERENCES,
	APUS_STORE_WAL_BYTES,
};

/** Sets a counter. The participant reports these counters from the first call on. Returns 0 or APUS_EINVAL.
 *  One thread at a time; does not block. */
APUS_API int apus_store_set_counter(struct apus_participant *participant,
				    enum apus_store_counter counter, uint64_t value);

/* ---- feeds ---- */

/** How many other writers of its instance a stored value can name. */
#define APUS_FEED_HEARD_MAX 4

/** What a change of a feed means. The tags up to APUS_FEED_CAUGHT_UP, and those from APUS_FEED_REPEATS
 *  to just below APUS_FEED_VALUE, are notes, which use only `writer`, `seq` and `source_time_ns`. */
enum apus_feed_tag {
	/** Plus an index below APUS_FEED_HEARD_MAX: the store had heard `writer` up to `seq` when it
	 *  got the values that follow. Each index holds until it is sent again. */
	APUS_FEED_HEARD = 1,
	APUS_FEED_REMOVED = 5,   /**< retention has removed that writer's changes up to this one */
	APUS_FEED_PROGRESS = 6,  /**< this is the last change that the store has of that writer */
	APUS_FEED_CAUGHT_UP = 7, /**< request number `seq` has had all that is stored */
	APUS_FEED_NEXT = 8,      /**< for a resuming reader; skipped sequence numbers are lost */
	APUS_FEED_LATER = 9,     /**< the same, where the QoS explains skipped numbers */
	APUS_FEED_REPEATS = 10,  /**< the values that follow are those of keys that it has added */
	APUS_FEED_STANDBY = 11,  /**< as APUS_FEED_NEXT, for a change that lost to the owner's */
	APUS_FEED_LACKS = 12,    /**< the request names this change, and the store ends before it */
	APUS_FEED_RESTORED = 13, /**< the file was restored from a backup before this change came */
	APUS_FEED_STANDBY_LATER = 14, /**< APUS_FEED_STANDBY in place of APUS_FEED_LATER */
	APUS_FEED_PRIVATE = 16,       /**< the first of the notes that only stores exchange */
	/** For readers that answer apus_feed_holdings(). It precedes each of the next seven notes, and
	 *  gives the first change of the range that such a note ends. If it names a sample that
	 *  disposes, the dispose was a later change. */
	APUS_FEED_OPERAND = 28,
	APUS_FEED_COVERED = 15, /**< the feed has sent all of the range that the reader is owed */
	/** The values of the range have replaced APUS_FEED_HEARD. For a resuming reader, the operand has
	 *  replaced this value. */
	APUS_FEED_REPLACES = 27,
	APUS_FEED_MISSING = 29,        /**< the range exists, but the store cannot supply it */
	APUS_FEED_MISSING_VALUES = 24, /**< the same for KEEP_LAST values, which may yet come */
	APUS_FEED_UNSUITED = 30,       /**< its type or QoS does not match the reader's */
	APUS_FEED_PRECEDES = 31,       /**< this writer had ended when the operand's writer began */
	/** APUS_FEED_REMOVED for other readers. The operand's `seq` counts the topic's stores. */
	APUS_FEED_HORIZON = 26,
	/** For the same readers, without an operand. `seq` has a bit for each enum apus_feed_doubt. */
	APUS_FEED_DOUBTS = 25,
	/** The same. The store has removed a change of that writer and time. `seq` is an enum apus_feed_reach. */
	APUS_FEED_UNSENT = 23,
	APUS_FEED_SERVED = 22, /**< the reader is owed no more of that writer up to that time */
	/** For other readers. Add the number of APUS_FEED_HEARD indices that apply, and flags: */
	APUS_FEED_VALUE = 32,
	APUS_FEED_FLAG_EVENT = 8, /**< it is never delivered twice, not even to restore the order */
	APUS_FEED_FLAG_LIVE = 16, /**< its writer is alive, and sends the value itself */
};

/** In the `depth` of a feed, which has KEEP_ALL: it leaves the filtering to its reader. */
#define APUS_FEED_UNFILTERED 2

/** Why a store cannot vouch for the state that a reader ends with. */
enum apus_feed_doubt {
	APUS_FEED_DOUBTS_ORDER, /**< source times contradict the order in which it heard two writers */
	APUS_FEED_DOUBTS_VALUE, /**< a change that it has missed may have replaced or ended a value */
	APUS_FEED_DOUBTS_WRITER, /**< it has removed the change that replaced a live writer's value */
	APUS_FEED_DOUBTS_RACE, /**< of concurrent writers; in old files only, and readers ignore it */
	APUS_FEED_DOUBTS_KEY,     /**< it could not tell the instances apart */
	APUS_FEED_DOUBTS_VERSION, /**< it has values of a type or QoS that the reader does not match */
	APUS_FEED_DOUBTS_DEPTH, /**< it has copied samples from a store that keeps only the last ones */
	APUS_FEED_DOUBTS_STREAM, /**< two partitions have different streams of one name */
	APUS_FEED_DOUBT_COUNT,
};

/** How long a store has seen a reader beside a writer, up to the writer's end. A filtered reader cannot tell
 *  by itself whether it was owed the changes that it lacks. */
enum apus_feed_reach {
	APUS_FEED_REACH_NONE = 1,
	APUS_FEED_REACH_BRIEF, /**< all the time, but the writer may have left before they matched */
	APUS_FEED_REACH_LONG,
};

/** The `seq` of an APUS_FEED_LACKS whose `writer` is all zero. It says what a resuming reader has missed. */
enum apus_feed_lack {
	APUS_FEED_LACKS_DISPOSE = 1, /**< a dispose that the store no longer keeps */
	APUS_FEED_LACKS_VALUE = 2, /**< a value that came after the reader had passed its number */
};

/**
 * Creates a writer with a `sole_reader` that keeps a sample only until it is acknowledged, whatever
 * durability it offers. Write once apus_writer_matched() is 1. Other Apus readers do not match it.
 * The GUID of another store's participant stands for that store's reliable readers.
 * It copies `user_data`, its USER_DATA.
 */
APUS_API int apus_feed_new(struct apus_participant *participant,
			   const struct apus_endpoint_options *options,
			   const struct apus_guid *reader, struct apus_bytes user_data,
			   struct apus_writer **feed_out);
/** As apus_write_raw(), with the sample's `writer` and `seq` as its original identity. */
APUS_API int apus_feed_write(struct apus_writer *feed, const struct apus_raw_sample *sample,
			     unsigned tag);
/** True if a reader understands apus_feed_write(). Others get apus_write_raw(). Call it as
 *  apus_endpoint_info_data(). */
APUS_API bool apus_endpoint_info_takes_identities(const struct apus_endpoint_info *info);
/** True for a feed that names a reader outside that participant. Call it as apus_endpoint_info_data(). */
APUS_API bool apus_endpoint_info_feeds_another(const struct apus_endpoint_info *info,
					       const struct apus_guid *participant);
/** An SQL expression for the keys whose values a reader with a watch list awaits; "" if there are none.
 *  `*additions_out` grows each time it adds keys. Call it as apus_endpoint_info_data(). */
APUS_API const char *apus_endpoint_info_added_keys(const struct apus_endpoint_info *info,
						   uint64_t *additions_out);

/** Changes of a writer or a stream that a reader has. Both ends belong to the range. An entry with negative
 *  ends says when the origin first and last became an instance's latest writer, on a count that falls. */
struct apus_feed_range {
	struct apus_guid origin;
	int64_t first, last;
	int64_t time_ns; /**< the latest source time that the reader has of the origin */
};

/**
 * Asks a feed's reader what it has. Call it until it returns the number of ranges; the next call asks anew.
 * The ranges belong to the feed, and are valid until that call. The reader may have more than it says.
 * Fails with APUS_EAGAIN until the answer is whole, APUS_ENOTSUP for a reader of another
 * vendor, APUS_EINVAL, APUS_ENOMEM or APUS_ECLOSED. Does not block. One thread for each feed.
 */
APUS_API int apus_feed_holdings(struct apus_writer *feed,
				const struct apus_feed_range **ranges_out);

/** The most writers that a request names. apus_feed_holdings() gives all. */
#define APUS_FEED_REQUEST_WRITERS 160

/** What a resuming reader wants. The reader drops what it gets beyond that. */
struct apus_feed_request {
	uint32_t number; /**< grows with each request */
	bool is_open;    /**< false: the reader is live, and wants only APUS_FEED_PROGRESS */
	/** Where other writers start. INT64_MIN: at their oldest change. INT64_MAX: nowhere, because
	 *  an ordinary reader asks for the holes of its streams. */
	int64_t time_ns;
	uint32_t count;
	/** What it has. If a reader that resumes begins with the number 0, it wants only that stream. */
	struct apus_sample_identity last[APUS_FEED_REQUEST_WRITERS];
};

/** Reads a reader's GROUP_DATA. Returns false if the reader does not resume. Any thread, also inside
 *  the callback of a graph watch. */
APUS_API bool apus_feed_request_read(struct apus_bytes group_data,
				     struct apus_feed_request *request_out);

#ifdef __cplusplus
}
#endif

#endif
