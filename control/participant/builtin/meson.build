# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'alive.c',
  'builtin.c',
  'durability.c',
  'introduction.c',
  'lookup.c',
  'refilter.c',
  'rendezvous.c',
  'security.c',
  'type_copy.c',
  'types.c',
)
