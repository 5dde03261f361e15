/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a write returns the sequence number that readers see, and its related identity arrives.
 * Method: driven participants on every route, with samples of every size around one datagram.
 */
#include "tests/api/support/tick_type.h"

#define DOMAIN 5

static const struct apus_guid other = {{1, 2, 3, [15] = 4}};

static struct apus_sample_info next_info(const struct route_pair *p, struct apus_reader *r)
{
	const int64_t end = route_now() + 20 * SEC;
	struct apus_sample_info info;
	struct apus_sample s;

	while (apus_take(r, &s, 1, NULL) != 1) {
		assert_true(route_now() < end);
		route_poll(p);
	}
	info = s.info;
	apus_return(r, &s, 1);
	return info;
}

static void identities_arrive_on_every_route(void **)
{
	static const uint8_t payload[] = {0, 1, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0};
	const struct apus_write_options unknown = {.related = {other, APUS_SEQ_UNKNOWN}};
	const struct apus_write_options known = {.related = {other, 7}, .has_source_time = true};
	const struct tick tick = {1, 2};

	for (enum route route = 0; route < ROUTES; route++) {
		struct apus_sample_info info;
		struct route_pair p;
		struct apus_writer *w;
		struct apus_reader *r;

		route_open(&p, route, DOMAIN, NULL);
		w = tick_writer(&p, "identity", true);
		r = tick_reader(&p, "identity", true, 0);
		route_match(&p, w, 1, r, 1);
		assert_int_equal(apus_write_with(w, &tick, NULL), 1);
		assert_int_equal(apus_write_with(w, &tick, &unknown), 2);
		assert_int_equal(apus_write_cdr_with(w, payload, sizeof(payload), &known), 3);
		assert_int_equal(next_info(&p, r).related_seq, 0);
		info = next_info(&p, r);
		assert_int_equal(info.seq, 2);
		assert_int_equal(info.related_seq, APUS_SEQ_UNKNOWN);
		assert_memory_equal(&info.related_writer, &other, sizeof(other));
		info = next_info(&p, r);
		assert_int_equal(info.related_seq, 7);
		assert_int_equal(info.source_time_ns, 0);

		assert_int_equal(
			apus_write_with(w, &tick,
					&(struct apus_write_options){.related = {other, -1}}),
			APUS_EINVAL);
		assert_int_equal(apus_write_with(w, &tick,
						 &(struct apus_write_options){
							 .related.seq = APUS_SEQ_UNKNOWN}),
				 APUS_EINVAL);
		assert_int_equal(
			apus_write_with(w, &tick,
					&(struct apus_write_options){.kind = APUS_DISPOSE}),
			4);
		assert_int_equal(next_info(&p, r).instance_state, APUS_STATE_DISPOSED);
		route_close(&p);
	}
}

/* Both parameters of the identity must fit beside the largest payload of a datagram. */
static void identities_fit_beside_any_payload(void **)
{
	static const char *const settings[] = {"fragment.bytes", "1024", NULL};
	static uint8_t payload[70000];
	const struct apus_write_options options = {.related = {other, 7}};
	static const uint32_t starts[] = {800, 1200, 63800};

	for (int i = 0; i < 3; i++) {
		struct route_pair p;
		struct apus_writer *w;
		struct apus_reader *r;
		struct apus_qos q;
		struct apus_writer_options wo = {sizeof(wo), "sizes", &apus_shape_extended_type,
						 .qos = &q};
		struct apus_reader_options ro = {sizeof(ro), "sizes", &apus_shape_extended_type,
						 .qos = &q};

		route_open(&p, ROUTE_UDP, DOMAIN, i ? NULL : settings);
		apus_qos_writer_default(&q);
		q.max_sample_bytes = sizeof(payload);
		assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
		apus_qos_reader_default(&q);
		q.reliability = APUS_RELIABLE;
		q.max_sample_bytes = sizeof(payload);
		assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
		route_match(&p, w, 1, r, 1);
		for (uint32_t bytes = starts[i]; bytes < starts[i] + 400; bytes += 4) {
			const struct apus_shape_extended shape = {
				.additional_payload_size = {.data = payload, .length = bytes}};

			assert_true(apus_write_with(w, &shape, &options) > 0);
			assert_int_equal(next_info(&p, r).related_seq, 7);
		}
		route_close(&p);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(identities_arrive_on_every_route),
		cmocka_unit_test(identities_fit_beside_any_payload),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
