/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a recording that is being made; see archive.h and layout.h. */
#include "tools/record/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include <apus/stream.h>

#include "base/shared/refusal.h"
#include "toolkit/common/guid.h"
#include "toolkit/bag/db3.h"
#include "toolkit/bag/profiles.h"
#include "toolkit/common/private_file.h"
#include "toolkit/common/terminal.h"
#include "toolkit/recording/layout.h"
#include "toolkit/common/ros.h"

#define CHUNK_BYTES   ((size_t)1 << 20)
#define IDL_BYTES_MAX ((size_t)4 << 20)
#define PARTS_CHECKED 10000 /* all numbers of four digits */
#define PAIRS_MAX     (QOS_PARTITIONS_MAX + POLICY_DATA_COUNT + 14)

/* A source in the archive. */
struct lane {
	struct archive_tally tally;
	struct lane *next;
	const struct apus_type *type;
	struct apus_qos qos;
	uint16_t data, events; /* channels in the open file; 0: none yet */
	uint32_t sequence_high;
};

/* A schema of the open file. */
struct schema {
	struct schema *next;
	const struct apus_type *type;
	const char *ros_hash; /* a source's */
	int id;
	char name[];
};

struct archive {
	const struct archive_options *options;
	struct mcap_writer_options mcap;
	char library[32], directory[PATH_MAX], path[PATH_MAX];
	int fd;
	struct mcap_writer *writer; /* NULL between files */
	uint32_t file_count, next_part, channel_count;
	uint64_t closed_bytes;
	int64_t first_ns, last_ns; /* log times: the first of the open file (0: none), the latest */
	struct lane *lanes;
	struct schema *schemas;
	struct mcap_buffer event;
	bool failed;
};

/* ---- files ---- */

static bool fail(struct archive *a, int error)
{
	if (!a->failed && (error == -ENOSPC || error == -EDQUOT))
		complain("%s: the disk is full (%s); recording stops, and the file stays readable",
			 a->path, strerror(-error));
	else if (!a->failed)
		complain("cannot write %s: %s; recording stops", a->path, apus_refusal(-error));
	a->failed = true;
	return false;
}

static bool splits(const struct archive_options *o)
{
	return o->split_bytes || o->split_ns;
}

/* Part 7 of "run.mcap" is "run_0007.mcap". Without splitting, part 0 has the given name. */
static bool name_part(const struct archive_options *o, uint32_t part, char path_out[PATH_MAX])
{
	const char *dot = strrchr(o->path, '.');
	int stem = (int)(dot && !strchr(dot, '/') ? (size_t)(dot - o->path) : strlen(o->path));

	if (part == 0 && !splits(o))
		return snprintf(path_out, PATH_MAX, "%s", o->path) < PATH_MAX;
	return snprintf(path_out, PATH_MAX, "%.*s_%04u%s", stem, o->path, part, o->path + stem) <
	       PATH_MAX;
}

static bool open_part(struct archive *a)
{
	int rc;

	/* A file that has taken the name of a later part must not end the recording. */
	do {
		const bool replaces = a->options->overwrite && a->next_part == 0;

		if (!name_part(a->options, a->next_part++, a->path))
			return fail(a, -ENAMETOOLONG);
		a->fd = open(a->path,
			     O_WRONLY | O_CREAT | O_CLOEXEC | (replaces ? O_TRUNC : O_EXCL), 0666);
	} while (a->fd < 0 && errno == EEXIST && a->file_count > 0);
	if (a->fd < 0)
		return fail(a, -errno);
	rc = keep_private(a->fd);
	if (rc == 0)
		rc = mcap_writer_create(a->fd, &a->mcap, &a->writer);
	if (rc != 0) {
		close(a->fd);
		return fail(a, rc);
	}
	a->file_count++;
	a->channel_count = 0;
	a->first_ns = 0;
	return true;
}

/* Adds the lane's channels to its tally. Their messages must have been flushed. */
static void retire_channels(struct archive *a, struct lane *l)
{
	uint64_t events = mcap_writer_stored(a->writer, l->events);

	l->tally.stored += mcap_writer_stored(a->writer, l->data) + events;
	l->tally.bytes += mcap_writer_stored_bytes(a->writer, l->data) +
			  mcap_writer_stored_bytes(a->writer, l->events) - events * EVENT_PAYLOAD;
	l->data = l->events = 0;
}

