/* SPDX-License-Identifier: Apache-2.0 */
/* The origins that a reader knows, and the recent changes of its streams; see resume.h. */
#include "base/buckets.h"
#include "base/log.h"
#include "dataplane/reader/durable/resume.h"
#include "dataplane/reader/internal.h"

#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

/* The changes that a reader can compare. Each entry has a hash of the identity and one of the content. */
#define RECENT 4096
/* A full table forgets this part of its origins at once, because that moves all the others. */
#define FORGOTTEN_PART 64
#define FORGOTTEN_MAX  64

struct apus_dp_resume *apus_dp_resume_new(uint32_t capacity, bool compares)
{
	struct apus_dp_resume *p =
		calloc(1, sizeof(*p) + (compares ? RECENT : 0) * sizeof(p->recent[0]));

	if (!p)
		return NULL;
	p->capacity = capacity;
	p->capacity_max = APUS_DP_RESUME_WRITERS_MAX;
	p->since_ns = INT64_MIN;
	p->is_announced = true;
	p->writers = calloc(capacity, sizeof(*p->writers));
	p->index = calloc(2 * (size_t)capacity, sizeof(*p->index));
	if (p->writers && p->index)
		return p;
	apus_dp_resume_free(p);
	return NULL;
}

void apus_dp_resume_free(struct apus_dp_resume *p)
{
	if (!p)
		return;
	for (uint32_t i = 0; i < p->count; i++)
		apus_ranges_fini(&p->writers[i].ahead);
	free(p->votes);
	free(p->voted);
	free(p->writers);
	free(p->index);
	free(p);
}

static uint32_t hash_of(const struct apus_guid *guid)
{
	return (uint32_t)XXH3_64bits(guid, sizeof(*guid));
}

static uint32_t look_up(const struct apus_dp_resume *p, const struct apus_guid *guid)
{
	const struct apus_buckets b = apus_buckets_over(p->index, 2 * p->capacity);

	return apus_buckets_get(&b, apus_buckets_find(&b, hash_of(guid), guid, sizeof(*guid),
						      &p->writers->guid, sizeof(*p->writers)));
}

static void add_to_index(struct apus_dp_resume *p, uint32_t idx)
{
	const struct apus_buckets b = apus_buckets_over(p->index, 2 * p->capacity);
	const uint32_t hash = hash_of(&p->writers[idx].guid);

	apus_buckets_set(&b, apus_buckets_locate(&b, hash, idx), hash, idx);
}

static void build_index(struct apus_dp_resume *p)
{
	memset(p->index, 0, 2 * (size_t)p->capacity * sizeof(*p->index));
	for (uint32_t i = 0; i < p->count; i++)
		add_to_index(p, i);
}

struct apus_dp_resume_writer *apus_dp_resume_find(struct apus_dp_resume *p,
						  const struct apus_guid *guid)
{
	if (p->found >= p->count || !apus_guid_equal(&p->writers[p->found].guid, guid))
		p->found = look_up(p, guid);
	return p->found < p->count ? &p->writers[p->found] : NULL;
}

static bool grow_votes(struct apus_dp_resume *p)
{
	struct apus_dp_votes *more = reallocarray(p->votes, 2 * (size_t)p->capacity, sizeof(*more));

	if (more)
		p->votes = more;
	return more != nullptr;
}

static bool grow(struct apus_dp_resume *p)
{
	uint32_t *index = p->capacity < p->capacity_max && (!p->votes || grow_votes(p))
				  ? calloc(4 * (size_t)p->capacity, sizeof(*index))
				  : NULL;
	struct apus_dp_resume_writer *more =
		index ? reallocarray(p->writers, 2 * (size_t)p->capacity, sizeof(*more)) : NULL;

	free(more ? p->index : index);
	if (!more)
		return false;
	p->writers = more;
	p->index = index;
	p->capacity *= 2;
	build_index(p);
	return true;
}

/* The latest source time among the `count` origins with the oldest samples. */
static int64_t oldest_time(const struct apus_dp_resume *p, uint32_t count)
{
	int64_t times[FORGOTTEN_MAX + 1] = {0};

	for (uint32_t i = 0; i < p->count; i++) {
		uint32_t at = i < count ? i : count;

		for (; at > 0 && times[at - 1] > p->writers[i].time_ns; at--)
			times[at] = times[at - 1];
		times[at] = p->writers[i].time_ns;
	}
	return times[count - 1];
}

