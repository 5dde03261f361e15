/* SPDX-License-Identifier: Apache-2.0 */
/* The GUID that stands for a redundant stream. The library and `apus store` share this header. */
#ifndef APUS_BASE_STREAM_GUID_H
#define APUS_BASE_STREAM_GUID_H

#include <string.h>

#include <apus/stream.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

/** Stores and saved positions depend on this hash. */
static inline struct apus_guid apus_stream_guid(const char *topic, const char *name)
{
	XXH128_canonical_t hash;
	struct apus_guid guid;

	XXH128_canonicalFromHash(&hash, XXH3_128bits_withSeed(name, strlen(name),
							      XXH3_64bits(topic, strlen(topic))));
	memcpy(&guid, &hash, sizeof(guid));
	guid.bytes[15] = APUS_STREAM_KIND;
	return guid;
}

#endif
