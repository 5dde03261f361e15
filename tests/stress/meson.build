# SPDX-License-Identifier: Apache-2.0
test('snapshot', executable('test_snapshot', 'test_snapshot.c', dependencies: [apus_internal_dep, cmocka]),
  env: as_user, suite: 'stress', timeout: 120)
test('adopt', executable('test_adopt', 'test_adopt.c', '../dataplane/support/wire_pair.c',
  dependencies: [apus_internal_dep, cmocka]), env: as_user, suite: 'stress', timeout: 120)

# The suite 'crash' also runs under ASan. TSan sees no race between processes, and allows no thread after fork().
if get_option('b_sanitize') != 'thread'
  test('shm', executable('test_shm_crash', 'test_shm.c', 'pool.c', dependencies: [apus_internal_dep, cmocka]),
    env: as_user, suite: ['stress', 'crash'], timeout: 300)
  test('shm-points', executable('test_shm_points',
    ['test_shm_points.c', 'pool.c', '../../shm/log.c', '../../shm/tickets.c', '../../shm/link.c'],
    c_args: '-DAPUS_SHM_POINTS', dependencies: [apus_internal_dep, cmocka]),
    env: as_user, suite: ['stress', 'crash'], timeout: 300)
  test('shm-deaths', executable('test_shm_deaths',
    ['test_shm_deaths.c', '../../shm/log.c', '../../shm/tickets.c', '../../shm/link.c', '../../shm/segment.c',
     '../../dataplane/reader/shm/drain.c', '../../dataplane/writer/shm.c', '../../dataplane/reader/slot.c',
     '../../dataplane/reader/take/logs.c', '../../dataplane/reader/shm/ready.c',
     '../../dataplane/api/writer.c', '../../dataplane/writer/write.c',
     '../../dataplane/core/shm_in.c', '../../dataplane/reader/shm/parked.c', '../../shm/area.c',
     '../../control/participant/shm/shm.c', '../../control/participant/shm/link.c'],
    c_args: '-DAPUS_SHM_POINTS', dependencies: [apus_internal_dep, cmocka]),
    env: as_user, suite: ['stress', 'crash'], timeout: 300)
endif

# Through the public API, on loopback.
foreach name : ['filter_swap', 'local_index', 'turn', 'sleep', 'growth', 'many', 'waiters']
  test(name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka, threads]), env: as_user, suite: 'stress', timeout: 300,
    priority: name == 'turn' ? 1 : 0) # the longest begins first
endforeach
