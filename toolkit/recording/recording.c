/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the files of a recording; see recording.h. */
#include "toolkit/recording/recording.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <stdckdint.h>
#include <unistd.h>

#include "toolkit/bag/storage.h"
#include "toolkit/bag/unpack.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/recording/layout.h"

/* A file that is damaged throughout would otherwise fill the terminal. */
#define PROBLEMS_SHOWN 20
/* Files that stay open because opening them is slow. Each takes up to two descriptors and 2 MiB. */
#define KEPT_MAX 256
/* The oldest parts of a growing series stay open too, since their recorder may delete them next. */
#define OLDEST_KEPT 32

/* What a channel of an open part means. */
struct recording_channel {
	struct track *track;        /* NULL: its messages are skipped */
	struct copies_share *share; /* NULL: the file does not name the writer */
	bool has_events, is_carried;
	int64_t sequence_base;
	uint64_t carried_ns; /* the log time of the latest carried value, */
	int64_t known_seq;   /* and the track's read_seq before that time */
};

struct recording_end {
	uint64_t time_ns;
	struct track *track;
};

static void report(void *user, const char *problem)
{
	const struct recording_part *part = user;
	struct recording *r = part->recording;

	if (part->quiet)
		return;
	if (++r->problem_count <= PROBLEMS_SHOWN)
		complain("warning: %s: %s", shown(part->path), problem);
	if (r->problem_count == PROBLEMS_SHOWN)
		complain("warning: further damage is skipped without a message");
}

static void report_loss(struct recording_part *part, const char *problem)
{
	part->recording->incomplete = true;
	report(part, problem);
}

/* ---- parts ---- */

static bool is_of_same_writer(const struct mcap_channel *events, const struct mcap_channel *data)
{
	const char *writer = mcap_channel_value(events, LAYOUT_WRITER);
	const char *other = data ? mcap_channel_value(data, LAYOUT_WRITER) : NULL;

	return !writer || (other && strcmp(writer, other) == 0);
}

/* The track of an event channel whose data channel a tool has dropped or renumbered. */
static struct track *track_of_events(struct recording_part *part, const struct track_origin *origin,
				     const struct mcap_channel *events)
{
	const uint32_t ids = storage_contents(part->storage).channel_ids;
	const size_t bytes = strlen(events->topic), suffix = strlen(LAYOUT_EVENTS_SUFFIX);
	char *topic = strndup(events->topic, bytes > suffix ? bytes - suffix : bytes);
	/* With any schema, the type may be a built-in one. */
	static const struct mcap_schema unnamed = {"", "", ""};
	struct mcap_channel data = *events;
	struct track *t;

	if (!topic)
		return NULL;
	data.topic = topic;
	data.schema = &unnamed;
	for (uint32_t id = 0; id < ids; id++) {
		const struct mcap_channel *c = storage_channel(part->storage, (uint16_t)id);

		if (c && strcmp(c->topic, topic) == 0 &&
		    (data.schema == &unnamed || is_of_same_writer(events, c)))
			data.schema = c->schema;
	}
	t = track_of(&part->recording->tracks, origin, &data);
	free(topic);
	return t;
}

static bool map_channel(struct recording_part *part, const struct mcap_channel *c)
{
	struct recording *r = part->recording;
	const struct track_origin origin = {r->catalog, part->folder,
					    storage_contents(part->storage).profile};
	const char *owner = mcap_channel_value(c, LAYOUT_EVENTS_OF);
	const unsigned long owner_id = owner ? strtoul(owner, NULL, 10) : ULONG_MAX;
	const char *high = mcap_channel_value(c, LAYOUT_SEQUENCE_HIGH);
	struct recording_channel *meaning = &part->channels[c->id];

	/* An event channel is defined after its data channel. */
	if (owner_id < c->id &&
	    is_of_same_writer(c, storage_channel(part->storage, (uint16_t)owner_id))) {
		*meaning = part->channels[owner_id];
		meaning->has_events = true;
		meaning->is_carried = false;
		return true;
	}
	meaning->has_events = owner && mcap_channel_value(c, LAYOUT_WRITER);
	meaning->is_carried = !owner && mcap_channel_value(c, LAYOUT_CARRIED);
	meaning->track = meaning->has_events ? track_of_events(part, &origin, c)
					     : track_of(&r->tracks, &origin, c);
	meaning->sequence_base = high ? (int64_t)(strtoul(high, NULL, 10) & INT32_MAX) << 32 : 0;
	if (meaning->track && meaning->track->bad_qos)
		report(part, "a channel's QoS cannot be read; the default QoS is used");
	if (!meaning->track || !*meaning->track->writer)
		return meaning->track != NULL;
	meaning->share = copies_share_of(&r->copies,
					 *meaning->track->stream ? meaning->track->stream
								 : meaning->track->writer,
					 part, &part->shares);
	return meaning->share != NULL;
}

