/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opening and closing the io_uring kind of queue; see uring.h. What the kernel refuses is found out here, never later.
 */
#include "dataplane/io/udp/uring.h"

#include "base/process_lock.h"
#include "base/thread.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#ifdef APUS_HAVE_URING

#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define QUEUE_ENTRIES 64

/* A close by another thread than the issuer waits this often, this long, for the port: 0.3 s at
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
	if (r->memory)
		munmap(r->memory, r->count * r->stride_bytes);
	if (r->buffers)
		munmap(r->buffers, r->buffers_bytes);
	free(r);
}

/* Ends all receives, so that the rings hold no socket any more. Only the issuer can. */
static void cancel_all(struct apus_dp_udp *u)
{
	struct io_uring_sqe *sqe = io_uring_get_sqe(&u->uring->ring);

	if (!sqe)
		return;
	io_uring_prep_cancel64(sqe, 0, IORING_ASYNC_CANCEL_ANY | IORING_ASYNC_CANCEL_ALL);
	io_uring_sqe_set_data64(sqe, UINT64_MAX);
	io_uring_submit_and_get_events(&u->uring->ring);
	io_uring_get_events(&u->uring->ring);
}

/* Closed by another thread, the kernel takes the rings down in its own time (a few milliseconds
 * seen), and their armed receive keeps the port taken meanwhile. Wait for it, for so long,
 * because whoever closes a queue may want to open its successor. */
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

/* The same where a thread of the kernel submits; what has been handed to it for sending leaves first. */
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
	struct apus_dp_uring *r = u->uring;
	bool own = !r->polled && apus_dp_uring_is_own(r);
	bool wait = r->polled || (r->issuer != 0 && !own);
	union apus_dp_sockaddr address;
	socklen_t bytes = sizeof(address);

	memset(&address, 0, sizeof(address));
	wait = wait && getsockname(u->socket[0].fd, &address.any, &bytes) == 0;
	if (own)
		cancel_all(u);
	if (r->polled)
		end_polled(u);
	destroy(r);
	apus_dp_udp_destroy(u);
	if (wait)
		await_port(&address, bytes);
}

/* A disabled ring with room for `cq_entries` completions. Returns 0 or a negative errno. */
static int create_ring(unsigned cq_entries, struct io_uring *ring)
{
	struct io_uring_params params = {
		.flags = IORING_SETUP_R_DISABLED | IORING_SETUP_SINGLE_ISSUER |
			 IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG |
			 IORING_SETUP_CQSIZE,
		.cq_entries = cq_entries,
	};
	int rc = io_uring_queue_init_params(QUEUE_ENTRIES, ring, &params);

	if (rc < 0)
		ring->ring_fd = -1;
	return rc;
}

struct setup {
	struct io_uring *ring;
	struct io_uring_params *params;
	int result;
};

/* Runs on a library thread, because the kernel's thread inherits its creator's priority. */
static void *set_up_polled(void *argument)
{
	struct setup *s = argument;

	s->result = io_uring_queue_init_params(QUEUE_ENTRIES, s->ring, s->params);
	return NULL;
}

/* The same with a thread of the kernel on a core, and a table of files. */
static int create_polled(const struct apus_dp_queue_config *config, unsigned cq_entries,
			 struct apus_dp_uring *r)
{
	const struct apus_dp_uring *other;
	struct io_uring_params params = {
		.flags = IORING_SETUP_CQSIZE | IORING_SETUP_SQPOLL,
		.cq_entries = cq_entries,
		.sq_thread_idle = APUS_DP_SQPOLL_IDLE_MS,
	};
	struct setup setup = {&r->ring, &params, -EAGAIN};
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
	apus_thread_run("apus-uring", set_up_polled, &setup);
	rc = setup.result;
	if (rc == 0) {
		r->opener = getpid();
		r->core = config->sqpoll_core;
		r->next_polled = polled_first;
		polled_first = r;
	}
	apus_process_unlock();
	if (rc < 0) {
		r->ring.ring_fd = -1;
		return rc;
	}
	return io_uring_register_files_sparse(&r->ring, APUS_DP_UDP_SOCKET_MAX);
}

static uint32_t power_of_two(uint32_t n)
{
	uint32_t p = 1;

	while (p < n)
		p *= 2;
	return p;
}

