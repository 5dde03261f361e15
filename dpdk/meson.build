# SPDX-License-Identifier: Apache-2.0
# A library of its own, which libapus loads when a configuration asks for it: nothing else sees DPDK, its headers or
# the flags that come with them.
dpdk_dep = dependency('libdpdk', required: get_option('dpdk'))
if not dpdk_dep.found()
  subdir_done()
endif
dpdk_sources = ['device.c', 'eal.c', 'fanout.c', 'flow.c', 'host.c', 'memif.c', 'pci.c',
  'plugin.c', 'poll.c', 'pool.c', 'port.c', 'queue.c', 'region.c', 'send.c', 'settings.c', 'xdp.c']
libapus_dpdk = shared_library('apus-dpdk', dpdk_sources,
  include_directories: root, dependencies: [threads, dpdk_dep.as_system()],
  link_with: [ip_lib, base_lib], install: true)
# For its unit tests: the library's inside.
dpdk_internal_dep = declare_dependency(include_directories: root, sources: [],
  dependencies: [threads, dpdk_dep.as_system()])
