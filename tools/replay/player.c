/* SPDX-License-Identifier: Apache-2.0 */
/* The writer that publishes one track of a recording; see player.h. */
#include "tools/replay/player.h"

#include <search.h>

#include <apus/group.h>
#include <apus/log.h>
#include <apus/user_data.h>

#include "base/shared/fast_dds_layout.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/base64.h"
#include "toolkit/recording/layout.h"
#include "toolkit/common/ros.h"

/* The most samples that a durable history keeps where the recording cannot say what is needed. */
#define DURABLE_SAMPLES_MAX ((uint64_t)1 << 20)
#define DECLARED_BYTES      (128u << 20)
#define KEY_BUCKETS         65536

/* The changes to some instances since a wait for acknowledgements. */
struct unacked {
	uint32_t wait_count, changes;
};

/* An instance that has been written, under one form of its key hash. */
struct known_key {
	uint8_t hash[APUS_KEY_HASH_BYTES];
	uint32_t payload_bytes;
	uint8_t payload[];
};

/* The history is no part of matching. It stays as recorded unless it would lose samples. */
static void choose_history(struct apus_qos *qos, const struct track *t,
			   const struct player_options *o)
{
	uint64_t changes = t->sample_count + t->event_count + t->carried_count;
	bool one_instance = t->publication.keyed && !t->type; /* all instances look alike */

	if (qos->durability == APUS_VOLATILE) {
		if (qos->reliability == APUS_RELIABLE && (o->is_sped_up || one_instance))
			qos->history = APUS_KEEP_ALL;
		return;
	}
	/* A durable KEEP_ALL history never drains, so a loop keeps one round of it. */
	if (one_instance || (qos->history == APUS_KEEP_ALL && o->loops)) {
		qos->history = APUS_KEEP_LAST;
		qos->depth =
			(uint32_t)(changes < DURABLE_SAMPLES_MAX ? changes : DURABLE_SAMPLES_MAX);
	}
}

/* A declared size is preallocated for the whole history, so large samples get a shorter one. */
static void declare_sample_size(struct apus_qos *qos, uint32_t bytes)
{
	uint32_t samples = bytes ? DECLARED_BYTES / bytes + 1 : UINT32_MAX;

	qos->max_sample_bytes = bytes;
	if (samples < 1024 && qos->max_samples == 0 && qos->durability == APUS_VOLATILE)
		qos->max_samples = samples > qos->depth ? samples : qos->depth;
}

static const struct apus_type *type_for(struct player *p)
{
	const struct track *t = p->track;

	/* A wrong schema must not change what is published. */
	if (!t->type || t->ros_type)
		return apus_type_opaque(t->publication.keyed);
	if (!t->builtin_type)
		return t->type;
	/* The recorded writer was matched by its type name, and its readers may have another IDL. */
	p->unannounced = *t->type;
	p->unannounced.type_information = p->unannounced.type_mapping = NULL;
	p->unannounced.type_information_bytes = p->unannounced.type_mapping_bytes = 0;
	return &p->unannounced;
}

/* All ordered writers share a publisher, so their order also holds across a restart of the recorded one. */
static int join_publisher(const struct player *p, struct apus_publisher **publisher_out)
{
	const struct apus_group_options group = {APUS_SCOPE_GROUP, p->qos.coherent_access, true};
	struct apus_publisher **shared = &p->options.publishers[p->qos.coherent_access];
	int rc = 0;

	if (p->qos.access_scope != APUS_SCOPE_GROUP || !p->qos.ordered_access)
		return 0;
	if (!*shared)
		rc = apus_publisher_create(p->options.participant, &group, shared);
	*publisher_out = *shared;
	return rc;
}

