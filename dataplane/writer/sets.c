/* SPDX-License-Identifier: Apache-2.0 */
/* What a writer keeps of coherent sets: their ends. See group.c. */
#include "dataplane/writer/internal.h"

const struct apus_dp_marker *apus_dp_writer_marker(const struct apus_dp_writer *w, apus_seq from,
						   apus_seq to)
{
	uint32_t begin = 0, end = w->sets.marker_count;

	/* Numbers rise along the array, and mostly the newest is asked for. */
	if (end == begin || w->sets.markers[end - 1].seq < from)
		return NULL;
	while (begin < end) {
		uint32_t middle = begin + (end - begin) / 2;

		if (w->sets.markers[middle].seq < from)
			begin = middle + 1;
		else
			end = middle;
	}
	return w->sets.markers[begin].seq <= to ? &w->sets.markers[begin] : NULL;
}

int apus_dp_writer_reserve_markers(struct apus_dp_writer *w, uint32_t count,
				   struct apus_budget *budget)
{
	const struct apus_dp_cache *c = &w->cache;
	const uint32_t samples =
		c->slot_count < c->limits.max_samples ? c->slot_count : c->limits.max_samples;
	struct apus_dp_array markers =
		APUS_DP_ARRAY(w->sets.markers, APUS_DP_MARKER_MIN, w->sets.marker_count);

	/* Ends of sets without samples need room too, which a small history does not give. */
	while (markers.count < 2 * (size_t)samples ||
	       (c->limits.grows & APUS_GROWS_SAMPLES && markers.count < count))
		markers.count *= 2;
	if (markers.count <= w->sets.marker_max)
		return 0;
	if (apus_dp_block_resize(&w->sets.marker_block, &markers, 1, NULL, budget) != 0)
		return APUS_ENOMEM;
	w->sets.marker_max = (uint32_t)markers.count;
	return 0;
}
