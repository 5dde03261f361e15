/* SPDX-License-Identifier: Apache-2.0 */
/* The handshake and the protection of traffic, with a peer or a network that misbehaves. */
#include "control/security/public_key.h"
#include "tests/control/security/rig.h"
#include "tools/keys/authority.h"

#include <openssl/hmac.h>
#include <setjmp.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define SIGN    PROTECTED
#define ENCRYPT (PROTECTED | ENCRYPTED)

static const struct span secret = {(const uint8_t *)SECRET, sizeof(SECRET)};

static void each_kind_stops_clear_changed_and_cut_samples(void **)
{
	for (int i = 0; i < 10; i++) {
		const uint8_t kind = (uint8_t)(i % 4 * 2 + 1);
		struct datagram good, d;

		rig_connect(i / 4 == 0 ? kind : 0, i / 4 == 1 ? kind : 0, i / 4 == 2 ? kind : 0);
		good = rig_secret(WRITER);
		assert_true(rig_arrives(good));
		assert_int_equal(!memmem(good.bytes, good.length, secret.at, secret.bytes),
				 !!(kind & ENCRYPTED));
		assert_false(rig_arrives(rig_sample(0, WRITER, secret)));
		for (size_t at = 0; at < good.length; at++) {
			d = good;
			d.length = at;
			assert_null(rig_receive(1, 1, &d));
		}
		d = good;
		d.bytes[d.length - 5] ^= 1; /* in the last MAC */
		assert_false(rig_arrives(d));
		assert_int_equal(rig_secret(WRITER + 0x100).length, 0);
	}
}

static void no_kind_of_submessage_passes_in_clear(void **)
{
	static const uint8_t ids[] = {APUS_WIRE_DATA,      APUS_WIRE_DATA_FRAG,
				      APUS_WIRE_HEARTBEAT, APUS_WIRE_HEARTBEAT_FRAG,
				      APUS_WIRE_GAP,       APUS_WIRE_TALLY,
				      APUS_WIRE_PING,      APUS_WIRE_ACKNACK,
				      APUS_WIRE_NACK_FRAG, APUS_WIRE_PROBE};

	rig_connect(0, SIGN, 0);
	for (size_t i = 0; i < sizeof(ids); i++) {
		const int from = ids[i] == APUS_WIRE_ACKNACK || ids[i] == APUS_WIRE_NACK_FRAG;
		struct datagram d = rig_sample(from, WRITER, secret);

		d.bytes[APUS_WIRE_HEADER_BYTES] = ids[i];
		memcpy(d.bytes + APUS_WIRE_HEADER_BYTES + (i < 2 ? 8 : 4),
		       (uint32_t[]){htobe32(READER), htobe32(WRITER)}, 8);
		assert_null(rig_receive(!from, 1, &d));
		d = rig_seal(from, 1, &d);
		assert_non_null(rig_receive(!from, 1, &d));
	}
	assert_false(rig_arrives(rig_sample(0, 0xff0101c2, secret))); /* secure SPDP */
}

/* Tokens create an endpoint before discovery has checked it, and before its rule is known. */
static void an_unmatched_endpoint_passes_nothing(void **)
{
	rig_connect(0, SIGN, 0);
	assert_non_null(pair_get(nodes[1].s, table_find(&nodes[1].s->locals, number_row(READER)),
				 rig_peer(1), WRITER + 0x100));
	assert_false(rig_arrives(rig_sample(0, WRITER + 0x100, secret)));
	assert_false(rig_arrives(rig_sample(0, WRITER + 0x200, secret)));
	((struct remote *)table_find(&rig_peer(1)->remotes, number_row(WRITER)))->has_rule = false;
	assert_false(rig_arrives(rig_secret(WRITER)));
}

static void a_stranger_passes_nothing(void **)
{
	rig_govern(0, 0, 0);
	rig_start();
	assert_null(rig_receive(1, 0, &nodes[0].announcement));
	assert_false(rig_arrives(rig_sample(0, 0x3c2, secret))); /* plain SEDP */
	assert_true(rig_run());
	assert_true(rig_arrives(rig_sample(0, 0x3c2, secret)));
}

