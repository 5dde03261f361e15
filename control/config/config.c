/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Settings as text: parsing, printing, checking. Everything is driven by the table in control/config/limits.c.
 *
 * A value is checked completely before it is stored. Files and the environment are in load.c.
 */
#include "control/config/config.h"
#include "control/config/dpdk_interfaces.h"
#include "base/shared/units.h"

#include "base/shared/cancel.h"
#include "base/atomics.h"
#include "base/clock.h"
#include "base/error.h"
#include "control/config/profiles.h"
#include "control/policy/dscp.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/** Where a Discovery Server of Fast DDS listens by default. */
#define SERVER_PORT 11811

int apus_ctl_complain(struct apus_ctl_complaint to, int result, const char *format, ...)
{
	char text[640];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (to.text)
		snprintf(to.text, to.bytes, "%s", text);
	return apus_fail(result, "%s", text);
}

#define complain(to, ...) apus_ctl_complain(to, APUS_EINVAL, __VA_ARGS__)

/* ---- numbers and durations ---------------------------------------------------------------------- */

static bool parse_number(const char *text, int64_t *out)
{
	int64_t value = 0;

	if (!*text)
		return false;
	for (; *text; text++) {
		if (*text < '0' || *text > '9' || __builtin_mul_overflow(value, 10, &value) ||
		    __builtin_add_overflow(value, *text - '0', &value))
			return false;
	}
	*out = value;
	return true;
}

int apus_ctl_duration_parse(const char *text, int64_t *ns_out)
{
	return apus_parse_duration(text, ns_out) ? 0 : APUS_EINVAL;
}

int apus_ctl_duration_format(int64_t ns, char *text_out, size_t text_bytes)
{
	return (size_t)apus_format_duration(ns, "0ns", text_out, text_bytes) >= text_bytes
		       ? APUS_ELIMIT
		       : 0;
}

/* ---- lists -------------------------------------------------------------------------------------- */

static char *trim(char *text)
{
	char *end;

	while (isspace((unsigned char)*text))
		text++;
	end = text + strlen(text);
	while (end > text && isspace((unsigned char)end[-1]))
		*--end = 0;
	return text;
}

/* An IPv6 address stands in brackets, "[fd00::1]:7410": takes them off, and returns where the port is. */
static char *unwrap(char **item)
{
	char *end = **item == '[' ? strchr(*item, ']') : NULL;

	if (!end || (end[1] && end[1] != ':') ||
	    strspn(*item + 1, "0123456789abcdefABCDEF:.") != (size_t)(end - *item - 1))
		return NULL;
	*end = 0;
	++*item;
	return end + 1;
}

static bool parse_peer(char *item, struct apus_ctl_peer *peer)
{
	char *rest = unwrap(&item);
	char *colon = rest ? (*rest ? rest : NULL) : strchr(item, ':');
	int64_t port = 0;

	if (colon) {
		*colon = 0;
		if (!parse_number(colon + 1, &port) || port < 1 || port > 65535)
			return false;
	}
	if (!*item || strlen(item) > APUS_CTL_HOST_BYTES)
		return false;
	for (const char *c = item; *c && !rest; c++)
		if (!isalnum((unsigned char)*c) && !strchr(".-_", *c))
			return false;
	strcpy(peer->host, item);
	peer->port = (uint16_t)port;
	return true;
}

/* Splits `text` at commas; `take` is given each item, trimmed. False at the first it refuses. */
static bool parse_list(const char *text, bool (*take)(struct apus_ctl_config *, char *),
		       struct apus_ctl_config *config)
{
	char copy[APUS_CTL_TEXT_BYTES + 1], *rest = copy, *item;

	strcpy(copy, text);
	if (!*trim(copy))
		return true;
	while ((item = strsep(&rest, ",")))
		if (!take(config, trim(item)))
			return false;
	return true;
}

static bool take_peer(struct apus_ctl_config *config, char *item)
{
	if (config->peer_count == APUS_CTL_PEERS_MAX)
		return false;
	return parse_peer(item, &config->peer[config->peer_count++]);
}

