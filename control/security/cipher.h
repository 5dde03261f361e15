/* SPDX-License-Identifier: Apache-2.0 */
/* Master keys, their session keys, and AES-GCM (DDS Security 1.1 §9.5.3). Each lane has its own
 * session key and nonces, so lanes share a key without a lock. Only creation allocates. */
#ifndef APUS_CONTROL_SECURITY_CIPHER_H
#define APUS_CONTROL_SECURITY_CIPHER_H

#include <stddef.h>
#include <stdint.h>

/** A CryptoHeader has the transformation kind, the key id and the nonce. */
#define HEADER_BYTES  20
#define HEADER_KEY_AT 4
#define HEADER_IV_AT  8
#define TAG_BYTES     16
#define SECRET_BYTES  32

enum cipher_kind { AES128_GMAC = 1, AES128_GCM, AES256_GMAC, AES256_GCM };

struct material {
	uint32_t kind, id;
	uint8_t salt[SECRET_BYTES], master[SECRET_BYTES];
};

struct key {
	struct material material;
	uint32_t first_session, lane_count;
	bool is_specific; /* for the MAC of one receiver */
	struct session *lanes;
};

static inline bool key_encrypts(const struct key *key)
{
	return key->material.kind % 2 == 0;
}

static inline uint32_t key_bytes_of(uint32_t kind)
{
	return kind >= AES256_GMAC ? SECRET_BYTES : SECRET_BYTES / 2;
}

/** False if the cipher library cannot run on this processor. */
bool cipher_init(void);
/** Rises in the child of a fork(), which has its parent's keys and would repeat their nonces. */
extern uint32_t cipher_fork_count;
struct key *key_create(const struct material *material, bool is_specific, uint32_t lane_count);
/** Wipes and frees a key. NULL is allowed. */
void key_destroy(struct key *key);
/** Writes a header with a new nonce, encrypts `text` in place if the key encrypts, and signs it. */
void key_seal(struct key *key, uint32_t lane, uint8_t *header_out, uint8_t *text, size_t bytes,
	      uint8_t *tag_out);
/** The reverse. After false, `text` must not be used. */
bool key_open(struct key *key, uint32_t lane, const uint8_t *header, uint8_t *text, size_t bytes,
	      const uint8_t *tag);
/** Computes the receiver-specific MAC of a common MAC. */
void key_sign_tag(struct key *key, uint32_t lane, const uint8_t *header, const uint8_t *tag,
		  uint8_t *mac_out);
/** Derives the key that protects the key exchange from the results of a handshake. */
void material_for_exchange(const uint8_t *secret, const uint8_t *challenge1,
			   const uint8_t *challenge2, struct material *out);

#endif
