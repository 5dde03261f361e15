/* SPDX-License-Identifier: Apache-2.0 */
/* The entry points of the security plug-in, and its periodic work; see plugin.h. */
#include "control/security/frame.h"

#include <openssl/rand.h>

#define SWEEP_NS     APUS_NS_PER_SEC
#define HANDSHAKE_NS (20 * APUS_NS_PER_SEC)
/* Keys outlive their endpoint by so many sweeps, for its last samples. */
#define GRACE_SWEEPS 2
/* Keys wait so long for their endpoint to be discovered. */
#define PATIENCE_SWEEPS 240

/* ---- life ---- */

static void destroy(struct apus_sec *s)
{
	s->host.evict = NULL; /* discovery has ended */
	for (uint32_t i = s->peers.count; i-- > 0;)
		peer_destroy(s, s->peers.rows[i].item);
	for (uint32_t i = s->locals.count; i-- > 0;)
		local_destroy(s, s->locals.rows[i].item);
	for (uint32_t i = 0; i < s->lane_count; i++)
		pthread_mutex_destroy(&s->lanes[i].lock);
	enclave_free(s->enclave);
	free((void *)s->announcement.at);
	free(s->lanes);
	free(s);
}

static bool add_builtin(struct apus_sec *s, uint32_t writer, uint8_t protection)
{
	const struct topic_rule rule = {.metadata = protection};

	return local_create(s, writer, true, &rule) &&
	       local_create(s, writer ^ EID_COUNTERPART, false, &rule);
}

static bool set_up(struct apus_sec *s, const struct apus_sec_config *config)
{
	const struct governance *g = &s->enclave->governance;
	pthread_mutexattr_t attributes;

	s->lanes = calloc(config->lane_count, sizeof(*s->lanes));
	/* Interop: Fast DDS looks key ids up across participants, so they start at random. */
	if (!s->lanes || !cipher_init() ||
	    RAND_bytes((uint8_t *)&s->key_id, sizeof(s->key_id)) != 1 ||
	    RAND_bytes(s->prefix.bytes, sizeof(s->prefix)) != 1 ||
	    !identity_mark_prefix(s->enclave->self, &s->prefix))
		return false;
	s->key_id >>= 1;
	s->fork_count = cipher_fork_count;
	pthread_mutexattr_init(&attributes);
	pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
	while (s->lane_count < config->lane_count)
		pthread_mutex_init(&s->lanes[s->lane_count++].lock, &attributes);
	pthread_mutexattr_destroy(&attributes);
	stateless_refill(s, true);
	(void)stateless_update_hint(s);
	s->rtps = g->rtps;
	s->participant =
		local_create(s, EID_PARTICIPANT, false, &(struct topic_rule){.metadata = g->rtps});
	if (!s->participant || !add_builtin(s, 0xff0003c2, g->discovery) ||
	    !add_builtin(s, EID_SECURE_SUBSCRIPTIONS, g->discovery) ||
	    !add_builtin(s, EID_SECURE_SPDP_WRITER, g->discovery) ||
	    !add_builtin(s, 0xff0200c2, g->liveliness))
		return false;
	if (s->lane_count <= 2)
		return true;
	s->self = peer_create(s, &s->prefix);
	if (!s->self)
		return false;
	s->self->vendor = APUS_WIRE_VENDOR;
	return exchange_offer(s, s->participant, s->self, EID_PARTICIPANT);
}

/* A host without a battery for its clock learns the time only after it has booted. */
static struct enclave *load_in_time(const struct apus_sec_config *c, char *why)
{
	for (int64_t waited_ns = 0;; waited_ns += APUS_NS_PER_SEC) {
		struct enclave *e = enclave_load(c->enclave, c->passphrase_file, c->domain, why);
		const bool waits = waited_ns < c->clock_wait_ns;

		if (e || !blames_date(why))
			return e;
		explain(why, "%s; the clock shows %s, and %s for the right time", why,
			date_text(time(NULL)).text,
			waits ? "Apus waits" : "security.clock_wait sets how long to wait");
		if (!waits)
			return NULL;
		if (waited_ns == 0)
			c->host.warn(why);
		for (struct timespec rest = {1, 0}; nanosleep(&rest, &rest) != 0;)
			continue;
	}
}

static struct apus_sec *create(const struct apus_sec_config *config,
			       struct apus_sec_facts *facts_out, char *why)
{
	struct apus_sec *s = calloc(1, sizeof(*s));
	const struct governance *g;

