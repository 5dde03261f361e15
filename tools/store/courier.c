/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives stored samples to late joiners; see store.h.
 *
 * A reader is owed the instances whose latest writer was gone, or already silent, when the reader
 * joined. Each batch of them goes through a writer that is created for that reader alone and is
 * deleted once the batch is acknowledged. Readers that had the samples from the original writer
 * therefore never get them again, and the store holds no history in memory.
 *
 * A reader that gets nothing because its QoS is incompatible is shown such a writer for a moment: a
 * *notice*. It never matches, but the reader's status and log then name the policy that differs.
 */
#include "tools/store/store.h"

#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "tools/apus/guid.h"
#include "tools/common/display.h"
#include "tools/common/session.h"
#include "tools/common/terminal.h"
#include "tools/mcap/format.h"

/* A batch ends when its writer would need this much memory, or has this many samples. */
#define BATCH_BYTES   ((uint64_t)32 << 20)
#define BATCH_SAMPLES 65536
/* Deliveries at one time, which bounds the memory of all batches. */
#define DELIVERIES_MAX 16
#define MATCH_NS       (5000 * NS_PER_MS)
/* After the match the reader, too, needs a moment to learn of the writer. */
#define SETTLE_NS      (100 * NS_PER_MS)
#define ACKNOWLEDGE_NS (30000 * NS_PER_MS)
#define NOTICE_NS      (2000 * NS_PER_MS)

enum phase { MATCHING, SETTLING, SENDING };

struct late_joiner {
	struct late_joiner *next;
	struct apus_guid guid;
	struct stream stream;      /* its names and partitions */
	struct apus_qos requested; /* borrows the partitions of `stream` */
	bool left;
	int64_t joined_ns, last_id; /* it had later samples from their writers */

	/* The rest is the main thread's. A round serves the departures after from_ns up to to_ns. */
	int64_t from_ns, to_ns;
	const struct shelf *shelf; /* NULL between rounds */
	int64_t after_id;
	bool answered;  /* it has had a batch, or there was no notice to give */
	bool is_notice; /* the present batch */
	struct apus_writer *writer;
	enum phase phase;
	int64_t phase_end_ns;
	struct mcap_buffer batch; /* each struct apus_raw_sample is followed by its payload */
	uint32_t batch_count, largest_bytes;
};

/* ---- readers ---- */

static struct late_joiner *find_reader(const struct store *store, const struct apus_guid *guid)
{
	struct late_joiner *r = store->readers;

	while (r && (r->left || memcmp(&r->guid, guid, sizeof(*guid)) != 0))
		r = r->next;
	return r;
}

void courier_on_reader(struct store *store, const struct apus_graph_event *event)
{
	const struct apus_endpoint_info *e = event->endpoint;
	struct late_joiner *known = find_reader(store, &e->guid), *r = NULL;

	if (event->change < APUS_GRAPH_LEFT) {
		r = calloc(1, sizeof(*r));
		if (!r || !stream_init(&r->stream, e->topic, e->type_name, event->keyed, e->qos)) {
			complain("a reader of %s is not served: no memory", shown(e->topic));
			free(r);
			return;
		}
	}
	/* A reader that moves to other partitions joins anew; other changes do not concern it. */
	if (r && known && stream_same_place(&r->stream, &known->stream)) {
		stream_fini(&r->stream);
		free(r);
		return;
	}
	if (known)
		known->left = true;
	if (!r)
		return;
	r->guid = e->guid;
	r->requested = *e->qos;
	r->requested.partitions = r->stream.qos.partitions;
	r->joined_ns = session_now_ns();
	r->last_id = store->database.last_id;
	r->next = store->readers;
	store->readers = r;
}

/* ---- choosing samples, under the lock ---- */

struct choice {
	struct store *store;
	struct late_joiner *reader;
};

static bool is_owed(const struct choice *c, const struct stored *stored)
{
	const struct source *own = tap_find(c->store->tap, &stored->sample.writer);
	const struct source *latest = tap_find(c->store->tap, &stored->latest_writer);
	const struct late_joiner *r = c->reader;
	const struct writer_state *w = latest ? latest->user : NULL;

	if ((own && !own->ended) || (latest && !latest->ended))
		return false;
	if (!w)
		return r->from_ns == 0; /* it left long ago */
	return w->ended_ns > r->from_ns && w->ended_ns <= r->to_ns && w->silent_ns <= r->joined_ns;
}

