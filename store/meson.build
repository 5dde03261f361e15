# SPDX-License-Identifier: Apache-2.0
# The durability service. tools/meson.build links it into the apus command, as `apus store`.
store_sources = files('feed.c', 'health.c', 'service.c', 'watchdog.c')
store_command_sources = files('cmd_store.c')
# sql.c names the same version.
store_deps = [dependency('sqlite3', version: '>= 3.33.0'), xxhash]
subdir('database')
subdir('ingest')
subdir('replay')
subdir('replication')
