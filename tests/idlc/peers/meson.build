# SPDX-License-Identifier: Apache-2.0
# What depends on the peer: payload forms, and type information.
test('idlc-transcode', executable('test_transcode', 'test_transcode.c', '../sample.c', shapes_table,
    include_directories: root, link_with: apus_shapes_lib, dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
fast_dds_3_types = custom_target('fast-dds-3-idl', input: 'fast_dds_3.idl', output: ['fast_dds_3.c', 'fast_dds_3.h'],
  command: [idlc, '-l', idlc_plugin, '-o', '@OUTDIR@', '@INPUT@'])
test('idlc-fast-dds-3', executable('test_fast_dds_3', 'test_fast_dds_3.c', fast_dds_3_types,
    dependencies: [zoo_dep, cmocka]), suite: 'unit')
# tests/interop/cases_keys.py runs this in a namespace.
executable('echo-cyclone', 'echo_cyclone.c', '../sample.c', shapes_table, include_directories: root,
  link_with: [cyc_lib, apus_shapes_lib], dependencies: [apus_internal_dep, ddsc])
test('idlc-cyclone-11', executable('test_cyclone_11', 'test_cyclone_11.c', shapes_table, include_directories: root,
    link_with: apus_shapes_lib, dependencies: [apus_internal_dep, cmocka]),
  args: meson.project_source_root() / 'tests/captures/cyclone-11', suite: 'unit')
