/* SPDX-License-Identifier: Apache-2.0 */
/*
 * USER_DATA, TOPIC_DATA and GROUP_DATA (DDS 1.4 §2.2.3.1 to §2.2.3.3): bytes that an application
 * attaches to a participant or an endpoint, and that other applications read from discovery. They
 * have no effect on matching. Apus has no topic objects, so each endpoint states all three.
 *
 * Any thread may call. The calls that set data copy it.
 */
#ifndef APUS_USER_DATA_H
#define APUS_USER_DATA_H

#include <apus/participant.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The most USER_DATA of a participant, whose announcement has to fit one datagram. */
#define APUS_PARTICIPANT_DATA_BYTES_MAX 512
/** The most bytes of each of the three policies of an endpoint. */
#define APUS_ENDPOINT_DATA_BYTES_MAX 4096

/** The value of one policy. All zero: empty. */
struct apus_bytes {
	const void *data; /**< from discovery: never NULL, and a NUL follows the bytes */
	uint32_t bytes;
	bool truncated; /**< from discovery: the peer announced more than Apus keeps */
};

/** The three policies of a writer or reader. */
struct apus_endpoint_data {
	struct apus_bytes user_data;
	struct apus_bytes topic_data;
	struct apus_bytes group_data;
};

/** The USER_DATA, without the NUL, of a reader that only guesses its type until it finds a writer.
 *  It matches as usual, but Apus logs no warning if the topic has endpoints of another type. */
#define APUS_GUESSED_TYPE_DATA "apus.type=guessed;"

/** True if these are the policies of such a reader. Any thread. */
static inline bool apus_endpoint_data_is_guess(struct apus_endpoint_data data)
{
	return data.user_data.bytes == sizeof(APUS_GUESSED_TYPE_DATA) - 1 &&
	       __builtin_memcmp(data.user_data.data, APUS_GUESSED_TYPE_DATA,
				data.user_data.bytes) == 0;
}

/**
 * Sets the USER_DATA that participants of this configuration have from their first announcement.
 * It takes any bytes, and replaces the text of the setting participant.user_data.
 * Returns 0, APUS_EINVAL or APUS_ELIMIT. Thread rule as for apus_config_set().
 */
APUS_API int apus_config_set_user_data(struct apus_config *config, const void *data, size_t bytes);
/** Changes a participant's USER_DATA and announces it. Returns 0, APUS_EINVAL, APUS_ELIMIT or
 *  APUS_ECLOSED. */
APUS_API int apus_participant_set_user_data(struct apus_participant *participant, const void *data,
					    size_t bytes);

/** Replaces all three policies of a writer and announces them. Its matches stay. Returns 0,
 *  APUS_EINVAL, APUS_ELIMIT, APUS_ENOMEM or APUS_ECLOSED; a refused call changes nothing. */
APUS_API int apus_writer_set_data(struct apus_writer *writer,
				  const struct apus_endpoint_data *data);
/** The same for a reader. */
APUS_API int apus_reader_set_data(struct apus_reader *reader,
				  const struct apus_endpoint_data *data);

/**
 * The USER_DATA of a participant, of which Apus keeps 1,024 bytes. Call it inside a callback of
 * apus_visit_participants() or of a graph watch, with the pointer that the callback got and not
 * with a copy of the struct. The bytes are valid during the callback. It cannot fail.
 */
APUS_API struct apus_bytes apus_participant_info_data(const struct apus_participant_info *info);
/** The same for an endpoint, inside a callback of apus_visit_endpoints() or of a graph watch. */
APUS_API struct apus_endpoint_data apus_endpoint_info_data(const struct apus_endpoint_info *info);

#ifdef __cplusplus
}
#endif

#endif
