# SPDX-License-Identifier: Apache-2.0
command_sources += files('checks.c', 'cmd_nictest.c', 'exchange.c', 'interface.c', 'link.c', 'measure.c',
  'queues.c', 'report.c', 'sequence.c')
