/* SPDX-License-Identifier: Apache-2.0 */
/* The schemas and channels of the open part; see channels.h. */
#include "tools/record/channels.h"

#include <errno.h>
#include <stdio.h>

#include <apus/stream.h>

#include "toolkit/bag/db3.h"
#include "toolkit/bag/profiles.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/ros.h"
#include "toolkit/recording/layout.h"

#define IDL_BYTES_MAX ((size_t)4 << 20)
#define PAIRS_MAX     (QOS_PARTITIONS_MAX + POLICY_DATA_COUNT + 14)

struct channel_schema {
	struct channel_schema *next;
	const struct apus_type *type;
	int id;
	char ros_hash[APUS_ROS_HASH_BYTES];
	char name[];
};

/* ---- schemas ---- */

static char *idl_of(const struct apus_type *type)
{
	char *text = malloc(IDL_BYTES_MAX);

	if (text && apus_type_to_idl(type, text, IDL_BYTES_MAX) >= 0)
		return text;
	free(text);
	return NULL;
}

/* Returns the id of a new schema, 0 if there is no text for one, or -errno. */
static int add_schema(struct channels *c, const char *name, const struct apus_type *type,
		      const char *ros_hash)
{
	char ros_name[ROS_NAME_BYTES], idl_name[1024], *text;
	int id;

	if (strcmp(name, LAYOUT_EVENT_TYPE) == 0)
		return mcap_writer_add_schema(c->writer, name, "omgidl", LAYOUT_EVENT_IDL);
	if (!c->ros) {
		text = type ? idl_of(type) : NULL;
		id = text && apus_type_idl_name(type, idl_name, sizeof(idl_name)) >= 0
			     ? mcap_writer_add_schema(c->writer, idl_name, "omgidl", text)
			     : 0;
		free(text);
		return id;
	}
	text = ros_schema(apus_ros_type_name(name, ros_name), ros_hash, c->msg_directories, type,
			  c->is_first_part);
	/* rosbag2 needs the type's name, and only a schema can carry that. */
	id = mcap_writer_add_schema(c->writer, ros_name, text ? "ros2msg" : "", text ? text : "");
	free(text);
	return id;
}

static int schema_of(struct channels *c, const char *name, const struct apus_type *type,
		     const char *ros_hash)
{
	struct channel_schema *s = c->schemas;

	while (s && (s->type != type || strcmp(s->name, name) != 0 ||
		     strcmp(s->ros_hash, ros_hash) != 0))
		s = s->next;
	if (s)
		return s->id;
	s = malloc(sizeof(*s) + strlen(name) + 1);
	if (!s)
		return -ENOMEM;
	*s = (struct channel_schema){c->schemas, type, add_schema(c, name, type, ros_hash)};
	snprintf(s->ros_hash, sizeof(s->ros_hash), "%s", ros_hash);
	memcpy(s->name, name, strlen(name) + 1);
	c->schemas = s;
	return s->id;
}

/* ---- channels ---- */

int channels_add(struct channels *c, const struct channel_writer *w, struct channel_use use)
{
	const struct source *s = w->source;
	char stream[GUID_TEXT_BYTES], topic[ROS_NAME_BYTES + sizeof(LAYOUT_EVENTS_SUFFIX)],
		owner[8];
	char writer[GUID_TEXT_BYTES], qos[PUBLICATION_QOS_BYTES], ros_qos[PROFILE_BYTES], high[16];
	char keys[QOS_PARTITIONS_MAX][32], *information = NULL, *mapping = NULL;
	struct mcap_pair pairs[PAIRS_MAX] = {
		{LAYOUT_TOPIC, s->publication.topic},
		{LAYOUT_TYPE, s->publication.type_name},
		{LAYOUT_KEYED, s->publication.keyed ? "true" : "false"},
		{LAYOUT_WRITER, guid_to_text(&s->guid, writer)},
		{LAYOUT_QOS, publication_qos_text(&w->qos, qos)},
		{LAYOUT_SEQUENCE_HIGH, high},
	};
	size_t count = 6;
	int id = use.events_of ? schema_of(c, LAYOUT_EVENT_TYPE, NULL, "")
			       : schema_of(c, s->publication.type_name, w->type, s->ros_hash);

	snprintf(topic, sizeof(topic), "%s%s",
		 c->ros ? ros_topic_of(s->publication.topic) : s->publication.topic,
		 use.events_of ? LAYOUT_EVENTS_SUFFIX : "");
	snprintf(owner, sizeof(owner), "%u", use.events_of);
	snprintf(high, sizeof(high), "%u", use.sequence_high);
	for (uint32_t i = 0; i < w->qos.partition_count && i < QOS_PARTITIONS_MAX; i++) {
		snprintf(keys[i], sizeof(keys[i]), LAYOUT_PARTITION, i);
		pairs[count++] = (struct mcap_pair){keys[i], w->qos.partitions[i]};
	}
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		if (s->data.texts[i])
			pairs[count++] =
				(struct mcap_pair){LAYOUT_POLICY_DATA(i), s->data.texts[i]};
	if (apus_guid_is_stream(&s->origin) && !s->is_of_store)
		pairs[count++] =
			(struct mcap_pair){LAYOUT_STREAM, guid_to_text(&s->origin, stream)};
	if (use.key)
		pairs[count++] = (struct mcap_pair){use.key, use.value};
	if (use.events_of)
		pairs[count++] = (struct mcap_pair){LAYOUT_EVENTS_OF, owner};
	if (c->ros)
		pairs[count++] = (struct mcap_pair){PROFILES_KEY, profiles_print(&w->qos, ros_qos)};
	if (*s->ros_hash)
		pairs[count++] = (struct mcap_pair){BAG_TYPE_HASH_KEY, s->ros_hash};
	if (w->type && !s->guessed) {
		information = base64_of(w->type->type_information, w->type->type_information_bytes);
		mapping = base64_of(w->type->type_mapping, w->type->type_mapping_bytes);
	}
	if (information && mapping) {
		pairs[count++] = (struct mcap_pair){LAYOUT_TYPE_INFORMATION, information};
		pairs[count++] = (struct mcap_pair){LAYOUT_TYPE_MAPPING, mapping};
	}
	if (id >= 0)
		id = mcap_writer_add_channel(c->writer, (uint16_t)id, topic, "cdr", pairs, count);
	free(information);
	free(mapping);
	c->count += id > 0;
	return id;
}

void channels_clear(struct channels *c)
{
	for (struct channel_schema *s = c->schemas; s; s = c->schemas) {
		c->schemas = s->next;
		free(s);
	}
	c->count = 0;
}
