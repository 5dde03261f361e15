# SPDX-License-Identifier: Apache-2.0
# A library of its own, which libapus loads when a configuration asks for it: nothing else sees DPDK, its headers or
# the flags that come with them.
dpdk_dep = dependency('libdpdk', required: get_option('dpdk'))
if not dpdk_dep.found()
  subdir_done()
endif
dpdk_sources = ['device.c', 'eal.c', 'fanout.c', 'flow.c', 'host.c', 'memif.c', 'pci.c',
  'plugin.c', 'poll.c', 'pool.c', 'port.c', 'queue.c', 'region.c', 'send.c', 'settings.c', 'xdp.c']
# gcc 12 inlines nothing between files of different -march, and DPDK's flags have one. Where the linker optimises, the IP
# layer is compiled with them.
is_whole = is_lto or get_option('b_lto')
libapus_dpdk = shared_library('apus-dpdk', dpdk_sources, is_whole ? ip_sources : [],
  include_directories: root, dependencies: [threads, dpdk_dep.as_system()],
  link_with: [is_whole ? [] : ip_lib, base_lib], link_args: lto_link_args, install: true)
# For its unit tests: the library's inside.
dpdk_internal_dep = declare_dependency(include_directories: root, link_with: base_lib,
  dependencies: [threads, dpdk_dep.as_system()])
