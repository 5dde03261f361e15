/* SPDX-License-Identifier: Apache-2.0 */
/* The exchanges with other stores; see mirror.h. */
#include "store/replication/mirror.h"

#include <stdlib.h>

#include <apus/log.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "store/replication/summary.h"

#define PREFIX_BYTES 12
/* Readers wait this long for a store that says nothing, and not again until it has spoken. */
#define SILENCE_NS (1500 * NS_PER_MS)
/* Other vendors' readers see a feed as a silent writer, so an idle one is deleted. */
#define IDLE_NS (2000 * NS_PER_MS)
/* A store that does not keep a topic never answers, so the attempts get rarer, up to 17 minutes. */
#define RETRY_NS      (1000 * NS_PER_MS)
#define DOUBLINGS_MAX 10
/* A store opens its feeds together, so the others follow this soon after the first. */
#define FEEDS_NS (500 * NS_PER_MS)
/* A recheck makes the other store read all values of the version, so they are this far apart. */
#define RECHECK_NS (10000 * NS_PER_MS)
/* A larger row is announced, since the other store may not take it. */
#define LARGE_BYTES 512
/* The precision of a copied row's age. */
#define AGE_STEP_NS (100 * NS_PER_MS)
/* The MIRROR_FORGOTTEN of a store that has all its disposes. */
#define NEVER_FORGOT_NS 1000

/* The flags of a summary. */
enum {
	IS_REPLY = 1,  /* it is not to be asked back */
	IS_FRESH = 2,  /* the sender may have missed rows of earlier exchanges */
	HAS_DEPTH = 4, /* the sender has --depth */
};

/* The numbers of MIRROR_WITNESS. */
enum { KNEW_ORIGIN = 1, RAN_DURING_GAP };

/* One version and one other store. Times are monotonic. */
struct link {
	struct link *next;
	struct topic_version *version;
	struct feed feed;
	int64_t retry_ns;
	unsigned failures;
	bool has_warned, has_warned_of_depth, has_heard;

	/* Asking. */
	bool is_due, is_fresh;
	bool wants_recheck, is_rechecking;
	int64_t recheck_ns; /* the earliest time for that */
	bool has_copied;    /* the other store has had rows that this one lacked */
	int64_t witness;    /* its MIRROR_WITNESS; 0: none */
	int64_t answer;     /* the number of its last MIRROR_ANSWER */
	bool has_all_rows;  /* of that answer */
	int64_t awaited;    /* the number of the latest summary; 0: it has been answered */
	int64_t safe_id, due_safe_id; /* until that answer, and until the one after it */
	int64_t heard_ns; /* the start of the wait, or the last change from the other store */
	int64_t news_ns;  /* the same without the changes that a live writer has brought too */

	/* Answering. */
	struct store *store;
	struct summary summary;
	int64_t flags, owed; /* of that summary; number 0: none is complete */
	bool is_whole;       /* the summary, and thus the logical times that it has corrected */
	bool has_begun;
	int64_t after_id, last_id; /* the rows up to after_id have been offered */
	int64_t tombstone_id;      /* the same for tombstones */
	int64_t compared_id;       /* the origins without later rows have had their digests sent */
	int64_t stored_ns;         /* of the last MIRROR_STORED */
	int64_t row_count;         /* since MIRROR_ANSWER; -1: the answer has none */
	int64_t own_witness;       /* the MIRROR_WITNESS for the summary's gap; 0: none */
	uint32_t rows_left;

	/* Showing the values that may have ended. */
	bool has_doubts;
	bool has_shown;         /* all values, in front of the awaited summary */
	int64_t missed_wall_ns; /* the last dispose that an absence may have hidden; 0: none */
	int64_t shown_id;       /* the last value so far; 0 once the disposes have come */
};

struct peer {
	struct peer *next;
	struct apus_guid guid;
	bool has_left; /* under the tap's lock */
	struct link *links;
	struct topic_version *linked; /* the last version that has been considered */
	int64_t quiet_ns;             /* by then it has opened a feed for each of its versions */
	int64_t forgotten_ns;         /* its MIRROR_FORGOTTEN; 0: none */
	int64_t inherited_ns,
		own_ns; /* the file's forgotten_ns as this peer has raised it, and before that */
	bool has_forgotten_other; /* disposes than this store */
	bool has_answered, has_gap;
	int64_t met_id; /* the rows up to here are from before the stores met; -1: not set */
};

