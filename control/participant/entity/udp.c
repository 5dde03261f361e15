/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and closes the plain UDP ports of <apus/udp.h>, and their groups. */
#include "control/participant/entity/create.h"
#include "control/participant/entity/event_queue.h"
#include "control/participant/net/net.h"
#include "control/participant/net/plain.h"
#include "control/participant/status/status.h"

#include "base/error.h"
#include "base/shared/cancel.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#define OPTIONS_BYTES_MIN (offsetof(struct apus_udp_options, queue_length) + sizeof(size_t))
#define QUEUE_LENGTH_MAX  16384
#define WHY_BYTES         256

/* ---- options --------------------------------------------------------------------------------- */

static int parse_address(const struct apus_participant *p, const char *option, const char *text,
			 struct apus_dp_addr *addr_out)
{
	const uint16_t family = apus_ctl_domain_family(p);

	addr_out->family = (uint8_t)family;
	if (inet_pton(family, text, family == AF_INET ? addr_out->ip + 12 : addr_out->ip) == 1)
		return 0;
	return apus_fail(
		APUS_EINVAL,
		"plain UDP: the %s \"%.64s\" is no IPv%d address; write it in numbers, without "
		"a port, in the family that the setting transport.ipv6 chooses",
		option, text, family == AF_INET ? 4 : 6);
}

static int parse_interface(const char *text, struct apus_udp_stream *s)
{
	if (snprintf(s->interface, sizeof(s->interface), "%s", text) < (int)sizeof(s->interface))
		return 0;
	return apus_fail(APUS_ENODEV, "plain UDP: no interface is named '%.64s'", text);
}

static int parse_group(const struct apus_udp *udp, const struct apus_udp_group *g,
		       struct apus_udp_stream *s)
{
	int rc = parse_address(udp->participant, "group", g->address ? g->address : "",
			       &s->stream.to);

	if (rc == 0 && g->source)
		rc = parse_address(udp->participant, "source", g->source, &s->stream.source);
	if (rc != 0)
		return rc;
	s->stream.to.port = (uint16_t)g->port;
	if (!apus_dp_addr_is_multicast(&s->stream.to))
		return apus_fail(
			APUS_EINVAL,
			"plain UDP: the group %s is no multicast address; leave the group out "
			"for unicast",
			g->address);
	if (g->port == 0 || g->port > UINT16_MAX)
		return apus_fail(APUS_EINVAL,
				 "plain UDP: the group %s needs a port from 1 to 65535",
				 g->address);
	if (apus_dp_addr_is_multicast(&s->stream.source))
		return apus_fail(APUS_EINVAL,
				 "plain UDP: the source %s is a group; name the host that sends",
				 g->source);
	return parse_interface(g->interface ? g->interface : udp->unicast.interface, s);
}

static int check_options(const struct apus_participant *p, const struct apus_udp_options *o)
{
	if (p->config.transport == APUS_CTL_TRANSPORT_WORKER)
		return apus_fail(APUS_ENOTSUP, "plain UDP: the I/O daemon carries only DDS; set "
					       "transport to dpdk, io_uring or socket");
	if (o->worker_idx >= p->worker_count)
		return apus_fail(APUS_EINVAL,
				 "plain UDP: there is no worker %u; worker.count is %u",
				 o->worker_idx, p->worker_count);
	if (o->port > UINT16_MAX)
		return apus_fail(APUS_EINVAL, "plain UDP: the port %u is above 65535", o->port);
	if (o->queue_length > QUEUE_LENGTH_MAX)
		return apus_fail(APUS_ELIMIT,
				 "plain UDP: queue_length is %zu, and can be %d at most",
				 o->queue_length, QUEUE_LENGTH_MAX);
	if (o->source && !o->group)
		return apus_fail(APUS_EINVAL, "plain UDP: a source needs a group");
	return 0;
}

/* ---- streams, under control's lock and the port's -------------------------------------------- */

