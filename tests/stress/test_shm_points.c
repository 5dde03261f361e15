/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: of one to four processes that write and one to four that read, one dies between any two of its steps on shared
 * memory. Then all slots are free or held by the living, the living writers' samples have come to the living readers
 * once, in order and whole, nobody waits for the dead, and no name of the dead is left.
 * Method: the files of shm/ are compiled with APUS_SHM_POINTS, so that each access to shared memory is a labelled
 * point before and after which the victim may kill itself. The first round notes which points there are and how
 * often each is passed; the others go through all of them in turn, at a random one of the passages, and every fourth
 * kills at a random instant instead. APUS_CRASH_ROUNDS: how many (300).
 */
#include "shm/link.h"
#include "tests/shm/log_ends.h"
#include "tests/stress/pool.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#define SIDE    4 /* processes of each kind at most */
#define SLOTS   (LOG_TICKETS + 1)
#define QUOTA   12
#define WORDS   8 /* of a payload */
#define SAMPLES 60
#define HANDFUL 3 /* slots a reader keeps */
#define ROUNDS  300
#define POINTS  128
#define LAST    UINT64_MAX

/* --- points -------------------------------------------------------------------------------------- */

struct point {
	char file[24];
	int line;
	bool after;
	uint32_t passed[2]; /* in the round that takes notes, by readers and by the writer */
	uint32_t killed;
};

/* What all processes of the test share beside the rings. */
static struct board {
	struct point points[POINTS];
	uint32_t point_count;
	_Atomic bool noting;
	_Atomic uint32_t dead_readers, dead_writers; /* bits; the parent has seen it */
} * board;

static bool is_writer_here;
static bool noting;                        /* this process takes notes */
static uint32_t kill_at = POINTS, kill_in; /* the point, and the passage */

static uint32_t find_point(const char *name, int line, bool after)
{
	uint32_t i = 0;

	while (i < board->point_count &&
	       (board->points[i].line != line || board->points[i].after != after ||
		strcmp(board->points[i].file, name) != 0))
		i++;
	return i;
}

static void note_point(const char *name, int line, bool after)
{
	struct point *p;
	uint32_t i;

	while (atomic_exchange(&board->noting, true))
		sched_yield();
	i = find_point(name, line, after);
	p = &board->points[i];
	if (i == board->point_count && i < POINTS - 1) {
		snprintf(p->file, sizeof(p->file), "%s", name);
		p->line = line;
		p->after = after;
		board->point_count++;
	}
	p->passed[is_writer_here]++;
	atomic_store(&board->noting, false);
}

void apus_shm_point(const char *file, int line, bool after)
{
	const char *name = strrchr(file, '/') ? strrchr(file, '/') + 1 : file;

	if (noting)
		note_point(name, line, after);
	else if (kill_at < POINTS && find_point(name, line, after) == kill_at && kill_in-- == 0)
		kill(getpid(), SIGKILL);
}

/* --- what they share ----------------------------------------------------------------------------- */

/* One writer's memory, and that of each of its pairs. Even readers are reliable, odd ones displace. */
struct writer {
	struct apus_shm_pool pool;
	struct apus_shm_segment cells, pages[SIDE];
};

static struct writer writers[SIDE];
static int bells[SIDE]; /* of readers */
static int writer_count, reader_count;
static char directory[64];

static bool is_reliable(int reader)
{
	return reader % 2 == 0;
}

static struct log_page *page_of(int w, int r)
{
	return writers[w].pages[r].base;
}

static bool is_gone(const _Atomic uint32_t *bits, int i)
{
	/* Relaxed: the parent has waited for the process; nothing else goes with it. */
	return atomic_load_explicit(bits, memory_order_relaxed) >> i & 1;
}

static void make_memory(void)
{
	for (int w = 0; w < writer_count; w++) {
		assert_int_equal(apus_shm_pool_init(&writers[w].pool, WORDS * sizeof(uint64_t),
						    SLOTS, APUS_SHM_OWN),
				 0);
		assert_int_equal(apus_shm_segment_create(apus_shm_log_bytes(log_shape),
							 APUS_SHM_OWN, &writers[w].cells),
				 0);
		for (int r = 0; r < reader_count; r++) {
			assert_int_equal(apus_shm_segment_create(sizeof(struct log_page),
								 APUS_SHM_OWN,
								 &writers[w].pages[r]),
					 0);
			page_of(w, r)->seat.attention = APUS_SHM_AWAKE;
		}
	}
	for (int r = 0; r < reader_count; r++)
		assert_true((bells[r] = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) >= 0);
}

