/* SPDX-License-Identifier: Apache-2.0 */
/* The handshake and the protection of traffic, with a peer or a network that misbehaves. */
#include "control/security/public_key.h"
#include "tests/control/security/rig.h"

#include <openssl/hmac.h>
#include <setjmp.h>

#include <cmocka.h>

#define SIGN    PROTECTED
#define ENCRYPT (PROTECTED | ENCRYPTED)

static const struct span secret = {(const uint8_t *)SECRET, sizeof(SECRET)};

static void connect_with(uint8_t rtps, uint8_t metadata, uint8_t data)
{
	rig_govern(rtps, metadata, data);
	rig_start();
	rig_match(WRITER, READER);
}

static struct datagram sealed_sample(uint32_t writer)
{
	const struct datagram clear = rig_sample(0, writer, secret);

	return rig_seal(0, 1, &clear);
}

static bool arrives(struct datagram d)
{
	const struct apus_dp_rx *rx = rig_receive(1, 1, &d);

	return rx && memmem(rx->bytes, rx->length, secret.at, secret.bytes);
}

static struct local *local_of(uint32_t eid)
{
	return table_find(&nodes[0].s->locals, number_row(eid));
}

static void each_kind_stops_clear_changed_and_cut_samples(void **state)
{
	(void)state;
	for (int i = 0; i < 10; i++) {
		const uint8_t kind = (uint8_t)(i % 4 * 2 + 1);
		struct datagram good, d;

		connect_with(i / 4 == 0 ? kind : 0, i / 4 == 1 ? kind : 0, i / 4 == 2 ? kind : 0);
		good = sealed_sample(WRITER);
		assert_true(arrives(good));
		assert_int_equal(!memmem(good.bytes, good.length, secret.at, secret.bytes),
				 !!(kind & ENCRYPTED));
		assert_false(arrives(rig_sample(0, WRITER, secret)));
		for (size_t at = 0; at < good.length; at++) {
			d = good;
			d.length = at;
			assert_null(rig_receive(1, 1, &d));
		}
		d = good;
		d.bytes[d.length - 5] ^= 1; /* in the last MAC */
		assert_false(arrives(d));
		assert_int_equal(sealed_sample(WRITER + 0x100).length, 0);
	}
}

static void no_kind_of_submessage_passes_in_clear(void **state)
{
	static const uint8_t ids[] = {
		APUS_WIRE_DATA,           APUS_WIRE_DATA_FRAG, APUS_WIRE_HEARTBEAT,
		APUS_WIRE_HEARTBEAT_FRAG, APUS_WIRE_GAP,       APUS_WIRE_TALLY,
		APUS_WIRE_PING,           APUS_WIRE_ACKNACK,   APUS_WIRE_NACK_FRAG};

	(void)state;
	connect_with(0, SIGN, 0);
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
	assert_false(arrives(rig_sample(0, 0xff0101c2, secret))); /* secure SPDP */
}

static void a_peer_cannot_choose_less_protection(void **state)
{
	const struct apus_guid *reader;

	(void)state;
	for (int layer = 0; layer < 2; layer++) {
		connect_with(0, ENCRYPT, ENCRYPT);
		(layer ? local_of(WRITER)->payload_key : local_of(WRITER)->key)->material.kind =
			AES256_GMAC;
		reader = (struct apus_guid[]){
			apus_guid_make(&nodes[1].s->prefix, (struct apus_eid){READER})};
		apus_sec_plugin_1.unmatched(nodes[0].s, (struct apus_eid){WRITER}, reader);
		rig_match(WRITER, READER);
		assert_false(arrives(sealed_sample(WRITER)));
	}
	connect_with(0, ENCRYPT | ORIGIN, 0);
	local_of(WRITER)->rule.metadata = ENCRYPT;
	assert_false(arrives(sealed_sample(WRITER)));
	connect_with(SIGN, ENCRYPT, 0);
	nodes[0].s->rtps = 0;
	assert_false(arrives(sealed_sample(WRITER)));
	assert_false(arrives(sealed_sample(0x3c2))); /* plain SEDP */
}

