/* SPDX-License-Identifier: Apache-2.0 */
/* The types that a command has found; see catalog.h. */
#include "toolkit/capture/catalog.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/ros.h"
#ifdef APUS_HAVE_IDL
#include "toolkit/idl/load.h"
#endif

#define COMPILE_SECONDS 20
/* A file with thousands of schemas must not keep a command busy for hours. */
#define TEXT_BUDGET_NS      INT64_C(60000000000)
#define SCHEMA_BUDGET_BYTES ((size_t)512 << 20)

enum origin { FROM_WRITER, FROM_OBJECTS, FROM_TEXT, FROM_FILES, FROM_SCHEMA, FROM_MSG_FILES };

struct catalog_entry {
	struct catalog_entry *next;
	const struct apus_type *type; /* NULL: the search failed, and would again */
	struct apus_ros_types *set;   /* owns the type unless NULL */
	enum origin origin;
	size_t key_bytes;
	uint8_t key[];
};

static struct catalog_entry *find(const struct catalog *c, enum origin origin, const void *key,
				  size_t bytes)
{
	struct catalog_entry *e = c->entries;

	while (e &&
	       (e->origin != origin || e->key_bytes != bytes || memcmp(e->key, key, bytes) != 0))
		e = e->next;
	return e;
}

static const struct apus_type *add(struct catalog *c, enum origin origin, const void *key,
				   size_t bytes, const struct apus_type *type)
{
	struct catalog_entry *e = malloc(sizeof(*e) + bytes);

	if (!e) {
		apus_type_free(type);
		return NULL;
	}
	*e = (struct catalog_entry){c->entries, type, NULL, origin, bytes};
	memcpy(e->key, key, bytes);
	c->entries = e;
	return type;
}

void catalog_fini(struct catalog *c)
{
	while (c->entries) {
		struct catalog_entry *e = c->entries;

		c->entries = e->next;
		apus_type_free(e->set ? NULL : e->type);
		apus_ros_types_destroy(e->set);
		free(e);
	}
}

bool catalog_from_writer(struct catalog *c, struct apus_participant *participant,
			 const struct apus_guid *writer, const uint8_t hash[APUS_TYPE_HASH_BYTES],
			 int64_t timeout_ns, const struct apus_type **type_out)
{
	struct catalog_entry *known = find(c, FROM_WRITER, hash, APUS_TYPE_HASH_BYTES);
	int rc;

	*type_out = known ? known->type : NULL;
	if (known)
		return true;
	rc = apus_type_fetch(participant, writer, timeout_ns, type_out);
	/* After these two errors, another writer of the type may answer. */
	if (rc != APUS_ENOENT && rc != APUS_ETIMEDOUT)
		*type_out = add(c, FROM_WRITER, hash, APUS_TYPE_HASH_BYTES, *type_out);
	return rc != APUS_ETIMEDOUT;
}

const struct apus_type *catalog_from_objects(struct catalog *c, const void *information,
					     size_t information_bytes, const void *mapping,
					     size_t mapping_bytes)
{
	struct catalog_entry *known;
	const struct apus_type *type = NULL;

	if (information_bytes == 0 || mapping_bytes == 0)
		return NULL;
	known = find(c, FROM_OBJECTS, information, information_bytes);
	if (known)
		return known->type;
	apus_type_build(information, information_bytes, mapping, mapping_bytes, &type);
	return add(c, FROM_OBJECTS, information, information_bytes, type);
}

/* ---- ROS ---- */

static size_t heap_bytes(void)
{
	const struct mallinfo2 heap = mallinfo2();

	return heap.uordblks + heap.hblkhd;
}

/* Each type has a set of its own, since two bags may differ in a nested type. */
static void load_ros_type(struct catalog *c, struct catalog_entry *e, const char *name,
			  const char *schema, const char *hash)
{
	int rc = apus_ros_types_create(c->msg_directories.items, c->msg_directories.count, &e->set);

	if (rc == 0)
		rc = schema ? apus_ros_types_add_schema(e->set, name, schema, &e->type)
			    : apus_ros_types_load(e->set, name, &e->type);
	if (rc != 0 && (schema || rc != APUS_ENOENT || c->msg_directories.count))
		complain("warning: the %s of %s cannot be used: %s", schema ? "schema" : "files",
			 shown(name), shown(apus_ros_error()));
	if (rc == 0 && !schema && ros_hash_differs(e->type, hash)) {
		e->type = NULL;
		complain(
			"warning: the recorded type hash of %s differs from that of the local files, so its samples are not decoded; pass the right files with --msg-path",
			shown(name));
	}
}

const struct apus_type *catalog_from_ros(struct catalog *c, const char *name, const char *schema,
					 const char *hash)
{
	const enum origin origin = schema ? FROM_SCHEMA : FROM_MSG_FILES;
	struct catalog_entry *e;
	char *key;

	if (asprintf(&key, "%s\n%s", name, schema ? schema : hash) < 0)
		return NULL;
	e = find(c, origin, key, strlen(key));
	if (!e && c->schema_bytes < SCHEMA_BUDGET_BYTES) {
		const size_t before = heap_bytes();

		add(c, origin, key, strlen(key), NULL);
		e = find(c, origin, key, strlen(key));
		if (e)
			load_ros_type(c, e, name, schema, hash);
		c->schema_bytes += heap_bytes() > before ? heap_bytes() - before : 0;
		if (c->schema_bytes >= SCHEMA_BUDGET_BYTES)
			complain(
				"warning: the schemas take too much memory; the remaining types stay unknown");
	}
	free(key);
	return e ? e->type : NULL;
}

