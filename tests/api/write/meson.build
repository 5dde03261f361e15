# SPDX-License-Identifier: Apache-2.0
foreach name : ['open_batch', 'batch_model', 'journal_order', 'twins']
  test('api-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit', timeout: 240)
endforeach