static void a_key_speaks_only_for_its_endpoint(void **state)
{
	struct datagram clear, d, good;
	struct apus_wire_builder b;

	(void)state;
	connect_with(0, ENCRYPT, 0);
	rig_match(WRITER + 0x100, READER);
	for (uint32_t eid = WRITER; eid <= WRITER + 0x100; eid += 0x100) {
		d = clear = rig_sample(0, WRITER, secret);
		d.length = (size_t)(seal_for_channel(
					    local_of(eid)->key,
					    (struct span){clear.bytes + 20, clear.length - 20},
					    d.bytes + 20) -
				    d.bytes);
		assert_int_equal(arrives(d), eid == WRITER);
	}
	good = sealed_sample(WRITER);
	for (int source = 0; source < 2; source++) {
		apus_wire_begin(&b, d.bytes, sizeof(d.bytes), &nodes[0].s->prefix);
		apus_wire_info_src(&b, &nodes[source].s->prefix, APUS_WIRE_VENDOR);
		memcpy(d.bytes + b.length, good.bytes + 20, good.length - 20);
		d.length = b.length + good.length - 20;
		assert_int_equal(arrives(d), source == 0);
	}
}

static void nonces_differ_between_lanes_repairs_and_sides(void **state)
{
	struct datagram clear, d[3];

	(void)state;
	connect_with(ENCRYPT, 0, 0);
	clear = rig_sample(0, WRITER, secret);
	for (int i = 0; i < 3; i++)
		d[i] = rig_seal(0, i > 0, &clear);
	for (int i = 0; i < 3; i++)
		assert_memory_not_equal(d[i].bytes + 24, d[(i + 1) % 3].bytes + 24, HEADER_BYTES);
	assert_true((rig_peer(0)->channel.seal_key->first_session ^
		     rig_peer(1)->channel.seal_key->first_session) >>
		    31);
}

static void openssl_opens_what_the_cipher_seals(void **state)
{
	(void)state;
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

static void invalid_diffie_hellman_values_are_refused(void **state)
{
	static const uint8_t off_curve[65] = {4, 1}, small[] = {0, 1, 2};
	struct span value = {0};
	uint8_t shared[SECRET_BYTES];

	(void)state;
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

static void a_certificate_needs_its_key_and_its_guid(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		struct apus_sec *liar;
		struct enclave *other;

		rig_start();
		liar = nodes[i % 2].s;
		other = enclave_load(nodes[!(i % 2)].s->folder, 0, last_warning);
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

static void any_lost_datagram_is_repeated(void **state)
{
	(void)state;
	assert_true(start_recording(SIZE_MAX));
	for (size_t lost = recorded_count; lost-- > 0;) {
		(void)start_recording(lost);
		for (int i = 0; i < 5 && !rig_run(); i++)
			rig_wait(3);
		assert_true(rig_run());
	}
}

static void only_a_completed_handshake_replaces_a_session(void **state)
{
	(void)state;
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
		assert_true(arrives(sealed_sample(WRITER)));
	}
}

static void an_expired_peer_loses_its_session(void **state)
{
	(void)state;
	connect_with(0, SIGN, 0);
	rig_peer(1)->identity->end = time(NULL);
	rig_wait(1);
	assert_false(nodes[1].has_peer);
	assert_false(arrives(sealed_sample(WRITER)));
}

static void remote_endpoints_need_permission_and_our_governance(void **state)
{
	static const uint8_t plain[] = {0, 3, 0, 0, 1, 0, 0, 0};
	static const uint8_t unprotected[] = {0, 3,   0, 0, 4, 16,  8, 0, 0, 0,
					      0, 128, 0, 0, 0, 128, 1, 0, 0, 0};
	struct apus_sec_endpoint e = {.is_writer = true, .topic = "Topic"};

	(void)state;
	rig_replace("enclaves/a/permissions.xml", "<topic>*", "<topic>Topic");
	rig_replace("enclaves/b/permissions.xml", "<topic>*", "<topic>Topic");
	KEYS("sign", ".", "a", "b");
	connect_with(0, SIGN, 0);
	e.guid = apus_guid_make(&nodes[0].s->prefix, (struct apus_eid){WRITER});
	assert_true(apus_sec_plugin_1.permits(nodes[1].s, &e, plain, sizeof(plain)));
	assert_false(apus_sec_plugin_1.permits(nodes[1].s, &e, unprotected, sizeof(unprotected)));
	e.topic = "Other";
	assert_false(apus_sec_plugin_1.permits(nodes[1].s, &e, plain, sizeof(plain)));
}

static void strangers_cost_bounded_memory_and_traffic(void **state)
{
	struct datagram d;

	(void)state;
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, rig_open, rig_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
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
		TEST(an_expired_peer_loses_its_session),
		TEST(remote_endpoints_need_permission_and_our_governance),
		TEST(strangers_cost_bounded_memory_and_traffic),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
