/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients and servers of ROS services.
 *
 * On Cyclone DDS, a header of 16 bytes precedes the fields: the client's id and a counter. On
 * Fast DDS, and between two Apus nodes, the related sample identity does that job. The wrong layout
 * can still decode, so only the vendor in the peer's announcement decides.
 */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <apus/identity.h>
#include <apus/log.h>
#include <apus/raw.h>

#include "ros/error.h"
#include "ros/node.h"

#define ENCAPSULATION_BYTES 4
#define HEADER_BYTES        16
#define CLIENT_ID_BYTES     8
#define PREFIX_BYTES        12
#define BUFFER_BYTES_MAX    ((size_t)1 << 30)
#define NS_PER_SEC          INT64_C(1000000000)
#define PEERS_MAX           256

/* The values are bits, so that the layouts of several peers can be combined. */
enum layout { LAYOUT_GONE = 0, LAYOUT_HEADER = 1, LAYOUT_RELATED = 2, LAYOUT_UNKNOWN = 4 };

struct buffer {
	uint8_t *at;
	size_t bytes;
};

/* One end of a service. */
struct end {
	struct apus_ros_node *node;
	struct apus_writer *writer;
	struct apus_reader *reader;
	const struct apus_type *sent, *received;
	struct apus_qos offered, requested;
	struct buffer payload, arena;
	char label[64]; /* in the USER_DATA of both endpoints */
};

struct apus_ros_service {
	struct end end;
};

struct apus_ros_client {
	struct end end;
	uint8_t id[CLIENT_ID_BYTES];
	int64_t last_seq; /* of the writer, which also is the counter of the header */
};

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

static int64_t deadline_after(int64_t timeout_ns)
{
	int64_t now = now_ns();

	return timeout_ns > APUS_INFINITE_NS - now ? APUS_INFINITE_NS : now + timeout_ns;
}

static int64_t time_left(int64_t deadline)
{
	int64_t now = now_ns();

	return deadline == APUS_INFINITE_NS ? deadline : deadline > now ? deadline - now : 0;
}

/* Grows a buffer to at least `bytes`, discarding its contents. */
static bool reserve(struct buffer *buffer, size_t bytes)
{
	uint8_t *larger;

	if (bytes <= buffer->bytes)
		return true;
	larger = bytes <= BUFFER_BYTES_MAX ? malloc(bytes) : NULL;
	if (!larger)
		return false;
	free(buffer->at);
	*buffer = (struct buffer){larger, bytes};
	return true;
}

/* ---- peers ---- */

struct vendor_query {
	const struct apus_guid *guid;
	enum layout layout;
};

static bool ask_vendor(const struct apus_participant_info *info, void *user)
{
	struct vendor_query *query = user;

	if (memcmp(info->guid.bytes, query->guid->bytes, PREFIX_BYTES) != 0)
		return true;
	if (strcmp(info->vendor, "Cyclone DDS") == 0)
		query->layout = LAYOUT_HEADER;
	else if (strcmp(info->vendor, "Fast DDS") == 0 || strcmp(info->vendor, "Apus") == 0)
		query->layout = LAYOUT_RELATED;
	else
		query->layout = LAYOUT_UNKNOWN;
	return false;
}

static enum layout layout_of(const struct end *end, const struct apus_guid *guid)
{
	struct vendor_query query = {guid, LAYOUT_GONE};

	apus_visit_participants(apus_ros_node_participant(end->node), ask_vendor, &query);
	return query.layout;
}

/* The endpoints of the domain that fit those of an end. */
struct peers {
	const struct end *end;
	const char *sent_topic, *received_topic;
	struct apus_guid readers[PEERS_MAX], writers[PEERS_MAX];
	uint32_t reader_count, writer_count;
	const struct apus_guid *client; /* NULL: any participant counts */
	uint32_t all_readers;
};

