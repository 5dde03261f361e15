/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the security plug-in to a participant; see security.h. */
#include "control/participant/builtin/builtin.h"
#include "control/participant/builtin/rendezvous.h"
#include "control/participant/builtin/security.h"
#include "control/participant/builtin/security_rights.h"
#include "control/participant/shm/channel.h"
#include "control/participant/shm/shm.h"

#include "base/error.h"
#include "base/log.h"
#include "control/config/ros_security.h"

#include <apus/ros.h>
#include <sys/param.h>
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* Address validation credits so much to a participant that has completed the handshake. */
#define HANDSHAKE_CREDIT_BYTES 8192

/* A queue that has the plug-in protect what it is sent. */
struct stage {
	struct apus_dp_queue queue; /* first */
	struct apus_participant *p;
	uint32_t lane;
	apus_sec_seal_fn *protect; /* NULL: datagrams pass as they are */
	struct apus_sec_output output;
};

/* With two networks, a worker sends to `upper`, which sends to the mirror, which sends to `lower`. */
struct lane {
	struct stage upper, lower;
};

struct apus_ctl_security_link {
	struct apus_sec_facts facts;
	uint8_t self[APUS_WIRE_RECORD_PAYLOAD_MAX]; /* our announcement */
	size_t self_bytes;
	bool has_new_self, has_warned_of_graph;
	/* The last result of apus_ctl_security_shows_filter(), for the other fragments of the record. */
	struct shown {
		const uint8_t *payload;
		apus_seq seq;
		struct apus_prefix peer;
		bool is_shown;
	} shown;
	struct apus_dp_queue
		*control_entry; /* the control worker's mirror, or else its lower stage */
	struct lane lanes[];
};

static struct apus_guid participant_guid(const struct apus_prefix *prefix)
{
	return apus_guid_make(prefix, (struct apus_eid){APUS_CTL_EID_PARTICIPANT});
}

/* ---- what the plug-in calls ---- */

static void warn(const char *text)
{
	apus_warn("security: %s", text);
}

static void inform(const char *text)
{
	apus_log(APUS_LOG_INFO, "security: %s", text);
}

static bool locate(void *user, const uint8_t *payload, size_t bytes,
		   const struct apus_dp_addr *from, struct apus_dp_addr *to_out)
{
	struct apus_participant *p = user;
	const struct apus_ctl_locator_policy *policy = apus_ctl_graph_policy(p->graph);
	const struct apus_ctl_locator_side side = {
		.same_host = apus_ctl_locators_same_host(policy, from), .from = from};
	struct apus_wire_participant_record r;
	struct apus_dp_addr addrs[APUS_CTL_ADDRESSES_MAX];

	if (apus_wire_participant_decode(payload, bytes, &r) != APUS_WIRE_ACCEPT ||
	    !apus_ctl_domain_includes(p, &r))
		return false;
	*to_out = apus_ctl_channel_source(p, &r.prefix, from);
	if (apus_ctl_is_channel(to_out))
		return true;
	*to_out = (struct apus_dp_addr){0};
	/* The source is the one address that is known to work, also through NAT. */
	for (uint32_t i = 0, n = apus_ctl_locators_candidates(policy, &side, &r, addrs); i < n; i++)
		if (i == 0 || apus_dp_addr_same_host(&addrs[i], from))
			*to_out = addrs[i];
	if (p->config.server_count && apus_wire_participant_is_server(payload, bytes))
		*to_out = apus_ctl_discovery_locate_server(p->discovery, &r, from, apus_mono_now());
	return to_out->family != 0;
}

/* The announcement must arrive before the handshake, so it bypasses the bundler. */
static void announce(void *user, const struct apus_dp_addr *to)
{
	struct apus_participant *p = user;
	const struct apus_guid key = participant_guid(&p->prefix);
	struct apus_dp_out *out = &p->control->out;
	struct apus_dp_queue *queue = out->queue;

	apus_dp_out_flush(out);
	out->queue = p->builtin->security_link->control_entry;
	apus_ctl_domain_ops(p).announce(p, to, &key, p->builtin->security_link->self,
					p->builtin->security_link->self_bytes, false);
	apus_dp_out_flush(out);
	out->queue = queue;
}

static const uint8_t *timed_announcement(void *user, size_t *bytes_out)
{
	return apus_ctl_discovery_timed_self(((struct apus_participant *)user)->discovery,
					     apus_wall_now(), apus_mono_now(), bytes_out);
}

