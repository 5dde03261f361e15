/* SPDX-License-Identifier: Apache-2.0 */
/* Reads MCAP files as DDS data; see recording.h. */
#include "tools/record/recording.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/common/display.h"
#include "tools/common/terminal.h"
#include "tools/json/base64.h"
#include "tools/mcap/codec.h"
#include "tools/record/layout.h"
#include "tools/record/ros.h"

/* A file that is damaged throughout would otherwise fill the terminal. */
#define PROBLEMS_SHOWN 20

/* What a channel of the open part means. */
struct recording_channel {
	struct track *track; /* NULL: its messages are skipped */
	bool has_events;
	int64_t sequence_base;
};

static void report(void *user, const char *problem)
{
	struct recording *r = user;

	if (r->quiet)
		return;
	if (++r->problem_count <= PROBLEMS_SHOWN)
		complain("warning: %s: %s", r->path, problem);
	if (r->problem_count == PROBLEMS_SHOWN)
		complain("warning: further damage is skipped without a message");
}

/* ---- tracks ---- */

static const char *value_or(const struct mcap_channel *c, const char *key, const char *otherwise)
{
	const char *value = mcap_channel_value(c, key);

	return value ? value : otherwise;
}

static void read_qos(struct recording *r, const struct mcap_channel *c, bool is_ros,
		     struct qos_words *words)
{
	const char *text = mcap_channel_value(c, LAYOUT_QOS), *name;
	struct qos_error error;
	char key[32];

	qos_words_init(words, true);
	if (text && qos_words_parse(words, text, true, &error) != 0) {
		report(r, "a channel's QoS cannot be read; the default QoS is used");
		qos_words_init(words, true);
	}
	if (!text && is_ros)
		ros_qos_parse(value_or(c, LAYOUT_ROS_QOS, ""), &words->qos);
	do {
		snprintf(key, sizeof(key), LAYOUT_PARTITION, words->qos.partition_count);
		name = mcap_channel_value(c, key);
	} while (name && qos_words_add_partition(words, name) == 0);
}

static const struct apus_type *stored_type(struct recording *r, const struct mcap_channel *c)
{
	const char *information = value_or(c, LAYOUT_TYPE_INFORMATION, "");
	const char *mapping = value_or(c, LAYOUT_TYPE_MAPPING, "");
	uint8_t *data = malloc(strlen(information) + strlen(mapping) + 1);
	const struct apus_type *type = NULL;
	size_t first, second;

	if (data && base64_decode(information, strlen(information), data, &first) &&
	    base64_decode(mapping, strlen(mapping), data + first, &second))
		type = catalog_from_objects(r->catalog, data, first, data + first, second);
	free(data);
	return type;
}

static void find_type(struct recording *r, const struct mcap_channel *c, struct track *t)
{
	const char *keyed = mcap_channel_value(c, LAYOUT_KEYED);
	const struct apus_type *type = stored_type(r, c);

	if (!type)
		type = catalog_from_files(r->catalog, t->stream.type_name);
	if (!type && keyed && c->schema) {
		type = apus_type_builtin(t->stream.type_name);
		t->builtin_type = type != NULL;
	}
	if (!type && strcmp(t->schema_encoding, "omgidl") == 0)
		type = catalog_from_text(r->catalog, c->schema->data, c->schema->name);
	t->stream.keyed = keyed ? strcmp(keyed, "true") == 0 : type && apus_type_is_keyed(type);
	t->type = type && apus_type_is_keyed(type) == t->stream.keyed ? type : NULL;
}

static void free_track(struct track *t)
{
	stream_fini(&t->stream);
	policy_data_fini(&t->data);
	free(t->name);
	free(t->writer);
	free(t->encoding);
	free(t->schema_name);
	free(t->schema_encoding);
	free(t);
}

static uint32_t digest_of(const struct track *t)
{
	char qos[QOS_PARTITION_BYTES_MAX];
	const char *const texts[] = {t->name,         t->writer,           t->encoding,
				     t->stream.topic, t->stream.type_name, qos};
	uint32_t digest = 0;

	qos_to_words(&t->stream.qos, true, qos, sizeof(qos));
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		digest = mcap_crc(digest, texts[i], strlen(texts[i]) + 1);
	return digest;
}

