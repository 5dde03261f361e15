/* SPDX-License-Identifier: Apache-2.0 */
/* The sender of a download; see tcp.h. */
#include "tests/sim/kernel/tcp.h"

#include <math.h>
#include <stdlib.h>

/* RFC 9438 §4.2, §4.3 and §4.6. */
#define CUBIC_C 0.4
#define BETA    0.7
#define ALPHA   (3 * (1 - BETA) / (1 + BETA))
/* As in Linux. The largest window is that of a send buffer of 4 MB. */
#define FIRST_WINDOW   10
#define WINDOW_MAX     2800
#define TIMEOUT_MIN_NS (200 * MS)
/* Hosts answer after a random time up to this. Without it, the flow would take each place in a full
 * queue at the instant when it becomes free. */
#define ANSWER_NS MS

static void send_segments(struct tcp *tcp)
{
	const struct link *link = &sim_network.hosts[tcp->host].ports[0].link;

	sim_schedule(&tcp->timeout, sim_now + TIMEOUT_MIN_NS + 2 * tcp->round_trip_ns);
	while (tcp->sent - tcp->settled < (int64_t)tcp->window) {
		struct packet *segment = allocate(sizeof(*segment));

		segment->tcp = tcp;
		segment->number = ++tcp->sent;
		segment->host = segment->source = tcp->host;
		segment->frame_bytes = MIN(1500, link->mtu_bytes);
		segment->length = (uint32_t)segment->frame_bytes - IP_UDP_BYTES;
		sim_forward(segment);
	}
}

static void reduce(struct tcp *tcp)
{
	/* Fast convergence, §4.7. */
	tcp->peak = tcp->window < tcp->peak ? tcp->window * (1 + BETA) / 2 : tcp->window;
	tcp->window = tcp->threshold = tcp->reno_window = fmax(tcp->window * BETA, 2);
	tcp->plateau_ns = sim_now + (int64_t)(cbrt((tcp->peak - tcp->window) / CUBIC_C) * 1e9);
	tcp->recovery_end = tcp->sent;
}

static void grow(struct tcp *tcp)
{
	const double t = (double)(sim_now + tcp->round_trip_ns - tcp->plateau_ns) / 1e9;
	const double target = fmin(CUBIC_C * t * t * t + tcp->peak, 1.5 * tcp->window);

	if (tcp->window < tcp->threshold) {
		tcp->window++;
	} else if (tcp->window < WINDOW_MAX) {
		tcp->reno_window += (tcp->reno_window < tcp->peak ? ALPHA : 1) / tcp->window;
		tcp->window += fmax(target - tcp->window, 0) / tcp->window;
		tcp->window = fmax(tcp->window, tcp->reno_window);
	}
}

static void acknowledge(struct event *event)
{
	struct packet *segment = (struct packet *)event;
	struct tcp *tcp = segment->tcp;

	if (tcp->is_running && segment->number > tcp->settled) {
		tcp->round_trip_ns = segment->waited_ns + 2 * segment->delay_ns;
		if (segment->number > MAX(tcp->settled, tcp->recovery_end) + 1)
			reduce(tcp);
		else if (segment->number > tcp->recovery_end)
			grow(tcp);
		tcp->settled = segment->number;
		send_segments(tcp);
	}
	free(segment);
}

void sim_tcp_arrive(struct packet *segment)
{
	struct tcp *tcp = segment->tcp;
	const int64_t at_ns = sim_now + segment->delay_ns + sim_random(ANSWER_NS);

	tcp->last_ack_ns = MAX(tcp->last_ack_ns, at_ns);
	segment->event.fire = acknowledge;
	sim_schedule(&segment->event, tcp->last_ack_ns);
}

static void time_out(struct event *event)
{
	struct tcp *tcp = (struct tcp *)event;

	if (tcp->window > 1)
		reduce(tcp);
	tcp->window = 1;
	tcp->settled = tcp->sent;
	tcp->round_trip_ns += TIMEOUT_MIN_NS / 2 + tcp->round_trip_ns;
	send_segments(tcp);
}

void sim_tcp_start(struct tcp *tcp, int host)
{
	*tcp = (struct tcp){.timeout.fire = time_out,
			    .host = host,
			    .is_running = true,
			    .window = FIRST_WINDOW,
			    .threshold = WINDOW_MAX,
			    .round_trip_ns = 2 * TIMEOUT_MIN_NS};
	send_segments(tcp);
}

void sim_tcp_stop(struct tcp *tcp)
{
	tcp->is_running = false;
	sim_schedule(&tcp->timeout, NEVER);
}
