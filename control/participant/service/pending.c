/* SPDX-License-Identifier: Apache-2.0 */
/* The open requests of a requester; see pending.h. */
#include "control/participant/service/pending.h"

#include "base/list.h"
#include "base/shared/heap.h"

#include <stdlib.h>

/* Consecutive sequence numbers touch all buckets in time, so there are fewer buckets than requests. */
#define REQUESTS_PER_BUCKET 4

bool apus_ctl_pending_init(struct apus_ctl_pending *p, uint32_t capacity)
{
	*p = (struct apus_ctl_pending){.capacity = capacity,
				       .bucket_count = capacity / REQUESTS_PER_BUCKET + 1};
	for (int k = 0; k < APUS_CTL_REQUEST_QUEUES; k++)
		p->queues[k].end = &p->queues[k].first;
	p->items = calloc(capacity, sizeof(*p->items));
	p->buckets = calloc(p->bucket_count, sizeof(struct apus_ctl_request *));
	p->heap = calloc(capacity, sizeof(struct apus_ctl_request *));
	return p->items && p->buckets && p->heap;
}

void apus_ctl_pending_fini(struct apus_ctl_pending *p)
{
	free(p->items);
	free(p->buckets);
	free(p->heap);
}

static struct apus_ctl_request **bucket_of(const struct apus_ctl_pending *p, int64_t seq)
{
	return &p->buckets[(uint32_t)seq % p->bucket_count];
}

static void enqueue(struct apus_ctl_pending *p, struct apus_ctl_request *request,
		    enum apus_ctl_request_queue k)
{
	request->queued[k].next = NULL;
	request->queued[k].link = p->queues[k].end;
	*p->queues[k].end = request;
	p->queues[k].end = &request->queued[k].next;
}

static void dequeue(struct apus_ctl_pending *p, struct apus_ctl_request *request,
		    enum apus_ctl_request_queue k)
{
	if (!request->queued[k].next)
		p->queues[k].end = request->queued[k].link;
	APUS_DLIST_REMOVE(request, queued[k].next, queued[k].link);
	request->queued[k].link = NULL;
}

static void put(struct apus_ctl_pending *p, size_t at, struct apus_ctl_request *request)
{
	p->heap[at] = request;
	request->heap_at = (uint32_t)at + 1;
}

static bool is_due_before(const void *pending, size_t a, size_t b)
{
	const struct apus_ctl_pending *p = pending;

	return apus_mono_before(p->heap[a]->deadline, p->heap[b]->deadline);
}

static void swap(void *pending, size_t a, size_t b)
{
	struct apus_ctl_pending *p = pending;
	struct apus_ctl_request *first = p->heap[a];

	put(p, a, p->heap[b]);
	put(p, b, first);
}

/* Fills a free place of the heap with a request, and restores the order. */
static void sift(struct apus_ctl_pending *p, size_t at, struct apus_ctl_request *request)
{
	static const struct apus_heap_ops by_deadline = {.is_before = is_due_before, .swap = swap};

	put(p, at, request);
	apus_heap_fix(&by_deadline, p, p->heap_count, at);
}

static void forget_deadline(struct apus_ctl_pending *p, struct apus_ctl_request *request)
{
	if (request->heap_at)
		sift(p, request->heap_at - 1, p->heap[--p->heap_count]);
	request->heap_at = 0;
}

struct apus_ctl_request *apus_ctl_pending_open(struct apus_ctl_pending *p, int64_t seq,
					       struct apus_mono deadline)
{
	/* If none is free, the open requests are the first items. */
	struct apus_ctl_request *request = p->free ? p->free : &p->items[p->count];

	p->free = p->free ? request->next : NULL;
	p->count++;
	*request = (struct apus_ctl_request){.seq = seq, .deadline = deadline};
	APUS_LIST_PUSH(*bucket_of(p, seq), request, next);
	enqueue(p, request, APUS_CTL_OPEN);
	if (deadline.ns != INT64_MAX)
		sift(p, p->heap_count++, request);
	return request;
}

struct apus_ctl_request *apus_ctl_pending_find(const struct apus_ctl_pending *p, int64_t seq)
{
	struct apus_ctl_request *request = *bucket_of(p, seq);

	while (request && request->seq != seq)
		request = request->next;
	return request;
}

void apus_ctl_pending_answer(struct apus_ctl_pending *p, struct apus_ctl_request *request,
			     const struct apus_sample *reply)
{
	request->reply = *reply;
	forget_deadline(p, request);
	enqueue(p, request, APUS_CTL_ENDED);
}

void apus_ctl_pending_fail(struct apus_ctl_pending *p, struct apus_ctl_request *request, int code,
			   struct apus_mono now)
{
	request->code = code;
	request->failed = now;
	forget_deadline(p, request);
	enqueue(p, request, APUS_CTL_ENDED);
}

void apus_ctl_pending_close(struct apus_ctl_pending *p, struct apus_ctl_request *request)
{
	forget_deadline(p, request);
	if (apus_ctl_request_has_ended(request))
		dequeue(p, request, APUS_CTL_ENDED);
	dequeue(p, request, APUS_CTL_OPEN);
	APUS_LIST_REMOVE(*bucket_of(p, request->seq), request, next);
	APUS_LIST_PUSH(p->free, request, next);
	p->count--;
}
