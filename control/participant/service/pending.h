/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The open requests of a requester: a hash table by sequence number, a queue of all of them by age, a heap
 * by deadline, and a queue of those that have *ended* with a reply or a failure, and are yet to be received.
 * Only init allocates. One thread at a time.
 */
#ifndef APUS_CONTROL_SERVICE_PENDING_H
#define APUS_CONTROL_SERVICE_PENDING_H

#include <apus/reader.h>
#include <apus/request.h>

#include "base/clock.h"

enum apus_ctl_request_queue { APUS_CTL_OPEN, APUS_CTL_ENDED, APUS_CTL_REQUEST_QUEUES };

struct apus_ctl_request {
	int64_t seq;
	struct apus_ctl_request *next; /* in its bucket, or in the free list */
	struct {
		struct apus_ctl_request *next, **link; /* no link: it is not in that queue */
	} queued[APUS_CTL_REQUEST_QUEUES];
	void *user;
	struct apus_mono sent, deadline, failed; /* a deadline of INT64_MAX: none */
	uint32_t heap_at;                        /* its place in the heap plus 1; 0: none */
	int code;                                /* why it has failed; 0: it has not */
	bool is_named;                           /* it is for `replier` alone */
	bool had_replier;                        /* that was matched on both topics */
	struct apus_guid replier;
	struct apus_sample reply; /* a loan; valid if the request has ended without a code */
};

/** Must not move after init. */
struct apus_ctl_pending {
	struct apus_ctl_request *items, **buckets, **heap, *free;
	struct {
		struct apus_ctl_request *first, **end;
	} queues[APUS_CTL_REQUEST_QUEUES];
	uint32_t count, capacity, bucket_count, heap_count;
};

/** Returns false without memory. Call fini in either case. */
bool apus_ctl_pending_init(struct apus_ctl_pending *p, uint32_t capacity);
void apus_ctl_pending_fini(struct apus_ctl_pending *p);
/** Adds a request, which needs room. The members that describe it are zero. */
struct apus_ctl_request *apus_ctl_pending_open(struct apus_ctl_pending *p, int64_t seq,
					       struct apus_mono deadline);
/** The open request with a sequence number, or NULL. */
struct apus_ctl_request *apus_ctl_pending_find(const struct apus_ctl_pending *p, int64_t seq);
/** Stores the first reply to a request. */
void apus_ctl_pending_answer(struct apus_ctl_pending *p, struct apus_ctl_request *request,
			     const struct apus_sample *reply);
/** Ends a request without a reply. */
void apus_ctl_pending_fail(struct apus_ctl_pending *p, struct apus_ctl_request *request, int code,
			   struct apus_mono now);
/** Removes a request. The caller inherits its reply. */
void apus_ctl_pending_close(struct apus_ctl_pending *p, struct apus_ctl_request *request);

static inline bool apus_ctl_request_has_ended(const struct apus_ctl_request *request)
{
	return request->queued[APUS_CTL_ENDED].link != NULL;
}

/** Describes the end of a request. */
static inline struct apus_request_result
apus_ctl_request_result(const struct apus_ctl_request *request)
{
	return (struct apus_request_result){
		.seq = request->seq,
		.user = request->user,
		.code = request->code,
		.replier = request->code ? request->replier : request->reply.info.writer,
		.sent_time_ns = request->sent.ns,
		.end_time_ns =
			request->code ? request->failed.ns : request->reply.info.reception_time_ns};
}

/** The request with the earliest deadline among those that have not ended, or NULL. */
static inline struct apus_ctl_request *apus_ctl_pending_next_due(const struct apus_ctl_pending *p)
{
	return p->heap_count ? p->heap[0] : NULL;
}

#endif
