/* SPDX-License-Identifier: Apache-2.0 */
/* See times.h. */
#include "control/participant/net/times.h"

#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/log.h"
#include "control/participant/core/participant.h"
#include "wire/rtps/burst.h"

#include <apus/observe.h>

#include <stdlib.h>

/* Linux begins to stamp packets a moment after the first socket has asked for it. */
#define KERNEL_START_NS (200 * APUS_NS_PER_MS)

struct times {
	struct apus_dp_queue_ops ops; /* first: the queue points here */
	const struct apus_dp_queue_ops *below;
	struct apus_mono stamps_from; /* datagrams may lack their time until then */
	/* The worker lock guards the rest. */
	bool has_warned;
	void (*on_transmit)(const struct apus_transmission *, void *user);
	void *user;
	const uint8_t *place; /* of the datagram that is being built */
	uint32_t place_bytes;
	uint8_t datagram[APUS_DP_DATAGRAM_MAX_BYTES];
};

static struct times *times_of(const struct apus_dp_queue *q)
{
	return (struct times *)q->ops;
}

static APUS_COLD void warn_of_poll_time(const struct apus_dp_queue *q)
{
	struct times *t = times_of(q);

	if (apus_mono_before(apus_mono_now(), t->stamps_from))
		return;
	t->has_warned = true;
	apus_warn(
		"rx.timestamps: a datagram has no timestamp, so its reception time is that of the poll; %s",
		q->kind == APUS_DP_QUEUE_DPDK
			? "a port needs AF_XDP with XDP metadata, or rx.timestamps = nic and a PCI device that stamps"
		: q->kind == APUS_DP_QUEUE_WORKER
			? "the I/O daemon needs the setting too, and a transport that stamps"
			: "the kernel refuses SO_TIMESTAMPING, or the wall clock was set");
}

static int counted_rx(struct apus_dp_queue *q, int max, struct apus_dp_rx *out)
{
	const int n = times_of(q)->below->rx(q, max, out);

	for (int i = 0; i < n; i++) {
		apus_counter_add(&q->counters.rx_time[out[i].clock], 1);
		if (out[i].clock == APUS_DP_TIMESTAMPS_OFF && !times_of(q)->has_warned)
			warn_of_poll_time(q);
	}
	return n;
}

static void announce(const struct times *t, const struct apus_wire_message *m,
		     struct apus_eid writer, apus_seq seq, struct apus_wall time)
{
	const struct apus_transmission sent = {apus_guid_make(&m->receiver.source, writer), seq,
					       time.ns};

	APUS_UNCANCELLED(t->on_transmit(&sent, t->user));
}

static bool ends_sample(const struct apus_wire_data_frag *f)
{
	return (uint64_t)(f->first - 1 + f->count) * f->fragment_bytes >= f->sample_bytes;
}

static void announce_burst(const struct times *t, const struct apus_wire_message *m,
			   const struct apus_wire_burst *burst, struct apus_wall time)
{
	struct apus_wire_part part;

	for (bool has_part = apus_wire_part_first(burst, m->receiver.timestamp, &part); has_part;
	     has_part = apus_wire_part_next(&part))
		for (const struct apus_wire_run *r = part.runs; r < part.runs + part.run_count; r++)
			for (uint32_t k = 0; k < r->count; k++)
				announce(t, m, r->head.writer, r->samples[k].seq, time);
}

static void announce_datagram(const struct times *t, size_t bytes, struct apus_wall time)
{
	struct apus_wire_message m;
	struct apus_wire_submessage s;

	if (apus_wire_open(&m, t->datagram, bytes) != APUS_WIRE_ACCEPT)
		return;
	while (m.offset < m.length) {
		if (apus_wire_next(&m, &s) != APUS_WIRE_ACCEPT)
			continue;
		if (s.id == APUS_WIRE_DATA)
			announce(t, &m, s.data.writer, s.data.seq, time);
		else if (s.id == APUS_WIRE_DATA_FRAG && ends_sample(&s.data_frag))
			announce(t, &m, s.data_frag.writer, s.data_frag.seq, time);
		else if (s.id == APUS_WIRE_BURST)
			announce_burst(t, &m, &s.burst, time);
	}
}

