/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds damage inside the write-ahead log of a killed store; see sql.h.
 *
 * SQLite takes the first frame with a wrong checksum for the end of the log. A crash can tear only the last commit,
 * because each is synced before the next begins. So if two commits follow that frame, a confirmed one is lost.
 * The layout is that of SQLite's file format, section 4.1.
 */
#include "store/database/sql.h"

#include <endian.h>
#include <limits.h>
#include <stdio.h>

#include "toolkit/common/terminal.h"

#define PAGE_BYTES_MAX 65536

/* The numbers are big-endian. The salts change whenever the log starts again from its beginning. */
struct wal_header {
	uint32_t magic, version, page_bytes, checkpoints, salts[2], sums[2];
};

struct wal_frame {
	uint32_t page, committed_pages, salts[2], sums[2];
	uint32_t words[PAGE_BYTES_MAX / 4];
};

struct checksum {
	bool is_big_endian;
	uint32_t sums[2];
};

static void add(struct checksum *c, const void *data, size_t bytes)
{
	const uint32_t *words = data;

	for (size_t i = 0; i < bytes / 4; i++)
		c->sums[i % 2] += c->sums[!(i % 2)] +
				  (c->is_big_endian ? be32toh(words[i]) : le32toh(words[i]));
}

static bool matches(const struct checksum *c, const uint32_t sums[2])
{
	return c->sums[0] == be32toh(sums[0]) && c->sums[1] == be32toh(sums[1]);
}

static int64_t count_ignored_commits(FILE *wal, size_t page_bytes, struct wal_frame *frame)
{
	struct checksum c = {0};
	struct wal_header header;
	int64_t count = 0;
	bool is_sound;

	if (fread(&header, sizeof(header), 1, wal) != 1)
		return 0;
	c.is_big_endian = be32toh(header.magic) & 1;
	add(&c, &header, offsetof(struct wal_header, sums));
	is_sound = matches(&c, header.sums);
	while (fread(frame, offsetof(struct wal_frame, words) + page_bytes, 1, wal) == 1) {
		/* One salt is enough to tell a frame from those of an earlier pass, and the other may be damaged. */
		const int salts =
			(frame->salts[0] == header.salts[0]) + (frame->salts[1] == header.salts[1]);

		is_sound &= salts == 2;
		if (is_sound) {
			add(&c, frame, offsetof(struct wal_frame, salts));
			add(&c, frame->words, page_bytes);
			is_sound = matches(&c, frame->sums);
		}
		count += !is_sound && salts && frame->committed_pages;
	}
	return count;
}

bool wal_is_damaged(struct database *d)
{
	const int64_t page_bytes = sql_number(d, "PRAGMA page_size");
	struct wal_frame *frame = sql_allocate(d, sizeof(*frame));
	char name[PATH_MAX + 8];
	bool is_damaged;
	FILE *wal;

	snprintf(name, sizeof(name), "%s-wal", d->real_path);
	wal = fopen(name, "rbe");
	is_damaged = wal && frame && page_bytes > 0 && page_bytes <= PAGE_BYTES_MAX &&
		     count_ignored_commits(wal, (size_t)page_bytes, frame) > 1;
	if (wal)
		fclose(wal);
	free(frame);
	if (is_damaged)
		complain(
			"warning: the write-ahead log of %s is damaged; its last samples count as lost unless another store has them",
			d->path);
	return is_damaged;
}
