/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which groups are joined, and when that is told: at once and again (robustness 2), and in answer to queries
 * after a random delay (RFC 3376 §5, RFC 3810 §6). The messages themselves are in igmp.c and mld.c.
 *
 * An older querier that was heard sets the version of our reports for as long as RFC 3376 §8.12 says. In that
 * version each group is reported by itself, and not if somebody else has just done it.
 *
 * The table has an entry for each source of a group, but the reports describe the host's membership as a whole
 * (RFC 3376 §3.2). So leaving one source never ends what another entry still needs.
 */
#include "dataplane/io/ip/engine.h"

#include <apus/core.h>

#define ROBUSTNESS     2
#define UNSOLICITED_NS APUS_NS_PER_SEC
/** Older querier present: robustness × query interval + response interval. */
#define OLDER_NS ((2 * 125 + 10) * APUS_NS_PER_SEC)
/** No query is answered faster, so that a flood of them makes few reports. */
#define DELAY_MIN_NS (50 * APUS_NS_PER_MS)
/** Reports wait for so long while the control queue is nearly full. */
#define PAUSE_NS APUS_NS_PER_MS
/** Sources in one record. Any others follow in records of their own. */
#define SOURCES_MAX 64

static struct apus_ip_querier *querier_of(struct apus_ip *ip, uint16_t family)
{
	return family == AF_INET ? &ip->querier4 : &ip->querier6;
}

static bool is_newest(const struct apus_ip *ip, uint16_t family)
{
	return family == AF_INET ? ip->querier4.version == 3 : ip->querier6.version == 2;
}

/* Whether routers want to know of a group at all: not of all hosts, nor below the link's scope
 * (RFC 3376 §5, RFC 3810 §6). */
static bool is_reported(const struct apus_ip_group *g)
{
	static const uint8_t all_hosts6[16] = {0xff, 0x02, [15] = 1};

	if (g->family == AF_INET)
		return apus_ip_get32(g->ip + 12) != 0xe0000001;
	return (g->ip[1] & 0x0f) > 1 && memcmp(g->ip, all_hosts6, 16) != 0;
}

/* --- The table ------------------------------------------------------------------------------------ */

/* Returns the index of a group, or the index that it would have. No IPv6 group begins as IPv4 does. */
static uint32_t seek(const struct apus_ip *ip, const uint8_t *ip16)
{
	uint32_t low = 0, high = ip->group_used;

	while (low < high) {
		const uint32_t middle = (low + high) / 2;

		if (memcmp(ip->groups[middle].ip, ip16, 16) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static const struct apus_ip_endpoint any_source;

static bool is_at(const struct apus_ip *ip, uint32_t idx, uint16_t family, const uint8_t *ip16)
{
	return idx < ip->group_used && ip->groups[idx].family == family &&
	       memcmp(ip->groups[idx].ip, ip16, 16) == 0;
}

static struct apus_ip_group *find(const struct apus_ip *ip, uint16_t family, const uint8_t *ip16,
				  const uint8_t *source16)
{
	for (uint32_t i = seek(ip, ip16); is_at(ip, i, family, ip16); i++)
		if (memcmp(ip->groups[i].source, source16, 16) == 0)
			return &ip->groups[i];
	return NULL;
}

/* Returns the group's first entry that has users, or NULL. */
static const struct apus_ip_group *joined(const struct apus_ip *ip, uint16_t family,
					  const uint8_t *ip16)
{
	for (uint32_t i = seek(ip, ip16); is_at(ip, i, family, ip16); i++)
		if (ip->groups[i].users)
			return &ip->groups[i];
	return NULL;
}

/* True if another entry of the group makes a report of this one needless, or wrong. Older versions know no sources. */
static bool is_covered(const struct apus_ip *ip, const struct apus_ip_group *g)
{
	const struct apus_ip_group *other = is_newest(ip, g->family)
						    ? find(ip, g->family, g->ip, any_source.ip)
						    : joined(ip, g->family, g->ip);

	return other && other != g && other->users;
}

bool apus_ip_group_has4(const struct apus_ip *ip, uint32_t group)
{
	uint8_t ip16[16] = {0};

	memcpy(ip16 + 12, &group, sizeof(group));
	return joined(ip, AF_INET, ip16) || group == htobe32(0xe0000001);
}

bool apus_ip_group_has6(const struct apus_ip *ip, const uint8_t group[16])
{
	static const uint8_t all_hosts6[16] = {0xff, 0x02, [15] = 1};

	return joined(ip, AF_INET6, group) || memcmp(group, all_hosts6, 16) == 0;
}

/* Those our own addresses take do not count. */
static uint32_t count_joined(const struct apus_ip *ip, uint16_t family)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < ip->group_used; i++)
		count += ip->groups[i].family == family && ip->groups[i].users > ip->groups[i].own;
	return count;
}

/* Removes the groups that were left, and have no more than `reports_max` reports to go. */
static void forget_left(struct apus_ip *ip, uint8_t reports_max)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < ip->group_used; i++)
		if (ip->groups[i].users || ip->groups[i].change_left > reports_max)
			ip->groups[kept++] = ip->groups[i];
	ip->group_used = kept;
}

