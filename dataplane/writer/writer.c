/* SPDX-License-Identifier: Apache-2.0 */
/* A writer's life and the timers that tend its history; see writer.h. */
#include "dataplane/writer/send/sender.h"
#include "dataplane/writer/progress.h"

#include <apus/participant.h>

#include <stdlib.h>
#include <sys/param.h>

/* Matches that a writer has room for at first, if that limit follows use. */
#define FIRST_MATCHES 8

static int init_memory(struct apus_dp_writer *w, struct apus_shm_arena *arena)
{
	const struct apus_dp_worker_config *worker = &w->worker->config;
	const struct apus_dp_cache_limits *limits = &w->config.cache;
	uint32_t matches = w->config.match_max;
	int rc =
		apus_dp_cache_init(&w->cache, limits, arena, worker->budget, worker->segment_flags);

	if (limits->grows & APUS_GROWS_MATCHES && matches > FIRST_MATCHES)
		matches = FIRST_MATCHES;
	if (rc == 0)
		rc = apus_dp_writer_reserve_matches(w, matches, arena, NULL);
	if (rc == 0)
		rc = apus_dp_writer_reserve_results(w, arena, NULL);
	if (rc == 0)
		rc = apus_dp_writer_reserve_forms(w, arena);
	if (rc == 0 && limits->attached_slots)
		rc = apus_dp_attached_init(&w->attached, &w->worker->out, &w->cache,
					   limits->attached_slots);
	apus_shm_reserve_touch(&w->filtering.block.memory, worker->segment_flags);
	apus_shm_reserve_touch(&w->forms.block.memory, worker->segment_flags);
	return rc;
}

static void slice_timer_fn(struct apus_dp_timer *timer, struct apus_mono now)
{
	struct apus_dp_writer *w = APUS_CONTAINER_OF(timer, struct apus_dp_writer, timers.slice);

	apus_dp_writer_purge(w, now);
	apus_dp_writer_retry_local(w, now);
	apus_dp_writer_look_at_shm(w, now); /* also removes what is acknowledged */
	if (apus_dp_timer_armed(timer))
		apus_dp_wheel_arm(&w->worker->wheel, timer,
				  apus_mono_add(now, APUS_DP_SLICE_PERIOD_NS));
}

int apus_dp_writer_init(struct apus_dp_writer *w, struct apus_dp_worker *worker,
			const struct apus_dp_writer_config *config, struct apus_shm_arena *arena)
{
	int rc;

	if (config->match_max == 0)
		return APUS_EINVAL;
	w->worker = worker;
	w->config = *config;
	w->eid = apus_guid_eid(&config->guid);
	w->waiting.subflow.writer = w;
	w->waiting.subflow.timer.fn = apus_dp_writer_subflow_fn;
	w->timers.gap.fn = apus_dp_writer_gap_fn;
	w->timers.reach.fn = apus_dp_writer_reach_fn;
	w->timers.hold.fn = apus_dp_writer_batch_fn;
	w->timers.slice.fn = slice_timer_fn;
	w->timers.answers.fn = apus_dp_writer_answers_fn;
	w->timers.shm.fn = apus_dp_writer_shm_fn;
	w->seq.first = 1;
	if (config->proof_secret)
		w->seq.first = ((apus_seq)1 << config->proof_bits) +
			       (apus_seq)(config->proof_secret >> (64 - config->proof_bits));
	w->seq.last = w->seq.handed = w->seq.sent = w->seq.min_acked = w->seq.first - 1;
	rc = init_memory(w, arena);
	if (rc != 0)
		return rc;
	apus_dp_writer_init_status(w);
	w->credit.small_bytes = MIN(worker->config.fragment_bytes, w->cache.keep_bytes);
	apus_dp_writer_replan(w);
	return config->publisher ? apus_dp_writer_reserve_markers(w, 2048, NULL) : 0;
}

/* --- the end ----------------------------------------------------------------------------------- */

void apus_dp_writer_leave(struct apus_dp_writer *writer, struct apus_mono now)
{
	struct apus_dp_timer *const timers[] = {
		&writer->waiting.subflow.timer, &writer->timers.gap,
		&writer->timers.hold,           &writer->timers.shm,
		&writer->timers.slice,          &writer->timers.reach,
		&writer->timers.answers};

	apus_dp_progress_leave(writer, now);
	apus_dp_writer_send_rest(writer, now);
	APUS_DP_EACH_MATCH (s, writer) {
		apus_dp_writer_skip_to(s, writer->seq.sent);
		apus_dp_writer_abandon_backlog(writer, s);
	}
	apus_dp_writer_tally_last(writer, now);
	apus_dp_writer_pause_subflows(writer);
	apus_dp_alarm_cancel(&writer->worker->alarms, &writer->alarm);
	for (size_t i = 0; i < APUS_ARRAY_LENGTH(timers); i++)
		apus_dp_wheel_cancel(&writer->worker->wheel, timers[i]);
}

int apus_dp_writer_create(struct apus_dp_worker *worker, const struct apus_dp_writer_config *config,
			  struct apus_dp_writer **writer_out)
{
	struct apus_dp_writer *w = calloc(1, sizeof(*w));
	int rc = w ? apus_dp_writer_init(w, worker, config, NULL) : APUS_ENOMEM;

	if (rc == 0)
		*writer_out = w;
	else
		apus_dp_writer_destroy(w);
	return rc;
}

void apus_dp_writer_destroy(struct apus_dp_writer *writer)
{
	struct apus_budget *budget = writer ? writer->cache.budget : NULL;

	if (!writer)
		return;
	apus_dp_attached_fini(&writer->attached);
	apus_dp_cache_fini(&writer->cache);
	apus_dp_block_fini(&writer->readers.match_block, budget);
	apus_dp_block_fini(&writer->filtering.block, budget);
	apus_dp_block_fini(&writer->forms.block, budget);
	apus_dp_block_fini(&writer->sets.marker_block, budget);
	free(writer);
}
