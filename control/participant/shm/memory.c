/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of a route: the writer's pool and log, and the page of the match. */
#include "base/fresh.h"
#include "base/log.h"
#include "base/page.h"
#include "control/participant/shm/internal.h"
#include "wire/discovery/form.h"

#include <stdlib.h>
#include <sys/param.h>

/* The cells of an ordinary log take about so many bytes, if they have payloads. */
#define ORDINARY_BYTES ((size_t)64 << 10)
/* A participant makes longer logs until it has used this part of its memory budget. */
#define LONG_SHARE 8
/* The payload in a cell of a type without a size: what four cache lines have room for. */
#define INLINE_TYPICAL 216u
/* What may wait for a reader. Linux grants this much for the default socket.receive_bytes. */
#define WINDOW_BYTES (UINT32_C(8) << 20)
/* A growing pool has tickets for at least so many whole logs. */
#define WINDOWS_MIN 8
/* A log of this size gets huge pages: 8,192 of the smallest cells. */
#define HUGE_MIN_BYTES ((size_t)512 << 10)
/* A resident reader allocates at most so much of each of a writer's files. */
#define RESIDENT_BYTES (2 * (size_t)WINDOW_BYTES)

enum { POOL, LOG, PAGE, PARTS };

/* --- logs ------------------------------------------------------------------------------------ */

static uint32_t inline_bytes_of(const struct apus_writer *w)
{
	const uint32_t max = w->dp->config.cache.payload_bytes_max;

	if (max <= APUS_SHM_INLINE_MAX)
		return max;
	return w->fixed.payload_bytes ? 0 : INLINE_TYPICAL;
}

static struct apus_shm_log_shape shape_for(uint64_t records, uint32_t inline_bytes)
{
	struct apus_shm_log_shape shape = {0};
	uint32_t capacity = 2;

	while (capacity < records && capacity < APUS_SHM_CAPACITY_MAX)
		capacity *= 2;
	(void)apus_shm_log_shape(capacity, inline_bytes, &shape);
	return shape;
}

/* A snapshot of many instances comes faster than a reader wakes, and a store acknowledges only after
 * a sync. No reader of a KEEP_ALL writer falls behind if the log is as long as the history. */
static uint32_t wanted_records(const struct apus_dp_writer_config *c, uint32_t ordinary)
{
	if (c->role)
		return 0;
	if (c->is_stored || (c->cache.key_bytes_max && c->cache.max_instances > ordinary))
		return APUS_SHM_CAPACITY_MAX;
	return c->cache.depth ? 0 : c->cache.max_samples;
}

/* The longest burst that the route's reader could keep, and that only the log can hold for it. */
static uint64_t burst_of(const struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	const struct apus_ctl_endpoint *reader = apus_ctl_graph_endpoint(p->graph, &r->reader);
	const struct apus_dp_cache_limits *l = &r->owner->dp->config.cache;

	if (!reader || !reader->record || (!l->depth && apus_ctl_endpoint_is_reliable(reader)))
		return 0;
	if (reader->record->qos.history == APUS_KEEP_LAST)
		return (uint64_t)reader->record->qos.depth *
		       (l->key_bytes_max ? l->max_instances : 1);
	return reader->record->traits & APUS_TRAIT_LONG_HISTORY ? APUS_SHM_CAPACITY_MAX
								: APUS_WIRE_KEEP_ALL_SAMPLES;
}

static bool may_be_long(const struct apus_participant *p, struct apus_shm_log_shape shape)
{
	const struct apus_budget *budget = p->shm->budget;
	/* An unread reader must not cost other topics their bursts. */
	const uint64_t backlog_bytes = apus_counter_get(&p->backlog_budget.used_bytes);

	return budget && !apus_ctl_config_is_set(&p->config, &p->config.shm_slots) &&
	       apus_counter_get(&budget->used_bytes) + apus_shm_log_bytes(shape) <=
		       budget->limit_bytes / LONG_SHARE + backlog_bytes;
}

