# SPDX-License-Identifier: Apache-2.0
zoo_lib = static_library('zoo', 'zoo.c', include_directories: root)
zoo_dep = declare_dependency(link_with: zoo_lib, include_directories: include_directories('.'),
  dependencies: apus_internal_dep)
foreach name : [
  'access',
  'cdr',
  'key',
  'key_path',
  'members',
  'type',
  'wstring',
]
  test('wire-cdr-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [zoo_dep, cmocka]), suite: 'unit')
endforeach
