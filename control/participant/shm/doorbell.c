/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The exchange of doorbells (shm/bell.h). A writer rings when it has samples, and a reader rings when
 * it has made room. All matches with one worker of a peer use the same doorbell.
 */
#include "control/participant/shm/internal.h"

#include <unistd.h>

uint32_t apus_ctl_shm_worker_idx(const struct apus_participant *p,
				 const struct apus_dp_worker *worker)
{
	uint32_t i = 0;

	while (p->workers[i] != worker)
		i++;
	return i;
}

static void keep(struct apus_ctl_shm_peer *peer, uint32_t worker_idx, int fd)
{
	if (fd < 0)
		return;
	peer->bells_held |= UINT64_C(1) << worker_idx;
	peer->bells[worker_idx] = fd;
}

int apus_ctl_shm_doorbell_of(const struct apus_ctl_shm_peer *peer, uint32_t worker_idx)
{
	worker_idx %= APUS_CTL_CORES_MAX;
	return peer->bells_held >> worker_idx & 1 ? peer->bells[worker_idx] : -1;
}

int apus_ctl_shm_own_doorbell(struct apus_participant *p, const struct apus_dp_worker *worker)
{
	const uint32_t idx = apus_ctl_shm_worker_idx(p, worker);

	if (apus_ctl_shm_doorbell_of(&p->shm->own, idx) < 0)
		keep(&p->shm->own, idx, apus_shm_bells_add(worker->bells_fd));
	return apus_ctl_shm_doorbell_of(&p->shm->own, idx);
}

void apus_ctl_shm_on_doorbell(struct apus_ctl_shm_peer *peer, const struct apus_ctl_shm_message *m,
			      struct apus_shm_message *raw)
{
	if (raw->fd_count != 1 || apus_ctl_shm_doorbell_of(peer, m->worker) >= 0)
		return;
	keep(peer, m->worker % APUS_CTL_CORES_MAX, raw->fds[0]);
	raw->fds[0] = -1;
}

int apus_ctl_shm_say_with_doorbell(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
				   const struct apus_dp_worker *worker,
				   struct apus_ctl_shm_message *m)
{
	int fd = -1, rc;

	m->worker = apus_ctl_shm_worker_idx(p, worker);
	if (!(peer->bells_sent >> m->worker & 1)) {
		fd = apus_shm_bells_add(worker->bells_fd);
		if (fd < 0)
			return APUS_SHM_MEMORY;
	} else if (m->kind == APUS_CTL_SHM_DOORBELL) {
		return APUS_SHM_POSSIBLE;
	}
	rc = apus_ctl_shm_say(p, peer, m, &fd, fd >= 0);
	if (fd >= 0)
		close(fd);
	if (rc != 0)
		return apus_ctl_shm_is_there(peer) ? APUS_SHM_UNREACHABLE : APUS_SHM_GONE;
	peer->bells_sent |= UINT64_C(1) << m->worker;
	return APUS_SHM_POSSIBLE;
}
