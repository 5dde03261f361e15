/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opening and closing the io_uring kind of queue; see uring.h. What the kernel refuses is found out here, never later.
 */
#include "dataplane/io/udp/uring.h"

#include "base/log.h"
#include "base/process_lock.h"
#include "base/thread.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#ifdef APUS_HAVE_URING

#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define QUEUE_ENTRIES 64

/* A close waits this often, this long, for the port: 0.3 s at
 * most. */
#define CLOSE_PAUSES   300
#define CLOSE_PAUSE_NS 1000000

/* The rings that a kernel thread polls. Two such threads on one core would take turns by scheduler
 * slices, milliseconds each, so a new ring joins the thread that its core has. */
static struct apus_dp_uring *polled_first;

/* Under the process lock. A child inherits the list, but not the threads. */
static const struct apus_dp_uring *find_polled(int core)
{
	const struct apus_dp_uring *r = polled_first;

	while (r && (r->core != core || r->opener != getpid()))
		r = r->next_polled;
	return r;
}

static void forget_polled(const struct apus_dp_uring *r)
{
	struct apus_dp_uring **link = &polled_first;

	apus_process_lock();
	while (*link != r)
		link = &(*link)->next_polled;
	*link = r->next_polled;
	apus_process_unlock();
}

static void destroy(struct apus_dp_uring *r)
{
	if (r->opener)
		forget_polled(r);
	if (r->ring.ring_fd >= 0)
		io_uring_queue_exit(&r->ring);
	if (r->buffers)
		munmap(r->buffers, r->buffers_bytes);
	free(r);
}

/* The kernel takes a closed ring down in its own time (a few milliseconds seen), and its requests
 * keep the port taken meanwhile. Whoever closes a queue may want to open its successor. */
static void await_port(const union apus_dp_sockaddr *own, socklen_t own_bytes)
{
	const struct timespec pause = {.tv_nsec = CLOSE_PAUSE_NS};
	bool taken = true;

	for (int i = 0; i < CLOSE_PAUSES && taken; i++) {
		int fd = apus_dp_udp_socket_open(own->any.sa_family);

		taken = fd >= 0 && bind(fd, &own->any, own_bytes) != 0 && errno == EADDRINUSE;
		if (fd >= 0)
			close(fd);
		if (taken)
			nanosleep(&pause, NULL);
	}
}

void apus_dp_uring_destroy_queue(struct apus_dp_udp *u)
{
	union apus_dp_sockaddr address;
	socklen_t bytes = sizeof(address);
	bool is_bound;

	memset(&address, 0, sizeof(address));
	is_bound = getsockname(u->socket[0].fd, &address.any, &bytes) == 0;
	apus_dp_udp_destroy(u);
	if (is_bound)
		await_port(&address, bytes);
}

/* Ends all receives. What has been handed to the kernel's thread for sending leaves first. */
static void end_polled(struct apus_dp_udp *u)
{
	struct io_uring_sync_cancel_reg all = {
		.fd = -1,
		.flags = IORING_ASYNC_CANCEL_ANY | IORING_ASYNC_CANCEL_ALL,
		.timeout = {.tv_sec = -1, .tv_nsec = -1},
	};

	apus_dp_sqpoll_close(u, u->uring->sender);
	(void)io_uring_register_sync_cancel(&u->uring->ring, &all);
	(void)io_uring_unregister_files(&u->uring->ring);
}

void apus_dp_uring_close(struct apus_dp_queue *q)
{
	struct apus_dp_udp *u = apus_dp_udp_of(q);

	end_polled(u);
	destroy(u->uring);
	apus_dp_uring_destroy_queue(u);
}

/* A ring with a thread of the kernel on a core. Returns 0 or a negative errno. */
static int create_polled(const struct apus_dp_queue_config *config, unsigned cq_entries,
			 struct apus_dp_uring *r)
{
	const struct apus_dp_uring *other;
	struct io_uring_params params = {
		.flags = IORING_SETUP_CQSIZE | IORING_SETUP_SQPOLL,
		.cq_entries = cq_entries,
		.sq_thread_idle = APUS_DP_SQPOLL_IDLE_MS,
	};
	int rc;

