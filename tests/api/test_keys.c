/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a key that is one number finds the same instance by the short ways of the express lane as by
 * the ordinary ones, whatever its size and the representation.
 * Method: instances whose keys differ in one byte each are written in an irregular order, over UDP
 * (the writer's spans) and through shared memory (the reader's lane); one is unregistered meanwhile.
 */
#include "tests/api/support/route_pair.h"

#define INSTANCES 9
#define SAMPLES   2000

/* Of one size whatever the key's: the rest of its eight bytes change with each sample. */
struct item {
	uint64_t number;
	uint8_t key_and_rest[8];
};

static struct route_pair p;
static struct apus_writer *w;
static struct apus_reader *r;
static struct apus_type item_type;

static void describe_item(const struct apus_type *key)
{
	static struct apus_type rest = {
		.kind = APUS_KIND_ARRAY, .align_bytes = 1, .element = &apus_type_octet};
	static struct apus_member members[3] = {
		{.name = "number", .type = &apus_type_uint64},
		{.name = "key", .offset_bytes = 8, .id = 1, .key = true},
		{.name = "rest", .type = &rest, .id = 2}};

	rest.size_bytes = rest.bound = 8 - key->size_bytes;
	members[1].type = key;
	members[2].offset_bytes = 8 + key->size_bytes;
	item_type = (struct apus_type){.name = "Item",
				       .kind = APUS_KIND_STRUCT,
				       .size_bytes = sizeof(struct item),
				       .align_bytes = 8,
				       .members = members,
				       .member_count = rest.bound ? 3 : 2,
				       .plain_xcdr1 = true,
				       .plain_xcdr2 = true};
}

/* Instance 0 has the key 0. */
static struct item item_of(uint32_t number, uint32_t instance, uint32_t key_bytes)
{
	struct item item = {.number = number};

	memset(item.key_and_rest + key_bytes, (int)number, 8 - key_bytes);
	item.key_and_rest[instance % key_bytes] = (uint8_t)instance;
	return item;
}

/* The last two: max_instances of each end; 0: as by default. */
static void open_ends(enum route route, int representation, int32_t of_writer, int32_t of_reader)
{
	struct apus_qos q;
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "Keys", .type = &item_type, .qos = &q};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "Keys", .type = &item_type, .qos = &q};

	route_open(&p, route, 9, NULL);
	apus_qos_writer_default(&q);
	if (of_writer)
		q.max_instances = of_writer;
	q.representation_count = 1;
	q.representations[0] = (int16_t)representation;
	assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
	apus_qos_reader_default(&q);
	if (of_reader)
		q.max_instances = of_reader;
	q.reliability = APUS_RELIABLE;
	assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
	route_match(&p, w, 1, r, 1);
	route_settle(&p);
}

static struct apus_sample lend(void)
{
	int64_t end = route_now() + 60 * SEC;
	struct apus_sample s;

	while (apus_take(r, &s, 1, NULL) == 0) {
		assert_true(route_now() < end);
		route_poll(&p);
	}
	return s;
}

static struct apus_sample_info take(const struct item *item)
{
	struct apus_sample s = lend();
	struct apus_sample_info info = s.info;

	if (info.valid_data)
		assert_memory_equal((const char *)s.payload + 4, item, sizeof(*item));
	assert_int_equal(apus_return(r, &s, 1), 0);
	return info;
}

static void stream(enum route route, const struct apus_type *key, int representation)
{
	apus_instance handles[INSTANCES] = {0};

	describe_item(key);
	open_ends(route, representation, 0, 0);
	for (uint32_t n = 1; n <= SAMPLES; n++) {
		uint32_t instance = n * n / 7 % INSTANCES;
		struct item item = item_of(n, instance, key->size_bytes);
		struct apus_sample_info info;

		if (n == SAMPLES / 2) {
			assert_int_equal(apus_unregister(w, &item), 0);
			assert_false(take(&item).valid_data);
			handles[instance] = APUS_INSTANCE_NONE;
		}
		assert_int_equal(apus_write(w, &item), 0);
		info = take(&item);
		assert_true(info.valid_data && info.instance_state == APUS_STATE_ALIVE);
		assert_int_equal(info.instance, apus_reader_lookup_instance(r, &item));
		for (uint32_t i = 0; i < INSTANCES && handles[instance]; i++)
			assert_int_equal(info.instance == handles[i], i == instance);
		handles[instance] = info.instance;
	}
	assert_true(route_writer_stat(w, "writer.express") > SAMPLES / 2);
	assert_true(route == ROUTE_UDP || route_reader_stat(r, "reader.express") > SAMPLES / 2);
	route_close(&p);
}

static void numbers_of_every_size_are_keys(void **state)
{
	const struct apus_type *keys[] = {&apus_type_octet, &apus_type_uint16, &apus_type_uint32,
					  &apus_type_uint64};

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		stream(ROUTE_UDP, keys[i], i % 2 ? APUS_XCDR1 : APUS_XCDR2);
		stream(ROUTE_SHM, keys[i], APUS_XCDR1);
		stream(ROUTE_SHM, keys[i], APUS_XCDR2);
	}
}

