/* SPDX-License-Identifier: Apache-2.0 */
/* The last line of a command that has lost samples; see losses.h. */
#include "toolkit/common/losses.h"

#include <inttypes.h>
#include <string.h>

#include <apus/log.h>
#include <apus/observe.h>
#include <apus/status.h>

#include "toolkit/common/qos_words.h"
#include "toolkit/common/terminal.h"

/* Longer than a new writer searches for a store. */
#define SEARCH_NS (7 * APUS_SECOND_NS)

/* Where the counters of some names are summed. A row without a name ends a table. */
struct wanted {
	const char *name;
	uint64_t *sum;
};

static void collect(const struct apus_stat *stat, void *table)
{
	for (const struct wanted *w = table; w->name; w++)
		if (strcmp(stat->name, w->name) == 0)
			*w->sum += stat->value;
}

struct reader_losses losses_of_reader(struct apus_reader *reader, bool is_reliable)
{
	struct reader_losses l = {.is_reliable = is_reliable};
	struct wanted table[] = {{"reader.too_large", &l.too_large},
				 {"reader.refused.instances", &l.no_instance},
				 {"reader.lost.malformed", &l.malformed},
				 {"reader.replaced", &l.replaced},
				 {"reader.refused.samples", &l.no_room},
				 {"reader.refused.per_instance", &l.no_room},
				 {"reader.refused.slots", &l.no_room},
				 {NULL, NULL}};
	struct apus_lost_status lost = {0};

	apus_visit_reader_stats(reader, collect, table);
	apus_reader_lost_status(reader, NULL, &lost);
	l.total = lost.total;
	if (is_reliable)
		l.no_room = 0; /* the writer has sent those again */
	return l;
}

static const char *remedy_on_the_way(const struct reader_losses *l)
{
	if (!l->is_reliable)
		return "they did not reach this best-effort reader; use --qos reliability=reliable";
	if (l->is_durable)
		return "no writer or store could supply them; see the warnings above, or else give "
		       "the writer history=keep_all and let it wait for acknowledgements";
	return "a writer replaced them, gave them up, ended or was cut off for a lease; give it "
	       "history=keep_all, and let it wait for acknowledgements (it does not wait for "
	       "--never-block)";
}

static const char *remedy(const struct reader_losses *l)
{
	const uint64_t known = l->too_large + l->no_instance + l->replaced + l->no_room;
	const struct {
		uint64_t count;
		const char *text;
	} causes[] = {
		{l->total > known ? l->total - known : 0, remedy_on_the_way(l)},
		{l->no_room, "they came faster than they were taken; use --qos "
			     "reliability=reliable, or raise max_samples and "
			     "max_samples_per_instance"},
		{l->replaced, "newer samples replaced them; use --qos history=keep_all"},
		{l->too_large, "they were too large; raise max_sample_bytes with --qos"},
		{l->no_instance, "there were too many instances; raise max_instances with --qos"},
	};
	size_t worst = 0;

	for (size_t i = 1; i < sizeof(causes) / sizeof(causes[0]); i++)
		if (causes[i].count > causes[worst].count)
			worst = i;
	return causes[worst].text;
}

void losses_report(const struct reader_losses *l)
{
	if (l->total == 0)
		return;
	apus_log_flush();
	/* The command has stopped taking, so further drops are no news. */
	apus_set_log_handler(NULL, NULL, APUS_LOG_ERROR);
	complain("%" PRIu64 " samples were lost: %s", l->total, remedy(l));
}

int losses_check_writer(struct apus_writer *writer)
{
	uint64_t written = 0, first_missed = 0, given_up = 0;
	struct wanted table[] = {{"writer.written", &written},
				 {"writer.first_missed", &first_missed},
				 {"writer.demoted_lost", &given_up},
				 {NULL, NULL}};

	apus_visit_writer_stats(writer, collect, table);
	apus_log_flush();
	if (first_missed > 0 && first_missed <= written)
		return complain_failed(
			"topic %s: a reliable reader died, or was cut off, and has not acknowledged "
			"the last %" PRIu64 " of %" PRIu64
			" samples; write them again, unless it has returned and has them, or a store does",
			apus_writer_topic(writer), written - first_missed + 1, written);
	if (given_up > 0)
		return complain_failed("topic %s: %" PRIu64
				       " samples were dropped for an unresponsive reader; raise "
				       "demote.after, or leave it unset",
				       apus_writer_topic(writer), given_up);
	return EXIT_DONE;
}

static bool find_store(const struct apus_participant_info *p, void *is_found)
{
	*(bool *)is_found |= strncmp(p->name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0;
	return true;
}

int losses_check_stored(struct apus_participant *participant, struct apus_writer *writer)
{
	const char *partitions[QOS_PARTITIONS_MAX];
	uint64_t written = 0;
	struct wanted table[] = {{"writer.written", &written}, {NULL, NULL}};
	bool has_store = false;
	struct apus_qos qos;
	int rc;

	apus_visit_writer_stats(writer, collect, table);
	if (!written || apus_writer_qos(writer, &qos, partitions, QOS_PARTITIONS_MAX) != 0 ||
	    qos.durability < APUS_TRANSIENT)
		return EXIT_DONE;
	/* No store confirms best-effort samples. */
	if (qos.reliability != APUS_RELIABLE && apus_writer_matched(writer))
		apus_visit_participants(participant, find_store, &has_store);
	rc = has_store ? 0 : apus_writer_wait_stored(writer, SEARCH_NS);
	apus_log_flush();
	return rc == 0 ? EXIT_DONE
		       : complain_failed("the samples are not stored: %s", apus_last_error(rc));
}
