# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'host.c',
  'link.c',
  'shm.c',
  'tell.c',
)
