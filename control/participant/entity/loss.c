/* SPDX-License-Identifier: Apache-2.0 */
/* What the ends of a participant's writers have lost, which apus_participant_destroy() reports. */
#include "base/error.h"
#include "control/participant/durability/durability.h"
#include "control/participant/entity/entities.h"

#include <apus/progress.h>
#include <stdio.h>

/* A participant outlives many KEEP_LAST writers, whose readers do not count on every sample. */
void apus_ctl_note_loss(struct apus_writer *w, bool has_given_up, bool ends_with_participant)
{
	struct apus_ctl_loss *loss = &w->participant->entities->loss;
	const bool is_unstored = apus_ctl_durability_has_lost(w);

	if (!is_unstored &&
	    !(has_given_up && (ends_with_participant || !w->dp->config.cache.depth)))
		return;
	snprintf(loss->topic, sizeof(loss->topic), "%s", w->topic);
	loss->is_unstored = is_unstored;
}

int apus_ctl_report_loss(const struct apus_ctl_loss *loss)
{
	if (!loss->topic[0])
		return 0;
	return apus_fail(
		APUS_ELOST, "writer \"%s\" has %s", loss->topic,
		loss->is_unstored
			? "ended with samples that no store has; run `apus store --db FILE` in this domain, and call apus_writer_wait_stored() first"
			: "given up on samples that a reader still lacked; call apus_writer_wait_acked() first, or set writer.linger = inf");
}

int apus_participant_loss(struct apus_participant *participant)
{
	struct apus_ctl_loss loss;

	if (!participant)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	loss = participant->entities->loss;
	pthread_mutex_unlock(&participant->lock);
	return apus_ctl_report_loss(&loss);
}
