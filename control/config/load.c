/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Settings from files and from the environment.
 *
 * Each public call works on a draft of the configuration and commits it only if everything was
 * accepted. The origin of each value is kept for apus_config_origin().
 */
#include "control/config/profiles.h"
#include "control/config/ros_security.h"
#include "base/shared/cancel.h"
#include "base/error.h"
#include "base/shared/encoding.h"

#include "base/log.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#define FILE_BYTES_MAX (1 << 20)
#define PREFIX         "APUS_"
#define PREFIX_BYTES   (sizeof(PREFIX) - 1)
#define VARIABLE_BYTES 80

struct draft {
	struct apus_config config;
	/* Receives the lines of the other side's section, which are checked but not applied. */
	struct apus_ctl_config unwanted;
	char *file, *converted; /* the second has the file in UTF-8, if it is UTF-16 */
};

/* The file that is being read. */
struct reading {
	struct draft *draft;
	enum apus_config_section section;
	bool is_wanted; /* the current section is everybody's or the reader's */
	struct apus_ctl_origin at;
	uint32_t section_line;                     /* where the current section began */
	enum { SETTINGS, PROFILE, RULES } content; /* of the current section */
	struct apus_profiles *profiles;            /* the layer of this file, if it has one */
};

/* --- drafts ------------------------------------------------------------------------------------ */

static struct draft *begin(const struct apus_config *config)
{
	struct draft *d = calloc(1, sizeof(*d));

	if (d) {
		d->config = *config;
		apus_ctl_profiles_acquire(config->profiles);
		d->unwanted = config->parsed;
	}
	return d;
}

/* Another domain changes whom the program talks to, so that is a warning. */
static void log_overrides(const struct apus_config *before, const struct apus_config *after)
{
	for (size_t i = 0; i < apus_ctl_setting_count; i++) {
		const char *name = apus_ctl_settings[i].shown.name;
		char old[256], new[256], place[256];

		if (!before->parsed.is_set[i] || before->origin[i].name || !after->origin[i].name ||
		    apus_config_get(before, name, old, sizeof(old)) != 0 ||
		    apus_config_get(after, name, new, sizeof(new)) != 0 || strcmp(old, new) == 0)
			continue;
		apus_config_origin(after, name, place, sizeof(place));
		if (strncmp(name, "domain", strlen("domain")) == 0)
			apus_warn(
				"%s overrides the program's %s: %s becomes %s; remove it there if the "
				"program must choose",
				place, name, old, new);
		else
			apus_log(APUS_LOG_INFO, "%s overrides the program's %s", place, name);
	}
}

/* Commits the draft if `result` is 0, and frees it. Returns `result`. */
static int finish(struct draft *d, struct apus_config *config, int result)
{
	if (result == 0)
		log_overrides(config, &d->config);
	apus_ctl_profiles_release(result == 0 ? config->profiles : d->config.profiles);
	if (result == 0)
		*config = d->config;
	else
		config->names = d->config.names;
	free(d->file);
	free(d->converted);
	free(d);
	return result;
}

/* A copy of a name that lives as long as the configuration. NULL without memory. */
static const char *keep_name(struct apus_config *config, const char *text)
{
	struct apus_ctl_source_name *name = config->names;
	size_t bytes = strlen(text) + 1;

	while (name && strcmp(name->text, text) != 0)
		name = name->next;
	if (name)
		return name->text;
	name = malloc(sizeof(*name) + bytes);
	if (!name)
		return NULL;
	name->next = config->names;
	config->names = name;
	return memcpy(name->text, text, bytes);
}

static int out_of_memory(struct apus_ctl_complaint to)
{
	return apus_ctl_complain(to, APUS_ENOMEM, "out of memory while reading settings");
}

/* --- the text of a file ------------------------------------------------------------------------ */

