# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'access.c',
  'ack.c',
  'adopt.c',
  'cell.c',
  'departure.c',
  'frag.c',
  'group.c',
  'hold.c',
  'network.c',
  'reader.c',
  'receive.c',
  'shm.c',
  'slot.c',
  'status.c',
  'window.c',
  'window_best_effort.c',
)