	explain(why, "out of memory");
	if (!s)
		return NULL;
	/* The control thread may still use OpenSSL while the process exits. */
	OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
	s->host = config->host;
	s->enclave = load_in_time(config, why);
	if (!s->enclave ||
	    !(set_up(s, config) || FAIL(why, "memory, random numbers or AES are not available"))) {
		destroy(s);
		return NULL;
	}
	report_sweep(s, true);
	g = &s->enclave->governance;
	*facts_out = (struct apus_sec_facts){
		.prefix = s->prefix,
		.message_bytes = g->rtps ? wrapping_bytes(g->rtps) + INFO_SRC_BYTES : 0,
		.sample_bytes = wrapping_bytes(g->any_metadata | g->discovery) +
				(g->any_data ? PAYLOAD_EXTRA_BYTES : 0),
		.has_receiver_macs = (g->rtps | g->any_metadata) & ORIGIN,
		.has_plain_liveliness = g->has_liveliness[false],
		.has_secure_liveliness = g->has_liveliness[true]};
	return s;
}

/* ---- periodic work ---- */

static bool has_gone(struct apus_sec *s, const struct apus_prefix *prefix, uint32_t eid,
		     uint8_t *absences, uint8_t limit)
{
	const struct apus_guid guid = apus_guid_make(prefix, (struct apus_eid){eid});

	*absences = (eid & EID_BUILTIN) == EID_BUILTIN || s->host.has_endpoint(s->host.user, &guid)
			    ? 0
			    : *absences + 1;
	return *absences >= limit;
}

static void sweep_peer(struct apus_sec *s, struct peer *peer)
{
	const bool is_overdue = s->now.ns - peer->heard.ns > HANDSHAKE_NS;

	for (uint32_t i = peer->remotes.count; i-- > 0;) {
		struct remote *r = peer->remotes.rows[i].item;

		if (r->is_awaited && peer->renewal.is_complete) /* the offer may allow it */
			continue;
		if (has_gone(s, &peer->prefix, r->eid, &r->absences,
			     r->has_rule && !r->is_awaited ? GRACE_SWEEPS : PATIENCE_SWEEPS))
			remote_destroy(s, r);
		else if (r->absences == 0)
			r->is_awaited = false;
	}
	if (peer == s->self)
		return;
	if (is_overdue)
		handshake_drop(peer);
	peer->absences += peer->is_admitted &&
			  !s->host.has_participant(s->host.user, &peer->prefix, &peer->addr);
	if (peer->is_admitted ? peer->absences >= GRACE_SWEEPS : is_overdue)
		peer_destroy(s, peer);
}

static void sweep(struct apus_sec *s)
{
	s->next_sweep = apus_mono_add(s->now, SWEEP_NS);
	stateless_refill(s, false);
	renewal_sweep(s);
	for (uint32_t i = s->peers.count; i-- > 0;)
		sweep_peer(s, s->peers.rows[i].item);
	for (uint32_t i = s->locals.count; i-- > 0;) {
		struct local *l = s->locals.rows[i].item;

		if (has_gone(s, &s->prefix, l->eid, &l->absences, GRACE_SWEEPS))
			local_destroy(s, l);
	}
	exchange_renew_keys(s);
}

static struct apus_mono poll_peers(struct apus_sec *s, struct apus_mono now)
{
	struct apus_mono next;

	s->now = now;
	if (!apus_mono_before(now, s->next_sweep))
		sweep(s);
	if (s->needs_rematch) {
		s->needs_rematch = false;
		s->host.rematch(s->host.user);
	}
	next = s->next_sweep;
	for (uint32_t i = 0; i < s->peers.count; i++) {
		struct peer *peer = s->peers.rows[i].item;

		next = stateless_poll(s, peer, next);
		if (peer->identity)
			exchange_poll(s, peer);
		if (peer->channel.acked < peer->channel.sent &&
		    apus_mono_before(peer->channel.due, next))
			next = peer->channel.due;
	}
	return next;
}

/* ---- endpoints ---- */

/* The settings behind the bits of EndpointSecurityInfo (DDS Security 1.1 §8.4.2.8, §9.4.2.6). */
static const char *const info_settings[2][7] = {
	{"enable_read_access_control", "enable_write_access_control", "enable_discovery_protection",
	 "metadata_protection_kind", "data_protection_kind", "data_protection_kind",
	 "enable_liveliness_protection"},
	{"metadata_protection_kind", "data_protection_kind", "metadata_protection_kind"}};

static void endpoint_info(const struct topic_rule *r, uint32_t info_out[2])
{
	const bool bits[2][7] = {
		{r->read_control, r->write_control, r->discovery, r->metadata, r->data,
		 r->data & ENCRYPTED, r->liveliness},
		{r->metadata & ENCRYPTED, r->data & ENCRYPTED, r->metadata & ORIGIN}};

	for (int word = 0; word < 2; word++) {
		info_out[word] = INFO_IS_VALID;
		for (int i = 0; i < 7; i++)
			info_out[word] |= (uint32_t)bits[word][i] << i;
	}
}

