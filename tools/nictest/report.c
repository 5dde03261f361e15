/* SPDX-License-Identifier: Apache-2.0 */
/* What `apus nictest` prints, and its report; see nictest.h. */
#include "tools/nictest/nictest.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "tools/apus/host_check.h"
#include "toolkit/common/terminal.h"
#include "toolkit/json/emit.h"

static const struct {
	const char *word;
	enum ink ink;
} results[] = {
	[NIC_PASSED] = {"passed", INK_GOOD},    [NIC_FAILED] = {"failed", INK_BAD},
	[NIC_UNTESTED] = {"untested", INK_DIM}, [NIC_WARNING] = {"warning", INK_BAD},
	[NIC_DETAIL] = {"", INK_NONE},
};

int report_open(struct nictest *n)
{
	static char name[64];
	const bool is_named = n->values.report != NULL;
	struct utsname host = {0};
	char date[32];

	strftime(date, sizeof(date), "%Y%m%d-%H%M%S", gmtime(&(time_t){time(NULL)}));
	snprintf(name, sizeof(name), "apus-nictest-%s-%d.txt", date, (int)getpid());
	if (!is_named)
		n->values.report = name;
	n->report = fopen(n->values.report, is_named ? "we" : "wxe");
	if (!n->report)
		return complain_failed("%s: %s; name another file with --report", n->values.report,
				       strerror(errno));
	setvbuf(n->report, NULL, _IOLBF, 0); /* a driver may crash the process */
	uname(&host);
	fprintf(n->report,
		"apus nictest, Apus %s, %s UTC\nLinux %s on %s, %ld cores\n\nhost tuning\n",
		apus_version(), date, host.release, host.machine, sysconf(_SC_NPROCESSORS_ONLN));
	(void)host_check(n->report, "", false, false);
	return EXIT_DONE;
}

static void print_heading(FILE *to, const struct pass *pass)
{
	fprintf(to, "%s%s%s%s, with %s%s\n", ink(to, INK_STRONG), pass->transport,
		*pass->interface ? " on " : "", pass->interface, pass->peer, ink(to, INK_NONE));
	fflush(to);
}

void report_pass(struct nictest *n)
{
	const struct apus_setting *s;
	char value[4096];

	if (!n->values.json)
		print_heading(stdout, n->pass);
	fputc('\n', n->report);
	print_heading(n->report, n->pass);
	interface_describe(n->pass, n->report);
	for (size_t i = 0; (s = apus_config_describe(i)); i++)
		if (apus_config_origin(n->pass->config, s->name, NULL, 0) != APUS_ORIGIN_DEFAULT &&
		    apus_config_get(n->pass->config, s->name, value, sizeof(value)) == 0)
			fprintf(n->report, "  %s = %s\n", s->name, value);
}

static void print_check(FILE *to, const struct nic_check *c)
{
	fprintf(to, "%s%-8s%s  %-9s  %s\n", ink(to, results[c->result].ink),
		results[c->result].word, ink(to, INK_NONE), c->name, c->text);
	if (c->fix)
		fprintf(to, "%21s%s: %s\n", "", c->result == NIC_UNTESTED ? "to test" : "fix",
			c->fix);
}

void report_check(const struct nic_check *check, void *nictest)
{
	struct nictest *n = nictest;

	n->counts[check->result]++;
	print_check(n->report, check);
	if (check->result == NIC_DETAIL)
		return;
	if (n->values.json) {
		emit_begin(stdout);
		emit_text("event", "check");
		emit_text("transport", n->pass->transport);
		emit_text("name", check->name);
		emit_text("result", results[check->result].word);
		emit_text("text", check->text);
		emit_text("fix", check->fix);
		emit_end();
	} else {
		print_check(stdout, check);
	}
	fflush(stdout);
}

/* The checks have covered peers and multicast. */
static void write_finding(const struct apus_finding *f, void *nictest)
{
	char text[1200];

	snprintf(text, sizeof(text), "%s: %s", f->subject, f->text);
	if (strcmp(f->area, "socket") == 0 || strcmp(f->area, "interface") == 0)
		report_check(
			&(struct nic_check){f->area,
					    f->fix && *f->area == 's' ? NIC_WARNING : NIC_DETAIL,
					    text, f->fix},
			nictest);
}

static void write_counter(const struct apus_stat *stat, void *nictest)
{
	char text[128];

	snprintf(text, sizeof(text), "%s %" PRIu64, stat->name, stat->value);
	if (stat->value && strncmp(stat->name, "queue.", 6) == 0)
		report_check(&(struct nic_check){"counter", NIC_DETAIL, text}, nictest);
}

void report_participant(struct nictest *n)
{
	apus_participant_diagnose(n->session.participant, 0, write_finding, n);
	apus_visit_stats(n->session.participant, write_counter, n);
}

int report_close(struct nictest *n)
{
	const unsigned passed = n->counts[NIC_PASSED], failed = n->counts[NIC_FAILED],
		       untested = n->counts[NIC_UNTESTED];
	bool is_lost;

	fprintf(n->report, "\n%u passed, %u failed, %u untested\n", passed, failed, untested);
	is_lost = ferror(n->report);
	if (fclose(n->report) != 0 || is_lost)
		return complain_failed("cannot write %s; name another file with --report",
				       n->values.report);
	if (n->values.json) {
		emit_begin(stdout);
		emit_text("event", "summary");
		emit_uint("passed", passed);
		emit_uint("failed", failed);
		emit_uint("untested", untested);
		emit_text("report", n->values.report);
		emit_end();
	} else {
		printf("%u passed, %u failed, %u untested. The report is in %s\n", passed, failed,
		       untested, n->values.report);
	}
	return EXIT_DONE;
}
