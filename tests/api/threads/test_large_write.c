/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a thread that serialises a large sample does not hold up the other writers of its worker. A second write to
 * the same writer waits for it, and does not fail for want of a slot. A write that another overtakes gets no older
 * source time.
 * Method: an encoder stays in its callback until another thread has done its part.
 */
#include "tests/api/threads/pair.h"

#include <apus/identity.h>

#define IMAGE_BYTES (2u << 20)

static struct pair state;
static struct apus_writer *camera;
static pthread_t other;
static int other_result;

/* A Blob with one key, whose data is all zeros. */
static void put_image(void *payload_out)
{
	const uint32_t words[] = {1, IMAGE_BYTES - 12};

	memset(payload_out, 0, IMAGE_BYTES);
	((uint8_t *)payload_out)[1] = 1;
	memcpy((uint8_t *)payload_out + 4, words, sizeof(words));
}

static void *write_state(void *unused)
{
	other_result = pair_write(&state, 7);
	return unused;
}

static void *write_image(void *unused)
{
	static uint8_t pixels[IMAGE_BYTES - 12];

	other_result = apus_write(camera, &(struct apus_blob){1, {sizeof(pixels), 0, pixels}});
	return unused;
}

static void encode_beside_state(const struct apus_encoder *, void *payload_out)
{
	assert_false(apus_biased_lock_is_held(&camera->worker->turn.lock));
	assert_int_equal(pthread_create(&other, NULL, write_state, NULL), 0);
	assert_int_equal(pthread_join(other, NULL), 0);
	put_image(payload_out);
}

static void encode_beside_image(const struct apus_encoder *, void *payload_out)
{
	const int64_t end = route_now() + PATIENCE_NS;

	assert_int_equal(pthread_create(&other, NULL, write_image, NULL), 0);
	while (!apus_lock_waiters(&camera->fill_lock) && route_now() < end)
		usleep(200);
	assert_int_equal(apus_lock_waiters(&camera->fill_lock), 1);
	put_image(payload_out);
}

static void *write_thumbnail(void *unused)
{
	other_result = apus_write(camera, &(struct apus_blob){1});
	return unused;
}

static void encode_beside_thumbnail(const struct apus_encoder *, void *payload_out)
{
	assert_int_equal(pthread_create(&other, NULL, write_thumbnail, NULL), 0);
	assert_int_equal(pthread_join(other, NULL), 0);
	put_image(payload_out);
}

static void open_camera(bool declares_limits)
{
	struct apus_qos qos;
	const struct apus_writer_options o = {sizeof(o), "Images", &apus_blob_type, .qos = &qos};

	pair_open(&state, ROUTE_UDP, (const char *const[]){"worker.mode", "spawned", NULL});
	pair_match(&state);
	apus_qos_writer_default(&qos);
	qos.max_blocking_ns = 0;
	qos.destination_order = APUS_BY_SOURCE;
	if (declares_limits) {
		qos.max_sample_bytes = IMAGE_BYTES;
		qos.max_instances = qos.max_samples = qos.max_samples_per_instance = 1;
	}
	assert_int_equal(apus_writer_new(state.route.w, &o, &camera), 0);
	other_result = -1;
}

static void another_writer_goes_on(void **)
{
	const struct apus_encoder encoder = {IMAGE_BYTES, encode_beside_state};

	for (int declares_limits = 0; declares_limits < 2; declares_limits++) {
		open_camera(declares_limits);
		assert_int_equal(apus_write_encoded(camera, &encoder, NULL), 1);
		assert_int_equal(other_result, 0);
		assert_int_equal(pair_take(&state).x, 7);
		route_close(&state.route);
	}
}

static void a_second_image_waits_for_the_spare_slot(void **)
{
	const struct apus_encoder encoder = {IMAGE_BYTES, encode_beside_image};

	open_camera(true);
	write_image(NULL);
	assert_int_equal(apus_write_encoded(camera, &encoder, NULL), 2);
	assert_int_equal(pthread_join(other, NULL), 0);
	assert_int_equal(other_result, 0);
	route_close(&state.route);
}

static void an_overtaken_image_is_not_older(void **)
{
	const struct apus_encoder encoder = {IMAGE_BYTES, encode_beside_thumbnail};
	struct apus_qos qos;
	const struct apus_reader_options o = {sizeof(o), "Images", &apus_blob_type, .qos = &qos};
	struct apus_reader *reader;
	struct apus_sample sample;

	open_camera(false);
	apus_qos_reader_default(&qos);
	qos.destination_order = APUS_BY_SOURCE;
	assert_int_equal(apus_reader_new(state.route.w, &o, &reader), 0);
	write_thumbnail(NULL); /* the next small sample takes the fast path, and need not wait */
	assert_int_equal(apus_write_encoded(camera, &encoder, NULL), 3);
	assert_int_equal(apus_take(reader, &sample, 1, NULL), 1);
	assert_int_equal(sample.info.seq, 3);
	apus_return(reader, &sample, 1);
	route_close(&state.route);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_writer_goes_on),
		cmocka_unit_test(a_second_image_waits_for_the_spare_slot),
		cmocka_unit_test(an_overtaken_image_is_not_older),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
