/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Participants of this host and user: finding them, talking to them, hearing of their end. See shm/shm.c for
 * what is said.
 *
 * A connection that ends says that its maker has closed; that it is dead its pidfd says, a moment later, which came with
 * its first message. Whoever is destroyed in good order says BYE first, so a death is the end of a process that has not;
 * all that a dead process has said is read before it is judged. After exec() the process lives on, so a peer that has
 * hung up and listens no more counts as dead too.
 *
 * A lack of descriptors costs the matches that are made meanwhile their route, and no more: a
 * message counts without its descriptors, and who could not return a HELLO is connected to again.
 */
#include "control/participant/shm/internal.h"

#include "base/denial.h"
#include "base/fresh.h"
#include "base/log.h"
#include "base/shared/refusal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#define MAGIC       0x53555041u /* "APUS" */
#define VERSION     10
#define CONNECTIONS 256  /* that others made, besides one for each peer; more are hung up on */
#define EVENTS      64   /* descriptors served in a round */
#define MESSAGES    64   /* read of one connection in a round */
#define LETTERS     4096 /* kept for one peer, besides three for each of its routes */
#define GREET_NS    APUS_NS_PER_SEC /* until a peer returns our HELLO */
#define LAST_ROUNDS 32 /* of a dead process's connections: more than a socket's buffer holds */

/* Between two attempts to pass descriptors that Linux has refused, and until messages go without. */
#define THROTTLED_RETRY_NS (10 * APUS_NS_PER_MS)
#define THROTTLED_MAX_NS   (2 * APUS_NS_PER_SEC)
/* The first and the last check whether a peer that has hung up still listens. */
#define FIRST_CHECK_NS (100 * APUS_NS_PER_MS)
#define LAST_CHECK_NS  (32 * FIRST_CHECK_NS)

static void name_of(const struct apus_prefix *prefix, char out[2 * sizeof(*prefix) + 1])
{
	for (size_t i = 0; i < sizeof(prefix->bytes); i++)
		snprintf(out + 2 * i, 3, "%02x", prefix->bytes[i]);
}

/* Descriptors that others have, too, stay in an epoll set when they are closed here. */
static void drop_fd(struct apus_ctl_shm *s, int fd)
{
	if (fd < 0)
		return;
	if (s->epoll >= 0)
		(void)epoll_ctl(s->epoll, EPOLL_CTL_DEL, fd, NULL);
	close(fd);
}

static int watch(struct apus_ctl_shm *s, int fd)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};

	return fd < 0 || apus_note_denial("epoll_ctl()",
					  epoll_ctl(s->epoll, EPOLL_CTL_ADD, fd, &event)) == 0
		       ? 0
		       : APUS_EIO;
}

static void keep_spare(struct apus_ctl_shm *s)
{
	if (s->spare < 0)
		s->spare = fcntl(s->epoll, F_DUPFD_CLOEXEC, 0);
}

/* Its connection has come, perhaps in the place of the participant's spare; or never will. */
static void release_spare(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	if (s->spare < 0)
		s->spare = peer->spare;
	else if (peer->spare >= 0)
		close(peer->spare);
	peer->spare = -1;
}

/* --- peers --------------------------------------------------------------------------------------- */

static bool is_ours(const struct apus_ctl_shm_message *m)
{
	return m->magic == MAGIC && m->version == VERSION;
}

static void tear_up(struct apus_ctl_shm_letter *l)
{
	for (uint32_t i = 0; i < l->fd_count; i++)
		close(l->fds[i]);
	free(l);
}

/* The first letter is sent, or nobody is there to read it. */
static void drop_first(struct apus_ctl_shm_peer *peer)
{
	struct apus_ctl_shm_letter *l = peer->letters;

	peer->letters = l->next;
	peer->letter_count--;
	tear_up(l);
}

/* Keeps a message that there is no room for in the socket, as when many matches are settled in one turn. */
static int keep(struct apus_ctl_shm_peer *peer, const struct apus_ctl_shm_message *m,
		const int *fds, uint32_t fd_count)
{
	struct apus_ctl_shm_letter *l =
		peer->letter_count < LETTERS + 3 * peer->route_count ? calloc(1, sizeof(*l)) : NULL;

	if (!l)
		return APUS_EAGAIN;
	l->message = *m;
	while (l->fd_count < fd_count) {
		int fd = fcntl(fds[l->fd_count], F_DUPFD_CLOEXEC, 0);

		if (fd < 0) {
			tear_up(l);
			return APUS_EAGAIN;
		}
		l->fds[l->fd_count++] = fd;
	}
	if (!peer->letters)
		peer->letters_end = &peer->letters;
	*peer->letters_end = l;
	peer->letters_end = &l->next;
	peer->letter_count++;
	return 0;
}

