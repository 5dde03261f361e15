/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as an interface file or a schema: an error with a cause, or a type whose defaults encode. */
#include <stdlib.h>
#include <string.h>

#include <apus/ros_types.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_type(struct apus_ros_types *types, const char *name, const char *text)
{
	static uint64_t message[8192], payload[8192];
	char hash[APUS_ROS_HASH_BYTES];
	const struct apus_type *type;

	if (apus_ros_types_add_schema(types, name, text, &type) != 0) {
		if (!*apus_ros_error())
			abort();
		return;
	}
	if (apus_type_check(type) != 0 || apus_ros_type_hash(type, hash) != 0)
		abort();
	if (type->size_bytes > sizeof(message))
		return;
	apus_ros_message_init(type, message);
	if (apus_type_encode(type, message, APUS_XCDR1, false, payload, sizeof(payload)) ==
	    APUS_EENCODING)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup((const char *)data, size);
	struct apus_ros_types *types;

	if (!text || apus_ros_types_create(NULL, 0, &types) != 0)
		abort();
	try_type(types, "demo/Part", "float64 w 1\nstring[] s");
	try_type(types, "demo/Empty", "");
	try_type(types, "demo/Fuzzed", text);
	try_type(types, "demo/srv/Fuzzed_Response", text);
	try_type(types, "demo/action/Fuzzed_SendGoal_Event", text);
	apus_ros_types_destroy(types);
	free(text);
	return 0;
}