static void forget_oldest(struct apus_dp_resume *p)
{
	const uint32_t count = (uint32_t)apus_seq_min(
		(p->count + FORGOTTEN_PART - 1) / FORGOTTEN_PART, FORGOTTEN_MAX);
	const int64_t time_ns = oldest_time(p, count);
	uint32_t kept = 0;

	if (p->reader && p->capacity_max == APUS_DP_RESUME_WRITERS_MAX)
		apus_warn_once(
			&p->has_warned_full,
			"reader \"%s\" has no room for more than %u writers, so samples as old as the earliest may be dropped or come twice; let the writers share a stream",
			p->reader->topic, p->count);
	for (uint32_t i = 0; i < p->count; i++) {
		struct apus_dp_resume_writer *w = &p->writers[i];

		if (w->time_ns > time_ns || (w->time_ns == time_ns && i - kept >= count)) {
			if (p->votes)
				p->votes[kept] = p->votes[i];
			p->writers[kept++] = *w;
			continue;
		}
		if (w->last && w->time_ns >= p->since_ns && w->time_ns < INT64_MAX)
			p->since_ns = w->time_ns + 1;
		p->forgotten_ns = apus_seq_max(p->forgotten_ns, w->time_ns);
		apus_ranges_fini(&w->ahead);
	}
	p->count = kept;
	build_index(p);
}

struct apus_dp_resume_writer *apus_dp_resume_find_or_add(struct apus_dp_resume *p,
							 const struct apus_guid *guid)
{
	struct apus_dp_resume_writer *w = apus_dp_resume_find(p, guid);

	if (w)
		return w;
	if (p->count == p->capacity && !grow(p))
		forget_oldest(p);
	if (p->votes)
		p->votes[p->count] = (struct apus_dp_votes){};
	w = &p->writers[p->count++];
	*w = (struct apus_dp_resume_writer){.guid = *guid, .time_ns = INT64_MIN};
	add_to_index(p, p->count - 1);
	return w;
}

bool apus_dp_resume_lacks(const struct apus_dp_resume *p,
			  const struct apus_dp_resume_writer *except)
{
	for (const struct apus_dp_resume_writer *w = p->writers; w < p->writers + p->count; w++)
		if (w != except && w->wanted > w->last)
			return true;
	return false;
}

/* ---- positions ------------------------------------------------------------------------------ */

static size_t count_from(const struct apus_dp_resume *p, int64_t time_ns)
{
	size_t count = 0;

	for (uint32_t i = 0; i < p->count; i++)
		count += p->writers[i].time_ns >= time_ns;
	return count;
}

int64_t apus_dp_resume_time_of_latest(const struct apus_dp_resume *p, size_t count)
{
	int64_t low = INT64_MAX, high = INT64_MIN;
	size_t reached = 0;

	if (p->count <= count)
		return INT64_MIN;
	for (uint32_t i = 0; i < p->count; i++) {
		low = apus_seq_min(low, p->writers[i].time_ns);
		high = apus_seq_max(high, p->writers[i].time_ns);
	}
	for (high += high < INT64_MAX;
	     low < high && low + 1 < high && reached + FORGOTTEN_MAX < count;) {
		const int64_t middle = low + (int64_t)(((uint64_t)high - (uint64_t)low) / 2);
		const size_t later = count_from(p, middle);

		if (later > count) {
			low = middle;
		} else {
			high = middle;
			reached = later;
		}
	}
	return high;
}

/* Visits the changes that the application has yet to take, oldest first. */
static void visit_untaken(const struct apus_dp_reader *r, apus_dp_untaken_fn *visit, void *user)
{
	const struct apus_dp_history *h = &r->inbox.history;

	if (r->member)
		apus_dp_member_visit(r->member, visit, user);
	for (uint32_t idx = h->first; idx != APUS_DP_NONE; idx = h->entries[idx].next) {
		const struct apus_dp_sample *e = &h->entries[idx];

		visit(user,
		      apus_dp_identity_of(&e->record.writer, e->record.seq,
					  &apus_dp_history_extra(h, e)->marks),
		      e->record.source_time);
	}
}

static void note_time(void *earliest_ns, struct apus_sample_identity, struct apus_wall source_time)
{
	if (source_time.ns != APUS_WALL_NONE.ns)
		*(int64_t *)earliest_ns = apus_seq_min(*(int64_t *)earliest_ns, source_time.ns);
}

int64_t apus_dp_resume_untaken_time(const struct apus_dp_resume *p)
{
	int64_t time_ns = INT64_MAX;

	visit_untaken(p->reader, note_time, &time_ns);
	return time_ns;
}

/* A number that never entered the history was not taken, and a wider filter may yet want it. */
static void visit_further(const struct apus_dp_resume_writer *w, apus_seq after, apus_seq last,
			  apus_dp_taken_fn *visit, void *user)
{
	after = apus_seq_max(after, w->skipped);
	if (after < last)
		visit(user, &(struct apus_feed_range){w->guid, after + 1, last});
}

struct scan {
	struct apus_dp_resume *resume;
	apus_dp_taken_fn *visit;
	void *user;
};

/* Without `visit`, lowers each origin's `taken` to just below its first untaken change. With it,
 * raises `taken` to its last such change, and visits the numbers in between. */
static void scan_change(void *user, struct apus_sample_identity id, struct apus_wall)
{
	const struct scan *scan = user;
	struct apus_dp_resume_writer *w = apus_dp_resume_find(scan->resume, &id.guid);

	if (!w || id.seq < 1 || id.seq > w->last)
		return;
	if (scan->visit)
		visit_further(w, w->taken, id.seq - 1, scan->visit, scan->user);
	w->taken =
		scan->visit ? apus_seq_max(w->taken, id.seq) : apus_seq_min(w->taken, id.seq - 1);
}

