# SPDX-License-Identifier: Apache-2.0
test('dataplane-flow', executable('test_flow', 'test_flow.c', dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
test('flow-merge', executable('test_merge', 'test_merge.c', dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
