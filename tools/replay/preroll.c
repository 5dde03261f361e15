/* SPDX-License-Identifier: Apache-2.0 */
/* The durable state at the start of a replay; see preroll.h. */
#include "tools/replay/preroll.h"

#include <search.h>

#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

#define BYTES_MAX ((size_t)1 << 30)

/* The changes of one kind to one instance, so that an unregister does not replace the value. */
struct instance {
	uintptr_t track, kind;
	uint8_t hash[APUS_KEY_HASH_BYTES];
	/* The fields above are the key. */
	struct preroll_change *oldest, *newest;
	uint64_t count;
};

static int compare_instances(const void *a, const void *b)
{
	return memcmp(a, b, offsetof(struct instance, oldest));
}

static struct instance *instance_of(struct preroll *p, const struct track *t,
				    const struct apus_raw_sample *s)
{
	struct instance wanted = {(uintptr_t)t, s->kind}, **found, *added;
	struct apus_raw_key_forms key;

	if (t->publication.keyed && t->type && apus_raw_key(t->type, s, &key) == 0)
		memcpy(wanted.hash, key.hash, sizeof(wanted.hash));
	else if (s->key_hash)
		memcpy(wanted.hash, s->key_hash, sizeof(wanted.hash));
	found = tfind(&wanted, &p->instances, compare_instances);
	if (found)
		return *found;
	p->bytes += sizeof(*added);
	added = malloc(sizeof(*added));
	if (added &&
	    tsearch(memcpy(added, &wanted, sizeof(wanted)), &p->instances, compare_instances))
		return added;
	free(added);
	return NULL;
}

static size_t bytes_for(const struct apus_raw_sample *s)
{
	return sizeof(struct preroll_change) + sample_data_bytes(s);
}

static void drop_oldest(struct preroll *p, struct instance *instance)
{
	struct preroll_change *c = instance->oldest;

	*(c->previous ? &c->previous->next : &p->first) = c->next;
	*(c->next ? &c->next->previous : &p->last) = c->previous;
	instance->oldest = c->next_of_instance;
	instance->count--;
	p->bytes -= bytes_for(&c->sample);
	free(c);
}

int preroll_add(struct preroll *p, const struct player *player, const struct apus_raw_sample *s,
		int64_t age_ns)
{
	const struct apus_qos *qos = &player->qos;
	struct instance *instance;
	struct preroll_change *c;

	if (qos->durability == APUS_VOLATILE ||
	    (s->kind == APUS_ALIVE && age_ns >= player->lifespan_ns))
		return EXIT_DONE;
	instance = instance_of(p, player->track, s);
	c = instance && p->bytes < BYTES_MAX ? malloc(bytes_for(s)) : NULL;
	if (!c)
		return complain_failed(
			"the durable samples before --start exceed 1 GiB or the free memory at topic %s; use --exclude, or --qos history=keep_last:N",
			shown(player->track->name));
	*c = (struct preroll_change){
		.previous = p->last, .track = player->track, .sample = sample_copy(s, c + 1)};
	*(p->last ? &p->last->next : &p->first) = c;
	*(instance->oldest ? &instance->newest->next_of_instance : &instance->oldest) = c;
	p->last = instance->newest = c;
	p->bytes += bytes_for(s);
	if (++instance->count > qos->depth && qos->history == APUS_KEEP_LAST)
		drop_oldest(p, instance);
	return EXIT_DONE;
}

void preroll_fini(struct preroll *p)
{
	for (struct preroll_change *c = p->first; c; c = p->first) {
		p->first = c->next;
		free(c);
	}
	tdestroy(p->instances, free);
}
