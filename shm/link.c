/* SPDX-License-Identifier: Apache-2.0 */
/* Connections between processes of one host; see link.h. */
#include "shm/link.h"
#include "base/shared/cancel.h"
#include "base/denial.h"
#include "base/process_lock.h"
#include "base/page.h"
#include "base/shared/refusal.h"
#include "shm/atomic.h"
#include "shm/sparse.h"

#include <apus/core.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <linux/sockios.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <unistd.h>

#define BACKLOG  1024
#define ATTEMPTS 8

/* --- the directory ------------------------------------------------------------------------------- */

static int check_directory(const char *path)
{
	struct stat st;

	if (apus_note_denial("mkdir()", mkdir(path, 0700)) != 0 && errno != EEXIST)
		return APUS_EIO;
	/* Not through a link that somebody else has put there. */
	if (lstat(path, &st) != 0)
		return APUS_EIO;
	if (!S_ISDIR(st.st_mode) || st.st_uid != geteuid() || (st.st_mode & 0777) != 0700)
		return APUS_EPERM;
	return 0;
}

int apus_shm_directory(const char *configured, char *path_out, size_t path_bytes)
{
	return apus_shm_group_directory(configured, APUS_SHM_NO_GROUP, path_out, path_bytes);
}

int apus_shm_group_directory(const char *configured, gid_t group, char *path_out, size_t path_bytes)
{
	const bool is_named = group != APUS_SHM_NO_GROUP && group != APUS_SHM_ANY_GROUP;
	const char *run = secure_getenv("XDG_RUNTIME_DIR");
	char here[PATH_MAX];
	int n, rc;

	/* A relative one is made absolute: the process may go elsewhere. */
	if (configured && configured[0] && configured[0] != '/')
		n = snprintf(path_out, path_bytes, "%s/%s", getcwd(here, sizeof(here)) ? here : ".",
			     configured);
	else if (configured)
		n = snprintf(path_out, path_bytes, "%s", configured);
	else if (is_named)
		n = snprintf(path_out, path_bytes, "/tmp/apus-group-%u", (unsigned)group);
	else if (run && run[0] == '/')
		n = snprintf(path_out, path_bytes, "%s/apus", run);
	else
		n = snprintf(path_out, path_bytes, "/tmp/apus-%u", (unsigned)geteuid());
	if (n < 0 || (size_t)n >= path_bytes ||
	    (size_t)n + 1 + APUS_SHM_LINK_NAME >= sizeof(((struct sockaddr_un *)0)->sun_path))
		return APUS_ELIMIT;
	while (n > 1 && path_out[n - 1] == '/') /* or lstat() follows a link */
		path_out[--n] = '\0';
	rc = is_named ? APUS_EPERM : check_directory(path_out);
	return rc == APUS_EPERM && group != APUS_SHM_NO_GROUP
		       ? apus_shm_check_group_directory(path_out, group)
		       : rc;
}

const char *apus_shm_directory_error(int error)
{
	static _Thread_local char text[APUS_REFUSAL_BYTES];
	const char *limit = apus_describe_limit(errno, text);

	switch (error) {
	case APUS_EPERM:
		return "must be a directory of yours, not a link, that nobody else may enter (chmod 700)";
	case APUS_EIO:
		return limit ? limit
			     : "cannot be made; does its parent exist, and may you write there?";
	case APUS_ELIMIT: return "its whole path is too long for a socket in it (66 bytes at most)";
	default: return apus_strerror(error);
	}
}

/* FNV-1a, 64 bits: to compare identities without telling them. */
static uint64_t hash(uint64_t h, const void *bytes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		h = (h ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
	return h;
}

#define HASH_START UINT64_C(0xcbf29ce484222325)

static uint64_t host_hash(void)
{
	char id[64];
	int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, id, sizeof(id));

	if (fd >= 0)
		close(fd);
	return n > 0 ? hash(HASH_START, id, (size_t)n) : 0;
}

int apus_shm_place(const char *directory, struct apus_shm_place *place_out)
{
	struct stat st;
	uint64_t identity[2];

	if (stat(directory, &st) != 0)
		return APUS_EIO;
	identity[0] = st.st_dev;
	identity[1] = st.st_ino;
	place_out->host = host_hash();
	place_out->directory = hash(HASH_START, identity, sizeof(identity));
	place_out->user = geteuid();
	return 0;
}

