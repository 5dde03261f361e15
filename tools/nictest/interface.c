/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's interface of the NIC under test; see nictest.h. */
#include "tools/nictest/nictest.h"

#include <errno.h>
#include <glob.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <net/if_arp.h>
#include <netdb.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "toolkit/common/terminal.h"

/* The kernel reports a change of carrier up to a second late. */
#define DOWN_SECONDS 2

static bool ask(const char *interface, unsigned long what, struct ifreq *request)
{
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool is_done;

	if (fd < 0)
		return false;
	memcpy(request->ifr_name, interface, strnlen(interface, IF_NAMESIZE - 1));
	is_done = ioctl(fd, what, request) == 0;
	close(fd);
	return is_done;
}

static bool address_text(const struct sockaddr *address, char out[INET6_ADDRSTRLEN])
{
	return address && getnameinfo(address, sizeof(struct sockaddr_in6), out, INET6_ADDRSTRLEN,
				      NULL, 0, NI_NUMERICHOST) == 0;
}

/* Connecting a UDP socket sends nothing, and gives it the source address of the route. */
static void follow_route(struct pass *pass, const struct addrinfo *peer)
{
	const int fd = socket(peer->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	char source[INET6_ADDRSTRLEN], text[INET6_ADDRSTRLEN];
	struct sockaddr_in6 own;
	struct ifaddrs *all;

	if (fd < 0)
		return;
	if (connect(fd, peer->ai_addr, peer->ai_addrlen) == 0 &&
	    getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof(own)}) == 0 &&
	    address_text((struct sockaddr *)&own, source) && getifaddrs(&all) == 0) {
		for (const struct ifaddrs *a = all; a; a = a->ifa_next)
			if (address_text(a->ifa_addr, text) && strcmp(text, source) == 0)
				snprintf(pass->interface, sizeof(pass->interface), "%.*s",
					 (int)strcspn(a->ifa_name, ":"), a->ifa_name);
		freeifaddrs(all);
		apus_config_set(pass->config, "interfaces", source, NULL, 0);
	}
	close(fd);
}

/* Lists the files of the port's PCI device that match a pattern. */
static bool find_pci_files(const struct pass *pass, const char *pattern, glob_t *found)
{
	char port[1024] = "", path[1200];

	apus_config_get(pass->config, "dpdk.port", port, sizeof(port));
	port[strcspn(port, ",")] = '\0';
	snprintf(path, sizeof(path), "/sys/bus/pci/devices/%s%s/%s",
		 strlen(port) == 7 ? "0000:" : "", port, pattern);
	return glob(path, 0, NULL, found) == 0;
}

static void follow_port(struct pass *pass)
{
	char port[1024] = "";
	const char *name;
	glob_t found;

	apus_config_get(pass->config, "dpdk.port", port, sizeof(port));
	name = strstr(port, ",iface=");
	if (name) {
		name += strlen(",iface=");
		snprintf(pass->interface, sizeof(pass->interface), "%.*s", (int)strcspn(name, ","),
			 name);
	} else if (find_pci_files(pass, "net/*", &found)) {
		snprintf(pass->interface, sizeof(pass->interface), "%s",
			 basename(found.gl_pathv[0]));
		globfree(&found);
	}
}

int interface_find(struct pass *pass, const char *peer)
{
	const bool is_port = strcmp(pass->transport, "dpdk") == 0;
	const bool is_kernel = !is_port && strcmp(pass->transport, "worker") != 0;
	struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found;
	char ipv6[8] = "";
	int rc;

	if (strchr(peer, ':'))
		apus_config_set(pass->config, "transport.ipv6", "on", NULL, 0);
	apus_config_get(pass->config, "transport.ipv6", ipv6, sizeof(ipv6));
	hints.ai_family = strcmp(ipv6, "on") == 0 ? AF_INET6 : AF_INET;
	rc = getaddrinfo(peer, "9", &hints, &found);
	if (rc != 0)
		return complain("%s: %s; give the other host's address", peer, gai_strerror(rc));
	address_text(found->ai_addr, pass->peer);
	if (is_port)
		follow_port(pass);
	else if (is_kernel)
		follow_route(pass, found);
	freeaddrinfo(found);
	if (is_kernel && !*pass->interface)
		return complain_failed(
			"the kernel has no route to %s; bring the NIC up with an address, or set transport = dpdk",
			peer);
	return EXIT_DONE;
}

void interface_describe(const struct pass *pass, FILE *to)
{
	struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
	char line[256];
	glob_t found;
	FILE *file;

	if (*pass->interface &&
	    ask(pass->interface, SIOCETHTOOL, &(struct ifreq){.ifr_data = (void *)&info}))
		fprintf(to, "  driver %.32s %.32s, firmware \"%.32s\", bus \"%.32s\"\n",
			info.driver, info.version, info.fw_version, info.bus_info);
	if (!find_pci_files(pass, "uevent", &found))
		return;
	file = fopen(found.gl_pathv[0], "re");
	globfree(&found);
	if (!file)
		return;
	while (fgets(line, sizeof(line), file))
		fprintf(to, "  %s", line);
	fclose(file);
}