static struct track *make_track(struct recording *r, const struct mcap_channel *c)
{
	static struct qos_words words;
	char ros_topic[ROS_NAME_BYTES], ros_type[ROS_NAME_BYTES];
	const char *topic = c->topic, *type_name = c->schema ? c->schema->name : "";
	struct track *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		t->data.texts[i] = strdup(value_or(c, LAYOUT_POLICY_DATA(i), ""));
	t->name = strdup(topic);
	t->writer = strdup(value_or(c, LAYOUT_WRITER, ""));
	t->encoding = strdup(c->encoding);
	t->schema_name = strdup(type_name);
	t->schema_encoding = strdup(c->schema ? c->schema->encoding : "");
	t->is_ros = strcmp(mcap_reader_contents(r->reader)->profile, "ros2") == 0 ||
		    (c->schema && strncmp(c->schema->encoding, "ros2", 4) == 0);
	if (t->is_ros) {
		topic = ros_dds_topic(topic, ros_topic);
		type_name = apus_ros_dds_type_name(type_name, ros_type);
	}
	read_qos(r, c, t->is_ros, &words);
	if (t->name && t->writer && t->encoding && t->schema_name && t->schema_encoding &&
	    stream_init(&t->stream, value_or(c, LAYOUT_TOPIC, topic),
			value_or(c, LAYOUT_TYPE, type_name), false, &words.qos)) {
		find_type(r, c, t);
		t->digest = digest_of(t);
		return t;
	}
	free_track(t);
	return NULL;
}

/* The track of a channel: one that an earlier channel or part has begun, or a new one. */
static struct track *track_of(struct recording *r, const struct mcap_channel *c)
{
	struct track *t = make_track(r, c), **link = &r->tracks;

	for (; t && *link; link = &(*link)->next) {
		struct track *known = *link;

		if (known->digest == t->digest && strcmp(known->writer, t->writer) == 0 &&
		    strcmp(known->name, t->name) == 0 && known->type == t->type &&
		    strcmp(known->encoding, t->encoding) == 0 &&
		    stream_equal(&known->stream, &t->stream)) {
			free_track(t);
			return known;
		}
	}
	return t ? *link = t : NULL;
}

static bool map_channels(struct recording *r, bool count)
{
	uint32_t ids = mcap_reader_contents(r->reader)->channel_ids;

	r->channels = calloc(ids + 1, sizeof(*r->channels));
	for (uint32_t id = 0; r->channels && id < ids; id++) {
		const struct mcap_channel *c = mcap_reader_channel(r->reader, (uint16_t)id);
		const char *owner = c ? mcap_channel_value(c, LAYOUT_EVENTS_OF) : NULL;
		struct recording_channel *meaning = &r->channels[id];

		/* An event channel is defined after its data channel. */
		if (owner && strtoul(owner, NULL, 10) < id) {
			*meaning = r->channels[strtoul(owner, NULL, 10)];
			meaning->has_events = true;
		} else if (c) {
			meaning->track = track_of(r, c);
			meaning->sequence_base =
				(int64_t)(strtoul(value_or(c, LAYOUT_SEQUENCE_HIGH, ""), NULL, 10) &
					  INT32_MAX)
				<< 32;
			if (!meaning->track)
				return false;
		}
		if (count && meaning->track)
			*(meaning->has_events ? &meaning->track->event_count
					      : &meaning->track->sample_count) += c->message_count;
	}
	return r->channels != NULL;
}

/* ---- parts ---- */

static void close_part(struct recording *r)
{
	mcap_cursor_destroy(r->cursor);
	mcap_reader_close(r->reader);
	free(r->channels);
	if (r->fd >= 0)
		close(r->fd);
	r->cursor = NULL;
	r->reader = NULL;
	r->channels = NULL;
	r->fd = -1;
}

/* Only the first opening of a file reports its damage and counts its messages. */
static int open_part(struct recording *r, const char *path, bool first_time)
{
	struct stat status;
	int rc;

	close_part(r);
	r->path = path;
	r->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (r->fd < 0 || fstat(r->fd, &status) != 0)
		return complain_failed("cannot open %s: %s", path, strerror(errno));
	if (!S_ISREG(status.st_mode))
		return complain_failed("%s is not a regular file; name the .mcap files themselves",
				       path);
	r->quiet = !first_time;
	rc = mcap_reader_open(r->fd, &(struct mcap_reader_options){.report = report, .user = r},
			      &r->reader);
	if (rc == 0 && !map_channels(r, first_time))
		rc = -ENOMEM;
	r->quiet = false;
	if (rc == -EILSEQ)
		return complain_failed("%s is %s", path,
				       status.st_size ? "not an MCAP file" : "empty");
	return rc == 0 ? EXIT_DONE : complain_failed("cannot read %s: %s", path, strerror(-rc));
}

