# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'build.c',
  'parse.c',
)