/* ---- the link flap ---- */

/* A route with several next hops may use the interface too. */
static bool would_be_lost(struct nlmsghdr *message, unsigned ifindex)
{
	struct rtmsg *route = NLMSG_DATA(message);
	int left = (int)RTM_PAYLOAD(message);

	for (struct rtattr *a = RTM_RTA(route); RTA_OK(a, left); a = RTA_NEXT(a, left))
		if (a->rta_type == RTA_MULTIPATH ||
		    (a->rta_type == RTA_OIF && memcmp(RTA_DATA(a), &ifindex, sizeof(ifindex)) == 0))
			return route->rtm_protocol != RTPROT_KERNEL;
	return false;
}

/* Looks at all tables of all families. True also if the kernel does not list them. */
static bool has_added_routes(unsigned ifindex)
{
	static alignas(struct nlmsghdr) char buffer[32768];
	const struct {
		struct nlmsghdr header;
		struct rtmsg route;
	} request = {{sizeof(request), RTM_GETROUTE, NLM_F_REQUEST | NLM_F_DUMP}};
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	bool is_done = false, has_any;

	if (fd < 0)
		return true;
	has_any = send(fd, &request, sizeof(request), 0) < 0;
	while (!is_done && !has_any) {
		ssize_t left = recv(fd, buffer, sizeof(buffer), 0);

		has_any = left <= 0;
		for (struct nlmsghdr *m = (void *)buffer; NLMSG_OK(m, left);
		     m = NLMSG_NEXT(m, left)) {
			is_done = m->nlmsg_type == NLMSG_DONE;
			has_any |= !is_done &&
				   (m->nlmsg_type != RTM_NEWROUTE || would_be_lost(m, ifindex));
		}
	}
	close(fd);
	return has_any;
}

static bool has_ipv6_address(const char *interface)
{
	struct ifaddrs *all;
	bool has_any = false;

	if (getifaddrs(&all) != 0)
		return true;
	for (const struct ifaddrs *a = all; a; a = a->ifa_next)
		has_any |= a->ifa_addr && a->ifa_addr->sa_family == AF_INET6 &&
			   strcmp(a->ifa_name, interface) == 0 &&
			   !IN6_IS_ADDR_LINKLOCAL(
				   &((struct sockaddr_in6 *)(void *)a->ifa_addr)->sin6_addr);
	freeifaddrs(all);
	return has_any;
}

static bool has_static_neighbour(const char *interface)
{
	FILE *file = fopen("/proc/net/arp", "re");
	char line[256], flags[16], device[IF_NAMESIZE];
	bool has_any = false;

	if (!file)
		return true;
	while (fgets(line, sizeof(line), file))
		has_any |= sscanf(line, "%*s %*s %15s %*s %*s %15s", flags, device) == 2 &&
			   strcmp(device, interface) == 0 && (strtoul(flags, NULL, 16) & ATF_PERM);
	fclose(file);
	return has_any;
}

static bool has_file(const char *interface, const char *pattern)
{
	char path[64];
	glob_t found;

	snprintf(path, sizeof(path), "/sys/class/net/%s/%s", interface, pattern);
	if (glob(path, 0, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

static bool change_flags(const char *interface, int set, int clear)
{
	struct ifreq request = {0};

	if (!ask(interface, SIOCGIFFLAGS, &request))
		return false;
	request.ifr_flags = (short)((request.ifr_flags | set) & ~clear);
	return ask(interface, SIOCSIFFLAGS, &request);
}

const char *interface_flap_obstacle(const char *interface)
{
	if (!has_file(interface, "ifindex"))
		return "this transport has no interface in /sys/class/net";
	if (has_file(interface, "upper_*"))
		return "a VLAN, a bridge or a bond depends on the interface";
	if (has_added_routes(if_nametoindex(interface)))
		return "the kernel would delete the interface's routes, which could cut this host off";
	if (has_ipv6_address(interface))
		return "the kernel would delete the interface's IPv6 addresses, which could cut this host off";
	if (has_static_neighbour(interface))
		return "the kernel would delete the interface's static ARP entries, which could cut this host off";
	return change_flags(interface, 0, 0) ? NULL : "that needs CAP_NET_ADMIN";
}

void interface_flap(const char *interface)
{
	const pid_t child = fork();
	sigset_t all;

	if (child < 0)
		complain("--flap down: %s", strerror(errno));
	if (child != 0)
		return;
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	setsid();
	closefrom(0); /* the parent opens its UDP ports again */
	change_flags(interface, 0, IFF_UP);
	sleep(DOWN_SECONDS);
	for (int i = 0; i < 60 && !change_flags(interface, IFF_UP, 0); i++)
		sleep(1);
	_exit(0);
}
