# SPDX-License-Identifier: Apache-2.0
# A library of its own, which libapus loads when a configuration asks for it: nothing else sees DPDK, its headers or
# the flags that come with them.
dpdk_dep = dependency('libdpdk', required: get_option('dpdk'))
if not dpdk_dep.found()
  subdir_done()
endif
dpdk_sources = ['device.c', 'eal.c', 'flow.c', 'host.c', 'memif.c', 'nic.c', 'pci.c', 'plain.c',
  'plugin.c', 'poll.c', 'pool.c', 'port.c', 'queue.c', 'region.c', 'send.c', 'settings.c', 'stats.c',
  'wanted.c', 'xdp.c', 'driver/quirks.c', 'kernel/fanout.c', 'kernel/xsk.c',
  'kernel/descriptors.c', 'kernel/listener.c', 'kernel/privileges.c', 'kernel/trial.c']
dpdk_sources += ['driver/nic_clock.c', 'capture.c', 'linger.c', 'log.c', 'nic_stats.c', 'pcapng.c', 'stamps.c']
dpdk_sources += ['groups.c', 'plain_bind.c']

# The XDP program is compiled for BPF, and kernel/filter.c embeds it.
bpf_clang = find_program('clang-22', 'clang', native: true, required: false)
libbpf = dependency('libbpf', version: '>=0.8', required: false)
if bpf_clang.found() and libbpf.found()
  filter_object = custom_target(input: 'kernel/filter.bpf.c', output: 'filter.bpf', depend_files: 'kernel/filter_maps.h',
    command: [bpf_clang, '--target=bpf', '-O2', '-g', '-Wall', '-fdebug-compilation-dir=.',
              '-idirafter', libbpf.get_variable('includedir'),
              '-idirafter', meson.get_external_property('sys_root', '') + '/usr/include' / host_machine.cpu_family() + '-linux-gnu',
              '-c', '@INPUT@', '-o', '@OUTPUT@'])
  dpdk_sources += ['kernel/filter.c', filter_object]
else
  warning('Without clang and libbpf, an AF_XDP port takes all traffic of its interface.')
  dpdk_sources += 'kernel/filter_absent.c'
endif
# GCC inlines nothing between files of different -march, and DPDK's flags have one. Where the linker optimises, the IP
# layer is compiled with them.
is_whole = is_lto or get_option('b_lto')
dpdk_lib = static_library('apus_dpdk', dpdk_sources, is_whole ? ip_sources : [], pic: true,
  c_args: '--embed-dir=' + meson.current_build_dir().replace(meson.global_build_root(), '.'),
  include_directories: root, dependencies: [threads, libbpf, dpdk_dep.as_system()])
dpdk_parts = [is_whole ? [] : ip_lib, base_lib]
# driver/quirks.c refers to the timer library only weakly.
with_timers = ['-Wl,--push-state,--no-as-needed,-lrte_timer,--pop-state']
libapus_dpdk = shared_library('apus-dpdk', link_whole: dpdk_lib, link_with: dpdk_parts,
  dependencies: [threads, dpdk_dep.as_system()], link_args: lto_link_args + stay_loaded + with_timers, install: true)

# The same for applications that link DPDK statically. The archive is one object of machine code, whose
# only global symbol is the table that libapus looks for.
dpdk_prelinked = custom_target('dpdk-prelinked', input: [dpdk_lib, dpdk_parts], output: 'prelinked.o',
  command: [cc.cmd_array(), '-r', '-nostdlib', '-fPIC', is_lto ? ['-flto=auto', '-flinker-output=nolto-rel'] : [],
            get_option('b_lto') and not is_lto ? ['-flto'] : [],
            '-Wl,-u,apus_dp_plugin_entry', '-o', '@OUTPUT@', '@INPUT@'])
objcopy = find_program('objcopy')
libapus_dpdk_static = static_library('apus-dpdk', install: true, dependencies: libbpf,
  sources: custom_target('dpdk-localised', input: dpdk_prelinked, output: 'apus-dpdk.o',
    command: [objcopy, '--localize-hidden', '@INPUT@', '@OUTPUT@']))
dpdk_static_flags = ['-Wl,-u,apus_dp_plugin_entry', '-Wl,--export-dynamic-symbol=apus_dp_plugin_entry']
dpdk_static_libs = libbpf.found() ? ['-lbpf'] : []
import('pkgconfig').generate(name: 'apus-dpdk', version: meson.project_version(),
  description: 'The DPDK transport of Apus, for programs that link DPDK themselves',
  libraries: ['-L${libdir}', dpdk_static_flags, '-l:libapus-dpdk.a', dpdk_static_libs])

# For its unit tests: the library's inside.
dpdk_internal_dep = declare_dependency(include_directories: root, link_with: base_lib,
  dependencies: [threads, dpdk_dep.as_system()])
