/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's present time; see clock.h. */
#include "wire/discovery/clock.h"

#include "wire/plist/plist.h"

#define SENTINEL_BYTES 4

static void put_ns(struct apus_wire_plist_writer *w, int64_t ns)
{
	apus_wire_plist_put_u32(w, (uint32_t)((uint64_t)ns >> 32));
	apus_wire_plist_put_u32(w, (uint32_t)ns);
}

void apus_wire_clock_append(uint8_t *payload, size_t payload_bytes, struct apus_wire_clock clock)
{
	struct apus_wire_plist_writer w = {
		.out = apus_wire_sink_make(payload + payload_bytes - SENTINEL_BYTES,
					   APUS_WIRE_CLOCK_BYTES + SENTINEL_BYTES),
		.start = payload};

	apus_wire_plist_open_param(&w, APUS_WIRE_PID_CLOCK);
	put_ns(&w, clock.wall_ns);
	put_ns(&w, clock.age_ns);
	apus_wire_plist_close_param(&w);
	(void)apus_wire_plist_finish(&w);
}

static bool read_ns(struct apus_wire_value *value, int64_t *ns_out)
{
	const uint64_t high = apus_wire_value_u32(value);

	*ns_out = (int64_t)(high << 32 | apus_wire_value_u32(value));
	return high >> 30 == 0 && !apus_wire_value_bad(value);
}

bool apus_wire_clock_find(const uint8_t *payload, size_t payload_bytes,
			  struct apus_wire_clock *clock_out)
{
	struct apus_wire_plist list;
	struct apus_wire_param param;

	if (apus_wire_plist_open(&list, payload, payload_bytes) != APUS_WIRE_ACCEPT)
		return false;
	while (apus_wire_plist_next(&list, &param) == APUS_WIRE_PLIST_PARAM) {
		struct apus_wire_value value = apus_wire_value_of(&param);

		if (param.pid == APUS_WIRE_PID_CLOCK)
			return read_ns(&value, &clock_out->wall_ns) &&
			       read_ns(&value, &clock_out->age_ns);
	}
	return false;
}
