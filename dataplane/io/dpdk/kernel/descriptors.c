/* SPDX-License-Identifier: Apache-2.0 */
/* The descriptors that DPDK's drivers open; see descriptors.h. */
#include "dataplane/io/dpdk/kernel/descriptors.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/if_packet.h>
#include <linux/if_xdp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct apus_dpdk_fd describe(int fd)
{
	struct apus_dpdk_fd item = {.fd = fd};
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (readlink(path, item.name, sizeof(item.name) - 1) > 0)
		getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &item.family, &(socklen_t){sizeof(int)});
	return item;
}

static bool is_open(const struct apus_dpdk_fd *item)
{
	const struct apus_dpdk_fd now = describe(item->fd);

	return strcmp(now.name, item->name) == 0;
}

void apus_dpdk_fds_free(struct apus_dpdk_fds *fds)
{
	free(fds->items);
	*fds = (struct apus_dpdk_fds){0};
}

struct apus_dpdk_fds apus_dpdk_fds_list(void)
{
	struct apus_dpdk_fds fds = {0};
	struct dirent **entries;
	const int count = scandir("/proc/self/fd", &entries, NULL, versionsort);

	if (count <= 0)
		return fds;
	fds.items = calloc((size_t)count, sizeof(fds.items[0]));
	for (int i = 0; i < count; i++) {
		if (fds.items && entries[i]->d_name[0] != '.')
			fds.items[fds.count++] =
				describe((int)strtol(entries[i]->d_name, NULL, 10));
		free(entries[i]);
	}
	free(entries);
	return fds;
}

static bool begins(const struct apus_dpdk_fd *item, const char *prefix)
{
	return strncmp(item->name, prefix, strlen(prefix)) == 0;
}

static bool is_device(const struct apus_dpdk_fd *item)
{
	return item->family == AF_XDP || item->family == AF_PACKET || begins(item, "/dev/vfio/") ||
	       begins(item, "anon_inode:[vfio") || begins(item, "/dev/uio") ||
	       begins(item, "/dev/net/tun");
}

static bool may_be_a_drivers(const struct apus_dpdk_fd *item)
{
	return item->fd > STDERR_FILENO &&
	       (is_device(item) || item->family == AF_NETLINK || item->family == AF_UNIX ||
		begins(item, "anon_inode:") || begins(item, "pipe:") || begins(item, "/memfd:") ||
		begins(item, "/sys/"));
}

static int by_number(const void *a, const void *b)
{
	return ((const struct apus_dpdk_fd *)a)->fd - ((const struct apus_dpdk_fd *)b)->fd;
}

struct apus_dpdk_fds apus_dpdk_fds_since(const struct apus_dpdk_fds *before)
{
	struct apus_dpdk_fds fds = apus_dpdk_fds_list();
	uint32_t kept = 0;

	for (uint32_t i = 0; i < fds.count && before->count > 0; i++) {
		const struct apus_dpdk_fd item = fds.items[i];
		const struct apus_dpdk_fd *old =
			bsearch(&item, before->items, before->count, sizeof(item), by_number);

		if ((old && strcmp(old->name, item.name) == 0) || !may_be_a_drivers(&item))
			continue;
		fcntl(item.fd, F_SETFD, FD_CLOEXEC);
		fds.items[kept++] = item;
	}
	fds.count = kept;
	return fds;
}

/* An abstract name begins with a zero byte. */
static bool is_named(const struct sockaddr_un *address, const char *name)
{
	return strncmp(address->sun_path + !address->sun_path[0], name,
		       sizeof(address->sun_path) - 1) == 0;
}

static bool is_of_memif(const struct apus_dpdk_fd *item, const char *name)
{
	struct sockaddr_un own = {0}, peer = {0};

	if (item->family != AF_UNIX)
		return begins(item, "/memfd:memif_region");
	getsockname(item->fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)});
	getpeername(item->fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)});
	return is_named(&own, name) || is_named(&peer, name);
}

/* A mapped ring keeps its socket open, as a descriptor does. */
static void keep_mappings_from_children(const struct apus_dpdk_fds *fds)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	char *line = NULL, name[sizeof(fds->items[0].name)];
	size_t room = 0;
	void *start, *end;

	if (!maps)
		return;
	while (getline(&line, &room, maps) > 0) {
		if (sscanf(line, "%p-%p %*s %*s %*s %*s %55s", &start, &end, name) != 3)
			continue;
		for (uint32_t i = 0; i < fds->count; i++)
			if (strcmp(fds->items[i].name, name) == 0)
				madvise(start, (uintptr_t)end - (uintptr_t)start, MADV_DONTFORK);
	}
	free(line);
	fclose(maps);
}

void apus_dpdk_fds_keep_devices(struct apus_dpdk_fds *fds, const char *memif_socket)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < fds->count; i++) {
		const struct apus_dpdk_fd item = fds->items[i];

		if (memif_socket ? is_of_memif(&item, memif_socket) : is_device(&item)) {
			fcntl(item.fd, F_SETFD, FD_CLOEXEC);
			fds->items[kept++] = item;
		}
	}
	fds->count = kept;
	if (!memif_socket)
		keep_mappings_from_children(fds);
}

bool apus_dpdk_fds_are_open(const struct apus_dpdk_fds *fds)
{
	for (uint32_t i = 0; i < fds->count; i++)
		if (!is_open(&fds->items[i]))
			return false;
	return true;
}

void apus_dpdk_fds_close(const struct apus_dpdk_fds *fds, int family)
{
	for (uint32_t i = 0; i < fds->count; i++)
		if ((family == AF_UNSPEC || fds->items[i].family == family) &&
		    is_open(&fds->items[i]))
			close(fds->items[i].fd);
}

void apus_dpdk_fds_stop_listening(const struct apus_dpdk_fds *fds)
{
	const int idle = eventfd(0, EFD_CLOEXEC);

	if (idle < 0)
		return;
	for (uint32_t i = 0; i < fds->count; i++) {
		int listens = 0;

		getsockopt(fds->items[i].fd, SOL_SOCKET, SO_ACCEPTCONN, &listens,
			   &(socklen_t){sizeof(listens)});
		if (listens && is_open(&fds->items[i]))
			dup3(idle, fds->items[i].fd, O_CLOEXEC);
	}
	close(idle);
}

uint32_t apus_dpdk_fds_count(const struct apus_dpdk_fds *fds, int family)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < fds->count; i++)
		count += fds->items[i].family == family;
	return count;
}

uint64_t apus_dpdk_fds_xdp_drops(const struct apus_dpdk_fds *fds)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < fds->count; i++) {
		struct xdp_statistics counts = {0};

		if (fds->items[i].family == AF_XDP)
			getsockopt(fds->items[i].fd, SOL_XDP, XDP_STATISTICS, &counts,
				   &(socklen_t){sizeof(counts)});
		sum += counts.rx_ring_full + counts.rx_dropped;
	}
	return sum;
}

uint64_t apus_dpdk_fds_take_packet_drops(const struct apus_dpdk_fds *fds)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < fds->count; i++) {
		struct tpacket_stats counts = {0};

		if (fds->items[i].family == AF_PACKET)
			getsockopt(fds->items[i].fd, SOL_PACKET, PACKET_STATISTICS, &counts,
				   &(socklen_t){sizeof(counts)});
		sum += counts.tp_drops;
	}
	return sum;
}
