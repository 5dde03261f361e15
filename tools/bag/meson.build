# SPDX-License-Identifier: Apache-2.0
# The folders, files, QoS profiles and clock of rosbag2.
command_sources += files('clock.c', 'db3.c', 'document.c', 'folder.c', 'profiles.c', 'storage.c', 'unpack.c')
command_deps += [dependency('sqlite3'), dependency('yaml-0.1')]