/* The shortest log that the route's reader should get. A fixed pool has few slots, and each log needs
 * its own ticket for one. Its first log is therefore long enough for every reader. */
static struct apus_shm_log_shape least_shape(const struct apus_participant *p,
					     const struct apus_ctl_shm_route *r)
{
	const struct apus_dp_cache_limits *l = &r->owner->dp->config.cache;
	const bool has_fixed_slots = !(l->grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES)) &&
				     l->payload_bytes_max > APUS_SHM_INLINE_MAX;
	struct apus_shm_log_shape shape = shape_for(
		has_fixed_slots ? l->lent_slots / 2 : burst_of(p, r), inline_bytes_of(r->owner));

	if (!may_be_long(p, shape))
		shape.last_cell = 1;
	return shape;
}

/* A declared number of readers divides the slots. Otherwise the readers share them (shm/tickets.h). */
static bool shares_slots(const struct apus_participant *p)
{
	return p->config.memory_growth &&
	       !apus_ctl_config_is_set(&p->config, &p->config.shm_readers);
}

/* The readers of a long log need not divide the slots of a growing pool, which they mostly share. */
static struct apus_shm_log_shape choose_shape(const struct apus_participant *p,
					      const struct apus_writer *w, bool pool_grows,
					      uint32_t *quota)
{
	const uint32_t inline_bytes = inline_bytes_of(w);
	struct apus_shm_log_shape shape = shape_for((inline_bytes ? 1 : 2) * (uint64_t)*quota,
						    inline_bytes),
				  longer;

	while (inline_bytes && 2 * apus_shm_spill_bytes(shape) <= ORDINARY_BYTES)
		shape.last_cell = 2 * shape.last_cell + 1;
	longer = shape_for(wanted_records(&w->dp->config, shape.last_cell + 1), inline_bytes);
	if (longer.last_cell < shape.last_cell || (!inline_bytes && !pool_grows) ||
	    !may_be_long(p, longer))
		return shape;
	if (pool_grows && w->dp->config.cache.payload_bytes_max > APUS_SHM_INLINE_MAX &&
	    !apus_ctl_config_is_set(&p->config, &p->config.shm_readers))
		*quota = w->dp->config.cache.lent_slots;
	return longer;
}

static void destroy_log(struct apus_ctl_shm *s, struct apus_ctl_shm_log *log)
{
	apus_dp_log_fini(&log->dp);
	apus_shm_area_close(&log->area);
	apus_shm_segment_destroy(&log->alone);
	apus_shm_segment_destroy(&log->huge);
	apus_budget_refund(s->budget, log->charged_bytes);
	free(log);
}

/* Huge pages are resident from the start, and the host has reserved them for all its programs. Unless they
 * are required, a writer with nothing declared and a sleeping worker therefore leaves them alone.
 * A match has no caller that could fail, and the network would serve it worse than small pages do. */
static bool map_huge_log(const struct apus_participant *p, const struct apus_ctl_shm_route *r,
			 struct apus_ctl_shm_log *log, size_t bytes, bool pool_grows)
{
	const bool is_required = p->config.memory_hugepages == APUS_CTL_HUGE_ON;
	const bool is_lazy = pool_grows && r->owner->worker->config.lazy_memory;

	if (p->config.memory_hugepages == APUS_CTL_HUGE_OFF || bytes < HUGE_MIN_BYTES ||
	    (is_lazy && !is_required))
		return false;
	if (apus_shm_segment_create_huge(bytes, &log->huge)) {
		log->fd = log->huge.fd;
		return true;
	}
	if (is_required)
		apus_warn(
			"writer \"%s\": memory.hugepages is on, but a log of %zu KiB lies on small pages: "
			"too few huge pages are free; raise vm.nr_hugepages",
			r->owner->topic, bytes >> 10);
	return false;
}

/* A shared log shows what each reader selects: in its masks, and in the history and current values that
 * a reader gets. A mapping also outlasts its reader's permission. Under DDS Security each match therefore
 * has a log in a file of its own. */
