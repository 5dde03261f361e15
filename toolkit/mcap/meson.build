# SPDX-License-Identifier: Apache-2.0
# The MCAP container format. It knows nothing of DDS.
mcap_sources = files('codec.c', 'cursor.c', 'reader.c', 'recover.c', 'source.c', 'writer.c')
mcap_libraries = [dependency('libzstd'), dependency('liblz4'), dependency('libdeflate')]
mcap_lib = static_library('apus_mcap', mcap_sources, include_directories: root,
  implicit_include_directories: false, dependencies: mcap_libraries)
mcap_dep = declare_dependency(dependencies: mcap_libraries, include_directories: root, link_with: mcap_lib)