/* The table has room for all groups that may be joined. */
static struct apus_ip_group *insert(struct apus_ip *ip, uint16_t family, const uint8_t *ip16,
				    const uint8_t *source16)
{
	struct apus_ip_group *g;

	if (ip->group_used == ip->group_room)
		forget_left(ip, ROBUSTNESS);
	if (ip->group_used == ip->group_room)
		return NULL;
	g = &ip->groups[seek(ip, ip16)];
	memmove(g + 1, g, (size_t)(ip->groups + ip->group_used++ - g) * sizeof(*g));
	*g = (struct apus_ip_group){.family = family};
	memcpy(g->ip, ip16, 16);
	memcpy(g->source, source16, 16);
	return g;
}

static void tell_change(struct apus_ip *ip, struct apus_ip_group *g, struct apus_mono now)
{
	g->report_ns = INT64_MAX;
	g->change_left = is_reported(g) ? ROBUSTNESS : 0;
	/* Older versions have one message for it, and the oldest none. */
	if (g->users == 0 && !is_newest(ip, g->family))
		g->change_left = g->family == AF_INET && ip->querier4.version == 1 ? 0 : 1;
	g->change_ns = now.ns;
	apus_ip_schedule(ip, now.ns);
}

static int join(struct apus_ip *ip, uint16_t family, const uint8_t *ip16, const uint8_t *source16,
		bool own, struct apus_mono now)
{
	struct apus_ip_group *g = find(ip, family, ip16, source16);
	bool counts = !own && (!g || g->users <= g->own);

	if (counts && count_joined(ip, family) >= ip->config.group_count)
		return APUS_ELIMIT;
	if (!g)
		g = insert(ip, family, ip16, source16);
	if (!g)
		return APUS_ELIMIT;
	g->users++;
	g->own += own;
	if (g->users == 1)
		tell_change(ip, g, now);
	return 0;
}

void apus_ip_group_rejoin(struct apus_ip *ip, struct apus_mono now)
{
	for (uint32_t i = 0; i < ip->group_used; i++)
		if (ip->groups[i].users)
			tell_change(ip, &ip->groups[i], now);
}

/* The address as the table has it; false: no group. */
static bool group_address(const struct apus_ip_endpoint *group, uint8_t ip16_out[16])
{
	if (!apus_ip_is_multicast(group))
		return false;
	memcpy(ip16_out, group->ip, 16);
	if (group->family == AF_INET)
		memset(ip16_out, 0, 12);
	return true;
}

int apus_ip_join_source(struct apus_ip *ip, const struct apus_ip_endpoint *group,
			const struct apus_ip_endpoint *source, struct apus_mono now)
{
	uint8_t ip16[16];

	if (!group_address(group, ip16))
		return APUS_EINVAL;
	if (group->family == AF_INET ? !ip->ipv4 : !ip->own6_count)
		return APUS_ENODEV;
	return join(ip, group->family, ip16, source->ip, false, now);
}

int apus_ip_leave_source(struct apus_ip *ip, const struct apus_ip_endpoint *group,
			 const struct apus_ip_endpoint *source, struct apus_mono now)
{
	uint8_t ip16[16];
	struct apus_ip_group *g = NULL;

	if (group_address(group, ip16))
		g = find(ip, group->family, ip16, source->ip);
	if (!g || g->users <= g->own)
		return APUS_ENOENT;
	ip->sender.is_known = false; /* it may be a sender to this group */
	if (--g->users > 0)
		return 0;
	tell_change(ip, g, now);
	/* The entries that it has covered speak for themselves again. */
	for (uint32_t i = seek(ip, ip16); is_at(ip, i, g->family, ip16); i++)
		if (ip->groups[i].users &&
		    !(is_newest(ip, g->family) && apus_ip_group_has_source(g)))
			tell_change(ip, &ip->groups[i], now);
	return 0;
}

