/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when a sample leaves for the network. apus_dp_pack_rule() is the whole rule.
 *
 * A sample that waits is *held*: in the worker's journal (writer/journal.h), and then in the datagrams (out.h) that
 * the journal has become. Each call that could end the wait asks the rule. Otherwise held samples leave when they are
 * due, or with anything urgent. The control thread sends them if the worker's poller (poller.h) is late.
 *
 * What exceeds a path's window waits for answers, which only a poll receives. If that poll is late, the next write
 * polls, or else the control thread.
 *
 * All calls but the last need the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_PACK_H
#define APUS_DATAPLANE_CORE_PACK_H

#include "base/atomics.h"
#include "dataplane/core/poller.h"
#include "dataplane/core/wheel.h"

#define APUS_DP_PACK_AFTER 16
/** A port's send costs about as much as two writes. So the reader starts on so many samples of several writers while the
 *  burst goes on, unless the load shows that the rate matters more. */
#define APUS_DP_PACK_PORT_SAMPLES 8
#define APUS_DP_PACK_NS           (50 * APUS_NS_PER_US)

enum apus_dp_pack_call {
	APUS_DP_PACK_WRITE,
	APUS_DP_PACK_WRITE_BY_POLL, /**< by the thread of a pinned loop */
	APUS_DP_PACK_POLL,          /**< the application begins a poll */
	APUS_DP_PACK_IDLE,          /**< a poll or a take has found nothing */
	APUS_DP_PACK_NO_ANSWER, /**< a take has polled a queue in memory itself, and found nothing */
	APUS_DP_PACK_SLEEP,     /**< the caller is about to sleep */
};

struct apus_dp_pack_facts {
	enum apus_dp_pack_call call;
	enum apus_dp_poller_kind poller;
	int64_t gap_ns;  /* since the worker's latest write or send has ended */
	int64_t send_ns; /* what one send takes */
	int64_t load;    /* see apus_dp_pack_load() */
	/* What several writers have for a DPDK port, or for another queue in memory. */
	uint32_t port_samples;
	bool is_own; /* the caller has written the latest held sample */
	bool is_due; /* samples are held, and their time is over */
	/* The latest poll had nothing to send, and no write has come since. So it is in each round trip, however
	 * quick. Holding its samples would only wake the control thread. */
	bool follows_poll;
	bool is_starving;   /* a real-time thread could keep the control thread from running */
	bool has_written;   /* the loop is quick, and has written since its previous poll */
	bool was_saturated; /* that poll came in the midst of quick writes too */
};

/** True if the samples are held, and false if they leave now. A pure function. */
bool apus_dp_pack_rule(struct apus_dp_pack_facts facts);
/** The load after one more write: the quick writes, less the sends that their pauses had time for. A pure function. */
int64_t apus_dp_pack_load(struct apus_dp_pack_facts facts);

struct apus_dp_worker;

/** How the control thread watches the samples that a worker holds. */
struct apus_dp_pack_watch {
	_Atomic int64_t due_ns;         /* of the latest samples that were held */
	_Atomic bool is_on;             /* the control thread will look again without a wake-up */
	_Atomic int64_t backlog_end_ns; /* until then, some subflow needs polls to go on */
	struct apus_mono last_look;     /* the control thread's */
};

struct apus_dp_pack {
	/* The end of the latest write or send of samples; INT64_MAX ns while a write waits for room. */
	struct apus_mono returned;
	struct apus_mono due; /* when the held samples must leave */
	int64_t send_ns;      /* what the send of one sample takes */
	int64_t load;
	uint32_t thread;                               /* that has written the latest held sample */
	bool is_holding;                               /* samples wait until `due` */
	bool has_several;                              /* more than one sample will leave */
	bool is_starving, follows_poll, was_saturated; /* as in the latest facts */
	struct apus_dp_timer timer;
	struct apus_dp_pack_watch watch;
};

/** A write that began at `now` has a sample for the network. Returns true if the sample is to wait.
 *  Otherwise the write calls apus_dp_pack_end(). */
bool apus_dp_pack_holds(struct apus_dp_worker *worker, bool is_by_poll, struct apus_mono now);
/** The usual case of that call, by `thread`. Returns false, with nothing changed, in any other. */
static APUS_ALWAYS_INLINE bool apus_dp_pack_goes_on(struct apus_dp_pack *p, uint32_t thread,
						    struct apus_mono now)
{
	if (!p->is_holding || now.ns >= p->due.ns || now.ns - p->returned.ns >= p->send_ns ||
	    p->thread != thread)
		return false;
	p->returned = now;
	p->load++;
	p->has_several = true;
	return true;
}

/** A write that began at `began` has closed the journal. `was_long`: that has taken time, which is no gap between writes. */
void apus_dp_pack_closed(struct apus_dp_worker *worker, bool was_long, struct apus_mono began);
/** A write has found no room. Its wait is no gap either. */
void apus_dp_pack_blocked(struct apus_dp_worker *worker);
/** Sends everything for a write or poll that began at `began`, and measures the time. */
void apus_dp_pack_end(struct apus_dp_worker *worker, struct apus_mono began);
/** Closes the journal, and sends the output. */
void apus_dp_pack_send(struct apus_dp_worker *worker, struct apus_mono now);
/** These four send if the rule says so for their kind of call. */
void apus_dp_pack_poll(struct apus_dp_worker *worker, bool has_written, struct apus_mono now);
void apus_dp_pack_idle(struct apus_dp_worker *worker);
void apus_dp_pack_await_answer(struct apus_dp_worker *worker, struct apus_mono now);
void apus_dp_pack_sleep(struct apus_dp_worker *worker);
/** A subflow waits for an answer or a timer. Until `end`, the control thread polls if no other thread does. */
void apus_dp_pack_watch_backlog(struct apus_dp_worker *worker, struct apus_mono end);
/** True if a subflow needs a poll, and that poll is late. */
bool apus_dp_pack_lacks_poll(const struct apus_dp_worker *worker, struct apus_mono now);

#endif
