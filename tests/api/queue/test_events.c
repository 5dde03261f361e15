/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: an event queue tells the whole story of its readers, in order, and weakens no promise (<apus/event_queue.h>).
 * Method: driven workers, and each case on every route.
 */
#include "tests/api/queue/support.h"

#include "tests/api/support/allocations.h"
#include "tests/api/support/block_type.h"

#include <apus/identity.h>

static const struct apus_type *const keyed = &tick_types[1];
static struct rig rig;

static int set_up(void **state)
{
	rig_open(&rig, (enum route)(uintptr_t)*state, 3, nullptr);
	return 0;
}

static int tear_down(void **)
{
	route_close(&rig.pair);
	return 0;
}

static uint64_t lost_total(struct apus_reader *reader)
{
	struct apus_lost_status status;

	assert_true(apus_reader_lost_status(reader, nullptr, &status) >= 0);
	return status.total;
}

/* The reader's default history keeps one sample of a key, and the queue all the same has each of them. */
static void default_qos_tells_a_writers_story(void **)
{
	struct apus_qos offered, requested;

	apus_qos_writer_default(&offered);
	apus_qos_reader_default(&requested);

	struct apus_reader *reader = rig_member(&rig, "Story", keyed, requested);
	struct apus_writer *writer = rig_writer(&rig, "Story", keyed, offered);
	const struct apus_guid guid = apus_writer_guid(writer);
	const struct apus_sample_identity request = {guid, 77};
	const struct apus_event *e;

	rig_match(&rig, writer);
	write_tick(writer, 1, 10);
	write_tick(writer, 2, 20);
	assert_int_equal(apus_write_as(writer, &(struct tick){1, 11}, APUS_ALIVE, 5 * SEC), 0);
	assert_int_equal(apus_dispose(writer, &(struct tick){1}), 0);
	assert_int_equal(apus_write_with(writer, &(struct tick){1, 12},
					 &(struct apus_write_options){.related = request}),
			 5);
	assert_int_equal(apus_write_as(writer, &(struct tick){2}, APUS_UNREGISTER, INT64_MIN), 0);

	e = rig_expect_tick(&rig, 1, 10);
	assert_true(e->user == reader && e->source == reader && e->seq == 1 && !e->related);
	assert_memory_equal(&e->writer, &guid, sizeof(guid));
	rig_expect_tick(&rig, 2, 20);
	assert_int_equal(rig_expect_tick(&rig, 1, 11)->source_time_ns, 5 * SEC);
	e = rig_expect(&rig, APUS_EVENT_DISPOSED);
	assert_true(!e->value && e->seq == 4 && ((const struct tick *)e->key)->id == 1);
	assert_memory_equal(rig_expect_tick(&rig, 1, 12)->related, &request, sizeof(request));
	assert_int_equal(((const struct tick *)rig_expect(&rig, APUS_EVENT_UNREGISTERED)->key)->id,
			 2);
	assert_int_equal(lost_total(reader), 0);
}

static void a_departure_follows_the_last_sample(void **)
{
	struct apus_qos qos = keep_all();

	qos.autodispose = false;
	rig_member(&rig, "Departure", &tick_types[0], qos);

	struct apus_writer *writer = rig_writer(&rig, "Departure", &tick_types[0], qos);
	const struct apus_guid guid = apus_writer_guid(writer);

	rig_match(&rig, writer);
	write_tick(writer, 0, 1);
	for (const int64_t end = route_now() + PATIENCE; apus_writer_wait_acked(writer, 0) != 0;
	     route_poll(&rig.pair))
		assert_true(route_now() < end);
	apus_writer_destroy(writer);
	rig_expect_tick(&rig, 0, 1);
	assert_memory_equal(&rig_expect(&rig, APUS_EVENT_WRITER_GONE)->writer, &guid, sizeof(guid));
	assert_null(rig_try(&rig));
}

