# SPDX-License-Identifier: Apache-2.0
# The shared-memory protocol and the biased lock in every order of their operations. The explorer switches stacks, which sanitizers do not follow.
if get_option('b_sanitize') == 'none'
  test('explore-shm', executable('test_explore_shm', 'test_shm.c', 'explore.c',
    include_directories: root, c_args: '-O2', dependencies: cmocka),
    suite: ['unit', 'slow', 'extended'], timeout: 300)
  test('explore-biased-lock', executable('test_explore_biased_lock', 'test_biased_lock.c', 'explore.c',
    include_directories: root, c_args: '-O2', dependencies: [cmocka, threads]),
    suite: ['unit', 'slow', 'extended'], timeout: 300)
endif