static void free_memory(void)
{
	for (int w = 0; w < writer_count; w++) {
		apus_shm_pool_fini(&writers[w].pool);
		apus_shm_segment_destroy(&writers[w].cells);
		for (int r = 0; r < reader_count; r++)
			apus_shm_segment_destroy(&writers[w].pages[r]);
	}
	for (int r = 0; r < reader_count; r++)
		close(bells[r]);
}

/* --- a writer's process; exits with 0, or what was wrong ----------------------------------------- */

static void slot_back(void *user, uint32_t slot)
{
	apus_shm_pool_release(user, slot);
}

static void look_for_deaths(struct log_writer *to)
{
	for (int r = 0; r < reader_count; r++)
		if (to->log.present >> r & 1 && is_gone(&board->dead_readers, r))
			log_leave(to, r);
	if (to->log.broken)
		_exit(11);
	sched_yield();
}

static void ring_bells(int w, struct log_writer *to, uint64_t mask)
{
	const uint64_t one = 1;

	for (mask = apus_shm_log_disarm(&to->log, mask); mask; mask &= mask - 1)
		if (apus_shm_ready_set(&page_of(w, __builtin_ctzll(mask))->ready, 0))
			(void)!write(bells[__builtin_ctzll(mask)], &one, sizeof(one));
}

/* A reader without room gets a record of its own later. */
static void give(struct writer *me, int w, struct log_writer *to, uint64_t number, uint32_t slot)
{
	for (uint64_t left = to->log.present; left; left &= to->log.present) {
		const uint64_t served = log_put(to, left, number, slot);

		if (served && slot != LOG_NO_SLOT)
			apus_shm_pool_hold(&me->pool, slot);
		ring_bells(w, to, served);
		left &= ~served;
		if (left)
			look_for_deaths(to);
	}
}

/* Records for a reader that is not there, so that those of slow readers go to their spill rings. */
static void pass_by(struct log_writer *to)
{
	static struct log_page page;

	log_join(to, &page, SIDE, false);
	for (int i = 0; i < LOG_CELLS + 4; i++)
		log_put(to, 1 << SIDE, 0, LOG_NO_SLOT);
	log_leave(to, SIDE);
}

static void publish(struct writer *me, int w, struct log_writer *to, uint64_t number)
{
	uint32_t slot = apus_shm_pool_acquire(&me->pool);
	uint64_t *payload;

	if (slot == APUS_SHM_NO_SLOT)
		_exit(13);
	payload = apus_shm_pool_slot(&me->pool, slot);
	for (int i = 0; i < WORDS; i++)
		payload[i] = number;
	give(me, w, to, number, slot);
	if (number % 16 == 0)
		pass_by(to);
	apus_shm_pool_release(&me->pool, slot);
}

static void write_all(int w)
{
	struct writer *me = &writers[w];
	static struct log_writer to;

	log_writer_init(&to, me->cells.base, QUOTA, slot_back, &me->pool);
	for (int r = 0; r < reader_count; r++)
		log_join(&to, page_of(w, r), r, is_reliable(r));
	for (uint64_t number = 1; number <= SAMPLES; number++)
		publish(me, w, &to, number);
	give(me, w, &to, LAST, LOG_NO_SLOT);
	for (; to.tickets.count; look_for_deaths(&to))
		apus_shm_tickets_collect(&to.tickets);
	if (me->pool.free_count != SLOTS)
		_exit(15);
}

/* --- a reader's ---------------------------------------------------------------------------------- */

struct from {
	struct apus_shm_log_reader log;
	uint64_t last; /* number */
	struct log_record kept[HANDFUL];
	uint32_t kept_count;
	bool done;
};

static void check_payload(int w, uint64_t slot, uint64_t number)
{
	const volatile uint64_t *word;

	if (slot >= SLOTS)
		_exit(21);
	word = apus_shm_pool_slot(&writers[w].pool, (uint32_t)slot);
	for (int i = 0; i < WORDS; i++)
		if (word[i] != number)
			_exit(22);
}

