# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'fd.c',
  'poll.c',
  'sleep.c',
  'sleeper.c',
  'worker.c',
)
