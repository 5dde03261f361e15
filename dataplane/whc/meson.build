# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'alike.c',
  'cache.c',
  'keytable.c',
)
