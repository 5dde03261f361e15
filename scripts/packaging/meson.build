# SPDX-License-Identifier: Apache-2.0
# What an application needs to find and link libapus: headers, pkg-config, CMake.
install_headers(
  '../../include/apus/apus.h',
  '../../include/apus/config.h',
  '../../include/apus/core.h',
  '../../include/apus/filter.h',
  '../../include/apus/filter_class.h',
  '../../include/apus/group.h',
  '../../include/apus/host.h',
  '../../include/apus/log.h',
  '../../include/apus/relay.h',
  '../../include/apus/participant.h',
  '../../include/apus/predicate.h',
  '../../include/apus/qos.h',
  '../../include/apus/stats.h',
  '../../include/apus/status.h',
  '../../include/apus/type.h',
  '../../include/apus/waitset.h',
  subdir: 'apus')

import('pkgconfig').generate(libapus,
  name: 'apus',
  description: 'DDS data plane for Linux, RTPS on the wire',
  libraries_private: [],
  variables: ['idlc_plugin=${libdir}/libcycloneddsidlapus.so'])

cmake_dir = get_option('libdir') / 'cmake' / 'apus'
to_prefix = []
foreach part : cmake_dir.split('/')
  to_prefix += '..'
endforeach
cmake_values = {
  'VERSION': meson.project_version(),
  'SOVERSION': meson.project_version().split('.')[0],
  'LIBDIR': get_option('libdir'),
  'INCLUDEDIR': get_option('includedir'),
  'TO_PREFIX': '/'.join(to_prefix),
}
foreach name : ['apusConfig.cmake', 'apusConfigVersion.cmake']
  configure_file(input: name + '.in', output: name, format: 'cmake@',
    configuration: cmake_values, install_dir: cmake_dir)
endforeach

# What `apus worker --check` recommends.
install_data('../host/hugepages', '../host/isolate',
  install_dir: get_option('datadir') / 'apus/scripts', install_mode: 'rwxr-xr-x')
