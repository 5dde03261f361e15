/* SPDX-License-Identifier: Apache-2.0 */
/* An Apus node with generated types. Its argument names what it does; the tests beside it run it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <apus/ros.h>
#include <apus/user_data.h>

#include "AddTwoInts.h"
#include "Everything.h"
#include "Image.h"
#include "PointCloud2.h"

#define PATIENCE_NS      INT64_C(30000000000)
#define FRAME_BYTES      ((size_t)1920 * 1080 * 3)
#define CHECK(condition) check(condition, #condition, __LINE__)

static_assert(demo_msg_Everything_LEAST < -INT64_MAX, "the least int64");
static_assert(demo_msg_Everything_MOST > UINT64_MAX - 1, "the largest uint64");

static const struct apus_ros_service_options adding = {
	.name = "/add_two_ints",
	.request = &example_interfaces_srv_AddTwoInts_Request_type,
	.response = &example_interfaces_srv_AddTwoInts_Response_type};

static void check(bool holds, const char *condition, int line)
{
	if (holds)
		return;
	fprintf(stderr, "line %d: %s (%s)\n", line, condition, apus_ros_error());
	exit(1);
}

static void print_generated(void)
{
	const struct apus_type *type = &demo_msg_Everything_type;
	struct demo_msg_Everything message;
	char hash[APUS_ROS_HASH_BYTES];
	uint8_t payload[512];
	int bytes;

	apus_ros_message_init(type, &message);
	CHECK(apus_type_check(type) == 0 && apus_ros_type_hash(type, hash) == 0);
	CHECK(message.default_ == -3 && message.parts[1].w == 2 * demo_msg_Everything_HALF);
	CHECK(strcmp(demo_msg_Everything_GREETING, "a \"b\" # c?\?/") == 0);
	bytes = apus_type_encode(type, &message, APUS_XCDR1, false, payload, sizeof(payload));
	printf("{\"hash\":\"%s\",\"hex\":\"", hash);
	for (int i = 0; i < bytes; i++)
		printf("%02x", payload[i]);
	puts("\"}");
}

static void check_names(struct apus_ros_node *node)
{
	static const char *const wrong[] = {"", "/", "a//b", "a/", "1a", "a b", "~a", "a/~"};
	char name[APUS_ROS_NAME_BYTES];

	CHECK(apus_ros_resolve(node, "a/b", name) == 0 && strcmp(name, "/arm/a/b") == 0);
	CHECK(apus_ros_resolve(node, "~/a", name) == 0 && strcmp(name, "/arm/robot/a") == 0);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CHECK(apus_ros_resolve(node, wrong[i], name) == APUS_EINVAL);
}

static void serve(struct apus_ros_node *node, long count)
{
	struct example_interfaces_srv_AddTwoInts_Request request;
	struct example_interfaces_srv_AddTwoInts_Response response;
	struct apus_ros_service *service;
	struct apus_ros_request_id id;

	CHECK(apus_ros_service_create(node, &adding, &service) == 0);
	for (long i = 0; i < count; i++) {
		CHECK(apus_ros_service_take(service, &request, &id, PATIENCE_NS) == 0);
		response.sum = request.a + request.b;
		CHECK(apus_ros_service_respond(service, &id, &response) == 0);
	}
	getchar();
	apus_ros_service_destroy(service);
}

/* Two clients take turns, so each must skip the other's responses. */
static void call(struct apus_ros_node *node, uint32_t servers)
{
	struct example_interfaces_srv_AddTwoInts_Response response;
	struct apus_ros_client *clients[2];

	for (int i = 0; i < 2; i++)
		CHECK(apus_ros_client_create(node, &adding, &clients[i]) == 0);
	CHECK(apus_reader_wait_matched(apus_ros_client_reader(clients[0]), servers, PATIENCE_NS) ==
	      0);
	for (int i = 0; i < 6; i++) {
		const struct example_interfaces_srv_AddTwoInts_Request request = {i, 100};

		CHECK(apus_ros_call(clients[i % 2], &request, &response, PATIENCE_NS) == 0);
		CHECK(response.sum == 100 + i);
	}
	for (int i = 0; i < 2; i++)
		apus_ros_client_destroy(clients[i]);
}

