/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: the log, its tickets and the ready bitmap are right under the C11 memory model. A reader gets only
 * its own records, whole, once and in order. A reliable reader loses none, and a best-effort reader counts
 * what it loses. No slot is written while a reader uses it, and no wake-up is lost.
 * Method: explore.c runs the sources themselves in every order, on logs of two and four cells. Readers do
 * not interact, so the second reader is only a bit in the masks. Then each order that carries weight is
 * weakened, and the explorer must find what that breaks.
 */
#include "explore.h"

#define APUS_SHM_DESC_WORDS 1
#define APUS_SHM_CELL_ALIGN 1

#include "shm/ready.h"

/* Compiled here once more, with the explorer's operations. */
#include "shm/log.c"     /* NOLINT(bugprone-suspicious-include) */
#include "shm/tickets.c" /* NOLINT(bugprone-suspicious-include) */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define CAPACITY_MAX 4
#define QUOTA        1
#define SLOTS        2
#define READY_BIT    70

enum { OWN = 1, OTHER = 2 };
enum { NOBODY, READER, WRITER };

struct scene {
	const char *name;
	const char *records; /* x: for the reader; s: likewise, in a slot; -: for another reader */
	uint32_t capacity;
	bool is_reliable;
	int looks; /* of the reader */
	int mortal;
	bool sleeps, polls;
};

static const struct scene *scene;

static struct {
	struct apus_shm_log log;
	struct apus_shm_member member;
	struct apus_shm_tickets tickets;
	struct apus_shm_ticket items[SLOTS];
	uint32_t used_slots; /* bits */
	uint32_t sent, rung;
	struct apus_shm_log_reader reader;
	uint64_t received;
	bool is_asleep;
} run;

static union {
	struct apus_shm_log_memory memory;
	apus_shm_word room[32 + CAPACITY_MAX * (APUS_SHM_HEAD_WORDS + 1)];
} shared;
static struct apus_shm_seat seat;
static struct apus_shm_ready ready;
static apus_shm_word spill_cells[CAPACITY_MAX * APUS_SHM_HEAD_WORDS], retained[1], payload[SLOTS];

static void release_slot(void *, uint32_t slot)
{
	explore_check(run.used_slots >> slot & 1, "a slot came back twice");
	run.used_slots &= ~(1u << slot);
}

/* A fixed order of words makes equal states look equal. */
static void introduce(const apus_shm_word *words, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		(void)word_at(&words[i]);
}

static void begin(void)
{
	const struct apus_shm_seating at = {&seat, spill_cells, retained};
	struct apus_shm_log_shape shape = {0};

	memset(&run, 0, sizeof(run));
	(void)apus_shm_log_shape(scene->capacity, 0, &shape);
	apus_shm_log_init(&run.log, &shared, shape);
	run.member = (struct apus_shm_member){.at = at, .bit = OWN};
	apus_shm_log_join(&run.log, &run.member, scene->is_reliable);
	run.tickets = (struct apus_shm_tickets){&run.log, run.items, SLOTS, QUOTA, release_slot};
	run.reader = (struct apus_shm_log_reader){&shared.memory, shape, .bit = OWN, .at = at};
	apus_shm_seat_attend(&seat, scene->polls ? APUS_SHM_POLLS : APUS_SHM_AWAKE);
	introduce(&shared.memory.floor, 1);
	introduce(&shared.memory.tail, 1);
	introduce(shared.memory.cells, scene->capacity * APUS_SHM_HEAD_WORDS + 1);
	introduce(&seat.cursor, 1);
	introduce(&seat.spill_floor, 1);
	introduce(&seat.spill_tail, 1);
	introduce(&seat.revoked, 1);
	introduce(retained, 1);
	for (int i = 0; i < SLOTS; i++)
		explore_watch(&payload[i]);
}

/* --- the writer ------------------------------------------------------------------------------ */

/* A descriptor has the sample's number, its ticket, and its slot + 1, each in a byte. */
static uint64_t fill_slot(uint64_t holders)
{
	const uint32_t slot = (uint32_t)__builtin_ctz(~run.used_slots);

	if (!holders) {
		apus_shm_tickets_revoke(&run.member, run.log.tail + 1);
		return 1;
	}
	run.used_slots |= 1u << slot;
	/* Relaxed: plain memory, which the protocol orders. */
	apus_shm_store(&payload[slot], run.sent + 1, relaxed);
	return apus_shm_tickets_issue(&run.tickets, OWN, slot, 1) << 8 | (slot + 1);
}

