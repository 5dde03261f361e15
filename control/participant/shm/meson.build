# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'doorbell.c',
  'host.c',
  'idle.c',
  'link.c',
  'queue.c',
  'reason.c',
  'routes.c',
  'shm.c',
  'tell.c',
)