/* Reads a file into the draft, as UTF-8 with a final NUL. */
static int read_text(struct draft *d, const char *path, char **text_out,
		     struct apus_ctl_complaint to)
{
	char *text = d->file = malloc(FILE_BYTES_MAX + 2);
	FILE *file = text ? fopen(path, "re") : NULL;
	size_t bytes;
	int error;

	if (!text)
		return out_of_memory(to);
	if (!file)
		return apus_ctl_complain(to, APUS_ENOENT, "%.200s: cannot be opened: %s", path,
					 strerror(errno));
	bytes = fread(text, 1, FILE_BYTES_MAX + 1, file);
	error = ferror(file) ? errno : 0;
	fclose(file);
	if (error)
		return apus_ctl_complain(to, APUS_EINVAL, "%.200s: cannot be read: %s", path,
					 strerror(error));
	if (bytes > FILE_BYTES_MAX)
		return apus_ctl_complain(to, APUS_EINVAL, "%.200s: exceeds %d bytes", path,
					 FILE_BYTES_MAX);
	if (bytes >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0)) {
		const size_t room = bytes / 2 * 3;

		d->converted = malloc(room + 1);
		if (!d->converted)
			return out_of_memory(to);
		/* A shell appends a newline of one byte. */
		bytes = (size_t)apus_recode("UTF-8//IGNORE", "UTF-16", text, bytes / 2 * 2,
					    d->converted, room);
		text = d->converted;
	}
	if (bytes == SIZE_MAX || memchr(text, 0, bytes))
		return apus_ctl_complain(to, APUS_EINVAL, "%.200s: is not text; save it as UTF-8",
					 path);
	text[bytes] = 0;
	*text_out = text;
	return 0;
}

/* Cuts off the first line, which ends with LF, CR LF or CR. NULL after the last. */
static char *next_line(char **rest)
{
	char *line = *rest, *end = line + strcspn(line, "\r\n");

	if (!*line)
		return NULL;
	*rest = end + (*end != 0) + (end[0] == '\r' && end[1] == '\n');
	*end = 0;
	/* Files that were joined have a byte order mark in the middle, too. */
	return line + apus_mark_bytes(line);
}

static char *without_comment(char *text)
{
	text[strcspn(text, "#")] = 0;
	return apus_ctl_trim(text);
}

/* The value behind an equals sign, without quotes or comment. Inside quotes, two quotes stand for
 * one. NULL if a quote is not closed, or more than a comment follows it. */
static char *unquote(char *text)
{
	char *value = apus_ctl_trim(text), *in = value + 1, *out = value, quote = *value;

	if (quote != '"' && quote != '\'')
		return without_comment(value);
	for (; *in && (*in != quote || in[1] == quote); in++) {
		in += *in == quote;
		*out++ = *in;
	}
	if (!*in || *without_comment(in + 1))
		return NULL;
	*out = 0;
	return value;
}

/* --- the lines of a file ----------------------------------------------------------------------- */

/* NAME in the line "[word NAME]", which is then cut; else NULL. */
static char *section_name(char *line, const char *word)
{
	char *last = line + strlen(line) - 1, *start = apus_ctl_trim(line + 1);

	if (*last != ']' || strncasecmp(start, word, strlen(word)) != 0 ||
	    !strchr(" \t]", start[strlen(word)]))
		return NULL;
	*last = 0;
	return apus_ctl_trim(start + strlen(word));
}

