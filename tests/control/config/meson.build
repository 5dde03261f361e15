# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'config',
]
  test('control-config-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
test('control-config-load', executable('test_load', 'test_load.c', dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
