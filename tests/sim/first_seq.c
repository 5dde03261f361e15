/* SPDX-License-Identifier: Apache-2.0 */
/* Starts user writers at the scene's first sequence number, which no public call can do. */
#include "dataplane/core/context.h"
#include "dataplane/writer/writer.h"
#include "tests/sim/scene.h"

int __real_apus_dp_writer_create(struct apus_dp_worker *worker,
				 const struct apus_dp_writer_config *config,
				 struct apus_dp_writer **writer_out);

/* A writer that validates addresses starts at 2^proof_bits plus the top bits of its secret. */
int __wrap_apus_dp_writer_create(struct apus_dp_worker *worker,
				 const struct apus_dp_writer_config *config,
				 struct apus_dp_writer **writer_out)
{
	const uint64_t first = (uint64_t)scene.all.first_seq;
	struct apus_dp_writer_config changed = *config;
	int rc;

	if (first == 1 || config->proof_secret)
		return __real_apus_dp_writer_create(worker, config, writer_out);
	changed.proof_bits = (uint8_t)(63 - __builtin_clzll(first));
	changed.proof_secret = first << (64 - changed.proof_bits) | 1;
	rc = __real_apus_dp_writer_create(worker, &changed, writer_out);
	if (rc == 0) {
		(*writer_out)->config.proof_secret = 0;
		(*writer_out)->config.proof_bits = 0;
	}
	return rc;
}
