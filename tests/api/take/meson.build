# SPDX-License-Identifier: Apache-2.0
foreach name : ['paths', 'loop', 'short_waits']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka, threads]), env: as_user, suite: 'unit', timeout: 240)
endforeach
