# SPDX-License-Identifier: Apache-2.0
# A host's IP layer in pure code: what the kernel does for sockets, for ports it does not own.
ip_sources = files('arp.c', 'config.c', 'control.c', 'engine.c', 'group.c', 'icmp.c', 'igmp.c',
  'input.c', 'input6.c', 'mld.c', 'nd.c', 'neighbour.c', 'output.c', 'reassembly.c', 'sibling.c',
  'state.c', 'sum.c')
ip_lib = static_library('apus_ip', ip_sources, include_directories: root, pic: true)
ip_dep = declare_dependency(include_directories: root, link_with: ip_lib)
