/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: header prediction, flows, apus_ip_send_again() and apus_ip_prepare() do what the long ways
 * do.
 * Method: two equal engines get the same frames and datagrams; only one takes the short way.
 */
#include <stdarg.h>
#include <setjmp.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "apus/core.h"
#include "dataplane/io/ip/flow.h"
#include "tests/dataplane/io/ip/link.h"

static const struct apus_mono now = {1};

static void create_two(const struct apus_ip_config *c, struct apus_ip *ip[2])
{
	for (int i = 0; i < 2; i++)
		assert_int_equal(apus_ip_create(c, NULL, 0, &ip[i]), 0);
}

static void compare_and_destroy(struct apus_ip *ip[2])
{
	for (enum apus_ip_count c = 0; c < APUS_IP_COUNT_MAX; c++)
		assert_int_equal(apus_ip_count_get(ip[0], c), apus_ip_count_get(ip[1], c));
	apus_ip_destroy(ip[0]);
	apus_ip_destroy(ip[1]);
}

/* The first engine has just heard this sender, the second another. */
static void judge(struct apus_ip *ip[2], const uint8_t *frame, uint32_t bytes)
{
	enum apus_ip_verdict verdict[2];
	struct apus_ip_datagram d[2];
	uint8_t before[64];

	memset(d, 0, sizeof(d));
	for (int i = 0; i < 2; i++) {
		uint32_t length = link_udp4(i ? 77 : 2, 1, 7411, 7411, "x", 1, before);

		assert_int_equal(apus_ip_input(ip[i], before, length, 0, now, &d[i]), APUS_IP_UDP);
		verdict[i] = apus_ip_input(ip[i], frame, bytes, 0, now, &d[i]);
	}
	assert_int_equal(verdict[0], verdict[1]);
	if (verdict[0] == APUS_IP_UDP)
		assert_memory_equal(&d[0], &d[1], sizeof(d[0]));
}

static void mend_checksum(uint8_t *frame)
{
	apus_ip_put16(frame + 24, 0);
	apus_ip_put16(frame + 24, link_checksum(0, frame + 14, 20));
}

/* Every value of every byte, with the header's checksum wrong and right; every length. */
static void predicted_frames_are_judged_alike(void **state)
{
	struct apus_ip_config c = link_config(1);
	struct apus_ip *ip[2];
	uint8_t frame[2000] = {0};

	(void)state;
	create_two(&c, ip);
	for (uint32_t i = 0; i < 47 * 256; i++) {
		uint32_t bytes = link_udp4(2, 1, 7411, 7411, "swift", 5, frame);

		judge(ip, frame, i % bytes);
		frame[i / 256] = (uint8_t)i;
		judge(ip, frame, bytes);
		mend_checksum(frame);
		judge(ip, frame, bytes);
		judge(ip, frame, sizeof(frame));
	}
	compare_and_destroy(ip);
}

/* How many of the frames that differ from a learnt one in one byte repeat its flow. */
static uint32_t count_repeats(struct apus_ip *ip, const uint8_t *learnt, uint32_t bytes,
			      uint32_t flags)
{
	struct apus_ip_datagram first, d;
	struct apus_ip_flow flow = {0};
	uint32_t count = 0;
	uint8_t frame[64];

	assert_int_equal(apus_ip_input(ip, learnt, bytes, flags, now, &first), APUS_IP_UDP);
	if (!apus_ip_flow_learn(&flow, learnt, bytes, flags, &first))
		return 0;
	assert_false(apus_ip_flow_repeats(&flow, learnt, bytes - 1));
	for (uint32_t i = 0; i < bytes * 512; i++) {
		memcpy(frame, learnt, bytes);
		frame[i / 512] = (uint8_t)i;
		if (i & 256)
			mend_checksum(frame);
		if (memcmp(frame, learnt, bytes) == 0 || !apus_ip_flow_repeats(&flow, frame, bytes))
			continue;
		assert_int_equal(apus_ip_input(ip, frame, bytes, flags, now, &d), APUS_IP_UDP);
		assert_int_equal(d.payload_bytes, flow.payload_bytes);
		assert_memory_equal(&d.from, &first.from, sizeof(d.from));
		assert_memory_equal(&d.to, &first.to, sizeof(d.to));
		count++;
	}
	return count;
}

static void what_repeats_a_flow_is_a_datagram_of_it(void **state)
{
	struct apus_ip_config c = link_config(1);
	struct apus_ip *ip;
	uint8_t frame[64];
	uint32_t bytes = link_udp4(2, 1, 7411, 7413, "swift", 5, frame), ids;

	(void)state;
	assert_int_equal(apus_ip_create(&c, NULL, 0, &ip), 0);
	ids = count_repeats(ip, frame, bytes, 0); /* the sum is wrong after any other change */
	assert_in_range(ids, 255, 2 * 255);
	apus_ip_put16(frame + APUS_IP_FLOW_UDP_SUM, 0);
	assert_int_equal(count_repeats(ip, frame, bytes, 0), ids + 5 * 2 * 255);
	assert_int_equal(count_repeats(ip, frame, bytes, APUS_IP_RX_UDP_CHECKSUM_GOOD),
			 ids + (5 + 2) * 2 * 255);
	apus_ip_destroy(ip);
}