static int enter_qos_section(struct reading *r, char *line, struct apus_ctl_complaint to)
{
	char *profile = section_name(line, "profile");
	const char *rules = profile ? NULL : section_name(line, "qos");
	const bool is_defaults = rules && strcasecmp(rules, "defaults") == 0;
	const char *name = profile ? unquote(profile) : NULL;

	if (!profile && !is_defaults && !(rules && strcasecmp(rules, "overrides") == 0))
		return apus_ctl_complain(
			to, APUS_EINVAL,
			"'%.64s%s' is no section: there are [application], [worker], "
			"[profile NAME], [qos defaults] and [qos overrides]",
			line, rules ? "]" : "");
	if (!r->profiles)
		r->profiles = apus_ctl_profiles_begin(r->draft->config.profiles, r->at.name);
	if (!r->profiles)
		return out_of_memory(to);
	r->content = profile ? PROFILE : RULES;
	if (profile)
		return apus_ctl_profiles_enter_profile(r->profiles, name ? name : "", r->at.line,
						       to);
	apus_ctl_profiles_enter_rules(r->profiles,
				      is_defaults ? APUS_QOS_DEFAULTS : APUS_QOS_OVERRIDES);
	return 0;
}

static int enter_section(struct reading *r, char *line, struct apus_ctl_complaint to)
{
	static const char *const names[] = {
		[APUS_CONFIG_APPLICATION] = "[application]",
		[APUS_CONFIG_WORKER] = "[worker]",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (strcasecmp(line, names[i]) != 0)
			continue;
		r->content = SETTINGS;
		r->is_wanted = i == r->section;
		r->section_line = r->at.line;
		return 0;
	}
	return enter_qos_section(r, line, to);
}

static int refuse_name(const char *name, struct apus_ctl_complaint to)
{
	const struct apus_ctl_setting *near = apus_ctl_setting_near(name);

	if (near)
		return apus_ctl_complain(to, APUS_EINVAL,
					 "%.64s: no such setting; did you mean %s?", name,
					 near->shown.name);
	return apus_ctl_complain(to, APUS_EINVAL,
				 "%.64s: no such setting; `apus config` lists them", name);
}

static int assign(struct reading *r, const char *name, const char *value,
		  struct apus_ctl_complaint to)
{
	const struct apus_ctl_setting *s = apus_ctl_setting_find(name);
	struct apus_ctl_origin *origin;

	if (!s)
		return refuse_name(name, to);
	if (!value)
		return apus_ctl_complain(to, APUS_EINVAL,
					 "%s: put one pair of quotes around the whole value", name);
	if (!r->is_wanted)
		return apus_ctl_setting_store(&r->draft->unwanted, s, value, to);
	origin = &r->draft->config.origin[s - apus_ctl_settings];
	if (origin->name == r->at.name && origin->line > r->section_line &&
	    origin->line < r->at.line)
		apus_warn("%s:%u: %s replaces the value of line %u", r->at.name, r->at.line, name,
			  origin->line);
	*origin = r->at;
	return apus_ctl_setting_store(&r->draft->config.parsed, s, value, to);
}

/* Without quotes, commas separate the words of a profile as in --qos, and the names of its bases. */
static int add_qos(struct reading *r, char *name, char *text, struct apus_ctl_complaint to)
{
	const bool is_list = r->content == PROFILE && !strchr("\"'", *text);
	char *rest = unquote(text);
	int rc = 0;

	name = unquote(name);
	if (!name || !rest)
		return apus_ctl_complain(to, APUS_EINVAL,
					 "put one pair of quotes around a whole pattern or value");
	while (rest && rc == 0) {
		rc = apus_ctl_profiles_add(r->profiles, name,
					   apus_ctl_trim(strsep(&rest, is_list ? "," : "")),
					   r->at.line, to);
		if (rest && rest[strcspn(rest, ",=")] == '=')
			name = apus_ctl_trim(strsep(&rest, "="));
		else if (rest && strcasecmp(name, "inherit") != 0)
			return apus_ctl_complain(
				to, APUS_EINVAL,
				"%.64s: a comma begins another word=value; separate the parts of a value with ;",
				name);
	}
	return rc;
}

