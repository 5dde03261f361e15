/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exchange of ready bitmaps (shm/ready.h). The reader's process makes one for each pair of peer and
 * worker, and sends it once. An ACCEPT names a bit in the latest bitmap of its worker. Bits are given
 * out in turn; two matches that share one only cost each other a look.
 */
#include "base/fresh.h"
#include "control/participant/shm/internal.h"

#include <stdlib.h>

void apus_ctl_shm_release_bitmaps(struct apus_ctl_shm_bitmap **refs, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct apus_ctl_shm_bitmap *b = refs[i];

		refs[i] = NULL;
		if (!b || --b->refs)
			continue;
		apus_invariant(!b->dp || b->dp->match_count == 0);
		apus_shm_segment_destroy(&b->memory);
		if (b->count)
			--*b->count;
		if (b->dp)
			apus_fresh_free(b->dp, 1, sizeof(*b->dp));
		free(b);
	}
}

static struct apus_ctl_shm_bitmap *create(uint32_t *count)
{
	struct apus_ctl_shm_bitmap *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->refs = 1;
	b->count = count;
	++*count;
	b->dp = apus_fresh_alloc(1, sizeof(*b->dp));
	if (b->dp && apus_shm_segment_create(sizeof(struct apus_shm_ready),
					     APUS_SHM_OWN | APUS_SHM_TOUCH, &b->memory) == 0)
		b->dp->shared = b->memory.base;
	else
		apus_ctl_shm_release_bitmaps(&b, 1);
	return b;
}

int apus_ctl_shm_give_bit(struct apus_participant *p, struct apus_ctl_shm_route *r,
			  const struct apus_dp_worker *worker)
{
	struct apus_ctl_shm_message m = {.kind = APUS_CTL_SHM_BITMAP,
					 .reader = r->reader,
					 .worker = apus_ctl_shm_worker_idx(p, worker)};
	struct apus_ctl_shm_bitmap *b = r->peer->our_bitmaps[m.worker];

	if (!b) {
		if (p->shm->bitmap_counts[m.worker] == APUS_DP_BITMAPS_MAX)
			return APUS_SHM_MATCHES;
		b = create(&p->shm->bitmap_counts[m.worker]);
		if (!b)
			return APUS_SHM_MEMORY;
		if (r->peer != &p->shm->own &&
		    apus_ctl_shm_say(p, r->peer, &m, &b->memory.fd, 1) != 0) {
			apus_ctl_shm_release_bitmaps(&b, 1);
			return apus_ctl_shm_is_there(r->peer) ? APUS_SHM_UNREACHABLE
							      : APUS_SHM_GONE;
		}
		apus_shm_segment_close_fd(&b->memory);
		r->peer->our_bitmaps[m.worker] = b;
	}
	b->refs++;
	r->bitmap = b;
	r->in.bitmap = b->dp;
	r->in.ready_bit = b->next_bit++ % APUS_SHM_READY_BITS;
	return APUS_SHM_POSSIBLE;
}

void apus_ctl_shm_on_bitmap(struct apus_ctl_shm_peer *peer, const struct apus_ctl_shm_message *m,
			    const struct apus_shm_message *raw)
{
	struct apus_ctl_shm_bitmap **latest = &peer->its_bitmaps[m->worker % APUS_CTL_CORES_MAX];
	struct apus_shm_segment memory = {
		.bytes = sizeof(struct apus_shm_ready), .fd = -1, .is_private = true};

	apus_ctl_shm_release_bitmaps(latest, 1);
	if (raw->fd_count != 1 || apus_shm_map(raw->fds[0], memory.bytes, true, &memory.base) != 0)
		return;
	apus_shm_premap(raw->fds[0], memory.base, memory.bytes, 0);
	*latest = malloc(sizeof(**latest));
	if (*latest)
		**latest = (struct apus_ctl_shm_bitmap){.memory = memory, .refs = 1};
	else
		apus_shm_segment_destroy(&memory);
}

bool apus_ctl_shm_use_bit(struct apus_ctl_shm_route *r, struct apus_ctl_shm_bitmap *bitmap,
			  uint32_t bit)
{
	if (!bitmap)
		return false;
	bitmap->refs++;
	r->bitmap = bitmap;
	r->out.ready = bitmap->memory.base;
	r->out.ready_bit = bit % APUS_SHM_READY_BITS;
	return true;
}
