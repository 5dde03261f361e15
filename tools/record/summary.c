/* SPDX-License-Identifier: Apache-2.0 */
/* What `apus record` has recorded and missed; see summary.h. */
#include "tools/record/summary.h"

#include <inttypes.h>

#include "toolkit/common/display.h"
#include "toolkit/common/ros.h"
#include "toolkit/json/emit.h"

struct summary_topic {
	struct summary_topic *next;
	uint64_t recorded, bytes, unstored, before_match;
	char name[];
};

/* Where a topic is in the list, or belongs. */
static struct summary_topic **link_to(struct record_summary *s, const char *topic)
{
	struct summary_topic **link = &s->topics;

	while (*link && strcmp((*link)->name, topic) < 0)
		link = &(*link)->next;
	return link;
}

bool record_summary_add_topic(struct record_summary *s, const char *topic)
{
	struct summary_topic **link = link_to(s, topic), *t;

	if ((*link && strcmp((*link)->name, topic) == 0) ||
	    !(t = calloc(1, sizeof(*t) + strlen(topic) + 1)))
		return false;
	memcpy(t->name, topic, strlen(topic) + 1);
	t->next = *link;
	*link = t;
	return true;
}

void record_summary_add_source(struct record_summary *s, const struct source *source,
			       struct archive_tally tally)
{
	const char *topic = source->publication.topic;
	struct summary_topic *t;

	record_summary_add_topic(s, topic);
	t = *link_to(s, topic);
	if (!t || strcmp(t->name, topic) != 0 || tally.offered == 0)
		return;
	t->recorded += tally.stored;
	t->bytes += tally.bytes;
	t->unstored += tally.offered - tally.stored;
	/* Under a filter, a gap says nothing. */
	if (!s->has_filter && !source->former_home)
		t->before_match += (uint64_t)source->first_seq - 1;
}

static void print_topic(const struct record_summary *s, const struct summary_topic *t,
			struct tap_losses losses)
{
	const char *name = s->ros ? ros_topic_of(t->name) : t->name;
	const uint64_t missed = losses.reader.lost + t->unstored;

	if (!s->json) {
		printf("%s: %" PRIu64 " recorded (%s), %" PRIu64 " missed", shown(name),
		       t->recorded, shown_bytes(t->bytes), missed);
		if (t->before_match)
			printf("; %" PRIu64 " were written before the match", t->before_match);
		puts(losses.unsubscribed ? "; the subscription failed" : "");
		return;
	}
	emit_object(nullptr);
	emit_text("topic", name);
	emit_uint("recorded", t->recorded);
	emit_uint("bytes", t->bytes);
	emit_uint("missed", missed);
	emit_uint("before_match", t->before_match);
	emit_bool("subscribed", !losses.unsubscribed);
	emit_close();
}

static void print_text_end(const struct record_summary *s, struct archive_totals totals)
{
	printf("%s%s in %" PRIu64 " file%s",
	       s->topics ? "" : "no writer of a selected topic was found; ",
	       shown_bytes(totals.file_bytes), totals.parts, totals.parts == 1 ? "" : "s");
	if (totals.deleted_parts)
		printf("; the bounds have deleted %" PRIu64 ", which leaves %s",
		       totals.deleted_parts, shown_bytes(totals.disk_bytes));
	if (totals.incidents)
		printf("; %" PRIu64 " incident%s", totals.incidents,
		       totals.incidents == 1 ? "" : "s");
	putchar('\n');
}

static void print_json_end(const struct topics *patterns, struct archive_totals totals)
{
	emit_close();
	emit_array("unseen");
	for (size_t i = 0; i < patterns->count; i++)
		if (!patterns->patterns[i].has_fitted)
			emit_text(nullptr, patterns->patterns[i].text);
	emit_close();
	emit_uint("files", totals.parts);
	emit_uint("file_bytes", totals.file_bytes);
	emit_uint("deleted_files", totals.deleted_parts);
	emit_uint("incidents", totals.incidents);
	emit_end();
}

void record_summary_print(const struct record_summary *s, struct tap *tap,
			  const struct topics *patterns, struct archive_totals totals)
{
	if (s->json) {
		emit_begin(stdout);
		emit_array("topics");
	}
	for (const struct summary_topic *t = s->topics; t; t = t->next)
		print_topic(s, t, tap_losses(tap, t->name));
	if (s->json)
		print_json_end(patterns, totals);
	else
		print_text_end(s, totals);
	fflush(stdout);
}

void record_summary_fini(struct record_summary *s)
{
	for (struct summary_topic *t = s->topics; t; t = s->topics) {
		s->topics = t->next;
		free(t);
	}
}
