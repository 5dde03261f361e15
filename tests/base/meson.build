# SPDX-License-Identifier: Apache-2.0
test('fresh', executable('test_fresh', 'test_fresh.c', dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
test('quick_clock', executable('test_quick_clock', 'test_quick_clock.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
test('log', executable('test_log', 'test_log.c', dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')

test('lock', executable('test_lock', 'test_lock.c', dependencies: [apus_internal_dep, cmocka]),
  suite: ['unit', 'stress'], timeout: 120)
test('biased_lock', executable('test_biased_lock', 'test_biased_lock.c', dependencies: [apus_internal_dep, cmocka]),
  suite: ['unit', 'stress'], timeout: 120)
test('thread', executable('test_thread', 'test_thread.c', dependencies: [apus_internal_dep, cmocka]),
  suite: 'unit')
test('range_sets', executable('test_range_sets', 'test_ranges.c', include_directories: root, dependencies: cmocka),
  suite: 'unit')
test('containers', executable('test_containers', 'test_containers.c', include_directories: root, dependencies: cmocka),
  suite: 'unit')
