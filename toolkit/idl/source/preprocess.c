/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Preprocessing; see preprocess.h.
 *
 * `idlc -E` expands macros and conditions. It does not read the user's files but copies of them,
 * each with `#pragma once` as an extra first line: the IDL of ROS 2 has no include guards. A copy
 * also has no byte order mark, which would hide a directive, and no comments, which `idlc -E` moves
 * to other lines. Line markers and messages are mapped back to the user's files.
 *
 * `idlc -E` exits with 0 whatever went wrong, so only its messages tell of an error.
 */
#include "toolkit/idl/source/preprocess.h"
#include "base/shared/encoding.h"

#include "toolkit/idl/names.h"
#include "toolkit/idl/source/comments.h"
#include "toolkit/idl/source/idlc.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct copy {
	const char *path; /* the user's file, as messages name it */
	const char *copy_path;
	const char *included_as; /* by the main file; NULL if it does not include this file */
	dev_t device;
	ino_t inode;
	bool once;
	bool listed; /* among the includes of the main file */
	struct copy *next;
};

struct stage {
	const struct idl_input *input;
	const char *directory;
	struct copy *first, *last; /* the first is the main file */
	uint32_t count;
	const struct copy *current; /* while tokens are read */
	struct idl_include **next_include;
};

/* ---- copying ---- */

static struct copy *copy_of(struct stage *s, const char *path, const struct stat *file, bool once)
{
	struct copy *c;

	for (c = s->first; c; c = c->next)
		if (c->device == file->st_dev && c->inode == file->st_ino && c->once == once)
			return c;
	c = idl_zalloc(sizeof(*c));
	*c = (struct copy){.path = path,
			   .copy_path = idl_printf("%s/apus-%u.idl", s->directory, s->count++),
			   .device = file->st_dev,
			   .inode = file->st_ino,
			   .once = once};
	*(s->last ? &s->last->next : &s->first) = c;
	s->last = c;
	return c;
}

/* The directory of a path with its "/"; empty for a bare name. */
static const char *directory_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return idl_printf("%.*s", slash ? (int)(slash + 1 - path) : 0, path);
}

/* Looks beside the including file, in the -I directories, and in the working directory. */
static struct copy *find_include(struct stage *s, const struct copy *from, const char *name,
				 bool once)
{
	const uint32_t dirs = s->input->include_dir_count;
	struct stat file;

	for (uint32_t i = name[0] == '/' ? dirs + 1 : 0; i <= dirs + 1; i++) {
		const char *path = name;

		if (i == 0)
			path = idl_printf("%s%s", directory_of(from->path), name);
		else if (i <= dirs)
			path = idl_printf("%s/%s", s->input->include_dirs[i - 1], name);
		if (stat(path, &file) == 0 && S_ISREG(file.st_mode))
			return copy_of(s, path, &file, once);
	}
	return NULL;
}

/* The file that a line includes; NULL for other lines. */
static const char *included_name(const char *line)
{
	char *name;

	line += strspn(line, " \t");
	if (*line != '#')
		return NULL;
	line += 1 + strspn(line + 1, " \t");
	if (strncmp(line, "include", strlen("include")) != 0)
		return NULL;
	line += strlen("include");
	line += strspn(line, " \t");
	if (*line != '"' && *line != '<')
		return NULL;
	name = idl_printf("%.*s", (int)strcspn(line + 1, "\">"), line + 1);
	for (char *at = name; (at = strchr(at, '\\'));)
		*at = '/';
	return name;
}

static int brace_balance(const char *line)
{
	int balance = 0;

	while (*line) {
		balance += (*line == '{') - (*line == '}');
		line = *line == '"' || *line == '\'' ? idl_skip_literal(line) : line + 1;
	}
	return balance;
}

static bool is_vendor_pragma(const char *line)
{
	char name[8];

	return sscanf(line, " # pragma %7s", name) == 1 && strcmp(name, "once") != 0;
}

/* `idlc -E` moves a pragma to another line, so it travels as @"pragma …". `*rest` has the lines that
 * may continue it. */
static void copy_pragma(const char *line, char **rest, FILE *out)
{
	uint32_t lines = 0;

	fputs("@\"", out);
	for (char last = '\0'; line; line = last == '\\' ? strsep(rest, "\n") : NULL, lines++)
		for (last = '\0'; *line && *line != '\r'; last = *line++)
			fputc(strchr("#\"\\", *line) ? ' ' : *line, out);
	fputc('"', out);
	while (lines-- > 0)
		fputc('\n', out);
}

/* An include that is not found stays: a condition may leave it out, else idlc reports it. */
static void copy_lines(struct stage *s, const struct copy *c, char *text, FILE *out)
{
	int depth = 0;

	fputs(c->once ? "#pragma once\n" : "\n", out);
	for (char *line; (line = strsep(&text, "\n")) && (text || *line);) {
		const char *name = included_name(line);
		struct copy *found = name ? find_include(s, c, name, c->once && depth == 0) : NULL;

		if (found && c == s->first)
			found->included_as = name;
		if (found)
			fprintf(out, "#include \"%s\"\n", found->copy_path);
		else if (is_vendor_pragma(line))
			copy_pragma(line, &text, out);
		else
			fprintf(out, "%.*s\n", (int)strcspn(line, "\r"), line);
		depth += brace_balance(line);
	}
}

