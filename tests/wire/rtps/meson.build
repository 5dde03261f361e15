# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'build',
  'data',
  'info',
  'message',
  'run',
]
  test('wire-rtps-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach

# Every recording, submessage by submessage, against tshark.
dump_captures = executable('dump_captures', 'dump_captures.c', dependencies: apus_internal_dep)
test('wire_captures', find_program('check_captures.py'),
  args: [dump_captures, meson.project_source_root() / 'tests/captures'],
  suite: 'unit', timeout: 240)
