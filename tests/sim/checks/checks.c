/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the checks, and the message of a failure; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <stdarg.h>
#include <stdio.h>

const struct check_name check_names[CHECKS] = {
	[CRASHES] = {"crashes", "no process crashes, breaks an invariant or spins"},
	[CALLS] = {"calls", "no call fails without a cause"},
	[CONTENT] = {"content", "a sample has the bytes and the identity that were written"},
	[ORDER] = {"order", "a writer's samples arrive in order, and once"},
	[FILTERS] = {"filters", "a sample passes the reader's current filter and watch list"},
	[OWNERSHIP] = {"ownership", "a weaker writer does not displace a healthy owner"},
	[HOLES] = {"holes", "a reliable KEEP_ALL pair skips no sample"},
	[BEST_EFFORT] = {"best-effort",
			 "without loss and with room, a best-effort reader misses no sample"},
	[LOSS_COUNTS] = {"loss-counts", "lost + received = the samples that pass"},
	[DEADLINES] = {"deadlines",
		       "an endpoint counts each period in which an instance had no sample"},
	[LIFESPANS] = {"lifespans", "no sample is taken after its lifespan"},
	[COHERENCE] = {"coherence", "a coherent set shows after its end, and whole or not at all"},
	[GROUP_ORDER] = {"group-order", "an ordered subscriber takes in its publisher's order"},
	[MATCHES] = {"matches", "endpoints match and stay matched, and participants end"},
	[CURRENT] = {"current", "once faults end, each reliable reader becomes current"},
	[STALLS] = {"stalls", "a healthy pair keeps moving, and a healthy client is answered"},
	[PROBES] = {"probes", "in the end, new samples reach every reader"},
	[LATENCY] = {"latency", "on an idle link a sample leaves when it is due"},
	[REPAIR_TIME] = {"repair-time", "a lost packet costs a few round trips"},
	[FRESHNESS] = {"freshness", "a slow link carries new KEEP_LAST samples"},
	[BYTES] = {"bytes", "each byte is sent about once"},
	[PACKING] = {"packing", "small samples share datagrams under load"},
	[CONTROL] = {"control", "HEARTBEATs, GAPs and ACKNACKs follow the data that is sent"},
	[WAKEUPS] = {"wakeups", "wake-ups follow packets and calls"},
	[SILENCE] = {"silence", "an idle system sends and wakes rarely"},
	[MEMORY] = {"memory",
		    "memory follows the histories; it and all descriptors are given back"},
	[EXPECTATIONS] = {"expectations", "the scene's own FIGURE<VALUE and FIGURE>VALUE hold"},
	[SICK_CLIENTS] = {"sick-clients", "a frozen or dead client delays no other"},
	[REPLY_ONCE] = {"reply-once", "a reply goes to its client only"},
	[MULTICAST_STOPS] = {"multicast-stops", "streams go on when only multicast fails"},
	[FILTER_COST] = {"filter-cost", "a writer filters despite a liveliness lease or multicast"},
	[BYSTANDERS] = {"bystanders", "a node receives only the topics that it reads"},
	[SECRECY] = {"secrecy", "all traffic leaves with the protection that the governance names"},
	[SHARES] = {"shares",
		    "a feed fills 80 % of its path; it and a download each get a quarter"},
	[OVERRUNS] = {"overruns", "a feed sends at most 1.25 times what its path carries"},
	[QUEUES] = {"queues", "a feed that has a path to itself keeps the queue short"},
	[REPEATS] = {"repeats", "a steady feed repeats only what the network has dropped"},
	[STRAY_MULTICAST] = {"stray-multicast", "a feed stays on its host if all its readers do"},
};

struct verdict *verdict;

__attribute__((format(printf, 4, 0))) static void
describe(char *text, size_t bytes, const struct item *item, const char *format, va_list arguments)
{
	const int length =
		item ? snprintf(text, bytes, "%s %d: ", kind_names[item->kind], item->idx) : 0;

	vsnprintf(text + length, bytes - (size_t)length, format, arguments);
}

bool fail(enum check check, const struct item *item, const char *format, ...)
{
	const uint64_t bit = UINT64_C(1) << check;
	va_list arguments;
	char text[512];

	/* Sequentially consistent, as all of the ledger. */
	if (!is_on(check) || atomic_fetch_or(&verdict->failed, bit) & bit)
		return false;
	va_start(arguments, format);
	describe(text, sizeof(text), item, format, arguments);
	va_end(arguments);
	printf("FAIL %s at %jd us: %s\n", check_names[check].name, now() / US, text);
	fflush(stdout);
	return false;
}

bool aim(int goal, int64_t low, int64_t high, const struct item *item, const char *format, ...)
{
	const double ratio = (double)low / MAX((double)high, 0.5);
	struct goal *g = &verdict->goals[MIN(goal, GOALS - 1)];
	va_list arguments;

	if (is_on(MIN(goal, EXPECTATIONS)) && ratio > g->ratio) {
		g->ratio = ratio;
		va_start(arguments, format);
		describe(g->text, sizeof(g->text), item, format, arguments);
		va_end(arguments);
	}
	return ratio <= 1;
}
