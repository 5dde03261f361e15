# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'backlog',
  'plugin',
]
  test('dataplane-io-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
subdir('udp')
subdir('relay')
subdir('ip')
subdir('dpdk')
