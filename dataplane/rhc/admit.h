/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Admission: the rules for entering a reader's history, for every route and every QoS.
 *
 *     content filter -> ownership -> time-based filter -> lifespan -> destination order
 *     -> coherent set -> room -> store -> deadline, liveliness
 *
 * The QoS selects steps of this one path. Each matched writer has a plan, a mask of the steps that
 * its samples need, which is worked out when the match or the QoS changes.
 * reader/run.h leaves out the steps that cannot affect a routine sample.
 *
 * A rejected sample changes nothing but ownership. A stronger writer owns the instance even if a
 * later step rejects its sample. A weaker writer becomes a registered standby.
 */
#ifndef APUS_DATAPLANE_ADMIT_H
#define APUS_DATAPLANE_ADMIT_H

#include "base/host_clock.h"
#include "dataplane/filter/predicate.h"
#include "dataplane/rhc/walk.h"

/** What happened to a sample. Each result has a counter. */
enum apus_dp_admit_result {
	APUS_DP_STORED = 0,
	APUS_DP_DISPLACED = 1, /* stored in place of an older sample of the instance */
	APUS_DP_NOTICE = 2,    /* a dispose or unregister without data */
	APUS_DP_IGNORED = 3,   /* the same, for an unknown instance */
	APUS_DP_REJECTED_FILTER = 4,
	APUS_DP_REJECTED_OWNERSHIP = 5,
	APUS_DP_REJECTED_RATE = 6,
	APUS_DP_EXPIRED = 7,
	APUS_DP_WITHHELD = 8,        /* waits for the rest of its coherent set */
	APUS_DP_REFUSED = 9,         /* no room; a reliable reader does not acknowledge it */
	APUS_DP_MALFORMED = 10,      /* the payload lacks what the key or the filter needs */
	APUS_DP_REJECTED_ORDER = 11, /* too old for the destination order */
	APUS_DP_REJECTED_SET = 12,   /* of a coherent set that can never be complete */
	APUS_DP_ADMIT_RESULTS = 13,
};

/** Why a sample is lost. One that a filter rejects is not lost, on any route. */
enum apus_dp_loss {
	APUS_DP_LOST_ON_THE_WAY, /* the network or the writer has dropped it */
	APUS_DP_LOST_TOO_LARGE,
	APUS_DP_LOST_NO_ROOM,
	APUS_DP_LOST_REPLACED, /* unread, by KEEP_LAST */
	APUS_DP_LOST_WITH_SET,
	APUS_DP_LOST_MALFORMED,
	APUS_DP_LOSS_CAUSES
};

/** The bits of a plan. */
enum apus_dp_step {
	APUS_DP_STEP_KEY = 1 << 0,
	APUS_DP_STEP_FILTER = 1 << 1,
	APUS_DP_STEP_OWNERSHIP = 1 << 2,
	APUS_DP_STEP_RATE = 1 << 3,
	APUS_DP_STEP_LIFESPAN = 1 << 4,
	APUS_DP_STEP_ORDER = 1 << 5,
	APUS_DP_STEP_SET = 1 << 6,
	APUS_DP_STEP_DEADLINE = 1 << 7,
	APUS_DP_STEP_LAST_VALUE = 1 << 8,
	APUS_DP_STEP_SINK = 1 << 9, /* the reader has no history; see reader/reader.h */
	APUS_DP_STEP_ADDRESSEE = 1 << 10,
	APUS_DP_STEP_CONVERT = 1 << 11,
	APUS_DP_STEP_DURABLE = 1 << 12,
	APUS_DP_STEP_MERGE = 1 << 13, /* see reader/order/order.h */
};

/** What is known of the content filter's result. */
enum apus_dp_filter_word : uint8_t {
	APUS_DP_FILTER_UNKNOWN = 0,
	APUS_DP_FILTER_REJECTED = 1 + APUS_DP_REJECT,
	APUS_DP_FILTER_PASSED = 1 + APUS_DP_PASS,
	APUS_DP_FILTER_FAILED = 1 + APUS_DP_ERROR,
};

