/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A local endpoint that loses its permission stays with the application. It has no matches, and peers
 * are told that it has ended. If the permission returns, the endpoint is announced again.
 */
#include "control/participant/builtin/security_rights.h"

#include "base/log.h"
#include "control/participant/builtin/builtin.h"
#include "control/participant/builtin/security.h"
#include "dataplane/writer/writer.h"

#include <stdlib.h>

/* The last record of a local endpoint. */
struct apus_ctl_withdrawn {
	struct apus_ctl_withdrawn *next;
	struct apus_guid guid;
	size_t bytes;
	uint8_t payload[];
};

static struct apus_ctl_withdrawn **link_of(struct apus_participant *p, const struct apus_guid *guid)
{
	struct apus_ctl_withdrawn **link = &p->builtin->withdrawn;

	while (*link && !apus_guid_equal(&(*link)->guid, guid))
		link = &(*link)->next;
	return link;
}

static void drop(struct apus_ctl_withdrawn **link)
{
	struct apus_ctl_withdrawn *w = *link;

	*link = w ? w->next : NULL;
	free(w);
}

bool apus_ctl_rights_are_withdrawn(struct apus_participant *p, const struct apus_guid *guid)
{
	return *link_of(p, guid) != NULL;
}

void apus_ctl_rights_restore(struct apus_participant *p, const struct apus_guid *guid)
{
	drop(link_of(p, guid));
}

void apus_ctl_rights_close(struct apus_participant *p)
{
	while (p->builtin->withdrawn)
		drop(&p->builtin->withdrawn);
}

static struct apus_eid sedp_writer(bool of_writers)
{
	return (struct apus_eid){of_writers ? APUS_CTL_EID_PUBLICATIONS_WRITER
					    : APUS_CTL_EID_SUBSCRIPTIONS_WRITER};
}

static struct apus_ctl_withdrawn *copy_record(const struct apus_participant *p,
					      const struct apus_ctl_endpoint *e)
{
	const struct apus_dp_cache *cache = &apus_ctl_sedp_of(p, e)->writer->cache;
	const uint32_t idx = apus_dp_cache_find_instance(cache, e->guid.bytes, sizeof(e->guid));
	const size_t bytes = idx != APUS_DP_NO_KEY && cache->instances[idx].count
				     ? cache->entries[cache->instances[idx].newest].payload_bytes
				     : 0;
	struct apus_ctl_withdrawn *w = malloc(sizeof(*w) + bytes);

	if (w)
		*w = (struct apus_ctl_withdrawn){.guid = e->guid, .bytes = bytes};
	if (w && bytes)
		memcpy(w->payload, apus_dp_cache_payload(cache, cache->instances[idx].newest),
		       bytes);
	return w;
}

static void publish(struct apus_participant *p, const struct apus_ctl_endpoint *e,
		    const uint8_t *payload, size_t bytes, bool gone)
{
	if (!bytes || apus_ctl_domain_ops(p).write(p, sedp_writer(e->is_writer), &e->guid, payload,
						   bytes, gone) != 0)
		apus_warn(
			"security: discovery has no room to announce the new rights to \"%s\"; restart this program",
			apus_ctl_graph_topic(p->graph, e));
}

void apus_ctl_rights_repeat_record(void *user, struct apus_eid eid)
{
	struct apus_participant *p = user;
	const struct apus_guid guid = apus_guid_make(&p->prefix, eid);
	const struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint(p->graph, &guid);

	if (eid.value == APUS_CTL_EID_PARTICIPANT) {
		(void)apus_ctl_discovery_set_self(p->discovery, &p->self, apus_mono_now());
	} else if (e && e->record->filter.present && !*link_of(p, &guid)) {
		struct apus_ctl_withdrawn *copy = copy_record(p, e);

		publish(p, e, copy ? copy->payload : NULL, copy ? copy->bytes : 0, false);
		free(copy);
	}
}

static void withdraw(struct apus_participant *p, struct apus_ctl_endpoint *e, const char *why)
{
	struct apus_ctl_withdrawn *copy = copy_record(p, e);
	uint8_t key[64];
	const int bytes = apus_wire_endpoint_key_encode(&e->guid, key, sizeof(key));

	apus_warn("security: %s; the matches of this endpoint end", why);
	*link_of(p, &e->guid) = copy;
	apus_ctl_graph_isolate(p->graph, e);
	publish(p, e, key, copy && bytes > 0 ? (size_t)bytes : 0, true);
}

static void review_endpoint(struct apus_participant *p, struct apus_ctl_endpoint *e)
{
	const char *partitions[APUS_WIRE_PARTITIONS_MAX];
	const struct apus_sec_endpoint asked = {
		e->guid, e->is_writer, apus_ctl_graph_topic(p->graph, e), partitions,
		apus_wire_endpoint_record_partitions(e->record, partitions)};
	const struct apus_prefix prefix = apus_guid_prefix(&e->guid);
	struct apus_ctl_withdrawn **link = link_of(p, &e->guid);
	char why[APUS_SEC_WHY_BYTES];

	if (p->builtin->security_ops->allows(p->security, &asked, why)) {
		if (*link)
			publish(p, e, (*link)->payload, (*link)->bytes, false);
		drop(link);
	} else if (!e->is_local) {
		(void)apus_ctl_discovery_on_endpoint_gone(p->discovery, &asked.guid, &prefix,
							  apus_mono_now());
	} else if (!*link) {
		withdraw(p, e, why);
	}
}

static void drop_destroyed(struct apus_participant *p)
{
	for (struct apus_ctl_withdrawn **link = &p->builtin->withdrawn; *link;) {
		if (apus_ctl_graph_endpoint(p->graph, &(*link)->guid))
			link = &(*link)->next;
		else
			drop(link);
	}
}

void apus_ctl_rights_review(void *user, const struct apus_prefix *prefix, bool has_refused)
{
	struct apus_participant *p = user;
	const struct apus_ctl_participant *owner = apus_ctl_graph_participant(p->graph, prefix);

	if (!owner)
		return;
	drop_destroyed(p);
	for (uint32_t idx = owner->first_endpoint; idx != APUS_CTL_NONE;) {
		struct apus_ctl_endpoint *e = apus_ctl_graph_endpoint_at(p->graph, idx);

		idx = e->of_participant_next;
		if (!e->is_builtin)
			review_endpoint(p, e);
	}
	for (int of_writers = 0; has_refused && of_writers < 2; of_writers++) {
		const struct apus_guid writer = apus_guid_make(prefix, sedp_writer(of_writers));

		apus_ctl_domain_ops(p).ask_again(p, &writer, 1);
	}
	if (owner->local)
		apus_ctl_graph_types_changed(p->graph);
}
