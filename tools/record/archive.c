/* SPDX-License-Identifier: Apache-2.0 */
/* A recording that is being made; see archive.h and layout.h. */
#include "tools/record/archive.h"

#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "toolkit/capture/last_values.h"
#include "toolkit/common/display.h"
#include "toolkit/common/guid.h"
#include "toolkit/common/terminal.h"
#include "toolkit/recording/layout.h"
#include "tools/record/channels.h"
#include "tools/record/incident.h"

#define CHUNK_BYTES ((size_t)1 << 20)
/* A change needs up to two channels, and the end of a writer one. */
#define CHANNELS_MAX (MCAP_IDS - 4)
/* The last values of a keyed writer whose instances cannot be told apart. */
#define UNKNOWN_KEYS_DEPTH 1024

struct topic {
	struct topic *next;
	struct lane *latest; /* has written last */
	size_t running_count, untold_count;
	char name[];
};

/* A source in the archive. */
struct lane {
	struct archive_tally tally; /* first, for the users of source->user */
	struct lane *next;
	struct topic *topic;
	struct channel_writer writer;
	uint16_t data, events, carried; /* channels in the open file; 0: none yet */
	uint32_t sequence_high, carried_high;
	struct last_owner values;
	int64_t ended_ns; /* 0: the recording has no end of it */
	bool has_returned;
	/* No channel with messages has its end yet: none of its topic, or none at all while that is urgent. */
	bool is_untold, is_urgent;
};

struct archive {
	const struct archive_options *options;
	struct series series;
	struct incident incident;
	struct mcap_writer_options mcap;
	char library[PART_LIBRARY_BYTES];
	int fd;
	struct mcap_writer *writer; /* NULL between files */
	struct channels channels;
	struct archive_totals retired; /* of closed channels and parts */
	uint64_t carried_bytes;        /* the size of the open file behind its last values */
	int64_t first_ns,
		last_ns; /* log times: of the open file's first new change (0: none), the latest */
	struct topic *topics;
	struct lane *lanes;
	struct last_values values;
	struct mcap_buffer scratch;
	bool has_urgent, has_dropped_values, has_warned, failed;
};

static void complain_full(const struct archive *a, int error)
{
	const struct series_options *o = &a->options->series;
	const size_t incidents = incidents_on_disk(&a->series);
	const char *full =
		o->min_free_bytes ? "the disk is full up to --min-free" : "the disk is full";

	if (incidents)
		complain("%s: %s, with %zu incident%s that no bound deletes; recording stops; move "
			 "the folders %.*s_incident_* away",
			 shown(o->path), full, incidents, incidents == 1 ? "" : "s",
			 (int)parts_stem_bytes(o->path), o->path);
	else if (o->is_bounded)
		complain("%s: %s, and deleting the old parts would not be enough; recording stops",
			 shown(o->path), full);
	else
		complain("%s: %s (%s); recording stops, and the file stays readable; --min-free "
			 "SIZE deletes old parts instead",
			 shown(a->series.path), full, strerror(-error));
}

static bool fail(struct archive *a, int error)
{
	if (!a->failed && (error == -ENOSPC || error == -EDQUOT))
		complain_full(a, error);
	else if (!a->failed)
		complain("cannot write %s: %s; recording stops", shown(a->series.path),
			 apus_refusal(-error));
	a->failed = true;
	return false;
}

bool archive_flush(struct archive *a)
{
	const int rc = a->writer ? mcap_writer_flush(a->writer) : 0;

	return rc == 0 ? !a->failed : fail(a, rc);
}

/* ---- channels ---- */

static bool add_channel(struct archive *a, const struct lane *l, struct channel_use use,
			uint16_t *channel_out)
{
	const int id = channels_add(&a->channels, &l->writer, use);

	*channel_out = id < 0 ? 0 : (uint16_t)id;
	return id >= 0 || fail(a, id);
}

/* What the lane's open channels have in the file. */
static struct archive_tally in_channels(const struct archive *a, const struct lane *l)
{
	const uint64_t events = l->events ? mcap_writer_stored(a->writer, l->events) : 0;

	if (!l->data)
		return (struct archive_tally){};
	return (struct archive_tally){.stored = mcap_writer_stored(a->writer, l->data) + events,
				      .bytes = mcap_writer_stored_bytes(a->writer, l->data) +
					       mcap_writer_stored_bytes(a->writer, l->events) -
					       events * EVENT_PAYLOAD};
}

