# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'jitter',
  'poller',
  'slip',
  'deadlines',
  'status',
  'watch',
]
  test('dataplane-core-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
