/* SPDX-License-Identifier: Apache-2.0 */
/* The warning for a writer without a durability service; see durability.h. */
#include "control/participant/builtin/durability.h"

#include "base/log.h"

#include <apus/observe.h>

#include <string.h>

/* Long enough to discover a store even if the first announcements are lost. */
#define PATIENCE_NS (2 * APUS_NS_PER_SEC)

static bool needs_store(const struct apus_writer *w)
{
	return w->endpoint->record->qos.durability >= APUS_TRANSIENT;
}

static bool knows_store(const struct apus_participant *p)
{
	const struct apus_ctl_participant *other = NULL;

	while ((other = apus_ctl_graph_next_participant(p->graph, other)))
		if (strncmp(other->record.name, APUS_STORE_NAME, strlen(APUS_STORE_NAME)) == 0)
			return true;
	return false;
}

void apus_ctl_durability_expect(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->store_search_due.ns)
		return;
	p->store_search_due = apus_mono_add(apus_mono_now(), PATIENCE_NS);
	apus_dp_worker_wake(p->control);
}

void apus_ctl_durability_check(struct apus_participant *p, const struct apus_writer *w)
{
	if (!needs_store(w) || p->store_warned || knows_store(p))
		return;
	apus_warn_once(&p->store_warned,
		       "writer \"%s\" is %s but finds no store, so its samples end with it; "
		       "run `apus store --db FILE` in this domain",
		       w->topic,
		       w->endpoint->record->qos.durability == APUS_TRANSIENT ? "TRANSIENT"
									     : "PERSISTENT");
}

struct apus_mono apus_ctl_durability_poll(struct apus_participant *p, struct apus_mono now)
{
	if (p->store_search_due.ns && !apus_mono_before(now, p->store_search_due)) {
		p->store_search_due.ns = 0;
		for (const struct apus_writer *w = p->writers; w; w = w->next)
			apus_ctl_durability_check(p, w);
	}
	return p->store_search_due.ns ? p->store_search_due : (struct apus_mono){INT64_MAX};
}
