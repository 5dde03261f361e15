/* SPDX-License-Identifier: Apache-2.0 */
/* The tracks of a recording; see track.h. */
#include "toolkit/recording/track.h"

#include "base/shared/fast_dds_layout.h"
#include "toolkit/bag/db3.h"
#include "toolkit/bag/profiles.h"
#include "toolkit/json/base64.h"
#include "toolkit/mcap/codec.h"
#include "toolkit/recording/layout.h"
#include "toolkit/common/display.h"
#include "toolkit/common/ros.h"
#include "toolkit/common/terminal.h"

static const char *value_or(const struct mcap_channel *c, const char *key, const char *otherwise)
{
	const char *value = mcap_channel_value(c, key);

	return value ? value : otherwise;
}

static void read_qos(const struct track_origin *o, const struct mcap_channel *c, struct track *t,
		     struct qos_words *words)
{
	const char *text = mcap_channel_value(c, LAYOUT_QOS), *name;
	const struct apus_qos *listed = folder_qos(o->folder, c->topic);
	struct qos_error error;
	char key[32];

	qos_words_init(words, true);
	if (text && qos_words_parse(words, text, true, &error) != 0) {
		t->bad_qos = true;
		qos_words_init(words, true);
	}
	if (!text && listed)
		words->qos = *listed;
	else if (!text && t->is_ros)
		t->bad_qos = profiles_parse(value_or(c, PROFILES_KEY, ""), &words->qos) < 0;
	do {
		snprintf(key, sizeof(key), LAYOUT_PARTITION, words->qos.partition_count);
		name = mcap_channel_value(c, key);
	} while (name && qos_words_add_partition(words, name) == 0);
}

static const struct apus_type *stored_type(const struct track_origin *o,
					   const struct mcap_channel *c)
{
	const char *information = value_or(c, LAYOUT_TYPE_INFORMATION, "");
	const char *mapping = value_or(c, LAYOUT_TYPE_MAPPING, "");
	uint8_t *data = malloc(strlen(information) + strlen(mapping) + 1);
	const struct apus_type *type = NULL;
	size_t first, second;

	if (data && base64_decode(information, strlen(information), data, &first) &&
	    base64_decode(mapping, strlen(mapping), data + first, &second))
		type = catalog_from_objects(o->catalog, data, first, data + first, second);
	free(data);
	return type;
}

static const struct apus_type *ros_type(const struct track_origin *o, const struct mcap_channel *c,
					const struct track *t)
{
	const struct apus_type *type = NULL;
	char name[ROS_NAME_BYTES];
	/* rosbag2 calls the encoding "unknown" for a service that has no nested types. */
	const bool has_schema =
		c->schema && (strcmp(t->schema_encoding, "ros2msg") == 0 ||
			      (strcmp(t->schema_encoding, "unknown") == 0 && c->schema->bytes > 0));

	if (!strstr(t->publication.type_name, "::dds_::"))
		return NULL;
	apus_ros_type_name(t->publication.type_name, name);
	if (has_schema && c->schema->bytes > 0)
		type = catalog_from_ros(o->catalog, name, c->schema->data, "");
	if (!type)
		type = catalog_from_ros(o->catalog, name, NULL, t->ros_hash);
	/* An empty schema is that of an empty message, or one that the recorder did not find. */
	if (!type && has_schema && strstr(name, "/Empty"))
		type = catalog_from_ros(o->catalog, name, c->schema->data, "");
	return type;
}

static void find_type(const struct track_origin *o, const struct mcap_channel *c, struct track *t)
{
	const char *keyed = mcap_channel_value(c, LAYOUT_KEYED);
	const bool has_idl = strcmp(t->schema_encoding, "omgidl") == 0;
	const struct apus_type *type = NULL;

	if (o->catalog->prefers_ros && strcmp(t->schema_encoding, "ros2msg") == 0 &&
	    c->schema->bytes)
		type = ros_type(o, c, t);
	if (!type)
		type = stored_type(o, c);
	if (!type)
		type = catalog_from_files(o->catalog, t->publication.type_name);
	if (!type && keyed && c->schema) {
		type = apus_type_builtin(t->publication.type_name);
		t->builtin_type = type != NULL;
	}
	if (!type && has_idl)
		type = catalog_from_text(o->catalog, c->schema->data, c->schema->name);
	if (!type && has_idl && catalog_is_self_contained(c->schema->data))
		t->idl = strdup(c->schema->data);
	if (!type) {
		type = ros_type(o, c, t);
		t->ros_type = type != NULL;
	}
	t->publication.keyed =
		keyed ? strcmp(keyed, "true") == 0 : type && apus_type_is_keyed(type);
	t->type = type && apus_type_is_keyed(type) == t->publication.keyed ? type : NULL;
	t->is_misread =
		t->is_unconverted && publication_differs_in_fast_dds(&t->publication, t->type);
	t->type = t->is_misread ? NULL : t->type;
}

