/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The positions of readers that resume; see durability.h.
 *
 * A position is "apus-position-1 TOPIC SINCE GUID:LAST:TIME ... end", where TOPIC is a hash of the name.
 * Each word says that the reader has taken a writer's numbers from 1 to LAST. Format 2 adds words
 * "GUID+FIRST-LAST" for further ranges. A position without those has format 1.
 */
#include "control/participant/durability/internal.h"

#include "base/error.h"
#include "base/shared/text.h"

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POSITION_HEAD "apus-position-"
#define POSITION_TAIL " end"
#define WORD_BYTES    80

/* FNV-1a. Saved positions depend on it. */
static int64_t topic_hash(const char *topic)
{
	uint32_t hash = 2166136261u;

	for (; *topic; topic++)
		hash = (hash ^ (uint8_t)*topic) * 16777619u;
	return hash;
}

/* ---- parsing ---- */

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

static bool take_range(const char **at, struct apus_feed_range *range)
{
	if (!take_text(at, " ") || strspn(*at, "0123456789abcdef") != 2 * sizeof(range->origin))
		return false;
	for (size_t i = 0; i < sizeof(range->origin); i++, *at += 2)
		range->origin.bytes[i] =
			(uint8_t)strtoul((char[]){(*at)[0], (*at)[1], 0}, NULL, 16);
	if (**at == '+')
		return take_number(at, "+", &range->first) && take_number(at, "-", &range->last);
	return take_number(at, ":", &range->last) && take_number(at, ":", &range->time_ns);
}

static int parse(const char *at, const char *topic, struct apus_dp_resume **start_out)
{
	int64_t format, hash = 0, since_ns = 0;
	bool is_good = take_number(&at, POSITION_HEAD, &format) && (format == 1 || format == 2) &&
		       take_number(&at, " ", &hash) && take_number(&at, " ", &since_ns);

	*start_out = apus_dp_start_create(since_ns);
	if (!*start_out)
		return APUS_ENOMEM;
	while (is_good && !take_text(&at, POSITION_TAIL)) {
		struct apus_feed_range range = {.first = 1};

		is_good = take_range(&at, &range) && apus_dp_start_add(*start_out, &range);
	}
	while (isspace((unsigned char)*at))
		at++;
	if (is_good && !*at && hash == topic_hash(topic))
		return 0;
	return apus_fail(
		APUS_EINVAL, "reader \"%s\": the position %s; start from a time instead", topic,
		is_good && !*at ? "belongs to another topic" : "is damaged, or of a newer Apus");
}

int apus_ctl_position_read(const struct apus_start *start, const char *topic,
			   struct apus_dp_resume **start_out)
{
	if (start->position && *start->position)
		return parse(start->position, topic, start_out);
	*start_out = apus_dp_start_create(start->time_ns ? start->time_ns : INT64_MIN);
	return *start_out ? 0 : APUS_ENOMEM;
}

/* ---- printing ---- */

struct printer {
	const char *topic;
	struct apus_text text;
	bool has_ranges;
};

static bool needs_shortening(const struct printer *p)
{
	return p->text.bytes >= APUS_POSITION_BYTES_MAX && apus_text_is_cut(&p->text);
}

static void print_head(void *printer, int64_t since_ns)
{
	struct printer *p = printer;
	char word[WORD_BYTES];

	snprintf(word, sizeof(word), POSITION_HEAD "1 %" PRId64 " %" PRId64, topic_hash(p->topic),
		 since_ns);
	apus_text_append(&p->text, word);
}

/* A further range that does not fit is left out, so its samples come again. */
static void print_range(void *printer, const struct apus_feed_range *range)
{
	struct printer *p = printer;
	/* A program with a buffer of that size may add a newline. */
	const size_t room = p->text.bytes
				    ? p->text.bytes - (p->text.bytes == APUS_POSITION_BYTES_MAX)
				    : SIZE_MAX;
	const bool is_further = range->first > 1;
	char word[WORD_BYTES];
	uint64_t guid[2];

	if (needs_shortening(p))
		return;
	memcpy(guid, &range->origin, sizeof(guid));
	snprintf(word, sizeof(word), " %016" PRIx64 "%016" PRIx64 "%c%" PRId64 "%c%" PRId64,
		 be64toh(guid[0]), be64toh(guid[1]), is_further ? '+' : ':',
		 is_further ? range->first : range->last, is_further ? '-' : ':',
		 is_further ? range->last : range->time_ns);
	if (is_further && p->text.length + strlen(word) + strlen(POSITION_TAIL) >= room)
		return;
	p->has_ranges |= is_further;
	apus_text_append(&p->text, word);
}

static void print(struct printer *p, struct apus_reader *reader, size_t origins_max)
{
	*p = (struct printer){reader->topic, apus_text_begin(p->text.at, p->text.bytes)};
	apus_dp_durable_position(reader, origins_max,
				 &(struct apus_dp_position_visitor){print_head, print_range, p});
	apus_text_append(&p->text, POSITION_TAIL);
}

/* ---- the public calls ---- */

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
	struct printer p = {.text = {text_out, bytes}};

	if (rc != 0)
		return rc;
	if (bytes && !text_out)
		return apus_fail_argument();
	print(&p, reader, SIZE_MAX);
	if (needs_shortening(&p))
		print(&p, reader, bytes / WORD_BYTES);
	if (bytes && p.text.length >= bytes)
		*text_out = '\0';
	else if (bytes && p.has_ranges)
		text_out[strlen(POSITION_HEAD)] = '2';
	return (int)p.text.length;
}

int apus_reader_resume_state(struct apus_reader *reader)
{
	struct apus_sample_identity first_left;
	int rc = check_reader(reader);

	if (rc != 0)
		return rc;
	rc = apus_dp_durable_resume_state(reader, &first_left);
	if (rc >= 0)
		return rc;
	if (apus_guid_is_stream(&first_left.guid))
		return apus_fail(
			rc,
			"reader \"%s\": its position has aged out of the store, and the first number left is %lld; start there, or run a store that still has the samples, and raise the store's --max-age or --max-size",
			reader->topic, (long long)first_left.seq);
	return apus_fail(
		rc,
		"reader \"%s\": its position has aged out of the store; run a store that still has the samples, or start from a later time or from the oldest sample, and raise the store's --max-age or --max-size",
		reader->topic);
}

int64_t apus_reader_first_left(struct apus_reader *reader)
{
	struct apus_sample_identity first_left;
	const int rc = check_reader(reader);

	if (rc != 0)
		return rc;
	(void)apus_dp_durable_resume_state(reader, &first_left);
	return first_left.seq;
}
