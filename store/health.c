/* SPDX-License-Identifier: Apache-2.0 */
/* What an operator needs to know about a running store; see store.h. */
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/replication/mirror.h"

#define REPORT_NS (100 * NS_PER_MS)
/* The audit reads about 5 MB a second, in steps that delay a commit by well under a millisecond. */
#define AUDIT_BYTES    (256 << 10)
#define AUDIT_STEP_NS  (50 * NS_PER_MS)
#define AUDIT_PAUSE_NS (86400000 * NS_PER_MS)
/* The contact with other stores is noted twice a second, and saved at least this often. */
#define SAVE_NS          (60000 * NS_PER_MS)
#define PARTITION_MIN_NS (1500 * NS_PER_MS)
/* The first store that a returning one meets may have been away too, so later ones are asked for this long. */
#define RETURN_NS (600000 * NS_PER_MS)

/* ---- absences ---- */

/* Whether the stores have long been partitioned. For a new file, the time counts from its start. */
static bool was_partitioned(const struct store *store)
{
	const struct database *d = &store->database;
	const bool is_new = !d->file.met_ns && !store->started_id;
	const int64_t partitioned_ns =
		wall_now_ns() - (is_new ? store->started_wall_ns : d->file.met_ns);

	return partitioned_ns > PARTITION_MIN_NS && partitioned_ns > d->retention.disposed_ns / 2;
}

void health_note_contact(struct store *store)
{
	struct database *d = &store->database;

	/* Only health_compare_disposes() ends a long absence. An empty file has missed nothing. */
	if (mirror_state(store).peer_count && (!d->last_id || !was_partitioned(store)))
		d->file.met_ns = wall_now_ns();
	if (llabs(d->file.met_ns - store->health.saved_wall_ns) < SAVE_NS)
		return;
	store->health.saved_wall_ns = d->file.met_ns;
	database_save_file(d);
}

bool health_compare_disposes(struct store *store, int64_t forgotten_wall_ns)
{
	struct database *d = &store->database;
	struct health *h = &store->health;

	if (was_partitioned(store)) {
		h->parted_wall_ns = d->file.met_ns;
		h->back_wall_ns = wall_now_ns();
	}
	d->file.met_ns = wall_now_ns();
	return d->file.met_ns - h->back_wall_ns <= RETURN_NS &&
	       forgotten_wall_ns > h->parted_wall_ns &&
	       database_has_value_before(d, forgotten_wall_ns);
}

void health_warn_of_disposes(struct store *store)
{
	struct health *h = &store->health;

	if (h->warned_wall_ns == h->back_wall_ns)
		return;
	complain(
		"warning: %s and another store have been out of contact for longer than --keep-disposed, so "
		"either may serve instances that have been disposed of; keep both files, and dispose "
		"of those instances again",
		store->database.path);
	h->warned_wall_ns = h->back_wall_ns;
	h->differences++;
}

static void doubt_version(struct store *store, struct topic_version *version, int64_t time_ns)
{
	const bool has_warned = version->missed_time_ns;

	if (time_ns <= version->missed_time_ns ||
	    !database_begins_before(&store->database, version, time_ns))
		return;
	version->missed_time_ns = time_ns;
	doubts_raise_before(store, version, time_ns);
	if (has_warned)
		return;
	complain(
		"warning: %s has missed samples of topic %s that another store has removed, so it may serve "
		"values that those have replaced or ended; check the quiet instances, and give all stores the same --max-age",
		store->database.path, shown(version->publication.topic));
	store->health.differences++;
}

void health_note_removals(struct store *store, struct topic_version *version, int64_t time_ns)
{
	for (struct topic_version *s = version->first_of_topic; s; s = s->next_of_topic)
		if (s == version || database_reaches(version, s, REACH_SHARED))
			doubt_version(store, s, time_ns);
}

/* ---- reports ---- */

static void report(struct store *store)
{
	const struct mirror_state state = mirror_state(store);
	const bool is_caught_up = session_now_ns() >= store->mature_ns && !state.is_behind;
	const uint64_t counters[] = {
		[APUS_STORE_CAUGHT_UP] = is_caught_up,
		[APUS_STORE_PEERS] = state.peer_count,
		[APUS_STORE_DAMAGED] = store->database.damages,
		[APUS_STORE_DIFFERENCES] = store->health.differences,
		[APUS_STORE_WAL_BYTES] = store->database.wal_bytes,
	};

	for (unsigned i = 0; i < sizeof(counters) / sizeof(counters[0]); i++)
		apus_store_set_counter(store->participant, i, counters[i]);
	store->health.caught_up_peers = is_caught_up ? state.peer_count : 0;
}

int64_t health_poll(struct store *store)
{
	const int64_t now_ns = session_now_ns();
	struct health *h = &store->health;

	if (now_ns >= h->audit_ns) {
		const bool is_done = database_audit(&store->database, &h->audit, AUDIT_BYTES);

		h->audit_ns = now_ns + (is_done ? AUDIT_PAUSE_NS : AUDIT_STEP_NS);
		if (is_done)
			h->audit = (struct audit){0};
	}
	if (now_ns >= h->report_ns) {
		h->report_ns = now_ns + REPORT_NS;
		report(store);
	}
	return store->database.damaged_id || store->database.failed ? 0 : h->audit_ns;
}
