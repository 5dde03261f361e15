# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'cache.c',
  'check.c',
  'chunks.c',
)
