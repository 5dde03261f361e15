# SPDX-License-Identifier: Apache-2.0
# Engines on a link in memory.
ip_link = static_library('ip_link', 'link.c', include_directories: root, dependencies: cmocka)
ip_test_dep = declare_dependency(link_with: ip_link, dependencies: [ip_dep, cmocka])
foreach name : ['arp', 'fragments', 'groups', 'hostile', 'icmp', 'ipv6', 'short_ways',
                'siblings', 'udp']
  test('ip_' + name, executable('test_ip_' + name, 'test_' + name + '.c', dependencies: ip_test_dep),
    suite: 'unit')
endforeach
if get_option('b_sanitize') == 'none'
  test('ip_pure', find_program('pure.sh'), args: ip_lib, suite: 'unit')
endif
# Our frames in the eyes of tshark.
test('ip_frames_tshark', find_program('check_frames.py'),
  args: [executable('write_ip_frames', 'write_frames.c', dependencies: ip_test_dep)], suite: 'unit', timeout: 120)
# Our end of a wire whose other end is the kernel's.
test('ip_kernel', find_program('check_kernel.py'),
  args: [executable('kernel_port', 'kernel_port.c', dependencies: ip_dep)], suite: 'stress', timeout: 120)
