/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Offers that wait for their peer.
 *
 * An offer carries descriptors. Linux counts those in flight for the whole user, and beyond ulimit -n
 * no program of that user can pass another. A peer therefore gets a few offers only when it has just
 * read all that we have sent. The first offer waits behind a probe, which has no descriptors.
 *
 * The route of a waiting offer has its memory, so the writer can use it. Only the first few routes
 * keep their descriptors meanwhile. The memory of the others moves to a new file when it is offered.
 */
#include "base/page.h"
#include "control/participant/shm/internal.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define BURST    4  /* offers in flight to one peer */
#define OPEN_MAX 64 /* waiting offers that keep their descriptors */

struct apus_ctl_shm_queued {
	struct apus_ctl_shm_queued *next, **link;
	struct apus_ctl_shm_route *route;
	struct apus_ctl_shm_message offer;
};

/* The probe withdraws no offer, so every release ignores it. */
static bool probe(struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_WITHDRAW, .writer = r->writer};

	return !apus_ctl_shm_has_read_all(r->peer) ||
	       apus_ctl_shm_say(p, r->peer, &m, NULL, 0) == 0;
}

int apus_ctl_shm_enqueue(struct apus_participant *p, struct apus_ctl_shm_route *r,
			 const struct apus_ctl_shm_message *offer)
{
	struct apus_ctl_shm_peer *peer = r->peer;

	if (!peer->queue && !probe(p, r))
		return APUS_SHM_UNREACHABLE;
	if (!peer->queue)
		apus_ctl_shm_stamp(&peer->offers_moved_ns);
	r->queued = malloc(sizeof(*r->queued));
	if (!r->queued)
		return APUS_SHM_MEMORY;
	*r->queued = (struct apus_ctl_shm_queued){
		.link = peer->queue ? peer->queue_end : &peer->queue, .route = r, .offer = *offer};
	*r->queued->link = r->queued;
	peer->queue_end = &r->queued->next;
	if (++p->shm->queued_count > OPEN_MAX)
		apus_ctl_shm_end_offer(r);
	return apus_ctl_shm_watch_reads(p->shm, peer) ? APUS_SHM_POSSIBLE : APUS_SHM_MEMORY;
}

void apus_ctl_shm_dequeue(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	struct apus_ctl_shm_queued *q = r->queued;

	if (!q)
		return;
	*q->link = q->next;
	if (q->next)
		q->next->link = q->link;
	else
		r->peer->queue_end = q->link;
	s->queued_count--;
	r->queued = NULL;
	free(q);
}

/* Puts a new file behind a region, at the same address. Only its first `used_bytes` have contents. */
static bool move_to_new_file(struct apus_shm_segment *region, size_t used_bytes, unsigned flags)
{
	const size_t page = apus_page_bytes();
	const uint8_t *from = region->base;
	struct apus_shm_segment file;

	if (apus_shm_segment_create(region->bytes, APUS_SHM_OWN | flags, &file) != 0)
		return false;
	for (size_t at = 0; at < used_bytes; at += page)
		if (from[at] || memcmp(from + at, from + at + 1, page - 1) != 0)
			memcpy((uint8_t *)file.base + at, from + at, page);
	if (mremap(file.base, file.bytes, file.bytes, MREMAP_MAYMOVE | MREMAP_FIXED,
		   region->base) == MAP_FAILED) {
		apus_shm_segment_destroy(&file);
		return false;
	}
	file.base = region->base;
	*region = file;
	return true;
}

static bool reopen(struct apus_ctl_shm_route *r)
{
	struct apus_dp_worker *worker = r->owner->worker;
	struct apus_shm_segment *log = &r->log->alone;
	const unsigned flags = r->queued->offer.pool_grows ? APUS_SHM_SPARSE : 0;
	size_t used_bytes = r->page.bytes;
	bool is_open;

	apus_dp_worker_take_turn(worker);
	if (!r->out.member.has_spilled && !r->out.has_spill_pages)
		used_bytes -= apus_shm_spill_bytes(r->log->dp.records.shape);
	is_open = move_to_new_file(&r->page, used_bytes, flags);
	if (is_open && log->base) {
		is_open = move_to_new_file(log, r->log->dp.records.tail ? log->bytes : 1,
					   worker->config.lazy_memory ? flags : APUS_SHM_TOUCH) &&
			  apus_shm_seal(log) == 0;
		r->log->fd = log->fd;
	}
	apus_dp_worker_end_turn(worker);
	return is_open;
}

/* Returns APUS_SHM_POSSIBLE, or why not. */
static int send_offer(struct apus_participant *p, struct apus_ctl_shm_route *r,
		      struct apus_ctl_shm_message *m)
{
	const struct apus_dp_pool *pool = &r->owner->dp->cache.pool;
	int fd, rc;

	if (r->page.fd < 0 && !reopen(r))
		return APUS_SHM_MEMORY;
	/* Without this doorbell the match still works, by the writer's timer. */
	m->kind = APUS_CTL_SHM_DOORBELL;
	(void)apus_ctl_shm_say_with_doorbell(p, r->peer, r->owner->worker, m);
	m->kind = APUS_CTL_SHM_OFFER;
	fd = m->pool_grows ? apus_shm_area_export(&pool->area, r->peer->is_same_sandbox)
			   : pool->segment.fd;
	if (fd < 0)
		return APUS_SHM_MEMORY;
	rc = apus_ctl_shm_say(p, r->peer, m, (int[]){fd, r->log->fd, r->page.fd}, 3);
	if (fd != pool->segment.fd)
		close(fd);
	apus_ctl_shm_end_offer(r);
	return rc == 0 ? APUS_SHM_POSSIBLE : APUS_SHM_UNREACHABLE;
}

void apus_ctl_shm_serve_queue(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	if (!peer->queue || !apus_ctl_shm_has_read_all(peer))
		return;
	for (int count = 0; peer->queue && !peer->letters && count < BURST;) {
		struct apus_ctl_shm_route *r = peer->queue->route;
		const int why = send_offer(p, r, &peer->queue->offer);

		apus_ctl_shm_stamp(&peer->offers_moved_ns);
		apus_ctl_shm_stamp(&r->out.offered_ns);
		apus_ctl_shm_dequeue(p->shm, r);
		if (why == APUS_SHM_POSSIBLE)
			count++;
		else
			apus_ctl_shm_fail_offer(p, r, why);
	}
}