void apus_dp_resume_visit_taken(struct apus_dp_resume *p, int64_t from_ns, apus_dp_taken_fn *visit,
				void *user)
{
	struct apus_dp_resume_writer *const end = p->writers + p->count;

	for (struct apus_dp_resume_writer *w = p->writers; w < end; w++)
		w->taken = w->last;
	visit_untaken(p->reader, scan_change, &(struct scan){p});
	for (const struct apus_dp_resume_writer *w = p->writers; w < end; w++)
		if (w->taken && w->time_ns >= from_ns)
			visit(user, &(struct apus_feed_range){w->guid, 1, w->taken, w->time_ns});
	visit_untaken(p->reader, scan_change, &(struct scan){p, visit, user});
	for (const struct apus_dp_resume_writer *w = p->writers; w < end; w++) {
		visit_further(w, w->taken, w->last, visit, user);
		for (uint32_t i = apus_ranges_search(&w->ahead, w->last + 1); i < w->ahead.count;
		     i++)
			visit_further(w, w->ahead.at[i].first - 1, w->ahead.at[i].last, visit,
				      user);
	}
}

/* ---- copies --------------------------------------------------------------------------------- */

/* Routes differ in their padding, which the encapsulation header counts. */
uint32_t apus_dp_content_hash(const struct apus_dp_arrival *a)
{
	size_t bytes = a->payload ? a->payload_bytes : 0;

	while (bytes >= APUS_WIRE_ENCAP_BYTES + 8 && apus_key_load(a->payload + bytes - 8, 8) == 0)
		bytes -= 8;
	while (bytes > APUS_WIRE_ENCAP_BYTES && a->payload[bytes - 1] == 0)
		bytes--;
	if (bytes <= APUS_WIRE_ENCAP_BYTES)
		return a->change;
	return (uint32_t)XXH3_64bits(a->payload + APUS_WIRE_ENCAP_BYTES,
				     bytes - APUS_WIRE_ENCAP_BYTES) +
	       a->change;
}

static void report_conflict(struct apus_dp_resume *p, struct apus_dp_reader_state *s, apus_seq seq)
{
	struct apus_dp_reader *r = s->reader;

	apus_dp_reader_count_lost(r, 1);
	if (s->durable.source.has_warned)
		return;
	s->durable.source.has_warned = true;
	apus_warn(
		"reader \"%s\": writer " APUS_GUID_FORMAT
		" reuses number %lld of its stream for another sample, which is dropped; give a new run a new stream name",
		r->topic, APUS_GUID_ARGS(s->guid), (long long)seq);
	p->conflict = (struct apus_sample_identity){s->guid, seq};
	if (r->durable.announce)
		r->durable.announce(r->durable.user);
}

void apus_dp_resume_compare(struct apus_dp_reader_state *s, const struct apus_dp_arrival *a)
{
	const struct apus_sample_identity id = apus_dp_identity_of(&s->guid, a->seq, a->marks);
	struct apus_dp_resume *p = s->reader->durable.resume;
	const uint64_t place = apus_guid_hash(&id.guid) + (uint64_t)id.seq;
	const uint64_t name = (place / RECENT << 1 | 1) & UINT32_MAX;
	struct apus_dp_resume_writer *w;
	uint64_t *recent;
	uint32_t hash;

	/* A refused change comes again. A standby may reuse the number of a change that no store has confirmed. */
	if (!p || p->stores || apus_dp_resume_excludes(p, &id.guid) ||
	    a->seq <= s->durable.source.offered_seq ||
	    a->payload_bytes > s->reader->config.payload_bytes_max)
		return;
	s->durable.source.offered_seq = a->seq;
	w = apus_dp_resume_find_or_add(p, &id.guid);
	recent = &p->recent[place % RECENT];
	hash = apus_dp_content_hash(a);
	if (*recent >> 32 == name || id.seq == w->first) {
		if (hash != (id.seq == w->first ? w->first_hash : (uint32_t)*recent))
			report_conflict(p, s, id.seq);
		return;
	}
	/* A lagging writer's copies are younger than the originals, but rarely younger than the newest. */
	if (a->seq == 1 && id.seq <= apus_seq_max(w->last, w->highest - RECENT) &&
	    a->source_time.ns > w->time_ns && (!p->end.seq || w->time_ns != INT64_MIN))
		apus_warn(
			"reader \"%s\": writer " APUS_GUID_FORMAT
			" begins at number %lld, which is too old to compare and is dropped; if its samples are new, give them a new stream name",
			s->reader->topic, APUS_GUID_ARGS(s->guid), (long long)id.seq);
	if (id.seq > w->highest - RECENT)
		*recent = name << 32 | hash;
	w->highest = apus_seq_max(w->highest, id.seq);
	w->first_hash = w->first ? w->first_hash : hash;
	w->first = w->first ? w->first : id.seq;
}