/* Without a port: the one that servers listen at unless told otherwise. None is named twice. */
static bool take_server(struct apus_ctl_config *config, char *item)
{
	struct apus_ctl_peer *server = &config->server[config->server_count];

	if (config->server_count == APUS_CTL_SERVERS_MAX || !parse_peer(item, server))
		return false;
	if (server->port == 0)
		server->port = SERVER_PORT;
	for (uint32_t i = 0; i < config->server_count; i++)
		if (config->server[i].port == server->port &&
		    strcmp(config->server[i].host, server->host) == 0)
			return false;
	config->server_count++;
	return true;
}

/* "3" or "2-5", as the kernel and taskset(1) write them. */
static bool take_cores(struct apus_ctl_config *config, char *item)
{
	const char *from = strsep(&item, "-");
	int64_t first, last;

	if (!parse_number(from, &first) || !parse_number(item ? item : from, &last) ||
	    last < first || last > 1023 ||
	    last - first >= APUS_CTL_CORES_MAX - config->worker_core_count)
		return false;
	for (int64_t core = first; core <= last; core++)
		config->worker_core[config->worker_core_count++] = (uint16_t)core;
	return true;
}

static bool take_prefix(struct apus_ctl_address_list *list, const char *item)
{
	return list->count < APUS_CTL_PREFIXES_MAX &&
	       apus_ctl_address_prefix_parse(item, &list->at[list->count++]) == 0;
}

static bool take_allowed(struct apus_ctl_config *config, char *item)
{
	return take_prefix(&config->allow, item);
}

static bool take_denied(struct apus_ctl_config *config, char *item)
{
	return take_prefix(&config->deny, item);
}

static bool printable(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < 0x20 || *text == 0x7f)
			return false;
	return true;
}

/* ---- one setting -------------------------------------------------------------------------------- */

/* Stores a number if it is in range. */
static bool store_number(const struct apus_ctl_setting *s, const char *value, void *at)
{
	int64_t number;

	if (!parse_number(value, &number) || number < s->min || number > s->max)
		return false;
	*(uint32_t *)at = (uint32_t)number;
	return true;
}

static bool store_auto(const struct apus_ctl_setting *s, const char *value, void *at)
{
	uint32_t number;

	if (strcmp(value, s->kind == APUS_CTL_KIND_OPTION ? "no" : "auto") == 0) {
		*(int32_t *)at = APUS_CTL_AUTO;
		return true;
	}
	if (!store_number(s, value, &number))
		return false;
	*(int32_t *)at = (int32_t)number;
	return true;
}

static bool store_duration(const struct apus_ctl_setting *s, const char *value, void *at)
{
	int64_t ns;

	if (apus_ctl_duration_parse(value, &ns) || ns < s->min || ns > s->max)
		return false;
	*(int64_t *)at = ns;
	return true;
}

static bool store_switch(const char *value, void *at)
{
	bool on = strcmp(value, "on") == 0;

	if (!on && strcmp(value, "off") != 0)
		return false;
	*(bool *)at = on;
	return true;
}

static bool store_word(const struct apus_ctl_setting *s, const char *value, void *at)
{
	for (uint32_t i = 0; s->words[i]; i++)
		if (strcmp(s->words[i], value) == 0) {
			*(uint32_t *)at = i;
			return true;
		}
	return false;
}

static bool store_text(const char *value, size_t max_bytes, void *at)
{
	if (strlen(value) > max_bytes || !printable(value))
		return false;
	strcpy(at, value);
	return true;
}

/* Lists are parsed into a copy: a refused one must leave the old list whole. */
static bool store_list(const struct apus_ctl_setting *s, const char *value,
		       struct apus_ctl_config *config)
{
	struct apus_ctl_config copy = *config;
	bool (*take)(struct apus_ctl_config *, char *) = NULL;