bool archive_finish(struct archive *a)
{
	int rc;

	if (!a->writer)
		return !a->failed;
	rc = mcap_writer_finish(a->writer);
	if (close(a->fd) != 0 && rc == 0)
		rc = -errno;
	for (struct lane *l = a->lanes; l; l = l->next)
		retire_channels(a, l);
	for (struct schema *s = a->schemas; s; s = a->schemas) {
		a->schemas = s->next;
		free(s);
	}
	a->closed_bytes += mcap_writer_file_bytes(a->writer);
	mcap_writer_destroy(a->writer);
	a->writer = NULL;
	return rc == 0 ? !a->failed : fail(a, rc);
}

/* The parts of an earlier recording must not be overwritten unasked, nor be left to pass for
 * parts of this one. */
static int clear_the_way(const struct archive_options *o)
{
	char path[PATH_MAX];

	for (uint32_t part = 0; name_part(o, part, path); part++) {
		if (access(path, F_OK) != 0) {
			/* The first parts may have been moved away. */
			if (splits(o) && part < PARTS_CHECKED)
				continue;
			break;
		}
		if (!o->overwrite)
			return complain(
				"%s exists; choose another name, or pass --force to overwrite it",
				path);
		if (!splits(o))
			break;
		if (part > 0 && unlink(path) != 0)
			return complain_failed("cannot replace %s: %s", path, strerror(errno));
	}
	return EXIT_DONE;
}

int archive_open(const struct archive_options *o, struct archive **archive_out)
{
	int rc = clear_the_way(o);
	struct archive *a;

	if (rc != EXIT_DONE)
		return rc;
	a = calloc(1, sizeof(*a));
	if (!a)
		return complain_failed("no memory");
	a->options = o;
	snprintf(a->library, sizeof(a->library), "apus %s", apus_version());
	snprintf(a->directory, sizeof(a->directory), "%s", o->path);
	a->mcap = (struct mcap_writer_options){o->ros ? "ros2" : "", a->library, o->compression,
					       CHUNK_BYTES, dirname(a->directory)};
	if (!open_part(a)) {
		free(a);
		return EXIT_FAILED;
	}
	*archive_out = a;
	return EXIT_DONE;
}

void archive_destroy(struct archive *a)
{
	if (!a)
		return;
	archive_finish(a);
	for (struct lane *l = a->lanes; l; l = a->lanes) {
		a->lanes = l->next;
		free(l);
	}
	free(a->event.data);
	free(a);
}

uint64_t archive_file_bytes(const struct archive *a)
{
	return a->closed_bytes + (a->writer ? mcap_writer_file_bytes(a->writer) : 0);
}

uint32_t archive_file_count(const struct archive *a)
{
	return a->file_count;
}

bool archive_flush(struct archive *a)
{
	int rc = a->writer ? mcap_writer_flush(a->writer) : 0;

	return rc == 0 ? !a->failed : fail(a, rc);
}

/* ---- schemas ---- */

static char *idl_of(const struct apus_type *type)
{
	char *text = malloc(IDL_BYTES_MAX);

	if (text && apus_type_to_idl(type, text, IDL_BYTES_MAX) >= 0)
		return text;
	free(text);
	return NULL;
}

/* Returns the id of a new schema, 0 if there is no text for one, or -errno. */
static int add_schema(struct archive *a, const char *name, const struct apus_type *type,
		      const char *ros_hash)
{
	char ros_name[ROS_NAME_BYTES], idl_name[1024], *text;
	int id;

	if (strcmp(name, LAYOUT_EVENT_TYPE) == 0)
		return mcap_writer_add_schema(a->writer, name, "omgidl", LAYOUT_EVENT_IDL);
	if (!a->options->ros) {
		text = type ? idl_of(type) : NULL;
		id = text && apus_type_idl_name(type, idl_name, sizeof(idl_name)) >= 0
			     ? mcap_writer_add_schema(a->writer, idl_name, "omgidl", text)
			     : 0;
		free(text);
		return id;
	}
	text = ros_schema(apus_ros_type_name(name, ros_name), ros_hash,
			  &a->options->msg_directories, type, a->file_count == 1);
	/* rosbag2 needs the type's name, and only a schema can carry that. */
	id = mcap_writer_add_schema(a->writer, ros_name, text ? "ros2msg" : "", text ? text : "");
	free(text);
	return id;
}

