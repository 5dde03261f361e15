/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the two files about matches through shared memory share: shm/shm.c (which matches take that route, and what
 * they hold) and shm/link.c (who is on this host, and what is said). Nothing else includes this.
 */
#ifndef APUS_CONTROL_SHM_INTERNAL_H
#define APUS_CONTROL_SHM_INTERNAL_H

#include "control/participant/core/participant.h"
#include "control/participant/shm/shm.h"
#include "dataplane/writer/log.h"
#include "shm/link.h"

enum apus_ctl_shm_kind {
	APUS_CTL_SHM_HELLO = 1,
	APUS_CTL_SHM_OFFER,
	APUS_CTL_SHM_NONE,
	APUS_CTL_SHM_ACCEPT,
	APUS_CTL_SHM_REFUSE,
	APUS_CTL_SHM_DETACH,
	APUS_CTL_SHM_WITHDRAW,
	APUS_CTL_SHM_BYE = 10, /* the last one of a participant that is destroyed */
	APUS_CTL_SHM_WAITS,    /* a reader has a match and no offer */
	APUS_CTL_SHM_DOORBELL, /* of a writer's worker, ahead of its first offer */
	APUS_CTL_SHM_BITMAP /* the ready bitmap of a reader's worker, ahead of its first ACCEPT */
};

struct apus_ctl_shm_message {
	uint32_t magic;
	uint16_t version, kind;
	struct apus_prefix sender;
	uint32_t ready_bit; /* ACCEPT */
	struct apus_guid writer, reader;
	uint64_t offer; /* the writer's number for it */
	uint64_t pool_offset,
		pool_bytes;  /* in the pool's file; of a growing pool, its most bytes */
	uint64_t log_offset; /* in the log's file */
	struct apus_dp_shm_terms terms;
	uint32_t pool_grows;
	uint32_t reason;    /* REFUSE, NONE: why, enum apus_shm_reason; 0: not told */
	uint32_t worker;    /* the sender's; an ACCEPT brings its doorbell if the peer lacks it */
	uint32_t fell_back; /* HELLO: the sender may have chosen the network without a NONE */
	uint32_t no_reader; /* REFUSE, DETACH: 1 if it is because that reader is no more */
	uint32_t pad;
};

/* What a peer is to be told as soon as its socket has room, with descriptors of its own. */
struct apus_ctl_shm_letter {
	struct apus_ctl_shm_letter *next;
	struct apus_ctl_shm_message message;
	int fds[APUS_SHM_LINK_FDS];
	uint32_t fd_count;
};

struct apus_ctl_shm_queued;

/* The ready bitmap of a worker and a peer, in either process; see bitmap.c. */
struct apus_ctl_shm_bitmap {
	struct apus_shm_segment memory;
	struct apus_dp_shm_bitmap *dp; /* in the reader's process */
	uint32_t *count;               /* likewise: of all bitmaps of its worker */
	uint32_t refs;                 /* of routes, and of the peer while new routes get it */
	uint32_t next_bit;
};

/* A log of one of our writers. It lives as long as a route has a bit in it. */
struct apus_ctl_shm_log {
	struct apus_dp_log dp;
	struct apus_dp_shm_terms terms;
	struct apus_shm_area area;
	struct apus_shm_segment alone; /* instead of the area, if the log is for one match */
	struct apus_shm_segment huge;  /* instead of both, if it is on huge pages */
	int fd;                        /* of any of them */
	uint64_t bits;
	size_t charged_bytes;
};

