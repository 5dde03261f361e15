# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'admit.c',
  'history.c',
  'history_access.c',
  'instance.c',
  'late.c',
  'sets.c',
)