static int open_net(struct apus_udp *udp, uint32_t net_idx, char *why)
{
	struct apus_participant *p = udp->participant;
	struct apus_dp_plain *shared = udp->shared;
	struct apus_dp_plain_net *net;
	uint32_t worker_idx = 0;
	int rc;

	while (p->workers[worker_idx] != udp->worker)
		worker_idx++;
	rc = apus_ctl_plain_open_net(p, worker_idx, net_idx, why, WHY_BYTES, &net);
	if (rc != 0)
		return rc;
	apus_dp_worker_take_turn(udp->worker);
	shared->nets[net_idx].net = net;
	shared->nets[net_idx].is_alone = p->net->devices && !p->net->devices->at[net_idx].has_dds;
	shared->net_count = net_idx < shared->net_count ? shared->net_count : net_idx + 1;
	apus_dp_worker_end_turn(udp->worker);
	apus_dp_worker_wake(udp->worker); /* its next poll adds the net to its descriptor */
	return 0;
}

/* Finds the port's queue on a net, or opens it. */
static int get_queue(struct apus_udp *udp, uint32_t net_idx, char *why,
		     struct apus_dp_plain_queue **queue_out)
{
	int rc = udp->shared->nets[net_idx].net ? 0 : open_net(udp, net_idx, why);
	struct apus_dp_plain_net *net = udp->shared->nets[net_idx].net;

	if (rc != 0)
		return rc;
	for (uint32_t i = 0; i < udp->queue_count; i++)
		if ((*queue_out = udp->queues[i])->net == net)
			return 0;
	rc = net->ops->open(net, udp->queue_length, why, WHY_BYTES, queue_out);
	if (rc != 0)
		return rc;
	apus_dp_worker_take_turn(udp->worker);
	apus_dp_plain_add_queue(udp, *queue_out);
	apus_dp_worker_end_turn(udp->worker);
	return 0;
}

static void unbind(struct apus_udp *udp, struct apus_udp_stream *s)
{
	apus_dp_worker_take_turn(udp->worker);
	for (uint32_t i = 0; i < udp->queue_count; i++)
		udp->queues[i]->net->ops->unbind(udp->queues[i], &s->stream);
	if (udp->source.queue)
		apus_dp_plain_drop_events(udp, s->stream.group_idx);
	apus_dp_worker_end_turn(udp->worker);
}

/* A stream that `is_deferred` gets only its queue. */
static int bind_stream(struct apus_udp *udp, struct apus_udp_stream *s, bool is_deferred)
{
	struct apus_ctl_plain_place place;
	char why[WHY_BYTES] = "";
	int rc = apus_ctl_plain_find(udp->participant, s->interface, why, sizeof(why), &place);

	for (uint32_t i = 0; rc == 0 && i < place.net_count; i++) {
		struct apus_dp_plain_queue *q;

		rc = get_queue(udp, place.first_net + i, why, &q);
		if (rc != 0 || is_deferred)
			continue;
		apus_dp_worker_take_turn(udp->worker);
		rc = q->net->ops->bind(q, &s->stream, apus_ctl_plain_links(&place), why,
				       sizeof(why));
		apus_dp_worker_end_turn(udp->worker);
	}
	if (rc == 0 && s == &udp->unicast)
		udp->home = *apus_ctl_plain_links(&place).at;
	if (rc == 0)
		return 0;
	unbind(udp, s);
	if (rc == APUS_EADDRINUSE)
		return apus_fail(
			rc, "plain UDP: the port %u is taken; close its owner, or choose another",
			s->stream.to.port);
	return apus_fail(rc, "plain UDP: %s", *why ? why : apus_strerror(rc));
}

static bool has_group(const struct apus_udp *udp, const struct apus_udp_stream *group)
{
	for (const struct apus_udp_stream *s = udp->unicast.next; s; s = s->next)
		if (apus_dp_addr_equal(&s->stream.to, &group->stream.to) &&
		    apus_dp_addr_equal(&s->stream.source, &group->stream.source) &&
		    strcmp(s->interface, group->interface) == 0)
			return true;
	return false;
}