/* Other programs of the user may keep too many descriptors in flight for good. A message then goes
 * without its own, and the peer answers as if it had had no room for them. */
static int transmit(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer,
		    const struct apus_ctl_shm_message *m, const int *fds, uint32_t fd_count)
{
	const int rc = apus_shm_send(peer->out, m, sizeof(*m), fds, fd_count);

	peer->is_throttled = rc == APUS_EAGAIN && errno != EAGAIN;
	if (rc == 0 && fd_count)
		s->throttled.ns = 0;
	if (!peer->is_throttled || !fd_count)
		return rc;
	if (!s->throttled.ns)
		s->throttled = apus_mono_now();
	if (apus_mono_now().ns - s->throttled.ns < THROTTLED_MAX_NS)
		return rc;
	apus_warn(
		"new matches use the network, because programs of this user have too many file descriptors in flight; end or continue the stopped ones, or raise ulimit -n");
	peer->bells_sent = 0;
	return apus_shm_send(peer->out, m, sizeof(*m), NULL, 0);
}

static void deliver(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	for (const struct apus_ctl_shm_letter *l; (l = peer->letters); drop_first(peer))
		if (peer->out >= 0 &&
		    transmit(s, peer, &l->message, l->fds, l->fd_count) == APUS_EAGAIN)
			return;
}

/* While the kernel wakes us for the last message, it still counts one byte of it. */
bool apus_ctl_shm_has_read_all(const struct apus_ctl_shm_peer *peer)
{
	return !peer->letters &&
	       apus_shm_unread_bytes(peer->out) < sizeof(struct apus_ctl_shm_message);
}

/* A refused message causes an event as well, so a throttled peer has a timer instead. */
bool apus_ctl_shm_watch_reads(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	struct epoll_event edge = {.events = EPOLLOUT | EPOLLET, .data.fd = peer->out};
	const bool is_wanted = peer->letters ? !peer->is_throttled : peer->queue != NULL;

	if (peer->out >= 0 && is_wanted != peer->is_watched &&
	    epoll_ctl(s->epoll, is_wanted ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, peer->out, &edge) != 0)
		return false;
	peer->is_watched = is_wanted && peer->out >= 0;
	return true;
}

int apus_ctl_shm_say(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
		     struct apus_ctl_shm_message *m, const int *fds, uint32_t fd_count)
{
	int rc = APUS_EAGAIN;

	m->magic = MAGIC;
	m->version = VERSION;
	m->sender = p->prefix;
	if (peer->out < 0)
		return APUS_ECLOSED;
	if (!peer->letters && (rc = transmit(p->shm, peer, m, fds, fd_count)) == APUS_EAGAIN &&
	    m->kind != APUS_CTL_SHM_BYE)
		apus_dp_worker_wake(p->control);
	if (rc != APUS_EAGAIN)
		return rc;
	p->shm->peers_due.ns = 0;
	return keep(peer, m, fds, fd_count);
}

void apus_ctl_shm_say_of(struct apus_participant *p, const struct apus_ctl_shm_route *r,
			 enum apus_ctl_shm_kind kind)
{
	struct apus_ctl_shm_message m = {.kind = (uint16_t)kind,
					 .writer = r->writer,
					 .reader = r->reader,
					 .offer = r->offer};

	if (kind == APUS_CTL_SHM_REFUSE || kind == APUS_CTL_SHM_DETACH)
		m.no_reader = !apus_ctl_graph_endpoint(p->graph, &r->reader);
	(void)apus_ctl_shm_say(p, r->peer, &m, NULL, 0);
}

bool apus_ctl_shm_is_there(const struct apus_ctl_shm_peer *peer)
{
	struct pollfd out = {.fd = peer->out};

	/* Errors are told unasked. */
	return peer->out >= 0 && !peer->left && poll(&out, 1, 0) == 0;
}

void apus_ctl_domain_shm_announce(const struct apus_participant *p, struct apus_wire_shm *out)
{
	memset(out, 0, sizeof(*out));
	if (!p->shm)
		return;
	out->version = VERSION;
	out->user = p->shm->place.user;
	out->host = p->shm->place.host;
	out->directory = p->shm->place.directory;
}

