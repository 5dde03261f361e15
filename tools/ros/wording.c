/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ROS names in what a command says. The library and the shared parts of the commands know only DDS
 * names, so their messages are translated where they are printed.
 */
#include "tools/ros/ros.h"

#include <stdlib.h>
#include <string.h>

#include <apus/log.h>

#include "toolkit/common/terminal.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* A copy, because parsing the options changes argv. */
static char *command_line;

static bool strip(char *word, const char *prefix, const char *suffix)
{
	const size_t bytes = strlen(word), tail = strlen(suffix);

	if (bytes <= strlen(prefix) + tail || strncmp(word, prefix, strlen(prefix)) != 0 ||
	    strcmp(word + bytes - tail, suffix) != 0)
		return false;
	word[bytes - tail] = '\0';
	return true;
}

/* Letters, slashes and double colons. */
static size_t name_length(const char *text)
{
	size_t bytes = strspn(text, LETTERS "/");

	while (bytes > 0 && strncmp(text + bytes, "::", 2) == 0)
		bytes += 2 + strspn(text + bytes + 2, LETTERS "/");
	return bytes;
}

/* What the user has typed, such as the path rt/run.mcap, stays as it is. */
static bool is_typed(const char *word)
{
	for (const char *at = command_line; (at = strstr(at, word)); at++)
		if (!strchr(LETTERS "/", at[-1]) && name_length(at) == strlen(word))
			return true;
	return false;
}

static void print_name(FILE *to, char *word)
{
	char type[APUS_ROS_NAME_BYTES];
	const char *name = word;

	if (is_typed(word)) {
		fputs(word, to);
		return;
	}
	if (strstr(word, "::dds_::"))
		name = apus_ros_type_name(word, type);
	else if (strip(word, "rt/", "") || strip(word, "rq/", "Request") ||
		 strip(word, "rr/", "Reply"))
		name = word + 2;
	fputs(name, to);
}

static void print_translated(FILE *to, const char *text)
{
	while (*text) {
		size_t bytes = name_length(text);
		char word[APUS_ROS_NAME_BYTES];

		if (bytes > 0 && bytes < sizeof(word)) {
			snprintf(word, sizeof(word), "%.*s", (int)bytes, text);
			print_name(to, word);
		} else {
			bytes = bytes ? bytes : strcspn(text, LETTERS "/");
			fwrite(text, 1, bytes, to);
		}
		text += bytes;
	}
}

/* The library's own format. */
static void print_log(void *, enum apus_log_level level, const char *message)
{
	flockfile(stderr);
	fprintf(stderr, "apus: %s: ", level == APUS_LOG_ERROR ? "error" : "warning");
	print_translated(stderr, message);
	fputc('\n', stderr);
	funlockfile(stderr);
}

void ros_use_names(int argc, char *const *argv)
{
	size_t bytes;
	FILE *line = open_memstream(&command_line, &bytes);

	if (!line)
		return;
	for (int i = 0; i < argc; i++)
		fprintf(line, " %s", argv[i]);
	if (fclose(line) != 0 || !command_line)
		return;
	terminal_set_wording(print_translated);
	apus_set_log_handler(print_log, NULL, APUS_LOG_WARNING);
}