static int apply_line(struct reading *r, char *line, struct apus_ctl_complaint to)
{
	char *equals;

	line = apus_ctl_trim(line);
	if (!*line || *line == '#' || *line == ';')
		return 0;
	equals = line + strcspn(line, "=#");
	if (*line == '[' && (r->content != RULES || *equals != '='))
		return enter_section(r, without_comment(line), to);
	if (*equals != '=')
		return apus_ctl_complain(to, APUS_EINVAL, "'%.64s' is not of the form name = value",
					 without_comment(line));
	*equals = 0;
	if (r->content != SETTINGS)
		return add_qos(r, line, apus_ctl_trim(equals + 1), to);
	return assign(r, apus_ctl_trim(line), unquote(equals + 1), to);
}

static int apply_file(struct draft *d, enum apus_config_section section, const char *path,
		      struct apus_ctl_complaint to)
{
	struct reading r = {d, section, true, {keep_name(&d->config, path), 0}, 0};
	char *rest = "", *line, reason[256];
	int result = r.at.name ? read_text(d, path, &rest, to) : out_of_memory(to);

	while (result == 0 && (line = next_line(&rest))) {
		r.at.line++;
		result = apply_line(&r, line, (struct apus_ctl_complaint){reason, sizeof(reason)});
		if (result != 0)
			apus_ctl_complain(to, result, "%.200s:%u: %s", path, r.at.line, reason);
	}
	if (!r.profiles)
		return result;
	apus_ctl_profiles_release(d->config.profiles);
	d->config.profiles = r.profiles;
	return result ? result : apus_ctl_profiles_seal(r.profiles, to);
}

int apus_config_load_section(struct apus_config *config, enum apus_config_section section,
			     const char *path, char *error, size_t error_bytes)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_complaint to = {error, error_bytes};
	struct draft *d;

	if (!config || !path || (unsigned)section > APUS_CONFIG_WORKER)
		return apus_ctl_complain(to, APUS_EINVAL,
					 "a configuration, a path and a section are needed");
	d = begin(config);
	return d ? finish(d, config, apply_file(d, section, path, to)) : out_of_memory(to);
}

int apus_config_load(struct apus_config *config, const char *path, char *error, size_t error_bytes)
{
	APUS_DEFER_CANCEL;

	return apus_config_load_section(config, APUS_CONFIG_APPLICATION, path, error, error_bytes);
}

/* --- the environment --------------------------------------------------------------------------- */

/* "shm.directory" is APUS_SHM_DIRECTORY. */
static const char *variable_of(const struct apus_ctl_setting *s, char out[VARIABLE_BYTES])
{
	snprintf(out, VARIABLE_BYTES, PREFIX "%s", s->shown.name);
	for (char *c = out; *c; c++)
		*c = (char)(*c == '.' ? '_' : *c >= 'a' && *c <= 'z' ? *c - 'a' + 'A' : *c);
	return out;
}

/* Other programs may use the prefix as well, so only a name close to a setting is reported. */
static void warn_of_typo(const char *name)
{
	const struct apus_ctl_setting *near = apus_ctl_setting_near(name + PREFIX_BYTES);
	char variable[VARIABLE_BYTES];

	if (near)
		apus_warn("the environment variable %s names no setting; did you mean %s?", name,
			  variable_of(near, variable));
}

/* Settings name libraries to load and files to write, so a privileged program must not take them from its
 * caller. Without them it might publish in clear, or on the wrong network. */
static int refuse_variable(const char *name, struct apus_ctl_complaint to)
{
	return apus_ctl_complain(to, APUS_EPERM, "%s" APUS_CTL_PRIVILEGED, name);
}

