/* SPDX-License-Identifier: Apache-2.0 */
/* Counters in Prometheus's text format, printed or served over HTTP; see survey.h. */
#include "tools/observe/survey.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#ifdef APUS_HAVE_HTTP
#include <microhttpd.h>
#endif

#include "toolkit/common/guid.h"
#include "base/shared/utf8.h"
#include "toolkit/common/display.h"
#include "toolkit/common/session.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/text.h"

#define NAME_BYTES 64

/* One value. The format wants all values of a metric together, so they are sorted by name. */
struct series {
	char name[NAME_BYTES];
	size_t order;
	const char *counter;
	const struct subject *subject;
	const struct survey_row *row;
	uint64_t value;
};

static const char *type_of(const char *counter)
{
	static const char *const gauges[] = {
#include "tools/observe/gauges.h"
	};

	for (size_t i = 0; i < sizeof(gauges) / sizeof(gauges[0]); i++)
		if (strcmp(gauges[i], counter) == 0)
			return "gauge";
	return "counter";
}

static int by_name(const void *left, const void *right)
{
	const struct series *a = left, *b = right;
	int order = strcmp(a->name, b->name);

	return order ? order : (a->order > b->order) - (a->order < b->order);
}

/* A label's value is UTF-8 with three escapes. Other control characters could not be escaped. */
static void print_label(FILE *to, const char *name, const char *value)
{
	fprintf(to, "%s=\"", name);
	while (*value) {
		const size_t length = apus_utf8_printable(value);

		if (*value == '"' || *value == '\\' || *value == '\n')
			fprintf(to, "\\%c", *value == '\n' ? 'n' : *value);
		else if (length == 0)
			fprintf(to, "\\\\x%02x", (uint8_t)*value);
		else
			fwrite(value, 1, length, to);
		value += length ? length : 1;
	}
	fputc('"', to);
}

static void print_process_labels(FILE *to, const struct subject *s)
{
	fprintf(to, "pid=\"%u\",", s->pid);
	print_label(to, "process", s->process);
}

static void print_labels(FILE *to, const struct subject *s, const struct survey_row *r)
{
	char guid[GUID_TEXT_BYTES];

	fprintf(to, "{kind=\"%s\",guid=\"%s\",", row_kind(&r->row),
		guid_to_text(&r->row.guid, guid));
	/* Two endpoints can be matched with the same third one. */
	if (r->endpoint)
		fprintf(to, "endpoint=\"%s\",", guid_to_text(&r->endpoint->row.guid, guid));
	print_process_labels(to, s);
	fputc(',', to);
	print_label(to, row_is_head(&r->row) ? "name" : "topic", r->row.topic);
	fputs("} ", to);
}

static void print_freshness(FILE *to, const struct subject *subjects)
{
	bool first = true;

	for (const struct subject *s = subjects; s; s = s->next) {
		if (s->stale || !s->rows)
			continue;
		if (first)
			fputs("# HELP apus_stats_age_seconds Time since the counters were read.\n"
			      "# TYPE apus_stats_age_seconds gauge\n",
			      to);
		first = false;
		fputs("apus_stats_age_seconds", to);
		print_labels(to, s, s->rows);
		fprintf(to, "%.3f\n", s->age);
	}
	first = true;
	for (const struct subject *s = subjects; s; s = s->next) {
		if (!s->mute && (s->stale || s->age < STALLED_SECONDS))
			continue;
		if (first)
			fputs("# HELP apus_stats_stalled A participant that does not answer.\n"
			      "# TYPE apus_stats_stalled gauge\n",
			      to);
		first = false;
		fputs("apus_stats_stalled{", to);
		print_process_labels(to, s);
		fputc(',', to);
		print_label(to, "path", s->path);
		fputs("} 1\n", to);
	}
}

/* Lists the values, if `all` is not NULL, and returns their number. */
static size_t list_series(const struct subject *subjects, struct series *all)
{
	size_t count = 0;

	for (const struct subject *s = subjects; s; s = s->next)
		for (const struct survey_row *r = s->stale ? NULL : s->rows; r; r = r->next)
			for (uint32_t i = 0; i < r->row.stat_count; i++, count++)
				if (all)
					all[count] =
						(struct series){"", count, r->row.stats[i].name,
								s,  r,     r->row.stats[i].value};
	return count;
}

bool metrics_print(FILE *to, const struct subject *subjects)
{
	size_t count = list_series(subjects, NULL);
	struct series *all = calloc(count + 1, sizeof(*all));

	if (!all)
		return false;
	list_series(subjects, all);
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; all[i].counter[k] && k < NAME_BYTES - 1; k++)
			all[i].name[k] =
				(char)(isalnum((uint8_t)all[i].counter[k]) ? all[i].counter[k]
									   : '_');
	qsort(all, count, sizeof(*all), by_name);
	print_freshness(to, subjects);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || strcmp(all[i].name, all[i - 1].name) != 0)
			fprintf(to,
				"# HELP apus_%s See the counters page of the Apus manual.\n"
				"# TYPE apus_%s %s\n",
				all[i].name, all[i].name, type_of(all[i].counter));
		fprintf(to, "apus_%s", all[i].name);
		print_labels(to, all[i].subject, all[i].row);
		fprintf(to, "%" PRIu64 "\n", all[i].value);
	}
	free(all);
	return true;
}

