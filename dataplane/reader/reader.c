/* SPDX-License-Identifier: Apache-2.0 */
/* The life and the memory of a reader; see reader.h. */
#include "dataplane/core/keyplan.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/group.h"
#include "dataplane/reader/internal.h"
#include "wire/cdr/key_hash.h"

#include <stdlib.h>
#include <unistd.h>

/* What a reader begins with where a limit follows use. */
#define FIRST_MATCHES 2
#define FIRST_LOANS   8
/* Ranges for each match beside one for each held sample: those that GAPs alone make. */
#define SPARE_RANGES 8
#define CHUNK_BYTES  8192
/* Assemblies beyond assembly_max. One report names the holes of half as many samples at most. */
#define MORE_PLACES 124

/* ---- what the history calls ----------------------------------------------------------------- */

static void retain_slot(void *, uintptr_t slot_ref)
{
	apus_dp_slot_of(slot_ref)->holders++;
}

static bool passes(void *context, const struct apus_dp_sample *entry)
{
	const struct apus_dp_inbox *inbox = &((const struct apus_dp_reader *)context)->inbox;
	const struct apus_dp_slot *slot = apus_dp_slot_of(entry->record.slot_ref);

	return !inbox->filter ||
	       inbox->filter(inbox->filter_context, slot->payload, slot->bytes) == APUS_DP_PASS;
}

static_assert(APUS_DP_HASH_FORMS == APUS_WIRE_DIALECTS, "a form of key hash is a dialect");

static void hash_key(const void *key_plan, int dialect, const uint8_t *key, size_t key_bytes,
		     uint8_t hash_out[16])
{
	if (dialect == APUS_WIRE_STANDARD)
		apus_wire_key_hash(key_plan, key, key_bytes, hash_out);
	else /* the key is canonical, so this does not fail */
		(void)apus_wire_key_hash_in(key_plan, (enum apus_wire_dialect)dialect, key,
					    key_bytes, hash_out);
}

/* ---- creation ------------------------------------------------------------------------------- */

static void sweep(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_reader *r = APUS_CONTAINER_OF(timer, struct apus_dp_reader, sweep_timer);

	apus_dp_history_shed(&r->inbox.history, now);
	if (apus_dp_reader_sweep(r, now))
		apus_dp_reader_ask_again(r, 0, now);
	if (r->durable.resume)
		apus_dp_resume_review(r->durable.resume, now);
	apus_dp_reader_schedule_sweep(r, now);
}

static uint32_t first_count(const struct apus_dp_reader *r, enum apus_grows limit, uint32_t first,
			    uint32_t ceiling)
{
	return r->config.grows & limit && first < ceiling ? first : ceiling;
}

static struct apus_budget *history_budget(struct apus_dp_reader *r)
{
	struct apus_budget *whole = r->config.backlog_budget;

	if (!whole)
		return r->worker->config.budget;
	apus_budget_init_part(&r->backlog, whole, whole->limit_bytes / 3 * 2);
	return &r->backlog;
}

static void complete_options(struct apus_dp_reader *r)
{
	struct apus_dp_inbox_options *o = &r->config.inbox;
	struct apus_dp_instances_options *t = &o->history.instances;

	o->retain = retain_slot;
	o->passes = passes;
	o->history.release = apus_dp_slot_release_ref;
	o->history.release_context = r;
	o->history.grows = r->config.grows & APUS_GROWS_SAMPLES;
	if (r->config.subscriber) {
		o->history.stamp = &r->config.subscriber->stamp;
		o->history.is_listed = apus_dp_subscriber_is_ordered(r->config.subscriber);
		if (o->coherent && r->config.subscriber->access_scope == APUS_SCOPE_GROUP)
			o->group_end = apus_dp_group_end;
	}
	t->budget = history_budget(r);
	t->key_bytes_max = r->key_plan->max_bytes;
	t->match_count_max = r->match_capacity;
	t->grows = r->config.grows & APUS_GROWS_INSTANCES && t->key_bytes_max;
	if (t->key_bytes_max == 0) {
		t->capacity = 1;
		return;
	}
	t->key_hash = hash_key;
	/* A hash in clear gives its key back, and needs no table. */
	for (int d = 0; d < APUS_WIRE_DIALECTS; d++)
		t->hash_forms |=
			(uint8_t)(r->key_plan->hashes[d].md5 << r->key_plan->hashes[d].same_as);
	t->key_hash_context = r->key_plan;
}

static struct apus_dp_free_list lay_out_list(const struct apus_dp_reader *r, void *base, size_t *at,
					     uint32_t count, uint32_t item_bytes)
{
	return (struct apus_dp_free_list){
		.unused = apus_shm_reserve_part(base, at, count, item_bytes),
		.unused_count = count,
		.item_bytes = item_bytes,
		.chunk_bytes = r->config.grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES)
				       ? CHUNK_BYTES
				       : 0,
		.budget = r->worker->config.budget};
}