void apus_ip_leave_all(struct apus_ip *ip, struct apus_mono now)
{
	ip->sender.is_known = false;
	for (struct apus_ip_group *g = ip->groups; g < ip->groups + ip->group_used; g++) {
		if (g->users == 0 || g->own)
			continue;
		g->users = 0;
		tell_change(ip, g, now);
	}
}

int apus_ip_join(struct apus_ip *ip, const struct apus_ip_endpoint *group, struct apus_mono now)
{
	return apus_ip_join_source(ip, group, &any_source, now);
}

int apus_ip_leave(struct apus_ip *ip, const struct apus_ip_endpoint *group, struct apus_mono now)
{
	return apus_ip_leave_source(ip, group, &any_source, now);
}

void apus_ip_group_solicited(struct apus_ip *ip, uint32_t own_idx, struct apus_mono now)
{
	uint8_t group[16] = {0xff, 0x02, [11] = 1, [12] = 0xff};

	memcpy(group + 13, ip->own6[own_idx].ip + 13, 3);
	join(ip, AF_INET6, group, any_source.ip, true, now);
}

/* --- Queries -------------------------------------------------------------------------------------- */

void apus_ip_querier_heard(struct apus_ip *ip, struct apus_ip_querier *querier, uint8_t version,
			   uint8_t newest, struct apus_mono now)
{
	if (version == newest || version > querier->version)
		return; /* the timer of an older one goes on */
	querier->version = version;
	querier->older_ns = now.ns + OLDER_NS;
	querier->report_ns = INT64_MAX;
	apus_ip_schedule(ip, querier->older_ns);
}

static void earlier(int64_t *at_ns, int64_t candidate_ns)
{
	if (candidate_ns < *at_ns)
		*at_ns = candidate_ns;
}

static int64_t random_delay(struct apus_ip *ip, int64_t max_ns)
{
	int64_t delay_ns = max_ns > 0 ? (int64_t)(apus_ip_random(ip) % (uint64_t)max_ns) : 0;

	return delay_ns > DELAY_MIN_NS ? delay_ns : DELAY_MIN_NS;
}

void apus_ip_group_query(struct apus_ip *ip, uint16_t family, const uint8_t *ip16, int64_t max_ns,
			 struct apus_mono now)
{
	struct apus_ip_querier *querier = querier_of(ip, family);
	bool all_at_once = !ip16 && is_newest(ip, family);

	if (all_at_once) {
		earlier(&querier->report_ns, now.ns + random_delay(ip, max_ns));
		apus_ip_schedule(ip, querier->report_ns);
		return;
	}
	for (uint32_t i = 0; i < ip->group_used; i++) {
		struct apus_ip_group *g = &ip->groups[i];

		if (g->family != family || !g->users || !is_reported(g) ||
		    (ip16 && memcmp(g->ip, ip16, 16) != 0))
			continue;
		earlier(&g->report_ns, now.ns + random_delay(ip, max_ns));
		apus_ip_schedule(ip, g->report_ns);
	}
}

void apus_ip_group_reported(struct apus_ip *ip, uint16_t family, const uint8_t *ip16)
{
	for (uint32_t i = seek(ip, ip16); is_at(ip, i, family, ip16) && !is_newest(ip, family); i++)
		ip->groups[i].report_ns = INT64_MAX;
}

/* --- Time ----------------------------------------------------------------------------------------- */

/* With a source, the records are MODE_IS_INCLUDE, BLOCK_OLD_SOURCES and ALLOW_NEW_SOURCES. A router adds up the
 * records of one group (RFC 3376 §6.4). CHANGE_TO_INCLUDE_MODE names the sources that stay. */
uint32_t apus_ip_group_record(const struct apus_ip *ip, const struct apus_ip_group *g,
			      enum apus_ip_record type, uint32_t address_bytes, uint8_t *out)
{
	static const uint8_t with_source[] = {[APUS_IP_RECORD_IS_MEMBER] = 1,
					      [APUS_IP_RECORD_HAS_LEFT] = 6,
					      [APUS_IP_RECORD_HAS_JOINED] = 5};
	const bool has_source = apus_ip_group_has_source(g);
	const uint32_t skipped = 16 - address_bytes;
	uint32_t count = 0;

