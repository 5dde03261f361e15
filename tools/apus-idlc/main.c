/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apus-idlc: runs Cyclone DDS's IDL compiler with the Apus back-end that belongs to this program.
 *
 * Build systems need a program that they can find by name, and the list of the files that an IDL
 * file includes. idlc gives no such list, and its line markers name some files wrongly. So this
 * program scans for #include lines itself. It ignores conditionals: a needless dependency is
 * harmless.
 */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/shared/refusal.h"
#include "tools/apus-idlc/msg.h"
#include "toolkit/idl/locate.h"
#include "toolkit/idl/names.h"
#include "tools/idlc/print_python.h"

#define FILES_MAX 4096

static const char help[] =
	"Usage: apus-idlc [OPTIONS] FILE.idl\n\n"
	"Generate FILE.c and FILE.h, the C types of an IDL file.\n\n"
	"For ROS 2, name a .msg, .srv or .action file in its package, or a type such as\n"
	"std_msgs/msg/String. Types are found through --msg-path, -I and AMENT_PREFIX_PATH.\n\n"
	"Options:\n"
	"  -I DIRECTORY             look for included files there too\n"
	"  -D NAME[=VALUE]          define a macro\n"
	"  -x, --extensibility KIND  of types that state none: final (default), appendable, mutable\n"
	"  --qualified-labels       put the name of its enum before each label in C\n"
	"  --msg-path DIRECTORY     look for PKG/msg/NAME.msg there\n"
	"  -o DIRECTORY             write there (default: the current directory)\n"
	"  --cpp                    also write FILE.hpp, with C++ types that own their data\n"
	"  --accessors              as --cpp, with x() and x(value) in place of public members\n"
	"  --python                 write the typed Python module FILE.py in place of C\n"
	"  --package-folders        write a ROS type to PKG/msg/FILE.h and .c below it\n"
	"  --output PATH/FILE.c     write to the directory of this file\n"
	"  --depfile PATH           also write a Make rule that names all included files\n"
	"  -h, --help               print this text\n\n"
	"Other options are passed to idlc; `idlc -h` lists them.\n\n"
	"Exit codes: 0 done; 1 the file does not compile; 2 wrong usage; 3 run-time failure.\n";

struct job {
	const char *input, *output, *depfile;
	const char *directory;
	bool package_folders, python, cpp, accessors;
	const char **include_directories;
	size_t include_count;
	char *files[FILES_MAX]; /* the input and what it includes, as canonical paths */
	size_t file_count;
};

static _Noreturn void quit(int code, const char *subject, const char *reason)
{
	fprintf(stderr, "apus-idlc: %s: %s\n", subject, reason);
	exit(code);
}

static void *allocated(void *memory)
{
	if (!memory)
		quit(3, "memory", apus_refusal(ENOMEM));
	return memory;
}

/* Closes a written file. A build system would take a truncated one for up to date. */
static void finish(FILE *out, const char *path)
{
	const char *reason;

	if (!ferror(out) && fclose(out) == 0)
		return;
	reason = apus_refusal(errno);
	unlink(path);
	quit(3, path, reason);
}

static char *directory_of(const char *path)
{
	return dirname(allocated(strdup(path)));
}

/* Returns the canonical path of a file that exists, or NULL. */
static char *find(const char *directory, const char *name)
{
	char path[PATH_MAX];

	if (name[0] == '/')
		return realpath(name, NULL);
	if ((size_t)snprintf(path, sizeof(path), "%s/%s", directory, name) >= sizeof(path))
		return NULL;
	return realpath(path, NULL);
}

static void add_file(struct job *job, char *path)
{
	for (size_t i = 0; i < job->file_count; i++)
		if (strcmp(job->files[i], path) == 0)
			return;
	if (job->file_count == FILES_MAX)
		quit(1, job->input, "includes more than 4096 files; split it");
	job->files[job->file_count++] = path;
}

/* Adds every file that a name can mean, whichever the preprocessor prefers. */
static void scan(struct job *job, const char *path)
{
	const char *beside = directory_of(path);
	FILE *file = fopen(path, "re");
	char line[PATH_MAX], name[sizeof(line)], *found;

	while (file && fgets(line, sizeof(line), file)) {
		if (sscanf(line, " # include %*1[\"<]%[^\">]", name) != 1)
			continue;
		if ((found = find(beside, name)))
			add_file(job, found);
		for (size_t i = 0; i < job->include_count; i++)
			if ((found = find(job->include_directories[i], name)))
				add_file(job, found);
	}
	if (file)
		fclose(file);
}

static void put_escaped(FILE *out, const char *path)
{
	for (; *path; path++) {
		if (*path == ' ' || *path == '#')
			fputc('\\', out);
		else if (*path == '$')
			fputc('$', out);
		fputc(*path, out);
	}
}

static void scan_input(struct job *job)
{
	char *input = find(".", job->input);

	if (!input)
		quit(2, job->input, apus_refusal(errno));
	add_file(job, input);
	for (size_t i = 0; i < job->file_count; i++)
		scan(job, job->files[i]);
}