static void write_one(char kind)
{
	const uint64_t mask = kind == '-' ? OTHER : OWN;
	const uint64_t holders = kind == 's' ? apus_shm_tickets_reserve(&run.tickets, OWN) : mask;
	struct apus_shm_desc desc = {{mask == OWN ? (run.sent + 1) << 16 : 0}};

	if ((!holders && scene->is_reliable) ||
	    (!apus_shm_log_has_room(&run.log, mask) && !apus_shm_log_reserve(&run.log, mask)))
		return;
	if (kind == 's')
		desc.word[0] |= fill_slot(holders);
	run.log.present |= OTHER;
	apus_shm_log_append(&run.log, apus_shm_log_free_cell(&run.log), mask, desc);
	run.log.present = OWN;
	run.sent += mask == OWN;
	if (scene->sleeps && mask == OWN && !apus_shm_log_is_polled(&run.log, OWN) &&
	    apus_shm_log_disarm(&run.log, OWN))
		run.rung += apus_shm_ready_set(&ready, READY_BIT);
}

static void write_all(void)
{
	for (const char *kind = scene->records; *kind; kind++)
		write_one(*kind);
	explore_check(!run.log.broken, "the writer found the match broken");
}

/* --- the reader ------------------------------------------------------------------------------ */

/* As the data plane reads: a sample in its cell directly, and any other record by the general call. */
static bool read_desc(uint64_t *desc_out)
{
	const apus_shm_word *cell = apus_shm_log_cell(&run.reader, 0);
	uint64_t copy[APUS_SHM_CELL_WORDS_MAX];

	if (apus_shm_log_is_next(&run.reader, cell)) {
		*desc_out = word_at(&cell[APUS_SHM_DESC]);
		if (apus_shm_log_is_intact(&run.reader))
			return true;
	}
	if (!apus_shm_log_read(&run.reader, copy))
		return false;
	*desc_out = copy[APUS_SHM_DESC];
	return true;
}

/* A payload is used behind the acknowledgement, as a loan is. */
static bool take_one(void)
{
	uint64_t desc;
	uint32_t slot, ticket;

	if (!read_desc(&desc))
		return false;
	slot = desc & 0xff;
	ticket = desc >> 8 & 0xff;
	explore_check(desc >> 16 == ++run.received + run.reader.lost,
		      "a record is torn, foreign, repeated, or lost without a count");
	explore_check(!scene->is_reliable || !run.reader.lost, "a reliable reader lost a record");
	if (slot && scene->is_reliable)
		apus_shm_retain(&run.reader, ticket, true);
	else if (slot && !apus_shm_try_retain(&run.reader, ticket))
		slot = 0;
	apus_shm_log_advance(&run.reader);
	apus_shm_log_acknowledge(&run.reader, apus_shm_cursor_word(run.reader.next));
	if (slot) {
		explore_check(word_at(&payload[slot - 1]) == desc >> 16,
			      "another sample's payload");
		apus_shm_retain(&run.reader, ticket, false);
	}
	return true;
}

static void take_some(void)
{
	for (int look = 0; look < scene->looks; look++)
		take_one();
}

/* A worker's loop, until it sleeps for good. */
static void take_and_sleep(void)
{
	bool is_listed = true;

	for (int look = 0; look < scene->looks && !run.is_asleep; look++) {
		if (look && apus_shm_ready_has_bits(&ready) &&
		    apus_shm_ready_take(&ready.summary) >> READY_BIT / 64 & 1)
			is_listed |= apus_shm_ready_take(&ready.words[READY_BIT / 64]) != 0;
		if (look && is_listed)
			take_one();
		is_listed = is_listed && !apus_shm_log_arm(&run.reader);
		run.is_asleep = !is_listed && apus_shm_ready_doze(&ready);
	}
}

static void end(void)
{
	/* A reader that has polled reads the log again when the writer's stores are visible. */
	if (run.is_asleep && run.received < run.sent && !run.rung && scene->mortal != WRITER)
		explore_check(scene->polls && !apus_shm_log_arm(&run.reader),
			      "the reader sleeps, and nobody rang");
	explore_check(run.rung <= run.is_asleep, "the doorbell rang without a sleep");
	if (scene->mortal == READER) {
		apus_shm_log_leave(&run.log, &run.member);
	} else {
		for (const char *kind = scene->records; *kind; kind++)
			take_one();
		explore_check(!run.reader.broken, "the reader found the log broken");
		explore_check(run.received + run.reader.lost >= run.sent, "a record never came");
	}
	if (scene->mortal == WRITER)
		return;
	apus_shm_tickets_collect(&run.tickets);
	explore_check(run.used_slots == 0, "a slot did not come back");
}

/* --- tests ----------------------------------------------------------------------------------- */

