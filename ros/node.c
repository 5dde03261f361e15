/* SPDX-License-Identifier: Apache-2.0 */
/* Contexts, their nodes, and the sample that lists them in the graph. */
#include "ros/node.h"
#include "base/shared/cancel.h"

#include <ctype.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "ros/error.h"

#define GID_BYTES_MAX 24

struct apus_ros_context {
	struct apus_participant *participant;
	struct apus_ros_types *types;
	struct apus_ros_vendors *vendors;
	const struct apus_type *graph_type;
	struct apus_writer *graph_writer; /* NULL: the enclave forbids it */
	uint32_t gid_bytes;
	pthread_mutex_t lock; /* for the nodes, and the order of announcements */
	struct apus_ros_node *nodes;
	uint32_t node_count;
};

int apus_ros_forward(int result)
{
	return result >= 0 ? result : apus_ros_fail(result, "%s", apus_last_error(result));
}

/* ---- the graph ---- */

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

/* Publishes the list of nodes, or serialises it if there is a `payload_out`. */
static int put_nodes(struct apus_ros_context *context, void *payload_out, size_t capacity_bytes)
{
	alignas(struct apus_sequence) uint8_t image[GID_BYTES_MAX + sizeof(struct apus_sequence)];
	struct apus_guid guid = apus_participant_guid(context->participant);
	struct apus_ros_node_info *infos = calloc(context->node_count + 1, sizeof(*infos));
	struct apus_sequence nodes = {.data = infos};
	int rc;

	if (!infos)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	for (const struct apus_ros_node *node = context->nodes; node; node = node->next)
		infos[nodes.length++] = node->info;
	memset(image, 0, sizeof(image));
	memcpy(image, guid.bytes, sizeof(guid.bytes));
	memcpy(image + context->graph_type->members[1].offset_bytes, &nodes, sizeof(nodes));
	if (payload_out)
		rc = apus_type_encode(context->graph_type, image, APUS_XCDR1, false, payload_out,
				      capacity_bytes);
	else
		rc = context->graph_writer ? apus_write(context->graph_writer, image) : 0;
	free(infos);
	return apus_ros_forward(rc);
}

static int announce(struct apus_ros_context *context)
{
	return put_nodes(context, NULL, 0);
}

