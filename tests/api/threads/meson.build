# SPDX-License-Identifier: Apache-2.0
test('api-threads-sleep', executable('test_sleep', 'test_sleep.c',
  link_args: '-Wl,--wrap=apus_dp_worker_sleep', dependencies: [apus_internal_dep, cmocka]),
  suite: ['unit', 'stress'], timeout: 120)
test('api-threads-write-ring', executable('test_write_ring', 'test_write_ring.c',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 120)
test('api-threads-waits', executable('test_waits', 'test_waits.c',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 120)
test('api-threads-packing', executable('test_packing', 'test_packing.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-threads-send-rule', executable('test_send_rule', 'test_send_rule.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-threads-exit', executable('test_exit', 'test_exit.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-threads-wake', executable('test_wake', 'test_wake.c',
  link_args: '-Wl,--wrap=apus_shm_bell_ring,--wrap=apus_thread_is_real_time',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 120)
test('api-threads-cancel', executable('test_cancel', 'test_cancel.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
# A sanitizer has locked instructions of its own.
test('api-threads-bias', executable('test_bias', 'test_bias.c',
  c_args: get_option('b_sanitize') == 'none' ? [] : '-DAPUS_TEST_SANITIZED',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 240)
test('api-threads-large-write', executable('test_large_write', 'test_large_write.c',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 120)
test('api-threads-pollers', executable('test_pollers', 'test_pollers.c',
  dependencies: [apus_internal_dep, cmocka]), suite: ['unit', 'stress'], timeout: 120)
