/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What every command that joins a domain needs: its options, its participant, its end by a signal.
 *
 * Terminating signals are blocked in all threads and read from a descriptor, so that a command sleeps in
 * one place, loses no signal, and leaves the domain in order. One thread uses a session.
 */
#ifndef APUS_TOOLS_SESSION_H
#define APUS_TOOLS_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include <apus/participant.h>
#include <apus/ros.h>

#include "toolkit/common/options.h"

/** Options common to all commands with a configuration; fill with session_options_default(). */
struct session_options {
	int64_t domain; /**< -1 = as configured */
	const char *config_path;
	struct option_list settings; /**< "name=value" */
	bool verbose;
	bool never_block;
	bool ros;                         /**< the participant is that of a ROS 2 node */
	enum apus_config_section section; /**< not an option: whose part of a file counts */
	bool drives;                      /**< not an option: the command polls worker 0 itself */
	bool keeps_qos;                   /**< not an option: qos.overrides is off */
	bool takes_times;                 /**< not an option: rx.timestamps = off becomes nic */
	bool see_all; /**< not an option: Discovery Servers, if any, are to tell all they know */
};

/** The row for commands that read. */
#define NEVER_BLOCK_OPTION(type)                                                           \
	OPTION_ROW("never-block", NULL, "lose samples rather than hold up an Apus writer", \
		   OPTION_FLAG, 0, offsetof(type, session.never_block), 0, 0)

/** Rows of an option table for a struct with a member `session` of the type above: what makes a
 *  configuration, and what all commands that join a domain have besides. */
#define CONFIG_OPTIONS(type)                                                               \
	OPTION_ROW("domain", "N", "DDS domain, 0 to 232 (default: as configured, else 0)", \
		   OPTION_NUMBER, 0, offsetof(type, session.domain), 0, 232),              \
		SETTING_OPTIONS(type)

/** Those of a command that joins no domain. */
#define SETTING_OPTIONS(type)                                                                     \
	OPTION_ROW("config", "FILE",                                                              \
		   "read settings (default: the file APUS_CONFIG names, if any)", OPTION_TEXT, 0, \
		   offsetof(type, session.config_path), 0, 0),                                    \
		OPTION_ROW("set", "NAME=VALUE", "change one setting; `apus config` lists them",   \
			   OPTION_LIST, 's', offsetof(type, session.settings), 0, 0)

#define SESSION_OPTIONS(type)                                                                     \
	CONFIG_OPTIONS(type),                                                                     \
		OPTION_ROW("verbose", NULL, "tell on stderr what was chosen: transport, ports …", \
			   OPTION_FLAG, 'v', offsetof(type, session.verbose), 0, 0)

/** Room for the report of a participant. */
#define SESSION_REPORT_BYTES 16384

struct session {
	struct apus_participant *participant;
	struct apus_ros_node *node; /**< with --ros: it owns the participant */
	int signal_fd;              /**< -1: signals are not waited for */
	bool stopped;               /**< a signal has asked for the end */
	char stats_directory[128];  /**< as configured; "" for the user's */
	/** The bit 1 << N for each signal N that is not to end the command, and for those that have come.
	 *  session_wait() returns SESSION_READY until the command clears `caught`. */
	uint64_t kept, caught;
	bool verbose;
	bool has_servers; /**< it is a client of Discovery Servers */
	int64_t look_ns;  /**< when to look for news in the report; 0: it has not been asked for */
	char told[SESSION_REPORT_BYTES]; /**< the report at the last look */
};

/** What session_wait() saw first. */
enum session_event { SESSION_READY, SESSION_TIME_OVER, SESSION_STOPPED };

/** Fills the defaults. */
void session_options_default(struct session_options *options);

/**
 * Builds the configuration: defaults, the file, APUS_* variables, --domain, --set, later ones winning.
 * name: what the participant is called unless a setting says otherwise; NULL: there is none.
 * Returns EXIT_DONE and the caller's `*config_out`, else an exit code after a complaint.
 */
int session_configure(const struct session_options *options, const char *name,
		      struct apus_config **config_out);

/** The configuration that session_open() will use, for a command that needs it earlier. The file is
 *  read once, and the configuration lives as long as the process. Returns as session_configure(). */
int session_settings(const struct session_options *options, struct apus_config **config_out);

/** Joins the domain. Returns EXIT_DONE or an exit code after a complaint; then nothing is open. */
int session_open(struct session *session, const struct session_options *options, const char *name);

/** Only catches signals, for a command without a participant: session_stopped() and session_close(). Before any thread
 *  is started. Returns EXIT_DONE or an exit code after a complaint. */
int session_catch_signals(struct session *session);

/** Prints warnings on stderr, with --verbose also what the library chose and why; once the endpoints exist. What of it
 *  changes the session tells later, also that a warning no longer holds. */
void session_report(struct session *session, const struct session_options *options);

/** Leaves the domain and deletes all entities. */
void session_close(struct session *session);

/** Sleeps until `fd` is readable (-1: none), a signal asks for the end, or the monotonic clock reads
 *  deadline_ns (APUS_INFINITE_NS: never). */
enum session_event session_wait(struct session *session, int fd, int64_t deadline_ns);

/** True once a signal has asked for the end. Does not block. */
bool session_stopped(struct session *session);

/** The monotonic clock. */
int64_t session_now_ns(void);

/** The wall clock. */
int64_t session_wall_ns(void);

/** session_now_ns() + ns, APUS_INFINITE_NS if that is beyond all time. */
int64_t session_deadline(int64_t ns);

#endif
