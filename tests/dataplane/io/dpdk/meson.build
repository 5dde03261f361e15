# SPDX-License-Identifier: Apache-2.0
if not dpdk_dep.found()
  subdir_done()
endif
test('dpdk-settings', executable('test_settings', 'test_settings.c', '../../../../dataplane/io/dpdk/settings.c',
  include_directories: root, dependencies: [cmocka]), suite: 'unit')
# The library as libapus loads it; two of its ports in one process, joined by memory. Skipped (77) where DPDK cannot start.
test('dpdk-ports', executable('test_ports', 'test_ports.c', dependencies: [apus_internal_dep, ip_dep, cmocka]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
# It exports its own rte_flow_create(), which the library then calls in place of DPDK's.
test('dpdk-pairs', executable('test_pairs', 'test_pairs.c', export_dynamic: true,
    dependencies: [apus_internal_dep, ip_dep, cmocka,
                   dpdk_dep.as_system().partial_dependency(compile_args: true, includes: true)]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-offloads', executable('test_offloads', 'test_offloads.c',
    dependencies: [apus_internal_dep, ip_dep, cmocka]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-attach', executable('test_attach', 'test_attach.c',
    dependencies: [apus_internal_dep, cmocka, dpdk_dep.as_system()]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
# It exports stubs, which the library calls in place of DPDK's functions.
test('dpdk-nic', executable('test_nic', 'test_nic.c', export_dynamic: true,
    dependencies: [apus_internal_dep, cmocka, dpdk_dep.as_system()]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-driver', executable('test_driver', 'test_driver.c', 'stub_driver.c', export_dynamic: true,
    dependencies: [apus_internal_dep, cmocka, dpdk_dep.as_system()]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-capture', executable('test_capture', 'test_capture.c', 'stub_driver.c', export_dynamic: true,
    dependencies: [apus_internal_dep, cmocka, dpdk_dep.as_system()]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-borrowed', executable('test_borrowed', 'test_borrowed.c',
    dependencies: [apus_internal_dep, cmocka, dpdk_dep.as_system()]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: 'unit', timeout: 120)
test('dpdk-xdp', executable('test_xdp', 'test_xdp.c', export_dynamic: true, dependencies: [apus_internal_dep, cmocka]),
  args: [libapus_dpdk], depends: [libapus_dpdk], suite: ['unit', 'extended'], timeout: 120)

# Debian's pkg-config file cannot link all of DPDK statically, so these programs name the parts.
static_dpdk = ['-Wl,--whole-archive']
foreach part : ['eal', 'ethdev', 'kvargs', 'mbuf', 'mempool', 'mempool_ring', 'meter', 'net', 'ring',
                'telemetry', 'bus_vdev', 'net_null'] + (dpdk_dep.version().version_compare('>=23.11') ? ['log'] : [])
  static_dpdk += '-l:librte_@0@.a'.format(part)
endforeach
static_dpdk += ['-Wl,--no-whole-archive', '-lnuma', '-lbsd', '-lm']
foreach name, archive : {'with': [libapus_dpdk_static], 'without': []}
  test('dpdk-static-' + name + '-archive', executable('static_' + name, 'static_dpdk.c', export_dynamic: true,
      c_args: '-DWITH_ARCHIVE=@0@'.format(archive.length()), link_with: archive,
      link_args: static_dpdk + (archive.length() > 0 ? dpdk_static_flags : []),
      dependencies: [apus_dep, threads, dpdk_dep.as_system().partial_dependency(compile_args: true, includes: true)]),
    depends: libapus_dpdk, suite: 'unit', timeout: 120)
endforeach

io_dir = '../../../../dataplane/io'
test('dpdk-stamps', executable('test_stamps', 'test_stamps.c', io_dir / 'dpdk/stamps.c', io_dir / 'dpdk/driver/nic_clock.c',
  io_dir / 'udp/timestamps.c', dependencies: [dpdk_internal_dep, cmocka]), suite: 'unit')