static void *map_log(struct apus_participant *p, struct apus_ctl_shm_log *log, size_t bytes,
		     bool is_sparse)
{
	if (!p->security) {
		log->fd = apus_dp_area_create(&log->area, &p->budget, bytes, false);
		if (log->fd < 0)
			return NULL;
		return is_sparse ? apus_shm_area_grow_sparse(&log->area, bytes)
				 : apus_shm_area_grow(&log->area, bytes);
	}
	if (apus_shm_segment_create(bytes, APUS_SHM_OWN | (is_sparse ? APUS_SHM_SPARSE : 0),
				    &log->alone) != 0 ||
	    apus_shm_seal(&log->alone) != 0)
		return NULL;
	log->fd = log->alone.fd;
	return log->alone.base;
}

static uint32_t larger(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

static struct apus_ctl_shm_log *create_log(struct apus_participant *p,
					   const struct apus_ctl_shm_route *r,
					   struct apus_shm_log_shape least, uint32_t quota,
					   bool pool_grows)
{
	struct apus_writer *w = r->owner;
	const struct apus_shm_log_shape own = choose_shape(p, w, pool_grows, &quota);
	const struct apus_shm_log_shape shape = own.last_cell < least.last_cell ? least : own;
	const bool is_short = apus_ctl_config_is_set(&p->config, &p->config.shm_slots);
	const uint32_t window = larger(quota, is_short ? 0 : shape.last_cell + 1);
	const uint64_t share_bytes = p->budget.limit_bytes / LONG_SHARE;
	struct apus_shm_segment memory = {.bytes = apus_page_round_up(apus_shm_log_bytes(shape))};
	struct apus_ctl_shm_log *log = apus_alloc_lines(sizeof(*log));

	if (!log || !apus_budget_charge(p->shm->budget, memory.bytes)) {
		free(log);
		return NULL;
	}
	log->charged_bytes = memory.bytes;
	log->terms = (struct apus_dp_shm_terms){
		.capacity = shape.last_cell + 1,
		.inline_bytes = inline_bytes_of(w),
		.ticket_max = pool_grows
				      ? larger(quota * APUS_SHM_LOG_READERS, window * WINDOWS_MIN)
				      : w->dp->config.cache.lent_slots,
		.quota = quota};
	if (map_huge_log(p, r, log, memory.bytes, pool_grows))
		memory = log->huge;
	else
		memory.base = map_log(p, log, memory.bytes, pool_grows);
	if (!memory.base ||
	    ((memory.huge || !w->worker->config.lazy_memory) &&
	     apus_shm_segment_touch(&memory) != 0) ||
	    apus_dp_log_init(&log->dp, &log->terms, memory.base, &w->dp->cache) != 0) {
		destroy_log(p->shm, log);
		return NULL;
	}
	log->dp.tickets.window = shares_slots(p) ? window : 0;
	log->dp.tickets.window_bytes =
		pool_grows && share_bytes < WINDOW_BYTES ? (uint32_t)share_bytes : WINDOW_BYTES;
	if (!w->worker->config.lazy_memory && !pool_grows)
		apus_shm_reserve_touch(&log->dp.ticket_memory, APUS_SHM_TOUCH);
	return log;
}

/* A shared log of the route's writer that is long enough and has a free bit, or NULL. */
static struct apus_ctl_shm_log *find_log(const struct apus_participant *p,
					 const struct apus_ctl_shm_route *r,
					 struct apus_shm_log_shape least)
{
	for (const struct apus_ctl_shm_route *other = NULL;
	     !p->security && (other = apus_ctl_shm_next_route(p->shm, &r->writer, other));)
		if (other->log && other->log->bits != UINT64_MAX &&
		    other->log->terms.capacity > least.last_cell)
			return other->log;
	return NULL;
}

/* --- routes ---------------------------------------------------------------------------------- */

/* The first readers may keep half of a fixed pool's spare slots in place. Further readers copy. */
static bool must_copy(const struct apus_participant *p, const struct apus_ctl_shm_route *r)
{
	uint32_t others = 0;

	for (const struct apus_ctl_shm_route *other = NULL;
	     others < p->config.shm_readers &&
	     (other = apus_ctl_shm_next_route(p->shm, &r->writer, other));)
		others += other != r && other->log;
	return shares_slots(p) && others == p->config.shm_readers;
}

bool apus_ctl_shm_share(struct apus_participant *p, struct apus_ctl_shm_route *r, uint32_t quota,
			struct apus_ctl_shm_message *offer, struct apus_shm_message *raw_out)
{
	const struct apus_dp_pool *pool = &r->owner->dp->cache.pool;
	const struct apus_shm_log_shape least = least_shape(p, r);
	struct apus_ctl_shm_log *log = find_log(p, r, least);
	struct apus_dp_shm_layout layout;
	struct apus_dp_cache spare;
	uint64_t start;
	/* With mlockall(), a mapping takes milliseconds, for which no write must wait. */
	int rc = apus_dp_cache_prepare_sharing(&r->owner->dp->cache, &spare);

	apus_dp_worker_take_turn(r->owner->worker);
	if (rc == 0)
		rc = apus_dp_cache_share(&r->owner->dp->cache, &spare);
	offer->pool_grows = !pool->fixed_bytes;
	offer->pool_offset = pool->area.file_offset;
	offer->pool_bytes = offer->pool_grows ? pool->area.max_bytes : pool->segment.bytes;
	start = log ? log->dp.records.tail : 0;
	apus_dp_worker_end_turn(r->owner->worker);
	apus_dp_cache_fini(&spare);
	if (rc != 0 || (!offer->pool_grows && apus_shm_seal(&pool->segment) != 0))
		return false;
	r->log = log = log ? log : create_log(p, r, least, quota, offer->pool_grows);
	if (!log)
		return false;
	r->bit = ~log->bits & (log->bits + 1);
	log->bits |= r->bit;
	offer->log_offset = log->area.file_offset;
	offer->terms = log->terms;
	if (!offer->pool_grows && must_copy(p, r))
		offer->terms.quota = 1;
	offer->terms.start = start;
	offer->terms.bit_idx = (uint64_t)__builtin_ctzll(r->bit);
	if (!apus_dp_shm_lay_out(&offer->terms, &layout) ||
	    apus_shm_segment_create(layout.bytes,
				    APUS_SHM_OWN | (offer->pool_grows ? APUS_SHM_SPARSE : 0),
				    &r->page) != 0)
		return false;
	raw_out->fds[POOL] = pool->segment.fd;
	raw_out->fds[LOG] = log->fd;
	raw_out->fds[PAGE] = r->page.fd;
	raw_out->fd_count = PARTS;
	return apus_dp_shm_out_init(&r->out, &log->dp, &offer->terms, r->page.base) == 0;
}

void apus_ctl_shm_end_offer(struct apus_ctl_shm_route *r)
{
	apus_shm_segment_close_fd(&r->page);
	apus_shm_segment_close_fd(&r->log->alone);
}

static int map_part(struct apus_ctl_shm_route *r, const struct apus_shm_message *raw, int part,
		    uint64_t offset, size_t bytes)
{
	const bool pool_grows = r->pool.next_page != NULL;

	r->mapped_bytes[part] = part == LOG ? apus_shm_mapping_bytes(raw->fds[part], bytes) : bytes;
	return apus_shm_map_at(raw->fds[part], offset, r->mapped_bytes[part], part == PAGE,
			       pool_grows, &r->mapped[part]);
}

/* The route's reader, if it has declared its limits and touched its own memory; otherwise NULL. */
static const struct apus_dp_reader *resident_reader(const struct apus_participant *p,
						    const struct apus_ctl_shm_route *r)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &r->reader);
	const struct apus_reader *reader = e && e->own ? e->own->local.owner : NULL;

	if (!reader || reader->dp->config.grows & (APUS_GROWS_SAMPLES | APUS_GROWS_SAMPLE_BYTES))
		return NULL;
	return !reader->worker->config.lazy_memory ||
			       reader->dp->pool.segment.bytes >= APUS_SHM_HUGE_MIN_BYTES
		       ? reader->dp
		       : NULL;
}