static void unpin_oldest(struct from *f, int w)
{
	check_payload(w, f->kept[0].slot, f->kept[0].number);
	apus_shm_retain(&f->log, (uint32_t)f->kept[0].ticket, false);
	memmove(f->kept, f->kept + 1, sizeof(f->kept) - sizeof(f->kept[0]));
	f->kept_count--;
}

static void let_go(struct from *f, int w)
{
	while (f->kept_count)
		unpin_oldest(f, w);
	f->done = true;
}

/* Takes one sample, and keeps its slot for a while; false: there is none. */
static bool take(struct from *f, int w, int r)
{
	struct log_record d;
	const bool has_one = log_take(&f->log, &d);

	if (f->log.broken || (is_reliable(r) && f->log.lost))
		_exit(23);
	if (!has_one)
		return false;
	f->last += f->log.lost + 1;
	f->log.lost = 0;
	if (f->last != (d.number == LAST ? SAMPLES + 1 : d.number))
		_exit(25);
	if (d.number == LAST) {
		let_go(f, w);
		return true;
	}
	check_payload(w, d.slot, d.number);
	if (f->kept_count == HANDFUL)
		unpin_oldest(f, w);
	f->kept[f->kept_count++] = d;
	return true;
}

static void doze(struct from *from, int r)
{
	struct pollfd p = {.fd = bells[r], .events = POLLIN};
	bool quiet = true;
	uint64_t count;

	for (int w = 0; w < writer_count; w++)
		if (!from[w].done)
			quiet &= apus_shm_log_arm(&from[w].log) &&
				 apus_shm_ready_doze(&page_of(w, r)->ready);
	/* Long, for a lost bell is to show; not for ever, for the parent tells of deaths by other means. */
	if (quiet)
		(void)poll(&p, 1, 50);
	(void)!read(bells[r], &count, sizeof(count));
	for (int w = 0; w < writer_count; w++)
		(void)apus_shm_ready_take(&page_of(w, r)->ready.summary);
}

static void read_all(int r)
{
	struct from from[SIDE] = {0};
	int left = writer_count;

	for (int w = 0; w < writer_count; w++)
		from[w].log = log_reader(writers[w].cells.base, page_of(w, r), r);
	while (left) {
		bool any = false;

		left = 0;
		for (int w = 0; w < writer_count; w++) {
			bool dead = is_gone(&board->dead_writers, w);

			if (from[w].done)
				continue;
			left++;
			if (take(&from[w], w, r))
				any = true;
			else if (dead) /* asked before the ring was looked at */
				let_go(&from[w], w);
		}
		if (!any && left)
			doze(from, r);
	}
}

/* --- rounds -------------------------------------------------------------------------------------- */

static int number_of_rounds(void)
{
	const char *text = getenv("APUS_CRASH_ROUNDS");

	return text && atoi(text) > 0 ? atoi(text) : ROUNDS;
}

/* A process with a name in the directory, as participants have. */
static pid_t start(bool is_writer, int idx, uint32_t at, uint32_t in)
{
	char name[16];
	pid_t pid = fork();
	int fd;

	assert_true(pid >= 0);
	if (pid)
		return pid;
	alarm(120);
	is_writer_here = is_writer;
	noting = at > POINTS;
	kill_at = noting ? POINTS : at;
	kill_in = in;
	snprintf(name, sizeof(name), "%c%d", is_writer ? 'w' : 'r', idx);
	fd = apus_shm_listen(directory, name);
	if (fd < 0)
		_exit(31);
	if (is_writer)
		write_all(idx);
	else
		read_all(idx);
	apus_shm_unlisten(directory, name, fd);
	_exit(0);
}

static void ignore(void *user, const char *name, bool alive)
{
	(void)name;
	if (alive)
		++*(int *)user;
}

static void check_directory(void)
{
	struct dirent *entry;
	int alive = 0;
	DIR *dir;

	assert_true(apus_shm_sweep(directory, true, ignore, &alive) >= 0);
	assert_int_equal(alive, 0);
	dir = opendir(directory);
	while ((entry = readdir(dir)))
		if (entry->d_name[0] != '.')
			fail_msg("%s is left", entry->d_name);
	closedir(dir);
}

struct victim {
	bool is_writer;
	int idx;
	uint32_t point, passage; /* point POINTS: by the parent */
};

