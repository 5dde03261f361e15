# SPDX-License-Identifier: Apache-2.0
wire_sources += files(
  'plist.c',
)
