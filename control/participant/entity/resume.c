/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readers that resume: their positions, and the requests that they announce to stores.
 *
 * A position is "apus-position-1 TOPIC SINCE GUID:SEQ:TIME ... end", where TOPIC is a hash of the name.
 * A request is GROUP_DATA: 16 bytes that mark it, its number, 1 if it is open, SINCE, and a GUID and a
 * sequence number for each recent writer. Its numbers have 8 bytes, little-endian.
 * An ordinary reader asks for the holes of its streams in the same form, under a mark that 0.3 ignores.
 */
#include "control/participant/entity/entities.h"
#include "control/participant/entity/resume.h"

#include "base/error.h"
#include "control/participant/entity/check.h"
#include "control/participant/entity/reader_kind.h"
#include "control/participant/builtin/historical.h"
#include "dataplane/reader/durable/resume.h"
#include "wire/discovery/form.h"

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POSITION_HEAD "apus-position-1 "
#define POSITION_TAIL " end"
#define WORD_BYTES    80
#define RETRY_NS      (100 * APUS_NS_PER_MS)

_Static_assert(APUS_DP_RESUME_WRITERS * 75 + WORD_BYTES < APUS_POSITION_BYTES_MAX,
	       "the longest fits");

/* ---- requests ---- */

static const char request_mark[16] = "apus.resume=1;", repair_mark[16] = APUS_WIRE_REPAIR_MARK;

struct request {
	char mark[sizeof(request_mark)];
	uint64_t number, is_open, since_ns;
	struct {
		struct apus_guid guid;
		uint64_t seq;
	} last[APUS_FEED_REQUEST_WRITERS];
};

static struct apus_bytes encode_request(const struct apus_dp_resume *p, bool resumes,
					struct request *out)
{
	uint32_t count = 0;

	memcpy(out->mark, resumes ? request_mark : repair_mark, sizeof(request_mark));
	out->number = htole64(p->request);
	out->is_open = htole64(p->is_open);
	out->since_ns = htole64((uint64_t)(resumes ? p->since_ns : INT64_MAX));
	for (uint32_t i = p->count; p->is_open && i > 0 && count < APUS_FEED_REQUEST_WRITERS; i--) {
		if (p->writers[i - 1].last == 0 && (resumes || !p->reader->config.transient_local))
			continue;
		out->last[count].guid = p->writers[i - 1].guid;
		out->last[count++].seq = htole64((uint64_t)p->writers[i - 1].last);
	}
	return (struct apus_bytes){out, (uint32_t)((char *)(out->last + count) - (char *)out)};
}

bool apus_feed_request_read(struct apus_bytes data, struct apus_feed_request *request_out)
{
	const size_t head_bytes = offsetof(struct request, last);
	struct request in;

	if (!request_out || data.bytes < head_bytes || data.bytes > sizeof(in) ||
	    (memcmp(data.data, request_mark, sizeof(request_mark)) != 0 &&
	     memcmp(data.data, repair_mark, sizeof(repair_mark)) != 0))
		return false;
	memcpy(&in, data.data, data.bytes);
	request_out->number = (uint32_t)le64toh(in.number);
	request_out->is_open = in.is_open != 0;
	request_out->time_ns = (int64_t)le64toh(in.since_ns);
	request_out->count = (uint32_t)((data.bytes - head_bytes) / sizeof(in.last[0]));
	for (uint32_t i = 0; i < request_out->count; i++)
		request_out->last[i] = (struct apus_sample_identity){
			in.last[i].guid, (int64_t)le64toh(in.last[i].seq)};
	return true;
}

static void on_request(void *user)
{
	struct apus_participant *p = user;

	/* Release: pairs with the acquire in apus_ctl_resume_poll(). */
	atomic_store_explicit(&p->entities->has_new_request, true, memory_order_release);
	apus_dp_worker_wake(p->control);
}

void apus_ctl_resume_set_up(struct apus_reader *reader, const struct apus_ctl_reader_kind *kind)
{
	struct apus_dp_reader *r = reader->dp;

	r->durable.announce = on_request;
	r->durable.user = reader->participant;
	r->durable.runs.progress_at = apus_mono_now();
	r->durable.is_recorder = kind->is_recorder;
	r->durable.resumes = r->durable.counts_holes = kind->resume != NULL;
	r->durable.may_request = kind->resume || (r->config.reliable &&
						  !(kind->data && kind->data->group_data.bytes));
	r->durable.awaits_owner = kind->watch && !kind->resume && !kind->keeps_last_values &&
				  r->config.inbox.exclusive && r->config.reliable &&
				  r->config.transient_local && !r->config.inbox.coherent;
	if (!kind->resume)
		return;
	r->durable.resume = *kind->resume;
	r->durable.resume->reader = r;
	*kind->resume = NULL;
}

