# SPDX-License-Identifier: Apache-2.0
# From an IDL file to type descriptors, through the front end of Cyclone's IDL compiler.
#
# pkg-config (PKG_CONFIG_PATH, -Dpkg_config_path) or else CMake (CMAKE_PREFIX_PATH) says which Cyclone DDS is meant.
# Its library, headers and idlc are then taken from that one installation, whatever else is on the PATH.
idl_cyclone = dependency('CycloneDDS', modules: 'CycloneDDS::ddsc', required: false)
idl_library_dirs = []
idl_programs = ['idlc']
idl_headers = []
if idl_cyclone.found()
  idl_prefix = idl_cyclone.get_variable(pkgconfig: 'prefix', default_value: '')
  foreach prefix : get_option('cmake_prefix_path') + ['/usr/local', '/usr']
    if idl_prefix == '' and (prefix == '/usr' or import('fs').exists(prefix / 'include/idlc/generator.h'))
      idl_prefix = prefix
    endif
  endforeach
  idl_library_dirs = [idl_cyclone.get_variable(pkgconfig: 'libdir', default_value: idl_prefix / 'lib'),
    idl_prefix / 'lib64']
  idl_programs = [idl_prefix / 'bin/idlc', 'idlc']
  idl_headers = idl_cyclone.partial_dependency(compile_args: true, includes: true).as_system()
endif
idl_library = cc.find_library('cycloneddsidl', dirs: idl_library_dirs, required: false)
idlc = find_program(idl_programs, required: false)
idl_version = ''
if not idl_library.found() or not idlc.found() or not cc.has_header('idlc/generator.h', dependencies: idl_headers)
  idl_state = 'off: no idlc, libcycloneddsidl or idlc/generator.h (Debian: cyclonedds-dev, cyclonedds-tools)'
else
  idl_version = cc.get_define('IDL_VERSION', prefix: '#include <idl/version.h>', dependencies: idl_headers).strip('"')
  idl_state = 'Cyclone DDS ' + idl_version + ', ' + idlc.full_path()
  if not run_command(idlc, '-v', check: false).stdout().strip().endswith(' ' + idl_version)
    idl_state = 'off: ' + idlc.full_path() + ' does not belong to the headers of ' + idl_version
  elif idl_version.version_compare('<0.10')
    idl_state = 'off: Cyclone DDS ' + idl_version + ' is older than 0.10'
  endif
endif
summary('IDL support', idl_state)
have_idl = not idl_state.startswith('off')
idl_path_args = ['-DAPUS_LIBDIR_FROM_BINDIR="@0@"'.format(libdir_from_bindir)]
if not have_idl
  subdir_done()
endif
idl_front = declare_dependency(dependencies: [idl_library, idl_headers])
idl_rpath = idl_library_dirs.length() > 0 and not idl_library_dirs[0].startswith('/usr/lib') ? idl_library_dirs[0] : ''
idl_path_args += ['-DAPUS_IDLC_PATH="' + idlc.full_path() + '"']
idl_types_sources = files('names.c', 'refuse.c', 'tree.c', 'types.c', 'unit.c', 'source/annotations.c',
  'source/comments.c', 'source/dialect.c', 'source/expression.c', 'source/idlc.c', 'source/lexer.c', 'source/outline.c',
  'source/pragmas.c', 'source/preprocess.c', 'source/symbols.c', 'source/text.c', 'source/values.c')
idl_amend_lib = static_library('idl_amend', 'amend.c', files('../../wire/plist/plist.c', '../../wire/xtypes/typeid.c',
  '../../wire/xtypes/typeobject.c'), include_directories: root, implicit_include_directories: false, pic: true,
  dependencies: [libmd, idl_headers], override_options: cold + ['b_sanitize=none'])
idl_types_lib = static_library('idl_types', 'identity.c', 'load.c', 'locate.c', idl_types_sources, c_args: idl_path_args,
  link_with: idl_amend_lib,
  include_directories: root, implicit_include_directories: false, dependencies: idl_headers)