	if (!store_text(value, APUS_CTL_TEXT_BYTES, (char *)&copy + s->offset))
		return false;
	switch (s->kind) {
	case APUS_CTL_KIND_PEERS:
		copy.peer_count = 0;
		take = take_peer;
		break;
	case APUS_CTL_KIND_SERVERS:
		copy.server_count = 0;
		take = take_server;
		break;
	case APUS_CTL_KIND_CORES:
		copy.worker_core_count = 0;
		take = take_cores;
		break;
	case APUS_CTL_KIND_ALLOW:
		copy.allow.count = 0;
		take = take_allowed;
		break;
	case APUS_CTL_KIND_DENY:
		copy.deny.count = 0;
		take = take_denied;
		break;
	default: return false;
	}
	if (!parse_list(value, take, &copy))
		return false;
	*config = copy;
	return true;
}

static bool is_auto_limit(const struct apus_ctl_setting *s, const char *value)
{
	return s->kind == APUS_CTL_KIND_LIMIT && strcmp(value, "auto") == 0;
}

static bool store(struct apus_ctl_config *config, const struct apus_ctl_setting *s,
		  const char *value)
{
	void *at = (char *)config + s->offset;

	switch (s->kind) {
	case APUS_CTL_KIND_NUMBER: return store_number(s, value, at);
	case APUS_CTL_KIND_LIMIT:
		return store_number(s, is_auto_limit(s, value) ? s->shown.default_value : value,
				    at);
	case APUS_CTL_KIND_OPTION:
	case APUS_CTL_KIND_AUTO: return store_auto(s, value, at);
	case APUS_CTL_KIND_DURATION: return store_duration(s, value, at);
	case APUS_CTL_KIND_SWITCH: return store_switch(value, at);
	case APUS_CTL_KIND_WORD: return store_word(s, value, at);
	case APUS_CTL_KIND_TEXT:
		return store_text(value, s->max ? (size_t)s->max : APUS_CTL_TEXT_BYTES, at);
	case APUS_CTL_KIND_SERVERS:
	case APUS_CTL_KIND_PEERS:
	case APUS_CTL_KIND_CORES:
	case APUS_CTL_KIND_ALLOW:
	case APUS_CTL_KIND_DENY:
		/* The same text is the same list: defaults do without the large copy. */
		return strcmp(at, value) == 0 || store_list(s, value, config);
	}
	return false;
}

int apus_ctl_setting_store(struct apus_ctl_config *config, const struct apus_ctl_setting *s,
			   const char *value, struct apus_ctl_complaint to)
{
	char spelling[APUS_CTL_SPELLING_BYTES];

	if (store(config, s, apus_ctl_setting_respell(s, value, spelling))) {
		config->is_set[s - apus_ctl_settings] = !is_auto_limit(s, value);
		return 0;
	}
	if (s->kind == APUS_CTL_KIND_TEXT && !printable(value))
		return complain(to,
				"%s: the value has a tab or another control character; remove it",
				s->shown.name);
	if (s->kind == APUS_CTL_KIND_DURATION)
		return complain(
			to,
			"%s: '%.64s' is not in the range %s; a duration needs its unit: ns, us, ms, s, min or h",
			s->shown.name, value, s->shown.range);
	return complain(to, "%s: '%.64s' is not in the range %s%s%s", s->shown.name, value,
			s->shown.range, *s->shown.unit ? " " : "", s->shown.unit);
}

static int print(const struct apus_ctl_config *config, const struct apus_ctl_setting *s, char *out,
		 size_t out_bytes)
{
	const void *at = (const char *)config + s->offset;
	int written = 0;

	switch (s->kind) {
	case APUS_CTL_KIND_OPTION:
	case APUS_CTL_KIND_AUTO:
		if (*(const int32_t *)at == APUS_CTL_AUTO) {
			written = snprintf(out, out_bytes, "%s",
					   s->kind == APUS_CTL_KIND_OPTION ? "no" : "auto");
			break;
		}
		/* fall through */
	case APUS_CTL_KIND_NUMBER:
	case APUS_CTL_KIND_LIMIT:
		written = snprintf(out, out_bytes, "%u", *(const uint32_t *)at);
		break;
	case APUS_CTL_KIND_DURATION:
		return apus_ctl_duration_format(*(const int64_t *)at, out, out_bytes);
	case APUS_CTL_KIND_SWITCH:
		written = snprintf(out, out_bytes, "%s", *(const bool *)at ? "on" : "off");
		break;
	case APUS_CTL_KIND_WORD:
		written = snprintf(out, out_bytes, "%s", s->words[*(const uint32_t *)at]);
		break;
	default: written = snprintf(out, out_bytes, "%s", (const char *)at);
	}
	return written < 0 || (size_t)written >= out_bytes ? APUS_ELIMIT : 0;
}

