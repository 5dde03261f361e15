# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'alive.c',
  'builtin.c',
  'lookup.c',
  'question.c',
  'recheck.c',
  'refilter.c',
  'rendezvous.c',
  'security.c',
  'security_rights.c',
  'type_copy.c',
  'types.c',
)
