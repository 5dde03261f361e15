# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'alive.c',
  'builtin.c',
  'lookup.c',
  'types.c',
)
