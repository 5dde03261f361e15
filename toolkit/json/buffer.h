/* SPDX-License-Identifier: Apache-2.0 */
/* Working memory for one sample at a time, which grows to the largest sample met. */
#ifndef APUS_TOOLS_BUFFER_H
#define APUS_TOOLS_BUFFER_H

#include <stdlib.h>

/** The library reports sizes as `int`, so no sample can need more. */
#define BUFFER_BYTES_MAX ((size_t)1 << 31)

/** Zero-initialise; free `at`. */
struct buffer {
	void *at;
	size_t bytes;
};

/** Makes room for `bytes`, discarding the contents if it has to grow. False if it cannot. */
static inline bool buffer_reserve(struct buffer *b, size_t bytes)
{
	size_t room = 65536;
	void *larger;

	if (b->at && bytes <= b->bytes)
		return true;
	if (bytes > BUFFER_BYTES_MAX)
		return false;
	while (room < bytes)
		room *= 2;
	larger = malloc(room);
	if (!larger)
		return false;
	free(b->at);
	*b = (struct buffer){larger, room};
	return true;
}

/** Doubles the room, discarding the contents. For `while (try(b) == APUS_ELIMIT && buffer_grow(b))`. */
static inline bool buffer_grow(struct buffer *b)
{
	return buffer_reserve(b, b->bytes + 1);
}

#endif