enum { FULL, SPILLS, SKIPS, LOSES, OVERFLOWS, LENDS, REVOKES, SLEEPS };

static const struct scene scenes[] = {
	[FULL] = {"pushes back", "xxxx", 2, true, 3},
	[SPILLS] = {"spills", "x--x", 2, true, 2},
	[SKIPS] = {"skips", "--x-x", 4, true, 2},
	[LOSES] = {"loses", "xxxx", 2, false, 2},
	[OVERFLOWS] = {"overflows the spill ring", "x-x-x--", 2, false, 1},
	[LENDS] = {"lends", "sss", 2, true, 2},
	[REVOKES] = {"revokes", "sss", 4, false, 2},
	[SLEEPS] = {"sleeps", "xx", 2, true, 3, .sleeps = true},
	{"sleeps behind other records", "--x", 4, true, 2, .sleeps = true},
	{"stops polling", "xx", 2, true, 2, .sleeps = true, .polls = true},
	{"lends from the spill ring", "s--s", 2, true, 1},
	{"revokes what is lost", "sxxxs", 2, false, 1},
	{"killed reader", "sss", 2, true, 2, READER},
	{"killed best-effort reader", "ss", 2, false, 2, READER},
	{"killed writer", "x--x", 2, true, 1, WRITER},
	{"killed best-effort writer", "xxxx", 2, false, 1, WRITER},
	{"killed before the bit", "xx", 2, true, 2, WRITER, .sleeps = true},
};

static struct explore_result explore_scene(const struct scene *s)
{
	struct explore_program program = {s->name, begin, .end = end, .mortal = s->mortal};

	scene = s;
	program.thread[READER] = s->sleeps ? take_and_sleep : take_some;
	program.thread[WRITER] = write_all;
	return explore(&program);
}

static void test_holds(void **)
{
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(scenes); i++) {
		const struct explore_result r = explore_scene(&scenes[i]);

		print_message("%s: %llu states, %llu executions\n", scenes[i].name,
			      (unsigned long long)r.states, (unsigned long long)r.runs);
		if (r.failed)
			fail_msg("%s: %s", scenes[i].name, r.why);
		assert_true(r.states > 200);
	}
}

static void test_broken(void **)
{
	static const struct {
		int scene;
		const char *function;
		enum explore_kind kind;
		enum explore_order order;
	} variants[] = {
		{FULL, "apus_shm_log_append", EXPLORE_STORE},
		{FULL, "apus_shm_log_stamp", EXPLORE_LOAD},
		{SPILLS, "raise_floor", EXPLORE_STORE},
		{SPILLS, "raise_floor", EXPLORE_FENCE},
		{SPILLS, "apus_shm_log_is_intact", EXPLORE_FENCE},
		{SPILLS, "leave_lap", EXPLORE_LOAD},
		{SKIPS, "planes_end", EXPLORE_LOAD},
		{LOSES, "raise_spill_floor", EXPLORE_STORE},
		{LOSES, "read_spilled", EXPLORE_LOAD},
		{OVERFLOWS, "raise_spill_floor", EXPLORE_FENCE},
		{OVERFLOWS, "read_spilled", EXPLORE_FENCE},
		{LENDS, "apus_shm_log_acknowledge", EXPLORE_STORE},
		{LENDS, "apus_shm_log_refresh", EXPLORE_LOAD},
		{LENDS, "apus_shm_retain", EXPLORE_STORE},
		{LENDS, "note_retained", EXPLORE_LOAD},
		{REVOKES, "apus_shm_try_retain", EXPLORE_FENCE, EXPLORE_acq_rel},
		{REVOKES, "apus_shm_tickets_revoke", EXPLORE_FENCE, EXPLORE_acq_rel},
		{SLEEPS, "apus_shm_log_arm", EXPLORE_FENCE, EXPLORE_acq_rel},
		{SLEEPS, "apus_shm_log_disarm", EXPLORE_FENCE, EXPLORE_acq_rel},
	};
	int unnoticed = 0;

	for (size_t i = 0; i < APUS_ARRAY_LENGTH(variants); i++) {
		struct explore_result r;

		explore_weaken(variants[i].function, variants[i].kind, variants[i].order);
		r = explore_scene(&scenes[variants[i].scene]);
		explore_weaken(NULL, EXPLORE_LOAD, EXPLORE_relaxed);
		print_message("%s, %s weaker: %s (%llu states)\n", scene->name,
			      variants[i].function, r.failed ? r.why : "holds",
			      (unsigned long long)r.states);
		unnoticed += !r.failed;
	}
	assert_int_equal(unnoticed, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_holds),
		cmocka_unit_test(test_broken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
