/* SPDX-License-Identifier: Apache-2.0 */
/* See memif.h. */
#include "dataplane/io/dpdk/memif.h"

#include "dataplane/io/dpdk/log.h"
#include "dataplane/io/dpdk/port.h"

#include <apus/core.h>

#include <errno.h>
#include <poll.h>
#include <rte_alarm.h>
#include <rte_ethdev.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Between looks at the link; a handshake takes a few ms. */
#define LOOK_US 250000
/* How long opening waits for the first handshake, lest that be warned of. */
#define HANDSHAKE_MS 200
/* How long closing waits for a server that is held up; see end_knock(). */
#define GREETING_MS 2000
/* Of a socket's name, such that it fits an abstract address, too. */
#define NAME_BYTES 107

static bool has_argument(const struct apus_dpdk_settings *s, const char *key, const char *value)
{
	char given[16];

	apus_dpdk_argument(s->arguments, key, given, sizeof(given));
	return strcmp(given, value) == 0;
}

bool apus_dpdk_memif_is_client(const struct apus_dpdk_settings *s)
{
	return strncmp(s->device, "net_memif", 9) == 0 && !has_argument(s, "role=", "server") &&
	       !has_argument(s, "role=", "master");
}

static void socket_name(const struct apus_dpdk_settings *s, char name_out[NAME_BYTES])
{
	apus_dpdk_argument(s->arguments, "socket=", name_out, NAME_BYTES);
	if (!name_out[0])
		strcpy(name_out, "/run/memif.sock"); /* the driver's default */
}

void apus_dpdk_memif_list_fds(const struct apus_dpdk_settings *s, struct apus_dpdk_fds *fds)
{
	char name[NAME_BYTES];

	socket_name(s, name);
	apus_dpdk_fds_free(fds);
	*fds = apus_dpdk_fds_list();
	apus_dpdk_fds_keep_devices(fds, name);
}

/* What follows that name in a message: it looks like a file's in either case. */
static const char *name_note(const struct apus_dpdk_settings *s, const char *of_a_file)
{
	return has_argument(s, "socket-abstract=", "no") ? of_a_file
							 : " (an abstract name, not a file)";
}

/* A connection of our own to the server, which never blocks; or -errno. */
static int knock(const struct apus_dpdk_settings *s)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	char *name = to.sun_path + !has_argument(s, "socket-abstract=", "no");
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error;

	if (fd < 0)
		return -errno;
	socket_name(s, name);
	if (connect(fd, (struct sockaddr *)&to, (socklen_t)(name + strlen(name) - (char *)&to)) ==
	    0)
		return fd;
	error = errno;
	close(fd);
	return -error;
}

/* A server of DPDK 22.11 aborts if a connection ends before it has been greeted. */
static void end_knock(int fd)
{
	if (fd < 0)
		return;
	(void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, GREETING_MS);
	close(fd);
}

int apus_dpdk_memif_explain(const struct apus_dpdk_settings *s, char *why, size_t why_bytes)
{
	char name[NAME_BYTES];
	int fd = knock(s);

	socket_name(s, name);
	if (fd == -ECONNREFUSED || fd == -ENOENT) {
		snprintf(why, why_bytes, "%.63s: no memif server listens at %s%s; start it first",
			 s->device, name, name_note(s, ""));
		return APUS_ENODEV;
	}
	end_knock(fd);
	snprintf(why, why_bytes, "%.63s: cannot connect to %s: %s", s->device, name,
		 fd < 0 ? strerror(-fd) : apus_dpdk_eal_last_log());
	return fd == -EACCES ? APUS_EPERM : APUS_EIO;
}

bool apus_dpdk_memif_is_taken(const struct apus_dpdk_settings *s, char *why, size_t why_bytes)
{
	char name[NAME_BYTES];

	if (!strstr(apus_dpdk_eal_first_log(), strerror(EADDRINUSE)) ||
	    strncmp(s->device, "net_memif", 9) != 0)
		return false;
	socket_name(s, name);
	snprintf(why, why_bytes, "%.63s: another memif server listens at %s%s", s->device, name,
		 name_note(s, ", or has left that file behind (then remove it)"));
	return true;
}

/* Whether a server has greeted the knock of an earlier look, which is over then. */
static bool server_answers(struct apus_dp_port *port)
{
	char byte;
	ssize_t n = recv(port->knock_fd, &byte, 1, 0);

	if (n < 0 && errno == EAGAIN)
		return false;
	close(port->knock_fd);
	port->knock_fd = -1;
	return n > 0;
}

/* Knocks first: the driver's own connect() would block on a server that is stopped, with all claims taken. */
static void look(void *arg)
{
	struct apus_dp_port *port = arg;
	bool is_down = !apus_dpdk_device_is_up(&port->device);

	if (port->knock_fd < 0) {
		port->knock_fd = is_down ? knock(&port->settings) : -1;
	} else if (server_answers(port) && is_down) {
		apus_dpdk_port_take(port);
		apus_dpdk_eal_expect_refusal(true); /* the port has its own warning */
		(void)rte_eth_dev_stop(port->device.id);
		port->device.is_started = rte_eth_dev_start(port->device.id) == 0;
		apus_dpdk_eal_expect_refusal(false);
		apus_dpdk_port_give(port);
	}
	(void)rte_eal_alarm_set(LOOK_US, look, port);
}

void apus_dpdk_memif_watch(struct apus_dp_port *port)
{
	if (!apus_dpdk_memif_is_client(&port->settings))
		return;
	for (int i = 0; i < HANDSHAKE_MS && !apus_dpdk_device_is_up(&port->device); i++)
		usleep(1000);
	port->knock_fd = -1;
	(void)rte_eal_alarm_set(LOOK_US, look, port);
}

void apus_dpdk_memif_unwatch(struct apus_dp_port *port)
{
	if (!apus_dpdk_memif_is_client(&port->settings))
		return;
	/* This waits for a look that is under way, and also removes the alarm which that sets. */
	(void)rte_eal_alarm_cancel(look, port);
	/* The driver's connection may be waiting for its greeting, too; a later one is greeted after it. */
	if (port->knock_fd < 0 && !apus_dpdk_device_is_up(&port->device))
		port->knock_fd = knock(&port->settings);
	for (int i = 0; i < GREETING_MS && port->knock_fd == -EAGAIN; i++) {
		usleep(1000); /* the server's backlog is full */
		port->knock_fd = knock(&port->settings);
	}
	end_knock(port->knock_fd);
}

bool apus_dpdk_memif_warning(const struct apus_dp_port *port, char *text_out, size_t text_bytes)
{
	if (!apus_dpdk_memif_is_client(&port->settings) || apus_dpdk_device_is_up(&port->device))
		return false;
	snprintf(
		text_out, text_bytes,
		"%s has no link: its server is gone or does not accept it (fewer dpdk.queues?); trying again",
		port->device.name);
	return true;
}
