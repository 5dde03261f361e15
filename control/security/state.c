/* SPDX-License-Identifier: Apache-2.0 */
/* The lives of peers, endpoints and keys; see state.h. */
#include "control/security/state.h"

#include "base/message.h"

#include <arpa/inet.h>
#include <openssl/rand.h>
#include <stdarg.h>

/* Endpoints of one peer for which keys are kept. */
#define REMOTES_MAX 65536

void explain(char *why, const char *format, ...)
{
	char text[APUS_SEC_WHY_BYTES];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	memcpy(why, text, strlen(text) + 1);
}

bool table_add(struct table *t, struct row key, void *item)
{
	const uint32_t i = table_position(t, key);

	if (table_find(t, key))
		return false;
	if (t->count == t->room) {
		struct row *rows = reallocarray(t->rows, 2 * t->room + 1, sizeof(*rows));

		if (!rows)
			return false;
		t->rows = rows;
		t->room = 2 * t->room + 1;
	}
	memmove(t->rows + i + 1, t->rows + i, (t->count++ - i) * sizeof(key));
	t->rows[i] = (struct row){key.high, key.low, item};
	return true;
}

void table_remove(struct table *t, struct row key, const void *item)
{
	const uint32_t i = table_position(t, key);

	if (!item || table_find(t, key) != item)
		return;
	memmove(t->rows + i, t->rows + i + 1, (--t->count - i) * sizeof(key));
	if (t->count == 0) {
		free(t->rows);
		*t = (struct table){0};
	}
}

void lanes_lock(struct apus_sec *s)
{
	for (uint32_t i = 0; i < s->lane_count; i++)
		pthread_mutex_lock(&s->lanes[i].lock);
}

void lanes_unlock(struct apus_sec *s)
{
	for (uint32_t i = 0; i < s->lane_count; i++)
		pthread_mutex_unlock(&s->lanes[i].lock);
}

static bool publish(struct apus_sec *s, struct table *t, struct row key, void *item)
{
	bool ok;

	lanes_lock(s);
	ok = table_add(t, key, item);
	lanes_unlock(s);
	return ok;
}

static void withdraw(struct apus_sec *s, struct table *t, struct row key, const void *item)
{
	lanes_lock(s);
	table_remove(t, key, item);
	lanes_unlock(s);
}

/* A receiver-specific key has the salt of its `common` key, and so has the successor of that key. */
static struct key *generate(struct apus_sec *s, uint8_t protection, const struct key *common,
			    bool is_specific)
{
	struct material m = {.kind = protection & ENCRYPTED ? AES256_GCM : AES256_GMAC,
			     .id = ++s->key_id};
	struct key *key = NULL;

	if (common)
		memcpy(m.salt, common->material.salt, sizeof(m.salt));
	if ((common || RAND_priv_bytes(m.salt, sizeof(m.salt)) == 1) &&
	    RAND_priv_bytes(m.master, sizeof(m.master)) == 1)
		key = key_create(&m, is_specific, s->lane_count);
	explicit_bzero(&m, sizeof(m));
	return key;
}

static void pair_destroy(struct apus_sec *s, struct pair *p)
{
	withdraw(s, &p->local->pairs, guid_row(&p->remote->peer->prefix, p->remote->eid), p);
	withdraw(s, &p->remote->pairs, number_row(p->local->eid), p);
	key_destroy(p->our_key);
	key_destroy(p->our_specific);
	key_destroy(p->their_specific);
	free(p);
}

struct local *local_create(struct apus_sec *s, uint32_t eid, bool is_writer,
			   const struct topic_rule *rule)
{
	/* Interop: peers wait for the token of a participant, and Fast DDS for that of a reader of
	 * protected payloads, although nothing may be sealed with these keys. */
	const bool has_key = rule->metadata || eid == EID_PARTICIPANT || (rule->data && !is_writer);
	const bool has_payload_key = rule->data && is_writer;
	struct local *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	*l = (struct local){.eid = eid, .rule = *rule, .is_writer = is_writer};
	l->key = has_key ? generate(s, rule->metadata, NULL, false) : NULL;
	l->payload_key = has_payload_key ? generate(s, rule->data, NULL, false) : NULL;
	if (!l->key != has_key && !l->payload_key != has_payload_key &&
	    publish(s, &s->locals, number_row(eid), l))
		return l;
	local_destroy(s, l);
	return NULL;
}

static bool change_key(struct apus_sec *s, struct key **place, uint8_t protection)
{
	struct key *old = *place, *key = old ? generate(s, protection, old, false) : NULL;

	if (!key)
		return !old;
	lanes_lock(s);
	*place = key;
	lanes_unlock(s);
	key_destroy(old);
	return true;
}

bool local_change_keys(struct apus_sec *s, struct local *l)
{
	return change_key(s, &l->key, l->rule.metadata) &&
	       change_key(s, &l->payload_key, l->rule.data);
}

