# SPDX-License-Identifier: Apache-2.0
# The shared-memory protocol in every order of its operations. It switches stacks, which sanitizers do not follow.
if get_option('b_sanitize') == 'none'
  test('explore-shm', executable('test_explore_shm', 'test_shm.c', 'explore.c',
    include_directories: root, c_args: '-O2', dependencies: cmocka),
    suite: ['unit', 'slow', 'extended'], timeout: 300)
endif
