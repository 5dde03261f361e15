# SPDX-License-Identifier: Apache-2.0
# apus store.
command_sources += files('cmd_store.c', 'courier.c', 'database.c', 'keeper.c')
command_deps += dependency('sqlite3')
