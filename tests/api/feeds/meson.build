# SPDX-License-Identifier: Apache-2.0
foreach name : ['streams', 'topic_groups', 'watch_instances', 'watch_lists']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 240)
endforeach
test('api-historical', executable('test_historical', 'test_historical.c', dependencies: [apus_internal_dep, cmocka]),
  args: apus, suite: 'unit', timeout: 240)