static bool check_endpoint_info(const struct topic_rule *rule, const char *topic,
				struct span payload, char *why)
{
	struct apus_wire_value v = parameter_find(payload, PID_ENDPOINT_INFO);
	uint32_t ours[2];

	endpoint_info(rule, ours);
	for (int word = 0; word < 2; word++) {
		const uint32_t theirs = apus_wire_value_u32(&v);

		for (int i = 0; (theirs & INFO_IS_VALID) && i < 7 && info_settings[word][i]; i++)
			if ((theirs ^ ours[word]) >> i & 1)
				return FAIL(
					why,
					"its governance has another %s for \"%s\"; give both the same governance.p7s",
					info_settings[word][i], topic);
	}
	return true;
}

static void put_token(struct apus_wire_plist_writer *w, uint16_t pid, const char *class_id)
{
	apus_wire_plist_open_param(w, pid);
	apus_wire_plist_put_string(w, class_id, strlen(class_id));
	apus_wire_plist_put_u32(w, 0);
	apus_wire_plist_put_u32(w, 0);
	apus_wire_plist_close_param(w);
}

/* An endpoint that is new to the graph gets new keys, even if its entity id was used before. */
static bool keep_local(struct apus_sec *s, const struct apus_sec_endpoint *e,
		       const struct topic_rule *rule)
{
	const uint32_t eid = apus_guid_eid(&e->guid).value;
	struct local *l = table_find(&s->locals, number_row(eid));

	if (l && s->host.has_endpoint(s->host.user, &e->guid))
		return true;
	if (l)
		local_destroy(s, l);
	l = local_create(s, eid, e->is_writer, rule);
	if (l)
		l->topic = strdup(e->topic);
	return l && l->topic;
}

static int describe(struct apus_sec *s, const struct apus_sec_endpoint *e, uint8_t *payload,
		    size_t bytes, size_t room, char *why)
{
	/* The new parameters replace the sentinel. */
	struct apus_wire_plist_writer w = {
		apus_wire_sink_make(payload + bytes - 4, room - bytes + 4), payload};
	struct topic_rule rule;
	uint32_t info[2];
	int length;

	if (e && !identity_allows(s->enclave, s->enclave->self, e, &rule, why)) {
		explain(why, "%s (enclave %s)", why, s->enclave->folder);
		return APUS_EPERM;
	}
	if (e) {
		endpoint_info(&rule, info);
	} else {
		participant_info(&s->enclave->governance, info);
		put_token(&w, PID_IDENTITY_TOKEN, AUTH_CLASS);
		put_token(&w, PID_PERMISSIONS_TOKEN, "DDS:Access:Permissions:1.0");
		apus_wire_plist_open_param(&w, PID_CA_HINT);
		apus_wire_plist_put_bytes(&w, s->hint.cas, s->hint.count * sizeof(s->hint.cas[0]));
		apus_wire_plist_close_param(&w);
	}
	apus_wire_plist_open_param(&w, e ? PID_ENDPOINT_INFO : PID_PARTICIPANT_INFO);
	apus_wire_plist_put_u32(&w, info[0]);
	apus_wire_plist_put_u32(&w, info[1]);
	apus_wire_plist_close_param(&w);
	length = apus_wire_plist_finish(&w);
	explain(why, "there is no room for the keys or the discovery record");
	if (length < 0 || (e ? keep_local(s, e, &rule)
			     : span_keep(&s->announcement, (struct span){payload, (size_t)length})))
		return length;
	return APUS_ENOMEM;
}

static struct peer *owner_of(const struct apus_sec *s, const struct apus_guid *guid)
{
	const struct apus_prefix prefix = apus_guid_prefix(guid);

	return table_find(&s->peers, guid_row(&prefix, 0));
}

static void refuse_endpoint(struct apus_sec *s, struct peer *peer, const struct apus_guid *guid,
			    const char *why)
{
	const struct remote *r = table_find(&peer->remotes, number_row(apus_guid_eid(guid).value));

	if (r && s->host.has_endpoint(s->host.user, guid))
		exchange_limit_keys(s, time(NULL));
	for (uint32_t i = 0; r && i < r->pairs.count; i++) /* the next keys must not go to it */
		((struct pair *)r->pairs.rows[i].item)->sent_seq = 0;
	peer->has_refused_endpoints = true;
	apus_counter_add(&s->refused_endpoints, 1);
	peer_refuse(s, peer, why);
}

static bool permits(struct apus_sec *s, const struct apus_sec_endpoint *e, const uint8_t *payload,
		    size_t bytes)
{
	struct peer *peer = owner_of(s, &e->guid);
	char why[APUS_SEC_WHY_BYTES];
	struct topic_rule rule;

	if (!peer || !peer->identity || (apus_guid_eid(&e->guid).value & EID_BUILTIN))
		return false;
	if (identity_allows(s->enclave, peer->identity, e, &rule, why) &&
	    check_endpoint_info(&rule, e->topic, (struct span){payload, bytes}, why))
		return true;
	refuse_endpoint(s, peer, &e->guid, why);
	return false;
}