/* Sends a message to the peer, and views what comes back. `data` is a member of `message`. */
static void bounce(struct apus_ros_node *node, const char *out, const char *in,
		   const struct apus_type *type, void *message, struct apus_sequence *data)
{
	struct apus_writer_options wo = {sizeof(wo), out, type};
	struct apus_reader_options ro = {sizeof(ro), in, type, .value_bytes = 1024};
	static uint8_t frame[FRAME_BYTES];
	struct apus_writer *writer;
	struct apus_reader *reader;
	struct apus_sample sample;

	for (size_t i = 0; i < FRAME_BYTES; i++)
		frame[i] = (uint8_t)(i % 251);
	*data = (struct apus_sequence){.length = FRAME_BYTES, .data = frame};
	CHECK(apus_ros_subscription_new(node, &ro, 0, &reader) == 0);
	CHECK(apus_ros_publisher_new(node, &wo, 0, &writer) == 0);
	CHECK(apus_writer_wait_matched(writer, 1, PATIENCE_NS) == 0);
	CHECK(apus_reader_wait_matched(reader, 1, PATIENCE_NS) == 0);
	CHECK(apus_write(writer, message) == 0);
	CHECK(apus_reader_wait(reader, PATIENCE_NS) == 0 &&
	      apus_take(reader, &sample, 1, NULL) == 1);
	CHECK(apus_sample_value(reader, &sample, message) == 0);
	CHECK(data->data != frame && data->length == FRAME_BYTES);
	CHECK(memcmp(data->data, frame, FRAME_BYTES) == 0);
	apus_return(reader, &sample, 1);
	apus_ros_publisher_destroy(node, writer);
	apus_ros_subscription_destroy(node, reader);
}

static void bounce_frames(struct apus_ros_node *node)
{
	struct sensor_msgs_msg_PointField field = {.name = "x", .count = 1};
	struct sensor_msgs_msg_PointCloud2 cloud = {.fields = {1, 0, &field}, .is_dense = true};
	struct sensor_msgs_msg_Image image = {.height = 1080, .width = 1920, .encoding = "rgb8"};

	bounce(node, "/image", "/image_back", &sensor_msgs_msg_Image_type, &image, &image.data);
	bounce(node, "/cloud", "/cloud_back", &sensor_msgs_msg_PointCloud2_type, &cloud,
	       &cloud.data);
	CHECK(image.width == 1920 && cloud.is_dense && cloud.fields.length == 1);
}

static void lend(struct apus_ros_node *node)
{
	const struct apus_writer_options options = {sizeof(options), "/image",
						    &sensor_msgs_msg_Image_type, .loans = 1};
	struct sensor_msgs_msg_Image image = {.encoding = "rgb8", .data.length = FRAME_BYTES};
	struct apus_sequence *pixels = &image.data;
	struct apus_writer *writer;

	CHECK(apus_ros_publisher_new(node, &options, 0, &writer) == 0);
	CHECK(apus_writer_wait_matched(writer, 1, PATIENCE_NS) == 0);
	CHECK(apus_loan_sequences(writer, &image, &pixels, 1) == 0);
	memset(image.data.data, 7, FRAME_BYTES);
	CHECK(apus_write_loaned(writer, &image) == 0);
	getchar();
}

static bool is_shared_memory(const void *address)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	bool is_shared = false;
	char line[1024], *at;

	CHECK(maps != NULL);
	while (fgets(line, sizeof(line), maps))
		if (strtoull(line, &at, 16) <= (uintptr_t)address &&
		    strtoull(at + 1, &at, 16) > (uintptr_t)address)
			is_shared = at[4] == 's';
	fclose(maps);
	return is_shared;
}

static void view(struct apus_ros_node *node)
{
	const struct apus_reader_options options = {sizeof(options), "/image",
						    &sensor_msgs_msg_Image_type};
	struct sensor_msgs_msg_Image image;
	struct apus_reader *reader;
	struct apus_sample sample;

	CHECK(apus_ros_subscription_new(node, &options, 0, &reader) == 0);
	CHECK(apus_reader_wait(reader, PATIENCE_NS) == 0 &&
	      apus_take(reader, &sample, 1, NULL) == 1);
	CHECK(apus_sample_value(reader, &sample, &image) == 0 && image.data.length == FRAME_BYTES);
	CHECK(((const uint8_t *)image.data.data)[FRAME_BYTES - 1] == 7);
	CHECK(is_shared_memory(image.data.data));
	apus_return(reader, &sample, 1);
}

