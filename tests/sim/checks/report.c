/* SPDX-License-Identifier: Apache-2.0 */
/* The figures of a topic or a reader, for people and for a scene's expectations; see checks.h. */
#include "tests/sim/checks/checks.h"

#include <stdio.h>
#include <string.h>

enum figure {
	WRITTEN,
	RECEIVED,
	TIME,
	RATE,
	GOODPUT,
	P50,
	P99,
	P999,
	SLOWEST,
	SHARE,
	TCP_SHARE,
	OVERRUN,
	QUEUE50,
	QUEUE99,
	DATAGRAMS,
	BARE,
	REQUESTS,
	UNHEARD,
	SENT,
	WOKEN,
	FIGURES
};

static const struct {
	const char *name, *unit, *meaning;
} figures[FIGURES] = {
	[WRITTEN] = {"written", "", "samples of all writers"},
	[RECEIVED] = {"received", "", "samples, as a mean of the readers"},
	[TIME] = {"time", "ms", "when the last one came"},
	[RATE] = {"rate", "k", "received samples a second"},
	[GOODPUT] = {"goodput", "M", "their bits a second"},
	[P50] = {"p50", "us", "median time from the call of write to the return of take"},
	[P99] = {"p99", "us", "its 99th percentile"},
	[P999] = {"p99.9", "us", "its 99.9th percentile"},
	[SLOWEST] = {"max", "us", "its maximum"},
	[SHARE] = {"share", "%",
		   "payload taken, against what the path can carry; of the worst reader"},
	[TCP_SHARE] = {"tcp_share", "%", "likewise, of the downloads of its host while they run"},
	[OVERRUN] = {"overrun", "%",
		     "bytes sent to its host, against those that no queue, policer or MTU drops"},
	[QUEUE50] = {"queue50", "ms", "median time that those datagrams wait in queues"},
	[QUEUE99] = {"queue99", "ms", "its 99th percentile"},
	[DATAGRAMS] = {"datagrams", "", "with samples of the topic"},
	[BARE] = {"control", "", "other datagrams of its writers"},
	[REQUESTS] = {"requests", "", "datagrams of its readers"},
	[UNHEARD] = {"unheard", "", "multicast datagrams with samples that left a host for nobody"},
	[SENT] = {"sent", "%", "payload bytes sent, against those needed plus those lost"},
	[WOKEN] = {"wakeups", "", "of all threads of the scene"},
};

static void measure_path(const struct item *reader, bool is_first, int64_t *values)
{
	const uint32_t *waits = record_of(reader)->path.waits;

	values[SHARE] = MIN(is_first ? NEVER : values[SHARE], feed_share(reader));
	if (downloads_of(reader))
		values[TCP_SHARE] =
			MIN(values[TCP_SHARE] ? values[TCP_SHARE] : NEVER, tcp_share(reader));
	values[OVERRUN] = MAX(values[OVERRUN], overrun(reader));
	values[QUEUE50] = MAX(values[QUEUE50], latency_at(waits, WHOLE / 2));
	values[QUEUE99] = MAX(values[QUEUE99], latency_at(waits, WHOLE - WHOLE / 100));
}

