/* SPDX-License-Identifier: Apache-2.0 */
/* Payloads kept as differences; see alike.h. */
#include "dataplane/whc/alike.h"

#include <apus/core.h>

#include <string.h>

#define DIFFERENCE_BYTES 64
#define MIDDLE_BYTES     (DIFFERENCE_BYTES - 6)
#define NO_PATTERN       APUS_DP_ALIKE_PATTERNS
#define WHOLE_BYTES      (APUS_DP_ALIKE_PATTERN_BYTES + MIDDLE_BYTES)

/* What stands in a slot: so many bytes of the pattern's beginning, these in the middle, so many of its end. */
struct difference {
	uint16_t first_bytes, last_bytes;
	uint8_t pattern; /* NO_PATTERN: the middle is all */
	uint8_t middle_bytes;
	uint8_t middle[MIDDLE_BYTES];
};

_Static_assert(sizeof(struct difference) == DIFFERENCE_BYTES, "one line");

static size_t lay_out(struct apus_dp_alike *a, void *base)
{
	size_t at = 0;

	a->whole = apus_shm_reserve_part(base, &at, 1, WHOLE_BYTES);
	a->patterns =
		apus_shm_reserve_part(base, &at, APUS_DP_ALIKE_PATTERNS, sizeof(*a->patterns));
	return at;
}

int apus_dp_alike_init_in(struct apus_shm_arena *arena, struct apus_dp_alike *a, uint32_t capacity,
			  unsigned segment_flags)
{
	int rc;

	memset(a, 0, sizeof(*a));
	rc = apus_shm_reserve_in(arena, lay_out(a, NULL), APUS_SHM_LAZY, &a->reserve);
	if (rc != 0)
		return rc;
	lay_out(a, a->reserve.base);
	rc = apus_shm_pool_init_in(arena, &a->pool, DIFFERENCE_BYTES, capacity, segment_flags);
	if (rc != 0)
		apus_dp_alike_fini(a);
	return rc;
}

void apus_dp_alike_fini(struct apus_dp_alike *a)
{
	apus_shm_pool_fini(&a->pool);
	apus_shm_unreserve(&a->reserve);
	memset(a, 0, sizeof(*a));
}

static struct difference *at(const struct apus_dp_alike *a, uint32_t slot)
{
	return apus_shm_pool_slot(&a->pool, slot);
}

static uint32_t same_first(const uint8_t *a, const uint8_t *b, uint32_t most)
{
	uint32_t n = 0;

	while (n < most && a[n] == b[n])
		n++;
	return n;
}

/* a_end, b_end: behind the last byte. */
static uint32_t same_last(const uint8_t *a_end, const uint8_t *b_end, uint32_t most)
{
	uint32_t n = 0;

	while (n < most && a_end[-1 - (int64_t)n] == b_end[-1 - (int64_t)n])
		n++;
	return n;
}

/* What a payload is by a pattern; false if it is too much. */
static bool differ(const struct apus_dp_alike_pattern *p, const uint8_t *payload, uint32_t bytes,
		   struct difference *d)
{
	uint32_t most = p->bytes < bytes ? p->bytes : bytes;
	uint32_t first = same_first(p->at, payload, most);
	uint32_t last = same_last(p->at + p->bytes, payload + bytes, most - first);

	if (bytes - first - last > MIDDLE_BYTES)
		return false;
	d->first_bytes = (uint16_t)first;
	d->last_bytes = (uint16_t)last;
	d->middle_bytes = (uint8_t)(bytes - first - last);
	memcpy(d->middle, payload + first, d->middle_bytes);
	return true;
}

/* Finds or makes a pattern; false if there is none to be had. */
static bool resemble(struct apus_dp_alike *a, const uint8_t *payload, uint32_t bytes,
		     struct difference *d)
{
	uint32_t unused = a->patterns_used;

	for (uint32_t i = 0; i < a->patterns_used; i++) {
		if (!a->patterns[i].users && i < unused)
			unused = i;
		d->pattern = (uint8_t)i;
		if (a->patterns[i].users && differ(&a->patterns[i], payload, bytes, d))
			return true;
	}
	if (unused == NO_PATTERN || bytes > APUS_DP_ALIKE_PATTERN_BYTES)
		return false;
	a->patterns_used += unused == a->patterns_used;
	a->patterns[unused].bytes = bytes;
	memcpy(a->patterns[unused].at, payload, bytes);
	*d = (struct difference){.pattern = (uint8_t)unused, .first_bytes = (uint16_t)bytes};
	return true;
}

uint32_t apus_dp_alike_keep(struct apus_dp_alike *a, const uint8_t *payload, uint32_t bytes)
{
	struct difference d = {.pattern = NO_PATTERN};
	uint32_t slot;

	if (bytes > WHOLE_BYTES || a->pool.free_count == 0)
		return APUS_SHM_NO_SLOT;
	if (bytes <= MIDDLE_BYTES) {
		d.middle_bytes = (uint8_t)bytes;
		memcpy(d.middle, payload, bytes);
	} else if (!resemble(a, payload, bytes, &d)) {
		return APUS_SHM_NO_SLOT;
	}
	if (d.pattern != NO_PATTERN)
		a->patterns[d.pattern].users++;
	slot = apus_shm_pool_acquire(&a->pool);
	*at(a, slot) = d;
	return slot;
}

uint8_t *apus_dp_alike_payload(const struct apus_dp_alike *a, uint32_t slot)
{
	const struct difference *d = at(a, slot);
	const struct apus_dp_alike_pattern *p = &a->patterns[d->pattern];

	memcpy(a->whole + d->first_bytes, d->middle, d->middle_bytes);
	if (d->pattern == NO_PATTERN)
		return a->whole;
	memcpy(a->whole, p->at, d->first_bytes);
	memcpy(a->whole + d->first_bytes + d->middle_bytes, p->at + p->bytes - d->last_bytes,
	       d->last_bytes);
	return a->whole;
}

void apus_dp_alike_release(struct apus_dp_alike *a, uint32_t slot)
{
	const struct difference *d = at(a, slot);

	if (d->pattern != NO_PATTERN)
		a->patterns[d->pattern].users--;
	apus_shm_pool_release(&a->pool, slot);
}