static void a_reader_brings_its_writers_and_samples(void **)
{
	struct apus_qos qos = keep_all();

	qos.durability = APUS_TRANSIENT_LOCAL;

	struct apus_writer *writer = rig_writer(&rig, "Late", keyed, qos);

	for (uint32_t i = 1; i <= 6; i++)
		write_tick(writer, i % 2, i);

	struct apus_reader *reader = rig_reader(&rig, "Late", keyed, qos, "number > 2");
	struct tick tick;
	uint32_t loans;

	for (const int64_t end = route_now() + PATIENCE;
	     apus_reader_sample_count(reader, &loans) < 4; route_poll(&rig.pair))
		assert_true(route_now() < end);
	assert_int_equal(apus_event_queue_add(rig.queue, reader, nullptr), 0);
	assert_int_equal(apus_event_queue_add(rig.queue, reader, nullptr), APUS_EEXIST);
	assert_true(apus_take_next(reader, &tick, nullptr, nullptr) < 0);
	write_tick(writer, 0, 1);
	write_tick(writer, 0, 7);
	rig_expect(&rig, APUS_EVENT_WRITER_MATCHED);
	for (uint32_t i = 3; i <= 6; i++)
		rig_expect_tick(&rig, i % 2, i);
	rig_expect_tick(&rig, 0, 7);
}

/* The flood is several times a half of the queue, and its reader is small. */
static void a_full_reader_holds_only_its_own_writer_up(void **)
{
	constexpr uint32_t count = 3000;
	struct apus_qos small = keep_all(), roomy = keep_all();

	small.max_samples = small.max_samples_per_instance = 16;
	roomy.max_samples = roomy.max_samples_per_instance = count;

	struct apus_reader *full = rig_member(&rig, "Flood", keyed, small);
	struct apus_writer *flood = rig_writer(&rig, "Flood", keyed, roomy);

	rig_match(&rig, flood);
	rig_member(&rig, "Rare", keyed, small);

	struct apus_writer *rare = rig_writer(&rig, "Rare", keyed, roomy);

	rig_match(&rig, rare);
	for (uint32_t i = 0; i < count; i++)
		write_tick(flood, i % 7, i);
	route_settle(&rig.pair);
	write_tick(rare, 9, 9);
	route_settle(&rig.pair);
	for (uint32_t i = 0, seen = 0; seen <= count; seen++) {
		const struct apus_event *e = rig_expect(&rig, APUS_EVENT_SAMPLE);

		if (e->source == full)
			assert_int_equal(((const struct tick *)e->value)->number, i++);
		else
			assert_in_range(seen, 1, 16);
	}
	assert_int_equal(lost_total(full), 0);
}

static void events_beyond_a_half_keep_their_order(void **)
{
	constexpr uint32_t count = 3000;
	struct apus_qos qos = keep_all();

	qos.max_samples = qos.max_samples_per_instance = count;
	rig_member(&rig, "Backlog", keyed, qos);

	struct apus_writer *writer = rig_writer(&rig, "Backlog", keyed, qos);

	rig_match(&rig, writer);
	for (uint32_t i = 0; i < count; i++) {
		if (i % 100 == 99)
			assert_int_equal(apus_dispose(writer, &(struct tick){i % 7}), 0);
		else
			write_tick(writer, i % 7, i);
		route_poll(&rig.pair);
	}
	for (uint32_t i = 0; i < count; i++)
		assert_int_equal((i % 100 == 99 ? rig_expect(&rig, APUS_EVENT_DISPOSED)
						: rig_expect_tick(&rig, i % 7, i))
					 ->seq,
				 i + 1);
}

