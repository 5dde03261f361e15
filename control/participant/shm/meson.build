# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'host.c',
  'link.c',
  'reason.c',
  'shm.c',
  'tell.c',
)
