/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: every shape of type matches Cyclone DDS in both directions, its samples keep their values,
 * and a dispose or unregister reaches the right instance.
 * Method: Apus writes three instances to a Cyclone reader, disposes the second and unregisters the
 * third. Cyclone repeats all that on a second topic, from the samples it has stored for the instance
 * handles, and an Apus reader checks the result. A second Apus participant reads the first topic,
 * so that one writer serves two kinds of peer. Only Cyclone's public API is used: the program builds
 * against 0.10 and 11.
 *
 * Usage: echo_cyclone APUS CYCLONE [PREFIX [FRAGMENT_BYTES]]
 *   APUS, CYCLONE: the writers' representation: default, xcdr1 (where Cyclone has it) or xcdr2.
 *   PREFIX: only shapes whose names start with it.
 */
#include <apus/apus.h>
#include <dds/dds.h>
#include <dds/version.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/idlc/sample.h"
#include "wire/cdr/key.h"

#define SHAPE(name)                                \
	extern const struct apus_type name##_type; \
	extern const dds_topic_descriptor_t name##_desc;
#include "tests/idlc/shapes_table.h"
#undef SHAPE

#define INSTANCES  3
#define ROOM       16384
#define TIMEOUT_NS DDS_SECS(20)

/* What one Apus reader has seen. */
struct witness {
	struct apus_reader *reader;
	apus_instance handles[INSTANCES];
	uint8_t states[INSTANCES];
	unsigned int samples;
};

struct run {
	struct apus_writer *writer;
	struct witness direct, echoed;
	dds_entity_t cyclone_reader, cyclone_writer;
	void *kept[INSTANCES + 1]; /* Cyclone's samples, and room for the next */
	dds_instance_handle_t handles[INSTANCES];
	unsigned int kept_count;
	bool keyed, written, ended;
	_Alignas(16) uint8_t samples[INSTANCES][ROOM];
	_Alignas(16) uint8_t arenas[INSTANCES][ROOM];
};

static struct shape {
	const char *name;
	const struct apus_type *type;
	const dds_topic_descriptor_t *desc;
	struct run *run;
	const char *failure;
} shapes[] = {
#define SHAPE(name) {#name, &name##_type, &name##_desc, NULL, NULL},
#include "tests/idlc/shapes_table.h"
};
#define SHAPES_END (shapes + sizeof(shapes) / sizeof(shapes[0]))

static struct apus_participant *apus[2];
static dds_entity_t cyclone;

static int must(int result, const char *what)
{
	if (result < 0) {
		fprintf(stderr, "echo_cyclone: %s: error %d (from Apus: %s)\n", what, result,
			apus_last_error(result));
		exit(3);
	}
	return result;
}

static void fail(struct shape *s, const char *why)
{
	s->failure = s->failure ? s->failure : why;
}

/* ---- setting up ---- */

static void fill_samples(struct shape *s, struct sample_random *random)
{
	static uint8_t keys[INSTANCES][APUS_WIRE_KEY_LIMIT_DEFAULT];
	static struct apus_wire_keyplan plan;

	must(apus_wire_keyplan_init(&plan, s->type, 0), "key plan");
	for (int n = 0; n < INSTANCES;) {
		bool repeated = false;

		random->arena = s->run->arenas[n];
		random->bytes = ROOM;
		memset(s->run->samples[n], 0, ROOM);
		memset(keys[n], 0, sizeof(keys[n]));
		sample_fill(random, s->type, s->run->samples[n]);
		apus_wire_key_from_sample(&plan, s->run->samples[n], keys[n], sizeof(keys[n]));
		for (int i = 0; i < n && s->run->keyed; i++)
			repeated |= memcmp(keys[i], keys[n], sizeof(keys[n])) == 0;
		n += !repeated;
	}
}

static struct apus_qos apus_qos_for(const struct shape *s, bool writer)
{
	struct apus_qos qos;

	(writer ? apus_qos_writer_default : apus_qos_reader_default)(&qos);
	qos.reliability = APUS_RELIABLE;
	qos.history = APUS_KEEP_ALL;
	qos.max_samples = qos.max_samples_per_instance = 8;
	qos.max_instances = s->run->keyed ? 8 : 1;
	qos.max_sample_bytes = ROOM;
	return qos;
}

static void open_apus(struct shape *s, const char *echo_topic, const char *representation)
{
	struct apus_qos qos = apus_qos_for(s, true);
	struct apus_writer_options wo = {sizeof(wo), s->name, s->type, .qos = &qos};
	struct apus_reader_options ro = {sizeof(ro), s->name, s->type, .qos = &qos};

	qos.autodispose = false;
	qos.representation_count = strcmp(representation, "default") != 0;
	qos.representations[0] = strcmp(representation, "xcdr2") == 0 ? APUS_XCDR2 : APUS_XCDR1;
	must(apus_writer_new(apus[0], &wo, &s->run->writer), "writer");
	qos = apus_qos_for(s, false);
	must(apus_reader_new(apus[1], &ro, &s->run->direct.reader), "reader");
	ro.topic = echo_topic;
	must(apus_reader_new(apus[0], &ro, &s->run->echoed.reader), "reader");
}

