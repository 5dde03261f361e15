/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a slot that a driver has been given stays as it is until the driver frees the frame,
 * however late that is and whatever becomes of the writer; and the writer never waits for it.
 * Method: a best-effort writer, which forgets a sample at once, on AF_PACKET; its reader behind the
 * kernel at the other end of a veth. A transmit callback plays a card: it keeps attached buffers
 * with a copy of their bytes, and compares when it lets go. Exit 77 without a network namespace.
 */
#include <apus/apus.h>

#include <rte_ethdev.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define PATIENCE_NS  20000000000
#define QUOTA        4
#define KEPT_MAX     64
#define BYTES_MAX    8000
#define THREE_FRAMES (3 * 1344 - 12)

static const char *library;
static struct apus_participant *ours, *theirs;
static struct apus_writer *writer;
static struct apus_reader *reader;

/* Only the test's thread sends attached frames, so the card is touched by no other. */
static struct {
	struct {
		struct rte_mbuf *buffer;
		uint32_t number;
		uint8_t bytes[1500];
	} kept[KEPT_MAX];
	uint32_t first, end;
	uint32_t frames; /* so far */
	uint32_t depth;  /* it keeps a frame until so many have followed */
	uint32_t changed;
	const void *last;
} card;
static _Thread_local bool is_test_thread;

static void let_go(void)
{
	for (; card.first != card.end; card.first++) {
		struct rte_mbuf *m = card.kept[card.first % KEPT_MAX].buffer;

		if (card.frames - card.kept[card.first % KEPT_MAX].number < card.depth)
			return;
		card.changed += memcmp(m->buf_addr, card.kept[card.first % KEPT_MAX].bytes,
				       m->data_len) != 0;
		rte_pktmbuf_free_seg(m);
	}
}

static uint16_t on_burst(uint16_t port, uint16_t queue, struct rte_mbuf **frames, uint16_t n,
			 void *user)
{
	(void)port, (void)queue, (void)user;
	for (uint16_t i = 0; i < n && is_test_thread; i++) {
		struct rte_mbuf *m = frames[i]->next;

		card.frames++;
		if (m) {
			card.kept[card.end % KEPT_MAX].number = card.frames;
			assert_true((uintptr_t)m->buf_addr % getpagesize() + m->data_len <=
				    (size_t)getpagesize());
			rte_mbuf_refcnt_update(m, 1);
			memcpy(card.kept[card.end % KEPT_MAX].bytes, m->buf_addr, m->data_len);
			card.kept[card.end++ % KEPT_MAX].buffer = m;
			card.last = m->buf_addr;
		}
		let_go();
	}
	return n;
}

static struct apus_participant *join(const char *const settings[][2])
{
	struct apus_config *config = apus_config_create();
	struct apus_participant *p = NULL;
	char why[256] = "";

	assert_int_equal(apus_config_set(config, "shm", "off", NULL, 0), 0);
	for (; (*settings)[0]; settings++)
		assert_int_equal(apus_config_set(config, (*settings)[0], (*settings)[1], NULL, 0),
				 0);
	if (apus_participant_create(config, &p, why, sizeof(why)) != 0)
		fail_msg("%s", why);
	apus_config_destroy(config);
	return p;
}

static void limit(struct apus_qos *qos)
{
	qos->reliability = APUS_BEST_EFFORT;
	qos->max_samples = qos->max_samples_per_instance = qos->max_instances = 1;
	qos->max_sample_bytes = BYTES_MAX + 12;
}

