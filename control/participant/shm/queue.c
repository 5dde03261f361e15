/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches that wait to be offered.
 *
 * An offer carries descriptors, and Linux counts those in flight against ulimit -n. A writer's side
 * therefore offers only while the peer keeps up with reading. The other matches wait here, without
 * memory or descriptors, and are published again when it is their turn.
 */
#include "control/participant/shm/internal.h"

#include <stdlib.h>

/* Unread bytes, as the kernel counts them, up to which a peer gets offers: about 16 messages. */
#define UNREAD_BYTES_MAX 12288
/* Matches that leave the queue at a time. */
#define BURST 16

struct apus_ctl_shm_queued {
	struct apus_ctl_shm_queued *next;
	struct apus_guid writer, reader;
};

static bool is_behind(const struct apus_ctl_shm_peer *peer)
{
	return peer->out >= 0 &&
	       (peer->letters || apus_shm_unread_bytes(peer->out) > UNREAD_BYTES_MAX);
}

bool apus_ctl_shm_must_queue(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer,
			     const struct apus_ctl_match *match, const struct apus_guid *writer,
			     const struct apus_guid *reader)
{
	struct apus_ctl_shm_queued *q;

	if (s->matches[match->idx].queued_id == match->id)
		return true;
	q = is_behind(peer) ? malloc(sizeof(*q)) : NULL;
	if (!q)
		return false;
	*q = (struct apus_ctl_shm_queued){.writer = *writer, .reader = *reader};
	if (!peer->queue)
		peer->queue_end = &peer->queue;
	*peer->queue_end = q;
	peer->queue_end = &q->next;
	s->matches[match->idx].queued_id = match->id;
	s->queued_count++;
	return true;
}

static void drop_first(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	struct apus_ctl_shm_queued *q = peer->queue;

	peer->queue = q->next;
	s->queued_count--;
	free(q);
}

/* Returns false if the first match of the queue has ended meanwhile. */
static bool release_first(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	const struct apus_ctl_match *match =
		apus_ctl_shm_match_of(p, &peer->queue->writer, &peer->queue->reader);

	drop_first(p->shm, peer);
	if (!match)
		return false;
	p->shm->matches[match->idx].queued_id = 0;
	apus_ctl_graph_mark_dirty(p->graph, apus_ctl_graph_endpoint_at(p->graph, match->writer),
				  APUS_CTL_DIRTY_MATCHES);
	return true;
}

void apus_ctl_shm_serve_queue(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	if (!peer->queue || is_behind(peer))
		return;
	for (int count = 0; peer->queue && (count < BURST || peer->out < 0);)
		count += release_first(p, peer);
}

void apus_ctl_shm_drop_queue(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	while (peer->queue)
		drop_first(s, peer);
}
