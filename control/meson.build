# SPDX-License-Identifier: Apache-2.0
# A folder uses only the folders above it in this list.
control_sources = []
subdir('policy')
subdir('types')
subdir('filter')
subdir('graph')
subdir('discovery')
subdir('snapshot')
subdir('config')
subdir('security')
subdir('participant')
control_lib = static_library('apus_control', control_sources,
  include_directories: root, dependencies: [xxhash, liburing, threads], pic: true, override_options: cold)
