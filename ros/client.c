/* SPDX-License-Identifier: Apache-2.0 */
/* Clients of ROS services; see service.h. */
#include <stdlib.h>
#include "base/shared/cancel.h"
#include <string.h>

#include "ros/error.h"
#include "ros/service.h"

#define CLIENT_ID_BYTES 8
#define SERVERS_MAX     32
#define GLANCE_NS       5000000

struct apus_ros_client {
	struct apus_ros_end end;
	uint8_t id[CLIENT_ID_BYTES];
	int64_t last_seq; /* of the writer, which also is the counter of the header */
	uint32_t open_count;
};

static int64_t correlate(void *user, const void *payload, size_t payload_bytes)
{
	const struct apus_ros_client *client = user;
	uint8_t header[APUS_ROS_HEADER_BYTES];
	int64_t seq = 0;

	if (apus_ros_read_header(payload, payload_bytes, header) &&
	    memcmp(header, client->id, CLIENT_ID_BYTES) == 0)
		memcpy(&seq, header + CLIENT_ID_BYTES, sizeof(seq));
	return seq;
}

static int choose_id(struct apus_ros_client *client)
{
	const struct apus_guid guid = apus_writer_guid(client->end.writer);
	uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */

	for (size_t i = 0; i < sizeof(guid.bytes); i++)
		hash = (hash ^ guid.bytes[i]) * UINT64_C(0x100000001b3);
	memcpy(client->id, &hash, sizeof(client->id));
	apus_requester_outlive_repliers(client->end.requester);
	return apus_ros_forward(
		apus_requester_set_correlator(client->end.requester, correlate, client));
}