/* A participant on this host. */
struct apus_ctl_shm_peer {
	struct apus_ctl_shm_peer *next;
	struct apus_ctl_shm_letter *letters,
		**letters_end; /* first written, first sent; NULL: none */
	uint32_t letter_count;
	struct apus_prefix prefix;
	int out;      /* our connection to it; -1: it is gone */
	int pidfd;    /* of its process; -1: not known yet, or dead */
	int spare;    /* keeps a place for its connection to us until it has greeted; else -1 */
	bool greeted; /* its HELLO has come */
	bool told;    /* pidfd came with its HELLO; else it is of who listened */
	bool is_same_sandbox;       /* see shm/area.h */
	bool is_eager;              /* no reader is idle for it; see idle.c */
	bool is_watched;            /* the control thread wakes when the peer reads a message */
	bool has_read;              /* it has done so in this round */
	bool is_throttled;          /* Linux has refused the descriptors of its first letter */
	bool is_buried;             /* its death has been acted on */
	struct apus_mono retry_due; /* of its letters, while it is not watched */
	struct apus_mono hung_up;   /* when its connection ended */
	int64_t check_after_ns; /* when to check next, from then, whether it listens; 0: never */
	struct apus_mono greet_due; /* when its HELLO should have come */
	uint32_t route_count;
	struct apus_ctl_shm_queued *queue, **queue_end; /* queue.c */
	_Atomic int64_t
		offers_moved_ns; /* when its queue began, an offer left, or it accepted one */
	uint64_t bells_sent, bells_held; /* by worker: of ours that it has; of its own in `bells` */
	int bells[APUS_CTL_CORES_MAX];
	/* By worker: of ours that reads its logs; of its own that reads ours. */
	struct apus_ctl_shm_bitmap *our_bitmaps[APUS_CTL_CORES_MAX],
		*its_bitmaps[APUS_CTL_CORES_MAX];
	bool left; /* it has said BYE: what its process does now is no death of a participant */
};

/* A connection somebody made to us. */
struct apus_ctl_shm_connection {
	struct apus_ctl_shm_connection *next;
	struct apus_ctl_shm_peer *peer; /* NULL: it has not said who it is */
	int fd;
	bool is_ready;        /* it is to be read in this round */
	bool is_unanswerable; /* its HELLO was in order, and no connection can be made in return */
};

enum apus_ctl_shm_state { APUS_CTL_SHM_WAITING, APUS_CTL_SHM_OFFERED, APUS_CTL_SHM_READY };

/* What routes are found by; see routes.c. */
enum apus_ctl_shm_index { APUS_CTL_SHM_BY_WRITER, APUS_CTL_SHM_BY_PAIR, APUS_CTL_SHM_INDEXES };

/* A match, or an offer for one that we do not know yet. */
struct apus_ctl_shm_route {
	struct apus_ctl_shm_route *next, **link; /* routes.c */
	struct apus_ctl_shm_route *older[APUS_CTL_SHM_INDEXES], *newer[APUS_CTL_SHM_INDEXES];
	struct apus_ctl_shm_route *ended_next, **ended_link;
	struct apus_ctl_shm_peer *peer;
	struct apus_guid writer, reader;
	uint64_t match_id; /* 0: not known yet */
	uint64_t offer;
	uint32_t match_idx; /* of the slot that may point to it */
	enum apus_ctl_shm_state state;
	bool is_writer;
	bool ended;     /* the match is not in the graph any more */
	bool is_early;  /* writer: it is in a snapshot before the reader accepts; see idle.c */
	bool let_go;    /* writer: the reader has unmapped, or is dead */
	uint64_t epoch; /* when no worker can see it any more; 0: not published yet */
	struct apus_mono deadline;
	struct apus_writer *owner; /* writer */
	struct apus_ctl_shm_bitmap *bitmap;
	/* Writer. */
	struct apus_ctl_shm_queued *queued; /* its offer, until that is sent */
	struct apus_ctl_shm_log *log;
	uint64_t bit; /* in the log */
	struct apus_shm_segment page;
	struct apus_dp_shm_out out;
	/* Reader. */
	void *mapped[3]; /* pool, log, page */
	size_t mapped_bytes[3];
	struct apus_shm_area pool; /* instead of mapped[0], if the pool grows */
	struct apus_dp_shm_in in;
};

/* True if the workers may use the route. */
static inline bool apus_ctl_shm_is_usable(const struct apus_ctl_shm_route *r)
{
	return r->state == APUS_CTL_SHM_READY || r->is_early;
}

/* Sets one of the times that tell a writer whether to wait for a peer's mapping. */
static inline void apus_ctl_shm_stamp(_Atomic int64_t *time_ns)
{
	/* Relaxed: pairs with dataplane/worker/ending.c, and publishes nothing. */
	atomic_store_explicit(time_ns, apus_mono_now().ns, memory_order_relaxed);
}

/* What is known of the match in one slot of the graph. */
struct apus_ctl_shm_match {
	struct apus_ctl_shm_route
		*route;      /* the last one that was looked up for this slot, or NULL */
	uint64_t network_id; /* the id of the match that has been given to the network */
	/* Each of these is the id of the match for which it holds. */
	uint64_t pending_id;  /* it had no route when it was last published */
	uint64_t counted_id;  /* it is not pending any more, or is idle */
	uint64_t promised_id; /* it has been idle */
	struct apus_mono idle_since;
	bool is_idle;     /* it is promised, and has no route yet */
	bool is_unrouted; /* it is in the unrouted_count of its local endpoints */
	uint8_t why;      /* enum apus_shm_reason, of that match */
};

