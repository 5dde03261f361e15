# SPDX-License-Identifier: Apache-2.0
# One folder a module. unit tests: tests/<folder>/test_<file>.c, one cmocka program each.
# A test that takes more than 5 s of CPU time also names the suite 'slow', as in suite: ['unit', 'slow'].
# scripts/test leaves that suite out of --quick and of the aarch64 build. The suite 'extended' needs --all,
# and the suite 'release' needs --release.
if not get_option('tests')
  subdir_done()
endif
cmocka = dependency('cmocka', required: false)
if not cmocka.found()
  message('no tests: cmocka is missing (scripts/setup installs it)')
  subdir_done()
endif
# Optimising a test's own code takes longer than running it. A test that computes a lot adds c_args: '-O2'.
cmocka = declare_dependency(dependencies: cmocka, compile_args: ['-O0', '-U_FORTIFY_SOURCE'])
# For `env`: scripts/lib/alone runs the test as an ordinary user with ulimit -n 1024.
as_user = {'TEST_AS_USER': '1'}
subdir('base')
subdir('bench')
subdir('wire')
subdir('shm')
subdir('dataplane')
subdir('control')
subdir('model')
subdir('explore')
subdir('tools')
subdir('record')
subdir('idlc')
subdir('api/contracts')
unchecked_dep = apus_internal_dep
apus_internal_dep = contracts_dep
subdir('api')
subdir('api/defaults')
subdir('api/trust')
apus_internal_dep = unchecked_dep
subdir('store')
subdir('cpp')
subdir('python')
subdir('rules')
subdir('compat')
subdir('packaging')
subdir('fuzz')
subdir('sim')
subdir('stress')
subdir('interop')
subdir('ros')