const struct apus_ros_types *catalog_ros_types_of(const struct catalog *c,
						  const struct apus_type *type)
{
	const struct catalog_entry *e = c->entries;

	while (e && e->type != type)
		e = e->next;
	return e ? e->set : NULL;
}

/* ---- IDL ---- */

#ifdef APUS_HAVE_IDL
/* Writes the length of the TypeInformation, the TypeInformation and the TypeMapping to `out`. */
static bool compile_to(int out, const struct catalog *c, const char *path, const char *name)
{
	struct idl_input input = idl_input_of(path, &c->idl_options);
	char error[256];
	const struct apus_type *t;

	t = idl_load(&input, name, true, error, sizeof(error));
	return t && write(out, &t->type_information_bytes, 4) == 4 &&
	       write(out, t->type_information, t->type_information_bytes) >= 0 &&
	       write(out, t->type_mapping, t->type_mapping_bytes) >= 0;
}
#else
static bool compile_to(int, const struct catalog *, const char *, const char *)
{
	complain("this build has no IDL front end (libcycloneddsidl)");
	return false;
}
#endif

static const struct apus_type *read_compiled(int fd)
{
	off_t bytes = lseek(fd, 0, SEEK_END);
	uint8_t *data = bytes > 4 ? malloc((size_t)bytes) : NULL;
	const struct apus_type *type = NULL;
	uint32_t first;

	if (data && pread(fd, data, (size_t)bytes, 0) == bytes) {
		memcpy(&first, data, 4);
		if (first < bytes - 4)
			apus_type_build(data + 4, first, data + 4 + first,
					(size_t)bytes - 4 - first, &type);
	}
	free(data);
	return type;
}

/* The IDL front end holds one file at a time and is not made for hostile text, so it runs in a
 * child process with a time limit. `quiet` drops its messages, which would quote that text. */
static const struct apus_type *compile(const struct catalog *c, const char *path, const char *name,
				       bool quiet)
{
	int out = memfd_create("type", MFD_CLOEXEC), status = 1;
	pid_t child = out < 0 ? -1 : fork();
	const struct apus_type *type;

	if (child == 0) {
		sigset_t none;

		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL); /* a session blocks SIGALRM */
		if (quiet && !freopen("/dev/null", "w", stderr))
			_exit(1);
		alarm(COMPILE_SECONDS);
		_exit(!compile_to(out, c, path, name));
	}
	while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
		;
	type = status == 0 ? read_compiled(out) : NULL;
	if (out >= 0)
		close(out);
	return type;
}

/* An #include, also one split over lines, could make the compiler read any local file. */
bool catalog_is_self_contained(const char *idl)
{
	return !strchr(idl, '#') ||
	       !(strstr(idl, "include") || strstr(idl, "\\\n") || strstr(idl, "\\\r"));
}

#ifdef APUS_HAVE_IDL
static const struct apus_type *compile_text(struct catalog *c, const char *idl, const char *name)
{
	char path[] = "/tmp/apus-schema-XXXXXX.idl", plain[1024] = "";
	size_t bytes = 0;
	const struct apus_type *type = NULL;
	int64_t start_ns = session_now_ns();
	int fd;

	if (c->text_ns > TEXT_BUDGET_NS || !catalog_is_self_contained(idl))
		return NULL;
	fd = mkostemps(path, 4, O_CLOEXEC);
	if (fd < 0)
		return NULL;
	/* A leading underscore is an escape, and no part of an identifier. */
	for (const char *at = name; *at && bytes < sizeof(plain) - 1; at++)
		if (*at != '_' || (at > name && at[-1] != ':'))
			plain[bytes++] = *at;
	if (write(fd, idl, strlen(idl)) == (ssize_t)strlen(idl))
		type = compile(c, path, plain, true);
	close(fd);
	unlink(path);
	c->text_ns += session_now_ns() - start_ns;
	if (c->text_ns > TEXT_BUDGET_NS)
		complain(
			"warning: compiling schemas takes too long; the remaining types stay unknown");
	return type;
}
#else
static const struct apus_type *compile_text(struct catalog *, const char *, const char *)
{
	return NULL;
}
#endif

const struct apus_type *catalog_from_text(struct catalog *c, const char *idl, const char *name)
{
	const struct apus_type *type;
	struct catalog_entry *known;
	char *key;

	if (asprintf(&key, "%s\n%s", name, idl) < 0)
		return NULL;
	known = find(c, FROM_TEXT, key, strlen(key));
	type = known ? known->type
		     : add(c, FROM_TEXT, key, strlen(key), compile_text(c, idl, name));
	free(key);
	return type;
}

const struct apus_type *catalog_from_files(struct catalog *c, const char *name)
{
	struct catalog_entry *known = find(c, FROM_FILES, name, strlen(name));
	const struct apus_type *type = NULL;

	if (known || c->idl_files.count == 0)
		return known ? known->type : NULL;
	for (uint32_t i = 0; i < c->idl_files.count && !type; i++)
		type = compile(c, c->idl_files.items[i], name, false);
	return add(c, FROM_FILES, name, strlen(name), type);
}

int catalog_check(const struct catalog *c)
{
	for (uint32_t i = 0; i < c->idl_files.count; i++)
		if (access(c->idl_files.items[i], R_OK) != 0)
			return complain("--idl %s: %s", c->idl_files.items[i], strerror(errno));
	return EXIT_DONE;
}

bool type_fits(const struct apus_type *type, const struct apus_raw_sample *s)
{
	void *value = s->payload ? malloc(type->size_bytes) : NULL;
	/* Without an arena, APUS_ELIMIT says only that the sample needs one. */
	bool fits = !value || apus_type_view(type, s->payload, s->payload_bytes, s->key_only, value,
					     NULL, 0) != APUS_EENCODING;

	free(value);
	return fits;
}
