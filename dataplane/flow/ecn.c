/* SPDX-License-Identifier: Apache-2.0 */
/* Which datagrams are ECN-capable; see ecn.h. */
#include "dataplane/flow/ecn.h"

#include "dataplane/flow/path.h"

bool apus_dp_is_ecn_capable(struct apus_dp_out *out, const struct apus_dp_addr *to)
{
	const struct apus_dp_worker *w = APUS_CONTAINER_OF(out, struct apus_dp_worker, out);
	const struct apus_dp_path *path = apus_dp_path_find(w->paths, to);

	if (!path || !path->best_effort_count || path->congestion.mode == APUS_DP_PATH_COMPETING)
		return false;
	apus_dp_path_note_demand(&out->mtu, APUS_DP_DEMAND_ECN, to);
	return apus_dp_path_host(&out->mtu, to)->ecn == APUS_DP_ECN_PASSES;
}
