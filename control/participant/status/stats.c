/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The counter file: control copies every counter of the participant and its endpoints into a file four times a second,
 * which others read. Names stand beside values, so a reader needs no table of ours.
 *
 * A sequence number in front is odd while a copy is under way. The control thread takes the worker lock for one
 * endpoint at a time: skipping a busy worker would hide exactly the endpoints that are in trouble.
 *
 * Neither side maps the file: others may cut it short and its disk may be full, which a mapping answers with SIGBUS.
 * It is written from a copy of our own with pwrite() and read with pread(); what fails is counted and tried again.
 */
#include "base/shared/cancel.h"
#include "base/denial.h"
#include "base/error.h"
#include "base/shared/refusal.h"
#include "control/participant/shm/shm.h"
#include "control/participant/status/status.h"
#include "control/participant/status/stats_socket.h"
#include "control/participant/status/udp.h"

#include "dataplane/api/observe.h"

#include <apus/relay.h>
#include <apus/stats.h>

#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC       UINT64_C(0x3154415453535041) /* "APSSTAT1" */
#define ROW_STATS   160
#define NAME_BYTES  40
#define PERIOD_NS   (250 * APUS_NS_PER_MS)
#define ANSWER_NS   (2 * APUS_NS_PER_SEC)
#define TRIES       1000
#define CLAIM_TRIES 8
#define MATCH_ROWS  4096 /* more matches are counted, not shown */
#define FIRST_ROWS  64   /* of a file that follows use */

struct value {
	char name[NAME_BYTES];
	uint64_t value;
};

struct row {
	uint32_t kind; /* enum apus_stats_kind */
	uint32_t matched;
	uint32_t stat_count;
	uint32_t flags;
	uint8_t guid[16];
	char topic[256];
	struct value stats[ROW_STATS];
};

struct apus_ctl_stats_file {
	uint64_t magic;
	uint32_t row_bytes, row_max;
	uint32_t pid, row_count;
	uint64_t sequence; /* odd: being written */
	int64_t mono_ns;
	struct row rows[];
};

#define SEQUENCE_AT offsetof(struct apus_ctl_stats_file, sequence)
#define MONO_AT     offsetof(struct apus_ctl_stats_file, mono_ns)
#define ROWS_AT     offsetof(struct apus_ctl_stats_file, rows)

struct apus_ctl_stats_keeper {
	struct apus_ctl_stats_keeper *next;
	int fd;          /* holds the lock on the file; -1 in a forked child */
	uint64_t failed; /* updates the file did not take */
	char path[PATH_MAX];
};

#define BEHIND    1u
#define NOT_ALIVE 2u
#define SILENT    4u
#define FULL      8u
#define CONTINUES 16u /* the row has further counters of the row before it */

/* A participant on DPDK has more counters than one row holds, and all releases share the row's size. */
#define PARTICIPANT_ROWS 2

/* --- keeping ------------------------------------------------------------------------------------- */

static size_t file_bytes(uint32_t row_max)
{
	return sizeof(struct apus_ctl_stats_file) + (size_t)row_max * sizeof(struct row);
}

static uint32_t match_rows(uint64_t matches)
{
	return matches < MATCH_ROWS ? (uint32_t)matches : MATCH_ROWS;
}

/* The keeper's lock: it ends with the keeper, however that ends, and can be asked for without being taken. */
static struct flock whole(short type)
{
	return (struct flock){.l_type = type, .l_whence = SEEK_SET};
}

/* Whether the path still names this file. */
static bool is_named(const char *path, const struct stat *file)
{
	struct stat st;

	return lstat(path, &st) == 0 && st.st_dev == file->st_dev && st.st_ino == file->st_ino;
}

/* Whether a keeper that was killed can have left this behind. */
static bool is_leftover(int fd, const struct stat *st)
{
	uint64_t magic = 0;

	return st->st_size == 0 ||
	       (pread(fd, &magic, sizeof(magic), 0) == sizeof(magic) && magic == MAGIC);
}

/* The file of that name, locked, if nobody keeps it. Or APUS_ENOENT, APUS_EEXIST (it is kept), APUS_EINVAL (it is no
 * counter file), APUS_EIO (see errno), APUS_EAGAIN (look again). */
static int claim(const char *path, int flags)
{
	int fd = apus_note_denial(
		"open()", open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK | flags, 0600));
	struct flock lock = whole(F_WRLCK);
	struct stat st;
	int rc = 0;

	if (fd < 0)
		return errno == ENOENT ? APUS_ENOENT : errno == EEXIST ? APUS_EAGAIN : APUS_EIO;
	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		rc = APUS_EINVAL;
	else if (fcntl(fd, F_OFD_SETLK, &lock) != 0)
		rc = APUS_EEXIST;
	else if (fstat(fd, &st) != 0 || !is_named(path, &st))
		rc = APUS_EAGAIN; /* its keeper has just renamed or removed it */
	else if (!is_leftover(fd, &st))
		rc = APUS_EINVAL;
	if (rc == 0)
		return fd;
	close(fd);
	return rc;
}

/* All keepers of this process. A forked child shares their open files and so their locks, and would hold them after
 * the keeper's end: it closes what it was given. keepers_lock is held while a lock exists that is not in the list. */
