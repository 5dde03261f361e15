# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'block.c',
  'hash.c',
  'keytable.c',
  'pool.c',
)