/* ---- stores ---- */

void mirror_on_store(struct store *store, const struct apus_graph_event *event)
{
	const struct apus_bytes data = apus_participant_info_data(event->participant);
	struct peer *p = store->peers;
	char own[STORE_TAG_BYTES];

	while (p && (p->has_left || !same_guid(&p->guid, &event->participant->guid)))
		p = p->next;
	if (p)
		p->has_left = event->change >= APUS_GRAPH_LEFT;
	if (p || event->change >= APUS_GRAPH_LEFT || !data.bytes ||
	    !memmem(data.data, data.bytes, APUS_STORE_FILE_KEY, strlen(APUS_STORE_FILE_KEY)))
		return;
	store_file_tag(store, own);
	if (memmem(data.data, data.bytes, own, strlen(own)))
		complain(
			"warning: another store has a plain copy of %s, so writers count both as one; make copies with --backup",
			store->database.path);
	p = malloc(sizeof(*p));
	if (!p) {
		complain("another store is not followed: no memory");
		return;
	}
	*p = (struct peer){store->peers, event->participant->guid,
			   .quiet_ns = session_deadline(MATCH_NS), .met_id = -1};
	store->peers = p;
}

static void free_peer(struct peer *p)
{
	for (struct link *l; (l = p->links);) {
		p->links = l->next;
		feed_close(&l->feed);
		summary_fini(&l->summary);
		free(l);
	}
	free(p);
}

static void forget_left(struct store *store)
{
	struct peer *gone = NULL, *p;

	tap_lock(store->tap);
	for (struct peer **link = &store->peers; (p = *link);) {
		if (p->has_left) {
			store->has_outlived |= p->has_answered && !p->has_gap;
			*link = p->next;
			p->next = gone;
			gone = p;
		} else {
			link = &p->next;
		}
	}
	tap_unlock(store->tap);
	while ((p = gone)) {
		gone = p->next;
		free_peer(p);
	}
}

/* Best-effort samples are confirmed to nobody, and a best-effort feed could lose the notes. */
static void add_links(struct store *store, struct peer *p)
{
	if (p->met_id < 0)
		p->met_id = session_now_ns() < store->mature_ns ? store->started_id
								: store->database.last_id;
	for (struct topic_version *version;
	     (version = p->linked ? p->linked->next : store->database.versions);
	     p->linked = version) {
		struct link *l;

		if (version->publication.qos.reliability != APUS_RELIABLE)
			continue;
		l = malloc(sizeof(*l));
		if (!l)
			return;
		*l = (struct link){p->links,
				   version,
				   .is_due = true,
				   .is_fresh = true,
				   .heard_ns = session_now_ns(),
				   .news_ns = session_now_ns()};
		p->links = l;
	}
}

/* Returns the newest store. Other threads add stores only at the head. */
static struct peer *peers_of(struct store *store)
{
	struct peer *first;

	tap_lock(store->tap);
	first = store->peers;
	tap_unlock(store->tap);
	for (struct peer *p = first; p; p = p->next)
		add_links(store, p);
	return first;
}

/* ---- asking ---- */

