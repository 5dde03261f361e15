/* SPDX-License-Identifier: Apache-2.0 */
/* See cipher.h. */
#include "tests/sim/security/cipher.h"

#ifdef HAVE_SECURITY
#define OPENSSL_SUPPRESS_DEPRECATED /* the successor of RAND_METHOD needs a whole provider */

#include "control/security/cipher.h"
#include "tests/sim/kernel/sched.h"

#include <endian.h>
#include <openssl/rand.h>
#include <string.h>

#define MATERIALS_MAX 65536
/* Keys that stay derived. They are few, because they count as heap of the scene. */
#define RECENT_COUNT 4

static uint64_t random_state;
static struct material materials[MATERIALS_MAX];
static size_t material_count;

/* This replaces the C library's function for OpenSSL too, which dates signatures. */
__attribute__((visibility("default"))) time_t time(time_t *time_out)
{
	const time_t seconds = (sim_now + WALL_OFFSET_NS) / SECOND;

	if (time_out)
		*time_out = seconds;
	return seconds;
}

static int draw_bytes(unsigned char *out, int count)
{
	for (int i = 0; i < count; i++)
		out[i] = (unsigned char)random_below(&random_state, 256);
	return 1;
}

void cipher_seed(uint64_t seed)
{
	static const RAND_METHOD method = {.bytes = draw_bytes, .pseudorand = draw_bytes};

	random_state = mix(seed);
	RAND_set_rand_method(&method);
}

static const struct material *find_material(uint32_t id)
{
	for (size_t i = material_count; i-- > 0;)
		if (materials[i].id == id)
			return &materials[i];
	return NULL;
}

struct key *__real_key_create(const struct material *, bool is_specific, uint32_t lane_count);

struct key *__wrap_key_create(const struct material *m, bool is_specific, uint32_t lane_count)
{
	if (m->id && !is_specific && !find_material(m->id)) {
		if (material_count == MATERIALS_MAX)
			die("a scene has at most %d keys", MATERIALS_MAX);
		materials[material_count++] = *m;
	}
	return __real_key_create(m, is_specific, lane_count);
}

/* Creating a key draws random numbers, which must not depend on what is observed. */
static struct key *find_key(uint32_t id)
{
	static struct key *recent[RECENT_COUNT];
	static size_t next;
	const uint64_t state = random_state;
	struct key **place;

	for (size_t i = 0; i < RECENT_COUNT; i++)
		if (recent[i] && recent[i]->material.id == id)
			return recent[i];
	if (!find_material(id))
		return NULL;
	place = &recent[next++ % RECENT_COUNT];
	key_destroy(*place);
	*place = __real_key_create(find_material(id), false, 1);
	random_state = state;
	return *place;
}

bool cipher_open(const uint8_t *header, uint8_t *text, size_t bytes, const uint8_t *tag)
{
	struct key *key;
	uint32_t id;

	memcpy(&id, header + HEADER_KEY_AT, sizeof(id));
	key = find_key(be32toh(id));
	return key && key_open(key, 0, header, text, bytes, tag);
}
#else
void cipher_seed(uint64_t seed)
{
}

bool cipher_open(const uint8_t *header, uint8_t *text, size_t bytes, const uint8_t *tag)
{
	return false;
}
#endif