static size_t ended_capacity(const struct apus_dp_reader *r, uint32_t match_capacity)
{
	return r->config.type ? match_capacity + APUS_DP_ENDED_SPARE : 0;
}

/* Returns the memory of the inbox. The parts that an idle reader touches come first. */
static void *lay_out(struct apus_dp_reader *r, void *base, size_t inbox_bytes, size_t *bytes_out)
{
	const uint32_t n = r->match_capacity;
	size_t at = 0;
	void *inbox = apus_shm_reserve_part(base, &at, 1, inbox_bytes);

	r->states = apus_shm_reserve_part(base, &at, n, sizeof(void *));
	r->matches = apus_shm_reserve_part(base, &at, n, sizeof(void *));
	r->state_pool = lay_out_list(r, base, &at, n, sizeof(struct apus_dp_reader_state));
	r->state_pool.chunk_bytes = sizeof(void *) + r->state_pool.item_bytes;
	r->loans.items =
		apus_shm_reserve_part(base, &at, r->loans.capacity, sizeof(*r->loans.items));
	r->held.assembly_capacity = r->config.assembly_max;
	if (r->config.assembly_max > 1)
		r->held.assembly_capacity +=
			(uint32_t)apus_seq_min(r->config.held_max, MORE_PLACES);
	r->held.assemblies = apus_shm_reserve_part(base, &at, r->held.assembly_capacity,
						   sizeof(*r->held.assemblies));
	r->held.range_pool.ranges = lay_out_list(
		r, base, &at, r->config.held_max + SPARE_RANGES * n, sizeof(struct apus_dp_range));
	r->held.range_pool.drop = apus_dp_reader_drop_held;
	r->held.pool = lay_out_list(r, base, &at, r->config.held_max, sizeof(struct apus_dp_held));
	r->ended = apus_shm_reserve_part(base, &at, ended_capacity(r, n), sizeof(*r->ended));
	*bytes_out = at;
	return inbox;
}

static int init_tables(struct apus_dp_reader *r, struct apus_shm_arena *arena)
{
	const uint32_t follow_use = APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES;
	size_t inbox_bytes =
		       r->config.sink ? 0 : apus_dp_inbox_init(&r->inbox, &r->config.inbox, NULL),
	       bytes;
	void *inbox;
	int rc;

	if (!r->config.sink && inbox_bytes == 0)
		return APUS_ELIMIT;
	lay_out(r, NULL, inbox_bytes, &bytes);
	rc = apus_shm_reserve_in(arena, bytes,
				 r->config.grows & follow_use ? APUS_SHM_LAZY
							      : r->worker->config.segment_flags,
				 &r->memory);
	if (rc != 0)
		return rc;
	inbox = lay_out(r, r->memory.base, inbox_bytes, &bytes);
	if (inbox && !r->config.sink) /* an arena that only measures has no memory */
		return apus_dp_inbox_init(&r->inbox, &r->config.inbox, inbox) ? 0 : APUS_EINVAL;
	r->inbox.peers.due_ns = r->inbox.late.due_ns = INT64_MAX;
	r->inbox.history.first = APUS_DP_NONE;
	apus_dp_deadlines_init(&r->inbox.history.instances.deadlines, NULL);
	return 0;
}

/* With declared limits there is a slot for every sample that the reader can hold. */
static int init_pool(struct apus_dp_reader *r, struct apus_shm_arena *arena)
{
	const struct apus_dp_reader_config *c = &r->config;
	const struct apus_dp_history_options *h = &c->inbox.history;
	uint32_t count = c->held_max + c->assembly_max + 1;
	int rc;

	if (c->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES)) {
		apus_dp_pool_init(&r->pool, history_budget(r));
		return 0;
	}
	if (!c->sink)
		count += h->max_samples + h->max_loans +
			 (c->inbox.late && !h->instances.grows ? h->instances.capacity : 0);
	rc = apus_dp_pool_init_fixed(&r->pool,
				     apus_dp_assembly_slot_bytes(c->payload_bytes_max,
								 apus_dp_assembly_fragments_max(r)),
				     count, arena, r->worker->config.segment_flags);
	if (rc == 0 && (c->inbox.last_value || (c->inbox.late && h->instances.grows)))
		apus_dp_pool_allow_growth(&r->pool, r->worker->config.budget);
	return rc;
}

