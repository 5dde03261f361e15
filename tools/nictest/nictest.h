/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `apus nictest`: tests a NIC between two hosts. checks.h has the checks, the
 * roles of `apus perf` measure, and the findings of `apus doctor` go into the report.
 */
#ifndef APUS_TOOLS_NICTEST_H
#define APUS_TOOLS_NICTEST_H

#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>

#include "tools/nictest/checks.h"

struct nictest_values {
	struct session_options session;
	const char *sockets, *flap, *report;
	int64_t groups, port, duration_ns, timeout_ns;
	bool json;
};

/** The test of one transport. */
struct pass {
	struct apus_config *config;
	char transport[16], peer[INET6_ADDRSTRLEN];
	char interface[IF_NAMESIZE]; /**< the kernel's name of the NIC; "": it has none */
	bool has_measured;
};

struct nictest {
	struct nictest_values values;
	struct session session;
	struct pass *pass;
	FILE *report;
	unsigned counts[NIC_DETAIL + 1];
};

/* interface.c */
/** Fills `peer` from an address or a host name, and `interface`. Returns an exit code. */
int interface_find(struct pass *pass, const char *peer);
/** Writes the NIC's driver and firmware. */
void interface_describe(const struct pass *pass, FILE *to);
/** Returns why the interface must not or cannot be taken down, or NULL. */
const char *interface_flap_obstacle(const char *interface);
/** Takes it down for two seconds, from a child process that outlives this one if need be. */
void interface_flap(const char *interface);

/* measure.c: the callback `measure` of nic_test_run(). */
void nictest_measure(bool is_first, void *nictest);
/** Reports all measurements as untested. */
void nictest_skip_measuring(struct nictest *n, const char *why);

/* report.c: the terminal and the file. Open and close return exit codes. */
int report_open(struct nictest *n);
void report_pass(struct nictest *n);
void report_check(const struct nic_check *check, void *nictest);
void report_participant(struct nictest *n);
int report_close(struct nictest *n);

#endif