static int join(struct apus_udp *udp, const struct apus_udp_group *group)
{
	struct apus_udp_stream *s = calloc(1, sizeof(*s)), *before = &udp->unicast;
	int rc = s ? parse_group(udp, group, s) : APUS_ENOMEM;

	while (before->next && before->next->stream.group_idx == before->stream.group_idx + 1)
		before = before->next;
	if (rc == 0 && has_group(udp, s))
		rc = apus_fail(APUS_EEXIST, "plain UDP: the port has joined %s at port %u already",
			       group->address, group->port);
	if (rc == 0) {
		s->stream.group_idx = before->stream.group_idx + 1;
		rc = bind_stream(udp, s, false);
	}
	if (rc != 0) {
		free(s);
		return rc;
	}
	s->next = before->next;
	before->next = s;
	return s->stream.group_idx;
}

static void leave(struct apus_udp *udp, struct apus_udp_stream **link)
{
	struct apus_udp_stream *s = *link;

	unbind(udp, s);
	/* Relaxed: see the member. */
	apus_counter_add(&udp->left_dropped,
			 atomic_load_explicit(&s->stream.dropped, memory_order_relaxed));
	*link = s->next;
	free(s);
}

static void lock(struct apus_udp *udp)
{
	pthread_mutex_lock(&udp->participant->lock);
	pthread_mutex_lock(&udp->lock);
}

static void unlock(struct apus_udp *udp)
{
	pthread_mutex_unlock(&udp->lock);
	pthread_mutex_unlock(&udp->participant->lock);
}

int apus_udp_join(struct apus_udp *udp, const struct apus_udp_group *group)
{
	APUS_DEFER_CANCEL;
	struct apus_udp_group g = {};
	int rc;

	if (!udp || !group)
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	rc = apus_ctl_read_options(group, sizeof(g), &g, sizeof(g));
	if (rc != 0)
		return rc;
	lock(udp);
	rc = join(udp, &g);
	unlock(udp);
	return rc;
}

