/* SPDX-License-Identifier: Apache-2.0 */
/* Rate and size of a topic's samples; see meter.h. */
#include "tools/apus/meter.h"

#include <inttypes.h>
#include <stdio.h>

#include "toolkit/json/emit.h"

void meter_add(struct meter *meter, uint32_t bytes)
{
	if (meter->samples++ == 0 || bytes < meter->min_bytes)
		meter->min_bytes = bytes;
	if (bytes > meter->max_bytes)
		meter->max_bytes = bytes;
	meter->bytes += bytes;
}

static void print_text(const struct meter *m, double seconds, uint64_t lost)
{
	static const char *const units[] = {"B", "kB", "MB", "GB"};
	double per_second = (double)m->bytes / seconds;
	int unit = 0;

	for (; per_second >= 1000 && unit < 3; unit++)
		per_second /= 1000;
	printf("%10.1f samples/s  %6.1f %2s/s", (double)m->samples / seconds, per_second,
	       units[unit]);
	if (m->samples > 0)
		printf("  size %" PRIu64 " B (%u to %u)", m->bytes / m->samples, m->min_bytes,
		       m->max_bytes);
	printf("  lost %" PRIu64 "\n", lost);
}

void meter_print(struct meter *meter, int64_t now_ns, uint64_t lost_total, const char *topic_json)
{
	double seconds = (double)(now_ns > meter->begun_ns ? now_ns - meter->begun_ns : 1) / 1e9;
	uint64_t lost = lost_total > meter->lost_before ? lost_total - meter->lost_before : 0;

	if (topic_json) {
		emit_begin(stdout);
		emit_json("topic", topic_json);
		emit_real("seconds", seconds, 6);
		emit_uint("samples", meter->samples);
		emit_uint("bytes", meter->bytes);
		emit_uint("min_bytes", meter->min_bytes);
		emit_uint("max_bytes", meter->max_bytes);
		emit_uint("lost", lost);
		emit_end();
	} else {
		print_text(meter, seconds, lost);
	}
	*meter = (struct meter){.begun_ns = now_ns, .lost_before = lost_total};
}
