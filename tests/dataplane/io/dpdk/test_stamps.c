/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a NIC's stamp becomes the right time on the host, on a port, on a socket and behind the daemon,
 * and a stamp that cannot be trusted is not called the NIC's.
 *
 * Method: the code under test is compiled into this program, which supplies the host's clocks, the
 * NIC's clock and the frames. No real time passes.
 */
#define ALLOW_EXPERIMENTAL_API
#include "dataplane/io/dpdk/port.h"
#include "dataplane/io/relay/stamp.h"
#include "dataplane/io/udp/timestamps.h"

#include <rte_ethdev.h>
#include <rte_mbuf_dyn.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define FLAG (UINT64_C(1) << 30)
#define US   APUS_NS_PER_US
#define MS   APUS_NS_PER_MS

static int64_t now_ns = 1000 * APUS_NS_PER_SEC;
static struct apus_dp_port port = {.nic.lock = PTHREAD_MUTEX_INITIALIZER};
static struct apus_dpdk_queue queue;
static struct rte_mbuf frame;
static struct nic {
	double ticks_per_ns;
	uint64_t origin;
	bool is_readable, has_frame;
} nic;

int clock_gettime(clockid_t, struct timespec *tp)
{
	*tp = (struct timespec){now_ns / APUS_NS_PER_SEC, now_ns % APUS_NS_PER_SEC};
	return 0;
}

static uint64_t ticks_at(int64_t ns)
{
	return nic.origin + (uint64_t)((double)ns * nic.ticks_per_ns);
}

int rte_eth_read_clock(uint16_t, uint64_t *clock)
{
	*clock = nic.is_readable ? ticks_at(now_ns) : 0;
	return nic.is_readable ? 0 : -ENOTSUP;
}

int rte_mbuf_dyn_rx_timestamp_register(int *field_offset, uint64_t *rx_flag)
{
	*field_offset = offsetof(struct rte_mbuf, dynfield1[1]);
	*rx_flag = FLAG;
	return 0;
}

static int plain_rx(struct apus_dp_queue *, int, struct apus_dp_rx *out)
{
	queue.now.ns = now_ns;
	*out = (struct apus_dp_rx){0};
	return nic.has_frame;
}

static void open_queue(enum apus_dp_timestamps source)
{
	static const struct apus_dp_queue_ops ops = {.rx = plain_rx};
	static struct apus_dpdk_hold hold = {.frame = &frame};

	port.device.is_started = port.device.wants_nic_times = true;
	queue = (struct apus_dpdk_queue){.q.ops = &ops, .port = &port, .held = &hold};
	apus_dpdk_stamps_attach(&queue, source);
}

/* An empty poll; then a frame arrives, and waits so long for the next poll. */
static struct apus_dp_rx receive(int64_t wait_ns)
{
	const uint64_t ticks = ticks_at(now_ns);
	struct apus_dp_rx rx;

	nic.has_frame = false;
	apus_dp_queue_rx(&queue.q, 1, &rx);
	memcpy(&frame.dynfield1[1], &ticks, sizeof(ticks));
	frame.ol_flags = FLAG;
	now_ns += wait_ns;
	nic.has_frame = true;
	assert_int_equal(apus_dp_queue_rx(&queue.q, 1, &rx), 1);
	return rx;
}

static void expect_time(struct apus_dp_rx rx, enum apus_dp_timestamps clock, int64_t age_ns,
			int64_t error_ns)
{
	assert_int_equal(rx.clock, clock);
	assert_in_range(rx.received_ns, now_ns - age_ns - error_ns, now_ns - age_ns + error_ns);
}

static void follow_clock(int64_t error_ns)
{
	open_queue(APUS_DP_TIMESTAMPS_NIC);
	for (int jump = 0; jump < 3; jump++) {
		expect_time(receive(US), APUS_DP_TIMESTAMPS_OFF, 0, 0);
		for (int i = 0; i < 10000; i++, now_ns += MS)
			receive(US + i % 13 * US);
		expect_time(receive(30 * MS), APUS_DP_TIMESTAMPS_NIC, 30 * MS, error_ns);
		nic.origin += (uint64_t)(jump ? -37 * APUS_NS_PER_SEC : APUS_NS_PER_SEC);
	}
}