/* Adds the entry with the type hash to a USER_DATA that lacks it, and returns the new size. */
static size_t add_ros_hash(const struct track *t, uint8_t *data, size_t bytes)
{
	char entry[ROS_USER_DATA_BYTES];
	const size_t entry_bytes = ros_user_data(t->ros_hash, entry).bytes;

	if (*t->ros_hash ? memmem(data, bytes, entry, entry_bytes - 1) != NULL
			 : bytes || !t->is_ros)
		return bytes;
	if (bytes && data[bytes - 1] != ';')
		data[bytes++] = ';';
	if (bytes + entry_bytes > APUS_ENDPOINT_DATA_BYTES_MAX) {
		complain("warning: %s of topic %s leaves no room for the type hash; it is left out",
			 LAYOUT_POLICY_DATA(0), shown(t->name));
		bytes = 0;
	}
	memcpy(data + bytes, entry, entry_bytes);
	return bytes + entry_bytes;
}

static int create_writer(struct player *p, struct apus_writer_options o)
{
	static const char mark[] = APUS_FAST_DDS_LAYOUT_DATA;
	static uint8_t decoded[POLICY_DATA_COUNT][APUS_ENDPOINT_DATA_BYTES_MAX + 2 + sizeof(mark)];
	struct apus_bytes policies[POLICY_DATA_COUNT] = {{0}};
	const int rc = join_publisher(p, &o.publisher);

	for (size_t i = 0; i < POLICY_DATA_COUNT; i++) {
		const char *text = p->track->data.texts[i];
		size_t bytes;

		if (!text || !*text)
			continue;
		if (strlen(text) <= base64_length(APUS_ENDPOINT_DATA_BYTES_MAX) &&
		    base64_decode(text, strlen(text), decoded[i], &bytes))
			policies[i] = (struct apus_bytes){decoded[i], (uint32_t)bytes};
		else
			complain("warning: %s of topic %s is malformed or too long; it is left out",
				 LAYOUT_POLICY_DATA(i), shown(p->track->name));
	}
	/* The recording of a replay has the mark already. With a type, it no longer holds. */
	if (apus_user_data_has_fast_dds_layout(policies[0]))
		policies[0].bytes -= sizeof(mark) - 1;
	policies[0] = (struct apus_bytes){decoded[0],
					  add_ros_hash(p->track, decoded[0], policies[0].bytes)};
	if (p->track->is_unconverted && !p->track->type && !p->track->is_ros) {
		memcpy(decoded[0] + policies[0].bytes, mark, sizeof(mark));
		policies[0] = (struct apus_bytes){decoded[0], policies[0].bytes + sizeof(mark) - 1};
	}
	o.data = &(struct apus_endpoint_data){policies[0], policies[1], policies[2]};
	return rc ? rc : apus_writer_new(p->options.participant, &o, &p->writer);
}

static int open_writer(struct player *p)
{
	static struct qos_words words;
	const struct player_options *o = &p->options;
	const struct track *t = p->track;
	struct qos_error error;
	int rc;

	qos_words_init(&words, true);
	words.qos = t->publication.qos;
	words.qos.partition_count = 0;
	/* A reliable writer matches best-effort readers too. */
	if (o->is_sped_up)
		words.qos.reliability = APUS_RELIABLE;
	if (qos_words_parse_for(&words, apus_participant_profiles(o->participant), NULL,
				o->qos_words, true, &error) != 0)
		return complain("--qos does not fit topic %s: %s", shown(t->name), error.reason);
	if (words.qos.partition_count == 0) {
		words.qos.partitions = t->publication.qos.partitions;
		words.qos.partition_count = t->publication.qos.partition_count;
	}
	if (!words.history_given && !words.qos.max_samples)
		choose_history(&words.qos, t, o);
	declare_sample_size(&words.qos, o->max_sample_bytes);
	/* Samples would expire while they wait for a reader, or before they are sent. */
	p->lifespan_ns = words.qos.lifespan_ns;
	if ((o->is_sped_up || o->keeps_times) && p->lifespan_ns == t->publication.qos.lifespan_ns)
		words.qos.lifespan_ns = APUS_INFINITE_NS;
	p->qos = words.qos;
	p->qos.partition_count = 0;
	if (o->is_sped_up && !words.history_given && p->qos.reliability == APUS_RELIABLE &&
	    p->qos.history == APUS_KEEP_LAST) {
		p->unacked = calloc(t->publication.keyed ? KEY_BUCKETS : 1, sizeof(*p->unacked));
		if (!p->unacked)
			return complain_failed("no memory");
	}
	rc = create_writer(p, (struct apus_writer_options){sizeof(struct apus_writer_options),
							   o->topic, type_for(p),
							   t->publication.type_name, &words.qos});
	return rc == 0 ? EXIT_DONE
		       : complain_failed("cannot publish topic %s: %s", shown(t->name),
					 shown(apus_last_error(rc)));
}

