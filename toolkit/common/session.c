/* SPDX-License-Identifier: Apache-2.0 */
/* Configuration, participant and signals of one run; see session.h. */
#include "toolkit/common/session.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <apus/identity.h>
#include <apus/log.h>

#include "base/shared/refusal.h"
#include "toolkit/common/terminal.h"
#include "toolkit/common/text.h"

#define REASON_BYTES  512
#define SETTING_BYTES 64
#define NS_PER_SEC    INT64_C(1000000000)
/* Between two looks at the report. */
#define LOOK_NS (NS_PER_SEC / 2)

void session_options_default(struct session_options *options)
{
	options->domain = -1;
	options->config_path = NULL;
	options->settings.count = 0;
	options->verbose = options->never_block = options->takes_times = options->keeps_qos = false;
	options->section = APUS_CONFIG_APPLICATION;
}

/* ---- configuration ------------------------------------------------------------------------------ */

static int complain_setting(const struct apus_config *config, const char *name, const char *reason)
{
	const char *nearest = apus_config_describe(0)->name;
	const struct apus_setting *setting;

	for (size_t i = 1; (setting = apus_config_describe(i)) != NULL; i++)
		if (words_distance(name, setting->name) < words_distance(name, nearest))
			nearest = setting->name;
	if (apus_config_origin(config, name, NULL, 0) >= 0)
		return complain("--set %s", reason); /* which begins with the name */
	if (words_are_near(name, nearest))
		return complain("--set %s: no such setting; did you mean %s?", name, nearest);
	return complain("--set %s: no such setting; `apus config` lists them", name);
}

static int apply_setting(struct apus_config *config, const char *text)
{
	char name[SETTING_BYTES], reason[REASON_BYTES] = "";
	size_t bytes = strcspn(text, "=");

	if (!text[bytes] || bytes == 0 || bytes >= sizeof(name))
		return complain("--set %s: not of the form NAME=VALUE", text);
	memcpy(name, text, bytes);
	name[bytes] = '\0';
	if (apus_config_set(config, name, text + bytes + 1, reason, sizeof(reason)) == 0)
		return EXIT_DONE;
	return complain_setting(config, name, reason);
}

static int apply_file(struct apus_config *config, const char *option,
		      enum apus_config_section section)
{
	const char *path = option ? option : getenv("APUS_CONFIG");
	char reason[REASON_BYTES] = "";
	int rc;

	if (!path || (!option && !*path))
		return EXIT_DONE;
	rc = apus_config_load_section(config, section, path, reason, sizeof(reason));
	if (rc == 0)
		return EXIT_DONE;
	return complain("%s: %s", option ? "--config" : "APUS_CONFIG",
			*reason ? reason : apus_strerror(rc));
}

static int apply_options(struct apus_config *config, const struct session_options *options)
{
	char domain[16];
	int rc = apply_file(config, options->config_path, options->section);

	if (rc != EXIT_DONE)
		return rc;
	/* The variables are meant for participants; the I/O daemon would refuse most of them. */
	if (options->section == APUS_CONFIG_APPLICATION &&
	    (rc = apus_config_load_variables(config, NULL, 0)) != 0)
		return complain("%s", apus_last_error(rc));
	if (options->never_block)
		apus_config_set(config, "reader.never_block", "on", NULL, 0);
	if (options->domain >= 0) {
		snprintf(domain, sizeof(domain), "%d", (int)options->domain);
		apus_config_set(config, "domain", domain, NULL, 0);
	}
	for (uint32_t i = 0; i < options->settings.count && rc == EXIT_DONE; i++)
		rc = apply_setting(config, options->settings.items[i]);
	return rc;
}

/* Recordings and stores hold the samples of protected topics in clear. */
static void protect_files(const struct apus_config *config)
{
	const char *ros = getenv("ROS_SECURITY_ENABLE");
	char enclave[1024] = "";

	apus_config_get(config, "security.enclave", enclave, sizeof(enclave));
	if (*enclave ? strcmp(enclave, "none") != 0 : ros && strcmp(ros, "true") == 0)
		umask(S_IRWXG | S_IRWXO);
}

int session_configure(const struct session_options *options, const char *name,
		      struct apus_config **config_out)
{
	struct apus_config *config = apus_config_create();
	int rc;

	if (!config)
		return complain_failed("no memory for the configuration");
	if (name)
		apus_config_set(config, "participant.name", name, NULL, 0);
	rc = apply_options(config, options);
	protect_files(config);
	apus_log_flush();
	if (rc != EXIT_DONE)
		apus_config_destroy(config);
	else
		*config_out = config;
	return rc;
}

