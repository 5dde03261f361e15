/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Apus side of the service "Double", which doubles the x of a shape: service-apus client|server.
 * A client makes three calls. Both print the user, topic and group data that they discover, and stay
 * until they are killed. Settings come from the environment.
 */
#include <apus/apus.h>

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PATIENCE_NS INT64_C(30000000000)

static void print_data(const struct apus_graph_event *event, void *)
{
	struct apus_endpoint_data d;

	if (event->participant->local)
		return;
	if (!event->endpoint) {
		printf("participant %s\n",
		       (const char *)apus_participant_info_data(event->participant).data);
		return;
	}
	d = apus_endpoint_info_data(event->endpoint);
	printf("%s %s %s %s\n", event->endpoint->is_writer ? "writer" : "reader",
	       (const char *)d.user_data.data, (const char *)d.topic_data.data,
	       (const char *)d.group_data.data);
}

static const struct apus_endpoint_data data = {
	{.data = "user", .bytes = 4}, {.data = "topic", .bytes = 5}, {.data = "group", .bytes = 5}};
static const struct apus_writer_options out = {
	.size = sizeof(out), .type = &apus_shape_type, .type_name = "ShapeType", .data = &data};
static const struct apus_reader_options in = {
	.size = sizeof(in), .type = &apus_shape_type, .type_name = "ShapeType", .data = &data};

static int call(struct apus_participant *p)
{
	struct apus_shape request = {.color = "RED"}, reply;
	struct apus_requester *requester;
	int rc = apus_requester_new(p, "Double", &out, &in, 0, &requester);

	for (request.x = 1; rc == 0 && request.x <= 3; request.x++) {
		rc = apus_requester_call(requester, &request, &reply, PATIENCE_NS);
		if (rc == 0)
			printf("reply %d %d\n", request.x, reply.x);
	}
	if (rc == 0)
		pause();
	return rc;
}

static int serve(struct apus_participant *p)
{
	struct apus_replier *replier;
	struct apus_request_id id;
	struct apus_shape shape;
	int rc = apus_replier_new(p, "Double", &in, &out, &replier);

	while (rc == 0 &&
	       (rc = apus_replier_receive(replier, &shape, &id, APUS_INFINITE_NS)) == 0) {
		shape.x *= 2;
		rc = apus_replier_send(replier, &id, &shape, PATIENCE_NS);
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct apus_participant *p;
	struct apus_graph_watch *watch;
	int rc;

	if (argc != 2)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	rc = apus_participant_create(NULL, &p, NULL, 0);
	if (rc == 0)
		rc = apus_graph_watch_create(p, print_data, NULL, &watch);
	if (rc == 0)
		rc = strcmp(argv[1], "client") == 0 ? call(p) : serve(p);
	fprintf(stderr, "service-apus: %s\n", apus_last_error(rc));
	return 1;
}