static void write_depfile(const struct job *job)
{
	FILE *out = fopen(job->depfile, "we");

	if (!out)
		quit(3, job->depfile, apus_refusal(errno));
	put_escaped(out, job->output);
	fputc(':', out);
	for (size_t i = 0; i < job->file_count; i++) {
		fputs(" \\\n  ", out);
		put_escaped(out, job->files[i]);
	}
	fputc('\n', out);
	finish(out, job->depfile);
}

static bool is_back_end_flag(const char *word)
{
	return strcmp(word, "--cpp") == 0 || strcmp(word, "--python") == 0 ||
	       strcmp(word, "--accessors") == 0 || strcmp(word, "--qualified-labels") == 0;
}

/* Copies the words that are for idlc to `passed`, and returns their number. */
static int parse(struct job *job, int argc, char **argv, const char **passed)
{
	int count = 0;

	for (int i = 1; i < argc - 1; i++) {
		const char *word = argv[i], **value = NULL;

		if (strcmp(word, "--package-folders") == 0) {
			job->package_folders = true;
			continue;
		}
		if (is_back_end_flag(word)) {
			job->python |= strcmp(word, "--python") == 0;
			job->accessors |= strcmp(word, "--accessors") == 0;
			job->cpp |= job->accessors || strcmp(word, "--cpp") == 0;
			passed[count++] = idl_printf("-f%s", word + 2);
			continue;
		}
		if (strcmp(word, "--extensibility") == 0) {
			passed[count++] = "-x";
			continue;
		}
		if (strcmp(word, "--output") == 0)
			value = &job->output;
		else if (strcmp(word, "--depfile") == 0)
			value = &job->depfile;
		else if (strcmp(word, "-o") == 0)
			value = &job->directory;
		else if (strcmp(word, "--msg-path") == 0)
			value = &job->include_directories[job->include_count++];
		else if (strncmp(word, "-I", 2) == 0)
			job->include_directories[job->include_count++] =
				word[2] ? word + 2 : argv[i + 1];
		/* idlc 0.10 overruns an array if several of these are joined to their values. */
		if ((strncmp(word, "-I", 2) == 0 || strncmp(word, "-D", 2) == 0) && word[2]) {
			passed[count++] = idl_printf("%.2s", word);
			word += 2;
		}
		if (!value) {
			passed[count++] = word;
			continue;
		}
		if (++i == argc - 1)
			quit(2, word, "needs a value before the IDL file (try --help)");
		*value = argv[i];
	}
	job->input = argv[argc - 1];
	if (job->cpp && job->python)
		quit(2, job->accessors ? "--accessors" : "--cpp",
		     "does not go with --python; run the program twice");
	if (job->depfile && !job->output)
		quit(2, "--depfile", "needs --output, the target of its rule");
	if (job->package_folders && job->output)
		quit(2, "--package-folders", "works with -o, and not with --output");
	return count;
}

/* The kinds of ROS's files, and the suffixes of the types that are generated from each. */
static const struct ros_kind {
	const char *extension, *folder, *suffixes[6];
} ros_kinds[] = {
	{".msg", "/msg/", {""}},
	{".srv", "/srv/", {"_Request", "_Response"}},
	{".action",
	 "/action/",
	 {"_SendGoal_Request", "_SendGoal_Response", "_GetResult_Request", "_GetResult_Response",
	  "_FeedbackMessage"}},
};

/* The kind of a ROS file or of the name of a type; NULL for any other input. */
static const struct ros_kind *ros_kind_of(const char *input)
{
	const char *dot = strrchr(input, '.');

	for (size_t i = 0; i < sizeof(ros_kinds) / sizeof(ros_kinds[0]); i++)
		if (dot ? strcmp(dot, ros_kinds[i].extension) == 0
			: strstr(input, ros_kinds[i].folder) && access(input, F_OK) != 0)
			return &ros_kinds[i];
	return NULL;
}

/* Gives the type name of ROOT/PKG/msg/NAME.msg, and puts ROOT first in the search path. */
static char *name_of_file(struct job *job)
{
	char *folder = realpath(directory_of(job->input), NULL), *name;
	const char *file = basename(allocated(strdup(job->input))), *dot = strrchr(file, '.');

	if (!folder || access(job->input, R_OK) != 0)
		quit(2, job->input, apus_refusal(errno));
	if (strcmp(basename(directory_of(folder)), dot + 1) == 0 &&
	    strcmp(basename(folder), dot + 1) != 0)
		folder = directory_of(folder);
	if (strcmp(basename(folder), dot + 1) != 0 && !find(folder, "../../ament_index"))
		quit(1, job->input,
		     "must lie in PKG/msg, PKG/srv or PKG/action, which names its package");
	memmove(job->include_directories + 1, job->include_directories,
		job->include_count++ * sizeof(char *));
	job->include_directories[0] = directory_of(directory_of(folder));
	if (asprintf(&name, "%s/%s/%.*s", basename(directory_of(folder)), dot + 1,
		     (int)(dot - file), file) < 0)
		name = NULL;
	return allocated(name);
}

