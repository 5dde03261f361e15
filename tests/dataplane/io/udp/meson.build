# SPDX-License-Identifier: Apache-2.0
foreach name : [
  'gro',
  'ports',
  'sqpoll',
  'transport',
  'transport_open',
  'transport_v6',
]
  test('dataplane-io-udp-' + name, executable('test_' + name, 'test_' + name + '.c',
    dependencies: [apus_internal_dep, cmocka]), suite: 'unit')
endforeach
if liburing.found()
  uring_wraps = []
  foreach name : ['get_probe_ring', 'queue_init_params', 'submit', 'submit_and_get_events']
    uring_wraps += '-Wl,--wrap=io_uring_' + name
  endforeach
  test('dataplane-io-udp-uring', executable('test_uring', 'test_uring.c',
    dependencies: [apus_internal_dep, cmocka, liburing], link_args: uring_wraps), suite: 'unit')
endif
