/* SPDX-License-Identifier: Apache-2.0 */
/* Counters on request; see stats_socket.h. */
#include "control/participant/status/stats_socket.h"
#include "control/participant/status/status.h"

#include "base/shared/cancel.h"
#include "base/denial.h"
#include "base/error.h"
#include "base/log.h"
#include "shm/link.h"

#include <apus/stats.h>

#include <dirent.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#define DIRECTORY_BYTES 128

struct apus_ctl_stats_socket {
	int listener;
	int epoll_fd; /* the listener, and what the control thread watched before */
	char directory[DIRECTORY_BYTES];
	char name[APUS_SHM_LINK_NAME + 1];
};

/* The default does not depend on the environment, so a service and a login shell agree on it. */
static int find_directory(const char *configured, char path_out[DIRECTORY_BYTES])
{
	char standard[32];

	snprintf(standard, sizeof(standard), "/tmp/apus-stats-%u", (unsigned)geteuid());
	return apus_shm_directory(configured && *configured ? configured : standard, path_out,
				  DIRECTORY_BYTES);
}

/* ---- the participant's side ---- */

static bool watch(int epoll_fd, int fd, uint32_t events)
{
	return epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){events, {.fd = fd}}) ==
	       0;
}

static int start_listening(struct apus_participant *p, struct apus_ctl_stats_socket *s)
{
	int watched = p->control->config.watch_fd,
	    rc = find_directory(p->config.stats_directory, s->directory);
	size_t at = (size_t)snprintf(s->name, sizeof(s->name), "%u-", (unsigned)getpid());

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < sizeof(p->prefix.bytes); i++)
		at += (size_t)snprintf(s->name + at, sizeof(s->name) - at, "%02x",
				       p->prefix.bytes[i]);
	apus_ctl_predecessors_sweep(p, s->directory, false);
	s->listener = apus_shm_listen(s->directory, s->name);
	if (s->listener < 0)
		return s->listener;
	/* Edge-triggered: a connection that finds no free descriptor must not keep the thread awake. */
	s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (s->epoll_fd < 0 || !watch(s->epoll_fd, s->listener, EPOLLIN | EPOLLET) ||
	    (watched > 0 && !watch(s->epoll_fd, watched, EPOLLIN)))
		return APUS_EIO;
	p->control->config.watch_fd = s->epoll_fd;
	return 0;
}

void apus_ctl_stats_socket_open(struct apus_participant *p)
{
	int rc;

	p->status->stats_socket =
		p->config.stats_socket ? malloc(sizeof(*p->status->stats_socket)) : NULL;
	if (!p->status->stats_socket)
		return;
	*p->status->stats_socket = (struct apus_ctl_stats_socket){.listener = -1, .epoll_fd = -1};
	rc = start_listening(p, p->status->stats_socket);
	if (rc == 0)
		return;
	const char *denial = apus_take_denial();

	apus_log(*p->config.stats_directory ? APUS_LOG_WARNING : APUS_LOG_INFO,
		 "`apus top` cannot find this participant: stats.directory \"%s\": %s%s",
		 p->status->stats_socket->directory, apus_shm_directory_error(rc), denial);
	apus_ctl_stats_socket_close(p);
}

void apus_ctl_stats_socket_close(struct apus_participant *p)
{
	struct apus_ctl_stats_socket *s = p->status->stats_socket;

	if (!s)
		return;
	if (s->listener >= 0)
		apus_shm_unlisten(s->directory, s->name, s->listener);
	if (s->epoll_fd >= 0)
		close(s->epoll_fd);
	free(s);
	p->status->stats_socket = NULL;
}

void apus_ctl_stats_socket_restore(struct apus_participant *p)
{
	struct apus_ctl_stats_socket *s = p->status->stats_socket;

	if (s && apus_shm_relisten(s->directory, s->name, APUS_SHM_NO_GROUP, &s->listener))
		(void)watch(s->epoll_fd, s->listener, EPOLLIN | EPOLLET);
}