/** A sample on its way in. The pointers need to be valid for the call only. */
struct apus_dp_arrival {
	apus_seq seq;
	struct apus_wall source_time; /* APUS_WALL_NONE: none was sent */
	struct apus_wall wall_now;    /* for the steps LIFESPAN and ORDER */
	struct apus_mono received;    /* when it reached the host; 0: now */
	const uint8_t *payload;       /* NULL: none */
	size_t payload_bytes;
	uintptr_t slot_ref; /* holds the payload; APUS_DP_NONE: there was no memory for it */
	const uint8_t *key; /* canonical; NULL without a key, or with only a key hash */
	size_t key_bytes;
	const uint8_t *key_hash;           /* 16 bytes, or NULL */
	const struct apus_dp_marks *marks; /* NULL: none */
	apus_seq began;                    /* step SET: the first sequence number of the match */
	uint32_t match_slot;
	uint8_t change; /* enum apus_dp_change */
	enum apus_dp_filter_word filter_word;
	bool key_is_padded;  /* see base/short_hash.h */
	bool has_data;       /* the payload is a whole sample, not only a key */
	uint8_t hash_form;   /* of `key_hash`; see apus_dp_instances_find_hash() */
	bool reliable;       /* the writer offers a refused sample again */
	bool refused_before; /* that refusal has been counted */
	bool lost;           /* step SET, or resuming: samples in front of it were lost */
};

struct apus_dp_admission {
	enum apus_dp_admit_result result;
	enum apus_dp_refusal refusal; /* the limit that was reached, if any */
	bool available;               /* there is something new to read */
	bool is_lost;                 /* a dispose whose instance has no name or no room */
	bool keeps_slot;              /* the history has taken the arrival's slot_ref over */
	apus_instance instance;       /* with REFUSED, if known */
};

typedef enum apus_dp_verdict apus_dp_filter_fn(const void *context, const uint8_t *payload,
					       size_t payload_bytes);

struct apus_dp_inbox_options {
	struct apus_dp_history_options history;
	bool exclusive;        /* ownership */
	bool coherent;         /* coherent sets are requested */
	bool late;             /* late.c; not with `coherent` */
	bool last_value;       /* last_value.c; with KEEP_LAST, and not with `coherent` */
	int64_t separation_ns; /* time-based filter; 0: off */
	int64_t lifespan_ns;   /* the reader's own; APUS_INFINITE_NS: none */
	/** Group scope: the set of the writer at `slot` has ended. Returns false if the set has to
	 *  wait for its group. NULL: topic scope. */
	bool (*group_end)(void *context, uint32_t slot, struct apus_mono now);
	/** Adds a holder to a slot, and applies the present filter to an entry (NULL: all stay). These
	 *  three get history.release_context. */
	void (*retain)(void *context, uintptr_t slot_ref);
	apus_dp_keep_fn *passes;
};

struct apus_dp_inbox_counters {
	uint64_t available; /* samples that became readable */
	uint64_t rejected;  /* the sum of `refusals` */
	/* Other threads read the rest at any time. */
	struct apus_counter refusals[APUS_DP_REFUSAL_KINDS]; /* once for each sequence number */
	struct apus_counter lost[APUS_DP_LOSS_CAUSES];
	struct apus_counter pruned;   /* by a filter change */
	struct apus_counter restored; /* last values */
	struct apus_counter late;
	struct apus_counter sets_released, sets_dropped;
};

/** Counts lost samples. The history counts those that KEEP_LAST replaces. */
static inline void apus_dp_count_loss(struct apus_dp_inbox_counters *counters,
				      enum apus_dp_loss cause, uint64_t count)
{
	apus_counter_add(&counters->lost[cause], count);
}

