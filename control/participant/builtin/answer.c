/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the questions of other participants, and passes their answers on; see question.h. */
#include "base/error.h"
#include "base/log.h"
#include "control/participant/builtin/durability.h"
#include "control/participant/builtin/historical.h"
#include "control/participant/builtin/refilter.h"
#include "dataplane/writer/internal.h"

int apus_store_set_answers(struct apus_participant *participant, apus_store_answer_fn *answer,
			   void *user)
{
	if (!participant)
		return apus_fail_argument();
	if (!apus_dp_alive(participant->fork_count))
		return APUS_ECLOSED;
	pthread_mutex_lock(&participant->lock);
	participant->builtin->answer = answer;
	participant->builtin->answer_user = user;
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

/* A reader has acknowledged only what is in its history, on every route. */
static bool has_delivered(struct apus_writer *w, struct apus_ctl_question *q)
{
	const struct apus_dp_writer_state *s;
	bool is_done;

	apus_dp_writer_turn(w);
	if (q->value < 0)
		q->value = w->dp->sent;
	if (w->dp->shm_count)
		apus_dp_writer_look_at_shm(w->dp, apus_mono_now());
	s = apus_dp_writer_find_state(w->dp, &q->asker);
	is_done = q->value == 0 || (s && apus_dp_writer_acked_by(w->dp, s) >= q->value);
	if (s && !is_done)
		apus_dp_writer_greet(w->dp, &q->asker);
	apus_dp_worker_end_turn(w->worker);
	return is_done;
}

static void answer(struct apus_participant *p, struct apus_ctl_question q)
{
	const struct apus_ctl_endpoint *asker = apus_ctl_graph_endpoint(p->graph, &q.asker);
	struct apus_writer *w = own_endpoint(p, &q.asked, true);

	if (!asker || asker->is_builtin)
		return;
	if (w && q.kind == APUS_CTL_HAS_CONFLICT)
		apus_warn(
			"writer \"%s\": reader " APUS_GUID_FORMAT
			" has another sample under number %lld of the stream, and drops this writer's; give a new run a new stream name",
			w->topic, APUS_GUID_ARGS(q.asker), (long long)q.value);
	if (w && q.kind == APUS_CTL_HAS_DELIVERED &&
	    apus_ctl_refilter_additions(asker) >= q.detail &&
	    !apus_ctl_refilter_owes(p, &q.asked, &q.asker))
		q.step = has_delivered(w, &q) ? APUS_CTL_ANSWERS : APUS_CTL_NOT_YET;
	if (p->builtin->answer && q.kind >= APUS_STORE_HAS_SERVED &&
	    q.kind <= APUS_STORE_CONFLICT) {
		q.value = p->builtin->answer(p->builtin->answer_user, q.kind, &q.asker, q.detail);
		q.step = q.value < 0 ? APUS_CTL_ASKS : APUS_CTL_ANSWERS;
	}
	if (q.step != APUS_CTL_ASKS)
		apus_ctl_question_send(p, &q);
}

struct apus_mono apus_ctl_answer_poll(struct apus_participant *p, struct apus_mono now)
{
	for (uint32_t i = 0; i < p->builtin->question_count; i++) {
		const struct apus_ctl_question q = p->builtin->questions[i];
		struct apus_reader *r = own_endpoint(p, &q.asker, false);
		struct apus_writer *w = own_endpoint(p, &q.asker, true);

		if (q.step == APUS_CTL_ASKS)
			answer(p, q);
		else if (r)
			apus_ctl_historical_answered(r, &q);
		else if (w)
			apus_ctl_durability_answered(w, &q);
	}
	p->builtin->question_count = 0;
	return apus_ctl_historical_poll(p, now);
}
