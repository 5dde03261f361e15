/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which versions a reader can read, when the type or the QoS of its topic has changed; see client.h.
 *
 * Only one feed can keep the order of several versions, so a KEEP_ALL reader gets all that it matches through
 * the feed of the newest. That feed's match says nothing of the other types. The store compares each of
 * those through a *probe*: a feed that matches no reader.
 */
#include "store/replay/client.h"

#include <stdlib.h>

#include "toolkit/common/session.h"

/* A reader that has not provided its type by then counts as not matching. It exceeds the default lease. */
#define PROBE_NS (30000 * NS_PER_MS)

struct verdict {
	struct verdict *next;
	const struct topic_version *version; /* stands for all versions of its type */
	bool fits;
};

bool client_suits(const struct client *c, const struct topic_version *version)
{
	return strcmp(version->publication.topic, c->publication.topic) == 0 &&
	       apus_qos_mismatch(&version->publication.qos, &c->requested) == APUS_POLICY_NONE;
}

bool versions_concern(const struct client *c, const struct topic_version *version)
{
	return publication_meets(&version->publication, &c->publication);
}

/* ---- types ---- */

static bool may_fit(const struct client *c, const struct topic_version *version)
{
	return client_suits(c, version) && version->publication.keyed == c->publication.keyed &&
	       strcmp(version->publication.type_name, c->publication.type_name) == 0;
}

static const struct verdict *verdict_of(const struct client *c, const struct topic_version *version)
{
	const struct verdict *v = c->verdicts;

	while (v && !database_same_type(v->version, version))
		v = v->next;
	return v;
}

bool versions_fit(const struct client *c, const struct topic_version *version)
{
	return may_fit(c, version) && (!verdict_of(c, version) || verdict_of(c, version)->fits);
}

/* With a single type, the match of the real feed decides. */
const struct topic_version *versions_unknown(const struct client *c)
{
	const struct topic_version *first = NULL, *unknown = NULL;
	bool differ = false;

	for (const struct topic_version *s = c->store->database.versions;
	     s && c->keeps_all && c->has_type; s = s->next) {
		if (!may_fit(c, s))
			continue;
		first = first ? first : s;
		differ |= !database_same_type(first, s);
		unknown = unknown || verdict_of(c, s) ? unknown : s;
	}
	return differ ? unknown : NULL;
}

int versions_probe(struct client *c)
{
	int rc = c->feed.writer ? 0
				: feed_open(&c->feed, c->store, c->version,
					    &(struct apus_guid){{0}}, false);
	struct apus_guid probe;
	struct verdict *v;

	if (rc != 0)
		return rc;
	probe = apus_writer_guid(c->feed.writer);
	rc = apus_pair_mismatch(c->store->participant, &probe, &c->guid, NULL, 0);
	if (rc < 0 && session_now_ns() - c->feed.progress_ns < PROBE_NS)
		return APUS_EAGAIN;
	v = malloc(sizeof(*v));
	if (!v)
		return APUS_ENOMEM;
	*v = (struct verdict){c->verdicts, c->version, rc == APUS_POLICY_NONE};
	c->verdicts = v;
	return 0;
}

void versions_free(struct client *c)
{
	for (struct verdict *v; (v = c->verdicts); free(v))
		c->verdicts = v->next;
}

/* ---- feeds ---- */

static bool spans_versions(const struct client *c)
{
	return c->keeps_all && !c->round.repeats && !c->is_notice;
}

static bool is_in_round(const struct client *c, const struct topic_version *version)
{
	return c->resumes || version->id <= c->round.last_version_id;
}

/* An ordinary reader takes a sample's lifespan from the feed, and the recorder its type. */
static bool share_feed(const struct client *c, const struct topic_version *a,
		       const struct topic_version *b)
{
	return c->resumes || (a->publication.qos.lifespan_ns == b->publication.qos.lifespan_ns &&
			      (c->has_type || (database_same_type(a, b) && a->place == b->place)));
}

bool versions_has_feed(const struct client *c, const struct topic_version *version)
{
	if (!client_suits(c, version) || !is_in_round(c, version))
		return false;
	for (const struct topic_version *s = c->store->database.versions; s && spans_versions(c);
	     s = s->next)
		if (is_in_round(c, s) && versions_fit(c, s) &&
		    (!versions_fit(c, version) ||
		     (s->id > version->id && share_feed(c, s, version))))
			return false;
	return true;
}

/* The walk includes the versions that the reader cannot read, so that reports.c can count their rows. */
const struct topic_version *walk_version_from(const struct client *c,
					      const struct topic_version *version, int64_t after_id)
{
	for (; version; version = version->next)
		if (version->last_id > after_id &&
		    (version == c->version ||
		     (spans_versions(c) && is_in_round(c, version) &&
		      versions_concern(c, version) &&
		      (!versions_fit(c, version) || share_feed(c, version, c->version)))))
			break;
	return version;
}
