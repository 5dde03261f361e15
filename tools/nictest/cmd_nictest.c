/* SPDX-License-Identifier: Apache-2.0 */
/* `apus nictest`: its options, and the settings of each pass; see nictest.h. */
#include "tools/nictest/nictest.h"

#include <apus/log.h>

#include <string.h>
#include <sys/wait.h>

#include "tools/apus/commands.h"
#include "toolkit/common/terminal.h"
#include "tools/perf/perf.h"

#define EXIT_PROBLEMS 1

#define OPTION(name, argument, help, kind, field, min, max) \
	OPTION_ROW(name, argument, help, kind, 0, offsetof(struct nictest_values, field), min, max)

static const struct option options[] = {
	OPTION("sockets", "PEER",
	       "then test sockets too, with the address of the other host's kernel", OPTION_TEXT,
	       sockets, 0, 0),
	OPTION("flap", "wait|down",
	       "test recovery: wait while you pull the cable, or take the interface down for 2 s",
	       OPTION_TEXT, flap, 0, 0),
	OPTION("groups", "N",
	       "multicast groups to join; 0 for a network without multicast (default: 300)",
	       OPTION_NUMBER, groups, 0, NIC_GROUPS_MAX),
	OPTION("duration", "S", "of each measurement; 0 for none (default: 1)", OPTION_SECONDS,
	       duration_ns, 0, 0),
	OPTION("timeout", "S", "longest wait for the other host or a link (default: 30)",
	       OPTION_SECONDS, timeout_ns, 0, 0),
	OPTION("port", "N", "first of 1100 UDP ports for each transport (default: 5100)",
	       OPTION_NUMBER, port, 1024, UINT16_MAX - 2 * NIC_PORT_COUNT),
	OPTION("report", "FILE", "where to write the report (default: apus-nictest-TIME-PID.txt)",
	       OPTION_TEXT, report, 0, 0),
	OPTION("json", NULL, "one JSON object a line", OPTION_FLAG, json, 0, 0),
	CONFIG_OPTIONS(struct nictest_values),
};

/* The tag keeps the measuring participants apart from the applications of the domain. */
static const char *const own_settings[][2] = {
	{"participant.name", "apus nictest"},
	{"domain.tag", "apus nictest"},
	{"shm", "off"},
	{"multicast", "off"},
	{"peers.max_index", "119"},
	{"security.enclave", "none"},
	{"worker.mode", "driven"},
	{"rx.timestamps", "nic"},
};

static bool begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

/* Only what concerns the transport is taken from the user's settings, so the report holds no others. */
static bool is_kept(const char *name, bool is_sockets)
{
	if (begins(name, "dpdk.") || begins(name, "uring.") || strcmp(name, "transport") == 0 ||
	    strcmp(name, "interfaces") == 0 || strcmp(name, "worker.name") == 0 ||
	    strcmp(name, "worker.directory") == 0)
		return !is_sockets && !begins(name, "dpdk.second.");
	return begins(name, "socket.") || begins(name, "rx.") || strcmp(name, "domain") == 0 ||
	       strcmp(name, "transport.ipv6") == 0 || strcmp(name, "multicast.ttl") == 0;
}

static bool takes_down(const struct nictest *n)
{
	return n->values.flap && strcmp(n->values.flap, "down") == 0;
}

static int prepare(const struct nictest *n, const struct apus_config *given, const char *peer,
		   bool is_sockets, struct pass *pass)
{
	const struct apus_setting *s;
	const char *obstacle;
	char value[4096];
	int rc;

	pass->config = apus_config_create();
	if (!pass->config)
		return complain_failed("no memory");
	for (size_t i = 0; i < sizeof(own_settings) / sizeof(own_settings[0]); i++)
		apus_config_set(pass->config, own_settings[i][0], own_settings[i][1], NULL, 0);
	for (size_t i = 0; (s = apus_config_describe(i)); i++)
		if (is_kept(s->name, is_sockets) &&
		    apus_config_origin(given, s->name, NULL, 0) != APUS_ORIGIN_DEFAULT &&
		    apus_config_get(given, s->name, value, sizeof(value)) == 0)
			apus_config_set(pass->config, s->name, value, NULL, 0);
	apus_config_get(pass->config, "transport", pass->transport, sizeof(pass->transport));
	if (strcmp(pass->transport, "auto") == 0)
		strcpy(pass->transport, "socket");
	rc = interface_find(pass, peer);
	if (rc != EXIT_DONE)
		return rc;
	apus_config_set(pass->config, "peers", pass->peer, NULL, 0);
	obstacle = takes_down(n) ? interface_flap_obstacle(pass->interface) : NULL;
	return obstacle ? complain("--flap down: %s; use --flap wait", obstacle) : EXIT_DONE;
}

static void flap(void *user)
{
	const struct nictest *n = user;

	/* A route may have been added since the start. */
	if (takes_down(n) && !interface_flap_obstacle(n->pass->interface))
		interface_flap(n->pass->interface);
	else
		complain(
			"now pull the cable or shut the switch port, and restore it after two seconds");
}

