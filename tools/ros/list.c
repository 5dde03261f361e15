/* SPDX-License-Identifier: Apache-2.0 */
/* `apus ls --ros`: nodes from the graph topic, and topics and services from discovery. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>
#include <apus/user_data.h>

#include "toolkit/common/terminal.h"
#include "toolkit/json/buffer.h"
#include "tools/ros/ros.h"

struct graph {
	struct apus_ros_types *sets[2];
	const struct apus_type *types[2]; /* with Gids of 16 and of 24 bytes */
	struct buffer arena;
	json_t *nodes; /* the names of each participant's nodes, by its key */
	json_t *rows;  /* what is printed, by a key that sorts it */
};

static const char *key_of(const struct apus_guid *guid, char key_out[25])
{
	for (size_t i = 0; i < 12; i++)
		snprintf(key_out + 2 * i, 3, "%02x", guid->bytes[i]);
	return key_out;
}

/* Names come from the network, so nothing but plain characters may reach the terminal. */
static char *plain(char *name)
{
	for (unsigned char *at = (unsigned char *)name; *at; at++)
		if (*at <= ' ' || *at > '~')
			*at = '?';
	return name;
}

static void note_nodes(struct graph *graph, const struct apus_sample *sample)
{
	static const uint8_t zeros[8];
	/* A long Gid ends with eight zeros. After a short one, zero nodes end the sample. */
	bool is_long = sample->payload_bytes >= 32 &&
		       memcmp((const uint8_t *)sample->payload + 20, zeros, sizeof(zeros)) == 0;
	const struct apus_member *list = &graph->types[is_long]->members[1];
	const struct apus_type *info = list->type->element;
	char key[25], name[600];
	struct apus_sequence nodes;
	uint64_t image[8];
	json_t *names;
	int rc;

	do
		rc = apus_type_decode(graph->types[is_long], sample->payload, sample->payload_bytes,
				      false, image, graph->arena.at, graph->arena.bytes);
	while (rc == APUS_ELIMIT && graph->arena.bytes < (64 << 20) && buffer_grow(&graph->arena));
	if (rc < 0)
		return;
	memcpy(&nodes, (uint8_t *)image + list->offset_bytes, sizeof(nodes));
	names = json_array();
	for (size_t i = 0; i < nodes.length; i++) {
		const char *space = (const char *)nodes.data + i * info->size_bytes;

		snprintf(name, sizeof(name), "%.256s/%.256s", strcmp(space, "/") == 0 ? "" : space,
			 space + info->members[1].offset_bytes);
		json_array_append_new(names, json_string(plain(name)));
	}
	json_object_set_new(graph->nodes, key_of(&sample->info.writer, key), names);
}

static bool add_nodes(const struct apus_participant_info *info, void *user)
{
	struct graph *graph = user;
	char participant[25], key[700];
	json_t *names = json_object_get(graph->nodes, key_of(&info->guid, participant));

	for (size_t i = 0; !info->local && i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));

		snprintf(key, sizeof(key), "0 %s %s", name, participant);
		json_object_set_new(graph->rows, key,
				    json_pack("{ssssss}", "kind", "node", "name", name, "vendor",
					      info->vendor));
	}
	return true;
}

static bool cut_suffix(char *text, const char *suffix)
{
	size_t all = strlen(text), bytes = strlen(suffix);

	if (all <= bytes || strcmp(text + all - bytes, suffix) != 0)
		return false;
	text[all - bytes] = '\0';
	return true;
}

