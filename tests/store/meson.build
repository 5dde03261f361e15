# SPDX-License-Identifier: Apache-2.0
store_programs = [executable('desk', 'desk.c', dependencies: apus_dep),
  executable('commit_point', 'commit_point.c', dependencies: apus_dep),
  shared_module('hung_disk', 'hung_disk.c', override_options: ['b_sanitize=none']),
  shared_module('slow_clock', 'slow_clock.c', override_options: ['b_sanitize=none'])]
with_store = {
  'objects': apus.extract_objects(store_sources),
  'include_directories': root, 'dependencies': [store_deps, mcap_dep, idl_deps, jansson, apus_dep, cmocka],
  'link_with': toolkit_lib}
test('store_database', executable('test_database', 'test_database.c', kwargs: with_store),
  suite: ['unit', 'slow'], timeout: 400)
test('store_votes', executable('test_votes', 'test_votes.c', '../api/support/allocations.c',
  dependencies: [apus_internal_dep, cmocka], link_args: wrap), suite: 'unit')
if have_idl
  test('store_intake', executable('test_intake', 'test_intake.c', kwargs: with_store,
    link_args: '-Wl,--wrap=apus_type_fetch'), suite: 'unit', timeout: 120)
endif
test('store_releases', find_program('test_releases.py'), args: [apus], suite: 'releases', timeout: 900)
# The commands, each test with a DDS domain of its own.
store_extended = ['doubts', 'failover', 'late', 'model', 'peers', 'places', 'tombstones', 'types', 'unsent', 'writers']
store_later = ['extended'] + (get_option('b_sanitize') == 'none' ? [] : ['release'])
foreach name : ['confirmed', 'contract', 'disk', 'history', 'quiet', 'resume', 'store', 'values', 'versions'] + store_extended
  test('store_' + name, find_program('test_' + name + '.py'), args: [apus], depends: store_programs,
    suite: ['unit'] + (name in store_extended ? store_later : []), timeout: 180)
endforeach