/* True if the application has set the GROUP_DATA since it created the reader. */
static bool has_own_group_data(const struct apus_reader *r)
{
	const struct apus_bytes data =
		apus_wire_endpoint_record_data(r->endpoint->record).group_data;
	struct apus_feed_request request;

	return !r->resumes && data.bytes && !apus_feed_request_read(data, &request);
}

static bool announce(struct apus_reader *r)
{
	struct apus_sample_identity conflict = {0};
	struct request request;
	struct apus_bytes data = {0};
	struct apus_dp_resume *p;
	bool is_holding;

	apus_dp_worker_take_turn(r->worker);
	p = r->dp->durable.resume;
	is_holding = r->dp->durable.runs.is_holding;
	if (p) {
		if (!p->is_announced && !has_own_group_data(r))
			data = encode_request(p, r->resumes, &request);
		p->is_announced = true;
		conflict = p->conflict;
		p->conflict.seq = 0;
	}
	apus_dp_worker_end_turn(r->worker);
	if (is_holding)
		apus_ctl_historical_answered(r, NULL);
	if (conflict.seq)
		apus_ctl_question_send(r->participant,
				       &(struct apus_ctl_question){r->endpoint->guid, conflict.guid,
								   APUS_CTL_HAS_CONFLICT,
								   .value = conflict.seq});
	if (!data.bytes || apus_ctl_reader_set_group_data(r, data) == 0)
		return !is_holding || r->historical;
	apus_dp_worker_take_turn(r->worker);
	p->is_announced = false;
	apus_dp_worker_end_turn(r->worker);
	return false;
}

struct apus_mono apus_ctl_resume_poll(struct apus_participant *p, struct apus_mono now)
{
	bool is_done = true;

	/* Acquire: pairs with the release in on_request(). */
	if (atomic_exchange_explicit(&p->entities->has_new_request, false, memory_order_acquire))
		for (struct apus_reader *r = p->readers; r; r = r->next)
			is_done &= announce(r);
	if (is_done)
		return (struct apus_mono){INT64_MAX};
	/* Relaxed: for this thread's next call. */
	atomic_store_explicit(&p->entities->has_new_request, true, memory_order_relaxed);
	return apus_mono_add(now, RETRY_NS);
}

/* ---- positions ---- */

/* FNV-1a. Saved positions depend on it. */
static int64_t topic_hash(const char *topic)
{
	uint32_t hash = 2166136261u;

	for (; *topic; topic++)
		hash = (hash ^ (uint8_t)*topic) * 16777619u;
	return hash;
}

/* Each take function moves `*at` behind what it has read. */
static bool take_text(const char **at, const char *text)
{
	if (strncmp(*at, text, strlen(text)) != 0)
		return false;
	*at += strlen(text);
	return true;
}

static bool take_number(const char **at, const char *before, int64_t *number_out)
{
	char *end;

	if (!take_text(at, before))
		return false;
	errno = 0;
	*number_out = strtoll(*at, &end, 10);
	if (errno || end == *at)
		return false;
	*at = end;
	return true;
}

static bool take_writer(const char **at, struct apus_dp_resume_writer *w)
{
	if (!take_text(at, " ") || strspn(*at, "0123456789abcdef") != 2 * sizeof(w->guid))
		return false;
	for (size_t i = 0; i < sizeof(w->guid); i++, *at += 2)
		w->guid.bytes[i] = (uint8_t)strtoul((char[]){(*at)[0], (*at)[1], 0}, NULL, 16);
	return take_number(at, ":", &w->last) && take_number(at, ":", &w->time_ns) && w->last > 0 &&
	       w->last <= APUS_DP_SEQ_MAX;
}

static int parse_position(const char *at, const char *topic, struct apus_dp_resume *p)
{
	int64_t hash = 0;
	bool is_good =
		take_number(&at, POSITION_HEAD, &hash) && take_number(&at, " ", &p->since_ns);

	while (is_good && !take_text(&at, POSITION_TAIL))
		is_good = p->count < APUS_DP_RESUME_WRITERS &&
			  take_writer(&at, &p->writers[p->count++]);
	while (isspace((unsigned char)*at))
		at++;
	if (is_good && !*at && hash == topic_hash(topic))
		return 0;
	return apus_fail(
		APUS_EINVAL, "reader \"%s\": the position %s; start from a time instead", topic,
		is_good && !*at ? "belongs to another topic" : "is damaged, or of a newer Apus");
}

static size_t append(char *text, size_t bytes, size_t length, const char *word)
{
	const size_t more = strlen(word);

	if (length + more < bytes)
		memcpy(text + length, word, more + 1);
	return length + more;
}

