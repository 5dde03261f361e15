/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks of the library's own invariants, which a release build leaves out.
 *
 * They are on without optimisation, under a sanitizer, and with the Meson option `invariants`. A
 * condition must have no side effect, and no packet or other process's memory may make it false.
 */
#ifndef APUS_BASE_INVARIANT_H
#define APUS_BASE_INVARIANT_H

#include <assert.h>

/** 1 or 0. Put a check that needs a loop behind `if (APUS_INVARIANTS)`. */
#ifndef APUS_INVARIANTS
#ifdef __OPTIMIZE__
#define APUS_INVARIANTS 0
#else
#define APUS_INVARIANTS 1
#endif
#endif

/** Aborts unless the condition holds. Every build compiles the condition. */
#if APUS_INVARIANTS && !defined(NDEBUG)
#define apus_invariant(condition) assert(condition)
#else
#define apus_invariant(condition) ((void)(0 && (condition)))
#endif

#endif
