# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'burst',
  'build',
  'data',
  'info',
  'message',
  'report',
]
  test('wire-rtps-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach

test('wire-rtps-dissector', find_program('check_dissector.py'), suite: 'unit', timeout: 120,
  args: executable('write_extensions', 'write_extensions.c', dependencies: apus_internal_dep))

# Every recording, submessage by submessage, against tshark.
dump_captures = executable('dump_captures', 'dump_captures.c', dependencies: apus_internal_dep)
# tshark takes the time. The sanitizers see the same recordings in the replay test and the fuzzers.
if get_option('b_sanitize') == 'none'
  test('wire_captures', find_program('check_captures.py'),
    args: [dump_captures, meson.project_source_root() / 'tests/captures'],
    suite: ['unit', 'slow', 'extended', 'release'], timeout: 240, priority: 1)
endif