/** Matches whose other participant does not answer. They get a warning if one still exists at `due`. */
struct apus_ctl_shm_unanswered {
	struct apus_mono due; /* 0: there is no such match */
	bool has_warned;
};

struct apus_ctl_shm {
	char directory[108];
	char name[2 * sizeof(struct apus_prefix) + 1];
	int listener, epoll, self;
	gid_t group;
	int spare;    /* makes room for a connection when descriptors have run out; -1: used */
	bool is_deaf; /* a connection waits for a descriptor; the listener is not watched */
	struct apus_ctl_shm_peer *peers;
	struct apus_ctl_shm_peer
		own; /* of routes between our workers; not among them, never spoken to */
	struct apus_ctl_shm_connection *connections;
	struct apus_ctl_shm_route *routes, *ended_routes; /* all; those that have ended */
	void *trees[APUS_CTL_SHM_INDEXES];                /* routes.c */
	uint32_t peer_count, connection_count, route_count, route_max, queued_count;
	uint32_t bitmap_counts[APUS_CTL_CORES_MAX]; /* by worker */
	struct apus_budget *budget; /* pays for routes; NULL: shm.matches is declared */
	bool for_group;             /* other users may connect */
	bool fell_back;             /* a match went to the network, and no NONE could be sent */
	struct apus_dp_target used_readers; /* by their `first_use`; it has no descriptor */
	struct apus_mono scan_due;          /* the routes are not all visited again before this */
	struct apus_mono peers_due; /* no peer needs serving before this; 0 after a change */
	struct apus_ctl_shm_unanswered unanswered;
	uint64_t offers;
	struct apus_mono throttled; /* since when Linux refuses our descriptors; 0: it does not */
	struct apus_shm_ready no_bitmap;    /* of early routes; no worker reads it */
	struct apus_ctl_shm_match *matches; /* by the graph's match slot */
	uint32_t match_capacity;
	struct apus_shm_place place;
	struct apus_ctl_channel *channel; /* channel.h; NULL: there is none */
};

/* ---- shm/link.c ----------------------------------------------------------------------------- */

/** Sends a message with descriptors, or keeps it until there is room; returns as apus_shm_send(). */
int apus_ctl_shm_say(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
		     struct apus_ctl_shm_message *m, const int *fds, uint32_t fd_count);
/** Sends one that names a route and nothing else. */
void apus_ctl_shm_say_of(struct apus_participant *p, const struct apus_ctl_shm_route *r,
			 enum apus_ctl_shm_kind kind);
/** A participant of this host, connected to if need be; NULL, and an enum apus_shm_reason: it is on another, or does not
 *  listen … */
struct apus_ctl_shm_peer *apus_ctl_shm_peer_of(struct apus_participant *p,
					       const struct apus_prefix *prefix, int *why_out);
/** True if a new descriptor is in the last quarter of the limit, which an application keeps unless it has
 *  asked for shared memory. */
bool apus_ctl_shm_is_short_of_descriptors(const struct apus_participant *p, int fd);
/** The newest link to a participant, or NULL. */
struct apus_ctl_shm_peer *apus_ctl_shm_find_peer(const struct apus_ctl_shm *s,
						 const struct apus_prefix *prefix);
/** False if it has said that it leaves, or hung up, or is dead: its matches end, they do not fall back. */
bool apus_ctl_shm_is_there(const struct apus_ctl_shm_peer *peer);
/** True if it has hung up without a HELLO and listens all the same: it could not answer. */
bool apus_ctl_shm_is_mute(const struct apus_ctl_shm *s, const struct apus_ctl_shm_peer *peer);
/** True if no message of ours waits for the peer. */
bool apus_ctl_shm_has_read_all(const struct apus_ctl_shm_peer *peer);
/** Watches the peer's reads for as long as letters or offers wait. Returns false if that fails. */
bool apus_ctl_shm_watch_reads(struct apus_ctl_shm *s, struct apus_ctl_shm_peer *peer);
/** Sends what waits for a peer, and acts on its deadlines. Returns the next one. */
struct apus_mono apus_ctl_shm_serve_peer(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
					 struct apus_mono now);
