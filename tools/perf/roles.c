/* SPDX-License-Identifier: Apache-2.0 */
/* The four roles of `apus perf`; see perf.h. */
#include "tools/perf/perf.h"

#include <endian.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "tools/apus/unmatched.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/terminal.h"

#define TAKE_MAX 64
/* Between two looks for a signal. */
#define LOOK_NS (NS_PER_SEC / 20)
/* A sleep ends this long before a sample is due, because waking up takes an uncertain time. */
#define SPIN_NS 200000
/* An answer that takes longer counts as lost. */
#define ANSWER_NS NS_PER_SEC
/* After its own match a sender gives the other side this long to match, too. */
#define SETTLE_NS (NS_PER_SEC / 10)
/* Without a rate, the clock is read once for this many samples. */
#define BURST 64
/* In a payload: the encapsulation header, the key and the percent come first. */
#define LATE_AT 12

static int64_t wall_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

static int64_t earlier(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static bool is_stopped(struct perf *p, int64_t now_ns)
{
	if (now_ns >= p->next_look_ns) {
		p->next_look_ns = now_ns + LOOK_NS;
		perf_progress(p, now_ns);
		session_stopped(&p->session);
	}
	return p->session.stopped;
}

/* Lets the worker run, or sleeps until there are samples or until shortly before `until_ns`. */
static void idle(struct perf *p, int64_t now_ns, int64_t until_ns)
{
	int64_t sleep_ns = earlier(until_ns - now_ns - SPIN_NS, LOOK_NS);

	if (p->values.poll)
		apus_worker_poll(p->session.participant, 0);
	else if (sleep_ns > 0 && p->reader)
		apus_reader_wait(p->reader, sleep_ns);
	else if (sleep_ns > 0)
		session_wait(&p->session, -1, now_ns + sleep_ns);
}

static int complain_no_peer(struct perf *p, const char *peer)
{
	complain("no `apus perf %s` has matched; start it with the same domain, topic and QoS",
		 peer);
	if (p->session.stopped)
		return EXIT_TIMED_OUT;
	if (p->reader)
		explain_unmatched(p->session.participant, apus_reader_topic(p->reader), NULL,
				  p->reader, true);
	else
		explain_unmatched(p->session.participant, p->values.topic, p->writer, NULL, true);
	return EXIT_TIMED_OUT;
}

/* For the roles that receive first: true once no writer has been matched for --timeout. */
static bool is_left_alone(struct perf *p, int64_t now_ns)
{
	if (p->values.timeout_ns == APUS_INFINITE_NS)
		return false;
	if (apus_reader_matched(p->reader) > 0)
		p->alone_until_ns = 0;
	else if (p->alone_until_ns == 0)
		p->alone_until_ns =
			session_deadline(p->is_embedded && p->received ? 0 : p->values.timeout_ns);
	return p->alone_until_ns != 0 && now_ns >= p->alone_until_ns;
}

static int await_peer(struct perf *p, const char *peer)
{
	int64_t now_ns, end_ns = session_deadline(p->values.timeout_ns), ready_ns = INT64_MAX;

	while ((now_ns = session_now_ns()) < ready_ns) {
		bool matched = apus_writer_matched(p->writer) >= p->values.readers &&
			       (!p->reader || apus_reader_matched(p->reader) > 0);

		if (is_stopped(p, now_ns) || (!matched && now_ns >= end_ns))
			return complain_no_peer(p, peer);
		if (matched)
			ready_ns = earlier(ready_ns, now_ns + SETTLE_NS);
		if (matched)
			idle(p, now_ns, ready_ns);
		else if (apus_writer_wait_matched(p->writer, (uint32_t)p->values.readers,
						  LOOK_NS) == 0 &&
			 p->reader)
			apus_reader_wait_matched(p->reader, 1, LOOK_NS);
	}
	return EXIT_DONE;
}

/* ---- sending ---- */

/* Writes the next sample, which was due at `due_ns`; 0 if there is no schedule. */
static int send_one(struct perf *p, int64_t due_ns)
{
	struct perf_sample *s = &p->sample;
	int64_t end_ns = 0;
	int rc;

	if (p->split)
		split_describe(p->split, s->data.data);
	do {
		s->late_ns = due_ns ? session_now_ns() - due_ns : 0;
		rc = apus_write(p->writer, s);
		if (rc == APUS_ETIMEDOUT && end_ns == 0)
			end_ns = session_deadline(p->values.timeout_ns);
	} while (rc == APUS_ETIMEDOUT && !session_stopped(&p->session) &&
		 session_now_ns() < end_ns);
	if (rc != 0)
		return p->session.stopped ? EXIT_DONE : complain_failed("%s", apus_last_error(rc));
	s->key = s->key + 1 < p->values.keys ? s->key + 1 : 0;
	s->percent = s->percent < 99 ? s->percent + 1 : 0;
	p->sent++;
	return EXIT_DONE;
}

static bool wants_more(const struct perf *p, uint64_t done)
{
	return p->values.count == 0 || done < (uint64_t)p->values.count;
}

/* When a run of this role ends. A sender without a count stops after 10 s. */
static int64_t end_of_run(const struct perf *p, bool sends)
{
	if (p->values.duration_ns >= 0)
		return session_deadline(p->values.duration_ns);
	return sends && p->values.count == 0 ? session_deadline(10 * NS_PER_SEC) : INT64_MAX;
}

/* A signal is a normal end of a measurement, and leaves the readers a moment to acknowledge. */
static int await_acknowledgements(struct perf *p)
{
	int64_t end_ns = session_deadline(p->values.timeout_ns);
	int rc;

	do {
		rc = apus_writer_wait_acked(p->writer, LOOK_NS);
		if (session_stopped(&p->session))
			end_ns = earlier(end_ns, session_deadline(ANSWER_NS));
	} while (rc == APUS_ETIMEDOUT && session_now_ns() < end_ns);
	return rc == 0 ? EXIT_DONE : complain_failed("%s", apus_last_error(rc));
}

/* A write without a reader costs almost nothing, so such writes and their time do not count. */
int perf_pub(struct perf *p)
{
	int rc = await_peer(p, "sub");
	int64_t now_ns = session_now_ns(), due_ns = now_ns, end_ns = end_of_run(p, true);
	uint64_t unmatched = 0;
	bool is_matched = false;

	p->first_ns = now_ns;
	while (rc == EXIT_DONE && wants_more(p, p->sent + unmatched) && now_ns < end_ns &&
	       !is_stopped(p, now_ns)) {
		const uint64_t sent_before = p->sent;
		const int64_t begun_ns = now_ns;

		if (due_ns <= now_ns)
			is_matched = apus_writer_matched(p->writer) > 0;
		for (int i = 0; i < BURST && rc == EXIT_DONE && due_ns <= now_ns &&
				wants_more(p, p->sent + unmatched);
		     i++) {
			rc = send_one(p, p->values.period_ns ? due_ns : 0);
			due_ns += p->values.period_ns;
		}
		idle(p, now_ns, earlier(due_ns, end_ns));
		now_ns = session_now_ns();
		if (!is_matched) {
			unmatched += p->sent - sent_before;
			p->sent = sent_before;
			p->first_ns += now_ns - begun_ns;
		}
	}
	if (rc == EXIT_DONE)
		rc = await_acknowledgements(p);
	p->last_ns = session_now_ns();
	if (unmatched)
		complain("warning: %" PRIu64
			 " samples were written while no reader was matched, and are not counted",
			 unmatched);
	p->bytes = p->sent * (PERF_HEADER_BYTES + p->sample.data.length);
	return rc;
}

/* ---- receiving ---- */

static void measure(struct perf *p, const struct apus_sample *s, int64_t now_ns,
		    int64_t now_wall_ns)
{
	const uint8_t *payload = s->payload;
	int64_t latency_ns, late_ns;

	p->received++;
	p->bytes += s->payload_bytes - 4;
	if (s->payload_bytes < LATE_AT + sizeof(late_ns) || s->info.source_time_ns < 0)
		return;
	memcpy(&late_ns, payload + LATE_AT, sizeof(late_ns));
	late_ns = (int64_t)(le64toh((uint64_t)late_ns) & INT64_MAX);
	latency_ns = now_wall_ns - s->info.source_time_ns;
	p->unsynchronised += latency_ns < 0;
	latency_ns = latency_ns < 0 ? 0 : latency_ns;
	histogram_add(&p->uncorrected, (uint64_t)latency_ns);
	histogram_add(&p->corrected, (uint64_t)latency_ns + (uint64_t)late_ns);
	if (p->split)
		split_measure(p->split, s, now_ns);
}

/* Takes what is there, and measures the samples written from `since_wall_ns` on. Returns how many
 * samples with data there were. */
static int receive(struct perf *p, int64_t since_wall_ns)
{
	struct apus_sample samples[TAKE_MAX];
	int count = apus_take(p->reader, samples, TAKE_MAX, NULL), valid = 0;
	int64_t now_ns = count > 0 && p->split ? session_now_ns() : 0;
	int64_t now_wall_ns = count > 0 ? wall_ns() : 0;

	for (int i = 0; i < count; i++) {
		valid += samples[i].info.valid_data;
		if (samples[i].info.valid_data && samples[i].info.source_time_ns >= since_wall_ns &&
		    wants_more(p, p->received))
			measure(p, &samples[i], now_ns, now_wall_ns);
	}
	if (count > 0)
		apus_return(p->reader, samples, (uint32_t)count);
	if (valid > 0)
		p->unanswered_ns = 0;
	return valid;
}

int perf_sub(struct perf *p)
{
	int64_t now_ns = session_now_ns(), end_ns = end_of_run(p, false);

	while (wants_more(p, p->received) && now_ns < end_ns && !is_stopped(p, now_ns)) {
		bool has_writers = apus_reader_matched(p->reader) > 0;
		int count = receive(p, INT64_MIN);

		if (count == 0 && p->received > 0 && !has_writers)
			break;
		if (count == 0 && is_left_alone(p, now_ns))
			return complain_no_peer(p, "pub");
		if (count == 0)
			idle(p, now_ns, end_ns);
		now_ns = session_now_ns();
		if (count > 0) {
			p->first_ns = p->first_ns ? p->first_ns : now_ns;
			p->last_ns = now_ns;
		}
	}
	p->lost = losses_of_reader(p->reader, p->is_reliable).total;
	return p->received == 0 || (p->values.count && wants_more(p, p->received)) ? EXIT_TIMED_OUT
										   : EXIT_DONE;
}

/* ---- round trips ---- */

/* The answer keeps the bytes and the source time, so the round trip is measured on one clock. */
static int answer(struct perf *p, const struct apus_sample *s)
{
	int rc = apus_write_raw(p->writer,
				&(struct apus_raw_sample){.source_time_ns = s->info.source_time_ns,
							  .payload = s->payload,
							  .payload_bytes = s->payload_bytes});

	p->received++;
	p->bytes += s->payload_bytes - 4;
	p->sent += rc == 0;
	/* A ping that was killed stops acknowledging, and the next one is still to be served. */
	return rc == 0 || rc == APUS_ETIMEDOUT ? EXIT_DONE
					       : complain_failed("%s", apus_last_error(rc));
}

int perf_pong(struct perf *p)
{
	int64_t now_ns = session_now_ns(), end_ns = end_of_run(p, false);
	struct apus_sample samples[TAKE_MAX];
	int rc = EXIT_DONE;

	while (rc == EXIT_DONE && wants_more(p, p->received) && now_ns < end_ns &&
	       !is_stopped(p, now_ns)) {
		int count = apus_take(p->reader, samples, TAKE_MAX, NULL);

		for (int i = 0; i < count && rc == EXIT_DONE; i++)
			if (samples[i].info.valid_data)
				rc = answer(p, &samples[i]);
		if (count > 0)
			apus_return(p->reader, samples, (uint32_t)count);
		else if (!is_left_alone(p, now_ns))
			idle(p, now_ns, end_ns);
		else if (p->received > 0)
			break;
		else
			return complain_no_peer(p, "ping");
		now_ns = session_now_ns();
		if (count > 0) {
			p->first_ns = p->first_ns ? p->first_ns : now_ns;
			p->last_ns = now_ns;
		}
	}
	p->lost = losses_of_reader(p->reader, p->is_reliable).total;
	return rc;
}

/* Sends until `end_ns`, or until the count is reached if the answers are measured. */
static int ping_until(struct perf *p, int64_t end_ns, int64_t since_wall_ns)
{
	int64_t now_ns = session_now_ns(), due_ns = now_ns, period_ns = p->values.period_ns;
	int rc = EXIT_DONE;

	while (rc == EXIT_DONE && now_ns < end_ns && !is_stopped(p, now_ns) &&
	       (since_wall_ns == INT64_MAX || wants_more(p, p->sent))) {
		if (now_ns >= due_ns) {
			rc = send_one(p, period_ns ? due_ns : 0);
			due_ns = period_ns ? due_ns + period_ns : now_ns + ANSWER_NS;
			p->unanswered_ns = p->unanswered_ns ? p->unanswered_ns : now_ns;
		}
		if (receive(p, since_wall_ns) == 0)
			idle(p, now_ns, earlier(due_ns, end_ns));
		else if (period_ns == 0)
			due_ns = 0; /* without a rate, each answer prompts the next sample */
		now_ns = session_now_ns();
	}
	return rc;
}

struct filter_search {
	const char *topic;
	bool found;
};

static bool look_for_filter(const struct apus_endpoint_info *e, void *user)
{
	struct filter_search *search = user;

	search->found =
		!e->is_writer && e->filter_expression && strcmp(e->topic, search->topic) == 0;
	return !search->found;
}

/* Whether answers are missing because the pong has ended or hangs. A filter or a best-effort QoS
 * loses samples, too, and that is a result. A killed pong can stay matched until its lease ends. */
static bool has_lost_pong(struct perf *p)
{
	struct filter_search search = {apus_writer_topic(p->writer), false};

	if (apus_reader_matched(p->reader) == 0 ||
	    apus_writer_wait_acked(p->writer, ANSWER_NS) != 0)
		return true;
	apus_visit_endpoints(p->session.participant, look_for_filter, &search);
	return !search.found && p->unanswered_ns != 0 && p->last_ns - p->unanswered_ns > ANSWER_NS;
}

int perf_ping(struct perf *p)
{
	int rc = await_peer(p, "pong");
	int64_t since_wall_ns, now_ns, end_ns;

	if (rc == EXIT_DONE)
		rc = ping_until(p, session_deadline(p->values.warm_up_ns), INT64_MAX);
	/* The answers to the warm-up must not prompt samples of the run. */
	for (end_ns = session_deadline(SETTLE_NS);
	     rc == EXIT_DONE && (now_ns = session_now_ns()) < end_ns;)
		if (receive(p, INT64_MAX) == 0)
			idle(p, now_ns, end_ns);
	p->sent = 0;
	p->first_ns = p->last_ns = session_now_ns();
	since_wall_ns = wall_ns() - SETTLE_NS / 2;
	if (rc != EXIT_DONE)
		return rc;
	rc = ping_until(p, end_of_run(p, true), since_wall_ns);
	p->last_ns = session_now_ns();
	for (end_ns = session_deadline(ANSWER_NS);
	     p->received < p->sent && (now_ns = session_now_ns()) < end_ns;) {
		if (receive(p, since_wall_ns) > 0)
			end_ns = now_ns + ANSWER_NS;
		else
			idle(p, now_ns, end_ns);
	}
	p->lost = p->sent > p->received ? p->sent - p->received : 0;
	if (rc == EXIT_DONE && p->lost > 0 && has_lost_pong(p))
		return complain_failed("`apus perf pong` has stopped answering; %" PRIu64
				       " of %" PRIu64 " samples have no answer",
				       p->lost, p->sent);
	return rc == EXIT_DONE && p->received == 0 ? EXIT_TIMED_OUT : rc;
}
