/* SPDX-License-Identifier: Apache-2.0 */
/* AES-GCM from libipsec-mb where it exists, and otherwise from Nettle; see cipher.h. */
#include "control/security/cipher.h"

#include "wire/bytes.h"

#include <endian.h>
#include <nettle/hmac.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdlib.h>

/* A lane changes its session key after 2^20 messages. */
#define SESSION_SHIFT 20
#define LANE_SHIFT    56

struct job {
	const uint8_t *iv;
	uint8_t *text, *tag_out;
	size_t signed_bytes, secret_bytes; /* one of them is 0 */
	bool is_long, opens;
};

#ifdef APUS_HAVE_IPSEC_MB
#include <intel-ipsec-mb.h>

struct schedule {
	alignas(64) struct gcm_key_data data;
};

static IMB_MGR *manager; /* only its function pointers are used */

static bool choose_code(void)
{
	manager = alloc_mb_mgr(0);
	if (manager)
		init_mb_mgr_auto(manager, NULL);
	return manager && imb_get_errno(manager) == 0;
}

static void expand(struct schedule *s, const uint8_t *key, bool is_long)
{
	(is_long ? manager->gcm256_pre : manager->gcm128_pre)(key, &s->data);
}

static inline void run(struct schedule *s, const struct job *j)
{
	struct gcm_context_data context;
	aes_gcm_enc_dec_t fn = j->opens ? manager->gcm256_dec : manager->gcm256_enc;

	if (!j->is_long)
		fn = j->opens ? manager->gcm128_dec : manager->gcm128_enc;
	fn(&s->data, &context, j->text, j->text, j->secret_bytes, j->iv, j->text, j->signed_bytes,
	   j->tag_out, TAG_BYTES);
}
#else
#include <nettle/gcm.h>
#include <nettle/nettle-meta.h>

struct schedule {
	alignas(64) union {
		struct gcm_aes128_ctx aes128;
		struct gcm_aes256_ctx aes256;
	} data;
};

static bool choose_code(void)
{
	return true;
}

static void expand(struct schedule *s, const uint8_t *key, bool is_long)
{
	(is_long ? &nettle_gcm_aes256 : &nettle_gcm_aes128)->set_encrypt_key(&s->data, key);
}

static inline void run(struct schedule *s, const struct job *j)
{
	const struct nettle_aead *gcm = j->is_long ? &nettle_gcm_aes256 : &nettle_gcm_aes128;

	gcm->set_nonce(&s->data, j->iv);
	gcm->update(&s->data, j->signed_bytes, j->text);
	(j->opens ? gcm->decrypt : gcm->encrypt)(&s->data, j->secret_bytes, j->text, j->text);
	gcm->digest(&s->data, TAG_BYTES, j->tag_out);
}
#endif

struct session {
	struct schedule schedule;
	uint64_t sealed_count;
	uint8_t id[4];
	bool is_ready;
};

uint32_t cipher_fork_count;
static bool is_usable;

static void note_fork(void)
{
	cipher_fork_count++;
}

static void set_up(void)
{
	is_usable = choose_code() && pthread_atfork(NULL, NULL, note_fork) == 0;
}

bool cipher_init(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, set_up);
	return is_usable;
}

struct key *key_create(const struct material *material, bool is_specific, uint32_t lane_count)
{
	struct key *key = malloc(sizeof(*key));
	struct session *lanes = aligned_alloc(alignof(struct session), lane_count * sizeof(*lanes));
	uint32_t first_session;

	if (!key || !lanes || RAND_bytes((uint8_t *)&first_session, sizeof(first_session)) != 1) {
		free(key);
		free(lanes);
		return NULL;
	}
	memset(lanes, 0, lane_count * sizeof(*lanes));
	*key = (struct key){*material, first_session, lane_count, is_specific, lanes};
	return key;
}

void key_destroy(struct key *key)
{
	if (!key)
		return;
	explicit_bzero(key->lanes, key->lane_count * sizeof(*key->lanes));
	free(key->lanes);
	explicit_bzero(key, sizeof(*key));
	free(key);
}

