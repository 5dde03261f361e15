# SPDX-License-Identifier: Apache-2.0
command_sources += files('cmd_nictest.c', 'interface.c', 'measure.c', 'report.c')
