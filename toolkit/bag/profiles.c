/* SPDX-License-Identifier: Apache-2.0 */
/* The QoS profiles of a bag; see profiles.h. */
#include "toolkit/bag/profiles.h"

#include <inttypes.h>
#include <strings.h>

#include <apus/ros.h>

#define NS_PER_SEC INT64_C(1000000000)
/* ROS's default, which `ros2 bag play` gives every topic. */
#define DEFAULT_DEPTH 10
#define DEPTH_MAX     (1 << 20)

/* The numbers are those of rmw's enumerations. */
const char *profiles_print(const struct apus_qos *q, char text_out[PROFILE_BYTES])
{
#define DURATION(name) "  " name ":\n    sec: %" PRId64 "\n    nsec: %" PRId64 "\n"
	snprintf(
		text_out, PROFILE_BYTES,
		"- history: %d\n  depth: %u\n  reliability: %d\n  durability: %d\n" DURATION(
			"deadline")
			DURATION("lifespan") "  liveliness: %d\n" DURATION(
				"liveliness_lease_duration") "  avoid_ros_namespace_conventions: false",
		q->history == APUS_KEEP_ALL ? 2 : 1, q->depth,
		q->reliability == APUS_RELIABLE ? 1 : 2, q->durability == APUS_VOLATILE ? 2 : 1,
		q->deadline_ns / NS_PER_SEC, q->deadline_ns % NS_PER_SEC,
		q->lifespan_ns / NS_PER_SEC, q->lifespan_ns % NS_PER_SEC,
		q->liveliness == APUS_MANUAL_BY_TOPIC ? 3 : 1, q->lease_ns / NS_PER_SEC,
		q->lease_ns % NS_PER_SEC);
	return text_out;
}

/* Bags have rmw's numbers up to Iron, and words since Jazzy. */
static bool is_value(const yaml_node_t *node, const char *number, const char *word)
{
	return strcmp(document_text(node), number) == 0 ||
	       strcasecmp(document_text(node), word) == 0;
}

static int64_t number_of(yaml_document_t *d, const yaml_node_t *node, const char *key)
{
	return strtoll(document_text(document_value(d, node, key)), NULL, 10);
}

/* ROS writes "no limit" as 0, as 2^31 - 1 seconds, or as 2^63 - 1 nanoseconds. */
static int64_t duration_of(yaml_document_t *d, const yaml_node_t *profile, const char *key)
{
	const yaml_node_t *node = document_value(d, profile, key);
	int64_t seconds = number_of(d, node, "sec"), ns = number_of(d, node, "nsec");

	if (seconds < 0 || seconds >= INT32_MAX || ns < 0 || ns > UINT32_MAX || seconds + ns == 0)
		return APUS_INFINITE_NS;
	return seconds * NS_PER_SEC + ns;
}

static struct apus_qos read_profile(yaml_document_t *d, const yaml_node_t *profile)
{
	int64_t depth = number_of(d, profile, "depth");
	struct apus_qos qos;

	apus_ros_qos(APUS_ROS_DEFAULT, true, &qos);
	if (is_value(document_value(d, profile, "reliability"), "2", "best_effort"))
		qos.reliability = APUS_BEST_EFFORT;
	if (is_value(document_value(d, profile, "durability"), "1", "transient_local"))
		qos.durability = APUS_TRANSIENT_LOCAL;
	if (is_value(document_value(d, profile, "liveliness"), "3", "manual_by_topic"))
		qos.liveliness = APUS_MANUAL_BY_TOPIC;
	if (is_value(document_value(d, profile, "history"), "2", "keep_all"))
		qos.history = APUS_KEEP_ALL;
	if (depth > 0) /* Fast DDS does not announce the depth */
		qos.depth = depth < DEPTH_MAX ? (uint32_t)depth : DEPTH_MAX;
	qos.deadline_ns = duration_of(d, profile, "deadline");
	qos.lifespan_ns = duration_of(d, profile, "lifespan");
	qos.lease_ns = duration_of(d, profile, "liveliness_lease_duration");
	return qos;
}

/* The writer offers what any publisher offered, so every original subscription matches it. */
static void merge(struct apus_qos *all, const struct apus_qos *one)
{
	if (one->reliability == APUS_RELIABLE)
		all->reliability = one->reliability;
	if (one->durability != APUS_VOLATILE)
		all->durability = one->durability;
	if (one->liveliness == APUS_MANUAL_BY_TOPIC)
		all->liveliness = one->liveliness;
	if (one->history == APUS_KEEP_ALL)
		all->history = one->history;
	if (one->deadline_ns < all->deadline_ns)
		all->deadline_ns = one->deadline_ns;
	if (one->lease_ns < all->lease_ns)
		all->lease_ns = one->lease_ns;
	if (one->lifespan_ns > all->lifespan_ns)
		all->lifespan_ns = one->lifespan_ns;
	if (all->depth < DEPTH_MAX)
		all->depth += one->depth;
}

static int read_list(yaml_document_t *d, const yaml_node_t *list, struct apus_qos *qos_out)
{
	const yaml_node_t *profile;
	int count = 0;

	*qos_out = read_profile(d, document_item(d, list, 0));
	for (; (profile = document_item(d, list, (size_t)count)); count++) {
		const struct apus_qos one = read_profile(d, profile);

		if (count > 0)
			merge(qos_out, &one);
	}
	/* The list lacks the publishers that appeared after the recorder had subscribed. */
	if (qos_out->depth < DEFAULT_DEPTH)
		qos_out->depth = DEFAULT_DEPTH;
	return list && list->type != YAML_SEQUENCE_NODE ? -1 : count;
}

int profiles_parse(const char *text, struct apus_qos *qos_out)
{
	char problem[DOCUMENT_PROBLEM_BYTES];
	yaml_document_t document;
	int count;

	apus_ros_qos(APUS_ROS_DEFAULT, true, qos_out);
	if (!document_parse(text, strlen(text), &document, problem))
		return -1;
	count = read_list(&document, yaml_document_get_root_node(&document), qos_out);
	yaml_document_delete(&document);
	return count;
}

int profiles_read(yaml_document_t *d, const yaml_node_t *node, struct apus_qos *qos_out)
{
	return node && node->type == YAML_SCALAR_NODE ? profiles_parse(document_text(node), qos_out)
						      : read_list(d, node, qos_out);
}