static bool allows(struct apus_sec *s, const struct apus_sec_endpoint *e, char *why)
{
	struct peer *peer = owner_of(s, &e->guid);
	struct topic_rule rule;

	if (memcmp(&e->guid, &s->prefix, sizeof(s->prefix)) == 0)
		return identity_allows(s->enclave, s->enclave->self, e, &rule, why);
	if (!peer || !peer->identity)
		return FAIL(why, "its participant is not authenticated");
	if (identity_allows(s->enclave, peer->identity, e, &rule, why))
		return true;
	refuse_endpoint(s, peer, &e->guid, why);
	return false;
}

static bool may_write(struct apus_sec *s, const struct apus_prefix *prefix, const uint8_t *payload,
		      size_t bytes)
{
	const struct peer *peer = table_find(&s->peers, guid_row(prefix, 0));
	struct apus_wire_value v =
		parameter_find((struct span){payload, bytes}, APUS_PID_TOPIC_NAME);
	const struct span topic = take_octets(&v);

	return peer && peer->identity && topic.bytes && !topic.at[topic.bytes - 1] &&
	       identity_may_use(s->enclave, peer->identity, (const char *)topic.at, true);
}

static bool hides_topic(struct apus_sec *s, const char *topic)
{
	char why[APUS_SEC_WHY_BYTES];
	struct topic_rule rule;

	return !governance_topic(&s->enclave->governance, topic, &rule, why) || rule.discovery;
}

static bool hides_keys(struct apus_sec *s, const char *topic)
{
	char why[APUS_SEC_WHY_BYTES];
	struct topic_rule rule;

	return governance_topic(&s->enclave->governance, topic, &rule, why) &&
	       (rule.data & ENCRYPTED);
}

static bool hides_local(struct apus_sec *s, struct apus_eid eid)
{
	const struct local *l = table_find(&s->locals, number_row(eid.value));

	return !l || l->rule.discovery;
}

static bool may_match(struct apus_sec *s, struct apus_eid local, const struct apus_guid *remote)
{
	const uint32_t eid = apus_guid_eid(remote).value;
	struct local *l = table_find(&s->locals, number_row(local.value)), *other;
	struct peer *peer = owner_of(s, remote);

	if (memcmp(remote, &s->prefix, sizeof(s->prefix)) != 0)
		return l && peer && peer->identity && exchange_offer(s, l, peer, eid);
	other = table_find(&s->locals, number_row(eid));
	if (s->self && l && other) {
		(void)exchange_offer(s, l, s->self, eid);
		(void)exchange_offer(s, other, s->self, l->eid);
	}
	return true;
}

/* Other vendors forget the keys of a match that has ended, so its successor sends them again. */
static void unmatched(struct apus_sec *s, struct apus_eid local, const struct apus_guid *remote)
{
	const struct local *l = table_find(&s->locals, number_row(local.value));
	const struct apus_prefix prefix = apus_guid_prefix(remote);
	struct pair *p =
		l ? table_find(&l->pairs, guid_row(&prefix, apus_guid_eid(remote).value)) : NULL;

	if (!p)
		return;
	p->sent_seq = 0;
	p->remote->is_awaited = false;
}

static void count(struct apus_sec *s, struct apus_sec_counters *sum)
{
	sum->left = &s->left;
	apus_counter_add(&sum->handshakes, apus_counter_get(&s->handshakes));
	apus_counter_add(&sum->refused_peers, apus_counter_get(&s->refused_peers));
	apus_counter_add(&sum->refused_endpoints, apus_counter_get(&s->refused_endpoints));
	for (uint32_t i = 0; i < s->lane_count; i++) {
		apus_counter_add(&sum->rx_rejected, apus_counter_get(&s->lanes[i].rx_rejected));
		apus_counter_add(&sum->rx_no_key, apus_counter_get(&s->lanes[i].rx_no_key));
		apus_counter_add(&sum->tx_dropped, apus_counter_get(&s->lanes[i].tx_dropped));
	}
}

const struct apus_sec_plugin apus_sec_plugin_1 = {
	.queue_bytes = sizeof(struct apus_dp_queue),
	.config_bytes = sizeof(struct apus_sec_config),
	.create = create,
	.destroy = destroy,
	.poll = poll_peers,
	.seal = seal_datagrams,
	.wrap = wrap_datagrams,
	.open = open_datagram,
	.describe = describe,
	.permits = permits,
	.hides_topic = hides_topic,
	.hides_local = hides_local,
	.hides_keys = hides_keys,
	.may_match = may_match,
	.unmatched = unmatched,
	.allows = allows,
	.may_write = may_write,
	.visit_findings = report_findings,
	.count = count,
};
