/* SPDX-License-Identifier: Apache-2.0 */
/* The succession of a topic's writers; see succession.h. */
#include "tools/replay/succession.h"

#include <apus/log.h>

#include "toolkit/common/display.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/terminal.h"

#define NS_PER_SEC INT64_C(1000000000)
#define SLICE_NS   (NS_PER_SEC / 10)
/* The time in which readers learn of a new writer, or of its end. */
#define NEWS_NS (NS_PER_SEC / 2)

int succession_add(struct succession *s, struct player *p)
{
	struct succession_topic *t = s->topics;

	while (t && strcmp(t->players->options.topic, p->options.topic) != 0)
		t = t->next;
	if (!t) {
		t = calloc(1, sizeof(*t));
		if (!t)
			return complain_failed("no memory");
		t->next = s->topics;
		s->topics = t;
	}
	p->topic = t;
	p->next_of_topic = t->players;
	t->players = p;
	return EXIT_DONE;
}

void succession_fini(struct succession *s)
{
	for (struct succession_topic *t = s->topics; t; t = s->topics) {
		s->topics = t->next;
		free(t);
	}
}

/* ---- waiting for readers ---- */

/* The command reports a writer that has had no store. */
static int wait_delivered(struct apus_writer *writer, int64_t timeout_ns)
{
	int rc = apus_writer_wait_stored(writer, timeout_ns);

	return rc == 0 || rc == APUS_ENOENT ? apus_writer_wait_acked(writer, timeout_ns) : rc;
}

static int await(struct succession *s, const struct player *p,
		 int (*wait)(struct apus_writer *, int64_t), int64_t end_ns)
{
	int rc;

	while ((rc = wait(p->writer, SLICE_NS)) == APUS_ETIMEDOUT && session_now_ns() < end_ns &&
	       !session_stopped(s->session))
		;
	return rc;
}

static int complain_undelivered(const struct player *p, int rc)
{
	complain("topic %s was not delivered to all readers: %s", shown(p->track->name),
		 shown(apus_last_error(rc)));
	return rc == APUS_ETIMEDOUT ? EXIT_TIMED_OUT : EXIT_FAILED;
}

int succession_await_delivery(struct succession *s)
{
	const int64_t end_ns = session_deadline(s->timeout_ns);
	int rc;

	for (const struct succession_topic *t = s->topics; t; t = t->next)
		for (const struct player *p = t->players; p; p = p->next_of_topic)
			if ((rc = await(s, p, wait_delivered, end_ns)) != 0)
				return complain_undelivered(p, rc);
	return EXIT_DONE;
}

/* A reader holds the replay up only as far as it could hold up the writer. The end reports a reader's death. */
static int flush(struct succession *s, struct player *p)
{
	const bool waits = p->qos.history == APUS_KEEP_ALL || p->unacked;
	int rc;

	if (!p->has_unacked)
		return EXIT_DONE;
	p->has_unacked = false;
	rc = await(s, p, apus_writer_wait_acked, waits ? session_deadline(s->timeout_ns) : 0);
	return rc == APUS_ETIMEDOUT && waits && !s->session->stopped ? complain_undelivered(p, rc)
								     : EXIT_DONE;
}

int succession_await_turn(struct succession *s, struct player *p)
{
	struct succession_topic *t = p->topic;
	int rc = EXIT_DONE;

	if (t->latest && t->latest != p && p->options.is_sped_up)
		rc = flush(s, t->latest);
	for (struct player *other = p->is_new ? t->players : NULL; other && rc == EXIT_DONE;
	     other = other->next_of_topic)
		if (other != p)
			rc = flush(s, other);
	t->latest = p;
	p->is_new = false;
	p->has_unacked = true;
	return rc;
}

/* ---- beginnings and ends ---- */

void succession_begin(struct succession *s, struct player *p)
{
	if (p->state == PLAYER_RUNNING)
		return;
	p->state = PLAYER_RUNNING;
	p->is_new = p->topic->has_news = s->has_news = true;
}

void succession_end(struct succession *s, struct player *p)
{
	if (p->state != PLAYER_RUNNING)
		return;
	p->state = PLAYER_ENDED;
	p->topic->has_news = s->has_news = true;
}

void succession_end_all(struct succession *s)
{
	for (const struct succession_topic *t = s->topics; t; t = t->next)
		for (struct player *p = t->players; p; p = p->next_of_topic)
			succession_end(s, p);
}

/* A reader rejects the samples of a weaker writer until discovery has told it of the owner's end. Nothing confirms
 * that, so the replay pauses. */
static int retire(struct succession *s, struct player *p)
{
	const uint32_t readers = apus_writer_matched(p->writer);
	int rc;

	p->state = PLAYER_IDLE;
	if (p->qos.durability == APUS_VOLATILE && p->qos.ownership != APUS_EXCLUSIVE)
		return EXIT_DONE;
	rc = flush(s, p);
	if (rc != EXIT_DONE)
		return rc;
	p->has_losses |= losses_check_writer(p->writer) != EXIT_DONE;
	rc = player_renew(p);
	if (rc != EXIT_DONE)
		return rc;
	apus_writer_wait_matched(p->writer, readers, NEWS_NS);
	if (readers && p->qos.ownership == APUS_EXCLUSIVE)
		session_wait(s->session, -1,
			     session_deadline(p->options.is_sped_up ? NEWS_NS : SLICE_NS));
	return EXIT_DONE;
}

static bool goes_on(const struct succession_topic *t)
{
	const struct player *p = t->players;

	while (p && p->state != PLAYER_RUNNING)
		p = p->next_of_topic;
	return p != NULL;
}

int succession_retire(struct succession *s)
{
	int rc = EXIT_DONE;

	for (struct succession_topic *t = s->has_news ? s->topics : NULL; t; t = t->next) {
		for (struct player *p = t->has_news && goes_on(t) ? t->players : NULL;
		     p && rc == EXIT_DONE && !s->session->stopped; p = p->next_of_topic)
			if (p->state == PLAYER_ENDED)
				rc = retire(s, p);
		t->has_news = false;
	}
	s->has_news = false;
	return rc;
}