static char *read_source(const char *path)
{
	size_t bytes;
	char *text = idl_read_file(path, &bytes);

	if (!text) {
		fprintf(stderr, "%s: %s\n", path, strerror(errno));
		return NULL;
	}
	if (strlen(text) != bytes) {
		fprintf(stderr, "%s: the file has NUL bytes; save it as UTF-8\n", path);
		return NULL;
	}
	text += apus_mark_bytes(text);
	for (char *at = text; (at = strchr(at, '\r')); at++)
		*at = at[1] == '\n' ? '\r' : '\n';
	idl_expose_comments(path, text);
	idl_blank_comments(text);
	return text;
}

static bool write_copy(struct stage *s, const struct copy *c)
{
	char *text = read_source(c->path), *copied = NULL;
	size_t bytes;
	FILE *out = text ? open_memstream(&copied, &bytes) : NULL;
	bool good;

	if (!out)
		return false;
	copy_lines(s, c, text, out);
	good = fclose(out) == 0 && idl_write_file(c->copy_path, copied);
	free(copied);
	return good;
}

/* ---- back to the user's files ---- */

/* The copy whose path `text` starts with. */
static struct copy *copy_named(const struct stage *s, const char *text)
{
	struct copy *c = s->first;

	while (c && strncmp(text, c->copy_path, strlen(c->copy_path)) != 0)
		c = c->next;
	return c;
}

static void on_marker(void *user, const char **file, uint32_t *line, bool entered)
{
	struct stage *s = user;
	struct copy *c = copy_named(s, *file);

	if (c && entered && s->current == s->first && c->included_as && !c->listed) {
		*s->next_include = idl_zalloc(sizeof(**s->next_include));
		(*s->next_include)->name = c->included_as;
		s->next_include = &(*s->next_include)->next;
		c->listed = true;
	}
	s->current = c;
	if (c) {
		*file = c->path;
		*line -= 1;
	}
}

static void print_message(const struct stage *s, char *message)
{
	const struct copy *c = copy_named(s, message);

	if (c && message[strlen(c->copy_path)] == ':')
		fprintf(stderr, "%s:%lu", c->path,
			strtoul(message + strlen(c->copy_path) + 1, &message, 10) - 1);
	fprintf(stderr, "%s%s\n", message,
		strstr(message, "open include file") ? "; add its directory with -I" : "");
}

/* Passes messages on without their indented details. Returns whether any is an error. */
static bool print_messages(const struct stage *s, char *messages)
{
	bool failed = false;

	for (char *line; (line = strsep(&messages, "\n"));) {
		if (*line == '\0' || *line == ' ' || *line == '\t')
			continue;
		failed |= strstr(line, ": error: ") || strstr(line, ": fatal error: ");
		if (strstr(line, " in preprocessor."))
			failed = true;
		else
			print_message(s, line);
	}
	return failed;
}

/* ---- running ---- */

/* The directories serve an include whose name is a macro. */
static const char *const *arguments_of(const struct stage *s)
{
	const struct idl_input *in = s->input;
	const char **arguments = idl_zalloc(
		(2 * ((size_t)in->include_dir_count + in->macro_count) + 6) * sizeof(*arguments));
	const char **next = arguments;

	*next++ = "idlc";
	*next++ = "-E";
	*next++ = "-I";
	*next++ = idl_printf("%s.", directory_of(in->path));
	for (uint32_t i = 0; i < in->include_dir_count; i++) {
		*next++ = "-I";
		*next++ = in->include_dirs[i];
	}
	for (uint32_t i = 0; i < in->macro_count; i++) {
		*next++ = "-D";
		*next++ = in->macros[i];
	}
	*next = s->first->copy_path;
	return arguments;
}

/* Without idlc, a file that has no directives still works. */
static char *without_idlc(const struct stage *s, int status)
{
	char *text = idl_read_file(s->first->copy_path, NULL);

	if (text)
		text += strcspn(text, "\n");
	if (text && !strchr(text, '#'))
		return text;
	fprintf(stderr, "%s: its directives need idlc: %s\n", s->first->path,
		idl_why_not_run(status));
	return NULL;
}

static char *expand(struct stage *s)
{
	char *output, *messages;
	int status;

	for (const struct copy *c = s->first; c; c = c->next)
		if (!write_copy(s, c))
			return NULL;
	status = idl_run_idlc(s->directory, arguments_of(s), &output, &messages);
	if (status < 0)
		return without_idlc(s, status);
	if (print_messages(s, messages) || status != 0)
		return NULL;
	if (!output)
		fprintf(stderr, "%s: larger than 64 MiB after preprocessing\n", s->first->path);
	return output;
}

bool idl_preprocess(const struct idl_input *input, struct idl_tokens *tokens_out,
		    struct idl_include **includes_out)
{
	struct stage s = {.input = input, .next_include = includes_out};
	struct stat file;
	char *text;

	*includes_out = NULL;
	if (stat(input->path, &file) != 0) {
		fprintf(stderr, "%s: %s\n", input->path, strerror(errno));
		return false;
	}
	s.directory = idl_scratch_create();
	if (!s.directory)
		return false;
	copy_of(&s, input->path, &file, true);
	text = expand(&s);
	idl_scratch_remove(s.directory);
	if (!text)
		return false;
	idl_blank_comments(text);
	if (idl_lex(text, input->path, on_marker, &s, tokens_out))
		return true;
	fprintf(stderr, "%s: more than two million tokens; split the file\n", input->path);
	return false;
}
