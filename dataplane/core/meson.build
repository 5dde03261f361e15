# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'alarm.c',
  'bells.c',
  'context.c',
  'deadlines.c',
  'keyplan.c',
  'out.c',
  'pack.c',
  'registry.c',
  'shm_in.c',
  'spool.c',
  'status.c',
  'watch.c',
  'wheel.c',
)
