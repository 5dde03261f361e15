/* SPDX-License-Identifier: Apache-2.0 */
/* The latest changes of each instance; see last_values.h. */
#include "toolkit/capture/last_values.h"

#include <search.h>
#include <stdlib.h>

/* It is in the tree while it has changes. */
struct last_instance {
	struct last_key key; /* first, so that a key finds it */
	struct last_value *oldest, *newest;
	uint64_t count;
};

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct last_key));
}

/* Interop: the writer's own hash comes first, because Fast DDS has its own, and disposes by that alone. */
bool last_key_find(struct last_key *key, bool is_keyed, const struct apus_type *type,
		   const struct apus_raw_sample *s)
{
	struct apus_raw_key_forms forms;

	if (is_keyed && s->key_hash)
		memcpy(key->hash, s->key_hash, sizeof(key->hash));
	else if (is_keyed && type && apus_raw_key(type, s, &forms) == 0)
		memcpy(key->hash, forms.hash, sizeof(key->hash));
	else
		return !is_keyed;
	return true;
}

static size_t bytes_for(const struct apus_raw_sample *s)
{
	return sizeof(struct last_value) + sample_data_bytes(s);
}

static struct last_instance *instance_of(struct last_values *v, const struct last_key *key)
{
	struct last_instance **found = tfind(key, &v->instances, compare_keys), *added;

	if (found)
		return *found;
	added = calloc(1, sizeof(*added));
	if (!added || !tsearch(memcpy(added, key, sizeof(*key)), &v->instances, compare_keys)) {
		free(added);
		return nullptr;
	}
	v->bytes += sizeof(*added);
	return added;
}

/* Leaves the instance in the tree. */
static void unlink_value(struct last_values *v, struct last_value *value)
{
	struct last_instance *instance = value->instance;

	*(value->previous ? &value->previous->next : &v->first) = value->next;
	*(value->next ? &value->next->previous : &v->last) = value->previous;
	*(value->older ? &value->older->newer : &instance->oldest) = value->newer;
	*(value->newer ? &value->newer->older : &instance->newest) = value->older;
	instance->count--;
	value->owner->count--;
	v->bytes -= bytes_for(&value->sample);
	free(value);
}

static void remove_instance(struct last_values *v, struct last_instance *instance)
{
	tdelete(instance, &v->instances, compare_keys);
	v->bytes -= sizeof(*instance);
	free(instance);
}

/* Drops the instance's oldest changes until `count` are left. */
static void shorten(struct last_values *v, struct last_instance *instance, uint64_t count)
{
	for (struct last_value *value = instance->oldest, *newer; value && instance->count > count;
	     value = newer) {
		newer = value->newer;
		unlink_value(v, value);
	}
}

bool last_values_add(struct last_values *v, const struct last_key *key, struct last_owner *owner,
		     const struct apus_raw_sample *s, uint64_t depth)
{
	struct last_value *value = malloc(bytes_for(s));
	struct last_instance *instance = value ? instance_of(v, key) : nullptr;

	if (!instance) {
		free(value);
		return false;
	}
	*value = (struct last_value){.owner = owner,
				     .sample = sample_copy(s, value + 1),
				     .previous = v->last,
				     .older = instance->newest,
				     .instance = instance};
	*(v->last ? &v->last->next : &v->first) = value;
	*(instance->newest ? &instance->newest->newer : &instance->oldest) = value;
	v->last = instance->newest = value;
	v->bytes += bytes_for(s);
	owner->count++;
	instance->count++;
	shorten(v, instance, depth);
	return true;
}

void last_values_drop(struct last_values *v, struct last_value *value)
{
	struct last_instance *instance = value->instance;

	unlink_value(v, value);
	if (instance->count == 0)
		remove_instance(v, instance);
}

void last_values_drop_instance(struct last_values *v, const struct last_key *key)
{
	struct last_instance **found = tfind(key, &v->instances, compare_keys);

	if (!found)
		return;
	shorten(v, *found, 0);
	remove_instance(v, *found);
}

void last_values_drop_owner(struct last_values *v, const struct last_owner *owner)
{
	for (struct last_value *value = v->last, *previous; value && owner->count > 0;
	     value = previous) {
		previous = value->previous;
		if (value->owner == owner)
			last_values_drop(v, value);
	}
}

void last_values_fini(struct last_values *v)
{
	for (struct last_value *value = v->first; value; value = v->first) {
		v->first = value->next;
		free(value);
	}
	tdestroy(v->instances, free);
}