static bool add_end(struct recording *r, struct track *t, const char *time_ns)
{
	if (r->end_count == r->end_room) {
		struct recording_end *more =
			reallocarray(r->ends, 2 * r->end_room + 1, sizeof(*more));

		if (!more)
			return false;
		r->ends = more;
		r->end_room = 2 * r->end_room + 1;
	}
	r->ends[r->end_count++] = (struct recording_end){strtoull(time_ns, NULL, 10), t};
	t->end_count++;
	return true;
}

/* Reads a list of "WRITER@TIME". A writer that no part so far has had needs no end. */
static bool add_departures(struct recording *r, const char *list)
{
	for (const char *at; list && (at = strchr(list, '@')); list = strchr(at, ' ')) {
		size_t bytes;

		list += *list == ' ';
		bytes = (size_t)(at - list);
		for (struct track *t = r->tracks; t && bytes > 0; t = t->next)
			if (strncmp(t->writer, list, bytes) == 0 && !t->writer[bytes] &&
			    !add_end(r, t, at + 1))
				return false;
	}
	return true;
}

static bool count_channel(struct recording_part *part, const struct mcap_channel *c)
{
	const struct recording_channel *meaning = &part->channels[c->id];
	const uint64_t start_ns = storage_contents(part->storage).start_ns;
	const char *ended = mcap_channel_value(c, LAYOUT_ENDED);
	struct track *t = meaning->track;

	if (c->message_count > 0 && start_ns < t->first_ns) {
		t->sample_count -= t->first_carried_count;
		t->first_carried_count = 0;
		t->first_ns = start_ns;
	}
	if (meaning->is_carried)
		t->carried_count += c->message_count;
	if (meaning->is_carried && start_ns == t->first_ns)
		t->first_carried_count += c->message_count;
	if (!meaning->is_carried || start_ns == t->first_ns)
		*(meaning->has_events ? &t->event_count : &t->sample_count) += c->message_count;
	return (!ended || add_end(part->recording, t, ended)) &&
	       add_departures(part->recording, mcap_channel_value(c, LAYOUT_DEPARTED));
}

static bool map_channels(struct recording_part *part, bool count)
{
	const uint32_t ids = storage_contents(part->storage).channel_ids;

	part->channels = calloc(ids + 1, sizeof(*part->channels));
	for (uint32_t id = 0; part->channels && id < ids; id++) {
		const struct mcap_channel *c = storage_channel(part->storage, (uint16_t)id);

		if (c && !map_channel(part, c))
			return false;
	}
	for (uint32_t id = 0; part->channels && count && id < ids; id++) {
		const struct mcap_channel *c = storage_channel(part->storage, (uint16_t)id);

		if (c && part->channels[id].track && !count_channel(part, c))
			return false;
	}
	return part->channels != NULL;
}

static void close_part(struct recording_part *part)
{
	storage_close(part->storage);
	free(part->channels);
	part->storage = NULL;
	part->channels = NULL;
}

static bool has_vanished(const struct recording_part *part)
{
	return part->folder->is_series && access(part->path, F_OK) != 0;
}

/* Only the first opening of a file reports its damage and counts its messages. */
static int open_part(struct recording_part *part, bool first_time)
{
	const struct mcap_reader_options options = {
		.report = report, .user = part, .is_growing = part->folder->is_growing};
	int rc;

	part->quiet = !first_time;
	rc = storage_open(part->path, &options, part->folder->is_series, &part->storage);
	if (rc == EXIT_DONE && !map_channels(part, first_time))
		rc = complain_failed("no memory");
	part->quiet = false;
	if (rc != EXIT_DONE)
		close_part(part);
	return rc;
}

static void put_aside(struct recording_part *part)
{
	part->is_active = false;
	part->recording->incomplete |= storage_contents(part->storage).damaged;
	if (!part->stays_open)
		close_part(part);
}

