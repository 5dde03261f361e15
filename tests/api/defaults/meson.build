# SPDX-License-Identifier: Apache-2.0
# Programs that set nothing.
foreach name : ['budget', 'bursts', 'channel', 'endings', 'growth', 'host', 'outage', 'shm_auto', 'stopped', 'value_arena']
  test('api-defaults-' + name, executable('test_' + name, 'test_' + name + '.c',
    '../support/allocations.c', dependencies: [apus_internal_dep, cmocka], link_args: wrap),
    env: name in ['bursts', 'growth'] ? {} : as_user, # mlockall() needs a privilege
    suite: 'unit', timeout: 240)
endforeach
test('api-defaults-pages', executable('test_pages', 'test_pages.c', dependencies: [apus_internal_dep, cmocka],
  link_args: ['-Wl,--wrap=memfd_create', '-Wl,--wrap=madvise']), env: as_user, suite: 'unit', timeout: 240)
test('api-defaults-refusals', executable('test_refusals', 'test_refusals.c', dependencies: [apus_internal_dep, cmocka],
  link_args: ['-Wl,--wrap=mremap']), env: as_user, suite: 'unit', timeout: 240)
test('api-defaults-control-loop', executable('test_control_loop', 'test_control_loop.c',
  dependencies: [apus_internal_dep, cmocka], link_args: ['-Wl,--wrap=mmap64', '-Wl,--wrap=munmap']),
  env: as_user, suite: 'unit', timeout: 240)
test('api-defaults-msg-versions', executable('test_msg_versions', 'test_msg_versions.c',
  dependencies: [apus_internal_dep, cmocka]), env: as_user, suite: 'unit', timeout: 240)