/* The recorder converts what Fast DDS sends only if it has the type. A GUID starts with its vendor's id. */
static bool is_unconverted(const struct mcap_channel *c, const struct track *t)
{
	const char *text = value_or(c, LAYOUT_POLICY_DATA(0), "");
	uint8_t *data = malloc(strlen(text) + 1);
	size_t bytes;
	const bool is_marked =
		data && base64_decode(text, strlen(text), data, &bytes) &&
		apus_user_data_has_fast_dds_layout((struct apus_bytes){data, (uint32_t)bytes});

	free(data);
	return is_marked || (strncmp(t->writer, "010f", 4) == 0 &&
			     !mcap_channel_value(c, LAYOUT_TYPE_INFORMATION) &&
			     !ros_owns_topic(t->publication.topic));
}

void track_free(struct track *t)
{
	publication_fini(&t->publication);
	policy_data_fini(&t->data);
	free(t->name);
	free(t->writer);
	free(t->stream);
	free(t->idl);
	free(t->encoding);
	free(t->schema_name);
	free(t->schema_encoding);
	free(t);
}

static uint32_t digest_of(const struct track *t)
{
	char qos[QOS_PARTITION_BYTES_MAX];
	const char *const texts[] = {
		t->name, t->writer, t->encoding, t->publication.topic, t->publication.type_name,
		qos};
	uint32_t digest = 0;

	qos_to_words(&t->publication.qos, true, qos, sizeof(qos));
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		digest = mcap_crc(digest, texts[i], strlen(texts[i]) + 1);
	return digest;
}

/* Interop: eProsima's DDS Recorder gives plain DDS topics the profile "ros2" too. rosbag2 does not
 * insist on a topic's leading slash, but its type names always have slashes. */
static bool has_ros_names(const struct track_origin *o, const struct mcap_channel *c)
{
	const char *encoding = c->schema ? c->schema->encoding : "";

	if (strcmp(o->profile, "ros2") != 0 && strncmp(encoding, "ros2", 4) != 0)
		return false;
	return (c->schema && strchr(c->schema->name, '/')) ||
	       (*c->topic == '/' && strcmp(encoding, "omgidl") != 0);
}

static struct track *make_track(const struct track_origin *o, const struct mcap_channel *c)
{
	struct qos_words words;
	char ros_topic[ROS_NAME_BYTES], ros_type[ROS_NAME_BYTES];
	const char *topic = c->topic, *type_name = c->schema ? c->schema->name : "";
	struct track *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		t->data.texts[i] = strdup(value_or(c, LAYOUT_POLICY_DATA(i), ""));
	t->first_ns = UINT64_MAX;
	t->name = strdup(topic);
	t->writer = strdup(value_or(c, LAYOUT_WRITER, ""));
	t->stream = strdup(value_or(c, LAYOUT_STREAM, ""));
	t->encoding = strdup(c->encoding);
	t->schema_name = strdup(type_name);
	t->schema_encoding = strdup(c->schema ? c->schema->encoding : "");
	t->is_ros = has_ros_names(o, c);
	ros_find_hash(value_or(c, BAG_TYPE_HASH_KEY, ""), t->ros_hash);
	if (t->is_ros) {
		topic = ros_dds_topic(topic, ros_topic);
		type_name = apus_ros_dds_type_name(type_name, ros_type);
	}
	read_qos(o, c, t, &words);
	if (t->name && t->writer && t->stream && t->encoding && t->schema_name &&
	    t->schema_encoding &&
	    publication_init(&t->publication, value_or(c, LAYOUT_TOPIC, topic),
			     value_or(c, LAYOUT_TYPE, type_name), false, &words.qos)) {
		t->is_unconverted = is_unconverted(c, t);
		if (o->catalog)
			find_type(o, c, t);
		t->digest = digest_of(t);
		return t;
	}
	track_free(t);
	return NULL;
}

/* Two recorders may have recorded a stream under different writers. */
static bool is_same(const struct track *a, const struct track *b)
{
	if (*b->stream && strcmp(a->stream, b->stream) == 0)
		return a->type == b->type && strcmp(a->name, b->name) == 0 &&
		       publication_same_place(&a->publication, &b->publication);
	return a->digest == b->digest && strcmp(a->writer, b->writer) == 0 &&
	       strcmp(a->name, b->name) == 0 && a->type == b->type &&
	       strcmp(a->encoding, b->encoding) == 0 &&
	       publication_equal(&a->publication, &b->publication);
}

struct track *track_of(struct track **list, const struct track_origin *o,
		       const struct mcap_channel *c)
{
	struct track *t = make_track(o, c), **link = list;

	for (; t && *link; link = &(*link)->next) {
		struct track *known = *link;

		if (is_same(known, t)) {
			track_free(t);
			return known;
		}
	}
	if (t && t->is_misread)
		complain("warning: " PUBLICATION_UNCONVERTED, shown(t->name));
	return t ? *link = t : NULL;
}