static void a_partial_checksum_begins_no_flow(void **state)
{
	struct apus_ip_config c = link_config(1);
	struct apus_ip *ip;
	uint8_t frame[64];
	uint32_t bytes = link_udp4(2, 1, 7411, 7413, "swift", 5, frame);

	(void)state;
	c.accept_partial_checksums = true;
	assert_int_equal(apus_ip_create(&c, NULL, 0, &ip), 0);
	apus_ip_store16(frame + APUS_IP_FLOW_UDP_SUM,
			apus_ip_fold(apus_ip_pseudo(frame + APUS_IP_FLOW_ADDRESSES, 4,
						    frame[APUS_IP_FLOW_PROTOCOL],
						    APUS_IP_FLOW_UDP_BYTES + 5)));
	assert_int_equal(count_repeats(ip, frame, bytes, 0), 0);
	apus_ip_destroy(ip);
}

/* Leaves the engine a rest that begins and ends at all kinds of places, or none. */
static void complete(struct apus_ip *ip, const struct apus_ip_prepared *prepared, uint8_t *to,
		     const uint8_t *payload)
{
	uint32_t bytes = prepared->frame.payload_bytes;
	uint32_t offset = bytes % 47 * 2, behind = bytes % 5 * 16;
	uint32_t rest_bytes =
		bytes % 7 && bytes >= offset + behind ? (bytes - offset - behind) & ~3u : 0;
	uint64_t sum;

	memcpy(to, payload, bytes);
	memset(to + offset, 0, rest_bytes);
	sum = apus_ip_sum(0, to, bytes);

	memset(to + offset, 0xa5, rest_bytes);
	apus_ip_complete(ip, prepared, to, payload + offset, offset, rest_bytes, sum);
}

static void send_both_ways(struct apus_ip *ip[2], uint8_t host, uint32_t bytes, bool is_short)
{
	static uint8_t payload[1600];
	struct apus_ip_endpoint to = link_v4(10, 0, 0, host, 7400);
	struct iovec part = {payload, bytes};
	uint8_t frame[2][1700];
	struct apus_ip_frame f[2];
	struct apus_ip_prepared prepared;
	struct apus_ip_send send;

	memset(frame, 0xa5, sizeof(frame)); /* what lies behind a payload is not summed */
	for (uint32_t i = 0; i < bytes; i++)
		payload[i] = (uint8_t)(i * i / 7 + bytes);
	if (bytes % 3 && apus_ip_prepare(ip[0], &to, 7411, part.iov_len, &prepared)) {
		f[0] = prepared.frame;
		apus_ip_stamp(ip[0], &prepared, now, frame[0]);
		complete(ip[0], &prepared, frame[0] + f[0].header_bytes, payload);
		assert_true(is_short);
	} else {
		assert_int_equal(apus_ip_send_again(ip[0], &to, 7411, &part, now, frame[0], f),
				 is_short);
	}
	for (int i = is_short; i < 2; i++) {
		assert_int_equal(apus_ip_send_begin(ip[i], &to, 7411, &part, 1, now, &send), 0);
		assert_true(apus_ip_send_next(ip[i], &send, frame[i], &f[i]));
		memcpy(frame[i] + f[i].header_bytes, payload, f[i].payload_bytes);
	}
	assert_int_equal(f[0].flags, f[1].flags);
	assert_memory_equal(frame[0], frame[1], f[1].header_bytes + f[1].payload_bytes);
	assert_int_equal(frame[0][5], host);
}

static void frames_sent_again_are_alike(void **state)
{
	(void)state;
	for (int kind = 0; kind < 6; kind++) {
		struct apus_ip_config c = link_config(1);
		struct apus_ip *ip[2];

		c.udp_checksum = (enum apus_ip_udp_checksum)(kind % 3);
		c.vlan_id = kind < 3 ? 0 : 7;
		create_two(&c, ip);
		for (uint8_t host = 2; host <= 3; host++) {
			struct apus_ip_endpoint e = link_v4(10, 0, 0, host, 0);

			for (int i = 0; i < 2; i++)
				apus_ip_neighbour_set(ip[i], &e, (uint8_t[]){2, 0, 0, 0, 0, host});
			send_both_ways(ip, host, 10, false);
			for (uint32_t bytes = 0; bytes <= 1473; bytes++)
				send_both_ways(ip, host, bytes, bytes <= 1472);
		}
		compare_and_destroy(ip);
	}
}

/* At each alignment, of bytes that carry at every step and of others. */
static void sums_are_those_of_the_plain_way(void **state)
{
	static uint8_t bytes[2][65536 + 8];

	(void)state;
	for (uint32_t i = 0; i < sizeof(bytes[0]); i++) {
		bytes[0][i] = 0xff;
		bytes[1][i] = (uint8_t)(i * i / 7);
	}
	for (uint32_t count = 0; count <= 65536; count += count < 2048 ? 1 : 3968) {
		for (int k = 0; k < 2; k++) {
			const uint8_t *p = bytes[k] + count % 7;

			assert_int_equal(be16toh(apus_ip_checksum(p, count)),
					 link_checksum(0, p, count));
			assert_int_equal(apus_ip_sum_blocks_wide(p, count / 64),
					 apus_ip_sum_blocks_narrow(p, count / 64));
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(predicted_frames_are_judged_alike),
		cmocka_unit_test(what_repeats_a_flow_is_a_datagram_of_it),
		cmocka_unit_test(a_partial_checksum_begins_no_flow),
		cmocka_unit_test(frames_sent_again_are_alike),
		cmocka_unit_test(sums_are_those_of_the_plain_way),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