/** Reads all that has come, and looks who is dead. */
void apus_ctl_shm_serve_all(struct apus_participant *p);
/** Forgets peers that are gone and of whom nothing is left. */
void apus_ctl_shm_forget_peers(struct apus_participant *p);

/* ---- shm/routes.c --------------------------------------------------------------------------- */

/** Sets the limit of the table. */
void apus_ctl_shm_open_routes(struct apus_participant *p);
/** A new route; NULL, and an enum apus_shm_reason, at a limit. */
struct apus_ctl_shm_route *apus_ctl_shm_add_route(struct apus_ctl_shm *s,
						  struct apus_ctl_shm_peer *peer,
						  const struct apus_guid *writer,
						  const struct apus_guid *reader, int *why_out);
/** Frees a route that holds no shared memory any more. */
void apus_ctl_shm_remove_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r);
/** Iterates the routes of a writer, local or remote. `after` is NULL at first. */
struct apus_ctl_shm_route *apus_ctl_shm_next_route(const struct apus_ctl_shm *s,
						   const struct apus_guid *writer,
						   const struct apus_ctl_shm_route *after);
/** Iterates the routes from a writer to one reader likewise. */
struct apus_ctl_shm_route *apus_ctl_shm_next_of_pair(const struct apus_ctl_shm *s,
						     const struct apus_guid *writer,
						     const struct apus_guid *reader,
						     const struct apus_ctl_shm_route *after);
/** Marks a route as ended, unless it is. */
void apus_ctl_shm_mark_ended(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r);

/* ---- shm/memory.c --------------------------------------------------------------------------- */

/** Gives a writer's route its memory, and describes that in an offer. The descriptors stay the route's.
 *  Returns false without memory. */
bool apus_ctl_shm_share(struct apus_participant *p, struct apus_ctl_shm_route *r, uint32_t quota,
			struct apus_ctl_shm_message *offer, struct apus_shm_message *raw_out);
/** Closes the descriptors that only the offer needed. */
void apus_ctl_shm_end_offer(struct apus_ctl_shm_route *r);
/** Maps what was offered. The descriptors stay the message's. Returns APUS_SHM_POSSIBLE, or why not. */
int apus_ctl_shm_attach(const struct apus_participant *p, struct apus_ctl_shm_route *r,
			const struct apus_ctl_shm_message *m, const struct apus_shm_message *raw);
/** Takes a route out of the list, and frees what it maps. */
void apus_ctl_shm_free_route(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r);

/* ---- shm/bitmap.c --------------------------------------------------------------------------- */

/** Gives a reader's route a ready bit, and sends the bitmap if the peer lacks it. Returns
 *  APUS_SHM_POSSIBLE, or why not. */
int apus_ctl_shm_give_bit(struct apus_participant *p, struct apus_ctl_shm_route *r,
			  const struct apus_dp_worker *worker);
/** Lets a writer's route set that bit. Returns false if `bitmap` is NULL. */
bool apus_ctl_shm_use_bit(struct apus_ctl_shm_route *r, struct apus_ctl_shm_bitmap *bitmap,
			  uint32_t bit);
void apus_ctl_shm_on_bitmap(struct apus_ctl_shm_peer *peer, const struct apus_ctl_shm_message *m,
			    const struct apus_shm_message *raw);
/** Drops `count` references, which may be NULL, and clears them. */
void apus_ctl_shm_release_bitmaps(struct apus_ctl_shm_bitmap **refs, size_t count);

/* ---- shm/queue.c ---------------------------------------------------------------------------- */

/** Queues the offer of a writer's route. Returns APUS_SHM_POSSIBLE, or why not. */
int apus_ctl_shm_enqueue(struct apus_participant *p, struct apus_ctl_shm_route *r,
			 const struct apus_ctl_shm_message *offer);
/** Forgets the route's offer, if that is queued. */
void apus_ctl_shm_dequeue(struct apus_ctl_shm *s, struct apus_ctl_shm_route *r);
/** Sends the next offers, if the peer has caught up. */
void apus_ctl_shm_serve_queue(struct apus_participant *p, struct apus_ctl_shm_peer *peer);

/* ---- shm/idle.c ----------------------------------------------------------------------------- */

