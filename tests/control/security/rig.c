/* SPDX-License-Identifier: Apache-2.0 */
/* See rig.h. */
#include "tests/control/security/rig.h"

#include "tools/keys/authority.h"
#include "tools/keys/keystore.h"

#include <ftw.h>
#include <unistd.h>

#define IN_FLIGHT_MAX 64

struct node nodes[2];
char last_warning[APUS_SEC_WHY_BYTES];
void (*rig_meddle)(struct datagram *d);

static const struct apus_sec_plugin *const ops = &apus_sec_plugin_1;
static char folder[64], home[PATH_MAX];
static struct {
	int to;
	struct datagram d;
} flying[IN_FLIGHT_MAX];
static unsigned int first, end;

static void need(bool condition, const char *what)
{
	if (condition)
		return;
	fprintf(stderr, "security rig: %s\n", what);
	abort();
}

void rig_keys(char **words)
{
	static const struct keys_options options = {.days = 100};
	int count = 0;

	while (words[count])
		count++;
	need(keystore_run(&options, count, words) == 0, "apus keys");
}

int rig_open(void **)
{
	snprintf(folder, sizeof(folder), "/tmp/apus-keystore-XXXXXX");
	need(getcwd(home, sizeof(home)) && mkdtemp(folder), "no directory");
	KEYS("create", folder, "a", "b");
	return 0;
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
	return remove(path);
}

