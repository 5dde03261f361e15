# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'admit',
  'history',
  'history_model',
  'history_order',
  'instance',
  'related_index',
  'status_model',
  'sweep',
]
  test('dataplane-rhc-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
