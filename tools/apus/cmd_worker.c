/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus worker`: the process that owns the queues of the network for applications with `transport = worker`. It says
 * what it could not have (a core, a priority), and whom it serves. With --check it starts nothing and says what of this
 * host will cost latency (tools/apus/host_check.h).
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <apus/relay.h>

#include "tools/apus/commands.h"
#include "tools/apus/host_check.h"
#include "toolkit/json/emit.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

/* How soon a signal is noticed. */
#define TURN_NS INT64_C(200000000)

struct values {
	struct session_options session;
	const char *root;
	bool check;
	bool json;
};

static const char *const event_words[] = {
	[APUS_RELAY_THREAD] = "thread",     [APUS_RELAY_ATTACHED] = "attached",
	[APUS_RELAY_DETACHED] = "detached", [APUS_RELAY_REFUSED] = "refused",
	[APUS_RELAY_NETWORK] = "network",
};

static void print_json(const struct apus_relay_event *e)
{
	emit_begin(stdout);
	emit_text("event", event_words[e->kind]);
	emit_uint("pid", e->pid);
	emit_uint("port", e->port);
	emit_uint("thread", e->thread);
	emit_text("text", e->text);
	emit_end();
}

static void print_text(const struct apus_relay_event *e)
{
	static const enum ink inks[] = {
		[APUS_RELAY_THREAD] = INK_DIM,     [APUS_RELAY_ATTACHED] = INK_GOOD,
		[APUS_RELAY_DETACHED] = INK_NONE,  [APUS_RELAY_REFUSED] = INK_BAD,
		[APUS_RELAY_NETWORK] = INK_STRONG,
	};

	printf("%s%-8s%s", ink(stdout, inks[e->kind]), event_words[e->kind], ink(stdout, INK_NONE));
	if (e->kind == APUS_RELAY_THREAD)
		printf("  %u", e->thread);
	if (e->pid)
		printf("  pid %u", e->pid);
	if (e->port)
		printf("  port %u", e->port);
	printf("%s%s\n", *e->text ? "  " : "", e->text);
}

static void on_event(const struct apus_relay_event *e, void *user)
{
	const struct values *v = user;

	if (v->json)
		print_json(e);
	else
		print_text(e);
}

static void print_stat(const struct apus_stat *stat, void *user)
{
	const struct values *v = user;

	if (v->json)
		emit_uint(stat->name, stat->value);
	else if (stat->value)
		printf("  %s %" PRIu64, stat->name, stat->value);
}

static void print_end(struct apus_relay *relay, struct values *v)
{
	if (v->json) {
		emit_begin(stdout);
		emit_text("event", "end");
	} else {
		fputs("end     ", stdout);
	}
	apus_relay_visit(relay, print_stat, v);
	if (v->json)
		emit_end();
	else
		putchar('\n');
}

static void print_ready(const struct apus_config *config, const struct values *v)
{
	char name[64] = "", transport[32] = "";

	(void)apus_config_get(config, "worker.name", name, sizeof(name));
	(void)apus_config_get(config, "transport", transport, sizeof(transport));
	if (!v->json) {
		printf("%sready%s     pid %d  worker.name = %s, transport %s\n",
		       ink(stdout, INK_STRONG), ink(stdout, INK_NONE), (int)getpid(), name,
		       transport);
		return;
	}
	emit_begin(stdout);
	emit_text("event", "ready");
	emit_int("pid", getpid());
	emit_text("name", name);
	emit_text("transport", transport);
	emit_end();
}

static int serve(const struct apus_config *config, struct values *v)
{
	struct session signals = {.signal_fd = -1};
	struct apus_relay *relay;
	char why[256] = "";
	int rc = session_catch_signals(&signals);

	if (rc != EXIT_DONE)
		return rc;
	rc = apus_relay_create(config, &relay, why, sizeof(why));
	if (rc != 0) {
		session_close(&signals);
		return rc == APUS_EINVAL ? complain("%s", why) : complain_failed("%s", why);
	}
	host_check(stdout, v->root, v->json, !v->json);
	print_ready(config, v);
	while (!session_stopped(&signals)) {
		fflush(stdout);
		apus_relay_poll(relay, TURN_NS, on_event, v);
	}
	print_end(relay, v);
	apus_relay_destroy(relay);
	session_close(&signals);
	return EXIT_DONE;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct values v = {.root = ""};
	struct apus_config *config;
	int words, rc;

	session_options_default(&v.session);
	v.session.section = APUS_CONFIG_WORKER;
	rc = options_parse(command, argc, argv, &v, &words);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (words > 0)
		return complain("%s: no word is expected here", argv[0]);
	if (v.check && (v.session.config_path || v.session.settings.count))
		return complain(
			"--check looks at the host, not at settings: --config and --set have no effect");
	if (v.check)
		return host_check(stdout, v.root, v.json, false);
	rc = session_configure(&v.session, NULL, &config);
	if (rc != EXIT_DONE)
		return rc;
	rc = serve(config, &v);
	apus_config_destroy(config);
	return rc;
}

static const struct option options[] = {
	SETTING_OPTIONS(struct values),
	{"check", NULL, "only list host settings that cost latency, with their fixes", OPTION_FLAG,
	 0, offsetof(struct values, check), 0, 0},
	{"root", "PATH", "where --check looks for /proc and /sys (default: /)", OPTION_TEXT, 0,
	 offsetof(struct values, root), 0, 0},
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json), 0,
	 0},
};

const struct command cmd_worker = {
	"worker",
	"[--config FILE] [--set NAME=VALUE] [--json] | --check [--json]",
	"Run the I/O daemon for applications with transport = worker.",
	"The daemon sends and receives for its applications, and runs until a signal. Its settings:\n"
	"  its socket    worker.name, worker.directory\n"
	"  the network   interfaces, transport, transport.ipv6, rx.buffers, dpdk.port and other dpdk.*\n"
	"  limits        worker.applications, worker.queues, worker.ring_bytes, worker.burst\n"
	"  threads       worker.count, worker.cores, worker.priority, worker.idle\n"
	"  counters      stats.file, for `apus stats`; they are also printed at the end\n"
	"In a settings file, lines after [worker] apply only to the daemon, and lines after [application]\n"
	"only to applications. Each application has its own UDP ports until it ends. If the daemon dies,\n"
	"its applications wait for the next one of that name. See docs/operate/transports.md.\n"
	"--check exits with 0 if it finds nothing, 1 if it finds a problem, 2 if it cannot read the host.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
