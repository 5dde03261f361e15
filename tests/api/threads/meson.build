# SPDX-License-Identifier: Apache-2.0
test('api-threads-sleep', executable('test_sleep', 'test_sleep.c',
  link_args: '-Wl,--wrap=apus_dp_worker_sleep', dependencies: [apus_internal_dep, cmocka]),
  suite: ['unit', 'stress'], timeout: 120)
