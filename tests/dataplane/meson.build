# SPDX-License-Identifier: Apache-2.0
wire_pair = static_library('wire_pair', 'wire_pair.c', dependencies: apus_internal_dep.partial_dependency(
  compile_args: true, includes: true))

foreach name : ['gro', 'plugin', 'ports', 'keytable', 'predicate', 'predicate_forms', 'realtime', 'relay',
                'sqpoll', 'transport', 'transport_open', 'transport_v6']
  test('dataplane-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach

foreach name : ['answer', 'batch', 'coherent_writer', 'demote', 'dormant', 'gap_kinds', 'express',
                'multicast_writer', 'proof', 'run', 'shm_hostile', 'shm_match', 'sink', 'worker',
                'writer_filter']
  test('dataplane-' + name, executable('test_' + name, 'test_' + name + '.c', link_with: wire_pair,
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach

# With a clock of its own: see there.
test('dataplane-blocking', executable('test_blocking', 'test_blocking.c', link_with: wire_pair,
  link_args: ['-Wl,--wrap=clock_gettime', '-Wl,--wrap=nanosleep'],
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-stream', executable('test_stream', 'test_stream.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

foreach name : ['alike', 'cache', 'window', 'status', 'status_model', 'instance', 'history', 'history_model', 'history_order', 'admit']
  test('dataplane-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach

test('dataplane-joins', executable('test_joins', 'test_joins.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-frag', executable('test_frag', 'test_frag.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-sets', executable('test_sets', 'test_sets.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-pair-model', executable('test_pair_model', 'test_pair_model.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 300)

test('dataplane-forged', executable('test_forged', 'test_forged.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-lifespan', executable('test_lifespan', 'test_lifespan.c', link_with: wire_pair,
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')

test('dataplane-derive_model', executable('test_derive_model', 'test_derive_model.c', 'fan.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)

test('dataplane-many_filters', executable('test_many_filters', 'test_many_filters.c', 'fan.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)

test('dataplane-best_effort_filters', executable('test_best_effort_filters', 'test_best_effort_filters.c', 'fan.c',
  dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
