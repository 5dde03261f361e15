# SPDX-License-Identifier: Apache-2.0
# What users of the last release rely on. Its folder holds copies from it, and never changes.
# The programs are built by the tests themselves, without a sanitizer's run-time library.
if get_option('b_sanitize') != 'none' or meson.is_cross_build()
  subdir_done()
endif
public_headers = meson.project_source_root() / 'include'
common = {'suite': 'compat', 'timeout': 240}
test('compat-abi', find_program('test_abi.py'), args: [libapus, public_headers], kwargs: common)
test('compat-programs', find_program('test_programs.py'), args: [libapus, public_headers, have_idl ? idlc_plugin : []],
  kwargs: common)
test('compat-settings', find_program('test_settings.py'), args: apus, kwargs: common)
if have_python
  test('compat-python', find_program(get_option('python_program')), args: files('test_python.py'),
    env: {'PYTHONPATH': meson.project_build_root() / 'python'}, depends: python_package, kwargs: common)
endif
if have_idl
  test('compat-commands', find_program('test_commands.py'),
    args: [apus, shape_main, dpdk_dep.found() ? libapus_dpdk : []], kwargs: common)
endif
if have_idl and have_python
  with_manual = {'env': {'PYTHONDONTWRITEBYTECODE': '1', 'BUILD_PYTHON': get_option('python_program')},
    'depends': [apus, libapus, idlc_plugin, apus_idlc, python_package], 'timeout': 600}
  test('compat-manual', find_program('test_manual.py'), args: meson.project_build_root(),
    suite: ['compat', 'extended'], kwargs: with_manual)
  test('compat-binaries', find_program('test_binaries.py'), args: [libapus, public_headers, meson.project_build_root()],
    suite: 'releases', kwargs: with_manual)
endif
test('compat-loading', find_program('test_loading.py'), suite: 'compat', timeout: 120,
  args: [libapus, get_variable('libapus_dpdk', []), have_idl ? idlc_plugin : []])
