# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'dormant',
]
  test('dataplane-lazy-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [rig_dep]), suite: 'unit')
endforeach
