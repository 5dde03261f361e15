/* SPDX-License-Identifier: Apache-2.0 */
/* Whose ports a worker process has handed out; see relay/ledger.h. */
#include "dataplane/io/relay/ledger.h"

#include "shm/link.h"

#include <apus/core.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define KEPT_NS    (30 * APUS_NS_PER_SEC)
#define PORT_COUNT 65536
/* Entries that are read at once. */
#define PAGE_COUNT 512

struct entry {
	uint32_t pid, boot; /* both 0: nobody */
};

static off_t place_of(uint32_t port)
{
	return (off_t)port * (off_t)sizeof(struct entry);
}

/* By a pidfd, which unlike a signal tells of one that has not been waited for yet, too. */
static bool may_live(const struct apus_dp_relay_ledger *ledger, const struct entry *e)
{
	struct pollfd p = {.events = POLLIN};
	bool has_ended;

	if (e->boot != ledger->boot)
		return false;
	if (e->pid == 0)
		return true;
	p.fd = (int)syscall(SYS_pidfd_open, (pid_t)e->pid, 0);
	if (p.fd < 0)
		return false;
	has_ended = poll(&p, 1, 0) > 0;
	close(p.fd);
	return !has_ended;
}

static void open_file(struct apus_dp_relay_ledger *ledger, const char *directory, const char *name,
		      int flags)
{
	/* No name of a socket begins with a dot. */
	snprintf(ledger->path, sizeof(ledger->path), "%s/.%s.ports", directory, name);
	ledger->fd = open(ledger->path, O_RDWR | O_NOFOLLOW | O_CLOEXEC | flags, S_ISVTX | 0600);
}

/* The ids in the file belong to the PID namespace that the place of port 0 names. */
static void forget_foreign_ids(const struct apus_dp_relay_ledger *ledger)
{
	struct entry page[PAGE_COUNT], head = {0};
	struct stat space = {0};

	stat("/proc/self/ns/pid", &space);
	(void)!pread(ledger->fd, &head, sizeof(head), 0);
	for (uint32_t port = 0; port < PORT_COUNT && head.pid && head.pid != (uint32_t)space.st_ino;
	     port += PAGE_COUNT) {
		const ssize_t bytes = pread(ledger->fd, page, sizeof(page), place_of(port));

		for (ssize_t i = 0; i < bytes / (ssize_t)sizeof(page[0]); i++)
			if (page[i].pid && page[i].boot == ledger->boot)
				apus_dp_relay_ledger_note(ledger, (uint16_t)(port + i), 0);
	}
	(void)!pwrite(ledger->fd, &(struct entry){.pid = (uint32_t)space.st_ino}, sizeof(head), 0);
}

int apus_dp_relay_ledger_open(struct apus_dp_relay_ledger *ledger, const char *directory,
			      const char *name, char *why, size_t why_bytes)
{
	struct apus_shm_place place = {0};

	(void)apus_shm_place(directory, &place); /* if that fails, so does opening */
	ledger->boot = (uint32_t)place.host | 1;
	ledger->until = apus_mono_add(apus_mono_now(), KEPT_NS);
	open_file(ledger, directory, name, O_CREAT);
	if (ledger->fd >= 0) {
		forget_foreign_ids(ledger);
		return 0;
	}
	snprintf(why, why_bytes, "%s: %s", ledger->path, strerror(errno));
	return APUS_EIO;
}

static bool names_anybody(const struct apus_dp_relay_ledger *ledger)
{
	struct entry page[PAGE_COUNT];

	for (uint32_t port = 0; port < PORT_COUNT; port += PAGE_COUNT) {
		ssize_t bytes = pread(ledger->fd, page, sizeof(page), place_of(port));

		for (ssize_t i = 0; i < bytes / (ssize_t)sizeof(page[0]); i++)
			if (may_live(ledger, &page[i]))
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

static void put(const struct apus_dp_relay_ledger *ledger, uint16_t port, struct entry e)
{
	/* On a full disk a port is served all the same; it is only not kept. */
	(void)!pwrite(ledger->fd, &e, sizeof(e), place_of(port));
}

void apus_dp_relay_ledger_note(const struct apus_dp_relay_ledger *ledger, uint16_t port,
			       uint32_t pid)
{
	put(ledger, port, (struct entry){pid, ledger->boot});
}

void apus_dp_relay_ledger_clear(const struct apus_dp_relay_ledger *ledger, uint16_t port)
{
	put(ledger, port, (struct entry){0});
}

void apus_dp_relay_ledger_give_up(const char *directory, const char *name, uint16_t port)
{
	struct apus_dp_relay_ledger ledger;

	open_file(&ledger, directory, name, 0);
	if (ledger.fd < 0)
		return;
	apus_dp_relay_ledger_clear(&ledger, port);
	close(ledger.fd);
}

bool apus_dp_relay_ledger_withholds(const struct apus_dp_relay_ledger *ledger, uint16_t port,
				    uint32_t pid, bool is_back)
{
	struct entry e;

	return apus_mono_before(apus_mono_now(), ledger->until) &&
	       pread(ledger->fd, &e, sizeof(e), place_of(port)) == sizeof(e) &&
	       !(is_back && (e.pid == pid || e.pid == 0 || pid == 0)) && may_live(ledger, &e);
}
