/* SPDX-License-Identifier: Apache-2.0 */
/* A reference model of one observer and of one instance's deadline. test_status.c checks it against
 * worked examples, and other tests compare the library with it. */
#ifndef APUS_TESTS_STATUS_MODEL_H
#define APUS_TESTS_STATUS_MODEL_H

#include "dataplane/core/status.h"

/** What one observer has seen of one total. Zero-initialise. */
struct apus_dp_cursor {
	uint64_t reported;
};

/** Returns how much `total` has grown since this cursor last looked, and moves the cursor. */
static inline uint64_t apus_dp_observe(struct apus_dp_cursor *cursor, uint64_t total)
{
	uint64_t change = total - cursor->reported;

	cursor->reported = total;
	return change;
}

/** Deadline of one instance. Zero-initialise: stopped, nothing missed. */
struct apus_dp_deadline {
	struct apus_mono since; /* last qualifying activity; 0 = not running */
	uint64_t folded;        /* misses banked before `since` */
};

static inline uint64_t apus_dp_deadline_missed(const struct apus_dp_deadline *d, int64_t period_ns,
					       struct apus_mono now)
{
	int64_t elapsed_ns = now.ns - d->since.ns;

	if (d->since.ns == 0 || !apus_dp_is_finite(period_ns) || elapsed_ns < period_ns)
		return d->folded;
	return d->folded + (uint64_t)(elapsed_ns / period_ns);
}

static inline void apus_dp_deadline_activity(struct apus_dp_deadline *d, int64_t period_ns,
					     struct apus_mono now)
{
	/* Bank first: moving the instant before would erase the periods that have elapsed. */
	d->folded = apus_dp_deadline_missed(d, period_ns, now);
	d->since = now;
}

static inline struct apus_mono apus_dp_deadline_due(const struct apus_dp_deadline *d,
						    int64_t period_ns, struct apus_mono now)
{
	if (d->since.ns == 0 || !apus_dp_is_finite(period_ns))
		return (struct apus_mono){INT64_MAX};
	if (now.ns < d->since.ns)
		return apus_mono_add(d->since, period_ns);
	return apus_mono_add(now, period_ns - (now.ns - d->since.ns) % period_ns);
}

static inline void apus_dp_deadline_stop(struct apus_dp_deadline *d, int64_t period_ns,
					 struct apus_mono now)
{
	d->folded = apus_dp_deadline_missed(d, period_ns, now);
	d->since.ns = 0;
}

#endif
