/* SPDX-License-Identifier: Apache-2.0 */
/* The description of a writer; see publication.h. */
#include "toolkit/capture/publication.h"

#include <stdlib.h>
#include <string.h>

#include "toolkit/json/base64.h"

char *base64_of(const void *data, size_t bytes)
{
	char *text = calloc(1, base64_length(bytes) + 1);

	if (text && bytes)
		base64_encode(data, bytes, text);
	return text;
}

void policy_data_fini(struct policy_data *data)
{
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		free(data->texts[i]);
}

/* Other vendors announce periods of 0, which Apus does not offer. */
static int64_t period(int64_t ns)
{
	return ns > 0 ? ns : APUS_INFINITE_NS;
}

static void copy_policies(struct apus_qos *to, const struct apus_qos *from)
{
	apus_qos_writer_default(to);
	to->reliability = from->reliability;
	to->durability = from->durability;
	to->history = from->history;
	to->depth = from->depth > 0 && from->depth <= INT32_MAX ? from->depth : 1;
	to->liveliness = from->liveliness;
	to->lease_ns = period(from->lease_ns);
	to->ownership = from->ownership;
	to->strength = from->ownership == APUS_EXCLUSIVE ? from->strength : 0;
	to->deadline_ns = period(from->deadline_ns);
	to->lifespan_ns = period(from->lifespan_ns);
	to->latency_budget_ns = from->latency_budget_ns;
	to->destination_order = from->destination_order;
	to->access_scope = from->access_scope;
	to->coherent_access = from->coherent_access;
	to->ordered_access = from->ordered_access;
	if (from->representation_count > 0) {
		to->representations[0] =
			from->representations[0] == APUS_XCDR2 ? APUS_XCDR2 : APUS_XCDR1;
		to->representation_count = 1;
	}
	if (apus_qos_check(to, true, NULL) != 0)
		apus_qos_writer_default(to);
}

bool publication_init(struct publication *s, const char *topic, const char *type_name, bool keyed,
		      const struct apus_qos *qos)
{
	char **partitions = calloc(qos->partition_count + 1, sizeof(char *));

	*s = (struct publication){strdup(topic), strdup(type_name), keyed};
	copy_policies(&s->qos, qos);
	s->qos.partitions = (const char *const *)partitions;
	for (uint32_t i = 0; partitions && i < qos->partition_count; i++) {
		partitions[s->qos.partition_count] = strdup(qos->partitions[i]);
		s->qos.partition_count += partitions[s->qos.partition_count] != NULL;
	}
	if (s->topic && s->type_name && partitions &&
	    s->qos.partition_count == qos->partition_count)
		return true;
	publication_fini(s);
	return false;
}

void publication_fini(struct publication *s)
{
	for (uint32_t i = 0; s->qos.partitions && i < s->qos.partition_count; i++)
		free((char *)s->qos.partitions[i]);
	free((void *)s->qos.partitions);
	free(s->topic);
	free(s->type_name);
	*s = (struct publication){0};
}

bool publication_same_place(const struct publication *a, const struct publication *b)
{
	if (strcmp(a->topic, b->topic) != 0 || strcmp(a->type_name, b->type_name) != 0 ||
	    a->keyed != b->keyed || a->qos.partition_count != b->qos.partition_count)
		return false;
	for (uint32_t i = 0; i < a->qos.partition_count; i++)
		if (strcmp(a->qos.partitions[i], b->qos.partitions[i]) != 0)
			return false;
	return true;
}

bool publication_meets(const struct publication *a, const struct publication *b)
{
	struct apus_qos placed;

	if (strcmp(a->topic, b->topic) != 0)
		return false;
	placed = a->qos;
	placed.partitions = b->qos.partitions;
	placed.partition_count = b->qos.partition_count;
	return apus_qos_mismatch(&a->qos, &placed) != APUS_POLICY_PARTITION;
}

bool publication_equal(const struct publication *a, const struct publication *b)
{
	char a_text[PUBLICATION_QOS_BYTES], b_text[PUBLICATION_QOS_BYTES];

	return publication_same_place(a, b) && strcmp(publication_qos_text(&a->qos, a_text),
						      publication_qos_text(&b->qos, b_text)) == 0;
}

const char *publication_qos_text(const struct apus_qos *qos, char text_out[PUBLICATION_QOS_BYTES])
{
	struct apus_qos policies = *qos;

	policies.partition_count = 0;
	qos_to_words(&policies, true, text_out, PUBLICATION_QOS_BYTES);
	return text_out;
}

void publication_offer_representation(struct apus_qos *qos, const void *payload, size_t bytes)
{
	if (bytes < 2)
		return;
	/* The encapsulation ids of XCDR1 are 0 to 3 (XTypes 1.3 table 60). */
	qos->representations[0] = ((const uint8_t *)payload)[1] > 3 ? APUS_XCDR2 : APUS_XCDR1;
	qos->representation_count = 1;
}
