/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the files of a bag; see folder.h. */
#include "toolkit/bag/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <search.h>
#include <sys/stat.h>
#include <unistd.h>

#include <apus/ros_types.h>

#include "toolkit/bag/profiles.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"
#include "toolkit/recording/parts.h"

#define WITHOUT_METADATA "; to read the bag without it, name the .mcap or .db3 files"

struct topic {
	char name[APUS_ROS_NAME_BYTES]; /* first, so that a name is a key of the tree */
	struct apus_qos qos;
};

static int compare_names(const void *a, const void *b)
{
	return strcmp(a, b);
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static int add_file(struct folder *f, const char *path)
{
	char **files = reallocarray(f->files, f->file_count + 1, sizeof(char *));

	if (!files)
		return complain_failed("no memory");
	f->files = files;
	files[f->file_count] = strdup(path);
	return files[f->file_count++] ? EXIT_DONE : complain_failed("no memory");
}

/* `prefix` is empty or ends with a slash. */
static bool exists(const char *prefix, const char *name, char path_out[PATH_MAX])
{
	return *name && snprintf(path_out, PATH_MAX, "%s%s", prefix, name) < PATH_MAX &&
	       access(path_out, F_OK) == 0;
}

/* Whether X exists beside the path X.zstd. Shortens the path. */
static bool has_plain_twin(char *path)
{
	if (!ends_with(path, ".zstd"))
		return false;
	path[strlen(path) - strlen(".zstd")] = '\0';
	return access(path, F_OK) == 0;
}

/* ---- with metadata ---- */

/* Old bags put their folder's name, which may have changed since, before each file's name. */
static bool find_listed(const char *prefix, const char *name, char path_out[PATH_MAX])
{
	const char *base = name + strlen(name);

	while (base > name && !strchr("/\\", base[-1]))
		base--;
	return *base && (exists(prefix, name, path_out) || exists(prefix, base, path_out) ||
			 has_plain_twin(path_out) || (*name == '/' && exists("", name, path_out)));
}

static int add_topic(struct folder *f, const char *path, yaml_document_t *d,
		     const yaml_node_t *node)
{
	struct topic topic, *copy;
	int count;

	snprintf(topic.name, sizeof(topic.name), "%s",
		 document_text(document_value(d, node, "name")));
	count = folder_qos(f, topic.name)
			? 0
			: profiles_read(d, document_value(d, node, PROFILES_KEY), &topic.qos);
	if (count < 0)
		return complain_failed("%s: " PROFILES_KEY
				       " of topic %s is no list of profiles" WITHOUT_METADATA,
				       path, shown(topic.name));
	if (count == 0)
		return EXIT_DONE;
	copy = malloc(sizeof(*copy));
	if (copy && tsearch(memcpy(copy, &topic, sizeof(topic)), &f->topics, compare_names))
		return EXIT_DONE;
	free(copy);
	return complain_failed("no memory");
}

static int apply_metadata(struct folder *f, const char *prefix, const char *path,
			  yaml_document_t *d)
{
	const yaml_node_t *bag =
		document_value(d, yaml_document_get_root_node(d), "rosbag2_bagfile_information");
	const yaml_node_t *files = document_value(d, bag, "relative_file_paths");
	const yaml_node_t *topics = document_value(d, bag, "topics_with_message_count"), *item;
	const char *format = document_text(document_value(d, bag, "compression_format"));
	const char *mode = document_text(document_value(d, bag, "compression_mode"));
	char file[PATH_MAX];
	int rc = EXIT_DONE;

	if (!document_item(d, files, 0))
		return complain_failed(
			"%s: rosbag2_bagfile_information lists no relative_file_paths" WITHOUT_METADATA,
			path);
	if ((strcasecmp(mode, "file") == 0 || strcasecmp(mode, "message") == 0) &&
	    strcasecmp(format, "zstd") != 0)
		return complain_failed(
			"%s: the compression_format is \"%s\", and Apus reads only zstd; use `ros2 bag convert`",
			path, shown(format));
	for (size_t i = 0; rc == EXIT_DONE && (item = document_item(d, files, i)); i++)
		rc = find_listed(prefix, document_text(item), file)
			     ? add_file(f, file)
			     : complain_failed(
				       "%s lists the file \"%s\", which is missing" WITHOUT_METADATA,
				       path, shown(document_text(item)));
	for (size_t i = 0; rc == EXIT_DONE && (item = document_item(d, topics, i)); i++)
		rc = add_topic(f, path, d, document_value(d, item, "topic_metadata"));
	return rc;
}

static int read_metadata(struct folder *f, const char *prefix, const char *path)
{
	char *text = malloc(DOCUMENT_BYTES_MAX + 1), problem[DOCUMENT_PROBLEM_BYTES];
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc;
	ssize_t bytes = text && fd >= 0 ? read(fd, text, DOCUMENT_BYTES_MAX + 1) : -1;
	yaml_document_t document;

	if (bytes < 0) {
		rc = complain_failed("cannot read %s: %s", path, strerror(errno));
	} else if (!document_parse(text, (size_t)bytes, &document, problem)) {
		rc = complain_failed("%s: %s" WITHOUT_METADATA, path, problem);
	} else {
		rc = apply_metadata(f, prefix, path, &document);
		yaml_document_delete(&document);
	}
	if (fd >= 0)
		close(fd);
	free(text);
	return rc;
}

/* ---- without metadata ---- */

static int is_part(const struct dirent *entry)
{
	const char *name = entry->d_name;

	return *name != '.' && (ends_with(name, ".mcap") || ends_with(name, ".db3") ||
				ends_with(name, ".mcap.zstd") || ends_with(name, ".db3.zstd"));
}

static int list_files(struct folder *f, const char *prefix)
{
	struct dirent **entries;
	int count = scandir(prefix, &entries, is_part, versionsort), rc = EXIT_DONE;
	char path[PATH_MAX];

	if (count < 0)
		return complain_failed("cannot read %s: %s", prefix, strerror(errno));
	for (int i = 0; i < count; i++) {
		if (rc == EXIT_DONE && !exists(prefix, entries[i]->d_name, path))
			rc = complain_failed("cannot open %s: %s", shown(path), strerror(errno));
		if (rc == EXIT_DONE)
			rc = add_file(f, path);
		/* rosbag2 has both forms of a file while it compresses, and after it has played. */
		if (rc == EXIT_DONE && has_plain_twin(path))
			free(f->files[--f->file_count]);
		free(entries[i]);
	}
	free(entries);
	return count ? rc
		     : complain_failed("%s has no metadata.yaml, and no .mcap or .db3 file",
				       prefix);
}

/* ---- a series ---- */

/* Beside a file with the plain name, only those count that the recorder has numbered. */
static int add_parts(struct folder *f, const char *name, bool has_plain)
{
	struct part_facts facts;
	char path[PATH_MAX];
	uint32_t *numbers;
	size_t count;
	int rc = parts_list(name, &numbers, &count) == -ENOMEM ? complain_failed("no memory")
							       : EXIT_DONE;

	for (size_t i = 0; i < count && rc == EXIT_DONE; i++) {
		if (!parts_path(name, numbers[i], path) || !parts_probe(path, numbers[i], &facts))
			continue;
		if (has_plain ? facts.is_numbered : facts.is_recording)
			rc = add_file(f, path);
		else if (!has_plain && !facts.is_empty)
			complain("warning: %s is not an MCAP file; it is skipped", shown(path));
	}
	free(numbers);
	f->is_series = f->file_count > (size_t)has_plain;
	return rc;
}

static int open_file(struct folder *f, const char *path)
{
	char second[PATH_MAX];
	const int rc = add_file(f, path);

	return rc == EXIT_DONE && parts_path(path, 1, second) && access(second, F_OK) == 0
		       ? add_parts(f, path, true)
		       : rc;
}

static int open_missing(struct folder *f, const char *path, int error)
{
	const int rc = error == ENOENT ? add_parts(f, path, false) : EXIT_DONE;

	return rc != EXIT_DONE || f->file_count > 0
		       ? rc
		       : complain_failed("cannot open %s: %s", path, strerror(error));
}

int folder_open(struct folder *f, const char *path)
{
	char prefix[PATH_MAX], metadata[PATH_MAX];
	const char *slash = strrchr(path, '/');
	struct stat status;

	f->is_growing = parts_are_locked(path);
	if (stat(path, &status) != 0)
		return open_missing(f, path, errno);
	if (!S_ISDIR(status.st_mode)) {
		snprintf(prefix, sizeof(prefix), "%.*s", slash ? (int)(slash + 1 - path) : 0, path);
		return ends_with(path, ".yaml") ? read_metadata(f, prefix, path)
						: open_file(f, path);
	}
	snprintf(prefix, sizeof(prefix), "%s%s", path, ends_with(path, "/") ? "" : "/");
	/* rosbag2 writes the metadata last, so a crash leaves it missing or empty. */
	if (exists(prefix, "metadata.yaml", metadata) && stat(metadata, &status) == 0 &&
	    status.st_size > 0)
		return read_metadata(f, prefix, metadata);
	return list_files(f, prefix);
}

void folder_close(struct folder *f)
{
	for (size_t i = 0; i < f->file_count; i++)
		free(f->files[i]);
	free(f->files);
	tdestroy(f->topics, free);
}

const struct apus_qos *folder_qos(const struct folder *f, const char *topic)
{
	struct topic **found = tfind(topic, &f->topics, compare_names);

	return found ? &(*found)->qos : NULL;
}
