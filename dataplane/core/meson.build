# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'alarm.c',
  'keyplan.c',
  'out.c',
  'status.c',
  'watch.c',
  'wheel.c',
)
