/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the parts of discovery share. Each file calls only those above it:
 *
 *   address.c    the records of addresses, and the schedule of probes
 *   send.c       sends announcements, within the budget of an unvalidated address
 *   path.c       chooses among a participant's addresses, and fails over
 *   peer.c       adds and removes participants
 *   server.c     Discovery Servers, and what they say of others
 *   discovery.c  the timers, and what participants say of themselves
 */
#ifndef APUS_CONTROL_DISCOVERY_INTERNAL_H
#define APUS_CONTROL_DISCOVERY_INTERNAL_H

#include "control/discovery/discovery.h"

#define NEVER ((struct apus_mono){INT64_MAX})

/* The choice among a participant's addresses; see path.c. */
struct path {
	uint8_t count, current;
	uint8_t rounds; /* times that every candidate has failed since the last answer */
	struct apus_ctl_address candidate[APUS_CTL_ADDRESSES_MAX];
};

struct prober {
	apus_ctl_prober_fn *run;
	void *user;
};

/* A participant that has said good-bye. */
struct departure {
	struct apus_prefix prefix;
	struct apus_wall stamp; /* of its last announcement; APUS_WALL_NONE: not known */
	struct apus_mono at;
};

#define DEPARTURES_MAX 64

/* What discovery knows of a participant besides its record. */
struct peer {
	struct apus_mono arrived, heard;
	struct apus_mono source_heard; /* when it last announced itself from its `from` */
	struct apus_mono group_heard;  /* its last announcement by multicast, or its arrival */
	struct apus_mono answer_due;   /* 0: nothing is owed */
	struct apus_dp_addr before;    /* scratch of apus_ctl_discovery_set_policy() */
	uint64_t received_bytes;       /* since its address is known */
	uint64_t sent_bytes;           /* to unvalidated addresses */
	bool knows_us;                 /* traffic of it for us has been seen */
	bool proved;                   /* and it was an answer that only its address could give */
	bool tells_readers;    /* a server has introduced it, and it announces its readers itself */
	bool withheld;         /* something was not sent to it, for it could have amplified */
	bool has_withheld_any; /* likewise, but only its proof ends this */
	bool is_on_this_host; /* as of its arrival: this host may take over a peer's address later */
	apus_seq refused
		[2]; /* [is_writer] lowest number of a record there was no room for; 0: none */
	uint16_t source_port;       /* servers: of the latest datagram */
	struct apus_mono regressed; /* servers: first said to have written less; 0: never */
	uint32_t told_by;           /* relayed: the servers whose word it is, as bits */

	/* The announcement that is believed, and one that contradicts it. */
	apus_seq seq, suspect_seq;
	struct apus_wall stamp, suspect_stamp;
	struct apus_mono suspected; /* 0: nothing is */

	struct path path;
};

/* A Discovery Server that is configured. */
struct server {
	struct apus_dp_addr addr;
	struct apus_prefix translated; /* the server that last answered there from another host */
	bool answered; /* a participant there has proved itself and is known still */
};

/* An encoded payload. */
struct payload {
	size_t bytes;
	uint8_t at[APUS_WIRE_RECORD_PAYLOAD_MAX];
};

struct apus_ctl_discovery {
	struct apus_ctl_discovery_config config;
	struct apus_ctl_discovery_ops ops;
	struct apus_ctl_discovery_counters counters;
	struct apus_ctl_graph *graph;
	struct apus_guid guid; /* our own */
	struct apus_prefix prefix;
	struct apus_dp_addr *peers;
	struct server server[APUS_CTL_SERVERS_MAX];
	struct peer *peer; /* by participant slot; moves when the graph admits a participant */
	uint32_t peer_capacity;

