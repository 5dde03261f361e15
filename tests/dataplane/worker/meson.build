# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'express',
  'pair_model',
  'shm_match',
  'stream',
  'worker',
]
  test('dataplane-worker-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [rig_dep]), suite: 'unit', timeout: 300)
endforeach
