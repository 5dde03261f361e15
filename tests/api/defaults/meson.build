# SPDX-License-Identifier: Apache-2.0
# Programs that set nothing.
foreach name : ['shm_auto']
  test('api-defaults-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
endforeach