static int64_t lower(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

void mirror_schedule(struct store *store, const struct topic_version *version, int64_t safe_id)
{
	for (struct peer *p = peers_of(store); p; p = p->next) {
		for (struct link *l = p->links; l; l = l->next) {
			if (l->version->place != version->place)
				continue;
			if (!l->is_due && !l->awaited)
				l->heard_ns = l->news_ns = session_now_ns();
			l->is_due = true;
			l->due_safe_id = lower(l->due_safe_id, safe_id);
		}
	}
}

void mirror_refetch(struct store *store, const struct topic_version *version)
{
	mirror_schedule(store, version, 0);
	for (struct peer *p = peers_of(store); p; p = p->next) {
		for (struct link *l = p->links; l; l = l->next) {
			if (l->version->place == version->place) {
				l->is_fresh = true;
				l->awaited = 0;
			}
		}
	}
}

void mirror_recheck(struct store *store, const struct topic_version *version)
{
	for (struct peer *p = peers_of(store); p; p = p->next)
		for (struct link *l = p->links; l; l = l->next)
			l->wants_recheck |= l->version->place == version->place;
}

static void begin_recheck(struct link *l)
{
	if (!l->wants_recheck || l->awaited || session_now_ns() < l->recheck_ns)
		return;
	l->wants_recheck = false;
	l->is_rechecking = l->is_due = true;
	l->recheck_ns = session_deadline(RECHECK_NS);
}

/* True if another store has a feed for this one whose first note is yet to come. */
static bool awaits_feed(struct store *store)
{
	bool awaits = false;

	tap_lock(store->tap);
	for (const struct source *s = tap_sources(store->tap); s && !awaits; s = s->next)
		awaits = s->is_of_store && !s->ended &&
			 !(s->user && ((struct writer_state *)s->user)->version);
	tap_unlock(store->tap);
	return awaits;
}

/* A store that does not keep a topic never answers for it. */
struct mirror_state mirror_state(struct store *store)
{
	struct mirror_state state = {0};

	for (struct peer *p = peers_of(store); p; p = p->next, state.peer_count++) {
		if (p->quiet_ns && session_now_ns() >= p->quiet_ns && !awaits_feed(store))
			p->quiet_ns = 0;
		state.is_behind |= p->quiet_ns != 0;
		for (const struct link *l = p->links; l; l = l->next)
			state.is_behind |=
				(l->is_fresh || l->has_doubts || l->shown_id || l->has_shown) &&
				(l->has_heard || !l->failures);
	}
	return state;
}

int64_t mirror_store_count(struct store *store, const struct topic_version *version)
{
	int64_t count = 1;

	for (const struct peer *p = peers_of(store); p; p = p->next)
		for (const struct link *l = p->links; l; l = l->next)
			count += l->version == version && (l->has_heard || !l->failures);
	return count;
}

int64_t mirror_safe_id(struct store *store, const char *topic)
{
	int64_t id = INT64_MAX;

	for (const struct peer *p = peers_of(store); p; p = p->next)
		for (const struct link *l = p->links; l; l = l->next)
			if ((l->is_due || l->awaited) &&
			    session_now_ns() - l->news_ns < SILENCE_NS &&
			    strcmp(l->version->publication.topic, topic) == 0)
				id = lower(id, lower(l->safe_id, l->due_safe_id));
	return id;
}

bool mirror_has(struct store *store, const struct topic_version *version, const struct row *row)
{
	for (const struct peer *p = peers_of(store); p; p = p->next)
		for (const struct link *l = p->links; l; l = l->next)
			if (l->version->place == version->place && l->is_whole &&
			    !summary_lacks(&l->summary, row))
				return true;
	return false;
}

static void send_number(struct link *l, unsigned tag, int64_t number)
{
	feed_note(&l->feed, tag, (struct apus_sample_identity){.seq = number}, INT64_MIN);
}

/* A peer is not told what the file has inherited from it, since that would hide this store's own time. */
static int64_t own_forgotten_ns(const struct database *d, const struct peer *p)
{
	return d->file.forgotten_ns == p->inherited_ns ? p->own_ns : d->file.forgotten_ns;
}

static void ask(struct store *store, const struct peer *p, struct link *l, unsigned flags)
{
	const struct origin gap = database_before_gap(&store->database, l->version);

	flags |= (l->is_fresh || l->is_rechecking ? IS_FRESH : 0) | (store->depth ? HAS_DEPTH : 0);
	send_number(l, MIRROR_BEGIN, 1 + flags);
	send_number(l, MIRROR_FORGOTTEN, 1 + own_forgotten_ns(&store->database, p) / 1000);
	summary_send(&store->database, l->version, &l->feed);
	if (gap.heard_seq)
		feed_note(&l->feed, MIRROR_GAP, (struct apus_sample_identity){gap.guid, 1},
			  INT64_MIN);
	l->awaited = ++store->exchanges;
	send_number(l, MIRROR_END, l->awaited);
	l->safe_id = lower(l->safe_id, l->due_safe_id);
	/* Only the answer to a first summary is preceded by the other store's present logical times. */
	if (flags & IS_REPLY || l->has_doubts)
		return;
	l->due_safe_id = INT64_MAX;
	l->is_due = false;
}

/* The other store may keep two of our versions as one, so any of its feeds can bring an answer. */
static struct link *awaiting(const struct peer *p, int64_t number)
{
	struct link *l = p->links;

	while (l && l->awaited != number)
		l = l->next;
	return l;
}

/* A store shares a gap unless it has had the origin in front of it from elsewhere. It keeps its latest gap. */
static void take_gap(struct store *store, struct peer *p, struct link *l,
		     const struct apus_raw_sample *note)
{
	struct database *d = &store->database;
	const struct origin o = database_origin(d, l->version, &note->writer);
	const bool has_run =
		store->has_outlived || store->started_wall_ns / 1000 < o.first_logical_time;

	p->has_gap = true;
	if (o.first_logical_time <= database_gap(d, l->version))
		return;
	if (o.heard_seq && o.first_id <= p->met_id) {
		l->own_witness = has_run ? RAN_DURING_GAP : KNEW_ORIGIN;
	} else if (l->is_fresh) {
		database_set_gap(d, l->version, o.first_logical_time);
		mirror_schedule(store, l->version, INT64_MAX);
	}
}

/* From now on this store is a witness to those that have shared its gap. */
static void close_gap(struct store *store, const struct topic_version *version)
{
	database_set_gap(&store->database, version, 0);
	mirror_schedule(store, version, INT64_MAX);
	for (struct peer *p = peers_of(store); p; p = p->next)
		p->met_id = store->database.last_id;
}

/* A witness that has nothing new may have stopped before the gap. */
static void take_done(struct store *store, struct peer *p, struct link *from, int64_t number)
{
	struct link *l = awaiting(p, number);
	const bool closes_gap =
		from->witness == RAN_DURING_GAP || (from->has_copied && from->witness);

	from->witness = 0;
	from->has_all_rows = false;
	if (!l)
		return;
	p->has_answered = true;
	l->awaited = l->failures = 0;
	l->is_fresh = l->is_rechecking = l->has_shown = false;
	l->safe_id = INT64_MAX;
	if (!l->has_doubts && l->due_safe_id)
		l->shown_id = 0;
	if (closes_gap && database_gap(&store->database, l->version))
		close_gap(store, l->version);
}

/* This store has missed changes that the other no longer has, and they may include disposes. Returns true if
 * it has values to show. */
static bool doubt(struct peer *p, const struct topic_version *version)
{
	bool has_values = false;

	for (struct link *l = p->links; l && p->forgotten_ns > NEVER_FORGOT_NS; l = l->next) {
		if (l->version->place == version->place && l->version->last_value_id) {
			l->has_doubts = l->is_due = has_values = true;
			l->shown_id = l->due_safe_id = 0;
		}
	}
	return has_values;
}

/* The file takes such numbers only behind the disposes, so a store that is interrupted shows its values again. */
static bool may_settle(struct store *store, struct peer *p, const struct link *from,
		       const struct apus_raw_sample *note, unsigned tag)
{
	for (const struct link *l = p->links; l; l = l->next)
		if (l->version->place == from->version->place && l->has_shown)
			return true;
	return !summary_is_news(&from->summary, &store->database, from->version, note, tag) ||
	       !doubt(p, from->version);
}

/* A live writer may yet bring the numbers. Its end causes another exchange. With --depth, a store needs
 * no whole log. */
static bool takes_losses(struct store *store, const struct link *l, const struct apus_guid *origin)
{
	return (!store->depth || l->flags & HAS_DEPTH) &&
	       !keeper_is_live(keeper_find(store, origin));
}

/* A row that was too large for this store must not count as replaced. */
static void count_rows(struct link *l, struct writer_state *w, int64_t number, unsigned tag)
{
	l->has_all_rows = tag == MIRROR_COUNT && w->copied_rows == number - 1;
	l->answer = tag == MIRROR_ANSWER ? number : l->answer;
	w->copied_rows = 0;
}

static int64_t time_of(const struct apus_raw_sample *note)
{
	return note->seq < INT64_MAX / 1000 ? note->seq * 1000 : INT64_MAX;
}

/* The file inherits the time with the settled numbers. */
static void take_forgotten(struct database *d, struct peer *p, const struct apus_raw_sample *note)
{
	p->forgotten_ns = time_of(note);
	p->has_forgotten_other |= note->seq != 1 + own_forgotten_ns(d, p) / 1000;
	if (p->forgotten_ns - NEVER_FORGOT_NS > d->file.forgotten_ns) {
		p->own_ns = own_forgotten_ns(d, p);
		d->file.forgotten_ns = p->inherited_ns = p->forgotten_ns - NEVER_FORGOT_NS;
		database_save_file(d);
	}
}

/* True if a later answer, or that of a third store, may yet bring a value that this answer settles. */
static bool awaits_recheck(struct store *store, const struct link *own)
{
	for (const struct peer *p = peers_of(store); p; p = p->next)
		for (const struct link *l = p->links; l; l = l->next)
			if (l->version == own->version && l != own && l->has_heard &&
			    own->is_rechecking && (l->wants_recheck || l->is_rechecking))
				return true;
	return own->wants_recheck;
}

static void take_note(struct store *store, struct peer *p, struct link *l,
		      const struct apus_raw_sample *note, unsigned tag)
{
	switch (tag) {
	case MIRROR_BEGIN:
		/* A summary replaces the one that is being answered, but not its wish for a reply. */
		l->flags = l->owed && !l->has_begun ? (note->seq - 1) & (l->flags | IS_FRESH)
						    : note->seq - 1;
		l->after_id = l->flags & IS_FRESH ? 0 : l->after_id;
		l->compared_id = lower(l->compared_id, l->after_id);
		l->tombstone_id = lower(l->tombstone_id, l->after_id);
		l->is_whole = false;
		summary_clear(&l->summary);
		l->owed = 0;
		l->own_witness = 0;
		break;
	case MIRROR_END:
		l->owed = note->seq;
		l->is_whole = true;
		l->has_begun = false;
		health_note_removals(store, l->version, l->summary.missed_time_ns);
		if (health_compare_disposes(store, p->forgotten_ns) && p->has_forgotten_other &&
		    !l->missed_wall_ns) {
			l->missed_wall_ns = p->forgotten_ns;
			doubt(p, l->version);
		}
		break;
	case MIRROR_DONE: take_done(store, p, l, note->seq); break;
	case MIRROR_FORGOTTEN: take_forgotten(&store->database, p, note); break;
	case MIRROR_GAP: take_gap(store, p, l, note); break;
	case MIRROR_WITNESS: l->witness = note->seq; break;
	case MIRROR_SETTLED:
		if (l->has_all_rows && !awaits_recheck(store, l) && awaiting(p, l->answer) &&
		    may_settle(store, p, l, note, tag))
			summary_take_settled(&l->summary, &store->database, l->version, note);
		break;
	case MIRROR_GONE:
		if (takes_losses(store, l, &note->writer) && may_settle(store, p, l, note, tag))
			summary_take_gone(&l->summary, &store->database, l->version, note);
		break;
	case MIRROR_DIGEST:
		store->health.differences +=
			summary_compare(&l->summary, &store->database, l->version, note);
		break;
	default: summary_take(&l->summary, &store->database, l->version, note, tag);
	}
}

/* Such a store has made values of a log, and has dropped the rows between them. */
static void doubt_depth(struct store *store, struct link *l, const struct apus_raw_sample *row)
{
	database_add_doubt(&store->database, &(struct origin){row->writer, l->version->place},
			   APUS_FEED_DOUBTS_DEPTH, (struct apus_range){1, row->seq});
	if (!l->has_warned_of_depth)
		complain(
			"warning: %s copies topic %s from a store with --depth, so its history may have holes; give all stores of a topic the same --depth",
			store->database.path, shown(l->version->publication.topic));
	l->has_warned_of_depth = true;
}

/* Anything else in place of the announced row means that the row has exceeded --max-sample. */
static void check_announced(struct database *d, struct writer_state *w,
			    const struct apus_raw_sample *next, unsigned tag)
{
	const struct apus_sample_identity id = w->announced;

	w->announced =
		(struct apus_sample_identity){next->writer, tag == MIRROR_LARGE ? next->seq : 0};
	if (id.seq &&
	    !(tag >= MIRROR_ROW && next->seq == id.seq && same_guid(&next->writer, &id.guid))) {
		database_add_gone(d, w->version, database_edit_origin(d, w->version, &id.guid),
				  (struct apus_range){id.seq, id.seq});
		w->replaced.count = 0;
	}
}

/* An answer ends with all that a fast writer has sent since the summary. Readers need not wait for that. */
static bool is_news(struct store *store, const struct apus_raw_sample *note, unsigned tag)
{
	const struct source *own;
	const struct writer_state *w;

	if (tag != MIRROR_ROW + ROW_GAPLESS && tag != MIRROR_LARGE)
		return tag != MIRROR_STORED;
	own = keeper_find(store, &note->writer);
	w = keeper_is_live(own) ? own->user : nullptr;
	return !w || !w->first_seq || note->seq < w->first_seq || note->seq > w->last.seq;
}

bool mirror_take(struct store *store, const struct source *source,
		 const struct apus_raw_sample *note, unsigned tag)
{
	struct writer_state *w = source->user;
	struct peer *p = peers_of(store);
	struct link *l;

	while (p && memcmp(&p->guid, &source->guid, PREFIX_BYTES) != 0)
		p = p->next;
	for (l = p ? p->links : NULL; l && l->version != w->version;)
		l = l->next;
	if (!l)
		return tag < MIRROR_ROW;
	l->heard_ns = session_now_ns();
	if (is_news(store, note, tag))
		l->news_ns = l->heard_ns;
	l->retry_ns = 0;
	if (!l->has_heard && p->quiet_ns)
		p->quiet_ns = session_deadline(FEEDS_NS);
	l->has_heard = true;
	check_announced(&store->database, w, note, tag);
	if (tag == MIRROR_ROW && l->flags & HAS_DEPTH && !store->depth)
		doubt_depth(store, l, note);
	if (tag == MIRROR_STORED)
		w->stored_ns = time_of(note);
	else if (tag == APUS_FEED_HEARD && w->replaced.count < APUS_FEED_HEARD_MAX)
		w->replaced.writers[w->replaced.count++] =
			(struct apus_sample_identity){note->writer, note->seq};
	else if (tag == MIRROR_ANSWER || tag == MIRROR_COUNT)
		count_rows(l, w, note->seq, tag);
	else if (tag < MIRROR_ROW && tag != MIRROR_LARGE)
		take_note(store, p, l, note, tag);
	l->has_copied |= tag >= MIRROR_ROW && !(tag & (MIRROR_DOUBTED | MIRROR_TOMBSTONE));
	w->copied_rows += tag >= MIRROR_ROW && !(tag & MIRROR_TOMBSTONE);
	return tag < MIRROR_ROW;
}

/* ---- answering ---- */

/* A copy is as old as its original. It replaces the same values there, whatever the writers' clocks say. */
static void introduce_row(struct link *l, const struct row *stored)
{
	const struct row amended = database_amended(&l->store->database, stored), *row = &amended;
	const bool replaces =
		!row->log || row->sample.kind & APUS_DISPOSE ||
		(row->heard.count && database_is_latest(&l->store->database, l->version, row));

	if ((row->log || row->flags & ROW_TOMBSTONE) &&
	    row->stored_ns / AGE_STEP_NS != l->stored_ns / AGE_STEP_NS) {
		l->stored_ns = row->stored_ns;
		send_number(l, MIRROR_STORED, 1 + row->stored_ns / 1000);
	}
	for (uint32_t i = 0; replaces && i < row->heard.count; i++)
		feed_note(&l->feed, APUS_FEED_HEARD, row->heard.writers[i], INT64_MIN);
}

static void send_row(struct link *l, const struct row *row, unsigned tag)
{
	struct row shown = *row;

	if (row->flags & ROW_STANDBY)
		row_hide(&shown);
	/* Without a type, only the hash tells the instance. All ones means that none is known. */
	if (!l->version->type && l->version->publication.keyed &&
	    (shown.instance[0] != 0xff ||
	     memcmp(shown.instance, shown.instance + 1, sizeof(shown.instance) - 1) != 0))
		shown.sample.key_hash = shown.instance;
	queue_push(&l->feed.outbox, &(struct queued){shown.sample, NULL, tag});
}

/* The other store has no record of a value from before the dispose that it has forgotten. The next summary
 * brings it the doubt. */
static void note_unproven(struct link *l, const struct apus_raw_sample *value)
{
	l->is_due |= doubts_raise(l->store, l->version, APUS_FEED_DOUBTS_VALUE, &value->writer,
				  (struct apus_range){value->seq, value->seq});
	health_warn_of_disposes(l->store);
}

/* A standby's values end with their writer, which gives them to each store itself. */
static bool add_row(void *user, const struct row *row)
{
	struct link *l = user;

	if (summary_lacks(&l->summary, row) && (row->log || !(row->flags & ROW_STANDBY))) {
		introduce_row(l, row);
		if (row->sample.payload_bytes > LARGE_BYTES)
			feed_note(
				&l->feed, MIRROR_LARGE,
				(struct apus_sample_identity){row->sample.writer, row->sample.seq},
				INT64_MIN);
		send_row(l, row, MIRROR_ROW + row->log + (row->flags & ROW_STANDBY));
		l->row_count += l->row_count >= 0;
		if (!row->log && !row->sample.kind && row->stored_ns < l->missed_wall_ns)
			note_unproven(l, &row->sample);
	}
	l->after_id = row->id;
	return --l->rows_left && l->feed.outbox.buffer.bytes < STEP_BYTES;
}

/* The other store may have settled a guard's number without knowing what the guard has replaced. */
static bool add_tombstone(void *user, const struct row *row)
{
	struct link *l = user;

	if (row->version == l->version->id &&
	    (row->heard.count || summary_lacks(&l->summary, row))) {
		introduce_row(l, row);
		send_row(l, row, MIRROR_ROW + MIRROR_TOMBSTONE);
	}
	l->tombstone_id = row->id;
	return --l->rows_left && l->feed.outbox.buffer.bytes < STEP_BYTES;
}

/* The logical times and depths of the origins travel in front of their rows. */
static void answer(struct store *store, const struct peer *p, struct link *l)
{
	struct database *d = &store->database;

	if (!l->has_begun) {
		l->has_begun = true;
		if (!(l->flags & IS_REPLY))
			ask(store, p, l, IS_REPLY);
		/* What --depth has replaced may be part of another store's log. */
		l->row_count =
			l->flags & IS_FRESH && (!store->depth || l->flags & HAS_DEPTH) ? 0 : -1;
		if (l->row_count == 0)
			send_number(l, MIRROR_ANSWER, l->owed);
		l->after_id = summary_find_start(&l->summary, d, l->version, l->after_id);
		if (l->flags & IS_REPLY)
			summary_send_logical_times(d, l->version, l->after_id, &l->feed);
		summary_send_digests(&l->summary, d, l->version, l->compared_id, &l->feed);
		l->last_id = l->compared_id = d->last_id;
		l->stored_ns = -AGE_STEP_NS;
	}
	l->rows_left = intake_step_rows(store);
	l->store = store;
	if (!database_visit(d, l->version->id, l->after_id, l->last_id, add_row, l))
		return;
	l->after_id = l->last_id;
	if (!database_visit_tombstones(d, l->version,
				       (struct apus_range){l->tombstone_id + 1, l->last_id}, false,
				       add_tombstone, l))
		return;
	l->tombstone_id = l->last_id;
	if (l->row_count >= 0) {
		send_number(l, MIRROR_COUNT, 1 + l->row_count);
		summary_send_settled(&l->summary, d, l->version, l->last_id, &l->feed);
	}
	if (l->own_witness)
		send_number(l, MIRROR_WITNESS, l->own_witness);
	summary_send_gone(&l->summary, d, l->version, &l->feed);
	send_number(l, MIRROR_DONE, l->owed);
	l->owed = 0;
}

/* ---- values that may have ended ---- */

struct showing {
	struct store *store;
	const struct peer *peer;
	struct link *link;
};

static bool show_value(void *showing, const struct row *row)
{
	const struct showing *s = showing;
	struct link *l = s->link;

	if (ended_is_possible(&s->store->database, l->version, row, s->peer->forgotten_ns))
		send_row(l, row, MIRROR_ROW + MIRROR_DOUBTED);
	l->shown_id = row->id;
	return --l->rows_left && l->feed.outbox.buffer.bytes < STEP_BYTES;
}

/* A summary follows, and the answer brings the disposes. */
static void show_doubts(struct store *store, const struct peer *p, struct link *l)
{
	l->heard_ns = l->news_ns = session_now_ns();
	l->rows_left = intake_step_rows(store);
	l->has_doubts = !database_visit_values(&store->database, l->version, l->shown_id, INT64_MAX,
					       show_value, &(struct showing){store, p, l});
	l->has_shown = l->is_rechecking = !l->has_doubts;
}

/* ---- the feed ---- */

static void warn(struct link *l, int rc)
{
	if (!l->has_warned)
		complain("warning: another store has not got all samples of %s: %s",
			 shown(l->version->publication.topic), shown(apus_last_error(rc)));
	l->has_warned = true;
}

static int64_t start_again(struct link *l)
{
	feed_close(&l->feed);
	l->is_due = l->is_fresh = true;
	l->has_doubts |= l->shown_id > 0;
	l->has_shown = false;
	l->shown_id = 0;
	l->awaited = l->owed = l->after_id = l->compared_id = 0;
	l->retry_ns = session_deadline(RETRY_NS << l->failures);
	l->failures += l->failures < DOUBLINGS_MAX;
	return l->retry_ns;
}

/* All is written. A store that has acknowledged a summary and stays silent has missed its start. */
static int64_t await_end(struct link *l)
{
	const int64_t quiet_ns =
		l->heard_ns > l->feed.progress_ns ? l->heard_ns : l->feed.progress_ns;
	const int64_t due_ns = quiet_ns + (l->awaited ? MATCH_NS : IDLE_NS);

	if (session_now_ns() < due_ns)
		return due_ns;
	if (apus_writer_wait_acked(l->feed.writer, 0) == APUS_ETIMEDOUT)
		return session_deadline(RETRY_NS);
	if (l->awaited)
		return start_again(l);
	feed_close(&l->feed);
	return INT64_MAX;
}

/* Returns when the next step is due; 0: at once. */
static int64_t step(struct store *store, const struct peer *p, struct link *l)
{
	int rc;

	if (!l->feed.writer) {
		if (!l->is_due && !l->owed)
			return INT64_MAX;
		if (session_now_ns() < l->retry_ns)
			return l->retry_ns;
		rc = feed_open(&l->feed, store, l->version, &p->guid, true);
		if (rc != 0)
			warn(l, rc);
		return rc ? start_again(l) : 0;
	}
	if (feed_is_interrupted(&l->feed) || l->feed.outbox.buffer.failed)
		return start_again(l);
	if (apus_writer_matched(l->feed.writer) == 0)
		return session_now_ns() - l->feed.progress_ns < MATCH_NS ? feed_soon(&l->feed)
									 : start_again(l);
	rc = feed_flush(&l->feed);
	if (rc == APUS_EAGAIN)
		return feed_soon(&l->feed);
	if (rc != 0)
		warn(l, rc);
	else if (l->owed)
		answer(store, p, l);
	else if (l->has_doubts && !l->awaited && !l->is_fresh)
		show_doubts(store, p, l);
	else if (l->is_due && !l->awaited)
		ask(store, p, l, 0);
	else
		return await_end(l);
	return 0;
}

int64_t mirror_poll(struct store *store)
{
	int64_t next_ns = INT64_MAX;

	forget_left(store);
	for (struct peer *p = peers_of(store); p; p = p->next) {
		for (struct link *l = p->links; l; l = l->next) {
			int64_t due_ns = 0;

			begin_recheck(l);
			for (unsigned n = 0; n < STEPS_MAX && due_ns == 0; n++) {
				due_ns = step(store, p, l);
				if (due_ns == 0)
					intake_interpose(store);
			}
			next_ns = lower(next_ns, due_ns);
		}
	}
	return next_ns;
}

void mirror_fini(struct store *store)
{
	for (struct peer *p = store->peers; p; p = p->next)
		p->has_left = true;
	forget_left(store);
}