static void send_unsealed(void *user, const struct apus_dp_addr *to, const uint8_t *bytes,
			  size_t count)
{
	const struct apus_participant *p = user;
	struct stage *stage = &p->builtin->security_link->lanes[0].lower;
	const struct apus_dp_tx tx = {
		.to = *to, .interface_idx = -1, .iov_count = 1, .iov = {{(void *)bytes, count}}};

	stage->protect = NULL;
	(void)apus_dp_queue_tx(p->builtin->security_link->control_entry, &tx, 1);
	stage->protect = p->builtin->security_ops->seal;
}

static bool admit(void *user, const struct apus_prefix *prefix, const uint8_t *payload,
		  size_t bytes, const struct apus_dp_addr *from)
{
	struct apus_participant *p = user;
	struct apus_ctl_heard heard = {.source = *prefix,
				       .from = apus_ctl_channel_source(p, prefix, from),
				       .bytes = HANDSHAKE_CREDIT_BYTES,
				       .stamp = APUS_WALL_NONE,
				       .received = apus_wall_now(),
				       .is_server =
					       apus_wire_participant_is_server(payload, bytes)};
	struct apus_wire_participant_record record;

	heard.has_clock = apus_wire_clock_find(payload, bytes, &heard.clock);
	return apus_wire_participant_decode(payload, bytes, &record) == APUS_WIRE_ACCEPT &&
	       apus_ctl_discovery_on_participant(p->discovery, &record, &heard, apus_mono_now()) >
		       0;
}

static void evict(void *user, const struct apus_prefix *prefix)
{
	struct apus_participant *p = user;
	const struct apus_guid guid = participant_guid(prefix);

	(void)apus_ctl_discovery_on_participant_gone(p->discovery, &guid, prefix, apus_mono_now());
}

static void rematch(void *user)
{
	apus_ctl_graph_types_changed(((struct apus_participant *)user)->graph);
}

static bool has_participant(void *user, const struct apus_prefix *prefix, struct apus_dp_addr *addr)
{
	const struct apus_participant *p = user;
	const struct apus_ctl_participant *peer = apus_ctl_graph_participant(p->graph, prefix);

	if (peer && peer->proof.family)
		*addr = peer->proof;
	return peer != NULL;
}

static bool has_endpoint(void *user, const struct apus_guid *guid)
{
	return apus_ctl_graph_endpoint(((struct apus_participant *)user)->graph, guid) != NULL;
}

/* ---- life ---- */

static int load(struct apus_participant *p, char *why, size_t why_bytes)
{
	const struct apus_sec_plugin *plugin;
	const char *slash;
	char path[PATH_MAX];
	void *library = NULL;
	Dl_info info;

	if (dladdr((void *)(uintptr_t)load, &info) && (slash = strrchr(info.dli_fname, '/'))) {
		snprintf(path, sizeof(path), "%.*s/" APUS_SEC_LIBRARY,
			 (int)(slash - info.dli_fname), info.dli_fname);
		library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	}
	if (!library)
		library = dlopen(APUS_SEC_LIBRARY, RTLD_NOW | RTLD_LOCAL);
	plugin = p->builtin->security_ops = library ? dlsym(library, APUS_SEC_SYMBOL) : NULL;
	if (plugin && plugin->queue_bytes == sizeof(struct apus_dp_queue) &&
	    plugin->config_bytes == sizeof(struct apus_sec_config))
		return 0;
	snprintf(why, why_bytes, "security.enclave needs the package libapus0-security: %s",
		 library ? APUS_SEC_LIBRARY " belongs to another version of Apus" : dlerror());
	return APUS_ENOTSUP;
}

