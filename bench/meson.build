# SPDX-License-Identifier: Apache-2.0
# Benchmarks: micro/<module>_bench.c over a C shim of Google Benchmark, the other folders programs of their own.
micro_benches = []   # these two for tests/bench
routes_programs = []
if get_option('bench').disabled()
  subdir_done() # nothing is built, and no other implementation looked for
endif

gbench = dependency('benchmark', required: get_option('bench'))
commit_h = vcs_tag(command: ['git', 'rev-parse', '--short=12', 'HEAD'], fallback: 'unknown',
  input: 'common/commit.h.in', output: 'commit.h')

if gbench.found()
  urcu = dependency('liburcu-qsbr', required: false)
  bench_shim = static_library('bench_shim', 'shim/bench_shim.cc', include_directories: root,
    dependencies: gbench)
  bench_micro = static_library('bench_micro', 'micro/context.c', commit_h,
    include_directories: root)
  bench_dep = declare_dependency(link_with: [bench_micro, bench_shim],
    dependencies: [gbench, apus_internal_dep])
  bench_args = ['-DAPUS_CAPTURES="' + meson.project_source_root() / 'tests/captures"']
  bench_deps = {'ip': [ip_dep]}
  bench_extra = {
    'cdr': files('../tests/wire/cdr/zoo.c'),
    'filter': files('../tests/dataplane/support/fan.c'),
    'snapshot': files('../tests/dataplane/support/wire_pair.c'),
    'stream': files('../tests/dataplane/support/wire_pair.c'),
  }
  foreach name : ['admit', 'base', 'cdr', 'filter', 'graph', 'history', 'ip', 'snapshot', 'stream', 'wire']
    yardstick = name == 'snapshot' and urcu.found()
    micro_benches += executable(name + '_bench', 'micro' / name + '_bench.c',
      bench_extra.get(name, []),
      c_args: bench_args + (yardstick ? ['-DBENCH_URCU'] : []),
      dependencies: [bench_dep] + bench_deps.get(name, []) + (yardstick ? [urcu] : []))
  endforeach
  # Beside Cyclone's serialiser, over types of one IDL file.
  ddsc = cc.find_library('ddsc', required: false)
  if have_idl and ddsc.found() and idl_version.startswith('0.10.')
    bench_idl = {}
    foreach side, back_end : {'apus': idlc_plugin, 'cyc': 'c'}
      copied = configure_file(input: 'micro/bench_types.idl', output: 'bench_types_' + side + '.idl',
        configuration: {'none': ''})
      bench_idl += {side: custom_target('bench_types_' + side, input: copied,
        output: ['bench_types_' + side + '.c', 'bench_types_' + side + '.h'],
        command: [idlc, '-l', back_end, '-o', '@OUTDIR@', '@INPUT@'])}
    endforeach
    bench_subjects = static_library('bench_subjects', 'micro/types_subjects.c', 'micro/types_straight.c',
      bench_idl['apus'], include_directories: root,
      link_with: static_library('bench_types_cyc', bench_idl['cyc'], c_args: ['-w'],
        dependencies: ddsc), dependencies: [apus_dep, ddsc])
    micro_benches += executable('types_bench', 'micro/types_bench.c', bench_idl['apus'][1],
      link_with: bench_subjects, dependencies: [bench_dep, ddsc])
    # Not of Google Benchmark: it takes turns.
    types_ratio = executable('types_ratio', 'micro/types_ratio.c', bench_idl['apus'][1],
      link_with: bench_subjects, dependencies: [apus_internal_dep, ddsc])
    test('bench_types_ratio', types_ratio, args: '3', suite: 'bench', timeout: 60)
  endif
endif

if have_idl
  test('bench_codec_ratio', executable('codec_ratio', 'micro/codec_ratio.c', apus_idl.process('micro/codec_book.idl'),
    include_directories: root, dependencies: apus_dep), args: '1', suite: 'bench')
  test('bench_cpp_ratio', executable('cpp_ratio', 'micro/cpp_ratio.cc', apus_cpp.process('micro/codec_book.idl'),
    dependencies: apus_dep), args: '1', suite: 'bench', timeout: 120)
endif

