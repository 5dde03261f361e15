/* SPDX-License-Identifier: Apache-2.0 */
/* What clients and servers share; see service.h. */
#include "ros/service.h"
#include "base/shared/endpoint_options.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "ros/error.h"

#define PREFIX_BYTES     12
#define LABEL_BYTES      64
#define BUFFER_BYTES_MIN 1024
#define BUFFER_BYTES_MAX ((size_t)1 << 30)
#define NS_PER_SEC       INT64_C(1000000000)
#define PENDING_DEFAULT  8192
#define DEPTH_DEFAULT    100

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

int64_t apus_ros_deadline(int64_t timeout_ns)
{
	int64_t now = now_ns();

	return timeout_ns > APUS_INFINITE_NS - now ? APUS_INFINITE_NS : now + timeout_ns;
}

int64_t apus_ros_time_left(int64_t deadline)
{
	int64_t now = now_ns();

	return deadline == APUS_INFINITE_NS ? deadline : deadline > now ? deadline - now : 0;
}

/* Grows a buffer to at least `bytes`, discarding its contents. */
static bool reserve(struct apus_ros_buffer *buffer, size_t bytes)
{
	uint8_t *larger;

	if (bytes <= buffer->bytes)
		return true;
	larger = bytes <= BUFFER_BYTES_MAX ? malloc(bytes) : NULL;
	if (!larger)
		return false;
	free(buffer->at);
	*buffer = (struct apus_ros_buffer){larger, bytes};
	return true;
}

/* ---- layouts ---- */

/* The header is a multiple of every alignment, so the fields need not move. */
static void encode_framed(const struct apus_encoder *encoder, void *payload_out)
{
	const struct apus_ros_framed *framed = encoder->user;
	uint8_t *payload = payload_out;

	framed->fields->encode(framed->fields, payload + APUS_ROS_HEADER_BYTES);
	memcpy(payload, payload + APUS_ROS_HEADER_BYTES, APUS_ROS_ENCAPSULATION_BYTES);
	memcpy(payload + APUS_ROS_ENCAPSULATION_BYTES, framed->header, APUS_ROS_HEADER_BYTES);
}

const struct apus_encoder *apus_ros_frame(struct apus_ros_framed *framed)
{
	framed->encoder = (struct apus_encoder){
		framed->fields->payload_bytes + APUS_ROS_HEADER_BYTES, encode_framed, framed};
	return &framed->encoder;
}

bool apus_ros_read_header(const uint8_t *payload, size_t payload_bytes, uint8_t *header_out)
{
	if (payload_bytes < APUS_ROS_ENCAPSULATION_BYTES + APUS_ROS_HEADER_BYTES)
		return false;
	for (int i = 0; i < APUS_ROS_HEADER_BYTES; i++)
		header_out[i] =
			payload[APUS_ROS_ENCAPSULATION_BYTES + (payload[1] & 1 ? i : i ^ 7)];
	return true;
}

/* ---- messages ---- */

static void encode_copy(const struct apus_encoder *encoder, void *payload_out)
{
	memcpy(payload_out, encoder->user, encoder->payload_bytes);
}

int apus_ros_end_encode(struct apus_ros_end *end, const void *message,
			struct apus_encoder *encoder_out)
{
	struct apus_ros_buffer *buffer = &end->payload;
	int rc;

	do
		rc = apus_type_encode(end->sent, message, APUS_XCDR1, false, buffer->at,
				      buffer->bytes);
	while (rc == APUS_ELIMIT && reserve(buffer, 2 * buffer->bytes));
	if (rc < 0)
		return apus_ros_fail(rc, "%s: %s", end->sent->name, apus_strerror(rc));
	*encoder_out = (struct apus_encoder){(size_t)rc, encode_copy, buffer->at};
	return 0;
}

