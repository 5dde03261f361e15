/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The desk's feed over Aeron. Each topic is a stream with an exclusive publication. A side has one core, so its loop
 * runs the C media driver: over UDP each side has one, and in shared memory only the writer.
 */
#include "bench/desk/desk.h"

#include <aeronc.h>
#include <aeronmd.h>

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define SOCKET_BYTES (2 << 20) /* as in Aeron's low-latency sample */
#define FIRST_STREAM 10
#define FLOOD_BATCH  64  /* messages of each stream that a flood gathers, a few datagrams' worth */
#define RARELY       256 /* polls between two runs of work that no sample waits for */

static aeron_driver_context_t *driver_context;
static aeron_driver_t *driver;
static aeron_context_t *client_context;
static aeron_t *client;
static aeron_exclusive_publication_t *publications[DESK_TOPICS_MAX];
static aeron_subscription_t *subscriptions[DESK_TOPICS_MAX];
static pid_t leader;
static uint32_t unsent_count; /* messages since the driver last ran */
static bool has_written;      /* since the latest poll */

static int must(int rc)
{
	if (rc < 0) {
		errno = 0;
		die(aeron_errmsg());
	}
	return rc;
}

const char *carrier_version(void)
{
	return aeron_version_text();
}

void carrier_prepare(void)
{
	leader = getpid();
}

static void run_all(void)
{
	if (driver)
		aeron_driver_main_do_work(driver);
	if (client)
		aeron_main_do_work(client);
}

void carrier_poll(void)
{
	static uint32_t polls;
	/* A sender thread that is busy lets messages gather, and so fills its datagrams. */
	const bool gathers = desk.is_flood && desk.route == DESK_UDP && has_written &&
			     unsent_count < FLOOD_BATCH * (uint32_t)desk.topic_count;

	has_written = false;
	if (gathers)
		return;
	unsent_count = 0;
	if (++polls % (16 * RARELY) == 0)
		run_all();
	else if (driver && (desk.route == DESK_UDP || polls % RARELY == 0))
		aeron_driver_main_do_work(driver);
}

static void start_driver(const char *directory)
{
	aeron_driver_context_t *c;

	must(aeron_driver_context_init(&driver_context));
	c = driver_context;
	must(aeron_driver_context_set_dir(c, directory));
	must(aeron_driver_context_set_dir_delete_on_shutdown(c, true));
	must(aeron_driver_context_set_threading_mode(c, AERON_THREADING_MODE_INVOKER));
	must(aeron_driver_context_set_term_buffer_sparse_file(c, false));
	must(aeron_driver_context_set_term_buffer_length(c, 1 << 20));
	must(aeron_driver_context_set_ipc_term_buffer_length(c, 256 << 10));
	must(aeron_driver_context_set_socket_so_rcvbuf(c, SOCKET_BYTES));
	must(aeron_driver_context_set_socket_so_sndbuf(c, SOCKET_BYTES));
	must(aeron_driver_context_set_rcv_initial_window_length(c, SOCKET_BYTES));
	must(aeron_driver_init(&driver, c));
	must(aeron_driver_start(driver, true));
	run_all();
}

static void add_stream(int topic, bool is_reader)
{
	const char *channel =
		desk.route == DESK_UDP ? "aeron:udp?endpoint=127.0.0.1:20121" : "aeron:ipc";
	aeron_async_add_exclusive_publication_t *publishing;
	aeron_async_add_subscription_t *subscribing;

	if (is_reader) {
		must(aeron_async_add_subscription(&subscribing, client, channel,
						  FIRST_STREAM + topic, NULL, NULL, NULL, NULL));
		while (!must(aeron_async_add_subscription_poll(&subscriptions[topic], subscribing)))
			run_all();
		return;
	}
	must(aeron_async_add_exclusive_publication(&publishing, client, channel,
						   FIRST_STREAM + topic));
	while (!must(aeron_async_add_exclusive_publication_poll(&publications[topic], publishing)))
		run_all();
}

void carrier_open(bool is_reader)
{
	char directory[64];

	snprintf(directory, sizeof(directory), "/dev/shm/apus-desk-aeron-%d-%d", leader,
		 desk.route == DESK_UDP && is_reader);
	if (desk.route == DESK_UDP || !is_reader)
		start_driver(directory);
	must(aeron_context_init(&client_context));
	must(aeron_context_set_dir(client_context, directory));
	must(aeron_context_set_use_conductor_agent_invoker(client_context, true));
	must(aeron_context_set_pre_touch_mapped_memory(client_context, true));
	must(aeron_init(&client, client_context));
	must(aeron_start(client));
	for (int topic = 0; topic < desk.topic_count; topic++)
		add_stream(topic, is_reader);
}

void carrier_match(bool is_reader)
{
	for (int topic = 0; topic < desk.topic_count; topic++)
		while (is_reader ? !aeron_subscription_is_connected(subscriptions[topic])
				 : !aeron_exclusive_publication_is_connected(publications[topic]))
			run_all();
}

/* Closing the client would wait for a driver that no loop runs any more. */
void carrier_close(void)
{
	if (!driver)
		return;
	aeron_driver_close(driver);
	aeron_driver_context_close(driver_context);
}

void carrier_write(const struct desk_event *event)
{
	uint32_t bytes;
	const uint8_t *message = flat_encode(event, &bytes);

	while (aeron_exclusive_publication_offer(publications[event->topic], message, bytes, NULL,
						 NULL) < 0)
		run_all();
	unsent_count++;
	has_written = true;
	flat_sent();
}

static void on_message(void *, const uint8_t *message, size_t bytes, aeron_header_t *)
{
	flat_deliver(message, bytes);
}

void carrier_read(void)
{
	for (int topic = 0; topic < desk.topic_count; topic++)
		must(aeron_subscription_poll(subscriptions[topic], on_message, NULL,
					     DESK_TAKE_MAX));
}
