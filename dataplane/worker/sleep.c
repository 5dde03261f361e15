/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a worker's thread sleeps, and how an application thread stands in for it.
 *
 * If the worker thread received a sample and then woke the application, the sample would cost two
 * wake-ups. So an application thread that waits for data sleeps on the worker's inputs (the queue and
 * the doorbells) itself, and receives what arrives. The worker thread sees those inputs only through
 * the *gate*, an epoll set. The stand-in closes the gate before it sleeps and opens it before it
 * returns, so the inputs are never unwatched, and the worker thread does not notice. Listeners
 * stay with the worker thread. So do the timers, unless it is in a listener. A worker has one stand-in at a time.
 */
#include "dataplane/core/shm_match.h"
#include "dataplane/worker/sleeper.h"
#include "dataplane/worker/worker.h"
#include "dataplane/worker/write_ring.h"
#include "dataplane/writer/stall.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

/* A blocked worker looks around at least this often. */
#define SLEEP_MAX_NS (500 * APUS_NS_PER_MS)
/* Polls of a stand-in. If the last one still finds work, the worker thread goes on with it. */
#define STAND_IN_POLLS 4

/* The descriptors of a sleep. poll() passes over negative ones. */
enum { OWN, BELLS, QUEUE, OTHER, FD_COUNT };

static void sleep_on(struct pollfd fds[FD_COUNT], int64_t ns)
{
	for (int i = 0; i < FD_COUNT; i++)
		fds[i] = (struct pollfd){fds[i].fd, POLLIN, 0};
	if (ns > 0)
		ppoll(fds, FD_COUNT, &(struct timespec){ns / APUS_NS_PER_SEC, ns % APUS_NS_PER_SEC},
		      NULL);
}

static bool add_to(int set, int fd)
{
	return epoll_ctl(set, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) == 0;
}

/* Without a gate the worker thread sleeps on its inputs directly, and has no stand-in. */
static void create_gate(struct apus_dp_worker *w, int queue_fd)
{
	int inputs = epoll_create1(EPOLL_CLOEXEC), gate = epoll_create1(EPOLL_CLOEXEC);

	w->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (w->timer_fd >= 0 && add_to(inputs, queue_fd) &&
	    (w->bells_fd < 0 || add_to(inputs, w->bells_fd)) && add_to(gate, inputs)) {
		w->inputs_fd = inputs;
		w->gate_fd = gate;
		return;
	}
	w->allows_stand_in = false;
	if (inputs >= 0)
		close(inputs);
	if (gate >= 0)
		close(gate);
}

void apus_dp_worker_prepare_stand_in(struct apus_dp_worker *w)
{
	if (w->allows_stand_in && w->gate_fd < 0)
		create_gate(w, apus_dp_queue_fd(w->config.queue));
}

static void set_gate(struct apus_dp_worker *w, int stand_in_fd)
{
	w->stand_in_fd = stand_in_fd;
	apus_dp_worker_note(w, stand_in_fd < 0 ? APUS_DP_ON_WAIT_END : APUS_DP_ON_WAIT,
			    (struct apus_mono){0});
	apus_dp_worker_set_gate(w, false);
}

bool apus_dp_worker_arm_all(struct apus_dp_worker *w)
{
	w->is_armed = (w->is_armed || apus_dp_shm_doze(w)) && apus_dp_write_rings_unwatch(w) &&
		      !apus_dp_stalls_are_answered(w);
	return w->is_armed;
}

int apus_dp_worker_sleep(struct apus_dp_worker *worker, int64_t until_ns)
{
	struct pollfd fds[FD_COUNT] = {
		[OWN] = {.fd = worker->wake_fd},
		[BELLS] = {.fd = worker->bells_fd},
		[QUEUE] = {.fd = apus_dp_queue_fd(worker->config.queue)},
		[OTHER] = {.fd = worker->config.watch_fd > 0 ? worker->config.watch_fd : -1},
	};
	struct apus_mono now = apus_mono_now();
	const struct apus_mono next = apus_dp_worker_arm(worker);
	uint64_t count;

	apus_dp_worker_prepare_stand_in(worker);
	if (worker->is_muted)
		apus_dp_worker_set_gate(worker, false);
	if (worker->gate_fd >= 0) {
		fds[BELLS].fd = worker->gate_fd;
		fds[QUEUE].fd = -1;
	}
	until_ns = MAX(MIN(until_ns, next.ns), now.ns);
	apus_dp_worker_note(worker, APUS_DP_ON_REST, now);
	apus_dp_jitter_rest(&worker->counters.jitter);
	worker->net_looked.ns = 0; /* the network may be what ends the sleep */
	apus_dp_worker_wake_sleepers(worker);
	/* W1: seq_cst, pairs with W2. It is set under the lock, so a thread that arms an earlier timer
	 * afterwards sees it. */
	atomic_store(&worker->sleep_until_ns, until_ns);
	apus_dp_worker_release_turn(worker);
	sleep_on(fds, until_ns - now.ns < SLEEP_MAX_NS ? until_ns - now.ns : SLEEP_MAX_NS);
	/* Relaxed: a thread that misses this store wakes the worker needlessly, which is harmless. */
	atomic_store_explicit(&worker->sleep_until_ns, 0, memory_order_relaxed);
	if (fds[BELLS].revents && worker->bells_fd >= 0)
		apus_shm_bells_silence(worker->bells_fd);
	if (fds[OWN].revents || !fds[BELLS].revents)
		(void)!read(worker->wake_fd, &count, sizeof(count));
	/* Seq_cst: L2 of watch.h. The caller looks at what is pending afterwards. */
	atomic_store(&worker->listeners.raised, false);
	return 0;
}