int apus_ctl_security_open(struct apus_participant *p, char *why, size_t why_bytes)
{
	char enclave[PATH_MAX], reason[APUS_SEC_WHY_BYTES];
	const struct apus_sec_config config = {
		.enclave = enclave,
		.passphrase_file = p->config.security_passphrase_file,
		.clock_wait_ns = p->config.security_clock_wait_ns,
		.domain = p->config.domain,
		.lane_count = p->config.worker_count + 1,
		.host = {p, warn, locate, announce, send_unsealed, admit, evict,
			 apus_ctl_domain_ops(p).greet, rematch, has_participant, has_endpoint,
			 inform, apus_ctl_rights_review, apus_ctl_rights_repeat_record,
			 p->config.server_count ? apus_ctl_rendezvous_receive : NULL,
			 timed_announcement}};
	int rc = apus_ctl_find_enclave(p->config.security_enclave, enclave, why, why_bytes);

	if (rc != 0 || !enclave[0])
		return rc;
	rc = load(p, why, why_bytes);
	if (rc == 0 && p->config.server_count)
		rc = apus_ctl_rendezvous_open(p);
	if (rc != 0)
		return rc;
	p->builtin->security_link = calloc(1, sizeof(*p->builtin->security_link) +
						      config.lane_count * sizeof(struct lane));
	if (!p->builtin->security_link)
		return APUS_ENOMEM;
	p->security = p->builtin->security_ops->create(&config, &p->builtin->security_link->facts,
						       reason);
	if (!p->security) {
		snprintf(why, why_bytes, "security.enclave: %s", reason);
		return APUS_EPERM;
	}
	p->prefix = p->builtin->security_link->facts.prefix;
	p->builtin->seal_message_bytes = p->builtin->security_link->facts.message_bytes;
	p->builtin->seal_sample_bytes = p->builtin->security_link->facts.sample_bytes;
	if (p->config.shm_group[0] && p->config.shm != APUS_CTL_SHM_OFF) {
		snprintf(p->shm_status->refusal, sizeof(p->shm_status->refusal),
			 "shm.group would show protected topics to other users");
		apus_warn("shared memory is off: %s", p->shm_status->refusal);
		p->config.shm = APUS_CTL_SHM_OFF;
	}
	return 0;
}

static void send_sealed(void *queue, const struct apus_dp_tx *tx, int n)
{
	(void)apus_dp_queue_tx(queue, tx, n);
}

static struct apus_dp_worker *worker_of(const struct apus_participant *p, uint32_t lane)
{
	return lane ? p->workers[lane - 1] : p->control;
}

/* A probe of a path's size must keep its length. */
static uint32_t limit_for(const struct stage *stage, const struct apus_dp_addr *to)
{
	const uint32_t bytes = apus_dp_path_bytes(&worker_of(stage->p, stage->lane)->out.mtu, to);

	if (to->marks & APUS_DP_DONT_FRAGMENT)
		return APUS_DP_DATAGRAM_MAX_BYTES;
	return bytes < stage->output.limit_bytes ? bytes : stage->output.limit_bytes;
}

static int protect(struct apus_dp_queue *queue, const struct apus_dp_tx *tx, int n)
{
	const struct stage *stage = (void *)queue;
	struct apus_sec_output output = stage->output;

	if (!stage->protect)
		send_sealed(output.user, tx, n);
	for (int first = 0, end = 0; stage->protect && first < n; first = end) {
		output.limit_bytes = limit_for(stage, &tx[end++].to);
		while (end < n && limit_for(stage, &tx[end].to) == output.limit_bytes)
			end++;
		stage->protect(stage->p->security, stage->lane, tx + first, end - first, &output);
	}
	return n;
}

static const struct apus_dp_rx *unseal(void *user, const struct apus_dp_rx *rx)
{
	const struct stage *stage = user;

	return stage->p->builtin->security_ops->open(stage->p->security, stage->lane, rx);
}

void apus_ctl_security_attach(struct apus_participant *p)
{
	static const struct apus_dp_queue_ops ops = {.tx = protect};

	for (uint32_t i = 0; i <= p->worker_count; i++) {
		struct apus_dp_worker *w = worker_of(p, i);
		struct apus_dp_queue *real = w->config.queue;
		struct stage *lower = &p->builtin->security_link->lanes[i].lower;

		*lower = (struct stage){.queue = {.ops = &ops,
						  .mtu_bytes = real->mtu_bytes,
						  .is_memory = real->is_memory},
					.p = p,
					.lane = i,
					.protect = p->builtin->security_ops->seal,
					.output = {send_sealed, w->out.queue, w->out.pack_bytes}};
		/* Payloads pass through the plug-in, so the device does not read slots. */
		real->attached_max = 0;
		w->out.pack_bytes -= p->builtin->seal_message_bytes;
		w->out.seal_bytes = p->builtin->seal_sample_bytes;
		/* Each receiver's MAC takes 20 bytes, so this leaves room for about 30. */
		w->out.macs_bytes =
			p->builtin->security_link->facts.has_receiver_macs
				? MIN(w->out.pack_bytes, w->out.mtu.sizes.usual_bytes) / 2
				: 0;
		w->out.queue = &lower->queue;
		w->config.unseal = unseal;
		w->config.unseal_user = lower;
	}
	p->builtin->control_exit = p->control->out.queue;
}