/* What two participants announce against meeting; APUS_SHM_POSSIBLE if nothing. */
static int compare(const struct apus_wire_shm *a, const struct apus_wire_shm *b)
{
	if (!a->version || !b->version)
		return APUS_SHM_NOT_OFFERED;
	if (a->host && b->host && a->host != b->host)
		return APUS_SHM_HOST;
	if (a->version != b->version)
		return APUS_SHM_VERSION;
	/* In one directory the users are of one group, or one user in two user namespaces. */
	if (a->directory == b->directory)
		return APUS_SHM_POSSIBLE;
	return a->user != b->user ? APUS_SHM_USER : APUS_SHM_DIRECTORY;
}

static int compare_with(const struct apus_participant *p, const struct apus_prefix *prefix)
{
	const struct apus_ctl_participant *other = apus_ctl_graph_participant(p->graph, prefix);

	return other ? compare(&p->self.shm, &other->record.shm) : APUS_SHM_NOT_OFFERED;
}

int apus_ctl_domain_shm_why(const struct apus_participant *p, const struct apus_ctl_match *match,
			    const struct apus_ctl_endpoint *writer,
			    const struct apus_ctl_endpoint *reader)
{
	if (writer->is_local && reader->is_local && !apus_ctl_shm_crosses_workers(writer, reader))
		return APUS_SHM_PROCESS;
	if ((writer->is_local || reader->is_local) && !p->shm)
		return APUS_SHM_OFF;
	if (match && apus_ctl_domain_shm_has(p, match))
		return APUS_SHM_USED;
	if (match && p->shm && p->shm->matches[match->idx].network_id == match->id)
		return p->shm->matches[match->idx].why;
	return compare(&writer->participant->record.shm, &reader->participant->record.shm);
}

/* `fd` is new, so all lower numbers are in use. */
bool apus_ctl_shm_is_short_of_descriptors(const struct apus_participant *p, int fd)
{
	struct rlimit limit;

	return p->config.shm == APUS_CTL_SHM_AUTO && getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
	       (rlim_t)fd >= limit.rlim_cur / 4 * 3;
}

/* Connects to who listens under a name. Returns a descriptor, or -1 and why there is none. What is announced decides where
 * it says that the answer could not be understood, or is a stranger's; else it explains. */
static int meet(struct apus_participant *p, const struct apus_prefix *prefix, const char *name,
		int *why_out)
{
	int fd;

	*why_out = compare_with(p, prefix);
	if (*why_out == APUS_SHM_HOST || *why_out == APUS_SHM_VERSION)
		return -1;
	fd = apus_shm_connect(p->shm->directory, name);
	if (fd >= 0 && apus_ctl_shm_is_short_of_descriptors(p, fd)) {
		close(fd);
		*why_out = APUS_SHM_MEMORY;
		return -1;
	}
	if (fd >= 0)
		return fd;
	if (*why_out == APUS_SHM_POSSIBLE)
		*why_out = APUS_SHM_UNREACHABLE;
	return -1;
}