static int address_of(const char *directory, const char *name, struct sockaddr_un *out)
{
	int n;

	if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') ||
	    strlen(name) > APUS_SHM_LINK_NAME)
		return APUS_EINVAL;
	memset(out, 0, sizeof(*out));
	out->sun_family = AF_UNIX;
	n = snprintf(out->sun_path, sizeof(out->sun_path), "%s/%s", directory, name);
	return n < 0 || (size_t)n >= sizeof(out->sun_path) ? APUS_EINVAL : 0;
}

static int new_socket(void)
{
	int fd =
		apus_note_denial("socket(AF_UNIX)",
				 socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));

	return fd < 0 ? APUS_EIO : apus_close_on_fork(fd);
}

/* --- connections --------------------------------------------------------------------------------- */

int apus_shm_connect(const char *directory, const char *name)
{
	struct sockaddr_un to;
	int rc = address_of(directory, name, &to), fd;

	if (rc != 0)
		return rc;
	fd = new_socket();
	if (fd < 0)
		return fd;
	if (apus_note_denial("connect()", connect(fd, (struct sockaddr *)&to, sizeof(to))) == 0) {
		APUS_SHM_POINT(true);
		return fd;
	}
	rc = errno == EAGAIN                            ? APUS_EAGAIN
	     : errno == ENOENT || errno == ECONNREFUSED ? APUS_ENOENT
							: APUS_EIO;
	close(fd);
	return rc;
}

/* A name that nobody answers at is left over: connecting is refused. */
static int clear_name(const char *directory, const char *name, const struct sockaddr_un *at)
{
	int fd = apus_shm_connect(directory, name);

	if (fd >= 0)
		close(fd);
	if (fd >= 0 || fd == APUS_EAGAIN)
		return APUS_EADDRINUSE;
	if (fd != APUS_ENOENT)
		return fd;
	return apus_note_denial("unlink()", unlink(at->sun_path)) == 0 || errno == ENOENT
		       ? 0
		       : APUS_EIO;
}

int apus_shm_clear(const char *directory, const char *name)
{
	struct sockaddr_un at;
	int rc = address_of(directory, name, &at);

	return rc ? rc : clear_name(directory, name, &at);
}

/* One attempt. Until it listens a socket looks like one of a dead process, and whoever has seen it
 * so may remove that name at any later time. So it is made under a draft's name and moved into
 * place. APUS_EAGAIN: the draft was removed. */
static int listen_once(const struct sockaddr_un *draft, const struct sockaddr_un *at,
		       bool for_group)
{
	int fd = new_socket(), rc;

	if (fd < 0)
		return fd;
	if (apus_note_denial("bind()", bind(fd, (const struct sockaddr *)draft, sizeof(*draft))) !=
	    0) {
		rc = errno == EADDRINUSE ? APUS_EADDRINUSE : APUS_EIO;
		close(fd);
		return rc;
	}
	APUS_SHM_POINT(true);
	/* The directory keeps other users out. Its members can replace names, so no link is followed.
	 * A draft that has been removed fails below. The sticky bit tells cleaners to spare a file. */
	(void)!fchmodat(AT_FDCWD, draft->sun_path, S_ISVTX | (for_group ? 0666 : 0600),
			for_group ? AT_SYMLINK_NOFOLLOW : 0);
	if (apus_note_denial("listen()", listen(fd, BACKLOG)) != 0) {
		(void)unlink(draft->sun_path);
		close(fd);
		return APUS_EIO;
	}
	APUS_SHM_POINT(true);
	if (apus_note_denial("rename()", rename(draft->sun_path, at->sun_path)) == 0)
		return fd;
	close(fd);
	return APUS_EAGAIN;
}

