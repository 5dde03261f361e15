/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a match through shared memory recovers from trouble, and accounts for every sample.
 * Method: two participants on driven workers. Partitions change faster than discovery tells; a
 * ring's head is overwritten; a reader falls behind ring and history; a writer leaves with its ring
 * full; descriptors run out.
 * Also what a match need not wait for: a batch of records, pages it does not use.
 */
#include "tests/api/support/block_type.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/shm/internal.h"
#include "control/participant/shm/shm.h"
#include "tests/api/support/route_pair.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

static struct route_pair pair;
static struct apus_writer *writer;
static struct apus_reader *reader;
static struct apus_qos writer_qos;
static const struct block sample;

/* The writer keeps the last, the reader all of 256. *state: shm.readers, or NULL. */
static int set_up(void **state)
{
	const char *const settings[] = {"shm.readers", *state ? *state : "8", NULL};
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "Trouble", .type = &block_type, .qos = &writer_qos};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "Trouble", .type = &block_type, .qos = &writer_qos};
	struct apus_qos q;

	route_open(&pair, ROUTE_SHM, 11, settings);
	apus_qos_writer_default(&writer_qos);
	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	apus_qos_reader_default(&q);
	q.reliability = APUS_RELIABLE;
	q.history = APUS_KEEP_ALL;
	q.max_samples = q.max_samples_per_instance = 256;
	ro.qos = &q;
	assert_int_equal(apus_reader_new(pair.r, &ro, &reader), 0);
	route_match(&pair, writer, 1, reader, 1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	route_close(&pair);
	return 0;
}

static void write_some(int count)
{
	while (count-- > 0)
		assert_int_equal(apus_write(writer, &sample), 0);
}

static int take_all(void)
{
	struct apus_sample s;
	int count = 0;

	route_settle(&pair);
	while (apus_take(reader, &s, 1, NULL) == 1) {
		count += s.info.valid_data;
		assert_int_equal(apus_return(reader, &s, 1), 0);
	}
	return count;
}

static void await_flow(void)
{
	int64_t end = route_now() + 20 * SEC;

	take_all();
	do {
		assert_true(route_now() < end);
		write_some(1);
	} while (take_all() == 0);
}

static void test_partitions_flip(void **state)
{
	static const char *const elsewhere = "elsewhere";

	(void)state;
	writer_qos.partitions = &elsewhere;
	for (uint32_t round = 0; round < 12; round++) {
		for (uint32_t i = 1; i <= 2 * (1 + round % 3); i++) {
			writer_qos.partition_count = i % 2;
			assert_int_equal(apus_writer_set_qos(writer, &writer_qos, NULL), 0);
		}
		await_flow();
	}
}

static void test_broken_ring_is_replaced(void **state)
{
	(void)state;
	write_some(1);
	assert_int_equal(take_all(), 1);
	pthread_mutex_lock(&pair.r->lock);
	pair.r->shm->routes->in.page->seat.cursor = UINT64_MAX;
	pthread_mutex_unlock(&pair.r->lock);
	write_some(1);
	assert_int_equal(apus_writer_wait_acked(writer, 20 * SEC), 0);
	await_flow();
	assert_int_equal(route_writer_stat(writer, "writer.shm_broken"), 1);
}

static void test_displaced_is_lost(void **state)
{
	struct apus_observer seen = {0};
	struct apus_lost_status lost;
	int taken;

	(void)state;
	write_some(1000);
	taken = take_all();
	assert_true(apus_reader_lost_status(reader, &seen, &lost) >= 0);
	assert_in_range(taken, 1, 999);
	assert_int_equal(lost.total, 1000 - taken);
}

static void test_writer_leaves_a_full_ring(void **state)
{
	(void)state;
	await_flow();
	write_some(120);
	apus_writer_destroy(writer);
	/* Nobody polls: control has the ring drained as the match ends. */
	for (int i = 0; i < 20000 && apus_reader_matched(reader); i++)
		usleep(1000);
	assert_int_equal(take_all(), 120);
}

