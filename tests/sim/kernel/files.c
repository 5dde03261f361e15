/* SPDX-License-Identifier: Apache-2.0 */
/* The descriptor table, eventfd, timerfd, poll and level-triggered epoll; see files.h. */
#include "tests/sim/kernel/files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#define FIRST_FD    (1 << 30)
#define FILES_MAX   (1 << 24)
#define WATCHES_MAX 80

/* An eventfd or a timerfd. */
struct counter {
	struct file file;
	uint64_t value;
	struct event expiry;
	int64_t period_ns;
};

struct epoll {
	struct file file;
	int count;
	struct watch {
		struct file *file;
		struct epoll_event event;
	} watches[WATCHES_MAX];
};

int __real_close(int fd);
int __real_fcntl64(int fd, int command, ...);
ssize_t __real_read(int fd, void *out, size_t bytes);
ssize_t __real_write(int fd, const void *from, size_t bytes);

/* No number is used twice, so each use of a closed descriptor is found. */
static struct file *files[FILES_MAX];
static int file_count;

static int add_descriptor(struct file *file)
{
	if (file_count == FILES_MAX)
		return sim_error(EMFILE);
	file->references++;
	files[file_count] = file;
	return FIRST_FD + file_count++;
}

int sim_open(const struct file_kind *kind, size_t bytes)
{
	struct file *file = allocate(bytes);

	*file = (struct file){kind, sim_self->process};
	return add_descriptor(file);
}

void *sim_file(int fd, const struct file_kind *kind)
{
	struct file *file = fd >= FIRST_FD ? files[fd - FIRST_FD] : NULL;

	if (!file || (kind && file->kind != kind)) {
		fprintf(stderr,
			"descriptor %d is closed, or not of a kind that the call simulates\n", fd);
		abort();
	}
	return file;
}

int sim_open_count(const struct process *process)
{
	int count = 0;

	for (int i = 0; i < file_count; i++)
		count += files[i] && files[i]->process == process;
	return count;
}

int __wrap_close(int fd)
{
	struct file *file;

	if (fd < FIRST_FD)
		return __real_close(fd);
	file = sim_file(fd, NULL);
	files[fd - FIRST_FD] = NULL;
	if (--file->references > 0)
		return 0;
	if (file->kind->close)
		file->kind->close(file);
	if (!file->is_kept)
		free(file);
	return 0;
}

int __wrap_fcntl64(int fd, int command, long argument)
{
	if (fd < FIRST_FD)
		return __real_fcntl64(fd, command, argument);
	return command == F_DUPFD_CLOEXEC ? add_descriptor(sim_file(fd, NULL)) : 0;
}

/* --- poll --- */

static int scan(struct pollfd *fds, nfds_t count)
{
	int ready = 0;

	for (struct pollfd *p = fds; p < fds + count; p++) {
		struct file *file = p->fd >= FIRST_FD ? files[p->fd - FIRST_FD] : NULL;

		p->revents = (short)(file ? file->kind->ready(file) & p->events : 0);
		ready += p->revents != 0;
	}
	return ready;
}

void sim_notify(struct process *process)
{
	sim_activity(process);
	for (struct thread *t = process->threads; t; t = t->next)
		if (t->is_asleep && t->polled && scan(t->polled, t->polled_count))
			sim_wake(t);
}

static int poll_until(struct pollfd *fds, nfds_t count, int64_t deadline_ns)
{
	int ready;

	sim_spend(CALL_NS);
	sim_self->polled = fds;
	sim_self->polled_count = count;
	while (!(ready = scan(fds, count)) && sim_now < deadline_ns)
		sim_sleep(NULL, deadline_ns);
	sim_self->polled = NULL;
	return ready;
}

int __wrap_ppoll(struct pollfd *fds, nfds_t count, const struct timespec *limit,
		 const void *signals)
{
	return poll_until(fds, count, sim_now + sim_ns(limit));
}

int __wrap_poll(struct pollfd *fds, nfds_t count, int ms)
{
	return poll_until(fds, count, ms < 0 ? NEVER : sim_now + ms * MS);
}

/* --- eventfd and timerfd, which never block --- */

static int counter_ready(struct file *file)
{
	return POLLOUT | (((struct counter *)file)->value ? POLLIN : 0);
}

static void counter_close(struct file *file)
{
	sim_schedule(&((struct counter *)file)->expiry, NEVER);
}

static const struct file_kind counter_kind = {counter_ready, counter_close};

int __wrap_eventfd(unsigned value, int flags)
{
	const int fd = sim_open(&counter_kind, sizeof(struct counter));

	((struct counter *)sim_file(fd, NULL))->value = value;
	return fd;
}

