# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'forged',
  'frag',
  'heads',
  'lifespan',
  'run',
  'run_model',
  'sets',
  'shm_hostile',
  'sink',
  'special_cases',
  'window',
]
  test('dataplane-reader-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [rig_dep]), suite: 'unit')
endforeach