static bool note_peer(const struct apus_endpoint_info *info, void *user)
{
	struct peers *peers = user;
	const struct end *end = peers->end;

	if (info->is_writer) {
		if (strcmp(info->topic, peers->received_topic) == 0 &&
		    peers->writer_count < PEERS_MAX)
			peers->writers[peers->writer_count++] = info->guid;
	} else if (strcmp(info->topic, peers->sent_topic) == 0 &&
		   strcmp(info->type_name, end->sent->name) == 0 &&
		   apus_qos_mismatch(&end->offered, info->qos) == APUS_POLICY_NONE) {
		peers->all_readers++;
		if (peers->reader_count < PEERS_MAX &&
		    (!peers->client ||
		     memcmp(info->guid.bytes, peers->client->bytes, PREFIX_BYTES) == 0))
			peers->readers[peers->reader_count++] = info->guid;
	}
	return true;
}

/* True if some reader also has a writer in its participant, and so is no mere observer. */
static bool has_partner(const struct peers *peers)
{
	for (uint32_t r = 0; r < peers->reader_count; r++)
		for (uint32_t w = 0; w < peers->writer_count; w++)
			if (!memcmp(peers->readers[r].bytes, peers->writers[w].bytes, PREFIX_BYTES))
				return true;
	return false;
}

/* Waits until a partner is known in both directions, and every known reader is matched. */
static bool await_peers(const struct end *end, const struct apus_guid *client, int64_t deadline,
			struct peers *peers)
{
	for (;;) {
		const uint32_t readers = apus_writer_matched(end->writer);
		const uint32_t writers = apus_reader_matched(end->reader);
		const int64_t left_ns = time_left(deadline);
		const int64_t slice_ns = left_ns < NS_PER_SEC / 20 ? left_ns : NS_PER_SEC / 20;

		*peers = (struct peers){.end = end,
					.sent_topic = apus_writer_topic(end->writer),
					.received_topic = apus_reader_topic(end->reader),
					.client = client};
		apus_visit_endpoints(apus_ros_node_participant(end->node), note_peer, peers);
		if (has_partner(peers) && apus_writer_matched(end->writer) >= peers->all_readers &&
		    apus_reader_matched(end->reader) > 0)
			return true;
		if (left_ns == 0)
			return false;
		/* Sleeps until the end with fewer matches has another. The slice covers the rest. */
		if (writers < readers)
			apus_reader_wait_matched(end->reader, writers + 1, slice_ns);
		else
			apus_writer_wait_matched(end->writer, readers + 1, slice_ns);
	}
}

/* ---- messages ---- */

static int send_with_header(struct end *end, const uint8_t *header, const void *message)
{
	struct buffer *buffer = &end->payload;
	struct apus_raw_sample sample = {.source_time_ns = INT64_MIN};
	int rc;

	do
		rc = apus_type_encode(end->sent, message, APUS_XCDR1, false,
				      buffer->at + HEADER_BYTES, buffer->bytes - HEADER_BYTES);
	while (rc == APUS_ELIMIT && reserve(buffer, 2 * buffer->bytes));
	if (rc < 0)
		return apus_ros_fail(rc, "%s: %s", end->sent->name, apus_strerror(rc));
	/* The header is a multiple of every alignment, so the fields need not move. */
	memcpy(buffer->at, buffer->at + HEADER_BYTES, ENCAPSULATION_BYTES);
	memcpy(buffer->at + ENCAPSULATION_BYTES, header, HEADER_BYTES);
	sample.payload = buffer->at;
	sample.payload_bytes = (uint32_t)rc + HEADER_BYTES;
	rc = apus_write_raw(end->writer, &sample);
	return rc == 0 ? 0 : apus_ros_fail(rc, "%s", apus_last_error(rc));
}

static int64_t send_related(struct end *end, struct apus_guid guid, int64_t seq,
			    const void *message)
{
	struct apus_write_options options = {.related = {guid, seq}};
	int64_t rc = apus_write_with(end->writer, message, &options);

	return rc > 0 ? rc : apus_ros_fail((int)rc, "%s", apus_last_error((int)rc));
}

