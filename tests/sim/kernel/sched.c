/* SPDX-License-Identifier: Apache-2.0 */
/* The event queue and the switch between threads; see sched.h. */
#undef _FORTIFY_SOURCE /* its siglongjmp() refuses to change stacks */
#include "tests/sim/kernel/sched.h"

#include <link.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>

#define STACK_BYTES (1 << 20)
#define GUARD_BYTES (1 << 16)
#define EVENTS_MAX  (1 << 23)
/* Linux's default timer slack. */
#define SLACK_NS (50 * US)
/* After this many empty polls, each further poll takes a quarter of the time since the process was
 * last active. A polled timer is that much late, and an idle second stays cheap. */
#define POLLS_BEFORE_DOZE 12
#define DOZE_DIVISOR      4
/* Earlier polls pay in groups, which saves switches. */
#define POLLS_AT_ONCE 8

/* These exist under AddressSanitizer only. */
__attribute__((weak, visibility("default"))) void
__sanitizer_start_switch_fiber(void **, const void *, size_t);
__attribute__((weak, visibility("default"))) void
__sanitizer_finish_switch_fiber(void *, const void **, size_t *);

int64_t sim_now = 1000 * SECOND;
struct thread *sim_self;

static uint64_t random_state;
static int64_t wake_latency_ns;
static struct event *heap[EVENTS_MAX]; /* a binary heap, from index 1 */
static size_t event_count;
static struct thread *waiters;
/* The program's thread-local variables. A switch saves them and loads the next thread's. */
static void *locals, *initial_locals;
static size_t locals_bytes;

int64_t sim_random(int64_t bound)
{
	return random_below(&random_state, bound);
}

/* Varies a duration by an eighth either way, so that seeds interleave threads differently. */
static int64_t about(int64_t ns)
{
	return ns - ns / 8 + sim_random(ns / 4 + 1);
}

static bool is_before(const struct event *a, const struct event *b)
{
	return a->at_ns != b->at_ns ? a->at_ns < b->at_ns : a->order < b->order;
}

static void put(struct event *event, size_t idx)
{
	heap[idx] = event;
	event->heap_idx = idx;
}

static void sift(struct event *event, size_t idx)
{
	for (; idx > 1 && is_before(event, heap[idx / 2]); idx /= 2)
		put(heap[idx / 2], idx);
	for (size_t child; (child = 2 * idx) <= event_count; idx = child) {
		child += child < event_count && is_before(heap[child + 1], heap[child]);
		if (!is_before(heap[child], event))
			break;
		put(heap[child], idx);
	}
	put(event, idx);
}

void sim_schedule(struct event *event, int64_t at_ns)
{
	static uint64_t order;

	if (at_ns < NEVER) {
		if (event_count + 1 == EVENTS_MAX)
			die("more than %d packets and timers are pending", EVENTS_MAX);
		event->at_ns = at_ns;
		event->order = order++;
		sift(event, event->heap_idx ? event->heap_idx : ++event_count);
	} else if (event->heap_idx) {
		struct event *last = heap[event_count--];

		if (last != event)
			sift(last, event->heap_idx);
		event->heap_idx = 0;
	}
}

static struct thread *next_thread(void)
{
	while (event_count > 0) {
		struct event *event = heap[1];
		struct thread *thread = (struct thread *)event;

		sim_now = MAX(sim_now, event->at_ns);
		sim_schedule(event, NEVER);
		if (event->fire)
			event->fire(event);
		else if (thread->process->is_frozen && !thread->shared_duties)
			thread->is_parked = true;
		else
			return thread;
	}
	die("all threads sleep for ever");
}

static void thread_main(void)
{
	if (__sanitizer_finish_switch_fiber)
		__sanitizer_finish_switch_fiber(NULL, NULL, NULL);
	sim_self->has_started = true;
	sim_self->value = sim_self->run(sim_self->value);
	sim_self->has_ended = true;
	sim_wake_waiters(sim_self, 1);
	sim_sleep(NULL, NEVER);
}

/* swapcontext() makes a system call, so a context serves only to start a thread. This frame
 * never returns, so AddressSanitizer must not put red zones into it. */
__attribute__((no_sanitize_address, noinline)) static void enter(struct thread *thread,
								 void **fake_stack_out)
{
	static ucontext_t start;

	sim_self = thread;
	if (__sanitizer_start_switch_fiber)
		__sanitizer_start_switch_fiber(fake_stack_out, thread->stack, STACK_BYTES);
	memcpy(locals, thread->locals, locals_bytes);
	if (thread->has_started)
		siglongjmp(thread->context, 1);
	getcontext(&start);
	start.uc_stack = (stack_t){.ss_sp = sim_self->stack, .ss_size = STACK_BYTES};
	makecontext(&start, thread_main, 0);
	setcontext(&start);
}

static void switch_to(struct thread *thread)
{
	void *fake_stack = NULL;

	memcpy(sim_self->locals, locals, locals_bytes);
	if (sigsetjmp(sim_self->context, 0) == 0)
		enter(thread, &fake_stack);
	if (__sanitizer_finish_switch_fiber)
		__sanitizer_finish_switch_fiber(fake_stack, NULL, NULL);
}

static void yield_until(int64_t at_ns)
{
	const int error = errno;
	struct thread *next;

	sim_self->clock_reads = 0;
	sim_schedule(&sim_self->resume, at_ns);
	next = next_thread();
	if (next != sim_self)
		switch_to(next);
	errno = error;
}

