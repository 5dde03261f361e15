/* SPDX-License-Identifier: Apache-2.0 */
/* What the listening thread and the serving threads of the I/O daemon share; see internal.h. */
#include "dataplane/io/backlog.h"
#include "dataplane/io/relay/internal.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

void apus_dp_relay_tell(struct apus_dp_relay *relay, enum apus_dp_relay_event_kind kind,
			uint32_t pid, uint16_t port, uint32_t thread_idx,
			struct apus_counter *counter, const char *format, ...)
{
	struct apus_dp_relay_event *e;
	uint64_t one = 1;
	va_list args;

	pthread_mutex_lock(&relay->lock);
	if (counter)
		apus_counter_add(counter, 1);
	if (relay->event_count == APUS_DP_RELAY_EVENTS) {
		relay->event_first = (relay->event_first + 1) % APUS_DP_RELAY_EVENTS;
		relay->event_count--;
	}
	e = &relay->events[(relay->event_first + relay->event_count++) % APUS_DP_RELAY_EVENTS];
	e->kind = kind;
	e->pid = pid;
	e->port = port;
	e->thread = (uint16_t)thread_idx;
	va_start(args, format);
	vsnprintf(e->text, sizeof(e->text), format, args);
	va_end(args);
	pthread_mutex_unlock(&relay->lock);
	(void)!write(relay->wake_fd, &one, sizeof(one));
}

bool apus_dp_relay_event(struct apus_dp_relay *relay, struct apus_dp_relay_event *event_out)
{
	bool found;

	pthread_mutex_lock(&relay->lock);
	found = relay->event_count > 0;
	if (found) {
		*event_out = relay->events[relay->event_first];
		relay->event_first = (relay->event_first + 1) % APUS_DP_RELAY_EVENTS;
		relay->event_count--;
	}
	pthread_mutex_unlock(&relay->lock);
	return found;
}

bool apus_dp_relay_choose(const struct apus_dp_relay *relay, const uint32_t *ifindex,
			  uint32_t count, struct apus_dp_netif *out)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t k = 0;

		while (k < relay->config.interface_count &&
		       relay->config.interfaces[k].ifindex != ifindex[i])
			k++;
		if (k == relay->config.interface_count)
			return false;
		out[i] = relay->config.interfaces[k];
	}
	return true;
}

void apus_dp_relay_client_close(struct apus_dp_relay_client *c)
{
	apus_dp_backlog_detach(c->queue);
	apus_dp_queue_close(c->queue);
	c->queue = NULL;
	apus_shm_segment_destroy(&c->segment);
	if (c->pidfd >= 0)
		close(c->pidfd);
	if (c->fd >= 0)
		close(c->fd);
	c->fd = c->pidfd = -1;
}