/** True if a match without a route is to be idle, which it then is. */
bool apus_ctl_shm_stays_idle(struct apus_participant *p, const struct apus_ctl_match *match,
			     const struct apus_ctl_endpoint *local,
			     const struct apus_ctl_endpoint *remote,
			     const struct apus_ctl_shm_peer *peer);
/** A match has a route now; a match has ended. */
void apus_ctl_shm_end_idle(struct apus_participant *p, const struct apus_ctl_match *match);
void apus_ctl_shm_end_promise(struct apus_participant *p, const struct apus_ctl_match *match);
/** True once the application has asked for the writer's matches, or if none can be idle. */
static inline bool apus_ctl_shm_is_shown(const struct apus_writer *w)
{
	/* Relaxed: only holders of the participant's lock write it. */
	return !atomic_load_explicit(&w->before_show, memory_order_relaxed);
}
/** Follows the publication or the end of a match. */
void apus_ctl_shm_recount(struct apus_participant *p, const struct apus_ctl_match *match);
/** These start the set-up of idle matches: of an endpoint (NULL and remote ones are ignored), of
 *  the readers of a peer's writers, and of the readers that have been initialised. */
void apus_ctl_shm_start_endpoint(struct apus_participant *p, struct apus_ctl_endpoint *e);
void apus_ctl_shm_start_peer(struct apus_participant *p, struct apus_ctl_shm_peer *peer);
void apus_ctl_shm_start_used_readers(struct apus_participant *p);

/* ---- shm/shm.c ---------------------------------------------------------------------------------- */

/** The match of two endpoints, or NULL. */
struct apus_ctl_match *apus_ctl_shm_match_of(const struct apus_participant *p,
					     const struct apus_guid *writer,
					     const struct apus_guid *reader);
/** True for a writer and a reader of this participant that different workers serve. */
bool apus_ctl_shm_crosses_workers(const struct apus_ctl_endpoint *writer,
				  const struct apus_ctl_endpoint *reader);
/** Gives the match of a writer's route to the network, and tells the reader. May free the route. */
void apus_ctl_shm_fail_offer(struct apus_participant *p, struct apus_ctl_shm_route *r, int why);
/** What a peer says. Descriptors of the message that are taken become -1 there. */
void apus_ctl_shm_on_offer(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			   const struct apus_ctl_shm_message *m,
			   const struct apus_shm_message *raw);
void apus_ctl_shm_on_none(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			  const struct apus_ctl_shm_message *m);
void apus_ctl_shm_on_doorbell(struct apus_ctl_shm_peer *peer, const struct apus_ctl_shm_message *m,
			      struct apus_shm_message *raw);
/* doorbell.c. The doorbell of a peer's worker, or -1. */
int apus_ctl_shm_doorbell_of(const struct apus_ctl_shm_peer *peer, uint32_t worker_idx);
uint32_t apus_ctl_shm_worker_idx(const struct apus_participant *p,
				 const struct apus_dp_worker *worker);
/* The doorbell of a worker of this participant; it is created on first use. */
int apus_ctl_shm_own_doorbell(struct apus_participant *p, const struct apus_dp_worker *worker);
/* Sets m->worker, and sends `m` with that worker's doorbell if the peer lacks it. A DOORBELL is only
 * sent then. Returns APUS_SHM_POSSIBLE, or why not. */
int apus_ctl_shm_say_with_doorbell(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
				   const struct apus_dp_worker *worker,
				   struct apus_ctl_shm_message *m);
void apus_ctl_shm_on_accept(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m, struct apus_shm_message *raw);
void apus_ctl_shm_on_refuse(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m);
void apus_ctl_shm_on_waits(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			   const struct apus_ctl_shm_message *m);
void apus_ctl_shm_on_withdraw(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			      const struct apus_ctl_shm_message *m);
void apus_ctl_shm_on_detach(struct apus_participant *p, struct apus_ctl_shm_peer *peer,
			    const struct apus_ctl_shm_message *m);

/* ---- shm/fallback.c ------------------------------------------------------------------------- */

/** `match` may be NULL. `why` is an enum apus_shm_reason. */
void apus_ctl_shm_count_fallback(struct apus_participant *p, const struct apus_ctl_match *match,
				 int why);
/** Corrects a reason: a process without descriptors cannot reach its peers either. */
int apus_ctl_shm_true_reason(const struct apus_participant *p, int why);
/** Returns when to call again. */
struct apus_mono apus_ctl_shm_warn_if_due(struct apus_participant *p, struct apus_mono now);

#endif