void sim_spend(int64_t ns)
{
	const int64_t until_ns = sim_now + about(ns);

	sim_self->clock_reads = 0;
	if (event_count > 0 && until_ns < heap[1]->at_ns)
		sim_now = until_ns;
	else
		yield_until(until_ns);
}

static void start_waiting(const void *awaited)
{
	struct thread **end = &waiters;

	while (*end)
		end = &(*end)->next_waiter;
	*end = sim_self;
	sim_self->next_waiter = NULL;
	sim_self->awaited = awaited;
}

static void stop_waiting(struct thread *thread)
{
	struct thread **at = &waiters;

	thread->is_asleep = false;
	if (!thread->awaited)
		return;
	while (*at != thread)
		at = &(*at)->next_waiter;
	*at = thread->next_waiter;
	thread->awaited = NULL;
}

bool sim_sleep(const void *awaited, int64_t deadline_ns)
{
	struct thread *self = sim_self;
	bool was_woken;

	if (deadline_ns <= sim_now) {
		sim_spend(CALL_NS);
		return false;
	}
	if (awaited)
		start_waiting(awaited);
	self->is_asleep = self->has_slept = true;
	yield_until(deadline_ns + self->slack_ns + about(wake_latency_ns));
	was_woken = !self->is_asleep;
	stop_waiting(self);
	self->empty_polls = 0;
	self->process->wakeups++;
	sim_activity(self->process);
	return was_woken;
}

/* A thread that has slept before is only spinning on its way to sleep again. */
static int polls_before_doze(void)
{
	return sim_self->has_slept ? 32 * POLLS_BEFORE_DOZE : POLLS_BEFORE_DOZE;
}

void sim_spin(const void *awaited)
{
	start_waiting(awaited);
	if (sim_self->empty_polls < polls_before_doze())
		sim_activity(sim_self->process);
	yield_until(NEVER);
}

struct thread *sim_waiter(const void *awaited)
{
	struct thread *thread = waiters;

	while (thread && thread->awaited != awaited)
		thread = thread->next_waiter;
	return thread;
}

void sim_wake(struct thread *thread)
{
	const int64_t at_ns = sim_now + about(thread->is_asleep ? wake_latency_ns : 100);

	stop_waiting(thread);
	if (!thread->resume.heap_idx || at_ns < thread->resume.at_ns)
		sim_schedule(&thread->resume, at_ns);
}

int sim_wake_waiters(const void *awaited, int count)
{
	int woken = 0;

	for (struct thread *thread; woken < count && (thread = sim_waiter(awaited)); woken++)
		sim_wake(thread);
	return woken;
}

void sim_polled_in_vain(void)
{
	if (++sim_self->empty_polls < polls_before_doze()) {
		if (sim_self->empty_polls % POLLS_AT_ONCE == 0)
			sim_spend(POLLS_AT_ONCE * CALL_NS);
		return;
	}
	sim_self->is_dozing = true;
	sim_spend(CALL_NS + (sim_now - sim_self->process->active_ns) / DOZE_DIVISOR);
	sim_self->is_dozing = false;
}

void sim_activity(struct process *process)
{
	process->active_ns = sim_now;
	for (struct thread *thread = process->threads; thread; thread = thread->next)
		if (thread->is_dozing)
			sim_schedule(&thread->resume, sim_now);
}

struct thread *sim_spawn(struct process *process, void *(*run)(void *), void *argument)
{
	static uint32_t last_id;
	struct thread *thread = allocate(sizeof(*thread) + locals_bytes);

	*thread = (struct thread){.process = process,
				  .next = process->threads,
				  .id = ++last_id,
				  .run = run,
				  .value = argument,
				  .slack_ns = SLACK_NS,
				  .locals = thread + 1};
	memcpy(thread->locals, initial_locals, locals_bytes);
	thread->stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
			     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (thread->stack == MAP_FAILED || mprotect(thread->stack, GUARD_BYTES, PROT_NONE) != 0)
		die("no memory for the stack of thread %u", last_id);
	process->threads = thread;
	sim_schedule(&thread->resume, sim_now + about(wake_latency_ns));
	return thread;
}

void sim_thaw(struct process *process)
{
	process->is_frozen = process->is_dead;
	for (struct thread *thread = process->threads; thread; thread = thread->next) {
		if (thread->is_parked)
			sim_schedule(&thread->resume, sim_now + about(wake_latency_ns));
		thread->is_parked = false;
	}
}

/* The first object is the program, which contains the library. */
static int find_locals(struct dl_phdr_info *object, size_t, void *)
{
	locals = object->dlpi_tls_data;
	for (int i = 0; i < object->dlpi_phnum; i++)
		if (object->dlpi_phdr[i].p_type == PT_TLS)
			locals_bytes = object->dlpi_phdr[i].p_memsz;
	return 1;
}

void sim_boot(uint64_t seed, int64_t wake_ns, void *(*run)(void *))
{
	static struct process first;
	static void *fake_stack;

	random_state = mix(seed);
	wake_latency_ns = wake_ns;
	dl_iterate_phdr(find_locals, NULL);
	initial_locals = memcpy(allocate(locals_bytes), locals, locals_bytes);
	sim_spawn(&first, run, NULL);
	enter(next_thread(), &fake_stack);
	abort();
}
