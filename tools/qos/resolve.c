/* SPDX-License-Identifier: Apache-2.0 */
/* Profiles and their inheritance; see resolve.h. */
#include "tools/qos/resolve.h"

#include <fnmatch.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "toolkit/common/terminal.h"

#define WRITERS          "datawriter_qos|writer_qos"
#define READERS          "datareader_qos|reader_qos"
#define ENTITIES         WRITERS "|" READERS "|publisher_qos|subscriber_qos|topic_qos"
#define FAST_WRITERS     "data_writer|publisher"
#define FAST_READERS     "data_reader|subscriber"
#define REPLACED_DEFAULT "not carried over: is_default_qos, because another default replaces it"
#define DEPTH_MAX        64
/* Several bases can lead to one profile by exponentially many ways. */
#define STEPS_MAX 100000

/* The search for the fields of one kind of entity. */
struct search {
	const struct catalog *catalog;
	struct resolved *result;
	const char *tags;
	bool is_writer, is_group;
	const char *topic;    /* a filter's pattern; NULL: any other topic */
	struct element *heir; /* the entity whose bases are searched; NULL: none is chosen yet */
	struct element *
		topic_only; /* a profile on the way that has a topic's QoS, but none for endpoints */
	bool has_endpoints; /* a profile on the way has a QoS for writers or readers */
	int depth, steps;
};

/* ---- names ---- */

static int compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void *names_enter(void **tree, void *entry)
{
	void **found = tsearch(entry, tree, compare);

	if (!found)
		exit(complain_failed("no memory"));
	return *found;
}

static const char *qualified(const struct element *scope, const char *name)
{
	for (; scope; scope = scope->parent)
		if (node_is(scope, "qos_library|qos_profile") && xml_attribute(scope, "name"))
			name = tree_format("%s::%s", xml_attribute(scope, "name"), name);
	return name;
}

/* Entities of one parent with the same name belong together. */
static bool is_namesake(const struct element *named, const struct element *n)
{
	const char *name = xml_attribute(n, "name");

	return n->parent == named->parent && name &&
	       strcmp(name, xml_attribute(named, "name")) == 0;
}

static struct element *find_base(const struct catalog *c, const struct element *heir,
				 const char *name)
{
	name += strncmp(name, "::", 2) == 0 ? 2 : 0;
	for (const struct element *scope = heir->parent; scope; scope = scope->parent) {
		const char *whole = qualified(scope, name);
		struct profile **found = tfind(&whole, &c->by_name, compare);

		if (found && !(*found)->fast[0] && !(*found)->fast[1] &&
		    !is_namesake((*found)->node, heir))
			return (*found)->node;
	}
	return NULL;
}

