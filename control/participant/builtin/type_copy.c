/* SPDX-License-Identifier: Apache-2.0 */
/* Descriptors that carry their TypeObjects, so that they can be stored (<apus/raw.h>). */
#include "base/error.h"
#include "control/participant/builtin/builtin.h"
#include "control/types/typebuild.h"
#include "wire/rtps/quirks.h"

#include <apus/raw.h>
#include <apus/store.h>

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MAPPING_BYTES_MAX ((size_t)4 << 20)

struct owned_type {
	struct apus_type type;
	struct apus_ctl_built *built;
	uint8_t bytes[]; /* the TypeMapping, then the TypeInformation */
};

static int build_from(struct owned_type *o, const struct apus_wire_type_information *information)
{
	const struct apus_ctl_types_config config = {.entries = 2 * APUS_CTL_BUILD_PARTS_MAX,
						     .bytes = 16 * MAPPING_BYTES_MAX};
	struct apus_ctl_types *types;
	int rc = apus_ctl_types_create(&config, &types);

	if (rc != 0)
		return rc;
	rc = apus_ctl_types_add_local(types, &o->type);
	if (rc == 0)
		rc = apus_ctl_type_build(types, information, &o->built);
	apus_ctl_types_destroy(types);
	return rc == APUS_EINVAL || rc == APUS_ENOENT ? APUS_EENCODING : rc;
}

int apus_type_build(const void *information, size_t information_bytes, const void *mapping,
		    size_t mapping_bytes, const struct apus_type **type_out)
{
	struct apus_wire_value value = apus_wire_value_make(information, information_bytes, true);
	struct apus_wire_type_information hashes;
	struct owned_type *o;
	int rc;

	if (!information || !mapping || !apus_wire_type_information_read(&value, &hashes))
		return APUS_EENCODING;
	if (information_bytes > MAPPING_BYTES_MAX || mapping_bytes > MAPPING_BYTES_MAX)
		return APUS_ELIMIT;
	o = calloc(1, sizeof(*o) + mapping_bytes + information_bytes);
	if (!o)
		return APUS_ENOMEM;
	o->type.type_mapping = memcpy(o->bytes, mapping, mapping_bytes);
	o->type.type_mapping_bytes = (uint32_t)mapping_bytes;
	rc = build_from(o, &hashes);
	if (rc != 0) {
		free(o);
		return rc;
	}
	o->type = *apus_ctl_built_type(o->built);
	o->type.type_mapping = o->bytes;
	o->type.type_mapping_bytes = (uint32_t)mapping_bytes;
	o->type.type_information = memcpy(o->bytes + mapping_bytes, information, information_bytes);
	o->type.type_information_bytes = (uint32_t)information_bytes;
	*type_out = &o->type;
	return 0;
}

void apus_type_free(const struct apus_type *type)
{
	struct owned_type *o = (struct owned_type *)type;

	if (o)
		apus_ctl_built_free(o->built);
	free(o);
}

/* ---- writing a TypeMapping ---- */

/* XCDR2, little-endian. `bytes` keeps counting beyond the room. */
struct mapping {
	const struct apus_ctl_types *types;
	uint8_t *data;
	size_t bytes;
	uint32_t pairs;
};

static void put(struct mapping *m, const void *data, size_t bytes)
{
	if (m->bytes + bytes <= MAPPING_BYTES_MAX)
		memcpy(m->data + m->bytes, data, bytes);
	m->bytes += bytes;
}

static bool put_pair(void *user, const struct apus_wire_type_hash *hash)
{
	struct mapping *m = user;
	const uint8_t *object;
	uint32_t bytes;

	if (!apus_ctl_types_bytes(m->types, hash, &object, &bytes))
		return true;
	put(m, &hash->kind, 1);
	put(m, hash->bytes, sizeof(hash->bytes));
	put(m, "\0\0\0", -m->bytes & 3);
	put(m, object, bytes);
	m->pairs++;
	return m->bytes <= MAPPING_BYTES_MAX;
}

/* A sequence of a type's object and all that it refers to; empty for a hash of no kind. */
static void put_closure(struct mapping *m, struct apus_ctl_types *types,
			const struct apus_wire_type_hash *hash)
{
	uint32_t header[2] = {0};
	size_t start;

	put(m, header, -m->bytes & 3);
	start = m->bytes;
	put(m, header, sizeof(header));
	m->pairs = 0;
	if (hash->kind != APUS_WIRE_EK_NONE && put_pair(m, hash))
		apus_ctl_types_dependencies(types, hash, 1, put_pair, m);
	header[0] = htole32((uint32_t)(m->bytes - start - 4));
	header[1] = htole32(m->pairs);
	if (m->bytes <= MAPPING_BYTES_MAX)
		memcpy(m->data + start, header, sizeof(header));
}

