/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The open requests of a requester: a hash table by sequence number, a queue of all of them by age, and a
 * queue of the answered ones by the arrival of their replies. Only init allocates. One thread at a time.
 */
#ifndef APUS_CONTROL_SERVICE_PENDING_H
#define APUS_CONTROL_SERVICE_PENDING_H

#include <apus/reader.h>

enum apus_ctl_request_queue { APUS_CTL_OPEN, APUS_CTL_ANSWERED, APUS_CTL_REQUEST_QUEUES };

struct apus_ctl_request {
	int64_t seq;
	struct apus_ctl_request *next; /* in its bucket, or in the free list */
	struct {
		struct apus_ctl_request *next, **link; /* no link: it is not in that queue */
	} queued[APUS_CTL_REQUEST_QUEUES];
	struct apus_sample reply; /* a loan; valid if the request is answered */
};

/** Must not move after init. */
struct apus_ctl_pending {
	struct apus_ctl_request *items, **buckets, *free;
	struct {
		struct apus_ctl_request *first, **end;
	} queues[APUS_CTL_REQUEST_QUEUES];
	uint32_t count, capacity, bucket_count;
};

/** Returns false without memory. Call fini in either case. */
bool apus_ctl_pending_init(struct apus_ctl_pending *p, uint32_t capacity);
void apus_ctl_pending_fini(struct apus_ctl_pending *p);
/** Adds a request, which needs room. */
void apus_ctl_pending_open(struct apus_ctl_pending *p, int64_t seq);
/** The open request with a sequence number, or NULL. */
struct apus_ctl_request *apus_ctl_pending_find(const struct apus_ctl_pending *p, int64_t seq);
/** Stores the first reply to a request. */
void apus_ctl_pending_answer(struct apus_ctl_pending *p, struct apus_ctl_request *request,
			     const struct apus_sample *reply);
/** Removes a request. The caller inherits its reply. */
void apus_ctl_pending_close(struct apus_ctl_pending *p, struct apus_ctl_request *request);

static inline bool apus_ctl_request_is_answered(const struct apus_ctl_request *request)
{
	return request->queued[APUS_CTL_ANSWERED].link != NULL;
}

#endif
