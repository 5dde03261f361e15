/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the framing of DDS Security 1.1 §7.3.7 without the plug-in's parser; see unseal.h. */
#include "tests/sim/security/unseal.h"

#include "tests/sim/checks/checks.h"
#include "tests/sim/security/cipher.h"
#include "tests/sim/security/keystore.h"

#include <string.h>

#define HEADER_BYTES 20 /* of a message, and also of a CryptoHeader */
#define FOOTER_BYTES 20

#define SPDP_WRITER      0x000100c2u
#define STATELESS_WRITER 0x000201c3u

enum {
	PAD = 1,
	INFO_TS = 9,
	INFO_SRC = 12,
	INFO_DST = 14,
	DATA = 21,
	DATA_FRAG,
	SEC_PREFIX = 0x31,
	SRTPS_PREFIX = 0x33,
	PROBE = 0x93,
	COPY,
	BURST = 0xa1
};

static union {
	struct packet packet;
	uint8_t room[sizeof(struct packet) + UINT16_MAX];
} clear;

static uint32_t big(const uint8_t *at)
{
	return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

static size_t little(const uint8_t *at)
{
	return (size_t)(at[0] | at[1] << 8);
}

static uint8_t *next(uint8_t *submessage)
{
	return submessage + 4 + little(submessage + 2);
}

static int kind_of(const uint8_t *header)
{
	return big(header) % 2 ? SIGN : ENCRYPT;
}

static void append(const uint8_t *bytes, size_t count)
{
	memcpy(clear.packet.bytes + clear.packet.length, bytes, count);
	clear.packet.length += (uint32_t)count;
}

static void require(int64_t wanted, int found, const char *layer, uint32_t writer)
{
	check(SECRECY, (wanted > ENCRYPT ? wanted - ENCRYPT : wanted) == found, NULL,
	      "%s of writer %#x has the protection %d", layer, writer, found);
}

static void put_with_payload(uint8_t *at, uint32_t writer)
{
	uint8_t *header = at + 8 + little(at + 6), *text, *tag = next(at) - FOOTER_BYTES;
	uint8_t *copy = clear.packet.bytes + clear.packet.length;
	size_t bytes;

	for (bool has_more = at[1] & 2; has_more; header = next(header))
		has_more = little(header) != 1; /* PID_SENTINEL ends the inline QoS */
	text = header + HEADER_BYTES + (kind_of(header) == ENCRYPT ? 4 : 0);
	if (text > tag || !cipher_open(header, text, (size_t)(tag - text), tag)) {
		require(scene.all.protect_payloads, NONE, "a payload", writer);
		return;
	}
	require(scene.all.protect_payloads, kind_of(header), "a payload", writer);
	append(at, (size_t)(header - at));
	append(text, (size_t)(tag - text));
	bytes = (size_t)(clear.packet.bytes + clear.packet.length - copy) - 4;
	copy[2] = (uint8_t)bytes;
	copy[3] = (uint8_t)(bytes >> 8);
}

static void put_submessage(uint8_t *at, int message, int submessage)
{
	const bool is_data = *at == DATA || *at == DATA_FRAG || *at == BURST;
	const bool has_writer = *at != PAD && *at != INFO_TS && *at != INFO_SRC && *at != INFO_DST;
	const uint32_t writer = has_writer ? big(at + (is_data ? 12 : 8)) : SPDP_WRITER;
	const bool is_user = writer && !(writer & 0xc0);

	if (writer != SPDP_WRITER && writer != STATELESS_WRITER)
		require(scene.all.protect_messages, message, "a message", writer);
	if (is_user || writer >> 24 == 0xff)
		require(is_user ? scene.all.protect_submessages : scene.all.protect_discovery,
			submessage, "a submessage", writer);
	else if (is_data && (writer == 0x3c2 || writer == 0x4c2 || writer == 0x200c2))
		require(scene.all.protect_discovery, NONE, "a record", writer);
	if (is_user && scene.all.protect_payloads && is_data && (*at == DATA_FRAG || at[1] & 0xc))
		put_with_payload(at, writer);
	else if (*at != INFO_SRC)
		append(at, (size_t)(next(at) - at));
}

static void put_all(uint8_t *at, const uint8_t *end, int message, int submessage)
{
	for (; at < end; at = next(at)) {
		const uint8_t *prefix = at, *header = at + 4;
		uint8_t *text;

		/* These belong to the networks, below the protection, and name no endpoint. */
		if (*at == COPY || (*at == PROBE && !big(at + 8)))
			continue;
		if (*at != SEC_PREFIX && *at != SRTPS_PREFIX) {
			put_submessage(at, message, submessage);
			continue;
		}
		text = next(at) + (kind_of(header) == ENCRYPT ? 8 : 0);
		while (at < end && *at != *prefix + 1)
			at = next(at);
		if (at < end && cipher_open(header, text, (size_t)(at - text), at + 4))
			put_all(text, at, *prefix == SRTPS_PREFIX ? kind_of(header) : message,
				*prefix == SEC_PREFIX ? kind_of(header) : NONE);
		else if (check(SECRECY, big(header + 4) == 0, NULL, "a tag is wrong"))
			append(prefix, 4 + HEADER_BYTES); /* it stands for a message with keys */
	}
}

const struct packet *unseal(const struct packet *packet)
{
	static uint8_t bytes[UINT16_MAX + 4];

	if (!scene.all.secure)
		return packet;
	memcpy(bytes, packet->bytes, packet->length);
	clear.packet.length = 0;
	append(bytes, HEADER_BYTES);
	put_all(bytes + HEADER_BYTES, bytes + packet->length, NONE, NONE);
	return &clear.packet;
}