/* Fills the page tables, so that the reader's thread has no page faults. A writer whose memory follows use
 * has not touched it yet, so only a resident reader does that for it. A growing pool grows from its start,
 * and such a reader maps ahead what two logs of its largest samples take. */
static void premap(const struct apus_dp_reader *resident, struct apus_ctl_shm_route *r,
		   const struct apus_ctl_shm_message *m, const struct apus_shm_message *raw)
{
	const size_t hole_bytes = resident ? RESIDENT_BYTES : 0;

	if (m->pool_grows && !resident)
		return;
	apus_shm_premap(raw->fds[LOG], r->mapped[LOG], r->mapped_bytes[LOG], hole_bytes);
	if (resident)
		apus_shm_premap(raw->fds[PAGE], r->mapped[PAGE], r->mapped_bytes[PAGE], hole_bytes);
	/* The reader of a small type has no use for the pool. */
	if (m->terms.inline_bytes != 0 && m->terms.inline_bytes != INLINE_TYPICAL)
		return;
	if (m->pool_grows) {
		const uint64_t slot_bytes =
			(uint64_t)resident->config.payload_bytes_max + APUS_DP_SLOT_PAYLOAD;
		const size_t bytes = apus_page_round_up(MIN(2 * slot_bytes * m->terms.capacity,
							    MIN(m->pool_bytes, RESIDENT_BYTES)));

		if (map_part(r, raw, POOL, m->pool_offset, bytes) != 0)
			return;
	}
	apus_shm_premap(raw->fds[POOL], r->mapped[POOL], r->mapped_bytes[POOL], hole_bytes);
}

