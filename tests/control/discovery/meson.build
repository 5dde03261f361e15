# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'discovery',
  'server',
]
  test('control-discovery-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
scale_wrap = []
foreach name : ['malloc', 'calloc', 'realloc', 'aligned_alloc', 'posix_memalign', 'strdup']
  scale_wrap += '-Wl,--wrap=' + name
endforeach
test('scale', executable('test_scale', 'test_scale.c', '../../api/support/allocations.c',
  dependencies: [apus_internal_dep, cmocka], link_args: scale_wrap), suite: 'unit', timeout: 120)
test('replay', executable('test_replay', 'test_replay.c', dependencies: [apus_internal_dep, cmocka],
  c_args: '-DAPUS_CAPTURES="' + meson.project_source_root() / 'tests/captures"'), suite: 'unit')
