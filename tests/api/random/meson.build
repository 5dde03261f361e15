# SPDX-License-Identifier: Apache-2.0
test('api-random', executable('test_random', 'test_random.c', include_directories: root,
  dependencies: [apus_dep, cmocka]), suite: 'unit', timeout: 120)