void local_destroy(struct apus_sec *s, struct local *l)
{
	withdraw(s, &s->locals, number_row(l->eid), l);
	for (uint32_t i = l->pairs.count; i-- > 0;)
		pair_destroy(s, l->pairs.rows[i].item);
	key_destroy(l->key);
	key_destroy(l->payload_key);
	free(l->topic);
	free(l);
}

static struct remote *remote_get(struct apus_sec *s, struct peer *peer, uint32_t eid)
{
	struct remote *r = table_find(&peer->remotes, number_row(eid));

	if (r || peer->remotes.count == REMOTES_MAX || !(r = malloc(sizeof(*r))))
		return r;
	*r = (struct remote){.peer = peer, .eid = eid};
	if (publish(s, &peer->remotes, number_row(eid), r))
		return r;
	free(r);
	return NULL;
}

void remote_destroy(struct apus_sec *s, struct remote *r)
{
	withdraw(s, &r->peer->remotes, number_row(r->eid), r);
	if (r->keys[0])
		withdraw(s, &r->peer->by_key, number_row(r->keys[0]->material.id), r);
	for (uint32_t i = r->pairs.count; i-- > 0;)
		pair_destroy(s, r->pairs.rows[i].item);
	for (int i = 0; i < TOKENS_MAX; i++)
		key_destroy(r->keys[i]);
	free(r);
}

struct pair *pair_get(struct apus_sec *s, struct local *l, struct peer *peer, uint32_t remote_eid)
{
	struct remote *r = remote_get(s, peer, remote_eid);
	struct pair *p = r ? table_find(&r->pairs, number_row(l->eid)) : NULL;

	if (p || !r || !(p = malloc(sizeof(*p))))
		return p;
	*p = (struct pair){.local = l, .remote = r};
	if ((!(l->rule.metadata & ORIGIN) ||
	     (p->our_specific = generate(s, l->rule.metadata, l->key, true))) &&
	    (l->eid != EID_SECURE_SUBSCRIPTIONS || !l->key ||
	     (p->our_key = generate(s, l->rule.metadata, l->key, false))) &&
	    publish(s, &r->pairs, number_row(l->eid), p) &&
	    publish(s, &l->pairs, guid_row(&peer->prefix, remote_eid), p))
		return p;
	pair_destroy(s, p);
	return NULL;
}

struct peer *peer_create(struct apus_sec *s, const struct apus_prefix *prefix)
{
	struct peer *peer = calloc(1, sizeof(*peer));

	if (!peer)
		return NULL;
	peer->prefix = *prefix;
	if (publish(s, &s->peers, guid_row(prefix, 0), peer))
		return peer;
	free(peer);
	return NULL;
}

void peer_end_session(struct apus_sec *s, struct peer *peer)
{
	if (peer->is_admitted && s->host.evict)
		s->host.evict(s->host.user, &peer->prefix);
	for (uint32_t i = peer->remotes.count; i-- > 0;)
		remote_destroy(s, peer->remotes.rows[i].item);
	channel_acknowledge(&peer->channel, peer->channel.last);
	key_destroy(peer->channel.seal_key);
	key_destroy(peer->channel.open_key);
	peer->channel = (struct channel){0};
	encoder_free(&peer->renewal.offer);
	peer->renewal = (struct renewal){0};
	if (peer->identity)
		exchange_limit_keys(s, peer->identity->end);
	identity_free(peer->identity);
	peer->identity = NULL;
	peer->is_admitted = false;
	peer->absences = 0;
}

void peer_destroy(struct apus_sec *s, struct peer *peer)
{
	if (peer->problem[0])
		explain(s->former_problem, "%s", peer->problem);
	peer_end_session(s, peer);
	withdraw(s, &s->peers, guid_row(&peer->prefix, 0), peer);
	handshake_drop(peer);
	encoder_free(&peer->mailbox.out);
	free(peer->mailbox.in);
	free((void *)peer->announcement.at);
	free(peer);
}

void peer_refuse(struct apus_sec *s, struct peer *peer, const char *why)
{
	const struct apus_guid guid =
		apus_guid_make(&peer->prefix, (struct apus_eid){EID_PARTICIPANT});
	char text[APUS_SEC_WHY_BYTES], host[INET6_ADDRSTRLEN] = "this host";

	inet_ntop(peer->from.family, peer->from.ip + (peer->from.family == AF_INET ? 12 : 0), host,
		  sizeof(host));
	explain(text, "participant " APUS_GUID_FORMAT " at %s: %s", APUS_GUID_ARGS(guid), host,
		why);
	/* The cause is no news if only the address differs. */
	if (peer->problem[0] && strcmp(strstr(text, ": "), strstr(peer->problem, ": ")) == 0)
		return;
	apus_counter_add(&s->refused_peers, !peer->problem[0] && !peer->identity);
	explain(peer->problem, "%s", text);
	s->host.warn(text);
}
