/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Aeron in the benchmark of routes, with its C media driver embedded. Over UDP each side has a driver,
 * as two hosts would. Over shared memory both sides use the leader's.
 *
 * With default settings the driver has its own threads, and the reader uses the driver's default idle
 * strategy. Tuned, each side's polling loop runs the driver, because a side has only one core.
 * With --set idle=backoff, a tuned reader backs off too. It then disturbs the writer's cache lines less often.
 * Aeron has no keys or filters, so last_values.h adds them for market data.
 */
#include "last_values.h"

#include <aeron_agent.h>
#include <aeronc.h>
#include <aeronmd.h>

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define FIRST_PORT       20121
#define SAMPLE_BYTES_MAX 1024 /* larger samples would need the fragment assembler */
#define HEADER_BYTES     32
#define MTU_BYTES        1408
#define BATCH_MTU_BYTES  8192
#define DATAGRAMS        16 /* in one system call; the driver allows no more */
#define SOCKET_BYTES     (2 << 20)
#define TAKE_MAX         64
#define RARELY           1024 /* calls between two runs of work that no sample waits for */

struct endpoint {
	struct peer_options options;
	aeron_exclusive_publication_t *publication;
	aeron_subscription_t *subscription;
	struct market_quote *last_values;
	uint32_t unsent, unsent_max; /* samples written since the driver last ran */
	uint32_t idle_polls;
};

static aeron_driver_t *driver;
static aeron_driver_context_t *driver_context;
static aeron_t *client;
static aeron_context_t *client_context;
static void *backoff;
static pid_t leader;
static bool is_udp, is_tuned, backs_off;

static int must(int rc)
{
	if (rc < 0) {
		errno = 0;
		die(aeron_errmsg());
	}
	return rc;
}

/* Returns the driver's count of work. */
static int run_driver(void)
{
	static uint32_t calls;
	int work;

	if (!is_tuned)
		return 0;
	work = driver ? aeron_driver_main_do_work(driver) : 0;
	if (client && (!is_udp || ++calls % RARELY == 0))
		aeron_main_do_work(client);
	return work;
}

static uint32_t mtu_bytes(const struct peer_options *o)
{
	return o->batch ? BATCH_MTU_BYTES : MTU_BYTES;
}

/* The buffers are those of Aeron's low-latency sample. Short terms stay in the processor's cache. */
static void tune(aeron_driver_context_t *c, const struct peer_options *o)
{
	const size_t term_bytes = o->history > 1024 ? 2 * SOCKET_BYTES : 256 << 10;

	must(aeron_driver_context_set_threading_mode(c, AERON_THREADING_MODE_INVOKER));
	must(aeron_driver_context_set_term_buffer_length(c, term_bytes));
	must(aeron_driver_context_set_ipc_term_buffer_length(c, term_bytes));
	must(aeron_driver_context_set_mtu_length(c, mtu_bytes(o)));
	must(aeron_driver_context_set_socket_so_rcvbuf(c, SOCKET_BYTES));
	must(aeron_driver_context_set_socket_so_sndbuf(c, SOCKET_BYTES));
	must(aeron_driver_context_set_rcv_initial_window_length(c, SOCKET_BYTES));
	must(aeron_driver_context_set_receiver_io_vector_capacity(c, o->echoes ? 1 : DATAGRAMS));
	must(aeron_driver_context_set_sender_io_vector_capacity(c, DATAGRAMS));
	must(aeron_driver_context_set_network_publication_max_messages_per_send(
		c, o->echoes ? 1 : DATAGRAMS));
}

static void start_driver(const char *directory, const struct peer_options *o)
{
	must(aeron_driver_context_init(&driver_context));
	must(aeron_driver_context_set_dir(driver_context, directory));
	must(aeron_driver_context_set_dir_delete_on_shutdown(driver_context, true));
	if (is_tuned)
		tune(driver_context, o);
	must(aeron_driver_init(&driver, driver_context));
	must(aeron_driver_start(driver, is_tuned));
	run_driver();
}

static void join(const struct peer_options *o)
{
	char directory[64];

	is_udp = o->route && strcmp(o->route, "udp") == 0;
	is_tuned = !o->spawned;
	backs_off = !is_tuned;
	for (const char *const *setting = o->settings; setting && *setting; setting++)
		backs_off |= strcmp(*setting, "idle=backoff") == 0;
	snprintf(directory, sizeof(directory), "/dev/shm/apus-bench-aeron-%d-%u", leader,
		 is_udp ? o->side : 0);
	if (is_udp || o->side == 0)
		start_driver(directory, o);
	must(aeron_context_init(&client_context));
	must(aeron_context_set_dir(client_context, directory));
	must(aeron_context_set_use_conductor_agent_invoker(client_context, is_tuned));
	/* Also with default settings: a run is too short to leave the terms' page faults behind. */
	must(aeron_context_set_pre_touch_mapped_memory(client_context, true));
	must(aeron_init(&client, client_context));
	must(aeron_start(client));
	must(aeron_idle_strategy_backoff_state_init(
		&backoff, AERON_IDLE_STRATEGY_BACKOFF_MAX_SPINS,
		AERON_IDLE_STRATEGY_BACKOFF_MAX_YIELDS,
		AERON_IDLE_STRATEGY_BACKOFF_MIN_PARK_PERIOD_NS,
		AERON_IDLE_STRATEGY_BACKOFF_MAX_PARK_PERIOD_NS));
}

