/* SPDX-License-Identifier: Apache-2.0 */
/* A requester. requester.c sends and receives, and failures.c ends the requests that no reply can end any more. */
#ifndef APUS_CONTROL_SERVICE_REQUESTER_H
#define APUS_CONTROL_SERVICE_REQUESTER_H

#include "control/participant/service/pending.h"
#include "control/participant/service/service.h"

/** What the matches of both endpoints say about the requests that can be answered. */
struct apus_ctl_repliers {
	uint64_t generation;   /* the sum of the snapshots' */
	apus_seq first_served; /* by a replier that is matched on both topics; INT64_MAX: none */
	apus_seq first_read;   /* by any reader, which may be an observer or half of a replier */
	bool has_lone_writer; /* of replies, which may answer for a reader in another participant */
};

/** One thread at a time, but the worker lock guards the addressees and the timer. In an event queue
 *  (events.c) it guards the open requests too. */
struct apus_requester {
	struct apus_ctl_service service;
	struct apus_dp_addressees addressees; /* the reader points here */
	int64_t answered;                     /* the latest request that has had a reply */
	int64_t sending_from; /* a request from this number on is being written; 0: none */
	struct apus_ctl_pending pending;
	struct apus_ctl_repliers repliers;
	struct apus_mono review_due; /* of the repliers of the open requests; INT64_MAX: none */
	struct apus_dp_timer timer;  /* wakes whoever waits for the reader */
	bool outlives_repliers;      /* a later replier may answer, so requests stay open */
};

/** The sequence number of the request that a sample answers, or 0 if it is for another requester. */
int64_t apus_ctl_requester_answered_by(const struct apus_requester *rq,
				       const struct apus_sample *sample);

/* These need the worker lock. */

void apus_ctl_failures_init(struct apus_requester *rq);
/** Has the reader signal when a new request may have failed. */
void apus_ctl_failures_watch(struct apus_requester *rq, struct apus_ctl_request *request);
/** Ends the requests that have failed. Their replies would come first, so the history must be empty. */
void apus_ctl_failures_review(struct apus_requester *rq, struct apus_mono now);
/** When a review is due next; INT64_MAX if only a change of the matches needs one. */
struct apus_mono apus_ctl_failures_due(const struct apus_requester *rq);

#endif