static pthread_mutex_t keepers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct apus_ctl_stats_keeper *keepers;

static void before_fork(void)
{
	pthread_mutex_lock(&keepers_lock);
}

static void after_fork(void)
{
	pthread_mutex_unlock(&keepers_lock);
}

static void in_child(void)
{
	for (struct apus_ctl_stats_keeper *k = keepers; k; k = k->next) {
		close(k->fd);
		k->fd = -1;
	}
	keepers = NULL;
	pthread_mutex_unlock(&keepers_lock);
}

static void watch_forks(void)
{
	pthread_atfork(before_fork, after_fork, in_child);
}

/* The path as it is named from everywhere: the working directory may change before the file is removed. */
static bool make_absolute(const char *path, char *out, size_t out_bytes)
{
	const char *slash = strrchr(path, '/');
	char *name = strdup(path), *dir = NULL;
	int n = -1;

	if (name && slash)
		name[slash == path ? 1 : slash - path] = '\0';
	if (name)
		dir = realpath(slash ? name : ".", NULL);
	if (dir)
		n = snprintf(out, out_bytes, "%s/%s", dir, slash ? slash + 1 : path);
	free(dir);
	free(name);
	return n > 0 && (size_t)n < out_bytes;
}

/* Writing beyond the process's limit would be answered with SIGXFSZ. */
static bool is_permitted(size_t bytes)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_FSIZE, &limit) == 0 && bytes <= limit.rlim_cur;
}

static bool write_at(int fd, const void *bytes, size_t count, size_t offset)
{
	for (size_t done = 0; done < count;) {
		ssize_t n = pwrite(fd, (const char *)bytes + done, count - done,
				   (off_t)(offset + done));

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		done += (size_t)n;
	}
	return true;
}

/* The head first, by which the next keeper knows the file if this one is killed. Then all its blocks, so that no update
 * and no reader finds the disk full. Returns an errno. */
static int fill(int fd, const struct apus_ctl_stats_file *head)
{
	size_t bytes = file_bytes(head->row_max);
	int rc;

	if (!is_permitted(bytes))
		return EFBIG;
	if (!write_at(fd, head, sizeof(*head), 0))
		return errno;
	do
		rc = posix_fallocate(fd, 0, (off_t)bytes);
	while (rc == EINTR);
	return rc;
}

/* Under keepers_lock. Only our own file is removed: another may have taken its name. */
static void let_go(int fd, const char *path)
{
	struct stat st;

	if (fstat(fd, &st) == 0 && is_named(path, &st))
		unlink(path);
	close(fd);
}

/* A leftover is removed, not written over: it may be another user's, or have other names. Returns 0 if the name is
 * free then, else as claim(). */
static int make_way(const char *path)
{
	int fd = claim(path, 0);

	if (fd >= 0)
		let_go(fd, path);
	/* With APUS_EAGAIN its keeper has just taken it away. */
	return fd >= 0 || fd == APUS_ENOENT || fd == APUS_EAGAIN ? 0 : fd;
}

/* A new, empty file of that name, locked; else as claim(). */
static int begin_draft(const char *draft)
{
	int rc = APUS_EAGAIN;

	for (int i = 0; i < CLAIM_TRIES && rc == APUS_EAGAIN; i++) {
		rc = make_way(draft);
		if (rc == 0)
			rc = claim(draft, O_CREAT | O_EXCL);
	}
	return rc;
}

/* Says what claim() has returned; returns what apus_ctl_stats_keep() does then. */
static int refuse(int rc, const char *path, char *why, size_t why_bytes)
{
	if (rc == APUS_EEXIST)
		snprintf(why, why_bytes,
			 "stats.file: \"%s\" is kept by another participant or I/O daemon", path);
	else if (rc == APUS_EINVAL)
		snprintf(why, why_bytes, "stats.file: \"%s\" is there, and is no counter file",
			 path);
	else
		snprintf(why, why_bytes, "stats.file: cannot write \"%s\": %s", path,
			 strerror(errno));
	return rc == APUS_EEXIST ? APUS_EEXIST : APUS_EIO;
}

/* Makes the claimed draft whole and gives it the name, if that is free or a leftover's. No other keeper comes between
 * the look and the renaming: it would need the draft. Returns 0 or an APUS_E.... */
static int complete(const struct apus_ctl_stats_keeper *k, const char *draft,
		    const struct apus_ctl_stats_file *head, char *why, size_t why_bytes)
{
	int rc = make_way(k->path), error;

	if (rc != 0)
		return refuse(rc, k->path, why, why_bytes);
	error = fill(k->fd, head);
	if (error != 0) {
		snprintf(why, why_bytes, "stats.file: no room for the %zu bytes of \"%s\": %s",
			 file_bytes(head->row_max), k->path, apus_refusal(error));
		return APUS_EIO;
	}
	return rename(draft, k->path) == 0 ? 0 : refuse(APUS_EIO, k->path, why, why_bytes);
}

/* Under keepers_lock. The file is made as DIRECTORY/.NAME.draft, so that nobody finds it half made. Returns 0 or an
 * APUS_E.... */
