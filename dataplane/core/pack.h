/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when a sample leaves for the network. apus_dp_pack_rule() is the whole rule.
 *
 * A sample that waits is *held*: in its writer's open batch (writer/batch.h), and then in the datagrams (out.h) that
 * the batch has become. Held samples leave with a poll, a timer or a later write, with anything urgent, and when their
 * thread waits. The control thread sends them if all of those are late, so a burst is not held where a real-time
 * thread could starve that thread.
 *
 * What exceeds a path's window waits for answers, which only a poll receives. If the worker has not been polled
 * for APUS_DP_UNPOLLED_NS, the next write polls it, or else the control thread.
 *
 * All calls but the last need the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_PACK_H
#define APUS_DATAPLANE_CORE_PACK_H

#include "base/atomics.h"
#include "dataplane/core/wheel.h"

#define APUS_DP_PACK_AFTER  16
#define APUS_DP_PACK_NS     (50 * APUS_NS_PER_US)
#define APUS_DP_UNPOLLED_NS (500 * APUS_NS_PER_US)

struct apus_dp_pack_facts {
	int64_t gap_ns;  /* since the worker's latest write or send has ended */
	int64_t send_ns; /* what one send takes */
	int64_t load;    /* see apus_dp_pack_load() */
	/* The application polls the worker in a loop, and has written or sent since that loop's latest poll began.
	 * A round trip never has, however quick it is. Holding its samples would only wake the control thread. */
	bool is_in_iteration;
	bool is_by_poll; /* that loop's thread writes, with `send.thread = worker` */
};

/** True if a sample is held, and false if it leaves at once. A pure function. */
bool apus_dp_pack_rule(struct apus_dp_pack_facts facts);
/** The load after one more write: the quick writes, less the sends that their pauses had time for. A pure function. */
int64_t apus_dp_pack_load(struct apus_dp_pack_facts facts);

struct apus_dp_worker;

/** How the control thread watches the samples that a worker holds. */
struct apus_dp_pack_watch {
	_Atomic int64_t due_ns;         /* of the latest samples that were held */
	_Atomic bool is_on;             /* the control thread will look again without a wake-up */
	_Atomic int64_t backlog_end_ns; /* until then, some subflow needs polls to go on */
	_Atomic int64_t polled_ns;      /* when the network was last polled */
	struct apus_mono last_look;     /* the control thread's */
};

struct apus_dp_pack {
	/* The end of the latest write or send of samples; INT64_MAX ns while a write waits for room. */
	struct apus_mono returned;
	struct apus_mono due; /* when the held samples must leave */
	int64_t send_ns;      /* what the send of one sample takes */
	int64_t load;
	uint32_t thread;  /* that has written the latest held sample */
	bool is_holding;  /* samples wait until `due` */
	bool has_several; /* more than one sample will leave */
	bool is_starving; /* at the last attempt to hold, a thread could keep the control thread from running */
	bool follows_poll;  /* the latest poll had nothing to send, and no write has come since */
	bool was_saturated; /* the previous poll came in the midst of quick writes */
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

/** Sends everything for a write or poll that began at `began`, and measures the time. */
void apus_dp_pack_end(struct apus_dp_worker *worker, struct apus_mono began);
/** Closes the open batches, and sends the output. */
void apus_dp_pack_send(struct apus_dp_worker *worker, struct apus_mono now);
/** Begins a poll of the application's. has_written: its loop is quick, and has written since the poll before. */
void apus_dp_pack_poll(struct apus_dp_worker *worker, bool has_written, struct apus_mono now);
/** The calling thread has polled or taken, and found nothing. */
void apus_dp_pack_idle(struct apus_dp_worker *worker);
/** A take has polled a queue in memory itself, and found nothing. Its loop may poll the worker only now and then. */
void apus_dp_pack_await_answer(struct apus_dp_worker *worker, struct apus_mono now);
/** The calling thread is about to sleep, so no sample will join those that it has written. */
void apus_dp_pack_sleep(struct apus_dp_worker *worker);
/** A subflow waits for an answer or a timer. Until `end`, the control thread polls if no other thread does. */
void apus_dp_pack_watch_backlog(struct apus_dp_worker *worker, struct apus_mono end);
/** True if a subflow needs a poll, and no thread has polled for a while. */
bool apus_dp_pack_lacks_poll(const struct apus_dp_pack_watch *watch, struct apus_mono now);

#endif