# The public API only; what plain sockets do stands beside it in the same run.
e2e_lib = static_library('bench_e2e', 'common/common.c', 'common/apus.c', '../toolkit/common/histogram.c',
  include_directories: root,
  dependencies: [apus_dep, cc.find_library('m', required: false)])

# Other implementations, where they are installed.
bench_cyclone = dependency('CycloneDDS', required: get_option('peers'))
bench_idlc = find_program(idl_programs, required: get_option('peers'))
if bench_cyclone.found() and bench_idlc.found()
  bench_peer_idl = custom_target('bench-peer-idl', input: 'peers/bench_peer.idl',
    output: ['bench_peer.c', 'bench_peer.h'], command: [bench_idlc, '-o', '@OUTDIR@', '@INPUT@'])
endif

# One implementation on one of its routes, a program each: what starts, and what memory it takes, is its own.
routes_files = files('routes/routes.c', 'routes/gateway.c', 'routes/latency.c', 'routes/stream.c',
  'routes/start.c')
routes_kinds = {
  'apus': [['peers/apus.c', have_idl ? apus_idl.process('peers/bench_peer.idl') : []], [],
           have_idl ? ['-DBENCH_IDL'] : []],
  'eventfd': [['peers/eventfd.c'], [], []],
  'raw': [['peers/raw.c'], [], []],
  'socket': [['peers/socket.c'], [], []],
}
if dpdk_dep.found()
  bare_port = files('peers/bare_port.c', '../dataplane/io/dpdk/kernel/fanout.c')
  routes_kinds += {'frames': [['peers/frames.c', bare_port], [dpdk_internal_dep], []]}
  executable('external_buffers', 'external_buffers/external_buffers.c', link_with: e2e_lib,
    dependencies: [apus_dep, threads, dpdk_dep.as_system()],
    include_directories: root)
endif
if bench_cyclone.found() and bench_idlc.found()
  routes_kinds += {'cyclone': [['peers/cyclone.c', bench_peer_idl], [bench_cyclone], ['-w']]}
endif
if fastdds.found()
  routes_kinds += {'fastdds': [['peers/fastdds.cc'], [fastdds], []]}
endif
# No pkg-config file, and headers in a folder of its version.
bench_iceoryx = dependency('iceoryx_posh', method: 'cmake', modules: 'iceoryx_posh::iceoryx_posh',
  required: false)
if bench_iceoryx.found()
  routes_kinds += {'iceoryx': [['peers/iceoryx.cc'], [bench_iceoryx.as_system()], []]}
endif
# Aeron has no pkg-config file.
aeron_prefix = get_option('aeron_prefix')
if not get_option('peers').disabled() and import('fs').is_file(aeron_prefix / 'include/aeronmd/aeronmd.h')
  bench_aeron = declare_dependency(
    compile_args: ['-isystem' + aeron_prefix / 'include/aeron', '-isystem' + aeron_prefix / 'include/aeronmd'],
    dependencies: [cc.find_library('aeron', dirs: aeron_prefix / 'lib'),
                   cc.find_library('aeron_driver', dirs: aeron_prefix / 'lib')])
  routes_kinds += {'aeron': [['peers/aeron.c'], [bench_aeron], []]}
endif
foreach name, parts : routes_kinds
  routes_programs += executable('routes_' + name, routes_files, parts[0], link_with: e2e_lib,
    c_args: ['-DROUTES_PEER=peer_' + name] + parts[2], dependencies: [apus_dep, threads] + parts[1],
    include_directories: root)
endforeach

# A desk's feed: a program for each carrier.
desk_carriers = {'hand': [['desk/hand.c', 'desk/flat.c'], []]}
if have_idl
  desk_carriers += {'apus': [['desk/apus.c', 'desk/flat.c', apus_idl.process('desk/types.idl')], []]}
endif
if 'aeron' in routes_kinds
  desk_carriers += {'aeron': [['desk/aeron.c', 'desk/flat.c'], [bench_aeron]]}
endif
if 'cyclone' in routes_kinds
  # Under another name, so that no program of this folder takes its header for that of Apus's compiler.
  desk_idl = configure_file(input: 'desk/types.idl', output: 'desk_peer.idl', copy: true)
  desk_carriers += {'cyclone': [['desk/cyclone.c', custom_target('desk-peer-idl', input: desk_idl,
    output: ['desk_peer.c', 'desk_peer.h'], command: [bench_idlc, '-o', '@OUTDIR@', '@INPUT@'])], [bench_cyclone]]}
