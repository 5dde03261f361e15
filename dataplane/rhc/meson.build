# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'admit.c',
  'check.c',
  'history.c',
  'instance.c',
  'last_value.c',
  'late.c',
  'related_index.c',
  'sets.c',
  'state_index.c',
  'sweep.c',
  'walk.c',
)
