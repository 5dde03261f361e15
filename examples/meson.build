# SPDX-License-Identifier: Apache-2.0
# Worked examples: built against libapus as an application is, and run as tests on loopback.
foreach name : ['sum_filter']
  test('example-' + name, executable(name, name + '.c', dependencies: apus_dep), suite: 'unit', timeout: 60)
endforeach
# tests/rules/examples.sh runs these. Here the compilers and the linters see them.
foreach name : ['memif', 'pinned_loop', 'publisher', 'subscriber']
  executable('example_' + name, name + '.c', dependencies: apus_dep)
endforeach
subdir('iex')
subdir('orders')