/* Copies the header, as little-endian. False if the sample is too short to have one. */
static bool read_header(const struct apus_sample *sample, uint8_t *header_out)
{
	const uint8_t *payload = sample->payload;

	if (sample->payload_bytes < ENCAPSULATION_BYTES + HEADER_BYTES)
		return false;
	for (int i = 0; i < HEADER_BYTES; i++)
		header_out[i] = payload[ENCAPSULATION_BYTES + (payload[1] & 1 ? i : i ^ 7)];
	return true;
}

static int decode(struct end *end, const struct apus_sample *sample, enum layout layout,
		  void *message_out)
{
	const uint8_t *payload = sample->payload;
	size_t bytes = sample->payload_bytes;
	int rc;

	if (layout == LAYOUT_HEADER) {
		if (!reserve(&end->payload, bytes))
			return apus_ros_fail(APUS_ENOMEM, "no memory");
		bytes -= HEADER_BYTES;
		memcpy(end->payload.at, payload + HEADER_BYTES, bytes);
		payload = memcpy(end->payload.at, payload, ENCAPSULATION_BYTES);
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

/* Takes the next sample that has data. The caller returns it. */
static int take(struct end *end, struct apus_sample *sample_out, int64_t deadline)
{
	for (;;) {
		int rc = apus_take(end->reader, sample_out, 1, NULL);

		if (rc == 1 && sample_out->info.valid_data)
			return 0;
		if (rc == 1)
			rc = apus_return(end->reader, sample_out, 1);
		else if (rc == 0)
			rc = apus_reader_wait(end->reader, time_left(deadline));
		if (rc != 0)
			return apus_ros_fail(rc, "%s: %s", apus_reader_topic(end->reader),
					     rc == APUS_ETIMEDOUT ? "nothing arrived in time"
								  : apus_last_error(rc));
	}
}

/* ---- both ends ---- */

static void close_end(struct end *end)
{
	apus_ros_publisher_destroy(end->node, end->writer);
	apus_ros_subscription_destroy(end->node, end->reader);
	free(end->payload.at);
	free(end->arena.at);
}

static int open_endpoint(struct end *end, const struct apus_ros_service_options *service,
			 bool is_writer, bool is_request)
{
	struct apus_qos *qos = is_writer ? &end->offered : &end->requested;
	struct apus_endpoint_options options = {
		.topic = service->name, .type = is_writer ? end->sent : end->received, .qos = qos};
	size_t bound = apus_type_max_bytes(options.type, APUS_XCDR1);

	apus_ros_qos(APUS_ROS_DEFAULT, is_writer, qos);
	qos->depth = service->depth ? service->depth : 100;
	/* The bound of the type does not count the header, or a peer's padding. */
	if (bound > 0)
		qos->max_sample_bytes = (uint32_t)bound + ENCAPSULATION_BYTES + 2 * HEADER_BYTES;
	return apus_ros_endpoint_create(end->node, is_request ? "rq" : "rr",
					is_request ? "Request" : "Reply", end->label, &options,
					is_writer ? &end->writer : NULL, &end->reader);
}

/* ROS on Cyclone DDS pairs the endpoints of an end by this text, and waits until it knows both. */
static void set_label(struct end *end, bool is_client)
{
	static atomic_uint counter;
	struct apus_guid guid = apus_participant_guid(apus_ros_node_participant(end->node));
	int at = snprintf(end->label, sizeof(end->label), is_client ? "clientid=" : "serviceid=");

	for (size_t i = 0; i < PREFIX_BYTES; i++)
		at += snprintf(end->label + at, sizeof(end->label) - (size_t)at, "%x.",
			       guid.bytes[i]);
	/* The counter pairs with nothing: its values only have to differ. */
	snprintf(end->label + at, sizeof(end->label) - (size_t)at, "%x;",
		 atomic_fetch_add_explicit(&counter, 1, memory_order_relaxed));
}

static int open_end(struct end *end, struct apus_ros_node *node,
		    const struct apus_ros_service_options *options, bool is_client)
{
	int rc;

	if (!node || !options || !options->request || !options->response)
		return apus_ros_fail(APUS_EINVAL, "a service needs a node and both of its types");
	end->node = node;
	set_label(end, is_client);
	end->sent = is_client ? options->request : options->response;
	end->received = is_client ? options->response : options->request;
	if (reserve(&end->payload, 1024) && reserve(&end->arena, 1024))
		rc = open_endpoint(end, options, false, !is_client);
	else
		rc = apus_ros_fail(APUS_ENOMEM, "no memory");
	if (rc == 0)
		rc = open_endpoint(end, options, true, is_client);
	if (rc != 0)
		close_end(end);
	return rc;
}

/* ---- servers ---- */

int apus_ros_service_create(struct apus_ros_node *node,
			    const struct apus_ros_service_options *options,
			    struct apus_ros_service **service_out)
{
	struct apus_ros_service *service = calloc(1, sizeof(*service));
	int rc = service ? open_end(&service->end, node, options, false)
			 : apus_ros_fail(APUS_ENOMEM, "no memory");

	if (rc == 0)
		*service_out = service;
	else
		free(service);
	return rc;
}

void apus_ros_service_destroy(struct apus_ros_service *service)
{
	if (service)
		close_end(&service->end);
	free(service);
}

struct apus_reader *apus_ros_service_reader(const struct apus_ros_service *service)
{
	return service ? service->end.reader : NULL;
}

int apus_ros_service_take(struct apus_ros_service *service, void *request_out,
			  struct apus_ros_request_id *id_out, int64_t timeout_ns)
{
	struct end *end;
	struct apus_ros_request_id id = {0};
	struct apus_sample sample;
	int rc;

	if (!service)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	end = &service->end;
	rc = take(end, &sample, deadline_after(timeout_ns));
	if (rc != 0)
		return rc;
	id.layout = (int)layout_of(end, &sample.info.writer);
	id.client = sample.info.related_seq ? sample.info.related_writer : sample.info.writer;
	id.seq = sample.info.seq;
	if (id.layout != LAYOUT_HEADER && id.layout != LAYOUT_RELATED)
		rc = apus_ros_fail(APUS_ENOTSUP,
				   "a request was dropped: its client has left, or is "
				   "not on Cyclone DDS, Fast DDS or Apus");
	else if (id.layout == LAYOUT_HEADER && !read_header(&sample, id.header))
		rc = apus_ros_fail(APUS_EENCODING, "a request of Cyclone DDS lacks its header");
	else
		rc = decode(end, &sample, (enum layout)id.layout, request_out);
	apus_return(end->reader, &sample, 1);
	if (rc == 0)
		*id_out = id;
	return rc;
}

int apus_ros_service_respond(struct apus_ros_service *service, const struct apus_ros_request_id *id,
			     const void *response)
{
	struct end *end;
	struct peers peers;
	int64_t rc;

	if (!service)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	end = &service->end;
	/* A request can overtake the discovery of its client's reader. */
	if (layout_of(end, &id->client) != LAYOUT_GONE)
		await_peers(end, &id->client, deadline_after(NS_PER_SEC), &peers);
	if (id->layout == LAYOUT_HEADER)
		return send_with_header(end, id->header, response);
	rc = send_related(end, id->client, id->seq, response);
	return rc > 0 ? 0 : (int)rc;
}

/* ---- clients ---- */

int apus_ros_client_create(struct apus_ros_node *node,
			   const struct apus_ros_service_options *options,
			   struct apus_ros_client **client_out)
{
	struct apus_ros_client *client = calloc(1, sizeof(*client));
	uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */
	struct apus_guid guid;
	int rc;

	if (!client)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	rc = open_end(&client->end, node, options, true);
	if (rc != 0) {
		free(client);
		return rc;
	}
	guid = apus_writer_guid(client->end.writer);
	for (size_t i = 0; i < sizeof(guid.bytes); i++)
		hash = (hash ^ guid.bytes[i]) * UINT64_C(0x100000001b3);
	memcpy(client->id, &hash, sizeof(client->id));
	*client_out = client;
	return 0;
}

void apus_ros_client_destroy(struct apus_ros_client *client)
{
	if (client)
		close_end(&client->end);
	free(client);
}

struct apus_reader *apus_ros_client_reader(const struct apus_ros_client *client)
{
	return client ? client->end.reader : NULL;
}

/* The layouts of the servers. Participants that only read the requests do not count. */
static unsigned layouts_of(const struct peers *peers)
{
	unsigned layouts = 0;

	for (uint32_t i = 0; i < peers->writer_count; i++)
		layouts |= layout_of(peers->end, &peers->writers[i]);
	return layouts;
}

int64_t apus_ros_client_send(struct apus_ros_client *client, const void *request,
			     int64_t timeout_ns)
{
	struct end *end;
	const char *topic;
	int64_t seq;
	uint8_t header[HEADER_BYTES];
	struct peers peers;
	unsigned layouts = LAYOUT_GONE;
	int rc;

	if (!client)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	end = &client->end;
	topic = apus_writer_topic(end->writer);
	seq = client->last_seq + 1;
	if (await_peers(end, NULL, deadline_after(timeout_ns), &peers))
		layouts = layouts_of(&peers);
	if (layouts == LAYOUT_GONE)
		return apus_ros_fail(APUS_ETIMEDOUT, "%s: no server was matched in time", topic);
	if (layouts == LAYOUT_RELATED) {
		seq = send_related(end, apus_reader_guid(end->reader), APUS_SEQ_UNKNOWN, request);
	} else if (layouts == LAYOUT_HEADER) {
		memcpy(header, client->id, CLIENT_ID_BYTES);
		memcpy(header + CLIENT_ID_BYTES, &seq, sizeof(seq)); /* little-endian */
		rc = send_with_header(end, header, request);
		seq = rc == 0 ? seq : rc;
	} else {
		return apus_ros_fail(
			APUS_ENOTSUP,
			"%s: a server would misread the request; run the servers all on "
			"Cyclone DDS, or all on Fast DDS and Apus",
			topic);
	}
	if (seq > 0)
		client->last_seq = seq;
	return seq;
}

/* Returns the number of the request that a sample answers, or 0 if it is for another client. A
 * response names this client in one of the two ways, which shows its layout even if the server has
 * left since. */
static int64_t answered_request(const struct apus_ros_client *client,
				const struct apus_sample *sample, enum layout *layout_out)
{
	const struct apus_guid own[] = {apus_reader_guid(client->end.reader),
					apus_writer_guid(client->end.writer)};
	uint8_t header[HEADER_BYTES];
	int64_t seq = 0;

	*layout_out = LAYOUT_RELATED;
	for (size_t i = 0; i < 2 && sample->info.related_seq > 0; i++)
		if (memcmp(&sample->info.related_writer, &own[i], sizeof(own[i])) == 0)
			return sample->info.related_seq;
	*layout_out = LAYOUT_HEADER;
	if (read_header(sample, header) && memcmp(header, client->id, CLIENT_ID_BYTES) == 0)
		memcpy(&seq, header + CLIENT_ID_BYTES, sizeof(seq));
	return seq > 0 ? seq : 0;
}

int64_t apus_ros_client_take(struct apus_ros_client *client, void *response_out, int64_t timeout_ns)
{
	int64_t deadline = deadline_after(timeout_ns), seq = 0;
	struct apus_sample sample;
	enum layout layout;
	int rc = 0;

	if (!client)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	while (seq == 0 && (rc = take(&client->end, &sample, deadline)) == 0) {
		seq = answered_request(client, &sample, &layout);
		if (seq > 0)
			rc = decode(&client->end, &sample, layout, response_out);
		apus_return(client->end.reader, &sample, 1);
	}
	return rc == 0 ? seq : rc;
}

int apus_ros_call(struct apus_ros_client *client, const void *request, void *response_out,
		  int64_t timeout_ns)
{
	int64_t deadline = deadline_after(timeout_ns), answered;
	int64_t seq = apus_ros_client_send(client, request, timeout_ns);

	if (seq < 0)
		return (int)seq;
	do
		answered = apus_ros_client_take(client, response_out, time_left(deadline));
	while (answered > 0 && answered != seq);
	return answered < 0 ? (int)answered : 0;
}
