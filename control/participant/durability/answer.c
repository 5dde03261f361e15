/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the questions of other participants, and passes their answers on; see durability.h. */
#include "control/participant/durability/internal.h"

#include "base/error.h"
#include "base/log.h"
#include "control/participant/builtin/refilter.h"

#include <stdlib.h>

int apus_store_suspend(struct apus_participant *participant, void (*wait)(void *user), void *user)
{
	if (!participant || !wait)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	for (uint32_t i = 0; i < participant->worker_count; i++)
		apus_dp_worker_take_turn(participant->workers[i]);
	wait(user);
	for (uint32_t i = participant->worker_count; i > 0; i--)
		apus_dp_worker_end_turn(participant->workers[i - 1]);
	pthread_mutex_unlock(&participant->lock);
	return 0;
}

int apus_store_set_answers(struct apus_participant *participant, apus_store_answer_fn *answer,
			   void *user)
{
	if (!participant)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	participant->durability->answer = answer;
	participant->durability->answer_user = user;
	pthread_mutex_unlock(&participant->lock);
	return 0;
}

int apus_store_report_conflict(struct apus_participant *participant, const struct apus_guid *writer,
			       int64_t number)
{
	if (!participant || !writer)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	apus_ctl_question_send(participant,
			       &(struct apus_ctl_question){
				       *writer, apus_participant_guid(participant),
				       APUS_STORE_CONFLICT, APUS_CTL_ANSWERS, .value = number});
	pthread_mutex_unlock(&participant->lock);
	return 0;
}

/* The application's writer or reader with that GUID, or NULL. */
static void *own_endpoint(const struct apus_participant *p, const struct apus_guid *guid,
			  bool is_writer)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, guid);

	return e && e->own && !e->is_builtin && e->is_writer == is_writer ? e->own->local.owner
									  : NULL;
}

static void answer_reader(struct apus_writer *w, struct apus_ctl_question q)
{
	const apus_seq shed = apus_dp_durable_shed(w, &q.asker);

	q.step = apus_dp_durable_has_delivered(w, &q.asker, &q.value) ? APUS_CTL_ANSWERS
								      : APUS_CTL_NOT_YET;
	apus_ctl_question_send_with(w->participant, &q, &shed, sizeof(shed));
}

static void answer(struct apus_participant *p, struct apus_ctl_question q)
{
	const struct apus_ctl_endpoint *asker = apus_ctl_graph_endpoint(p->graph, &q.asker);
	struct apus_writer *w = own_endpoint(p, &q.asked, true);
	struct apus_reader *r = own_endpoint(p, &q.asked, false);

	if (!asker || asker->is_builtin)
		return;
	if (r && q.kind == APUS_CTL_WHAT_IS_HELD &&
	    apus_ctl_graph_match(p->graph, asker, r->endpoint))
		apus_ctl_received_answer(r, q);
	if (w && q.kind == APUS_CTL_HAS_CONFLICT)
		apus_warn(
			"writer \"%s\": reader " APUS_GUID_FORMAT
			" has another sample under number %lld of the stream, and drops this writer's; give a new run a new stream name",
			w->topic, APUS_GUID_ARGS(q.asker), (long long)q.value);
	if (w && q.kind == APUS_CTL_HAS_DELIVERED &&
	    apus_ctl_refilter_additions(asker) >= q.detail &&
	    !apus_ctl_refilter_owes(p, &q.asked, &q.asker))
		answer_reader(w, q);
	if (p->durability->answer && q.kind >= APUS_STORE_HAS_SERVED &&
	    q.kind <= APUS_STORE_CONFLICT) {
		q.value = p->durability->answer(p->durability->answer_user, q.kind, &q.asker,
						q.detail);
		q.step = q.value < 0 ? APUS_CTL_ASKS : APUS_CTL_ANSWERS;
		/* This takes back an earlier answer that the store lacks the topic. */
		if (q.value < 0 && q.kind == APUS_STORE_HAS_SERVED)
			q.step = APUS_CTL_NOT_YET;
	}
	if (q.step != APUS_CTL_ASKS)
		apus_ctl_question_send(p, &q);
}

struct apus_mono apus_ctl_answer_poll(struct apus_participant *p, struct apus_mono now)
{
	for (struct apus_ctl_message *m; (m = apus_ctl_question_next(p)); free(m)) {
		const struct apus_ctl_question q = m->question;
		struct apus_reader *r = own_endpoint(p, &q.asker, false);
		struct apus_writer *w = own_endpoint(p, &q.asker, true);

		if (q.step == APUS_CTL_ASKS)
			answer(p, q);
		else if (r)
			apus_ctl_historical_answered(r, m);
		else if (w && q.kind == APUS_CTL_WHAT_IS_HELD)
			apus_ctl_received_answered(w, m);
		else if (w)
			apus_ctl_durability_answered(w, &q);
	}
	return apus_ctl_historical_poll(p, now);
}
