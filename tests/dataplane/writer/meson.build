# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'answer',
  'batch',
  'best_effort_filters',
  'coherent_writer',
  'crowd',
  'demote',
  'derive_model',
  'filter',
  'gap_kinds',
  'joins',
  'many_filters',
  'multicast_writer',
  'many_readers',
  'proof',
  'rate_limit',
  'special_cases',
  'tally',
]
  test('dataplane-writer-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [rig_dep]), suite: 'unit', timeout: 120)
endforeach
