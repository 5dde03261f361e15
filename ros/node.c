/* SPDX-License-Identifier: Apache-2.0 */
/* A node: its participant, its endpoints, and the sample that lists them in the graph. */
#include "ros/node.h"

#include <ctype.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include <apus/log.h>
#include <apus/user_data.h>

#include "ros/error.h"
#include "ros/msg.h"

#define GID_BYTES_MAX 24
/* With "rq" and "Request", a name of this length fills the 255 bytes of a DDS topic. */
#define NAME_BYTES_MAX 246

/* The image of rmw_dds_common/msg/NodeEntitiesInfo. */
struct node_info {
	char name_space[257], name[257];
	struct apus_sequence readers, writers;
};

struct apus_ros_node {
	struct apus_participant *participant;
	struct apus_ros_types *types;
	const struct apus_type *graph_type;
	struct apus_writer *graph_writer;
	uint32_t gid_bytes;
	pthread_mutex_t lock; /* for the lists of `info`, and the order of announcements */
	struct node_info info;
};

int apus_ros_graph_type(struct apus_ros_types *types, uint32_t gid_bytes,
			const struct apus_type **type_out)
{
	const struct apus_type *part;
	char gid[32];
	int rc;

	if (!types)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	snprintf(gid, sizeof(gid), "char[%u] data", gid_bytes);
	rc = apus_ros_types_add(types, "rmw_dds_common/Gid", gid, &part);
	if (rc == 0)
		rc = apus_ros_types_add(types, "rmw_dds_common/NodeEntitiesInfo",
					"string<=256 node_namespace\nstring<=256 node_name\n"
					"Gid[] reader_gid_seq\nGid[] writer_gid_seq",
					&part);
	if (rc == 0)
		rc = apus_ros_types_add(types, "rmw_dds_common/ParticipantEntitiesInfo",
					"Gid gid\nNodeEntitiesInfo[] node_entities_info_seq",
					type_out);
	return rc;
}

static int announce(struct apus_ros_node *node)
{
	_Alignas(struct apus_sequence) uint8_t image[GID_BYTES_MAX + sizeof(struct apus_sequence)];
	struct apus_guid guid = apus_participant_guid(node->participant);
	struct apus_sequence nodes = {.length = 1, .data = &node->info};
	int rc;

	memset(image, 0, sizeof(image));
	memcpy(image, guid.bytes, sizeof(guid.bytes));
	memcpy(image + node->graph_type->members[1].offset_bytes, &nodes, sizeof(nodes));
	rc = apus_write(node->graph_writer, image);
	return rc == 0 ? 0 : apus_ros_fail(rc, "%s", apus_last_error(rc));
}

static int enlist(struct apus_ros_node *node, struct apus_sequence *gids, struct apus_guid guid)
{
	uint8_t *data;
	int rc;

	pthread_mutex_lock(&node->lock);
	data = reallocarray(gids->data, gids->length + 1, node->gid_bytes);
	if (data) {
		gids->data = data;
		data += (size_t)gids->length++ * node->gid_bytes;
		memset(data, 0, node->gid_bytes);
		memcpy(data, guid.bytes, sizeof(guid.bytes));
		rc = announce(node);
		gids->length -= rc != 0;
	} else {
		rc = apus_ros_fail(APUS_ENOMEM, "no memory");
	}
	pthread_mutex_unlock(&node->lock);
	return rc;
}

static void delist(struct apus_ros_node *node, struct apus_sequence *gids, struct apus_guid guid)
{
	size_t stride = node->gid_bytes;

	pthread_mutex_lock(&node->lock);
	for (size_t i = 0; i < gids->length; i++) {
		uint8_t *gid = (uint8_t *)gids->data + i * stride;

		if (memcmp(gid, guid.bytes, sizeof(guid.bytes)) != 0)
			continue;
		memmove(gid, gid + stride, (--gids->length - i) * stride);
		announce(node); /* if this fails, peers still ignore an endpoint that has left */
		break;
	}
	pthread_mutex_unlock(&node->lock);
}

/* True for "/a/b_2": words that do not begin with a digit, each after one slash. */
static bool is_absolute_name(const char *name)
{
	if (strlen(name) > NAME_BYTES_MAX)
		return false;
	do {
		size_t bytes = *name == '/' ? strspn(name + 1, APUS_ROS_WORD) : 0;

		if (bytes == 0 || isdigit((unsigned char)name[1]))
			return false;
		name += bytes + 1;
	} while (*name);
	return true;
}

