/* SPDX-License-Identifier: Apache-2.0 */
/* Types and contents of samples; see sample.h. */
#include "tests/sim/ledger.h"

#include <string.h>

#define HEAD_BYTES ((int64_t)offsetof(struct sample, body))
/* A body is a piece of one random text, from one of this many offsets. */
#define OFFSETS 4093

static struct topic_type {
	struct apus_type type, body;
	struct apus_member members[5];
} types[ITEMS_MAX];
static uint64_t *text;

static void make_type(const struct item *topic, struct topic_type *t)
{
	static const char *const names[] = {"id", "writer", "number", "tag", "body"};

	t->body = (struct apus_type){.kind = APUS_KIND_SEQUENCE,
				     .size_bytes = sizeof(struct apus_sequence),
				     .align_bytes = 8,
				     .element = &apus_type_octet};
	if (topic->fixed) {
		t->body.kind = APUS_KIND_ARRAY;
		t->body.size_bytes = t->body.bound = (uint32_t)(topic->size - HEAD_BYTES);
		t->body.align_bytes = 1;
	}
	for (uint32_t i = 0; i < 5; i++)
		t->members[i] = (struct apus_member){names[i], i < 4 ? &apus_type_uint32 : &t->body,
						     4 * i, i};
	t->members[0].key = topic->keys > 0;
	t->type = (struct apus_type){.name = "Sample",
				     .kind = APUS_KIND_STRUCT,
				     .size_bytes = HEAD_BYTES + t->body.size_bytes,
				     .align_bytes = topic->fixed ? 4 : 8,
				     .members = t->members,
				     .member_count = 5,
				     .plain_xcdr1 = topic->fixed,
				     .plain_xcdr2 = topic->fixed};
}

void samples_init(void)
{
	size_t words = 1;

	EACH_ITEM (item) {
		if (item->kind == TOPIC || item->kind == SERVICE)
			make_type(item, &types[item - scene.items]);
		words = MAX(words, (size_t)(item->large + OFFSETS) / 8 + 1);
	}
	text = allocate(words * 8);
	for (size_t i = 0; i < words; i++)
		text[i] = mix(i + 1);
}

const struct apus_type *sample_type(const struct item *topic)
{
	return &types[topic - scene.items].type;
}

static uint64_t hash(const struct item *item, int64_t index, uint64_t purpose)
{
	return mix(purpose << 56 ^ (uint64_t)item->idx << 40 ^ (uint64_t)index);
}

uint32_t sample_key(const struct item *writer, int64_t index)
{
	const uint32_t quiet = writer->preload > 0;

	if (writer->keys < 2 || index == 0)
		return 0;
	return quiet + (uint32_t)(hash(writer, index, 1) % (uint64_t)(writer->keys - quiet));
}

uint32_t sample_tag(const struct item *writer, int64_t index)
{
	return (uint32_t)((hash(writer, index / TAGS, 2) % TAGS + (uint64_t)index * 7) % TAGS);
}

int64_t sample_bytes(const struct item *writer, int64_t index)
{
	return (int64_t)(hash(writer, index, 3) % WHOLE) < writer->large_share ? writer->large
									       : writer->size;
}

bool sample_ends(const struct item *writer, int64_t index)
{
	return writer->ends && index < record_of(writer)->first_probe &&
	       (int64_t)(hash(writer, index, 6) % WHOLE) < writer->ends;
}

static struct sample describe(const struct item *writer, int64_t index)
{
	const int64_t length = sample_bytes(writer, index) - HEAD_BYTES - (writer->fixed ? 0 : 4);

	return (struct sample){
		sample_key(writer, index),
		(uint32_t)(writer - scene.items),
		(uint32_t)index,
		sample_tag(writer, index),
		{(uint32_t)length, 0, (uint8_t *)text + hash(writer, index, 4) % OFFSETS}};
}

struct sample *sample_create(const struct item *writer)
{
	return allocate(sizeof(struct sample) + (size_t)(writer->fixed ? writer->size : 0));
}

void sample_fill(const struct item *writer, int64_t index, void *sample_out)
{
	const struct sample sample = describe(writer, index);

	memcpy(sample_out, &sample, writer->fixed ? (size_t)HEAD_BYTES : sizeof(sample));
	if (writer->fixed)
		memcpy((char *)sample_out + HEAD_BYTES, sample.body.data, sample.body.length);
}

bool sample_is_intact(const struct item *writer, const struct sample *sample)
{
	const struct sample right = describe(writer, sample->index);
	const void *body = writer->fixed ? (const char *)sample + HEAD_BYTES : sample->body.data;

	return memcmp(sample, &right, HEAD_BYTES) == 0 &&
	       (writer->fixed || sample->body.length == right.body.length) &&
	       memcmp(body, right.body.data, right.body.length) == 0;
}

struct tags filter_tags(const struct item *reader, int64_t changes)
{
	const int64_t width = changes ? 1 + (int64_t)(hash(reader, changes, 5) % TAGS)
				      : reader->filter * TAGS / WHOLE;
	const int64_t first = (reader->idx * width + changes) % (TAGS - width + 1);

	return (struct tags){(uint32_t)first, (uint32_t)(first + width - 1)};
}

/* The last key is always on the list, so that probes arrive. */
bool is_watched(const struct item *reader, uint32_t key)
{
	return !reader->watch || key + 1 == reader->keys ||
	       (int64_t)(hash(reader, record_of(reader)->filter_changes << 20 | key, 7) % WHOLE) <
		       reader->watch;
}