	struct payload self;
	uint8_t timed_self[APUS_WIRE_RECORD_PAYLOAD_MAX + APUS_WIRE_CLOCK_BYTES];
	bool has_stored_writer; /* or has had one */
	bool has_news;          /* `self` has changed since the last announcement */
	struct payload client;  /* what servers are told instead */
	bool client_news;       /* and have not been told yet */
	struct {
		size_t bytes;
		uint8_t at[APUS_WIRE_LONG_PAYLOAD_MAX];
	} scratch;
	int64_t lease_ns; /* our own */
	struct apus_mono last_turn;
	struct apus_mono next_announcement;
	struct apus_mono begun, next_full_sweep;
	struct apus_mono next_server_retry; /* to servers that have not answered */
	struct apus_mono last_multicast;    /* 0: none yet */
	struct apus_mono
		crowd_since; /* answers that a multicast could have stood for are counted */
	uint32_t crowd_answers;
	struct apus_mono answers_since; /* begin of the present ANSWER_PAUSE_NS */
	uint32_t answers_sent;          /* in it */
	struct apus_mono next_expiry;   /* not after the first lease that can run out */
	struct apus_mono next_answer;   /* not after the first answer due */
	struct apus_mono next_probe;    /* not after the first probe that is due */
	struct prober probers[APUS_CTL_PROBE_KINDS];
	uint32_t arrival_count;                      /* participants in the present crowd */
	struct apus_mono last_handshake;             /* the latest arrival or first validation */
	int64_t backoff_ns;                          /* for that crowd, as of the last turn */
	struct departure departures[DEPARTURES_MAX]; /* a ring of the latest */
	uint32_t departure_count;
	bool has_expired[256]; /* by a hash of the participant's prefix */
	uint64_t validation_count;
	uint32_t burst_left;
	uint64_t random;
	bool any_refused;              /* some peer has a refused record */
	uint64_t freed_seen;           /* of the graph, when the latest was refused, or asked for */
	struct apus_mono next_refused; /* not before it are they asked for again */
	int64_t probe_ns;              /* 0: nobody is relayed */
};

/* xorshift64*; quality is of no concern, only that two participants differ. */
static inline int64_t random_below(struct apus_ctl_discovery *d, int64_t bound)
{
	d->random ^= d->random >> 12;
	d->random ^= d->random << 25;
	d->random ^= d->random >> 27;
	return (int64_t)((d->random * UINT64_C(2685821657736338717)) >> 33) % bound;
}

/* The built-in writers do not challenge the address that was validated last. */
static inline bool is_at_validated_address(const struct apus_ctl_participant *p)
{
	return p->proof.family && apus_dp_addr_equal(&p->proof, &p->metatraffic);
}

static inline bool is_relayed(const struct apus_ctl_participant *p)
{
	return p->role == APUS_CTL_RELAYED;
}

static inline bool is_server(const struct apus_ctl_participant *p)
{
	return p->role == APUS_CTL_SERVER;
}

static inline bool is_peer(const struct apus_ctl_participant *p)
{
	return p->role == APUS_CTL_PEER;
}

static inline struct peer *peer_of(struct apus_ctl_discovery *d,
				   const struct apus_ctl_participant *p)
{
	return &d->peer[p->idx];
}

/* A server's place in peer.told_by. */
static inline uint32_t bit_of(const struct apus_ctl_discovery *d, const struct server *server)
{
	return UINT32_C(1) << (server - d->server);
}

/* A participant at an address not seen before has proved nothing yet. */
static inline void begin(struct peer *peer)
{
	peer->received_bytes = peer->sent_bytes = 0;
	peer->knows_us = peer->proved = false;
}

/* When a participant's lease runs out. A lease of 0 never does. */
static inline struct apus_mono expiry(const struct apus_ctl_participant *p, const struct peer *peer)
{
	return p->record.lease_ns > 0 ? apus_mono_add(peer->heard, p->record.lease_ns) : NEVER;
}

/* ---- address.c ---- */

void apus_ctl_discovery_run_probes(struct apus_ctl_discovery *d, struct apus_mono now);

/* ---- send.c ---- */

/** Announces to all servers, or to those that have not answered. They come first with what is new: it gets its
 *  sequence number then. */
void apus_ctl_discovery_tell_servers(struct apus_ctl_discovery *d, bool all);
/** Announces to a participant's present address, if its budget allows that. */
void apus_ctl_discovery_send_directly(struct apus_ctl_discovery *d,
				      const struct apus_ctl_participant *p);
/** Limits what a participant has saved up, before it is tried at an unvalidated address. */
void apus_ctl_discovery_cap_credit(struct peer *peer);

/* ---- sweep.c ---- */

/** Announces to the peers' hosts at the indexes beyond APUS_CTL_FIRST_INDEXES. */
void apus_ctl_discovery_sweep(struct apus_ctl_discovery *d, struct apus_mono now);

/* ---- path.c ---- */

