/* SPDX-License-Identifier: Apache-2.0 */
/* The clock of this process, and of the library in it. It moves only when the program says so. */
#ifndef APUS_BENCH_INSTRUCTIONS_FIXED_CLOCK_H
#define APUS_BENCH_INSTRUCTIONS_FIXED_CLOCK_H

#include <apus/apus.h>

/** Sets the clock to the system's time. Call it before anything reads a clock. */
void fixed_clock_start(void);

/** Lets the driven worker of a participant follow the clock. There is room for two. */
void fixed_clock_add(struct apus_participant *participant);
/** Moves the clock. Only the thread that polls those workers may call this, or the next function. */
void fixed_clock_advance(int64_t ns);
/** Returns to the system's clocks, so that time-outs end. */
void fixed_clock_end(void);

#endif
