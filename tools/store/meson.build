# SPDX-License-Identifier: Apache-2.0
# apus store.
store_sources = files('added.c', 'conflict.c', 'contest.c', 'courier.c', 'doubts.c', 'ended.c', 'feed.c', 'health.c',
  'holdings.c', 'intake.c', 'keeper.c', 'log.c', 'mirror.c', 'order.c', 'passed.c', 'reports.c', 'service.c', 'summary.c',
  'tangle.c', 'values.c', 'versions.c', 'walk.c', 'watchdog.c')
subdir('database')
store_deps = [dependency('sqlite3'), xxhash]
command_sources += store_sources + files('cmd_store.c')
command_deps += store_deps
