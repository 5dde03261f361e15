# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'bitmap.c',
  'channel.c',
  'doorbell.c',
  'fallback.c',
  'idle.c',
  'link.c',
  'memory.c',
  'queue.c',
  'reason.c',
  'routes.c',
  'shm.c',
  'tell.c',
)