/* A link may break between the living, when one does not understand the other. */
static bool still_listens(const struct apus_ctl_shm *s, const char *name)
{
	int fd = apus_shm_connect(s->directory, name);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

bool apus_ctl_shm_is_mute(const struct apus_ctl_shm *s, const struct apus_ctl_shm_peer *peer)
{
	char name[sizeof(s->name)];

	name_of(&peer->prefix, name);
	return !peer->greeted && !apus_ctl_shm_is_there(peer) && still_listens(s, name);
}

struct apus_ctl_shm_peer *apus_ctl_shm_find_peer(const struct apus_ctl_shm *s,
						 const struct apus_prefix *prefix)
{
	struct apus_ctl_shm_peer *peer = s->peers;

	while (peer && !apus_prefix_equal(&peer->prefix, prefix))
		peer = peer->next;
	return peer;
}

/* It may die before it has said who it is, or there was no descriptor for what it said. */
static void watch_listener(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	peer->pidfd = apus_shm_listener_process(peer->out);
	if (peer->pidfd < 0 || watch(s, peer->pidfd) != 0) {
		drop_fd(s, peer->pidfd);
		peer->pidfd = -1;
	}
}

/* Takes a new connection over, and says HELLO on it. */
static struct apus_ctl_shm_peer *add_peer(struct apus_participant *p,
					  const struct apus_prefix *prefix, int fd, int *why_out)
{
	struct apus_ctl_shm *s = p->shm;
	struct apus_ctl_shm_message hello = {.kind = APUS_CTL_SHM_HELLO, .fell_back = s->fell_back};
	struct apus_ctl_shm_peer *peer = calloc(1, sizeof(*peer));
	int spare = peer ? fcntl(s->epoll, F_DUPFD_CLOEXEC, 0) : -1;

	*why_out = APUS_SHM_MEMORY;
	if (spare < 0) {
		free(peer);
		close(fd);
		return NULL;
	}
	*peer = (struct apus_ctl_shm_peer){
		.next = s->peers, .prefix = *prefix, .out = fd, .pidfd = -1, .spare = spare};
	peer->is_same_sandbox = apus_shm_is_same_sandbox(fd);
	s->peers = peer;
	s->peer_count++;
	s->peers_due.ns = 0;
	peer->greet_due = apus_mono_add(apus_mono_now(), GREET_NS);
	/* A kernel that gives us the peer's pidfd also gives the peer ours. */
	watch_listener(s, peer);
	if (apus_ctl_shm_say(p, peer, &hello, &s->self, s->self >= 0 && peer->pidfd < 0) != 0) {
		close(fd);
		drop_fd(s, peer->pidfd);
		peer->out = peer->pidfd = -1;
		*why_out = APUS_SHM_GONE;
		return NULL;
	}
	*why_out = APUS_SHM_POSSIBLE;
	apus_counter_add(&p->shm_status->counters.links, 1);
	return peer;
}

/* It has hung up without a word, so nothing is shared with it. Routes that wait for it keep the old
 * link, and are given up in their time. */
static struct apus_ctl_shm_peer *
link_anew(struct apus_participant *p, struct apus_ctl_shm_peer *old, const char *name, int *why_out)
{
	int fd = apus_shm_connect(p->shm->directory, name);

	if (fd < 0) {
		*why_out = fd == APUS_ENOENT ? APUS_SHM_GONE : APUS_SHM_UNREACHABLE;
		return NULL;
	}
	drop_fd(p->shm, old->out);
	drop_fd(p->shm, old->pidfd);
	old->out = old->pidfd = -1;
	apus_ctl_shm_start_peer(p, old);
	release_spare(p->shm, old);
	return add_peer(p, &old->prefix, fd, why_out);
}

/* A participant of this host, connected to if need be. NULL: it is not on this host, or does not listen. */
struct apus_ctl_shm_peer *apus_ctl_shm_peer_of(struct apus_participant *p,
					       const struct apus_prefix *prefix, int *why_out)
{
	struct apus_ctl_shm *s = p->shm;
	struct apus_ctl_shm_peer *peer = apus_ctl_shm_find_peer(s, prefix);
	char name[sizeof(s->name)];

	*why_out = APUS_SHM_POSSIBLE;
	if (peer && peer->greeted && peer->out >= 0 && peer->pidfd >= 0)
		return peer;
	name_of(prefix, name);
	if (!peer) {
		int fd = meet(p, prefix, name, why_out);

		return fd < 0 ? NULL : add_peer(p, prefix, fd, why_out);
	}
	if (!peer->greeted && !apus_ctl_shm_is_there(peer))
		return link_anew(p, peer, name, why_out);
	*why_out = APUS_SHM_GONE;
	if (peer->out < 0 && !peer->left && still_listens(s, name))
		*why_out = APUS_SHM_UNREACHABLE;
	if (peer->out >= 0 && peer->pidfd < 0)
		watch_listener(s, peer);
	return peer->out < 0 ? NULL : peer;
}

bool apus_ctl_domain_shm_lives(const struct apus_participant *p, const struct apus_prefix *prefix)
{
	const struct apus_ctl_shm_peer *peer =
		p->shm ? apus_ctl_shm_find_peer(p->shm, prefix) : NULL;

	return peer && peer->pidfd >= 0 && apus_ctl_shm_is_there(peer) &&
	       !apus_shm_is_dead(peer->pidfd);
}

/* --- messages ------------------------------------------------------------------------------------ */

static struct apus_ctl_shm_peer *greet(struct apus_participant *p,
				       const struct apus_ctl_shm_message *m,
				       struct apus_shm_message *raw)
{
	int why;
	struct apus_ctl_shm_peer *peer = apus_ctl_shm_peer_of(p, &m->sender, &why);

	/* It has gone since; whether in good order, its next messages tell. */
	if (!peer && why == APUS_SHM_GONE)
		peer = apus_ctl_shm_find_peer(p->shm, &m->sender);
	if (!peer || peer->out < 0)
		return NULL;
	peer->greeted = true;
	if (m->fell_back)
		apus_ctl_shm_start_peer(p, peer);
	release_spare(p->shm, peer);
	if (peer->told || raw->fd_count != 1 || watch(p->shm, raw->fds[0]) != 0)
		return peer;
	drop_fd(p->shm, peer->pidfd);
	peer->told = true;
	peer->pidfd = raw->fds[0];
	raw->fds[0] = -1;
	return peer;
}

/* Writers speak of their own writers, readers of their own readers. */
static bool speaks_for_itself(const struct apus_ctl_shm_message *m)
{
	bool of_writer = m->kind == APUS_CTL_SHM_OFFER || m->kind == APUS_CTL_SHM_NONE ||
			 m->kind == APUS_CTL_SHM_WITHDRAW || m->kind == APUS_CTL_SHM_DOORBELL;
	struct apus_prefix prefix = apus_guid_prefix(of_writer ? &m->writer : &m->reader);

	return apus_prefix_equal(&prefix, &m->sender);
}

/* The other side has closed, or is dead: nobody looks at our memory from there any more. Which of the two, the process
 * tells, a moment later. */
static void lose(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	drop_fd(p->shm, peer->out);
	peer->out = -1;
	peer->hung_up = apus_mono_now();
	peer->check_after_ns = peer->left || peer->is_buried ? 0 : FIRST_CHECK_NS;
	if (!peer->left)
		apus_ctl_shm_start_peer(p, peer);
	for (struct apus_ctl_shm_route *r = p->shm->routes; r; r = r->next) {
		if (r->peer != peer)
			continue;
		r->let_go = true;
		/* An offer whose writer's process has gone before we knew of the match. */
		if (r->match_id == 0 && !r->is_writer)
			apus_ctl_shm_mark_ended(p->shm, r);
	}
}

/* False: this connection is of no use. */
static bool handle(struct apus_participant *p, struct apus_ctl_shm_connection *c,
		   struct apus_shm_message *raw)
{
	struct apus_ctl_shm_message m;

	if (raw->length != sizeof(m))
		return false;
	memcpy(&m, raw->bytes, sizeof(m));
	if (!is_ours(&m))
		return false;
	if (!c->peer) {
		if (m.kind != APUS_CTL_SHM_HELLO || apus_prefix_equal(&m.sender, &p->prefix))
			return false;
		c->peer = greet(p, &m, raw);
		c->is_unanswerable = !c->peer;
		return c->peer != NULL;
	}
	if (!apus_prefix_equal(&m.sender, &c->peer->prefix) || c->peer->left)
		return false;
	if (m.kind == APUS_CTL_SHM_BYE) {
		c->peer->left = true;
		lose(p, c->peer);
		return true; /* it hangs up */
	}
	if (!speaks_for_itself(&m))
		return false;
	switch (m.kind) {
	case APUS_CTL_SHM_OFFER: apus_ctl_shm_on_offer(p, c->peer, &m, raw); return true;
	case APUS_CTL_SHM_NONE: apus_ctl_shm_on_none(p, c->peer, &m); return true;
	case APUS_CTL_SHM_WITHDRAW: apus_ctl_shm_on_withdraw(p, c->peer, &m); return true;
	case APUS_CTL_SHM_WAITS: apus_ctl_shm_on_waits(p, c->peer, &m); return true;
	case APUS_CTL_SHM_DOORBELL: apus_ctl_shm_on_doorbell(c->peer, &m, raw); return true;
	case APUS_CTL_SHM_BITMAP: apus_ctl_shm_on_bitmap(c->peer, &m, raw); return true;
	case APUS_CTL_SHM_ACCEPT: apus_ctl_shm_on_accept(p, c->peer, &m, raw); return true;
	case APUS_CTL_SHM_REFUSE: apus_ctl_shm_on_refuse(p, c->peer, &m); return true;
	case APUS_CTL_SHM_DETACH: apus_ctl_shm_on_detach(p, c->peer, &m); return true;
	default: return false;
	}
}

/* Reads what has come; false if the connection has ended, or is not worth keeping. */
static bool serve(struct apus_participant *p, struct apus_ctl_shm_connection *c)
{
	struct apus_shm_message raw;
	bool good = true;
	int rc = 0;

	for (int i = 0; i < MESSAGES && good; i++) {
		rc = apus_shm_receive(c->fd, &raw);
		if (rc == APUS_EAGAIN)
			return true;
		if (rc == APUS_ENOMEM) /* who needs the descriptors misses them */
			rc = 0;
		if (rc != 0)
			break;
		good = handle(p, c, &raw);
		apus_shm_message_close(&raw);
	}
	if ((!good && !c->is_unanswerable) || rc == APUS_EENCODING)
		apus_counter_add(&p->shm_status->counters.malformed, 1);
	return good && rc == 0;
}

static void set_deaf(struct apus_ctl_shm *s, bool is_deaf)
{
	struct epoll_event event = {.events = is_deaf ? 0 : EPOLLIN, .data.fd = s->listener};

	if (is_deaf != s->is_deaf && epoll_ctl(s->epoll, EPOLL_CTL_MOD, s->listener, &event) == 0)
		s->is_deaf = is_deaf;
}

/* A writer waits until its offer is answered or hung up on, and either takes a connection. */
static int accept_next(struct apus_ctl_shm *s)
{
	int (*accept_one)(int) = s->for_group ? apus_shm_accept_for_group : apus_shm_accept;
	int fd = accept_one(s->listener);

	if (fd != APUS_ENOMEM || s->spare < 0)
		return fd;
	close(s->spare);
	s->spare = -1;
	return accept_one(s->listener);
}

static void admit_connections(struct apus_ctl_shm *s)
{
	int fd;

	while ((fd = accept_next(s)) >= 0) {
		struct apus_ctl_shm_connection *c =
			s->connection_count < CONNECTIONS + s->peer_count ? calloc(1, sizeof(*c))
									  : NULL;

		if (!c || watch(s, fd) != 0) {
			free(c);
			close(fd);
			continue;
		}
		c->fd = fd;
		c->is_ready = true;
		c->next = s->connections;
		s->connections = c;
		s->connection_count++;
	}
	set_deaf(s, fd == APUS_ENOMEM);
}

/* Participants of a dead process are gone; no need to wait for their leases. */
static void bury(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	struct apus_guid gone =
		apus_guid_make(&peer->prefix, (struct apus_eid){APUS_CTL_EID_PARTICIPANT});
	struct apus_ctl_participant *known = apus_ctl_graph_participant(p->graph, &peer->prefix);
	char name[sizeof(p->shm->name)];

	if (known)
		known->died = !peer->left;
	name_of(&peer->prefix, name);
	(void)apus_shm_clear(p->shm->directory, name);
	drop_fd(p->shm, peer->pidfd);
	peer->pidfd = -1;
	peer->is_buried = true;
	lose(p, peer);
	if (!peer->left)
		apus_counter_add(&p->shm_status->counters.deaths, 1);
	apus_dp_worker_take_turn(p->control);
	apus_ctl_discovery_on_participant_gone(p->discovery, &gone, &peer->prefix, apus_mono_now());
	apus_dp_worker_end_turn(p->control);
}

/* Reads the connections of one peer, or all that are ready; ends those that have ended. Returns how many of them are left. */
static uint32_t serve_connections(struct apus_participant *p, const struct apus_ctl_shm_peer *only)
{
	struct apus_ctl_shm *s = p->shm;
	uint32_t left = 0;

	for (struct apus_ctl_shm_connection **link = &s->connections, *c; (c = *link);) {
		const bool is_skipped = only ? c->peer != only : !c->is_ready;

		c->is_ready = false;
		if (is_skipped || serve(p, c)) {
			left += !only || c->peer == only;
			link = &c->next;
			continue;
		}
		*link = c->next;
		s->connection_count--;
		drop_fd(s, c->fd);
		keep_spare(s); /* before a message brings a descriptor for the place */
		if (c->peer)
			lose(p, c->peer);
		free(c);
	}
	return left;
}

static bool is_among(const struct epoll_event *events, int count, int fd)
{
	while (count > 0 && events[count - 1].data.fd != fd)
		count--;
	return count > 0;
}

void apus_ctl_shm_serve_all(struct apus_participant *p)
{
	struct apus_ctl_shm *s = p->shm;
	struct epoll_event events[EVENTS];
	int count;

	keep_spare(s);
	count = epoll_wait(s->epoll, events, EVENTS, 0);
	if (!s->is_deaf && count <= 0)
		return;
	s->peers_due.ns = 0;
	for (struct apus_ctl_shm_connection *c = s->connections; c; c = c->next)
		c->is_ready = is_among(events, count, c->fd);
	if (s->is_deaf || is_among(events, count, s->listener))
		admit_connections(s);
	(void)serve_connections(p, NULL);
	for (struct apus_ctl_shm_peer *peer = s->peers; peer; peer = peer->next) {
		peer->has_read = peer->is_watched && is_among(events, count, peer->out);
		if (peer->pidfd < 0 || !is_among(events, count, peer->pidfd) ||
		    !apus_shm_is_dead(peer->pidfd))
			continue;
		/* It may have said something since we read, or more than we read; somebody may hold its socket
		 * open, and go on. */
		for (int i = 0; i < LAST_ROUNDS && serve_connections(p, peer) > 0; i++)
			;
		bury(p, peer);
	}
}

/* exec() closes the connections and the listener in any order, so one check is not enough. */
static void check_listener(struct apus_participant *p, struct apus_ctl_shm_peer *peer)
{
	char name[sizeof(p->shm->name)];
	int fd;

	peer->check_after_ns = peer->check_after_ns < LAST_CHECK_NS ? 2 * peer->check_after_ns : 0;
	name_of(&peer->prefix, name);
	fd = apus_shm_connect(p->shm->directory, name);
	if (fd >= 0)
		close(fd);
	else if (fd == APUS_ENOENT && apus_ctl_graph_participant(p->graph, &peer->prefix))
		bury(p, peer);
}

struct apus_mono apus_ctl_shm_serve_peer(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
					 struct apus_mono now)
{
	const bool awaits_hello = !peer->greeted && apus_mono_before(now, peer->greet_due);

	if (peer->has_read || peer->out < 0 ||
	    (!peer->is_watched && !apus_mono_before(now, peer->retry_due))) {
		peer->has_read = false;
		deliver(p->shm, peer);
		apus_ctl_shm_serve_queue(p, peer);
		peer->retry_due = apus_mono_add(now, THROTTLED_RETRY_NS);
	}
	if (!peer->greeted && !awaits_hello)
		apus_ctl_shm_start_peer(p, peer);
	if (peer->check_after_ns && now.ns - peer->hung_up.ns >= peer->check_after_ns)
		check_listener(p, peer);
	(void)apus_ctl_shm_watch_reads(p->shm, peer);
	if (!peer->is_watched && (peer->letters || peer->queue))
		return peer->retry_due;
	if (peer->check_after_ns)
		return apus_mono_add(peer->hung_up, peer->check_after_ns);
	return awaits_hello ? peer->greet_due : (struct apus_mono){INT64_MAX};
}

static void close_bells(struct apus_ctl_shm_peer *peer)
{
	apus_ctl_shm_release_bitmaps(peer->our_bitmaps, APUS_CTL_CORES_MAX);
	apus_ctl_shm_release_bitmaps(peer->its_bitmaps, APUS_CTL_CORES_MAX);
	for (uint32_t i = 0; i < APUS_CTL_CORES_MAX; i++)
		if (peer->bells_held >> i & 1)
			close(peer->bells[i]);
}

static void free_peer(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer)
{
	drop_fd(s, peer->pidfd);
	release_spare(s, peer);
	while (peer->letters)
		drop_first(peer);
	close_bells(peer);
	s->peer_count--;
	free(peer);
}

/* Peers that are gone and of whom nothing is left. */
void apus_ctl_shm_forget_peers(struct apus_participant *p)
{
	struct apus_ctl_shm *s = p->shm;

	for (struct apus_ctl_shm_peer **link = &s->peers, *peer; (peer = *link);) {
		/* One that has closed may yet turn out to be dead, as long as discovery knows it. */
		bool used = peer->out >= 0 || ((peer->pidfd >= 0 || peer->check_after_ns) &&
					       apus_ctl_graph_participant(p->graph, &peer->prefix));

		used |= peer->route_count > 0;
		for (const struct apus_ctl_shm_connection *c = s->connections; c && !used;
		     c = c->next)
			used = c->peer == peer;
		if (used) {
			link = &peer->next;
			continue;
		}
		*link = peer->next;
		free_peer(s, peer);
	}
}

/* --- life ---------------------------------------------------------------------------------------- */

void apus_ctl_domain_shm_restore(struct apus_participant *p)
{
	struct apus_ctl_shm *s = p->shm;

	if (!s || !apus_shm_relisten(s->directory, s->name, s->group, &s->listener))
		return;
	s->is_deaf = false;
	(void)watch(s, s->listener);
	(void)apus_shm_place(s->directory, &s->place);
	apus_ctl_domain_shm_announce(p, &p->self.shm);
	(void)apus_ctl_discovery_set_self(p->discovery, &p->self, apus_mono_now());
}

static int open_directory(struct apus_participant *p, char *why, size_t why_bytes)
{
	const struct apus_ctl_config *c = &p->config;
	struct apus_ctl_shm *s = p->shm;
	gid_t group = APUS_SHM_NO_GROUP;
	int rc;

	s->for_group = c->shm_group[0] != '\0';
	if (s->for_group && apus_shm_find_group(c->shm_group, &group) != 0) {
		snprintf(why, why_bytes, "shm.group: there is no group \"%.64s\"", c->shm_group);
		return APUS_EINVAL;
	}
	s->group = group;
	rc = apus_shm_group_directory(c->shm_directory[0] ? c->shm_directory : NULL, group,
				      s->directory, sizeof(s->directory));
	if (rc != 0)
		snprintf(
			why, why_bytes, "shm.directory: %s: %s", s->directory,
			rc == APUS_EPERM && s->for_group
				? "must be a directory of shm.group with mode 770, not a link, and "
				  "this process must be in that group"
				: apus_shm_directory_error(rc));
	return rc;
}

static int open_shm(struct apus_participant *p, char *why, size_t why_bytes)
{
	struct apus_ctl_shm *s = p->shm = calloc(1, sizeof(*s));
	int rc;

	if (!s)
		return APUS_ENOMEM;
	s->listener = s->epoll = s->self = s->spare = -1;
	apus_ctl_shm_open_routes(p);
	rc = open_directory(p, why, why_bytes);
	if (rc != 0)
		return rc;
	rc = apus_shm_place(s->directory, &s->place);
	if (rc != 0)
		return rc;
	apus_ctl_predecessors_sweep(p, s->directory, true);
	s->own = (struct apus_ctl_shm_peer){
		.prefix = p->prefix, .out = -1, .pidfd = -1, .spare = -1};
	name_of(&p->prefix, s->name);
	s->listener = s->for_group ? apus_shm_listen_for_group(s->directory, s->name)
				   : apus_shm_listen(s->directory, s->name);
	if (s->listener < 0) {
		snprintf(why, why_bytes, "shm: cannot listen in %s: %s", s->directory,
			 s->listener == APUS_EIO ? apus_refusal(errno)
						 : apus_strerror(s->listener));
		return s->listener;
	}
	s->self = apus_shm_self();
	s->epoll = apus_note_denial("epoll_create1()", epoll_create1(EPOLL_CLOEXEC));
	if (s->epoll < 0)
		return APUS_EIO;
	keep_spare(s);
	rc = watch(s, s->listener);
	return rc ? rc : watch(s, p->netwatch_fd);
}

int apus_ctl_domain_shm_open(struct apus_participant *p, char *why, size_t why_bytes)
{
	char *cause = p->shm_status->refusal;
	int rc;

	if (p->config.shm != APUS_CTL_SHM_AUTO)
		return p->config.shm == APUS_CTL_SHM_ON ? open_shm(p, why, why_bytes) : 0;
	rc = open_shm(p, cause, sizeof(p->shm_status->refusal));
	if (rc == 0)
		return 0;
	if (!cause[0])
		snprintf(cause, sizeof(p->shm_status->refusal), "%s",
			 rc == APUS_EIO ? apus_refusal(errno) : apus_strerror(rc));
	apus_ctl_domain_shm_close(p);
	apus_warn("shared memory is unavailable, so samples use the network: %s%s", cause,
		  apus_take_denial());
	return 0;
}

bool apus_ctl_domain_shm_reserve(struct apus_participant *p, uint32_t match_slots)
{
	return !p->shm || APUS_FRESH_RESERVE(p->shm->matches, p->shm->match_capacity, match_slots);
}

int apus_ctl_domain_shm_fd(const struct apus_participant *p)
{
	return p->shm ? p->shm->epoll : -1;
}

void apus_ctl_domain_shm_close(struct apus_participant *p)
{
	struct apus_ctl_shm *s = p->shm;
	struct apus_ctl_shm_connection *c;
	struct apus_ctl_shm_peer *peer;

	if (!s)
		return;
	while (s->routes)
		apus_ctl_shm_free_route(s, s->routes);
	while ((c = s->connections)) {
		s->connections = c->next;
		drop_fd(s, c->fd);
		free(c);
	}
	while ((peer = s->peers)) {
		struct apus_ctl_shm_message bye = {.kind = APUS_CTL_SHM_BYE};

		s->peers = peer->next;
		(void)apus_ctl_shm_say(p, peer, &bye, NULL, 0);
		drop_fd(s, peer->out);
		free_peer(s, peer);
	}
	close_bells(&s->own);
	if (s->listener >= 0)
		apus_shm_unlisten(s->directory, s->name, s->listener);
	if (s->self >= 0)
		close(s->self);
	if (s->spare >= 0)
		close(s->spare);
	if (s->epoll >= 0)
		close(s->epoll);
	apus_fresh_free(s->matches, s->match_capacity, sizeof(*s->matches));
	free(s);
	p->shm = NULL;
}