static void only_a_protected_message_has_a_number(void **)
{
	struct datagram d, sample;
	const struct apus_dp_rx *rx;

	rig_connect(SIGN, 0, 0);
	rig_peer(1)->vendor = APUS_WIRE_VENDOR_CYCLONE; /* its plain SEDP passes in clear */
	d = sample = rig_sample(0, 0x3c2, secret);
	apus_wire_copy_store(d.bytes + 20, &(struct apus_wire_copy){.number = 9});
	memcpy(d.bytes + 20 + APUS_WIRE_COPY_BYTES, sample.bytes + 20, sample.length - 20);
	d.length += APUS_WIRE_COPY_BYTES;
	assert_non_null(rx = rig_receive(1, 1, &d));
	assert_int_equal(rx->bytes[20], APUS_WIRE_DATA);
}

static void an_announcement_cannot_end_or_move_a_session(void **)
{
	const struct apus_wire_data_out disposal = {
		.writer = {EID_SPDP_WRITER},
		.seq = 2,
		.qos = &(const struct apus_wire_inline_out){.status_info =
								    APUS_WIRE_STATUS_DISPOSED}};
	struct apus_dp_rx moved;
	struct apus_wire_builder b;
	struct datagram d;

	rig_connect(0, SIGN, 0);
	apus_wire_begin(&b, d.bytes, sizeof(d.bytes), &nodes[0].s->prefix);
	assert_int_equal(apus_wire_data(&b, &disposal), 0);
	d.length = b.length;
	assert_null(rig_receive(1, 0, &d));
	moved = (struct apus_dp_rx){nodes[0].announcement.bytes,
				    (uint32_t)nodes[0].announcement.length, .from.port = 9};
	assert_null(open_datagram(nodes[1].s, 0, &moved));
	assert_int_equal(rig_peer(1)->addr.port, 0);
	assert_null(rig_peer(1)->handshake);
	assert_true(rig_arrives(rig_secret(WRITER)));
	/* Not even a key that stood for the SPDP writer would make an announcement authentic. */
	((struct remote *)table_find(&rig_peer(1)->remotes, number_row(WRITER)))->eid =
		EID_SPDP_WRITER;
	d = nodes[0].announcement;
	d.length = (size_t)(seal_for_channel(
				    rig_local(WRITER)->key,
				    (struct span){nodes[0].announcement.bytes + 20, d.length - 20},
				    d.bytes + 20) -
			    d.bytes);
	assert_null(rig_receive(1, 0, &d));
	((struct remote *)table_find(&rig_peer(1)->remotes, number_row(WRITER)))->eid = WRITER;
}

static void a_peer_cannot_choose_less_protection(void **)
{
	const struct apus_guid *reader;

	for (int layer = 0; layer < 2; layer++) {
		rig_connect(0, ENCRYPT, ENCRYPT);
		(layer ? rig_local(WRITER)->payload_key : rig_local(WRITER)->key)->material.kind =
			AES256_GMAC;
		reader = (struct apus_guid[]){
			apus_guid_make(&nodes[1].s->prefix, (struct apus_eid){READER})};
		apus_sec_plugin_1.unmatched(nodes[0].s, (struct apus_eid){WRITER}, reader);
		rig_match(WRITER, READER);
		assert_false(rig_arrives(rig_secret(WRITER)));
	}
	rig_govern(ENCRYPT, 0, 0);
	rig_start();
	nodes[0].s->participant->key->material.kind = AES256_GMAC;
	rig_match(WRITER, READER);
	assert_false(rig_arrives(rig_secret(WRITER)));
	rig_connect(0, ENCRYPT | ORIGIN, 0);
	rig_local(WRITER)->rule.metadata = ENCRYPT;
	assert_false(rig_arrives(rig_secret(WRITER)));
	rig_connect(SIGN, ENCRYPT, 0);
	nodes[0].s->rtps = 0;
	assert_false(rig_arrives(rig_secret(WRITER)));
	assert_false(rig_arrives(rig_secret(0x3c2))); /* plain SEDP */
}

static void a_key_speaks_only_for_its_endpoint(void **)
{
	struct datagram clear, d, good;
	struct apus_wire_builder b;

	rig_connect(0, ENCRYPT, 0);
	rig_match(WRITER + 0x100, READER);
	for (uint32_t eid = WRITER; eid <= WRITER + 0x100; eid += 0x100) {
		d = clear = rig_sample(0, WRITER, secret);
		d.length = (size_t)(seal_for_channel(
					    rig_local(eid)->key,
					    (struct span){clear.bytes + 20, clear.length - 20},
					    d.bytes + 20) -
				    d.bytes);
		assert_int_equal(rig_arrives(d), eid == WRITER);
	}
	good = rig_secret(WRITER);
	for (int source = 0; source < 2; source++) {
		apus_wire_begin(&b, d.bytes, sizeof(d.bytes), &nodes[0].s->prefix);
		apus_wire_info_src(&b, &nodes[source].s->prefix, APUS_WIRE_VENDOR);
		memcpy(d.bytes + b.length, good.bytes + 20, good.length - 20);
		d.length = b.length + good.length - 20;
		assert_int_equal(rig_arrives(d), source == 0);
	}
}

