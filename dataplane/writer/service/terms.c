/* SPDX-License-Identifier: Apache-2.0 */
/* Prepares a requester's writer for the next request; see requests.h. */
#include "dataplane/writer/internal.h"
#include "dataplane/writer/service/requests.h"

void apus_dp_requests_prepare(struct apus_dp_writer *w, struct apus_mono deadline,
			      const struct apus_guid *replier)
{
	struct apus_dp_writer_service *service = &w->service;

	service->deadline_ns = deadline.ns == INT64_MAX ? 0 : deadline.ns;
	service->replier = replier ? *replier : (struct apus_guid){0};
	service->is_named = replier != nullptr;
	if (service->deadline_ns && !w->expires) {
		w->expires = true;
		apus_dp_writer_replan(w);
	}
	if (w->expires)
		w->mixed_until = w->seq.last + 1;
	if (replier && !service->selects) {
		apus_dp_writer_release(w, apus_mono_now());
		service->selects = true;
		apus_dp_writer_derive(w, nullptr);
	}
}
