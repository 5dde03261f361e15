# SPDX-License-Identifier: Apache-2.0
libapus = shared_library('apus', link_whole: [base_lib, wire_lib, shm_lib, dataplane_lib, control_lib],
  include_directories: root, dependencies: [threads, liburing, libmd, xxhash],
  version: meson.project_version(), install: true,
  build_rpath: '$ORIGIN/../dataplane/io/dpdk', # installed, the plug-in lies beside it
  link_args: ['-Wl,--version-script=' + meson.current_source_dir() / 'libapus.map'],
  link_depends: 'libapus.map')
apus_dep = declare_dependency(link_with: libapus, include_directories: include_directories('.'))
# Everything inside, for unit tests of internals: the modules with all their symbols.
apus_internal_dep = declare_dependency(include_directories: root,
  link_with: [control_lib, dataplane_lib, shm_lib, wire_lib, base_lib],
  dependencies: [threads, liburing, libmd, xxhash])