static int keep(struct apus_ctl_stats_keeper *k, const struct apus_ctl_stats_file *head, char *why,
		size_t why_bytes)
{
	const char *name = strrchr(k->path, '/') + 1;
	char draft[PATH_MAX + sizeof("..draft")];
	int rc;

	snprintf(draft, sizeof(draft), "%.*s.%s.draft", (int)(name - k->path), k->path, name);
	k->fd = begin_draft(draft);
	if (k->fd < 0)
		return refuse(k->fd, k->fd == APUS_EEXIST ? k->path : draft, why, why_bytes);
	rc = complete(k, draft, head, why, why_bytes);
	if (rc != 0)
		let_go(k->fd, draft);
	return rc;
}

static int enroll(struct apus_ctl_stats_keeper *k, const struct apus_ctl_stats_file *head,
		  char *why, size_t why_bytes)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int rc;

	pthread_once(&once, watch_forks);
	pthread_mutex_lock(&keepers_lock);
	rc = keep(k, head, why, why_bytes);
	if (rc == 0) {
		k->next = keepers;
		keepers = k;
	}
	pthread_mutex_unlock(&keepers_lock);
	return rc;
}

int apus_ctl_stats_keep(const char *path, uint32_t row_max, char *why, size_t why_bytes,
			struct apus_ctl_stats_file **file_out,
			struct apus_ctl_stats_keeper **keeper_out)
{
	struct apus_ctl_stats_keeper *k = calloc(1, sizeof(*k));
	struct apus_ctl_stats_file *f = calloc(1, file_bytes(row_max));
	int rc = APUS_ENOMEM;

	if (k && f && !make_absolute(path, k->path, sizeof(k->path))) {
		rc = refuse(APUS_EIO, path, why, why_bytes);
	} else if (k && f) {
		f->row_bytes = sizeof(struct row);
		f->row_max = row_max;
		f->pid = (uint32_t)getpid();
		f->magic = MAGIC;
		rc = enroll(k, f, why, why_bytes);
	}
	if (rc != 0) {
		free(k);
		free(f);
		return rc;
	}
	*file_out = f;
	*keeper_out = k;
	return 0;
}

void apus_ctl_stats_drop(struct apus_ctl_stats_file *f, struct apus_ctl_stats_keeper *k)
{
	struct apus_ctl_stats_keeper **at = &keepers;

	if (!k)
		return;
	pthread_mutex_lock(&keepers_lock);
	while (*at && *at != k)
		at = &(*at)->next;
	if (*at)
		*at = k->next;
	if (k->fd >= 0)
		let_go(k->fd, k->path);
	pthread_mutex_unlock(&keepers_lock);
	free(k);
	free(f);
}

int apus_ctl_domain_stats_open(struct apus_participant *p, char *why, size_t why_bytes)
{
	const struct apus_ctl_config *c = &p->config;
	const bool endpoints_grow = apus_ctl_config_follows_use(c, &c->local_endpoints);
	const bool matches_grow = apus_ctl_config_follows_use(c, &c->matches);
	const uint32_t row_max = PARTICIPANT_ROWS +
				 (endpoints_grow ? FIRST_ROWS / 2 : c->local_endpoints) +
				 (matches_grow ? FIRST_ROWS / 2 : match_rows(c->matches));

	apus_ctl_stats_socket_open(p);
	if (p->config.stats_file[0] == '\0')
		return 0;
	return apus_ctl_stats_keep(p->config.stats_file, row_max, why, why_bytes, &p->status->stats,
				   &p->status->stats_keeper);
}

void apus_ctl_domain_stats_close(struct apus_participant *p)
{
	apus_ctl_stats_socket_close(p);
	apus_ctl_stats_drop(p->status->stats, p->status->stats_keeper);
	p->status->stats_keeper = NULL;
	p->status->stats = NULL;
}

/* A file that others have cut short, or made longer, gets its size back: no reader takes it otherwise. */
static bool has_size(int fd, size_t bytes)
{
	struct stat st;

	if (!is_permitted(bytes) || fstat(fd, &st) != 0)
		return false;
	return st.st_size == (off_t)bytes || ftruncate(fd, (off_t)bytes) == 0;
}

/* The file keeps its rows, and its sequence number is odd until the next update. */
static bool extend(const struct apus_ctl_stats_keeper *k, struct apus_ctl_stats_file **file,
		   uint32_t row_max)
{
	struct apus_ctl_stats_file *f = realloc(*file, file_bytes(row_max));

	if (!f)
		return false;
	*file = f;
	f->sequence |= 1;
	if (!is_permitted(file_bytes(row_max)) ||
	    !write_at(k->fd, &f->sequence, sizeof(f->sequence), SEQUENCE_AT) ||
	    posix_fallocate(k->fd, 0, (off_t)file_bytes(row_max)) != 0)
		return false;
	memset(&f->rows[f->row_max], 0, (row_max - f->row_max) * sizeof(struct row));
	f->row_max = row_max;
	return true;
}

/* Returns the rows of the participant and its endpoints. */
static uint32_t count_rows(const struct apus_participant *p, uint64_t *matches_out)
{
	const struct apus_ctl_endpoint *e = NULL;
	uint32_t own_rows = PARTICIPANT_ROWS;

	*matches_out = 0;
	while ((e = apus_ctl_graph_next_endpoint(p->graph, e)) && e->is_local) {
		own_rows += !e->is_builtin;
		*matches_out += e->is_builtin ? 0 : e->match_count;
	}
	return own_rows + apus_ctl_udp_count(p, matches_out);
}

