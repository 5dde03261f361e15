# SPDX-License-Identifier: Apache-2.0
foreach name : ['events', 'queue_waits', 'beside_takes']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c', '../support/allocations.c',
    dependencies: [apus_internal_dep, cmocka, threads], link_args: wrap), env: as_user, suite: 'unit', timeout: 240)
endforeach