static int listen_at(const char *directory, const char *name, bool for_group)
{
	char draft_name[APUS_SHM_LINK_NAME + 1];
	struct sockaddr_un at, draft;
	int rc = address_of(directory, name, &at);

	snprintf(draft_name, sizeof(draft_name), "~%.*s", APUS_SHM_LINK_NAME - 1, name);
	if (rc == 0)
		rc = address_of(directory, draft_name, &draft);
	if (rc == 0)
		rc = clear_name(directory, name, &at);
	if (rc == 0)
		rc = clear_name(directory, draft_name, &draft);
	if (rc != 0)
		return rc;
	for (int i = 0; i < ATTEMPTS; i++) {
		rc = listen_once(&draft, &at, for_group);
		if (rc != APUS_EAGAIN)
			return rc;
	}
	return APUS_EIO;
}

int apus_shm_listen(const char *directory, const char *name)
{
	return listen_at(directory, name, false);
}

int apus_shm_listen_for_group(const char *directory, const char *name)
{
	return listen_at(directory, name, true);
}

bool apus_shm_relisten(const char *directory, const char *name, gid_t group, int *listener)
{
	struct sockaddr_un at;
	int fd;

	if (address_of(directory, name, &at) != 0 || access(at.sun_path, F_OK) == 0 ||
	    poll(&(struct pollfd){.fd = *listener, .events = POLLIN}, 1, 0) != 0 ||
	    apus_shm_group_directory(directory, group, at.sun_path, sizeof(at.sun_path)) != 0)
		return false;
	fd = listen_at(directory, name, group != APUS_SHM_NO_GROUP);
	if (fd < 0)
		return false;
	close(*listener);
	*listener = fd;
	return true;
}

void apus_shm_unlisten(const char *directory, const char *name, int fd)
{
	struct sockaddr_un at;

	APUS_SHM_POINT(false);
	if (address_of(directory, name, &at) == 0)
		(void)unlink(at.sun_path);
	APUS_SHM_POINT(true);
	close(fd);
}

int apus_shm_accept_for_group(int listener)
{
	int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	/* A lack of descriptors is reported even if nobody waits. */
	if (fd < 0 && errno != EAGAIN &&
	    poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, 0) != 0)
		return APUS_ENOMEM;
	if (fd < 0)
		return APUS_EAGAIN;
	APUS_SHM_POINT(true);
	return apus_close_on_fork(fd);
}

int apus_shm_accept(int listener)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);
	int fd = apus_shm_accept_for_group(listener);

	if (fd < 0)
		return fd;
	/* The directory's mode keeps others out; a privileged process may still come in. */
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 && peer.uid == geteuid())
		return fd;
	close(fd);
	return APUS_EAGAIN;
}

/* --- messages ------------------------------------------------------------------------------------ */

union control {
	struct cmsghdr header;
	char room[CMSG_SPACE(APUS_SHM_LINK_FDS * sizeof(int))];
};

int apus_shm_send(int fd, const void *bytes, uint32_t length, const int *fds, uint32_t fd_count)
{
	APUS_DEFER_CANCEL;
	struct iovec iov = {.iov_base = (void *)(uintptr_t)bytes, .iov_len = length};
	union control c;
	struct msghdr m = {.msg_iov = &iov, .msg_iovlen = 1};

	if (length == 0 || length > sizeof(((struct apus_shm_message *)0)->bytes) ||
	    fd_count > APUS_SHM_LINK_FDS)
		return APUS_EINVAL;
	if (fd_count) {
		memset(&c, 0, sizeof(c));
		m.msg_control = &c;
		m.msg_controllen = CMSG_SPACE(fd_count * sizeof(int));
		c.header.cmsg_level = SOL_SOCKET;
		c.header.cmsg_type = SCM_RIGHTS;
		c.header.cmsg_len = CMSG_LEN(fd_count * sizeof(int));
		memcpy(CMSG_DATA(&c.header), fds, fd_count * sizeof(int));
	}
	APUS_SHM_POINT(false);
	if (sendmsg(fd, &m, MSG_NOSIGNAL) == (ssize_t)length) {
		APUS_SHM_POINT(true);
		return 0;
	}
	return errno == EAGAIN || errno == ENOBUFS || errno == ETOOMANYREFS ? APUS_EAGAIN
									    : APUS_ECLOSED;
}

uint32_t apus_shm_unread_bytes(int fd)
{
	int bytes = 0;

	return ioctl(fd, SIOCOUTQ, &bytes) == 0 ? (uint32_t)bytes : 0;
}

