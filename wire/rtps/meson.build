# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'burst.c',
  'build.c',
  'parse.c',
)