/* Somebody has cleaned the directory: a later reader cannot answer the writer's offer. */
static void test_writer_has_no_name(void **state)
{
	struct apus_reader_options o = {.size = sizeof(o), .topic = "Trouble", .type = &block_type};
	char path[256];

	(void)state;
	apus_participant_destroy(pair.r);
	snprintf(path, sizeof(path), "%s/%s", pair.directory, pair.w->shm->name);
	assert_int_equal(unlink(path), 0);
	pair.r = route_participant(&pair, 11, NULL);
	assert_int_equal(apus_reader_new(pair.r, &o, &reader), 0);
	await_flow();
}

/* Either side may make the eventfd a blocking one, and fill or empty it. The alarm ends who waits. */
static void test_bell_blocks_nobody(void **state)
{
	struct pollfd sleeper = {.fd = apus_worker_fd(pair.r, 0), .events = POLLIN};
	int fd, empty = eventfd(0, 0);

	(void)state;
	await_flow();
	pthread_mutex_lock(&pair.w->lock);
	fd = pair.w->shm->routes->out.bell_fd;
	pthread_mutex_unlock(&pair.w->lock);
	alarm(20);
	assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	for (int bit = 63; bit >= 0; bit--)
		while (eventfd_write(fd, UINT64_C(1) << bit) == 0)
			;
	assert_int_equal(fcntl(fd, F_SETFL, 0), 0);
	for (int i = 0; i < 3; i++) {
		write_some(1);
		assert_int_equal(poll(&sleeper, 1, 0), 1);
		assert_int_equal(take_all(), 1);
		while (poll(&sleeper, 1, 0) == 1)
			(void)apus_worker_poll(pair.r, 0);
	}
	assert_int_equal(dup2(empty, fd), fd);
	write_some(1);
	assert_int_equal(take_all(), 1);
	alarm(0);
	close(empty);
}

/* --- no descriptors for a while --------------------------------------------------------------- */

static uint64_t shared_matches(const struct apus_participant *p)
{
	return apus_counter_get(&p->shm_status->counters.matches);
}

static void match_on(const char *topic)
{
	struct apus_writer_options wo = {.size = sizeof(wo), .topic = topic, .type = &block_type};
	struct apus_reader_options ro = {.size = sizeof(ro), .topic = topic, .type = &block_type};

	assert_int_equal(apus_writer_new(pair.w, &wo, &writer), 0);
	assert_int_equal(apus_reader_new(pair.r, &ro, &reader), 0);
	route_match(&pair, writer, 1, reader, 1);
}

static void expect_shared_match(void)
{
	uint64_t before = shared_matches(pair.w);

	match_on("Later");
	assert_int_equal(shared_matches(pair.w), before + 1);
	await_flow();
}