/* The datagrams are parsed after they have left, so that parsing does not delay them. */
static int timed_tx(struct apus_dp_queue *q, const struct apus_dp_tx *tx, int n)
{
	struct times *t = times_of(q);
	const struct apus_wall time = t->on_transmit ? apus_wall_now() : APUS_WALL_NONE;
	const int sent = t->below->tx(q, tx, n);

	for (int i = 0; t->on_transmit && i < n - q->refused_count; i++) {
		size_t bytes = 0;

		for (const struct iovec *part = tx[i].iov;
		     part < tx[i].iov + tx[i].iov_count &&
		     part->iov_len <= sizeof(t->datagram) - bytes;
		     bytes += part++->iov_len)
			if (part->iov_len)
				memcpy(t->datagram + bytes, part->iov_base, part->iov_len);
		announce_datagram(t, bytes, time);
	}
	return sent;
}

static uint8_t *timed_tx_place(struct apus_dp_queue *q, const struct apus_dp_addr *to,
			       uint32_t bytes)
{
	struct times *t = times_of(q);
	uint8_t *place = t->below->tx_place(q, to, bytes);

	t->place = place;
	t->place_bytes = bytes;
	return place;
}

static void timed_tx_built(struct apus_dp_queue *q, struct apus_dp_rest rest, uint64_t sum)
{
	struct times *t = times_of(q);
	struct apus_wall time;

	if (!t->on_transmit) {
		t->below->tx_built(q, rest, sum);
		return;
	}
	memcpy(t->datagram, t->place, t->place_bytes);
	time = apus_wall_now();
	t->below->tx_built(q, rest, sum);
	if (rest.bytes)
		memcpy(t->datagram + rest.offset_bytes, rest.from, rest.bytes);
	announce_datagram(t, t->place_bytes, time);
}

static void detach_and_close(struct apus_dp_queue *q)
{
	struct times *t = times_of(q);

	q->ops = t->below;
	free(t);
	apus_dp_queue_close(q);
}

int apus_ctl_times_attach(struct apus_dp_queue *queue)
{
	struct times *t;

	if (!queue->has_timestamps)
		return 0;
	t = calloc(1, sizeof(*t));
	if (!t)
		return APUS_ENOMEM;
	if (queue->kind != APUS_DP_QUEUE_DPDK)
		t->stamps_from = apus_mono_add(apus_mono_now(), KERNEL_START_NS);
	t->below = queue->ops;
	t->ops = *queue->ops;
	t->ops.rx = counted_rx;
	t->ops.tx = timed_tx;
	t->ops.close = detach_and_close;
	if (t->ops.tx_place) {
		t->ops.tx_place = timed_tx_place;
		t->ops.tx_built = timed_tx_built;
	}
	queue->ops = &t->ops;
	return 0;
}

int apus_participant_on_transmit(struct apus_participant *participant,
				 void (*on_transmit)(const struct apus_transmission *, void *user),
				 void *user)
{
	if (!participant)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	if (participant->config.rx_timestamps == APUS_DP_TIMESTAMPS_OFF)
		return apus_fail(
			APUS_ENOTSUP,
			"the participant takes no times; set rx.timestamps to kernel or nic");
	for (uint32_t i = 0; i < participant->worker_count; i++) {
		struct apus_dp_worker *worker = participant->workers[i];
		struct times *t = times_of(worker->config.queue);

		apus_dp_worker_take_turn(worker);
		t->on_transmit = on_transmit;
		t->user = user;
		apus_dp_worker_end_turn(worker);
	}
	return 0;
}