static void nonces_differ_between_lanes_repairs_and_sides(void **)
{
	struct datagram clear, d[3];

	rig_connect(ENCRYPT, 0, 0);
	clear = rig_sample(0, WRITER, secret);
	for (int i = 0; i < 3; i++)
		d[i] = rig_seal(0, i > 0, &clear);
	for (int i = 0; i < 3; i++)
		assert_memory_not_equal(d[i].bytes + 24, d[(i + 1) % 3].bytes + 24, HEADER_BYTES);
	assert_true((rig_peer(0)->channel.seal_key->first_session ^
		     rig_peer(1)->channel.seal_key->first_session) >>
		    31);
}

static void a_restart_has_new_keys_and_a_forked_child_sends_nothing(void **)
{
	struct material first;
	int status;

	rig_connect(0, ENCRYPT, 0);
	first = rig_local(WRITER)->key->material;
	rig_connect(0, ENCRYPT, 0);
	assert_memory_not_equal(first.master, rig_local(WRITER)->key->material.master,
				SECRET_BYTES);
	if (fork() == 0)
		_exit(rig_secret(WRITER).length != 0);
	assert_true(wait(&status) > 0);
	assert_int_equal(status, 0);
	assert_true(rig_arrives(rig_secret(WRITER)));
}

static void openssl_opens_what_the_cipher_seals(void **)
{
	for (uint32_t kind = AES128_GMAC; kind <= AES256_GCM; kind++) {
		const struct material m = {kind, 1, "salt", "master"};
		const int size = (int)key_bytes_of(kind);
		struct key *key = key_create(&m, false, 1);
		uint8_t header[HEADER_BYTES], tag[TAG_BYTES],
			text[] = "more than one block", input[64] = "SessionKeysalt", session[32];
		EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
		int bytes;

		key_seal(key, 0, header, text, sizeof(text), tag);
		memcpy(input + 10 + size, header + HEADER_IV_AT, 4);
		HMAC(EVP_sha256(), m.master, size, input, (size_t)size + 14, session, NULL);
		EVP_DecryptInit(c, size == 32 ? EVP_aes_256_gcm() : EVP_aes_128_gcm(), session,
				header + HEADER_IV_AT);
		EVP_DecryptUpdate(c, key_encrypts(key) ? text : NULL, &bytes, text, sizeof(text));
		EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, tag);
		assert_int_equal(EVP_DecryptFinal(c, text, &bytes), 1);
		assert_string_equal((const char *)text, "more than one block");
		EVP_CIPHER_CTX_free(c);
		key_destroy(key);
	}
}

static void invalid_diffie_hellman_values_are_refused(void **)
{
	static const uint8_t off_curve[65] = {4, 1}, small[] = {0, 1, 2};
	struct span value = {0};
	uint8_t shared[SECRET_BYTES];

	for (int is_modp = 0; is_modp < 2; is_modp++) {
		EVP_PKEY *key = agreement_begin(is_modp, &value);

		assert_true(agreement_finish(key, value, shared));
		assert_false(
			agreement_finish(key, (struct span){off_curve, sizeof(off_curve)}, shared));
		for (size_t i = 0; i < sizeof(small); i++)
			assert_false(agreement_finish(key, (struct span){small + i, 1}, shared));
		EVP_PKEY_free(key);
	}
	free((void *)value.at);
}

static void a_certificate_needs_its_key_and_its_guid(void **)
{
	for (int i = 0; i < 4; i++) {
		struct apus_sec *liar;
		struct enclave *other;

		rig_start();
		liar = nodes[i % 2].s;
		other = enclave_load(nodes[!(i % 2)].s->enclave->folder, NULL, 0, last_warning);
		if (i < 2) {
			EVP_PKEY_free(liar->enclave->private_key);
			liar->enclave->private_key = EVP_PKEY_dup(other->private_key);
			enclave_free(other);
		} else {
			enclave_free(liar->enclave);
			liar->enclave = other;
		}
		assert_false(rig_run());
		assert_null(rig_peer(!(i % 2))->identity);
		assert_non_null(strstr(last_warning, i < 2 ? "is not signed with the key"
							   : "GUID does not belong"));
	}
}

