# SPDX-License-Identifier: Apache-2.0
dataplane_sources += files(
  'index.c',
  'merged.c',
  'pattern.c',
  'predicate.c',
  'predicate_quick.c',
)