static bool add_to_batch(void *user, const struct stored *stored)
{
	const struct choice *c = user;
	struct late_joiner *r = c->reader;
	uint32_t bytes = stored->sample.payload_bytes;
	uint32_t largest = bytes > r->largest_bytes ? bytes : r->largest_bytes;

	if (is_owed(c, stored)) {
		if (r->batch_count == (r->is_notice ? 1 : BATCH_SAMPLES) ||
		    (r->batch_count > 0 && (uint64_t)largest * (r->batch_count + 1) > BATCH_BYTES))
			return false;
		mcap_put_bytes(&r->batch, &stored->sample, sizeof(stored->sample));
		mcap_put_bytes(&r->batch, stored->sample.payload, bytes);
		r->largest_bytes = largest;
		r->batch_count++;
	}
	r->after_id = stored->id;
	return true;
}

/* The type's name is not compared. A reader of another type never matches, but a program such as
 * `apus sub` learns the type from the writer's announcement and comes back with the right one. */
static bool suits(const struct shelf *shelf, const struct late_joiner *r)
{
	return strcmp(shelf->stream.topic, r->stream.topic) == 0 &&
	       apus_qos_mismatch(&shelf->stream.qos, &r->requested) == APUS_POLICY_NONE;
}

/* Partitions keep endpoints apart on purpose, so only other policies are worth a notice. */
static bool conflicts(const struct shelf *shelf, const struct late_joiner *r)
{
	struct apus_qos placed = shelf->stream.qos;

	placed.partitions = r->requested.partitions;
	placed.partition_count = r->requested.partition_count;
	return strcmp(shelf->stream.topic, r->stream.topic) == 0 && !suits(shelf, r) &&
	       apus_qos_mismatch(&shelf->stream.qos, &placed) != APUS_POLICY_PARTITION;
}

/* Loads a batch from the reader's present shelf or a later one. Returns false if there is none. */
static bool load_from_shelves(struct store *store, struct late_joiner *r)
{
	for (; r->shelf; r->shelf = r->shelf->next, r->after_id = 0) {
		if (r->is_notice ? conflicts(r->shelf, r) : suits(r->shelf, r))
			database_visit(&store->database, r->shelf, r->after_id, r->last_id,
				       add_to_batch, &(struct choice){store, r});
		if (r->batch_count > 0)
			return true;
	}
	return false;
}

/* Loads the reader's next batch, if it is owed any. */
static void load_batch(struct store *store, struct late_joiner *r)
{
	if (!r->shelf && (r->to_ns == 0 || r->to_ns < store->last_departure_ns)) {
		r->from_ns = r->to_ns;
		r->to_ns = session_now_ns();
		r->shelf = store->database.shelves;
		r->after_id = 0;
	}
	r->is_notice = false;
	if (!load_from_shelves(store, r) && !r->answered) {
		r->is_notice = true;
		r->shelf = store->database.shelves;
		load_from_shelves(store, r);
	}
	r->answered = true;
}

/* Whether a departure since the reader's last round can concern it. Spares a scan of its shelves. */
static bool may_be_owed(const struct store *store, const struct late_joiner *r)
{
	if (r->shelf || r->to_ns == 0)
		return true;
	if (r->to_ns >= store->last_departure_ns)
		return false;
	for (const struct source *s = tap_sources(store->tap); s; s = s->next) {
		const struct writer_state *w = s->user;

		if (w && w->ended_ns > r->to_ns && w->silent_ns <= r->joined_ns)
			return true;
	}
	return false;
}

/* ---- delivering, without the lock ---- */

static void end_batch(struct late_joiner *r)
{
	apus_writer_destroy(r->writer);
	free(r->batch.data);
	r->writer = NULL;
	r->batch = (struct mcap_buffer){0};
	r->batch_count = r->largest_bytes = 0;
}

static void give_up(struct late_joiner *r, const char *why)
{
	char guid[GUID_TEXT_BYTES];

	if (!r->is_notice && strcmp(r->shelf->stream.type_name, r->stream.type_name) == 0)
		complain("warning: reader %s of %s has not got all stored samples: %s",
			 guid_to_text(&r->guid, guid), shown(r->stream.topic), shown(why));
	r->after_id = INT64_MAX;
	end_batch(r);
}

static void enter(struct late_joiner *r, enum phase phase, int64_t duration_ns)
{
	r->phase = phase;
	r->phase_end_ns = session_deadline(duration_ns);
}