/* As on mlx5. The ticks wrap around during the test. */
static void a_readable_clock_of_any_rate(void **)
{
	nic = (struct nic){0.15625, .is_readable = true};
	nic.origin -= ticks_at(now_ns + 9 * APUS_NS_PER_SEC);
	follow_clock(20);
}

/* As on ice and iavf, and then as on an isolated mlx5 port. */
static void an_unreadable_clock_that_drifts(void **)
{
	nic = (struct nic){1.00005, 12345};
	follow_clock(US + 20);
	nic = (struct nic){0.15625};
	follow_clock(US + 20);
}

static void rare_polls_do_not_calibrate(void **)
{
	nic = (struct nic){1};
	open_queue(APUS_DP_TIMESTAMPS_NIC);
	for (int i = 0; i < 1000; i++)
		expect_time(receive(MS), APUS_DP_TIMESTAMPS_OFF, 0, 0);
}

static void off_leaves_the_queue_alone(void **)
{
	open_queue(APUS_DP_TIMESTAMPS_OFF);
	assert_true(queue.q.ops->rx == plain_rx && !queue.q.has_timestamps);
}

/* The kernel stamped the datagram 100 us ago. */
static struct apus_dp_rx from_socket(struct timespec nic_time)
{
	const struct timespec times[3] = {{5000, 400 * US}, {0}, nic_time};
	alignas(struct cmsghdr) uint8_t control[APUS_DP_TIMESTAMP_BYTES];
	const struct cmsghdr header = {CMSG_LEN(sizeof(times)), SOL_SOCKET, SCM_TIMESTAMPING};
	struct apus_dp_rx rx;

	now_ns = 5000 * APUS_NS_PER_SEC + 500 * US;
	memcpy(mempcpy(control, &header, sizeof(header)), times, sizeof(times));
	apus_dp_udp_timestamp(
		&(struct msghdr){.msg_control = control, .msg_controllen = sizeof(control)}, &rx);
	return rx;
}

static void a_socket_needs_a_synchronised_clock(void **)
{
	expect_time(from_socket((struct timespec){5037, 390 * US}), APUS_DP_TIMESTAMPS_NIC,
		    110 * US, 0);
	expect_time(from_socket((struct timespec){77, 390 * US}), APUS_DP_TIMESTAMPS_KERNEL,
		    100 * US, 0);
	expect_time(from_socket((struct timespec){0}), APUS_DP_TIMESTAMPS_KERNEL, 100 * US, 0);
}

static void the_daemon_passes_times_on(void **)
{
	const struct apus_dp_addr from = apus_dp_addr_v4((uint8_t[]){10, 0, 0, 1}, 7);
	struct apus_shm_packet packet = {.mark = 1};
	struct apus_dp_rx rx;

	now_ns = (INT64_C(3) << 45) + 5; /* the bits in the ring have just wrapped around */
	apus_dp_relay_put_addr(&packet, &from);
	apus_dp_relay_get_stamp(&packet, apus_mono_now(), &rx);
	assert_int_equal(rx.received_ns, 0);
	apus_dp_relay_put_stamp(&packet, &(struct apus_dp_rx){.clock = APUS_DP_TIMESTAMPS_NIC,
							      .received_ns = now_ns - MS});
	apus_dp_relay_get_stamp(&packet, apus_mono_now(), &rx);
	expect_time(rx, APUS_DP_TIMESTAMPS_NIC, MS, 0);
	apus_dp_relay_get_addr(&packet, &rx.from);
	assert_true(apus_dp_addr_equal(&rx.from, &from));
	assert_int_equal(packet.mark & (APUS_DP_RELAY_TRUNCATED | UINT8_MAX), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_readable_clock_of_any_rate),
		cmocka_unit_test(an_unreadable_clock_that_drifts),
		cmocka_unit_test(rare_polls_do_not_calibrate),
		cmocka_unit_test(off_leaves_the_queue_alone),
		cmocka_unit_test(a_socket_needs_a_synchronised_clock),
		cmocka_unit_test(the_daemon_passes_times_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
