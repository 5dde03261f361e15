/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log of an EAL that Apus has started. Each line goes to Apus's log, through a function of
 * libapus, because the plug-in has no log thread. The first and the last error are also kept for the
 * text of a failed call.
 */
#ifndef APUS_DPDK_LOG_H
#define APUS_DPDK_LOG_H

#include "dataplane/io/plugin.h"

enum apus_dpdk_log_mode {
	APUS_DPDK_LOG_SILENT,  /* lines are only kept */
	APUS_DPDK_LOG_LIMITED, /* they are logged within the rate limit */
	APUS_DPDK_LOG_ALL,     /* the user has chosen a log level, and gets every line */
};

/** Names the function that logs from now on. NULL changes nothing. Any thread. */
void apus_dpdk_log_connect(apus_dp_log_fn *log);
/** Logs a warning of the plug-in itself, without a rate limit. Not on the data path. */
void apus_dpdk_log_warning(const char *text);

/** Replaces DPDK's log stream. Call it before EAL starts. */
void apus_dpdk_log_catch(void);
void apus_dpdk_log_set_mode(enum apus_dpdk_log_mode mode);

/** The last error DPDK logged, "" if none; static storage, overwritten by the next. Creation time only. */
const char *apus_dpdk_eal_last_log(void);
/** Likewise the first line, which names the cause where the last only says that a device failed. */
const char *apus_dpdk_eal_first_log(void);
/** Forgets both. */
void apus_dpdk_eal_clear_log(void);
/** Whether the kernel has refused to map some of DPDK's memory for NICs. DPDK only logs that,
 *  and hands the memory out all the same. Creation time only. */
bool apus_dpdk_eal_has_unmapped(void);
/** No device is left, so DPDK maps all its memory anew for the next NIC. */
void apus_dpdk_eal_forget_unmapped(void);
/** While true, the calling thread asks for something that it can do without. DPDK's complaints are
 *  then logged as information, and a refused mapping does not count. */
void apus_dpdk_eal_expect_refusal(bool expects);
/** From here to apus_dpdk_quiet_end() libxdp and libbpf, which the AF_XDP driver uses, print nothing on stderr; what they
 *  warn of becomes the last line. Not nested; creation time only, serialised by the caller. The drivers of
 *  virtual devices complain of features that Apus does not use, so their lines are logged as information. */
void apus_dpdk_quiet_begin(bool is_virtual);
void apus_dpdk_quiet_end(void);

#endif
