/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the files of a recording; see recording.h. */
#include "tools/replay/recording.h"

#include <errno.h>
#include <sys/stat.h>

#include "tools/bag/storage.h"
#include "tools/bag/unpack.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "tools/record/layout.h"

/* A file that is damaged throughout would otherwise fill the terminal. */
#define PROBLEMS_SHOWN 20
/* Files that stay open because opening them is slow. Each takes up to two descriptors and 2 MiB. */
#define KEPT_MAX 256

/* What a channel of an open part means. */
struct recording_channel {
	struct track *track; /* NULL: its messages are skipped */
	bool has_events;
	int64_t sequence_base;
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

static bool map_channel(struct recording_part *part, const struct mcap_channel *c)
{
	struct recording *r = part->recording;
	const struct track_origin origin = {r->catalog, part->folder,
					    storage_contents(part->storage).profile};
	const char *owner = mcap_channel_value(c, LAYOUT_EVENTS_OF);
	const char *high = mcap_channel_value(c, LAYOUT_SEQUENCE_HIGH);
	struct recording_channel *meaning = &part->channels[c->id];

	/* An event channel is defined after its data channel. */
	if (owner && strtoul(owner, NULL, 10) < c->id) {
		*meaning = part->channels[strtoul(owner, NULL, 10)];
		meaning->has_events = true;
		return true;
	}
	meaning->track = track_of(&r->tracks, &origin, c);
	meaning->sequence_base = high ? (int64_t)(strtoul(high, NULL, 10) & INT32_MAX) << 32 : 0;
	if (meaning->track && meaning->track->bad_qos)
		report(part, "a channel's QoS cannot be read; the default QoS is used");
	return meaning->track != NULL;
}

static bool map_channels(struct recording_part *part, bool count)
{
	const uint32_t ids = storage_contents(part->storage).channel_ids;

	part->channels = calloc(ids + 1, sizeof(*part->channels));
	for (uint32_t id = 0; part->channels && id < ids; id++) {
		const struct mcap_channel *c = storage_channel(part->storage, (uint16_t)id);
		const struct recording_channel *meaning = &part->channels[id];

		if (c && !map_channel(part, c))
			return false;
		if (c && count && meaning->track)
			*(meaning->has_events ? &meaning->track->event_count
					      : &meaning->track->sample_count) += c->message_count;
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

/* Only the first opening of a file reports its damage and counts its messages. */
static int open_part(struct recording_part *part, bool first_time)
{
	int rc;

	part->quiet = !first_time;
	rc = storage_open(part->path, &(struct mcap_reader_options){.report = report, .user = part},
			  &part->storage);
	if (rc == EXIT_DONE && !map_channels(part, first_time))
		rc = complain_failed("no memory");
	part->quiet = false;
	if (rc != EXIT_DONE)
		close_part(part);
	return rc;
}

static void put_aside(struct recording_part *part)
{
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
			   (storage_opens_slowly(part->storage) && r->kept_count++ < KEPT_MAX);
	put_aside(part);
	return part->profile && part->library ? EXIT_DONE : complain_failed("no memory");
}

static int add_part(struct recording *r, const struct folder *folder, const char *path)
{
	struct recording_part part = {.path = path, .recording = r, .folder = folder}, *copy;
	struct stat status;

	if (stat(path, &status) != 0)
		return complain_failed("cannot open %s: %s", shown(path), strerror(errno));
	/* A recorder that is killed while it starts a new part leaves that part empty. */
	if (r->part_count > 0 && status.st_size == 0) {
		report(&part, "the file is empty");
		return EXIT_DONE;
	}
	/* A shell pattern for all files of a bag names each part again through metadata.yaml. */
	part.device = status.st_dev;
	part.inode = status.st_ino;
	for (size_t i = 0; i < r->part_count; i++)
		if (r->parts[i]->device == part.device && r->parts[i]->inode == part.inode)
			return EXIT_DONE;
	copy = malloc(sizeof(*copy));
	if (!copy)
		return complain_failed("no memory");
	*copy = part;
	r->parts[r->part_count++] = copy;
	return survey_part(r, copy);
}

static int by_start(const void *left, const void *right)
{
	const struct recording_part *a = *(struct recording_part *const *)left;
	const struct recording_part *b = *(struct recording_part *const *)right;

	if (a->contents.start_ns != b->contents.start_ns)
		return a->contents.start_ns > b->contents.start_ns ? 1 : -1;
	return strverscmp(a->path, b->path);
}

int recording_open(struct recording *r, const char *const *paths, size_t count,
		   struct catalog *catalog)
{
	int rc = catalog_check(catalog);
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
	free(r->parts);
	free(r->folders);
	free(r->unpacked.data);
	mcap_codec_fini(&r->codec);
}

/* ---- the merge ---- */

static uint64_t after_start(const struct recording *r, int64_t ns)
{
	uint64_t sum;

	return ns == APUS_INFINITE_NS || __builtin_add_overflow(r->start_ns, (uint64_t)ns, &sum)
		       ? UINT64_MAX
		       : sum;
}

void recording_rewind(struct recording *r, int64_t from_ns, int64_t to_ns)
{
	for (; r->active; r->active = r->active->next_active)
		put_aside(r->active);
	r->current = NULL;
	r->next_part = 0;
	r->from_ns = from_ns ? after_start(r, from_ns) : 0; /* an index may misstate the start */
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
		report_loss(part, "the file cannot be read; its messages are skipped");
		return;
	}
	part->next_active = NULL;
	*link_to(r, NULL) = part;
	advance(r, part);
}

/* The part with the next message, or NULL. At equal times the part that started first wins. */
static struct recording_part *next_due(struct recording *r)
{
	if (r->current)
		advance(r, r->current);
	for (;;) {
		struct recording_part *first = r->active;

		for (struct recording_part *part = first; part; part = part->next_active)
			if (part->head.log_time_ns < first->head.log_time_ns)
				first = part;
		if (r->next_part == r->part_count ||
		    (first && first->head.log_time_ns <= r->parts[r->next_part]->contents.start_ns))
			return r->current = first;
		activate(r, r->parts[r->next_part++]);
	}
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

struct track *recording_next(struct recording *r, struct apus_raw_sample *s)
{
	for (struct recording_part *part; (part = next_due(r));) {
		struct mcap_message *m = &part->head;
		const struct recording_channel *meaning = &part->channels[m->channel];

		if (meaning->track && !meaning->track->user)
			continue;
		if (is_packed(m->data, m->bytes)) {
			part->contents.compressions |= 1U << MCAP_ZSTD;
			if (!unpack_message(&r->codec, &r->unpacked, m)) {
				report_loss(
					part,
					"a compressed message is damaged or too large; it is skipped");
				continue;
			}
		}
		*s = (struct apus_raw_sample){
			.seq = meaning->sequence_base + m->sequence,
			.reception_time_ns = (int64_t)(m->log_time_ns & INT64_MAX),
			.source_time_ns = (int64_t)(m->publish_time_ns & INT64_MAX),
			.payload = m->data,
			.payload_bytes = (uint32_t)m->bytes,
		};
		if (meaning->track && (!meaning->has_events || decode_event(m, s)))
			return meaning->track;
		report_loss(part, "an instance event is malformed; it is skipped");
	}
	return NULL;
}