	apus_process_lock();
	other = find_polled(config->sqpoll_core);
	if (other) {
		params.flags |= IORING_SETUP_ATTACH_WQ;
		params.wq_fd = (unsigned)other->ring.ring_fd;
	} else {
		params.flags |= IORING_SETUP_SQ_AFF;
		params.sq_thread_cpu = (unsigned)config->sqpoll_core;
	}
	for (int i = 0; i < APUS_DP_UDP_SOCKET_MAX; i++)
		r->file[i] = -1;
	rc = io_uring_queue_init_params(QUEUE_ENTRIES, &r->ring, &params);
	if (rc == 0) {
		r->opener = getpid();
		r->core = config->sqpoll_core;
		r->next_polled = polled_first;
		polled_first = r;
	}
	apus_process_unlock();
	if (rc < 0)
		r->ring.ring_fd = -1;
	return rc;
}

static uint32_t power_of_two(uint32_t n)
{
	uint32_t p = 1;

	while (p < n)
		p *= 2;
	return p;
}

/* The kernel has no probe for multishot receives. They came with SEND_ZC, in Linux 6.0. */
static bool lacks_multishot_receive(struct io_uring *ring)
{
	struct io_uring_probe *probe = io_uring_get_probe_ring(ring);
	/* If the system refuses the probe, it also refuses the next registration, and says why. */
	const bool lacks = probe && !io_uring_opcode_supported(probe, IORING_OP_SEND_ZC);

	if (probe)
		io_uring_free_probe(probe);
	return lacks;
}

/* Lets the kernel's thread poll the NIC. liburing 2.3 knows neither the request nor its struct. */
static void want_busy_poll(struct apus_dp_uring *r)
{
	enum { REGISTER_NAPI = 27 };
	struct {
		uint32_t busy_poll_us;
		uint8_t prefers, unused[11];
	} napi = {.busy_poll_us = APUS_DP_BUSY_POLL_US, .prefers = 1};

	if (syscall(SYS_io_uring_register, r->ring.ring_fd, REGISTER_NAPI, &napi, 1) != 0)
		apus_warn("socket.busy_poll: the kernel refuses IORING_REGISTER_NAPI (%s), so its "
			  "thread may wait for the interrupt. That needs Linux 6.9",
			  strerror(errno));
}

/* Reserves the pool and its ring. Returns 0 or a negative errno. */
static int register_buffers(struct apus_dp_udp *u, struct apus_dp_uring *r)
{
	struct io_uring_buf_reg reg = {.ring_entries = r->count, .bgid = APUS_DP_URING_BUFFERS};

	u->config.rx_buffer_count = r->count;
	r->shape.msg_namelen =
		u->family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
	r->shape.msg_controllen = APUS_DP_UDP_RX_CONTROL_BYTES;
	r->buffers_bytes = r->count * sizeof(struct io_uring_buf);
	r->buffers = apus_dp_udp_map(r->buffers_bytes);
	if (!r->buffers || apus_dp_udp_reserve_buffers(u, apus_dp_uring_head_bytes(r)) < 0)
		return -ENOMEM;
	io_uring_buf_ring_init(r->buffers);
	reg.ring_addr = (uint64_t)(uintptr_t)r->buffers;
	return io_uring_register_buf_ring(&r->ring, &reg, 0);
}