/* Reads what has been said to a participant, with one descriptor free or none. Under lock. */
static void serve_in_want(struct apus_participant *p, bool has_one)
{
	struct rlimit usual, low;
	int lowest = dup(p->shm->epoll);

	close(lowest);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
	low = (struct rlimit){(rlim_t)lowest + has_one, usual.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
	apus_ctl_shm_serve_all(p);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
}

static void lock_both(void)
{
	pthread_mutex_lock(&pair.w->lock);
	pthread_mutex_lock(&pair.r->lock);
}

static void unlock_both(void)
{
	apus_dp_worker_wake(pair.w->control);
	apus_dp_worker_wake(pair.r->control);
	pthread_mutex_unlock(&pair.r->lock);
	pthread_mutex_unlock(&pair.w->lock);
}

/* A match is begun anew, and OFFER comes without its descriptors; or ACCEPT does. */
static void lose_descriptors(bool of_offer)
{
	struct apus_writer *first_writer = writer;
	struct apus_reader *first_reader = reader;

	match_on("Unlucky");
	lock_both();
	pair.w->shm->routes->out.failed = true;
	(void)apus_ctl_domain_shm_turn(pair.w, apus_mono_now());
	(void)apus_ctl_domain_settle(pair.w);
	apus_ctl_shm_serve_all(pair.r); /* the probe */
	apus_ctl_shm_serve_queue(pair.w, pair.w->shm->peers);
	if (!of_offer) {
		/* Only the first ACCEPT of a worker brings a descriptor. */
		pair.r->shm->peers->bells_sent = pair.w->shm->peers->bells_held = 0;
		apus_ctl_shm_serve_all(pair.r);
	}
	serve_in_want(of_offer ? pair.r : pair.w, false);
	unlock_both();
	await_flow();
	expect_shared_match();
	assert_int_equal(apus_counter_get(&pair.w->shm_status->counters.by_memory), 1);
	writer = first_writer;
	reader = first_reader;
	await_flow();
}

static void test_no_descriptors_for_offer(void **state)
{
	(void)state;
	lose_descriptors(true);
}

static void test_no_descriptor_for_accept(void **state)
{
	(void)state;
	lose_descriptors(false);
}

/* The connection is accepted, and none can be made in return. */
static void test_no_descriptor_for_hello(void **state)
{
	int why;

	(void)state;
	route_open(&pair, ROUTE_SHM, 11, NULL);
	lock_both();
	apus_ctl_shm_serve_all(pair.w);
	apus_ctl_shm_serve_all(pair.r);
	assert_non_null(apus_ctl_shm_peer_of(pair.w, &pair.r->prefix, &why));
	serve_in_want(pair.r, true);
	assert_false(apus_ctl_shm_is_there(pair.w->shm->peers));
	unlock_both();
	assert_int_equal(apus_counter_get(&pair.r->shm_status->counters.malformed), 0);
	expect_shared_match();
}

static void test_no_descriptor_to_listen(void **state)
{
	int first, second, raised;

	(void)state;
	route_open(&pair, ROUTE_SHM, 11, NULL);
	lock_both();
	apus_ctl_shm_serve_all(pair.r);
	first = apus_shm_connect(pair.r->shm->directory, pair.r->shm->name);
	second = apus_shm_connect(pair.r->shm->directory, pair.r->shm->name);
	serve_in_want(pair.r, false);
	raised = poll(&(struct pollfd){.fd = pair.r->shm->epoll, .events = POLLIN}, 1, 0);
	unlock_both();
	assert_int_equal(close(first) | close(second), 0);
	assert_int_equal(raised, 0); /* control can sleep */
	expect_shared_match();
}

/* Whoever cannot be answered is hung up on, and need not wait for descriptors to come back. */
static void test_no_descriptor_at_all(void **state)
{
	struct apus_ctl_shm_peer *peer;
	int why, held[64];
	bool is_hung_up;

	(void)state;
	route_open(&pair, ROUTE_SHM, 11, NULL);
	lock_both();
	apus_ctl_shm_serve_all(pair.r);
	peer = apus_ctl_shm_peer_of(pair.w, &pair.r->prefix, &why);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(held); i++) /* the limit is above all it has */
		held[i] = dup(pair.r->shm->epoll);
	serve_in_want(pair.r, false);
	is_hung_up = peer && !apus_ctl_shm_is_there(peer);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(held); i++)
		close(held[i]);
	unlock_both();
	assert_true(is_hung_up);
	expect_shared_match();
}

/* Descriptors run out between our HELLO and its answer; then somebody else calls. */
static void test_a_link_leaves_the_spare(void **state)
{
	struct apus_ctl_shm_peer *peer;
	int why, caller, held[64];
	bool is_linked, is_deaf;

	(void)state;
	route_open(&pair, ROUTE_SHM, 11, NULL);
	lock_both();
	apus_ctl_shm_serve_all(pair.w);
	apus_ctl_shm_serve_all(pair.r);
	peer = apus_ctl_shm_peer_of(pair.w, &pair.r->prefix, &why);
	apus_ctl_shm_serve_all(pair.r);
	caller = apus_shm_connect(pair.w->shm->directory, pair.w->shm->name);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(held); i++)
		held[i] = dup(caller);
	serve_in_want(pair.w, false);
	serve_in_want(pair.w, false);
	is_linked = peer && peer->greeted;
	is_deaf = pair.w->shm->is_deaf;
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(held); i++)
		close(held[i]);
	close(caller);
	unlock_both();
	assert_true(is_linked);
	assert_false(is_deaf);
	expect_shared_match();
}