static void create_writer(struct store *store, struct late_joiner *r)
{
	const struct stream *s = &r->shelf->stream;
	struct apus_qos qos = s->qos;
	struct apus_endpoint_options o = {
		s->topic, r->shelf->type ? r->shelf->type : apus_type_opaque(s->keyed),
		s->type_name, &qos};
	int rc;

	qos.history = APUS_KEEP_ALL;
	qos.depth = 1;
	qos.max_samples = qos.max_samples_per_instance = qos.max_instances = r->batch_count;
	qos.max_sample_bytes = r->largest_bytes < 64 ? 64 : r->largest_bytes;
	qos.max_matches = 1;
	qos.autodispose = false;
	if (qos.ownership == APUS_EXCLUSIVE)
		qos.strength = INT32_MIN; /* any live writer takes precedence */
	rc = r->batch.failed ? APUS_ENOMEM
			     : apus_writer_create_for(store->participant, &o, &r->guid, &r->writer);
	if (rc != 0)
		give_up(r, apus_last_error(rc));
	enter(r, MATCHING, r->is_notice ? NOTICE_NS : MATCH_NS);
}

static void send_batch(struct late_joiner *r)
{
	struct apus_raw_sample sample;
	int failure = 0;

	for (size_t at = 0; at < r->batch.bytes; at += sizeof(sample) + sample.payload_bytes) {
		int rc;

		memcpy(&sample, r->batch.data + at, sizeof(sample));
		sample.payload = r->batch.data + at + sizeof(sample);
		rc = apus_write_raw(r->writer, &sample);
		if (rc != 0 && failure++ == 0)
			complain("warning: a stored sample of %s cannot be sent: %s",
				 shown(r->stream.topic), shown(apus_last_error(rc)));
	}
	/* A best-effort reader acknowledges nothing, so it gets a moment instead. */
	enter(r, SENDING, r->requested.reliability == APUS_RELIABLE ? ACKNOWLEDGE_NS : SETTLE_NS);
}

static void advance(struct late_joiner *r)
{
	bool over = session_now_ns() >= r->phase_end_ns;
	bool reliable = r->requested.reliability == APUS_RELIABLE;
	int acked = r->phase == SENDING && reliable ? apus_writer_wait_acked(r->writer, 0) : 0;

	if (r->phase == MATCHING && apus_writer_matched(r->writer) > 0)
		enter(r, SETTLING, SETTLE_NS);
	else if (r->phase == SETTLING && over)
		send_batch(r);
	else if (acked != 0 && acked != APUS_ETIMEDOUT)
		give_up(r, apus_last_error(acked));
	else if (r->phase == SENDING && (reliable ? acked == 0 : over))
		end_batch(r);
	else if (over)
		give_up(r, r->phase == MATCHING ? "it does not match"
						: "it does not acknowledge them");
}

static void free_reader(struct late_joiner *r)
{
	end_batch(r);
	stream_fini(&r->stream);
	free(r);
}

/* Unlinks one reader that has left, and returns it. Under the lock. */
static struct late_joiner *take_leaver(struct store *store)
{
	for (struct late_joiner **link = &store->readers, *r; (r = *link); link = &r->next) {
		if (r->left) {
			*link = r->next;
			return r;
		}
	}
	return NULL;
}

bool courier_poll(struct store *store)
{
	struct late_joiner *first, *r;
	unsigned busy = 0, notices = 0; /* apart, so that notices delay no delivery */

	tap_lock(store->tap);
	while ((r = take_leaver(store))) {
		tap_unlock(store->tap);
		free_reader(r);
		tap_lock(store->tap);
	}
	/* Other threads add readers only at the head, so the list from here on stays as it is. */
	first = store->readers;
	for (r = first; r; r = r->next)
		*(r->is_notice ? &notices : &busy) += r->writer != NULL;
	for (r = first; r && busy < DELIVERIES_MAX; r = r->next) {
		if (r->writer || !may_be_owed(store, r))
			continue;
		load_batch(store, r);
		*(r->is_notice ? &notices : &busy) += r->batch_count > 0;
	}
	tap_unlock(store->tap);
	for (r = first; r; r = r->next) {
		if (r->writer)
			advance(r);
		else if (r->batch_count > 0)
			create_writer(store, r);
	}
	return busy + notices > 0;
}

void courier_fini(struct store *store)
{
	for (struct late_joiner *r = store->readers; r; r = store->readers) {
		store->readers = r->next;
		free_reader(r);
	}
}
