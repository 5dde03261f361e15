/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus pub`: writes samples given as JSON, then disposes and unregisters what it is told to, and stays
 * until reliable readers have acknowledged everything.
 *
 * All words are checked before the first write: a mistake sends nothing. Only lines of stdin are
 * checked as they come.
 *
 * Without a type in the options, the command takes the one that a reader offers. It cannot simply wait
 * for a reader, because recorders and `apus sub` wait for a writer. So it starts with ShapeType unless
 * its first sample rules that out, and changes the type while it has no match and has written nothing.
 */
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <apus/log.h>
#include <apus/observe.h>
#include <apus/progress.h>
#include <apus/stream.h>

#include "tools/apus/commands.h"
#include "toolkit/common/endpoint.h"
#include "toolkit/json/json.h"
#include "tools/apus/lines.h"
#include "tools/apus/offer.h"
#include "toolkit/common/display.h"
#include "tools/apus/unmatched.h"
#include "toolkit/common/losses.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "tools/ros/ros.h"

#define REASON_BYTES 512
#define NS_PER_SEC   INT64_C(1000000000)

/** Longest sleep in a call that does not see signals. */
#define SLICE_NS (NS_PER_SEC / 20)
/* A longer wait is told of. */
#define SILENCE_NS (2 * NS_PER_SEC)

/* How long discovery may take to find a reader's type. */
#define OFFER_NS NS_PER_SEC

/* How long a pipe may take to bring its first line, before the writer is created without it. */
#define FIRST_LINE_MS 20

/** A publisher further behind its rate than this does not catch up: it was stopped, not slow. */
#define LAG_NS_MAX NS_PER_SEC

struct values {
	struct session_options session;
	struct type_choice type;
	const char *qos, *increment, *stream, *number;
	int64_t stores;
	bool stores_only;
	int64_t period_ns, rate_limit, count, wait_matched, linger_ns, timeout_ns;
	struct option_list msg_paths, partitions, endings;
};

#define OPTION(name, argument, help, kind, tag, field, min, max) \
	OPTION_ROW(name, argument, help, kind, tag, offsetof(struct values, field), min, max)

static const struct option options[] = {
	OPTION("type", "NAME", "type of the topic (default: see below, or the only one in FILE)",
	       OPTION_TEXT, 0, type.name, 0, 0),
	OPTION("idl", "FILE", "IDL file that declares the type", OPTION_TEXT, 0, type.idl, 0, 0),
	ENDPOINT_INCLUDE_OPTION(offsetof(struct values, type)),
	ENDPOINT_TYPE_NAME_OPTION(offsetof(struct values, type)),
	OPTION("qos", "K=V,...", "QoS words, see below", OPTION_TEXT, 0, qos, 0, 0),
	OPTION("partition", "P", "write into this partition too", OPTION_LIST, 0, partitions, 0, 0),
	OPTION("rate", "HZ", "samples a second (default: as fast as possible)", OPTION_RATE, 0,
	       period_ns, 0, 0),
	OPTION("rate-limit", "BYTES", "send at most so many bytes a second to the network",
	       OPTION_NUMBER, 0, rate_limit, 1, INT64_MAX),
	OPTION("count", "N", "write N samples, repeating those on the command line", OPTION_NUMBER,
	       0, count, 0, INT64_MAX),
	OPTION("increment", "FIELD", "add 1 to this integer with each repetition", OPTION_TEXT, 0,
	       increment, 0, 0),
	OPTION("stream", "NAME", "be one of the redundant writers of this stream", OPTION_TEXT, 0,
	       stream, 0, 0),
	OPTION("number", "FIELD", "the integer that numbers the stream (default: count from 1)",
	       OPTION_TEXT, 0, number, 0, 0),
	OPTION("stores", "N", "fail unless N stores confirm the samples", OPTION_NUMBER, 0, stores,
	       1, APUS_STORES_MAX),
	OPTION("stores-only", NULL, "wait for the stores, and for no reader", OPTION_FLAG, 0,
	       stores_only, 0, 0),
	OPTION("wait-matched", "N", "start once N readers are matched", OPTION_NUMBER, 0,
	       wait_matched, 0, UINT32_MAX),
	OPTION("dispose", "JSON", "at the end, dispose the instance with this key", OPTION_LIST,
	       'd', endings, 0, 0),
	OPTION("unregister", "JSON", "at the end, unregister this instance without a dispose",
	       OPTION_LIST, 'u', endings, 0, 0),
	OPTION("linger", "S", "stay S seconds after the end, for late readers", OPTION_SECONDS, 0,
	       linger_ns, 0, 0),
	OPTION("timeout", "S", "longest wait for readers or acknowledgements (default 60)",
	       OPTION_SECONDS, 0, timeout_ns, 0, 0),
	ROS_OPTIONS(struct values),
	SESSION_OPTIONS(struct values),
};

/* One run. */
struct publisher {
	const struct values *values;
	const char *topic;
	const struct qos_words *words;
	const struct apus_type *type;
	char offered_name[256];    /* of the type, if another endpoint has offered it */
	struct apus_guid declined; /* the last endpoint whose offer was of no use */
	const struct apus_member *increment, *number; /* NULL = none */
	char **samples;                               /* JSON texts of the command line */
	int sample_count;
	struct session session;
	struct apus_writer *writer;
	void *sample;
	struct buffer arena;
	struct lines lines;
	char *first_line; /* of stdin, if it has been read ahead */

	int64_t written;
	bool is_stored;
	uint64_t last_number;
	int64_t next_ns; /* when the next sample is due */
};

/* ---- samples ------------------------------------------------------------------------------------ */

static bool is_unnamed(const struct publisher *p)
{
	const struct type_choice *type = &p->values->type;

	return !type->idl && !type->name && !type->wire_name && !p->values->session.ros;
}

/* A member that a sample leaves out takes its default. A key must be whole. */
static int parse(struct publisher *p, const char *where, int64_t number, const char *text,
		 bool key_only)
{
	char reason[REASON_BYTES], hint[REASON_BYTES] = "";
	int rc = key_only && !p->values->session.ros
			 ? json_to_sample_growing(p->type, text, true, p->sample, &p->arena, reason,
						  sizeof(reason))
			 : json_to_sample_filling(p->type, text, p->sample, &p->arena, reason,
						  sizeof(reason));

	if (rc < 0 && is_unnamed(p))
		snprintf(hint, sizeof(hint),
			 " (%s %s; choose another with --idl FILE and --type NAME)",
			 *p->offered_name ? "the topic's type is" : "the default type is",
			 *p->offered_name ? shown(p->offered_name) : "ShapeType");
	if (rc >= 0)
		return EXIT_DONE;
	if (number)
		return complain("%s %lld: %s%s", where, (long long)number, reason, hint);
	return complain("%s %s: %s%s", where, text, reason, hint);
}

static size_t integer_bytes(const struct apus_type *type)
{
	switch (type->kind) {
	case APUS_KIND_INT8:
	case APUS_KIND_UINT8:
	case APUS_KIND_INT16:
	case APUS_KIND_UINT16:
	case APUS_KIND_INT32:
	case APUS_KIND_UINT32:
	case APUS_KIND_INT64:
	case APUS_KIND_UINT64: return type->size_bytes;
	default: return 0;
	}
}

/* Adds to an integer of any width; it wraps at the end of its range. Little-endian hosts only, as the
 * library. */
static void add(struct publisher *p, uint64_t rounds)
{
	void *place = (char *)p->sample + p->increment->offset_bytes;
	size_t bytes = integer_bytes(p->increment->type);
	uint64_t value = 0;

	memcpy(&value, place, bytes);
	value += rounds;
	memcpy(place, &value, bytes);
}

/* Finds the member that an option names, if it is given. */
static int find_integer(const struct publisher *p, const char *option, const char *name,
			const struct apus_member **member_out)
{
	if (!name)
		return EXIT_DONE;
	for (uint32_t i = 0; i < p->type->member_count; i++) {
		const struct apus_member *member = &p->type->members[i];

		if (strcmp(member->name, name) != 0)
			continue;
		if (!integer_bytes(member->type) || member->optional || member->external)
			return complain("--%s %s: not an integer", option, name);
		*member_out = member;
		return EXIT_DONE;
	}
	return complain("--%s %s: %s has no such field", option, name, p->type->name);
}

static int check_increment(const struct publisher *p)
{
	return p->values->increment && p->sample_count == 0
		       ? complain("--increment %s: only samples on the command line are repeated",
				  p->values->increment)
		       : EXIT_DONE;
}

/* Everything the command line holds, before anything is sent. */
static int check_words(struct publisher *p)
{
	const struct option_list *endings = &p->values->endings;
	int rc = find_integer(p, "increment", p->values->increment, &p->increment);

	if (rc == EXIT_DONE)
		rc = check_increment(p);
	if (rc == EXIT_DONE)
		rc = find_integer(p, "number", p->values->number, &p->number);
	for (int i = 0; i < p->sample_count && rc == EXIT_DONE; i++)
		rc = parse(p, "sample", i + 1, p->samples[i], false);
	if (rc == EXIT_DONE && endings->count && !apus_type_is_keyed(p->type))
		return complain("--dispose, --unregister: %s has no key", p->type->name);
	for (uint32_t i = 0; i < endings->count && rc == EXIT_DONE; i++)
		rc = parse(p, endings->tags[i] == 'd' ? "--dispose" : "--unregister", 0,
			   endings->items[i], true);
	return rc;
}

/* ---- the type ----------------------------------------------------------------------------------- */

static int set_type(struct publisher *p, const struct apus_type *type)
{
	free(p->sample);
	p->type = type;
	p->sample = calloc(1, type->size_bytes);
	return p->sample ? EXIT_DONE : complain_failed("no memory");
}

/* How well a sample fits a type. No type helps a text that is not JSON. */
enum fit { FIT_NO_JSON, FIT_NONE, FIT_WITH_DEFAULTS, FIT_WHOLE };

static enum fit fit_of(struct publisher *p, const struct apus_type *type, const char *text)
{
	void *sample = calloc(1, type->size_bytes);
	char reason[REASON_BYTES] = "";
	enum fit fit = FIT_NONE;

	if (sample && json_to_sample_growing(type, text, false, sample, &p->arena, reason,
					     sizeof(reason)) >= 0)
		fit = FIT_WHOLE;
	else if (sample &&
		 json_to_sample_filling(type, text, sample, &p->arena, reason, sizeof(reason)) >= 0)
		fit = FIT_WITH_DEFAULTS;
	else if (strncmp(reason, "not JSON", strlen("not JSON")) == 0)
		fit = FIT_NO_JSON;
	free(sample);
	return fit;
}

static bool needs_offer(struct publisher *p, const char *text)
{
	enum fit fit;

	if (!is_unnamed(p) || *p->offered_name)
		return false;
	fit = fit_of(p, p->type, text);
	return fit == FIT_NONE || fit == FIT_WITH_DEFAULTS;
}

static int open_writer(struct publisher *p)
{
	const struct values *v = p->values;
	struct apus_writer_options o = {.size = sizeof(o),
					.type_name = *p->offered_name ? p->offered_name
								      : v->type.wire_name,
					.topic = p->topic,
					.type = p->type,
					.qos = &p->words->qos};
	int rc;

	if (p->writer)
		apus_writer_destroy(p->writer);
	p->writer = NULL;
	if (!p->session.node) {
		o.stream = v->stream;
		o.stores = (uint32_t)v->stores;
		o.waits_for_stores_only = v->stores_only;
		rc = apus_writer_new(p->session.participant, &o, &p->writer);
	} else if ((rc = apus_ros_publisher_new(p->session.node, &o, 0, &p->writer)) != 0) {
		return (rc == APUS_EPERM ? complain_failed : complain)(
			"cannot create the publisher: %s", apus_ros_error());
	}
	if (rc == 0 && v->rate_limit > 0)
		rc = apus_writer_set_rate_limit(p->writer, (uint64_t)v->rate_limit);
	return rc == 0 ? EXIT_DONE : endpoint_complain_create("writer", rc);
}

/* Takes the type that a reader or a writer of the topic offers, if any. With a text, only a type that it fits
 * will do. Returns an exit code. */
static int take_offer(struct publisher *p, bool of_writer, const char *text)
{
	const struct offer offer = offer_find(p->session.participant, p->topic, of_writer);
	const struct apus_type *type;
	bool is_new;
	int rc;

	if (!offer.is_found || memcmp(&offer.endpoint, &p->declined, sizeof(p->declined)) == 0)
		return EXIT_DONE;
	rc = offer_fetch(p->session.participant, &offer, &type);
	if (rc != 0)
		complain("warning: cannot get type %s of topic %s (%s); pass it with --idl FILE",
			 shown(offer.type_name), p->topic, apus_strerror(rc));
	if (rc != 0 || (text && fit_of(p, type, text) < FIT_WITH_DEFAULTS)) {
		p->declined = offer.endpoint;
		return EXIT_DONE;
	}
	snprintf(p->offered_name, sizeof(p->offered_name), "%s", offer.type_name);
	is_new = type != p->type;
	rc = set_type(p, type);
	if (rc == EXIT_DONE && p->writer && is_new)
		rc = check_words(p);
	return rc == EXIT_DONE && p->writer && is_new ? open_writer(p) : rc;
}

/* Waits for the type of a first sample that is no whole ShapeType. Returns an exit code. */
static int await_offer(struct publisher *p, const char *text)
{
	const bool has_no_choice = fit_of(p, p->type, text) == FIT_NONE;
	const int64_t discovered_ns = session_deadline(OFFER_NS);
	const int64_t end_ns = has_no_choice && p->values->wait_matched > 0 && p->sample_count
				       ? session_deadline(p->values->timeout_ns)
				       : discovered_ns;
	bool has_told = false;
	int rc;

	while ((rc = take_offer(p, false, NULL)) == EXIT_DONE && !*p->offered_name) {
		if (session_now_ns() >= discovered_ns) {
			const struct offer readers =
				offer_find(p->session.participant, p->topic, false);

			rc = take_offer(p, true, has_no_choice ? NULL : text);
			if (rc != EXIT_DONE || *p->offered_name || session_now_ns() >= end_ns ||
			    readers.has_other || readers.has_guess)
				break;
			if (!has_told)
				complain(
					"the sample is no ShapeType; waiting for a reader of %s that offers its type",
					p->topic);
			has_told = true;
		}
		if (session_wait(&p->session, -1, session_deadline(SLICE_NS / 5)) ==
		    SESSION_STOPPED)
			return EXIT_TIMED_OUT;
	}
	return rc;
}

/* ---- writing ------------------------------------------------------------------------------------ */

static int stopped(const struct publisher *p)
{
	note("stopped after %lld samples", (long long)p->written);
	return EXIT_TIMED_OUT;
}

static int complain_write(const struct publisher *p, int result)
{
	if (result == APUS_EENCODING)
		return complain("sample %lld: %s", (long long)p->written + 1,
				apus_last_error(result));
	return complain_failed("sample %lld: %s", (long long)p->written + 1,
			       apus_last_error(result));
}

/* A full history empties as readers acknowledge; each attempt waits for max_blocking_ns in the library. */
static int write_change(struct publisher *p, enum apus_change kind)
{
	int64_t deadline = session_deadline(p->values->timeout_ns);
	int64_t pause_ns = NS_PER_SEC / 1000;
	int rc;

	for (;;) {
		rc = apus_write_as(p->writer, p->sample, kind, INT64_MIN);
		if (rc == 0)
			return EXIT_DONE;
		if (session_stopped(&p->session))
			return stopped(p);
		if (rc != APUS_ETIMEDOUT && rc != APUS_EAGAIN)
			return complain_write(p, rc);
		/* A store that has found a conflict acknowledges nothing more. */
		if (p->values->stream && apus_writer_wait_stored(p->writer, 0) == APUS_EEXIST)
			return complain_write(p, APUS_EEXIST);
		if (session_now_ns() >= deadline)
			break;
		/* A best-effort writer does not wait by itself. */
		session_wait(&p->session, -1, session_deadline(pause_ns));
		pause_ns = 2 * pause_ns < SLICE_NS ? 2 * pause_ns : SLICE_NS;
	}
	complain("sample %lld: the history is full and readers do not acknowledge: %s",
		 (long long)p->written + 1, apus_last_error(rc));
	return EXIT_TIMED_OUT;
}

/* Sleeps until the next sample is due. */
static int keep_rate(struct publisher *p)
{
	int64_t now = session_now_ns();

	if (p->values->period_ns == 0)
		return session_stopped(&p->session) ? stopped(p) : EXIT_DONE;
	if (p->next_ns < now - LAG_NS_MAX)
		p->next_ns = now;
	if (session_wait(&p->session, -1, p->next_ns) == SESSION_STOPPED)
		return stopped(p);
	p->next_ns += p->values->period_ns;
	return EXIT_DONE;
}

static int set_number(struct publisher *p)
{
	const struct apus_type *type = p->number->type;
	const bool is_signed = type->kind == APUS_KIND_INT8 || type->kind == APUS_KIND_INT16 ||
			       type->kind == APUS_KIND_INT32;
	const uint64_t sign = (uint64_t)is_signed << (8 * type->size_bytes - 1);
	uint64_t value = 0;
	int rc;

	memcpy(&value, (const char *)p->sample + p->number->offset_bytes, type->size_bytes);
	value = (value ^ sign) - sign;
	/* The writer counts by itself, and the call would wait for a sending thread. */
	rc = p->written && value == p->last_number + 1
		     ? 0
		     : apus_writer_set_next_number(p->writer, (int64_t)value);
	p->last_number = value;
	return rc == 0 ? EXIT_DONE : complain_write(p, rc);
}

static int write_sample(struct publisher *p)
{
	int rc = keep_rate(p);

	if (rc == EXIT_DONE && p->number)
		rc = set_number(p);
	if (rc == EXIT_DONE)
		rc = write_change(p, APUS_ALIVE);
	if (rc == EXIT_DONE)
		p->written++;
	return rc;
}

static int write_words(struct publisher *p)
{
	int64_t count = p->values->count >= 0 ? p->values->count : p->sample_count;
	int rc = EXIT_DONE;

	while (p->written < count && rc == EXIT_DONE) {
		int i = (int)(p->written % p->sample_count);

		rc = parse(p, "sample", i + 1, p->samples[i], false);
		if (rc == EXIT_DONE && p->increment)
			add(p, (uint64_t)(p->written / p->sample_count));
		if (rc == EXIT_DONE)
			rc = write_sample(p);
	}
	return rc;
}

static int await_readers(struct publisher *p);

/* The first line shows whether ShapeType will do. */
static int settle_type(struct publisher *p, const char *line)
{
	const struct apus_type *before = p->type;
	int rc = needs_offer(p, line) ? await_offer(p, line) : EXIT_DONE;

	if (rc == EXIT_DONE && is_unnamed(p))
		rc = check_words(p);
	return rc == EXIT_DONE && p->type != before ? await_readers(p) : rc;
}

static int write_stdin(struct publisher *p)
{
	int rc = EXIT_DONE;
	char *line = p->first_line;

	if (isatty(STDIN_FILENO))
		note("type one JSON object a line; Ctrl-D ends");
	while (rc == EXIT_DONE && (p->values->count < 0 || p->written < p->values->count)) {
		enum lines_result got = p->first_line && p->written == 0
						? LINES_LINE
						: lines_next(&p->lines, &p->session, &line);

		if (got == LINES_END)
			break;
		if (got == LINES_STOPPED)
			rc = stopped(p);
		else if (got == LINES_FAILED)
			rc = EXIT_USAGE;
		else if (p->written == 0)
			rc = settle_type(p, line);
		if (rc == EXIT_DONE)
			rc = parse(p, "stdin, line", (int64_t)p->lines.number, line, false);
		if (rc == EXIT_DONE)
			rc = write_sample(p);
	}
	if (rc == EXIT_DONE && p->written == 0 && p->values->endings.count)
		rc = settle_type(p, p->values->endings.items[0]);
	if (rc == EXIT_DONE && p->written < p->values->count)
		complain(
			"warning: stdin has ended after %lld of %lld samples; --count repeats only samples on the command line",
			(long long)p->written, (long long)p->values->count);
	return rc;
}

static int write_endings(struct publisher *p)
{
	const struct option_list *endings = &p->values->endings;
	int rc = EXIT_DONE;

	for (uint32_t i = 0; i < endings->count && rc == EXIT_DONE; i++) {
		bool dispose = endings->tags[i] == 'd';

		rc = parse(p, dispose ? "--dispose" : "--unregister", 0, endings->items[i], true);
		if (rc == EXIT_DONE)
			rc = write_change(p, dispose ? APUS_DISPOSE : APUS_UNREGISTER);
	}
	return rc;
}

/* ---- waiting ------------------------------------------------------------------------------------ */

/* A reader that is only slow to match is no reason to change the type. */
static bool is_refused_for_type(const struct publisher *p)
{
	const struct offer offer = offer_find(p->session.participant, p->topic, false);
	const struct apus_guid own = apus_writer_guid(p->writer);
	const int policy = offer.is_found ? apus_pair_mismatch(p->session.participant, &own,
							       &offer.endpoint, NULL, 0)
					  : APUS_POLICY_NONE;

	return policy == APUS_POLICY_TYPE || policy == APUS_POLICY_TYPE_CONSISTENCY;
}

static int wait_matched(struct publisher *p, uint32_t count)
{
	int rc = apus_writer_wait_matched(p->writer, count, SLICE_NS);

	if (rc == APUS_ETIMEDOUT && is_unnamed(p) && !*p->offered_name &&
	    apus_writer_matched(p->writer) == 0 && is_refused_for_type(p)) {
		const int code =
			take_offer(p, false, p->sample_count ? p->samples[0] : p->first_line);

		if (code != EXIT_DONE)
			return code;
	}
	/* The end of a slice must not cut the wait for best-effort readers short. It is bounded by itself. */
	return rc == 0 ? apus_writer_wait_discovered(p->writer, NS_PER_SEC) : rc;
}

static int wait_acked(struct publisher *p, uint32_t count)
{
	(void)count;
	return apus_writer_wait_acked(p->writer, SLICE_NS);
}

/* Unless the options ask for stores, a writer without one first serves its readers and lingers. */
static int wait_stored(struct publisher *p, uint32_t count)
{
	int rc = apus_writer_wait_stored(p->writer, SLICE_NS);

	(void)count;
	p->is_stored = rc == 0;
	return rc == APUS_ENOENT && !p->values->stores && !p->values->stores_only ? 0 : rc;
}

/* Repeats a wait of the library in slices, so that signals are seen; complains when time is over.
 * `wait` may also return an exit code, after a complaint of its own. */
static int wait_for(struct publisher *p, int (*wait)(struct publisher *, uint32_t), uint32_t count,
		    const char *what)
{
	int64_t deadline = session_deadline(p->values->timeout_ns);
	int64_t silent_until = session_deadline(SILENCE_NS);
	int rc;

	while ((rc = wait(p, count)) == APUS_ETIMEDOUT) {
		if (session_stopped(&p->session))
			return stopped(p);
		if (session_now_ns() >= silent_until) {
			note("%s yet; %u readers are matched; waiting", what,
			     apus_writer_matched(p->writer));
			silent_until = APUS_INFINITE_NS;
		}
		if (session_now_ns() < deadline)
			continue;
		complain("%s within %.9g s; %u readers are matched", what,
			 (double)p->values->timeout_ns / NS_PER_SEC,
			 apus_writer_matched(p->writer));
		return EXIT_TIMED_OUT;
	}
	return rc >= 0 ? rc : complain_failed("%s: %s", what, apus_last_error(rc));
}

/* Everything is written: a signal only cuts the stay short. */
static void linger(struct publisher *p)
{
	if (p->values->linger_ns > 0)
		session_wait(&p->session, -1, session_deadline(p->values->linger_ns));
}

/* A reader that has offered its type is about to match, and expects the samples. */
static int await_readers(struct publisher *p)
{
	const uint32_t wanted = (uint32_t)p->values->wait_matched;
	int rc = EXIT_DONE;

	if (wanted > 0)
		rc = wait_for(p, wait_matched, wanted, "not enough matched readers");
	else if (*p->offered_name && apus_writer_wait_matched(p->writer, 1, OFFER_NS) == 0)
		(void)apus_writer_wait_discovered(p->writer, OFFER_NS);
	if (rc == EXIT_TIMED_OUT && !p->session.stopped)
		explain_unmatched(p->session.participant, apus_writer_topic(p->writer), p->writer,
				  NULL, true);
	p->next_ns = session_now_ns();
	return rc;
}

static int publish(struct publisher *p, const struct apus_qos *qos)
{
	const bool reliable = qos->reliability == APUS_RELIABLE;
	const char *unfinished = qos->durability >= APUS_TRANSIENT ? "not all samples stored"
								   : "not all samples sent";
	int rc = await_readers(p);

	if (rc == EXIT_DONE)
		rc = p->sample_count ? write_words(p) : write_stdin(p);
	/* In a declared KEEP_LAST history, an unregister may replace the value that the store is to keep. */
	if (rc == EXIT_DONE && p->values->endings.count)
		rc = wait_for(p, wait_stored, 0, unfinished);
	if (rc == EXIT_DONE)
		rc = write_endings(p);
	if (rc == EXIT_DONE)
		rc = wait_for(p, wait_stored, 0, unfinished);
	if (rc == EXIT_DONE && reliable && !p->values->stores_only)
		rc = wait_for(p, wait_acked, 0, "not all samples acknowledged");
	if (p->writer && losses_check_writer(p->writer) != EXIT_DONE && rc == EXIT_DONE)
		rc = EXIT_FAILED;
	if (rc == EXIT_DONE && apus_writer_matched(p->writer) == 0)
		note("%lld samples written, but no reader is matched; --wait-matched 1 waits for one",
		     (long long)p->written);
	else if (rc == EXIT_DONE)
		note("%lld samples written", (long long)p->written);
	if (rc == EXIT_DONE)
		linger(p);
	if (rc == EXIT_DONE && !p->is_stored)
		rc = losses_check_stored(p->session.participant, p->writer);
	return rc;
}

/* ---- setting up --------------------------------------------------------------------------------- */

/* Nothing written is to be lost between writer and reader unless somebody asks for less: a reliable
 * volatile writer keeps what is not acknowledged. Late joiners of a durable one get the last value. */
static void complete_qos(struct qos_words *words, const struct apus_qos *qos)
{
	if (!words->history_given && qos->reliability == APUS_RELIABLE &&
	    qos->durability == APUS_VOLATILE)
		words->qos.history = APUS_KEEP_ALL;
}

/* A line that is there already spares the readers a writer of the wrong type. */
static int read_ahead(struct publisher *p)
{
	enum lines_result got;
	char *line;

	if (p->values->count == 0 ||
	    poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, FIRST_LINE_MS) != 1)
		return EXIT_DONE;
	got = lines_next(&p->lines, &p->session, &line);
	if (got == LINES_STOPPED || got == LINES_FAILED)
		return got == LINES_STOPPED ? stopped(p) : EXIT_USAGE;
	if (got == LINES_END)
		return EXIT_DONE;
	p->first_line = line;
	return needs_offer(p, line) ? await_offer(p, line) : EXIT_DONE;
}

static int open_and_publish(struct publisher *p, struct qos_words *words)
{
	static struct session_options session;
	const struct values *v = p->values;
	const struct apus_qos actual = endpoint_overridden(&v->session, p->topic, true, words->qos);
	const bool awaits_offer = p->sample_count && needs_offer(p, p->samples[0]);
	/* With stdin, the members that the options name may be those of a reader's type. */
	const bool checks_later = is_unnamed(p) && !p->sample_count;
	int rc = awaits_offer ? EXIT_DONE : checks_later ? check_increment(p) : check_words(p);

	session = v->session;
	session.see_all = awaits_offer;
	if (rc == EXIT_DONE)
		rc = session_open(&p->session, &session, "apus pub");
	if (rc != EXIT_DONE)
		return rc;
	complete_qos(words, &actual);
	if (awaits_offer && (rc = await_offer(p, p->samples[0])) == EXIT_DONE)
		rc = check_words(p);
	if (checks_later)
		rc = read_ahead(p);
	if (rc == EXIT_DONE)
		rc = open_writer(p);
	if (rc == EXIT_DONE) {
		session_report(&p->session, &v->session);
		rc = publish(p, &actual);
	}
	session_close(&p->session);
	return rc;
}

static int check_and_run(struct publisher *p, const char *topic)
{
	static struct qos_words words;
	int rc = endpoint_check_topic(topic);

	if (rc == EXIT_DONE)
		rc = endpoint_qos(&p->values->session, topic, p->values->qos,
				  &p->values->partitions, true, &words);
	if (rc != EXIT_DONE)
		return rc;
	if (p->values->session.ros)
		ros_load_type(&p->values->msg_paths, p->values->type.name, "", &p->type);
	else
		p->type = endpoint_type(&p->values->type, true);
	if (!p->type)
		return EXIT_USAGE;
	p->topic = topic;
	p->words = &words;
	rc = set_type(p, p->type);
	if (rc == EXIT_DONE)
		rc = open_and_publish(p, &words);
	free(p->sample);
	free(p->arena.at);
	lines_fini(&p->lines);
	return rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values values = {
		.qos = "", .count = -1, .wait_matched = -1, .timeout_ns = 60 * NS_PER_SEC};
	struct publisher publisher = {.values = &values, .lines.fd = STDIN_FILENO};
	int word_count, rc;

	session_options_default(&values.session);
	rc = options_parse(command, argc, argv, &values, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (values.session.ros ? values.type.idl != NULL : values.msg_paths.count > 0)
		return complain("--ros takes its types from --msg-path, and others from --idl");
	if (values.stream && !*values.stream)
		return complain("--stream needs a name");
	if (values.number && !values.stream)
		return complain("--number %s: there is no --stream", values.number);
	if (values.session.ros && (values.stream || values.stores || values.stores_only))
		return complain("--ros does not go with --stream, --stores or --stores-only");
	if (word_count == 0)
		return complain("a topic is wanted: apus pub %s", command->words);
	/* A volatile ROS message that is written before discovery reaches nobody. */
	if (values.wait_matched < 0)
		values.wait_matched = values.session.ros && !strstr(values.qos, "transient");
	publisher.samples = argv + 1;
	publisher.sample_count = word_count - 1;
	return check_and_run(&publisher, argv[0]);
}

const struct command cmd_pub = {
	"pub",
	"TOPIC [OPTIONS] [JSON...]",
	"Write samples into a topic.",
	"Samples are JSON objects on the command line, else one a line on stdin.\n"
	"A member that is left out takes its default. Without --type and --idl, the type is the one that\n"
	"a reader of the topic offers, else that of another writer, else ShapeType.\n"
	"Ends when all are written and, if reliable, acknowledged by all matched readers.\n"
	"Fails if a reader dies or is given up before it has all samples, or if no store has\n"
	"its TRANSIENT or PERSISTENT samples in the end.\n"
	"1,000 different samples: apus pub Square --count 1000 --increment x \\\n"
	"  '{\"color\":\"RED\",\"x\":0,\"y\":0,\"shapesize\":30}'\n\n" ENDPOINT_QOS_HELP
	"The history of reliable volatile writers is keep_all unless given, else keep_last:1.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
