/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when written samples leave: at once, or packed with the samples that follow.
 *
 * The measure of load is the gap between one write's return and the next write's entry. While the
 * gaps are longer than a send takes, each write sends. After APUS_DP_PACK_AFTER writes with shorter
 * gaps, the worker holds the samples: in their writers' open batches (writer/batch.h), and then in the
 * datagrams (out.h) that those batches have become. They leave
 *
 *   - after APUS_DP_PACK_NS or the time of a send, by a later write, a poll or a timer;
 *   - with anything urgent, such as a request for an acknowledgement;
 *   - when the writing thread waits, or polls or takes and finds nothing;
 *   - by the control thread, if the thread that should poll does not: it is in a listener, it has lost its
 *     core, or the application has stopped polling; and at exit().
 *
 * The end of a burst thus depends on the control thread. So each write of a burst sends, along with what other
 * threads have left, if a real-time thread could keep the control thread from running, or while the worker is
 * *in doubt*. Doubt begins when a burst has left late, whatever the cause was, and lasts while the control
 * thread comes late. A stream is always packed, because its next write sends.
 *
 * What exceeds a path's window waits for answers, which only a poll receives. If the worker has not been polled
 * for APUS_DP_UNPOLLED_NS, the next write polls it, or else the control thread.
 *
 * On busy cores a writer loses its core after many a send. So a long spell outlasts a gap of some
 * milliseconds: the write after the gap sends at once, and those that follow it closely are packed.
 *
 * An event loop polls between its writes. If a write follows at once on a poll that has sent the
 * datagrams, later polls leave them open until the writes have paused for half the time of a send.
 *
 * All calls but the last two need the worker lock.
 */
#ifndef APUS_DATAPLANE_CORE_PACK_H
#define APUS_DATAPLANE_CORE_PACK_H

#include "base/atomics.h"
#include "dataplane/core/wheel.h"

#define APUS_DP_PACK_AFTER 16
#define APUS_DP_PACK_NS    (50 * APUS_NS_PER_US)
/* Samples that are overdue by more than this are late. */
#define APUS_DP_PACK_BOUND_NS (2 * APUS_NS_PER_MS)
#define APUS_DP_UNPOLLED_NS   (500 * APUS_NS_PER_US)

struct apus_dp_worker;

/** How the control thread watches the samples that a worker holds. */
struct apus_dp_pack_watch {
	_Atomic int64_t due_ns;         /* of the latest samples that were held */
	_Atomic bool is_on;             /* the control thread will look again without a wake-up */
	_Atomic int64_t doubt_end_ns;   /* bursts are not packed until then */
	_Atomic int64_t backlog_end_ns; /* until then, some stream needs polls to go on */
	_Atomic int64_t polled_ns;      /* when the network was last polled */
	struct apus_mono last_look;     /* the control thread's */
};

struct apus_dp_pack {
	struct apus_mono
		returned; /* the end of the latest write; INT64_MAX ns while it waits for room */
	struct apus_mono due; /* when the datagrams that are held must leave */
	struct apus_mono
		idled;         /* the end of an empty poll's send since the latest write; 0: none */
	bool polls_between;    /* the writes of this busy spell go on after empty polls */
	int64_t send_ns;       /* what a write with its own send takes */
	int64_t backlog_ns;    /* that time for each recent write, less the gaps between them */
	uint32_t streak;       /* short gaps in a row */
	uint32_t spell;        /* likewise, less what interruptions have used up */
	uint32_t prompt_count; /* short gaps that those three have yet to count */
	uint32_t thread;       /* that has written the latest held sample */
	bool is_holding;       /* samples wait until `due` */
	bool is_starving; /* at the last attempt to pack, a thread could keep the control thread from running */
	struct apus_dp_timer timer;
	struct apus_dp_pack_watch watch;
};

/** A write that began at `now` has a sample for the network. Returns true if the sample is to wait.
 *  Otherwise the write calls apus_dp_pack_end(). */
bool apus_dp_pack_holds(struct apus_dp_worker *worker, struct apus_mono now);
/** The usual case of that call, by `thread`. Returns false, with nothing changed, in any other. */
static APUS_ALWAYS_INLINE bool apus_dp_pack_goes_on(struct apus_dp_pack *p, uint32_t thread,
						    struct apus_mono now)
{
	if (!p->is_holding || now.ns >= p->due.ns || now.ns - p->returned.ns >= p->send_ns ||
	    p->thread != thread)
		return false;
	p->returned = now;
	p->prompt_count++;
	return true;
}

/** Sends everything for that write, and measures the time. */
void apus_dp_pack_end(struct apus_dp_worker *worker, struct apus_mono began);
/** Closes the open batches, and sends the output. */
void apus_dp_pack_send(struct apus_dp_worker *worker, struct apus_mono now);
/** The calling thread has polled or taken, and found nothing. */
void apus_dp_pack_idle(struct apus_dp_worker *worker);
/** The calling thread is about to sleep, so no sample will join those that it has written. */
void apus_dp_pack_sleep(struct apus_dp_worker *worker);
/** A stream waits for an answer or a timer. Until `end`, the control thread polls if no other thread does. */
void apus_dp_pack_watch_backlog(struct apus_dp_worker *worker, struct apus_mono end);
/** True if a stream needs a poll, and no thread has polled for a while. */
bool apus_dp_pack_lacks_poll(const struct apus_dp_pack_watch *watch, struct apus_mono now);
/** The control thread has come too late to keep the bound. */
void apus_dp_pack_renew_doubt(struct apus_dp_pack_watch *watch, struct apus_mono now);

#endif