static bool is_true(const struct element *n, const char *attribute)
{
	const char *value = xml_attribute(n, attribute);

	return value && fnmatch("@(*true|yes|1)", value, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool is_builtin(const char *name)
{
	return name && strncmp(name, "BuiltinQos", strlen("BuiltinQos")) == 0;
}

static void add_profile(struct catalog *c, struct element *n, const char *name, bool is_fast)
{
	struct profile *fresh = tree_allocate(sizeof(*fresh)), *p;
	const bool is_writer = node_is(n, FAST_WRITERS);

	*fresh = (struct profile){name, n};
	p = names_enter(&c->by_name, fresh);
	if (p == fresh) {
		*(c->last ? &c->last->next : &c->first) = p;
		c->last = p;
	} else if (is_fast ? p->fast[is_writer] || !p->fast[!is_writer]
			   : p->node->parent != n->parent || !node_is(n, ENTITIES) ||
				     !node_is(p->node, ENTITIES)) {
		node_remark(n, tree_format("not carried over: a second profile %s", name));
		return;
	}
	if (is_fast)
		p->fast[is_writer] = n;
	if (is_fast && is_true(n, "is_default_profile"))
		c->fast_defaults[is_writer] = n;
	if (is_fast || !is_true(n, "is_default_qos") || is_builtin(name))
		return;
	if (c->standard_default && c->standard_default != p->node)
		node_remark(c->standard_default, REPLACED_DEFAULT);
	c->standard_default = p->node;
}

static void collect(struct catalog *c, struct element *parent)
{
	node_use(parent);
	EACH_CHILD (n, parent) {
		const char *name = xml_attribute(n, "name"),
			   *fast_name = xml_attribute(n, "profile_name");

		if (name && node_is(n, "qos_profile|" ENTITIES))
			add_profile(c, n, qualified(parent, name), false);
		else if (fast_name && node_is(n, FAST_WRITERS "|" FAST_READERS))
			add_profile(c, n, fast_name, true);
		else if (is_true(n, "is_default_qos"))
			node_remark(
				n,
				"not carried over: is_default_qos; put it on a profile with a name");
		if (!parent->parent || node_is(n, "dds|profiles|qos_library|qos_profile"))
			collect(c, n);
	}
}

void catalog_fill(struct catalog *c, struct element *root)
{
	struct element *place = NULL;

	EACH_CHILD (file, root)
		collect(c, file);
	if (c->standard_default && (c->fast_defaults[0] || c->fast_defaults[1])) {
		node_remark(c->standard_default, REPLACED_DEFAULT);
		c->standard_default = NULL;
	}
	c->connext_version = connext_version(root, &place);
	if (connext_advice(c->connext_version))
		node_note(place, connext_advice(c->connext_version));
}

/* ---- the choice of an entity ---- */

static const char *filter_of(const struct element *entity)
{
	const char *filter = xml_attribute(entity, "topic_filter");

	return filter && *filter && strcmp(filter, "*") != 0 ? filter : NULL;
}

static void note_filter(struct search *s, struct element *n, const char *filter)
{
	struct pattern **filters = &s->result->filters[s->is_writer];

	if (strchr(filter, ','))
		node_remark(
			n,
			"the comma in topic_filter is an ordinary character; give each pattern an entity");
	if (!s->heir)
		patterns_add(filters, filter);
	else if (!patterns_cover(*filters, filter))
		node_note(
			s->heir,
			tree_format(
				"this QoS is for all topics, so it hides the topic_filter %s of its base",
				filter));
}

/* The first entity whose filter fits the topic, or else the first without a filter. A written "*" is a filter. */
static struct element *choose_by_topic(struct search *s, struct element *profile)
{
	struct element *general = NULL, *special = NULL;
	bool has_endpoints = false, has_topic = false, has_star = false;

	EACH_CHILD (n, profile) {
		const char *filter = filter_of(n);

		has_endpoints |= node_is(n, WRITERS "|" READERS);
		has_topic |= node_is(n, "topic_qos");
		if (has_star || !node_is(n, s->tags))
			continue;
		has_star = !filter && xml_attribute(n, "topic_filter") &&
			   *xml_attribute(n, "topic_filter");
		if (!filter)
			general = general && !has_star ? general : n;
		else if (!s->topic)
			note_filter(s, n, filter);
		else if (!special && pattern_covers(filter, s->topic))
			special = n;
	}
	s->has_endpoints |= has_endpoints;
	if (has_topic && !has_endpoints && !s->topic_only)
		s->topic_only = profile;
	return special ? special : general;
}

/* A topic's QoS that is asked for by name serves writers and readers. */
static struct element *choose_by_name(struct search *s, struct element *named)
{
	struct element *topic = NULL;

	for (struct element *n = named; n; n = n->next) {
		if (!is_namesake(named, n))
			continue;
		s->has_endpoints |= node_is(n, WRITERS "|" READERS);
		if (node_is(n, s->tags))
			return n;
		if (!topic && !s->is_group && node_is(n, "topic_qos"))
			topic = n;
	}
	return topic;
}

/* ---- inheritance ---- */

static void resolve(struct search *s, struct element *n);

static void inherit_builtin(struct search *s, struct element *place, const char *name)
{
	struct policies *side = &s->result->sides[s->is_writer], ignored = {0};
	bool is_whole;

	if (!connext_apply(s->is_group ? &ignored : side, name, s->is_writer, &is_whole)) {
		node_remark(
			place,
			tree_format(
				"not carried over: the base %s; also name the file that defines it",
				name));
		return;
	}
	s->has_endpoints |= !is_whole || strstr(name, "QosPolicy");
	if (!is_whole)
		node_remark(
			place,
			tree_format(
				"not carried over: any depth, duration or tuning of %s; for its depths and "
				"durations, also name Connext's BuiltinProfiles.documentationONLY.xml",
				name));
}

/* `place` is the element that names the base. */
static void inherit(struct search *s, const struct element *heir, struct element *place,
		    const char *name)
{
	struct element *base = find_base(s->catalog, heir, name);

	node_use(place);
	if (++s->depth > DEPTH_MAX || ++s->steps > STEPS_MAX)
		exit(complain("%s:%lu: the profile inherits from itself, or from too many others",
			      node_path(place), place->line));
	if (base)
		resolve(s, base);
	else
		inherit_builtin(s, place, name);
	s->depth--;
}

static void inherit_all(struct search *s, struct element *heir)
{
	const char *name = xml_attribute(heir, "base_name");

	if (name && *name)
		inherit(s, heir, heir, name);
	EACH_CHILD (list, heir)
		for (struct element *n = node_is(list, "base_name") ? list->first : NULL; n;
		     n = n->next)
			inherit(s, heir, n, xml_text(n));
}

/* An entity's base takes the place of its profile's. In a base, the entity's own filter stands for the topic. */
static void apply(struct search *s, struct element *entity)
{
	const struct search outer = *s;

	s->heir = entity;
	s->topic = filter_of(entity);
	s->tags = node_is(entity, "topic_qos") ? "topic_qos" : s->tags;
	if (node_is(entity->parent, "qos_profile") && !xml_attribute(entity, "base_name"))
		inherit_all(s, entity->parent);
	inherit_all(s, entity);
	policies_read(&s->result->sides[s->is_writer], entity, s->is_writer);
	s->result->has_group[s->is_writer] |= s->is_group;
	s->heir = outer.heir;
	s->topic = outer.topic;
	s->tags = outer.tags;
}

/* `n` is a profile or a named entity. The entity's profile has the QoS for the other kinds of entity. */
static void resolve(struct search *s, struct element *n)
{
	struct element *profile = node_is(n, "qos_profile") ? n : n->parent;
	struct element *entity = profile == n ? NULL : choose_by_name(s, n);
	const bool has_profile = node_is(profile, "qos_profile");

	if (!entity && has_profile)
		entity = choose_by_topic(s, profile);
	if (entity)
		apply(s, entity);
	else if (has_profile)
		inherit_all(s, profile);
}

static void resolve_sides(struct search *s, struct element *n, const char *const topics[2],
			  const char *reader_tags, const char *writer_tags)
{
	for (int is_writer = 0; is_writer < 2; is_writer++) {
		s->is_writer = is_writer;
		s->tags = is_writer ? writer_tags : reader_tags;
		s->topic = topics[is_writer] ? topics[is_writer] : filter_of(n);
		resolve(s, n);
	}
}

/* A topic's QoS reaches writers and readers only if the program copies it. The import assumes so only if neither the
 * profile nor its bases have another QoS for them. */
struct resolved catalog_resolve(const struct catalog *c, struct element *n,
				const char *const topics[2])
{
	struct resolved result = {0};
	struct search groups = {c, &result, .is_group = true}, s = {c, &result};

	connext_defaults(&result.sides[true], c->connext_version);
	resolve_sides(&groups, n, topics, "subscriber_qos", "publisher_qos");
	resolve_sides(&s, n, topics, READERS, WRITERS);
	if (!s.topic_only)
		return result;
	if (!s.has_endpoints)
		resolve_sides(&s, n, topics, "topic_qos", "topic_qos");
	if (s.has_endpoints && s.topic_only != n && node_is(n, "qos_profile"))
		node_remark(
			n,
			tree_format(
				"not carried over: the topic_qos of its base %s, beside a QoS for writers or readers",
				xml_attribute(s.topic_only, "name")));
	else if (!s.has_endpoints && c->connext_version >= 0)
		node_note(
			n,
			"its topic_qos now applies to writers and readers, as if the program had copied it");
	return result;
}
