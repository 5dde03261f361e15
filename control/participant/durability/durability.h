/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The control plane's part in durable topics (docs/internals/stores.md).
 *
 *     writer.c      finds a writer's stores, and waits for their confirmations
 *     historical.c  finds out whether a reader has the current state
 *     request.c     announces what a reader wants of the stores
 *     received.c    tells a store all that a reader has
 *     position.c    prints and parses the position of a reader that resumes
 *     answer.c      handles the questions of builtin/question.h, and has a store's own calls
 *
 * The module reaches the engine only through dataplane/api/durable.h. This header has what the rest of the
 * participant calls. Thread rule: under the control lock, unless a call says otherwise.
 */
#ifndef APUS_CONTROL_DURABILITY_H
#define APUS_CONTROL_DURABILITY_H

#include <apus/historical.h>

#include "control/participant/builtin/question.h"
#include "dataplane/api/durable.h"

/** The state of this folder. The control lock guards all but the atomic. */
struct apus_ctl_durability {
	struct apus_mono store_search_due; /* 0: no search is due */
	struct apus_guid last_store;       /* the last one for which the search was renewed */
	bool store_warned;
	_Atomic bool has_new_request; /* workers set it */
	apus_store_answer_fn *answer; /* NULL unless this is a store */
	void *answer_user;
	struct apus_ctl_historical *historicals;
};

/** Handles the queued questions and answers, and asks for the readers. Returns when to call again. */
struct apus_mono apus_ctl_answer_poll(struct apus_participant *p, struct apus_mono now);

/* ---- writers ---- */

/** What the stores have told a writer of a stream. */
struct apus_ctl_answers {
	int64_t conflict;              /* a number that a store has with another sample; 0: none */
	struct apus_mono conflict_due; /* when to ask for that next; 0: the writer is not waiting */
	uint64_t call;                 /* counts the calls of apus_writer_stored_number() */
	struct apus_dp_stores stores;  /* that have answered the last call */
	int64_t number;
};

/** Schedules the search for a store, if the new writer needs one. */
void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *writer);
/** Before a young writer is deleted, gives a store the time to fetch its history. Without the lock. */
void apus_ctl_durability_await(struct apus_participant *p, struct apus_writer *writer);
/** True if a writer that ends has samples that need a store, and have reached none. */
bool apus_ctl_durability_has_lost(struct apus_writer *writer);
/** Warns now if the writer needs a store and has none. A participant warns once. */
void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *writer);
/** Runs a search that is due. Returns when the next one is. */
struct apus_mono apus_ctl_durability_poll(struct apus_participant *p, struct apus_mono now);

/* ---- readers ---- */

/** Makes the start of a reader that resumes. The caller destroys `*start_out`, also after an error.
 *  Returns 0, APUS_EINVAL or APUS_ENOMEM. Without the lock, like the next two calls. */
int apus_ctl_position_read(const struct apus_start *start, const char *topic,
			   struct apus_dp_resume **start_out);
/** Returns a request as GROUP_DATA, which lies in `room`. */
struct apus_bytes apus_ctl_request_encode(const struct apus_feed_request *request, bool resumes,
					  uint8_t room[APUS_ENDPOINT_DATA_BYTES_MAX]);
/** The `on_news` of struct apus_dp_durable_options. */
void apus_ctl_request_on_news(void *participant);

typedef int apus_ctl_set_group_data_fn(struct apus_reader *reader, struct apus_bytes group_data);
/** Announces the requests that have changed. Returns when to try again. */
struct apus_mono apus_ctl_request_poll(struct apus_participant *p, apus_ctl_set_group_data_fn *set,
				       struct apus_mono now);

/** Begins to follow a reader. Returns an enum apus_historical_state, or an error. Takes the lock. */
int apus_ctl_historical_follow(struct apus_reader *r);
void apus_ctl_historical_forget(struct apus_reader *r);
/** A watch list is about to announce this count of additions. Takes the lock. */
void apus_ctl_historical_expect(struct apus_reader *r, uint64_t additions);

#endif
