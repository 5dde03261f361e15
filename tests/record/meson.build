# SPDX-License-Identifier: Apache-2.0
test('record_mcap', executable('test_mcap', 'test_mcap.c', dependencies: [mcap_dep, cmocka]),
  suite: 'unit')
test('record_raw', executable('test_raw', 'test_raw.c', dependencies: [apus_dep, cmocka]),
  suite: 'unit', timeout: 120)
test('record_order', executable('test_order', 'test_order.c', '../../toolkit/capture/sequencer.c',
  '../../tools/record/steady.c', include_directories: root, dependencies: cmocka), suite: 'unit')
# The commands, each test with a DDS domain of its own.
foreach name : ['bags', 'looking', 'observe', 'oracles', 'recording', 'replay', 'series']
  test('record_' + name, find_program('test_' + name + '.py'), args: [apus], suite: 'unit', timeout: 180)
endforeach
