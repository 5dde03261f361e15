/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How two processes of one host find each other and pass memory: a sequenced-packet Unix socket in a directory of
 * the user's own. Each message is a fixed number of bytes with up to APUS_SHM_LINK_FDS descriptors.
 *
 * That a connection comes about proves one host and one user; what the other side sends is still bounded here: a
 * message has the length it claims, its descriptors are closed if nobody takes them, and memory is mapped only if
 * it is a memfd that can no longer shrink and is as large as it has to be (so no access ever faults).
 *
 * A process that is killed leaves a socket's name, nothing else; the next one of that name takes it over, and
 * apus_shm_sweep() removes those that nobody answers at.
 *
 * Thread rule: one thread at a time on one descriptor. Nothing blocks.
 */
#ifndef APUS_SHM_LINK_H
#define APUS_SHM_LINK_H

#include "shm/segment.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/** Most descriptors in one message. */
#define APUS_SHM_LINK_FDS 4

/** Longest name of a socket in the directory. */
#define APUS_SHM_LINK_NAME 40

/** One message as received. */
struct apus_shm_message {
	uint8_t bytes[256];
	uint32_t length;
	int fds[APUS_SHM_LINK_FDS]; /* the receiver's to close, see apus_shm_message_close() */
	uint32_t fd_count;
};

/**
 * Finds or makes the directory: `configured` if not NULL, else $XDG_RUNTIME_DIR/apus, else /tmp/apus-<uid>.
 * A relative one is made absolute. It belongs to this user and nobody else may enter it (mode 0700), or APUS_EPERM. Also APUS_ELIMIT (name too
 * long), APUS_EIO.
 */
int apus_shm_directory(const char *configured, char *path_out, size_t path_bytes);

/** For the group of a directory: none, which is a user's own directory; whichever it has. */
#define APUS_SHM_NO_GROUP  ((gid_t)-1)
#define APUS_SHM_ANY_GROUP ((gid_t)-2)

/** Looks a group up by its name or number. Returns 0 or APUS_ENOENT. */
int apus_shm_find_group(const char *name, gid_t *group_out);
/**
 * As apus_shm_directory(), for the users of a group: the default is /tmp/apus-group-<gid>, and the
 * directory must belong to the group and have mode 0770. APUS_SHM_ANY_GROUP accepts the user's own
 * directory as well as one of any group of the user.
 */
int apus_shm_group_directory(const char *configured, gid_t group, char *path_out,
			     size_t path_bytes);
/** The part of that call that makes and checks the directory of a group. */
int apus_shm_check_group_directory(const char *path, gid_t group);

/** What an error of that call means, for people. It reads errno. Valid until the thread's next call. */
const char *apus_shm_directory_error(int error);

/** Who meets where: what has to be the same for two processes to meet in a directory. */
struct apus_shm_place {
	uint64_t host;      /* a hash of this boot's identity; 0: the kernel does not tell it */
	uint64_t directory; /* of device and inode */
	uint32_t user;      /* effective */
};

/** Tells the place of this process and a directory that apus_shm_directory() has found. Returns 0 or APUS_EIO. */
int apus_shm_place(const char *directory, struct apus_shm_place *place_out);

/** Removes a name that nobody answers at. Returns 0, also if there is none, APUS_EADDRINUSE if somebody does, APUS_EINVAL,
 *  APUS_EIO. */
int apus_shm_clear(const char *directory, const char *name);
/** False only if nobody listens at that name for certain. */
bool apus_shm_answers(const char *directory, const char *name);
/** Listens under a name, taking over what a dead process left. Returns a descriptor, or APUS_EADDRINUSE if somebody
 *  answers there, APUS_EINVAL (name), APUS_EIO. */
int apus_shm_listen(const char *directory, const char *name);
/** The same in a directory of a group: every user who can enter the directory can connect. */
int apus_shm_listen_for_group(const char *directory, const char *name);
/** Removes the name and closes the descriptor. */
void apus_shm_unlisten(const char *directory, const char *name, int fd);
/** Connects to a name. Returns a descriptor, or APUS_ENOENT if nobody listens there, APUS_EAGAIN if its backlog is
 *  full, APUS_EINVAL, APUS_EIO. */