/* Makes room for the rows of this update, and returns how many of them matches may have. */
static uint32_t reserve_rows(struct apus_participant *p)
{
	const struct apus_ctl_config *c = &p->config;
	const uint32_t most = match_rows(apus_ctl_config_limit(c, &c->matches));
	uint64_t matches;
	uint32_t own_rows = count_rows(p, &matches), wanted, spare;

	wanted = own_rows + (matches < most ? (uint32_t)matches : most);
	if (wanted > p->status->stats->row_max) {
		const uint32_t row_max = wanted + wanted / 2;
		const size_t bytes = (row_max - p->status->stats->row_max) * sizeof(struct row);

		if (apus_budget_charge(&p->budget, bytes) &&
		    !extend(p->status->stats_keeper, &p->status->stats, row_max))
			apus_budget_refund(&p->budget, bytes);
	}
	spare = p->status->stats->row_max > own_rows ? p->status->stats->row_max - own_rows : 0;
	return spare < most ? spare : most;
}

/* Writes the odd number, the whole head and the rows, and the even number, each in a call of its own: who reads the
 * same even number before and after has seen no half copy. If one fails the number stays odd until the next. */
static bool publish(const struct apus_ctl_stats_keeper *k, struct apus_ctl_stats_file *f)
{
	f->sequence |= 1;
	if (!has_size(k->fd, file_bytes(f->row_max)) ||
	    !write_at(k->fd, &f->sequence, sizeof(f->sequence), SEQUENCE_AT))
		return false;
	/* seq_cst both times: orders the copies to the file, pairs with try_rows(). */
	atomic_thread_fence(memory_order_seq_cst);
	if (!write_at(k->fd, f, ROWS_AT + f->row_count * sizeof(struct row), 0))
		return false;
	atomic_thread_fence(memory_order_seq_cst);
	f->sequence++;
	return write_at(k->fd, &f->sequence, sizeof(f->sequence), SEQUENCE_AT);
}

/* The last place of a row is kept for saying how many found none. */
static void put(struct row *r, const char *name, uint64_t value)
{
	struct value *last = &r->stats[ROW_STATS - 1];

	if (r->stat_count == ROW_STATS) {
		last->value++;
		return;
	}
	if (r->stat_count == ROW_STATS - 1) {
		name = "stats.dropped";
		value = 1;
	}
	snprintf(r->stats[r->stat_count].name, NAME_BYTES, "%s", name);
	r->stats[r->stat_count++].value = value;
}

static void put_stat(const struct apus_stat *stat, void *user)
{
	put(user, stat->name, stat->value);
}

static struct row *begin_row(struct apus_ctl_stats_file *f, uint32_t kind,
			     const struct apus_guid *guid, const char *topic, uint32_t matched)
{
	struct row *r;

	if (f->row_count == f->row_max)
		return NULL;
	r = &f->rows[f->row_count++];
	r->kind = kind;
	memcpy(r->guid, guid->bytes, 16);
	snprintf(r->topic, sizeof(r->topic), "%.255s", topic);
	r->matched = matched;
	r->stat_count = 0;
	r->flags = 0;
	return r;
}

/* A row of a match; NULL, and counted, if all are taken. Places of endpoints are never given to matches. */
static struct row *begin_match(struct apus_participant *p, uint32_t kind,
			       const struct apus_guid *guid, const char *topic)
{
	if (p->status->stats_matches == 0) {
		p->status->stats_unshown++;
		return NULL;
	}
	p->status->stats_matches--;
	return begin_row(p->status->stats, kind, guid, topic, 1);
}

/* Samples in flight are no problem, so `behind` counts only if it reaches back to an overdue one. */
static uint32_t behind_flag(const struct apus_dp_writer *w, apus_seq behind)
{
	return behind > w->seq.last - w->seq.overdue ? BEHIND : 0;
}

/* The reader that holds up the others, because a KEEP_ALL history is about full of its samples; or NULL. */
static const struct apus_dp_writer_state *find_brake(const struct apus_dp_writer *w)
{
	const struct apus_dp_writer_state *s =
		w->cache.limits.depth ? NULL : apus_dp_writer_slowest(w);

	if (!s || (w->seq.last - s->acked <= apus_dp_cache_capacity(&w->cache) / 2 &&
		   !apus_dp_writer_holds_too_many_bytes(w)))
		return NULL;
	if (s->destination >= w->routes.network_count)
		return s;
	return apus_dp_writer_limit(w, s, apus_mono_now()) == APUS_DP_LIMIT_APPLICATION ? NULL : s;
}

#define SLOW_FEED_BYTES (64 << 10) /* a second */