int apus_ros_context_graph_sample(struct apus_ros_context *context, void *payload_out,
				  size_t capacity_bytes)
{
	int rc;

	if (!context || !payload_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	pthread_mutex_lock(&context->lock);
	rc = put_nodes(context, payload_out, capacity_bytes);
	pthread_mutex_unlock(&context->lock);
	return rc;
}

static bool add_gid(struct apus_sequence *gids, size_t stride, struct apus_guid guid)
{
	uint8_t *data = reallocarray(gids->data, gids->length + 1, stride);

	if (!data)
		return false;
	gids->data = data;
	data += gids->length++ * stride;
	memset(data, 0, stride);
	memcpy(data, guid.bytes, sizeof(guid.bytes));
	return true;
}

static void remove_gid(struct apus_sequence *gids, size_t stride, struct apus_guid guid)
{
	for (size_t i = 0; i < gids->length; i++) {
		uint8_t *gid = (uint8_t *)gids->data + i * stride;

		if (memcmp(gid, guid.bytes, sizeof(guid.bytes)) == 0)
			memmove(gid, gid + stride, (--gids->length - i) * stride);
	}
}

int apus_ros_enlist(struct apus_ros_node *node, const struct apus_writer *writer,
		    const struct apus_reader *reader)
{
	struct apus_ros_context *context = node->context;
	int rc;

	pthread_mutex_lock(&context->lock);
	if ((!writer ||
	     add_gid(&node->info.writers, context->gid_bytes, apus_writer_guid(writer))) &&
	    (!reader || add_gid(&node->info.readers, context->gid_bytes, apus_reader_guid(reader))))
		rc = announce(context);
	else
		rc = apus_ros_fail(APUS_ENOMEM, "no memory");
	pthread_mutex_unlock(&context->lock);
	return rc;
}

/* Peers ignore a listed endpoint that has left, so the next announcement is early enough. */
void apus_ros_delist(struct apus_ros_node *node, const struct apus_writer *writer,
		     const struct apus_reader *reader)
{
	struct apus_ros_context *context = node->context;

	pthread_mutex_lock(&context->lock);
	remove_gid(&node->info.writers, context->gid_bytes, apus_writer_guid(writer));
	remove_gid(&node->info.readers, context->gid_bytes, apus_reader_guid(reader));
	pthread_mutex_unlock(&context->lock);
}

/* ---- contexts ---- */

/* Distributions are named in alphabetical order, and Iron shortened the Gid. */
static int set_distro(struct apus_ros_context *context, const char *distro)
{
	int rc = apus_ros_types_create(NULL, 0, &context->types);

	if (!distro)
		distro = getenv("ROS_DISTRO");
	context->gid_bytes = distro && *distro && tolower((unsigned char)*distro) < 'i' ? 24 : 16;
	return rc == 0 ? apus_ros_graph_type(context->types, context->gid_bytes,
					     &context->graph_type)
		       : rc;
}

static int join(struct apus_ros_context *context, struct apus_config *config,
		const struct apus_ros_context_options *options)
{
	const char *enclave = options->enclave ? options->enclave : "/";
	char text[APUS_PARTICIPANT_DATA_BYTES_MAX];
	int rc = apus_ros_apply_discovery(config, options);

	if (rc == 0)
		rc = apus_ros_check_path("enclave", enclave);
	if (rc != 0)
		return rc;
	snprintf(text, sizeof(text), "enclave=%s;", enclave);
	apus_config_set_user_data(config, text, strlen(text));
	rc = apus_participant_create(config, &context->participant, text, sizeof(text));
	return rc == 0 ? 0 : apus_ros_fail(rc, "%s", text);
}

static int join_by_default(struct apus_ros_context *context,
			   const struct apus_ros_context_options *options)
{
	struct apus_config *config = apus_config_create();
	char why[256] = "no memory";
	int rc = config ? apus_config_set(config, "participant.name",
					  options->name ? options->name : "", why, sizeof(why))
			: APUS_ENOMEM;

	if (rc == 0)
		rc = apus_config_load_environment(config, why, sizeof(why));
	rc = rc == 0 ? join(context, config, options) : apus_ros_fail(rc, "%s", why);
	apus_config_destroy(config);
	return rc;
}

static int enter_graph(struct apus_ros_context *context)
{
	struct apus_qos qos;
	struct apus_ros_user_data user;
	const struct apus_writer_options options = {.size = sizeof(options),
						    .topic = APUS_ROS_GRAPH_TOPIC,
						    .type = context->graph_type,
						    .qos = &qos,
						    .data = &user.data};
	int rc;

	context->vendors = apus_ros_vendors_create(context->participant);
	if (!context->vendors)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	apus_ros_qos(APUS_ROS_LATCHED, true, &qos);
	rc = apus_ros_user_data("", options.topic, options.type, &user);
	if (rc == 0)
		rc = apus_ros_forward(
			apus_writer_new(context->participant, &options, &context->graph_writer));
	return rc == APUS_EPERM ? 0
				: rc; /* the library has warned; topics work without the graph */
}

int apus_ros_context_create(const struct apus_ros_context_options *options,
			    struct apus_ros_context **context_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_context *context;
	int rc;

	if (!options || !context_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	context = calloc(1, sizeof(*context));
	if (!context)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	pthread_mutex_init(&context->lock, NULL);
	rc = set_distro(context, options->distro);
	if (rc == 0)
		rc = options->config ? join(context, options->config, options)
				     : join_by_default(context, options);
	if (rc == 0)
		rc = enter_graph(context);
	if (rc == 0)
		*context_out = context;
	else
		apus_ros_context_destroy(context);
	return rc;
}

static void remove_node(struct apus_ros_context *context, struct apus_ros_node **link)
{
	struct apus_ros_node *node = *link;

	*link = node->next;
	context->node_count--;
	free(node->info.readers.data);
	free(node->info.writers.data);
	free(node);
}

void apus_ros_context_destroy(struct apus_ros_context *context)
{
	APUS_DEFER_CANCEL;

	if (!context)
		return;
	apus_ros_vendors_destroy(context->vendors);
	context->vendors = NULL;
	if (apus_participant_destroy(context->participant) == APUS_EDEADLK)
		return;
	while (context->nodes)
		remove_node(context, &context->nodes);
	apus_ros_types_destroy(context->types);
	pthread_mutex_destroy(&context->lock);
	free(context);
}

struct apus_participant *apus_ros_context_participant(const struct apus_ros_context *context)
{
	return context ? context->participant : NULL;
}

const struct apus_type *apus_ros_context_graph_type(const struct apus_ros_context *context)
{
	return context ? context->graph_type : NULL;
}

/* ---- nodes ---- */

/* The link to a node; for NULL, the end of the list. */
static struct apus_ros_node **link_to(struct apus_ros_context *context,
				      const struct apus_ros_node *node)
{
	struct apus_ros_node **link = &context->nodes;

	while (*link && *link != node)
		link = &(*link)->next;
	return link;
}

int apus_ros_context_add_node(struct apus_ros_context *context, const char *name,
			      const char *name_space, struct apus_ros_node **node_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_node *node, **link;
	int rc;

	if (!context || !node_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	node = calloc(1, sizeof(*node));
	if (!node)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	node->context = context;
	pthread_mutex_lock(&context->lock);
	link = link_to(context, NULL);
	*link = node;
	context->node_count++;
	rc = apus_ros_set_names(&node->info, name, name_space);
	if (rc == 0)
		rc = announce(context);
	if (rc == 0)
		*node_out = node;
	else
		remove_node(context, link);
	pthread_mutex_unlock(&context->lock);
	return rc;
}

int apus_ros_node_create(const struct apus_ros_node_options *options,
			 struct apus_ros_node **node_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_context *context = NULL;
	struct apus_ros_node_info names;
	int rc;

	if (!options || !node_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	rc = apus_ros_set_names(&names, options->name, options->name_space);
	if (rc == 0)
		rc = apus_ros_context_create(
			&(struct apus_ros_context_options){.enclave = options->enclave,
							   .distro = options->distro,
							   .config = options->config,
							   .name = options->name},
			&context);
	if (rc == 0)
		rc = apus_ros_context_add_node(context, options->name, options->name_space,
					       node_out);
	if (rc == 0)
		(*node_out)->owns_context = true;
	else
		apus_ros_context_destroy(context);
	return rc;
}

void apus_ros_node_destroy(struct apus_ros_node *node)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_context *context = node ? node->context : NULL;

	if (!node || node->owns_context) {
		apus_ros_context_destroy(context);
		return;
	}
	pthread_mutex_lock(&context->lock);
	remove_node(context, link_to(context, node));
	(void)announce(context); /* if this fails, the next announcement removes the node */
	pthread_mutex_unlock(&context->lock);
}

enum apus_ros_layout apus_ros_peer_layout(const struct apus_ros_node *node,
					  const struct apus_guid *guid)
{
	return apus_ros_layout_of(node->context->vendors, guid);
}

struct apus_participant *apus_ros_node_participant(const struct apus_ros_node *node)
{
	return node ? node->context->participant : NULL;
}
