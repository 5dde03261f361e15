/* SPDX-License-Identifier: Apache-2.0 */
/* The entry points of the security plug-in, and its periodic work; see plugin.h. */
#include "control/security/frame.h"

#include <openssl/rand.h>

#define SWEEP_NS     APUS_NS_PER_SEC
#define HANDSHAKE_NS (20 * APUS_NS_PER_SEC)
#define DAY_SECONDS  INT64_C(86400)
#define WARNING_DAYS 30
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
	free(s->folder);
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
	char *current = config->enclave[0] == '/' ? strdup("") : realpath(".", NULL);

	/* The program may change its directory. Symbolic links stay, because a renewal may move them. */
	if (!current ||
	    asprintf(&s->folder, "%s%s%s", current, *current ? "/" : "", config->enclave) < 0)
		s->folder = NULL;
	free(current);
	s->lanes = calloc(config->lane_count, sizeof(*s->lanes));
	/* Interop: Fast DDS looks key ids up across participants, so they start at random. */
	if (!s->folder || !s->lanes || !cipher_init() ||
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
	s->rtps = g->rtps;
	s->participant =
		local_create(s, EID_PARTICIPANT, false, &(struct topic_rule){.metadata = g->rtps});
	if (!s->participant || !add_builtin(s, 0xff0003c2, g->discovery) ||
	    !add_builtin(s, 0xff0004c2, g->discovery) ||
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
	s->enclave_version = enclave_version(config->enclave);
	s->enclave = enclave_load(config->enclave, config->domain, why);
	if (!s->enclave ||
	    !(set_up(s, config) || FAIL(why, "memory, random numbers or AES are not available"))) {
		destroy(s);
		return NULL;
	}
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

/* ---- expiry and renewal ---- */

/* This try leaves after 1.75 s, while `apus doctor` listens. The log waits for one more. */
#define UNANSWERED_TRIES 4

static void visit_own_problems(struct apus_sec *s, apus_sec_text_fn *visit, void *user)
{
	const struct identity *self = s->enclave->self;
	char text[APUS_SEC_WHY_BYTES];

	explain(text, "%s/%s %s on %s; renew it", s->folder, self->ending,
		time(NULL) < self->end ? "expires" : "expired", date_text(self->end).text);
	if (self->end - time(NULL) < WARNING_DAYS * DAY_SECONDS)
		visit(text, user);
	explain(text, "every user may read %s/key.pem; run chmod 600 on it", s->folder);
	if (s->enclave->is_key_exposed)
		visit(text, user);
}

static void visit_problems(struct apus_sec *s, apus_sec_text_fn *visit, void *user)
{
	visit_own_problems(s, visit, user);
	for (uint32_t i = 0; i < s->peers.count; i++) {
		const struct peer *peer = s->peers.rows[i].item;

		if (peer->problem[0])
			visit(peer->problem, user);
		else if (!peer->identity && peer->mailbox.tries >= UNANSWERED_TRIES)
			visit("a peer has not completed the handshake; its log may say why it refuses our "
			      "certificate or permissions",
			      user);
	}
}

static void log_problem(const char *text, void *user)
{
	((struct apus_sec *)user)->host.warn(text);
}

/* The CAs or the revocation list may have changed. */
static void check_again(struct apus_sec *s, struct peer *peer)
{
	char why[APUS_SEC_WHY_BYTES];
	struct identity *id;

	handshake_drop(peer);
	if (!peer->identity)
		return;
	id = identity_check(s->enclave, peer->identity->pem, peer->identity->signed_permissions,
			    why);
	if (id) {
		identity_free(peer->identity);
		peer->identity = id;
		return;
	}
	peer_end_session(s, peer);
	peer_refuse(s, peer, why);
}

static void reload(struct apus_sec *s)
{
	const uint64_t version = enclave_version(s->folder);
	struct apus_prefix prefix = s->prefix;
	char why[APUS_SEC_WHY_BYTES];
	struct enclave *e;
	bool lacks_crl;

	if (version == s->enclave_version)
		return;
	s->enclave_version = version;
	e = enclave_load(s->folder, s->enclave->domain, why);
	lacks_crl = e && s->enclave->has_crl && !e->has_crl;
	if (e)
		explain(why, "%s: %s needs a restart", s->folder,
			lacks_crl ? "crl.pem is gone, and admitting revoked peers again"
				  : "a new subject or governance");
	if (!e || lacks_crl || !span_equal(e->governance_text, s->enclave->governance_text) ||
	    !identity_mark_prefix(e->self, &prefix) || !apus_prefix_equal(&prefix, &s->prefix)) {
		explain(why, "%s; the earlier files stay in use", why);
		s->host.warn(why);
		enclave_free(e);
		return;
	}
	/* A peer that has left can be revoked too. */
	if (memcmp(e->trust_hash, s->enclave->trust_hash, sizeof(e->trust_hash)) != 0)
		exchange_limit_keys(s, time(NULL));
	enclave_free(s->enclave);
	s->enclave = e;
	for (uint32_t i = 0; i < s->peers.count; i++)
		check_again(s, s->peers.rows[i].item);
}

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
	const struct identity *self = s->enclave->self;
	const struct identity *first =
		peer->identity && peer->identity->end < self->end ? peer->identity : self;
	const bool is_overdue = s->now.ns - peer->heard.ns > HANDSHAKE_NS;
	char why[APUS_SEC_WHY_BYTES];

	for (uint32_t i = peer->remotes.count; i-- > 0;) {
		struct remote *r = peer->remotes.rows[i].item;

		if (has_gone(s, &peer->prefix, r->eid, &r->absences,
			     r->has_rule ? GRACE_SWEEPS : PATIENCE_SWEEPS))
			remote_destroy(s, r);
	}
	if (peer == s->self)
		return;
	if (peer->identity && time(NULL) >= first->end) {
		explain(why, "%s of %s expired on %s", first->ending, first->subject,
			date_text(first->end).text);
		peer_end_session(s, peer);
		peer_refuse(s, peer, why);
		handshake_drop(peer);
		handshake_begin(s, peer); /* it may have been renewed */
		return;
	}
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
	reload(s);
	if (!apus_mono_before(s->now, s->next_reminder)) {
		s->next_reminder = apus_mono_add(s->now, DAY_SECONDS * APUS_NS_PER_SEC);
		visit_own_problems(s, log_problem, s);
	}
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

		if (peer->handshake && !apus_mono_before(now, peer->mailbox.due))
			stateless_repeat(s, peer);
		if (peer->handshake && apus_mono_before(peer->mailbox.due, next))
			next = peer->mailbox.due;
		if (peer->identity)
			exchange_poll(s, peer);
		if (peer->channel.acked < peer->channel.sent &&
		    apus_mono_before(peer->channel.due, next))
			next = peer->channel.due;
	}
	return next;
}