/* Returns 0 or a negative errno. It sets `*cause` where the errno would mislead. */
static int make(struct apus_dp_udp *u, struct apus_dp_uring *r, const char **cause)
{
	int rc;

	r->count = power_of_two(u->config.rx_buffer_count);
	/* Completions can never overflow: one a buffer, and a few a socket that carry none. */
	rc = create_polled(&u->config, r->count + 4 * APUS_DP_UDP_SOCKET_MAX, r);
	if (rc == -EINVAL)
		*cause = u->config.sqpoll_core >= sysconf(_SC_NPROCESSORS_CONF)
				 ? "no such core"
				 : "it is offline, or outside this process's cpuset";
	if (rc < 0)
		return rc;
	/* A child would keep the sockets open through the ring. */
	(void)io_uring_ring_dontfork(&r->ring);
	(void)apus_close_on_fork(r->ring.ring_fd);
	if (lacks_multishot_receive(&r->ring)) {
		*cause = "multishot receives need Linux 6.0";
		return -EINVAL;
	}
	if (u->config.busy_poll)
		want_busy_poll(r);
	rc = io_uring_register_files_sparse(&r->ring, APUS_DP_UDP_SOCKET_MAX);
	if (rc == 0)
		rc = register_buffers(u, r);
	return rc < 0 ? rc : apus_dp_sqpoll_open(u, r->ring.ring_fd, &r->sender);
}

static int attach_polled(struct apus_dp_udp *u, const char **cause)
{
	struct apus_dp_uring *r = calloc(1, sizeof(*r));
	int rc;

	if (!r)
		return -ENOMEM;
	rc = make(u, r, cause);
	if (rc < 0) {
		destroy(r);
		return rc;
	}
	r->arm_pending = true;
	u->uring = r;
	u->q.ops = &apus_dp_uring_polled_ops;
	u->q.has_free_poll = true;
	apus_dp_uring_offer_buffers(u);
	return 0;
}

struct attachment {
	struct apus_dp_udp *u;
	const char *cause; /* NULL: the errno says it */
	int result;
};

/* Runs on a library thread. The kernel's thread inherits the priority of a ring's creator, and the
 * end of a ring interrupts its creator. */
static void *attach(void *argument)
{
	struct attachment *a = argument;

	a->result = a->u->config.sqpoll_core >= 0 ? attach_polled(a->u, &a->cause)
						  : apus_dp_ready_attach(a->u);
	return NULL;
}

/* Linux has this setting since 6.6. */
static bool is_disabled_by_sysctl(void)
{
	FILE *file = fopen("/proc/sys/kernel/io_uring_disabled", "re");
	bool is_disabled;

	if (!file)
		return false;
	is_disabled = fgetc(file) != '0';
	(void)fclose(file);
	return is_disabled;
}

static const char *cause_of(int error)
{
	switch (error) {
	case EPERM:
		return is_disabled_by_sysctl()
			       ? "the sysctl kernel.io_uring_disabled forbids it"
			       : "a seccomp filter forbids it, as in most containers";
	case EACCES: return "SELinux or AppArmor forbids it";
	case ENOSYS: return "the kernel is built without it, or a seccomp filter hides it";
	case EINVAL: return "it needs Linux 6.1";
	case ENOMEM: return "out of memory, or ulimit -l is too low for its rings";
	default: return strerror(error);
	}
}

int apus_dp_uring_attach(struct apus_dp_udp *u, char *why, size_t why_bytes)
{
	const int core = u->config.sqpoll_core;
	struct attachment a = {u, NULL, -EAGAIN};

	if (apus_thread_run("apus-uring", attach, &a) != 0)
		a.cause = "no thread can be started";
	if (a.result == 0) {
		u->q.kind = APUS_DP_QUEUE_URING;
		return 0;
	}
	if (!a.cause)
		a.cause = cause_of(-a.result);
	if (core >= 0)
		snprintf(why, why_bytes, "io_uring's thread on core %d (uring.sqpoll): %s", core,
			 a.cause);
	else
		snprintf(why, why_bytes, "io_uring: %s", a.cause);
	return a.result == -ENOMEM ? APUS_ENOMEM : APUS_ENOTSUP;
}

#else

int apus_dp_uring_attach(struct apus_dp_udp *u, char *why, size_t why_bytes)
{
	(void)u;
	snprintf(why, why_bytes, "built without io_uring");
	return APUS_ENOTSUP;
}

#endif