static void print_ros_python(FILE *out, const struct apus_ros_types *types)
{
	const struct apus_ros_definition *d;
	struct python_item *items = NULL;
	size_t count = 0;

	for (size_t i = 0; (d = apus_ros_types_at(types, i)); i++) {
		items = allocated(
			reallocarray(items, count + 1 + d->constant_count, sizeof(*items)));
		items[count++] = (struct python_item){d->type->name, d->type};
		for (const struct apus_ros_constant *c = d->constants;
		     c < d->constants + d->constant_count; c++)
			items[count++] = (struct python_item){c->name, c->type, c->value, true};
	}
	if (!print_python(out, items, count))
		exit(1);
	free(items);
}

static void write_ros_file(const struct job *job, const struct apus_ros_types *types,
			   const char *stem, const char *extension)
{
	char path[PATH_MAX];
	FILE *out;

	snprintf(path, sizeof(path), "%s/%s.%s",
		 job->output ? directory_of(job->output) : job->directory, stem, extension);
	out = fopen(path, "we");
	if (!out)
		quit(3, path, apus_refusal(errno));
	if (job->python)
		print_ros_python(out, types);
	else if (strcmp(extension, "hpp") == 0)
		msg_print_cpp(out, types, job->accessors);
	else if (*extension == 'h')
		msg_print_header(out, types);
	else
		msg_print_source(out, types, stem);
	finish(out, path);
}

/* Moves the output directory down to PKG/msg for the type PKG/msg/NAME. */
static void enter_package_folders(struct job *job, const char *name)
{
	for (const char *slash; (slash = strchr(name, '/')); name = slash + 1) {
		char *path;

		if (asprintf(&path, "%s/%.*s", job->directory, (int)(slash - name), name) < 0)
			path = NULL;
		job->directory = allocated(path);
		if (mkdir(path, 0777) != 0 && errno != EEXIST)
			quit(3, path, apus_refusal(errno));
	}
}

static int generate_ros(struct job *job, const struct ros_kind *kind)
{
	const char *name = strchr(job->input, '.') ? name_of_file(job) : job->input;
	struct apus_ros_types *types;
	const struct apus_type *type;
	char full[PATH_MAX];

	if (apus_ros_types_create(job->include_directories, job->include_count, &types) != 0)
		quit(3, name, apus_ros_error());
	for (const char *const *suffix = kind->suffixes; *suffix; suffix++) {
		snprintf(full, sizeof(full), "%s%s", name, *suffix);
		if (apus_ros_types_load(types, full, &type) != 0)
			quit(1, name, apus_ros_error());
	}
	if (job->package_folders)
		enter_package_folders(job, name);
	if (job->cpp)
		write_ros_file(job, types, strrchr(name, '/') + 1, "hpp");
	if (!job->python)
		write_ros_file(job, types, strrchr(name, '/') + 1, "h");
	write_ros_file(job, types, strrchr(name, '/') + 1, job->python ? "py" : "c");
	for (size_t i = 0; apus_ros_types_at(types, i); i++)
		add_file(job, allocated(realpath(apus_ros_types_at(types, i)->path, NULL)));
	if (job->depfile)
		write_depfile(job);
	return 0;
}

int main(int argc, char **argv)
{
	static struct job job = {.directory = "."};
	const char **words = allocated(calloc(2 * (size_t)argc + 8, sizeof(*words)));
	const struct ros_kind *kind;
	int count = 0;

	signal(SIGXFSZ, SIG_IGN); /* a file size limit then fails the write like a full disk */
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "-h") == 0 || strcmp(argv[i], "--help") == 0) {
			fputs(help, stdout);
			return 0;
		}
	if (argc < 2 || argv[argc - 1][0] == '-')
		quit(2, "usage", "name an IDL file last (try --help)");
	job.include_directories = allocated(calloc((size_t)argc, sizeof(char *)));
	words[count++] = "idlc";
	count += parse(&job, argc, argv, words + count);
	kind = ros_kind_of(job.input);
	if (kind)
		return generate_ros(&job, kind);
	if (job.depfile) {
		scan_input(&job);
		write_depfile(&job);
	}
#ifdef APUS_IDLC_PATH
	words[count++] = "-l";
	words[count] = idl_locate_back_end();
	if (!words[count++])
		quit(3, IDL_BACK_END, "not found beside libapus; install Apus again");
	words[count++] = "-o";
	words[count++] = job.output ? directory_of(job.output) : job.directory;
	words[count] = job.input;
	/* The back-end fits the idlc that it was built with. */
	execv(APUS_IDLC_PATH, (char *const *)words);
	execvp(words[0], (char *const *)words);
	quit(3, "idlc", "cannot be run; install Cyclone DDS's tools (Debian: cyclonedds-tools)");
#else
	quit(3, job.input,
	     "this build reads only the files of ROS 2; for IDL, install Cyclone DDS 0.10 or later "
	     "(Debian: cyclonedds-dev, cyclonedds-tools) and build Apus again");
#endif
}
