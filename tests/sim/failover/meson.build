# SPDX-License-Identifier: Apache-2.0
# The model of failover, with the objects of `apus store`.
failover_tools = apus.extract_objects(store_sources)
failover_types = []
if have_idl
  failover_types = custom_target('failover_types', input: 'order.idl', output: ['order.c', 'order.h'],
    command: [idlc, '-l', idlc_plugin, '-o', '@OUTDIR@', '@INPUT@'])
endif
sim_failover = executable('sim-failover', 'actors.c', 'faults.c', 'ledger.c', 'main.c', '../common.c', failover_types,
  objects: [failover_tools, sim.extract_objects(sim_kernel, sim_socket_users)],
  c_args: ['-Wno-unused-parameter', idl_args],
  dependencies: [store_deps, mcap_dep, idl_deps, jansson, apus_internal_dep], link_with: [toolkit_lib, ros_lib],
  link_args: sim_wraps + ['-Wl,-z,now', '-lm'])
# A returning writer fills a hole at only one of two stores.
test('sim-failover-filled-hole', sim_failover, args: '2858', suite: 'unit', timeout: 120)
# A writer stores its last orders and dies, unseen by a volatile reader.
test('sim-failover-unseen-writer', sim_failover, args: '1220', suite: 'unit', timeout: 120)
# A frozen store takes an old day from its queue, and then copies later days that have expired.
test('sim-failover-queued-day', sim_failover, args: '849', suite: 'unit', timeout: 120)
# A store brings the samples of a held writer, after more writers of their key than a sample names.
test('sim-failover-held-writer', sim_failover, args: '1441', suite: 'unit', timeout: 120)
# A last-value reader that was frozen gets an earlier day, whose writer has a wrong clock.
test('sim-failover-wrong-clock', sim_failover, args: '2014', suite: 'unit', timeout: 120)
# A lagging writer fills the damaged end of a day, which a feed has reported as missing.
test('sim-failover-refilled-end', sim_failover, args: '855418224', suite: 'unit', timeout: 120)
# The same for a day that retention must still remove before the next.
test('sim-failover-refilled-day', sim_failover, args: '6976', suite: 'unit', timeout: 120)
# A slow reader reaches an old answer in its feeds while it waits at a hole.
test('sim-failover-old-answer', sim_failover, args: '5553', suite: 'unit', timeout: 120)
# A KEEP_LAST reader thaws, and takes a dead writer's last sample after its successor's.
test('sim-failover-thawed-viewer', sim_failover, args: '1951', suite: 'unit', timeout: 120)
# A store sends a tombstone of a stream behind the rest of that stream.
test('sim-failover-stream-tombstone', sim_failover, args: '7233', suite: 'unit', timeout: 120)
# A day reaches the only store late, and a clock is wrong at a store's start.
test('sim-failover-late-day', sim_failover, args: '5551', suite: 'unit', timeout: 120)
test('sim-failover-clock-at-start', sim_failover, args: '7375', suite: 'unit', timeout: 120)
# A store asks another for a type, and that one is killed.
test('sim-failover-dead-type-source', sim_failover, args: '2652', suite: 'unit', timeout: 120)
# A store that cannot send gets a dispose of a new type.
test('sim-failover-unfetched-type', sim_failover, args: '10846', suite: 'unit', timeout: 120)
# A reader changes its request while a peer's table of endpoint records is full.
test('sim-failover-full-records', sim_failover, args: '597623265', suite: 'unit', timeout: 120)
# A reader thaws and matches a dead writer, whose end the stores see first.
test('sim-failover-dead-original', sim_failover, args: '5038', suite: 'unit', timeout: 120)
# KEEP_LAST: a copy lacks a value that the live writer has; a lagging store brings a replaced value; two stores hear
# two values in opposite orders; a reader passes a value that a copy lacks; a key has had more writers than a value names;
# the same with a wrong clock; a live writer fills a hole at only one store.
foreach seed : ['1222', '1366', '1429', '5302', '9655', '906', '1897']
  test('sim-failover-values-' + seed, sim_failover, args: seed, suite: 'unit', timeout: 120)
endforeach
test('sim-failover', sim_failover, args: sim_is_slow ? '301-330' : '1-30', suite: ['unit', 'slow'], timeout: 900)
test('sim-failover-confirmed', sim_failover, args: [sim_is_slow ? '1-10' : '1-30', '--confirmed'], suite: ['unit', 'slow'], timeout: 900)
# A confirmed reader needs a feed's first changes again: after a hole is filled, and after it alone has ended the match.
foreach seed : ['368', '815']
  test('sim-failover-confirmed-' + seed, sim_failover, args: [seed, '--confirmed'], suite: 'unit', timeout: 300)
endforeach
if not sim_is_slow
  test('sim-failover-confirmed-most', sim_failover, args: ['31-200', '--confirmed'], suite: ['unit', 'slow', 'extended', 'release'], timeout: 900)
  test('sim-failover-more', sim_failover, args: '31-100', suite: ['unit', 'slow', 'extended', 'release'], timeout: 900)
  test('sim-failover-most', sim_failover, args: '101-300', suite: ['unit', 'slow', 'extended', 'release'], timeout: 900)
endif
# A gateway writes its unconfirmed day again, after the later days.
test('sim-failover-rewritten-day', sim_failover, args: '597623124', suite: 'unit', timeout: 120)
# A last-value reader is told of a damaged value of a stream, and gets it when another store returns.
test('sim-failover-mended-value', sim_failover, args: '977114466', suite: 'unit', timeout: 120)
test('sim-failover-wrong-clock-at-start', sim_failover, args: '8800098', suite: 'unit', timeout: 120)
test('sim-failover-wrong-clock-at-first-start', sim_failover, args: '1001894734', suite: 'unit', timeout: 120)
# A reader has a value that no store has heard, and the next writer's clock is behind.
test('sim-failover-unheard-value', sim_failover, args: '748227412', suite: 'unit', timeout: 120)
# A gateway that was cut off brings its day after the next gateway's day has been confirmed.
test('sim-failover-overlapping-day', sim_failover, args: '394324705', suite: 'unit', timeout: 120)
# A store that has missed a gateway copies two of its days, which differ in their versions, in the wrong order.
test('sim-failover-copied-versions', sim_failover, args: '94', suite: 'unit', timeout: 120)