/** Lists a participant's addresses again after its record or our interfaces changed. The address
 *  in use stays if it is still listed. from: the source of its announcement; family 0: unknown. */
void apus_ctl_discovery_list_addresses(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
				       const struct apus_dp_addr *from, struct apus_mono now);
/** Follows a NAT that has given a participant another address or port. */
void apus_ctl_discovery_follow_source(struct apus_ctl_discovery *d, struct apus_ctl_participant *p,
				      const struct apus_dp_addr *from, struct apus_mono now);
/** A participant has answered at its present address. Call it before apus_ctl_graph_prove(). */
void apus_ctl_discovery_on_validated(struct apus_ctl_discovery *d,
				     const struct apus_ctl_participant *p, struct apus_mono now);
/** Schedules the probe of a participant for the case that it stays silent. */
void apus_ctl_discovery_await_silence(struct apus_ctl_discovery *d,
				      const struct apus_ctl_participant *p);
/** `user` is the discovery. */
apus_ctl_prober_fn apus_ctl_discovery_probe_choice, apus_ctl_discovery_probe_silence;

/* ---- peer.c ---- */

/** Which of the configured servers a participant is; NULL: none. */
struct server *apus_ctl_discovery_server_of(struct apus_ctl_discovery *d,
					    const struct apus_ctl_participant *p);
/** These servers, as bits, will not tell of the end of those they told of: their word keeps none of them. */
void apus_ctl_discovery_void_word(struct apus_ctl_discovery *d, uint32_t servers);
/** Remembers a good-bye for a few seconds; the participant need not be known. */
void apus_ctl_discovery_note_departure(struct apus_ctl_discovery *d,
				       const struct apus_prefix *prefix, struct apus_mono now);
/** True if this announcement was overtaken by its participant's good-bye. */
bool apus_ctl_discovery_has_departed(const struct apus_ctl_discovery *d,
				     const struct apus_ctl_heard *heard, struct apus_mono now);

/** Removes a participant that is known. A server that goes is sought again; what it told stays. */
void apus_ctl_discovery_forget(struct apus_ctl_discovery *d, const struct apus_ctl_participant *p);

/** A new participant has answered at its address. Removes those that it has found dead on its host,
 *  and those that had its socket on this host. */
void apus_ctl_discovery_end_predecessors(struct apus_ctl_discovery *d,
					 const struct apus_ctl_participant *p,
					 struct apus_mono now);

/** Keeps what is said of a participant: by itself, or by a server. *p_inout: what is known of it, NULL if nothing is;
 *  then what is known now. Returns as apus_ctl_graph_add_participant_as(). */
int apus_ctl_discovery_keep(struct apus_ctl_discovery *d,
			    const struct apus_wire_participant_record *record,
			    const struct apus_ctl_source *source,
			    const struct apus_ctl_heard *heard, struct apus_mono now,
			    struct apus_ctl_participant **p_inout);

/* ---- server.c ---- */

/** Announces to servers that have not answered, more often than to those that have; sets when to look again. */
void apus_ctl_discovery_retry_servers(struct apus_ctl_discovery *d, struct apus_mono now);
/** The role of a participant that announces itself. A server is believed only once it has answered at its configured
 *  address. */
struct apus_ctl_source
apus_ctl_discovery_source_of(struct apus_ctl_discovery *d,
			     const struct apus_wire_participant_record *record,
			     const struct apus_ctl_heard *heard, struct apus_mono now);
/** A server has answered at its address. Whoever was there before under another name has gone. */
void apus_ctl_discovery_on_server_proved(struct apus_ctl_discovery *d,
					 const struct apus_ctl_participant *p);
/** The bit of a server of ours that has proved itself; 0: it is none. */
uint32_t apus_ctl_discovery_trusted_bit(struct apus_ctl_discovery *d,
					const struct apus_prefix *source);
/** A trusted server, given by its bit, tells of a participant. Whoever speaks for himself is not told of. Returns
 *  as apus_ctl_discovery_on_participant(). */
int apus_ctl_discovery_on_relayed(struct apus_ctl_discovery *d,
				  const struct apus_wire_participant_record *record,
				  const struct apus_ctl_heard *heard, uint32_t server,
				  struct apus_mono now);
/** Sets how often relayed participants are to be asked whether they live; after some have gone. */
void apus_ctl_discovery_set_probe(struct apus_ctl_discovery *d);

#endif
