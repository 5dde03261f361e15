/* SPDX-License-Identifier: Apache-2.0 */
/* Attaches the XDP program and fills its maps; see filter.h. */
#include "dataplane/io/dpdk/kernel/filter.h"

#include "base/thread.h"
#include "dataplane/io/dpdk/kernel/filter_maps.h"

#include <arpa/inet.h>
#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PROGRAM_NAME "apus_filter_1"
#define MAPS_MAX     8

static const uint8_t object[] = {
#include "filter_object.h"
};

struct program {
	struct bpf_prog_info info;
	uint32_t map_ids[MAPS_MAX];
};

static void close_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

static bool get_info(int fd, void *info, uint32_t bytes)
{
	return bpf_obj_get_info_by_fd(fd, info, &bytes) == 0;
}

static bool is_our_program(int fd, struct program *out)
{
	memset(out, 0, sizeof(*out));
	out->info.nr_map_ids = MAPS_MAX;
	out->info.map_ids = (uintptr_t)out->map_ids;
	return get_info(fd, &out->info, sizeof(out->info)) &&
	       strcmp(out->info.name, PROGRAM_NAME) == 0;
}

/* If `fd` is a map of the program, keeps it where the filter lacks that map, and otherwise closes it. */
static void take_map(struct apus_dpdk_filter *f, const struct program *program, int fd)
{
	struct bpf_map_info info = {0};
	bool is_ours = false;
	int *place;

	if (!get_info(fd, &info, sizeof(info)))
		return;
	for (int i = 0; i < MAPS_MAX; i++)
		is_ours |= program->map_ids[i] == info.id;
	place = strcmp(info.name, "xsks_map") == 0 ? &f->sockets_fd
		: strcmp(info.name, "owners") == 0 ? &f->owners_fd
		: strcmp(info.name, "wanted") == 0 ? &f->wanted_fd
						   : NULL;
	if (is_ours && place && *place < 0)
		*place = fd;
	else if (is_ours)
		close(fd);
}

static int find_link(uint32_t program_id)
{
	for (uint32_t id = 0; bpf_link_get_next_id(id, &id) == 0;) {
		struct bpf_link_info info = {0};
		int fd = bpf_link_get_fd_by_id(id);

		if (get_info(fd, &info, sizeof(info)) && info.prog_id == program_id)
			return fd;
		close_fd(&fd);
	}
	return -1;
}

/* Shares the attached program, if another port has attached it. Ids need CAP_SYS_ADMIN. */
static bool share(struct apus_dpdk_filter *f, uint32_t program_id)
{
	struct program program;
	int fd = bpf_prog_get_fd_by_id(program_id);
	const bool is_ours = is_our_program(fd, &program);

	close_fd(&fd);
	if (!is_ours)
		return false;
	f->link_fd = find_link(program_id);
	if (f->link_fd < 0) /* its process was killed before it had a link */
		return bpf_xdp_detach(f->ifindex, 0, NULL) == 0;
	for (int i = 0; i < MAPS_MAX && program.map_ids[i]; i++)
		take_map(f, &program, bpf_map_get_fd_by_id(program.map_ids[i]));
	return true;
}

static uint32_t attached_id(const struct apus_dpdk_filter *f)
{
	uint32_t id = 0;

	bpf_xdp_query_id(f->ifindex, 0, &id);
	return id;
}

const char *apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex,
				  uint16_t first_queue, uint16_t vlan, char *argument_out,
				  size_t argument_bytes)
{
	const int fd = memfd_create("apus-xdp", MFD_CLOEXEC);
	const char *obstacle = NULL;
	uint32_t id;

	*filter = (struct apus_dpdk_filter){ifindex, first_queue, vlan, fd, -1, -1, -1, -1};
	id = attached_id(filter);
	if (write(fd, object, sizeof(object)) != sizeof(object))
		obstacle = "no memory or descriptor was left for the XDP filter";
	else if (id != 0 && !share(filter, id))
		obstacle = "another XDP program is attached (ip link set DEVICE xdp off)";
	if (obstacle)
		apus_dpdk_filter_close(filter);
	else
		snprintf(argument_out, argument_bytes, ",xdp_prog=/proc/self/fd/%d", fd);
	return obstacle;
}

struct setting_up {
	void (*set_up)(void *);
	void *argument;
};

/* The driver fails if it cannot attach its own copy of the program. On this thread, its netlink
 * request succeeds without reaching the kernel. */
static void *set_up_without_netlink(void *argument)
{
	const struct setting_up *s = argument;
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_sendto, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_recvfrom, 1, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_recvmsg, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO), /* an error of 0 is success */
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};

	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER,
	      &(struct sock_fprog){APUS_ARRAY_LENGTH(code), code});
	s->set_up(s->argument);
	return NULL;
}

