/* SPDX-License-Identifier: Apache-2.0 */
/* The publishers and subscriptions of a node. */
#include "ros/node.h"
#include "base/shared/cancel.h"

#include <stdio.h>
#include <string.h>

#include <apus/raw.h>

#include "ros/error.h"

/* The options of an endpoint in the terms of DDS, and what they point to. */
struct endpoint {
	/* Both structs begin with the same members, up to `data`. The bytes behind them keep the options
	 * of a later release, which the constructors then refuse. */
	union {
		struct apus_writer_options writer;
		struct apus_reader_options reader;
		uint8_t bytes[1024];
	} options;
	char topic[APUS_ROS_NAME_BYTES];
	struct apus_qos qos;
	struct apus_ros_user_data user;
};

int apus_ros_user_data(const char *label, const char *topic, const struct apus_type *type,
		       struct apus_ros_user_data *data_out)
{
	const bool is_opaque = type == apus_type_opaque(false);
	char hash[APUS_ROS_HASH_BYTES] = "opaque";
	int rc;

	if (!type || apus_type_check(type) != 0)
		return apus_ros_fail(APUS_EINVAL, "%s: the type is missing or invalid", topic);
	rc = is_opaque ? 0 : apus_ros_type_hash(type, hash);
	/* Jazzy on Cyclone DDS warns of an endpoint without USER_DATA. */
	snprintf(data_out->text, sizeof(data_out->text), "%.63s%s=%s;", label,
		 is_opaque ? "apus.type" : "typehash", hash);
	data_out->data = (struct apus_endpoint_data){
		.user_data = {.data = data_out->text, .bytes = (uint32_t)strlen(data_out->text)}};
	return rc;
}

static int translate(struct apus_ros_node *node, const void *options, size_t bytes, unsigned flags,
		     bool is_publisher, struct endpoint *out)
{
	struct apus_writer_options *o = &out->options.writer;
	int rc;

	if (bytes < offsetof(struct apus_writer_options, publisher) || bytes > sizeof(out->options))
		return apus_ros_fail(APUS_EINVAL, "options.size is %zu; set it to sizeof(options)",
				     bytes);
	memcpy(&out->options, options, bytes);
	if (o->data && o->data->user_data.bytes)
		return apus_ros_fail(
			APUS_EINVAL,
			"ROS uses an endpoint's USER_DATA; put your data into topic_data");
	rc = apus_ros_node_topic(node, APUS_ROS_TOPIC, o->topic, flags, out->topic);
	if (rc == 0)
		rc = apus_ros_user_data("", out->topic, o->type, &out->user);
	if (o->data) {
		out->user.data.topic_data = o->data->topic_data;
		out->user.data.group_data = o->data->group_data;
	}
	apus_ros_qos(APUS_ROS_DEFAULT, is_publisher, &out->qos);
	o->topic = out->topic;
	o->qos = o->qos ? o->qos : &out->qos;
	o->data = &out->user.data;
	return rc;
}

int apus_ros_publisher_new(struct apus_ros_node *node, const struct apus_writer_options *options,
			   unsigned flags, struct apus_writer **writer_out)
{
	APUS_DEFER_CANCEL;
	struct apus_writer *writer = NULL;
	struct endpoint e = {.options.bytes = {0}};
	int rc;

	if (!node || !options || !writer_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	rc = translate(node, options, options->size, flags, true, &e);
	if (rc == 0)
		rc = apus_ros_forward(apus_writer_new(apus_ros_node_participant(node),
						      &e.options.writer, &writer));
	if (rc == 0)
		rc = apus_ros_enlist(node, writer, NULL);
	if (rc == 0)
		*writer_out = writer;
	else
		apus_ros_publisher_destroy(node, writer);
	return rc;
}

int apus_ros_subscription_new(struct apus_ros_node *node, const struct apus_reader_options *options,
			      unsigned flags, struct apus_reader **reader_out)
{
	APUS_DEFER_CANCEL;
	struct apus_reader *reader = NULL;
	struct endpoint e = {.options.bytes = {0}};
	int rc;

	if (!node || !options || !reader_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	rc = translate(node, options, options->size, flags, false, &e);
	if (flags & APUS_ROS_IGNORE_LOCAL)
		e.options.reader.ignores_own = true;
	if (rc == 0)
		rc = apus_ros_forward(apus_reader_new(apus_ros_node_participant(node),
						      &e.options.reader, &reader));
	if (rc == 0)
		rc = apus_ros_enlist(node, NULL, reader);
	if (rc == 0)
		*reader_out = reader;
	else
		apus_ros_subscription_destroy(node, reader);
	return rc;
}

void apus_ros_publisher_destroy(struct apus_ros_node *node, struct apus_writer *writer)
{
	APUS_DEFER_CANCEL;

	if (!node || !writer)
		return;
	apus_ros_delist(node, writer, NULL);
	apus_writer_destroy(writer);
}

void apus_ros_subscription_destroy(struct apus_ros_node *node, struct apus_reader *reader)
{
	APUS_DEFER_CANCEL;

	if (!node || !reader)
		return;
	apus_ros_delist(node, NULL, reader);
	apus_reader_destroy(reader);
}