static __attribute__((noinline)) void derive(const struct key *key, struct session *s,
					     const uint8_t *id)
{
	const char *label = key->is_specific ? "SessionReceiverKey" : "SessionKey";
	const uint32_t bytes = key_bytes_of(key->material.kind);
	struct hmac_sha256_ctx hmac;
	uint8_t derived[SECRET_BYTES];

	hmac_sha256_set_key(&hmac, bytes, key->material.master);
	hmac_sha256_update(&hmac, strlen(label), (const uint8_t *)label);
	hmac_sha256_update(&hmac, bytes, key->material.salt);
	hmac_sha256_update(&hmac, sizeof(s->id), id);
	hmac_sha256_digest(&hmac, sizeof(derived), derived);
	expand(&s->schedule, derived, bytes == SECRET_BYTES);
	memcpy(s->id, id, sizeof(s->id));
	s->is_ready = true;
	explicit_bzero(derived, sizeof(derived));
	explicit_bzero(&hmac, sizeof(hmac));
}

static inline void transform(struct key *key, uint32_t lane, const uint8_t *header, size_t bytes,
			     struct job job)
{
	struct session *s = &key->lanes[lane];

	job.iv = header + HEADER_IV_AT;
	job.is_long = key->material.kind >= AES256_GMAC;
	job.secret_bytes = key_encrypts(key) && !key->is_specific ? bytes : 0;
	job.signed_bytes = bytes - job.secret_bytes;
	if (!s->is_ready || memcmp(s->id, job.iv, sizeof(s->id)) != 0)
		derive(key, s, job.iv);
	run(&s->schedule, &job);
}

void key_seal(struct key *key, uint32_t lane, uint8_t *header_out, uint8_t *text, size_t bytes,
	      uint8_t *tag_out)
{
	const uint64_t count = ++key->lanes[lane].sealed_count;
	const uint64_t suffix = htobe64((uint64_t)lane << LANE_SHIFT | count);
	const uint32_t words[] = {htobe32(key->material.kind), htobe32(key->material.id),
				  htobe32(key->first_session + (uint32_t)(count >> SESSION_SHIFT))};

	memcpy(header_out, words, sizeof(words));
	memcpy(header_out + sizeof(words), &suffix, sizeof(suffix));
	transform(key, lane, header_out, bytes, (struct job){.text = text, .tag_out = tag_out});
}

bool key_open(struct key *key, uint32_t lane, const uint8_t *header, uint8_t *text, size_t bytes,
	      const uint8_t *tag)
{
	uint8_t expected[TAG_BYTES];

	if (apus_wire_load_u32(header, false) != key->material.kind ||
	    apus_wire_load_u32(header + HEADER_KEY_AT, false) != key->material.id)
		return false;
	transform(key, lane, header, bytes,
		  (struct job){.text = text, .tag_out = expected, .opens = true});
	return CRYPTO_memcmp(expected, tag, TAG_BYTES) == 0;
}

void key_sign_tag(struct key *key, uint32_t lane, const uint8_t *header, const uint8_t *tag,
		  uint8_t *mac_out)
{
	transform(key, lane, header, TAG_BYTES,
		  (struct job){.text = (uint8_t *)tag, .tag_out = mac_out});
}

static void mix(const uint8_t *secret, const uint8_t *first, const char *label, const uint8_t *last,
		uint8_t *out)
{
	struct hmac_sha256_ctx hmac;
	struct sha256_ctx hash;

	sha256_init(&hash);
	sha256_update(&hash, SECRET_BYTES, first);
	sha256_update(&hash, strlen(label), (const uint8_t *)label);
	sha256_update(&hash, SECRET_BYTES, last);
	sha256_digest(&hash, SECRET_BYTES, out);
	hmac_sha256_set_key(&hmac, SECRET_BYTES, out);
	hmac_sha256_update(&hmac, SECRET_BYTES, secret);
	hmac_sha256_digest(&hmac, SECRET_BYTES, out);
	explicit_bzero(&hmac, sizeof(hmac));
}

void material_for_exchange(const uint8_t *secret, const uint8_t *challenge1,
			   const uint8_t *challenge2, struct material *out)
{
	*out = (struct material){.kind = AES256_GCM};
	mix(secret, challenge1, "keyexchange salt", challenge2, out->salt);
	mix(secret, challenge2, "key exchange key", challenge1, out->master);
}
