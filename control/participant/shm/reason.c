/* SPDX-License-Identifier: Apache-2.0 */
/* Why a match does not use shared memory, in words. */
#include "control/participant/shm/shm.h"

const char *apus_shm_reason_text(int reason)
{
	switch (reason) {
	case APUS_SHM_USED: return "it is used";
	case APUS_SHM_POSSIBLE: return "it is possible";
	case APUS_SHM_PROCESS: return "both are of one worker";
	case APUS_SHM_OFF: return "this participant has shm=off";
	case APUS_SHM_NOT_OFFERED: return "one side has shm=off, or is no Apus";
	case APUS_SHM_HOST: return "they are on different hosts";
	case APUS_SHM_GONE: return "one side is leaving";
	case APUS_SHM_VERSION: return "the participants are of different versions of Apus";
	case APUS_SHM_USER: return "the processes belong to different users";
	case APUS_SHM_DIRECTORY:
		return "the processes meet others in different directories (shm.directory, or mounts)";
	case APUS_SHM_UNREACHABLE: return "the other participant does not answer in shm.directory";
	case APUS_SHM_READERS:
		return "the writer's slots are divided up among other readers (shm.readers)";
	case APUS_SHM_MATCHES:
		return "there are too many such matches already (shm.matches), or peers of one worker";
	case APUS_SHM_SIZE: return "what would be shared is too large";
	case APUS_SHM_MEMORY: return "one side has no memory or no file descriptor for it";
	case APUS_SHM_SILENT: return "the writer has offered nothing in time";
	case APUS_SHM_REFUSED: return "the other side refused";
	default: return "unknown";
	}
}

const char *apus_ctl_shm_remedy(int reason)
{
	switch (reason) {
	case APUS_SHM_VERSION: return "apus --version   # run the same release in both processes";
	case APUS_SHM_USER:
		return "--set shm.group=GROUP   # a group of both users, in both processes";
	case APUS_SHM_DIRECTORY:
	case APUS_SHM_UNREACHABLE: return "--set shm.directory=PATH   # the same in both processes";
	case APUS_SHM_READERS: return "--set shm.readers=N   # more, in the writer's process";
	case APUS_SHM_MATCHES:
		return "sysctl vm.max_map_count   # raise it, or shm.matches in both processes if that is set";
	case APUS_SHM_MEMORY:
		return "prlimit --pid PID   # of both; raise NOFILE, AS, FSIZE, vm.max_map_count or memory.budget_mib";
	default: return "apus shm ls   # shows both sides";
	}
}
