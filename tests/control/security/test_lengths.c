/* SPDX-License-Identifier: Apache-2.0 */
/* Lengths and counts that exceed what a footer, a token or a handshake message holds. */
#include "tests/control/security/rig.h"

#include <setjmp.h>

#include <cmocka.h>

#define ENCRYPT (PROTECTED | ENCRYPTED)

static const uint8_t zeros[1024];

static void set_big(uint8_t *at, uint32_t value)
{
	memcpy(at, &(uint32_t){htobe32(value)}, 4);
}

static void lengths_of_encrypted_bodies_are_checked(void **)
{
	/* The offset of the length in a message, a submessage and a payload. */
	static const size_t offsets[] = {20 + 24 + 4, 20 + 24 + 4, 20 + 24 + HEADER_BYTES};

	for (int layer = 0; layer < 3; layer++) {
		struct datagram d;

		rig_connect(layer == 0 ? ENCRYPT : 0, layer == 1 ? ENCRYPT : 0,
			    layer == 2 ? ENCRYPT : 0);
		d = rig_secret(WRITER);
		assert_in_range(apus_wire_load_u32(d.bytes + offsets[layer], false), sizeof(SECRET),
				d.length);
		set_big(d.bytes + offsets[layer], 0x7ffffff0);
		assert_false(rig_arrives(d));
	}
}

static void a_payload_must_hold_its_header_and_footer(void **)
{
	struct datagram d;

	rig_connect(0, 0, PROTECTED);
	d = rig_secret(WRITER);
	assert_null(rig_receive(
		1, 1, (struct datagram[]){rig_sample(0, WRITER, (struct span){d.bytes + 44, 24})}));
}

static void the_count_of_macs_must_fit_the_footer(void **)
{
	struct datagram d;

	rig_connect(0, PROTECTED | ORIGIN, 0);
	d = rig_secret(WRITER);
	assert_true(rig_arrives(d));
	set_big(d.bytes + d.length - MAC_BYTES - 4, 2);
	assert_false(rig_arrives(d));
}

/* The bytes that the footer lacks still stand behind it. */
static void a_footer_must_be_whole(void **)
{
	struct datagram d;

	rig_connect(0, PROTECTED, 0);
	d = rig_secret(WRITER);
	d.bytes[d.length - FOOTER_BYTES - 2] = 4;
	assert_false(rig_arrives(d));
}

static void counts_in_a_message_are_limited(void **)
{
	static struct {
		struct message m;
		struct token more[2];
	} parsed;

	for (int i = 0; i < 3; i++) {
		const uint32_t tokens = TOKENS_MAX + (i == 1),
			       properties = PROPERTIES_MAX + (i == 2);
		struct encoder e = {0};

		put_message(&e, &(struct message){.class_id = "c"});
		e.bytes -= 4;
		put_u32(&e, tokens);
		for (uint32_t k = 0; k < tokens; k++) {
			put_octets(&e, (struct span){zeros, 1});
			put_u32(&e, 0);
			put_u32(&e, properties);
			for (uint32_t n = 0; n < 2 * properties; n++)
				put_octets(&e, (struct span){zeros, 1});
		}
		assert_int_equal(message_parse(encoded(&e), &parsed.m), i == 0);
		encoder_free(&e);
	}
}

static bool takes_key(uint32_t kind, size_t bytes)
{
	static uint32_t id;
	const struct apus_guid reader =
		apus_guid_make(&nodes[1].s->prefix, (struct apus_eid){READER});
	struct message m = {.participant = reader,
			    .to_endpoint = reader,
			    .from_endpoint =
				    apus_guid_make(&nodes[0].s->prefix, (struct apus_eid){WRITER}),
			    .class_id = "dds.sec.datawriter_crypto_tokens",
			    .count = 1};
	struct apus_wire_submessage data = {.id = APUS_WIRE_DATA};
	struct encoder material = {0}, e = {0};

	put_u32(&material, kind);
	put_octets(&material, (struct span){zeros, SECRET_BYTES});
	put_u32(&material, ++id);
	put_octets(&material, (struct span){zeros, bytes});
	put_raw(&material, zeros, 8);
	m.tokens[0] = (struct token){
		"DDS:Crypto:AES_GCM_GMAC", 1, {{"dds.cryp.keymat", encoded(&material)}}};
	put_message(&e, &m);
	data.data.seq = rig_peer(1)->channel.received + 1;
	data.data.payload = e.at;
	data.data.payload_bytes = (uint32_t)e.bytes;
	exchange_receive(nodes[1].s, rig_peer(1), &data);
	encoder_free(&material);
	encoder_free(&e);
	return table_find(&rig_peer(1)->by_key, number_row(id)) != NULL;
}

static void a_key_needs_a_known_kind_and_its_length(void **)
{
	rig_connect(0, ENCRYPT, 0);
	assert_true(takes_key(AES256_GCM, 32));
	assert_true(takes_key(AES128_GCM, 16));
	assert_false(takes_key(AES256_GCM, 16));
	assert_false(takes_key(AES256_GCM, 36));
	assert_false(takes_key(0, 32));
	assert_false(takes_key(AES256_GCM + 2, 32));
}

static void a_handshake_message_has_a_largest_size(void **)
{
	struct apus_wire_submessage m = {.id = APUS_WIRE_DATA_FRAG};

	rig_start();
	assert_null(rig_receive(1, 0, &nodes[0].announcement));
	for (uint32_t extra = 2; extra-- > 0;) {
		m.data_frag =
			(struct apus_wire_data_frag){.seq = 1,
						     .first = 1,
						     .count = 1,
						     .fragment_bytes = sizeof(zeros),
						     .sample_bytes = HANDSHAKE_BYTES_MAX + extra,
						     .payload = zeros,
						     .payload_bytes = sizeof(zeros)};
		stateless_receive(nodes[1].s, rig_peer(1), &m);
		assert_int_equal(!rig_peer(1)->mailbox.in, extra);
	}
}

static void a_challenge_and_a_public_value_have_their_sizes(void **)
{
	for (int i = 0; i < 2; i++) {
		struct message m;

		rig_start();
		assert_null(rig_receive(0, 0, &nodes[1].announcement));
		assert_null(rig_receive(1, 0, &nodes[0].announcement));
		assert_true(message_parse(encoded(&rig_peer(0)->mailbox.out), &m));
		for (struct property *p = m.tokens->properties;
		     p < m.tokens->properties + m.tokens->count; p++)
			if (strcmp(p->name, i ? "dh1" : "challenge1") == 0)
				p->value = (struct span){zeros, i ? 257 : 31};
		handshake_receive(nodes[1].s, rig_peer(1), &m);
		assert_non_null(strstr(rig_peer(1)->problem, "malformed"));
	}
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, rig_open, rig_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(lengths_of_encrypted_bodies_are_checked),
		TEST(a_payload_must_hold_its_header_and_footer),
		TEST(the_count_of_macs_must_fit_the_footer),
		TEST(a_footer_must_be_whole),
		cmocka_unit_test(counts_in_a_message_are_limited),
		TEST(a_key_needs_a_known_kind_and_its_length),
		TEST(a_handshake_message_has_a_largest_size),
		TEST(a_challenge_and_a_public_value_have_their_sizes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