int player_init(struct player *p, const struct track *t, const struct player_options *o)
{
	*p = (struct player){t, *o};
	p->options.topic = strdup(o->topic);
	return p->options.topic ? open_writer(p) : complain_failed("no memory");
}

static void forget_instances(struct player *p)
{
	tdestroy(p->keys, free);
	free(p->unacked);
	p->keys = p->unacked = NULL;
}

int player_renew(struct player *p)
{
	apus_writer_destroy(p->writer);
	p->writer = NULL;
	forget_instances(p);
	return open_writer(p);
}

void player_fini(struct player *p)
{
	forget_instances(p);
	free((char *)p->options.topic);
}

/* ---- changes ---- */

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, APUS_KEY_HASH_BYTES);
}

static void remember_as(struct player *p, const uint8_t *hash, const struct apus_raw_key_forms *key)
{
	struct known_key *known;

	if (tfind(hash, &p->keys, compare_hashes))
		return;
	known = malloc(sizeof(*known) + key->payload_bytes);
	if (!known)
		return;
	memcpy(known->hash, hash, APUS_KEY_HASH_BYTES);
	known->payload_bytes = key->payload_bytes;
	memcpy(known->payload, key->payload, key->payload_bytes);
	if (!tsearch(known, &p->keys, compare_hashes))
		free(known);
}

/* Interop: Fast DDS names a disposed instance by its key hash alone. Giving such a change its key
 * again lets every reader on every route find the instance. */
static int write_by_hash(struct player *p, struct apus_raw_sample change)
{
	struct known_key **known =
		change.key_hash ? tfind(change.key_hash, &p->keys, compare_hashes) : NULL;

	if (!known)
		return 0; /* no reader has had this instance from this writer */
	change.payload = (*known)->payload;
	change.payload_bytes = (*known)->payload_bytes;
	change.key_only = true;
	return apus_write_raw(p->writer, &change);
}

/* A durable history keeps its depth for late joiners, and so cannot hold a fast replay back as
 * KEEP_ALL does. Returns false while a change could replace one that is not acknowledged. */
static bool await_room(struct player *p, const struct apus_raw_sample *s)
{
	const struct track *t = p->track;
	struct unacked *bucket = p->unacked;
	struct apus_raw_key_forms key;

	if (t->publication.keyed && t->type && apus_raw_key(t->type, s, &key) == 0)
		bucket += mcap_crc(0, key.hash, sizeof(key.hash)) % KEY_BUCKETS;
	if (!s->payload ||
	    (bucket->wait_count == p->wait_count && bucket->changes >= p->qos.depth)) {
		if (apus_writer_wait_acked(p->writer, p->qos.max_blocking_ns) == APUS_ETIMEDOUT)
			return false;
		p->wait_count++;
	}
	if (bucket->wait_count != p->wait_count)
		*bucket = (struct unacked){p->wait_count, 0};
	bucket->changes++;
	return true;
}

int player_write(struct player *p, const struct apus_raw_sample *s)
{
	const struct track *t = p->track;
	struct apus_raw_key_forms key;

	if (p->unacked && !await_room(p, s))
		return APUS_ETIMEDOUT;
	if (t->type && t->publication.keyed && !s->payload)
		return write_by_hash(p, *s);
	if (t->type && t->event_count > 0 && apus_raw_key(t->type, s, &key) == 0) {
		remember_as(p, key.hash, &key);
		remember_as(p, key.fast_dds_hash, &key);
		remember_as(p, key.fast_dds_3_hash, &key);
	}
	return apus_write_raw(p->writer, s);
}
