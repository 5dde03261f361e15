/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What it takes to build a writer or reader later (dormant.h): its configuration without its
 * identity, checked, and the size of the block it needs. Endpoints of one worker that are
 * configured alike share one; what they read of it is immutable.
 */
#ifndef APUS_DATAPLANE_BLUEPRINT_H
#define APUS_DATAPLANE_BLUEPRINT_H

#include "dataplane/core/context.h"

#include "dataplane/reader/reader.h"
#include "dataplane/writer/writer.h"

struct apus_dp_blueprint {
	struct apus_dp_worker *worker;
	bool is_writer;
	union {
		struct apus_dp_writer_config writer;
		struct apus_dp_reader_config reader;
	} config;
	const struct apus_wire_keyplan *plan; /* readers */
	size_t block_bytes;
	/* Under the lock of blueprint.c. */
	uint32_t refs;
	struct apus_dp_blueprint *next, **link;
};

/**
 * A blueprint, to be released; any thread. NULL: the endpoint is to be created at once, which also
 * reports what is wrong with it, if anything. So are members of a group, writers that promise a
 * deadline or liveliness, writers that loan shared slots, and endpoints whose slots may lie on
 * huge pages.
 */
struct apus_dp_blueprint *apus_dp_blueprint_of_writer(struct apus_dp_worker *worker,
						      const struct apus_dp_writer_config *config);
struct apus_dp_blueprint *apus_dp_blueprint_of_reader(struct apus_dp_worker *worker,
						      const struct apus_dp_reader_config *config);
/** The last one frees it. Any thread. */
void apus_dp_blueprint_release(struct apus_dp_blueprint *blueprint);

/** Builds the endpoint at the start of block_bytes of zero memory. Allocates and locks nothing. */
void apus_dp_blueprint_build(const struct apus_dp_blueprint *blueprint, struct apus_guid guid,
			     void *block);

#endif