/* ---- HTTP ---- */

#ifdef APUS_HAVE_HTTP
#define CONNECTIONS_MAX 32
#define IDLE_SECONDS    30

static enum MHD_Result respond(struct MHD_Connection *connection, unsigned status, const char *text)
{
	struct MHD_Response *response =
		MHD_create_response_from_buffer(strlen(text), (void *)text, MHD_RESPMEM_MUST_COPY);
	enum MHD_Result result;

	if (!response)
		return MHD_NO;
	MHD_add_response_header(response, "Content-Type",
				"text/plain; version=0.0.4; charset=utf-8");
	result = MHD_queue_response(connection, status, response);
	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result scrape(struct MHD_Connection *connection, const struct survey_scope *scope)
{
	struct subject *subjects = NULL;
	enum MHD_Result result;
	char *text = NULL;
	size_t bytes;
	FILE *to = open_memstream(&text, &bytes);
	bool good = to && survey_take(scope, &subjects) == EXIT_DONE && metrics_print(to, subjects);

	if (to && fclose(to) != 0)
		good = false;
	survey_free(subjects);
	result = good ? respond(connection, MHD_HTTP_OK, text)
		      : respond(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
				"the counters cannot be read\n");
	free(text);
	return result;
}

/* NOLINTBEGIN(readability-non-const-parameter): libmicrohttpd fixes the signature. */
static enum MHD_Result on_request(void *scope, struct MHD_Connection *connection, const char *url,
				  const char *method, const char *, const char *, size_t *, void **)
{
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
		return respond(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "use GET\n");
	if (strcmp(url, "/metrics") != 0 && strcmp(url, "/") != 0)
		return respond(connection, MHD_HTTP_NOT_FOUND, "the metrics are at /metrics\n");
	return scrape(connection, scope);
}
/* NOLINTEND(readability-non-const-parameter) */

/* Reads "127.0.0.1:9464" or "[::1]:9464". There is no default host: counters name topics and
 * processes, and the user decides who may read them. */
static bool resolve(const char *address, struct addrinfo **found_out)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
	const char *colon = strrchr(address, ':');
	int brackets = *address == '[';
	char host[256];
	int64_t port;

	if (!colon || colon - address <= 2 * (ptrdiff_t)brackets ||
	    !text_to_number(colon + 1, 0, 65535, &port))
		return false;
	snprintf(host, sizeof(host), "%.*s", (int)(colon - address) - 2 * brackets,
		 address + brackets);
	return getaddrinfo(host, colon + 1, &hints, found_out) == 0;
}

static int open_listener(const char *address, int *fd_out)
{
	struct sockaddr_storage bound;
	socklen_t bytes = sizeof(bound);
	struct addrinfo *a;
	char port[16] = "";
	int fd, error = 0;

	if (!resolve(address, &a))
		return complain("--listen %s: not an address and port such as 127.0.0.1:9464",
				address);
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
	    bind(fd, a->ai_addr, a->ai_addrlen) != 0 || listen(fd, CONNECTIONS_MAX) != 0 ||
	    getsockname(fd, (struct sockaddr *)&bound, &bytes) != 0)
		error = errno;
	freeaddrinfo(a);
	if (error != 0) {
		if (fd >= 0)
			close(fd);
		return complain_failed("cannot listen on %s: %s", address, strerror(error));
	}
	getnameinfo((struct sockaddr *)&bound, bytes, NULL, 0, port, sizeof(port), NI_NUMERICSERV);
	fprintf(stderr, "serving http://%.*s:%s/metrics\n", (int)(strrchr(address, ':') - address),
		address, port);
	*fd_out = fd;
	return EXIT_DONE;
}

int metrics_serve(const char *address, const struct survey_scope *scope)
{
	static struct session session;
	struct MHD_Daemon *daemon;
	int fd = -1, rc = session_catch_signals(&session);

	if (rc == EXIT_DONE)
		rc = open_listener(address, &fd);
	if (rc != EXIT_DONE)
		return rc;
	daemon = MHD_start_daemon(MHD_USE_AUTO_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION, 0,
				  NULL, NULL, on_request, (void *)scope, MHD_OPTION_LISTEN_SOCKET,
				  fd, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
				  MHD_OPTION_CONNECTION_TIMEOUT, IDLE_SECONDS, MHD_OPTION_END);
	if (!daemon)
		return complain_failed("cannot start the HTTP server");
	session_wait(&session, -1, APUS_INFINITE_NS);
	MHD_stop_daemon(daemon);
	session_close(&session);
	return EXIT_DONE;
}
#else
int metrics_serve(const char *address, const struct survey_scope *)
{
	return complain_failed("--listen %s: this build has no HTTP server (libmicrohttpd)",
			       address);
}
#endif