/* The driver never closes what it has loaded. Returns the program's descriptor, or -1. */
static int take_loaded(struct apus_dpdk_filter *f, const struct apus_dpdk_fds *fresh,
		       struct program *program_out)
{
	int fd = -1;

	for (uint32_t i = 0; i < fresh->count && fd < 0; i++)
		if (strcmp(fresh->items[i].name, "anon_inode:bpf-prog") == 0 &&
		    is_our_program(fresh->items[i].fd, program_out))
			fd = fresh->items[i].fd;
	for (uint32_t i = 0; i < fresh->count && fd >= 0; i++) {
		const struct apus_dpdk_fd *item = &fresh->items[i];
		struct bpf_btf_info btf = {0};

		if (strcmp(item->name, "anon_inode:bpf-map") == 0)
			take_map(f, program_out, item->fd);
		else if (strcmp(item->name, "anon_inode:btf") == 0 &&
			 get_info(item->fd, &btf, sizeof(btf)) &&
			 btf.id == program_out->info.btf_id)
			close(item->fd);
	}
	return fd;
}

/* Removes what an earlier port on the same queues wanted. */
static void forget_wanted(const struct apus_dpdk_filter *f)
{
	struct apus_xdp_key key, next;
	bool has_next = bpf_map_get_next_key(f->wanted_fd, NULL, &next) == 0;

	while (has_next) {
		key = next;
		has_next = bpf_map_get_next_key(f->wanted_fd, &key, &next) == 0;
		if (key.owner == f->first_queue)
			bpf_map_delete_elem(f->wanted_fd, &key);
	}
}

static void enter_sockets(const struct apus_dpdk_filter *f, const struct apus_dpdk_fds *fresh,
			  bool is_shared)
{
	const struct apus_xdp_owner owner = {f->first_queue, f->vlan};
	uint32_t queue = f->first_queue;

	for (uint32_t i = 0; i < fresh->count; i++) {
		if (fresh->items[i].family != AF_XDP)
			continue;
		bpf_map_update_elem(f->owners_fd, &queue, &owner, BPF_ANY);
		if (is_shared) /* otherwise the driver has done it */
			bpf_map_update_elem(f->sockets_fd, &queue, &fresh->items[i].fd,
					    BPF_NOEXIST);
		queue++;
	}
}

const char *apus_dpdk_filter_attach(struct apus_dpdk_filter *filter, void (*set_up)(void *),
				    void *argument)
{
	struct apus_dpdk_fds before = apus_dpdk_fds_list(), fresh;
	const bool is_shared = filter->link_fd >= 0;
	struct program program;
	int fd;

	if (is_shared)
		apus_thread_run("apus-dpdk", set_up_without_netlink,
				&(struct setting_up){set_up, argument});
	else
		set_up(argument);
	fresh = apus_dpdk_fds_since(&before);
	fd = take_loaded(filter, &fresh, &program);
	if (fd >= 0 && attached_id(filter) == program.info.id &&
	    bpf_xdp_detach(filter->ifindex, 0, NULL) == 0)
		filter->link_fd = bpf_link_create(fd, filter->ifindex, BPF_XDP, NULL);
	forget_wanted(filter);
	enter_sockets(filter, &fresh, is_shared);
	close_fd(&fd);
	close_fd(&filter->object_fd);
	apus_dpdk_fds_free(&before);
	apus_dpdk_fds_free(&fresh);
	return filter->link_fd >= 0 ? NULL
				    : "the kernel refused the XDP filter, which needs Linux 5.9";
}

static bool change_key(const struct apus_dpdk_filter *f, const struct apus_xdp_key *key, int change)
{
	int32_t users = 0;

	bpf_map_lookup_elem(f->wanted_fd, key, &users);
	users += change;
	return (users > 0 ? bpf_map_update_elem(f->wanted_fd, key, &users, BPF_ANY)
			  : bpf_map_delete_elem(f->wanted_fd, key)) == 0;
}

bool apus_dpdk_filter_change(const struct apus_dpdk_filter *filter,
			     const struct apus_dp_addr *address, int change)
{
	struct apus_xdp_key any_port = {.owner = filter->first_queue}, exact;

	if (!filter->ifindex)
		return true;
	memcpy(any_port.ip, address->ip, sizeof(any_port.ip));
	exact = any_port;
	exact.port = htons(address->port);
	if (!change_key(filter, &any_port, change))
		return false;
	if (change_key(filter, &exact, change))
		return true;
	change_key(filter, &any_port, -change);
	return false;
}

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter)
{
	if (!filter->ifindex)
		return;
	close_fd(&filter->object_fd);
	close_fd(&filter->link_fd);
	close_fd(&filter->sockets_fd);
	close_fd(&filter->owners_fd);
	close_fd(&filter->wanted_fd);
	filter->ifindex = 0;
}
