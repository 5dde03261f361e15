/* SPDX-License-Identifier: Apache-2.0 */
/* `apus doctor`: prints what the library finds out about the network, then the host's tuning. */
#include <apus/diagnose.h>

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "tools/apus/commands.h"
#include "tools/apus/host_check.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"
#include "tools/observe/findings.h"

/* JSON may need six bytes for each byte of a finding's text. */
#define EXIT_PROBLEMS 1

struct values {
	struct session_options session;
	int64_t wait_ns;
	bool json;
	const char *area; /* of the last finding */
};

static void print_json(const struct apus_finding *finding, void *)
{
	emit_begin(stdout);
	emit_text("event", "finding");
	emit_bool("ok", !finding->fix);
	emit_text("area", finding->area);
	emit_text("subject", finding->subject);
	emit_text("text", finding->text);
	emit_text("fix", finding->fix);
	emit_end();
}

/* A peer's name must not control the terminal. Returns the number of characters printed. */
static int print_ascii(const char *text)
{
	int count = 0;

	for (; text[count]; count++)
		putchar(isascii(text[count]) && isprint(text[count]) ? text[count] : '?');
	return count;
}

static void print_heading(const char *title)
{
	printf("%s%s%s\n", ink(stdout, INK_STRONG), title, ink(stdout, INK_NONE));
}

static void print_text(const struct apus_finding *finding, void *user)
{
	struct values *v = user;
	int width;

	if (!v->area || strcmp(v->area, finding->area) != 0)
		print_heading(finding->area);
	v->area = finding->area;
	printf("%s%-7s%s  ", ink(stdout, finding->fix ? INK_BAD : INK_GOOD),
	       finding->fix ? "problem" : "ok", ink(stdout, INK_NONE));
	width = print_ascii(finding->subject);
	printf("%*s  ", width < 22 ? 22 - width : 0, "");
	print_ascii(finding->text);
	putchar('\n');
	if (finding->fix)
		printf("         fix: %s\n", finding->fix);
}

static void check_running(finding_fn *print, struct values *v)
{
	struct subject *all = NULL;
	struct survey_scope scope;

	if (survey_scope_init(&scope, NULL, 0) == EXIT_DONE)
		survey_take(&scope, &all);
	for (const struct subject *s = all; s; s = s->next)
		find_drops(s, print, v);
	survey_free(all);
	find_shared_cores(print, v);
	find_kernel_drops(print, v);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct values v = {.wait_ns = 3500000000}; /* longer than the default announce.period */
	struct session session;
	int word_count, rc;

	session_options_default(&v.session);
	v.session.see_all = true;
	rc = options_parse(command, argc, argv, &v, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (word_count > 0)
		return complain("%s: `apus doctor` takes no further word", argv[0]);
	rc = session_open(&session, &v.session, "apus doctor");
	if (rc != EXIT_DONE)
		return rc;
	rc = apus_participant_diagnose(session.participant, v.wait_ns,
				       v.json ? print_json : print_text, &v);
	if (rc >= 0)
		check_running(v.json ? print_json : print_text, &v);
	session_close(&session);
	if (rc < 0)
		return complain("--wait: %s", apus_strerror(rc));
	if (!v.json)
		print_heading("host tuning, for low latency only");
	(void)host_check(stdout, "", v.json, false);
	return rc > 0 ? EXIT_PROBLEMS : EXIT_DONE;
}

static const struct option options[] = {
	CONFIG_OPTIONS(struct values),
	{"wait", "S", "listen for S seconds (default 3.5)", OPTION_SECONDS, 0,
	 offsetof(struct values, wait_ns), 0, 0},
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json), 0,
	 0},
};

const struct command cmd_doctor = {
	"doctor",
	"[--domain N] [--wait S] [--json]",
	"Check the network and the host, and say how to fix each problem.",
	"Joins the domain with the given settings. Shows the interfaces and why each is used, the socket\n"
	"buffers, whether multicast works, each peer's addresses and which answered, whether shared memory\n"
	"is possible, and the host's tuning. Changes nothing. Run it as the user of your application.\n"
	"Of running processes, it shows receive buffers that overflowed, and workers that share a core.\n"
	"Of the kernel, it shows rp_filter and the memory for IP fragments, which can drop a feed. The exit\n"
	"code is 1 if there is a problem; running processes, the kernel and the host's tuning do not count.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
