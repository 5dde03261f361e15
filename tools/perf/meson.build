# SPDX-License-Identifier: Apache-2.0
# apus perf.
command_sources += files('cmd_perf.c', 'report.c', 'roles.c', 'split.c')
command_deps += cc.find_library('m')