int apus_ctl_shm_attach(const struct apus_participant *p, struct apus_ctl_shm_route *r,
			const struct apus_ctl_shm_message *m, const struct apus_shm_message *raw)
{
	struct apus_dp_shm_layout layout;
	int rc;

	if (raw->fd_count != PARTS) /* with none, there was no room for them */
		return raw->fd_count ? APUS_SHM_REFUSED : APUS_SHM_MEMORY;
	if (!apus_dp_shm_lay_out(&m->terms, &layout))
		return APUS_SHM_SIZE;
	rc = m->pool_grows
		     ? apus_shm_area_open(&r->pool, raw->fds[POOL], m->pool_offset, m->pool_bytes)
		     : map_part(r, raw, POOL, m->pool_offset, m->pool_bytes);
	if (rc == 0)
		rc = map_part(r, raw, LOG, m->log_offset, apus_shm_log_bytes(layout.shape));
	if (rc == 0)
		rc = map_part(r, raw, PAGE, 0, layout.bytes);
	if (rc == 0)
		rc = apus_dp_shm_in_init(&r->in, &m->terms, r->mapped[LOG], r->mapped[PAGE]);
	if (rc != 0)
		return rc == APUS_ENOMEM ? APUS_SHM_MEMORY : APUS_SHM_REFUSED;
	r->offer = m->offer;
	premap(resident_reader(p, r), r, m, raw);
	r->in.pool = r->mapped[POOL];
	r->in.pool_bytes = r->in.pool ? r->mapped_bytes[POOL] : 0;
	r->in.area = m->pool_grows ? &r->pool : NULL;
	return APUS_SHM_POSSIBLE;
}

void apus_ctl_shm_free_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r)
{
	if (r->log && (r->log->bits &= ~r->bit) == 0)
		destroy_log(s, r->log);
	apus_ctl_shm_release_bitmaps(&r->bitmap, 1);
	apus_shm_segment_destroy(&r->page);
	apus_shm_area_close(&r->pool);
	for (int part = 0; part < PARTS; part++)
		apus_shm_unmap(r->mapped[part], r->mapped_bytes[part]);
	apus_ctl_shm_remove_route(s, r);
}