static int refuse_name(const char *what, const char *name)
{
	return apus_ros_fail(APUS_EINVAL,
			     "\"%.250s\" is no ROS %s: its words have letters, digits and _, and "
			     "begin with no digit; the full name has up to %d bytes",
			     name, what, NAME_BYTES_MAX);
}

int apus_ros_resolve(const struct apus_ros_node *node, const char *name,
		     char name_out[APUS_ROS_NAME_BYTES])
{
	const char *space;
	char full[3 * APUS_ROS_NAME_BYTES];

	if (!node)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	space = node->info.name_space[1] ? node->info.name_space : "";
	if (!name)
		return refuse_name("name", "");
	if (name[0] == '/')
		snprintf(full, sizeof(full), "%s", name);
	else if (name[0] == '~' && (name[1] == '/' || name[1] == '\0'))
		snprintf(full, sizeof(full), "%s/%s%s", space, node->info.name, name + 1);
	else
		snprintf(full, sizeof(full), "%s/%s", space, name);
	if (!is_absolute_name(full))
		return refuse_name("name", name);
	memcpy(name_out, full, strlen(full) + 1);
	return 0;
}

/* Creates an endpoint by its DDS name, with the hash of its type. */
static int create_hashed(struct apus_ros_node *node, const char *label,
			 const struct apus_endpoint_options *options,
			 struct apus_writer **writer_out, struct apus_reader **reader_out)
{
	char hash[APUS_ROS_HASH_BYTES], text[APUS_ROS_HASH_BYTES + 80];
	struct apus_endpoint_data data = {.user_data.data = text};
	int rc;

	if (!options->type || apus_type_check(options->type) != 0)
		return apus_ros_fail(APUS_EINVAL, "%s: the type is missing or invalid",
				     options->topic);
	rc = apus_ros_type_hash(options->type, hash);
	if (rc != 0)
		return rc;
	data.user_data.bytes =
		(uint32_t)snprintf(text, sizeof(text), "%.63stypehash=%s;", label, hash);
	rc = writer_out
		     ? apus_writer_create_with_data(node->participant, options, &data, writer_out)
		     : apus_reader_create_with_data(node->participant, options, &data, reader_out);
	return rc == 0 ? 0 : apus_ros_fail(rc, "%s", apus_last_error(rc));
}

int apus_ros_endpoint_create(struct apus_ros_node *node, const char *prefix, const char *suffix,
			     const char *label, const struct apus_endpoint_options *options,
			     struct apus_writer **writer_out, struct apus_reader **reader_out)
{
	char name[APUS_ROS_NAME_BYTES], topic[APUS_ROS_NAME_BYTES + 16];
	struct apus_endpoint_options dds = *options;
	struct apus_writer *writer = NULL;
	struct apus_reader *reader = NULL;
	struct apus_qos qos;
	int rc = apus_ros_resolve(node, options->topic, name);

	if (rc != 0)
		return rc;
	snprintf(topic, sizeof(topic), "%s%s%s", prefix, name, suffix);
	apus_ros_qos(APUS_ROS_DEFAULT, writer_out != NULL, &qos);
	dds.topic = topic;
	dds.qos = options->qos ? options->qos : &qos;
	rc = create_hashed(node, label, &dds, writer_out ? &writer : NULL, &reader);
	if (rc != 0)
		return rc;
	rc = writer_out ? enlist(node, &node->info.writers, apus_writer_guid(writer))
			: enlist(node, &node->info.readers, apus_reader_guid(reader));
	if (rc != 0) {
		apus_ros_publisher_destroy(node, writer);
		apus_ros_subscription_destroy(node, reader);
	} else if (writer_out) {
		*writer_out = writer;
	} else {
		*reader_out = reader;
	}
	return rc;
}

