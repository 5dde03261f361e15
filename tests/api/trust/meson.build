# SPDX-License-Identifier: Apache-2.0
# Nothing fails silently: warnings, error sentences, limits and races.
foreach name : ['delivery', 'departure', 'limits', 'malformed', 'never_block', 'races', 'transitions', 'warnings']
  test('api-trust-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: name == 'races' ? ['unit', 'stress'] : 'unit', timeout: 120)
endforeach
# Only generated types have the TypeObjects that fill the table of types.
every_limit_sources = ['test_every_limit.c']
if have_idl
  every_limit_sources += custom_target('wide_types', input: 'wide.idl', output: ['wide.c', 'wide.h'],
    command: [idlc, '-l', idlc_plugin, '-o', '@OUTDIR@', '@INPUT@'])
endif
test('api-trust-every-limit', executable('test_every_limit', every_limit_sources,
  c_args: have_idl ? ['-DHAVE_IDL'] : [], dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 240)
test('api-trust-causes', executable('test_causes', 'test_causes.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