/* Adds the lane's channels to its tally. Their messages must have been flushed. */
static void retire_channels(struct archive *a, struct lane *l)
{
	const struct archive_tally open = in_channels(a, l);

	l->tally.stored += open.stored;
	l->tally.bytes += open.bytes;
	a->retired.samples += open.stored;
	a->retired.bytes += open.bytes;
	l->data = l->events = 0;
}

static bool write_message(struct archive *a, uint16_t channel, const struct apus_raw_sample *s,
			  const void *data, size_t bytes)
{
	const struct mcap_message m = {
		channel, (uint32_t)s->seq, (uint64_t)a->last_ns, (uint64_t)s->source_time_ns, data,
		bytes};
	const int rc = mcap_writer_write(a->writer, &m);

	return rc == 0 || fail(a, rc);
}

/* ---- the ends of writers ---- */

/* An end is later than each message before it, and no later than any behind it. */
static bool write_end(struct archive *a, struct lane *l)
{
	char text[24];

	l->ended_ns = ++a->last_ns;
	l->topic->untold_count += !l->is_untold;
	l->is_untold = true;
	/* It takes its values from a topic that goes on, even if that is quiet. */
	l->is_urgent = l->topic->running_count > 0;
	a->has_urgent |= l->is_urgent;
	snprintf(text, sizeof(text), "%" PRId64, l->ended_ns);
	return add_channel(a, l, (struct channel_use){l->sequence_high, 0, LAYOUT_ENDED, text},
			   &(uint16_t){0});
}

/* The value of LAYOUT_DEPARTED for a topic's next channel. NULL without memory. */
static const char *tell_ends(struct archive *a, struct topic *topic)
{
	char text[GUID_TEXT_BYTES + 24], guid[GUID_TEXT_BYTES];

	a->scratch.bytes = 0;
	for (struct lane *l = a->lanes; l; l = l->next) {
		if (!l->is_urgent && !(l->is_untold && l->topic == topic))
			continue;
		snprintf(text, sizeof(text), "%s%s@%" PRId64, a->scratch.bytes ? " " : "",
			 guid_to_text(&l->writer.source->guid, guid), l->ended_ns);
		mcap_put_bytes(&a->scratch, text, strlen(text));
		l->is_urgent = false;
		l->is_untold &= l->topic != topic;
	}
	mcap_put(&a->scratch, 0, 1);
	topic->untold_count = 0;
	a->has_urgent = false;
	return a->scratch.failed ? nullptr : (const char *)a->scratch.data;
}

/* ---- last values ---- */

/* The values of such a source outlast its writer, and those of later writers replace them. */
static bool is_stored(const struct lane *l)
{
	return l->writer.qos.durability >= APUS_TRANSIENT || l->writer.source->is_of_store;
}

static struct last_key scope_of(const struct lane *l)
{
	const struct apus_qos *qos = &l->writer.qos;
	struct last_key key = {{(uintptr_t)l->topic}};

	for (uint32_t i = 0; i < qos->partition_count; i++)
		key.scope[1] = mcap_crc((uint32_t)key.scope[1], qos->partitions[i],
					strlen(qos->partitions[i]) + 1);
	if (!is_stored(l))
		memcpy(key.scope, &l->writer.source->guid, sizeof(key.scope));
	return key;
}

/* A KEEP_ALL history has no end, so it counts as one of depth 1. */
static void keep_value(struct archive *a, struct lane *l, const struct apus_raw_sample *s)
{
	const struct apus_qos *qos = &l->writer.qos;
	struct last_key key = scope_of(l);
	const bool has_key =
		last_key_find(&key, l->writer.source->publication.keyed, l->writer.type, s);
	const uint64_t depth = !has_key                         ? UNKNOWN_KEYS_DEPTH
			       : qos->history == APUS_KEEP_LAST ? qos->depth
								: 1;

	if (s->kind == APUS_ALIVE)
		a->has_dropped_values |= !last_values_add(&a->values, &key, &l->values, s, depth);
	else if (has_key && (s->kind & APUS_DISPOSE || !is_stored(l)))
		last_values_drop_instance(&a->values, &key);
	while (a->values.bytes > a->options->values_bytes) {
		last_values_drop(&a->values, a->values.first);
		a->has_dropped_values = true;
	}
}

static bool carry_value(struct archive *a, struct lane *l, const struct apus_raw_sample *s)
{
	const uint32_t high = (uint32_t)(s->seq >> 32);

	if ((!l->carried || high != l->carried_high) &&
	    !add_channel(a, l, (struct channel_use){high, 0, LAYOUT_CARRIED, "true"}, &l->carried))
		return false;
	l->carried_high = high;
	return write_message(a, l->carried, s, s->payload, s->payload_bytes);
}

