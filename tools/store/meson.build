# SPDX-License-Identifier: Apache-2.0
# apus store.
store_sources = files('conflict.c', 'contest.c', 'ended.c', 'feed.c', 'health.c', 'intake.c', 'keeper.c', 'mirror.c',
  'order.c', 'service.c', 'summary.c', 'watchdog.c')
subdir('readers')
subdir('database')
store_deps = [dependency('sqlite3'), xxhash]
command_sources += store_sources + files('cmd_store.c')
command_deps += store_deps
