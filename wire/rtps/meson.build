# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'batch.c',
  'build.c',
  'parse.c',
)