/* Begins a part with the values that durable writers hold, and with the ends of those that have left. */
static bool carry_values(struct archive *a)
{
	for (struct last_value *value = a->values.first, *next; value; value = next) {
		struct lane *l = value->owner->user;

		next = value->next;
		if (a->last_ns - value->sample.reception_time_ns >= l->writer.qos.lifespan_ns) {
			last_values_drop(&a->values, value);
		} else if (!l->carried && a->channels.count >= CHANNELS_MAX / 4) {
			last_values_drop(&a->values, value);
			a->has_dropped_values = true;
		} else if (!carry_value(a, l, &value->sample)) {
			return false;
		}
	}
	for (struct lane *l = a->lanes; l; l = l->next)
		if (l->carried && l->ended_ns && !l->has_returned && !write_end(a, l))
			return false;
	if (a->has_dropped_values && !a->has_warned)
		complain("warning: the last values of durable topics exceed --buffer, or have too "
			 "many writers; later parts lack the oldest");
	a->has_warned = a->has_dropped_values;
	return archive_flush(a);
}

/* ---- parts ---- */

static int make_room(void *user, uint64_t file_bytes, uint64_t more_bytes)
{
	return series_make_room(user, file_bytes, more_bytes);
}

static bool open_part(struct archive *a)
{
	int rc = a->fd = series_begin_part(&a->series);

	if (rc < 0)
		return fail(a, rc);
	parts_library(a->series.number, a->library);
	rc = mcap_writer_create(a->fd, &a->mcap, &a->writer);
	if (rc != 0) {
		close(a->fd);
		return fail(a, rc);
	}
	a->channels.writer = a->writer;
	a->channels.is_first_part = a->series.begun_count == 1;
	a->first_ns = 0;
	rc = incident_add_part(&a->incident, &a->series);
	series_sync(&a->series, a->fd);
	if (rc != 0)
		return fail(a, rc);
	carry_values(a);
	a->carried_bytes = mcap_writer_file_bytes(a->writer);
	return !a->failed;
}

static bool close_part(struct archive *a)
{
	int rc = mcap_writer_finish(a->writer);
	const uint64_t bytes = mcap_writer_file_bytes(a->writer);

	if (close(a->fd) != 0 && rc == 0)
		rc = -errno;
	for (struct lane *l = a->lanes; l; l = l->next) {
		retire_channels(a, l);
		l->carried = 0;
	}
	channels_clear(&a->channels);
	mcap_writer_destroy(a->writer);
	a->writer = nullptr;
	a->retired.file_bytes += bytes;
	series_end_part(&a->series, bytes, a->incident.until_ns != 0, a->last_ns);
	return rc == 0 ? !a->failed : fail(a, rc);
}

/* Readers sort by log time, so it must not run backwards. */
static void set_time(struct archive *a, int64_t now_ns)
{
	if (now_ns > a->last_ns)
		a->last_ns = now_ns;
}

static bool is_incident_over(const struct archive *a, int64_t now_ns)
{
	return a->incident.until_ns && now_ns > a->incident.until_ns;
}

bool archive_split(struct archive *a, int64_t now_ns)
{
	set_time(a, now_ns);
	if (a->failed || !close_part(a))
		return false;
	if (is_incident_over(a, a->last_ns))
		incident_end(&a->incident, a->last_ns);
	return open_part(a);
}

/* The time of a part counts from its first new change, so a silent domain makes no parts. */
static bool is_time_over(const struct archive *a, int64_t now_ns)
{
	const int64_t part_ns = series_part_ns(&a->series);

	return (a->first_ns && part_ns && now_ns - a->first_ns >= part_ns) ||
	       is_incident_over(a, now_ns);
}

/* Whether a change of this size belongs in the next file. Last values take at most half of a full part. */
static bool is_full(struct archive *a, uint32_t bytes)
{
	uint64_t limit = series_part_bytes(&a->series);

	if (a->channels.count >= CHANNELS_MAX)
		return true;
	if (a->first_ns == 0 || limit == 0)
		return false;
	if (limit < 2 * a->carried_bytes)
		limit = 2 * a->carried_bytes;
	/* The open chunk counts with its uncompressed size and half as much for its index. Only
	 * writing it shows how much room is really left. */
	if (mcap_writer_file_bytes(a->writer) + mcap_writer_pending_bytes(a->writer) / 2 * 3 +
		    bytes <
	    limit)
		return false;
	return archive_flush(a) && mcap_writer_file_bytes(a->writer) + bytes + limit / 32 >= limit;
}

