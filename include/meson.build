# SPDX-License-Identifier: Apache-2.0
modules = [base_lib, wire_lib, shm_lib, dataplane_lib, control_lib, ros_lib]
libapus_deps = [threads, liburing, libmd, xxhash]
is_static_subproject = meson.is_subproject() and get_option('default_library') == 'static'

# The archive holds machine code only. Another compiler could not read GCC's intermediate code.
code = {'link_whole': modules}
if is_lto
  objects = []
  foreach module : modules
    objects += module.extract_all_objects(recursive: true)
  endforeach
  code = {'sources': custom_target('prelinked', input: objects, output: 'apus.o', depend_files: 'libapus.map',
    command: [find_program('../scripts/lib/prelink'), '@OUTPUT@', files('libapus.map'), cc.cmd_array(), '--', '@INPUT@'])}
endif
libapus = shared_library('apus', kwargs: code, link_language: 'c',
  include_directories: root, dependencies: libapus_deps,
  version: meson.project_version(), install: not is_static_subproject, build_by_default: not is_static_subproject,
  build_rpath: '$ORIGIN/../dataplane/io/dpdk:$ORIGIN/../control/security', # installed, plug-ins lie beside it
  link_args: ['-Wl,--version-script=' + meson.current_source_dir() / 'libapus.map'] + stay_loaded,
  link_depends: 'libapus.map')
apus_dep = declare_dependency(link_with: libapus, include_directories: include_directories('.'))

libapus_static = static_library('apus', kwargs: code, install: not meson.is_subproject(),
  build_by_default: not meson.is_subproject())
apus_static_dep = declare_dependency(link_with: libapus_static, dependencies: libapus_deps,
  include_directories: include_directories('.'))
meson.override_dependency('apus', is_static_subproject ? apus_static_dep : apus_dep)

# Everything inside, for unit tests of internals: the modules with all their symbols.
apus_internal_dep = declare_dependency(include_directories: root,
  link_with: [control_lib, dataplane_lib, shm_lib, wire_lib, base_lib],
  dependencies: [threads, liburing, libmd, xxhash])
