# SPDX-License-Identifier: Apache-2.0
# The back-end of Cyclone's IDL compiler, 0.10 or 11, where that is installed. A user's build calls
#   idlc -l $(pkg-config --variable=idlc_plugin apus) X.idl
# and gets X.h and X.c; here, `apus_idl` is a generator that does it (sources += apus_idl.process('X.idl')).
# The printers that need no Cyclone DDS. Never with sanitizers: idlc, which loads them, has none.
idl_codec_lib = static_library('idl_codec', 'codec/decode.c', 'codec/encode.c', 'codec/function.c', 'codec/key.c',
  'codec/structure.c', 'cpp/declarations.c', 'cpp/spelling.c', 'print_python.c',
  files('../../wire/cdr/cdr.c', '../../wire/cdr/plain.c', '../../wire/cdr/program.c',
  '../../wire/cdr/type.c',
  '../../wire/cdr/type_check.c'), include_directories: root, implicit_include_directories: false, pic: true,
  override_options: cold + ['b_sanitize=none'])
if not have_idl
  subdir_done()
endif
idlc_plugin = shared_module('cycloneddsidlapus', 'plugin.c', 'clashes.c', 'command.c', 'cpp_header.c', 'print_header.c',
  'print_source.c', 'python_module.c', idl_types_sources, link_with: [idl_codec_lib, idl_amend_lib], c_args: idl_path_args,
  include_directories: root, implicit_include_directories: false,
  override_options: cold + ['b_sanitize=none'], dependencies: [idl_front, dependency('dl')], install: true,
  install_rpath: idl_rpath, link_args: '-Wl,-soname,libcycloneddsidlapus.so')
apus_idl = generator(idlc, output: ['@BASENAME@.h', '@BASENAME@.c'], depends: idlc_plugin,
  arguments: ['-l', idlc_plugin.full_path(), '-o', '@BUILD_DIR@', '@EXTRA_ARGS@', '@INPUT@'])
