/* SPDX-License-Identifier: Apache-2.0 */
/* The records of addresses and the schedule of probes; see address.h. */
#include "control/discovery/internal.h"

struct apus_ctl_address *apus_ctl_discovery_addresses(const struct apus_ctl_discovery *d,
						      const struct apus_ctl_participant *p,
						      uint32_t *count_out)
{
	*count_out = d->peer[p->idx].path.count;
	return d->peer[p->idx].path.candidate;
}

struct apus_ctl_address *apus_ctl_discovery_validated(const struct apus_ctl_discovery *d,
						      const struct apus_ctl_participant *p)
{
	struct path *path = &d->peer[p->idx].path;

	for (uint32_t i = 0; i < path->count; i++)
		if (apus_dp_addr_equal(&path->candidate[i].addr, &p->proof))
			return &path->candidate[i];
	return NULL;
}

struct apus_ctl_address *apus_ctl_discovery_next_address(const struct apus_ctl_discovery *d,
							 struct apus_ctl_address_cursor *cursor)
{
	while (!cursor->participant ||
	       cursor->idx >= d->peer[cursor->participant->idx].path.count) {
		cursor->participant =
			apus_ctl_graph_next_participant(d->graph, cursor->participant);
		cursor->idx = 0;
		if (!cursor->participant)
			return NULL;
	}
	return &d->peer[cursor->participant->idx].path.candidate[cursor->idx++];
}

void apus_ctl_discovery_set_prober(struct apus_ctl_discovery *d, enum apus_ctl_probe_kind kind,
				   apus_ctl_prober_fn *prober, void *user)
{
	d->probers[kind] = (struct prober){prober, user};
}

void apus_ctl_discovery_schedule(struct apus_ctl_discovery *d, struct apus_ctl_probe *probe,
				 struct apus_mono due)
{
	probe->due = due;
	d->next_probe = apus_mono_min(d->next_probe, due);
}

void apus_ctl_discovery_run_probes(struct apus_ctl_discovery *d, struct apus_mono now)
{
	struct apus_ctl_address_cursor at = {0};
	struct apus_ctl_address *a;

	d->next_probe = NEVER;
	while ((a = apus_ctl_discovery_next_address(d, &at))) {
		for (int kind = 0; kind < APUS_CTL_PROBE_KINDS; kind++) {
			struct apus_ctl_probe *probe = &a->probes[kind];

			if (apus_mono_before(now, probe->due)) {
				d->next_probe = apus_mono_min(d->next_probe, probe->due);
			} else if (probe->due.ns) {
				probe->due.ns = 0;
				d->probers[kind].run(d->probers[kind].user, at.participant, a, now);
			}
		}
	}
}
