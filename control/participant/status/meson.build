# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'info.c',
  'listen.c',
  'observe.c',
  'routes.c',
  'stats.c',
  'wait.c',
)