static inline uint64_t apus_dp_lost_total(const struct apus_dp_inbox_counters *counters)
{
	uint64_t total = 0;

	for (int cause = 0; cause < APUS_DP_LOSS_CAUSES; cause++)
		total += apus_counter_get(&counters->lost[cause]);
	return total;
}

/** The open coherent set of one writer; sets.c. All zero: none. */
struct apus_dp_set {
	apus_seq first;      /* its first sequence number */
	apus_seq group;      /* its first number in the publisher's count; 0: not sent */
	uint32_t head, tail; /* withheld entries; valid while count > 0 */
	uint32_t count;
	bool broken;
	bool ended; /* it waits for its group */
};

/** Late delivery; late.c. */
struct apus_dp_late {
	int64_t due_ns; /* no sample is due earlier; INT64_MAX: none waits */
	uint32_t waiting_count;
};

/** Work in slices; sweep.c. */
struct apus_dp_sweep {
	uint32_t untested; /* entries below this index may not have met the present filter */
	uint32_t next_bit, event_count; /* of the present pass over `unswept` */
	uint32_t steps;                 /* running total of the work on instances */
};

/** Admits the changes whose related identity has one of the GUIDs, or that `correlate` accepts. */
struct apus_dp_addressees {
	struct apus_guid guids[2];
	int64_t (*correlate)(void *user, const void *payload,
			     size_t payload_bytes); /* may be NULL */
	void *user;
	bool awaits_replies;         /* the end of a match may fail open requests */
	struct apus_dp_timer *timer; /* the requester's, which ends with the reader */
};

/** A history and the state of its admission. Must not move after init. */
struct apus_dp_inbox {
	struct apus_dp_peers peers; /* by match slot */
	struct apus_dp_late late;
	uint64_t filter_generation;
	struct apus_dp_sweep sweep;
	apus_dp_filter_fn *filter; /* NULL: everything passes */
	const void *filter_context;
	struct apus_dp_history history;
	struct apus_dp_inbox_counters counters;
	const struct apus_dp_addressees *addressees; /* NULL unless the reader is a requester's */
	bool takes_requests; /* it is a replier's, and drops expired requests */
	struct apus_host_clock request_clock;
	/* Watch lists: the repeat of a sample that was accepted since then is dropped. 0: none come. */
	struct apus_mono repeats_since;
	/* Evaluates a canonical key. NULL unless the reader has a watch list on a member of the key. */
	const struct apus_dp_predicate *watch_list;
	/* Rejects a canonical key if the filter rejects every sample with that key. May be NULL. */
	const struct apus_dp_predicate *key_filter;
	struct apus_dp_set *sets; /* by match slot; NULL unless coherent */
	bool is_latecomer;        /* its subscriber has had samples before it; reader/group.c */
	uint64_t lapsed; /* entries that time, a departure or a filter change has made readable */
	struct apus_dp_inbox_options options;
	struct apus_dp_block block; /* of `peers` and `sets` */
};

/** Lays the inbox out in zeroed, 128-byte aligned `memory`, or with NULL only measures it. Returns its
 *  bytes, or 0 if the options are out of range. */
size_t apus_dp_inbox_init(struct apus_dp_inbox *inbox, const struct apus_dp_inbox_options *options,
			  void *memory);
/** Releases every slot, and frees what the inbox has allocated to grow. */
void apus_dp_inbox_fini(struct apus_dp_inbox *inbox);
/** Raises the number of match slots to `count`. Returns false without memory. */
bool apus_dp_inbox_add_slots(struct apus_dp_inbox *inbox, uint32_t count);

/** Admits one sample or state change of any kind. Returns out->result. */
enum apus_dp_admit_result apus_dp_admit(struct apus_dp_inbox *inbox,
					const struct apus_dp_arrival *a, struct apus_mono now,
					struct apus_dp_admission *out);

