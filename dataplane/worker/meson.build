# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'backstop.c',
  'ending.c',
  'exit.c',
  'fd.c',
  'interpret.c',
  'plain.c',
  'plain_events.c',
  'poll.c',
  'reorder.c',
  'sleep.c',
  'sleeper.c',
  'spin.c',
  'worker.c',
  'write_ring.c',
)
