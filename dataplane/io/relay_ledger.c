/* SPDX-License-Identifier: Apache-2.0 */
/* Whose ports a worker process has handed out; see relay_ledger.h. */
#include "dataplane/io/relay_ledger.h"

#include "shm/link.h"

#include <apus/core.h>

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#define KEPT_NS    (30 * APUS_NS_PER_SEC)
#define PORT_COUNT 65536
/* Entries that are read at once. */
#define PAGE_COUNT 512

struct entry {
	uint32_t pid, boot;
};

static off_t place_of(uint32_t port)
{
	return (off_t)port * (off_t)sizeof(struct entry);
}

/* By a pidfd, which unlike a signal tells of one that has not been waited for yet, too. */
static bool is_alive(const struct apus_dp_relay_ledger *ledger, const struct entry *e)
{
	struct pollfd p = {.events = POLLIN};
	bool has_ended;

	if (e->pid == 0 || e->boot != ledger->boot)
		return false;
	p.fd = (int)syscall(SYS_pidfd_open, (pid_t)e->pid, 0);
	if (p.fd < 0)
		return false;
	has_ended = poll(&p, 1, 0) > 0;
	close(p.fd);
	return !has_ended;
}

int apus_dp_relay_ledger_open(struct apus_dp_relay_ledger *ledger, const char *directory,
			      const char *name)
{
	struct apus_shm_place place;

	if (apus_shm_place(directory, &place) != 0)
		return APUS_EIO;
	ledger->boot = (uint32_t)place.host;
	ledger->until = apus_mono_add(apus_mono_now(), KEPT_NS);
	/* No name of a socket begins with a dot. */
	snprintf(ledger->path, sizeof(ledger->path), "%s/.%s.ports", directory, name);
	ledger->fd = open(ledger->path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return ledger->fd < 0 ? APUS_EIO : 0;
}

static bool names_anybody(const struct apus_dp_relay_ledger *ledger)
{
	struct entry page[PAGE_COUNT];

	for (uint32_t port = 0; port < PORT_COUNT; port += PAGE_COUNT) {
		ssize_t bytes = pread(ledger->fd, page, sizeof(page), place_of(port));

		for (ssize_t i = 0; i < bytes / (ssize_t)sizeof(page[0]); i++)
			if (is_alive(ledger, &page[i]))
				return true;
	}
	return false;
}

void apus_dp_relay_ledger_close(struct apus_dp_relay_ledger *ledger)
{
	if (ledger->fd < 0)
		return;
	if (!names_anybody(ledger))
		unlink(ledger->path);
	close(ledger->fd);
	ledger->fd = -1;
}

void apus_dp_relay_ledger_note(const struct apus_dp_relay_ledger *ledger, uint16_t port,
			       uint32_t pid)
{
	const struct entry e = {pid, ledger->boot};

	/* On a full disk a port is served all the same; it is only not kept. */
	(void)!pwrite(ledger->fd, &e, sizeof(e), place_of(port));
}

bool apus_dp_relay_ledger_withholds(const struct apus_dp_relay_ledger *ledger, uint16_t port,
				    uint32_t pid)
{
	struct entry e;

	return apus_mono_before(apus_mono_now(), ledger->until) &&
	       pread(ledger->fd, &e, sizeof(e), place_of(port)) == sizeof(e) && e.pid != pid &&
	       is_alive(ledger, &e);
}
