/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of the program; tools/apus/apus.c dispatches to them. */
#ifndef APUS_TOOLS_COMMANDS_H
#define APUS_TOOLS_COMMANDS_H

#include "toolkit/common/options.h"

extern const struct command cmd_pub, cmd_sub, cmd_ls, cmd_call, cmd_config, cmd_filter, cmd_stats,
	cmd_top, cmd_shm, cmd_worker, cmd_record, cmd_replay, cmd_info, cmd_store, cmd_perf,
	cmd_doctor, cmd_nictest, cmd_keys, cmd_qos;

#endif
