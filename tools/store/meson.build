# SPDX-License-Identifier: Apache-2.0
# apus store, and the position file of apus sub.
store_sources = files('added.c', 'conflict.c', 'courier.c', 'feed.c', 'file.c', 'intake.c', 'keeper.c', 'log.c', 'mirror.c',
  'order.c', 'origins.c', 'retention.c', 'samples.c', 'service.c', 'shelves.c', 'summary.c', 'values.c', 'walk.c')
store_sources += files('holdings.c', 'reports.c', 'versions.c', 'watchdog.c')
store_deps = [dependency('sqlite3'), xxhash]
command_sources += store_sources + files('bookmark.c', 'cmd_store.c')
command_deps += store_deps
