# SPDX-License-Identifier: Apache-2.0
# Nothing fails silently: warnings, error sentences, limits and races.
foreach name : ['delivery', 'departure', 'limits', 'races', 'warnings']
  test('api-trust-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 120)
endforeach