static size_t print_position(const struct apus_dp_resume *p, const char *topic, char *text,
			     size_t bytes)
{
	char word[WORD_BYTES];
	size_t length;

	/* Only a reader that has not begun yet may start at whatever is the oldest sample. */
	snprintf(word, sizeof(word), POSITION_HEAD "%" PRId64 " %" PRId64, topic_hash(topic),
		 p->since_ns + (p->since_ns == INT64_MIN && !p->starts_anywhere));
	length = append(text, bytes, 0, word);
	for (const struct apus_dp_resume_writer *w = p->writers; w < p->writers + p->count; w++) {
		uint64_t guid[2];

		if (w->taken == 0)
			continue;
		memcpy(guid, &w->guid, sizeof(guid));
		snprintf(word, sizeof(word), " %016" PRIx64 "%016" PRIx64 ":%" PRId64 ":%" PRId64,
			 be64toh(guid[0]), be64toh(guid[1]), w->taken, w->time_ns);
		length = append(text, bytes, length, word);
	}
	return append(text, bytes, length, POSITION_TAIL);
}

/* ---- the public calls ---- */

/* What the options lack, or NULL. */
static const char *lacks_for_resuming(const struct apus_endpoint_options *o)
{
	const struct apus_qos *qos = o->qos;

	if (!qos || qos->reliability != APUS_RELIABLE || qos->history != APUS_KEEP_ALL ||
	    qos->durability < APUS_TRANSIENT)
		return "be TRANSIENT or PERSISTENT, reliable and KEEP_ALL";
	if (qos->destination_order == APUS_BY_SOURCE)
		return "take samples in the order of their reception";
	return qos->coherent_access || o->subscriber ? "have no coherent access and no subscriber"
						     : NULL;
}

int apus_ctl_reader_create_resuming(struct apus_participant *participant,
				    const struct apus_endpoint_options *options,
				    struct apus_ctl_reader_kind kind,
				    struct apus_reader **reader_out)
{
	const struct apus_start *start = kind.start;
	struct apus_dp_resume *p;
	struct apus_endpoint_data all = kind.data ? *kind.data : (struct apus_endpoint_data){0};
	struct request request;
	const char *lack;
	int rc;

	if (!start)
		return apus_ctl_reader_create(participant, options, kind, reader_out);
	rc = apus_ctl_check_reader(participant, options, reader_out);
	if (rc != 0)
		return rc;
	lack = lacks_for_resuming(options);
	if (lack)
		return apus_fail(APUS_EQOS, "reader \"%s\": to resume, it must %s", options->topic,
				 lack);
	p = apus_dp_resume_new(APUS_DP_RESUME_WRITERS);
	if (!p)
		return APUS_ENOMEM;
	p->request = 1;
	p->is_open = true;
	p->since_ns = start->time_ns ? start->time_ns : INT64_MIN;
	if (start->position && *start->position)
		rc = parse_position(start->position, options->topic, p);
	p->starts_anywhere = p->since_ns == INT64_MIN;
	all.group_data = encode_request(p, true, &request);
	kind.data = &all;
	kind.resume = &p;
	if (rc == 0)
		rc = apus_ctl_reader_create(participant, options, kind, reader_out);
	apus_dp_resume_free(p);
	return rc;
}

static int check_reader(const struct apus_reader *reader)
{
	if (!reader)
		return apus_fail(APUS_EINVAL, "the reader is NULL");
	if (!apus_dp_alive(reader->fork_count))
		return APUS_ECLOSED;
	if (reader->resumes)
		return 0;
	return apus_fail(APUS_EINVAL,
			 "reader \"%s\" does not resume; create it with the option `resume`",
			 reader->topic);
}

int apus_reader_position(struct apus_reader *reader, char *text_out, size_t bytes)
{
	const int rc = check_reader(reader);
	size_t length;

	if (rc != 0)
		return rc;
	if (bytes && !text_out)
		return apus_fail_argument();
	apus_dp_reader_turn(reader);
	apus_dp_resume_find_taken(reader->dp->durable.resume);
	length = print_position(reader->dp->durable.resume, reader->topic, text_out, bytes);
	apus_dp_worker_end_turn(reader->worker);
	if (bytes && length >= bytes)
		*text_out = '\0';
	return (int)length;
}

int apus_reader_resume_state(struct apus_reader *reader)
{
	int rc = check_reader(reader);
	const struct apus_dp_resume *p;

	if (rc != 0)
		return rc;
	apus_dp_reader_turn(reader);
	p = reader->dp->durable.resume;
	rc = p->has_aged_out ? APUS_ELOST : (int)apus_dp_resume_state(p);
	apus_dp_worker_end_turn(reader->worker);
	if (rc >= 0)
		return rc;
	return apus_fail(
		rc,
		"reader \"%s\": its position has aged out of the store; start from a later time or from the oldest sample, and raise the store's --max-age or --max-size",
		reader->topic);
}