/* Maps and touches the buffers and their ring. */
static int reserve_buffers(const struct apus_dp_queue_config *config, uint16_t family,
			   struct apus_dp_uring *r)
{
	r->count = power_of_two(config->rx_buffer_count);
	r->shape.msg_namelen =
		family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
	if (config->timestamps != APUS_DP_TIMESTAMPS_OFF)
		r->shape.msg_controllen = APUS_DP_TIMESTAMP_BYTES;
	r->buffer_bytes = (uint32_t)(sizeof(struct io_uring_recvmsg_out) + r->shape.msg_namelen +
				     r->shape.msg_controllen + config->rx_buffer_bytes);
	r->stride_bytes = ((size_t)r->buffer_bytes + 63) & ~(size_t)63;
	r->buffers_bytes = r->count * sizeof(struct io_uring_buf);
	r->buffers = apus_dp_udp_map(r->buffers_bytes);
	r->memory = apus_dp_udp_map(r->count * r->stride_bytes);
	if (!r->buffers || !r->memory)
		return -ENOMEM;
	for (uint32_t i = 0; i < r->count && !config->lazy_memory; i++)
		*apus_dp_uring_buffer(r, i) = 0;
	return 0;
}

/* Hands all buffers to the kernel. Returns 0 or a negative errno. */
static int register_buffers(struct apus_dp_uring *r)
{
	struct io_uring_buf_reg reg = {
		.ring_addr = (uint64_t)(uintptr_t)r->buffers,
		.ring_entries = r->count,
		.bgid = APUS_DP_URING_BUFFERS,
	};
	int rc = io_uring_register_buf_ring(&r->ring, &reg, 0);

	if (rc < 0)
		return rc;
	io_uring_buf_ring_init(r->buffers);
	for (uint32_t i = 0; i < r->count; i++)
		apus_dp_uring_stage_buffer(r, i, (int)i);
	io_uring_buf_ring_advance(r->buffers, (int)r->count);
	return 0;
}

/* The rings and what they are given. Returns 0 or a negative errno. */
static int make(struct apus_dp_udp *u, struct apus_dp_uring *r)
{
	/* Completions can never overflow: one a buffer, and a few a socket that carry none. */
	unsigned entries;
	int rc = reserve_buffers(&u->config, u->family, r);

	if (rc < 0)
		return rc;
	entries = r->count + 4 * APUS_DP_UDP_SOCKET_MAX;
	rc = r->polled ? create_polled(&u->config, entries, r) : create_ring(entries, &r->ring);
	if (rc == 0) /* a child would keep the sockets open through the ring */
		(void)io_uring_ring_dontfork(&r->ring);
	(void)apus_close_on_fork(r->ring.ring_fd);
	if (rc == 0)
		rc = register_buffers(r);
	if (rc == 0 && apus_dp_udp_pool_init(&u->config, &u->pool) < 0)
		rc = -ENOMEM;
	if (rc == 0 && r->polled)
		rc = apus_dp_sqpoll_open(u, r->ring.ring_fd, &r->sender);
	return rc;
}

int apus_dp_uring_attach(struct apus_dp_udp *u, char *why, size_t why_bytes)
{
	struct apus_dp_uring *r = calloc(1, sizeof(*r));
	int rc = -ENOMEM;

	if (r) {
		r->ring.ring_fd = -1;
		r->polled = u->config.sqpoll_core >= 0;
		r->arm_pending = r->polled;
		rc = make(u, r);
	}
	if (rc < 0) {
		if (r && r->polled)
			snprintf(why, why_bytes, "io_uring with a kernel thread on core %d: %s",
				 u->config.sqpoll_core,
				 rc == -EINVAL ? "no such core, or the kernel is too old"
					       : strerror(-rc));
		else
			snprintf(why, why_bytes, "io_uring: %s", strerror(-rc));
		if (r)
			destroy(r);
		return rc == -ENOMEM ? APUS_ENOMEM : APUS_ENOTSUP;
	}
	r->direct = u->config.ring_after > 0 && !r->polled;
	u->uring = r;
	u->q.ops = r->polled ? &apus_dp_uring_polled_ops : &apus_dp_uring_ops;
	u->q.kind = APUS_DP_QUEUE_URING;
	return 0;
}

#else

int apus_dp_uring_attach(struct apus_dp_udp *u, char *why, size_t why_bytes)
{
	(void)u;
	snprintf(why, why_bytes, "built without io_uring");
	return APUS_ENOTSUP;
}

#endif