static int decode(struct apus_ros_end *end, const struct apus_sample *sample, bool has_header,
		  void *message_out)
{
	const uint8_t *payload = sample->payload;
	size_t bytes = sample->payload_bytes;
	int rc;

	if (has_header) {
		if (!reserve(&end->payload, bytes))
			return apus_ros_fail(APUS_ENOMEM, "no memory");
		bytes -= APUS_ROS_HEADER_BYTES;
		memcpy(end->payload.at, payload + APUS_ROS_HEADER_BYTES, bytes);
		payload = memcpy(end->payload.at, payload, APUS_ROS_ENCAPSULATION_BYTES);
	}
	do
		rc = apus_type_decode(end->received, payload, bytes, false, message_out,
				      end->arena.at, end->arena.bytes);
	while (rc == APUS_ELIMIT && reserve(&end->arena, 2 * end->arena.bytes));
	if (rc >= 0)
		return 0;
	return apus_ros_fail(rc == APUS_ELIMIT ? APUS_ENOMEM : rc,
			     "a message of %zu bytes does not decode as %s", bytes,
			     end->received->name);
}

int apus_ros_end_decode(struct apus_ros_end *end, struct apus_ros_loan *loan, void *message_out)
{
	const int rc = decode(end, &loan->sample,
			      loan->fields_offset > APUS_ROS_ENCAPSULATION_BYTES, message_out);

	apus_return(end->reader, &loan->sample, 1);
	return rc;
}

int apus_ros_end_wait(struct apus_ros_end *end, int64_t deadline)
{
	const int rc = apus_reader_wait(end->reader, apus_ros_time_left(deadline));

	if (rc == APUS_ETIMEDOUT)
		return apus_ros_fail(rc, "%s: nothing arrived in time",
				     apus_reader_topic(end->reader));
	return apus_ros_forward(rc);
}

/* ---- opening and closing ---- */

const struct apus_service_options *
apus_ros_end_expand(const struct apus_ros_service_options *options, bool is_client,
		    struct apus_ros_end_options *out)
{
	if (!options)
		return NULL;
	apus_ros_qos(APUS_ROS_DEFAULT, is_client, &out->request);
	apus_ros_qos(APUS_ROS_DEFAULT, !is_client, &out->response);
	out->request.depth = out->response.depth = options->depth ? options->depth : DEPTH_DEFAULT;
	/* The requests of one client must not displace those of another. */
	if (!is_client && !options->depth)
		out->request.history = APUS_KEEP_ALL;
	out->service = (struct apus_service_options){
		.name = options->name,
		.request = {.type = options->request, .qos = &out->request},
		.reply = {.type = options->response, .qos = &out->response}};
	return &out->service;
}

/* ROS on Cyclone DDS pairs the endpoints of an end by this text, and waits until it knows both. */
static void set_label(const struct apus_ros_node *node, bool is_client, char label[LABEL_BYTES])
{
	static atomic_uint counter;
	struct apus_guid guid = apus_participant_guid(apus_ros_node_participant(node));
	int at = snprintf(label, LABEL_BYTES, is_client ? "clientid=" : "serviceid=");

	for (size_t i = 0; i < PREFIX_BYTES; i++)
		at += snprintf(label + at, LABEL_BYTES - (size_t)at, "%x.", guid.bytes[i]);
	/* The counter pairs with nothing: its values only have to differ. */
	snprintf(label + at, LABEL_BYTES - (size_t)at, "%x;",
		 atomic_fetch_add_explicit(&counter, 1, memory_order_relaxed));
}

/* What the options of one endpoint point to. */
struct endpoint {
	char topic[APUS_ROS_NAME_BYTES];
	struct apus_qos qos;
	struct apus_ros_user_data user;
};

/* The pairs come last, because peers take the first key that ends in "typehash" for that of the topic. */
static void add_pairs(struct apus_ros_user_data *user, const struct apus_bytes *pairs)
{
	const char *text = pairs->data;

	if (text && pairs->bytes && pairs->bytes <= APUS_ROS_PAIRS_BYTES_MAX &&
	    text[pairs->bytes - 1] == ';')
		user->data.user_data.bytes =
			(uint32_t)strlen(strncat(user->text, text, pairs->bytes));
}

