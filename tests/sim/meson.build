# SPDX-License-Identifier: Apache-2.0
# The simulator; see docs/internals/simulator.md. ThreadSanitizer cannot follow its coroutines.
if get_option('b_sanitize').contains('thread')
  subdir_done()
endif
sim_args = ['-O2', '-Wno-unused-parameter'] # the wrappers keep the signatures of the C library
sim_security = []
if have_security
  sim_security = declare_dependency(compile_args: '-DHAVE_SECURITY', link_with: [security_rig, security_lib],
    dependencies: security_deps, link_args: ['-Wl,--wrap=dlopen', '-Wl,--wrap=dlsym'])
endif
sim_scenes = declare_dependency(dependencies: [sim_security, apus_internal_dep],
  link_args: ['-Wl,--wrap=apus_dp_writer_create', '-Wl,--wrap=apus_dp_writer_adopt', '-Wl,--wrap=apus_dp_reader_adopt',
    '-Wl,--wrap=apus_dp_reader_heartbeat'],
  link_whole: static_library('sim_scenes',
    'checks/checks.c', 'checks/cost.c', 'checks/deadlines.c', 'checks/progress.c', 'checks/promises.c', 'checks/report.c',
    'checks/safety.c', 'checks/share.c', 'common.c', 'draw.c', 'draw_network.c', 'first_seq.c', 'ledger.c', 'links.c',
    'judge.c', 'main.c', 'matches.c', 'node.c', 'play.c', 'sample.c', 'scene.c', 'security/keystore.c',
    include_directories: root, c_args: sim_args, dependencies: sim_security))

sim_wraps = []
foreach name : [
  '__pthread_register_cancel', '__pthread_unregister_cancel', 'apus_biased_locks_enable', 'apus_lock_wait',
  'apus_quick_clock_sync',
  'bind', 'clock_gettime', 'clock_nanosleep', 'close', 'connect', 'epoll_create1', 'epoll_ctl', 'epoll_wait',
  'eventfd', 'eventfd_read', 'eventfd_write', 'fcntl64', 'freeifaddrs', 'getaddrinfo', 'getifaddrs', 'getpid',
  'getrandom', 'getsockname', 'getsockopt', 'if_nametoindex', 'ioctl', 'key_create', 'nanosleep', 'poll',
  'ppoll', 'prctl',
  'pthread_cond_broadcast', 'pthread_cond_clockwait', 'pthread_cond_signal', 'pthread_cond_timedwait',
  'pthread_cond_wait', 'pthread_create', 'pthread_detach', 'pthread_getcpuclockid', 'pthread_join',
  'pthread_mutex_lock', 'pthread_mutex_trylock', 'pthread_mutex_unlock', 'pthread_self',
  'pthread_setaffinity_np', 'pthread_setname_np', 'pthread_setschedparam', 'pthread_timedjoin_np', 'read',
  'recv', 'recvfrom', 'recvmmsg', 'recvmsg', 'sched_yield', 'sem_clockwait', 'sem_post', 'sem_wait',
  'sendmmsg', 'sendmsg', 'sendto', 'setsockopt', 'socket', 'syscall', 'timerfd_create', 'timerfd_settime',
  'usleep', 'write',
]
  sim_wraps += '-Wl,--wrap=' + name
endforeach
# The users of udp/calls.h make their system calls inline. These copies replace them in the archive.
sim_socket_users = files('../../dataplane/io/udp/send.c',
  '../../dataplane/io/udp/socket.c')
sim_kernel = files('kernel/files.c', 'kernel/nat.c', 'kernel/network.c', 'kernel/queue.c', 'kernel/sched.c',
  'kernel/sockets.c', 'kernel/tcp.c', 'kernel/threads.c')
sim = executable('sim', 'security/cipher.c', 'packets.c', 'security/unseal.c', 'world_virtual.c', sim_socket_users,
  'vendor.c', sim_kernel,
  c_args: sim_args + '-DAPUS_DP_NO_INLINE_CALLS', dependencies: sim_scenes,
  link_args: sim_wraps + ['-Wl,--wrap=apus_wire_participant_decode', '-Wl,--wrap=apus_wire_participant_encode',
    '-Wl,-z,now', '-lm'])
sim_shm = executable('sim-shm', 'world_real.c', c_args: sim_args, dependencies: sim_scenes)

sim_is_slow = get_option('b_sanitize') != 'none'
test('sim-itself', find_program('test_sim.py'), args: sim, suite: 'unit', timeout: 300)
test('sim-shm', sim_shm, args: ['--seed', '1-20'], suite: ['stress', 'crash'], timeout: 600)
if not sim_is_slow
  test('sim-shm-more', sim_shm, args: ['--seed', '21-100'], suite: ['stress', 'extended', 'release'], timeout: 600)
endif
# A sanitizer makes a run ten times slower and changes no figure, so its runs check only safety.
sim_files = {'scenes': 'scenes.txt', 'sender': 'sender.txt', 'reader': 'reader.txt', 'paths': 'paths.txt',
  'known': 'known.txt'} + (have_security ? {'secure-scenes': 'security/scenes.txt'} : {})
foreach name, path : sim_files
  if sim_is_slow
    test('sim-' + name, sim, args: ['--safety', '--cpu=480', '--file', files(path)] + (name in ['sender', 'paths'] ? ['*/[a-e]*'] : []),
      suite: 'unit', timeout: 600)
    test('sim-' + name + '-fresh', sim, args: ['--safety', '--cpu=480', '--file', files(path), '--fresh'],
      suite: ['unit', 'slow', 'extended', 'release'], timeout: 1800)
  else
    test('sim-' + name, sim, args: ['--file', files(path), '--runs=3'], timeout: 600,
      suite: ['unit'] + (name == 'known' ? [] : ['slow', 'extended']))
    test('sim-' + name + '-fresh', sim, args: ['--file', files(path), '--runs=15', '--fresh'],
      suite: ['unit', 'slow', 'extended', 'release'], timeout: 1800)
  endif
endforeach
# A seed takes about 20 ms.
foreach seeds : sim_is_slow ? ['3001-3200'] : ['1-200', '201-600', '601-1400']
  test('sim-seeds-' + seeds, sim, args: ['--seed', seeds, sim_is_slow ? '--safety' : '--runs=1'], timeout: 900,
    suite: ['unit', 'slow'] + {'1-200': [], '601-1400': ['extended', 'release']}.get(seeds, ['extended']))
endforeach
test('sim-queues', sim, args: ['--queues', '--safety', '--seed', sim_is_slow ? '3001-3060' : '1-200'], timeout: 900,
  suite: ['unit', 'slow'])
test('sim-shm-queues', sim_shm, args: ['--queues', '--seed', '1-10'], suite: ['stress', 'crash'], timeout: 600)
subdir('failover')