/* ---- configurations ----------------------------------------------------------------------------- */

void apus_ctl_config_default(struct apus_ctl_config *config)
{
	memset(config, 0, sizeof(*config));
	for (size_t i = 0; i < apus_ctl_setting_count; i++)
		store(config, &apus_ctl_settings[i], apus_ctl_settings[i].shown.default_value);
}

const struct apus_ctl_config *apus_ctl_config_of(const struct apus_config *config)
{
	return &config->parsed;
}

/* Whether a setting was changed from its default, by its printed text. */
static bool is_default(const struct apus_ctl_config *config, const struct apus_ctl_setting *s)
{
	char value[APUS_CTL_TEXT_BYTES + 1];

	return print(config, s, value, sizeof(value)) == 0 &&
	       strcmp(value, s->shown.default_value) == 0;
}

bool apus_ctl_config_is_default(const struct apus_ctl_config *config, const char *name)
{
	return is_default(config, apus_ctl_setting_find(name));
}

static const struct apus_ctl_setting *setting_at(const struct apus_ctl_config *config,
						 const void *field)
{
	for (size_t i = 0; i < apus_ctl_setting_count; i++)
		if ((const char *)config + apus_ctl_settings[i].offset == field)
			return &apus_ctl_settings[i];
	return NULL;
}

bool apus_ctl_config_is_set(const struct apus_ctl_config *config, const void *field)
{
	const struct apus_ctl_setting *s = setting_at(config, field);

	return s && config->is_set[s - apus_ctl_settings];
}

static bool is_undeclared(const struct apus_ctl_config *config, const struct apus_ctl_setting *s)
{
	return s->kind == APUS_CTL_KIND_LIMIT && !config->is_set[s - apus_ctl_settings];
}

bool apus_ctl_config_follows_use(const struct apus_ctl_config *config, const uint32_t *limit)
{
	return config->memory_growth && is_undeclared(config, setting_at(config, limit));
}

uint32_t apus_ctl_config_limit(const struct apus_ctl_config *config, const uint32_t *limit)
{
	const struct apus_ctl_setting *s = setting_at(config, limit);

	return config->memory_growth && is_undeclared(config, s) ? (uint32_t)s->max : *limit;
}

/* The kernel's thread belongs to rings, and two that spin on one core wait for each other for milliseconds. */
static int check_sqpoll(const struct apus_ctl_config *c, struct apus_ctl_complaint to)
{
	if (c->uring_sqpoll < 0)
		return 0;
	if (c->transport != APUS_CTL_TRANSPORT_URING)
		return complain(to, "uring.sqpoll: has no effect with transport = %s",
				apus_ctl_setting_find("transport")->words[c->transport]);
	for (uint32_t i = 0; i < c->worker_core_count; i++)
		if (c->worker_core[i] == c->uring_sqpoll)
			return complain(to, "uring.sqpoll: core %d is in worker.cores, too",
					c->uring_sqpoll);
	return 0;
}

static int check_port_address(const struct apus_ctl_config *c, const char *prefix, const char *ipv4,
			      const char *ipv6, struct apus_ctl_complaint to)
{
	if (!*(c->ipv6 ? ipv6 : ipv4))
		return complain(to, "%s.%s: is needed with transport = dpdk", prefix,
				c->ipv6 ? "ipv6" : "address");
	if (*(c->ipv6 ? ipv4 : ipv6))
		return complain(to, "%s.%s: has no effect with transport.ipv6 = %s", prefix,
				c->ipv6 ? "address" : "ipv6", c->ipv6 ? "on" : "off");
	return 0;
}