/** Works out all plans again, after a change of the options or of the deadline. */
void apus_dp_inbox_plan(struct apus_dp_inbox *inbox);
/** Sets another filter (NULL: none), and begins to prune the samples that it rejects. */
void apus_dp_inbox_set_filter(struct apus_dp_inbox *inbox, apus_dp_filter_fn *filter,
			      const void *filter_context, uint64_t filter_generation);

/** True if the reader has a watch list that excludes a canonical key. */
static inline bool apus_dp_inbox_is_unwatched(const struct apus_dp_inbox *inbox, const uint8_t *key,
					      size_t key_bytes)
{
	return inbox->watch_list &&
	       apus_dp_predicate_eval(inbox->watch_list, key, key_bytes) == APUS_DP_REJECT;
}

/** Queues a change, and begins to sweep the instances that it concerns. */
void apus_dp_inbox_post(struct apus_dp_inbox *inbox, struct apus_dp_event event);
/** Runs a slice of what filter changes and departures have left to do. */
void apus_dp_inbox_sweep(struct apus_dp_inbox *inbox);
/** The instances in such a slice. In a large table, one with last values has four times the cache
 *  misses of another. */
static inline uint32_t apus_dp_inbox_slice(const struct apus_dp_inbox *inbox)
{
	return inbox->options.last_value && inbox->history.instances.keys.used > APUS_DP_SLICE
		       ? APUS_DP_SLICE / 4
		       : APUS_DP_SLICE;
}
/** True if some entry or instance may not be current. */
static inline bool apus_dp_inbox_is_sweeping(const struct apus_dp_inbox *inbox)
{
	return APUS_UNLIKELY(inbox->sweep.untested | inbox->history.instances.event_count |
			     inbox->history.is_purging);
}
/** True if no sweep has yet to reach an entry or its instance. */
bool apus_dp_inbox_is_current(const struct apus_dp_inbox *inbox, uint32_t idx);
/** Makes both current. That may remove the entry, and add others. */
void apus_dp_inbox_refresh_entry(struct apus_dp_inbox *inbox, uint32_t idx);
/** The slow half of apus_dp_inbox_current(). */
struct apus_dp_instance *apus_dp_inbox_refresh(struct apus_dp_inbox *inbox,
					       struct apus_dp_instance *i);
/** Makes an instance (may be NULL) current and returns it. Returns NULL if it has been purged. */
static inline struct apus_dp_instance *apus_dp_inbox_current(struct apus_dp_inbox *inbox,
							     struct apus_dp_instance *i)
{
	return i && apus_dp_history_is_stale(&inbox->history, i) ? apus_dp_inbox_refresh(inbox, i)
								 : i;
}

/** Matches a writer at a free slot, or changes its QoS. Returns 0 or APUS_EINVAL. */
int apus_dp_inbox_match(struct apus_dp_inbox *inbox, uint32_t slot, const struct apus_guid *guid,
			int32_t strength, int64_t lease_ns, int64_t lifespan_ns,
			struct apus_mono now);
/** Ends the registrations and ownerships of a writer. */
void apus_dp_inbox_unmatch(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now);

/** Carries out what time has done by `now`: expired leases and late samples. Each takes effect at
 *  its own instant, however late the call is. */
void apus_dp_inbox_catch_up(struct apus_dp_inbox *inbox, struct apus_mono now);
static inline bool apus_dp_inbox_is_behind(const struct apus_dp_inbox *inbox, struct apus_mono now)
{
	return now.ns >= inbox->peers.due_ns || now.ns >= inbox->late.due_ns;
}

/** Ends the open coherent set of a writer, if any. lost: samples were lost since the one before.
 *  Returns false if the set has to wait for its group, and so has the writer's next sample. */
bool apus_dp_inbox_end_set(struct apus_dp_inbox *inbox, uint32_t slot, bool lost,
			   struct apus_mono now, bool *available_out);
/** Makes a set that has ended visible, or drops it if it is broken. True: something is new. */
bool apus_dp_inbox_settle_set(struct apus_dp_inbox *inbox, uint32_t slot, struct apus_mono now);

#endif
