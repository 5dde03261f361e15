# SPDX-License-Identifier: Apache-2.0
# Every benchmark runs for a moment and gives complete JSON; nothing here judges a time.
smoke = find_program('smoke.py')
foreach program : micro_benches
  test('bench_' + program.name(), smoke, args: program, suite: 'bench', timeout: 120)
endforeach
# The page of scripts/bench.
if routes_programs.length() > 0
  test('bench_page', find_program('page.py'), args: [files('../../scripts/bench'), meson.project_build_root()],
    depends: routes_programs, suite: ['bench', 'release'], timeout: 240, is_parallel: false)
endif
