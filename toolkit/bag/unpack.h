/* SPDX-License-Identifier: Apache-2.0 */
/* rosbag2's two modes of zstd compression: of whole files, and of single messages. */
#ifndef APUS_TOOLKIT_BAG_UNPACK_H
#define APUS_TOOLKIT_BAG_UNPACK_H

#include "toolkit/mcap/codec.h"

/** Whether data begins with a zstd frame. No CDR payload, MCAP file or database does. */
static inline bool is_packed(const void *data, size_t bytes)
{
	return bytes >= 4 && memcmp(data, "\x28\xb5\x2f\xfd", 4) == 0;
}

/** Where unpack_file() writes: TMPDIR, or else /var/tmp, since /tmp is often in memory. */
const char *unpack_directory(void);

/** Decompresses a file into one without a name, as far as it is intact. Returns the caller's
 *  descriptor of that file, or -errno. */
int unpack_file(int fd, bool *is_whole_out);

/** Decompresses a message into `buffer` and points the message there. False for a damaged one. */
bool unpack_message(struct mcap_codec *codec, struct mcap_buffer *buffer,
		    struct mcap_message *message);

#endif