/* The reader's side gets an offer too early and without descriptors; the writer's is hung up on. */
static void test_fallbacks_count_once(void **state)
{
	struct apus_ctl_shm_message early = {.reader = apus_reader_guid(reader)};

	(void)state;
	lock_both();
	apus_ctl_shm_on_offer(pair.r, pair.r->shm->peers, &early, &(struct apus_shm_message){0});
	pair.w->shm->routes->out.failed = true;
	(void)apus_ctl_domain_shm_turn(pair.w, apus_mono_now());
	(void)apus_ctl_domain_settle(pair.w);
	pair.w->shm->peers->greeted = false;
	shutdown(pair.w->shm->peers->out, SHUT_RDWR);
	(void)apus_ctl_domain_shm_turn(pair.w, apus_mono_add(apus_mono_now(), 2 * SEC));
	unlock_both();
	assert_int_equal(apus_counter_get(&pair.w->shm_status->counters.by_unreachable), 1);
	assert_int_equal(apus_counter_get(&pair.r->shm_status->counters.by_memory), 0);
}

/* The count stands in for that many processes. */
static void test_one_peer_too_many(void **state)
{
	(void)state;
	route_open(&pair, ROUTE_SHM, 11, NULL);
	lock_both();
	pair.r->shm->bitmap_counts[0] = APUS_DP_BITMAPS_MAX;
	unlock_both();
	match_on("Crowded");
	await_flow();
	assert_int_equal(shared_matches(pair.r), 0);
	assert_int_equal(apus_counter_get(&pair.r->shm_status->counters.by_matches), 1);
	lock_both();
	pair.r->shm->bitmap_counts[0]--;
	unlock_both();
	expect_shared_match();
}

/* --- what a match does not wait for ----------------------------------------------------------- */

static void test_lone_record_is_not_held(void **state)
{
	struct apus_reader_options o = {.size = sizeof(o), .topic = "Lone", .type = &block_type};
	const struct apus_dp_writer *w = pair.r->builtin->pairs[APUS_CTL_SUBSCRIPTIONS].writer;
	apus_seq held;

	(void)state;
	assert_int_equal(apus_reader_new(pair.r, &o, &reader), 0);
	apus_dp_worker_take_turn(pair.r->control);
	held = w->seq.last - w->seq.sent;
	apus_dp_worker_end_turn(pair.r->control);
	assert_int_equal(held, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_partitions_flip, set_up, tear_down),
		cmocka_unit_test_prestate_setup_teardown(test_partitions_flip, set_up, tear_down,
							 "1"),
		cmocka_unit_test_setup_teardown(test_broken_ring_is_replaced, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_writer_has_no_name, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_displaced_is_lost, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_writer_leaves_a_full_ring, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_bell_blocks_nobody, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_lone_record_is_not_held, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_no_descriptors_for_offer, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_no_descriptor_for_accept, set_up, tear_down),
		cmocka_unit_test_teardown(test_no_descriptor_for_hello, tear_down),
		cmocka_unit_test_teardown(test_no_descriptor_to_listen, tear_down),
		cmocka_unit_test_teardown(test_no_descriptor_at_all, tear_down),
		cmocka_unit_test_teardown(test_a_link_leaves_the_spare, tear_down),
		cmocka_unit_test_teardown(test_one_peer_too_many, tear_down),
		cmocka_unit_test_setup_teardown(test_fallbacks_count_once, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