/* The figures of the path that a reader's samples take. A path without answers has no rate. */
static void put_path(struct row *r, const struct apus_dp_writer *w,
		     const struct apus_dp_writer_state *s, bool waits_for_another)
{
	const struct apus_dp_path *path = w->routes.destinations[s->destination].subflow.path;
	const struct apus_dp_congestion *c = &path->congestion;
	const struct apus_dp_out *out = &w->worker->out;
	const struct apus_mono now = apus_mono_now();
	const enum apus_dp_limit limit = apus_dp_writer_limit(w, s, now);
	const bool is_idle = now.ns - c->round.began.ns > 2 * APUS_NS_PER_SEC + 2 * c->rtt_ns;
	/* A slow feed's rounds take up to a second, so their mean would lag. */
	const int64_t rate = c->rate < SLOW_FEED_BYTES ? c->rate : c->mean_rate;
	/* A group's path has the figures of the one member that its subflow follows. */
	const struct apus_dp_meter *own = &s->net.reach.meter;
	const bool has_own = apus_dp_addr_is_multicast(&path->addr) && own->base_ns;
	const int64_t rtt_ns = has_own ? own->rtt_ns : c->rtt_ns;

	put(r, "match.rtt_us", (uint64_t)((rtt_ns + APUS_NS_PER_US - 1) / APUS_NS_PER_US));
	put(r, "match.rate_bytes", is_idle ? 0 : (uint64_t)((double)rate * c->payload_share));
	put(r, "match.loss_ppm",
	    (uint64_t)((has_own ? (double)apus_dp_meter_loss(own) : c->loss) * 1e6));
	put(r, "match.packet_bytes",
	    (uint64_t)apus_seq_min(apus_dp_path_bytes(&out->mtu, &path->addr), out->packet_bytes));
	put(r, "match.multicast", apus_dp_addr_is_multicast(&path->addr));
	put(r, "match.limit",
	    limit == APUS_DP_LIMIT_APPLICATION && waits_for_another ? APUS_DP_LIMIT_OTHER_READER
								    : limit);
}

static void put_pool(const struct apus_participant *p, struct row *r, const struct apus_writer *w)
{
	struct apus_ctl_shm_use use;

	apus_ctl_shm_use_of_pool(p, w, &use);
	if (!use.slot_bytes)
		return;
	put(r, "writer.shm_bytes", use.bytes);
	put(r, "writer.shm_slot_bytes", use.slot_bytes);
	put(r, "writer.shm_slots", use.slots);
	put(r, "writer.shm_slots_used", use.slots_used);
}

/* The row may be NULL. */
static void put_match_memory(const struct apus_participant *p, struct row *r,
			     const struct apus_guid *writer, const struct apus_guid *reader)
{
	struct apus_ctl_shm_use use;

	if (!r)
		return;
	apus_ctl_shm_use_of_match(p, writer, reader, r->kind == APUS_STATS_MATCHED_READER, &use);
	if (use.fallback)
		put(r, "match.shm_fallback", (uint64_t)use.fallback);
	if (use.bytes)
		put(r, "match.shm_bytes", use.bytes);
	if (!use.slots)
		return;
	put(r, "match.shm_slots", use.slots);
	put(r, "match.shm_slots_used", use.slots_used);
	put(r, "match.shm_waiting", use.waiting);
}

/* Under the worker's turn. */
static void put_matched_readers(struct apus_participant *p, const struct apus_writer *w)
{
	const struct apus_dp_writer_state *brake = find_brake(w->dp);

	APUS_DP_EACH_MATCH (s, w->dp) {
		apus_seq behind = apus_dp_is_reliable(s) && !s->net.awaited
					  ? w->dp->seq.last - apus_dp_writer_acked_by(w->dp, s)
					  : 0;
		struct row *r = begin_match(p, APUS_STATS_MATCHED_READER, &s->guid, w->topic);

		if (!r)
			continue;
		put(r, "match.behind", behind > 0 ? (uint64_t)behind : 0);
		put(r, "match.silent", s->demoted);
		put(r, "match.awaited", s->net.awaited);
		if (s->destination < w->dp->routes.network_count)
			put_path(r, w->dp, s, brake && brake != s);
		else if (s->demoted || s == brake)
			put(r, "match.limit", APUS_DP_LIMIT_READER);
		put_match_memory(p, r, &w->dp->config.guid, &s->guid);
		r->flags = (s->demoted ? SILENT : 0) | behind_flag(w->dp, behind);
	}
}

/* Under the worker's turn; lapses have been booked. */
static void put_matched_writers(struct apus_participant *p, const struct apus_reader *rd)
{
	const struct apus_dp_peers *peers = &rd->dp->inbox.peers;
	const struct apus_ctl_match *m = NULL;

	/* A raw reader does not track liveliness, so only the graph knows its writers. */
	while (rd->dp->config.sink && (m = apus_ctl_graph_next_match(p->graph, rd->endpoint, m))) {
		const struct apus_guid *writer =
			&apus_ctl_graph_endpoint_at(p->graph, m->writer)->guid;

		put_match_memory(p, begin_match(p, APUS_STATS_MATCHED_WRITER, writer, rd->topic),
				 writer, &rd->dp->config.guid);
	}
	for (uint32_t i = 0; i < peers->capacity; i++) {
		const struct apus_dp_peer *peer = &peers->peers[i];
		struct row *r;

		if (!peer->used)
			continue;
		r = begin_match(p, APUS_STATS_MATCHED_WRITER, &peer->guid, rd->topic);
		if (!r)
			continue;
		put(r, "match.alive", peer->lease.alive);
		put(r, "match.losses", peer->lease.losses);
		put_match_memory(p, r, &peer->guid, &rd->dp->config.guid);
		r->flags = peer->lease.alive ? 0 : NOT_ALIVE;
	}
}

