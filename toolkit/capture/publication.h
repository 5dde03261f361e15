/* SPDX-License-Identifier: Apache-2.0 */
/* What a recording or a store keeps about a writer, in order to publish in its place. */
#ifndef APUS_TOOLS_CAPTURE_PUBLICATION_H
#define APUS_TOOLS_CAPTURE_PUBLICATION_H

#include <string.h>

#include <apus/raw.h>

#include "toolkit/common/qos_words.h"
#include "toolkit/common/options.h"

/** Room for publication_qos_text(). */
#define PUBLICATION_QOS_BYTES 512

/** A writer's USER_DATA, TOPIC_DATA and GROUP_DATA in Base64; NULL or "" where one is empty. */
#define POLICY_DATA_COUNT 3
struct policy_data {
	char *texts[POLICY_DATA_COUNT];
};

/** The Base64 form of some bytes, which the caller frees; NULL without memory. */
char *base64_of(const void *data, size_t bytes);
void policy_data_fini(struct policy_data *data);

/** Owns its strings, also those of qos.partitions. */
struct publication {
	char *topic, *type_name;
	bool keyed;
	struct apus_qos qos; /**< of a writer; always passes apus_qos_check() */
};

/** Copies the names and the policies that a writer announces. Returns false without memory. */
bool publication_init(struct publication *publication, const char *topic, const char *type_name,
		      bool keyed, const struct apus_qos *qos);
/** Frees the copies. A zeroed publication is allowed. */
void publication_fini(struct publication *publication);

/** Whether two publications have the same names, key and partitions. */
bool publication_same_place(const struct publication *a, const struct publication *b);
/** Whether they also have the same QoS. */
bool publication_equal(const struct publication *a, const struct publication *b);

/** Whether two publications have the same topic, and partitions that match. Two patterns never do, even equal ones. */
bool publication_meets(const struct publication *a, const struct publication *b);

/** The QoS without its partitions, as the words of --qos. Returns text_out. */
const char *publication_qos_text(const struct apus_qos *qos, char text_out[PUBLICATION_QOS_BYTES]);

/** Sets the QoS's data representation to that of a payload. */
void publication_offer_representation(struct apus_qos *qos, const void *payload, size_t bytes);

/** Whether Fast DDS may lay the samples out otherwise than XTypes, if they have this type. */
static inline bool publication_differs_in_fast_dds(const struct publication *p,
						   const struct apus_type *type)
{
	return apus_type_differs_in_fast_dds(
		type, p->qos.representation_count ? p->qos.representations[0] : APUS_XCDR1);
}

/** Why such samples are not decoded; %s is their topic. */
#define PUBLICATION_UNCONVERTED                                                                           \
	"the samples of %s were kept without their type, and have the layout of Fast DDS, which differs " \
	"for this type; replay or serve them to Fast DDS 2, or record or store them again with --idl FILE"

/** The bytes that a change points to. */
static inline size_t sample_data_bytes(const struct apus_raw_sample *s)
{
	return (size_t)s->payload_bytes + (s->key_hash ? APUS_KEY_HASH_BYTES : 0);
}

/** Copies those bytes to `data`, and returns a change that points there. */
static inline struct apus_raw_sample sample_copy(const struct apus_raw_sample *s, void *data)
{
	struct apus_raw_sample copy = *s;

	if (s->payload)
		copy.payload = memcpy(data, s->payload, s->payload_bytes);
	if (s->key_hash)
		copy.key_hash = memcpy((uint8_t *)data + s->payload_bytes, s->key_hash,
				       APUS_KEY_HASH_BYTES);
	return copy;
}

#endif