static void run(const struct victim *v, uint32_t random)
{
	pid_t pids[2 * SIDE], victim = 0;
	int count = writer_count + reader_count;

	make_memory();
	atomic_store(&board->dead_readers, 0);
	atomic_store(&board->dead_writers, 0);
	/* Readers first, so that a writer does not wait for one that is not there yet. */
	for (int i = 0; i < count; i++) {
		bool is_writer = i >= reader_count;
		int idx = is_writer ? i - reader_count : i;
		bool chosen = v && v->is_writer == is_writer && v->idx == idx;

		pids[i] = start(is_writer, idx,
				chosen ? v->point
				: v    ? POINTS
				       : POINTS + 1,
				chosen ? v->passage : 0);
		if (chosen)
			victim = pids[i];
	}
	if (v && v->point == POINTS) {
		struct timespec ts = {0, random % 3000000};

		nanosleep(&ts, NULL);
		kill(victim, SIGKILL);
	}
	for (int n = 0; n < count; n++) {
		int status, i = 0;
		pid_t pid = waitpid(-1, &status, 0);

		while (i < count && pids[i] != pid)
			i++;
		assert_true(i < count);
		if (!(WIFEXITED(status) && WEXITSTATUS(status) == 0) &&
		    !(pid == victim && WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL))
			fail_msg(
				"%s %d ended with %x; %d writers, %d readers, victim %s %d at %s:%d",
				i < reader_count ? "reader" : "writer",
				i < reader_count ? i : i - reader_count, status, writer_count,
				reader_count, v && v->is_writer ? "writer" : "reader",
				v ? v->idx : -1,
				v && v->point < POINTS ? board->points[v->point].file : "-",
				v && v->point < POINTS ? board->points[v->point].line : 0);
		/* Relaxed, as in is_gone(). */
		atomic_fetch_or_explicit(
			i < reader_count ? &board->dead_readers : &board->dead_writers,
			1u << (i < reader_count ? i : i - reader_count), memory_order_relaxed);
		if (v && pid == victim && WIFSIGNALED(status) && v->point < POINTS)
			board->points[v->point].killed++;
	}
	check_directory();
	free_memory();
}

/* One round whose victim is to die at a point; POINTS: at any instant. at_once: when it first comes
 * there. */
static void kill_one(uint32_t point, bool at_once)
{
	uint32_t bits = (uint32_t)random();
	struct victim v = {.point = point, .is_writer = bits >> 16 & 1};

	writer_count = 1 + (int)(bits >> 8) % SIDE;
	reader_count = 1 + (int)(bits >> 12) % SIDE;
	if (point < POINTS) {
		const uint32_t *passed = board->points[point].passed;

		if (!passed[v.is_writer]) /* who never comes there cannot be killed there */
			v.is_writer = !v.is_writer;
		v.passage = at_once ? 0 : (bits >> 4) % (passed[v.is_writer] / 4 + 1);
	}
	v.idx = (int)(bits >> 20) % (v.is_writer ? writer_count : reader_count);
	run(&v, bits);
}

static void test_points(void **state)
{
	int rounds = number_of_rounds();
	uint32_t next = 0;

	(void)state;
	srandom((unsigned)getpid());
	writer_count = 1;
	reader_count = 2; /* both kinds */
	run(NULL, 0);
	assert_in_range(board->point_count, 20, POINTS - 1);
	for (int i = 0; i < rounds; i++)
		kill_one(i % 4 == 3 ? POINTS : next++ % board->point_count, false);
	/* A victim may end before it has come to its point. */
	for (uint32_t i = 0; i < board->point_count; i++) {
		const struct point *p = &board->points[i];

		for (int tries = 0; tries < 1000 && p->killed == 0; tries++, rounds++)
			kill_one(i, true);
		if (p->killed == 0)
			fail_msg("nobody died at %s:%d", p->file, p->line);
	}
	print_message("%d rounds; a death at each of %u points\n", rounds, board->point_count);
}

static int setup(void **state)
{
	char path[64];

	(void)state;
	board = mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1,
		     0);
	snprintf(directory, sizeof(directory), "/tmp/apus-test-points-%d", (int)getpid());
	return board == MAP_FAILED || apus_shm_directory(directory, path, sizeof(path)) != 0;
}

static int teardown(void **state)
{
	(void)state;
	return rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_points),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