/* Receives what woke the stand-in. Returns true if the worker thread can sleep on. */
static bool receive(struct apus_dp_worker *w, const struct pollfd fds[FD_COUNT])
{
	if (!fds[BELLS].revents && !fds[QUEUE].revents && !fds[OTHER].revents)
		return true;
	if (fds[OTHER].revents)
		apus_dp_worker_clear_timer(w);
	if (fds[BELLS].revents)
		apus_shm_bells_silence(w->bells_fd);
	for (int i = 0; i < STAND_IN_POLLS; i++) {
		struct apus_mono now = apus_mono_now();

		w->net_looked.ns = fds[QUEUE].revents ? 0 : now.ns;
		if (apus_dp_worker_poll(w, now) == 0) {
			w->net_looked.ns = 0;
			return apus_dp_queue_fd(w->config.queue) >= 0;
		}
	}
	w->net_looked.ns = 0;
	return false;
}

/* A stand-in stays while fragments arrive, or both threads would compete for the lock after each run.
 * Returns false, and receives nothing, if something else has ended its sleep. */
static bool receive_fragments(struct apus_dp_worker *w, const struct pollfd fds[FD_COUNT])
{
	if (!w->is_amid_sample || !w->allows_stand_in || !fds[QUEUE].revents || fds[OWN].revents ||
	    fds[BELLS].revents || fds[OTHER].revents)
		return false;
	w->net_looked.ns = 0;
	(void)apus_dp_worker_poll(w, apus_mono_now());
	return true;
}

/* Gives the inputs back to the worker thread if the stand-in is cancelled in its sleep. */
static void on_cancel(void *worker)
{
	if (!worker)
		return;
	apus_dp_worker_take_turn(worker);
	set_gate(worker, -1);
	apus_dp_worker_end_turn(worker);
}

static void sleep_cancellably(struct apus_dp_worker *stands_in_for, struct pollfd fds[FD_COUNT],
			      struct apus_mono until)
{
	pthread_cleanup_push(on_cancel, stands_in_for);
	sleep_on(fds, until.ns - apus_mono_now().ns);
	pthread_cleanup_pop(false);
}

void apus_dp_worker_wait(struct apus_dp_worker *worker, int fd, struct apus_mono until,
			 void (*awake)(void *user), void *user)
{
	struct pollfd fds[FD_COUNT] = {{.fd = fd}, {.fd = -1}, {.fd = -1}, {.fd = -1}};
	bool stands_in = apus_dp_worker_accepts_stand_in(worker);

	apus_dp_pack_sleep(worker);
	if (stands_in) {
		set_gate(worker, fd);
		fds[BELLS].fd = worker->bells_fd;
		fds[QUEUE].fd = apus_dp_queue_fd(worker->config.queue);
		fds[OTHER].fd = worker->timer_fd;
	}
	do {
		apus_dp_worker_end_turn(worker);
		sleep_cancellably(stands_in ? worker : NULL, fds, until);
		apus_dp_worker_take_turn(worker);
	} while (stands_in && receive_fragments(worker, fds));
	awake(user);
	if (!stands_in)
		return;
	if (worker->allows_stand_in && !receive(worker, fds))
		apus_dp_worker_wake(worker);
	set_gate(worker, -1);
}

void apus_dp_worker_retain(struct apus_dp_worker *worker)
{
	/* Relaxed: the caller's lock on an endpoint orders this before apus_dp_worker_end_waits(). */
	atomic_fetch_add_explicit(&worker->guests, 1, memory_order_relaxed);
}

void apus_dp_worker_release(struct apus_dp_worker *worker)
{
	/* G1: release, pairs with G2: the guest's accesses precede the worker's end. */
	atomic_fetch_sub_explicit(&worker->guests, 1, memory_order_release);
}

void apus_dp_worker_end_waits(struct apus_dp_worker *worker)
{
	const uint64_t one = 1;

	apus_biased_lock_take(&worker->turn.lock);
	worker->allows_stand_in = false;
	worker->is_ending = true;
	apus_dp_worker_wake_sleepers(worker);
	if (worker->stand_in_fd >= 0)
		(void)!write(worker->stand_in_fd, &one, sizeof(one));
	apus_biased_lock_release(&worker->turn.lock);
	/* G2: acquire, pairs with G1. */
	while (atomic_load_explicit(&worker->guests, memory_order_acquire))
		usleep(100);
}
