# SPDX-License-Identifier: Apache-2.0
# apus record.
command_sources += files('archive.c', 'backlog.c', 'channels.c', 'cmd_record.c', 'incident.c', 'series.c', 'steady.c',
  'summary.c')