static void put_writer(struct apus_participant *p, struct apus_writer *w)
{
	struct apus_mono now;
	struct apus_dp_graph_status graph;
	struct row *r;
	uint64_t behind;
	uint32_t last;

	apus_dp_board_mine(&w->board, &graph);
	r = begin_row(p->status->stats, APUS_STATS_WRITER, &w->dp->config.guid, w->topic,
		      graph.current);

	if (!r)
		return;
	apus_visit_writer_stats(w, put_stat, r);
	put(r, "status.transitions", graph.transitions);
	put(r, "status.incompatible", graph.incompatible);
	put(r, "status.inconsistent", graph.inconsistent);
	now = apus_dp_writer_lock_current(w);
	apus_dp_writer_expire(w->dp, now);
	behind = (uint64_t)(w->dp->seq.last - w->dp->seq.min_acked);
	put(r, "status.behind", behind);
	put(r, "status.liveliness_lost", w->dp->lease.losses);
	put(r, "status.deadline_missed",
	    apus_dp_deadlines_missed(&w->dp->cache.deadlines, now, &last));
	r->flags = behind_flag(w->dp, (apus_seq)behind);
	put_pool(p, r, w);
	put_matched_readers(p, w);
	apus_dp_worker_end_turn(w->worker);
	/* A reader that the writer has given up no longer counts as behind, and is still a problem. */
	for (const struct row *match = r + 1;
	     match < p->status->stats->rows + p->status->stats->row_count; match++)
		r->flags |= match->flags;
}

static void put_reader(struct apus_participant *p, struct apus_reader *rd)
{
	struct apus_mono now;
	struct apus_dp_liveliness_cursor none = {0, 0};
	struct apus_dp_liveliness live;
	struct apus_dp_graph_status graph;
	struct row *r;
	apus_instance last;

	apus_dp_board_mine(&rd->board, &graph);
	r = begin_row(p->status->stats, APUS_STATS_READER, &rd->dp->config.guid, rd->topic,
		      graph.current);

	if (!r)
		return;
	now = apus_dp_reader_lock_current(rd);
	apus_dp_reader_count_skipped(rd->dp);
	apus_ctl_domain_visit_reader(rd, put_stat, r);
	put(r, "status.transitions", graph.transitions);
	put(r, "status.incompatible", graph.incompatible);
	put(r, "status.inconsistent", graph.inconsistent);
	apus_dp_peers_observe(&rd->dp->inbox.peers, &none, now, &live);
	put(r, "status.lost", apus_dp_lost_total(&rd->dp->inbox.counters));
	put(r, "status.rejected", rd->dp->inbox.counters.rejected);
	put(r, "status.available",
	    rd->dp->config.sink ? apus_counter_get(&rd->dp->counters.results[APUS_DP_STORED])
				: rd->dp->inbox.counters.available);
	put(r, "status.waiting", rd->dp->inbox.history.sample_count);
	put(r, "status.alive", apus_dp_with_idle(&rd->idle, live.alive_count));
	put(r, "status.not_alive", live.not_alive_count);
	put(r, "status.liveliness_losses", live.losses);
	put(r, "status.deadline_missed", apus_dp_reader_deadlines(rd->dp, now, &last));
	put_matched_writers(p, rd);
	r->flags = (live.not_alive_count ? NOT_ALIVE : 0) | (rd->dp->room.any_refused ? FULL : 0);
	apus_dp_worker_end_turn(rd->worker);
}

/* Groups share the places of matches. */
static void put_udp(struct apus_participant *p, const struct apus_stats_row *row)
{
	struct row *r = row->kind == APUS_STATS_UDP_GROUP
				? begin_match(p, row->kind, &row->guid, row->topic)
				: begin_row(p->status->stats, row->kind, &row->guid, row->topic,
					    row->matched);

	if (!r)
		return;
	for (uint32_t i = 0; i < row->stat_count; i++)
		put_stat(&row->stats[i], r);
	r->flags = *row->problem ? SILENT : 0;
}

/* The first row keeps places for the two counters that put_all() adds, and for put()'s own. */
static void put_participant_stat(const struct apus_stat *stat, void *user)
{
	struct apus_ctl_stats_file *f = user;

	if (f->row_count == 1 && f->rows[0].stat_count == ROW_STATS - 3) {
		f->rows[f->row_count++] = f->rows[0];
		f->rows[1].stat_count = 0;
		f->rows[1].flags = CONTINUES;
	}
	put(&f->rows[f->row_count - 1], stat->name, stat->value);
}

/* Fills p->status->stats, with up to p->status->stats_matches rows of matches. */
static void put_all(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_stats_file *f = p->status->stats;
	struct apus_guid self = apus_participant_guid(p);
	struct row *r;

	f->row_count = 0;
	p->status->stats_unshown = 0;
	r = begin_row(f, APUS_STATS_PARTICIPANT, &self, p->config.participant_name, 0);
	if (apus_ctl_shm_count_ends(p) >= 0)
		put(r, "shm.match_ends", (uint64_t)apus_ctl_shm_count_ends(p));
	apus_visit_stats(p, put_participant_stat, f);
	for (struct apus_writer *w = p->writers; w; w = w->next)
		put_writer(p, w);
	for (struct apus_reader *rd = p->readers; rd; rd = rd->next)
		put_reader(p, rd);
	apus_ctl_udp_visit(p, put_udp);
	for (uint32_t i = 1; i < f->row_count; i++)
		r->matched += f->rows[i].kind <= APUS_STATS_READER ? f->rows[i].matched : 0;
	put(r, "stats.unshown_matches", p->status->stats_unshown);
	put(r, "stats.failed_updates",
	    p->status->stats_keeper ? p->status->stats_keeper->failed : 0);
	f->mono_ns = now.ns;
}

