/* SPDX-License-Identifier: Apache-2.0 */
/* `apus call --ros`: sends one request to a ROS 2 service and prints the response. */
#include <stdlib.h>
#include <string.h>

#include "tools/apus/commands.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/json.h"
#include "tools/ros/ros.h"

/* Longest sleep in a call that does not see signals. */
#define SLICE_NS INT64_C(50000000)

struct values {
	struct session_options session;
	struct option_list msg_paths;
	const char *type;
	int64_t timeout_ns;
};

static const struct option options[] = {
	ROS_OPTIONS(struct values),
	OPTION_ROW("type", "NAME", "type of the service, as PKG/srv/NAME (default: the server's)",
		   OPTION_TEXT, 0, offsetof(struct values, type), 0, 0),
	OPTION_ROW("timeout", "S", "longest wait for a server and its response (default 10)",
		   OPTION_SECONDS, 0, offsetof(struct values, timeout_ns), 0, 0),
	SESSION_OPTIONS(struct values),
};

struct call {
	struct session session;
	struct apus_ros_service_options service;
	struct apus_ros_client *client;
	int64_t deadline_ns;
	void *request, *response;
	struct buffer arena, text;
};

static int find_types(struct call *c, const struct values *values)
{
	char topic[APUS_ROS_NAME_BYTES];
	const char *name = values->type;
	struct ros_offer offer;
	int rc = ros_topic(&c->session, "rr", c->service.name, "Reply", topic);

	if (rc == EXIT_DONE && !name) {
		rc = ros_await_writers(&c->session, topic, c->deadline_ns, &offer);
		if (strrchr(offer.type_name, '_'))
			*strrchr(offer.type_name, '_') = '\0'; /* _Response */
		name = offer.type_name;
	}
	if (rc == EXIT_DONE)
		rc = ros_load_type(&values->msg_paths, name, "_Request", &c->service.request);
	if (rc == EXIT_DONE)
		rc = ros_load_type(&values->msg_paths, name, "_Response", &c->service.response);
	return rc;
}

static bool may_wait(struct call *c)
{
	return session_now_ns() < c->deadline_ns && !session_stopped(&c->session);
}

static int exchange(struct call *c)
{
	int64_t rc = apus_ros_client_create(c->session.node, &c->service, &c->client);

	if (rc == 0)
		do
			rc = apus_ros_client_send(c->client, c->request, SLICE_NS);
		while (rc == APUS_ETIMEDOUT && may_wait(c));
	if (rc > 0)
		do
			rc = apus_ros_client_take(c->client, c->response, SLICE_NS);
		while (rc == APUS_ETIMEDOUT && may_wait(c));
	if (rc > 0)
		return EXIT_DONE;
	complain("%s", apus_ros_error());
	return rc == APUS_ETIMEDOUT ? EXIT_TIMED_OUT : EXIT_FAILED;
}

static int call(struct call *c, const char *json)
{
	char reason[512];
	int rc;

	c->request = malloc(c->service.request->size_bytes);
	c->response = malloc(c->service.response->size_bytes);
	if (!c->request || !c->response || !buffer_grow(&c->text))
		return complain_failed("no memory");
	if (json_to_sample_filling(c->service.request, json, c->request, &c->arena, reason,
				   sizeof(reason)) < 0)
		return complain("%s: %s", json, reason);
	rc = exchange(c);
	if (rc != EXIT_DONE)
		return rc;
	while (sample_to_json(c->service.response, c->response, false, c->text.at, c->text.bytes) <
	       0)
		if (!buffer_grow(&c->text))
			return complain_failed("no memory");
	puts(c->text.at);
	return EXIT_DONE;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values values = {.timeout_ns = INT64_C(10000000000)};
	static struct call c;
	int word_count, rc;

	session_options_default(&values.session);
	rc = options_parse(command, argc, argv, &values, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (!values.session.ros || word_count < 1 || word_count > 2)
		return complain("write: apus call %s", command->words);
	rc = session_open(&c.session, &values.session, "apus call");
	if (rc != EXIT_DONE)
		return rc;
	session_report(&c.session, &values.session);
	c.service.name = argv[0];
	c.deadline_ns = session_deadline(values.timeout_ns);
	rc = find_types(&c, &values);
	if (rc == EXIT_DONE)
		rc = call(&c, word_count == 2 ? argv[1] : "{}");
	apus_ros_client_destroy(c.client);
	session_close(&c.session);
	return rc;
}

const struct command cmd_call = {
	"call",
	"--ros SERVICE [OPTIONS] [JSON]",
	"Call a ROS 2 service and print its response.",
	"Members that the request leaves out take their defaults. The exit code is 1 if no server\n"
	"answers in time. Example: apus call --ros /add_two_ints '{\"a\":2,\"b\":3}'\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
