/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Usage: codec DIRECTORY. For each line "TYPE HEX" of stdin, prints the type's hash, the decoded
 * payload and its new encoding as JSON. The payload "-" stands for the defaults.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include <apus/ros_types.h>

#include "toolkit/json/json.h"

static uint64_t message[1 << 15], arena[1 << 15];
static uint8_t payload[1 << 18];
static char line[1 << 19], text[1 << 20];

static void convert(const struct apus_type *type, const char *hex)
{
	char hash[APUS_ROS_HASH_BYTES];
	int bytes = 0;

	for (; hex[0] && hex[1]; hex += 2)
		payload[bytes++] = (uint8_t)strtoul((char[]){hex[0], hex[1], 0}, NULL, 16);
	assert(type->size_bytes <= sizeof(message));
	apus_ros_message_init(type, message);
	if (bytes > 0 && apus_type_decode(type, payload, (size_t)bytes, false, message, arena,
					  sizeof(arena)) < 0) {
		puts("{\"error\":\"does not decode\"}");
		return;
	}
	bytes = apus_type_encode(type, message, APUS_XCDR1, false, payload, sizeof(payload));
	if (bytes < 0 || apus_ros_type_hash(type, hash) != 0 ||
	    sample_to_json(type, message, false, text, sizeof(text)) < 0)
		abort();
	printf("{\"hash\":\"%s\",\"data\":%s,\"hex\":\"", hash, text);
	for (int i = 0; i < bytes; i++)
		printf("%02x", payload[i]);
	puts("\"}");
}

int main(int argc, char **argv)
{
	struct apus_ros_types *types;

	if (apus_ros_types_create((const char *const *)argv + 1, (size_t)argc - 1, &types) != 0)
		return 1;
	while (fgets(line, sizeof(line), stdin)) {
		const struct apus_type *type;

		if (apus_ros_types_load(types, strtok(line, " "), &type) == 0) {
			convert(type, strtok(NULL, "\n"));
			continue;
		}
		text_to_json(apus_ros_error(), text, sizeof(text));
		printf("{\"error\":%s}\n", text);
	}
	apus_ros_types_destroy(types);
	return 0;
}
