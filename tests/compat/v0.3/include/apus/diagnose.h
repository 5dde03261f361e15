/* SPDX-License-Identifier: Apache-2.0 */
/* A participant's view of its network, with a remedy for each problem. `apus doctor` prints it. */
#ifndef APUS_DIAGNOSE_H
#define APUS_DIAGNOSE_H

#include <apus/core.h>

#ifdef __cplusplus
extern "C" {
#endif

struct apus_participant;

/** One observation. The library owns it, and may add members at its end. */
struct apus_finding {
	const char *area;    /**< "interface", "socket", "worker", "multicast", "peer" or "shm" */
	const char *subject; /**< such as the name of an interface */
	const char *text;    /**< for people; may contain what a remote participant announced */
	const char *fix;     /**< NULL if this is no problem; else the command that fixes it */
};

/**
 * Announces the participant, listens to the discovery group for `listen_ns`, and then calls `visit`
 * for each finding, area by area. Texts are valid during the call. `visit` runs under the
 * participant's lock and must not call Apus.
 *
 * Any thread. Blocks for `listen_ns`; allocates. Returns the number of problems, APUS_EINVAL (no
 * `visit`, or `listen_ns` negative or infinite), or APUS_ECLOSED in a forked child.
 */
APUS_API int apus_participant_diagnose(struct apus_participant *participant, int64_t listen_ns,
				       void (*visit)(const struct apus_finding *, void *),
				       void *user);

#ifdef __cplusplus
}
#endif

#endif
