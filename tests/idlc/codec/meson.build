# SPDX-License-Identifier: Apache-2.0
# The random types are compiled as the build's other code is, so the optimiser is tested too.
# Under a sanitizer that takes nine times as long, and finds no more.
random_idl = custom_target('random_idl', output: ['random.idl', 'random_table.h'],
  command: [find_program('random_types.py'), '1', '24', '@OUTPUT@'])
random_types = custom_target('random_types', input: random_idl[0], output: ['random.c', 'random.h'],
  command: [idlc, '-l', idlc_plugin, '-t', '-o', '@OUTDIR@', '@INPUT@'])
random_types_lib = static_library('random_types', random_types, include_directories: root, build_by_default: false,
  c_args: ['-DAPUS_CODECS=1', '-g1', '-fno-lto'] + (get_option('b_sanitize') == 'none' ? [] : ['-O0']))
codec_comparison = [files('compare.c', '../sample.c'), random_idl[1]]
test('idlc-codec', executable('test_codec', 'test_codec.c', codec_comparison, shapes_table,
    link_with: [random_types_lib, apus_shapes_lib], dependencies: [apus_internal_dep, cmocka]),
  suite: ['unit', 'extended'], timeout: 120)
