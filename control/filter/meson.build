# SPDX-License-Identifier: Apache-2.0
control_sources += files(
  'compile.c',
  'compose.c',
  'describe.c',
  'filter.c',
  'index.c',
  'keys.c',
  'leaf.c',
  'lex.c',
  'merge.c',
  'operand.c',
  'parse.c',
  'pattern.c',
  'pool.c',
  'term.c',
  'value.c',
)
