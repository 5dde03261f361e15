# SPDX-License-Identifier: Apache-2.0
# The back-end of Cyclone's IDL compiler, where that is installed. A user's build calls
#   idlc -l $(pkg-config --variable=idlc_plugin apus) X.idl
# and gets X.h and X.c; here, `apus_idl` is a generator that does it (sources += apus_idl.process('X.idl')).
idl_front = cc.find_library('cycloneddsidl', required: false)
idlc = find_program('idlc', required: false)
have_idl = idl_front.found() and idlc.found() and cc.has_header('idlc/generator.h')
if not have_idl
  subdir_done()
endif
idl_types_sources = files('names.c', 'refuse.c', 'types.c')
idl_types_lib = static_library('idl_types', 'identity.c', 'load.c', idl_types_sources,
  include_directories: root, implicit_include_directories: false)
# Never with sanitizers: idlc, which loads it, has none.
idlc_plugin = shared_module('cycloneddsidlapus', 'plugin.c', 'clashes.c', 'print_header.c', 'print_source.c',
  idl_types_sources, files('../../wire/cdr/cdr.c', '../../wire/cdr/plain.c',
  '../../wire/cdr/program.c', '../../wire/cdr/type.c'),
  include_directories: root, implicit_include_directories: false,
  override_options: ['b_sanitize=none'], dependencies: idl_front, install: true)
apus_idl = generator(idlc, output: ['@BASENAME@.h', '@BASENAME@.c'], depends: idlc_plugin,
  arguments: ['-l', idlc_plugin.full_path(), '-o', '@BUILD_DIR@', '@EXTRA_ARGS@', '@INPUT@'])
