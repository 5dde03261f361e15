# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'candidates',
  'graph',
  'hashtable',
  'room',
  'visit',
]
  test('control-graph-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