int apus_ros_client_create_with(struct apus_ros_node *node,
				const struct apus_service_options *options, unsigned flags,
				struct apus_ros_client **client_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_client *client;
	int rc;

	if (!client_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	client = calloc(1, sizeof(*client));
	if (!client)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	rc = apus_ros_end_open(&client->end, node, options, flags, true);
	if (rc == 0)
		rc = choose_id(client);
	if (rc == 0)
		*client_out = client;
	else
		apus_ros_client_destroy(client);
	return rc;
}

int apus_ros_client_create(struct apus_ros_node *node,
			   const struct apus_ros_service_options *options,
			   struct apus_ros_client **client_out)
{
	struct apus_ros_end_options all;

	return apus_ros_client_create_with(node, apus_ros_end_expand(options, true, &all), 0,
					   client_out);
}

void apus_ros_client_destroy(struct apus_ros_client *client)
{
	APUS_DEFER_CANCEL;

	if (client)
		apus_ros_end_close(&client->end);
	free(client);
}

struct apus_reader *apus_ros_client_reader(const struct apus_ros_client *client)
{
	return client ? client->end.reader : NULL;
}

struct apus_writer *apus_ros_client_writer(const struct apus_ros_client *client)
{
	return client ? client->end.writer : NULL;
}

/* ---- sending ---- */

bool apus_ros_client_has_server(struct apus_ros_client *client)
{
	return client && apus_requester_repliers(client->end.requester, NULL, 0) > 0;
}

/* The layouts of the endpoints that a server has. */
struct survey {
	const struct apus_ros_node *node;
	const char *requests, *responses;
	unsigned readers, writers;
};

static bool note_endpoint(const struct apus_endpoint_info *info, void *user)
{
	struct survey *survey = user;

	if (strcmp(info->topic, info->is_writer ? survey->responses : survey->requests) == 0)
		*(info->is_writer ? &survey->writers : &survey->readers) |=
			apus_ros_peer_layout(survey->node, &info->guid);
	return true;
}

/* The layouts of the servers. The graph is searched only while none is matched, or one is matched in part.
 * A participant that only reads the requests counts only if there is no server. */
static unsigned server_layouts(const struct apus_ros_end *end)
{
	struct survey survey = {end->node, apus_writer_topic(end->writer),
				apus_reader_topic(end->reader), 0, 0};
	struct apus_guid servers[SERVERS_MAX];
	const int count = apus_requester_repliers(end->requester, servers, SERVERS_MAX);

	for (int i = 0; i < count && i < SERVERS_MAX; i++)
		survey.writers |= apus_ros_peer_layout(end->node, &servers[i]);
	if (count < 1 || count > SERVERS_MAX || (uint32_t)count < apus_reader_matched(end->reader))
		apus_visit_endpoints(apus_ros_node_participant(end->node), note_endpoint, &survey);
	if (survey.writers)
		return survey.writers;
	return survey.readers & APUS_ROS_HEADER ? APUS_ROS_HEADER : APUS_ROS_RELATED;
}

static void cancel(struct apus_ros_client *client, int64_t seq)
{
	client->open_count -= apus_requester_cancel(client->end.requester, seq) == 0;
}

int64_t apus_ros_client_send_encoded(struct apus_ros_client *client,
				     const struct apus_encoder *request)
{
	struct apus_ros_framed framed = {.fields = request};
	unsigned layouts;
	int64_t seq;

	if (!client || !request)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	layouts = server_layouts(&client->end);
	if (layouts == APUS_ROS_HEADER) {
		seq = client->last_seq + 1;
		memcpy(framed.header, client->id, CLIENT_ID_BYTES);
		memcpy(framed.header + CLIENT_ID_BYTES, &seq, sizeof(seq)); /* little-endian */
		request = apus_ros_frame(&framed);
	} else if (layouts != APUS_ROS_RELATED) {
		return apus_ros_fail(
			APUS_ENOTSUP,
			"%s: a server would misread the request; run the servers all on "
			"Cyclone DDS, or all on Fast DDS and Apus",
			apus_writer_topic(client->end.writer));
	}
	/* ROS never says that it has given up on a request, so the oldest one makes room. */
	if (client->open_count == client->end.max_pending)
		cancel(client, apus_requester_oldest(client->end.requester));
	seq = apus_requester_send_encoded(client->end.requester, request);
	if (seq < 0)
		return apus_ros_forward((int)seq);
	client->open_count++;
	return client->last_seq = seq;
}

static int await_server(struct apus_ros_client *client, int64_t deadline)
{
	struct apus_writer *writer = client->end.writer;

	while (!apus_ros_client_has_server(client)) {
		int rc = apus_requester_wait_replier(client->end.requester,
						     apus_ros_time_left(deadline));

		/* The matched reader may be an observer's. */
		if (rc == 0 && !apus_ros_client_has_server(client))
			rc = apus_writer_wait_matched(writer, apus_writer_matched(writer) + 1,
						      GLANCE_NS);
		if (rc != 0 && rc != APUS_ETIMEDOUT)
			return apus_ros_forward(rc);
		if (rc != 0 && apus_ros_time_left(deadline) == 0)
			return apus_ros_fail(rc, "%s: no server was matched in time",
					     apus_writer_topic(writer));
	}
	return 0;
}

int64_t apus_ros_client_send(struct apus_ros_client *client, const void *request,
			     int64_t timeout_ns)
{
	struct apus_encoder encoder;
	int rc;

	if (!client)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	rc = apus_ros_end_encode(&client->end, request, &encoder);
	if (rc == 0)
		rc = await_server(client, apus_ros_deadline(timeout_ns));
	return rc == 0 ? apus_ros_client_send_encoded(client, &encoder) : rc;
}

/* ---- receiving ---- */

int64_t apus_ros_client_take_loan(struct apus_ros_client *client,
				  struct apus_ros_loan *response_out)
{
	int64_t seq;

	if (!client || !response_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	seq = apus_requester_receive_sample(client->end.requester, 0, &response_out->sample, 0);
	if (seq < 0)
		return seq == APUS_ETIMEDOUT ? 0 : apus_ros_forward((int)seq);
	client->open_count--;
	response_out->fields_offset =
		APUS_ROS_ENCAPSULATION_BYTES +
		(response_out->sample.info.related_seq ? 0 : APUS_ROS_HEADER_BYTES);
	return seq;
}

int64_t apus_ros_client_take(struct apus_ros_client *client, void *response_out, int64_t timeout_ns)
{
	const int64_t deadline = apus_ros_deadline(timeout_ns);
	struct apus_ros_loan response;
	int64_t seq;
	int rc;

	do
		seq = apus_ros_client_take_loan(client, &response);
	while (seq == 0 && (seq = apus_ros_end_wait(&client->end, deadline)) == 0);
	if (seq < 0)
		return seq;
	rc = apus_ros_end_decode(&client->end, &response, response_out);
	return rc == 0 ? seq : rc;
}

int apus_ros_call(struct apus_ros_client *client, const void *request, void *response_out,
		  int64_t timeout_ns)
{
	int64_t deadline = apus_ros_deadline(timeout_ns), answered;
	int64_t seq = apus_ros_client_send(client, request, timeout_ns);

	if (seq < 0)
		return (int)seq;
	do
		answered = apus_ros_client_take(client, response_out, apus_ros_time_left(deadline));
	while (answered > 0 && answered != seq);
	return answered < 0 ? (int)answered : 0;
}