static void open_cyclone(struct shape *s, const char *echo_topic, const char *representation)
{
	const dds_data_representation_id_t id = strcmp(representation, "xcdr2") == 0
							? DDS_DATA_REPRESENTATION_XCDR2
							: DDS_DATA_REPRESENTATION_XCDR1;
	const dds_entity_t in =
		must(dds_create_topic(cyclone, s->desc, s->name, NULL, NULL), "topic");
	const dds_entity_t out =
		must(dds_create_topic(cyclone, s->desc, echo_topic, NULL, NULL), "topic");
	dds_qos_t *qos = dds_create_qos(), *chosen = dds_create_qos();

	dds_qset_reliability(qos, DDS_RELIABILITY_RELIABLE, DDS_SECS(10));
	dds_qset_history(qos, DDS_HISTORY_KEEP_ALL, 0);
	s->run->cyclone_reader = must(dds_create_reader(cyclone, in, qos, NULL), "reader");
	dds_qset_writer_data_lifecycle(qos, false);
	dds_copy_qos(chosen, qos);
	if (strcmp(representation, "default") != 0)
		dds_qset_data_representation(chosen, 1, &id);
	s->run->cyclone_writer = dds_create_writer(cyclone, out, chosen, NULL);
	if (s->run->cyclone_writer < 0)
		s->run->cyclone_writer = must(dds_create_writer(cyclone, out, qos, NULL), "writer");
	for (int n = 0; n <= INSTANCES; n++)
		s->run->kept[n] = calloc(1, s->desc->m_size);
	dds_delete_qos(qos);
	dds_delete_qos(chosen);
}

static void open_participants(const char *fragment_bytes)
{
	struct apus_config *config = apus_config_create();
	char why[256] = "";

	must(apus_config_set(config, "fragment.bytes", fragment_bytes, why, sizeof(why)), why);
	must(apus_config_set(config, "limits.local_endpoints", "512", why, sizeof(why)), why);
	must(apus_config_set(config, "worker.idle", "block", why, sizeof(why)), why);
	must(apus_config_set(config, "shm", "off", why, sizeof(why)), why);
	for (int i = 0; i < 2; i++)
		must(apus_participant_create(config, &apus[i], why, sizeof(why)), why);
	apus_config_destroy(config);
	cyclone = must(dds_create_participant(0, NULL, NULL), "participant");
}

/* ---- running ---- */

static bool is_matched(const struct run *r)
{
	dds_publication_matched_status_t out;
	dds_subscription_matched_status_t in;

	dds_get_publication_matched_status(r->cyclone_writer, &out);
	dds_get_subscription_matched_status(r->cyclone_reader, &in);
	return out.current_count == 1 && in.current_count == 1 &&
	       apus_writer_matched(r->writer) == 2 && apus_reader_matched(r->direct.reader) == 1 &&
	       apus_reader_matched(r->echoed.reader) == 1;
}

static void echo_state(struct shape *s, const dds_sample_info_t *info)
{
	struct run *r = s->run;

	for (unsigned int n = 0; n < r->kept_count; n++) {
		if (r->handles[n] != info->instance_handle)
			continue;
		if (info->instance_state == DDS_IST_NOT_ALIVE_DISPOSED)
			must(dds_dispose(r->cyclone_writer, r->kept[n]), "dispose");
		else
			must(dds_unregister_instance(r->cyclone_writer, r->kept[n]), "unregister");
		return;
	}
	fail(s, "Cyclone saw the end of an instance that it has no sample of");
}

static void echo(struct shape *s)
{
	struct run *r = s->run;
	dds_sample_info_t info;

	while (dds_take(r->cyclone_reader, &r->kept[r->kept_count], &info, 1, 1) == 1) {
		if (!info.valid_data) {
			echo_state(s, &info);
			/* Version 11 leaves parts of an @external key unset, and would free them. */
			if (DDS_VERSION_MAJOR > 0)
				memset(r->kept[r->kept_count], 0, s->desc->m_size);
		} else if (r->kept_count == INSTANCES) {
			fail(s, "Cyclone has a sample too many");
		} else {
			must(dds_write(r->cyclone_writer, r->kept[r->kept_count]), "write");
			r->handles[r->kept_count++] = info.instance_handle;
		}
	}
}

