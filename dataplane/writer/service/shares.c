/* SPDX-License-Identifier: Apache-2.0 */
/* Each client's share of a replier's history; see replies.h. */
#include "dataplane/writer/send/sender.h"
#include "dataplane/writer/service/address.h"

#define NONE APUS_SHM_NO_SLOT

/* A share whose length is not declared is also full at this many bytes. */
#define SHARE_BYTES ((uint64_t)64 << 20)

static uint32_t find_share(const struct apus_dp_writer *w, struct address a)
{
	return apus_dp_cache_find_instance(&w->cache, a.guid.bytes, sizeof(a.guid));
}

static apus_seq oldest_in(const struct apus_dp_writer *w, uint32_t share)
{
	if (share == APUS_DP_NO_KEY || w->cache.instances[share].count == 0)
		return w->seq.last + 1;
	return w->cache.entries[w->cache.instances[share].oldest].seq;
}

apus_seq apus_dp_replies_first_for(const struct apus_dp_writer *w, const struct apus_guid *reader)
{
	return apus_seq_min(oldest_in(w, find_share(w, address_of(reader))),
			    oldest_in(w, find_share(w, participant_of(reader))));
}

/* A ring holds its own reference to a sample. */
static bool lacks(const struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
		  apus_seq seq)
{
	return s->host.local || s->host.shm ? s->host.behind && s->cursor < seq
					    : apus_dp_writer_acked_by(w, s) < seq;
}

/* Recorders may use half of the limits. Beyond that they lose replies, so that no client waits. */
static bool is_kept_for_recorder(const struct apus_dp_writer *w, const struct apus_dp_entry *e)
{
	const struct apus_dp_cache *c = &w->cache;

	if (c->instances[e->instance_idx].count > c->limits.max_samples_per_instance / 2 ||
	    c->count > c->limits.max_samples / 2 || c->count > c->limits.max_instances / 2 ||
	    (uint64_t)c->count * w->credit.largest_bytes > SHARE_BYTES / 2)
		return false;
	APUS_DP_EACH_MATCH (s, w)
		if (s->match->is_recorder && lacks(w, s, e->seq))
			return true;
	return false;
}

/* `passed` is false while the reply is parked. */
static bool is_needed(struct apus_dp_writer *w, struct apus_dp_entry *e, int64_t idle_ns)
{
	const struct address a = address_in(apus_dp_cache_marks(e));
	const struct apus_dp_writer_state *s;

	if (e->seq > w->seq.sent)
		return true;
	for (uint32_t at = apus_dp_writer_place_of(w, &a.guid); (s = reader_at(w, &a, at)); at++) {
		e->passed = true;
		if (lacks(w, s, e->seq))
			return true;
	}
	if (e->passed || idle_ns >= w->service.parking_ns)
		return w->readers.has_recorder && is_kept_for_recorder(w, e);
	note_parked(w, e->seq);
	return true;
}

/* An empty share is left to the eviction of unregistered instances. */
static void release(struct apus_dp_writer *w, uint32_t share, struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	struct apus_dp_cache_instance *inst;
	int64_t idle_ns;

	if (share == APUS_DP_NO_KEY || c->instances[share].moved.ns == 0)
		return;
	inst = &c->instances[share];
	idle_ns = now.ns - inst->moved.ns;
	while (inst->count && !is_needed(w, &c->entries[inst->oldest], idle_ns)) {
		apus_dp_writer_drop(w, inst->oldest);
		inst->moved = now;
	}
	if (inst->count)
		return;
	inst->moved.ns = 0;
	if (apus_dp_deadlines_are_set(&c->deadlines))
		apus_dp_deadlines_stop(&c->deadlines, share, now);
	apus_dp_cache_unregister(c, share);
}

void apus_dp_replies_acked(struct apus_dp_writer *w, const struct apus_dp_writer_state *s,
			   struct apus_mono now)
{
	release(w, find_share(w, address_of(&s->guid)), now);
	release(w, find_share(w, participant_of(&s->guid)), now);
}

void apus_dp_replies_sweep(struct apus_dp_writer *w, struct apus_mono now)
{
	w->service.parked = 0;
	for (uint32_t share = 0; share < w->cache.keys.used; share++)
		release(w, share, now);
	apus_dp_writer_settle(w);
}

/* --- room ------------------------------------------------------------------------------------ */

static bool is_full(const struct apus_dp_writer *w, const struct apus_dp_cache_instance *inst)
{
	const struct apus_dp_cache *c = &w->cache;
	uint64_t bytes = 0;

	if (w->config.reply_depth)
		return inst->count >= w->config.reply_depth;
	if (c->limits.grows & APUS_GROWS_SAMPLES &&
	    (uint64_t)inst->count * w->credit.largest_bytes >= SHARE_BYTES)
		for (uint32_t n = 0, slot = inst->oldest; n < inst->count;
		     n++, slot = c->entries[slot].link)
			bytes += c->entries[slot].payload_bytes;
	return inst->count >= c->limits.max_samples_per_instance || bytes >= SHARE_BYTES;
}

int apus_dp_replies_prepare(struct apus_dp_writer *w, const struct apus_dp_marks *marks,
			    struct apus_mono now)
{
	const struct address a = address_in(marks);
	struct apus_dp_cache *c = &w->cache;
	uint32_t share = find_share(w, a);
	struct apus_dp_cache_instance *inst;

	apus_dp_subflow_remind_soon(&w->waiting.subflow, now); /* a reminder sweeps */
	release(w, share, now);
	w->service.full_share = 0;
	if (share == APUS_DP_NO_KEY) {
		const int idx = apus_dp_cache_add_instance(c, a.guid.bytes, sizeof(a.guid), 0);

		if (idx < 0)
			return idx == APUS_ELIMIT ? APUS_EAGAIN : idx;
		share = (uint32_t)idx;
	}
	inst = &c->instances[share];
	inst->unregistered = false;
	if (inst->count == 0)
		inst->moved = now;
	if (is_full(w, inst) && (w->config.reply_depth || !w->config.reliable) &&
	    c->entries[inst->oldest].seq <= w->seq.sent) {
		apus_dp_cache_remove(&w->cache, inst->oldest);
		apus_counter_add(&w->counters.displaced, 1);
	}
	if (!is_full(w, inst) && c->count < c->limits.max_samples)
		return (int)share;
	if (is_full(w, inst) || c->entries[c->head].instance_idx == share)
		w->service.full_share = share + 1;
	return APUS_EAGAIN;
}

bool apus_dp_replies_make_way(struct apus_dp_writer *w, int64_t patience_ns,
			      struct apus_mono *deadline, struct apus_mono now)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t own = w->service.full_share;
	struct apus_mono end;

	w->service.full_share = 0;
	if (c->head == NONE)
		return false;
	end = apus_mono_add(c->instances[own ? own - 1 : c->entries[c->head].instance_idx].moved,
			    patience_ns);
	if (own || apus_mono_before(now, end)) {
		deadline->ns = apus_seq_min(deadline->ns, end.ns);
		return false;
	}
	apus_dp_cache_remove(&w->cache, c->head);
	apus_counter_add(&w->counters.demoted_lost, 1);
	w->losses.has_given_up = true;
	return true;
}