static bool has_request(const struct apus_ctl_stats_socket *s)
{
	struct epoll_event events[2];
	int count = epoll_wait(s->epoll_fd, events, 2, 0);

	return (count > 0 && events[0].data.fd == s->listener) ||
	       (count > 1 && events[1].data.fd == s->listener);
}

void apus_ctl_stats_socket_poll(struct apus_participant *p, struct apus_mono now)
{
	int snapshot = -1, fd;

	if (!p->status->stats_socket || !has_request(p->status->stats_socket))
		return;
	while ((fd = apus_shm_accept(p->status->stats_socket->listener)) >= 0) {
		if (snapshot < 0)
			snapshot = apus_ctl_stats_snapshot(p, now);
		if (snapshot >= 0)
			(void)apus_shm_send(fd, "", 1, &snapshot, 1);
		close(fd);
	}
	if (snapshot >= 0)
		close(snapshot);
}

/* ---- the observer's side ---- */

static int receive_snapshot(int fd, int64_t timeout_ns)
{
	struct apus_shm_message message;
	int snapshot;

	if (poll(&(struct pollfd){fd, POLLIN}, 1, (int)(timeout_ns / APUS_NS_PER_MS) + 1) != 1)
		return APUS_ETIMEDOUT;
	if (apus_shm_receive(fd, &message) != 0 || message.fd_count == 0)
		return APUS_ENOENT;
	snapshot = message.fds[0];
	message.fds[0] = -1;
	apus_shm_message_close(&message);
	return snapshot;
}

int apus_ctl_stats_request(const char *path, int64_t timeout_ns, uint32_t *pid_out)
{
	const char *slash = strrchr(path, '/');
	char directory[PATH_MAX];
	struct ucred peer = {0};
	int fd, rc;

	snprintf(directory, sizeof(directory), "%.*s", slash ? (int)(slash - path) : 1,
		 slash ? path : ".");
	fd = apus_shm_connect(directory, slash ? slash + 1 : path);
	if (fd < 0)
		return fd == APUS_EAGAIN ? APUS_ETIMEDOUT : APUS_ENOENT;
	(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof(peer)});
	*pid_out = (uint32_t)peer.pid;
	rc = receive_snapshot(fd, timeout_ns);
	close(fd);
	return rc;
}

static int is_participant(const struct dirent *entry)
{
	return entry->d_name[0] >= '0' && entry->d_name[0] <= '9' && strchr(entry->d_name, '-');
}

int apus_stats_find(const char *directory, bool (*visit)(const char *path, uint32_t pid, void *),
		    void *user)
{
	APUS_DEFER_CANCEL;
	char found[DIRECTORY_BYTES], path[DIRECTORY_BYTES + NAME_MAX + 2];
	int count = 0, total, rc = visit ? find_directory(directory, found) : APUS_EINVAL;
	struct dirent **entries;
	bool more = true;

	if (rc != 0)
		return apus_fail(rc, "stats.directory: %s", apus_shm_directory_error(rc));
	total = scandir(found, &entries, is_participant, versionsort);
	if (total < 0)
		return apus_fail(APUS_EIO, "stats.directory: cannot read \"%s\"", found);
	for (int i = 0; i < total; i++) {
		const char *name = entries[i]->d_name;

		snprintf(path, sizeof(path), "%s/%s", found, name);
		if (more && apus_shm_answers(found, name)) {
			more = visit(path, (uint32_t)strtoul(name, NULL, 10), user);
			count++;
		}
		free(entries[i]);
	}
	free(entries);
	return count;
}

int apus_stats_sweep_shm(const char *directory, bool removes_dead,
			 void (*visit)(void *user, const char *name, bool is_alive), void *user,
			 char *path_out, size_t path_bytes)
{
	APUS_DEFER_CANCEL;
	const int rc =
		apus_shm_group_directory(directory, APUS_SHM_ANY_GROUP, path_out, path_bytes);

	return rc ? rc : apus_shm_sweep(path_out, removes_dead, visit, user);
}