static int check_second_port(const struct apus_ctl_config *c, struct apus_ctl_complaint to)
{
	static const char prefix[] = "dpdk.second";

	if (*c->dpdk_second.port)
		return check_port_address(c, prefix, c->dpdk_second.address, c->dpdk_second.ipv6,
					  to);
	if (c->send_paths > 1)
		return complain(to, "send.paths = 2 with transport = dpdk needs a second port; set "
				    "dpdk.second.port and its address");
	for (size_t i = 0; i < apus_ctl_setting_count; i++)
		if (strncmp(apus_ctl_settings[i].shown.name, prefix, strlen(prefix)) == 0 &&
		    !is_default(c, &apus_ctl_settings[i]))
			return complain(to, "%s: has no effect without dpdk.second.port",
					apus_ctl_settings[i].shown.name);
	return 0;
}

/* What is set but has no effect is refused: settings of a port without one, of sockets without any. */
static int check_transport(const struct apus_ctl_config *c, struct apus_ctl_complaint to)
{
	bool dpdk = c->transport == APUS_CTL_TRANSPORT_DPDK;
	const char *idle = dpdk ? "socket." : "dpdk.";
	struct apus_ctl_dpdk_interfaces named;
	char text[256];
	int rc;

	for (size_t i = 0; i < apus_ctl_setting_count; i++)
		if (strncmp(apus_ctl_settings[i].shown.name, idle, strlen(idle)) == 0 &&
		    !is_default(c, &apus_ctl_settings[i]))
			return complain(to, "%s: has no effect with transport = %s",
					apus_ctl_settings[i].shown.name,
					apus_ctl_setting_find("transport")->words[c->transport]);
	if (!dpdk)
		return 0;
	if (!is_default(c, apus_ctl_setting_find("interfaces")))
		return complain(to, "interfaces: has no effect with transport = dpdk; "
				    "dpdk.port names the interface");
	if (!c->dpdk_port[0])
		return complain(to, "dpdk.port: is needed with transport = dpdk");
	rc = check_port_address(c, "dpdk", c->dpdk_address, c->dpdk_ipv6, to);
	if (rc == 0)
		rc = apus_ctl_dpdk_interfaces_parse(c->dpdk_interfaces, text, sizeof(text),
						    &named) == 0
			     ? 0
			     : complain(to, "%s", text);
	return rc == 0 ? check_second_port(c, to) : rc;
}

int apus_ctl_config_check(const struct apus_ctl_config *config, char *why, size_t why_bytes)
{
	struct apus_ctl_complaint to = {why, why_bytes};
	bool is_burst_slower = config->announce_burst_count > 1 &&
			       config->announce_burst_period_ns > config->announce_period_ns;

	if (config->lease_ns / 2 <
	    (is_burst_slower ? config->announce_burst_period_ns : config->announce_period_ns))
		return complain(to,
				"lease: must be at least twice announce.%s, or one lost "
				"announcement ends it",
				is_burst_slower ? "burst_period" : "period");
	/* Domain 232 has room up to port 65535: 7400 + 250 · 232 + 11 + 2 · 62. */
	if (7411 + 250 * config->domain + 2 * (uint32_t)(config->participant_index + 1) > 65537)
		return complain(to, "participant.index: %d has no ports in domain %u",
				config->participant_index, config->domain);
	if (config->worker_core_count && config->worker_core_count != config->worker_count)
		return complain(
			to,
			"worker.cores: each worker has one core, but %u are named and worker.count is %u",
			config->worker_core_count, config->worker_count);
	if (config->worker_mode == APUS_CTL_DRIVEN &&
	    (config->worker_core_count || config->worker_priority > 0))
		return complain(
			to,
			"worker.%s: has no effect with worker.mode = driven: the threads are the application's",
			config->worker_core_count ? "cores" : "priority");
	if (apus_ctl_dscp_of(config->send_dscp, 0) < 0)
		return complain(
			to,
			"send.dscp: write off, or rules such as 10=34,20=46; a DSCP is 0 to 63");
	if (config->super_client && config->server_count == 0)
		return complain(to, "discovery.super_client: there are no discovery.servers");
	if (!*config->relay_name || strlen(config->relay_name) > 40 || *config->relay_name == '.' ||
	    strchr(config->relay_name, '/'))
		return complain(to, "worker.name: 1 to 40 bytes without a slash, no dot in front");
	if (config->relay_ring_bytes & (config->relay_ring_bytes - 1))
		return complain(to, "worker.ring_bytes: %u is no power of two",
				config->relay_ring_bytes);
	if (config->history_samples_per_instance > config->history_samples)
		return complain(to,
				"history.samples_per_instance: %u is more than history.samples, %u",
				config->history_samples_per_instance, config->history_samples);
	if (check_sqpoll(config, to) != 0)
		return APUS_EINVAL;
	return check_transport(config, to);
}

