# SPDX-License-Identifier: Apache-2.0
# apus store, and the position file of apus sub.
command_sources += files('added.c', 'bookmark.c', 'cmd_store.c', 'courier.c', 'file.c', 'intake.c', 'keeper.c', 'log.c',
  'retention.c', 'samples.c', 'shelves.c', 'values.c')
command_deps += dependency('sqlite3')
