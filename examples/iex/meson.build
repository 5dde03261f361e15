# SPDX-License-Identifier: Apache-2.0
# The feed handler. `examples/run iex` builds it against an installed Apus.
libpcap = dependency('libpcap', required: false)
if not have_idl or not libpcap.found()
  subdir_done()
endif
iex_programs = []
foreach name, parts : {'exchange': ['capture.c'],
                       'handler': ['books.c', 'deep.c', 'lines.c', apus_idl.process('iex.idl')],
                       'strategy': [apus_idl.process('iex.idl')]}
  iex_programs += executable(name, name + '.c', parts, dependencies: [apus_dep] + (name == 'exchange' ? [libpcap] : []))
endforeach
test('example-iex', find_program('../../tests/examples/test_iex.py'), args: iex_programs, suite: 'unit', timeout: 120)
