/* SPDX-License-Identifier: Apache-2.0 */
/* The schemas and channels of the open part of a recording, as layout.h describes them. */
#ifndef APUS_TOOLS_RECORD_CHANNELS_H
#define APUS_TOOLS_RECORD_CHANNELS_H

#include "toolkit/capture/tap.h"
#include "toolkit/mcap/writer.h"

/** Zero-initialise, then set the first three fields. One thread at a time. */
struct channels {
	struct mcap_writer *writer;
	bool ros;
	const struct option_list *msg_directories;
	uint32_t count;
	struct channel_schema *schemas;
	bool is_first_part; /**< only that warns of missing schemas */
};

/** What a channel says of its writer. */
struct channel_writer {
	const struct source *source;
	const struct apus_type *type; /**< NULL: unknown */
	struct apus_qos qos;
};

/** What sets one channel of a writer apart. */
struct channel_use {
	uint32_t sequence_high;
	uint16_t events_of; /**< for instance events, the writer's data channel; else 0 */
	const char *key;    /**< one further entry of the metadata, or NULL */
	const char *value;
};

/** Returns the id of a new channel, or -errno. */
int channels_add(struct channels *channels, const struct channel_writer *writer,
		 struct channel_use use);
/** Forgets the part's channels and schemas. */
void channels_clear(struct channels *channels);

#endif
