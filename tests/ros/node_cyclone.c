/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A stand-in for a Jazzy node on Cyclone DDS. It latches /latched, returns /chatter, /image and
 * /cloud on NAME_back, and prints the nodes of the graph. It serves /add_two_ints, or with an
 * argument calls it once. It runs until it is killed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <dds/dds.h>

#include "wire_types.h"

typedef example_interfaces_srv_dds__AddTwoInts_Request_ request;
typedef example_interfaces_srv_dds__AddTwoInts_Response_ response;
typedef rmw_dds_common_msg_dds__ParticipantEntitiesInfo_ graph_info;

static dds_entity_t participant;

static dds_entity_t endpoint(bool is_writer, const char *name, const dds_topic_descriptor_t *type,
			     bool is_latched)
{
	dds_topic_descriptor_t bare = *type; /* ROS announces no type information */
	dds_qos_t *qos = dds_create_qos();
	dds_entity_t topic, entity;

	*(uint32_t *)&bare.m_flagset &= ~DDS_TOPIC_XTYPES_METADATA;
	topic = dds_create_topic(participant, &bare, name, NULL, NULL);
	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_SECS(10));
	dds_qset_history(qos, DDS_HISTORY_KEEP_LAST, 10);
	dds_qset_durability(qos,
			    is_latched ? DDS_DURABILITY_TRANSIENT_LOCAL : DDS_DURABILITY_VOLATILE);
	entity = is_writer ? dds_create_writer(participant, topic, qos, NULL)
			   : dds_create_reader(participant, topic, qos, NULL);
	dds_delete_qos(qos);
	if (entity < 0)
		abort();
	return entity;
}

static void await_reader(dds_entity_t writer)
{
	for (int i = 0; i < 2000 && dds_get_matched_subscriptions(writer, NULL, 0) == 0; i++)
		dds_sleepfor(DDS_MSECS(10));
}

static void echo(dds_entity_t writer, void *sample)
{
	await_reader(writer);
	dds_write(writer, sample);
}

static void add(dds_entity_t writer, void *sample)
{
	const request *r = sample;

	echo(writer, &(response){r->client, r->seq, r->a + r->b});
}

static void print_sum(dds_entity_t, void *sample)
{
	const response *r = sample;

	if (r->client == 77 && r->seq == 1)
		printf("sum %lld\n", (long long)r->sum);
}

static void print_nodes(dds_entity_t, void *sample)
{
	const graph_info *info = sample;
	const Node *node = info->nodes._buffer;

	for (uint32_t i = 0; i < info->nodes._length; i++)
		printf("node %s %s %u %u\n", node[i].space, node[i].name, node[i].readers._length,
		       node[i].writers._length);
}

static void print_data(const dds_qos_t *qos)
{
	void *text = NULL;
	size_t bytes;

	if (dds_qget_userdata(qos, &text, &bytes) && text)
		printf("data %s\n", (char *)text);
	dds_free(text);
}

static void print_endpoint(dds_entity_t, void *sample)
{
	print_data(((dds_builtintopic_endpoint_t *)sample)->qos);
}

static void print_participant(dds_entity_t, void *sample)
{
	print_data(((dds_builtintopic_participant_t *)sample)->qos);
}

static struct route {
	dds_entity_t reader, writer;
	void (*handle)(dds_entity_t writer, void *sample);
} routes[8];
static size_t route_count;

static void add_echo(const char *in, const char *out, const dds_topic_descriptor_t *type)
{
	routes[route_count++] = (struct route){endpoint(false, in, type, false),
					       endpoint(true, out, type, false), echo};
}

static void add_service(bool is_client)
{
	dds_entity_t requests =
		endpoint(is_client, "rq/add_two_intsRequest",
			 &example_interfaces_srv_dds__AddTwoInts_Request__desc, false);
	dds_entity_t replies =
		endpoint(!is_client, "rr/add_two_intsReply",
			 &example_interfaces_srv_dds__AddTwoInts_Response__desc, false);

	routes[route_count++] = is_client ? (struct route){replies, 0, print_sum}
					  : (struct route){requests, replies, add};
	if (!is_client)
		return;
	for (int i = 0; i < 2000 && dds_get_matched_publications(replies, NULL, 0) == 0; i++)
		dds_sleepfor(DDS_MSECS(10));
	echo(requests, &(request){77, 1, 20, 22});
}

int main(int argc, char **)
{
	const dds_topic_descriptor_t *string = &std_msgs_msg_dds__String__desc;
	const dds_topic_descriptor_t *graph =
		&rmw_dds_common_msg_dds__ParticipantEntitiesInfo__desc;
	Node self = {.space = "/", .name = "cyclone"};
	graph_info info = {.nodes = {1, 1, &self, false}};

	setvbuf(stdout, NULL, _IOLBF, 0);
	participant = dds_create_participant(DDS_DOMAIN_DEFAULT, NULL, NULL);
	dds_get_guid(participant, (dds_guid_t *)&info.id);
	dds_write(endpoint(true, "ros_discovery_info", graph, true), &info);
	dds_write(endpoint(true, "rt/latched", string, true), &(std_msgs_msg_dds__String_){"kept"});
	routes[route_count++] =
		(struct route){endpoint(false, "ros_discovery_info", graph, true), 0, print_nodes};
	routes[route_count++] = (struct route){
		dds_create_reader(participant, DDS_BUILTIN_TOPIC_DCPSPUBLICATION, NULL, NULL), 0,
		print_endpoint};
	routes[route_count++] = (struct route){
		dds_create_reader(participant, DDS_BUILTIN_TOPIC_DCPSPARTICIPANT, NULL, NULL), 0,
		print_participant};
	routes[route_count++] = (struct route){endpoint(false, "rt/early", string, true),
					       endpoint(true, "rt/early_back", string, true), echo};
	add_echo("rt/chatter", "rt/chatter_back", string);
	add_echo("rt/image", "rt/image_back", &sensor_msgs_msg_dds__Image__desc);
	add_echo("rt/cloud", "rt/cloud_back", &sensor_msgs_msg_dds__PointCloud2__desc);
	add_service(argc > 1);
	for (;; dds_sleepfor(DDS_MSECS(5)))
		for (size_t i = 0; i < route_count; i++) {
			void *sample = NULL;
			dds_sample_info_t state;

			if (dds_take(routes[i].reader, &sample, &state, 1, 1) != 1)
				continue;
			if (state.valid_data)
				routes[i].handle(routes[i].writer, sample);
			dds_return_loan(routes[i].reader, &sample, 1);
		}
}
