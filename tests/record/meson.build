# SPDX-License-Identifier: Apache-2.0
test('record_mcap', executable('test_mcap', 'test_mcap.c', dependencies: [mcap_dep, cmocka]),
  suite: 'unit')
test('record_raw', executable('test_raw', 'test_raw.c', dependencies: [apus_dep, cmocka]),
  suite: 'unit', timeout: 120)
test('record_history', find_program('test_history.py'), args: [apus], suite: 'unit', timeout: 180,
  depends: [executable('desk', 'desk.c', dependencies: apus_dep),
    shared_module('hung_disk', 'hung_disk.c', override_options: ['b_sanitize=none'])])
test('record_order', executable('test_order', 'test_order.c', '../../tools/record/sequencer.c',
  '../../tools/record/steady.c', include_directories: root, dependencies: cmocka), suite: 'unit')
with_store = {
  'objects': apus.extract_objects(store_sources, tap_sources, 'common/display.c', 'common/session.c', 'common/terminal.c'),
  'include_directories': root, 'dependencies': [store_deps, mcap_dep, idl_deps, jansson, apus_dep, cmocka],
  'link_with': [json_lib, words_lib]}
test('record_database', executable('test_database', 'test_database.c', kwargs: with_store),
  suite: ['unit', 'slow'], timeout: 400)
if have_idl
  test('record_intake', executable('test_intake', 'test_intake.c', kwargs: with_store,
    link_args: '-Wl,--wrap=apus_type_fetch'), suite: 'unit', timeout: 120)
endif
test('record_store_releases', find_program('test_store_releases.py'), args: [apus], suite: 'releases', timeout: 900)
test('record_old_store', find_program('test_old_store.py'), args: [apus], suite: ['releases', 'release'], timeout: 900)
# The commands, each test with a DDS domain of its own.
foreach name : ['bags', 'failover', 'observe', 'oracles', 'recording', 'resume', 'store', 'store_disk', 'store_model', 'store_peers',
    'store_doubts', 'store_places', 'store_remnants', 'store_types', 'store_unsent',
    'store_values', 'store_versions', 'store_writers']
  test('record_' + name, find_program('test_' + name + '.py'), args: [apus], suite: 'unit',
    timeout: 180)
endforeach