/* entry: NAME=VALUE, where NAME has the prefix. */
static int apply_variable(struct draft *d, const char *entry, struct apus_ctl_complaint to)
{
	char name[VARIABLE_BYTES], variable[VARIABLE_BYTES], reason[256];
	size_t name_bytes = strcspn(entry, "=");

	if (name_bytes >= sizeof(name) || !entry[name_bytes] || !entry[name_bytes + 1])
		return 0;
	snprintf(name, sizeof(name), "%.*s", (int)name_bytes, entry);
	for (size_t i = 0; i < apus_ctl_setting_count; i++) {
		if (strcmp(name, variable_of(&apus_ctl_settings[i], variable)) != 0)
			continue;
		if (getauxval(AT_SECURE))
			return refuse_variable(name, to);
		d->config.origin[i] = (struct apus_ctl_origin){keep_name(&d->config, name), 0};
		if (!d->config.origin[i].name)
			return out_of_memory(to);
		if (apus_ctl_setting_store(
			    &d->config.parsed, &apus_ctl_settings[i], entry + name_bytes + 1,
			    (struct apus_ctl_complaint){reason, sizeof(reason)}) == 0)
			return 0;
		return apus_ctl_complain(to, APUS_EINVAL, "%s: %s", name, reason);
	}
	warn_of_typo(name);
	return 0;
}

static int apply_environment(struct draft *d, bool reads_file, struct apus_ctl_complaint to)
{
	const char *path = reads_file ? getenv("APUS_CONFIG") : NULL;
	char reason[512];
	int result = 0;

	if (path && *path && getauxval(AT_SECURE))
		return refuse_variable("APUS_CONFIG", to);
	if (path && *path)
		result = apply_file(d, APUS_CONFIG_APPLICATION, path,
				    (struct apus_ctl_complaint){reason, sizeof(reason)});
	if (result != 0)
		return apus_ctl_complain(to, result, "APUS_CONFIG: %s", reason);
	for (char **entry = environ; result == 0 && entry && *entry; entry++)
		if (strncmp(*entry, PREFIX, PREFIX_BYTES) == 0)
			result = apply_variable(d, *entry, to);
	return result;
}

static int load_environment(struct apus_config *config, bool reads_file,
			    struct apus_ctl_complaint to)
{
	struct draft *d;

	if (!config)
		return apus_ctl_complain(to, APUS_EINVAL, "a configuration is needed");
	d = begin(config);
	return d ? finish(d, config, apply_environment(d, reads_file, to)) : out_of_memory(to);
}

int apus_config_load_environment(struct apus_config *config, char *error, size_t error_bytes)
{
	APUS_DEFER_CANCEL;

	return load_environment(config, true, (struct apus_ctl_complaint){error, error_bytes});
}

int apus_config_load_variables(struct apus_config *config, char *error, size_t error_bytes)
{
	APUS_DEFER_CANCEL;

	return load_environment(config, false, (struct apus_ctl_complaint){error, error_bytes});
}

/* --- origins ----------------------------------------------------------------------------------- */

int apus_config_origin(const struct apus_config *config, const char *name, char *place_out,
		       size_t place_bytes)
{
	const struct apus_ctl_setting *s = name ? apus_ctl_setting_find(name) : NULL;
	const struct apus_ctl_origin *origin;

	if (!config)
		return apus_fail_argument();
	if (!s)
		return apus_ctl_complain((struct apus_ctl_complaint){0}, APUS_ENOENT,
					 "%.64s: no such setting", name ? name : "NULL");
	origin = &config->origin[s - apus_ctl_settings];
	if (origin->line > 0) {
		snprintf(place_out, place_bytes, "%s:%u", origin->name, origin->line);
		return APUS_ORIGIN_FILE;
	}
	snprintf(place_out, place_bytes, "%s", origin->name ? origin->name : "");
	if (origin->name)
		return APUS_ORIGIN_ENVIRONMENT;
	return config->parsed.is_set[s - apus_ctl_settings] ? APUS_ORIGIN_CALL
							    : APUS_ORIGIN_DEFAULT;
}

void apus_ctl_config_where(const struct apus_config *config, const char *name, char *out,
			   size_t out_bytes)
{
	char place[240] = "";

	apus_config_origin(config, name, place, sizeof(place));
	snprintf(out, out_bytes, "%s%s", place, *place ? ": " : "");
}