int apus_dp_reader_init(struct apus_dp_reader *r, struct apus_dp_worker *worker,
			const struct apus_dp_reader_config *config,
			const struct apus_wire_keyplan *key_plan, struct apus_shm_arena *arena)
{
	const struct apus_dp_history_options *h = &config->inbox.history;
	int rc;

	r->worker = worker;
	r->config = *config;
	r->eid = apus_guid_eid(&config->guid);
	r->key_plan = key_plan;
	r->alarm.fn = apus_dp_reader_alarm;
	r->sweep_timer.fn = sweep;
	r->events.fd = -1;
	r->loans.free = APUS_DP_NONE;
	if (config->match_max == 0 || config->payload_bytes_max < 4)
		return APUS_EINVAL;
	r->match_capacity = first_count(r, APUS_GROWS_MATCHES, FIRST_MATCHES, config->match_max);
	if (!config->sink) {
		complete_options(r);
		apus_wire_key_path_init(&r->key_path, key_plan);
		r->loans.capacity = first_count(r, APUS_GROWS_SAMPLES, FIRST_LOANS, h->max_loans);
		while (r->loans.mask + 1 < h->max_loans && r->loans.mask < UINT32_MAX / 2)
			r->loans.mask = 2 * r->loans.mask + 1;
	}
	rc = init_tables(r, arena);
	if (rc == 0 && !config->sink && (!arena || arena->base))
		apus_dp_reader_replan(r);
	/* A pass that only counts bytes must not allocate. */
	if (rc == 0 && (!arena || arena->base))
		rc = apus_dp_latest_init(r);
	return rc ? rc : init_pool(r, arena);
}

void apus_dp_reader_destroy(struct apus_dp_reader *r)
{
	if (!r)
		return;
	for (uint32_t idx = 0; idx < r->loans.used; idx++)
		if (r->loans.items[idx].next_free == APUS_DP_LOAN_OUT)
			apus_dp_loan_close(r, idx);
	if (r->inbox.history.entries)
		apus_dp_inbox_fini(&r->inbox);
	apus_dp_block_fini(&r->match_block, r->worker->config.budget);
	apus_dp_block_fini(&r->loans.block, r->worker->config.budget);
	apus_dp_latest_fini(r);
	apus_dp_resume_free(r->durable.resume);
	apus_dp_resume_free(r->durable.catchup.seen);
	apus_dp_pool_fini(&r->pool);
	apus_shm_unreserve(&r->memory);
	if (r->events.fd >= 0)
		close(r->events.fd);
	apus_dp_free_list_fini(&r->state_pool);
	apus_dp_free_list_fini(&r->held.pool);
	apus_dp_free_list_fini(&r->held.range_pool.ranges);
	apus_dp_keyplan_release(r->key_plan);
	free(r);
}

int apus_dp_reader_create(struct apus_dp_worker *worker, const struct apus_dp_reader_config *config,
			  struct apus_dp_reader **reader_out)
{
	const struct apus_wire_keyplan *key_plan = NULL;
	struct apus_dp_reader *r = calloc(1, sizeof(*r));
	int rc = r ? 0 : APUS_ENOMEM;

	if (rc == 0 && !config->sink)
		rc = apus_dp_keyplan_acquire(config->type, APUS_DP_KEY_BYTES_MAX,
					     config->hides_keys, &key_plan);
	if (rc != 0) {
		free(r);
		return rc;
	}
	rc = apus_dp_reader_init(r, worker, config, key_plan, NULL);
	if (rc == 0)
		*reader_out = r;
	else
		apus_dp_reader_destroy(r);
	return rc;
}

/* ---- matches -------------------------------------------------------------------------------- */

void apus_dp_reader_reserve_matches(struct apus_dp_reader *r, uint32_t count)
{
	uint32_t wanted = count > 2 * r->match_capacity ? count : 2 * r->match_capacity;
	uint32_t n = wanted < r->config.match_max ? wanted : r->config.match_max;
	const struct apus_dp_array arrays[] = {
		{&r->states, n, sizeof(void *), r->states_used, 0},
		{&r->matches, n, sizeof(void *), r->match_count, 0},
		APUS_DP_ARRAY(r->ended, ended_capacity(r, n), r->ended_count),
	};

	if (count <= r->match_capacity || n == r->match_capacity ||
	    (!r->config.sink && n > r->inbox.peers.capacity &&
	     !apus_dp_inbox_add_slots(&r->inbox, n)))
		return;
	if (apus_dp_block_resize(&r->match_block, arrays, APUS_ARRAY_LENGTH(arrays), NULL,
				 r->worker->config.budget) == 0)
		r->match_capacity = n;
}

struct apus_dp_reader_state *apus_dp_reader_search(const struct apus_dp_reader *r,
						   const struct apus_guid *writer,
						   uint32_t *idx_out)
{
	uint32_t low = 0, high = r->match_count;

	while (low < high) {
		const uint32_t mid = (low + high) / 2;

		if (apus_guid_compare(&r->matches[mid]->guid, writer) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	*idx_out = low;
	return low < r->match_count && apus_guid_equal(&r->matches[low]->guid, writer)
		       ? r->matches[low]
		       : NULL;
}

struct apus_dp_reader_state *apus_dp_reader_new_state(struct apus_dp_reader *r)
{
	uint32_t slot = r->free_slot;

	while (slot < r->states_used && r->states[slot]->match_id)
		slot++;
	r->free_slot = slot;
	if (slot == r->states_used) {
		if (slot == r->match_capacity ||
		    !(r->states[slot] = apus_dp_free_list_get(&r->state_pool)))
			return NULL;
		r->states_used++;
	}
	*r->states[slot] = (struct apus_dp_reader_state){.reader = r, .slot = slot};
	return r->states[slot];
}
