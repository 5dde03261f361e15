/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus filter`: checks a filter expression, and evaluates it over samples given as JSON, without any
 * domain: what it answers is what a reader with that filter would do.
 */
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <apus/log.h>

#include "tools/apus/commands.h"
#include "toolkit/json/json.h"
#include "toolkit/common/endpoint.h"
#include "tools/apus/lines.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"

#define REASON_BYTES 512

struct values {
	struct session_options session;
	struct type_choice type;
	struct option_list parameters;
	bool check, cdr;
};

static const struct option options[] = {
	{"type", "NAME", "type of the samples (default ShapeType)", OPTION_TEXT, 0,
	 offsetof(struct values, type.name), 0, 0},
	{"idl", "FILE", "IDL file that declares the type", OPTION_TEXT, 0,
	 offsetof(struct values, type.idl), 0, 0},
	ENDPOINT_INCLUDE_OPTION(offsetof(struct values, type)),
	{"param", "V", "value of %0, then of %1 …", OPTION_LIST, 0,
	 offsetof(struct values, parameters), 0, 0},
	{"check", NULL, "print what the expression compiles to, read no samples", OPTION_FLAG, 0,
	 offsetof(struct values, check), 0, 0},
	{"cdr", NULL, "samples are CDR in hex, encapsulation header first", OPTION_FLAG, 0,
	 offsetof(struct values, cdr), 0, 0},
	SETTING_OPTIONS(struct values),
};

/* Working memory for one sample at a time. */
struct room {
	void *sample;
	struct buffer arena, payload;
};

static int digit_of(char c)
{
	const char *digits = "0123456789abcdef", *at;

	c = c >= 'A' && c <= 'F' ? (char)(c - 'A' + 'a') : c;
	at = c ? strchr(digits, c) : NULL;
	return at ? (int)(at - digits) : -1;
}

/* Reads a line of hex, spaces allowed between bytes. Returns the bytes, or -1. */
static int read_hex(const char *line, uint8_t *out)
{
	int bytes = 0;

	for (const char *c = line; *c; c++) {
		int high = digit_of(*c), low;

		if (*c == ' ' || *c == '\t' || *c == '\r')
			continue;
		low = high < 0 ? -1 : digit_of(c[1]);
		if (low < 0)
			return -1;
		out[bytes++] = (uint8_t)(high << 4 | low);
		c++;
	}
	return bytes;
}

static int judge(const struct apus_filter *filter, const void *payload, int bytes, uint64_t number)
{
	int verdict = apus_filter_match(filter, payload, (size_t)bytes);

	if (verdict < 0)
		return complain_failed("stdin, line %" PRIu64 ": %s", number,
				       apus_strerror(verdict));
	puts(verdict ? "true" : "false");
	return EXIT_DONE;
}

static int evaluate_hex(const struct apus_filter *filter, struct room *room, const char *line,
			uint64_t number)
{
	int bytes;

	if (!buffer_reserve(&room->payload, strlen(line) / 2))
		return complain_failed("no memory");
	bytes = read_hex(line, room->payload.at);
	if (bytes < 0)
		return complain("stdin, line %" PRIu64 ": not hex", number);
	return judge(filter, room->payload.at, bytes, number);
}

static int evaluate(const struct apus_type *type, const struct apus_filter *filter,
		    struct room *room, const char *line, uint64_t number)
{
	char reason[REASON_BYTES];
	int bytes;

	if (json_to_sample_growing(type, line, false, room->sample, &room->arena, reason,
				   sizeof(reason)) < 0)
		return complain("stdin, line %" PRIu64 ": %s", number, reason);
	do
		bytes = apus_type_encode(type, room->sample, APUS_XCDR1, false, room->payload.at,
					 room->payload.bytes);
	while (bytes == APUS_ELIMIT && buffer_grow(&room->payload));
	if (bytes < 0)
		return complain("stdin, line %" PRIu64 ": %s", number, apus_strerror(bytes));
	return judge(filter, room->payload.at, bytes, number);
}

static int evaluate_lines(const struct apus_type *type, const struct apus_filter *filter,
			  struct room *room, bool cdr)
{
	struct session none = {.signal_fd = -1}; /* no domain is joined; signals end the program */
	struct lines lines = {.fd = STDIN_FILENO};
	enum lines_result got;
	char *line;
	int rc = EXIT_DONE;

	while (rc == EXIT_DONE && (got = lines_next(&lines, &none, &line)) != LINES_END)
		rc = got != LINES_LINE ? EXIT_USAGE
		     : cdr             ? evaluate_hex(filter, room, line, lines.number)
				       : evaluate(type, filter, room, line, lines.number);
	lines_fini(&lines);
	return rc;
}

static int evaluate_all(const struct apus_type *type, const struct apus_filter *filter, bool cdr)
{
	struct room room = {.sample = calloc(1, type->size_bytes)};
	int rc;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (room.sample && buffer_grow(&room.payload))
		rc = evaluate_lines(type, filter, &room, cdr);
	else
		rc = complain_failed("no memory");
	free(room.sample);
	free(room.arena.at);
	free(room.payload.at);
	return rc;
}

/* Prints the program of an expression that compiles. */
static int describe(const struct apus_config *config, const struct apus_type *type,
		    const char *expression, const struct values *values)
{
	static char text[1 << 20];
	int rc = apus_filter_describe_with(config, type, expression, values->parameters.items,
					   values->parameters.count, text, sizeof(text), NULL);

	if (rc != 0)
		return complain_failed("cannot describe the filter: %s", apus_strerror(rc));
	fputs(text, stdout);
	return EXIT_DONE;
}

static int compile_and_run(const struct apus_config *config, const char *expression,
			   const struct values *values)
{
	const struct apus_type *type = endpoint_type(&values->type, false);
	struct apus_filter_error error;
	struct apus_filter *filter;
	int rc;

	if (!type)
		return EXIT_USAGE;
	rc = apus_filter_open_with(config, type, expression, values->parameters.items,
				   values->parameters.count, &filter, &error);
	if (rc == APUS_EFILTER)
		return endpoint_complain_filter(expression, &error);
	if (rc != 0)
		return complain_failed("cannot compile the filter: %s", apus_last_error(rc));
	rc = values->check ? describe(config, type, expression, values)
			   : evaluate_all(type, filter, values->cdr);
	apus_filter_close(filter);
	return rc;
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
	if (word_count != 1)
		return complain("one expression is wanted, as one word; %d words given",
				word_count);
	rc = session_configure(&values.session, NULL, &config);
	if (rc != EXIT_DONE)
		return rc;
	rc = compile_and_run(config, argv[0], &values);
	apus_config_destroy(config);
	return rc;
}

const struct command cmd_filter = {
	"filter",
	"EXPR [--idl FILE] [--type NAME] [--param V]... [--check] [--cdr] [--set NAME=VALUE]...",
	"Check a filter expression, and tell which samples it lets through.",
	"Samples are read as one JSON object a line on stdin, or with --cdr as hex; each is answered by\n"
	"true or false. With --check the fields, tests, cost and index term are printed instead.\n"
	"The filter.* settings limit the expression as they do for a reader.\n",
	options,
	sizeof(options) / sizeof(options[0]),
	run,
};