struct apus_config *apus_config_create(void)
{
	struct apus_config *config = calloc(1, sizeof(*config));

	if (config)
		apus_ctl_config_default(&config->parsed);
	return config;
}

void apus_config_destroy(struct apus_config *config)
{
	APUS_DEFER_CANCEL;

	while (config && config->names) {
		struct apus_ctl_source_name *name = config->names;

		config->names = name->next;
		free(name);
	}
	if (config)
		apus_ctl_profiles_release(config->profiles);
	free(config);
}

int apus_config_set(struct apus_config *config, const char *name, const char *value, char *error,
		    size_t error_bytes)
{
	struct apus_ctl_complaint to = {error, error_bytes};
	const struct apus_ctl_setting *s;
	int rc;

	if (!config || !name || !value)
		return complain(to, "a configuration, a name and a value are needed");
	s = apus_ctl_setting_find(name);
	if (!s)
		return apus_ctl_complain(to, APUS_ENOENT, "%.64s: no such setting", name);
	rc = apus_ctl_setting_store(&config->parsed, s, value, to);
	if (rc == 0)
		config->origin[s - apus_ctl_settings] = (struct apus_ctl_origin){0};
	return rc;
}

struct apus_bytes apus_ctl_config_user_data(const struct apus_ctl_config *config)
{
	if (config->user_data_text[0])
		return (struct apus_bytes){.data = config->user_data_text,
					   .bytes = (uint32_t)strlen(config->user_data_text)};
	return (struct apus_bytes){.data = config->user_data, .bytes = config->user_data_bytes};
}

int apus_ctl_config_store_user_data(struct apus_ctl_config *config, const void *data, size_t bytes)
{
	if (bytes && !data)
		return apus_fail(APUS_EINVAL, "the user data has a length but no bytes");
	if (bytes > sizeof(config->user_data))
		return apus_fail(APUS_ELIMIT,
				 "the participant's user data has %zu bytes; shorten it to %zu",
				 bytes, sizeof(config->user_data));
	if (bytes)
		memcpy(config->user_data, data, bytes);
	config->user_data_bytes = (uint32_t)bytes;
	config->user_data_text[0] = '\0';
	return 0;
}

int apus_config_set_user_data(struct apus_config *config, const void *data, size_t bytes)
{
	if (!config)
		return apus_fail(APUS_EINVAL, "no configuration was given");
	return apus_ctl_config_store_user_data(&config->parsed, data, bytes);
}

int apus_config_get(const struct apus_config *config, const char *name, char *value_out,
		    size_t value_bytes)
{
	const struct apus_ctl_setting *s = apus_ctl_setting_find(name);

	if (!config)
		return apus_fail_argument();
	if (!s)
		return apus_fail(APUS_ENOENT, "%.64s: no such setting", name);
	if (print(&config->parsed, s, value_out, value_bytes) != 0)
		return apus_fail(APUS_ELIMIT, "%s: the value does not fit %zu bytes", name,
				 value_bytes);
	return 0;
}

int apus_config_is_undeclared(const struct apus_config *config, const char *name)
{
	const struct apus_ctl_setting *s = apus_ctl_setting_find(name);

	if (!config)
		return apus_fail_argument();
	return s ? is_undeclared(&config->parsed, s) : APUS_ENOENT;
}

const struct apus_setting *apus_config_describe(size_t idx)
{
	return idx < apus_ctl_setting_count ? &apus_ctl_settings[idx].shown : NULL;
}
