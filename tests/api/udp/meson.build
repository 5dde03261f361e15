# SPDX-License-Identifier: Apache-2.0
test_udp = executable('test_udp', 'test_udp.c', dependencies: [apus_internal_dep, cmocka, threads])
foreach network : ['socket', 'io_uring', 'socket6', 'daemon']
  test('api-udp-' + network, test_udp, args: network, env: network == 'socket' ? as_user : {}, suite: 'unit', timeout: 120)
endforeach
foreach network : dpdk_dep.found() ? ['memif', 'memif6', 'af_xdp'] : []
  test('api-udp-' + network, test_udp, args: [network, libapus_dpdk], suite: 'unit', timeout: 120)
endforeach

test_feeds = executable('test_feeds', 'test_feeds.c', dependencies: [apus_internal_dep, cmocka, threads])
foreach transport : ['socket', 'io_uring'] + (dpdk_dep.found() ? ['af_packet', 'af_xdp'] : [])
  test('api-feeds-' + transport, test_feeds, args: transport.startswith('af_') ? [transport, libapus_dpdk] : transport,
    suite: 'unit', timeout: 180)
endforeach
