# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'gro',
  'ports',
  'sqpoll',
  'transport',
  'transport_open',
  'transport_v6',
]
  test('dataplane-io-udp-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