/* A late reader gets the last sample of each: the writer, too, has told them apart. */
static void the_writer_keeps_one_of_each(void **state)
{
	const struct apus_type *keys[] = {&apus_type_uint32, &apus_type_uint64};
	struct apus_qos q;
	struct apus_writer_options wo = {
		.size = sizeof(wo), .topic = "Kept", .type = &item_type, .qos = &q};
	struct apus_reader_options ro = {
		.size = sizeof(ro), .topic = "Kept", .type = &item_type, .qos = &q};

	(void)state;
	for (size_t k = 0; k < 2; k++) {
		describe_item(keys[k]);
		route_open(&p, ROUTE_UDP, 9, NULL);
		apus_qos_writer_default(&q);
		q.durability = APUS_TRANSIENT_LOCAL;
		assert_int_equal(apus_writer_new(p.w, &wo, &w), 0);
		apus_qos_reader_default(&q);
		q.reliability = APUS_RELIABLE;
		q.durability = APUS_TRANSIENT_LOCAL;
		assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
		route_match(&p, w, 1, r, 1);
		route_settle(&p);
		for (uint32_t n = 0; n < 10 * INSTANCES; n++) {
			struct item item = item_of(n, n % INSTANCES, keys[k]->size_bytes);

			assert_int_equal(apus_write(w, &item), 0);
		}
		assert_true(route_writer_stat(w, "writer.express") > 5 * INSTANCES);
		assert_int_equal(apus_reader_new(p.r, &ro, &r), 0);
		route_match(&p, w, 2, r, 1);
		for (uint32_t n = 9 * INSTANCES; n < 10 * INSTANCES; n++) {
			struct item item = item_of(n, n % INSTANCES, keys[k]->size_bytes);

			assert_true(take(&item).valid_data);
		}
		route_close(&p);
	}
}

/* So often that both ends are in their lanes and remember its instance. */
static void repeat(const struct item *item)
{
	for (int i = 0; i < 4; i++) {
		assert_int_equal(apus_write(w, item), 0);
		assert_true(take(item).valid_data);
	}
}

static void a_writer_forgets_an_instance_whose_place_is_taken(void **state)
{
	const struct item first = item_of(1, 1, 4), second = item_of(2, 2, 4);

	(void)state;
	describe_item(&apus_type_uint32);
	open_ends(ROUTE_UDP, APUS_XCDR1, 1, 0);
	repeat(&first);
	assert_int_equal(apus_unregister(w, &first), 0);
	assert_false(take(&first).valid_data);
	route_settle(&p);
	assert_int_equal(apus_write_as(w, &second, APUS_ALIVE, INT64_MIN), 0);
	assert_int_equal(apus_write(w, &first), APUS_ELIMIT);
	route_close(&p);
}

static void a_reader_sees_the_same_key_reborn(void **state)
{
	const struct item item = item_of(1, 1, 4);
	struct apus_sample_info info;

	(void)state;
	describe_item(&apus_type_uint32);
	open_ends(ROUTE_SHM, APUS_XCDR1, 0, 0);
	repeat(&item);
	assert_int_equal(apus_dispose(w, &item), 0);
	assert_false(take(&item).valid_data);
	assert_int_equal(apus_write(w, &item), 0);
	info = take(&item);
	assert_true(info.view_new);
	assert_int_equal(info.disposed_generation_count, 1);
	route_close(&p);
}

/* What waited for that place comes with the return: nothing is left that a take would be called for. */
static void a_loan_keeps_the_place_of_its_instance_until_it_is_back(void **state)
{
	const struct item first = item_of(1, 1, 4), second = item_of(2, 2, 4);

	(void)state;
	describe_item(&apus_type_uint32);
	for (int route = 0; route < ROUTES; route++) {
		struct apus_sample kept;

		open_ends((enum route)route, APUS_XCDR1, 0, 1);
		repeat(&first);
		assert_int_equal(apus_write(w, &first), 0);
		kept = lend();
		assert_int_equal(apus_dispose(w, &first), 0);
		assert_false(take(&first).valid_data);
		assert_int_equal(apus_write(w, &second), 0);
		route_settle(&p);
		assert_int_equal(apus_reader_lookup_instance(r, &first), kept.info.instance);
		assert_int_equal(apus_return(r, &kept, 1), 0);
		for (int64_t end = route_now() + 60 * SEC; apus_reader_wait(r, 0) != 0;
		     route_poll(&p))
			assert_true(route_now() < end);
		assert_true(take(&second).valid_data);
		route_close(&p);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_of_every_size_are_keys),
		cmocka_unit_test(the_writer_keeps_one_of_each),
		cmocka_unit_test(a_writer_forgets_an_instance_whose_place_is_taken),
		cmocka_unit_test(a_reader_sees_the_same_key_reborn),
		cmocka_unit_test(a_loan_keeps_the_place_of_its_instance_until_it_is_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
