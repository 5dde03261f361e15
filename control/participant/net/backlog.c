/* SPDX-License-Identifier: Apache-2.0 */
/* Sets up the send backlog (dataplane/io/backlog.h) of each worker, the timer that empties it, and
 * the rate limits of writers. */
#include "control/participant/net/net.h"

#include "base/error.h"
#include "base/log.h"
#include "dataplane/io/backlog.h"

#include <stdlib.h>
#include <time.h>

/* Under the lock of its worker. */
struct apus_ctl_backlog_timer {
	struct apus_dp_timer timer; /* first */
	struct apus_dp_worker *worker;
};

/* The control worker comes last. */
static struct apus_dp_worker *worker_at(const struct apus_participant *p, uint32_t idx)
{
	return idx < p->worker_count ? p->workers[idx] : p->control;
}

static void arm(void *user)
{
	struct apus_ctl_backlog_timer *t = user;

	apus_dp_wheel_arm(&t->worker->wheel, &t->timer,
			  apus_dp_backlog_retry_at(t->worker->config.queue, apus_mono_now()));
}

static void on_timer(struct apus_dp_timer *timer, struct apus_mono)
{
	struct apus_ctl_backlog_timer *t = (void *)timer;
	struct apus_dp_queue *queue = t->worker->config.queue;

	apus_dp_backlog_resume(queue);
	if (queue->is_backlogged)
		arm(t);
}

struct apus_dp_backlog_config apus_ctl_backlog_config(const struct apus_ctl_config *c)
{
	bool is_declared = apus_ctl_config_is_set(c, &c->backlog_bytes);

	return (struct apus_dp_backlog_config){
		.max_bytes = is_declared || c->memory_growth ? c->backlog_bytes : 0,
		.preallocate = is_declared};
}

/* Most hosts cap the defaults, so only a size that the user has set is worth a warning. */
static void report_buffer(const struct apus_ctl_config *c, const uint32_t *asked, uint32_t granted,
			  const char *setting, const char *limit)
{
	if (granted == 0 || granted >= *asked)
		return;
	apus_log(apus_ctl_config_is_set(c, asked) ? APUS_LOG_WARNING : APUS_LOG_INFO,
		 "%s: the kernel granted %u of %u bytes; run: sysctl -w %s=%u", setting, granted,
		 *asked, limit, *asked);
}

int apus_ctl_backlog_open(struct apus_participant *p)
{
	struct apus_dp_backlog_config config = apus_ctl_backlog_config(&p->config);
	const struct apus_dp_queue *first = p->workers[0]->config.queue;
	int rc = 0;

	report_buffer(&p->config, &p->config.socket_send_bytes, first->sndbuf_bytes,
		      "socket.send_bytes", "net.core.wmem_max");
	report_buffer(&p->config, &p->config.socket_receive_bytes, first->rcvbuf_bytes,
		      "socket.receive_bytes", "net.core.rmem_max");
	if (config.max_bytes == 0)
		return 0;
	p->net->backlog_timers = calloc(p->worker_count + 1, sizeof(*p->net->backlog_timers));
	if (!p->net->backlog_timers)
		return APUS_ENOMEM;
	config.budget = &p->budget;
	config.on_waiting = arm;
	for (uint32_t i = 0; rc == 0 && i <= p->worker_count; i++) {
		struct apus_ctl_backlog_timer *t = config.user = &p->net->backlog_timers[i];

		t->timer.fn = on_timer;
		t->worker = worker_at(p, i);
		config.preallocate &= t->worker != p->control; /* discovery may allocate */
		rc = apus_dp_backlog_attach(t->worker->config.queue, &config);
	}
	return rc;
}

/* Returns true if datagrams still wait. */
static bool resume(struct apus_dp_worker *w, bool is_first)
{
	struct apus_dp_queue *queue = w->config.queue;
	bool is_backlogged;

	apus_dp_worker_take_turn(w);
	for (uint32_t i = 0; i < w->writers.count; i++) {
		struct apus_dp_writer *writer = w->writers.at[i].endpoint;

		if (is_first && !writer->flow.rate_limit)
			apus_dp_writer_send_rest(writer, apus_mono_now());
	}
	if (queue->is_backlogged)
		apus_dp_backlog_resume(queue);
	is_backlogged = queue->is_backlogged;
	apus_dp_worker_end_turn(w);
	return is_backlogged;
}

void apus_ctl_backlog_drain(struct apus_participant *p)
{
	struct apus_mono deadline = apus_mono_add(apus_mono_now(), APUS_DP_BACKLOG_DELAY_NS);

	for (uint32_t i = 0; i < p->worker_count; i++)
		for (bool is_first = true;
		     resume(p->workers[i], is_first) && apus_mono_before(apus_mono_now(), deadline);
		     is_first = false)
			nanosleep(&(struct timespec){0, APUS_DP_WHEEL_TICK_NS}, NULL);
}

void apus_ctl_backlog_close(struct apus_participant *p)
{
	for (uint32_t i = 0; p->net->backlog_timers && i <= p->worker_count; i++) {
		struct apus_dp_worker *w = worker_at(p, i);

		apus_dp_wheel_cancel(&w->wheel, &p->net->backlog_timers[i].timer);
		apus_dp_backlog_detach(w->config.queue);
	}
	free(p->net->backlog_timers);
}

int apus_writer_set_rate_limit(struct apus_writer *writer, uint64_t bytes_per_second)
{
	if (!writer)
		return apus_fail_argument();
	if (!apus_dp_alive(writer->fork_count))
		return APUS_ECLOSED;
	apus_dp_writer_turn(writer);
	apus_dp_writer_set_flow(writer->dp, writer->dp->config.priority, bytes_per_second);
	apus_dp_worker_end_turn(writer->worker);
	return 0;
}
