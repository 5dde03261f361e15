/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the end-to-end benchmarks share: two processes on two cores that meet in a page of memory, a
 * topic type of any size, and participants that the benchmark itself polls.
 */
#ifndef BENCH_E2E_COMMON_H
#define BENCH_E2E_COMMON_H

#include <apus/apus.h>
#include <stdatomic.h>
#include <sys/types.h>

#define NS_PER_SEC INT64_C(1000000000)
#define NS_PER_MS  INT64_C(1000000)

/** Exit codes of the benchmarks. */
enum { EXIT_DONE = 0, EXIT_TIMED_OUT = 1, EXIT_USAGE = 2, EXIT_FAILED = 3 };

/** The program's name in messages; set it first. */
extern const char *program_name;

/** Prints a sentence (with errno, if it is set) and ends the process with EXIT_FAILED. */
void __attribute__((noreturn)) die(const char *what);

/** CLOCK_MONOTONIC in ns. */
int64_t now_ns(void);
/** Moves the calling thread to one core. */
void pin(int core);

/** Different sample sizes of one run, and the largest one in bytes. */
#define SIZES_MAX  8
#define BYTES_MAX  1048576
#define ROUNDS_MAX 1000

/* ---- the other process ---- */

/** What both processes see. It starts at 0. */
struct meeting {
	/* Handed back and forth by both to time a cache line. */
	_Alignas(128) _Atomic uint32_t line;
};

/** Enters a network namespace of /run/netns, before anything is opened. NULL: stays. */
void enter_netns(const char *name);
/** Forks. In the child, ends it when the parent ends. Both end themselves after `limit_seconds`. */
pid_t fork_follower(uint32_t limit_seconds);
/** Waits for the follower's end; its exit code. */
int await_follower(pid_t follower);

#define LINE_TURNS 20000

/** Both processes at once, side 0 and 1: hands a cache line over; returns ns one way. */
double hand_line_over(struct meeting *m, uint32_t side);

/* ---- endpoints ---- */

/** A keyless final type of exactly `bytes` bytes of CDR: a number, then octets. */
struct sized_type {
	struct apus_type octets, type;
	struct apus_member members[3];
	char name[32];
};

/** bytes: a multiple of 8, 16…BYTES_MAX. `t` must outlive the participants and not move. */
void sized_type_init(struct sized_type *t, uint32_t bytes);

/** A participant on loopback whose only worker the caller polls. settings: further "name=value" texts,
 *  NULL-terminated, or NULL. transport NULL: the settings say transport and interface. Ends the process on
 *  failure. */
struct apus_participant *open_participant(uint32_t domain, const char *transport,
					  const char *const *settings);

#endif
