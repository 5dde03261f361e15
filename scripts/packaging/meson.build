# SPDX-License-Identifier: Apache-2.0
# What an application needs to find and link libapus: headers, pkg-config, CMake.
install_subdir('../../include/apus', install_dir: get_option('includedir'),
  exclude_files: 'cpp/.clang-format')

private_libraries = ['-lmd', '-lxxhash', '-pthread'] + (liburing.found() ? ['-luring'] : [])
import('pkgconfig').generate(libapus,
  name: 'apus',
  description: 'DDS data plane for Linux, RTPS on the wire',
  libraries_private: private_libraries,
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
  'BINDIR': get_option('bindir'),
  'PRIVATE_LIBRARIES': ';'.join(private_libraries),
  'INCLUDEDIR': get_option('includedir'),
  'TO_PREFIX': '/'.join(to_prefix),
}
foreach name : ['apusConfig.cmake', 'apusConfigVersion.cmake']
  configure_file(input: name + '.in', output: name, format: 'cmake@',
    configuration: cmake_values, install_dir: cmake_dir)
endforeach
install_data('apusAddTypes.cmake', install_dir: cmake_dir)
install_data('../../tools/wireshark/apus.lua', install_dir: get_option('datadir') / 'apus/wireshark')
install_data('completion.bash', rename: 'apus', install_dir: get_option('datadir') / 'bash-completion/completions')

# The pages come from the commands' help, so the build must be able to run them.
if not meson.is_cross_build()
  manual_pages = custom_target('manual-pages', output: ['man1', 'man3', 'man5', 'man7'],
    command: [find_program('manual/generate.py'), '--version', meson.project_version(), '--output', '@OUTDIR@',
              '--guide', files('../../docs/start/calls.md'),
              '--include', meson.project_source_root() / 'include', apus, shape_main, apus_idlc],
    depends: libapus, depend_files: files('manual/calls.py', 'manual/commands.py', 'manual/overview.py', 'manual/roff.py'),
    install: true, install_dir: [get_option('mandir'), get_option('mandir'), get_option('mandir'), get_option('mandir')])
endif

# What `apus worker --check` recommends.
install_data('../host/hugepages', '../host/isolate',
  install_dir: get_option('datadir') / 'apus/scripts', install_mode: 'rwxr-xr-x')
