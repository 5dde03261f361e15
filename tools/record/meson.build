# SPDX-License-Identifier: Apache-2.0
# apus record.
command_sources += files('archive.c', 'backlog.c', 'cmd_record.c', 'steady.c')