static void measure(const struct item *item, int64_t *values)
{
	const struct item *topic = item->kind == TOPIC ? item : item->parent;
	const struct traffic *t = &record_of(topic)->traffic;
	uint32_t latencies[LATENCY_BUCKETS] = {0};
	int64_t readers = 0, bytes = 0;

	EACH_OF (topic, READER, r) {
		if (item != topic && item != r)
			continue;
		measure_path(r, readers++ == 0, values);
		EACH_OF (topic, WRITER, w) {
			const struct pair *pair = pair_of(w, r);

			values[RECEIVED] += pair->received;
			values[TIME] = MAX(values[TIME], pair->last_ns);
			bytes += pair->bytes;
			for (int i = 0; i < LATENCY_BUCKETS; i++)
				latencies[i] += pair->latencies[i];
		}
	}
	EACH_OF (topic, WRITER, w)
		values[WRITTEN] += record_of(w)->written;
	EACH (NODE, node)
		values[WOKEN] += world_wakeups(node);
	values[RECEIVED] /= MAX(readers, 1);
	if (values[TIME] > 0) {
		values[RATE] = values[RECEIVED] * SECOND / values[TIME];
		values[GOODPUT] = (int64_t)((double)bytes * 8e9 / (double)(readers * values[TIME]));
	}
	values[P50] = latency_at(latencies, WHOLE / 2);
	values[P99] = latency_at(latencies, WHOLE - WHOLE / 100);
	values[P999] = latency_at(latencies, WHOLE - WHOLE / 1000);
	values[SLOWEST] = latency_at(latencies, WHOLE);
	values[DATAGRAMS] = t->datagrams;
	values[BARE] = t->control;
	values[REQUESTS] = t->requests;
	values[UNHEARD] = t->unheard;
	values[SENT] = t->sent_bytes * WHOLE / MAX(needed_bytes(topic) + t->lost_bytes, 1);
}

static const char *format(enum figure figure, int64_t value)
{
	static char text[64];
	const char *unit = figures[figure].unit;

	snprintf(text, sizeof(text), "1%s", unit);
	snprintf(text, sizeof(text), "%s=%.*f%s", figures[figure].name, *unit != 0,
		 (double)value / (double)scene_number(text), unit);
	return text;
}

static void expect(int goal, const struct item *item, const char *word, const int64_t *values)
{
	const size_t length = strcspn(word, "<>");
	const int64_t bound = scene_number(word + length + 1);
	const bool is_upper = word[length] == '<';

	for (enum figure f = 0; f < FIGURES; f++) {
		if (strlen(figures[f].name) == length &&
		    strncmp(word, figures[f].name, length) == 0) {
			aim(goal, (is_upper ? values[f] : bound) + 1, is_upper ? bound : values[f],
			    item, "expected %s, but %s", word, format(f, values[f]));
			return;
		}
	}
	die("\"%s\" names no figure; see --help", word);
}

static void print(const struct item *item, const int64_t *values)
{
	const struct traffic *t = &record_of(item)->traffic;
	const bool has_traffic = item->kind == TOPIC && !world_is_real;

	printf("%s %d:", kind_names[item->kind], item->idx);
	for (enum figure f = 0; f < (has_traffic     ? FIGURES
				     : world_is_real ? SHARE
						     : DATAGRAMS);
	     f++)
		printf("%s %s", f == SHARE || f == DATAGRAMS ? "\n        " : "",
		       format(f, values[f]));
	if (has_traffic)
		printf("\n         bytes: %jd needed, %jd lost, %jd sent, %jd with headers and control",
		       needed_bytes(item), t->lost_bytes, t->sent_bytes, t->wire_bytes);
	putchar('\n');
}

void report(void)
{
	const bool lists_readers =
		scene.count[READER] > scene.count[TOPIC] && scene.count[READER] <= 8;
	int goal = EXPECTATIONS;

	EACH_ITEM (item) {
		const bool prints = options.report && (item->kind == TOPIC ||
						       (item->kind == READER && lists_readers));
		int64_t values[FIGURES] = {0};

		if (prints || item->expectations.count)
			measure(item, values);
		if (prints)
			print(item, values);
		if (options.report && item->kind == CLIENT)
			printf("client %d: %jd of %jd calls were answered\n", item->idx,
			       (int64_t)record_of(item)->written, (int64_t)record_of(item)->begun);
		for (int i = 0; i < item->expectations.count; i++)
			expect(goal++, item, item->expectations.word[i], values);
	}
	if (options.report && !world_is_real)
		printf("network: %jd packets, %jd lost, %jd dropped by queues, policers or MTUs; digest %016jx\n",
		       ledger->packets, ledger->lost_packets, ledger->overflows, ledger->digest);
}

void report_print_figures(void)
{
	for (enum figure f = 0; f < FIGURES; f++)
		printf("  %-16s %s\n", figures[f].name, figures[f].meaning);
}
