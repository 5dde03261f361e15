# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'alarm.c',
  'block.c',
  'context.c',
  'deadlines.c',
  'hash.c',
  'keyplan.c',
  'keytable.c',
  'out.c',
  'pack.c',
  'pool.c',
  'registry.c',
  'shm_in.c',
  'status.c',
  'watch.c',
  'wheel.c',
)