int apus_ctl_stats_snapshot(struct apus_participant *p, struct apus_mono now)
{
	struct apus_ctl_stats_file *kept = p->status->stats, *f;
	uint64_t matches;
	uint32_t row_max = count_rows(p, &matches);
	int fd = -1;

	p->status->stats_matches = match_rows(matches);
	row_max += p->status->stats_matches;
	f = calloc(1, file_bytes(row_max));
	if (!f)
		return -1;
	*f = (struct apus_ctl_stats_file){MAGIC, sizeof(struct row), row_max, (uint32_t)getpid(),
					  .sequence = 2};
	p->status->stats = f;
	put_all(p, now);
	p->status->stats = kept;
	if (is_permitted(file_bytes(row_max)))
		fd = memfd_create("apus-stats", MFD_CLOEXEC);
	if (fd >= 0 && !write_at(fd, f, file_bytes(row_max), 0)) {
		close(fd);
		fd = -1;
	}
	free(f);
	return fd;
}

struct apus_mono apus_ctl_domain_stats_turn(struct apus_participant *p, struct apus_mono now)
{
	apus_ctl_stats_socket_poll(p, now);
	if (!p->status->stats)
		return (struct apus_mono){INT64_MAX};
	if (now.ns < p->status->stats_due.ns)
		return p->status->stats_due;
	p->status->stats_due = apus_mono_add(now, PERIOD_NS);
	p->status->stats_matches = reserve_rows(p);
	put_all(p, now);
	p->status->stats_keeper->failed += !publish(p->status->stats_keeper, p->status->stats);
	return p->status->stats_due;
}

struct apus_mono apus_ctl_stats_relay_turn(struct apus_ctl_stats_file *f,
					   struct apus_ctl_stats_keeper *k,
					   apus_ctl_relay_visit_fn *visit, struct apus_relay *relay,
					   const char *name, uint32_t queue_count,
					   struct apus_mono now)
{
	static const struct apus_guid none;
	struct row *r;

	f->row_count = 0;
	r = begin_row(f, APUS_STATS_RELAY, &none, name, queue_count);
	visit(relay, put_stat, r);
	put(r, "stats.failed_updates", k->failed);
	f->mono_ns = now.ns;
	k->failed += !publish(k, f);
	return apus_mono_add(now, PERIOD_NS);
}

/* --- reading ------------------------------------------------------------------------------------- */

struct apus_stats {
	uint32_t row_max, pid;
	bool lacks_memory;
	bool is_answer;   /* to a request on a socket, so it has no keeper */
	int fd;           /* also to ask for its keeper's lock */
	struct row *copy; /* row_max, which follows the rows that the file has had */
};

static bool read_at(int fd, void *bytes, size_t count, size_t offset)
{
	for (size_t done = 0; done < count;) {
		ssize_t n = pread(fd, (char *)bytes + done, count - done, (off_t)(offset + done));

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		done += (size_t)n;
	}
	return true;
}

/* The size of the file and its head disagree for a moment while the keeper extends the file. */
static bool read_head(int fd, struct apus_ctl_stats_file *head)
{
	struct stat st;

	for (int i = 0, settled = 0; i < TRIES && settled < 2; i++) {
		if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) ||
		    !read_at(fd, head, sizeof(*head), 0) || head->magic != MAGIC ||
		    head->row_bytes != sizeof(struct row) || head->row_max == 0)
			return false;
		if (st.st_size == (off_t)file_bytes(head->row_max))
			return true;
		if (head->sequence & 1)
			usleep(1000);
		else
			settled++;
	}
	return false;
}

int apus_stats_open(const char *path, struct apus_stats **stats_out)
{
	return apus_stats_open_within(path, ANSWER_NS, stats_out);
}

int apus_stats_open_within(const char *path, int64_t timeout_ns, struct apus_stats **stats_out)
{
	APUS_DEFER_CANCEL;
	struct apus_ctl_stats_file head;
	struct apus_stats *s;
	struct stat st;
	uint32_t peer = 0;
	bool is_socket;
	int fd;

	if (!path || !stats_out || timeout_ns < 1 || timeout_ns > 60 * APUS_NS_PER_SEC)
		return APUS_EINVAL;
	is_socket = stat(path, &st) == 0 && S_ISSOCK(st.st_mode);
	fd = is_socket ? apus_ctl_stats_request(path, timeout_ns, &peer)
		       : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return is_socket ? fd : APUS_ENOENT;
	if (!read_head(fd, &head)) {
		close(fd);
		return APUS_EENCODING;
	}
	s = calloc(1, sizeof(*s));
	if (!s) {
		close(fd);
		return APUS_ENOMEM;
	}
	s->fd = fd;
	s->pid = is_socket ? peer : head.pid; /* 0: it is outside our PID namespace */
	s->is_answer = is_socket;
	*stats_out = s;
	return 0;
}