static void a_loss_stands_at_its_place(void **)
{
	struct apus_qos qos = keep_all();

	qos.reliability = APUS_BEST_EFFORT;

	struct apus_writer *writer = rig_writer(&rig, "Lossy", keyed, qos);

	qos.max_samples = qos.max_samples_per_instance = 8;

	struct apus_reader *reader = rig_member(&rig, "Lossy", keyed, qos);
	uint64_t lost = 0;

	rig_match(&rig, writer);
	for (uint32_t i = 1; i <= 20; i++)
		write_tick(writer, 0, i);
	route_settle(&rig.pair);
	for (uint32_t i = 1; i <= 8; i++)
		rig_expect_tick(&rig, 0, i);
	write_tick(writer, 0, 21);
	while (lost < 12)
		lost += rig_expect(&rig, APUS_EVENT_LOST)->lost_count;
	rig_expect_tick(&rig, 0, 21);
	assert_true(lost == 12 && lost_total(reader) == 12);
}

static void a_standby_is_silent_until_the_owner_goes(void **)
{
	struct apus_qos qos = keep_all();

	qos.ownership = APUS_EXCLUSIVE;
	qos.deadline_ns = 1000 * SEC;
	qos.autodispose = false;
	rig_member(&rig, "Standby", keyed, qos);

	struct apus_writer *standby = rig_writer(&rig, "Standby", keyed, qos);

	rig_match(&rig, standby);
	qos.strength = 5;

	struct apus_writer *owner = rig_writer(&rig, "Standby", keyed, qos);

	rig_match(&rig, owner);
	for (uint32_t i = 1; i <= 3; i++) {
		write_tick(owner, 1, i);
		rig_expect_tick(&rig, 1, i);
		write_tick(standby, 1, 100 + i);
	}
	write_tick(standby, 2, 200);
	rig_expect_tick(&rig, 2, 200);
	assert_int_equal(apus_unregister(owner, &(struct tick){1}), 0);
	for (const int64_t end = route_now() + PATIENCE; apus_writer_wait_acked(owner, 0) != 0;
	     route_poll(&rig.pair))
		assert_true(route_now() < end);
	write_tick(standby, 1, 104);
	rig_expect_tick(&rig, 1, 104);
}

static void lent_events_outlive_their_reader(void **)
{
	struct apus_reader *reader = rig_member(&rig, "Blocks", &block_type, keep_all());
	struct apus_writer *writer = rig_writer(&rig, "Blocks", &block_type, keep_all());
	static struct block block = {.id = 4};

	rig_match(&rig, writer);
	memset(block.data, 0x5a, sizeof(block.data));
	assert_int_equal(apus_write(writer, &block), 0);

	const struct apus_event *e = rig_expect(&rig, APUS_EVENT_SAMPLE);

	assert_int_equal(apus_write(writer, &block), 0);
	route_settle(&rig.pair);
	apus_reader_destroy(reader);
	route_match(&rig.pair, writer, 0, nullptr, 0);
	for (int i = 0; i < 8; i++)
		assert_int_equal(apus_write(writer, &(struct block){.id = 4, .number = 1}), 0);
	assert_memory_equal(e->value, &block, sizeof(block));
	assert_null(rig_try(&rig));
}

static void a_queue_may_end_before_its_readers(void **)
{
	struct apus_reader *reader = rig_member(&rig, "Ends", &block_type, keep_all());
	struct apus_writer *writer = rig_writer(&rig, "Ends", &block_type, keep_all());

	rig_match(&rig, writer);
	assert_int_equal(apus_write(writer, &(struct block){}), 0);
	rig_expect(&rig, APUS_EVENT_SAMPLE);
	apus_event_queue_destroy(rig.queue);
	assert_int_equal(apus_write(writer, &(struct block){}), 0);
	route_settle(&rig.pair);
	assert_int_equal(apus_reader_matched(reader), 1);
	apus_reader_destroy(reader);
}

struct note {
	uint32_t id;
	char *text;
};

static const struct apus_type text_type = {
	.kind = APUS_KIND_STRING, .size_bytes = sizeof(char *), .align_bytes = alignof(char *)};
