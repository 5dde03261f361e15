/* SPDX-License-Identifier: Apache-2.0 */
/* What a reader and its matches keep for TRANSIENT and PERSISTENT topics; see durable.h. */
#ifndef APUS_DATAPLANE_READER_DURABLE_STATE_H
#define APUS_DATAPLANE_READER_DURABLE_STATE_H

#include <apus/store.h>

#include "base/clock.h"
#include "base/guid.h"
#include "base/shared/ranges.h"

/** A waiting reader checks far more often. After a pause this long, its process has been stopped. */
#define APUS_DP_STOPPED_NS (1500 * APUS_NS_PER_MS)

/** A writer's changes up to a sequence number. */
struct apus_dp_version {
	uint64_t writer; /* a hash of its GUID */
	uint64_t seq : 60;
	uint64_t is_notice : 1; /* the reader has no value of this writer for the instance */
	uint64_t is_end : 1;    /* it has left the instance disposed */
	uint64_t is_stored : 1; /* a store has sent these changes, or a value that replaces them */
	uint64_t is_received : 1; /* the reader has had the change `seq` itself */
};

/** The note of a removal at which a feed waits; see horizon.c. */
struct apus_dp_horizon {
	int64_t time_ns;
	apus_seq seq;           /* 0: the feed does not wait */
	struct apus_mono since; /* its first such note that the reader had not reached; 0: none */
};

/** A writer or feed whose changes are merged; see resume.h. */
struct apus_dp_merge_source {
	/* Its latest change. A live writer has its origin here from the match on. */
	struct apus_sample_identity offered;
	apus_seq offered_seq; /* the sender's own sequence number of that change */
	int64_t newest_ns;    /* the latest source time of a feed's changes */
	struct apus_mono heard_at;
	struct apus_mono woke_at; /* the end of its last long pause */
	uint32_t answered; /* the request for which a feed has sent all that it has; 0: none */
	bool is_blocked;   /* the reader refuses `offered` until earlier changes have come */
	bool is_silent;    /* the reader has waited for this writer in vain */
	bool lacks_votes; /* a feed has sent its first changes to an earlier match; see confirm.c */
	bool lacks_position, has_warned;
};

/** The changes that a writer has had to hold back; see backlog.c. */
struct apus_dp_backlog {
	int64_t time_ns;   /* when the one that it offered last was written; 0: it has no backlog */
	int64_t offset_ns; /* corrects its source times */
	apus_seq seq;      /* of that change */
	uint32_t count;    /* the most that are left */
	uint32_t yields;   /* how many of them have waited for another writer */
};

struct apus_dp_durable_match {
	bool is_on;      /* its changes go through durable.h */
	bool is_stored;  /* the writer is TRANSIENT or PERSISTENT */
	bool has_values; /* and the reader wants the values of stores */
	bool expires;    /* the writer has a lifespan */
	bool is_feed;
	bool is_log;        /* a feed that answers requests */
	bool is_stream;     /* a live writer of a stream */
	bool is_refreshed;  /* by the present snapshot, so it has its own strength again */
	bool repeats;       /* see APUS_FEED_REPEATS */
	bool owes_values;   /* of the keys on the reader's watch list */
	bool owes_answer;   /* this writer has yet to tell `shed` */
	bool is_checked;    /* see apus_dp_catchup_check_history() */
	bool was_held;      /* catchup.c has refused a change of this live writer */
	bool is_ending;     /* the match is being removed */
	bool is_unfinished; /* the end of this feed's round has yet to come */
	bool has_broken;    /* this feed has ended with samples on their way */
	bool is_spare;      /* another store has served the reader beside this feed */
	uint32_t store_id;  /* of a feed; see apus_dp_stores */
	apus_seq shed;      /* the highest number that this writer has left to its stores */
	apus_seq known;     /* the highest number that the reader had of it before this match */
	struct apus_range
		awaited; /* spans the stored copies that the reader has left to this writer */
	struct apus_sample_identity operand; /* of a feed's next note */
	struct apus_dp_horizon horizon;
	struct apus_dp_backlog backlog;
	union {
		struct apus_dp_version heard[APUS_FEED_HEARD_MAX]; /* of a feed of values */
		struct apus_dp_merge_source source;
		/* deferred.c: the first marked change and the first later one; 0: none. They are
		 * sequence numbers, or ring positions plus 1. */
		struct {
			uint64_t marked, unmarked;
			struct apus_mono asserted_at;
			int64_t lease_ns;
			/* The changes have been about equally late since then; 0: not known. */
			struct apus_mono steady_since;
			uint64_t lag_ns;
			bool is_rejected;
		};
	};
};

/** See catchup.c. */
struct apus_dp_catchup {
	struct apus_dp_resume
		*seen; /* only the table of the writers that are not merged; may be NULL */
	struct apus_mono progress_at; /* the reader's creation, or a store's latest new sample */
	struct apus_mono held_at, reviewed_at; /* the start of the wait, and its last review */
	struct apus_wall fed_time; /* the latest source time of a stored sample; 0: none has come */
	struct apus_mono drained_at; /* the latest offer from a backlog that did not have to wait */
	bool is_ending;              /* the reader is being deleted */
	bool is_holding;     /* apus_dp_catchup_review() is due, and live writers may wait for it */
	bool has_joined;     /* only new writers are held again */
	bool has_open_round; /* a feed has brought new samples, and no round has ended since */
	bool was_cut;        /* a store has left in the middle of a round during the wait */
	bool was_served;     /* a store has sent its history during the wait */
};

struct apus_dp_durable {
	struct apus_dp_latest *latest; /* a hash table of `capacity` instances; latest.c */
	uint32_t capacity, count;
	struct apus_dp_resume *resume; /* NULL: the reader does not resume, and has met no stream */
	void (*announce)(void *user);  /* `resume` has news; runs under the worker lock */
	void *user;
	struct apus_dp_catchup catchup;
	struct apus_wall created_at;
	struct apus_mono doubted_at; /* its last warning of a store's doubts, */
	uint32_t doubts;             /* and a bit for each cause that it has named lately */
	uint32_t completions;        /* see <apus/historical.h> */
	bool resumes;
	bool has_past; /* it has started from a position, so the application knows more instances */
	bool may_request; /* Apus may use the reader's GROUP_DATA */
	bool is_recorder, has_warned_of_order, has_warned_of_cut;
	bool has_successors; /* a store has sent APUS_FEED_PRECEDES */
	bool counts_holes;   /* the merge counts the losses, and not the routes */
	bool awaits_owner;   /* a new instance waits for the stronger writers that owe values */
};

/** The place of the first change whose acknowledgement waits for a commit, or 0. */
static inline uint64_t apus_dp_deferred_first(const struct apus_dp_durable_match *match)
{
	return match->marked ? match->marked : match->unmarked;
}

#endif