static int schema_of(struct archive *a, const char *name, const struct apus_type *type,
		     const char *ros_hash)
{
	struct schema *s = a->schemas;

	while (s && (s->type != type || strcmp(s->name, name) != 0 ||
		     strcmp(s->ros_hash, ros_hash) != 0))
		s = s->next;
	if (s)
		return s->id;
	s = malloc(sizeof(*s) + strlen(name) + 1);
	if (!s)
		return -ENOMEM;
	*s = (struct schema){a->schemas, type, ros_hash, add_schema(a, name, type, ros_hash)};
	memcpy(s->name, name, strlen(name) + 1);
	a->schemas = s;
	return s->id;
}

/* ---- channels ---- */

static const char *topic_in_file(const struct archive *a, const struct source *s)
{
	return a->options->ros ? ros_topic_of(s->publication.topic) : s->publication.topic;
}

/* Returns the id of the source's new data channel, or -errno. `ended` is a log time, or NULL. */
static int add_data_channel(struct archive *a, const struct source *s, const struct lane *l,
			    const char *ended)
{
	char stream[GUID_TEXT_BYTES];
	char writer[GUID_TEXT_BYTES], qos[PUBLICATION_QOS_BYTES], ros_qos[PROFILE_BYTES], high[16];
	char keys[QOS_PARTITIONS_MAX][32], *information = NULL, *mapping = NULL;
	struct mcap_pair pairs[PAIRS_MAX] = {
		{LAYOUT_TOPIC, s->publication.topic},
		{LAYOUT_TYPE, s->publication.type_name},
		{LAYOUT_KEYED, s->publication.keyed ? "true" : "false"},
		{LAYOUT_WRITER, guid_to_text(&s->guid, writer)},
		{LAYOUT_QOS, publication_qos_text(&l->qos, qos)},
		{LAYOUT_SEQUENCE_HIGH, high},
	};
	size_t count = 6;
	int id = schema_of(a, s->publication.type_name, l->type, s->ros_hash);

	snprintf(high, sizeof(high), "%u", l->sequence_high);
	for (uint32_t i = 0; i < l->qos.partition_count && i < QOS_PARTITIONS_MAX; i++) {
		snprintf(keys[i], sizeof(keys[i]), LAYOUT_PARTITION, i);
		pairs[count++] = (struct mcap_pair){keys[i], l->qos.partitions[i]};
	}
	for (size_t i = 0; i < POLICY_DATA_COUNT; i++)
		if (s->data.texts[i])
			pairs[count++] =
				(struct mcap_pair){LAYOUT_POLICY_DATA(i), s->data.texts[i]};
	if (apus_guid_is_stream(&s->origin) && !s->is_of_store)
		pairs[count++] =
			(struct mcap_pair){LAYOUT_STREAM, guid_to_text(&s->origin, stream)};
	if (ended)
		pairs[count++] = (struct mcap_pair){LAYOUT_ENDED, ended};
	if (a->options->ros)
		pairs[count++] = (struct mcap_pair){PROFILES_KEY, profiles_print(&l->qos, ros_qos)};
	if (*s->ros_hash)
		pairs[count++] = (struct mcap_pair){BAG_TYPE_HASH_KEY, s->ros_hash};
	if (l->type && !s->guessed) {
		information = base64_of(l->type->type_information, l->type->type_information_bytes);
		mapping = base64_of(l->type->type_mapping, l->type->type_mapping_bytes);
	}
	if (information && mapping) {
		pairs[count++] = (struct mcap_pair){LAYOUT_TYPE_INFORMATION, information};
		pairs[count++] = (struct mcap_pair){LAYOUT_TYPE_MAPPING, mapping};
	}
	if (id >= 0)
		id = mcap_writer_add_channel(a->writer, (uint16_t)id, topic_in_file(a, s), "cdr",
					     pairs, count);
	free(information);
	free(mapping);
	return id;
}

static int add_event_channel(struct archive *a, const struct source *s, const struct lane *l)
{
	char topic[ROS_NAME_BYTES], data[8];
	int schema = schema_of(a, LAYOUT_EVENT_TYPE, NULL, "");

	snprintf(topic, sizeof(topic), "%s" LAYOUT_EVENTS_SUFFIX, topic_in_file(a, s));
	snprintf(data, sizeof(data), "%u", l->data);
	return schema < 0 ? schema
			  : mcap_writer_add_channel(a->writer, (uint16_t)schema, topic, "cdr",
						    &(struct mcap_pair){LAYOUT_EVENTS_OF, data}, 1);
}