/* As on /tf_static: each publisher latches one message before the subscription takes any. */
static void gather_latched(struct apus_ros_node *node)
{
	struct apus_qos qos;
	/* Also tests the superseded constructors. */
	const struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "/static", .type = &demo_msg_Part_type, .qos = &qos};
	const struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "/static", .type = &demo_msg_Part_type, .qos = &qos};
	struct demo_msg_Part part = {0};
	struct apus_reader *reader;
	struct apus_writer *writer;

	apus_ros_qos(APUS_ROS_LATCHED, false, &qos);
	CHECK(apus_ros_subscription_new(node, &ro, 0, &reader) == 0);
	apus_ros_qos(APUS_ROS_LATCHED, true, &qos);
	for (int i = 0; i < 12; i++) {
		CHECK(apus_ros_publisher_new(node, &wo, 0, &writer) == 0);
		CHECK(apus_writer_wait_matched(writer, 1, APUS_INFINITE_NS) == 0);
		CHECK(apus_write(writer, &part) == 0);
		CHECK(apus_writer_wait_acked(writer, APUS_INFINITE_NS) == 0);
	}
	for (int i = 0; i < 12; i++)
		CHECK(apus_take_next(reader, &part, NULL, NULL) == 1);
}

/* A subscription takes the options of any reader, here a watch list. */
static void watch_parts(struct apus_ros_node *node)
{
	const struct apus_watch_list watch = {(const char *const[]){"2"}, 1, "n"};
	const struct apus_endpoint_data data = {.user_data = {"mine", 4}};
	struct apus_reader_options in = {
		.topic = "/parts", .type = &demo_msg_Part_type, .watch = &watch};
	struct apus_writer_options out = {
		.size = sizeof(out), .topic = in.topic, .type = in.type, .data = &data};
	struct demo_msg_Part part = {0};
	struct apus_reader *reader;
	struct apus_writer *writer;

	CHECK(apus_ros_subscription_new(node, &in, 0, &reader) == APUS_EINVAL);
	CHECK(apus_ros_publisher_new(node, &out, 0, &writer) == APUS_EINVAL);
	in.size = sizeof(in);
	out.data = NULL;
	CHECK(apus_ros_subscription_new(node, &in, 0, &reader) == 0);
	CHECK(apus_ros_publisher_new(node, &out, 0, &writer) == 0);
	CHECK(apus_writer_wait_matched(writer, 1, PATIENCE_NS) == 0);
	for (part.n = 1; part.n <= 2; part.n++)
		CHECK(apus_write(writer, &part) == 0);
	CHECK(apus_reader_wait(reader, PATIENCE_NS) == 0);
	CHECK(apus_take_next(reader, &part, NULL, NULL) == 1 && part.n == 2);
}

int main(int argc, char **argv)
{
	const struct apus_ros_node_options options = {.name = "robot", .name_space = "arm"};
	struct apus_ros_node *node = NULL;

	CHECK(argc > 1 && apus_ros_node_create(&options, &node) == 0);
	check_names(node);
	if (strcmp(argv[1], "serve") == 0)
		serve(node, strtol(argv[2], NULL, 10));
	else if (strcmp(argv[1], "call") == 0)
		call(node, argc > 2 ? (uint32_t)strtol(argv[2], NULL, 10) : 0);
	else if (strcmp(argv[1], "lend") == 0)
		lend(node);
	else if (strcmp(argv[1], "view") == 0)
		view(node);
	else if (strcmp(argv[1], "frames") == 0)
		bounce_frames(node);
	else if (strcmp(argv[1], "latch") == 0)
		gather_latched(node);
	else if (strcmp(argv[1], "watch") == 0)
		watch_parts(node);
	else
		print_generated();
	apus_ros_node_destroy(node);
	return 0;
}