int rig_close(void **state)
{
	if (state)
		rig_stop();
	return chdir(home) | nftw(folder, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

void rig_replace(const char *path, const char *from, const char *to)
{
	char *text = load_text(path), *at = strstr(text, from), *changed = NULL;

	need(at && asprintf(&changed, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from)) >
			     0,
	     from);
	store_text(path, changed);
	free(changed);
	free(text);
}

void rig_govern_all(uint8_t rtps, uint8_t metadata, uint8_t data, uint8_t discovery)
{
	static const char *const defaults[] = {"ENCRYPT</rtps", "ENCRYPT</metadata", "NONE</data",
					       "ENCRYPT</discovery", "ENCRYPT</liveliness"};
	const uint8_t kinds[] = {rtps, metadata, data, discovery, discovery};
	const char *path = "enclaves/governance.xml";
	char text[80];

	unlink(path);
	unlink("enclaves/governance.p7s");
	KEYS("create", ".");
	for (size_t i = 0; i < sizeof(kinds); i++) {
		snprintf(text, sizeof(text), "%s%s", protection_name(kinds[i]),
			 strchr(defaults[i], '<'));
		rig_replace(path, defaults[i], text);
	}
	if (!discovery) {
		rig_replace(path, "true</enable_discovery", "false</enable_discovery");
		rig_replace(path, "true</enable_liveliness", "false</enable_liveliness");
	}
	KEYS("sign", ".");
}

void rig_govern(uint8_t rtps, uint8_t metadata, uint8_t data)
{
	rig_govern_all(rtps, metadata, data, PROTECTED | ENCRYPTED);
}

/* ---- the host ---- */

static void warn(const char *text)
{
	explain(last_warning, "%s", text);
}

static bool locate(void *, const uint8_t *, size_t, const struct apus_dp_addr *from,
		   struct apus_dp_addr *to_out)
{
	*to_out = *from;
	return true;
}

static void post(void *user, const struct apus_dp_addr *, const uint8_t *bytes, size_t count)
{
	struct datagram *d = &flying[end % IN_FLIGHT_MAX].d;

	((struct node *)user)->sent_bytes += count;
	if (end - first == IN_FLIGHT_MAX || count > sizeof(d->bytes))
		return;
	flying[end++ % IN_FLIGHT_MAX].to = user == nodes;
	memcpy(d->bytes, bytes, d->length = count);
	if (rig_meddle)
		rig_meddle(d);
}

static void announce(void *user, const struct apus_dp_addr *to)
{
	const struct node *n = user;

	post(user, to, n->announcement.bytes, n->announcement.length);
}

static bool admit(void *user, const struct apus_prefix *, const uint8_t *, size_t,
		  const struct apus_dp_addr *)
{
	return ((struct node *)user)->has_peer = true;
}

static void evict(void *user, const struct apus_prefix *)
{
	((struct node *)user)->has_peer = false;
	((struct node *)user)->evictions++;
}

static void greet(void *, const struct apus_prefix *)
{
}

static void rematch(void *)
{
}

static bool has_participant(void *user, const struct apus_prefix *, struct apus_dp_addr *)
{
	return ((struct node *)user)->has_peer;
}

static bool has_endpoint(void *, const struct apus_guid *)
{
	return true;
}

static void inform(const char *)
{
}

static void review(void *, const struct apus_prefix *, bool)
{
}

static void repeat_record(void *, struct apus_eid)
{
}

/* ---- the two nodes ---- */

static void describe(int at, uint32_t eid)
{
	const struct apus_sec_endpoint e = {
		apus_guid_make(&nodes[at].s->prefix, (struct apus_eid){eid}), at == 0, "Topic"};
	struct apus_wire_plist_writer w;
	uint8_t record[512];
	int bytes;

	apus_wire_plist_begin(&w, record, sizeof(record));
	apus_wire_plist_open_param(&w, APUS_PID_PARTICIPANT_GUID);
	apus_wire_plist_put_bytes(&w, &e.guid, sizeof(e.guid));
	apus_wire_plist_close_param(&w);
	apus_wire_plist_open_param(&w, APUS_PID_VENDOR_ID);
	apus_wire_plist_put_bytes(&w, &(uint16_t){htobe16(APUS_WIRE_VENDOR)}, 2);
	apus_wire_plist_close_param(&w);
	bytes = ops->describe(nodes[at].s, eid == EID_PARTICIPANT ? NULL : &e, record,
			      (size_t)apus_wire_plist_finish(&w), sizeof(record), last_warning);
	need(bytes > 0, last_warning);
	if (eid == EID_PARTICIPANT)
		nodes[at].announcement =
			rig_sample(at, EID_SPDP_WRITER, (struct span){record, (size_t)bytes});
}

void rig_start(void)
{
	struct apus_sec_config config = {.lane_count = 2,
					 .host = {NULL, warn, locate, announce, post, admit, evict,
						  greet, rematch, has_participant, has_endpoint,
						  inform, review, repeat_record}};
	struct apus_sec_facts facts;
	struct apus_sec *made[2];

	rig_stop();
	for (int i = 0; i < 2; i++) {
		config.enclave = i ? "enclaves/b" : "enclaves/a";
		made[i] = ops->create(&config, &facts, last_warning);
		need(made[i], last_warning);
	}
	for (int i = 0; i < 2; i++) {
		nodes[i].s = made[i ^ (memcmp(&made[0]->prefix, &made[1]->prefix,
					      sizeof(facts.prefix)) > 0)];
		nodes[i].s->host.user = &nodes[i];
		describe(i, EID_PARTICIPANT);
	}
}

void rig_stop(void)
{
	for (int i = 0; i < 2; i++)
		if (nodes[i].s)
			ops->destroy(nodes[i].s);
	memset(nodes, 0, sizeof(nodes));
	first = end = 0;
	rig_meddle = NULL;
}

bool rig_run(void)
{
	announce(&nodes[0], NULL);
	announce(&nodes[1], NULL);
	for (; first != end; first++) {
		(void)rig_receive(flying[first % IN_FLIGHT_MAX].to, 0,
				  &flying[first % IN_FLIGHT_MAX].d);
		for (int i = 0; i < 2; i++) /* no timer is due at this instant */
			(void)ops->poll(nodes[i].s, (struct apus_mono){-3600 * APUS_NS_PER_SEC});
	}
	return nodes[0].has_peer && nodes[1].has_peer;
}

void rig_lose_all(void)
{
	first = end;
}

void rig_wait(int seconds)
{
	for (int i = 0; i < 2; i++) {
		nodes[i].s->next_sweep.ns = 0;
		(void)ops->poll(nodes[i].s,
				apus_mono_add(apus_mono_now(), seconds * APUS_NS_PER_SEC));
		if (rig_peer(i))
			rig_peer(i)->mailbox.sent.ns = rig_peer(i)->mailbox.due.ns =
				rig_peer(i)->mailbox.in_due.ns = rig_peer(i)->channel.due.ns = 0;
	}
}

struct peer *rig_peer(int at)
{
	return table_find(&nodes[at].s->peers, guid_row(&nodes[!at].s->prefix, 0));
}

void rig_match(uint32_t writer, uint32_t reader)
{
	const struct apus_eid eids[] = {{writer}, {reader}};

	describe(0, writer);
	describe(1, reader);
	for (int round = 0; round < 2; round++) {
		need(rig_run(), last_warning);
		for (int i = 0; i < 2; i++) {
			const struct apus_guid other =
				apus_guid_make(&nodes[!i].s->prefix, eids[!i]);

			need(ops->may_match(nodes[i].s, eids[i], &other) || round == 0, "no match");
		}
	}
}

void rig_connect(uint8_t rtps, uint8_t metadata, uint8_t data)
{
	rig_govern(rtps, metadata, data);
	rig_start();
	rig_match(WRITER, READER);
}

struct datagram rig_sample(int from, uint32_t writer, struct span payload)
{
	struct apus_wire_builder b;
	struct datagram d;

	apus_wire_begin(&b, d.bytes, sizeof(d.bytes), &nodes[from].s->prefix);
	apus_wire_data(&b, &(struct apus_wire_data_out){
				   {0}, {writer}, 1, payload.at, (uint32_t)payload.bytes});
	d.length = b.length;
	return d;
}

static void keep(void *user, const struct apus_dp_tx *tx, int n)
{
	struct datagram *d = user;

	if (n == 1 && tx->iov[0].iov_len <= sizeof(d->bytes))
		memcpy(d->bytes, tx->iov[0].iov_base, d->length = tx->iov[0].iov_len);
}

struct datagram rig_seal(int from, uint32_t lane, const struct datagram *clear)
{
	const struct apus_dp_tx tx = {.iov_count = 1,
				      .iov = {{(void *)clear->bytes, clear->length}}};
	struct datagram d = {.length = 0};

	ops->seal(nodes[from].s, lane, &tx, 1,
		  &(struct apus_sec_output){keep, &d, sizeof(d.bytes)});
	return d;
}

struct datagram rig_secret(uint32_t writer)
{
	const struct datagram clear =
		rig_sample(0, writer, (struct span){(const uint8_t *)SECRET, sizeof(SECRET)});

	return rig_seal(0, 1, &clear);
}

bool rig_arrives(struct datagram d)
{
	const struct apus_dp_rx *rx = rig_receive(1, 1, &d);

	return rx && memmem(rx->bytes, rx->length, SECRET, sizeof(SECRET));
}

struct local *rig_local(uint32_t eid)
{
	return table_find(&nodes[0].s->locals, number_row(eid));
}

const struct apus_dp_rx *rig_receive(int at, uint32_t lane, const struct datagram *d)
{
	return ops->open(nodes[at].s, lane, &(struct apus_dp_rx){d->bytes, (uint32_t)d->length});
}