static struct datagram recorded[64];
static size_t recorded_count, victim;

static void record(struct datagram *d)
{
	if (recorded_count == victim)
		d->length = 0;
	recorded[recorded_count++ % APUS_ARRAY_LENGTH(recorded)] = *d;
}

static bool start_recording(size_t lost)
{
	rig_start();
	recorded_count = 0;
	victim = lost;
	rig_meddle = record;
	return rig_run();
}

static void any_lost_datagram_is_repeated(void **)
{
	assert_true(start_recording(SIZE_MAX));
	for (size_t lost = recorded_count; lost-- > 0;) {
		(void)start_recording(lost);
		for (int i = 0; i < 5 && !rig_run(); i++)
			rig_wait(3);
		assert_true(rig_run());
	}
}

static void only_a_completed_handshake_replaces_a_session(void **)
{
	for (int forgets = 0; forgets < 2; forgets++) {
		assert_true(start_recording(SIZE_MAX));
		rig_meddle = NULL;
		peer_destroy(nodes[forgets].s, rig_peer(forgets));
		rig_match(WRITER, READER);
		assert_int_equal(nodes[!forgets].evictions, 1);
		for (size_t i = 0; i < 2 * recorded_count; i++) {
			assert_null(
				rig_receive(i % 2, 0, &recorded[i / 2])); /* announcements too */
			assert_true(rig_run());
		}
		assert_int_equal(nodes[0].evictions + nodes[1].evictions, 2);
		assert_true(rig_arrives(rig_secret(WRITER)));
	}
}

static void lose_reply(struct datagram *d)
{
	if (memmem(d->bytes, d->length, "+Reply", 6))
		d->length = 0;
}

static void lose_all_but_count_departures(struct datagram *d)
{
	/* The end of the inline QoS of a DATA: disposed and unregistered, and the sentinel. */
	static const uint8_t end[] = {0x71, 0, 4, 0, 0, 0, 0, 3, 1, 0, 0, 0};

	recorded_count += memmem(d->bytes, d->length, end, sizeof(end)) != NULL;
	d->length = 0;
}

static void a_silent_fast_dds_peer_is_told_once_to_forget_us(void **)
{
	for (size_t is_fast_dds = 0; is_fast_dds < 2; is_fast_dds++) {
		rig_start();
		rig_meddle = lose_reply;
		assert_false(rig_run());
		if (is_fast_dds)
			rig_peer(0)->vendor = APUS_WIRE_VENDOR_FASTDDS;
		recorded_count = 0;
		rig_meddle = lose_all_but_count_departures;
		for (int i = 0; i < 12; i++)
			rig_wait(1);
		assert_int_equal(recorded_count, is_fast_dds);
	}
}

static void answers_to_an_old_challenge_are_ignored(void **)
{
	uint8_t challenge[SECRET_BYTES];

	assert_true(start_recording(SIZE_MAX));
	memcpy(challenge, rig_peer(1)->challenge, sizeof(challenge));
	for (int i = 0; i < 2; i++)
		peer_destroy(nodes[i].s, rig_peer(i));
	rig_meddle = lose_reply;
	assert_false(rig_run());
	for (size_t i = 0; i < recorded_count; i++) {
		const int at = memmem(recorded[i].bytes, recorded[i].length, "+Final", 6) != NULL;
		const int64_t checks = nodes[at].s->spare_checks;

		assert_null(rig_receive(at, 0, &recorded[i]));
		assert_int_equal(nodes[at].s->spare_checks, checks);
		assert_null(rig_peer(at)->identity);
	}
	rig_meddle = NULL;
	rig_wait(3);
	assert_true(rig_run());
	assert_memory_not_equal(challenge, rig_peer(1)->challenge, sizeof(challenge));
}

/* Both directions of the key exchange have one key, and no tag covers the sender's GUID. */
static void a_reflected_key_message_is_rejected(void **)
{
	size_t count = 0;

	assert_true(start_recording(SIZE_MAX));
	rig_meddle = NULL;
	for (struct datagram *d = recorded; d < recorded + recorded_count; d++) {
		const uint64_t rejected = apus_counter_get(&nodes[0].s->lanes[0].rx_rejected);

		if (d->bytes[36] != SEC_PREFIX ||
		    memcmp(d->bytes + 8, &nodes[0].s->prefix, 12) != 0)
			continue;
		memcpy(d->bytes + 8, &nodes[1].s->prefix, 12);
		memcpy(d->bytes + 24, &nodes[0].s->prefix, 12);
		assert_null(rig_receive(0, 0, d));
		assert_true(apus_counter_get(&nodes[0].s->lanes[0].rx_rejected) > rejected);
		count++;
	}
	assert_true(count > 0);
}