static void await_driver(void)
{
	run_driver();
	if (is_tuned)
		aeron_main_do_work(client);
	usleep(100);
}

static void add_endpoint(struct endpoint *e)
{
	const struct peer_options *o = &e->options;
	const uint32_t reading_side = o->writer ? !o->side : o->side;
	const char *address = o->writer ? o->other : o->address;
	const int32_t stream = (int32_t)(o->bytes + reading_side);
	aeron_async_add_exclusive_publication_t *publishing;
	aeron_async_add_subscription_t *subscribing;
	char channel[96] = "aeron:ipc";

	if (is_udp)
		snprintf(channel, sizeof(channel), "aeron:udp?endpoint=%s:%u",
			 address ? address : "127.0.0.1", FIRST_PORT + reading_side);
	if (o->writer) {
		must(aeron_async_add_exclusive_publication(&publishing, client, channel, stream));
		while (!must(
			aeron_async_add_exclusive_publication_poll(&e->publication, publishing)))
			await_driver();
		return;
	}
	must(aeron_async_add_subscription(&subscribing, client, channel, stream, NULL, NULL, NULL,
					  NULL));
	while (!must(aeron_async_add_subscription_poll(&e->subscription, subscribing)))
		await_driver();
}

static void note_leader(const struct peer_options *)
{
	leader = getpid();
}

static void *open_endpoint(const struct peer_options *o)
{
	struct endpoint *e;

	if (!leader || !o->reliable || o->bytes > SAMPLE_BYTES_MAX)
		die("Aeron is measured with reliable samples of up to 1024 bytes, and not with --mode start");
	e = calloc(1, sizeof(*e));
	if (!e)
		return NULL;
	if (!client)
		join(o);
	e->options = *o;
	e->last_values = last_values_create(o);
	e->unsent_max = o->echoes ? 1 : DATAGRAMS * (mtu_bytes(o) / (o->bytes + HEADER_BYTES));
	if (!is_udp)
		e->unsent_max = RARELY / 2; /* the driver only raises the writers' limits */
	add_endpoint(e);
	return e;
}

/* A publication does not count its readers. The other side waits until each of them is connected. */
static uint32_t count_matches(void *endpoint)
{
	struct endpoint *e = endpoint;

	await_driver();
	if (e->subscription)
		return aeron_subscription_is_connected(e->subscription);
	return aeron_exclusive_publication_is_connected(e->publication) ? UINT32_MAX : 0;
}

static void flush(void *endpoint)
{
	((struct endpoint *)endpoint)->unsent = 0;
	run_driver();
}

static bool append(struct endpoint *e, const void *sample)
{
	const size_t bytes = e->options.bytes;
	aeron_buffer_claim_t claim;

	if (!e->options.in_place)
		return aeron_exclusive_publication_offer(e->publication, sample, bytes, NULL,
							 NULL) >= 0;
	if (aeron_exclusive_publication_try_claim(e->publication, bytes, &claim) < 0)
		return false;
	memcpy(claim.data, sample, bytes);
	must(aeron_buffer_claim_commit(&claim));
	return true;
}

static bool write_sample(void *endpoint, const void *sample)
{
	struct endpoint *e = endpoint;

	if (!append(e, sample)) {
		flush(e);
		if (!is_tuned)
			aeron_idle_strategy_yielding_idle(NULL, 0);
		return false;
	}
	e->idle_polls = 0;
	if (++e->unsent == e->unsent_max)
		flush(e);
	if (e->last_values)
		last_values_store(e->last_values, sample);
	return true;
}

static void on_fragment(void *endpoint, const uint8_t *sample, size_t bytes, aeron_header_t *)
{
	struct endpoint *e = endpoint;

	if (bytes == e->options.bytes)
		last_values_deliver(e->last_values, &e->options, sample);
}

static uint32_t poll_endpoint(void *endpoint)
{
	struct endpoint *e = endpoint;
	int count, work = 0;

	if (e->publication) {
		if (e->idle_polls++ > 0) /* while the writer writes, its datagrams fill up */
			flush(e);
		return 0;
	}
	count = must(aeron_subscription_poll(e->subscription, on_fragment, e,
					     e->options.echoes ? 1 : TAKE_MAX));
	if (is_udp ? count == 0 : ++e->idle_polls % (16 * RARELY) == 0)
		work = run_driver();
	if (backs_off)
		aeron_idle_strategy_backoff_idle(backoff, count + work);
	return (uint32_t)count;
}

static void leave(void)
{
	aeron_close(client);
	aeron_context_close(client_context);
	if (driver) {
		aeron_driver_close(driver);
		aeron_driver_context_close(driver_context);
	}
}

static const char *const routes[] = {"shm", "udp", NULL};
static const struct peer aeron = {.name = "aeron",
				  .open = open_endpoint,
				  .matched = count_matches,
				  .write = write_sample,
				  .drain = flush,
				  .routes = routes,
				  .version = aeron_version_text,
				  .prepare = note_leader,
				  .poll = poll_endpoint,
				  .leave = leave,
				  .has_market = true,
				  .has_defaults = true,
				  .flush = flush};
const struct peer *const peer_aeron = &aeron;