void apus_stats_close(struct apus_stats *stats)
{
	APUS_DEFER_CANCEL;

	if (!stats)
		return;
	close(stats->fd);
	free(stats->copy);
	free(stats);
}

bool apus_stats_is_stale(const struct apus_stats *stats)
{
	struct flock lock = whole(F_RDLCK);

	if (!stats)
		return false;
	return !stats->is_answer && fcntl(stats->fd, F_OFD_GETLK, &lock) == 0 &&
	       lock.l_type == F_UNLCK;
}

uint32_t apus_stats_pid(const struct apus_stats *stats)
{
	return stats ? stats->pid : 0;
}

int64_t apus_stats_time_ns(const struct apus_stats *stats)
{
	APUS_DEFER_CANCEL;
	int64_t mono_ns = 0;

	if (!stats)
		return apus_fail_argument();
	return read_at(stats->fd, &mono_ns, sizeof(mono_ns), MONO_AT) ? mono_ns : 0;
}

static bool reserve_copy(struct apus_stats *s, uint32_t count)
{
	struct row *copy;
	struct stat st;

	if (count <= s->row_max)
		return true;
	if (fstat(s->fd, &st) != 0 || st.st_size < (off_t)file_bytes(count))
		return false;
	copy = realloc(s->copy, count * sizeof(*copy));
	s->lacks_memory = !copy;
	if (!copy)
		return false;
	s->copy = copy;
	s->row_max = count;
	return true;
}

/* Reads what publish() has written; 0 if it is being written, or has been cut short. The file is another's: every
 * number in it is bounded. */
static uint32_t try_rows(struct apus_stats *s)
{
	struct apus_ctl_stats_file head;
	uint64_t before, after;
	uint32_t count;

	if (!read_at(s->fd, &before, sizeof(before), SEQUENCE_AT) || !before)
		return 0;
	/* A keeper that was killed in the middle will not finish: what there is of its last update has to do. */
	if ((before & 1) && !apus_stats_is_stale(s))
		return 0;
	/* seq_cst both times: orders the copies from the file, pairs with publish(). */
	atomic_thread_fence(memory_order_seq_cst);
	if (!read_at(s->fd, &head, sizeof(head), 0))
		return 0;
	count = head.row_count < head.row_max ? head.row_count : head.row_max;
	if (!reserve_copy(s, count) ||
	    !read_at(s->fd, s->copy, count * sizeof(struct row), ROWS_AT))
		return 0;
	atomic_thread_fence(memory_order_seq_cst);
	if (!read_at(s->fd, &after, sizeof(after), SEQUENCE_AT) || after != before)
		return 0;
	return count;
}

/* One consistent copy; the number of its rows, or 0. */
static uint32_t copy_rows(struct apus_stats *s)
{
	for (int i = 0; i < TRIES && !s->lacks_memory; i++) {
		uint32_t count = try_rows(s);

		if (count > 0)
			return count;
		usleep(1000);
	}
	return 0;
}

static bool show(const struct row *r, uint32_t rows,
		 bool (*visit)(const struct apus_stats_row *, void *), void *user)
{
	struct apus_stat stats[PARTICIPANT_ROWS * ROW_STATS];
	struct row copy[PARTICIPANT_ROWS] = {*r};
	struct apus_stats_row out = {
		.kind = copy->kind <= APUS_STATS_UDP_GROUP ? (enum apus_stats_kind)copy->kind
							   : APUS_STATS_PARTICIPANT,
		.topic = copy->topic,
		.problem = copy->flags & NOT_ALIVE ? "not alive"
			   : copy->flags & SILENT  ? "silent"
			   : copy->flags & FULL    ? "full"
			   : copy->flags & BEHIND  ? "behind"
						   : "",
		.matched = copy->matched,
		.stats = stats,
	};

	copy->topic[sizeof(copy->topic) - 1] = '\0';
	memcpy(out.guid.bytes, copy->guid, 16);
	memcpy(copy + 1, r + 1, (rows - 1) * sizeof(*r));
	for (struct row *c = copy; c < copy + rows; c++)
		for (uint32_t i = 0; i < c->stat_count && i < ROW_STATS; i++) {
			c->stats[i].name[NAME_BYTES - 1] = '\0';
			stats[out.stat_count++] =
				(struct apus_stat){c->stats[i].name, c->stats[i].value};
		}
	return visit(&out, user);
}

int apus_stats_visit(struct apus_stats *stats, bool (*visit)(const struct apus_stats_row *, void *),
		     void *user)
{
	APUS_DEFER_CANCEL;
	uint32_t count;
	int shown = 0;

	if (!stats || !visit)
		return apus_fail_argument();
	stats->lacks_memory = false;
	count = copy_rows(stats);
	if (count == 0)
		return stats->lacks_memory ? APUS_ENOMEM : APUS_EAGAIN;
	for (uint32_t i = 0, rows; i < count; i += rows, shown++) {
		rows = i + 1 < count && stats->copy[i + 1].flags & CONTINUES ? PARTICIPANT_ROWS : 1;
		if (!show(&stats->copy[i], rows, visit, user))
			break;
	}
	return shown;
}
