# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'backlog.c',
  'bond.c',
  'drain.c',
  'netif.c',
  'netwatch.c',
  'plugin.c',
  'route.c',
)
subdir('udp')
subdir('relay')
# These two are not part of libapus.
subdir('ip')
subdir('dpdk')