static int complete(struct endpoint *e, const char *label, const struct apus_endpoint_data *more,
		    struct apus_endpoint_options *options)
{
	size_t bound;
	int rc;

	e->qos = *options->qos;
	options->qos = &e->qos;
	options->topic = e->topic;
	rc = apus_ros_user_data(label, options->topic, options->type, &e->user);
	if (rc == 0 && more)
		add_pairs(&e->user, &more->user_data);
	bound = rc == 0 ? apus_type_max_bytes(options->type, APUS_XCDR1) : 0;
	/* The bound of the type does not count the header, or a peer's padding. */
	if (bound > 0 && e->qos.max_sample_bytes == 0)
		e->qos.max_sample_bytes =
			(uint32_t)bound + APUS_ROS_ENCAPSULATION_BYTES + 2 * APUS_ROS_HEADER_BYTES;
	return rc;
}

static int create(struct apus_ros_end *end, const struct apus_service_options *dds, bool is_client)
{
	struct apus_participant *participant = apus_ros_node_participant(end->node);
	struct apus_writer_options writer;
	struct apus_reader_options reader;
	int rc;

	if (!apus_to_writer_options(is_client ? &dds->request : &dds->reply,
				    is_client ? dds->request_data : dds->reply_data, &writer) ||
	    !apus_to_reader_options(is_client ? &dds->reply : &dds->request,
				    is_client ? dds->reply_data : dds->request_data, &reader))
		return apus_ros_fail(APUS_EINVAL, APUS_MISPLACED_OPTION);
	rc = is_client ? apus_requester_new(participant, dds->name, &writer, &reader,
					    dds->max_pending, &end->requester)
		       : apus_replier_new(participant, dds->name, &reader, &writer, &end->replier);
	if (rc != 0)
		return apus_ros_forward(rc);
	end->writer = is_client ? apus_requester_writer(end->requester)
				: apus_replier_writer(end->replier);
	end->reader = is_client ? apus_requester_reader(end->requester)
				: apus_replier_reader(end->replier);
	end->sent = writer.type;
	end->received = reader.type;
	return apus_ros_enlist(end->node, end->writer, end->reader);
}

int apus_ros_end_open(struct apus_ros_end *end, struct apus_ros_node *node,
		      const struct apus_service_options *options, unsigned flags, bool is_client)
{
	struct endpoint request, response;
	struct apus_service_options dds;
	char label[LABEL_BYTES];
	int rc;

	if (!node || !options || !options->request.qos || !options->reply.qos)
		return apus_ros_fail(APUS_EINVAL,
				     "a service needs a node and the options of both topics");
	if (!reserve(&end->payload, BUFFER_BYTES_MIN) || !reserve(&end->arena, BUFFER_BYTES_MIN))
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	end->node = node;
	dds = *options;
	dds.request_data = &request.user.data;
	dds.reply_data = &response.user.data;
	dds.max_pending = dds.max_pending ? dds.max_pending : PENDING_DEFAULT;
	set_label(node, is_client, label);
	rc = apus_ros_node_topic(node, APUS_ROS_REQUESTS, dds.name, flags, request.topic);
	if (rc == 0)
		rc = apus_ros_node_topic(node, APUS_ROS_RESPONSES, dds.name, flags, response.topic);
	if (rc == 0)
		rc = complete(&request, label, options->request_data, &dds.request);
	if (rc == 0)
		rc = complete(&response, label, options->request_data, &dds.reply);
	end->max_pending = dds.max_pending;
	return rc == 0 ? create(end, &dds, is_client) : rc;
}

void apus_ros_end_close(struct apus_ros_end *end)
{
	if (end->writer)
		apus_ros_delist(end->node, end->writer, end->reader);
	apus_requester_destroy(end->requester);
	apus_replier_destroy(end->replier);
	free(end->payload.at);
	free(end->arena.at);
}