static void check_sample(struct shape *s, struct witness *w, const struct apus_sample *taken)
{
	static _Alignas(16) uint8_t value[ROOM], arena[ROOM];
	int n = 0;

	if (!taken->info.valid_data) {
		while (n < INSTANCES && w->handles[n] != taken->info.instance)
			n++;
		if (n == 0 || n == INSTANCES)
			fail(s, "the wrong instance has ended");
		else
			w->states[n] = taken->info.instance_state;
		return;
	}
	if (apus_type_decode(s->type, taken->payload, taken->payload_bytes, false, value, arena,
			     ROOM) < 0)
		fail(s, "a sample does not decode");
	while (n < INSTANCES &&
	       (w->handles[n] || !sample_equal(s->type, value, s->run->samples[n])))
		n++;
	if (n == INSTANCES)
		fail(s, "a sample has another value");
	else
		w->handles[n] = taken->info.instance;
	w->samples++;
}

static void check(struct shape *s, struct witness *w)
{
	struct apus_sample taken;

	while (must(apus_take(w->reader, &taken, 1, NULL), "take") == 1) {
		check_sample(s, w, &taken);
		must(apus_return(w->reader, &taken, 1), "return");
	}
}

static bool has_ended(const struct witness *w)
{
	return w->states[1] == APUS_STATE_DISPOSED && w->states[2] == APUS_STATE_NO_WRITERS;
}

/* Takes one shape a step further. Returns what it waits for; NULL when it is through. */
static const char *advance(struct shape *s)
{
	struct run *r = s->run;

	if (!r->written && !is_matched(r))
		return "no match";
	for (int n = 0; n < INSTANCES && !r->written; n++)
		must(apus_write(r->writer, r->samples[n]), "write");
	r->written = true;
	echo(s);
	check(s, &r->direct);
	check(s, &r->echoed);
	if (r->kept_count < INSTANCES)
		return "Cyclone lacks samples";
	if (r->direct.samples < INSTANCES || r->echoed.samples < INSTANCES)
		return "Apus lacks samples";
	if (r->keyed && !r->ended) {
		must(apus_dispose(r->writer, r->samples[1]), "dispose");
		must(apus_unregister(r->writer, r->samples[2]), "unregister");
		r->ended = true;
	}
	return !r->keyed || (has_ended(&r->direct) && has_ended(&r->echoed))
		       ? NULL
		       : "a dispose or unregister is missing";
}

static void run_all(void)
{
	const dds_time_t deadline = dds_time() + TIMEOUT_NS;

	for (bool waiting = true; waiting; dds_sleepfor(DDS_MSECS(20))) {
		const bool late = dds_time() > deadline;

		waiting = false;
		for (struct shape *s = shapes; s < SHAPES_END; s++) {
			const char *missing = s->run && !s->failure ? advance(s) : NULL;

			if (missing && late)
				fail(s, missing);
			waiting |= missing && !late;
		}
	}
}

/* Cyclone DDS aborts on discriminators of 8 bytes. In XCDR1, version 0.10 does not find the instance
 * of a key with an array of enums, although the payload is the one that it writes itself. */
static bool is_chosen(const struct shape *s, const char *prefix, const char *representation)
{
	if (DDS_VERSION_MAJOR == 0 && strcmp(s->name, "s_key_arrays_f") == 0 &&
	    strcmp(representation, "xcdr2") != 0)
		return false;
	return strncmp(s->name, prefix, strlen(prefix)) == 0 && !strstr(s->name, "union_wide");
}

int main(int argc, char **argv)
{
	struct sample_random random = {.state = 27};
	unsigned int count = 0, failures = 0;

	must(argc < 3 ? -1 : 0, "usage");
	open_participants(argc > 4 ? argv[4] : "auto");
	for (struct shape *s = shapes; s < SHAPES_END; s++) {
		char echo_topic[64];

		if (!is_chosen(s, argc > 3 ? argv[3] : "", argv[1]))
			continue;
		snprintf(echo_topic, sizeof(echo_topic), "echo_%s", s->name);
		s->run = calloc(1, sizeof(*s->run));
		s->run->keyed = apus_type_is_keyed(s->type);
		fill_samples(s, &random);
		open_apus(s, echo_topic, argv[1]);
		open_cyclone(s, echo_topic, argv[2]);
		count++;
	}
	run_all();
	for (struct shape *s = shapes; s < SHAPES_END; s++) {
		if (s->failure)
			fprintf(stderr, "%s: %s\n", s->name, s->failure);
		failures += s->failure != NULL;
	}
	printf("{\"cyclone\":\"%s\",\"shapes\":%u,\"failures\":%u}\n", DDS_VERSION, count,
	       failures);
	dds_delete(cyclone);
	apus_participant_destroy(apus[0]);
	apus_participant_destroy(apus[1]);
	return failures ? 1 : 0;
}