static bool add_endpoint(const struct apus_endpoint_info *info, void *user)
{
	static const char *const roles[2][2] = {{"subscriptions", "publishers"},
						{"servers", "clients"}};
	struct graph *graph = user;
	char name[APUS_ROS_NAME_BYTES], type[APUS_ROS_NAME_BYTES], key[2 * APUS_ROS_NAME_BYTES + 8];
	bool is_service = strncmp(info->topic, "rq/", 3) == 0;
	json_t *row, *count;

	if (!is_service && strncmp(info->topic, "rt/", 3) != 0)
		return true;
	snprintf(name, sizeof(name), "%s", info->topic + 2);
	apus_ros_type_name(info->type_name, type);
	if (is_service && !(cut_suffix(name, "Request") && cut_suffix(type, "_Request")))
		return true;
	snprintf(key, sizeof(key), "%d %s %s", 1 + is_service, plain(name), plain(type));
	row = json_object_get(graph->rows, key);
	if (!row) {
		row = json_pack("{sssssssisi}", "kind", is_service ? "service" : "topic", "name",
				name, "type", type, roles[is_service][!is_service], 0,
				roles[is_service][is_service], 0);
		if (json_object_set_new(graph->rows, key, row) != 0)
			return false;
	}
	count = json_object_get(row, roles[is_service][info->is_writer]);
	json_integer_set(count, json_integer_value(count) + 1);
	return true;
}

static void print_row(json_t *row, bool as_json)
{
	const char *key, *separator = "";
	json_t *value;

	if (as_json) {
		json_dumpf(row, stdout, JSON_COMPACT);
	} else {
		json_object_foreach(row, key, value)
		{
			if (json_is_string(value))
				printf("%s%-7s", separator, json_string_value(value));
			else
				printf("  %s: %lld", key, (long long)json_integer_value(value));
			separator = "  ";
		}
	}
	putchar('\n');
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static int print_rows(json_t *rows, bool as_json)
{
	const char **keys = calloc(json_object_size(rows) + 1, sizeof(*keys));
	size_t count = 0;

	if (!keys)
		return complain_failed("no memory");
	for (void *at = json_object_iter(rows); at; at = json_object_iter_next(rows, at))
		keys[count++] = json_object_iter_key(at);
	qsort(keys, count, sizeof(*keys), by_text);
	for (size_t i = 0; i < count; i++)
		print_row(json_object_get(rows, keys[i]), as_json);
	free(keys);
	return EXIT_DONE;
}

static int listen_to(struct graph *graph, struct session *session, int64_t deadline)
{
	/* Jazzy warns of an endpoint without USER_DATA. This reader has two types, so it accepts any hash. */
	const struct apus_endpoint_data data = {.user_data = {"tool=apus;", 10}};
	struct apus_qos qos;
	struct apus_reader_options options = {.size = sizeof(options),
					      .topic = APUS_ROS_GRAPH_TOPIC,
					      .type = graph->types[0],
					      .qos = &qos,
					      .data = &data};
	struct apus_reader *reader;
	struct apus_sample sample;
	int rc;

	apus_ros_qos(APUS_ROS_LATCHED, false, &qos);
	qos.history = APUS_KEEP_ALL;
	qos.consistency.ignore_member_names = true;
	rc = apus_reader_new(session->participant, &options, &reader);
	if (rc != 0)
		return complain_failed("cannot read the graph: %s", apus_last_error(rc));
	do {
		if (session_wait(session, apus_reader_fd(reader), deadline) == SESSION_STOPPED)
			break;
		for (int i = 0; i < 1024 && apus_take(reader, &sample, 1, NULL) == 1; i++) {
			if (sample.info.valid_data)
				note_nodes(graph, &sample);
			apus_return(reader, &sample, 1);
		}
	} while (session_now_ns() < deadline);
	apus_reader_destroy(reader);
	return session->stopped ? EXIT_TIMED_OUT : EXIT_DONE;
}

int ros_list(struct session *session, int64_t wait_ns, bool as_json)
{
	static struct graph graph; /* its types must outlive the participant */
	int rc;

	for (uint32_t i = 0; i < 2; i++)
		if (apus_ros_types_create(NULL, 0, &graph.sets[i]) != 0 ||
		    apus_ros_graph_type(graph.sets[i], 16 + 8 * i, &graph.types[i]) != 0)
			return complain_failed("%s", apus_ros_error());
	graph.nodes = json_object();
	graph.rows = json_object();
	rc = listen_to(&graph, session, session_deadline(wait_ns));
	if (rc != EXIT_DONE)
		return rc;
	apus_visit_participants(session->participant, add_nodes, &graph);
	apus_visit_endpoints(session->participant, add_endpoint, &graph);
	return print_rows(graph.rows, as_json);
}
