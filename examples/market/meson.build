# SPDX-License-Identifier: Apache-2.0
# The programs of scripts/demo.
market_cyclone = dependency('CycloneDDS', required: false)
if not have_idl or not market_cyclone.found()
  subdir_done()
endif
market_programs = []
foreach name : ['feed', 'subscriber']
  market_programs += executable(name, name + '.c', apus_idl.process('quote.idl'),
    dependencies: [apus_dep, meson.get_compiler('c').find_library('m')],
    build_by_default: get_option('tests'))
endforeach
market_cyclone_idl = generator(idlc, output: ['@BASENAME@.h', '@BASENAME@.c'],
  arguments: ['-o', '@BUILD_DIR@', '@INPUT@'])
market_programs += executable('cyclone', 'cyclone.c', market_cyclone_idl.process('quote.idl'),
  dependencies: market_cyclone, build_by_default: get_option('tests'))
market_programs += executable('failover', '../../bench/failover/failover.c', '../../bench/common/common.c',
  '../../bench/common/apus.c', include_directories: root, dependencies: apus_dep,
  build_by_default: get_option('tests'))
if dpdk_dep.found()
  market_programs += libapus_dpdk
endif
alias_target('market', market_programs)

if get_option('tests')
  test('demo', find_program('../../tests/bench/demo.py'), depends: market_programs,
    args: [meson.project_build_root(), dpdk_dep.found().to_string('with-dpdk', 'without-dpdk')], suite: 'bench',
    is_parallel: false, timeout: 150)
endif