static void take_descriptors(struct msghdr *m, struct apus_shm_message *out)
{
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c; c = CMSG_NXTHDR(m, c)) {
		size_t n = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);

		if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS)
			continue;
		for (size_t i = 0; i < n && out->fd_count < APUS_SHM_LINK_FDS; i++)
			memcpy(&out->fds[out->fd_count++], CMSG_DATA(c) + i * sizeof(int),
			       sizeof(int));
	}
}

int apus_shm_receive(int fd, struct apus_shm_message *message_out)
{
	APUS_DEFER_CANCEL;
	struct iovec iov = {.iov_base = message_out->bytes, .iov_len = sizeof(message_out->bytes)};
	union control c;
	struct msghdr m = {
		.msg_iov = &iov, .msg_iovlen = 1, .msg_control = &c, .msg_controllen = sizeof(c)};
	ssize_t n = recvmsg(fd, &m, MSG_CMSG_CLOEXEC);

	message_out->fd_count = message_out->length = 0;
	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? APUS_EAGAIN : APUS_ECLOSED;
	take_descriptors(&m, message_out);
	if (n == 0) {
		apus_shm_message_close(message_out);
		return APUS_ECLOSED;
	}
	/* What did not fit the kernel has dropped, and closed. */
	if ((m.msg_flags & MSG_TRUNC) ||
	    ((m.msg_flags & MSG_CTRUNC) && message_out->fd_count == APUS_SHM_LINK_FDS)) {
		apus_shm_message_close(message_out);
		return APUS_EENCODING;
	}
	message_out->length = (uint32_t)n;
	if (m.msg_flags & MSG_CTRUNC) {
		apus_shm_message_close(message_out);
		return APUS_ENOMEM;
	}
	APUS_SHM_POINT(true);
	return 0;
}

void apus_shm_message_close(struct apus_shm_message *message)
{
	for (uint32_t i = 0; i < message->fd_count; i++)
		if (message->fds[i] >= 0)
			close(message->fds[i]);
	message->fd_count = 0;
}

/* --- presence ------------------------------------------------------------------------------------ */

int apus_shm_self(void)
{
	int fd = (int)syscall(SYS_pidfd_open, getpid(), 0);

	return fd < 0 ? APUS_ENOTSUP : fd;
}

#ifndef SO_PEERPIDFD
#define SO_PEERPIDFD 77
#endif

int apus_shm_listener_process(int fd)
{
	int pidfd = -1;
	socklen_t bytes = sizeof(pidfd);

	return getsockopt(fd, SOL_SOCKET, SO_PEERPIDFD, &pidfd, &bytes) == 0 && pidfd >= 0
		       ? pidfd
		       : APUS_ENOTSUP;
}

static bool has_our_namespace(pid_t pid, const char *kind)
{
	char its_path[48], our_path[48];
	struct stat its, ours;

	snprintf(its_path, sizeof(its_path), "/proc/%d/ns/%s", (int)pid, kind);
	snprintf(our_path, sizeof(our_path), "/proc/self/ns/%s", kind);
	return stat(its_path, &its) == 0 && stat(our_path, &ours) == 0 && its.st_ino == ours.st_ino;
}

bool apus_shm_is_same_sandbox(int fd)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 &&
	       peer.uid == geteuid() && has_our_namespace(peer.pid, "mnt") &&
	       has_our_namespace(peer.pid, "pid") && has_our_namespace(peer.pid, "user");
}

bool apus_shm_is_stopped(int fd)
{
	struct ucred peer;
	socklen_t bytes = sizeof(peer);
	char path[32], line[64] = "";
	const char *name_end;
	int file;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) != 0)
		return false;
	snprintf(path, sizeof(path), "/proc/%d/stat", (int)peer.pid);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file < 0)
		return false;
	/* The line begins with "pid (name) state", and only the name can contain a parenthesis. */
	name_end = read(file, line, sizeof(line) - 1) > 0 ? strrchr(line, ')') : NULL;
	close(file);
	return name_end && (strncmp(name_end, ") T", 3) == 0 || strncmp(name_end, ") t", 3) == 0);
}

bool apus_shm_is_dead(int pidfd)
{
	struct pollfd p = {.fd = pidfd, .events = POLLIN};

	return poll(&p, 1, 0) > 0 && (p.revents & POLLIN);
}