endif
if 'fastdds' in routes_kinds
  desk_carriers += {'fastdds': [['desk/fastdds.cc'], [fastdds]]}
endif
if dpdk_dep.found()
  desk_carriers += {'frames': [['desk/frames.c', 'desk/flat.c', bare_port], [dpdk_internal_dep]]}
endif
foreach name, parts : desk_carriers
  desk = executable('routes_desk_' + name, 'desk/desk.c', parts[0], link_with: e2e_lib, include_directories: root,
    dependencies: [apus_dep, cc.find_library('m', required: false)] + parts[1])
  routes_programs += name == 'frames' ? [desk, libapus_dpdk] : desk
  desk_routes = {'shm': ['--route', 'shm'], 'udp': ['--route', 'udp'], 'flood': ['--route', 'udp', '--flood']}
  if name == 'frames'
    desk_routes = {'memif': ['--route', 'port', '--set', 'dpdk.port=net_memif0,role=server|net_memif0,role=client']}
  endif
  foreach route, words : name in ['aeron', 'cyclone', 'fastdds'] ? {} : desk_routes
    test('bench_desk_@0@_@1@'.format(name, route), find_program('../scripts/lib/alone'), suite: 'bench', timeout: 90,
      args: [desk, words, '--type', 'book', '--topics', '16', '--burst', '8', '--ms', '10'])
  endforeach
endforeach
# Tick to trade over memif: a program for each carrier.
tick_carriers = {}
if have_idl and dpdk_dep.found()
  tick_carriers = {'apus': [[], []], 'frames': routes_kinds['frames']}
endif
foreach name, parts : tick_carriers
  tick = executable('routes_tick_' + name, 'tick/tick.c', 'tick' / name + '.c', parts[0], '../examples/iex/books.c',
    '../examples/iex/deep.c', apus_idl.process('../examples/iex/iex.idl'), link_with: e2e_lib,
    include_directories: root, dependencies: [apus_dep] + parts[1])
  test('bench_tick_' + name, find_program('../scripts/lib/alone'), args: [tick, '--ms', '10'], depends: libapus_dpdk,
    suite: 'bench', is_parallel: false, timeout: 90)
endforeach
routes_programs += executable('empty_poll', 'micro/empty_poll.c', dependencies: apus_dep)
routes_programs += executable('delay_line', 'routes/delay_line.c', link_with: e2e_lib, include_directories: root)

# Discovery in bulk: a program each, so that memory is what one implementation takes.
executable('discovery_apus', 'discovery/apus.c', dependencies: apus_dep,
  include_directories: root)
# A camera beside a 1 kHz topic.
if have_idl
  executable('routes_camera_apus', 'camera/camera.c', 'camera/apus.c', apus_idl.process('camera/frame.idl'),
    dependencies: [apus_dep, threads])
endif
if bench_cyclone.found() and bench_idlc.found()
  bench_cyclone_idl = generator(bench_idlc, output: ['@BASENAME@.c', '@BASENAME@.h'],
    arguments: ['-o', '@BUILD_DIR@', '@INPUT@'])
  executable('routes_camera_cyclone', 'camera/camera.c', 'camera/cyclone.c',
    bench_cyclone_idl.process('camera/frame.idl'), c_args: '-Wno-unused-parameter',
    dependencies: [bench_cyclone, threads])
endif

executable('discovery_robot_apus', 'discovery/robot_apus.c', dependencies: apus_dep)
if bench_cyclone.found() and bench_idlc.found()
  executable('discovery_robot_cyclone', 'discovery/robot_cyclone.c', bench_peer_idl,
    c_args: '-Wno-unused-parameter', dependencies: bench_cyclone)
  executable('discovery_cyclone', 'discovery/cyclone.c', bench_peer_idl,
    c_args: '-Wno-unused-parameter', dependencies: bench_cyclone,
    include_directories: root)
endif
if fastdds.found()
  executable('discovery_fastdds', 'discovery/fastdds.cc',
    dependencies: [fastdds],
    include_directories: root)
endif

if have_idl
  python_reference = executable('python_reference', 'python/feed_side.c', apus_idl.process('python/feed.idl'),
    dependencies: apus_dep)