static int by_start(const void *left, const void *right)
{
	const struct recording_part *a = left, *b = right;

	if (a->contents.start_ns != b->contents.start_ns)
		return a->contents.start_ns > b->contents.start_ns ? 1 : -1;
	return strcmp(a->path, b->path);
}

static bool add_part(struct recording *r)
{
	const struct mcap_contents *c = mcap_reader_contents(r->reader);
	struct recording_part *part = &r->parts[r->part_count++];

	*part = (struct recording_part){r->path, *c, strdup(c->profile), strdup(c->library)};
	if (c->message_count > 0 && c->start_ns < r->start_ns)
		r->start_ns = c->start_ns;
	if (c->message_count > 0 && c->end_ns > r->end_ns)
		r->end_ns = c->end_ns;
	return part->profile && part->library;
}

int recording_open(struct recording *r, const char *const *paths, size_t count,
		   struct catalog *catalog)
{
	int rc = catalog_check(catalog);

	*r = (struct recording){.catalog = catalog, .fd = -1, .start_ns = UINT64_MAX};
	r->parts = calloc(count, sizeof(*r->parts));
	if (!r->parts)
		return complain_failed("no memory");
	for (size_t i = 0; i < count && rc == EXIT_DONE; i++) {
		struct stat status;

		/* A recorder that is killed while it starts a new part leaves that part empty. */
		if (i > 0 && stat(paths[i], &status) == 0 && status.st_size == 0) {
			r->path = paths[i];
			report(r, "the file is empty");
			continue;
		}
		rc = open_part(r, paths[i], true);
		if (rc == EXIT_DONE && !add_part(r))
			rc = complain_failed("no memory");
	}
	if (r->start_ns > r->end_ns)
		r->start_ns = r->end_ns;
	qsort(r->parts, r->part_count, sizeof(*r->parts), by_start);
	return rc;
}

void recording_close(struct recording *r)
{
	close_part(r);
	for (struct track *t = r->tracks; t; t = r->tracks) {
		r->tracks = t->next;
		free_track(t);
	}
	for (size_t i = 0; i < r->part_count; i++) {
		free(r->parts[i].profile);
		free(r->parts[i].library);
	}
	free(r->parts);
}

/* ---- changes ---- */

static uint64_t after_start(const struct recording *r, int64_t ns)
{
	uint64_t sum;

	return ns == APUS_INFINITE_NS || __builtin_add_overflow(r->start_ns, (uint64_t)ns, &sum)
		       ? UINT64_MAX
		       : sum;
}

void recording_rewind(struct recording *r, int64_t from_ns, int64_t to_ns)
{
	mcap_cursor_destroy(r->cursor);
	r->cursor = NULL;
	r->next_part = 0;
	r->from_ns = after_start(r, from_ns);
	r->to_ns = after_start(r, to_ns);
}

static bool start_next_part(struct recording *r)
{
	mcap_cursor_destroy(r->cursor);
	r->cursor = NULL;
	while (!r->cursor && r->next_part < r->part_count) {
		const struct recording_part *part = &r->parts[r->next_part++];

		if (part->contents.end_ns < r->from_ns || part->contents.start_ns > r->to_ns)
			continue;
		if ((r->channels && r->path == part->path) ||
		    open_part(r, part->path, false) == EXIT_DONE)
			r->cursor = mcap_cursor_create(r->reader, r->from_ns, r->to_ns);
		r->problem_count += !r->cursor;
	}
	return r->cursor != NULL;
}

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
	for (;;) {
		const struct recording_channel *meaning;
		struct mcap_message m;

		while (!r->cursor || !mcap_cursor_next(r->cursor, &m))
			if (!start_next_part(r))
				return NULL;
		meaning = &r->channels[m.channel];
		*s = (struct apus_raw_sample){
			.seq = meaning->sequence_base + m.sequence,
			.reception_time_ns = (int64_t)(m.log_time_ns & INT64_MAX),
			.source_time_ns = (int64_t)(m.publish_time_ns & INT64_MAX),
			.payload = m.data,
			.payload_bytes = (uint32_t)m.bytes,
		};
		if (meaning->track && (!meaning->has_events || decode_event(&m, s)))
			return meaning->track;
		report(r, "an instance event is malformed; it is skipped");
	}
}
