# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'access.c',
  'ack.c',
  'adopt.c',
  'express.c',
  'frag.c',
  'group.c',
  'hold.c',
  'in.c',
  'lent.c',
  'reader.c',
  'shm.c',
  'status.c',
  'window.c',
  'window_best_effort.c',
)
