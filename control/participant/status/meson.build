# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'info.c',
  'listen.c',
  'observe.c',
  'routes.c',
  'stats.c',
  'stats_socket.c',
  'udp.c',
  'wait.c',
)
