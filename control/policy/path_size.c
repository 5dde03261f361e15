/* SPDX-License-Identifier: Apache-2.0 */
/* See path_size.h. */
#include "control/policy/path_size.h"

#define STEP_BYTES 4
/* Losses in a row after which the size in use has failed. Random loss must rarely cause that. */
#define LOSSES_IN_USE 5
/* The same for a larger size. The next round corrects a mistake. */
#define LOSSES_ABOVE 2

void apus_ctl_path_size_begin(struct apus_ctl_path_size *s)
{
	s->ceiling_bytes = s->max_bytes;
	s->probe_bytes = s->bytes > s->base_bytes ? s->bytes : s->bytes + STEP_BYTES;
	s->losses = 0;
}

void apus_ctl_path_size_note(struct apus_ctl_path_size *s, bool has_arrived)
{
	const bool is_in_use = s->probe_bytes == s->bytes;

	if (!has_arrived && ++s->losses < (is_in_use ? LOSSES_IN_USE : LOSSES_ABOVE))
		return;
	s->losses = 0;
	if (has_arrived) {
		s->bytes = s->probe_bytes;
	} else {
		s->ceiling_bytes = s->probe_bytes - STEP_BYTES;
		s->bytes = is_in_use ? s->base_bytes : s->bytes;
	}
	if (s->bytes >= s->ceiling_bytes)
		s->probe_bytes = 0;
	else if (has_arrived && is_in_use)
		s->probe_bytes += STEP_BYTES;
	else if (s->ceiling_bytes == s->max_bytes)
		s->probe_bytes = s->max_bytes;
	else
		s->probe_bytes = (s->bytes + s->ceiling_bytes + STEP_BYTES) / 2 & -STEP_BYTES;
}
