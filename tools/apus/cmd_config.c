/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus config`: every setting with its present value, default, range, unit and meaning. The text form
 * is itself a file of settings: save it, edit it, give it to --config.
 */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <apus/profile.h>

#include "tools/apus/commands.h"
#include "toolkit/json/emit.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define VALUE_BYTES_MAX 8192

struct values {
	struct session_options session;
	bool json, changed;
};

/* One setting as it is listed. */
struct entry {
	const struct apus_setting *setting;
	char value[VALUE_BYTES_MAX];
	bool is_undeclared;
	int origin;       /* enum apus_config_origin */
	char place[4200]; /* "default", "command line", FILE:LINE or a variable */
};

static const struct option options[] = {
	CONFIG_OPTIONS(struct values),
	{"json", NULL, "one JSON object a line", OPTION_FLAG, 0, offsetof(struct values, json), 0,
	 0},
	{"changed", NULL, "only the settings that are not left at their default", OPTION_FLAG, 0,
	 offsetof(struct values, changed), 0, 0},
};

/* In quotes where a settings file would otherwise read something else. */
static void print_value(const char *value)
{
	if (!*value ||
	    (!strchr(value, '#') && !strchr("\"' ", *value) && value[strlen(value) - 1] != ' ')) {
		fputs(value, stdout);
		return;
	}
	putchar('"');
	for (; *value; value++)
		printf(*value == '"' ? "\"%c" : "%c", *value);
	putchar('"');
}

static void print_text(const struct entry *e)
{
	const struct apus_setting *s = e->setting;
	bool is_set = e->origin != APUS_ORIGIN_DEFAULT;
	/* A unit of "duration" says what the values look like; the others are units. */
	bool unit = *s->unit && strcmp(s->unit, "duration") != 0;

	printf("%s# %s%s\n%s# default %s%s; %s%s%s%s\n", ink(stdout, INK_DIM), s->help,
	       ink(stdout, INK_NONE), ink(stdout, INK_DIM),
	       e->is_undeclared ? "auto (follows use), or with memory.growth = off " : "",
	       *s->default_value ? s->default_value : "empty", s->range, unit ? " " : "",
	       unit ? s->unit : "", ink(stdout, INK_NONE));
	if (is_set)
		printf("# set by %.*s\n", (int)strcspn(e->place, "\r\n"), e->place);
	/* Setting a default is a choice: it declares a size, or overrides a variable of ROS. */
	printf("%s%s%s = ", ink(stdout, is_set ? INK_GOOD : INK_STRONG), is_set ? "" : "#",
	       s->name);
	print_value(e->is_undeclared ? "auto" : e->value);
	printf("%s\n\n", ink(stdout, INK_NONE));
}

static void print_json(const struct entry *e)
{
	const struct apus_setting *s = e->setting;

	emit_begin(stdout);
	emit_text("name", s->name);
	emit_text("value", e->value);
	emit_text("default", s->default_value);
	emit_text("range", s->range);
	emit_text("unit", s->unit);
	emit_text("help", s->help);
	emit_text("origin", e->place);
	emit_bool("undeclared", e->is_undeclared);
	emit_end();
}

static int print_all(const struct apus_config *config, const struct values *v)
{
	struct entry e;

	for (size_t i = 0; (e.setting = apus_config_describe(i)) != NULL; i++) {
		if (apus_config_get(config, e.setting->name, e.value, sizeof(e.value)) != 0)
			return complain_failed("%s is too long to print", e.setting->name);
		e.is_undeclared = apus_config_is_undeclared(config, e.setting->name) == 1;
		e.origin = apus_config_origin(config, e.setting->name, e.place, sizeof(e.place));
		if (!*e.place)
			strcpy(e.place, e.origin == APUS_ORIGIN_CALL ? "command line" : "default");
		if (v->changed && e.origin == APUS_ORIGIN_DEFAULT)
			continue;
		if (!v->json)
			print_text(&e);
		else
			print_json(&e);
	}
	if (!v->json)
		fputs(apus_profiles_text(apus_config_profiles(config)), stdout);
	return EXIT_DONE;
}

static int run(const struct command *command, int argc, char **argv)
{
	static struct values values;
	struct apus_config *config;
	int word_count, rc;

	session_options_default(&values.session);
	rc = options_parse(command, argc, argv, &values, &word_count);
	if (rc != EXIT_DONE)
		return rc < 0 ? EXIT_DONE : rc;
	if (word_count > 0)
		return complain(
			"%s: `apus config` takes no further word; name a file with --config",
			argv[0]);
	rc = session_configure(&values.session, NULL, &config);
	if (rc != EXIT_DONE)
		return rc;
	rc = print_all(config, &values);
	apus_config_destroy(config);
	return rc;
}

const struct command cmd_config = {
	"config",
	"[--config FILE] [--set NAME=VALUE]... [--changed] [--json]",
	"List every setting with its value, origin, default, range and meaning.",
	"The listing is a file of settings: save it, edit it, name it by --config or APUS_CONFIG.\n"
	"A default is shown as a comment. Remove the # in front of a setting to change it.\n"
	"A limit that is shown as auto follows use. A number declares it, and it no longer grows.\n"
	"With --config its names and ranges are checked, and the values an application gets are shown.\n"
	"A participant checks for conflicts between settings when it starts.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