static bool is_stopped(void *user)
{
	return session_stopped(&((struct nictest *)user)->session);
}

/* The other host may begin the second pass only when its first has timed out. */
static int run_pass(struct nictest *n, struct pass *pass, uint32_t idx)
{
	const struct nictest_values *v = &n->values;
	const struct nic_test_options o = {
		.peer = pass->peer,
		.interface = *pass->interface ? pass->interface : NULL,
		.port = (uint32_t)v->port + idx * NIC_PORT_COUNT,
		.group_count = (uint32_t)v->groups,
		.timeout_ns = v->timeout_ns * (n->counts[NIC_FAILED] ? 2 : 1),
		.visit = report_check,
		.flap = v->flap ? flap : NULL,
		.measure = v->duration_ns ? nictest_measure : NULL,
		.is_stopped = is_stopped,
		.user = n,
	};
	int rc;

	n->pass = pass;
	report_pass(n);
	note("waiting for `apus nictest` on %s", pass->peer);
	rc = nic_test_run(pass->config, &o);
	if (takes_down(n))
		wait(NULL);
	if (rc < 0)
		return EXIT_USAGE;
	if (!pass->has_measured)
		nictest_skip_measuring(n, n->session.stopped ? "interrupted"
					  : v->duration_ns   ? "needs the peer"
							     : "--duration is 0");
	return EXIT_DONE;
}

static int run_passes(struct nictest *n, const struct apus_config *given, struct pass passes[2])
{
	char second[1024] = "";
	int rc = run_pass(n, &passes[0], 0);

	if (rc != EXIT_DONE)
		return rc;
	if (apus_config_get(given, "dpdk.second.port", second, sizeof(second)) == 0 && *second)
		report_check(
			&(struct nic_check){"second", NIC_UNTESTED, second,
					    "run the test again with that device as dpdk.port"},
			n);
	if (n->values.sockets)
		return run_pass(n, &passes[1], 1);
	if (strcmp(passes[0].transport, "dpdk") == 0)
		report_check(
			&(struct nic_check){
				"sockets", NIC_UNTESTED, "only the port was tested",
				*passes[0].interface ? "add --sockets on both hosts"
						     : "bind the NIC to its kernel driver, and run the test without the dpdk settings"},
			n);
	return EXIT_DONE;
}

static int test(struct nictest *n, const struct apus_config *given, const char *peer)
{
	static struct pass passes[2];
	int rc = prepare(n, given, peer, false, &passes[0]);

	if (rc == EXIT_DONE && n->values.sockets)
		rc = prepare(n, given, n->values.sockets, true, &passes[1]);
	if (rc == EXIT_DONE)
		rc = report_open(n);
	if (rc == EXIT_DONE)
		rc = run_passes(n, given, passes);
	if (rc == EXIT_DONE)
		rc = report_close(n);
	apus_config_destroy(passes[0].config);
	apus_config_destroy(passes[1].config);
	return rc == EXIT_DONE && (n->counts[NIC_FAILED] || n->session.stopped) ? EXIT_PROBLEMS
										: rc;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct nictest n = {.values = {.groups = 300,
					      .port = 5100,
					      .duration_ns = NS_PER_SEC,
					      .timeout_ns = 30 * NS_PER_SEC}};
	struct apus_config *given = NULL;
	int words, rc;

	session_options_default(&n.values.session);
	rc = options_parse(command, argc, argv, &n.values, &words);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (words != 1)
		return complain("the other host's address is wanted: apus nictest %s",
				command->words);
	if (n.values.flap && !takes_down(&n) && strcmp(n.values.flap, "wait") != 0)
		return complain("--flap %s: wait or down is wanted", n.values.flap);
	if (n.values.timeout_ns > 3600 * NS_PER_SEC)
		return complain("--timeout: at most 3600 seconds");
	rc = session_catch_signals(&n.session);
	if (rc == EXIT_DONE)
		rc = session_configure(&n.values.session, NULL, &given);
	if (rc == EXIT_DONE)
		rc = test(&n, given, argv[0]);
	apus_config_destroy(given);
	return rc;
}

const struct command cmd_nictest = {
	"nictest",
	"PEER [OPTIONS]",
	"Test a network card between two hosts, and write a report.",
	"Run it on both hosts, each with the other's address: its dpdk.address, if it uses DPDK. It checks\n"
	"unicast, multicast, the MTU, checksums, every queue and the NIC's clock on the configured transport.\n"
	"It then measures latency and rate, which takes a core and fills the link for a few seconds.\n\n"
	"Only --flap down takes a link down. It refuses an interface that would lose routes or addresses.\n"
	"An AF_XDP port sets its interface up as in any application (XDP program, VLAN offload, dpdk.mtu),\n"
	"and many drivers pause their link for that.\n\n"
	"A check that could not be made is \"untested\". The exit code is 1 if a check failed on either host.\n"
	"Attach both reports to a bug; they contain addresses and the transport's settings.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
