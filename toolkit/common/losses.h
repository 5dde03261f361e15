/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a command says at its end about samples that did not arrive. Each function prints one line on
 * stderr with the total and the remedy, after the library's warnings, or nothing if nothing was lost.
 */
#ifndef APUS_TOOLS_COMMON_LOSSES_H
#define APUS_TOOLS_COMMON_LOSSES_H

#include <apus/participant.h>

/** The losses of a reader. The other counts are parts of `total`. */
struct reader_losses {
	uint64_t total;
	uint64_t too_large, no_instance; /**< refused for max_sample_bytes; for max_instances */
	uint64_t replaced;               /**< by KEEP_LAST, before they were taken */
	uint64_t no_room;                /**< refused by a best-effort reader with a full history */
	uint64_t malformed; /**< the key, the filter or a conversion could not read them */
	bool is_reliable;
	bool is_durable; /**< stores may serve the reader; the caller sets this */
};

struct reader_losses losses_of_reader(struct apus_reader *reader, bool is_reliable);

/** Prints the total, and the remedy for the cause that has cost the most samples. */
void losses_report(const struct reader_losses *losses);

/**
 * Checks that no reliable reader has lost samples of the writer, and returns an exit code. Call it
 * after the wait for acknowledgements. Unlike that wait, it also fails if a reader died with everything
 * acknowledged and the writer wrote on. Over shared memory most readers die so.
 */
int losses_check_writer(struct apus_writer *writer);

/** Checks that the samples of a TRANSIENT or PERSISTENT writer have found a store, and returns an exit code. */
int losses_check_stored(struct apus_participant *participant, struct apus_writer *writer);

#endif