static const struct apus_member note_members[] = {
	{.name = "id", .type = &apus_type_uint32, .key = true},
	{.name = "text", .type = &text_type, .offset_bytes = offsetof(struct note, text), .id = 1},
};
static const struct apus_type note_type = {.name = "Note",
					   .kind = APUS_KIND_STRUCT,
					   .size_bytes = sizeof(struct note),
					   .align_bytes = alignof(struct note),
					   .members = note_members,
					   .member_count = 2};

static void values_of_any_size_arrive(void **)
{
	static const size_t lengths[] = {0, 5, 2000, 3000, 400'000, 7};
	static char text[400'001];

	rig_member(&rig, "Notes", &note_type, keep_all());

	struct apus_writer *writer = rig_writer(&rig, "Notes", &note_type, keep_all());

	rig_match(&rig, writer);
	memset(text, 'x', sizeof(text) - 1);
	for (uint32_t i = 0; i < 6; i++)
		assert_int_equal(
			apus_write(writer, &(struct note){i, text + sizeof(text) - 1 - lengths[i]}),
			0);
	for (uint32_t i = 0; i < 6; i++) {
		const struct note *note = rig_expect(&rig, APUS_EVENT_SAMPLE)->value;

		assert_int_equal(note->id, i);
		assert_string_equal(note->text, text + sizeof(text) - 1 - lengths[i]);
	}
}

static void declared_limits_need_no_allocation(void **)
{
	constexpr uint32_t count = 1500; /* more than a half */
	struct apus_qos qos = keep_all();

	qos.max_samples = qos.max_samples_per_instance = 2048;
	qos.max_instances = qos.max_matches = 8;
	qos.max_sample_bytes = 64;
	rig_member(&rig, "Declared", keyed, qos);

	struct apus_writer *writer = rig_writer(&rig, "Declared", keyed, qos);

	rig_match(&rig, writer);
	route_settle(&rig.pair);
	allocations_begin();
	for (uint32_t i = 0; i < count; i++) {
		write_tick(writer, i % 8, i);
		route_poll(&rig.pair);
	}
	assert_int_equal(apus_dispose(writer, &(struct tick){1}), 0);
	for (uint32_t i = 0; i < count; i++)
		rig_expect_tick(&rig, i % 8, i);
	rig_expect(&rig, APUS_EVENT_DISPOSED);
	assert_int_equal(allocations_end(), 0);
}

static void a_refusal_names_its_cause(void **)
{
	const struct apus_reader_options options = {sizeof(options), "Other", keyed};
	struct apus_reader *reader;

	rig_member(&rig, "Own", keyed, keep_all());
	assert_int_equal(apus_reader_new(rig.pair.w, &options, &reader), 0);
	assert_int_equal(apus_event_queue_add(rig.queue, reader, nullptr), APUS_EINVAL);
	assert_non_null(strstr(apus_last_error(APUS_EINVAL),
			       rig.pair.worker_idx ? "another worker" : "another participant"));
}

#define ON(route, test)                                                             \
	{                                                                           \
#test " by " #route, test, set_up, tear_down, (void *)ROUTE_##route \
	}
#define ON_ALL(test) ON(SHM, test), ON(SAME, test), ON(UDP, test), ON(WORKERS, test)

int main(void)
{
	const struct CMUnitTest tests[] = {
		ON_ALL(default_qos_tells_a_writers_story),
		ON_ALL(a_departure_follows_the_last_sample),
		ON_ALL(a_reader_brings_its_writers_and_samples),
		ON_ALL(a_full_reader_holds_only_its_own_writer_up),
		ON_ALL(events_beyond_a_half_keep_their_order),
		ON_ALL(a_loss_stands_at_its_place),
		ON_ALL(a_standby_is_silent_until_the_owner_goes),
		ON_ALL(lent_events_outlive_their_reader),
		ON_ALL(a_queue_may_end_before_its_readers),
		ON_ALL(values_of_any_size_arrive),
		ON_ALL(declared_limits_need_no_allocation),
		ON(SHM, a_refusal_names_its_cause),
		ON(WORKERS, a_refusal_names_its_cause),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