ssize_t __wrap_read(int fd, void *out, size_t bytes)
{
	struct counter *counter;

	if (fd < FIRST_FD)
		return __real_read(fd, out, bytes);
	sim_spend(CALL_NS);
	counter = sim_file(fd, &counter_kind);
	if (counter->value == 0)
		return sim_error(EAGAIN);
	memcpy(out, &counter->value, sizeof(counter->value));
	counter->value = 0;
	return sizeof(counter->value);
}

ssize_t __wrap_write(int fd, const void *from, size_t bytes)
{
	struct counter *counter;

	if (fd < FIRST_FD)
		return __real_write(fd, from, bytes);
	sim_spend(CALL_NS);
	counter = sim_file(fd, &counter_kind);
	counter->value += *(const uint64_t *)from;
	sim_notify(counter->file.process);
	return sizeof(counter->value);
}

int __wrap_eventfd_read(int fd, uint64_t *value_out)
{
	return __wrap_read(fd, value_out, sizeof(*value_out)) < 0 ? -1 : 0;
}

int __wrap_eventfd_write(int fd, uint64_t value)
{
	return __wrap_write(fd, &value, sizeof(value)) < 0 ? -1 : 0;
}

static void expire(struct event *event)
{
	struct counter *timer = (void *)((char *)event - offsetof(struct counter, expiry));

	timer->value++;
	if (timer->period_ns)
		sim_schedule(event, sim_now + timer->period_ns);
	sim_notify(timer->file.process);
}

int __wrap_timerfd_create(clockid_t clock, int flags)
{
	return clock == CLOCK_MONOTONIC ? __wrap_eventfd(0, flags) : sim_error(EINVAL);
}

int __wrap_timerfd_settime(int fd, int flags, const struct itimerspec *time, void *old)
{
	struct counter *timer = sim_file(fd, &counter_kind);
	const int64_t ns = sim_ns(&time->it_value);

	sim_spend(CALL_NS);
	timer->value = 0;
	timer->period_ns = sim_ns(&time->it_interval);
	timer->expiry.fire = expire;
	sim_schedule(&timer->expiry,
		     ns == 0 ? NEVER : ns + (flags & TFD_TIMER_ABSTIME ? 0 : sim_now));
	return 0;
}

/* --- epoll, whose event bits are those of poll --- */

static uint32_t events_of(const struct watch *watch)
{
	struct file *file = watch->file;

	return file->references ? (uint32_t)file->kind->ready(file) & watch->event.events : 0;
}

static int epoll_ready(struct file *file)
{
	const struct epoll *set = (struct epoll *)file;

	for (int i = 0; i < set->count; i++)
		if (events_of(&set->watches[i]))
			return POLLIN;
	return 0;
}

static const struct file_kind epoll_kind = {epoll_ready};

int __wrap_epoll_create1(int flags)
{
	return sim_open(&epoll_kind, sizeof(struct epoll));
}

int __wrap_epoll_ctl(int set_fd, int operation, int fd, const struct epoll_event *event)
{
	struct epoll *set = sim_file(set_fd, &epoll_kind);
	struct file *file = sim_file(fd, NULL);
	int i = 0;

	sim_spend(CALL_NS);
	while (i < set->count && set->watches[i].file != file) {
		if (set->watches[i].file->references)
			i++;
		else
			set->watches[i] = set->watches[--set->count];
	}
	if ((operation == EPOLL_CTL_ADD) != (i == set->count))
		return sim_error(i == set->count ? ENOENT : EEXIST);
	if (operation == EPOLL_CTL_DEL) {
		set->watches[i] = set->watches[--set->count];
		return 0;
	}
	if (i == WATCHES_MAX || event->events & EPOLLET)
		die("epoll is simulated for %d level-triggered descriptors", WATCHES_MAX);
	file->is_kept = true;
	set->count += i == set->count;
	set->watches[i] = (struct watch){file, *event};
	sim_notify(set->file.process);
	return 0;
}

int __wrap_epoll_wait(int fd, struct epoll_event *out, int max, int ms)
{
	struct epoll *set = sim_file(fd, &epoll_kind);
	int count = 0;

	__wrap_poll(&(struct pollfd){fd, POLLIN}, 1, ms);
	for (struct watch *w = set->watches; w < set->watches + set->count && count < max; w++) {
		if (!events_of(w))
			continue;
		out[count++] = (struct epoll_event){events_of(w), w->event.data};
		if (w->event.events & EPOLLONESHOT)
			w->event.events = 0;
	}
	return count;
}