	for (uint32_t i = seek(ip, g->ip); is_at(ip, i, g->family, g->ip) && count < SOURCES_MAX;
	     i++) {
		const struct apus_ip_group *e = &ip->groups[i];

		if (has_source ? e != g : type != APUS_IP_RECORD_HAS_LEFT || !e->users)
			continue;
		count++;
		if (out)
			memcpy(out + 4 + (size_t)count * address_bytes, e->source + skipped,
			       address_bytes);
	}
	if (out) {
		apus_ip_put32(out, count);
		out[0] = has_source ? with_source[type] : (uint8_t)type;
		memcpy(out + 4, g->ip + skipped, address_bytes);
	}
	return 4 + (1 + count) * address_bytes;
}

static void report(struct apus_ip *ip, const struct apus_ip_group *const *groups, uint32_t count,
		   enum apus_ip_record type)
{
	if (ip->config.sibling_idx != 0)
		return; /* all join the same groups, and the first speaks for them */
	if (groups[0]->family == AF_INET)
		apus_ip_igmp_report(ip, groups, count, type);
	else
		apus_ip_mld_report(ip, groups, count, type);
}

/* Hundreds of reports do not fit the control queue at once. */
static bool may_report(const struct apus_ip *ip)
{
	return ip->control_used < ip->config.control_count * 3 / 4;
}

/* The answer to a general query: all groups, in as few reports as it takes. */
static void report_all(struct apus_ip *ip, uint16_t family, struct apus_mono now)
{
	const struct apus_ip_group *groups[APUS_IP_REPORT_MAX];
	uint32_t count = 0, source_count = 0;

	for (uint32_t i = 0; i < ip->group_used; i++) {
		struct apus_ip_group *g = &ip->groups[i];

		if (g->family != family || !g->users || !is_reported(g) || is_covered(ip, g))
			continue;
		g->report_ns = may_report(ip) ? INT64_MAX : now.ns;
		if (g->report_ns != INT64_MAX)
			continue;
		groups[count++] = g;
		source_count += apus_ip_group_has_source(g);
		if (count + source_count >= APUS_IP_REPORT_MAX) {
			report(ip, groups, count, APUS_IP_RECORD_IS_MEMBER);
			count = source_count = 0;
		}
	}
	if (count)
		report(ip, groups, count, APUS_IP_RECORD_IS_MEMBER);
}

static void querier_tick(struct apus_ip *ip, uint16_t family, uint8_t newest, struct apus_mono now)
{
	struct apus_ip_querier *querier = querier_of(ip, family);

	if (querier->version != newest && now.ns >= querier->older_ns)
		querier->version = newest;
	if (now.ns >= querier->report_ns) {
		querier->report_ns = INT64_MAX;
		report_all(ip, family, now);
	}
	if (querier->version != newest)
		apus_ip_schedule(ip, querier->older_ns);
	apus_ip_schedule(ip, querier->report_ns);
}

static void report_one(struct apus_ip *ip, const struct apus_ip_group *g, enum apus_ip_record type)
{
	if (!is_covered(ip, g))
		report(ip, &g, 1, type);
}

static void report_change(struct apus_ip *ip, struct apus_ip_group *g, struct apus_mono now)
{
	report_one(ip, g, g->users ? APUS_IP_RECORD_HAS_JOINED : APUS_IP_RECORD_HAS_LEFT);
	g->change_left--;
	g->change_ns = now.ns + random_delay(ip, UNSOLICITED_NS);
}

bool apus_ip_report_changes(struct apus_ip *ip, bool repeats, struct apus_mono now)
{
	for (struct apus_ip_group *g = ip->groups; g < ip->groups + ip->group_used; g++) {
		while (g->change_left && (repeats || now.ns >= g->change_ns)) {
			if (!may_report(ip))
				return true;
			report_change(ip, g, now);
		}
	}
	return false;
}

static void group_tick(struct apus_ip *ip, struct apus_ip_group *g, struct apus_mono now)
{
	if (!may_report(ip)) {
		apus_ip_schedule(ip, now.ns + PAUSE_NS);
		return;
	}
	if (g->change_left && now.ns >= g->change_ns)
		report_change(ip, g, now);
	if (now.ns >= g->report_ns) {
		g->report_ns = INT64_MAX;
		report_one(ip, g, APUS_IP_RECORD_IS_MEMBER);
	}
	if (g->change_left)
		apus_ip_schedule(ip, g->change_ns);
	apus_ip_schedule(ip, g->report_ns);
}

void apus_ip_group_tick(struct apus_ip *ip, struct apus_mono now)
{
	querier_tick(ip, AF_INET, ip->config.igmp_version, now);
	querier_tick(ip, AF_INET6, ip->config.mld_version, now);
	for (uint32_t i = 0; i < ip->group_used; i++)
		group_tick(ip, &ip->groups[i], now);
	forget_left(ip, 0);
}
