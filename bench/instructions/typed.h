/* SPDX-License-Identifier: Apache-2.0 */
/* The same loop through the C calls and through <apus/apus.hpp>. */
#ifndef APUS_BENCH_INSTRUCTIONS_TYPED_H
#define APUS_BENCH_INSTRUCTIONS_TYPED_H

#include <apus/apus.h>

#ifdef __cplusplus
extern "C" {
#endif

#define POLL_EVERY 16 /* samples to one poll of a worker that has nothing to receive */

struct typed_loop {
	struct apus_participant *sender, *receiver;
	struct apus_writer *writer;
	struct apus_reader *reader;
	const struct apus_type *type; /* Plain, Named or Framed */
	bool is_cpp;
};

/** Writes and takes `count` samples, and reads a member of each. Returns 0 or an error code. */
int typed_exchange(const struct typed_loop *loop, uint32_t count);

#ifdef __cplusplus
}
#endif

#endif
