# SPDX-License-Identifier: Apache-2.0
# What users of release 0.1 rely on. v0.1/ holds copies from that release, and never changes.
# The programs are built by the tests themselves, without a sanitizer's run-time library.
if get_option('b_sanitize') != 'none' or meson.is_cross_build()
  subdir_done()
endif
public_headers = meson.project_source_root() / 'include'
test('compat-abi', find_program('test_abi.py'), args: [libapus, public_headers], suite: 'compat', timeout: 120)
test('compat-programs', find_program('test_programs.py'),
  args: [libapus, public_headers, apus, have_idl ? idlc_plugin : []], suite: 'compat', timeout: 180)
test('compat-settings', find_program('test_settings.py'), args: apus, suite: 'compat', timeout: 120)
if have_idl
  test('compat-commands', find_program('test_commands.py'),
    args: [apus, shape_main, dpdk_dep.found() ? libapus_dpdk : []], suite: 'compat', timeout: 240)
endif
test('compat-loading', find_program('test_loading.py'), suite: 'compat', timeout: 120,
  args: [libapus, get_variable('libapus_dpdk', []), have_idl ? idlc_plugin : []])