static void the_signed_announcement_must_fit_the_peer_and_our_governance(void **)
{
	for (int i = 0; i < 2; i++) {
		struct span signed_copy;
		const uint8_t *at;

		rig_start();
		signed_copy = nodes[0].s->announcement;
		at = parameter_find(signed_copy,
				    i ? PID_PARTICIPANT_INFO : APUS_PID_PARTICIPANT_GUID)
			     .start;
		((uint8_t *)at)[0] ^= 1;
		assert_false(rig_run());
		assert_non_null(
			strstr(last_warning, i ? "rtps_protection_kind" : "GUID does not belong"));
	}
}

static void the_private_key_is_not_sent_even_from_a_combined_file(void **)
{
	for (int i = 0; i < 2; i++) {
		const char *folder = i ? "enclaves/b" : "enclaves/a";
		char *key = load_text(path_in(folder, "key.pem").text), text[1024];

		snprintf(text, sizeof(text), "%s-----BEGIN", key);
		rig_replace(path_in(folder, "cert.pem").text, "-----BEGIN", text);
		free(key);
	}
	assert_true(start_recording(SIZE_MAX));
	for (size_t i = 0; i < recorded_count; i++) {
		assert_null(memmem(recorded[i].bytes, recorded[i].length, "PRIVATE", 7));
		assert_null(memmem(recorded[i].bytes, recorded[i].length,
				   nodes[0].s->participant->key->material.master, SECRET_BYTES));
	}
}

static void remote_endpoints_need_permission_and_our_governance(void **)
{
	static const uint8_t plain[] = {0, 3, 0, 0, 1, 0, 0, 0};
	static const uint8_t unprotected[] = {0, 3,   0, 0, 4, 16,  8, 0, 0, 0,
					      0, 128, 0, 0, 0, 128, 1, 0, 0, 0};
	struct apus_sec_endpoint e = {.is_writer = true, .topic = "Topic"};

	rig_replace("enclaves/a/permissions.xml", "<topic>*", "<topic>Topic");
	rig_replace("enclaves/b/permissions.xml", "<topic>*", "<topic>Topic");
	KEYS("sign", ".", "a", "b");
	rig_connect(0, SIGN, 0);
	e.guid = apus_guid_make(&nodes[0].s->prefix, (struct apus_eid){WRITER});
	assert_true(apus_sec_plugin_1.permits(nodes[1].s, &e, plain, sizeof(plain)));
	assert_false(apus_sec_plugin_1.permits(nodes[1].s, &e, unprotected, sizeof(unprotected)));
	e.topic = "Other";
	assert_false(apus_sec_plugin_1.permits(nodes[1].s, &e, plain, sizeof(plain)));
	e.topic = "Topic";
	e.guid.bytes[15] |= EID_BUILTIN;
	assert_false(apus_sec_plugin_1.permits(nodes[1].s, &e, plain, sizeof(plain)));
}

static void strangers_cost_bounded_memory_and_traffic(void **)
{
	struct datagram d;

	rig_start();
	d = nodes[1].announcement;
	for (uint32_t i = 0; i < 1000; i++) {
		memcpy(d.bytes + 16, &i, sizeof(i));
		assert_null(rig_receive(0, 0, &d));
	}
	for (int i = 1; i < 10; i++)
		rig_wait(i);
	assert_in_range(nodes[0].s->peers.count, 0, 256);
	assert_in_range(nodes[0].sent_bytes, 1, 3000 * d.length + (1 << 20) + (10 << 14));
	rig_wait(60);
	assert_int_equal(nodes[0].s->peers.count, 0);
}

static void strangers_cost_bounded_public_key_operations(void **)
{
	for (int at = 0; at < 2; at++) {
		rig_start();
		nodes[at].s->spare_checks = 0;
		assert_false(rig_run());
		assert_false(rig_peer(at)->identity);
		rig_wait(1);
		for (int i = 0; i < 5 && !rig_run(); i++)
			rig_wait(3);
		assert_true(rig_run());
	}
}

static void lose_a_third(struct datagram *d)
{
	static unsigned int seed = 1;

	if (rand_r(&seed) % 3 == 0)
		d->length = 0;
}