static int survey_part(struct recording *r, struct recording_part *part)
{
	const struct mcap_contents *c = &part->contents;
	int rc = open_part(part, true);

	if (rc != EXIT_DONE)
		return rc;
	part->contents = storage_contents(part->storage);
	part->profile = strdup(c->profile);
	part->library = strdup(c->library);
	if (c->message_count > 0 && c->start_ns < r->start_ns)
		r->start_ns = c->start_ns;
	if (c->message_count > 0 && c->end_ns > r->end_ns)
		r->end_ns = c->end_ns;
	part->stays_open = r->part_count == 1 ||
			   (part->folder->is_growing && r->part_count <= OLDEST_KEPT) ||
			   (storage_opens_slowly(part->storage) && r->kept_count++ < KEPT_MAX);
	put_aside(part);
	return part->profile && part->library ? EXIT_DONE : complain_failed("no memory");
}

static int add_part(struct recording *r, const struct folder *folder, const char *path)
{
	struct recording_part part = {.path = path, .recording = r, .folder = folder}, *copy;
	struct stat status;
	int rc;

	if (stat(path, &status) != 0)
		return folder->is_series && errno == ENOENT
			       ? EXIT_DONE
			       : complain_failed("cannot open %s: %s", shown(path),
						 strerror(errno));
	/* A recorder that is killed while it starts a new part leaves that part empty. */
	if (r->part_count > 0 && status.st_size == 0) {
		report(&part, "the file is empty");
		return EXIT_DONE;
	}
	/* A shell pattern for all files of a bag names each part again through metadata.yaml. */
	part.device = status.st_dev;
	part.inode = status.st_ino;
	for (size_t i = 0; i < r->part_count && (!folder->is_series || r->folder_count > 1); i++)
		if (r->parts[i]->device == part.device && r->parts[i]->inode == part.inode)
			return EXIT_DONE;
	copy = malloc(sizeof(*copy));
	if (!copy)
		return complain_failed("no memory");
	*copy = part;
	r->parts[r->part_count++] = copy;
	rc = survey_part(r, copy);
	if (rc != STORAGE_VANISHED)
		return rc;
	free(r->parts[--r->part_count]);
	return EXIT_DONE;
}

static int by_start(const void *left, const void *right)
{
	const struct recording_part *a = *(struct recording_part *const *)left;
	const struct recording_part *b = *(struct recording_part *const *)right;

	if (a->contents.start_ns != b->contents.start_ns)
		return a->contents.start_ns > b->contents.start_ns ? 1 : -1;
	return strverscmp(a->path, b->path);
}

static int by_time(const void *left, const void *right)
{
	const struct recording_end *a = left, *b = right;

	return (a->time_ns > b->time_ns) - (a->time_ns < b->time_ns);
}

int recording_open(struct recording *r, const char *const *paths, size_t count,
		   struct catalog *catalog)
{
	int rc = catalog ? catalog_check(catalog) : EXIT_DONE;
	size_t file_count = 0;

	*r = (struct recording){.catalog = catalog, .start_ns = UINT64_MAX};
	r->folders = calloc(count, sizeof(*r->folders));
	for (size_t i = 0; r->folders && i < count && rc == EXIT_DONE; i++) {
		rc = folder_open(&r->folders[r->folder_count++], paths[i]);
		file_count += r->folders[i].file_count;
	}
	r->parts = calloc(file_count + 1, sizeof(struct recording_part *));
	if (!r->folders || !r->parts)
		return complain_failed("no memory");
	for (const struct folder *f = r->folders; f < r->folders + r->folder_count; f++)
		for (size_t i = 0; i < f->file_count && rc == EXIT_DONE; i++)
			rc = add_part(r, f, f->files[i]);
	if (r->start_ns > r->end_ns)
		r->start_ns = r->end_ns;
	qsort(r->parts, r->part_count, sizeof(struct recording_part *), by_start);
	if (r->ends)
		qsort(r->ends, r->end_count, sizeof(*r->ends), by_time);
	return rc;
}

void recording_close(struct recording *r)
{
	for (struct track *t = r->tracks; t; t = r->tracks) {
		r->tracks = t->next;
		track_free(t);
	}
	for (size_t i = 0; i < r->part_count; i++) {
		close_part(r->parts[i]);
		free(r->parts[i]->profile);
		free(r->parts[i]->library);
		free(r->parts[i]);
	}
	for (size_t i = 0; i < r->folder_count; i++)
		folder_close(&r->folders[i]);
	copies_fini(&r->copies);
	free(r->ends);
	free(r->parts);
	free(r->folders);
	free(r->unpacked.data);
	mcap_codec_fini(&r->codec);
}