int apus_shm_connect(const char *directory, const char *name);
/** The next connection: a descriptor, APUS_EAGAIN if there is none, or APUS_ENOMEM if there is no
 *  descriptor for it: the listener then stays readable. A peer of another user is hung up on. */
int apus_shm_accept(int listener);
/** The same for a listener of a group, which accepts any user. */
int apus_shm_accept_for_group(int listener);
/** What the kernel holds of the messages that were sent on a connection and are not read yet. */
uint32_t apus_shm_unread_bytes(int fd);

/** Sends one message with descriptors, which stay the caller's. Returns 0, APUS_EAGAIN (try later), APUS_ECLOSED
 *  (nobody is there any more), APUS_EINVAL. */
int apus_shm_send(int fd, const void *bytes, uint32_t length, const int *fds, uint32_t fd_count);
/** Receives one message. Returns 0, APUS_EAGAIN (none), APUS_ECLOSED (end of the connection), APUS_EENCODING (longer
 *  than a message, or too many descriptors; they are closed), APUS_ENOMEM (this process had no room
 *  for its descriptors: the message is there, without any). */
int apus_shm_receive(int fd, struct apus_shm_message *message_out);
/** Closes the descriptors of a message that were not taken (those ≥ 0). */
void apus_shm_message_close(struct apus_shm_message *message);

/** A descriptor of this very process that becomes readable when it dies, for the peer. Or APUS_ENOTSUP. */
int apus_shm_self(void);
/** The same of the process that listened at the other end of a connection made by apus_shm_connect(), the caller's to
 *  close; APUS_ENOTSUP before Linux 6.5. */
int apus_shm_listener_process(int fd);
/** True if the process behind such a descriptor is dead. */
bool apus_shm_is_dead(int pidfd);
/** True if the process at the other end of a connection has our user and our mount, PID and user
 *  namespaces. False if that is not known. */
bool apus_shm_is_same_sandbox(int fd);
/** True if a signal or a debugger has stopped the process at the other end of a connection. False if
 *  that is not known. */
bool apus_shm_is_stopped(int fd);

/**
 * Maps memory that came in a message: at least `bytes` bytes, read-only or writable. Takes no part of the descriptor,
 * which the caller may close. Returns 0, APUS_EPERM (it could still shrink, or is not a memfd), APUS_EINVAL (too
 * small), APUS_ENOMEM.
 */
int apus_shm_map(int fd, size_t bytes, bool writable, void **base_out);
/** The same from an offset in the file, which must be a multiple of the page size. */
int apus_shm_map_at(int fd, uint64_t offset, size_t bytes, bool writable, bool is_sparse,
		    void **base_out);
void apus_shm_unmap(void *base, size_t bytes);
/** What a mapping of `bytes` of this file takes. Linux unmaps huge pages only as a whole. */
size_t apus_shm_mapping_bytes(int fd, size_t bytes);

/** From now on the owner writes a region, and whoever receives its descriptor can only read it. Returns 0 or
 *  APUS_ENOTSUP. */
int apus_shm_seal(const struct apus_shm_segment *segment);

/** Calls `found` for each name in the directory, with whether somebody answers there. Returns how many, or as
 *  apus_shm_directory(). remove_dead: unlinks those where nobody does. */
int apus_shm_sweep(const char *directory, bool remove_dead,
		   void (*found)(void *user, const char *name, bool alive), void *user);
/** The same, but it wakes no live process, and may leave those out. */
void apus_shm_sweep_others(const char *directory, bool remove_dead,
			   void (*found)(void *user, const char *name, bool alive), void *user);
/** Replaces a listener whose name or directory has been removed, once it has no waiting connection.
 *  Returns true if `*listener` is a new descriptor. `group` may be APUS_SHM_NO_GROUP. */
bool apus_shm_relisten(const char *directory, const char *name, gid_t group, int *listener);

#endif
