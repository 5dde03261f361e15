/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Samples that the application holds back from all readers: by the QoS batch_bytes, or by suspending
 * the publisher. They wait in the history behind `handed`, and then leave in batches as large as a journal.
 */
#include "dataplane/writer/write.h"
#include "dataplane/writer/send/transmit.h"
#include "dataplane/writer/stored.h"

#define NONE APUS_SHM_NO_SLOT

/* A reader that was matched while samples were held must not get those. */
static void leave_out_newcomers(struct apus_dp_writer *w, apus_seq from)
{
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		for (uint64_t rest = log->joined_after >= from ? log->matched : 0; rest;
		     rest &= rest - 1) {
			if (apus_dp_log_end(log, rest)->state->cursor < from)
				continue;
			apus_dp_writer_fall_behind(w, apus_dp_log_end(log, rest)->state, from);
			log->left_out |= rest & -rest;
		}
}

/* Filters the next held change, and hands it to the logs. Local readers catch up from the history. */
static void hand_over(struct apus_dp_writer *w, uint32_t slot)
{
	const bool has_filters = w->plan.steps & APUS_DP_WRITE_FILTER;
	const apus_seq seq = w->seq.handed + 1;

	w->routes.locals.count = w->routes.locals.open_count;
	if (has_filters && slot == NONE)
		apus_dp_writer_select_all(w, slot);
	else if (has_filters)
		apus_dp_writer_select(w, slot, &w->cache.entries[slot],
				      w->cache.entries[slot].kind);
	for (struct apus_dp_log *log = w->routes.logs; log; log = log->next)
		apus_dp_writer_offer_log(w, log, slot, seq, apus_dp_log_take_selection(log));
	for (uint32_t i = 0; i < w->routes.locals.count; i++)
		if (w->routes.locals.at[i]->kind == APUS_DP_TO_LOCAL)
			apus_dp_writer_fall_behind(w, w->routes.locals.at[i]->state, seq);
	w->seq.handed = seq;
}

/* Hands over and sends the next batch of held changes. */
static void serve_batch(struct apus_dp_writer *w, struct apus_mono now)
{
	const apus_seq from = w->seq.sent + 1;
	uint32_t slots[APUS_DP_SHARE_MAX], next = apus_dp_cache_find_from(&w->cache, from);

	leave_out_newcomers(w, from);
	for (uint32_t i = 0; i < APUS_DP_SHARE_MAX && w->seq.handed < w->seq.last; i++) {
		/* A number without a sample is the end of a set. */
		slots[i] = next != NONE && w->cache.entries[next].seq == from + i ? next : NONE;
		next = slots[i] != NONE ? apus_dp_cache_next(&w->cache, next) : next;
		hand_over(w, slots[i]);
	}
	apus_dp_writer_flush_logs(w);
	if (w->routes.network_count) {
		w->worker->out.is_packing = w->worker->config.coalesces;
		w->worker->out.is_urgent |= w->seq.handed == w->seq.last;
	}
	w->seq.sent = w->seq.handed;
	apus_dp_writer_transmit(w, slots, from, UINT32_MAX, now);
	for (uint32_t i = w->routes.network_count;
	     w->readers.local_count && i < w->routes.destination_count; i++)
		if (w->routes.destinations[i].kind == APUS_DP_TO_LOCAL)
			apus_dp_writer_to_behind(w, w->routes.destinations[i].state, from, now);
	w->routes.locals.count = 0;
	apus_dp_writer_finish_changes(w, from, true, now);
	w->routes.locals.count = w->routes.locals.open_count;
}

void apus_dp_writer_serve(struct apus_dp_writer *w, struct apus_mono now)
{
	if (w->worker->journal.count) /* it has earlier samples, also of other writers */
		apus_dp_journal_close(w->worker, now);
	w->held_bytes = 0;
	apus_counter_add(&w->counters.batches, w->seq.last - w->seq.sent > 1);
	while (w->seq.sent < w->seq.last)
		serve_batch(w, now);
}

void apus_dp_writer_release(struct apus_dp_writer *writer, struct apus_mono now)
{
	writer->worker->out.is_urgent |= writer->routes.network_count != 0;
	if (!apus_dp_writer_is_suspended(writer))
		apus_dp_writer_serve(writer, now);
}

void apus_dp_writer_many_done(struct apus_dp_writer *writer, uint32_t count, struct apus_mono now)
{
	apus_dp_writer_flush_logs(writer);
	if (writer->config.batch_bytes)
		return;
	apus_counter_add(&writer->counters.batches, count > 1 && writer->routes.network_count &&
							    writer->seq.handed == writer->seq.last);
	apus_dp_writer_release(writer, now);
}

void apus_dp_writer_batch_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.hold);

	if (!apus_dp_writer_is_suspended(w))
		apus_dp_writer_serve(w, now);
}

void apus_dp_writer_hold(struct apus_dp_writer *w, uint32_t slot, struct apus_mono now)
{
	struct apus_dp_cache *c = &w->cache;
	const uint32_t idx = c->entries[slot].instance_idx;

	/* KEEP_LAST must not replace a sample that is held. */
	if (apus_dp_cache_would_replace(c, idx) &&
	    c->entries[c->instances[idx].oldest].seq > w->seq.sent)
		apus_dp_writer_serve(w, now);
	apus_dp_cache_append(c, &slot, 1);
	if (apus_dp_writer_keeps_value(w, &c->entries[slot]))
		apus_dp_cache_link_extra(c, slot);
	else
		apus_dp_writer_store(w, slot, idx);
	w->seq.last++;
	w->held_bytes += c->entries[slot].payload_bytes;
	if (apus_dp_writer_is_suspended(w))
		return;
	if (w->held_bytes >= w->config.batch_bytes) {
		apus_dp_writer_serve(w, now);
	} else if (w->seq.sent + 1 == w->seq.last) {
		apus_dp_wheel_arm(&w->worker->wheel, &w->timers.hold,
				  apus_mono_add(now, w->config.batch_delay_ns));
	}
}
