/* SPDX-License-Identifier: Apache-2.0 */
/* Temporary files and the child process; see idlc.h. */
#include "toolkit/idl/source/idlc.h"

#include "base/shared/refusal.h"
#include "toolkit/idl/names.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Choice: far above any IDL. */
#define FILE_BYTES_MAX ((size_t)64 << 20)

const char *idl_scratch_create(void)
{
	const char *tmp = getenv("TMPDIR"), *parent = tmp && *tmp == '/' ? tmp : "/tmp";
	const char *directory = mkdtemp(idl_printf("%s/apus-idl-XXXXXX", parent));

	if (!directory)
		fprintf(stderr, "cannot create a directory in %s: %s; set TMPDIR\n", parent,
			apus_refusal(errno));
	return directory;
}

void idl_scratch_remove(const char *directory)
{
	DIR *listing = opendir(directory);

	if (!listing)
		return;
	for (const struct dirent *entry; (entry = readdir(listing));)
		unlinkat(dirfd(listing), entry->d_name, 0); /* fails for "." and ".." */
	closedir(listing);
	rmdir(directory);
}

static char *read_all(int fd, size_t *bytes_out)
{
	size_t room = 4096, used = 0;
	char *text = idl_zalloc(room);
	ssize_t n;

	while ((n = read(fd, text + used, room - used - 1)) != 0) {
		if (n < 0 && errno != EINTR)
			return NULL;
		used += n < 0 ? 0 : (size_t)n;
		if (used + 1 < room)
			continue;
		if (room == FILE_BYTES_MAX) {
			errno = EFBIG;
			return NULL;
		}
		room *= 2;
		text = memcpy(idl_zalloc(room), text, used);
	}
	if (bytes_out)
		*bytes_out = used;
	return text;
}

char *idl_read_file(const char *path, size_t *bytes_out)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), error;
	char *text;

	if (fd < 0)
		return NULL;
	text = read_all(fd, bytes_out);
	error = errno;
	close(fd);
	errno = error;
	return text;
}

static bool put(const char *path, const char *mode, const char *text)
{
	FILE *file = fopen(path, mode);
	bool good = file && fputs(text, file) >= 0;

	if (file && fclose(file) != 0)
		good = false;
	if (!good)
		fprintf(stderr, "cannot write %s: %s\n", path, apus_refusal(errno));
	return good;
}

bool idl_write_file(const char *path, const char *text)
{
	return put(path, "we", text);
}

bool idl_is_whole(const char *path)
{
	return put(path, "ae", "\n");
}

const char *idl_why_not_run(int status)
{
	return status == -ENOENT ? "idlc is missing; install cyclonedds-tools"
				 : idl_printf("cannot run idlc: %s", apus_thread_refusal(-status));
}

int idl_run_idlc(const char *directory, const char *const *arguments, char **output_out,
		 char **messages_out)
{
	const char *program = access(APUS_IDLC_PATH, X_OK) == 0 ? APUS_IDLC_PATH : "idlc";
	const char *output = idl_printf("%s/output", directory);
	const char *messages = idl_printf("%s/messages", directory);
	const int flags = O_WRONLY | O_CREAT | O_TRUNC;
	posix_spawn_file_actions_t actions;
	int status = 0, rc;
	pid_t pid;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, output, flags, 0600);
	posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, messages, flags, 0600);
	rc = posix_spawnp(&pid, program, &actions, NULL, (char *const *)arguments, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (rc != 0)
		return -rc;
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	*output_out = idl_read_file(output, NULL);
	*messages_out = idl_read_file(messages, NULL);
	return idl_is_whole(output) ? status : EXIT_FAILURE << 8;
}
