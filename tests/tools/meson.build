# SPDX-License-Identifier: Apache-2.0
test('tools_json', executable('test_json', 'test_json.c', link_with: toolkit_lib,
    dependencies: [zoo_dep, jansson, cmocka]), suite: 'unit')
foreach name : ['qos_words', 'text']
  test('tools_' + name, executable('test_' + name, 'test_' + name + '.c',
      include_directories: root, link_with: toolkit_lib, dependencies: [apus_dep, cmocka]),
    suite: 'unit')
endforeach
# The command as scripts see it, in a network namespace of its own; here to run under the sanitizers too.
test('tools_cli', find_program('test_cli.py'), args: [apus], suite: 'unit', timeout: 120)
# Many processes on one host; scripts/test --release runs it with 100.
test('tools_crowd', find_program('test_crowd.py'), args: [apus, '12'], suite: 'unit', timeout: 180)
test('tools_shm', find_program('test_shm.py'), args: [apus], suite: 'unit', timeout: 120)
test('tools_host', find_program('test_host.py'), args: [apus, meson.project_source_root() / 'scripts'],
  suite: 'unit', timeout: 120)
# Large samples, input as people write it, and what the commands say when something is lost.
test('tools_honest', find_program('../../scripts/lib/alone'), args: [files('test_honest.py'), apus, shape_main],
  suite: 'unit', timeout: 120)
test('tools_qos', find_program('../../scripts/lib/alone'), args: [files('test_qos.py'), apus], suite: 'unit', timeout: 120)
