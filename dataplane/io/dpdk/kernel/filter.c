/* SPDX-License-Identifier: Apache-2.0 */
/* Attaches the XDP program and fills its maps; see filter.h. */
#include "dataplane/io/dpdk/kernel/filter.h"

#include "dataplane/io/dpdk/kernel/filter_maps.h"

#include <arpa/inet.h>
#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define PROGRAM_NAME "apus_filter_2"
#define MAPS_MAX     8

/* The direct mode of ccache 4.7 overlooks a change of an embedded file. The word __TIME__ in this
 * comment turns that mode off. */
static const uint8_t object[] = {
#embed "filter.bpf"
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

/* Keeps the descriptor of a map that the filter writes, and closes any other. */
static void take_map(struct apus_dpdk_filter *f, int fd, bool is_ours)
{
	struct bpf_map_info info = {0};

	get_info(fd, &info, sizeof(info));
	if (strcmp(info.name, "xsks_map") == 0)
		f->sockets_fd = fd;
	else if (is_ours && strcmp(info.name, "owners") == 0)
		f->owners_fd = fd;
	else if (is_ours && strcmp(info.name, "wanted") == 0)
		f->wanted_fd = fd;
	else if (is_ours && strcmp(info.name, "notes") == 0)
		f->notes_fd = fd;
	else
		close_fd(&fd);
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
	/* Without a link, the last port has just closed the program. */
	for (int i = 0; f->link_fd >= 0 && i < MAPS_MAX && program.map_ids[i]; i++)
		take_map(f, bpf_map_get_fd_by_id(program.map_ids[i]), true);
	return true;
}

static int attach(struct apus_dpdk_filter *f, struct bpf_object *elf, uint32_t flags, bool is_ours)
{
	struct bpf_program *program = bpf_object__next_program(elf, NULL);
	struct bpf_map *map = NULL;

	if (!program)
		return -ENOEXEC;
	bpf_program__set_type(program, BPF_PROG_TYPE_XDP);
	bpf_program__set_flags(program, bpf_program__flags(program) | flags);
	if (bpf_object__load(elf) != 0)
		return -errno;
	f->link_fd = bpf_link_create(bpf_program__fd(program), f->ifindex, BPF_XDP, NULL);
	if (f->link_fd < 0)
		return -errno;
	while ((map = bpf_object__next_map(elf, map)))
		take_map(f, fcntl(bpf_map__fd(map), F_DUPFD_CLOEXEC, 0), is_ours);
	return 0;
}

static int load(struct apus_dpdk_filter *f, const char *file, uint32_t flags, bool adds_times)
{
	struct bpf_object *elf = *file ? bpf_object__open_file(file, NULL)
				       : bpf_object__open_mem(object, sizeof(object), NULL);
	int rc = (int)libbpf_get_error(elf);

	if (rc != 0)
		return rc;
	if (adds_times)
		bpf_map__set_initial_value(bpf_object__find_map_by_name(elf, ".rodata"),
					   &adds_times, sizeof(adds_times));
	rc = attach(f, elf, flags, !*file);
	bpf_object__close(elf);
	return rc;
}

/* At a large MTU, a driver takes only a program that expects frames in several buffers. */
static int load_ours(struct apus_dpdk_filter *f, bool adds_times)
{
	return load(f, "", 0, adds_times) == 0 ? 0 : load(f, "", BPF_F_XDP_HAS_FRAGS, adds_times);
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

int apus_dpdk_filter_open(struct apus_dpdk_filter *filter, int ifindex, uint16_t first_queue,
			  const char *file, bool wants_times)
{
	uint32_t id = 0;
	int rc = 0;

	*filter = (struct apus_dpdk_filter){ifindex, first_queue, -1, -1, -1, -1, -1};
	bpf_xdp_query_id(ifindex, 0, &id);
	if (id != 0 && (*file || !share(filter, id)))
		rc = -EEXIST;
	else if (*file)
		rc = load(filter, file, 0, false);
	else if (filter->link_fd < 0 && !(wants_times && load_ours(filter, true) == 0))
		rc = load_ours(filter, false);
	if (rc == 0)
		forget_wanted(filter);
	else
		apus_dpdk_filter_close(filter);
	return rc;
}

int apus_dpdk_filter_add_socket(const struct apus_dpdk_filter *filter, uint32_t queue, int fd)
{
	const struct apus_xdp_owner owner = {filter->first_queue};
	const struct apus_xdp_notes notes = {0};

	bpf_map_update_elem(filter->owners_fd, &queue, &owner, BPF_ANY);
	bpf_map_update_elem(filter->notes_fd, &queue, &notes, BPF_ANY);
	return bpf_map_update_elem(filter->sockets_fd, &queue, &fd, BPF_ANY) == 0 ? 0 : -errno;
}

bool apus_dpdk_filter_set(const struct apus_dpdk_filter *filter,
			  const struct apus_dpdk_target *target, bool is_wanted)
{
	struct apus_xdp_key key = {.port = htons(target->address.port),
				   .owner = filter->first_queue,
				   .vlan = target->vlan};

	if (!filter->ifindex || filter->wanted_fd < 0)
		return true;
	memcpy(key.ip, target->address.ip, sizeof(key.ip));
	return (is_wanted ? bpf_map_update_elem(filter->wanted_fd, &key, &(uint32_t){1}, BPF_ANY)
			  : bpf_map_delete_elem(filter->wanted_fd, &key)) == 0;
}

bool apus_dpdk_filter_sees_tags(const struct apus_dpdk_filter *filter, uint32_t queue_count)
{
	struct apus_xdp_notes notes;

	for (uint32_t queue = 0; queue < queue_count; queue++)
		if (bpf_map_lookup_elem(filter->notes_fd, &queue, &notes) != 0 ||
		    notes.has_seen_tag)
			return true;
	return false;
}

void apus_dpdk_filter_pass_groups(const struct apus_dpdk_filter *filter, uint32_t queue,
				  bool hides_tags)
{
	const struct apus_xdp_notes notes = {.has_seen_tag = !hides_tags,
					     .passes_groups = hides_tags};

	bpf_map_update_elem(filter->notes_fd, &queue, &notes, BPF_ANY);
}

void apus_dpdk_filter_close(struct apus_dpdk_filter *filter)
{
	if (!filter->ifindex)
		return;
	close_fd(&filter->notes_fd);
	close_fd(&filter->link_fd);
	close_fd(&filter->sockets_fd);
	close_fd(&filter->owners_fd);
	close_fd(&filter->wanted_fd);
	filter->ifindex = 0;
}
