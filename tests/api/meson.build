# SPDX-License-Identifier: Apache-2.0
# The public API on loopback, linked against the modules so that allocations can be counted.
wrap = []
foreach name : ['malloc', 'calloc', 'realloc', 'aligned_alloc', 'posix_memalign', 'strdup']
  wrap += '-Wl,--wrap=' + name
endforeach
test('api-allocations', executable('test_allocations', 'test_allocations.c', 'support/allocations.c',
  dependencies: [apus_internal_dep, cmocka], link_args: wrap), suite: 'unit', timeout: 120)
test('api-dormant', executable('test_dormant_api', 'test_dormant.c', 'support/allocations.c',
  dependencies: [apus_internal_dep, cmocka], link_args: wrap), suite: 'unit', timeout: 120,
  priority: 3, # first, so that it waits for no other test
  is_parallel: false) # a stranger that is discovered meanwhile would count as an allocation
test('api-entities', executable('test_entities', 'test_entities.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-wake', executable('test_wake', 'test_wake.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-groups', executable('test_groups', 'test_groups.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-access', executable('test_access', 'test_access.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-status', executable('test_status_api', 'test_status.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
# Values of generated types too, where there is a generator: those of the benchmarks.
values_sources = ['test_values.c', 'support/allocations.c']
values_args = []
if have_idl
  values_idl = configure_file(input: '../../bench/micro/bench_types.idl', output: 'value_types.idl',
    configuration: {'none': ''})
  values_sources += custom_target('value_types', input: values_idl,
    output: ['value_types.c', 'value_types.h'],
    command: [idlc, '-l', idlc_plugin, '-o', '@OUTDIR@', '@INPUT@'])
  values_args = ['-DHAVE_IDL']
endif
test('api-values', executable('test_values', values_sources, c_args: values_args,
  dependencies: [apus_internal_dep, cmocka], link_args: wrap), suite: 'unit', timeout: 120)
test('api-waitset', executable('test_waitset', 'test_waitset.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-filter-class', executable('test_filter_class', 'test_filter_class.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-local-filters', executable('test_local_filters', 'test_local_filters.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-clock', executable('test_clock', 'test_clock.c', dependencies: [apus_internal_dep, cmocka],
  link_args: '-Wl,--wrap=clock_gettime'), suite: 'unit', timeout: 120)
test('api-interrupted', executable('test_interrupted', 'test_interrupted.c',
  dependencies: [apus_internal_dep, cmocka], link_args: '-Wl,--wrap=clock_gettime'), suite: 'unit', timeout: 240)
test('api-stats-file', executable('test_stats_file', 'test_stats_file.c',
  dependencies: [apus_internal_dep, cmocka], link_args: '-Wl,--wrap=posix_fallocate64'), suite: 'unit', timeout: 120)
test('api-waitset-limits', executable('test_waitset_limits', 'test_waitset_limits.c',
  dependencies: [apus_internal_dep, cmocka, threads]), suite: 'unit', timeout: 120)
test('api-set-qos', executable('test_set_qos', 'test_set_qos.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-large', executable('test_large', 'test_large.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-loan', executable('test_loan', 'test_loan.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
test('api-routes', executable('test_routes', 'test_routes.c',
  dependencies: [apus_internal_dep, cmocka]), env: as_user, suite: 'unit', timeout: 240)
foreach name : ['express', 'fan_out', 'growth', 'keys', 'many_matches', 'newcomer', 'receive', 'resident', 'shm_log', 'shm_trouble', 'slices', 'subscriber_readers', 'take']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), env: as_user, suite: 'unit', timeout: 120)
endforeach
# A sanitizer calls the kernel on its own account.
if get_option('b_sanitize') == 'none'
  test('api-spin', executable('test_spin', 'test_spin.c', 'support/allocations.c',
    dependencies: [apus_internal_dep, cmocka, threads], link_args: wrap), suite: 'unit', timeout: 240)
endif

subdir('take')
subdir('queue')
subdir('write')
subdir('threads')
subdir('random')
subdir('qos')
subdir('feeds')
subdir('null')
subdir('udp')
