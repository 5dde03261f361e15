/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Alignment and atomics helpers. Names say the order, so that the comment beside each use only has to
 * say the partner. Counters are relaxed: one writer, any number of readers, nothing is ordered by them.
 */
#ifndef APUS_BASE_ATOMICS_H
#define APUS_BASE_ATOMICS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/** Distance that keeps two writers from sharing a line; twice the line because of the adjacent-line
 *  prefetcher of x86. */
#define APUS_CACHE_LINE    128
#define APUS_CACHE_ALIGNED __attribute__((aligned(APUS_CACHE_LINE)))

#define APUS_LIKELY(x)   __builtin_expect(!!(x), 1)
#define APUS_UNLIKELY(x) __builtin_expect(!!(x), 0)

/** For the path of a sample: a step that is compiled into each caller, where constant arguments
 *  fold away; a rare step that is kept out, so that its frame and registers are not paid for. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define APUS_ALWAYS_INLINE inline /* Instrumenting each copy would take minutes. */
#else
#define APUS_ALWAYS_INLINE inline __attribute__((always_inline))
#endif
#define APUS_NOINLINE __attribute__((noinline))
/** A step so rare that the branches to it are kept out of that path's cache lines, too. */
#define APUS_COLD __attribute__((noinline, cold))

#define APUS_CONTAINER_OF(pointer, type, member) \
	((type *)(void *)((char *)(pointer)-offsetof(type, member)))
#define APUS_ARRAY_LENGTH(a) (sizeof(a) / sizeof((a)[0]))
/** A loop that points `name` to each of `count` items. `item` is an expression in the index name_at.
 *  The outer loop runs once, and only declares that index. */
/* NOLINTBEGIN(bugprone-macro-parentheses): a type and a declarator take none. */
#define APUS_EACH(type, name, count, item)                                          \
	for (uint32_t name##_at = 0, name##_once = 1; name##_once; name##_once = 0) \
		for (type * name; name##_at < (count) && (name = (item), true); name##_at++)
/* NOLINTEND(bugprone-macro-parentheses) */

/** A counter with a single writer, read by anybody at any time. */
struct apus_counter {
	_Atomic uint64_t value;
};

/** For a gauge. */
static inline void apus_counter_set(struct apus_counter *c, uint64_t value)
{
	/* Relaxed: pairs with apus_counter_get(), and publishes nothing else. */
	atomic_store_explicit(&c->value, value, memory_order_relaxed);
}

static inline void apus_counter_add(struct apus_counter *c, uint64_t n)
{
#if defined(__x86_64__)
	/* What follows, in one instruction without a lock, where compilers make three. A sample passes
	 * ten counters. */
	__asm__("addq %1, %0" : "+m"(c->value) : "er"(n) : "cc");
#else
	/* Relaxed load and store: only the owner writes, so no read-modify-write is needed; readers
	 * want a recent value and nothing published with it. */
	uint64_t v = atomic_load_explicit(&c->value, memory_order_relaxed);

	/* Relaxed for the same reason. */
	atomic_store_explicit(&c->value, v + n, memory_order_relaxed);
#endif
}

static inline uint64_t apus_counter_get(const struct apus_counter *c)
{
	/* Relaxed: a snapshot for a person or a test, ordering nothing. */
	return atomic_load_explicit(&c->value, memory_order_relaxed);
}

/** Bytes that move between two cores at a time. */
#define APUS_LINE_BYTES 64

/** Starts to fetch the lines of `bytes` bytes from the start of a line, to be read; any address. */
static inline void apus_prefetch(const void *from, size_t bytes)
{
#pragma GCC unroll 4
	for (size_t at = 0; at < bytes; at += APUS_LINE_BYTES)
		__builtin_prefetch((const char *)from + at);
}

/** The same, to be written: other cores give the lines up. */
static inline void apus_prefetch_owned(const void *from, size_t bytes)
{
	for (size_t at = 0; at < bytes; at += APUS_LINE_BYTES)
#if defined(__x86_64__)
		/* Without -mprfchw the built-in asks for a shared copy only. */
		__asm__ volatile("prefetchw %0" : : "m"(((const char *)from)[at]));
#else
		__builtin_prefetch((const char *)from + at, 1);
#endif
}

static inline void apus_cpu_relax(void)
{
#if defined(__x86_64__)
	__builtin_ia32_pause();
#elif defined(__aarch64__)
	__asm__ volatile("yield");
#endif
}

#endif
