/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Enters in the ledger when a match ends and begins again, and when a HEARTBEAT takes a reader back. The matched status names only the last
 * endpoint of several, and comes late, so the linker passes the workers' changes through here.
 */
#include "dataplane/reader/internal.h"
#include "dataplane/writer/send/sender.h"
#include "tests/sim/checks/checks.h"

void __real_apus_dp_writer_adopt(struct apus_dp_writer *writer, struct apus_mono at);
void __real_apus_dp_reader_adopt(struct apus_dp_reader *reader, struct apus_mono at);
void __real_apus_dp_reader_heartbeat(struct apus_dp_reader_state *s,
				     const struct apus_wire_heartbeat *heartbeat,
				     struct apus_mono at);

static const struct item *find_item(enum kind kind, const struct apus_guid *guid)
{
	EACH (kind, item)
		if (apus_guid_compare(&record_of(item)->guid, guid) == 0)
			return item;
	return NULL;
}

/* Follows the identity of a match, which is 0 while there is none. */
static void follow(const struct item *w, const struct item *r, struct side *side, uint64_t id)
{
	struct pair *pair = pair_of(w, r);

	if (id == side->match_id || ledger->phase == ENDING)
		return;
	if (side->match_id) {
		check(MATCHES, is_gone(w) || is_gone(r) || may_expire(w, r), r,
		      "its match with writer %d has ended without a cause", w->idx);
		side->ends++;
	}
	side->match_id = id;
	if (!side->has_begun)
		side->begun_index = record_of(w)->begun;
	side->has_begun = true;
	if (!side->ends)
		return;
	side->first_index = id ? record_of(w)->begun : NEVER;
	pair->resumed_count = 0;
	if (side != &pair->at_reader)
		return;
	/* A reliable reader continues where it was, unless it gets a history of last values. */
	pair->rewinds += id && (!r->reliable || (r->durable && (w->depth || r->depth)));
	EACH_OF (w->parent, WRITER, standby)
		if (w->exclusive && standby != w && standby->strength <= w->strength)
			pair_of(standby, r)->failover_index = record_of(standby)->begun;
}

static void follow_writer(struct apus_dp_writer *writer)
{
	const struct item *w = find_item(WRITER, &writer->config.guid);

	if (!w)
		return;
	EACH_OF (w->parent, READER, r) {
		const struct apus_dp_writer_state *s =
			apus_dp_writer_find_state(writer, &record_of(r)->guid);

		follow(w, r, &pair_of(w, r)->at_writer, s ? s->match_id : 0);
	}
}

static void follow_reader(struct apus_dp_reader *reader)
{
	const struct item *r = find_item(READER, &reader->config.guid);

	if (!r)
		return;
	EACH_OF (r->parent, WRITER, w) {
		uint64_t id = 0;

		APUS_DP_EACH_WRITER (s, reader)
			if (apus_guid_compare(&s->guid, &record_of(w)->guid) == 0)
				id = s->match_id;
		follow(w, r, &pair_of(w, r)->at_reader, id);
	}
}

/* A match may have begun before the ledger had the GUIDs, so each wrapper looks before the change too. */
void __wrap_apus_dp_writer_adopt(struct apus_dp_writer *writer, struct apus_mono at)
{
	follow_writer(writer);
	__real_apus_dp_writer_adopt(writer, at);
	follow_writer(writer);
}

void __wrap_apus_dp_reader_adopt(struct apus_dp_reader *reader, struct apus_mono at)
{
	follow_reader(reader);
	__real_apus_dp_reader_adopt(reader, at);
	follow_reader(reader);
}

void __wrap_apus_dp_reader_heartbeat(struct apus_dp_reader_state *s,
				     const struct apus_wire_heartbeat *heartbeat,
				     struct apus_mono at)
{
	const apus_seq next = s->net.window.next;
	const struct item *w, *r;

	__real_apus_dp_reader_heartbeat(s, heartbeat, at);
	if (s->net.window.next >= next)
		return;
	w = find_item(WRITER, &s->guid);
	r = find_item(READER, &s->reader->config.guid);
	if (w && r && uses_multicast(w))
		pair_of(w, r)->denied += next - s->net.window.next;
}