bool archive_advance(struct archive *a, int64_t now_ns)
{
	series_expire(&a->series, now_ns);
	return is_time_over(a, now_ns) ? archive_split(a, now_ns) : !a->failed;
}

bool archive_trigger(struct archive *a, int64_t now_ns, const char *cause)
{
	const uint64_t count = a->incident.count;
	int rc;

	if (a->failed || (is_incident_over(a, now_ns) && !archive_split(a, now_ns)))
		return false;
	set_time(a, now_ns);
	rc = incident_trigger(&a->incident, &a->series, a->last_ns, cause);
	/* What has caused the trigger may cut the power next. */
	if (rc == 0 && a->incident.count > count && archive_flush(a))
		series_sync(&a->series, a->fd);
	return rc == 0 ? !a->failed : fail(a, rc);
}

bool archive_finish(struct archive *a)
{
	if (a->writer)
		close_part(a);
	incident_end(&a->incident, a->last_ns);
	return !a->failed;
}

/* ---- changes ---- */

static struct topic *topic_of(struct archive *a, const char *name)
{
	struct topic *t = a->topics;

	while (t && strcmp(t->name, name) != 0)
		t = t->next;
	if (t || !(t = calloc(1, sizeof(*t) + strlen(name) + 1)))
		return t;
	memcpy(t->name, name, strlen(name) + 1);
	t->next = a->topics;
	return a->topics = t;
}

static struct lane *lane_of(struct archive *a, struct source *s,
			    const struct apus_raw_sample *first)
{
	struct topic *t;
	struct lane *l;

	if (s->user)
		return s->user;
	t = topic_of(a, s->publication.topic);
	l = t ? calloc(1, sizeof(*l)) : nullptr;
	if (!l)
		return nullptr;
	l->writer = (struct channel_writer){
		s, s->type && (!s->guessed || type_fits(s->type, first)) ? s->type : nullptr,
		s->publication.qos};
	publication_offer_representation(&l->writer.qos, first->payload, first->payload_bytes);
	l->values.user = l;
	l->topic = t;
	l->next = a->lanes;
	a->lanes = l;
	t->running_count++;
	return s->user = l;
}

static void encode_event(struct mcap_buffer *b, const struct apus_raw_sample *s)
{
	uint8_t header[EVENT_PAYLOAD] = {0, 1};

	header[EVENT_KIND] = s->kind;
	header[EVENT_KEY_ONLY] = s->key_only;
	header[EVENT_HAS_KEY_HASH] = s->key_hash != NULL;
	if (s->key_hash)
		memcpy(header + EVENT_KEY_HASH, s->key_hash, APUS_KEY_HASH_BYTES);
	mcap_store(header + EVENT_PAYLOAD_LENGTH, s->payload_bytes, 4);
	b->bytes = 0;
	mcap_put_bytes(b, header, sizeof(header));
	mcap_put_bytes(b, s->payload, s->payload_bytes);
}

/* MCAP has 32 bits for a sequence number. A new channel says when the others change, or that writers have ended. */
static bool prepare_channels(struct archive *a, struct lane *l, const struct apus_raw_sample *s)
{
	const bool tells = l->topic->untold_count > 0 || a->has_urgent;
	const struct channel_use plain = {(uint32_t)(s->seq >> 32)};
	struct channel_use use = plain;

	if (l->data && (tells || plain.sequence_high != l->sequence_high)) {
		if (!archive_flush(a))
			return false;
		retire_channels(a, l);
	}
	l->sequence_high = plain.sequence_high;
	if (tells) {
		use.key = LAYOUT_DEPARTED;
		use.value = tell_ends(a, l->topic);
		if (!use.value)
			return fail(a, -ENOMEM);
	}
	if (!l->data && !add_channel(a, l, s->kind == APUS_ALIVE ? use : plain, &l->data))
		return false;
	use.events_of = l->data;
	return s->kind == APUS_ALIVE || l->events || add_channel(a, l, use, &l->events);
}