/* ---- endpoints ---- */

static bool authorise(const struct apus_sec *s, const struct identity *id,
		      const struct apus_sec_endpoint *e, struct topic_rule *rule, char *why)
{
	return governance_topic(&s->enclave->governance, e->topic, rule, why) &&
	       (!(e->is_writer ? rule->write_control : rule->read_control) ||
		grant_allows(id->grant, s->enclave->domain, e, why));
}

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
	return local_create(s, eid, e->is_writer, rule) != NULL;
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

	if (e && !authorise(s, s->enclave->self, e, &rule, why)) {
		explain(why, "%s (enclave %s)", why, s->folder);
		return APUS_EPERM;
	}
	if (e) {
		endpoint_info(&rule, info);
	} else {
		participant_info(&s->enclave->governance, info);
		put_token(&w, PID_IDENTITY_TOKEN, AUTH_CLASS);
		put_token(&w, PID_PERMISSIONS_TOKEN, "DDS:Access:Permissions:1.0");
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

static bool permits(struct apus_sec *s, const struct apus_sec_endpoint *e, const uint8_t *payload,
		    size_t bytes)
{
	struct peer *peer = owner_of(s, &e->guid);
	char why[APUS_SEC_WHY_BYTES];
	struct topic_rule rule;

	if (!peer || !peer->identity || (apus_guid_eid(&e->guid).value & EID_BUILTIN))
		return false;
	if (authorise(s, peer->identity, e, &rule, why) &&
	    check_endpoint_info(&rule, e->topic, (struct span){payload, bytes}, why))
		return true;
	if (table_find(&peer->remotes, number_row(apus_guid_eid(&e->guid).value)) &&
	    s->host.has_endpoint(s->host.user, &e->guid))
		exchange_limit_keys(s, time(NULL));
	apus_counter_add(&s->refused_endpoints, 1);
	peer_refuse(s, peer, why);
	return false;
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

	if (p)
		p->sent_seq = 0;
}

static void count(struct apus_sec *s, struct apus_sec_counters *sum)
{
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
	.visit_problems = visit_problems,
	.count = count,
};
