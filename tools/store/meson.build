# SPDX-License-Identifier: Apache-2.0
# apus store.
command_sources += files('cmd_store.c', 'courier.c', 'file.c', 'intake.c', 'keeper.c', 'log.c',
  'retention.c', 'samples.c', 'shelves.c', 'values.c')
command_deps += dependency('sqlite3')