static bool write_change(struct archive *a, struct source *source, struct apus_raw_sample s)
{
	struct lane *l = lane_of(a, source, &s);

	if (!l)
		return fail(a, -ENOMEM);
	l->tally.offered++;
	set_time(a, s.reception_time_ns);
	if (a->failed ||
	    ((is_time_over(a, a->last_ns) || is_full(a, s.payload_bytes)) &&
	     !archive_split(a, a->last_ns)) ||
	    !prepare_channels(a, l, &s))
		return false;
	if (a->first_ns == 0)
		a->first_ns = a->last_ns;
	if (s.source_time_ns < 0)
		s.source_time_ns = a->last_ns;
	l->topic->latest = l;
	if (l->writer.qos.durability != APUS_VOLATILE)
		keep_value(a, l, &s);
	if (s.kind == APUS_ALIVE)
		return write_message(a, l->data, &s, s.payload, s.payload_bytes);
	encode_event(&a->scratch, &s);
	return a->scratch.failed
		       ? fail(a, -ENOMEM)
		       : write_message(a, l->events, &s, a->scratch.data, a->scratch.bytes);
}

bool archive_write(struct archive *a, struct source *source, const struct apus_raw_sample *s)
{
	struct lane *l = source->user;

	if (s->kind != KIND_WRITER_ENDED)
		return write_change(a, source, *s);
	if (!l || a->failed)
		return !a->failed;
	if (a->channels.count >= CHANNELS_MAX && !archive_split(a, s->reception_time_ns))
		return false;
	set_time(a, s->reception_time_ns - 1);
	l->topic->running_count--;
	return write_end(a, l);
}

/* ---- sources that have ended ---- */

void archive_note_return(const struct source *source, bool has_returned)
{
	if (source->user)
		((struct lane *)source->user)->has_returned = has_returned;
}

/* As in a replay, the last writer of a topic keeps its values until another one writes. */
bool archive_release(struct archive *a, struct source *source, bool is_gone,
		     struct archive_tally *tally_out)
{
	struct lane *l = source->user, **link;

	*tally_out = (struct archive_tally){};
	if (!l)
		return true;
	if (is_gone && !is_stored(l) && l->topic->latest != l)
		last_values_drop_owner(&a->values, &l->values);
	if (a->failed || l->values.count > 0 || l->is_untold || l->is_urgent)
		return false;
	retire_channels(a, l);
	*tally_out = l->tally;
	l->topic->running_count -= l->ended_ns == 0;
	if (l->topic->latest == l)
		l->topic->latest = nullptr;
	for (link = &a->lanes; *link != l;)
		link = &(*link)->next;
	*link = l->next;
	free(l);
	source->user = nullptr;
	return true;
}

/* ---- life ---- */

struct archive_totals archive_totals(const struct archive *a)
{
	const uint64_t open_bytes = a->writer ? mcap_writer_file_bytes(a->writer) : 0;
	struct archive_totals totals = a->retired;

	for (struct lane *l = a->lanes; l; l = l->next) {
		const struct archive_tally open = in_channels(a, l);

		totals.samples += open.stored;
		totals.bytes += open.bytes;
	}
	totals.parts = a->series.begun_count;
	totals.deleted_parts = a->series.deleted_count;
	totals.incidents = a->incident.count;
	totals.file_bytes += open_bytes;
	totals.disk_bytes = a->series.closed_bytes + open_bytes;
	return totals;
}

int archive_open(const struct archive_options *o, int64_t now_ns, struct archive **archive_out)
{
	struct archive *a = calloc(1, sizeof(*a));
	int rc;

	if (!a)
		return complain_failed("no memory");
	a->options = o;
	a->channels = (struct channels){.ros = o->ros, .msg_directories = &o->msg_directories};
	a->mcap = (struct mcap_writer_options){o->ros ? "ros2" : "",
					       a->library,
					       o->compression,
					       CHUNK_BYTES,
					       a->series.directory,
					       o->series.is_bounded ? make_room : nullptr,
					       &a->series};
	rc = series_open(&a->series, &o->series, now_ns);
	a->last_ns = now_ns + a->series.lead_ns;
	if (rc == EXIT_DONE && !open_part(a))
		rc = EXIT_FAILED;
	if (rc == EXIT_DONE && o->series.keeps_incidents)
		rc = incident_check(&a->series);
	if (rc == EXIT_DONE)
		*archive_out = a;
	else
		archive_destroy(a);
	return rc;
}

int64_t archive_lead_ns(const struct archive *a)
{
	return a->series.lead_ns;
}

void archive_recover(struct archive *a)
{
	series_recover(&a->series);
}

void archive_destroy(struct archive *a)
{
	if (!a)
		return;
	archive_finish(a);
	last_values_fini(&a->values);
	for (struct lane *l = a->lanes; l; l = a->lanes) {
		a->lanes = l->next;
		free(l);
	}
	for (struct topic *t = a->topics; t; t = a->topics) {
		a->topics = t->next;
		free(t);
	}
	series_close(&a->series);
	free(a->scratch.data);
	free(a);
}
