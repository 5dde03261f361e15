/* SPDX-License-Identifier: Apache-2.0 */
/* What a participant reports: statuses, listeners, conditions and counters. */
#ifndef APUS_CONTROL_PARTICIPANT_STATUS_STATUS_H
#define APUS_CONTROL_PARTICIPANT_STATUS_STATUS_H

#include "control/participant/core/participant.h"

struct apus_relay;

/** The state of this folder. */
struct apus_ctl_monitor {
	/* stats.c and stats_socket.c, under the participant's lock */
	struct apus_ctl_stats_file *stats; /* NULL: no counter file is kept */
	struct apus_ctl_stats_keeper *stats_keeper;
	struct apus_ctl_stats_socket *stats_socket; /* or NULL */
	struct apus_mono stats_due;
	uint32_t stats_matches; /* rows left for matches in this update */
	uint32_t stats_unshown; /* matches without a row */

	/* listen.c. listen_lock guards all but the atomics, and comes before the participant's. */
	pthread_mutex_t listen_lock;    /* recursive */
	uint32_t listen_depth;          /* 1 during a callback */
	_Atomic uint64_t listen_missed; /* workers that found listen_lock taken */
	struct apus_listener listener;
	struct apus_dp_listening *listenings;     /* of the endpoints that have a listener */
	struct apus_dp_listening *listen_current; /* being called; NULL once it is gone */
	struct apus_dp_target dispatch;
	_Atomic bool knows_dispatch;   /* the program has called it, or has been warned */
	struct apus_mono dispatch_due; /* of that warning; control's */
};

/** listen.c: shows what control knows of an endpoint to everybody. Under lock. */
void apus_ctl_domain_published(struct apus_ctl_endpoint *endpoint);
/** Adds a watch to an endpoint, changes its mask or (0) removes it. Takes the participant's and the worker's lock. */
void apus_ctl_domain_watch_writer(struct apus_writer *w, struct apus_dp_watch *watch,
				  uint32_t mask);
void apus_ctl_domain_watch_reader(struct apus_reader *r, struct apus_dp_watch *watch,
				  uint32_t mask);
/** Adds a new writer or reader to the endpoints of the participant's listener. Returns 0 or APUS_ENOMEM. No
 *  lock held. */
int apus_ctl_domain_listen_begin(struct apus_writer *w, struct apus_reader *r);
/** One about to be deleted leaves; from here on it is `deaf`. No lock held. */
void apus_ctl_domain_listen_end(struct apus_participant *p, struct apus_dp_listening **of,
				bool *deaf);
/** Calls the listeners that a worker is to call, between its polls. */
void apus_ctl_domain_listen(void *user, struct apus_dp_worker *worker);
/** Warns once if listeners wait for a dispatch that has never come. Returns when to call again. */
struct apus_mono apus_ctl_domain_listen_turn(struct apus_participant *p, struct apus_mono now);
/** True inside a callback of one of the participant's listeners, which cannot outlive the participant. */
bool apus_ctl_domain_is_calling(struct apus_participant *p);
int apus_ctl_domain_listen_open(struct apus_participant *p);
void apus_ctl_domain_listen_close(struct apus_participant *p);

/** wait.c: an endpoint goes; its conditions are never true again. No lock held. */
void apus_ctl_domain_conditions_end(struct apus_participant *p, struct apus_condition **list);

/**
 * stats.c: a counter file of at most row_max rows, kept until apus_ctl_stats_drop(). Returns 0, APUS_EEXIST
 * (the file is in use), APUS_EIO, APUS_ENOMEM, with a sentence in `why`.
 */
int apus_ctl_stats_keep(const char *path, uint32_t row_max, char *why, size_t why_bytes,
			struct apus_ctl_stats_file **file_out,
			struct apus_ctl_stats_keeper **keeper_out);
/** Removes and frees it; NULLs are allowed. */
void apus_ctl_stats_drop(struct apus_ctl_stats_file *f, struct apus_ctl_stats_keeper *k);
typedef void apus_ctl_relay_visit_fn(struct apus_relay *relay,
				     void (*visit)(const struct apus_stat *, void *), void *user);
/** Brings the one row of a worker process up to date. Returns when to do so next. */
struct apus_mono apus_ctl_stats_relay_turn(struct apus_ctl_stats_file *f,
					   struct apus_ctl_stats_keeper *k,
					   apus_ctl_relay_visit_fn *visit, struct apus_relay *relay,
					   const char *name, uint32_t queue_count,
					   struct apus_mono now);
/** The counter file of a participant, if one is configured. */
int apus_ctl_domain_stats_open(struct apus_participant *p, char *why, size_t why_bytes);
void apus_ctl_domain_stats_close(struct apus_participant *p);
/** Brings it up to date if it is time; returns when to call again. Under lock, with no worker lock held. */
struct apus_mono apus_ctl_domain_stats_turn(struct apus_participant *p, struct apus_mono now);

struct apus_dp_relay;
/** info.c: visits the counters of an I/O daemon, with its threads summed. */
void apus_ctl_visit_relay(struct apus_dp_relay *relay,
			  void (*visit)(const struct apus_stat *, void *), void *user);
/** info.c: visits the counters of a port of our own, which all participants on it share; NULL: it has none.
 *  Returns their number. */
int apus_ctl_domain_visit_port(const struct apus_dp_plugin *plugin, struct apus_dp_port *port,
			       void (*visit)(const struct apus_stat *, void *), void *user);
/** info.c: apus_visit_reader_stats() without the worker lock: what local writers spared the reader may not be
 *  counted yet. */
int apus_ctl_domain_visit_reader(struct apus_reader *reader,
				 void (*visit)(const struct apus_stat *, void *), void *user);

#endif
