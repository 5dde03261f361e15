/* SPDX-License-Identifier: Apache-2.0 */
/* What a store has of a place, as another store learns it; see mirror.h. */
#ifndef APUS_STORE_SUMMARY_H
#define APUS_STORE_SUMMARY_H

#include "store/feed.h"

/** All zero: empty. */
struct summary {
	void *origins;  /* a tsearch() tree */
	void *reported; /* another, of the origins that differ; it outlasts summary_clear() */
	size_t count;   /* of the notes that it keeps */
	struct apus_range range;   /* that is arriving */
	int64_t last_logical_time; /* of its origin; 0: not known */
	uint64_t cause;            /* of the doubt that is arriving */
	int64_t missed_time_ns; /* of the newest removed row that this store never had; 0: none */
};

void summary_clear(struct summary *summary);
void summary_fini(struct summary *summary);

/** Queues the notes about the origins of a version's place. */
void summary_send(struct database *d, const struct topic_version *version, struct feed *feed);
/** The same for only the logical times and depths of the origins with rows above `after_id`. */
void summary_send_logical_times(struct database *d, const struct topic_version *version,
				int64_t after_id, struct feed *feed);
/** Takes such a note, in the open transaction. */
void summary_take(struct summary *summary, struct database *d, const struct topic_version *version,
		  const struct apus_raw_sample *note, unsigned tag);
/** A row id in front of the rows above `after_id` that a complete summary lacks. */
int64_t summary_find_start(struct summary *summary, struct database *d,
			   const struct topic_version *version, int64_t after_id);
/** True if a summary lacks a row. */
bool summary_lacks(const struct summary *summary, const struct row *row);
/** Queues the numbers that a summary lacks, and that damage or retention has taken from this store. */
void summary_send_gone(const struct summary *summary, struct database *d,
		       const struct topic_version *version, struct feed *feed);
/** Takes such a note, in the open transaction. */
void summary_take_gone(const struct summary *summary, struct database *d,
		       struct topic_version *version, const struct apus_raw_sample *note);
/** Queues the settled numbers of KEEP_LAST origins, behind all rows of a version up to `last_id` that a summary
 *  lacks. */
void summary_send_settled(const struct summary *summary, struct database *d,
			  const struct topic_version *version, int64_t last_id, struct feed *feed);
/** Takes such a note if those rows have come, in the open transaction. */
void summary_take_settled(const struct summary *summary, struct database *d,
			  const struct topic_version *version, const struct apus_raw_sample *note);
/** True if a note with the tag MIRROR_GONE or MIRROR_SETTLED would change the file. In the open transaction. */
bool summary_is_news(const struct summary *summary, struct database *d,
		     const struct topic_version *version, const struct apus_raw_sample *note,
		     unsigned tag);
/** Queues a digest of each range that both stores hold, of the streams with rows above `after_id`. */
void summary_send_digests(const struct summary *summary, struct database *d,
			  const struct topic_version *version, int64_t after_id, struct feed *feed);
/** Takes such a digest. Returns true after a warning that the stores differ, which comes once for a stream. */
bool summary_compare(struct summary *summary, struct database *d,
		     const struct topic_version *version, const struct apus_raw_sample *note);

#endif