/* Sealing may split a datagram, so it precedes the mirror's numbering. The protection of the message
 * follows the numbering, so that it covers the COPY and stays the first submessage. */
void apus_ctl_security_enclose_mirrors(struct apus_participant *p)
{
	p->builtin->security_link->control_entry = p->control->out.queue;
	for (uint32_t i = 1; i <= p->worker_count; i++) {
		struct apus_dp_out *out = &worker_of(p, i)->out;
		struct lane *l = &p->builtin->security_link->lanes[i];

		if (out->queue == &l->lower.queue)
			continue;
		l->upper = l->lower;
		l->upper.output.user = out->queue;
		l->upper.output.wraps_later = true;
		l->lower.protect = p->builtin->security_ops->wrap;
		out->queue = &l->upper.queue;
	}
}

void apus_ctl_security_close(struct apus_participant *p)
{
	if (p->security)
		p->builtin->security_ops->destroy(p->security);
	apus_ctl_rights_close(p);
	apus_ctl_rendezvous_close(p);
	free(p->builtin->security_link);
}

static int write_self(struct apus_participant *p, const uint8_t *payload, size_t bytes, bool gone)
{
	const struct apus_guid key = participant_guid(&p->prefix);

	return apus_ctl_domain_ops(p).write(p, (struct apus_eid){APUS_CTL_EID_SECURE_SPDP_WRITER},
					    &key, payload, bytes, gone);
}

struct apus_mono apus_ctl_security_poll(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_security_link *link = p->builtin->security_link;
	const struct apus_mono contacts = apus_ctl_rendezvous_poll(p, announce, now);
	struct apus_mono next;

	if (link->has_new_self)
		link->has_new_self = write_self(p, link->self, link->self_bytes, false) != 0;
	next = p->builtin->security_ops->poll(p->security, now);
	link->shown.seq = 0; /* permissions may have changed */
	return apus_mono_before(contacts, next) ? contacts : next;
}

void apus_ctl_security_depart(struct apus_participant *p)
{
	const struct apus_guid key = participant_guid(&p->prefix);
	uint8_t payload[64];
	const int bytes = apus_wire_participant_key_encode(&key, payload, sizeof(payload));

	if (bytes > 0 && write_self(p, payload, (size_t)bytes, true) == 0)
		apus_dp_writer_send_rest(p->builtin->pairs[APUS_CTL_SECURE_SPDP].writer,
					 apus_mono_now());
}

/* ---- endpoints ---- */

static struct apus_sec_endpoint endpoint_of(const struct apus_wire_endpoint_record *r,
					    const char **partitions)
{
	return (struct apus_sec_endpoint){r->guid, r->is_writer, apus_wire_record_text(r, r->topic),
					  partitions,
					  apus_wire_endpoint_record_partitions(r, partitions)};
}

int apus_ctl_security_authorise(void *user, const struct apus_wire_endpoint_record *record,
				uint8_t *payload, size_t bytes, size_t room)
{
	struct apus_participant *p = user;
	const char *partitions[APUS_WIRE_PARTITIONS_MAX];
	char why[APUS_SEC_WHY_BYTES];
	struct apus_sec_endpoint e;
	int rc;

	if (record)
		e = endpoint_of(record, partitions);
	rc = p->builtin->security_ops->describe(p->security, record ? &e : NULL, payload, bytes,
						room, why);
	/* sros2 grants this topic only to the middlewares that it knows by name. */
	if (record && rc == APUS_EPERM && strcmp(e.topic, APUS_ROS_GRAPH_TOPIC) == 0)
		apus_warn_once(
			&p->builtin->security_link->has_warned_of_graph,
			"security: the enclave may not use " APUS_ROS_GRAPH_TOPIC
			", so ROS 2's graph lacks node names; "
			"allow that topic in both directions, or run `ros2 security` with RMW_IMPLEMENTATION=rmw_fastrtps_cpp");
	if (rc < 0)
		return apus_fail(rc, "%s", why);
	if (record) {
		apus_ctl_rights_restore(p, &record->guid);
	} else {
		memcpy(p->builtin->security_link->self, payload, (size_t)rc);
		p->builtin->security_link->self_bytes = (size_t)rc;
		p->builtin->security_link->has_new_self = true;
	}
	return rc;
}

