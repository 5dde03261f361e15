# SPDX-License-Identifier: Apache-2.0
wire_sources = []
subdir('cdr')
subdir('plist')
subdir('rtps')
subdir('xtypes')
subdir('discovery')
# No implicit include directory: wire/time.h must not hide <time.h>.
wire_lib = static_library('apus_wire', wire_sources, include_directories: root,
  implicit_include_directories: false, dependencies: [libmd], pic: true)
