/* SPDX-License-Identifier: Apache-2.0 */
/* The samples of a scene. Writer and index determine a sample, so any reader can check it. */
#ifndef APUS_TESTS_SIM_SAMPLE_H
#define APUS_TESTS_SIM_SAMPLE_H

#include "tests/sim/scene.h"

#include <apus/apus.h>

/** Filters select a range of tags. Each run of TAGS samples has each tag once. */
#define TAGS 20

struct sample {
	uint32_t key, writer, index, tag;
	struct apus_sequence body; /* in a fixed layout, the bytes themselves start here */
};

/** Makes the types and the contents. Call it before any node starts. */
void samples_init(void);
const struct apus_type *sample_type(const struct item *topic);
uint32_t sample_key(const struct item *writer, int64_t index);
uint32_t sample_tag(const struct item *writer, int64_t index);
/** Returns the size of the serialised sample, without the encapsulation header. */
int64_t sample_bytes(const struct item *writer, int64_t index);
/** Whether the writer ends the instance after this sample. */
bool sample_ends(const struct item *writer, int64_t index);
/** Returns room for a sample; free() it. */
struct sample *sample_create(const struct item *writer);
void sample_fill(const struct item *writer, int64_t index, void *sample_out);
bool sample_is_intact(const struct item *writer, const struct sample *sample);

/** The tags from `first` to `last` pass. */
struct tags {
	uint32_t first, last;
};

/** Returns the reader's filter after that many changes. */
struct tags filter_tags(const struct item *reader, int64_t changes);

/** Whether the key is on the reader's present watch list, or the reader has none. */
bool is_watched(const struct item *reader, uint32_t key);

static inline bool passes(struct tags filter, uint32_t tag)
{
	return tag >= filter.first && tag <= filter.last;
}

#endif