/* True if a sample, which is like none before it, has arrived in time. It must be whole. */
static bool passes(uint32_t bytes, int64_t patience_ns)
{
	static uint8_t data[BYTES_MAX], serial;
	struct apus_sample s;

	serial++;
	for (uint32_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(i * 31 + i / 251 + serial);
	assert_int_equal(apus_write(writer, &(struct apus_blob){1, {bytes, bytes, data}}), 0);
	while (apus_reader_wait(reader, patience_ns) == 0 && apus_take(reader, &s, 1, NULL) == 1) {
		bool is_it = s.info.valid_data && ((const uint8_t *)s.payload)[12] == serial;

		if (is_it)
			assert_memory_equal((const uint8_t *)s.payload + 12, data, bytes);
		apus_return(reader, &s, 1);
		if (is_it)
			return true;
	}
	return false;
}

/* Returns how many frames were attached. One that meets control at the port is copied instead. */
static uint32_t stream(uint32_t count, uint32_t bytes)
{
	uint32_t before = card.end;

	while (count--)
		assert_true(passes(bytes, PATIENCE_NS));
	return card.end - before;
}

static int open_writer(void **state)
{
	struct apus_qos qos;
	const struct apus_writer_options options = {
		.size = sizeof(options), .topic = "Blobs", .type = &apus_blob_type, .qos = &qos};

	(void)state;
	apus_qos_writer_default(&qos);
	limit(&qos);
	assert_int_equal(apus_writer_new(ours, &options, &writer), 0);
	assert_int_equal(apus_writer_wait_matched(writer, 1, PATIENCE_NS), 0);
	for (int i = 0; !passes(1, PATIENCE_NS / 1000); i++)
		assert_true(i < 1000);
	return 0;
}

static int close_writer(void **state)
{
	(void)state;
	for (card.depth = 0; card.first != card.end;)
		stream(1, 1);
	apus_writer_destroy(writer);
	return card.changed == 0 ? 0 : -1;
}

static void find_copied(const struct apus_stat *stat, void *user)
{
	if (strcmp(stat->name, "writer.not_attached") == 0)
		*(uint64_t *)user = stat->value;
}

static uint64_t copied(void)
{
	uint64_t count = UINT64_MAX;

	apus_visit_writer_stats(writer, find_copied, &count);
	return count;
}

static void only_large_samples_are_attached(void **state)
{
	(void)state;
	assert_int_equal(stream(10, 2048 - 12), 0);
	assert_in_range(stream(100, 2048), 1, 100); /* the second fragment is short */
	for (uint32_t bytes = THREE_FRAMES - 400; bytes < THREE_FRAMES + 9; bytes++)
		stream(1, bytes);
}

static void a_late_driver_reads_what_was_written(void **state)
{
	(void)state;
	card.depth = 3 * (QUOTA - 1);
	assert_in_range(stream(1000, THREE_FRAMES), 1500, 3000); /* more than the pool has */
}

static void a_driver_that_frees_nothing_gets_copies(void **state)
{
	(void)state;
	card.depth = UINT32_MAX;
	assert_in_range(stream(100, THREE_FRAMES), 1, 3 * QUOTA);
	assert_true(copied() > 0);
	card.depth = 0;
	assert_true(stream(100, THREE_FRAMES) > 0);
}

static bool is_mapped(const void *at)
{
	return msync(RTE_PTR_ALIGN_FLOOR((void *)(uintptr_t)at, getpagesize()), 1, MS_ASYNC) == 0;
}

static void frames_outlive_their_writer(void **state)
{
	card.depth = UINT32_MAX;
	assert_true(stream(100, THREE_FRAMES) > 0);
	apus_writer_destroy(writer);
	open_writer(state);
	assert_true(is_mapped(card.last));
	assert_int_equal(close_writer(state), 0);
	assert_false(is_mapped(card.last));
}

static int set_up(void **state)
{
	struct apus_qos qos;
	const struct apus_reader_options options = {
		.size = sizeof(options), .topic = "Blobs", .type = &apus_blob_type, .qos = &qos};

	(void)state;
	assert_int_equal(
		system("ip link add va up type veth peer name vb && ip link set va arp off && "
		       "ip addr add 10.9.0.2/24 dev vb && ip link set vb up"),
		0);
	ours = join((const char *const[][2]){{"transport", "dpdk"},
					     {"dpdk.library", library},
					     {"dpdk.port", "net_af_packet0,iface=va"},
					     {"dpdk.address", "10.9.0.1/24"},
					     {"dpdk.partial_checksums", "accept"},
					     {"dpdk.attached_slots", RTE_STR(QUOTA)},
					     {"worker.mode", "driven"},
					     {0}});
	theirs = join(
		(const char *const[][2]){{"interfaces", "vb"}, {"socket.segment", "off"}, {0}});
	assert_non_null(rte_eth_add_tx_callback(0, 0, on_burst, NULL));
	apus_qos_reader_default(&qos);
	limit(&qos);
	return apus_reader_new(theirs, &options, &reader);
}

static int tear_down(void **state)
{
	(void)state;
	apus_participant_destroy(theirs);
	apus_participant_destroy(ours);
	return 0;
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_large_samples_are_attached, open_writer,
						close_writer),
		cmocka_unit_test_setup_teardown(a_late_driver_reads_what_was_written, open_writer,
						close_writer),
		cmocka_unit_test_setup_teardown(a_driver_that_frees_nothing_gets_copies,
						open_writer, close_writer),
		cmocka_unit_test_setup(frames_outlive_their_writer, open_writer),
	};

	if (argc < 2 || unshare(CLONE_NEWNET) != 0)
		return 77;
	library = argv[1];
	is_test_thread = true;
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
