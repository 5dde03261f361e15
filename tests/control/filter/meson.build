# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'compose',
  'filter',
  'index',
  'kinds',
  'patterns',
  'payload',
  'refusal',
]
  test('control-filter-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
# Verdicts of random filters against a separate evaluator in Python (argument: number of cases).
filter_driver = executable('filter_driver', 'filter_driver.c', dependencies: apus_internal_dep)
test('filter-oracle', find_program('filter_oracle.py'), suite: ['unit', 'slow', 'extended'], timeout: 300,
  args: [filter_driver, get_option('b_sanitize') == 'none' ? '20000' : '5000'])
