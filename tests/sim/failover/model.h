/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A seeded model of failover, on the simulator's kernel and with the real store and the recorder's tap.
 *
 * Gateways publish numbered orders: as redundant writers of one stream, or as successive runs of a plain
 * writer. faults.c kills, freezes, partitions and restarts every kind of actor, and replaces disks. ledger.c
 * checks that each confirmed order reaches each reader once and in order.
 *
 * Most seeds also *age*: they draw KEEP_LAST, many keys, disposes, retention, a new writer each day, changes of
 * the type and the QoS, and damage to the files. At their end all readers start anew, and audit the stores.
 *
 * With --confirmed, the readers that resume take only confirmed samples, and the gateways follow their commit points.
 */
#ifndef APUS_TESTS_SIM_FAILOVER_MODEL_H
#define APUS_TESTS_SIM_FAILOVER_MODEL_H

#include "tests/sim/kernel/sched.h"

#include <apus/apus.h>

#define ACTORS_MAX 12
#define ORDERS     60
#define ORDER_NS   (100 * MS)
/** The first order is due then, and the faults begin. */
#define OPENING_NS (1200 * MS)

#define KEYS_MAX 40

/** A listener is an ordinary KEEP_ALL reader, and a viewer is a last-value reader. */
enum role { STORE, GATEWAY, RESUMER, LISTENER, RECORDER, VIEWER };

/** A host, whose process may be started many times. */
struct actor {
	enum role role;
	int idx, starts;
	struct process *process; /* NULL: it is down */
	bool is_busy;            /* with a fault */
	int64_t well_ns;         /* since when it has been running */
	int64_t linked_ns
		[ACTORS_MAX]; /* since when no partition has kept it from each other host */

	struct store *store;
	char path[256];
	bool has_lost_disk;       /* or a part of it */
	int64_t committed;        /* a bit for each order that it has had on its disk */
	int64_t committed_before; /* the same for the disk that an empty one has replaced */

	/* A gateway. With a lag, each of its runs also has a clock that is a minute further behind. */
	int64_t lag_ns;
	bool is_done; /* all its orders are confirmed */

	/* A reader. */
	char position[4096];
	int last; /* the highest order that it has had */
	bool has[ORDERS + 1], is_excused[ORDERS + 1];
	bool has_reported; /* a loss */
	bool has_skipped, is_volatile;
	bool has_swapped, has_reported_late; /* two days or runs */
	bool has_doubts; /* it was told of a doubt, and the order of the writers gives cause for one */
	bool has_aged_out;
	int values
		[KEYS_MAX]; /* the order that each instance has; 0: it has ended, or has had none */
};

extern struct model {
	uint64_t random;
	const char *directory;
	bool is_verbose, is_confirmed;
	int64_t zero_ns;
	bool is_stream, is_exclusive, is_filtered, waits_for_stores_only;
	int stores, quorum, history;
	bool ages, keeps_last, disposes, changes_type, changes_qos, has_damage;
	bool audits, has_overlap;
	bool has_wrong_clock;     /* a gateway has one */
	bool has_unseen_handover; /* one with such a clock has written while a store was starting */
	bool has_late_day;        /* an order was confirmed after a later day had begun */
	int keys, day_orders;
	int64_t max_age_ns;
	int count;
	struct actor actors[ACTORS_MAX];
	int written;                    /* the highest order so far */
	int64_t written_ns[ORDERS + 1]; /* the first time; 0: never */
	int confirmed;                  /* the highest order */
	/* Unconfirmed when a later day was confirmed, or written after one: its writer has overlapped the next. */
	bool is_written_late[ORDERS + 1];
	bool is_contested[KEYS_MAX];      /* the writers of two days have overlapped on it */
	int64_t confirmed_ns[ORDERS + 1]; /* 0: not confirmed */
} model;

/* NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is a name to declare. */
#define EACH_ACTOR(a) for (struct actor *a = model.actors; a < model.actors + model.count; a++)

/** What the seeds of one command add up. */
struct totals {
	long faults, confirmed, delivered, excused;
};
extern struct totals *totals;

static inline int64_t now(void)
{
	return sim_now - model.zero_ns;
}

static inline int64_t draw(int64_t bound)
{
	return random_below(&model.random, bound);
}

static inline void pause_for(int64_t ns)
{
	for (const int64_t end_ns = sim_now + ns; sim_now < end_ns;)
		sim_sleep(NULL, end_ns);
}

static inline int day_of(int order)
{
	return (order - 1) / model.day_orders;
}

/** Key 0 is rare, so a short history has holes. */
static inline int key_of(int order)
{
	return order % 23 ? 1 + order % (model.keys - 1) : 0;
}

static inline bool is_dispose(int order)
{
	return model.disposes && order % 7 < 2 && order > model.keys;
}

/** A change has its order in the last digits of its source time, because a dispose has no data. */
static inline int order_at(int64_t source_time_ns)
{
	return (int)(source_time_ns % 1000 / 10);
}

/** Prints a line with --log. */
__attribute__((format(printf, 2, 3))) void trace(const struct actor *a, const char *format, ...);
/** Ends the seed. */
__attribute__((noreturn, format(printf, 2, 3))) void fail(const struct actor *a, const char *format,
							  ...);

/* actors.c */
void actor_start(struct actor *a);
void actor_kill(struct actor *a);

/** faults.c: returns when all faults have ended. */
void faults_play(void);

/* ledger.c */
void ledger_write(const struct actor *gateway, int order);
void ledger_confirm(int first, int last);
/** Notes the orders that a store has on its disk. */
void ledger_commit(struct actor *store);
/** Fails unless so many stores have had an order on their disks. */
void ledger_check_stored(const struct actor *a, int order, int stores);
void ledger_deliver(struct actor *reader, int order);
/** A reader that does not resume starts anew. */
void ledger_forget(struct actor *reader);
/** True if all readers and stores have what they are owed. With `is_final` anything else fails. */
bool ledger_is_settled(bool is_final);

#endif
