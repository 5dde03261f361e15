# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'record_filters',
  'record_participants',
  'records',
]
  test('wire-discovery-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
# Our own records in the eyes of tshark.
test('wire_records_tshark', find_program('check_records.py'),
  args: [executable('write_records', 'write_records.c', dependencies: apus_internal_dep)],
  suite: 'unit')
test('wire_record_captures', executable('test_record_captures', 'test_record_captures.c',
    dependencies: [apus_internal_dep, cmocka, jansson]),
  args: [meson.project_source_root() / 'tests' / 'captures'], suite: 'unit')