static void long_permissions_cross_a_lossy_link(void **)
{
	static char padding[200000];

	for (char *at = stpcpy(padding, "<dds>"); at < padding + sizeof(padding) - 100;)
		at += sprintf(at, "<!-- %80td -->\n", at - padding);
	rig_replace("enclaves/a/permissions.xml", "<dds>", padding);
	rig_replace("enclaves/b/permissions.xml", "<dds>", padding);
	KEYS("sign", ".", "a", "b");
	rig_start();
	rig_meddle = lose_a_third;
	for (int i = 0; i < 200 && !rig_run(); i++)
		rig_wait(3);
	assert_true(rig_run());
	assert_in_range(nodes[0].sent_bytes, sizeof(padding), 8 * sizeof(padding));
}

static void participants_of_another_ca_delay_no_handshake(void **)
{
	for (int has_hint = 0; has_hint < 2; has_hint++) {
		struct datagram d;
		uint8_t *hint;

		rig_start();
		d = nodes[1].announcement;
		hint = memmem(d.bytes, d.length, nodes[1].s->hint.cas[0], 4);
		hint[has_hint ? 0 : -4] ^= 2; /* the hash, or the parameter's id */
		for (uint32_t i = 0; i < 400; i++) {
			memcpy(d.bytes + 16, &i, sizeof(i));
			assert_null(rig_receive(0, 0, &d));
		}
		for (int i = 1; i < 10; i++)
			rig_wait(i);
		rig_lose_all();
		assert_true(rig_run()); /* no timer runs in it */
	}
}

static void each_peer_has_its_own_key_for_subscriptions(void **)
{
	const struct apus_prefix third = {{3}};
	const struct apus_wire_data_out data = {
		{0}, {EID_SECURE_SUBSCRIPTIONS}, 1, secret.at, sizeof(SECRET)};

	rig_connect(0, ENCRYPT, 0);
	assert_non_null(pair_get(nodes[0].s, rig_local(EID_SECURE_SUBSCRIPTIONS),
				 peer_create(nodes[0].s, &third),
				 EID_SECURE_SUBSCRIPTIONS ^ EID_COUNTERPART));
	for (int is_ours = 0; is_ours < 2; is_ours++) {
		struct apus_wire_builder b;
		struct datagram d;

		apus_wire_begin(&b, d.bytes, sizeof(d.bytes), &nodes[0].s->prefix);
		apus_wire_info_dst(&b, is_ours ? &nodes[1].s->prefix : &third);
		assert_int_equal(apus_wire_data(&b, &data), 0);
		d.length = b.length;
		d = rig_seal(0, 1, &d);
		memcpy(d.bytes + 24, &nodes[1].s->prefix, sizeof(third));
		assert_int_equal(rig_arrives(d), is_ours);
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, rig_open, rig_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(long_permissions_cross_a_lossy_link),
		TEST(participants_of_another_ca_delay_no_handshake),
		TEST(each_peer_has_its_own_key_for_subscriptions),
		TEST(each_kind_stops_clear_changed_and_cut_samples),
		TEST(no_kind_of_submessage_passes_in_clear),
		TEST(a_peer_cannot_choose_less_protection),
		TEST(a_key_speaks_only_for_its_endpoint),
		TEST(nonces_differ_between_lanes_repairs_and_sides),
		TEST(openssl_opens_what_the_cipher_seals),
		TEST(invalid_diffie_hellman_values_are_refused),
		TEST(a_certificate_needs_its_key_and_its_guid),
		TEST(any_lost_datagram_is_repeated),
		TEST(only_a_completed_handshake_replaces_a_session),
		TEST(an_unmatched_endpoint_passes_nothing),
		TEST(a_stranger_passes_nothing),
		TEST(only_a_protected_message_has_a_number),
		TEST(an_announcement_cannot_end_or_move_a_session),
		TEST(a_restart_has_new_keys_and_a_forked_child_sends_nothing),
		TEST(a_silent_fast_dds_peer_is_told_once_to_forget_us),
		TEST(answers_to_an_old_challenge_are_ignored),
		TEST(a_reflected_key_message_is_rejected),
		TEST(the_signed_announcement_must_fit_the_peer_and_our_governance),
		TEST(the_private_key_is_not_sent_even_from_a_combined_file),
		TEST(strangers_cost_bounded_public_key_operations),
		TEST(remote_endpoints_need_permission_and_our_governance),
		TEST(strangers_cost_bounded_memory_and_traffic),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
