# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'assign.c',
  'builtin.c',
  'idl_names.c',
  'traits.c',
  'typebuild.c',
  'types.c',
  'typetext.c',
)
