/* SPDX-License-Identifier: Apache-2.0 */
/* What `apus top` and `apus doctor` find out about the processes that run on this host. */
#ifndef APUS_TOOLS_OBSERVE_FINDINGS_H
#define APUS_TOOLS_OBSERVE_FINDINGS_H

#include <apus/diagnose.h>

#include "tools/observe/survey.h"

typedef void finding_fn(const struct apus_finding *finding, void *user);

/** Says where a subject's datagrams were lost, if any were. */
void find_drops(const struct subject *subject, finding_fn *visit, void *user);

/** Finds the polling threads of Apus to whose core another thread is pinned. Takes 0.1 s. */
void find_shared_cores(finding_fn *visit, void *user);
/** Visits the kernel's rp_filter and its memory for fragments, which drop datagrams that no socket counts. */
void find_kernel_drops(finding_fn *visit, void *user);

#endif