/* --- memory -------------------------------------------------------------------------------------- */

int apus_shm_map(int fd, size_t bytes, bool writable, void **base_out)
{
	return apus_shm_map_at(fd, 0, bytes, writable, false, base_out);
}

int apus_shm_map_at(int fd, uint64_t offset, size_t bytes, bool writable, bool is_sparse,
		    void **base_out)
{
	const int access = writable ? PROT_READ | PROT_WRITE : PROT_READ;
	int seals = fcntl(fd, F_GET_SEALS);
	struct stat st;
	void *base;

	if (seals < 0 || !(seals & F_SEAL_SHRINK))
		return APUS_EPERM;
	if (bytes == 0 || fstat(fd, &st) != 0 || st.st_size < 0 || (uint64_t)st.st_size < offset ||
	    (uint64_t)st.st_size - offset < bytes || offset % apus_page_bytes())
		return APUS_EINVAL;
	base = is_sparse ? apus_shm_sparse_map(bytes, access, MAP_SHARED, fd, (off_t)offset)
			 : mmap(NULL, bytes, access, MAP_SHARED, fd, (off_t)offset);
	if (base == MAP_FAILED)
		return errno == EPERM ? APUS_EPERM : APUS_ENOMEM;
	APUS_SHM_POINT(true);
	*base_out = base;
	return 0;
}

void apus_shm_unmap(void *base, size_t bytes)
{
	if (base)
		munmap(base, bytes);
}

size_t apus_shm_mapping_bytes(int fd, size_t bytes)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) != 0 || (uint32_t)fs.f_type != HUGETLBFS_MAGIC)
		return bytes;
	return roundup(bytes, (size_t)fs.f_bsize);
}

#ifndef F_SEAL_FUTURE_WRITE
#define F_SEAL_FUTURE_WRITE 0x0010
#endif

int apus_shm_seal(const struct apus_shm_segment *segment)
{
	return segment->fd >= 0 && fcntl(segment->fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE) == 0
		       ? 0
		       : APUS_ENOTSUP;
}

/* --- what is there ------------------------------------------------------------------------------- */

bool apus_shm_answers(const char *directory, const char *name)
{
	int fd = apus_shm_connect(directory, name);

	if (fd >= 0)
		close(fd);
	/* Out of descriptors, or a socket of another kind: no reason to take it for dead. */
	return fd != APUS_ENOENT;
}

/* A socket of another type learns whether a name is in use, without waking its process. */
static bool is_bound(int probe, const struct sockaddr_un *at)
{
	return probe >= 0 && connect(probe, (const struct sockaddr *)at, sizeof(*at)) != 0 &&
	       errno == EPROTOTYPE;
}

static int sweep(const char *directory, bool remove_dead, int probe,
		 void (*found)(void *user, const char *name, bool alive), void *user)
{
	DIR *dir = opendir(directory);
	struct dirent *entry;
	int n = 0;

	if (!dir)
		return errno == ENOENT ? 0 : APUS_EIO;
	while ((entry = readdir(dir))) {
		struct sockaddr_un at;
		bool alive;

		if (address_of(directory, entry->d_name, &at) != 0 || entry->d_type != DT_SOCK ||
		    is_bound(probe, &at))
			continue;
		alive = apus_shm_answers(directory, entry->d_name);
		/* It may have begun to listen meanwhile; one that begins only now looks again itself. */
		if (!alive && remove_dead)
			alive = apus_shm_answers(directory, entry->d_name);
		if (found)
			found(user, entry->d_name, alive);
		if (!alive && remove_dead)
			(void)unlink(at.sun_path);
		n++;
	}
	closedir(dir);
	return n;
}

int apus_shm_sweep(const char *directory, bool remove_dead,
		   void (*found)(void *user, const char *name, bool alive), void *user)
{
	return sweep(directory, remove_dead, -1, found, user);
}

void apus_shm_sweep_others(const char *directory, bool remove_dead,
			   void (*found)(void *user, const char *name, bool alive), void *user)
{
	const int probe = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (probe < 0)
		return;
	(void)sweep(directory, remove_dead, probe, found, user);
	close(probe);
}
