# SPDX-License-Identifier: Apache-2.0
command_sources += files('cmd_call.c', 'list.c', 'ros.c', 'wording.c')
