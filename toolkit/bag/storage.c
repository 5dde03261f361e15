/* SPDX-License-Identifier: Apache-2.0 */
/* One file of a recording, in any format; see storage.h. */
#include "toolkit/bag/storage.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "toolkit/bag/db3.h"
#include "toolkit/bag/unpack.h"
#include "toolkit/common/display.h"
#include "toolkit/common/terminal.h"

struct storage {
	int fd;
	uint64_t file_bytes;
	bool unpacked, cut; /* fd is a decompressed copy; that copy is incomplete */
	struct db3 *db3;    /* NULL for MCAP */
	struct mcap_reader *reader;
	struct mcap_cursor *cursor;
};

static int refuse_copy(const char *path, int error)
{
	return complain_failed(
		"cannot decompress %s into %s: %s; set TMPDIR to a local directory with room for the whole bag",
		shown(path), unpack_directory(), strerror(error));
}

static int unpack(struct storage *s, const char *path, const struct mcap_reader_options *o)
{
	bool is_whole;
	int plain = unpack_file(s->fd, &is_whole);

	if (plain < 0)
		return refuse_copy(path, -plain);
	close(s->fd);
	s->fd = plain;
	s->unpacked = true;
	s->cut = !is_whole;
	if (s->cut)
		o->report(o->user,
			  "the compressed data is truncated or damaged; the rest is skipped");
	return EXIT_DONE;
}

/* SQLite opens files by name, so a decompressed copy has one for the time of the call. */
static int open_db3(struct storage *s, const char *path, const struct mcap_reader_options *o)
{
	char self[32], name[PATH_MAX];
	const char *problem;
	struct stat status;

	if (s->unpacked) {
		snprintf(self, sizeof(self), "/proc/self/fd/%d", s->fd);
		snprintf(name, sizeof(name), "%s/apus-bag-%ju.db3", unpack_directory(),
			 fstat(s->fd, &status) == 0 ? (uintmax_t)status.st_ino : 0);
		if (linkat(AT_FDCWD, self, AT_FDCWD, name, AT_SYMLINK_FOLLOW) != 0)
			return refuse_copy(path, errno);
	}
	problem = db3_open(s->unpacked ? name : path, o, &s->db3);
	if (s->unpacked)
		unlink(name);
	return problem ? complain_failed("cannot read %s as a bag: %s", shown(path), shown(problem))
		       : EXIT_DONE;
}

int storage_open(const char *path, const struct mcap_reader_options *o, bool may_vanish,
		 struct storage **storage_out)
{
	struct storage *s = *storage_out = calloc(1, sizeof(*s));
	char magic[sizeof(DB3_MAGIC)] = "";
	struct stat status;
	int rc;

	if (!s)
		return complain_failed("no memory");
	s->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (s->fd < 0 && errno == ENOENT && may_vanish)
		return STORAGE_VANISHED;
	if (s->fd < 0 || fstat(s->fd, &status) != 0)
		return complain_failed("cannot open %s: %s", shown(path), strerror(errno));
	if (!S_ISREG(status.st_mode))
		return complain_failed("%s is not a regular file", shown(path));
	s->file_bytes = (uint64_t)status.st_size;
	if (pread(s->fd, magic, sizeof(magic), 0) > 0 && is_packed(magic, sizeof(magic)) &&
	    unpack(s, path, o) != EXIT_DONE)
		return EXIT_FAILED;
	if (pread(s->fd, magic, sizeof(magic), 0) > 0 &&
	    memcmp(magic, DB3_MAGIC, sizeof(magic)) == 0)
		return open_db3(s, path, o);
	rc = mcap_reader_open(s->fd, o, &s->reader);
	if (rc == -EILSEQ)
		return complain_failed("%s is %s", shown(path),
				       status.st_size ? "not an MCAP file or a .db3 file of ROS 2"
						      : "empty");
	return rc == 0 ? EXIT_DONE
		       : complain_failed("cannot read %s: %s", shown(path), strerror(-rc));
}

void storage_close(struct storage *s)
{
	if (!s)
		return;
	db3_close(s->db3);
	mcap_cursor_destroy(s->cursor);
	mcap_reader_close(s->reader);
	if (s->fd >= 0)
		close(s->fd);
	free(s);
}

bool storage_opens_slowly(const struct storage *s)
{
	return s->unpacked || s->db3 || !mcap_reader_contents(s->reader)->indexed;
}

struct mcap_contents storage_contents(const struct storage *s)
{
	struct mcap_contents c = s->db3 ? *db3_contents(s->db3) : *mcap_reader_contents(s->reader);

	c.file_bytes = s->file_bytes;
	c.compressions |= s->unpacked ? 1U << MCAP_ZSTD : 0;
	c.damaged |= s->cut;
	return c;
}

const struct mcap_channel *storage_channel(const struct storage *s, uint16_t id)
{
	return s->db3 ? db3_channel(s->db3, id) : mcap_reader_channel(s->reader, id);
}

bool storage_seek(struct storage *s, uint64_t start_ns, uint64_t end_ns)
{
	if (s->db3) {
		db3_seek(s->db3, start_ns, end_ns);
		return true;
	}
	mcap_cursor_destroy(s->cursor);
	s->cursor = mcap_cursor_create(s->reader, start_ns, end_ns);
	return s->cursor != NULL;
}

bool storage_next(struct storage *s, struct mcap_message *message_out)
{
	if (s->db3)
		return db3_next(s->db3, message_out);
	if (mcap_cursor_next(s->cursor, message_out))
		return true;
	mcap_cursor_destroy(s->cursor);
	s->cursor = NULL;
	return false;
}
