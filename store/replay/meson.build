# SPDX-License-Identifier: Apache-2.0
# What the store sends to readers.
store_sources += files('added.c', 'scheduler.c', 'doubts.c', 'received.c', 'log.c', 'passed.c', 'reports.c', 'siblings.c',
  'reorder.c', 'unsent.c', 'values.c', 'versions.c', 'walk.c')
