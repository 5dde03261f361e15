# SPDX-License-Identifier: Apache-2.0
# What the store sends to readers.
store_sources += files('added.c', 'courier.c', 'doubts.c', 'holdings.c', 'log.c', 'passed.c', 'reports.c', 'siblings.c',
  'tangle.c', 'unsent.c', 'values.c', 'versions.c', 'walk.c')