/* ---- the merge ---- */

static uint64_t after_start(const struct recording *r, int64_t ns)
{
	uint64_t sum;

	return ns == APUS_INFINITE_NS || ckd_add(&sum, r->start_ns, (uint64_t)ns) ? UINT64_MAX
										  : sum;
}

void recording_rewind(struct recording *r, int64_t from_ns, int64_t to_ns)
{
	for (; r->active; r->active = r->active->next_active)
		put_aside(r->active);
	r->current = NULL;
	r->next_part = r->next_end = 0;
	r->from_ns = from_ns ? after_start(r, from_ns) : 0; /* an index may misstate the start */
	r->skips_carried = r->from_ns > 0 && (r->from_ns <= r->to_ns || r->to_ns == 0);
	r->has_read = false;
	if (r->from_ns <= r->to_ns) {
		copies_clear(&r->copies);
		for (struct track *t = r->tracks; t; t = t->next)
			t->read_seq = 0;
	}
	r->to_ns = after_start(r, to_ns);
}

/* The link to a part in the list of active parts; for NULL, the end of that list. */
static struct recording_part **link_to(struct recording *r, const struct recording_part *part)
{
	struct recording_part **link = &r->active;

	while (*link && *link != part)
		link = &(*link)->next_active;
	return link;
}

static void advance(struct recording *r, struct recording_part *part)
{
	if (storage_next(part->storage, &part->head))
		return;
	*link_to(r, part) = part->next_active;
	put_aside(part);
}

static void activate(struct recording *r, struct recording_part *part)
{
	if (part->contents.end_ns < r->from_ns || part->contents.start_ns > r->to_ns)
		return;
	if ((!part->storage && open_part(part, false) != EXIT_DONE) ||
	    !storage_seek(part->storage, r->from_ns, r->to_ns)) {
		/* Without its oldest parts, a recording only starts later. */
		if (!has_vanished(part))
			report_loss(part, "the file cannot be read; its messages are skipped");
		else if (r->has_read)
			report_loss(part, "the recorder has deleted this part before it was read");
		return;
	}
	r->has_read = true;
	part->next_active = NULL;
	part->is_active = true;
	*link_to(r, NULL) = part;
	advance(r, part);
}

static int64_t seq_of_head(const struct recording_part *part)
{
	return part->channels[part->head.channel].sequence_base + part->head.sequence;
}

/* Whether a part may be of another recorder, and its messages from `time_ns` on as old as the head of `first`. */
static bool is_beside(const struct recording_part *part, uint64_t time_ns,
		      const struct recording_part *first)
{
	return part != first && part->contents.start_ns < first->contents.end_ns &&
	       first->contents.start_ns < part->contents.end_ns &&
	       time_ns - first->head.log_time_ns <= COPIES_SKEW_NS;
}

/* The head of `first` skips numbers of its writer. A recorder whose clock is ahead may yet bring them, so the
 * writers' own times decide here. Returns the part whose head comes next. */
static struct recording_part *fill_gap(struct recording_part *first, const struct copies_writer *w)
{
	for (const struct copies_share *share = w->shares; share; share = share->next) {
		struct recording_part *part = share->part;
		const struct copies_share *its;

		if (!part->is_active || !is_beside(part, part->head.log_time_ns, first))
			continue;
		its = part->channels[part->head.channel].share;
		if (its && its->writer == w
			    ? seq_of_head(part) < seq_of_head(first)
			    : part->head.publish_time_ns <= first->head.publish_time_ns)
			return part;
	}
	return first;
}

/* The writer of a part's head, if other parts have it too and the head skips some of its numbers. */
static const struct copies_writer *writer_with_gap(const struct recording_part *part)
{
	const struct recording_channel *meaning = &part->channels[part->head.channel];
	const struct copies_writer *w =
		meaning->share && meaning->track->user ? meaning->share->writer : NULL;

	return w && w->shares->next && seq_of_head(part) - 1 > w->highest_seq ? w : NULL;
}

