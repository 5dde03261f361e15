/* SPDX-License-Identifier: Apache-2.0 */
/* Sockets that DPDK's AF_XDP driver leaves open; see xdp.h. */
#include "dataplane/io/dpdk/xdp.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* 0: it is no AF_XDP socket. */
static ino_t inode_of(int fd)
{
	socklen_t bytes = sizeof(int);
	struct stat about;
	int domain;

	if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &bytes) != 0 || domain != AF_XDP)
		return 0;
	return fstat(fd, &about) == 0 ? about.st_ino : 0;
}

static bool is_known(const struct apus_dpdk_xdp_sockets *s)
{
	return s->count <= APUS_DPDK_XDP_SOCKETS_MAX;
}

void apus_dpdk_xdp_list(struct apus_dpdk_xdp_sockets *sockets_out)
{
	struct apus_dpdk_xdp_sockets *s = sockets_out;
	DIR *dir = opendir("/proc/self/fd");
	struct dirent *entry;

	s->count = dir ? 0 : UINT32_MAX;
	while (is_known(s) && (entry = readdir(dir))) {
		int fd = (int)strtol(entry->d_name, NULL, 10);
		ino_t inode = entry->d_name[0] == '.' ? 0 : inode_of(fd);

		if (inode && s->count++ < APUS_DPDK_XDP_SOCKETS_MAX)
			s->items[s->count - 1] = (struct apus_dpdk_xdp_socket){fd, inode};
	}
	if (dir)
		closedir(dir);
}

static bool has(const struct apus_dpdk_xdp_sockets *s, ino_t inode)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->items[i].inode == inode)
			return true;
	return false;
}

void apus_dpdk_xdp_list_new(const struct apus_dpdk_xdp_sockets *before, uint32_t count,
			    struct apus_dpdk_xdp_sockets *sockets_out)
{
	struct apus_dpdk_xdp_sockets *s = sockets_out;
	uint32_t n = 0;

	apus_dpdk_xdp_list(s);
	for (uint32_t i = 0; is_known(before) && is_known(s) && i < s->count; i++)
		if (!has(before, s->items[i].inode))
			s->items[n++] = s->items[i];
	s->count = n <= count ? n : 0;
}

void apus_dpdk_xdp_close(struct apus_dpdk_xdp_sockets *sockets)
{
	while (sockets->count > 0) {
		const struct apus_dpdk_xdp_socket *s = &sockets->items[--sockets->count];

		if (inode_of(s->fd) == s->inode)
			close(s->fd);
	}
}
