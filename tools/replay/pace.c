/* SPDX-License-Identifier: Apache-2.0 */
/* The timing of a replay; see pace.h. */
#include "tools/replay/pace.h"

#include "toolkit/common/terminal.h"
#include "tools/replay/keyboard.h"

#define NS_PER_SEC INT64_C(1000000000)
/* The longest sleep, and the longest delay that a replay makes up for. */
#define STALL_NS (NS_PER_SEC / 10)
/* Between two checks for keys and signals, when there is no sleep between the samples. */
#define POLL_NS (NS_PER_SEC / 100)

void pace_start(struct pace *p, int64_t time_ns)
{
	p->start_ns = p->awake_ns = session_now_ns();
	p->first_ns = time_ns;
}

int64_t pace_time(const struct pace *p, int64_t limit_ns)
{
	const __int128 time_ns = p->first_ns + (__int128)(p->awake_ns - p->start_ns) *
						       p->rate_billionths / NS_PER_SEC;

	return p->rate_billionths && time_ns < limit_ns ? (int64_t)time_ns : limit_ns;
}

/* Leaves the keys behind a step for the next sample. */
static void read_keys(struct pace *p, int64_t sample_ns)
{
	for (enum key key; !p->is_stepping && (key = keyboard_read()) != KEY_NONE;) {
		if (key == KEY_STEP && p->is_paused) {
			pace_start(p, sample_ns);
			p->is_stepping = true;
		} else if (key == KEY_PAUSE) {
			p->is_paused = !p->is_paused;
			note(p->is_paused ? "paused; space resumes, and s or the right arrow steps"
					  : "resumed");
		} else if (key == KEY_GONE) {
			p->is_paused = false;
		}
	}
}

/* How long it is until a recorded time is due; negative if the replay is late. */
static __int128 time_until(const struct pace *p, int64_t time_ns)
{
	if (!p->rate_billionths)
		return 0;
	return ((__int128)(time_ns - p->first_ns) * NS_PER_SEC + p->rate_billionths - 1) /
		       p->rate_billionths -
	       (p->awake_ns - p->start_ns);
}

/* Takes a pause or a stall out of the recorded time. Work between two waits, such as reading past other topics, is
 * a stall only as far as it has made the replay late. */
static void wake(struct pace *p, int64_t sleep_ns, int64_t time_ns)
{
	const int64_t passed_ns = session_now_ns() - p->awake_ns;
	__int128 stall_ns = passed_ns - sleep_ns;

	p->awake_ns += passed_ns;
	if (stall_ns > STALL_NS && !sleep_ns && stall_ns > -time_until(p, time_ns))
		stall_ns = -time_until(p, time_ns);
	if (p->is_paused)
		p->start_ns += passed_ns;
	else if (stall_ns > STALL_NS)
		p->start_ns += (int64_t)stall_ns;
}

void pace_wait(struct pace *p, int64_t time_ns, int64_t sample_ns)
{
	for (int64_t sleep_ns = 0;;) {
		__int128 left_ns;

		wake(p, sleep_ns, time_ns);
		if (sleep_ns || p->awake_ns - p->polled_ns >= POLL_NS) {
			p->polled_ns = p->awake_ns;
			if (sleep_ns ? p->session->stopped : session_stopped(p->session))
				return;
			read_keys(p, sample_ns);
		}
		left_ns = p->is_stepping ? 0 : p->is_paused ? STALL_NS : time_until(p, time_ns);
		if (left_ns <= 0)
			return;
		sleep_ns = left_ns < STALL_NS ? (int64_t)left_ns : STALL_NS;
		session_wait(p->session, keyboard_fd(), p->awake_ns + sleep_ns);
	}
}
