# SPDX-License-Identifier: Apache-2.0
# Every public call with a NULL argument. The cases are generated, so that they include new calls.
null_cases = custom_target('null_cases', output: 'null_cases.inc', depfile: 'null_cases.d',
  command: [find_program('generate.py'), meson.project_source_root() / 'include/apus', '@OUTPUT@', '@DEPFILE@'])
test('api-null', executable('test_null', 'test_null.c', null_cases, dependencies: [apus_dep, cmocka, threads],
  include_directories: root), suite: 'unit', timeout: 240)