static bool can_answer(const struct apus_participant *p, const struct apus_prefix *prefix)
{
	const struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, prefix);

	return peer && peer->record.builtin_endpoints & APUS_WIRE_BUILTIN_TYPE_REQUEST_READER;
}

/* Writes the mapping of an endpoint's type once all objects are known. Under the control lock. */
static int try_mapping(struct apus_participant *p, const struct apus_guid *guid,
		       struct apus_wire_type_information *hashes, struct mapping *m)
{
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, guid);
	const struct apus_wire_type_hash *both[] = {&hashes->minimal, &hashes->complete};
	struct apus_prefix owner = apus_guid_prefix(guid);
	bool known = true;

	/* The answers may still arrive after the endpoint has left. */
	if (e && !e->is_builtin) {
		const struct apus_wire_participant_record *peer = &e->participant->record;

		*hashes = e->record->types;
		if (apus_wire_quirks(peer->vendor, peer->product) & APUS_QUIRK_MATCHES_BY_NAME)
			hashes->minimal = (struct apus_wire_type_hash){0}; /* it would never come */
	}
	if (hashes->complete.kind == APUS_WIRE_EK_NONE)
		return APUS_ENOENT;
	for (int i = 0; i < 2; i++)
		known &= both[i]->kind == APUS_WIRE_EK_NONE ||
			 apus_ctl_types_closure(p->builtin->types, both[i], &owner,
						apus_mono_now()) == APUS_CTL_CLOSURE_COMPLETE;
	if (!known) {
		if (apus_ctl_types_has_new_requests(p->builtin->types))
			apus_dp_worker_wake(p->control);
		return can_answer(p, &owner) ? APUS_EAGAIN : APUS_ENOENT;
	}
	put_closure(m, p->builtin->types, &hashes->minimal);
	put_closure(m, p->builtin->types, &hashes->complete);
	put_closure(m, p->builtin->types,
		    &(struct apus_wire_type_hash){0}); /* complete to minimal */
	return m->bytes <= MAPPING_BYTES_MAX ? 0 : APUS_ELIMIT;
}

/* Frees `buffer` only if the thread is cancelled. */
static void wait_or_free(struct apus_dp_wait *wait, struct apus_mono end, void *buffer)
{
	pthread_cleanup_push(free, buffer);
	apus_dp_wait(wait, end);
	pthread_cleanup_pop(false);
}

int apus_type_fetch(struct apus_participant *p, const struct apus_guid *endpoint,
		    int64_t timeout_ns, const struct apus_type **type_out)
{
	struct apus_mono end = apus_mono_add(apus_mono_now(), timeout_ns);
	struct apus_dp_wait wait = {.worker = p ? p->control : NULL, .never_polls = true};
	struct apus_wire_type_information hashes = {0};
	struct mapping m = {.types = p ? p->builtin->types : NULL};
	uint8_t information[128];
	int rc;

	if (!p || !endpoint || !type_out || timeout_ns < 0)
		return apus_fail_argument();
	if (!apus_dp_alive(p->fork_count))
		return APUS_ECLOSED;
	m.data = malloc(MAPPING_BYTES_MAX);
	if (!m.data)
		return APUS_ENOMEM;
	for (;;) {
		pthread_mutex_lock(&p->lock);
		rc = try_mapping(p, endpoint, &hashes, &m);
		pthread_mutex_unlock(&p->lock);
		if (rc != APUS_EAGAIN || !apus_mono_before(apus_mono_now(), end))
			break;
		wait_or_free(&wait, end, m.data);
	}
	if (rc == 0)
		rc = apus_type_build(
			information,
			apus_wire_type_information_write(&hashes, information, sizeof(information)),
			m.data, m.bytes, type_out);
	free(m.data);
	return rc == APUS_EAGAIN ? APUS_ETIMEDOUT : rc;
}

static struct apus_wire_type_hash complete_hash_of(struct apus_bytes information)
{
	struct apus_wire_value value =
		apus_wire_value_make(information.data, information.bytes, true);
	struct apus_wire_type_information hashes;

	(void)apus_wire_type_information_read(&value, &hashes);
	return hashes.complete;
}

bool apus_store_same_type(struct apus_bytes information, struct apus_bytes other)
{
	const struct apus_wire_type_hash a = complete_hash_of(information),
					 b = complete_hash_of(other);

	return a.kind != APUS_WIRE_EK_NONE && apus_wire_type_hash_equal(&a, &b);
}