endif

# What is declared costs so much memory; docs/reference/limits.md quotes it.
executable('footprint', 'footprint/footprint.c', '../tests/dataplane/support/wire_pair.c', dependencies: apus_internal_dep)

# Content filters in one process.
filters_objects = ['filters/filters.c', 'filters/apus.c']
filters_deps = [apus_dep, threads]
filters_args = []
if bench_cyclone.found() and bench_idlc.found()
  filters_idl = custom_target('filters-idl', input: configure_file(configuration: {'none': ''},
    input: '../tests/interop/peers/shape.idl', output: 'filters_shape.idl'),
    output: ['filters_shape.c', 'filters_shape.h'], command: [bench_idlc, '-o', '@OUTDIR@', '@INPUT@'])
  filters_objects += ['filters/cyclone.c', filters_idl]
  filters_deps += bench_cyclone
  filters_args += ['-DBENCH_CYCLONE', '-Wno-unused-parameter']
endif
if fastdds.found()
  filters_objects += ['filters/fastdds.cc', '../tests/interop/peers/shape_fastdds.cc']
  filters_deps += [fastdds]
  filters_args += '-DBENCH_FASTDDS'
endif
executable('filters', filters_objects, link_with: e2e_lib,
  include_directories: [root, include_directories('../tests/interop/peers')], c_args: filters_args,
  cpp_args: '-Wno-unused-parameter', dependencies: filters_deps,
  link_language: fastdds.found() ? 'cpp' : 'c')
watch_lists = executable('watch_lists', 'filters/watch_lists.c', link_with: e2e_lib, include_directories: root,
  dependencies: apus_dep)
test('bench_watch_lists', watch_lists, args: ['1'], suite: 'bench', timeout: 120)

# Instructions for one sample, counted by callgrind (scripts/bench --only instructions).
if have_idl
  routes_programs += executable('instructions', 'instructions/instructions.c', 'instructions/typed.cc',
    'instructions/fixed_clock.c', apus_idl.process('instructions/types.idl'), link_with: e2e_lib, include_directories: root,
    cpp_args: get_option('optimization') == '2' ? '-O2' : [], # scripts/test compiles other C++ with -O0
    dependencies: apus_dep)
  cache_size = executable('cache_size', 'instructions/cache_size.c',
    apus_idl.process('instructions/types.idl'), link_with: e2e_lib, include_directories: root,
    dependencies: apus_dep)
  stalls = executable('stalls', 'stalls/stalls.c', apus_idl.process('instructions/types.idl'),
    link_with: e2e_lib, include_directories: root, dependencies: [apus_dep, dependency('threads')])
  foreach name, words : {'readers': ['selective'], 'topics': ['active', 'shm', 'waitset']}
    test('bench_scale_' + name, executable('scale_' + name, 'scale' / name + '.c',
      apus_idl.process('instructions/types.idl'), link_with: e2e_lib, include_directories: root,
      dependencies: [apus_dep, threads]), args: ['1'] + words + ['1', '4'], suite: 'bench', timeout: 90)
  endforeach
  test('bench_scale_entities', executable('scale_entities', 'scale/entities.c',
    apus_idl.process('instructions/types.idl'), link_with: e2e_lib, include_directories: root,
    dependencies: [apus_dep, threads]), args: ['writers', 'local', '100'], suite: 'bench', timeout: 90)
  routes_programs += executable('wire_cost', 'wire/cost.c', apus_idl.process('wire/cost.idl'),
    link_with: e2e_lib, include_directories: root, dependencies: [apus_dep, threads])
  test('bench_runs', executable('wire_runs', 'wire/runs.c', link_with: e2e_lib, include_directories: root,
    dependencies: apus_dep), args: '1', suite: 'bench', timeout: 90)
  test('bench_failover', executable('failover', 'failover/failover.c', link_with: e2e_lib, include_directories: root,
    dependencies: apus_dep), args: ['udp', 'kill', 'stream'], suite: 'bench')
  executable('store_desk', 'store/desk.c', apus_idl.process('store/order.idl'), dependencies: apus_dep)
  test('bench_stalls', stalls, args: ['shm', '2000', '1'], suite: 'bench')
  test('bench_cache_size', cache_size, args: ['shm', '50'], suite: 'bench')
endif
