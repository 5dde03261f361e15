/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Statuses derived from stored monotonic instants when somebody asks; no timers.
 *
 * Every status is a total that never falls, and each observer keeps a cursor of its own: the change is
 * the difference, and looking moves only the looker's cursor.
 *
 * Boundaries: silence equal to the lease has lapsed, a full period without activity is a miss, a lease or
 * period of 0 and a clock before the stored instant never lapse or miss anything.
 */
#ifndef APUS_DATAPLANE_STATUS_H
#define APUS_DATAPLANE_STATUS_H

#include "base/clock.h"
#include "base/guid.h"

/** One lease. lease_ns 0 or APUS_INFINITE_NS never lapses. */
struct apus_dp_lease {
	int64_t lease_ns;
	struct apus_mono since; /* last activity */
	uint64_t losses;        /* lapses counted so far */
	bool alive;
};

/** True for a lease that can lapse. */
static inline bool apus_dp_is_finite(int64_t duration_ns)
{
	return duration_ns > 0 && duration_ns != APUS_INFINITE_NS;
}

/** When a sample with a finite lifespan expires; `now` if it has expired. Its age is taken
 *  once, from the wall clock, and is never negative. */
static inline struct apus_mono apus_dp_expiry(int64_t lifespan_ns, struct apus_wall source,
					      struct apus_wall wall_now, struct apus_mono now)
{
	int64_t age_ns = 0;

	if (source.ns != APUS_WALL_NONE.ns && wall_now.ns > source.ns &&
	    __builtin_sub_overflow(wall_now.ns, source.ns, &age_ns))
		return now;
	/* The thread may have paused between reading `now` and receiving the sample. */
	if (wall_now.ns > 0 && source.ns > wall_now.ns + APUS_NS_PER_MS)
		now = apus_mono_add(now, apus_seq_max(apus_seq_min(source.ns - wall_now.ns,
								   apus_mono_now().ns - now.ns),
						      0));
	return apus_mono_add(now, apus_seq_max(lifespan_ns - age_ns, 0));
}

/** Starts a lease, alive as of `now`. */
void apus_dp_lease_init(struct apus_dp_lease *l, int64_t lease_ns, struct apus_mono now);
/** Books a lapse that has happened by `now`; once per lapse. Returns true if it was booked just now. */
bool apus_dp_lease_expire(struct apus_dp_lease *l, struct apus_mono now);
/** A publication or explicit assertion: books a lapse that already happened, then revives. */
void apus_dp_lease_assert(struct apus_dp_lease *l, struct apus_mono now);
/** The instant at which it lapses if nothing happens; INT64_MAX if never or already lapsed. */
struct apus_mono apus_dp_lease_due(const struct apus_dp_lease *l);

/** One writer as a reader sees it, at its match slot (0 … match_count_max - 1). */
struct apus_dp_peer {
	struct apus_guid guid;
	struct apus_dp_lease lease;
	int64_t lifespan_ns; /* it offers */
	int32_t strength;    /* ownership strength it offers; may change */
	bool used;
	bool converts : 1;   /* its samples are converted on arrival */
	bool disposes : 1;   /* see struct apus_dp_writer_match */
	bool is_durable : 1; /* see reader/durable/durable.h */
	bool is_merged : 1;  /* see reader/order/order.h */
	bool is_stored : 1;  /* its values outlive it; see rhc/last_value.c */
	/* The rest belongs to dataplane/rhc. */
	bool swept;                  /* its lapse has been carried to the instances */
	struct apus_mono standby_at; /* its latest sample that lost to a stronger writer */
	struct apus_eid publisher;   /* 0: not known */
	uint32_t steps;              /* the plan of the match: enum apus_dp_step */
	int64_t urgency;             /* of its subtree; see apus_dp_peers */
	uint64_t bit;                /* in apus_dp_instance.writers; 0 if it has none of its own */
};

/**
 * The writers of one reader. The array is the caller's, and begins zeroed. Unlike the sorted array of the source algorithm
 * an entry is found by the match slot the reader already holds, so refreshing is O(1) and a departure is
 * told (remove) instead of found out by a sweep.
 *
 * The slots form a binary tree, in which slot k has the children 2k + 1 and 2k + 2. Each has a bound on the time at
 * which a lease of its subtree next needs a look, as INT64_MAX minus that instant. A renewal leaves the bounds too
 * early, and the look corrects them. So a lease that ends costs O(log n), and a renewal nothing.
 */
struct apus_dp_peers {
	uint32_t count, lapsed_count; /* writers, and those of them that are not alive */
	uint64_t losses;              /* lapses so far, also of writers that have left */
	struct apus_guid last;        /* writer of the last of them */
	struct apus_dp_peer *peers;
	uint32_t capacity;
	uint32_t leased; /* writers with a lease that can lapse */
	uint64_t flips;  /* arrivals, departures, lapses and revivals so far */
	int64_t due_ns;  /* no lease lapses before; INT64_MAX = none will */
	uint64_t steps;  /* slots that the looks have visited */
};

/** Enters a writer, or changes its strength, lifespan or lease in place (a new lease duration keeps the
 *  last activity). Returns 0 or APUS_EINVAL (no such slot, slot taken by another GUID). */
int apus_dp_peers_set(struct apus_dp_peers *p, uint32_t slot, const struct apus_guid *guid,
		      int32_t strength, int64_t lease_ns, int64_t lifespan_ns,
		      struct apus_mono now);
/** apus_dp_lease_expire() and apus_dp_lease_assert() for one writer of `p`. An assertion older than what is
 *  known changes nothing. */
bool apus_dp_peer_expire(struct apus_dp_peers *p, struct apus_dp_peer *peer, struct apus_mono now);
void apus_dp_peer_assert(struct apus_dp_peers *p, struct apus_dp_peer *peer, struct apus_mono now);
/** A sample of the writer has lost to a stronger one. That keeps its registrations, but not its lease. */
void apus_dp_peer_stand_by(struct apus_dp_peers *p, struct apus_dp_peer *peer,
			   struct apus_mono now);
/** Books the leases that have expired by `now`. */
void apus_dp_peers_expire(struct apus_dp_peers *p, struct apus_mono now);
/** Follows that call. Returns the slot of the silent writer that loses its registrations first, and marks it as swept;
 *  *at_out is when it has lost them. Returns UINT32_MAX if none has by `now`. */
uint32_t apus_dp_peers_sweep_next(struct apus_dp_peers *p, struct apus_mono now,
				  struct apus_mono *at_out);
/** The writer has left: no loss of its lease, unless it had lapsed by `now`. */
void apus_dp_peers_remove(struct apus_dp_peers *p, uint32_t slot, struct apus_mono now);

/** True if writer `a` outranks `b` (both used slots): strength, then smaller GUID. */
bool apus_dp_peer_stronger(const struct apus_dp_peer *a, const struct apus_dp_peer *b);

/** Liveliness as DDS reports it, and the cursor of one observer. Zero-initialise the cursor. */
struct apus_dp_liveliness {
	uint32_t alive_count;
	uint32_t not_alive_count;
	int32_t alive_change;
	int32_t not_alive_change;
	uint64_t losses; /* lapses since the reader was created */
};
struct apus_dp_liveliness_cursor {
	uint32_t alive;
	uint32_t not_alive;
};

/** Books due lapses of all writers and reports. Returns true if a change is not zero. The call visits
 *  the writers only from `due_ns` on. */
bool apus_dp_peers_observe(struct apus_dp_peers *p, struct apus_dp_liveliness_cursor *cursor,
			   struct apus_mono now, struct apus_dp_liveliness *out);

#endif