/* The part with the next message, or NULL, and the time at which that is due. At equal times the part that started first wins. */
static struct recording_part *next_due(struct recording *r, uint64_t *time_ns_out)
{
	if (r->current)
		advance(r, r->current);
	for (;;) {
		struct recording_part *first = r->active;
		struct recording_part *next =
			r->next_part < r->part_count ? r->parts[r->next_part] : NULL;
		const struct copies_writer *w;

		for (struct recording_part *part = first; part; part = part->next_active)
			if (part->head.log_time_ns < first->head.log_time_ns)
				first = part;
		w = first ? writer_with_gap(first) : NULL;
		if (next && (!first || next->contents.start_ns < first->head.log_time_ns ||
			     (w && is_beside(next, next->contents.start_ns, first)))) {
			activate(r, r->parts[r->next_part++]);
			continue;
		}
		*time_ns_out = first ? first->head.log_time_ns : r->to_ns;
		return r->current = w && r->active->next_active ? fill_gap(first, w) : first;
	}
}

/* The next end of a wanted track up to a time, or NULL. */
static const struct recording_end *next_end(struct recording *r, uint64_t time_ns)
{
	while (r->next_end < r->end_count && r->ends[r->next_end].time_ns <= time_ns) {
		const struct recording_end *end = &r->ends[r->next_end++];

		if (end->time_ns >= r->from_ns && end->track->user)
			return end;
	}
	return NULL;
}

/* ---- changes ---- */

static bool decode_event(const struct mcap_message *m, struct apus_raw_sample *s)
{
	const uint8_t *event = m->data;

	if (m->bytes < EVENT_PAYLOAD || event[EVENT_KIND] == APUS_ALIVE ||
	    event[EVENT_KIND] > KIND_WRITER_ENDED ||
	    mcap_load(event + EVENT_PAYLOAD_LENGTH, 4) > m->bytes - EVENT_PAYLOAD)
		return false;
	s->kind = event[EVENT_KIND];
	s->key_only = event[EVENT_KEY_ONLY];
	s->key_hash = event[EVENT_HAS_KEY_HASH] ? event + EVENT_KEY_HASH : NULL;
	s->payload_bytes = (uint32_t)mcap_load(event + EVENT_PAYLOAD_LENGTH, 4);
	s->payload = s->payload_bytes ? event + EVENT_PAYLOAD : NULL;
	return true;
}

/* Whether reading has passed the original of a carried value, or another part's copy of it. */
static bool has_passed(const struct recording *r, struct recording_channel *meaning,
		       uint64_t time_ns, int64_t seq)
{
	if (meaning->carried_ns != time_ns)
		meaning->known_seq = meaning->track->read_seq;
	meaning->carried_ns = time_ns;
	return r->skips_carried || seq <= meaning->known_seq;
}

/* Returns false for a head that is damaged or a copy. */
static bool read_head(struct recording *r, struct recording_part *part, struct apus_raw_sample *s)
{
	struct mcap_message *m = &part->head;
	struct recording_channel *meaning = &part->channels[m->channel];

	if (is_packed(m->data, m->bytes)) {
		part->contents.compressions |= 1U << MCAP_ZSTD;
		if (!unpack_message(&r->codec, &r->unpacked, m)) {
			report_loss(part,
				    "a compressed message is damaged or too large; it is skipped");
			return false;
		}
	}
	s->seq = seq_of_head(part);
	s->source_time_ns = (int64_t)(m->publish_time_ns & INT64_MAX);
	s->payload = m->data;
	s->payload_bytes = (uint32_t)m->bytes;
	if (!meaning->track || (meaning->has_events && !decode_event(m, s))) {
		report_loss(part, "an instance event is malformed; it is skipped");
		return false;
	}
	if (meaning->is_carried && has_passed(r, meaning, m->log_time_ns, s->seq))
		return false;
	if (s->seq > meaning->track->read_seq)
		meaning->track->read_seq = s->seq;
	/* Each writer of a stream has its own source times, and the log time stands in for a missing one. */
	return !meaning->share || s->kind == KIND_WRITER_ENDED ||
	       !copies_note(meaning->share, s->seq, s->source_time_ns,
			    !*meaning->track->stream && m->publish_time_ns != m->log_time_ns);
}

struct track *recording_next(struct recording *r, struct apus_raw_sample *s)
{
	for (;;) {
		uint64_t time_ns;
		struct recording_part *part = next_due(r, &time_ns);
		const struct recording_end *end = next_end(r, time_ns);
		struct track *t = part ? part->channels[part->head.channel].track : NULL;

		*s = (struct apus_raw_sample){
			.reception_time_ns = (int64_t)((end ? end->time_ns : time_ns) & INT64_MAX)};
		if (end) {
			r->current = NULL; /* its head is still to come */
			s->kind = KIND_WRITER_ENDED;
			return end->track;
		}
		if (!part || ((!t || t->user) && read_head(r, part, s)))
			return t;
	}
}
