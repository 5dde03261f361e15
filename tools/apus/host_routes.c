/* SPDX-License-Identifier: Apache-2.0 */
/* What the counters of the host's participants say about their matches; see host_routes.h. */
#include "tools/apus/host_routes.h"

#include <string.h>

/* A stopped process does not hold a listing up for longer. */
#define ASK_NS INT64_C(500000000)

#define PREFIX_BYTES 12

void host_routes_ask(struct host_routes *table, const char *directory)
{
	const struct survey_scope scope = {.directory = *directory ? directory : NULL,
					   .timeout_ns = ASK_NS};

	(void)survey_take(&scope, &table->subjects);
}

void host_routes_fini(struct host_routes *table)
{
	survey_free(table->subjects);
	table->subjects = NULL;
}

/* The enum apus_shm_reason that the participant of `own` gives. APUS_SHM_POSSIBLE: the match has no route. -1: unknown. */
static int reason_of(const struct host_routes *table, const struct apus_guid *own,
		     const struct apus_guid *other)
{
	const struct subject *s = survey_owner(table->subjects, own);

	if (!s || !row_find(&s->rows->row, "shm.match_ends"))
		return -1;
	for (const struct survey_row *r = s->rows; r; r = r->next) {
		if (!r->endpoint || memcmp(&r->row.guid, other, sizeof(*other)) != 0 ||
		    memcmp(&r->endpoint->row.guid, own, sizeof(*own)) != 0)
			continue;
		if (row_find(&r->row, "match.shm_bytes"))
			return APUS_SHM_USED;
		if (row_find(&r->row, "match.shm_fallback"))
			return (int)row_value(&r->row, "match.shm_fallback");
	}
	return row_value(&s->rows->row, "stats.unshown_matches") ? -1 : APUS_SHM_POSSIBLE;
}

const char *host_routes_text(const struct host_routes *table, const struct apus_guid *writer,
			     const struct apus_guid *reader, int announced)
{
	const int told[] = {reason_of(table, writer, reader), reason_of(table, reader, writer)};
	int reason = announced;

	for (int i = 1; i >= 0; i--)
		if (told[i] >= 0 && told[i] != APUS_SHM_POSSIBLE)
			reason = told[i];
	if (reason == APUS_SHM_USED)
		return "used, instead of these addresses";
	if (reason != APUS_SHM_POSSIBLE)
		return apus_shm_reason_text(reason);
	if (told[0] < 0 && told[1] < 0)
		return "possible, but neither side reports it in our stats.directory";
	return memcmp(writer, reader, PREFIX_BYTES) == 0
		       ? "not needed within one participant"
		       : "idle; the first write or wait sets it up";
}