static struct apus_config *early_config;

int session_settings(const struct session_options *options, struct apus_config **config_out)
{
	const int rc = early_config ? EXIT_DONE : session_configure(options, NULL, &early_config);

	*config_out = early_config;
	return rc;
}

/* A file shared with an application may ask for driven workers; a command has no loop to drive them. */
static void spawn_workers(struct apus_config *config)
{
	char mode[16] = "";

	apus_config_get(config, "worker.mode", mode, sizeof(mode));
	if (strcmp(mode, "spawned") == 0)
		return;
	note("worker.mode = %s does not apply here: the library runs the workers", mode);
	apus_config_set(config, "worker.mode", "spawned", NULL, 0);
}

static void take_times(struct apus_config *config)
{
	char source[16] = "";

	apus_config_get(config, "rx.timestamps", source, sizeof(source));
	if (strcmp(source, "off") == 0)
		apus_config_set(config, "rx.timestamps", "nic", NULL, 0);
}

static bool has_servers(const struct apus_config *config)
{
	char servers[1024] = "";

	apus_config_get(config, "discovery.servers", servers, sizeof(servers));
	return *servers;
}

/* ---- the participant and its end ---------------------------------------------------------------- */

/* Before any thread exists, so that all inherit the mask. */
static int catch_signals(void)
{
	static const int others[] = {SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGXCPU, SIGPWR};
	struct sigaction action;
	sigset_t set;

	signal(SIGPIPE, SIG_IGN);
	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	/* A signal that the parent has disabled, as nohup does, stays without effect. */
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		if (sigaction(others[i], NULL, &action) == 0 && action.sa_handler == SIG_DFL)
			sigaddset(&set, others[i]);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

int session_catch_signals(struct session *session)
{
	*session = (struct session){.signal_fd = catch_signals()};
	return session->signal_fd >= 0
		       ? EXIT_DONE
		       : complain_failed("cannot catch signals: %s", apus_refusal(errno));
}

static int join(struct session *session, const struct apus_config *config)
{
	char why[REASON_BYTES] = "";
	int rc = apus_participant_create(config, &session->participant, why, sizeof(why));

	if (rc == 0)
		return EXIT_DONE;
	if (rc == APUS_EINVAL && *why)
		return complain("%s", why);
	return complain_failed("cannot join the domain: %s", *why ? why : apus_strerror(rc));
}

static int join_as_node(struct session *session, struct apus_config *config)
{
	char name[32];
	const struct apus_ros_node_options options = {.name = name, .config = config};
	int rc;

	snprintf(name, sizeof(name), "apus_%d", (int)getpid());
	rc = apus_ros_node_create(&options, &session->node);
	if (rc == APUS_EINVAL)
		return complain("%s", apus_ros_error());
	if (rc != 0)
		return complain_failed("cannot join the domain: %s", apus_ros_error());
	session->participant = apus_ros_node_participant(session->node);
	return EXIT_DONE;
}

int session_open(struct session *session, const struct session_options *options, const char *name)
{
	struct apus_config *config = early_config;
	int rc = config ? EXIT_DONE : session_configure(options, name, &config);

	if (rc != EXIT_DONE)
		return rc;
	if (apus_config_origin(config, "participant.name", NULL, 0) == APUS_ORIGIN_DEFAULT)
		apus_config_set(config, "participant.name", name, NULL, 0);
	if (options->keeps_qos)
		apus_config_set(config, "qos.overrides", "off", NULL, 0);
	if (options->drives)
		apus_config_set(config, "worker.mode", "driven", NULL, 0);
	else
		spawn_workers(config);
	if (options->takes_times)
		take_times(config);
	/* Servers tell a client only of what matches its endpoints, and a command that lists has none. */
	if (options->see_all && has_servers(config))
		apus_config_set(config, "discovery.super_client", "on", NULL, 0);
	*session =
		(struct session){.signal_fd = catch_signals(), .has_servers = has_servers(config)};
	apus_config_get(config, "stats.directory", session->stats_directory,
			sizeof(session->stats_directory));
	if (session->signal_fd < 0)
		rc = complain_failed("cannot catch signals: %s", apus_refusal(errno));
	else
		rc = options->ros ? join_as_node(session, config) : join(session, config);
	if (config != early_config)
		apus_config_destroy(config);
	if (rc != EXIT_DONE && session->signal_fd >= 0)
		close(session->signal_fd);
	return rc;
}

static bool begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

/* The line behind that at which `text` stands. */
static const char *next_line(const char *text)
{
	text += strcspn(text, "\n");
	return text + (*text == '\n');
}

static bool has_line(const char *text, const char *line)
{
	size_t bytes = (size_t)(next_line(line) - line);

	while (*text && strncmp(text, line, bytes) != 0)
		text = next_line(text);
	return *text;
}

/* Prints the lines of one report that have this key and are not in another; true if any. */
static bool print_others(const char *report, const char *other, const char *key, const char *prefix)
{
	static char text[SESSION_REPORT_BYTES + 32];
	bool any = false;

	for (const char *line = report; *line; line = next_line(line)) {
		/* The library has logged why it does not use shared memory. */
		if (!begins(line, key) || has_line(other, line) ||
		    begins(line, "warning: not through shared memory: "))
			continue;
		snprintf(text, sizeof(text), "%s%.*s", prefix,
			 (int)strcspn(line + strlen(key), "\n"), line + strlen(key));
		terminal_print(text);
		any = true;
	}
	return any;
}

/* What has come into the report: warnings, with --verbose all that is of shared memory. */
static void tell_news(struct session *session, bool tells_ends)
{
	static char text[SESSION_REPORT_BYTES];

	if (apus_participant_report(session->participant, text, sizeof(text)) != 0)
		return;
	if (session->verbose)
		print_others(text, session->told, "shm: ", "shm: ");
	/* A port has one warning at a time: a graver one may only hide the last. */
	if (!print_others(text, session->told, "warning: ", "warning: ") && tells_ends)
		print_others(session->told, text, "warning: ", "no longer so: ");
	strcpy(session->told, text);
}

static void look(struct session *session)
{
	if (session->look_ns == 0 || session_now_ns() < session->look_ns)
		return;
	tell_news(session, true);
	session->look_ns = session_deadline(LOOK_NS);
}

static void print_but_news(const char *text)
{
	for (; *text; text = next_line(text))
		if (!begins(text, "warning: ") && !begins(text, "shm: "))
			fprintf(stderr, "%.*s\n", (int)strcspn(text, "\n"), text);
}

void session_report(struct session *session, const struct session_options *options)
{
	static char text[SESSION_REPORT_BYTES];

	session->verbose = options->verbose;
	if (apus_participant_report(session->participant, text, sizeof(text)) != 0)
		return;
	if (session->verbose)
		print_but_news(text);
	tell_news(session, false);
	session->look_ns = session_deadline(NS_PER_SEC / 10);
}

void session_close(struct session *session)
{
	if (session->look_ns)
		tell_news(session, false);
	/* A command has waited for its readers already, until its time-out or a signal. */
	(void)apus_limit_blocking(NS_PER_SEC / 2);
	if (session->node)
		apus_ros_node_destroy(session->node);
	else
		apus_participant_destroy(session->participant);
	close(session->signal_fd);
}

bool session_stopped(struct session *session)
{
	struct signalfd_siginfo info;

	if (read(session->signal_fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
		const uint64_t bit = UINT64_C(1) << info.ssi_signo;

		session->caught |= session->kept & bit;
		session->stopped |= !(session->kept & bit);
	}
	look(session);
	return session->stopped;
}

enum session_event session_wait(struct session *session, int fd, int64_t deadline_ns)
{
	struct pollfd fds[2] = {{session->signal_fd, POLLIN, 0}, {fd, POLLIN, 0}};

	for (;;) {
		bool is_look = session->look_ns && session->look_ns < deadline_ns;
		int64_t until_ns = is_look ? session->look_ns : deadline_ns;
		int64_t left_ns = until_ns - session_now_ns();
		struct timespec left = {left_ns / NS_PER_SEC, left_ns % NS_PER_SEC};
		int n;

		if (left_ns < 0)
			left = (struct timespec){0, 0};
		n = ppoll(fds, fd >= 0 ? 2 : 1, until_ns == APUS_INFINITE_NS ? NULL : &left, NULL);
		if (session_stopped(session))
			return SESSION_STOPPED;
		if ((n > 0 && fds[1].revents) || session->caught)
			return SESSION_READY;
		if (n == 0 && left_ns <= 0 && !is_look)
			return SESSION_TIME_OVER;
	}
}

int64_t session_now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

int64_t session_wall_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * NS_PER_SEC + now.tv_nsec;
}

int64_t session_deadline(int64_t ns)
{
	int64_t deadline;

	return __builtin_add_overflow(session_now_ns(), ns, &deadline) ? APUS_INFINITE_NS
								       : deadline;
}
