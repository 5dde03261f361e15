/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of a run. checks.c lists them; safety.c, progress.c and cost.c make them. */
#ifndef APUS_TESTS_SIM_CHECKS_H
#define APUS_TESTS_SIM_CHECKS_H

#include "tests/sim/world.h"

/** The library may use a time that it read this long ago. */
#define CLOCK_SLACK_NS (2 * MS)

enum check {
	CRASHES,
	CALLS,
	CONTENT,
	ORDER,
	FILTERS,
	OWNERSHIP,
	HOLES,
	BEST_EFFORT,
	LOSS_COUNTS,
	DEADLINES,
	LIFESPANS,
	COHERENCE,
	GROUP_ORDER,
	MATCHES,
	CURRENT,
	STALLS,
	PROBES,
	MEMORY,
	SICK_CLIENTS,
	MULTICAST_STOPS,
	BYSTANDERS,
	SECRECY,
	STRAY_MULTICAST,
	LATENCY,
	REPAIR_TIME,
	FRESHNESS,
	BYTES,
	PACKING,
	CONTROL,
	WAKEUPS,
	SILENCE,
	REPLY_ONCE,
	FILTER_COST,
	SHARES,
	OVERRUNS,
	QUEUES,
	REPEATS,
	EXPECTATIONS,
	CHECKS
};

/** The checks from here on are goals of speed or cost; see judge.h. */
#define FIRST_GOAL LATENCY
/** Each expectation of a scene is a goal of its own, from EXPECTATIONS on. */
#define GOALS (EXPECTATIONS + 16)

/** The result of the present run. All its processes share it with the judge. */
extern struct verdict {
	_Atomic uint64_t failed; /* a bit for each check of safety */
	uint64_t known;          /* a bit for each goal of the word `known` */
	int64_t seed;
	double worst;
	struct goal {
		double ratio; /* to the bound, of the worst item; above 1 the goal is missed */
		char text[160];
	} goals[GOALS];
} * verdict;

extern const struct check_name {
	const char *name, *promise;
} check_names[CHECKS];

static inline const char *check_name(int idx)
{
	return idx < CHECKS ? check_names[idx].name : NULL;
}

static inline bool is_on(enum check check)
{
	return options.checks >> check & 1;
}

/** Whether the run has to show now that this check can fail. The checks themselves never ask. */
static inline bool is_planted(enum check check)
{
	return options.planted >> check & 1 && now() >= options.planted_ns;
}

/** Prints the first failure of each check that is on. `item` may be NULL. Returns false. */
__attribute__((format(printf, 3, 4))) bool fail(enum check check, const struct item *item,
						const char *format, ...);
/** Returns `holds`. */
#define check(which, holds, ...) ({ (holds) ? true : fail(which, __VA_ARGS__); })
/** Records the goal that `low` is at most `high`. Returns whether it is met. */
__attribute__((format(printf, 5, 6))) bool aim(int goal, int64_t low, int64_t high,
					       const struct item *item, const char *format, ...);

/* --- what a scene promises: promises.c --- */

/** Whether the item's node crashes at any time. */
bool crashes(const struct item *item);
/** False if the item's node crashes or the item leaves. */
bool survives(const struct item *item);
/** Whether that has happened by now. */
bool is_gone(const struct item *item);
bool has_faults(void);
/** Whether all hosts are on one switch that does not change, with no policer or other traffic. */
bool is_one_switch(void);
bool has_other_vendor(void);
/** Whether the topic has another writer of at least this strength. */
bool has_rival(const struct item *writer, int64_t strength);
/** Whether faults last long enough that one node's lease can expire at the other. */
bool may_expire(const struct item *a, const struct item *b);
/** Whether either side has really ended the match, at any time so far. */
bool has_ended(const struct item *writer, const struct item *reader);
/** The first index that was written in the present match of both sides; NEVER while one has none. */
int64_t first_of_match(const struct item *writer, const struct item *reader);
bool is_filtered(const struct item *reader);
/** Whether writers send the reader the current value of each key that it adds to its watch list. */
bool fetches_values(const struct item *reader);
/** Whether the reader may show old values, after a change of its filter or of the owner. */
bool restores_values(const struct item *reader);
/** Until when the faults that have begun may keep two endpoints apart; -1 if there are none. */
int64_t disturbed_until(const struct item *a, const struct item *b);
/** Whether the reader must get the writer's newest samples, or else all of them. */
bool gets_newest(const struct item *writer, const struct item *reader);
bool gets_all(const struct item *writer, const struct item *reader);
/** The first index that those promises cover; NEVER while that is unknown. */
int64_t first_owed(const struct item *writer, const struct item *reader);
/** The same for the newest sample of each key, which some readers get back. */
int64_t first_value_owed(const struct item *writer, const struct item *reader);
/** How many samples from `first` up to `end` pass the reader's present filter and watch list. */
int64_t count_passing(const struct item *writer, const struct item *reader, int64_t first,
		      int64_t end);
/** How long the links, losses and applications of the scene can justify a wait. */
int64_t patience_ns(void);
/** The index of the first sample that may be sent as it is written. */
int64_t first_sent(const struct item *writer);

/* --- safety.c --- */

/** Checks a sample that the reader has taken, and enters it in the ledger. */
void check_sample(const struct item *reader, const struct sample *sample,
		  const struct apus_sample_info *info);
/* This and the next conditions are polled. With `insists`, a false one fails its check. */
bool losses_add_up(bool insists);
/** Called once the last samples have had time to arrive. */
void check_best_effort(void);

/* --- deadlines.c; `time` encloses an event, by monotonic_ns() --- */

void renew_deadline(const struct item *endpoint, uint32_t key, struct range time);
void check_deadlines(const struct item *endpoint, int64_t reported, struct range time);

/* --- progress.c --- */

bool all_are_current(bool insists);
bool all_are_probed(bool insists);
bool is_probed(const struct item *writer, bool insists);
/** Called as a sample arrives, before the pair's record changes. */
void check_stall(const struct item *writer, const struct item *reader);
void check_call(const struct item *client, int64_t begun_ns, int result);
void check_latencies(void);

/* --- cost.c --- */

bool uses_multicast(const struct item *item);
/** The payload bytes that the topic's writers must send on a perfect network. */
int64_t needed_bytes(const struct item *topic);
void check_costs(void);
/** Lets time pass, in which next to nothing may happen. */
void check_silence(void);
void check_leaks(void);

/* --- share.c; report.c describes these figures --- */

int64_t feed_share(const struct item *reader);
int64_t tcp_share(const struct item *reader);
int64_t overrun(const struct item *reader);
/** For a scene with saturates=1. */
void check_shares(void);

/* --- report.c --- */

/** Compares the figures with the scene's expectations, and prints them if the options say so. */
void report(void);
void report_print_figures(void);

#endif