bool apus_ctl_security_may_match(void *user, const struct apus_ctl_endpoint *a,
				 const struct apus_ctl_endpoint *b)
{
	struct apus_participant *p = user;
	const bool may = !apus_ctl_rights_are_withdrawn(p, &a->guid) &&
			 !apus_ctl_rights_are_withdrawn(p, &b->guid) &&
			 p->builtin->security_ops->may_match(
				 p->security, apus_guid_eid(a->is_local ? &a->guid : &b->guid),
				 a->is_local ? &b->guid : &a->guid);

	apus_dp_worker_wake(p->control); /* it sends the keys */
	return may;
}

void apus_ctl_security_unmatched(struct apus_participant *p, const struct apus_ctl_match *match)
{
	const struct apus_ctl_endpoint *w = apus_ctl_graph_endpoint_at(p->graph, match->writer);
	const struct apus_ctl_endpoint *r = apus_ctl_graph_endpoint_at(p->graph, match->reader);

	if (!w->is_builtin && w->is_local != r->is_local)
		p->builtin->security_ops->unmatched(
			p->security, apus_guid_eid(w->is_local ? &w->guid : &r->guid),
			w->is_local ? &r->guid : &w->guid);
}

bool apus_ctl_security_shows_filter(void *user, const struct apus_prefix *peer, apus_seq seq,
				    const uint8_t *payload, size_t bytes)
{
	struct apus_participant *p = user;
	struct shown *last = &p->builtin->security_link->shown;

	if (last->seq != seq || last->payload != payload || !apus_prefix_equal(&last->peer, peer))
		*last = (struct shown){
			payload, seq, *peer,
			p->builtin->security_ops->may_write(p->security, peer, payload, bytes)};
	return last->is_shown;
}

bool apus_ctl_security_accepts(struct apus_participant *p, const struct apus_dp_sink_sample *sample,
			       const struct apus_guid *guid,
			       const struct apus_wire_endpoint_record *record, struct apus_mono now)
{
	const struct apus_sec_plugin *ops = p->builtin->security_ops;
	const struct apus_ctl_endpoint *known = apus_ctl_graph_endpoint(p->graph, guid);
	const bool is_plain = !(apus_guid_eid(&sample->writer).value & APUS_SEC_EID_SECURE);
	const struct apus_prefix source = apus_guid_prefix(&sample->writer);
	const char *partitions[APUS_WIRE_PARTITIONS_MAX];
	struct apus_sec_endpoint e;

	if (memcmp(guid, &source, sizeof(source)) != 0 ||
	    (known && is_plain &&
	     ops->hides_topic(p->security, apus_ctl_graph_topic(p->graph, known))))
		return false;
	if (!record)
		return true;
	e = endpoint_of(record, partitions);
	if (ops->permits(p->security, &e, sample->payload, sample->payload_bytes))
		return !is_plain || !ops->hides_topic(p->security, e.topic);
	if (known) /* it has moved to a forbidden partition */
		(void)apus_ctl_discovery_on_endpoint_gone(p->discovery, guid, &source, now);
	return false;
}

/* The key of a raw endpoint without a type is the hash itself. */
bool apus_ctl_security_hides_keys(struct apus_participant *p, const char *topic,
				  const struct apus_type *type)
{
	return p->security &&
	       !(type->member_count && strcmp(type->members[0].name, "apus_opaque_key") == 0) &&
	       p->builtin->security_ops->hides_keys(p->security, topic);
}

const struct apus_ctl_builtin_pair *apus_ctl_sedp_of(const struct apus_participant *p,
						     const struct apus_ctl_endpoint *e)
{
	if (p->security &&
	    p->builtin->security_ops->hides_local(p->security, apus_guid_eid(&e->guid)))
		return &p->builtin->pairs[e->is_writer ? APUS_CTL_SECURE_PUBLICATIONS
						       : APUS_CTL_SECURE_SUBSCRIPTIONS];
	return &p->builtin->pairs[e->is_writer ? APUS_CTL_PUBLICATIONS : APUS_CTL_SUBSCRIPTIONS];
}

bool apus_ctl_security_uses(struct apus_participant *p, uint32_t writer,
			    const struct apus_guid *key)
{
	const struct apus_sec_facts *facts = &p->builtin->security_link->facts;
	const bool is_secure = writer & APUS_SEC_EID_SECURE;

	if ((writer & ~APUS_SEC_EID_SECURE) == APUS_CTL_EID_MESSAGE_WRITER)
		return is_secure ? facts->has_secure_liveliness : facts->has_plain_liveliness;
	return is_secure == p->builtin->security_ops->hides_local(p->security, apus_guid_eid(key));
}