static bool set_channel(struct archive *a, int id, uint16_t *channel_out)
{
	if (id < 0)
		return fail(a, id);
	*channel_out = (uint16_t)id;
	a->channel_count++;
	return true;
}

/* ---- changes ---- */

static struct lane *lane_of(struct archive *a, struct source *s,
			    const struct apus_raw_sample *first)
{
	struct lane *l = s->user;

	if (l)
		return l;
	l = calloc(1, sizeof(*l));
	if (!l)
		return NULL;
	l->type = s->type && (!s->guessed || type_fits(s->type, first)) ? s->type : NULL;
	l->qos = s->publication.qos;
	publication_offer_representation(&l->qos, first->payload, first->payload_bytes);
	l->next = a->lanes;
	a->lanes = l;
	s->user = l;
	return l;
}

/* Whether a change of this size belongs in the next file. */
static bool is_full(struct archive *a, uint32_t bytes)
{
	const struct archive_options *o = a->options;

	if (a->first_ns == 0)
		return false;
	if (a->channel_count >= MCAP_IDS - 4 ||
	    (o->split_ns && a->last_ns - a->first_ns >= o->split_ns))
		return true;
	/* The open chunk counts with its uncompressed size and half as much for its index. Only
	 * writing it shows how much room is really left. */
	if (!o->split_bytes || mcap_writer_file_bytes(a->writer) +
					       mcap_writer_pending_bytes(a->writer) / 2 * 3 +
					       bytes <
				       o->split_bytes)
		return false;
	return archive_flush(a) &&
	       mcap_writer_file_bytes(a->writer) + bytes + o->split_bytes / 32 >= o->split_bytes;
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

static bool prepare_channels(struct archive *a, const struct source *source, struct lane *l,
			     const struct apus_raw_sample *s)
{
	uint32_t high = (uint32_t)(s->seq >> 32);

	/* MCAP has 32 bits for a sequence number. A new channel says when the others change. */
	if (l->data && high != l->sequence_high && archive_flush(a))
		retire_channels(a, l);
	l->sequence_high = high;
	if (!l->data && !set_channel(a, add_data_channel(a, source, l, NULL), &l->data))
		return false;
	return s->kind == APUS_ALIVE || l->events ||
	       set_channel(a, add_event_channel(a, source, l), &l->events);
}

/* An end is later than each message before it, and no later than any behind it. */
static bool write_end(struct archive *a, const struct source *source, int64_t time_ns)
{
	char text[24];
	uint16_t channel;

	if (a->failed || (a->channel_count >= MCAP_IDS - 4 && !(archive_finish(a) && open_part(a))))
		return false;
	a->last_ns = time_ns > a->last_ns ? time_ns : a->last_ns + 1;
	snprintf(text, sizeof(text), "%" PRId64, a->last_ns);
	return set_channel(a, add_data_channel(a, source, source->user, text), &channel);
}

static bool write_change(struct archive *a, struct source *source, const struct apus_raw_sample *s)
{
	struct lane *l = lane_of(a, source, s);
	struct mcap_message m = {.data = s->payload, .bytes = s->payload_bytes};
	int rc;

	if (!l)
		return fail(a, -ENOMEM);
	l->tally.offered++;
	/* Readers sort by log time, so it must not run backwards. */
	if (s->reception_time_ns > a->last_ns)
		a->last_ns = s->reception_time_ns;
	if (a->failed || (is_full(a, s->payload_bytes) && !(archive_finish(a) && open_part(a))) ||
	    !prepare_channels(a, source, l, s))
		return false;
	if (a->first_ns == 0)
		a->first_ns = a->last_ns;
	m.channel = l->data;
	m.sequence = (uint32_t)s->seq;
	m.log_time_ns = (uint64_t)a->last_ns;
	m.publish_time_ns = s->source_time_ns < 0 ? m.log_time_ns : (uint64_t)s->source_time_ns;
	if (s->kind != APUS_ALIVE) {
		encode_event(&a->event, s);
		m.channel = l->events;
		m.data = a->event.data;
		m.bytes = a->event.bytes;
	}
	rc = a->event.failed ? -ENOMEM : mcap_writer_write(a->writer, &m);
	return rc == 0 || fail(a, rc);
}

bool archive_write(struct archive *a, struct source *source, const struct apus_raw_sample *s)
{
	if (s->kind != KIND_WRITER_ENDED)
		return write_change(a, source, s);
	return !source->user || write_end(a, source, s->reception_time_ns);
}
