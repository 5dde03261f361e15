/* SPDX-License-Identifier: Apache-2.0 */
/* Topics, types, QoS and filters from the command line; see endpoint.h. */
#include "toolkit/common/endpoint.h"

#include <stdio.h>
#include <string.h>

#include <apus/log.h>

#ifdef APUS_HAVE_IDL
#include "toolkit/idl/load.h"
#endif
#include "toolkit/common/terminal.h"

#define TOPIC_BYTES_MAX     255
#define TYPE_NAME_BYTES_MAX 255
#define PARTITION_BYTES_MAX 255

#ifdef APUS_HAVE_IDL
static const struct apus_type *type_from_file(const struct type_choice *choice, bool announce)
{
	const struct idl_input input = idl_input_of(choice->idl, &choice->idl_options);
	char reason[256];
	const struct apus_type *type =
		idl_load(&input, choice->name, announce, reason, sizeof(reason));

	if (!type)
		complain("--idl %s: %s", choice->idl, reason);
	return type;
}
#else
static const struct apus_type *type_from_file(const struct type_choice *choice, bool announce)
{
	(void)announce;
	complain("--idl %s: this build has no IDL front end (libcycloneddsidl)", choice->idl);
	return NULL;
}
#endif

static const struct apus_type *builtin_type(const char *name)
{
	const struct apus_type *type = apus_type_builtin(name ? name : "ShapeType");

	if (!type)
		complain(
			"--type %s: no such type; there are ShapeType, ShapeTypeExtended and Blob; "
			"--idl FILE brings others",
			name);
	return type;
}

const struct apus_type *endpoint_type(const struct type_choice *choice, bool announce)
{
	const char *name = choice->wire_name;

	if (name && (name[0] == '\0' || strlen(name) > TYPE_NAME_BYTES_MAX)) {
		complain("--type-name has %zu bytes; 1 to %d are allowed", strlen(name),
			 TYPE_NAME_BYTES_MAX);
		return NULL;
	}
	return choice->idl ? type_from_file(choice, announce) : builtin_type(choice->name);
}

int endpoint_check_topic(const char *topic)
{
	size_t bytes = strlen(topic);

	if (bytes == 0 || bytes > TOPIC_BYTES_MAX)
		return complain("the topic name has %zu bytes; 1 to %d are allowed", bytes,
				TOPIC_BYTES_MAX);
	return EXIT_DONE;
}

int endpoint_qos(const struct session_options *session, const char *topic, const char *text,
		 const struct option_list *partitions, bool is_writer, struct qos_words *words)
{
	struct qos_error error;
	struct apus_config *settings;
	const int rc = session_settings(session, &settings);

	if (rc != EXIT_DONE)
		return rc;
	qos_words_init(words, is_writer);
	if (qos_words_parse_for(words, apus_config_profiles(settings), session->ros ? NULL : topic,
				text, is_writer, &error) != 0) {
		complain("--qos, position %zu: %s", error.position, error.reason);
		point_at(text, error.position, error.length);
		return EXIT_USAGE;
	}
	for (uint32_t i = 0; i < partitions->count; i++) {
		if (strlen(partitions->items[i]) > PARTITION_BYTES_MAX)
			return complain("--partition %.40s…: longer than %d bytes",
					partitions->items[i], PARTITION_BYTES_MAX);
		if (qos_words_add_partition(words, partitions->items[i]) != 0)
			return complain("--partition %s: more than %d partitions",
					partitions->items[i], QOS_PARTITIONS_MAX);
	}
	return EXIT_DONE;
}

struct apus_qos endpoint_overridden(const struct session_options *session, const char *topic,
				    bool is_writer, struct apus_qos qos)
{
	const struct apus_profiles *profiles;
	struct apus_config *settings;
	char dds_topic[2 * TOPIC_BYTES_MAX], overrides[4] = "";
	const char *name;

	if (session_settings(session, &settings) != EXIT_DONE)
		return qos;
	profiles = apus_config_profiles(settings);
	snprintf(dds_topic, sizeof(dds_topic), "%s%s",
		 !session->ros   ? ""
		 : *topic == '/' ? "rt"
				 : "rt/",
		 topic);
	name = apus_profile_of_topic(profiles, APUS_QOS_OVERRIDES, dds_topic);
	(void)apus_config_get(settings, "qos.overrides", overrides, sizeof(overrides));
	if (name && strcmp(overrides, "on") == 0)
		(void)apus_profile_apply(profiles, name, is_writer, &qos);
	return qos;
}

int endpoint_complain_filter(const char *expression, const struct apus_filter_error *error)
{
	complain("filter, position %u: %s", error->position, error->reason);
	point_at(expression, error->position, error->length);
	return EXIT_USAGE;
}

int endpoint_complain_create(const char *what, int result)
{
	if (result == APUS_EQOS)
		return complain("cannot create the %s: %s", what, apus_last_error(result));
	return complain_failed("cannot create the %s: %s", what, apus_last_error(result));
}
