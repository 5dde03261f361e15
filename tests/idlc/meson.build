# SPDX-License-Identifier: Apache-2.0
# The IDL back-end, and through it every shape of type against Cyclone's serialiser.
# The comparisons use internals of Cyclone DDS 0.10.
ddsc = cc.find_library('ddsc', required: false)
if not have_idl or not ddsc.found() or not idl_version.startswith('0.10.')
  subdir_done()
endif
python_shapes = [find_program('python3'), files('shapes.py')]
shapes_table = custom_target('shapes_table', output: 'shapes_table.h',
  command: [python_shapes, 'table', '@OUTPUT@'])
idl_outputs = {}
foreach side, back_end : {'apus': idlc_plugin, 'cyc': 'c'}
  shapes_idl = custom_target(side + '_shapes_idl', output: side + '_shapes.idl',
    command: [python_shapes, 'idl', '@OUTPUT@'])
  idl_outputs += {side: custom_target(side + '_shapes', input: shapes_idl,
    output: [side + '_shapes.c', side + '_shapes.h'],
    command: [idlc, '-l', back_end, '-o', '@OUTDIR@', '@INPUT@'])}
endforeach
# Cyclone's own output, with whatever warnings it gives.
cyc_lib = static_library('cyc_shapes', idl_outputs['cyc'], c_args: ['-w'], dependencies: ddsc)
# Optimising the codecs of hundreds of types would take long.
quick_codecs = ['-DAPUS_CODECS=1', '-O0', '-g1', '-fno-lto']
apus_shapes_lib = static_library('apus_shapes', idl_outputs['apus'], include_directories: root,
  c_args: quick_codecs, dependencies: apus_dep)
differential = executable('differential', 'differential.c', 'cyclone.c', 'describe.c', 'sample.c', shapes_table,
  include_directories: root, link_with: [cyc_lib, apus_shapes_lib, toolkit_lib],
  dependencies: [apus_internal_dep, ddsc, jansson])
test('idlc-differential', differential, suite: 'unit', timeout: 240)
test('idlc-fields', executable('test_fields', 'test_fields.c', 'fields.c', 'sample.c', shapes_table,
    include_directories: root, link_with: apus_shapes_lib, dependencies: apus_internal_dep),
  suite: 'unit', timeout: 120)
test('idlc-json', executable('test_json_shapes', 'test_json_shapes.c', 'sample.c', shapes_table,
    include_directories: root, link_with: [apus_shapes_lib, toolkit_lib],
    dependencies: [apus_dep, jansson, cmocka]), suite: 'unit')
test('idlc-output', find_program('check_idlc.py'),
  args: [idlc.full_path(), idlc_plugin, meson.project_source_root() / 'include'], suite: 'unit', timeout: 120)
test('idlc-user-files', find_program('check_user_files.py'),
  args: [apus, idlc.full_path(), idlc_plugin, meson.project_source_root() / 'include'], suite: 'unit', timeout: 120)
test('idlc-dialects', find_program('check_dialects.py'), args: [apus_idlc, meson.project_source_root() / 'include'],
  suite: 'unit', timeout: 120)
# The longest of all under sanitizers: begun first.
# Each shape has the IDL of all compiled anew: one build tries them all, the others a sample.
every = cc.get_id() == 'gcc' and get_option('b_sanitize') == 'none' ? '1' : '8'
test('idlc-cli', find_program('check_cli.py'), args: [apus, differential, every],
  suite: ['unit', 'slow', 'extended'], timeout: 300, priority: 2)
test('idlc-oracle', find_program('oracle.py'), args: differential, suite: 'unit', timeout: 120)
test('idlc-keys', find_program('key_oracle.py'), args: executable('keys', 'keys.c', 'describe.c', 'sample.c',
    shapes_table, include_directories: root, link_with: [apus_shapes_lib, toolkit_lib],
    dependencies: [apus_internal_dep, jansson]), suite: 'unit', timeout: 120)
# Type identity between two participants; tests/interop runs it in a namespace.
executable('typeids', 'typeids.c', shapes_table, include_directories: root,
  link_with: [cyc_lib, apus_shapes_lib], dependencies: [apus_dep, ddsc])

# Keys on the wire; tests/interop/cases_keys.py runs these in a namespace.
keys_live_lib = static_library('keys_live', 'keys_live.c', 'sample.c', shapes_table,
  include_directories: root, dependencies: apus_internal_dep)
executable('keys-cyclone', 'keys_cyclone.c', shapes_table,
  link_with: [keys_live_lib, cyc_lib, apus_shapes_lib], dependencies: [apus_internal_dep, ddsc])
if fastdds.found()
  executable('keys-fastdds', 'keys_fastdds.cc', link_with: [keys_live_lib, apus_shapes_lib],
    dependencies: [apus_internal_dep, fastdds, threads])
endif

subdir('codec')
subdir('peers')

# Pairs of versions of a type.
python_evolutions = [find_program('python3'), files('evolutions.py')]
evolutions_table = custom_target('evolutions_table', output: 'evolutions_table.h',
  command: [python_evolutions, 'table', '@OUTPUT@'])
evolution_outputs = {}
foreach side, back_end : {'apus': idlc_plugin, 'cyc': 'c'}
  evolutions_idl = custom_target(side + '_evolutions_idl', output: side + '_evolutions.idl',
    command: [python_evolutions, 'idl', '@OUTPUT@'])
  evolution_outputs += {side: custom_target(side + '_evolutions', input: evolutions_idl,
    output: [side + '_evolutions.c', side + '_evolutions.h'],
    command: [idlc, '-l', back_end, '-o', '@OUTDIR@', '@INPUT@'])}
endforeach
versions_lib = static_library('versions', 'versions.c', 'cyclone.c', 'sample.c', evolutions_table,
  evolution_outputs['apus'], include_directories: root, c_args: quick_codecs,
  link_with: static_library('cyc_evolutions', evolution_outputs['cyc'], c_args: ['-w'], dependencies: ddsc),
  dependencies: [apus_internal_dep, ddsc])
evolution = executable('evolution', 'evolution.c', 'describe.c', include_directories: root,
  link_with: [versions_lib, toolkit_lib], dependencies: [apus_internal_dep, ddsc, jansson])
# Between two processes; tests/interop runs them in a namespace.
executable('evolution-live', 'evolution_live.c', link_with: versions_lib,
  dependencies: [apus_internal_dep, ddsc])
test('idlc-evolution', evolution, suite: 'unit', timeout: 120)
test('idlc-evolution-oracle', find_program('oracle.py'), args: evolution, suite: 'unit', timeout: 120)
# Assignability, over versions of types made by the back-end.
assign_types = custom_target('assign-idl', input: 'assign.idl', output: ['assign.c', 'assign.h'],
  command: [idlc, '-l', idlc_plugin, '-o', '@OUTDIR@', '@INPUT@'])
test('idlc-assign', executable('test_assign', 'test_assign.c', assign_types, shapes_table,
    c_args: '-DAPUS_CODECS=0',
    include_directories: root, link_with: apus_shapes_lib, dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
