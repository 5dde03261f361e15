# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'dscp',
  'locators',
  'partition',
  'path_size',
  'qos',
]
  test('control-policy-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
