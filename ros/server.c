/* SPDX-License-Identifier: Apache-2.0 */
/* Servers of ROS services; see service.h. */
#include <stdlib.h>
#include "base/shared/cancel.h"
#include <string.h>

#include "ros/error.h"
#include "ros/service.h"

struct apus_ros_service {
	struct apus_ros_end end;
};

int apus_ros_service_create_with(struct apus_ros_node *node,
				 const struct apus_service_options *options, unsigned flags,
				 struct apus_ros_service **service_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ros_service *service;
	int rc;

	if (!service_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	service = calloc(1, sizeof(*service));
	if (!service)
		return apus_ros_fail(APUS_ENOMEM, "no memory");
	rc = apus_ros_end_open(&service->end, node, options, flags, false);
	if (rc == 0)
		*service_out = service;
	else
		apus_ros_service_destroy(service);
	return rc;
}

int apus_ros_service_create(struct apus_ros_node *node,
			    const struct apus_ros_service_options *options,
			    struct apus_ros_service **service_out)
{
	struct apus_ros_end_options all;

	return apus_ros_service_create_with(node, apus_ros_end_expand(options, false, &all), 0,
					    service_out);
}

void apus_ros_service_destroy(struct apus_ros_service *service)
{
	APUS_DEFER_CANCEL;

	if (service)
		apus_ros_end_close(&service->end);
	free(service);
}

struct apus_reader *apus_ros_service_reader(const struct apus_ros_service *service)
{
	return service ? service->end.reader : NULL;
}

/* In the layout without a header, `header` holds the GUID of the client's reader. */
static int identify(const struct apus_ros_node *node, struct apus_ros_loan *request,
		    struct apus_ros_request_id *id)
{
	const struct apus_sample *sample = &request->sample;
	const struct apus_request_id dds = apus_request_id_of(&sample->info);

	*id = (struct apus_ros_request_id){.client = dds.writer,
					   .seq = dds.seq,
					   .layout = (int)apus_ros_peer_layout(node, &dds.writer)};
	memcpy(id->header, &dds.reader, sizeof(id->header));
	request->fields_offset = APUS_ROS_ENCAPSULATION_BYTES;
	if (id->layout == APUS_ROS_RELATED)
		return 0;
	if (id->layout != APUS_ROS_HEADER)
		return apus_ros_fail(
			APUS_ENOTSUP,
			"a request was dropped: its client is not on Cyclone DDS, Fast DDS or Apus");
	if (!apus_ros_read_header(sample->payload, sample->payload_bytes, id->header))
		return apus_ros_fail(APUS_EENCODING, "a request of Cyclone DDS lacks its header");
	request->fields_offset += APUS_ROS_HEADER_BYTES;
	return 0;
}

int apus_ros_service_take_loan(struct apus_ros_service *service, struct apus_ros_loan *request_out,
			       struct apus_ros_request_id *id_out)
{
	struct apus_reader *reader = apus_ros_service_reader(service);
	int rc;

	if (!service || !request_out || !id_out)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	while ((rc = apus_take(reader, &request_out->sample, 1, NULL)) == 1 &&
	       !request_out->sample.info.valid_data)
		apus_return(reader, &request_out->sample, 1);
	if (rc != 1)
		return apus_ros_forward(rc);
	rc = identify(service->end.node, request_out, id_out);
	if (rc != 0)
		apus_return(reader, &request_out->sample, 1);
	return rc == 0 ? 1 : rc;
}

int apus_ros_service_take(struct apus_ros_service *service, void *request_out,
			  struct apus_ros_request_id *id_out, int64_t timeout_ns)
{
	const int64_t deadline = apus_ros_deadline(timeout_ns);
	struct apus_ros_loan request;
	int rc;

	do
		rc = apus_ros_service_take_loan(service, &request, id_out);
	while (rc == 0 && (rc = apus_ros_end_wait(&service->end, deadline)) == 0);
	return rc < 0 ? rc : apus_ros_end_decode(&service->end, &request, request_out);
}

/* A response to a client that has left is no failure. */
int apus_ros_service_respond_encoded(struct apus_ros_service *service,
				     const struct apus_ros_request_id *id,
				     const struct apus_encoder *response)
{
	struct apus_ros_framed framed = {.fields = response};
	struct apus_request_id dds;
	int rc;

	if (!service || !id || !response)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	dds = (struct apus_request_id){.writer = id->client, .seq = id->seq};
	if (id->layout == APUS_ROS_HEADER) {
		memcpy(framed.header, id->header, sizeof(framed.header));
		response = apus_ros_frame(&framed);
	} else {
		memcpy(&dds.reader, id->header, sizeof(dds.reader));
	}
	rc = apus_replier_send_encoded(service->end.replier, &dds, response, 0);
	return rc == APUS_ENOENT ? 0 : apus_ros_forward(rc);
}

int apus_ros_service_respond(struct apus_ros_service *service, const struct apus_ros_request_id *id,
			     const void *response)
{
	struct apus_encoder encoder;
	int rc;

	if (!service)
		return apus_ros_fail(APUS_EINVAL, "an argument is NULL");
	rc = apus_ros_end_encode(&service->end, response, &encoder);
	return rc == 0 ? apus_ros_service_respond_encoded(service, id, &encoder) : rc;
}