int apus_udp_leave(struct apus_udp *udp, int group_idx)
{
	APUS_DEFER_CANCEL;
	struct apus_udp_stream **link;
	bool is_found;

	if (!udp)
		return apus_fail_argument();
	if (!apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	lock(udp);
	for (link = &udp->unicast.next; *link && (*link)->stream.group_idx != group_idx;)
		link = &(*link)->next;
	is_found = *link;
	if (is_found)
		leave(udp, link);
	unlock(udp);
	return is_found ? 0
			: apus_fail(APUS_ENOENT, "plain UDP: the port has no group %d", group_idx);
}

/* ---- ports ----------------------------------------------------------------------------------- */

/* Under control's lock, like the next two. */
static int add_port(struct apus_udp *udp)
{
	struct apus_dp_worker *w = udp->worker;

	udp->shared = w->plain_ports ? w->plain_ports->shared : calloc(1, sizeof(*udp->shared));
	if (!udp->shared)
		return APUS_ENOMEM;
	apus_dp_worker_take_turn(w);
	udp->next = w->plain_ports;
	w->plain_ports = udp;
	apus_dp_worker_end_turn(w);
	return 0;
}

static int bind_port(struct apus_udp *udp, const struct apus_udp_options *o)
{
	const struct apus_ctl_devices *devices = udp->participant->net->devices;
	int rc = parse_interface(o->interface ? o->interface : "", &udp->unicast);

	if (rc == 0)
		rc = bind_stream(udp, &udp->unicast, o->group && !devices);
	if (rc != 0)
		return rc;
	/* Relaxed: P; the caller publishes the port. */
	atomic_store_explicit(&udp->port, udp->unicast.stream.to.port, memory_order_relaxed);
	udp->subnets = udp->queue_count == 2 ? devices->subnets : nullptr;
	return o->group ? join(udp, &(struct apus_udp_group){.address = o->group,
							     .port = o->port,
							     .source = o->source})
			: 0;
}

static void remove_port(struct apus_udp *udp)
{
	bool was_last;

	while (udp->unicast.next)
		leave(udp, &udp->unicast.next);
	unbind(udp, &udp->unicast);
	apus_dp_worker_take_turn(udp->worker);
	was_last = apus_dp_plain_remove(udp);
	apus_dp_worker_end_turn(udp->worker);
	for (uint32_t i = 0; was_last && i < udp->shared->net_count; i++)
		if (udp->shared->nets[i].net)
			udp->shared->nets[i].net->ops->destroy(udp->shared->nets[i].net);
	if (was_last)
		free(udp->shared);
}

static void free_port(struct apus_udp *udp)
{
	pthread_mutex_destroy(&udp->lock);
	free(udp);
}

int apus_udp_open(struct apus_participant *participant, const struct apus_udp_options *options,
		  struct apus_udp **udp_out)
{
	APUS_DEFER_CANCEL;
	static _Atomic uint32_t opened_count;
	struct apus_udp_options o = {0};
	struct apus_udp *udp;
	int rc;

	if (!participant || !options || !udp_out)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	rc = apus_ctl_read_options(options, OPTIONS_BYTES_MIN, &o, sizeof(o));
	if (rc == 0)
		rc = check_options(participant, &o);
	if (rc != 0)
		return rc;
	udp = calloc(1, sizeof(*udp));
	if (!udp)
		return APUS_ENOMEM;
	apus_mutex_init(&udp->lock, PTHREAD_MUTEX_NORMAL);
	udp->participant = participant;
	udp->worker = participant->workers[o.worker_idx];
	udp->fork_count = participant->fork_count;
	/* Relaxed: it publishes nothing. */
	udp->serial = atomic_fetch_add_explicit(&opened_count, 1, memory_order_relaxed) + 1;
	udp->queue_length = (uint32_t)o.queue_length;
	udp->family = apus_ctl_domain_family(participant);
	udp->unicast.stream.group_idx = APUS_UDP_NO_GROUP;
	udp->unicast.stream.to.family = (uint8_t)udp->family;
	udp->unicast.stream.to.port = o.group ? 0 : (uint16_t)o.port;
	lock(udp);
	rc = add_port(udp);
	if (rc == 0 && (rc = bind_port(udp, &o)) != 0)
		remove_port(udp);
	unlock(udp);
	if (rc == 0)
		*udp_out = udp;
	else
		free_port(udp);
	return rc;
}

void apus_udp_close(struct apus_udp *udp)
{
	APUS_DEFER_CANCEL;

	if (!udp || !apus_dp_alive(udp->fork_count))
		return;
	apus_ctl_domain_conditions_end(udp->participant, &udp->conditions);
	lock(udp);
	remove_port(udp);
	unlock(udp);
	if (udp->source.queue)
		apus_ctl_event_queue_release(udp->source.queue);
	free_port(udp);
}

int apus_event_queue_add_udp(struct apus_event_queue *queue, struct apus_udp *udp, void *user)
{
	APUS_DEFER_CANCEL;
	char name[16];
	int rc;

	if (!queue || !udp)
		return apus_fail_argument();
	if (!apus_dp_alive(queue->fork_count) || !apus_dp_alive(udp->fork_count))
		return APUS_ECLOSED;
	if (udp->source.queue)
		return apus_fail(APUS_EEXIST, "plain UDP: the port is in an event queue already");
	snprintf(name, sizeof(name), "#%u", udp->serial);
	rc = apus_ctl_event_queue_retain(queue, udp->participant, udp->worker, "UDP port", name);
	if (rc != 0)
		return rc;
	apus_dp_worker_take_turn(udp->worker);
	apus_dp_plain_join_events(udp, queue, user);
	apus_dp_worker_end_turn(udp->worker);
	apus_dp_worker_wake(udp->worker); /* its next poll adds the nets to its descriptor */
	return 0;
}