int apus_ros_publisher_create(struct apus_ros_node *node,
			      const struct apus_endpoint_options *options,
			      struct apus_writer **writer_out)
{
	if (!node || !options || !writer_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	return apus_ros_endpoint_create(node, "rt", "", "", options, writer_out, NULL);
}

int apus_ros_subscription_create(struct apus_ros_node *node,
				 const struct apus_endpoint_options *options,
				 struct apus_reader **reader_out)
{
	if (!node || !options || !reader_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	return apus_ros_endpoint_create(node, "rt", "", "", options, NULL, reader_out);
}

void apus_ros_publisher_destroy(struct apus_ros_node *node, struct apus_writer *writer)
{
	if (!node || !writer)
		return;
	delist(node, &node->info.writers, apus_writer_guid(writer));
	apus_writer_destroy(writer);
}

void apus_ros_subscription_destroy(struct apus_ros_node *node, struct apus_reader *reader)
{
	if (!node || !reader)
		return;
	delist(node, &node->info.readers, apus_reader_guid(reader));
	apus_reader_destroy(reader);
}

static int set_names(struct node_info *info, const struct apus_ros_node_options *options)
{
	const char *name = options->name ? options->name : "";
	const char *space = options->name_space ? options->name_space : "";

	snprintf(info->name, sizeof(info->name), "/%s", name);
	if (strchr(name, '/') || !is_absolute_name(info->name))
		return refuse_name("node name", name);
	snprintf(info->name, sizeof(info->name), "%s", name);
	snprintf(info->name_space, sizeof(info->name_space), "/%s", space + (*space == '/'));
	if (info->name_space[1] && !is_absolute_name(info->name_space))
		return refuse_name("namespace", space);
	return 0;
}

/* Distributions are named in alphabetical order, and Iron shortened the Gid. */
static int set_distro(struct apus_ros_node *node, const char *distro)
{
	int rc = apus_ros_types_create(NULL, 0, &node->types);

	if (!distro)
		distro = secure_getenv("ROS_DISTRO");
	node->gid_bytes = distro && *distro && tolower((unsigned char)*distro) < 'i' ? 24 : 16;
	return rc == 0 ? apus_ros_graph_type(node->types, node->gid_bytes, &node->graph_type) : rc;
}

static int join(struct apus_ros_node *node, struct apus_config *config, const char *enclave)
{
	char text[APUS_PARTICIPANT_DATA_BYTES_MAX];
	int rc = apus_ros_apply_environment(config);

	if (rc != 0)
		return rc;
	if (strcmp(enclave, "/") != 0 && !is_absolute_name(enclave))
		return refuse_name("enclave", enclave);
	snprintf(text, sizeof(text), "enclave=%s;", enclave);
	apus_config_set_user_data(config, text, strlen(text));
	rc = apus_participant_create(config, &node->participant, text, sizeof(text));
	return rc == 0 ? 0 : apus_ros_fail(rc, "%s", text);
}

static int join_by_default(struct apus_ros_node *node, const char *enclave)
{
	struct apus_config *config = apus_config_create();
	char why[256] = "no memory";
	int rc = config ? apus_config_set(config, "participant.name", node->info.name, why,
					  sizeof(why))
			: APUS_ENOMEM;

	if (rc == 0)
		rc = apus_config_load_environment(config, why, sizeof(why));
	rc = rc == 0 ? join(node, config, enclave) : apus_ros_fail(rc, "%s", why);
	apus_config_destroy(config);
	return rc;
}

static int enter_graph(struct apus_ros_node *node)
{
	struct apus_qos qos;
	struct apus_endpoint_options options = {
		.topic = APUS_ROS_GRAPH_TOPIC, .type = node->graph_type, .qos = &qos};
	int rc;

	apus_ros_qos(APUS_ROS_LATCHED, true, &qos);
	rc = create_hashed(node, "", &options, &node->graph_writer, NULL);
	return rc == 0 ? announce(node) : rc;
}

int apus_ros_node_create(const struct apus_ros_node_options *options,
			 struct apus_ros_node **node_out)
{
	struct apus_ros_node *node;
	const char *enclave;
	int rc;

	if (!options || !node_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	node = calloc(1, sizeof(*node));
	if (!node)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	pthread_mutex_init(&node->lock, NULL);
	enclave = options->enclave ? options->enclave : "/";
	rc = set_names(&node->info, options);
	if (rc == 0)
		rc = set_distro(node, options->distro);
	if (rc == 0)
		rc = options->config ? join(node, options->config, enclave)
				     : join_by_default(node, enclave);
	if (rc == 0)
		rc = enter_graph(node);
	if (rc == 0)
		*node_out = node;
	else
		apus_ros_node_destroy(node);
	return rc;
}

void apus_ros_node_destroy(struct apus_ros_node *node)
{
	if (!node || apus_participant_destroy(node->participant) == APUS_EDEADLK)
		return;
	apus_ros_types_destroy(node->types);
	pthread_mutex_destroy(&node->lock);
	free(node->info.readers.data);
	free(node->info.writers.data);
	free(node);
}

struct apus_participant *apus_ros_node_participant(const struct apus_ros_node *node)
{
	return node ? node->participant : NULL;
}
