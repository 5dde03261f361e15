/* SPDX-License-Identifier: Apache-2.0 */
/* `apus sub --rate`: counts samples and their sizes, and prints one line for each interval. */
#ifndef APUS_TOOLS_METER_H
#define APUS_TOOLS_METER_H

#include <stdint.h>

#define METER_INTERVAL_NS INT64_C(1000000000)

struct meter {
	int64_t begun_ns; /**< of this interval, on the monotonic clock */
	uint64_t samples, bytes;
	uint32_t min_bytes, max_bytes;
	uint64_t lost_before; /**< the reader's total when the interval began */
};

void meter_add(struct meter *meter, uint32_t bytes);

/** Prints the interval and begins the next. topic_json: for a JSON line; NULL for text. */
void meter_print(struct meter *meter, int64_t now_ns, uint64_t lost_total, const char *topic_json);

#endif
